"""Computes dwell times from the ledger alone: how long border passages take, and which side a truck waits for.

The functions are pure and use only integers, so both authorities and any auditor get byte-identical figures.
`INTERVALS` defines the start and end of each interval.

From `escort` 4 the intervals are derived from the steps in a movement's record (`timeline_dwell`). Earlier versions
record no steps, so their statements are followed here.

A `Passage` is the tracking state of a movement in progress. `advance_passage` takes its next accepted statement, and
returns the new passage and the intervals that ended. An interval that never ends is not counted, nor is one ended by a
decision that was later reverted: a `PassageState` also records what the last decision changed, and `advance_state`
tracks both.

Of n values, p50 is the ceil(n / 2)-th smallest, and p95 the ceil(19 n / 20)-th.

## Dwell times

Dwell times show how long trucks wait at a post, and for which side. Each is an *interval* between two steps. It counts
on the day on which it ended, at the post of each side that the table names. A truck that is offered twice has two
intervals `offer`. Percentiles are nearest-rank.

The **time at the border** is the median time from a truck's arrival at the border to its handover (the interval
`border`). It leaves out trucks that still wait, or whose arrival was never recorded. If a truck is sent to another
post, its time starts again. The console shows the figure for today, and for the seven days before.
"""

import datetime
import json
import struct
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, NamedTuple

from comity._contracts.escort.incidents import ABORTED, INCIDENTS
from comity._contracts.kernel.identifiers import IdentifierError, parse_place
from comity._contracts.queries.timelines import may_introduce_timelines
from comity._ledger.errors import Malformed
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry

DEPARTURE = "departure"
DESTINATION = "destination"
BORDER_WAIVED, BORDER_NOT_WAIVED = "border_waived", "border_not_waived"
DAY_MS = 86_400_000
MAX_DAYS = 92
DEFAULT_DAYS = 7
MAX_PASSAGE_BYTES = 1024
PLACE_CACHE_SIZE = 1024
PERCENTILES = (50, 95)
MINUTE_MS = 60_000
# The range of UTC offsets in use worldwide.
MIN_UTC_OFFSET_MIN, MAX_UTC_OFFSET_MIN = -12 * 60, 14 * 60
_STATEMENT_TAG = b"\xd2"
_ESCORT = b"application/comity.escort."
EPOCH = datetime.date(1970, 1, 1)


class Interval(NamedTuple):
    """The definition of a measured interval: the sides it counts for, and the events that start and end it."""

    sides: tuple[str, ...]
    begins: str
    ends: str


INTERVALS: dict[str, Interval] = {
    "queue": Interval(
        (DEPARTURE,),
        "the truck's `reach_border`",
        "the gate's `reach_border`; 0 if the gate's was first",
    ),
    "offer": Interval(
        (DEPARTURE,),
        "the second of the two `reach_border`, `refuse_handover`, or whatever else ends an offer",
        "the next `offer`",
    ),
    "answer": Interval(
        (DESTINATION,),
        "`offer`",
        "`accept` or `refuse_handover`; an offer that lapses has no answer",
    ),
    "dispute": Interval(
        (DEPARTURE, DESTINATION),
        "an `accept` that found a difference",
        "the handover",
    ),
    "border": Interval(
        (DEPARTURE, DESTINATION),
        "the first of the two `reach_border`",
        "the handover, by `accept` or by a joint ruling",
    ),
    "approach": Interval((DESTINATION,), "the handover", "`arrive`"),
    "unloading": Interval((DESTINATION,), "`arrive`", "`unload`"),
    "waiver": Interval((DESTINATION,), "the first of the two `reach_border`", "`document.waive`; 0 if that came first"),
    BORDER_WAIVED: Interval((DESTINATION,), "as `border`", "as `border`, for a truck with a waived inspection"),
    BORDER_NOT_WAIVED: Interval((DESTINATION,), "as `border`", "as `border`, for the other trucks"),
}
_ENDING = frozenset(
    f"escort.{event}"
    for event in ("refuse_start", "abort", "turn_back", "discharge", "recover", "forward", "send_back", "give_up")
)
TRACKED_KINDS = _ENDING | frozenset(
    f"escort.{event}"
    for event in (
        "plan",
        "reach_border",
        "resume",
        "offer",
        "accept",
        "accept_with_differences",
        "refuse_handover",
        "resolve",
        "arrive",
        "unload",
        "incident",
        "resolve_overdue",
        "reroute",
        "undo",
    )
)
# Events that cannot be reverted. For all others the last one is kept indefinitely, as corrections have no deadline.
_IRREVERSIBLE = frozenset(("escort.plan", "escort.accept", "escort.reach_border"))


class Passage(NamedTuple):
    """The progress of one movement across the border. Times are block times, or None if not reached yet."""

    exit_post: str
    entry_post: str
    truck: str
    truck_ms: int | None = None  # when the truck, and the gate, reported arrival at the border
    gate_ms: int | None = None
    waiting_ms: int | None = None  # since when an offer is awaited
    offer_ms: int | None = None  # of the offer that has no answer yet
    disputed_ms: int | None = None
    resolved_ms: int | None = None  # of the last decision in the dispute
    handed_over_ms: int | None = None
    arrived_ms: int | None = None

    def encode(self) -> bytes:
        """Encode for storage: each time as eight bytes, then the strings."""
        exit_post, entry_post, truck, *times = self
        packed = _TIMES.pack(*(_UNSET if time_ms is None else time_ms for time_ms in times))
        return packed + f"{exit_post}\x00{entry_post}\x00{truck}".encode()

    @classmethod
    def decode(cls, raw: bytes) -> Passage:
        texts = raw[_TIMES.size :].decode(errors="replace").split("\x00")
        if len(raw) > MAX_PASSAGE_BYTES or len(raw) < _TIMES.size or len(texts) != _TEXTS:
            raise Malformed("bad_passage", f"expected {_TIMES.size} bytes of times and {_TEXTS} texts")
        exit_post, entry_post, truck = texts
        times = (None if each == _UNSET else each for each in _TIMES.unpack_from(raw))
        return cls(exit_post, entry_post, truck, *times)


_TEXTS = 3
_TIMES = struct.Struct(f">{len(Passage._fields) - _TEXTS}Q")
_UNSET = 2**64 - 1


@dataclass(frozen=True, slots=True)
class Measurement:
    """One measured interval of a passage at one post. It counts for the day on which it ended."""

    post: str
    side: str
    interval: str
    ended_ms: int
    took_ms: int
    mrn: str = field(default="", compare=False)  # set if it was derived from a movement's record


class _Step:
    """Applies one statement to a passage, and collects the intervals that it ends."""

    def __init__(self, passage: Passage, time_ms: int) -> None:
        self.passage = passage
        self.time_ms = time_ms
        self.measured: list[Measurement] = []

    def ended(self, interval: str, began_ms: int | None, ended_ms: int | None = None) -> None:
        """Record an interval for each side that it counts for. Does nothing if it never began."""
        if began_ms is None:
            return
        ended_ms = self.time_ms if ended_ms is None else ended_ms
        for side in INTERVALS[interval].sides:
            post = self.passage.exit_post if side == DEPARTURE else self.passage.entry_post
            self.measured.append(Measurement(post, side, interval, ended_ms, max(0, ended_ms - began_ms)))

    def change(self, **changes: Any) -> None:
        self.passage = self.passage._replace(**changes)

    def reach_border(self, by_truck: bool) -> None:
        passage = self.passage
        if (passage.truck_ms if by_truck else passage.gate_ms) is not None:
            return
        self.change(**{"truck_ms" if by_truck else "gate_ms": self.time_ms})
        if not passage.truck:  # a vehicle without an on-board device: the gate reports for both
            self.change(truck_ms=self.time_ms)
        truck_ms, gate_ms = self.passage.truck_ms, self.passage.gate_ms
        if truck_ms is not None and gate_ms is not None:
            # If the gate reported first, there was no queue and the interval is zero.
            self.ended("queue", self.time_ms if by_truck else truck_ms)
            self.change(waiting_ms=self.time_ms)

    def offer(self) -> None:
        self.ended("offer", self.passage.waiting_ms)
        self.change(waiting_ms=None, offer_ms=self.time_ms)

    def answer(self, **changes: Any) -> None:
        self.ended("answer", self.passage.offer_ms)
        self.change(offer_ms=None, **changes)

    def hand_over(self, time_ms: int) -> None:
        reported = [ms for ms in (self.passage.truck_ms, self.passage.gate_ms) if ms is not None]
        self.ended("border", min(reported, default=None), time_ms)
        self.change(handed_over_ms=time_ms)

    def arrive(self) -> None:
        passage = self.passage
        if passage.disputed_ms is not None and passage.resolved_ms is not None:
            # Arrival shows that both sides agreed on the last decision.
            self.ended("dispute", passage.disputed_ms, passage.resolved_ms)
            self.hand_over(passage.resolved_ms)
        self.ended("approach", self.passage.handed_over_ms)
        self.change(arrived_ms=self.time_ms)


def advance_passage(
    passage: Passage | None, kind: str, issuer: str, payload: Mapping[Any, Any], time_ms: int
) -> tuple[Passage | None, list[Measurement]]:
    """Apply an accepted statement, and return the new passage and the intervals that ended.

    The passage is None before the plan and after the movement has finished.
    """
    if kind == "escort.plan":
        return _passage_from_plan(payload), []
    if passage is None or kind in _ENDING:
        return None, []
    step = _Step(passage, time_ms)
    match kind.removeprefix("escort."):
        case "reach_border":
            step.reach_border(payload.get("in_place_of") == "truck" or issuer == passage.truck)
        case "reroute":
            posts = _passage_from_plan({"truck": passage.truck, **payload}) or passage
            step.change(exit_post=posts.exit_post, entry_post=posts.entry_post, truck_ms=None, gate_ms=None)
            step.change(waiting_ms=None)
        case "resume":
            step.change(truck=payload.get("truck", passage.truck))
        case "offer":
            step.offer()
        case "accept":
            step.answer(disputed_ms=None, resolved_ms=None)  # any earlier dispute ended with a change of load
            step.hand_over(time_ms)
        case "accept_with_differences":
            step.answer(disputed_ms=time_ms, resolved_ms=None)
        case "refuse_handover":
            step.answer(waiting_ms=time_ms)
        case "resolve":
            step.change(resolved_ms=time_ms)
        case "arrive":
            step.arrive()
        case "unload":
            step.ended("unloading", passage.arrived_ms)
            return None, step.measured
        case "incident":
            rule = INCIDENTS.get(payload.get("code", ""))
            if rule is not None and rule.consequence == ABORTED:
                return None, []
        case "resolve_overdue":
            if payload.get("decision") != "continue":
                return None, []
    return step.passage, step.measured


class ReversibleDecision(NamedTuple):
    """What is needed to revert a decision's effect on a passage."""

    before: Passage
    statement: bytes
    entry: int  # the statement's log index
    measured: tuple[Measurement, ...]  # the intervals that it ended

    def encode(self) -> bytes:
        rows = [
            _MEASURED.pack(_NUMBERS[each.interval], each.side == DEPARTURE, each.ended_ms, each.took_ms)
            for each in self.measured
        ]
        return b"".join((_DECISION.pack(self.statement, self.entry, len(rows)), *rows, self.before.encode()))

    @classmethod
    def decode(cls, raw: bytes) -> ReversibleDecision:
        try:
            statement, entry, count = _DECISION.unpack_from(raw)
            end = _DECISION.size + count * _MEASURED.size
            rows = list(_MEASURED.iter_unpack(raw[_DECISION.size : end]))
            names = [_NAMES[name] for name, *_ in rows]
        except (struct.error, IndexError) as error:
            raise Malformed("bad_passage", f"a decision that cannot be read: {error}") from error
        before = Passage.decode(raw[end:])
        measured = tuple(
            Measurement(before.exit_post, DEPARTURE, name, ended_ms, took_ms)
            if departs
            else Measurement(before.entry_post, DESTINATION, name, ended_ms, took_ms)
            for name, (_, departs, ended_ms, took_ms) in zip(names, rows, strict=True)
        )
        return cls(before, statement, entry, measured)


_NAMES = tuple(INTERVALS)
_NUMBERS = {name: number for number, name in enumerate(_NAMES)}
_MEASURED = struct.Struct(">B?QQ")
_DECISION = struct.Struct(">32sQB")


class PassageState(NamedTuple):
    """A passage with its last reversible decision, which stays encoded until a correction needs it."""

    passage: Passage | None  # None once it has finished
    decision: bytes = b""

    def encode(self) -> bytes:
        """Encode for storage: the length-prefixed passage, then the decision."""
        raw = b"" if self.passage is None else self.passage.encode()
        return len(raw).to_bytes(2, "big") + raw + self.decision

    @classmethod
    def decode(cls, raw: bytes) -> PassageState:
        end = 2 + int.from_bytes(raw[:2], "big")
        if len(raw) < end:
            raise Malformed("bad_passage", f"expected {end} bytes, got {len(raw)}")
        return cls(None if end == 2 else Passage.decode(raw[2:end]), raw[end:])


def advance_state(
    state: PassageState | None, statement: Statement, time_ms: int, entry: int = 0
) -> tuple[PassageState | None, list[Measurement], ReversibleDecision | None]:
    """Apply an accepted statement. Return the new state, the intervals that ended, and the reverted decision if any."""
    kind, payload = statement.kind, statement.payload
    if kind == "escort.undo":
        decision = ReversibleDecision.decode(state.decision) if state is not None and state.decision else None
        if decision is None or decision.statement != payload.get("statement"):
            return state, [], None  # the reverted statement had no effect on dwell times
        return PassageState(decision.before), [], decision
    before = None if state is None else state.passage
    passage, measured = advance_passage(before, kind, statement.iss, payload, time_ms)
    if state is not None and not measured and (passage == before or kind == "escort.reach_border"):
        # This statement is not a relevant decision, so the previous one can still be reverted.
        return state._replace(passage=passage), measured, None
    if before is None or kind in _IRREVERSIBLE:
        return (None if passage is None else PassageState(passage)), measured, None
    decision = ReversibleDecision(before, statement.id, entry, tuple(measured))
    return PassageState(passage, decision.encode()), measured, None


def _passage_from_plan(payload: Mapping[Any, Any]) -> Passage | None:
    """Return the passage for a plan, or None for an unknown format: statistics must never halt a validator."""
    exit_post, entry_post, truck = payload.get("exit_post"), payload.get("entry_post"), payload.get("truck")
    if truck is None and payload.get("manned") is True:
        truck = ""
    if not isinstance(exit_post, str) or not isinstance(entry_post, str) or not isinstance(truck, str):
        return None
    try:
        return Passage(post_code(exit_post), post_code(entry_post), truck)
    except IdentifierError:
        return None


@lru_cache(PLACE_CACHE_SIZE)
def post_code(place: str) -> str:
    """Return a post's code without its position, so that different coordinates count as the same post."""
    return parse_place(place).code


def parse_post(text: str) -> str:
    """Parse a post name such as `CNBKT` or `KZ/BAKHTY`. Raises IdentifierError."""
    try:
        return parse_place(text).code
    except IdentifierError:
        # A local post needs no position here. Any other error is reported for the original text.
        if text[2:3] == "/" and "@" not in text:
            return parse_place(f"{text}@0,0").code
        raise


@dataclass(slots=True)
class DwellLogReader:
    """Reads a log from the start and collects the measured intervals, without keeping the entries."""

    measured: list[Measurement]
    last_time_ms: int = 0  # of the last block, or of the genesis
    size: int = 0  # number of entries in the blocks that were read
    # If true after `read`, the result is not valid: use `timeline_dwell.read_executing` with a new reader.
    needs_execution: bool = False

    def read(self, entries: Iterable[bytes], size: int) -> None:
        """Read the complete blocks within the first `size` entries. Raises Malformed for an invalid entry.

        Later entries are consumed but ignored, so that a hashing iterator runs to its end.
        """
        states: dict[str, PassageState] = {}
        wrong: Counter[Measurement] = Counter()
        block: list[Statement] = []
        for index, raw in enumerate(entries):
            if index >= size:
                continue
            self.needs_execution = self.needs_execution or may_introduce_timelines(index, raw)
            if raw[:1] == _STATEMENT_TAG:
                if _ESCORT in raw:
                    block.append(parse_statement(raw))
                continue
            record = parse_entry(raw)
            if isinstance(record, Genesis | BlockRecord):
                self.last_time_ms = record.time_ms
            self.size = index + 1
            for statement in block:
                wrong.update(self._apply(states, statement))
            block.clear()
        self.remove(wrong.elements())

    def remove(self, reverted: Iterable[Measurement]) -> None:
        """Remove one occurrence of each of these measurements."""
        if wrong := Counter(reverted):
            self.measured[:] = _without(self.measured, wrong)

    def _apply(self, states: dict[str, PassageState], statement: Statement) -> tuple[Measurement, ...]:
        """Apply one statement, and return the measurements that it reverts."""
        if statement.kind not in TRACKED_KINDS:
            return ()
        after, measured, undone = advance_state(states.pop(statement.sub, None), statement, self.last_time_ms)
        if after is not None:
            states[statement.sub] = after
        self.measured += measured
        return () if undone is None else undone.measured


def _without(measured: list[Measurement], wrong: Counter[Measurement]) -> list[Measurement]:
    """Return the measurements without one occurrence of each reverted one."""
    kept = []
    for each in measured:
        if wrong[each]:
            wrong[each] -= 1
        else:
            kept.append(each)
    return kept


# ---- figures


@dataclass(frozen=True, slots=True)
class DwellStatistic:
    """Statistics of one interval at one side of a post, for one day or (if `day` is None) for the entire period."""

    post: str
    side: str
    interval: str
    day: int | None
    count: int
    p50_ms: int
    p95_ms: int
    max_ms: int


def nearest_rank(ordered: list[int], percentile: int) -> int:
    """Return the nearest-rank percentile of sorted values."""
    return ordered[-(-percentile * len(ordered) // 100) - 1]


def day_of(time_ms: int, utc_offset_min: int = 0) -> int:
    """Return the number of days since 1970-01-01 at a time, in the given UTC offset."""
    return (time_ms + utc_offset_min * MINUTE_MS) // DAY_MS


def day_start_ms(day: int, utc_offset_min: int = 0) -> int:
    """Return the start of a day in Unix milliseconds."""
    return day * DAY_MS - utc_offset_min * MINUTE_MS


def default_period(time_ms: int, utc_offset_min: int = 0) -> tuple[int, int]:
    """Return the first and last day of the default period: the week ending at `time_ms`."""
    last = day_of(time_ms, utc_offset_min)
    return last - DEFAULT_DAYS + 1, last


def figures(measured: Iterable[Measurement], utc_offset_min: int = 0) -> list[DwellStatistic]:
    """Aggregate measurements by post, side and interval: first for the entire period, then for each day."""
    took: dict[tuple[str, str, str], dict[int, list[int]]] = {}
    for each in measured:
        days = took.setdefault((each.post, each.side, each.interval), {})
        days.setdefault(day_of(each.ended_ms, utc_offset_min), []).append(each.took_ms)
    order = {name: number for number, name in enumerate(INTERVALS)}
    found = []
    for post, side, interval in sorted(took, key=lambda key: (key[0], key[1], order[key[2]])):
        if interval == BORDER_NOT_WAIVED and (post, side, BORDER_WAIVED) not in took:
            continue  # nothing to compare with
        days = took[post, side, interval]
        everything = sorted(each for day in days.values() for each in day)
        for day, values in ((None, everything), *((day, sorted(days[day])) for day in sorted(days))):
            p50_ms, p95_ms = (nearest_rank(values, percentile) for percentile in PERCENTILES)
            found.append(DwellStatistic(post, side, interval, day, len(values), p50_ms, p95_ms, values[-1]))
    return found


def border_side(post: str) -> str:
    """Return the side (empty for both) whose `border` intervals count each truck once, at a post or at all posts."""
    return "" if post else DEPARTURE


def date_text(day: int) -> str:
    return (EPOCH + datetime.timedelta(days=day)).isoformat()


def day_number(date: datetime.date) -> int:
    return (date - EPOCH).days


def document(
    origin: str,
    size: int,
    first_day: int,
    last_day: int,
    post: str,
    found: Iterable[DwellStatistic],
    utc_offset_min: int = 0,
) -> dict[str, Any]:
    """Build the dwell time report for the first `size` entries of the log `origin`.

    A zero UTC offset is omitted, so that a stored report can be compared byte for byte.
    """
    posts: list[dict[str, Any]] = []
    for figure in found:
        row = {
            "count": figure.count,
            "p50_ms": figure.p50_ms,
            "p95_ms": figure.p95_ms,
            "max_ms": figure.max_ms,
        }
        if figure.day is None:
            head = {"post": figure.post, "side": figure.side, "interval": figure.interval}
            posts.append({**head, "all": row, "days": []})
        else:
            posts[-1]["days"].append({"day": date_text(figure.day), **row})
    return {
        "origin": origin,
        "size": size,
        "from": date_text(first_day),
        "to": date_text(last_day),
        **({"utc_offset_min": utc_offset_min} if utc_offset_min else {}),
        "post": post or None,
        "figures": posts,
    }


def encode_report(shown: Mapping[str, Any]) -> bytes:
    """Return the canonical encoding of a report, which the two sides compare."""
    return json.dumps(shown, separators=(",", ":"), ensure_ascii=False).encode()
