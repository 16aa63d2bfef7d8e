"""Makes this side's holds follow the ledger.

### Holds follow the ledger

Every gateway applies these statements from the log, even if they were sent elsewhere or while it was down:

- **This side's incident `customs_hold`** places an officer's hold on the trip.
- **This side's `resume`** lifts the officers' holds on that trip and its tractor, unless they were placed after the
  signature, or on another trip. Undoing the incident lifts its hold, and the same officer's unsigned ones.
- **Confirming this side's alarm**, or ending its trip while the finding is open, places an alarm's holds.
- **A hold spreads to the load.** When a trip uses a held plate, or a held trip gets another trailer, the same hold is
  placed on that trip, its containers, and its trailer or else its vehicle. An officer's hold on one trip spreads to
  others only once that one is closed, and a recall's never does.

A gateway answers the sender of a signed hold only once it has stored the hold. If that takes too long, the answer is
503, and the statement can safely be sent again.

When an officer confirms an alarm, the gateway stores its holds before it forwards the statement, so that no lane sees
the finding end first. If the ledger rejects that statement, an officer must lift those holds.

### A gateway that is behind

A gateway that has not read the newest entries may not know of a hold. So after a long stop, it is not ready until it
has caught up. Meanwhile it issues no pass, and does not tell a connector that a truck is free. A lane stays shut, even
for a pass, unless another of its gateways is current.

If its storage fails, or none of its validators answers, a gateway goes by the holds that it has. It counts as behind
once the log has a hold that it cannot store. A lane does not rely on a gateway without validators if another of its
gateways is known to be behind.

### Lost storage

If a gateway's storage returns to an older state, as after a database's failover, the gateway reads the log again from
that point, and the signed holds return. Unsigned holds and lifts of that time are lost, but lanes that have a hold keep
it.

With empty storage, or after a restore, the gateway restores the signed holds of the last seven days. It restores older
ones, of alarms too, if their trip is under way or has ended in those days. It goes no further back, because old alarms
would hold today's trips. It also holds each trip under way that this side has recalled, unless the result is
satisfactory. The ledger does not say whether the recall had held it.

The ledger does not show every lift, so a restored hold may be one that was lifted before. The gateway is sure of a lift
in two cases, and then does not restore the hold: `resume` or `undo` has ended it, or its truck has passed a barrier
after [a note of the lift](#the-note-of-a-lifted-hold). The gateway reports `holds_restored` until an officer has
reviewed the restored holds, in the console or with `comity movement holds --reviewed`.
"""

import asyncio
import math
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import takewhile
from typing import Any, Final

import structlog

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds.hold import (
    HoldIndex,
    TruckHold,
    holds_ended_by_note,
    holds_lifted_by,
    names_since,
    names_to_spread,
    recall_hold,
)
from comity._api.gateway.holds.lanes import HoldBoard
from comity._api.gateway.holds.store import TOO_MANY_HOLDS, LogPosition
from comity._api.gateway.unreadable_records import UnreadableRecords
from comity._api.gateway.upstream.channel import Callback
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES, FeedEntry
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.recalls import find_recall
from comity._api.gateway.upstream.submission import Submit
from comity._api.gateway.upstream.submit_results import (
    DEFAULT_RETRY_AFTER_MS,
    Accepted,
    Answer,
    Unavailable,
    lacks_old_entries,
)
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.lanes import CUSTOMS_HOLD, alarm_hold_id, reason_in
from comity._api.protocol.problems import Problem
from comity._api.protocol.validator_service import OLD_ENTRIES_MISSING
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.payloads.events import MAX_RULED_MOVEMENTS
from comity._contracts.escort.record import DISPUTED, HELD, Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import CLOSED, CONFIRMED, ENDED, PHASE_OF, Finding
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.machine import CARRIER, ESEAL, TERMINAL, TRUCK
from comity._contracts.kernel.note_roles import lifter_in
from comity._contracts.kernel.recall_notes import is_recalling
from comity._contracts.queries.lists import ALL, MOVEMENTS, UNDER_WAY, list_query
from comity._contracts.queries.reliance import is_under_way, recalled_row
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement, parse_statement_header

# After a statement of these kinds, an open finding may no longer stop its truck.
_RELEASING_KINDS: Final = frozenset(kinds_with("frees"))
_LIFTING_KINDS: Final = ("escort.resume", "escort.undo")
NOT_CURRENT: Final = "this gateway is still reading the log, and does not know which trucks are held"
# A lane must get its holds even if the validators give no answer.
CATCH_UP_TIMEOUT_S: Final = 1.0
READ_BACK_S: Final = 7 * 86_400
# A gateway stays ready while it reads for no longer than this. Each answer is still checked by itself.
_ORDINARY_LAG_S: Final = 5.0
# The storage may go back while the log stands still.
_IDLE_S: Final = 2.0
_STORAGE_PROBLEMS: Final = ("storage_unavailable", "overloaded")
_END_OF_LOG: Final = 2**62
_PAUSE_S: Final = 0.5
_SENDER_TIMEOUT_S: Final = 8.0
_NOT_STORED: Final = Unavailable(
    "storage_unavailable",
    "the ledger has the statement, but this gateway has not yet stored its hold: send it again",
    DEFAULT_RETRY_AFTER_MS,
)

log = structlog.get_logger("comity.api.gateway.holds.follower")


def _kind_of(raw: bytes) -> str:
    """A block's record has no kind."""
    with suppress(LedgerError):
        return parse_statement_header(raw)[1]
    return ""


def _statements_on_trips(entries: Iterable[wire.Entry]) -> Iterator[FeedEntry]:
    for entry in entries:
        kind = _kind_of(entry.raw)
        if kind.startswith("escort.") and kind != "escort.position":
            yield FeedEntry(entry.index, entry.height, entry.block_time_ms, parse_statement(entry.raw))


def _places_hold(statement: Statement) -> bool:
    return statement.kind == "escort.incident" and statement.payload.get("code") == CUSTOMS_HOLD


def _has_unheld_load(index: HoldIndex, trip: Movement) -> bool:
    """Return whether a trip has used a held name, and a part of its load has no hold."""
    holds = index.naming(names_since(trip, 0))
    return any(not index.naming([name]) for hold in holds for name in names_to_spread(hold, trip))


def _stops_in_force(trip: Movement) -> list[bytes]:
    """Return the statements of the holds since the trip last went on, and of resumptions that ended only one side's."""
    steps = (step for step in reversed(timeline_of(trip).steps) if not step.void)
    other_incidents = {each.statement for each in trip.incidents if each.code != CUSTOMS_HOLD}
    return [
        step.statement
        for step in takewhile(lambda each: each.what not in ("resumed", "ruled"), steps)
        if step.what in ("held", "own_hold_lifted") and step.statement and step.statement not in other_incidents
    ]


def _has_ended(statement: Statement, trip: Movement) -> bool:
    steps = timeline_of(trip).steps
    return any(step.statement == statement.id and PHASE_OF.get(step.state) in (ENDED, CLOSED) for step in steps)


def _is_storage_error(error: Exception) -> bool:
    return isinstance(error, StorageUnavailable) or (isinstance(error, Problem) and error.code in _STORAGE_PROBLEMS)


def _mrns_in(statement: Statement) -> list[str]:
    """Return the subject and a ruling's other movements. No contract may have checked the payload yet."""
    listed = statement.payload.get("also")
    entries = listed[:MAX_RULED_MOVEMENTS] if isinstance(listed, list | tuple) else ()
    mrns = [statement.sub, *(entry.get("mrn") for entry in entries if isinstance(entry, Mapping))]
    return [mrn for mrn in mrns if isinstance(mrn, str)]


class LedgerHolds:
    """The coroutines raise Problem or StorageUnavailable. Reading an entry twice changes nothing."""

    def __init__(
        self,
        authority: str,
        board: HoldBoard,
        pool: ValidatorPool,
        access: AccessControl,
        unreadable: UnreadableRecords,
        forward: Submit,
    ) -> None:
        self._authority = authority
        self._board = board
        self._holds = board.holds
        self._pool = pool
        self._access = access
        self._unreadable = unreadable
        self._forward = forward
        self._in_order = asyncio.Lock()
        self._answering: set[asyncio.Task[None]] = set()
        self._reading_since_s: float | None = None  # when the loop was last at the end of the log, unless it still is
        self._without_holds = range(0)  # entries that were read while the storage failed, and that place no hold

    def begin(self) -> None:
        """Count as behind until `run` has reached the end of the log."""
        self._reading_since_s = -math.inf

    @property
    def is_behind(self) -> bool:
        since_s = self._reading_since_s
        return since_s is not None and time.monotonic() - since_s > _ORDINARY_LAG_S

    async def run(self) -> None:
        """Follow the log until cancelled."""
        while True:
            self._reading_since_s = self._reading_since_s or time.monotonic()
            try:
                size = await self.catch_up()
            except (Problem, StorageUnavailable) as error:
                if _is_storage_error(error):
                    self._reading_since_s = None
                raise
            # After a backlog, the log has grown again.
            if self._pool.finality.size < size + PAGE_MAX_ENTRIES:
                self._reading_since_s = None
                await asyncio.sleep(_PAUSE_S)
                with suppress(TimeoutError):
                    # `wait_for` would swallow the cancellation, because a shutdown also ends the wait.
                    async with asyncio.timeout(_IDLE_S):
                        await self._pool.finality.beyond(size)

    async def is_current(self, timeout_s: float | None, log_size: int | None = None) -> bool:
        """Read the log up to a size, or else as far as the validators' state, and return whether that was done in time.

        Without any validator, a gateway knows as much as it can. That counts as current.
        """
        try:
            async with asyncio.timeout(timeout_s):
                if log_size is None:
                    log_size = (await self._pool.records_reply(())).size
                try:
                    await self.catch_up(log_size)
                except (Problem, StorageUnavailable) as error:
                    return _is_storage_error(error) and await self._lacks_no_hold(log_size)
        except Problem, OSError:
            return log_size is None and self._pool.best_status() is None
        return True

    async def _lacks_no_hold(self, log_size: int) -> bool:
        """Read on without the storage, so that its failure stops the border only once a hold has been signed."""
        if (stored := self._holds.last_position) is None:
            return False
        size = self._without_holds.stop if stored.size in self._without_holds else stored.size
        while size < log_size:
            reply = await self._pool.committed_entries(size, PAGE_MAX_ENTRIES, log_size)
            entries = [*_statements_on_trips(reply.entries)]
            trips = await self._trips((mrn for entry in entries for mrn in _mrns_in(entry.statement)), reply.next)
            for entry in entries:
                if _places_hold(entry.statement) and await self._is_own(entry.statement):
                    return False
                for trip in filter(None, map(trips.get, _mrns_in(entry.statement))):
                    await self._hold_for_alarm(entry.statement, trip, entry.block_time_ms)  # raises if one is due
            index = self._holds.last_index
            for trip in trips.values():
                with self._unreadable.skipping(movement_key(trip.plan.mrn)):
                    if _has_unheld_load(index, trip):
                        await self._spread(index, trip)  # raises likewise
            size = reply.next
            self._without_holds = range(stored.size, size)
        return True

    async def catch_up(self, log_size: int | None = None) -> int:
        """Read the log at least up to a size, or else as far as the validators' state. Return the position."""
        if log_size is None:
            log_size = (await self._pool.records_reply(())).size
        # The position is read for each page, because it moves with the holds: by another gateway, or by a failover.
        while (position := await read_for_lanes(self._holds.log_position)) is None or position.size < log_size:
            async with self._in_order:
                if await read_for_lanes(self._holds.log_position) == position:
                    following = await (self._read_page(position, log_size) if position else self._begin_restoring())
                    await write_for_lanes(self._holds.advance, position, following)
        return position.size

    async def _read_page(self, position: LogPosition, log_size: int) -> LogPosition:
        reply = await self._pool.committed_entries(position.size, PAGE_MAX_ENTRIES, log_size)
        entries = [*_statements_on_trips(reply.entries)]
        restored = [entry.statement for entry in entries if entry.index < position.restored_until]
        for trip in (await self._trips(mrn for each in restored for mrn in _mrns_in(each))).values():
            with self._unreadable.skipping(movement_key(trip.plan.mrn)):
                if any(_has_ended(each, trip) for each in restored):
                    await self._restore([*_stops_in_force(trip), *self._alarm_history(trip)], position.restored_until)
        await self._apply(entries, position.restored_until)
        return position._replace(size=reply.next)

    async def _begin_restoring(self) -> LogPosition:
        """Place the signed holds that still stop a trip, however old they are, and return where to read from."""
        end = (await self._pool.committed_entries(_END_OF_LOG, 1)).next
        async for trip in self._listed_trips(MOVEMENTS, state=(HELD, DISPUTED)):
            with self._unreadable.skipping(movement_key(trip.plan.mrn)):
                await self._restore(_stops_in_force(trip), end)
        async for trip in self._listed_trips(MOVEMENTS, state=UNDER_WAY):
            with self._unreadable.skipping(movement_key(trip.plan.mrn)):
                await self._hold_for_recalls(trip)
                if is_under_way(trip):
                    await self._restore(self._alarm_history(trip), end)
        return LogPosition(await self._first_entry_since(self._access.now_s - READ_BACK_S, end), end)

    async def _listed_trips(self, name: str, **facets: Any) -> AsyncIterator[Movement]:
        after = b""
        while True:
            reply = await self._pool.listed(
                *list_query(name, viewer=ALL, **facets), after=after, limit=PAGE_MAX_ENTRIES
            )
            for trip in self._unreadable.map({row.key: row.value for row in reply.records}, decode_movement).values():
                yield trip
            if not reply.more:
                return
            after = reply.records[-1].position

    async def _hold_for_recalls(self, trip: Movement) -> None:
        """Only a recall's list says whether holds were wanted, and that may be lost too."""
        for note in timeline_of(trip).notes if is_under_way(trip) else ():
            if not (note.sha256 and note.authority == self._authority and is_recalling(note, trip.plan.mrn)):
                continue
            facts = {"id": note.sha256.hex(), "reason": "", "signer": ""}
            try:
                facts = (await find_recall(self._pool, note.sha256)).facts
            except Problem as problem:
                # The hold must not depend on an old statement, which a validator may lack.
                if problem.code != "not_found" and not lacks_old_entries(problem.detail):
                    raise
            crossing = recalled_row(trip, note.sha256, self._authority, facts["signer"])
            if crossing is not None and crossing["state"] != "cleared":
                hold = recall_hold(facts, trip, note.by, note.recorded_ms / 1000)
                await write_for_lanes(self._holds.add, hold._replace(is_signed=True, restored_s=self._access.now_s))

    async def _first_entry_since(self, since_s: float, end: int) -> int:
        """Search the log by halves. Raises Problem until a validator has fetched the entries since that time."""
        first, gap = 0, None
        while first < end:
            middle = (first + end) // 2
            try:
                (entry,) = (await self._pool.committed_entries(middle, 1, end)).entries
            except Problem as problem:
                if not lacks_old_entries(problem.detail):
                    raise
                first, gap = middle + 1, problem
                continue
            if entry.block_time_ms < since_s * 1000:
                first, gap = middle + 1, None
            else:
                end = middle
        if gap is not None:
            raise gap
        return first

    def _alarm_history(self, trip: Movement) -> list[bytes]:
        """Return the statements that have confirmed this side's alarms on a trip, and the notes of their lifts."""
        confirmed = (each for each in self._own_alarms(trip) if each.verdict == CONFIRMED)
        answers = [each.answer_statement for each in confirmed if each.answer_statement]
        lifts = [note.statement for note in timeline_of(trip).notes if lifter_in(note._asdict())]
        return [*answers, *lifts] if answers else []

    def _own_alarms(self, trip: Movement) -> list[Finding]:
        findings = timeline_of(trip).findings
        return [each for each in findings if each.authority == self._authority and alarm_source(each.kind, each.seen)]

    async def _restore(self, statement_ids: Iterable[bytes], restored_until: int) -> None:
        """Apply old statements again, in the order of the log. Raises Problem until a validator has them."""
        entries = []
        for statement_id in set(statement_ids):
            found = await self._pool.statement(statement_id)
            if not found.found:
                raise Problem("validators_unreachable", f"{OLD_ENTRIES_MISSING}the statement of a hold")
            entries.append(FeedEntry(found.index, found.height, found.block_time_ms, parse_statement(found.statement)))
        await self._apply(sorted(entries, key=lambda entry: entry.index), restored_until)

    async def _trips(self, mrns: Iterable[str], min_size: int = 0) -> dict[str, Movement]:
        stored = await self._pool.records(sorted({movement_key(mrn) for mrn in mrns}), min_size=min_size)
        return {trip.plan.mrn: trip for trip in self._unreadable.map(stored, decode_movement).values()}

    async def _apply(self, entries: Sequence[FeedEntry], restored_until: int) -> None:
        if not entries:
            return
        mrns = [mrn for entry in entries for mrn in _mrns_in(entry.statement)]
        trips = await self._trips(mrns, entries[-1].index + 1)
        for entry in entries:
            statement, own_trip = entry.statement, trips.get(entry.statement.sub)
            restored_s = self._access.now_s if entry.index < restored_until else 0
            with self._unreadable.skipping(movement_key(statement.sub)):
                if _places_hold(statement) and await self._is_own(statement):
                    await write_for_lanes(self._place, entry, own_trip, restored_s)
                elif statement.kind in _LIFTING_KINDS and own_trip and await self._is_own(statement):
                    await write_for_lanes(self._lift, entry, own_trip)
                elif statement.kind == "escort.note" and own_trip and restored_s:
                    await self._repeat_noted_lift(entry, own_trip)
                for trip in filter(None, map(trips.get, _mrns_in(statement))):
                    await self._hold_for_alarm(statement, trip, entry.block_time_ms, restored_s)
        index = await read_for_lanes(self._holds.index)
        for trip in trips.values() if index.by_id else ():
            with self._unreadable.skipping(movement_key(trip.plan.mrn)):
                await self._spread(index, trip)

    async def _is_own(self, statement: Statement) -> bool:
        """An officer may have lost that role since, so this rules out the firms instead."""
        signer = await self._access.principal(statement.iss, statement.kid)
        is_customs = signer is not None and not signer.is_yard and signer.roles.isdisjoint((CARRIER, TRUCK, ESEAL))
        return is_customs and signer is not None and signer.authority == self._authority

    def _place(self, entry: FeedEntry, trip: Movement | None, restored_s: float) -> None:
        statement = entry.statement
        names = names_since(trip, entry.block_time_ms) if trip else [statement.sub]
        hold = TruckHold(statement.id_hex, statement.iss, entry.block_time_ms / 1000, names, entry.index, "officer")
        self._holds.add(hold._replace(reason=reason_in(statement.payload), is_signed=True, restored_s=restored_s))

    def _lift(self, entry: FeedEntry, trip: Movement) -> None:
        statement, recorded_s = entry.statement, entry.block_time_ms / 1000
        undone = statement.payload.get("statement")
        target = undone if isinstance(undone, bytes) else None
        on_trip = self._board.hold_overview().naming(names_since(trip, 0))
        holds = holds_lifted_by(on_trip, trip, target, entry.block_time_ms)
        # A copy that was made after the statement goes only with its original.
        originals = {(hold.by, hold.at_s) for hold in holds if not hold.spread_s}
        holds = [hold for hold in holds if hold.spread_s <= recorded_s or (hold.by, hold.at_s) in originals]
        signed = [hold for hold in holds if 0 < hold.entry < entry.index]
        # A statement may have waited out an outage. Its signer knew nothing of the holds placed meanwhile.
        own_times_s = [hold.at_s for hold in signed if not hold.is_reported]
        known_s = max([min(statement.iat_s + 1, recorded_s), *own_times_s])
        unsigned = [hold for hold in holds if not hold.entry and hold.at_s <= known_s]
        lift_ids = [hold.lift_id for hold in (*signed, *unsigned)]
        self._holds.lift(lift_ids, statement.iss, reason_in(statement.payload), holds)

    async def _repeat_noted_lift(self, entry: FeedEntry, trip: Movement) -> None:
        """Only restoring needs this, because a note follows its lift. A lane's lift has freed the truck only there."""
        payload: Any = entry.statement.payload
        lifter = lifter_in(payload)
        if lifter and await self._is_own(entry.statement) and TERMINAL not in await self._access.roles_of(lifter):
            on_trip = (await read_for_lanes(self._holds.index)).naming(names_since(trip, 0))
            hold_ids = [hold.id for hold in holds_ended_by_note(on_trip, trip, entry.block_time_ms, self._authority)]
            await write_for_lanes(self._holds.lift, hold_ids, lifter, at_s=entry.block_time_ms / 1000)

    async def _hold_for_alarm(
        self, statement: Statement, trip: Movement, recorded_ms: int | None, restored_s: float = 0
    ) -> None:
        """Hold the truck of an alarm whose finding a statement takes out of force. Without a time, it is not yet sent.

        The alarm may still be open, or closed for another truck. Then only the finding has stopped this one.
        """
        if statement.kind not in _RELEASING_KINDS or statement.payload.get("verdict", CONFIRMED) != CONFIRMED:
            return
        named = statement.payload.get("findings") if statement.kind == "escort.answer" else None
        findings = [
            each for each in self._own_alarms(trip) if not isinstance(named, list | tuple) or each.number in named
        ]
        still_open = [finding for finding in findings if not finding.verdict]
        if recorded_ms is None:
            signer = await self._access.authorised_signer(statement) if still_open else None
            is_own = signer is not None and signer.authority == self._authority
            # Anybody can repeat an old statement, which then decides nothing.
            is_released = is_own and not (await self._pool.statement(statement.id)).found
        else:
            is_released = any(finding.answer_statement == statement.id for finding in findings)
            is_released |= _has_ended(statement, trip) and any(each.recorded_ms <= recorded_ms for each in still_open)
        first_id = alarm_hold_id(statement.id_hex, trip.plan.mrn)
        if is_released and not await read_for_lanes(self._holds.rely_on, first_id):
            names = names_since(trip, recorded_ms or _END_OF_LOG)
            at_s = recorded_ms / 1000 if recorded_ms else self._access.now_s
            closure = TruckHold(statement.id_hex, statement.iss, at_s, names, 0, "alarm")
            closure = closure._replace(reason=reason_in(statement.payload), is_signed=True, restored_s=restored_s)
            await write_for_lanes(self._holds.add_for_alarm, closure)

    async def _spread(self, index: HoldIndex, trip: Movement) -> None:
        mrn = trip.plan.mrn
        holds = [
            hold for hold in index.naming(names_since(trip, 0)) if hold.movement in ("", mrn) or hold.kind == "officer"
        ]
        others = await self._trips({hold.movement for hold in holds} - {"", mrn})
        still_open = [other for other in others if timeline_of(others[other]).phase != CLOSED]
        holds = [hold for hold in holds if hold.movement not in still_open]
        # Most statements on a held trip give it no new name, and the overview reads every hold.
        if holds := [hold for hold in holds if not set(names_to_spread(hold, trip)).issubset(hold.names)]:
            overview = await read_for_lanes(self._board.hold_overview)
            in_force = [hold for hold in holds if not overview.is_lifted_at_lanes(hold)]
            try:
                await write_for_lanes(self._holds.spread, in_force, trip)
            except Problem as problem:
                # The condition `hold_undelivered` tells of it, and the trip's next statement tries again.
                if problem.detail != TOO_MANY_HOLDS:
                    raise

    # ---- statements that are sent through this gateway

    async def hold_before_forwarding(self, raw: bytes) -> None:
        """Hold the truck of an alarm whose finding this statement would take out of force. Raises Problem."""
        if _kind_of(raw) not in _RELEASING_KINDS:
            return
        statement = parse_statement(raw)
        try:
            for trip in (await self._trips(_mrns_in(statement))).values():
                await self._hold_for_alarm(statement, trip, None)
        except StorageUnavailable as error:
            raise disk_problem(error) from error

    def submit(self, statement_id: bytes, raw: bytes, callback: Callback) -> None:
        """Forward a statement. If it may change a hold, `callback` waits until the log has been read that far."""
        kind = _kind_of(raw)
        places_hold = kind == "escort.incident" and _places_hold(parse_statement(raw))

        def answered(answer: Answer) -> None:
            if not isinstance(answer, Accepted):
                callback(answer)
                return
            task = asyncio.create_task(self._answer_when_read(answer, callback, places_hold))
            self._answering.add(task)
            task.add_done_callback(self._answering.discard)

        may_change_holds = places_hold or kind in _LIFTING_KINDS or kind in _RELEASING_KINDS
        self._forward(statement_id, raw, answered if may_change_holds else callback)

    async def _answer_when_read(self, accepted: Accepted, callback: Callback, places_hold: bool) -> None:
        # A hold that is not yet lifted still shows, so only a hold's sender needs to learn of a failure.
        answer: Answer = _NOT_STORED if places_hold else accepted
        try:
            async with asyncio.timeout(_SENDER_TIMEOUT_S):
                await self.catch_up(accepted.index + 1)
            answer = accepted
        except (Problem, OSError) as error:
            log.error("hold_not_updated", entry=accepted.index, error=str(error))
        finally:
            callback(answer)
