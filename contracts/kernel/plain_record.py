"""Helpers for simple contracts, which need only one transition table and a few guards.

Use them for a contract with one state machine and moderate traffic, not thousands of statements a second. The record is
a frozen dataclass, encoded as a deterministic CBOR array: the record's tag, then its fields in class order. Values are
integers, strings, booleans, bytes, None, and tuples of these; maps and floats are not allowed in hashed data.

Never add or reorder fields of a released record: their order and number are the format. A new field needs a new tag,
and therefore a new contract version.

`step` and `end` create rows with the default effect, which copies payload fields into record fields of the same name.
`end` also cancels the record's deadline. `plain_contract` assembles the contract.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any, ClassVar

from comity._contracts.kernel.contract_validation import InvalidContract
from comity._contracts.kernel.deadlines import cancel_deadline, set_deadline
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import (
    DEADLINE,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Contract,
    DeadlineContext,
    DeadlineRule,
    Deadlines,
    Effect,
    Guard,
    Machine,
    RecordType,
    Subject,
    Transition,
    Transitions,
)
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Schema
from comity._contracts.kernel.working_set import WorkingSet, encode_record, record_fields


@dataclass(frozen=True, kw_only=True)
class PlainRecord:
    """Base class of simple records: the state, when, by whom and why it was entered, and the deadline."""

    TAG: ClassVar[str]
    CONTRACT: ClassVar[str]

    subject: str
    state: str
    since_ms: int
    by: str
    statement: bytes | None  # None if a deadline caused the last transition
    reason: str = ""
    due_s: int | None = None  # the deadline in Unix seconds, if there is one
    flagged: int = 0  # number of statements outside the soft time limit, counted by the kernel

    @classmethod
    def key(cls, subject: str) -> str:
        return f"{cls.CONTRACT}/{subject}"

    @classmethod
    def decode(cls, raw: bytes) -> Any:
        names = [each.name for each in fields(cls)]
        values = record_fields(cls.TAG, raw, len(names))
        return cls(**dict(zip(names, map(_as_tuples, values), strict=True)))

    def encode(self) -> bytes:
        return encode_record(self.TAG, tuple(getattr(self, each.name) for each in fields(self)))

    def view(self) -> dict[str, Any]:
        """Return the fields by name as JSON values, with bytes in hex."""
        return {each.name: _plain(getattr(self, each.name)) for each in fields(self)}


def _as_tuples(value: Any) -> Any:
    return tuple(_as_tuples(entry) for entry in value) if isinstance(value, list) else value


def _plain(value: Any) -> Any:
    if isinstance(value, bytes):
        return value.hex()
    return [_plain(entry) for entry in value] if isinstance(value, tuple) else value


def load_plain[P: PlainRecord](record: type[P], working: WorkingSet, subject: str) -> P | None:
    return working.record(record.key(subject), record, record.decode)


def customs_of(field: str, meaning: str) -> tuple[AllowedSender, ...]:
    """Return the senders for officers and systems of the authority named in `field`. Any side may create a record."""

    def side(ctx: Context) -> bool:
        return ctx.record is None or getattr(ctx.record, field) == ctx.issuer.authority

    side.__name__, side.__doc__ = field, meaning
    return (AllowedSender(OFFICER, side), AllowedSender(SYSTEM, side))


# Fields that the kernel manages. A payload field of the same name never overwrites them.
_KERNEL_FIELDS = frozenset(each.name for each in fields(PlainRecord)) - {"reason"}


def _fields_from_payload(record: type[PlainRecord], ctx: Context) -> dict[str, Any]:
    """Return the scalar payload fields that have the same name as a field of the record."""
    names = {each.name for each in fields(record)} - _KERNEL_FIELDS
    return {
        name: value
        for name, value in ctx.payload.items()
        if name in names and not isinstance(value, list | dict | tuple)
    }


def create_record[P: PlainRecord](record: type[P], ctx: Context, state: str, **values: Any) -> P:
    """Create a record in its initial state. If `values` has `due_s`, schedule that deadline."""
    common = {"subject": ctx.statement.sub, "state": state, "since_ms": ctx.time_ms, "by": ctx.issuer.id}
    created = record(**{**common, "statement": ctx.statement.id, **_fields_from_payload(record, ctx), **values})
    if created.due_s is None:
        return created
    return replace(created, due_s=set_deadline(ctx.working, created.due_s, record.key(created.subject)))


# For each effect created by `step` or `end`: whether it cancels the record's deadline.
_CANCELS_DEADLINE: dict[Effect, bool] = {}


def _transition_effect(state: str, *, over: bool) -> Effect:
    def effect(ctx: Context) -> PlainRecord:
        record: PlainRecord = ctx.record
        changes = _fields_from_payload(type(record), ctx)
        if over and record.due_s is not None:
            cancel_deadline(ctx.working, record.due_s, record.key(record.subject))
            changes["due_s"] = None
        since = {"since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}
        return replace(record, **{"reason": "", **changes, **since, "state": state})

    _CANCELS_DEADLINE[effect] = over
    return effect


def step(who: tuple[AllowedSender, ...], state: str, *guards: Guard) -> Transition:
    """Return a transition to a non-final state."""
    return Transition(who, _transition_effect(state, over=False), (state,), guards)


def end(who: tuple[AllowedSender, ...], state: str, *guards: Guard) -> Transition:
    """Return a transition to a final state, which cancels the record's deadline."""
    return Transition(who, _transition_effect(state, over=True), (state,), guards)


def _lapse(lapse: DeadlineContext) -> PlainRecord:
    record: PlainRecord = lapse.record
    since: dict[str, Any] = {"since_ms": lapse.time_ms, "by": DEADLINE, "statement": None, "due_s": None}
    return replace(record, state=lapse.rule.to, reason=lapse.rule.reason, **since)


Waits = Mapping[str, tuple[str, tuple[str, ...]]]


def plain_listing(transitions: Transitions, waits: Waits) -> Listing:
    """Build the listing of a simple contract.

    `waits` maps a state to the record field that names who must act, and the events that they choose from. The roles
    are those that may send these events.
    """
    roles: dict[str, tuple[str, ...]] = {}
    for state, (_, events) in waits.items():
        for event in events:
            if (state, event) not in transitions:
                raise InvalidContract(f"waits of {state}: expected a row ({state}, {event}), got none")
        roles[state] = tuple(dict.fromkeys(who.role for event in events for who in transitions[state, event].who))

    def tasks(record: PlainRecord, working: WorkingSet) -> tuple[Task, ...]:
        if record.state not in waits:
            return ()
        actor, events = waits[record.state]
        return (Task(" or ".join(events), getattr(record, actor), roles[record.state], events=tuple(events)),)

    return Listing(lambda record: Summary(record.state, record.since_ms), tasks)


def plain_contract[P: PlainRecord](
    record: type[P],
    version: int,
    title: str,
    subject: Subject,
    *,
    visible_to: Callable[[P], frozenset[str]],
    transitions: Transitions,
    states: Mapping[str, str],
    schemas: Mapping[str, Schema],
    outcomes: range,
    lapse: tuple[str, str] | None = None,
    waits: Waits | None = None,
    listing: Listing | None = None,
) -> Contract:
    """Build a contract with one state machine over a `PlainRecord` class.

    `outcomes` is its range of outcome codes. As in every contract, the first three mean unknown, already exists, and
    not allowed in this state. `lapse` gives the state that an expired record moves to, and the reason; a record can
    expire in any non-final state. Final states are those that no row leaves. `waits` says who acts next (see
    `plain_listing`); a contract that needs more passes its own `listing`.
    """
    for state, (actor, _) in (waits or {}).items():
        if actor not in {each.name for each in fields(record)}:
            raise InvalidContract(f"waits of {state}: expected a field of the record, got {actor}")
    ends = tuple(state for state in states if not any(origin == state for origin, _ in transitions))
    for (origin, event), row in transitions.items():
        over = _CANCELS_DEADLINE.get(row.effect)
        if over is not None and over != set(row.to).issubset(ends):  # or a deadline would be lost or left behind
            expected, got = ("step", "end") if over else ("end", "step")
            raise InvalidContract(f"row ({origin}, {event}) to {', '.join(row.to)}: expected {expected}, got {got}")
    unknown, exists, not_allowed = (Outcome(number) for number in outcomes[:3])
    deadlines = None
    if lapse is not None:
        rule = DeadlineRule(*lapse, _lapse)
        rules = {state: rule for state in states if state not in ends}
        deadlines = Deadlines(record.CONTRACT, lambda found: found.due_s, rules)
    return Contract(
        name=record.CONTRACT,
        version=version,
        title=title,
        subject=subject,
        record=RecordType(
            record,
            record.key,
            record.decode,
            lambda working, sub: load_plain(record, working, sub),
            lambda found: found.view(),
            visible_to,
        ),
        machines=(
            Machine(record.CONTRACT, transitions, lambda found, payload: found.state, not_allowed, states, ends),
        ),
        schemas=schemas,
        unknown=unknown,
        exists=exists,
        outcomes=outcomes,
        deadlines=deadlines,
        listing=listing or plain_listing(transitions, waits or {}),
    )
