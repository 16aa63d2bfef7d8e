"""Converts the messages of a fleet's trucks into statements, signed with each truck's key.

When `Fleet.process_report` returns, the result of the message is in the inbox on disk. Everything in the inbox is
signed once, and sent until it is final (`api.client.onboard`). The event loop and the broker connection are in
`api.bridge.fleet_runner`.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from paho.mqtt.client import topic_matches_sub

from comity.api.bridge.counters import BridgeCounters
from comity.api.bridge.inbox import (
    TRACK,
    Inbox,
    ProcessedMessage,
    SignedEntry,
    SigningDeferred,
    UnsignedEntry,
    digest_of,
)
from comity.api.bridge.mqtt import Message
from comity.api.bridge.report import Report, Unreadable
from comity.api.bridge.truck import FleetRules, Journey, TruckState, assign, process_report, waits_for_gateway
from comity.api.client.onboard import OnboardDevice
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.telemetry import batch_payload, encode_telemetry
from comity.ledger.errors import Misuse
from comity.ledger.keys.token import KeyUnavailable
from comity.ledger.statement import parse_statement

# Reports per truck that may wait for the gateway (more than a day's worth). Beyond this, only incidents are kept.
HELD_MAX: Final = 100_000
HELD_BATCH_SIZE: Final = 2_000
# How often to ask the gateway whether an ended journey has resumed, since its truck may be sent back.
ENDED_RECHECK_MS: Final = 300_000
# No truck buffers reports this long, so an older timestamp means that its clock was never set.
UNSET_CLOCK_LAG_MS: Final = 30 * 86_400_000
# The counter for reports that wait for the gateway.
HELD: Final = "kept for a movement"
# The name of the source whose devices are electronic seals.
SEALS: Final = "navigation seal"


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

    `told` is called for each new position or pending statement, in message order.
    """

    def __init__(
        self,
        trucks: Sequence[TruckConfig],
        sources: Sequence[MessageSource],
        rules: FleetRules,
        inbox: Inbox,
        counts: BridgeCounters,
        told: Callable[[str, ProcessedMessage], None] = lambda truck, taken: None,
    ) -> None:
        self.counts = counts
        self._sources = tuple(sources)
        self._rules = rules
        self._inbox = inbox
        self._on_result = told
        self._trucks = {(name, device): truck for truck in trucks for name, device in truck.devices.items()}
        self._trucks |= {(SEALS, device): truck for truck in trucks for device in truck.seals}
        self._states = inbox.remembered()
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
            if digest in digests or self._inbox.known(digest):
                unusable.append(("repeated", ""))
                continue
            digests.add(digest)
            group += self._process_message(digest, message, changed, unusable)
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

    def _process_message(
        self, digest: bytes, message: Message, changed: dict[str, TruckState], unusable: list[tuple[str, str]]
    ) -> list[ProcessedMessage]:
        """Parse and process one message. The result always has its digest, so that a redelivery is recognised."""
        source = next((each for each in self._sources if _matches_topic(each, message.topic)), None)
        try:
            found = () if source is None else source.read(message.topic, message.payload)
        except Unreadable as error:
            unusable.append(("not understood", f"{message.topic[:200]}: {error}"))
            return [ProcessedMessage(digest)]
        except Exception as error:  # a parser bug must not affect other messages or end the thread
            unusable.append(("faults", f"{message.topic[:200]}: {type(error).__name__}: {error}"))
            return [ProcessedMessage(digest)]
        taken = [ProcessedMessage(digest)]
        reports = found if isinstance(found, tuple) else (found,)
        for report in reports if message.retained else _correct_times(reports, message.come_ms):
            truck = self._trucks.get((source.name if source else "", report.device))
            if truck is None:
                what = f"no truck is configured for {source.name if source else ''} device {report.device!r}"
                unusable.append(("of no truck", f"{message.topic[:200]}: {what}"))
            else:
                taken.append(self._process_report(digest, truck, report, message.come_ms, changed, unusable))
        return taken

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
        outcome = process_report(self._rules, before, report, come_ms, truck.seals)
        changed[who] = outcome.remembered
        over = before.over and before.over in (outcome.remembered.movement, before.assigned)
        if not outcome.remembered.movement or (over and come_ms - before.asked_ms > ENDED_RECHECK_MS):
            self._unassigned.add(who)
        if report.place is not None and not outcome.track and not over:
            unusable.append(("without a movement", f"{who}: position ignored: the truck is on no movement"))
        return ProcessedMessage(digest, who, report, come_ms, outcome.track, outcome.facts)


def _correct_times(reports: tuple[Report, ...], come_ms: int) -> tuple[Report, ...]:
    """Correct timestamps. If the device's clock was never set, date the newest report at the message's arrival."""
    reports = tuple(replace(each, at_ms=come_ms) if each.by_broker else each for each in reports)
    behind_ms = come_ms - max((report.at_ms for report in reports), default=come_ms)
    if behind_ms < UNSET_CLOCK_LAG_MS:
        return reports
    return tuple(replace(report, at_ms=report.at_ms + behind_ms) for report in reports)


def _matches_topic(source: MessageSource, topic: str) -> bool:
    return any(topic_matches_sub(each, topic) for each in source.topics)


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
        done, trucks = [], set()
        try:
            for number, truck, signed in self._inbox.signed():
                if truck in self._devices:  # otherwise it was removed from the configuration, and may be added again
                    self._devices[truck].keep(parse_statement(signed.statement), signed.batch)
                    done.append(number)
                    trucks.add(truck)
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
