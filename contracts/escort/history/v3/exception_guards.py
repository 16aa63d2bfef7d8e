"""Guards of `escort` version 3 for incidents, the destination and undo."""

from typing import cast

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import RELEASED, Declaration, load_declaration
from comity._contracts.escort.history.v3.guards import (
    declarations_of,
    exceeds_declared_mass,
    has_seals_or_reason,
    is_container_free,
    tare_is_known,
)
from comity._contracts.escort.incidents import INCIDENTS_3, Incident
from comity._contracts.escort.record import BROKEN, INTACT, OPENED, Movement, restore_previous
from comity._contracts.escort.record_parts import IncidentReport, Seal
from comity._contracts.escort.reservations import (
    FREE,
    NOT_STARTED,
    UNDER_WAY,
    reservation_changes,
    reservation_status,
    reserved_containers,
)
from comity._contracts.kernel.machine import ESEAL, TRUCK, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_participant

# Per record. One statement has at most `MAX_FINDINGS`, and the record stores them twice while a decision can be undone.
MAX_FINDINGS_IN_ALL = 100

# Incidents and resuming.


@refuses(Outcome.INCIDENT_NEEDS_SEAL, Outcome.SEAL_OF_OTHER_DEVICE, Outcome.SEAL_NOT_ON_MOVEMENT)
def incident_names_its_seal(ctx: Context) -> Outcome | None:
    """A report of a broken or opened seal names a seal in force. An electronic seal reports only about itself."""
    rule = INCIDENTS_3[ctx.payload["code"]]
    if "seal" not in ctx.payload and rule.opens_seal:
        return Outcome.INCIDENT_NEEDS_SEAL
    sealed = ctx.payload.get("seal")
    if sealed is None:
        return Outcome.INCIDENT_NEEDS_SEAL if rule.breaks_seal else None
    for seal in ctx.record.seals:
        if seal.id == sealed and seal.state == INTACT:
            other = ESEAL in ctx.issuer.roles and seal.device != ctx.issuer.id
            return Outcome.SEAL_OF_OTHER_DEVICE if other else None
    return Outcome.SEAL_NOT_ON_MOVEMENT


def incidents_since_stop(record: Movement) -> tuple[IncidentReport, ...]:
    """Return the incident that stopped the movement, and all later ones."""
    return tuple(each for each in record.incidents if each.time_ms >= record.since_ms)


def _rules(record: Movement) -> list[Incident]:
    return [INCIDENTS_3[each.code] for each in incidents_since_stop(record)]


def resuming_vehicle(ctx: Context) -> str:
    """Return the vehicle on which the movement resumes: from the officer, else from the last incident report."""
    reported = [each.vehicle for each in incidents_since_stop(ctx.record) if each.vehicle]
    return str(ctx.payload.get("vehicle") or (reported[-1] if reported else ctx.record.vehicle))


def vehicle_changes(ctx: Context) -> bool:
    """Return whether the movement resumes on another vehicle, whatever the incident code was."""
    return bool(ctx.record.vehicle_changed or resuming_vehicle(ctx) != ctx.record.vehicle)


def seals_voided_by_vehicle_change(ctx: Context) -> tuple[Seal, ...]:
    """Return the seals in force that a change of vehicle makes void.

    A container that moves to another tractor stays sealed. The old vehicle's load compartment does not, nor does
    anything from which the goods were transferred. New seals applied after a change replace all old ones.
    """
    if not vehicle_changes(ctx):
        return ()
    all_gone = has_seals_or_reason(ctx) or any(rule.moves_goods for rule in _rules(ctx.record))
    return tuple(s for s in ctx.record.seals if s.state == INTACT and (all_gone or s.container is None))


def seals_left_behind(ctx: Context) -> tuple[Seal, ...]:
    """Return the seals in force on containers that leave the movement."""
    on_it = (None, *ctx.payload.get("containers", ctx.record.plan.containers))
    return tuple(seal for seal in ctx.record.seals if seal.state == INTACT and seal.container not in on_it)


@refuses(Outcome.DECISION_BEFORE_STOP)
def decision_follows_the_stop(ctx: Context) -> Outcome | None:
    """The decision was signed after the current stop began, with a tolerance of `iat_skew_soft_s`. A delayed decision
    is about an earlier stop, and must not lift this one.
    """
    before = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000 < ctx.record.since_ms
    return Outcome.DECISION_BEFORE_STOP if before else None


@refuses(Outcome.NEW_VEHICLE_REQUIRED)
def new_vehicle_is_named(ctx: Context) -> Outcome | None:
    """After a change of the vehicle, the new one is named, by the officer or in the report of the change."""
    named = "vehicle" in ctx.payload or any(each.vehicle for each in incidents_since_stop(ctx.record))
    return Outcome.NEW_VEHICLE_REQUIRED if ctx.record.vehicle_changed and not named else None


@refuses(Outcome.NEW_SEALS_REQUIRED)
def open_seals_are_replaced(ctx: Context) -> Outcome | None:
    """If a seal was broken, opened or made void, new seals are applied, or a reason is given why not."""
    if has_seals_or_reason(ctx):
        return None
    opened = any(seal.state in (BROKEN, OPENED) for seal in ctx.record.seals) or seals_voided_by_vehicle_change(ctx)
    gone = seals_left_behind(ctx)
    none_stays = gone and len(gone) == len(ctx.record.seals_in_force())
    return Outcome.NEW_SEALS_REQUIRED if opened or none_stays else None


@refuses(Outcome.TRUCK_UNKNOWN)
def new_truck_is_known(ctx: Context) -> Outcome | None:
    """If the new vehicle's computer is named, it is enrolled as a truck."""
    if "truck" not in ctx.payload:
        return None
    truck = load_participant(ctx.working, ctx.payload["truck"])
    return None if truck is not None and TRUCK in truck.roles else Outcome.TRUCK_UNKNOWN


@refuses(Outcome.TARE_MISSING)
def tare_is_of_current_vehicle(ctx: Context) -> Outcome | None:
    """If an empty vehicle was weighed, its tare is known. After a change of vehicle, the new tare is given."""
    other = (
        ctx.record.extension.empty and "mass_g" in ctx.payload and "tare_g" not in ctx.payload and vehicle_changes(ctx)
    )
    return Outcome.TARE_MISSING if other else tare_is_known(ctx)


@refuses(Outcome.DECLARED_MASS_EXCEEDED)
def new_mass_is_within_declared_mass(ctx: Context) -> Outcome | None:
    """The new mass does not exceed the remaining mass of the declarations."""
    mass_g = ctx.payload.get("mass_g")
    return Outcome.DECLARED_MASS_EXCEEDED if mass_g is not None and exceeds_declared_mass(ctx, mass_g) else None


@refuses(Outcome.CONTAINERS_CANNOT_CHANGE)
def new_containers_have_a_cause(ctx: Context) -> Outcome | None:
    """The containers change only after a transfer of the goods. Containers of declarations that are taken off may stay
    behind.
    """
    if "containers" not in ctx.payload or any(rule.moves_goods for rule in _rules(ctx.record)):
        return None
    before, now = set(ctx.record.plan.containers), set(ctx.payload["containers"])
    staying = [each for each in declarations_of(ctx) if each.ucr not in ctx.payload.get("taken_off", ())]
    needed = before.intersection(container for each in staying for container in each.content.containers)
    stay_behind = "taken_off" in ctx.payload and needed <= now <= before
    return None if stay_behind else Outcome.CONTAINERS_CANNOT_CHANGE


@refuses(Outcome.DECLARATION_NOT_ON_MOVEMENT, Outcome.LAST_DECLARATION)
def removed_declarations_are_on_movement(ctx: Context) -> Outcome | None:
    """Declarations that are taken off are on the movement, and at least one stays on it."""
    return _check_proper_subset(ctx, "taken_off")


def _check_proper_subset(ctx: Context, name: str) -> Outcome | None:
    if name not in ctx.payload:
        return None
    on_it = {ucr for ucr, _ in ctx.record.plan.declarations}
    named = set(ctx.payload[name])
    if not named <= on_it:
        return Outcome.DECLARATION_NOT_ON_MOVEMENT
    return Outcome.LAST_DECLARATION if named and named == on_it else None


@refuses(Outcome.LEG_LIMIT_TOO_LONG)
def limit_is_short_enough(ctx: Context) -> Outcome | None:
    """A new time limit is no longer than the authorities allow."""
    too_long = ctx.payload.get("limit_s", 0) > ctx.parameters.leg_limit_s
    return Outcome.LEG_LIMIT_TOO_LONG if too_long else None


@refuses(Outcome.LEG_LIMIT_MISSING)
def started_movement_has_new_limit(ctx: Context) -> Outcome | None:
    """A movement that has started gets a new time limit for the new route."""
    missing = ctx.record.state not in NOT_STARTED and "limit_s" not in ctx.payload
    return Outcome.LEG_LIMIT_MISSING if missing else None


# At the destination.


@refuses(Outcome.DECLARATION_NOT_ON_MOVEMENT)
def unloaded_declarations_are_on_movement(ctx: Context) -> Outcome | None:
    """Declarations that are unloaded here are on the movement."""
    refusal = _check_proper_subset(ctx, "declarations")
    return refusal if refusal is Outcome.DECLARATION_NOT_ON_MOVEMENT else None


def weighed_last_g(record: Movement) -> int | None:
    """Return the mass of the current vehicle and load as last known to the destination side, or None."""
    since_ms = record.vehicle_since_ms
    if record.acceptance is None or (since_ms is not None and since_ms >= record.acceptance.time_ms):
        return record.loaded_mass_g
    return record.acceptance.mass_g


def is_first_weighing(ctx: Context) -> bool:
    """Return whether this statement has the first weighing of the goods, after earlier ones were skipped."""
    record: Movement = ctx.record
    readings = (record.offer, record.acceptance)
    weighed = record.loaded_mass_g is not None or any(each is not None and each.mass_g is not None for each in readings)
    return (
        "mass_g" in ctx.payload and bool(record.extension.not_weighed) and not weighed and not record.extension.parted
    )


@refuses(Outcome.MASS_OUT_OF_TOLERANCE, Outcome.DECLARED_MASS_EXCEEDED)
def as_declared_has_the_mass(ctx: Context) -> Outcome | None:
    """If the goods are reported as declared, the mass agrees with the destination side's last weighing of this vehicle.
    A first weighing is compared with the declarations.
    """
    mass_g, before_g = ctx.payload.get("mass_g"), weighed_last_g(ctx.record)
    if not ctx.payload["as_declared"] or mass_g is None:
        return None
    if before_g is None:
        return Outcome.DECLARED_MASS_EXCEEDED if is_first_weighing(ctx) and exceeds_declared_mass(ctx, mass_g) else None
    return None if ctx.parameters.mass_within_tolerance(mass_g, before_g) else Outcome.MASS_OUT_OF_TOLERANCE


def is_partial_unloading(ctx: Context) -> bool:
    """Return whether only some of the movement's declarations are unloaded here."""
    named = ctx.payload.get("declarations")
    return named is not None and len(named) < len(ctx.record.plan.declarations)


@refuses(Outcome.NEW_SEALS_REQUIRED)
def remaining_goods_are_sealed(ctx: Context) -> Outcome | None:
    """Goods that are not unloaded here get new seals, or a reason is given why there are none."""
    open_now = is_partial_unloading(ctx) and not has_seals_or_reason(ctx)
    return Outcome.NEW_SEALS_REQUIRED if open_now else None


@refuses(Outcome.FINDINGS_ON_RECORD)
def as_declared_has_no_findings(ctx: Context) -> Outcome | None:
    """The goods are reported as declared only if there are no findings."""
    found = ctx.payload["as_declared"] and (ctx.record.findings or "findings" in ctx.payload)
    return Outcome.FINDINGS_ON_RECORD if found else None


@refuses(Outcome.DECLARATION_NOT_ON_MOVEMENT)
def findings_are_about_its_declarations(ctx: Context) -> Outcome | None:
    """A finding about a declaration names one that came with the movement."""
    came = {each[0] for each in (*ctx.record.plan.declarations, *ctx.record.extension.parted)}
    named = {each["ucr"] for each in ctx.payload.get("by_declaration", ())}
    return None if named <= came else Outcome.DECLARATION_NOT_ON_MOVEMENT


@refuses(Outcome.FINDING_LIMIT_REACHED)
def findings_are_few_enough(ctx: Context) -> Outcome | None:
    """The movement stays within the maximum number of findings, both as text and by declaration."""
    record, payload = cast(Movement, ctx.record), ctx.payload
    in_words = len(record.findings) + len(payload.get("findings", ()))
    by_declaration = len(record.extension.found) + len(payload.get("by_declaration", ()))
    return Outcome.FINDING_LIMIT_REACHED if max(in_words, by_declaration) > MAX_FINDINGS_IN_ALL else None


@refuses(Outcome.NEW_SEALS_REQUIRED)
def returned_goods_are_sealed(ctx: Context) -> Outcome | None:
    """Goods that go back are sealed, with the old seals or new ones, or a reason is given why not."""
    closed = ctx.record.seals_in_force() or ctx.record.extension.unsealed or has_seals_or_reason(ctx)
    return None if closed else Outcome.NEW_SEALS_REQUIRED


# Undo, and movements that nobody decides on.


@refuses(Outcome.DECISION_STANDS)
def decision_can_be_undone(ctx: Context) -> Outcome | None:
    """The statement to undo is the last decision about the movement, and did not transfer custody."""
    record: Movement = ctx.record
    last = record.before is not None and record.since_statement == ctx.payload["statement"]
    return None if last else Outcome.DECISION_STANDS


@refuses(
    Outcome.CONTAINER_IN_OTHER_MOVEMENT,
    Outcome.DECLARATION_NOT_RELEASED,
    Outcome.MOVEMENT_LIMIT_REACHED,
    Outcome.DECLARED_MASS_EXCEEDED,
)
def released_reservations_are_still_free(ctx: Context) -> Outcome | None:
    """The containers, declarations and goods that the movement needs again are still free."""
    record = restore_previous(ctx.record)
    if not all(is_container_free(ctx.working, container, ctx) for container in reserved_containers(record)):
        return Outcome.CONTAINER_IN_OTHER_MOVEMENT
    for ucr, old_status, new_status, mass_g in reservation_changes(ctx.record, record):
        declaration = cast(Declaration, load_declaration(ctx.working, ucr))
        # If the undo makes the goods count as exited again, the declaration may already be cleared.
        if declaration.status != RELEASED and (new_status == UNDER_WAY or old_status == FREE):
            return Outcome.DECLARATION_NOT_RELEASED
        if old_status != FREE:
            continue
        if not consignment.has_room(declaration, record.plan.mrn):
            return Outcome.MOVEMENT_LIMIT_REACHED
        most_g = consignment.loadable_g(declaration, ctx.parameters, record.plan.mrn)
        if most_g is not None and mass_g > most_g:
            return Outcome.DECLARED_MASS_EXCEEDED
    return None


@refuses(Outcome.DECISION_STILL_AWAITED)
def movement_is_abandoned(ctx: Context) -> Outcome | None:
    """Nothing was decided about the movement for longer than `silence_s`."""
    silent_ms = ctx.time_ms - ctx.record.since_ms
    return None if silent_ms > ctx.parameters.silence_s * 1000 else Outcome.DECISION_STILL_AWAITED


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def movement_still_counts_as_open(ctx: Context) -> Outcome | None:
    """The declarations still count the movement as open, as they do under version 2."""
    return None if reservation_status(ctx.record) == UNDER_WAY else Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
