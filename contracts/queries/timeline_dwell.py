"""Derives dwell times from the steps that a movement's own transitions recorded (`escort` 4 and later).

An interval runs between two kinds of step, at the times when they really happened. After each statement the intervals
of its movement are computed again, and compared with those counted so far. So an undone decision or a joint ruling
needs no rule of its own here.

Guarantee: the result for a statement is the same whether it is read from the state after its block or from any later
state. A validator can therefore rebuild its index from the present records. The one exception is a movement with so
many findings that its record has dropped one that delayed an offer, or so many rulings that it has dropped one.

### Whose turn it was

At the border, a truck first waits for the departure side to offer it (the interval `offer`), and then for the
destination side to accept it (`answer`). While the departure side has a finding to answer, the other side cannot
accept, so that time counts as `offer`. If an offer lapses or is withdrawn, it is the departure side's turn again. The
time for which that offer stood unanswered counts only in the total, `border`.

- Intervals use the time at which a step **happened**. That is ordinarily the time of its block. For a delayed statement
  it is the time of signing, and a joint ruling states its own times. Only the first 64 steps of a movement are used.
- A step that was undone, or replaced by a joint ruling, ends no interval. After a change of truck, the new truck's
  reports count.
- The time during which customs has stopped a truck is included.
- The count of `waiver` is the number of waived inspections. `border_not_waived` appears only beside `border_waived`.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any, NamedTuple, cast

from comity._contracts.audit.state_from_archive import ArchivedState
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import AT_BORDER, Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import MAX_STEPS_KEPT, Step, Timeline
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.working_set import RecordCache, cached_record
from comity._contracts.queries.dwell import (
    BORDER_NOT_WAIVED,
    BORDER_WAIVED,
    DEPARTURE,
    INTERVALS,
    DwellLogReader,
    Measurement,
    PassageState,
    post_code,
)
from comity._contracts.queries.figures.steps import HANDOVER_ANNULLED, RULED_DEPARTING, counted_steps
from comity._contracts.queries.timelines import keeps_timelines
from comity._ledger import cbor
from comity._ledger.statement import Statement

_WAIVE = "document.waive"
# A full timeline drops steps from its middle, so only these can still be read later.
_STEPS_READ = MAX_STEPS_KEPT // 2
_WAIVERS_COUNTED = 16
_TRUCK, _GATE = "truck_at_border", "gate_at_border"
_TIMED_KINDS = kinds_with("timed")
# After these the truck is still at the border, and needs a new offer.
_OFFER_VOIDED = ("offer_lapsed", "offer_withdrawn", RULED_DEPARTING)
_OFFER_ENDS = (*_OFFER_VOIDED, "rerouted")
_ACCEPTED = ("handed_over", HANDOVER_ANNULLED)
# A rebuild reads the same final record for each statement of a movement. It must not evict those of execution.
_DECODED = RecordCache(generation_records=512, generation_bytes=2 * 1024 * 1024)


class _Span(NamedTuple):
    """The steps that begin, end and abandon an interval. With `restarts`, a later beginning replaces an earlier one."""

    begins: tuple[str, ...]
    ends: tuple[str, ...]
    abandons: tuple[str, ...] = ()
    restarts: bool = True


_SPANS = {
    "offer": _Span((_TRUCK, _GATE, "handover_refused", *_OFFER_VOIDED), ("offered",), ("rerouted", *_ACCEPTED)),
    "answer": _Span(("offered",), (*_ACCEPTED, "disputed", "handover_refused"), _OFFER_ENDS),
    "dispute": _Span(("disputed",), _ACCEPTED, (*_OFFER_ENDS, "handover_refused")),
    "border": _Span((_TRUCK, _GATE), ("handed_over",), ("rerouted",), restarts=False),
    "approach": _Span(("handed_over",), ("arrived",)),
    "unloading": _Span(("arrived",), ("unloaded", "partly_unloaded")),
}


# For each kind of step, the spans that it begins, ends or abandons.
_SPANS_OF = {
    what: [(name, span) for name, span in _SPANS.items() if what in (*span.begins, *span.ends, *span.abandons)]
    for each in _SPANS.values()
    for what in (*each.begins, *each.ends, *each.abandons)
}
_ANSWER_ENDS = (*_SPANS["answer"].ends, *_OFFER_ENDS)
_happened_ms = attrgetter("happened_ms")
# The fields of a `Measurement` without its MRN. Tuples are much cheaper to build and compare.
_Interval = tuple[str, str, str, int, int]
# An interval's name, its duration, and when its end happened and was recorded.
_Wait = tuple[str, int, int, int]


def _spans(steps: Iterable[Step]) -> Iterator[tuple[str, int, Step]]:
    """Yield the name of each interval with the time at which it began, and the step that ended it."""
    began: dict[str, int] = {}
    reported: dict[str, int] = {}
    for step in sorted(steps, key=_happened_ms):
        what = step.what
        if what == RULED_DEPARTING and ("offer" in began or "border" not in began):
            continue  # the truck is waiting for an offer already, or is not at the border
        if what == "rerouted":
            reported.clear()
        elif what in (_TRUCK, _GATE):
            reported[what] = step.happened_ms
            # There was no queue if the gate reported first, or if it alone reports for a vehicle without a computer.
            if len(reported) == 2 or (step.state == AT_BORDER and step.event == "reach_border" and what == _GATE):
                yield "queue", reported.get(_TRUCK, step.happened_ms), step
        for name, span in _SPANS_OF[what]:
            if what in span.ends and name in began:
                yield name, began.pop(name), step
            if what in span.abandons:
                began.pop(name, None)
            if what in span.begins and (span.restarts or name not in began):
                began[name] = step.happened_ms


def _blocked_ms(blocks: Sequence[tuple[int, int]], from_ms: int, until_ms: int) -> int:
    """Return how much of a period is covered by sorted periods, which may overlap."""
    total_ms = 0
    for began_ms, ended_ms in blocks:
        if (covered_ms := min(ended_ms, until_ms) - max(began_ms, from_ms)) > 0:
            total_ms, from_ms = total_ms + covered_ms, ended_ms
    return total_ms


def _waits(record: Movement, timeline: Timeline, steps: Sequence[Step], time_ms: int) -> Iterator[_Wait]:
    """Yield the intervals, each charged to the side whose turn it was.

    The destination side cannot accept an offer while the departure side has a finding to answer. That time moves from
    `answer` to the `offer` before it.
    """
    blocks = sorted(
        (each.happened_ms, each.answered_ms if each.answered_ms and each.answered_ms <= time_ms else time_ms)
        for each in timeline.findings
        if each.authority == record.plan.departure and each.recorded_ms <= time_ms
    )
    for name, began_ms, step in _spans(steps):
        ended_ms = step.happened_ms
        took_ms = ended_ms - began_ms
        if blocks and name == "answer":
            took_ms -= _blocked_ms(blocks, began_ms, ended_ms)
        elif blocks and name == "offer":
            ends_ms = [each.happened_ms for each in steps if each.what in _ANSWER_ENDS and each.happened_ms >= ended_ms]
            took_ms += _blocked_ms(blocks, ended_ms, min(ends_ms, default=ended_ms))
        yield name, took_ms, ended_ms, step.recorded_ms


def border_wait(record: Movement) -> tuple[int | None, int | None]:
    """Return when a movement reached the border, and its `border` interval in ms. Each is None until it is known."""
    steps = [step for step in counted_steps(timeline_of(record), _STEPS_READ) if step.what in _SPANS_OF]
    for name, began_ms, step in _spans(steps):
        if name == "border":
            return began_ms, step.happened_ms - began_ms
    rerouted_ms = max((step.happened_ms for step in steps if step.what == "rerouted"), default=0)
    arrivals_ms = [step.happened_ms for step in steps if step.what in (_TRUCK, _GATE)]
    return min((each for each in arrivals_ms if each >= rerouted_ms), default=None), None


def _post_at(record: Movement, timeline: Timeline, side: str, recorded_ms: int) -> str:
    """Return the post of one side as it was planned at a block time."""
    name = "exit_post" if side == DEPARTURE else "entry_post"
    for amendment in timeline.amendments:
        for changed, old, _ in amendment.changes:
            if changed == name and amendment.recorded_ms > recorded_ms:
                return post_code(old)
    return post_code(getattr(record.plan, name))


def _intervals(record: Movement, step_count: int, time_ms: int, waivers_ms: Sequence[int] = ()) -> list[_Interval]:
    """Return the intervals within a movement's first steps, as of a block time."""
    timeline = timeline_of(record)
    steps = [step for step in counted_steps(timeline, step_count, time_ms) if step.what in _SPANS_OF]
    spans = list(_waits(record, timeline, steps, time_ms))
    compared = BORDER_WAIVED if waivers_ms else BORDER_NOT_WAIVED
    spans += [(compared, *each[1:]) for each in spans if each[0] == "border"]
    if waivers_ms:
        reached_ms = [step.happened_ms for step in steps if step.what in (_TRUCK, _GATE)]
        spans += [("waiver", each - min([each, *reached_ms]), each, each) for each in waivers_ms]
    return [
        (_post_at(record, timeline, side, recorded_ms), side, name, ended_ms, took_ms)
        for name, took_ms, ended_ms, recorded_ms in spans
        for side in INTERVALS[name].sides
    ]


def measurements_of(record: Movement, time_ms: int, waivers_ms: Sequence[int]) -> list[Measurement]:
    """Return all intervals of a movement, as `recount` has counted them by a block time."""
    intervals = _intervals(record, _STEPS_READ, time_ms, waivers_ms[:_WAIVERS_COUNTED])
    return [Measurement(*interval, record.plan.mrn) for interval in intervals]


@dataclass(slots=True)
class IntervalTally:
    """What has been counted for one movement: each interval with the log entry that completed it."""

    step_count: int = 0
    waivers_ms: list[int] = field(default_factory=list)
    intervals: list[tuple[_Interval, int]] = field(default_factory=list)

    def encode(self) -> bytes:
        return cbor.encode((self.step_count, self.waivers_ms, [(*each, entry) for each, entry in self.intervals]))

    @classmethod
    def decode(cls, raw: bytes) -> IntervalTally:
        step_count, waivers_ms, rows = cast(Any, cbor.decode(raw))
        intervals = [((post, side, name, ended_ms, took_ms), at) for post, side, name, ended_ms, took_ms, at in rows]
        return cls(step_count, waivers_ms, intervals)


class Recount(NamedTuple):
    """The effect of a statement on one movement's intervals. Each cancelled one has the entry that had completed it."""

    mrn: str
    tally: IntervalTally
    added: list[Measurement]
    cancelled: list[tuple[Measurement, int]]


def _movements_of(statement: Statement) -> list[str]:
    payload: Any = statement.payload
    if statement.kind == _WAIVE:
        return [payload["mrn"]]
    if statement.kind not in _TIMED_KINDS:
        return []
    return [statement.sub, *(each["mrn"] for each in payload.get("also", ()))]


def _movement(raw: bytes) -> Movement:
    record = cached_record(raw) or _DECODED.get(raw)
    if record is None:
        record = decode_movement(raw)
        _DECODED.put(raw, record)
    return cast(Movement, record)


def recount(
    state: Callable[[str], bytes | None],
    tally_of: Callable[[str], IntervalTally | None],
    statement: Statement,
    time_ms: int,
    entry: int,
) -> Iterator[Recount]:
    """Yield what an accepted statement changes. `state` reads the state after its block, or a later one."""
    for mrn in _movements_of(statement):
        raw = state(movement_key(mrn))
        if raw is None:
            continue
        record = _movement(raw)
        steps = timeline_of(record).steps[:_STEPS_READ]
        statement_id = statement.id
        own = [count for count, step in enumerate(steps, 1) if step.statement == statement_id]
        if not own and statement.kind != _WAIVE:
            continue
        before = tally_of(mrn)
        if before is None:  # a new movement, or one whose earlier intervals were counted under version 3
            count = sum(step.recorded_ms < time_ms for step in steps)
            before = IntervalTally(count, [], [(each, 0) for each in _intervals(record, count, time_ms - 1)])
        waivers_ms = [*before.waivers_ms, time_ms] if statement.kind == _WAIVE else before.waivers_ms
        after = IntervalTally(max([before.step_count, *own]), waivers_ms[:_WAIVERS_COUNTED])
        added, cancelled = _intervals(record, after.step_count, time_ms, after.waivers_ms), []
        for each, at in before.intervals:
            if each in added:
                added.remove(each)
                after.intervals.append((each, at))
            elif at:
                cancelled.append((Measurement(*each, mrn), at))
        after.intervals += [(each, entry) for each in added]
        yield Recount(mrn, after, [Measurement(*each, mrn) for each in added], cancelled)


def read_executing(reader: DwellLogReader, entries: Iterable[bytes], size: int) -> None:
    """Do what `DwellLogReader.read` does, for a log that must be executed. Raises Malformed, Untrue."""
    passages: dict[str, PassageState] = {}
    tallies: dict[str, bytes] = {}
    reverted: list[Measurement] = []

    def tally_of(mrn: str) -> IntervalTally | None:
        return IntervalTally.decode(tallies[mrn]) if mrn in tallies else None

    def observe(index: int, statement: Statement) -> None:
        reader.last_time_ms = state.last_time_ms
        if not keeps_timelines(state.get, state.height):
            reverted.extend(reader._apply(passages, statement))
            return
        for each in recount(state.get, tally_of, statement, state.last_time_ms, index):
            tallies[each.mrn] = each.tally.encode()
            reader.measured += each.added
            reverted.extend(measured for measured, _ in each.cancelled)

    with ArchivedState(observe) as state:
        state.read(entries, size)
        reader.last_time_ms, reader.size = state.last_time_ms, state.size
    reader.remove(reverted)
