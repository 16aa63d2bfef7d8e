"""The types from which a contract is defined: records, state machines, transitions, guards and deadlines.

A contract is declarative. `Contract` names its record type, the subject that identifies a record, the state machines
that change it, the payload of every event, and its deadlines. Everything else is derived from this definition:
execution on validators (`contracts.execute`), the check before signing (`contracts.payloads`), the reference, the
schemas, the diagrams, the work queue and search. `contracts.catalogue` lists all contracts.

A machine maps (state, event) to a `Transition`, also called a row. An event without a row is rejected in that state. A
row names the allowed senders (pairs of a role and a side), the guards in evaluation order, the effect and the possible
next states. A guard returns an outcome or None, and declares its possible outcomes with `refuses`. An effect cannot
reject.

Documentation lives with the definition: the first paragraph of a guard's or side's docstring, `Schema.meaning` for an
event and `Machine.states` for a state. `contracts.kernel.contract_validation` refuses a contract that lacks any of
them.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from comity._contracts.kernel.listing import Listing
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.schema import Schema
from comity._contracts.kernel.working_set import Record, WorkingSet
from comity._ledger.statement import Statement

# The state of a record that does not exist yet.
ABSENT = "-"
# Stored instead of a participant id when a deadline caused the transition.
DEADLINE = "deadline"

REGISTRAR = "customs.registrar"
OFFICER = "customs.officer"
SYSTEM = "customs.system"
DECLARANT = "declarant"
CARRIER = "carrier"
TERMINAL = "terminal"
TRUCK = "truck"
ESEAL = "eseal"
AUDITOR = "auditor"
AGENCY = "agency"  # since version 4 of `registry`
ORIGINAL_ROLES = (REGISTRAR, OFFICER, SYSTEM, DECLARANT, CARRIER, TERMINAL, TRUCK, ESEAL, AUDITOR)
ROLES = (*ORIGINAL_ROLES, AGENCY)


class ContractBug(Exception):
    """A contract violated its own transition table. Its statement is rejected; in a deadline, the validator halts."""


class IssuerKey(Protocol):
    """The part of an enrolled key that contracts read."""

    @property
    def cose_key(self) -> bytes: ...


class Issuer(Protocol):
    """The participant who signed a statement, as contracts see it. The registry's `Participant` implements it."""

    @property
    def id(self) -> str: ...
    @property
    def authority(self) -> str: ...
    @property
    def country(self) -> str: ...
    @property
    def roles(self) -> tuple[str, ...]: ...
    @property
    def post(self) -> str: ...
    @property
    def document_kinds(self) -> tuple[str, ...]: ...

    @property
    def steps(self) -> tuple[str, ...]: ...
    def key(self, kid: bytes) -> IssuerKey | None: ...


@dataclass(slots=True)
class Context:
    """The input of guards and effects for one statement. `record` is the subject's record, or None if it has none."""

    working: WorkingSet
    parameters: Parameters
    time_ms: int
    height: int  # of the block that contains the statement
    statement: Statement
    payload: Mapping[str, Any]  # checked against the schema of its kind
    issuer: Issuer
    record: Any = None
    # A guard's explanation of a rejection: the field, what was expected, what was found. Never stored in the state.
    detail: str | None = None
    # What a guard has loaded or computed, for later guards and the effect, as in `contracts.escort.rules.definition`.
    looked_up: Any = None


Guard = Callable[[Context], Outcome | None]
Effect = Callable[[Context], Any]
Side = Callable[[Context], bool]

_REFUSALS: dict[Guard, tuple[Outcome, ...]] = {}


def refuses(*outcomes: Outcome) -> Callable[[Guard], Guard]:
    """Declare the outcomes that a guard can return, in the order in which it checks for them."""

    def declare(guard: Guard) -> Guard:
        _REFUSALS[guard] = outcomes
        return guard

    return declare


def refusals(guard: Guard) -> tuple[Outcome, ...]:
    """Return the outcomes that a guard declared with `refuses`, or an empty tuple."""
    return _REFUSALS.get(guard, ())


@dataclass(frozen=True, slots=True)
class AllowedSender:
    """An allowed sender: a role, and a predicate for the side that the sender must be on. The side takes its function's
    name.
    """

    role: str
    side: Side


@dataclass(frozen=True, slots=True)
class Transition:
    who: tuple[AllowedSender, ...]
    effect: Effect
    to: tuple[str, ...]
    guards: tuple[Guard, ...] = ()


Transitions = dict[tuple[str, str], Transition]


@dataclass(frozen=True, slots=True)
class Machine:
    """A state machine: its transition table, how to get a record's state, and the outcome when no row matches.

    `corrections` are events that revert a decision: they return to the earlier state, even from a final one.

    `states` describes each state. `begins` are the initial states, if the machine does not start in `ABSENT`; `ends`
    are the final states. `by_itself` explains transitions that happen without an event of this machine: at a block
    height, or through another machine or record.
    """

    name: str
    transitions: Transitions
    state_of: Callable[[Any, Mapping[str, Any]], str | Outcome]
    not_allowed: Outcome
    states: Mapping[str, str]
    ends: tuple[str, ...] = ()
    begins: tuple[str, ...] = (ABSENT,)
    by_itself: Mapping[tuple[str, str], str] = field(default_factory=dict)
    no_state: tuple[Outcome, ...] = ()  # outcomes that `state_of` can return instead of a state
    corrections: tuple[str, ...] = ()


@dataclass(slots=True)
class DeadlineContext:
    """The input of a deadline's effect: the record whose deadline has passed, and the current block."""

    working: WorkingSet
    parameters: Parameters
    time_ms: int
    height: int
    due_s: int
    rule: DeadlineRule
    record: Any


@dataclass(frozen=True, slots=True)
class DeadlineRule:
    """What happens to a record when its deadline passes. The kernel cancels the deadline before calling `effect`."""

    to: str
    reason: str
    effect: Callable[[DeadlineContext], Any]


@dataclass(frozen=True, slots=True)
class Deadlines:
    """A contract's deadline rules, by state of one machine. `due_s` returns a record's deadline, or None.

    Effects set and cancel deadlines under the record's own key (`contracts.kernel.deadlines`). The kernel fires them in
    the first block whose time has reached them, before that block's statements.
    """

    machine: str
    due_s: Callable[[Any], int | None]
    rules: Mapping[str, DeadlineRule]


@dataclass(frozen=True, slots=True)
class Subject:
    """The kind of identifier that a contract's statements are about: its parser (raises IdentifierError) and its
    name.
    """

    parse: Callable[[str], object]
    noun: str


@dataclass(frozen=True, slots=True)
class RecordType[R: Record]:
    """How a contract's records, stored under `<name>/<subject>`, are loaded and shown.

    `view` converts a record to a JSON object (`contracts.view_types`). `visible_to` returns the participants who may
    read it, in addition to customs and auditors, who may read every record.
    """

    type: type[R]
    key: Callable[[str], str]
    decode: Callable[[bytes], R]
    load: Callable[[WorkingSet, str], R | None]
    view: Callable[[R], Any]
    visible_to: Callable[[R], frozenset[str]]


@dataclass(frozen=True, slots=True)
class Contract:
    """The definition of one version of a contract. `outcomes` is the range of outcome codes reserved for it."""

    name: str
    version: int
    title: str
    subject: Subject
    record: RecordType[Any]
    machines: tuple[Machine, ...]
    schemas: Mapping[str, Schema]
    unknown: Outcome
    exists: Outcome
    outcomes: range
    deadlines: Deadlines | None = None
    sources: tuple[str, ...] = ()  # the conventions and standards that define the procedure
    codes: Mapping[str, Any] = field(default_factory=dict)  # the rule for each code that statements may carry
    listing: Listing | None = None  # who acts next, and how records are listed and found


def kind_parts(kind: str) -> tuple[str, str]:
    """Split a statement kind such as `escort.plan` into contract name and event."""
    name, _, event = kind.partition(".")
    return name, event
