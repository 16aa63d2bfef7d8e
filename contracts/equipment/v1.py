"""Version 1 of the `equipment` contract. The subject is a plate, or a container's number.

One officer proposes an entry, and another of the same side attests it by stating the same particulars. An officer of
the other side may then adopt it. An adopted entry ends when its original is replaced or withdrawn.
"""

from collections.abc import Sequence
from typing import cast

from comity._contracts.equipment.record import (
    ATTESTED,
    PROPOSED,
    WITHDRAWN,
    Equipment,
    RegisterEntry,
    is_container,
    parse_equipment,
    parse_tag,
)
from comity._contracts.equipment.subjects import unescape_plate
from comity._contracts.kernel.container_types import parse_container_type
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import ABSENT, OFFICER, AllowedSender, Context, Subject, Transition, refuses
from comity._contracts.kernel.notes import any_authority, with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import create_record, plain_contract
from comity._contracts.kernel.schema import Field, Schema, identifier, integer, text
from comity._contracts.kernel.working_set import WorkingSet

_TARE = Field(
    "tare_g",
    integer(100_000, 100_000_000),
    meaning="its own empty mass, with half a tank or the standard battery, and without any container on it",
)
_PARTICULARS = (
    _TARE,
    Field("tag", identifier(parse_tag, "radio tag"), False, "a vehicle's radio tag"),
    Field("type", identifier(parse_container_type, "container type"), False, "required for a container"),
)
_REASON = Field("reason", text())
_SCHEMAS = {
    "register": Schema(_PARTICULARS, meaning="An officer proposes the first entry of a tractor, trailer or container."),
    "revise": Schema((*_PARTICULARS, _REASON), meaning="An officer proposes a new entry for their side."),
    "attest": Schema(
        _PARTICULARS, meaning="A second officer states the same particulars, which puts the entry in force."
    ),
    "adopt": Schema((_TARE,), meaning="An officer adopts the entry that the other side has attested."),
    "withdraw": Schema((_REASON,), meaning="An officer withdraws their side's proposal, or without one its entry."),
}


def _stated(ctx: Context) -> RegisterEntry:
    payload, issuer = ctx.payload, ctx.issuer
    tag, kind, carrier = (payload.get(name, "") for name in ("tag", "type", "carrier"))
    return RegisterEntry(issuer.authority, payload["tare_g"], tag, kind, issuer.id, ctx.time_ms, carrier=carrier)


def _own(ctx: Context, *, attested: bool) -> RegisterEntry | None:
    return cast(Equipment, ctx.record).entry(ctx.issuer.authority, attested=attested)


def _adoptable(ctx: Context) -> RegisterEntry | None:
    others = (each for each in cast(Equipment, ctx.record).all_entries() if each.authority != ctx.issuer.authority)
    return next((each for each in others if each.attested_by and not each.adopted_by), None)


def _difference(ctx: Context, entry: RegisterEntry, *names: str) -> Outcome | None:
    for name in names:
        expected, got = getattr(entry, name), getattr(_stated(ctx), name)
        if expected != got:
            ctx.detail = f"{name}: expected {expected or 'none'}, got {got or 'none'}"
            return Outcome.EQUIPMENT_PARTICULARS_DIFFER
    return None


@refuses(Outcome.EQUIPMENT_PARTICULARS_DIFFER)
def particulars_fit(ctx: Context) -> Outcome | None:
    """A container has a type and no tag, and a vehicle has no type."""
    has_type = "type" in ctx.payload
    if has_type == is_container(ctx.statement.sub) and not (has_type and "tag" in ctx.payload):
        return None
    ctx.detail = "expected a container with a type and no tag, or a vehicle without a type"
    return Outcome.EQUIPMENT_PARTICULARS_DIFFER


@refuses(
    Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED,
    Outcome.EQUIPMENT_NEEDS_SECOND_OFFICER,
    Outcome.EQUIPMENT_PARTICULARS_DIFFER,
)
def colleague_proposed_the_same(ctx: Context) -> Outcome | None:
    """Another officer of this side has proposed exactly these particulars."""
    proposal = _own(ctx, attested=False)
    if proposal is None:
        return Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED
    if proposal.proposed_by == ctx.issuer.id:
        return Outcome.EQUIPMENT_NEEDS_SECOND_OFFICER
    return _difference(ctx, proposal, "tare_g", "tag", "type", "carrier")


@refuses(Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED, Outcome.EQUIPMENT_PARTICULARS_DIFFER)
def other_side_attested_it(ctx: Context) -> Outcome | None:
    """The other side has attested this tare, and this side has no entry in force."""
    entry = _adoptable(ctx)
    if entry is None or _own(ctx, attested=True):
        return Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED
    return _difference(ctx, entry, "tare_g")


@refuses(Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED)
def side_has_an_entry(ctx: Context) -> Outcome | None:
    """This side has a proposal or an entry in force."""
    has_one = _own(ctx, attested=False) or _own(ctx, attested=True)
    return None if has_one else Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED


def _changed(ctx: Context, ended: Sequence[RegisterEntry | None], *added: RegisterEntry) -> Equipment:
    entries = [each for each in ctx.record.all_entries() if each not in ended] if ctx.record else []
    if any(each and each.attested_by for each in ended):
        entries = [each for each in entries if not each.adopted_by]
    entries += added
    state = ATTESTED if any(each.attested_by for each in entries) else PROPOSED if entries else WITHDRAWN
    kept = {"flagged": ctx.record.flagged, "notes": ctx.record.notes} if ctx.record else {}
    return create_record(Equipment, ctx, state, entries=tuple(each.stored() for each in entries), **kept)


def register(ctx: Context) -> Equipment:
    return _changed(ctx, (), _stated(ctx))


def revise(ctx: Context) -> Equipment:
    return _changed(ctx, [_own(ctx, attested=False)], _stated(ctx))


def attest(ctx: Context) -> Equipment:
    proposal = cast(RegisterEntry, _own(ctx, attested=False))
    entry = proposal._replace(attested_by=ctx.issuer.id, recorded_ms=ctx.time_ms)
    return _changed(ctx, [proposal, _own(ctx, attested=True)], entry)


def adopt(ctx: Context) -> Equipment:
    original = cast(RegisterEntry, _adoptable(ctx))
    entry = original._replace(authority=ctx.issuer.authority, adopted_by=ctx.issuer.id, recorded_ms=ctx.time_ms)
    return _changed(ctx, (), entry)


def withdraw(ctx: Context) -> Equipment:
    return _changed(ctx, [_own(ctx, attested=False) or _own(ctx, attested=True)])


def _summary(record: Equipment) -> Summary:
    return Summary(record.state, record.since_ms, title=unescape_plate(record.subject))


def _tasks(record: Equipment, working: WorkingSet) -> list[Task]:
    proposals = (each for each in record.all_entries() if not each.attested_by)
    return [Task.of(["attest", "withdraw"], each.authority, (OFFICER,)) for each in proposals]


_OFFICER = (AllowedSender(OFFICER, any_authority),)
_ATTEST = Transition(_OFFICER, attest, (ATTESTED,), (colleague_proposed_the_same,))
_PLAIN = plain_contract(
    Equipment,
    1,
    "Tractors, trailers and containers with an attested tare",
    Subject(parse_equipment, "plate or container number"),
    visible_to=lambda record: frozenset(),
    transitions={
        (ABSENT, "register"): Transition(_OFFICER, register, (PROPOSED,), (particulars_fit,)),
        (PROPOSED, "revise"): Transition(_OFFICER, revise, (PROPOSED,), (particulars_fit,)),
        (ATTESTED, "revise"): Transition(_OFFICER, revise, (ATTESTED,), (particulars_fit,)),
        (WITHDRAWN, "revise"): Transition(_OFFICER, revise, (PROPOSED,), (particulars_fit,)),
        (PROPOSED, "attest"): _ATTEST,
        (ATTESTED, "attest"): _ATTEST,
        (ATTESTED, "adopt"): Transition(_OFFICER, adopt, (ATTESTED,), (other_side_attested_it,)),
        (PROPOSED, "withdraw"): Transition(_OFFICER, withdraw, (PROPOSED, WITHDRAWN), (side_has_an_entry,)),
        (ATTESTED, "withdraw"): Transition(_OFFICER, withdraw, (ATTESTED, PROPOSED, WITHDRAWN), (side_has_an_entry,)),
    },
    states={
        PROPOSED: "waiting for a second officer",
        ATTESTED: "at least one side has an entry in force",
        WITHDRAWN: "neither side has an entry",
    },
    schemas=_SCHEMAS,
    outcomes=range(560, 570),
    listing=Listing(_summary, _tasks),
)
EQUIPMENT = with_notes(_PLAIN, Outcome.EQUIPMENT_NOTE_REFERENCE_UNKNOWN)
