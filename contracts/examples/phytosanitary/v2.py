"""Version 2 of `phytosanitary`: one certificate for goods on many trucks, and reversible decisions.

It extends version 1 (`contracts.examples.phytosanitary.v1`) as follows.

The first truck does not use up a certificate for 300 t of grain. Each movement uses its own share, until everything has
arrived. Returned goods release their share. A remainder within the weighing tolerance can still arrive after the
certificate counts as used.

The importing side can refuse a certificate that it had recognised, because pests may be found after the truck has
crossed. Until the certificate expires, mistakes can be corrected: the importing side can recognise what it refused, and
the exporting side can restore what it withdrew or replaced. The importing side then decides again.

To catch typing errors, a certificate is valid for at most a year, and for no more goods than were declared.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, fields, replace
from typing import Any, cast

from comity._contracts.declaration.consignment import tolerance_g
from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort.record import load_movement
from comity._contracts.examples.phytosanitary.v1 import (
    EXPORTING,
    IMPORTING,
    PHYTOSANITARY,
    REASON,
    SCHEMAS,
    STATES,
    TRANSITIONS,
    USED,
    WAITS,
    Certificate,
    issue,
)
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import Context, Effect, Transition, Transitions, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import load_plain, plain_contract
from comity._contracts.kernel.schema import Field, Schema, integer
from comity._contracts.kernel.working_set import UnreadableRecord

MAX_USES = 1_000
MAX_VALIDITY_MS = 366 * 86_400_000
_ACTIVE_STATES = ("issued", "recognised", "suspended")


@dataclass(frozen=True, kw_only=True)
class DivisibleCertificate(Certificate):
    """A certificate that also records the mass used by each movement, and keeps its expiry time in every state."""

    TAG = "phytosanitary.v2"

    uses: tuple[tuple[str, int], ...] = ()  # MRN, mass in grams
    valid_until_s: int = 0

    @classmethod
    def decode(cls, raw: bytes) -> Any:
        with suppress(UnreadableRecord):
            return super().decode(raw)
        return _upgrade_record(Certificate.decode(raw))

    def certified_g(self) -> int:
        return sum(mass_g for _, mass_g in self.plants)

    def left_g(self, mrn: str = "") -> int:
        """Return the unused mass in grams, not counting what the movement `mrn` has used."""
        return max(0, self.certified_g() - sum(mass_g for known, mass_g in self.uses if known != mrn))


def _upgrade_record(before: Certificate) -> DivisibleCertificate:
    """Upgrade a version 1 record. A used one was fully used by one movement; one in a final state has no expiry
    time.
    """
    values = {each.name: getattr(before, each.name) for each in fields(before)}
    uses = ((before.mrn, sum(mass_g for _, mass_g in before.plants)),) if before.mrn else ()
    return DivisibleCertificate(**values, uses=uses, valid_until_s=before.due_s or 0)


# Guards.


@refuses(Outcome.CERTIFICATE_TIME_TOO_LONG)
def last_day_is_within_a_year(ctx: Context) -> Outcome | None:
    """The certificate expires at most a year after it is issued."""
    longest_ms = ctx.time_ms + MAX_VALIDITY_MS
    return Outcome.CERTIFICATE_TIME_TOO_LONG if ctx.payload["valid_until_ms"] > longest_ms else None


@refuses(Outcome.CERTIFICATE_MASS_NOT_DECLARED)
def mass_is_declared(ctx: Context) -> Outcome | None:
    """The certified mass does not exceed the declared gross mass, within the weighing tolerance."""
    declaration = cast(Declaration, load_declaration(ctx.working, ctx.payload["ucr"]))
    declared_g = declaration.content.gross_mass_g
    certified_g = sum(plant["mass_g"] for plant in ctx.payload["plants"])
    fits = certified_g <= declared_g + tolerance_g(declared_g, ctx.parameters)
    return None if fits else Outcome.CERTIFICATE_MASS_NOT_DECLARED


@refuses(Outcome.CERTIFICATE_TIME_IS_OVER)
def certificate_has_not_expired(ctx: Context) -> Outcome | None:
    """The certificate has not expired."""
    return None if ctx.record.valid_until_s > ceil_s(ctx.time_ms) else Outcome.CERTIFICATE_TIME_IS_OVER


@refuses(Outcome.MOVEMENT_OF_OTHER_GOODS)
def movement_brings_the_goods(ctx: Context) -> Outcome | None:
    """The movement carries the goods of the certificate's declaration, or has unloaded them already."""
    movement = load_movement(ctx.working, ctx.payload["mrn"])
    if movement is None:
        return Outcome.MOVEMENT_OF_OTHER_GOODS
    unloaded = (each.ucr for each in movement.extension.parted if each.how == "unloaded")
    brought = ctx.record.ucr in (*(ucr for ucr, _ in movement.plan.declarations), *unloaded)
    return None if brought else Outcome.MOVEMENT_OF_OTHER_GOODS


@refuses(Outcome.CERTIFICATE_MASS_EXCEEDED)
def mass_is_certified(ctx: Context) -> Outcome | None:
    """The movement's mass does not exceed the certificate's unused mass, within the weighing tolerance."""
    record: DivisibleCertificate = ctx.record
    mrn = ctx.payload["mrn"]
    others_g = sum(mass_g for known, mass_g in record.uses if known != mrn)
    within_g = record.certified_g() + tolerance_g(record.certified_g(), ctx.parameters) - others_g
    fits = len(record.uses) < MAX_USES and 0 < ctx.payload.get("mass_g", record.left_g(mrn)) <= within_g
    return None if fits else Outcome.CERTIFICATE_MASS_EXCEEDED


@refuses(Outcome.MOVEMENT_HAS_NOT_USED_IT)
def movement_has_used_it(ctx: Context) -> Outcome | None:
    """The movement has used some of the certificate."""
    known = any(mrn == ctx.payload["mrn"] for mrn, _ in ctx.record.uses)
    return None if known else Outcome.MOVEMENT_HAS_NOT_USED_IT


@refuses(Outcome.REPLACEMENT_NOT_IN_FORCE)
def the_replacement_is_in_force(ctx: Context) -> Outcome | None:
    """The replacement is a different certificate for the same goods, and is issued or recognised."""
    other = load_plain(DivisibleCertificate, ctx.working, ctx.payload["replacement"])
    fits = other is not None and other.subject != ctx.statement.sub and other.ucr == ctx.record.ucr
    in_force = other is not None and other.state in ("issued", "recognised")
    return None if fits and in_force else Outcome.REPLACEMENT_NOT_IN_FORCE


# Effects.


def _with_state(ctx: Context, state: str, **changes: Any) -> DivisibleCertificate:
    """Return the certificate in a new state, with its deadline scheduled only while that state is active."""
    record: DivisibleCertificate = ctx.record
    due_s, key = record.due_s, record.key(record.subject)
    if due_s is not None and state not in _ACTIVE_STATES:
        cancel_deadline(ctx.working, due_s, key)
        due_s = None
    elif due_s is None and state in _ACTIVE_STATES:
        due_s = set_deadline(ctx.working, record.valid_until_s, key)
    since: dict[str, Any] = {"since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}
    updated = {"state": state, "due_s": due_s, "reason": ctx.payload.get("reason", "")}
    return replace(record, **since, **updated, **changes)


def _transition_to(state: str) -> Effect:
    return lambda ctx: _with_state(ctx, state)


def issue_in_parts(ctx: Context) -> DivisibleCertificate:
    return _upgrade_record(issue(ctx))


def replaced(ctx: Context) -> DivisibleCertificate:
    return _with_state(ctx, "replaced", replacement=ctx.payload["replacement"])


def reopened(ctx: Context) -> DivisibleCertificate:
    """Return the certificate to the state `issued`, and clear its replacement."""
    return _with_state(ctx, "issued", replacement="")


def use_up(ctx: Context) -> DivisibleCertificate:
    record: DivisibleCertificate = ctx.record
    mrn = ctx.payload["mrn"]
    others = tuple(use for use in record.uses if use[0] != mrn)
    uses = (*others, (mrn, ctx.payload.get("mass_g", record.left_g(mrn))))
    left_g = record.certified_g() - sum(mass_g for _, mass_g in uses)
    used_up = left_g <= tolerance_g(record.certified_g(), ctx.parameters)
    return _with_state(ctx, "used" if used_up else "recognised", uses=uses, mrn=mrn)


def give_back(ctx: Context) -> DivisibleCertificate:
    uses = tuple(use for use in ctx.record.uses if use[0] != ctx.payload["mrn"])
    return _with_state(ctx, "recognised", uses=uses, mrn=uses[-1][0] if uses else "")


# The table.

_EFFECTS: dict[str, Callable[[Context], DivisibleCertificate]] = {
    "issue": issue_in_parts,
    "replace": replaced,
    "use_up": use_up,
}


def _upgrade_row(event: str, row: Transition) -> Transition:
    effect = _EFFECTS.get(event) or _transition_to(row.to[0])
    if event == "issue":
        return replace(row, effect=effect, guards=(*row.guards, last_day_is_within_a_year, mass_is_declared))
    if event == "replace":
        return replace(row, effect=effect, guards=(the_replacement_is_in_force,))
    if event != "use_up":
        return replace(row, effect=effect)
    return replace(row, effect=effect, to=("recognised", "used"), guards=(movement_brings_the_goods, mass_is_certified))


_REFUSE = Transition(IMPORTING, _transition_to("refused"), ("refused",))
_GIVE_BACK = Transition(IMPORTING, give_back, ("recognised",), (movement_has_used_it, certificate_has_not_expired))
# The certificate is used up to within the weighing tolerance, but a last truck may still bring the remainder.
_USE_UP_REST = replace(
    _upgrade_row("use_up", TRANSITIONS["recognised", "use_up"]),
    guards=(movement_brings_the_goods, certificate_has_not_expired, mass_is_certified),
)
_REOPEN = Transition(EXPORTING, reopened, ("issued",), (certificate_has_not_expired,))
TRANSITIONS_2: Transitions = {
    **{key: _upgrade_row(key[1], row) for key, row in TRANSITIONS.items()},
    ("recognised", "refuse"): _REFUSE,
    ("suspended", "refuse"): _REFUSE,
    ("refused", "recognise"): Transition(
        IMPORTING, _transition_to("recognised"), ("recognised",), (certificate_has_not_expired,)
    ),
    ("recognised", "give_back"): _GIVE_BACK,
    ("used", "use_up"): _USE_UP_REST,
    ("used", "give_back"): _GIVE_BACK,
    ("withdrawn", "reopen"): _REOPEN,
    ("replaced", "reopen"): _REOPEN,
}

_MASS = Field("mass_g", integer(1, 10**12), False, "net mass that it brings; all that is left if left out")
SCHEMAS_2 = {
    **SCHEMAS,
    "use_up": Schema((*USED, _MASS), meaning="The importing side uses it for what a movement brings."),
    "give_back": Schema(
        (*USED, REASON), meaning="The goods of a movement were returned, or the movement was named by mistake."
    ),
    "reopen": Schema((REASON,), meaning="The exporting side restores a certificate that it withdrew or replaced."),
}
STATES_2 = {**STATES, "used": "all the goods came, with the movements that are named"}

PHYTOSANITARY_2 = plain_contract(
    DivisibleCertificate,
    version=2,
    title=PHYTOSANITARY.title,
    subject=PHYTOSANITARY.subject,
    visible_to=lambda certificate: frozenset({certificate.declarant}),
    transitions=TRANSITIONS_2,
    states=STATES_2,
    schemas=SCHEMAS_2,
    outcomes=PHYTOSANITARY.outcomes,
    lapse=("lapsed", "its last day passed"),
    waits=WAITS,
)
