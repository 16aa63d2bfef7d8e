"""Converts the messages of a fleet's trucks into statements, signed with each truck's key.

When `Fleet.process_report` returns, the result of the message is in the inbox on disk. Everything in the inbox is
signed once, and sent until it is final (`api.client.onboard`). The event loop and the broker connection are in
`api.bridge.fleet.runner`.
"""

import threading
import time
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Final

from paho.mqtt.client import topic_matches_sub

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.mqtt import Message, without_share
from comity._api.bridge.fleet import dating
from comity._api.bridge.fleet.inbox import (
    TRACK,
    Inbox,
    ProcessedMessage,
    SignedEntry,
    SigningDeferred,
    UnsignedEntry,
    digest_of,
)
from comity._api.bridge.fleet.truck import (
    FleetRules,
    Journey,
    TruckState,
    assign,
    has_uncertain_trip,
    named_by_gateway,
    named_by_truck,
    process_report,
    waits_for_gateway,
)
from comity._api.bridge.report import Report, Unreadable
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.queue import INCIDENT
from comity._contracts.escort.telemetry import batch_payload, encode_telemetry
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.errors import Misuse
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.statement import parse_statement

# Reports per truck that may wait for the gateway (more than a day's worth). Beyond this, only incidents are kept.
HELD_MAX: Final = 100_000
HELD_BATCH_SIZE: Final = 2_000
# How often to ask the gateway whether an ended journey has resumed, since its truck may be sent back.
ENDED_RECHECK_MS: Final = 300_000
# An identical event without a time counts as a repetition for this long, unless the device sent something else since.
EVENT_REPEAT_MS: Final = 600_000
# The counter for reports that wait for the gateway.
HELD: Final = "kept for a movement"
# The name of the source whose devices are electronic seals.
SEALS: Final = "navigation seal"
# These two carry the messages of trackers and of electronic seals.
MESSAGES, TRACCAR = "fleet message", "Traccar"
_CACHED_TOPICS: Final = 32_768


@dataclass(frozen=True, slots=True)
class MessageSource:
    """A protocol used by the fleet, with its MQTT topics and its parser. `read` raises Unreadable."""

    name: str
    topics: tuple[str, ...]
    read: Callable[[str, bytes], Report | tuple[Report, ...]]


@dataclass(frozen=True, slots=True)
class TruckConfig:
    """A truck as configured for the bridge.

    `devices` has its device id for each protocol. `seals` maps the device id of each electronic seal to its seal
    number.
    """

    participant: str
    devices: Mapping[str, str]
    seals: Mapping[str, str] = field(default_factory=dict)


class Fleet:
    """Processes a fleet's messages and stores the results in the inbox.

    `on_result` is called for each new position or pending statement, in message order.
    """

    def __init__(
        self,
        trucks: Sequence[TruckConfig],
        sources: Sequence[MessageSource],
        rules: FleetRules,
        inbox: Inbox,
        counts: BridgeCounters,
        on_result: Callable[[str, ProcessedMessage], None] = lambda truck, taken: None,
        on_unknown_alarm: Callable[[str, str], None] = lambda truck, alarm: None,
    ) -> None:
        self._on_unknown_alarm = on_unknown_alarm
        self.counts = counts
        # When each truck's last message arrived.
        self.last_message_ms: dict[str, int] = {}
        self._filters = [(without_share(topic), source) for source in sources for topic in source.topics]
        self._source_of = lru_cache(_CACHED_TOPICS)(self._find_source)
        self._rules = rules
        self._inbox = inbox
        self._on_result = on_result
        self._trucks = {(name, device): truck for truck in trucks for name, device in truck.devices.items()}
        for name in (SEALS, MESSAGES, TRACCAR):
            self._trucks |= {(name, device): truck for truck in trucks for device in truck.seals}
        self._states = inbox.remembered()
        self._watermark = dating.DeliveryWatermark(
            max((each.delivered_ms for each in self._states.values()), default=0)
        )
        self._lock = threading.Lock()
        self._by_name = {truck.participant: truck for truck in trucks}
        self._held = Counter(inbox.held())
        # Trucks whose reports name no movement, so that the gateway must be asked.
        self._unassigned = {name for name in self._held if name in self._by_name}

    def nameless(self) -> set[str]:
        """Return the trucks that reported without naming a movement since the last call."""
        with self._lock:
            found, self._unassigned = self._unassigned, set()
            return found

    def assign(
        self,
        truck: str,
        movement: str,
        since_ms: int = 0,
        ended: tuple[Journey, ...] = (),
        *,
        asked_ms: int | None = None,
    ) -> None:
        """Record a truck's current movement ("" for none) and `ended` journeys, and process its waiting reports.

        `asked_ms` is when the gateway was queried (default: now). Raises sqlite3.Error.
        """
        asked_ms = time.time_ns() // 1_000_000 if asked_ms is None else asked_ms
        with self._lock:
            before = self._states.get(truck, TruckState())
            now = assign(before, movement, since_ms, asked_ms, ended)
            if replace(now, asked_ms=before.asked_ms) != before:
                self._inbox.keep((), {truck: now})
            self._states[truck] = now
            if self._held[truck]:
                self._take_held(self._by_name[truck])

    def _take_held(self, truck: TruckConfig) -> None:
        number = 0
        while rows := self._inbox.held_of(truck.participant, number, HELD_BATCH_SIZE):
            number = rows[-1][0]
            group: list[ProcessedMessage] = []
            changed: dict[str, TruckState] = {}
            unusable: list[tuple[str, str]] = []
            taken = []
            for held, report, come_ms in rows:
                found = self._process_report(b"", truck, report, come_ms, changed, unusable)
                if not found.held:
                    group.append(found)
                    taken.append(held)
            self._inbox.keep(group, changed, taken)
            self._held[truck.participant] -= len(taken)
            self._states.update(changed)
            self._publish_results(group, [each for each in unusable if each[0] != HELD])

    def is_over(self, truck: str, movement: str) -> None:
        """Record that the ledger accepts no more reports for this journey. Raises sqlite3.Error."""
        self._update_state(truck, lambda before: replace(before, over=movement))

    def _update_state(self, truck: str, change: Callable[[TruckState], TruckState]) -> None:
        with self._lock:
            before = self._states.get(truck, TruckState())
            after = change(before)
            if after != before:
                self._inbox.keep((), {truck: after})
                self._states[truck] = after

    # ---- incoming messages, in the listener's thread

    def take(self, messages: Sequence[Message]) -> None:
        """Process messages and store the results atomically. Raises sqlite3.Error, in which case nothing is stored."""
        with self._lock:
            self._take(messages)

    def _take(self, messages: Sequence[Message]) -> None:
        group: list[ProcessedMessage] = []
        changed: dict[str, TruckState] = {}
        digests: set[bytes] = set()
        unusable: list[tuple[str, str]] = []
        for message in messages:
            digest = digest_of(message.topic, message.payload)
            taken = self._process_message(digest, message, digests, changed, unusable)
            if not taken:
                unusable.append(("repeated", ""))
            digests.update(each.digest for each in taken)
            group += taken
        self._inbox.keep(group, changed)
        self._states.update(changed)
        self.counts.add("messages", len(messages))
        self._held.update(taken.truck for taken in group if taken.held)
        self._publish_results(group, unusable)

    def _publish_results(self, group: Sequence[ProcessedMessage], unusable: Sequence[tuple[str, str]]) -> None:
        for what, text in unusable:
            if text:
                self.counts.unusable(what, text)
            else:
                self.counts.add(what)
        for taken in group:
            if taken.track or taken.new:
                self._on_result(taken.truck, taken)

    def _find_source(self, topic: str) -> MessageSource | None:
        return next((source for each, source in self._filters if topic_matches_sub(each, topic)), None)

    def _process_message(
        self,
        digest: bytes,
        message: Message,
        pending: set[bytes],
        changed: dict[str, TruckState],
        unusable: list[tuple[str, str]],
    ) -> list[ProcessedMessage]:
        """Process one message. Return nothing for a repeated one, and otherwise at least its digest.

        `pending` has the digests of the current batch, which are not in the inbox yet.
        """
        is_known = digest in pending or self._inbox.known(digest)
        source = self._source_of(message.topic)
        reports = _parse(source, message, [] if is_known else unusable)
        taken = [ProcessedMessage(digest)]
        # Equal bytes prove a repetition only if they contain the time. Otherwise the delivery identifies the message.
        if any(_is_timeless(report, message) for report in reports):
            delivery, may_be_copy = _delivery_of(message)
            is_copy = may_be_copy and (delivery in pending or self._inbox.known(delivery))
            if is_copy or (message.retained and is_known):
                return []
            taken.append(ProcessedMessage(delivery))
        elif is_known:
            return []
        if source is None or not reports:
            return taken
        truck, reports = self._sender(source, message.topic, reports)
        if truck is None:
            what = f"no truck is configured for {source.name} device {reports[0].device!r}"
            unusable.append(("of no truck", f"{message.topic[:200]}: {what}"))
            return taken
        who = truck.participant
        state = changed.get(who) or self._states.get(who) or TruckState()
        if self._watermark.advance(message):
            changed[who] = state = replace(state, delivered_ms=self._watermark.delivered_ms)
        for alarm in (f"{word!r} of {each.device}" for each in reports for word in each.unknown_alarms):
            self._on_unknown_alarm(who, alarm)
            unusable.append(("unknown alarms", f"{who}: unknown alarm {alarm}: give it a code under `alarms`"))
        if not message.retained:
            self.last_message_ms[who] = message.come_ms
        elif not (reports := self._dated_retained(who, reports, message, unusable)):
            return taken
        if any(dating.has_wrong_clock(each, message) for each in reports):
            self._on_unknown_alarm(who, f"'wrong clock' of {reports[0].device}, whose positions are left out")
        reports = tuple(self._watermark.bounded(dating.without_stale_place(each, message), message) for each in reports)
        if state.events or len(taken) > 1:
            state, is_repetition = _track_event(state, f"{source.name} {reports[0].device}", digest, reports, message)
            if is_repetition:
                unusable.append(("repeated", ""))
                return taken
            # Each gets a time of its own, because incidents are told apart by it and a broker delivers in bursts.
            now_ms = max(message.come_ms, state.dated_ms + 1)
            changed[who], reports = replace(state, dated_ms=now_ms), dating.date_by_arrival(reports, message, now_ms)
        return taken + [
            self._process_report(digest, truck, each, message.come_ms, changed, unusable) for each in reports
        ]

    def _dated_retained(
        self, truck: str, reports: tuple[Report, ...], message: Message, unusable: list[tuple[str, str]]
    ) -> tuple[Report, ...]:
        """Return a retained will, or the retained reports that have their own time, and show the others' alarms."""
        dated = []
        for report in reports:
            # A retained will is the present state of the connection, whatever its timestamp.
            if report.by_broker or not dating.lacks_own_time(report, message):
                dated.append(replace(report, is_retained=not report.by_broker))
                continue
            unusable.append(("retained", f"{truck}: a retained message is not signed: it has no usable time"))
            self._show_alarms(truck, report, "retained")
        return tuple(dated)

    def _show_alarms(self, truck: str, report: Report, delivery: str) -> None:
        for incident in (*report.incidents, *(report.lasting or ())):
            self._on_unknown_alarm(truck, f"{incident.code} of {report.device}, {delivery} without a usable time")

    def _sender(
        self, source: MessageSource, topic: str, reports: tuple[Report, ...]
    ) -> tuple[TruckConfig | None, tuple[Report, ...]]:
        """Return the truck that sent the reports. If they name no device, a level of the topic may."""
        if reports[0].device:
            return self._trucks.get((source.name, reports[0].device)), reports
        levels = {form for level in topic.split("/") for form in (level, level.lstrip("0"))}
        devices = [level for level in levels if (source.name, level) in self._trucks]
        if len(devices) != 1:
            return None, reports
        device, seal = devices[0], devices[0] if source.name == SEALS else ""
        named = tuple(
            replace(report, device=device, incidents=tuple(replace(each, seal=seal) for each in report.incidents))
            for report in reports
        )
        return self._trucks[source.name, device], named

    def _process_report(
        self,
        digest: bytes,
        truck: TruckConfig,
        report: Report,
        come_ms: int,
        changed: dict[str, TruckState],
        unusable: list[tuple[str, str]],
    ) -> ProcessedMessage:
        who = truck.participant
        if report.remark:
            unusable.append(("in part", f"{who}: {report.remark}"))
        before = changed.get(who) or self._states.get(who) or TruckState()
        if waits_for_gateway(before, report, come_ms):
            self._unassigned.add(who)
            incident = next(iter((*report.incidents, *(report.lasting or ()))), None)
            if incident is None and self._held[who] >= HELD_MAX:
                unusable.append(
                    (
                        "without a movement",
                        f"{who}: report dropped: the gateway has not identified the truck's movement",
                    )
                )
                return ProcessedMessage(digest)
            text = f"{who}: {incident.why}: kept until the gateway says which movement it is on" if incident else ""
            unusable.append((HELD, text))
            return ProcessedMessage(digest, who, report, come_ms, held=True)
        if (report.incidents or report.lasting) and has_uncertain_trip(before, report, come_ms):
            self._show_alarms(who, report, "queued")
            unusable.append(("without a movement", f"{who}: a queued alarm is not signed: its trip is uncertain"))
            report = replace(report, incidents=(), lasting=None)
        outcome = process_report(self._rules, before, report, come_ms, truck.seals)
        changed[who] = outcome.remembered
        over = before.over and before.over in (outcome.remembered.movement, before.assigned)
        if not outcome.remembered.movement or (over and come_ms - before.asked_ms > ENDED_RECHECK_MS):
            self._unassigned.add(who)
        if report.place is not None and not outcome.track and not over:
            unusable.append(("without a movement", f"{who}: position ignored: the truck is on no movement"))
        alarms = report.incidents or report.lasting
        if alarms and not (named_by_truck(before, report) or named_by_gateway(before, min(report.at_ms, come_ms))):
            unusable.append(("without a movement", f"{who}: {alarms[0].why}: not signed: the truck is on no movement"))
        return ProcessedMessage(digest, who, report, come_ms, outcome.track, outcome.facts)


def _parse(source: MessageSource | None, message: Message, unusable: list[tuple[str, str]]) -> tuple[Report, ...]:
    """Return the reports in a message, or none and the reason in `unusable`."""
    where = message.topic[:200]
    if source is None:
        unusable.append(("not understood", f"{where}: no protocol is configured for this topic"))
        return ()
    try:
        found = source.read(message.topic, message.payload)
    except Unreadable as error:
        unusable.append(("not understood", f"{where}: {error}"))
        return ()
    except Exception as error:  # a parser bug must not affect other messages or end the thread
        unusable.append(("faults", f"{where}: {type(error).__name__}: {error}"))
        return ()
    reports = found if isinstance(found, tuple) else (found,)
    return tuple(dating.without_rollover(each, message.come_ms) for each in reports)


def _is_timeless(report: Report, message: Message) -> bool:
    """Return whether the same bytes can come again for a new event: a will, an `ONLINE`, or an undated report."""
    return report.by_broker or dating.has_unusable_time(report, message) or message.topic.endswith("/connection")


def _delivery_of(message: Message) -> tuple[bytes, bool]:
    """Return a digest that a redelivery shares, and whether the message may be one."""
    if message.packet_id is None:  # not from a broker
        return digest_of(f"at {message.come_ms} {message.topic}", message.payload), True
    return digest_of(f"{message.packet_id} {message.topic}", message.payload), message.redelivered


def _track_event(
    state: TruckState, device: str, digest: bytes, reports: tuple[Report, ...], message: Message
) -> tuple[TruckState, bool]:
    """Remember a device's timeless event until its next sign of life. Return whether this message repeats it."""
    for known, event, come_ms in state.events:
        is_copy = message.retained or 0 <= message.come_ms - come_ms < EVENT_REPEAT_MS
        if (known, event) == (device, digest.hex()) and is_copy:
            return state, True
    events = tuple(each for each in state.events if each[0] != device)
    if any(report.incidents and _is_timeless(report, message) for report in reports):
        events += ((device, digest.hex(), message.come_ms),)
    return replace(state, events=events), False


class InboxSigner:
    """Signs the pending entries of the inbox with each truck's key, and moves them to the truck's outbox."""

    def __init__(self, inbox: Inbox, devices: Mapping[str, OnboardDevice], counts: BridgeCounters) -> None:
        self._inbox = inbox
        self._devices = devices
        self._counts = counts

    def sign(self, tracks_of: Collection[str] = ()) -> set[str]:
        """Sign all pending statements, and the tracks of `tracks_of`. Return the trucks that have new statements.

        Raises OSError or sqlite3.Error; the rest is then signed on the next call.
        """
        self._inbox.sign(self._devices, tracks_of, self._make)
        done, trucks, failed = [], set(), set()
        try:
            for number, truck, signed in self._inbox.signed():
                if truck not in self._devices:  # it was removed from the configuration, and may be added again
                    continue
                statement = parse_statement(signed.statement)
                if truck in failed and statement.kind != INCIDENT:
                    continue
                trucks.add(truck)
                try:
                    self._devices[truck].keep(statement, signed.batch)
                    done.append(number)
                except OSError as error:  # the inbox keeps it, and the other trucks go on
                    failed.add(truck)
                    self._counts.unusable("disk", f"{truck}: nothing is stored in its outbox: {error}; trying again")
        finally:
            if done:
                self._inbox.handed_on(done)
                self._counts.add("signed", len(done))
        return trucks

    def _make(self, unsigned: UnsignedEntry) -> SignedEntry | None:
        device = self._devices[unsigned.truck]
        try:
            batch = encode_telemetry(unsigned.fixes) if unsigned.kind == TRACK else b""
            payload = {"batch": batch_payload(batch)} if batch else unsigned.payload
            return SignedEntry(device.make(unsigned.kind, unsigned.movement, payload).raw, batch)
        except (PayloadError, Misuse) as error:
            what = f"{device.participant}: {unsigned.kind} of {unsigned.movement} cannot be signed: {error}"
            self._counts.unusable("not signed", what)
            return None
        except KeyUnavailable as error:
            self._counts.unusable("put off", f"{device.participant}: {error}; signing later")
            raise SigningDeferred from error
