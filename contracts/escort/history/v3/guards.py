"""Guards of `escort` version 3 for planning, loading and the border, where they differ from version 2."""

from typing import cast

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import RELEASED, Declaration, load_declaration
from comity._contracts.escort.base.guards import destination_of, new_seals, place_of
from comity._contracts.escort.history.v1_2 import guards as guard
from comity._contracts.escort.payloads.fields import MAX_SEALS
from comity._contracts.escort.record import HANDED_OVER, INTACT, OVERDUE, Movement, container_key, load_movement
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.reservations import NOT_STARTED, max_load_g, remaining_mass_g
from comity._contracts.kernel.container_types import typical_tare_g
from comity._contracts.kernel.machine import CARRIER, DECLARANT, ESEAL, TRUCK, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_authority, load_participant

# Planning.


@refuses(Outcome.DECLARATION_HOME_DIFFERS, Outcome.DECLARATION_PARTNER_DIFFERS)
def declarations_are_of_one_pair(ctx: Context) -> Outcome | None:
    """All declarations were lodged with the planning authority and name the same partner, which is the destination."""
    return guard.declarations_are_of_one_pair(ctx) if ctx.payload["declarations"] else None


@refuses(Outcome.TRUCK_UNKNOWN)
def truck_is_known(ctx: Context) -> Outcome | None:
    """The vehicle's computer is enrolled as a truck; only a manned vehicle may have none."""
    truck = ctx.payload.get("truck")
    if truck is None:
        return None if ctx.payload.get("manned") else Outcome.TRUCK_UNKNOWN
    participant = load_participant(ctx.working, truck)
    return None if participant is not None and TRUCK in participant.roles else Outcome.TRUCK_UNKNOWN


@refuses(Outcome.CARRIER_UNKNOWN)
def carrier_is_of_either_side(ctx: Context) -> Outcome | None:
    """One of the two sides has enrolled the carrier as a carrier."""
    carrier = load_participant(ctx.working, ctx.payload["carrier"])
    sides = (ctx.issuer.authority, destination_of(ctx))
    known = carrier is not None and CARRIER in carrier.roles and carrier.authority in sides
    return None if known else Outcome.CARRIER_UNKNOWN


@refuses(Outcome.RECEIVER_UNKNOWN)
def receiver_is_of_destination(ctx: Context) -> Outcome | None:
    """The receiver is enrolled as carrier or declarant, by the destination side; an empty vehicle needs none."""
    name = ctx.payload.get("receiver")
    if name is None:
        return None if ctx.payload.get("empty") else Outcome.RECEIVER_UNKNOWN
    receiver = load_participant(ctx.working, name)
    if receiver is None or not {CARRIER, DECLARANT}.intersection(receiver.roles):
        return Outcome.RECEIVER_UNKNOWN
    return None if receiver.authority == destination_of(ctx) else Outcome.RECEIVER_UNKNOWN


def _posts_refusal(ctx: Context, departure: str, destination: str) -> Outcome | None:
    for name, side in (("exit_post", departure), ("entry_post", destination)):
        authority, place = load_authority(ctx.working, side), place_of(ctx.payload[name])
        country = None if authority is None else authority.country
        if place.code not in ctx.parameters.posts or place.country != country:
            return Outcome.POST_NOT_ALLOWED
    return None


@refuses(Outcome.POST_NOT_ALLOWED)
def posts_are_allowed(ctx: Context) -> Outcome | None:
    """Both posts are in the parameter `posts`, and each lies on its own side."""
    return _posts_refusal(ctx, ctx.issuer.authority, destination_of(ctx))


@refuses(Outcome.POST_NOT_ALLOWED)
def new_posts_are_allowed(ctx: Context) -> Outcome | None:
    """The new posts are in the parameter `posts`, and each lies on its own side."""
    return _posts_refusal(ctx, ctx.record.plan.departure, ctx.record.plan.destination)


@refuses(Outcome.LEG_LIMIT_MISSING, Outcome.LEG_LIMIT_TOO_LONG)
def legs_are_short_enough(ctx: Context) -> Outcome | None:
    """Neither time limit is longer than the authorities allow; goods have one for each leg."""
    limits = ctx.payload["limit_to_border_s"], ctx.payload.get("limit_to_destination_s")
    if limits[1] is None and not ctx.payload.get("empty"):
        return Outcome.LEG_LIMIT_MISSING
    longest_s = max(limits[0], limits[1] or 0)
    return Outcome.LEG_LIMIT_TOO_LONG if longest_s > ctx.parameters.leg_limit_s else None


@refuses(Outcome.CONTAINER_NOT_DECLARED)
def containers_are_declared(ctx: Context) -> Outcome | None:
    """Every container is in one of the declarations; an empty one need not be."""
    return None if ctx.payload.get("empty") else guard.containers_are_declared(ctx)


def is_container_free(working: WorkingSet, container: str, ctx: Context) -> bool:
    """Return whether no other movement has reserved a container. An unstarted plan expires after `plan_lapse_s`."""
    row = working.row(container_key(container))
    if row is None or row[0] == ctx.statement.sub:
        return True
    holder = load_movement(working, str(row[0]))
    if holder is None or holder.state not in NOT_STARTED:
        return False
    return ctx.time_ms - holder.since_ms > ctx.parameters.plan_lapse_s * 1000


@refuses(Outcome.CONTAINER_IN_OTHER_MOVEMENT)
def containers_are_free(ctx: Context) -> Outcome | None:
    """No container is on another movement, unless that movement's plan has expired."""
    free = all(is_container_free(ctx.working, container, ctx) for container in ctx.payload.get("containers", ()))
    return None if free else Outcome.CONTAINER_IN_OTHER_MOVEMENT


# Loading, sealing, starting.


def declarations_of(ctx: Context) -> list[Declaration]:
    """Return the movement's current declarations, as they were before this statement."""
    found: list[Declaration] | None = ctx.looked_up
    if found is None:
        working = ctx.working
        found = [cast(Declaration, load_declaration(working, ucr)) for ucr, _ in ctx.record.plan.declarations]
        ctx.looked_up = found
    return found


def goods_g(ctx: Context, mass_g: int) -> tuple[int, int]:
    """Return the minimum and maximum mass of the goods in a weighing. The two are equal if the tare is known.

    A tare that is not below the weighed mass is ignored, because the goods would otherwise count as nothing.
    """
    tare_g = ctx.payload.get("tare_g", ctx.record.extension.tare_g)
    if tare_g is not None and tare_g < mass_g:
        return mass_g - tare_g, mass_g - tare_g
    return max(0, mass_g - containers_g(ctx)), mass_g


def containers_g(ctx: Context) -> int:
    """Return the assumed tare of the containers: from their types if known, else from `container_tare_g`."""
    payload, record = ctx.payload, ctx.record
    if "container_types" in payload:
        return sum(map(typical_tare_g, payload["container_types"]))
    same = sorted(payload.get("containers", record.plan.containers)) == sorted(record.plan.containers)
    if same and record.extension.containers_g:
        return int(record.extension.containers_g)
    return len(payload.get("containers", record.plan.containers)) * int(ctx.parameters.container_tare_g)


@refuses(Outcome.CONTAINERS_DIFFER_FROM_PLAN)
def containers_are_as_planned(ctx: Context) -> Outcome | None:
    """The loaded containers are those of the plan. If types are given, each container has one."""
    types = ctx.payload.get("container_types")
    if types is not None and len(types) != len(ctx.payload["containers"]):
        return Outcome.CONTAINERS_DIFFER_FROM_PLAN
    return guard.containers_are_as_planned(ctx)


def exceeds_declared_mass(ctx: Context, mass_g: int, explained_permille: int = 0) -> bool:
    """Return whether a weighing exceeds the remaining mass of the declarations, including the tolerance.

    For an empty vehicle, return whether it carries goods. That requires its tare (`tare_is_known`).
    """
    if ctx.record.extension.empty:
        tare_g = ctx.payload.get("tare_g", ctx.record.extension.tare_g)
        own_g = mass_g if tare_g is None else tare_g + containers_g(ctx)
        return mass_g > own_g and not ctx.parameters.mass_within_tolerance(mass_g, own_g)
    declarations, mrn = declarations_of(ctx), ctx.record.plan.mrn
    if len(declarations) == 1 and mass_g <= remaining_mass_g(declarations[0], mrn):
        return False  # the common case: enough remains even without subtracting the tare
    most = max_load_g(declarations, ctx.parameters, mrn)
    if most is None:
        return False
    return goods_g(ctx, mass_g)[0] * 1000 > most * (1000 + explained_permille)


@refuses(Outcome.WEIGHING_MISSING)
def mass_or_reason_is_given(ctx: Context) -> Outcome | None:
    """There is either a mass or a reason why there is none."""
    given = ("mass_g" in ctx.payload) + ("not_weighed" in ctx.payload)
    return None if given == 1 else Outcome.WEIGHING_MISSING


@refuses(Outcome.WEIGHING_MISSING)
def goods_have_mass_or_reason(ctx: Context) -> Outcome | None:
    """There is either a mass or a reason why there is none. For an empty vehicle, both may be omitted."""
    both_omitted = "mass_g" not in ctx.payload and "not_weighed" not in ctx.payload
    return None if both_omitted and ctx.record.extension.empty else mass_or_reason_is_given(ctx)


@refuses(Outcome.TARE_EXCEEDS_MASS)
def mass_exceeds_tare(ctx: Context) -> Outcome | None:
    """The mass of the loaded vehicle is greater than its tare."""
    mass_g, tare_g = ctx.payload.get("mass_g"), ctx.payload.get("tare_g", ctx.record.extension.tare_g)
    if ctx.record.extension.empty or mass_g is None or tare_g is None or mass_g > tare_g:
        return None
    return Outcome.TARE_EXCEEDS_MASS


def is_tare_missing(ctx: Context) -> bool:
    """Return whether an empty vehicle was weighed without a known tare, so that hidden goods cannot be detected."""
    extension = ctx.record.extension
    return extension.empty and "mass_g" in ctx.payload and ctx.payload.get("tare_g", extension.tare_g) is None


@refuses(Outcome.TARE_MISSING)
def tare_is_known(ctx: Context) -> Outcome | None:
    """If an empty vehicle was weighed, its tare is known."""
    return Outcome.TARE_MISSING if is_tare_missing(ctx) else None


def declarations_are_exhausted(ctx: Context) -> bool:
    """Return whether other movements have taken all goods of all the declarations, within the weighing tolerance."""
    for declaration in declarations_of(ctx):
        declared_g = declaration.may_carry_g()
        left_g = consignment.remaining_g(declaration, ctx.record.plan.mrn)
        if left_g is None or left_g == declared_g or left_g > consignment.tolerance_g(declared_g, ctx.parameters):
            return False
    return not ctx.record.extension.empty


def unweighed_exceeds(ctx: Context, estimate_g: int) -> bool:
    """Return whether an unweighed load exceeds the remaining mass. `estimate_g` is 0 if there is no estimate.

    The tolerance covers weighing errors only, so an estimated load is too large once no declared mass remains.
    """
    if not estimate_g:
        return declarations_are_exhausted(ctx)
    some_is_left = any(remaining_mass_g(each, ctx.record.plan.mrn) for each in declarations_of(ctx))
    return not some_is_left or exceeds_declared_mass(ctx, estimate_g)


@refuses(Outcome.DECLARED_MASS_EXCEEDED)
def load_is_within_declared_mass(ctx: Context) -> Outcome | None:
    """The load does not exceed the remaining mass of its declarations, including the tolerance. If nothing remains, an
    unweighed load is rejected.
    """
    mass_g = ctx.payload.get("mass_g")
    over = (
        unweighed_exceeds(ctx, ctx.payload.get("estimate_g", 0))
        if mass_g is None
        else exceeds_declared_mass(ctx, mass_g)
    )
    return Outcome.DECLARED_MASS_EXCEEDED if over else None


@refuses(Outcome.DECLARED_MASS_EXCEEDED)
def loaded_goods_are_still_available(ctx: Context) -> Outcome | None:
    """No other movement has taken the goods since they were loaded."""
    mass_g = ctx.record.loaded_mass_g
    counted_g = sum(share_g for _, share_g in ctx.record.extension.shares)
    over = unweighed_exceeds(ctx, counted_g) if mass_g is None else exceeds_declared_mass(ctx, mass_g)
    return Outcome.DECLARED_MASS_EXCEEDED if over else None


@refuses(Outcome.MOVEMENT_LIMIT_REACHED)
def declarations_allow_another_movement(ctx: Context) -> Outcome | None:
    """Each declaration is below the maximum number of open movements."""
    for declaration in declarations_of(ctx):
        if not consignment.has_room(declaration, ctx.record.plan.mrn):
            return Outcome.MOVEMENT_LIMIT_REACHED
    return None


@refuses(Outcome.DECLARATION_NOT_RELEASED, Outcome.DECLARATION_NOT_RECOGNISED, Outcome.DECLARATION_VERSION_CHANGED)
def declarations_are_still_valid(ctx: Context) -> Outcome | None:
    """Every declaration is still released and recognised. After a correction since the plan, the earlier recognition is
    enough until the partner has decided, and the containers are still declared.
    """
    declarations = declarations_of(ctx)
    if any(each.status != RELEASED for each in declarations):
        return Outcome.DECLARATION_NOT_RELEASED
    if not all(each.recognised_under_way() for each in declarations):
        return Outcome.DECLARATION_NOT_RECOGNISED
    plan: Plan = ctx.record.plan
    if all(each.version == version for each, (_, version) in zip(declarations, plan.declarations, strict=True)):
        return None
    declared = {container for each in declarations for container in each.content.containers}
    return None if declared.issuperset(plan.containers) else Outcome.DECLARATION_VERSION_CHANGED


@refuses(Outcome.MASS_UNEXPLAINED)
def late_loading_gives_reason(ctx: Context) -> Outcome | None:
    """A loading report sent after the start gives a reason for replacing the earlier one."""
    late = ctx.record.state not in NOT_STARTED
    return Outcome.MASS_UNEXPLAINED if late and "mass_reason" not in ctx.payload else None


@refuses(Outcome.SEAL_ALREADY_USED)
def seals_are_new(ctx: Context) -> Outcome | None:
    """No seal number is used twice on one movement, even if the first seal was broken or removed."""
    entries = new_seals(ctx)
    used = {seal.id for seal in ctx.record.seals} if entries else set()
    for entry in entries:
        if entry["id"] in used:
            return Outcome.SEAL_ALREADY_USED
        used.add(entry["id"])
    return None


@refuses(Outcome.SEAL_LIMIT_REACHED)
def seals_are_few_enough(ctx: Context) -> Outcome | None:
    """The movement stays within the maximum number of seals."""
    return Outcome.SEAL_LIMIT_REACHED if len(ctx.record.seals) + len(new_seals(ctx)) > MAX_SEALS else None


@refuses(Outcome.SEAL_CONTAINER_NOT_ON_MOVEMENT)
def seals_close_its_containers(ctx: Context) -> Outcome | None:
    """If a seal names a container, that container is on the movement, or joins it now by a transfer of the goods."""
    containers = ctx.payload.get("containers", ctx.record.plan.containers)
    for entry in new_seals(ctx):
        if "container" in entry and entry["container"] not in containers:
            return Outcome.SEAL_CONTAINER_NOT_ON_MOVEMENT
    return None


@refuses(Outcome.SEAL_DEVICE_UNKNOWN)
def seal_devices_are_known(ctx: Context) -> Outcome | None:
    """If a seal names a device, that device is enrolled as an electronic seal."""
    for entry in new_seals(ctx):
        if "device" in entry:
            device = load_participant(ctx.working, entry["device"])
            if device is None or ESEAL not in device.roles:
                return Outcome.SEAL_DEVICE_UNKNOWN
    return None


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def vehicle_is_empty(ctx: Context) -> Outcome | None:
    """The vehicle is empty. Goods must be loaded and sealed before the start."""
    return None if ctx.record.extension.empty else Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


@refuses(Outcome.CONTAINER_IN_OTHER_MOVEMENT)
def containers_are_free_to_start(ctx: Context) -> Outcome | None:
    """No other movement has taken the containers, which can happen after this plan has expired."""
    free = all(is_container_free(ctx.working, container, ctx) for container in ctx.record.plan.containers)
    return None if free else Outcome.CONTAINER_IN_OTHER_MOVEMENT


# The border.


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def the_border_is_ahead(ctx: Context) -> Outcome | None:
    """The movement has not been handed over."""
    record: Movement = ctx.record
    over = record.state == OVERDUE and record.came_from == HANDED_OVER
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED if over else None


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def movement_was_handed_over(ctx: Context) -> Outcome | None:
    """The movement has been handed over, however late it is."""
    record: Movement = ctx.record
    before = record.state == OVERDUE and record.came_from != HANDED_OVER
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED if before else None


@refuses(Outcome.MASS_UNEXPLAINED, Outcome.MASS_OUT_OF_TOLERANCE, Outcome.DECLARED_MASS_EXCEEDED)
def mass_at_border_is_explained(ctx: Context) -> Outcome | None:
    """The mass agrees with the loaded mass, or the departure side explains the difference and any increase is small.

    A load that was not weighed before is compared with its declarations.
    """
    mass_g, loaded_g = ctx.payload.get("mass_g"), ctx.record.loaded_mass_g
    if mass_g is None:
        return None
    if loaded_g is None:
        return Outcome.DECLARED_MASS_EXCEEDED if exceeds_declared_mass(ctx, mass_g) else None
    if ctx.parameters.mass_within_tolerance(mass_g, loaded_g):
        return None
    if "mass_reason" not in ctx.payload:
        return Outcome.MASS_UNEXPLAINED
    most_permille = 1000 + ctx.parameters.explained_mass_permille
    return Outcome.MASS_OUT_OF_TOLERANCE if mass_g * 1000 > loaded_g * most_permille else None


def weighed_before(record: Movement) -> tuple[str, int] | None:
    """Return the weighing to compare with at the border: the offer, or the loading if the offer has no mass."""
    if record.offer is not None and record.offer.mass_g is not None:
        return "offer", record.offer.mass_g
    return None if record.loaded_mass_g is None else ("load", record.loaded_mass_g)


@refuses(Outcome.MASS_OUT_OF_TOLERANCE, Outcome.DECLARED_MASS_EXCEEDED)
def mass_is_as_offered(ctx: Context) -> Outcome | None:
    """The mass agrees with the previous weighing, within the tolerance; the first weighing is compared with the
    declarations.
    """
    mass_g, before = ctx.payload.get("mass_g"), weighed_before(ctx.record)
    if mass_g is None:
        return None
    if before is None:
        return Outcome.DECLARED_MASS_EXCEEDED if exceeds_declared_mass(ctx, mass_g) else None
    return None if ctx.parameters.mass_within_tolerance(mass_g, before[1]) else Outcome.MASS_OUT_OF_TOLERANCE


def differences(ctx: Context) -> tuple[str, ...]:
    """Return every difference between the receiving side's findings and the offer, as canonical text."""
    in_force = sorted(ctx.record.seals_in_force())
    read = sorted((entry["id"], entry["state"]) for entry in ctx.payload["seals"])
    ids = [seal for seal, _ in read]
    found = [f"seal {seal} not read" for seal in in_force if seal not in ids]
    found += [f"seal {seal} not expected" for seal in dict.fromkeys(ids) if seal not in in_force]
    found += [f"seal {seal} read twice" for seal in dict.fromkeys(ids) if ids.count(seal) > 1]
    found += [f"seal {seal} {state}" for seal, state in read if state != INTACT]
    mass_g, before = ctx.payload.get("mass_g"), weighed_before(ctx.record)
    if mass_g is not None and before is not None and not ctx.parameters.mass_within_tolerance(mass_g, before[1]):
        found.append(f"mass differs from {before[0]} by {mass_g - before[1]} g")
    elif mass_g is not None and before is None and exceeds_declared_mass(ctx, mass_g):
        found.append("mass is more than declared")
    if is_tare_missing(ctx):
        found.append("own mass of the empty vehicle is not known")
    return (*found, *ctx.payload.get("found", ()))


@refuses(Outcome.NO_DIFFERENCE_FOUND)
def there_is_a_difference(ctx: Context) -> Outcome | None:
    """The reading differs from the offer. Otherwise the terminal must use a plain acceptance."""
    return None if differences(ctx) else Outcome.NO_DIFFERENCE_FOUND


@refuses(Outcome.DECLARATION_NOT_RECOGNISED)
def recognition_stands(ctx: Context) -> Outcome | None:
    """Every declaration is recognised. After a correction, the earlier recognition is enough for movements under way,
    until the partner has decided on the correction.
    """
    stands = all(each.recognised_under_way() for each in declarations_of(ctx))
    return None if stands else Outcome.DECLARATION_NOT_RECOGNISED


def _results_in_handover(ctx: Context) -> bool:
    """Return whether this decision ends the dispute with a handover."""
    return bool(ctx.payload["decision"] == HANDED_OVER == guard.other_decision(ctx))


@refuses(Outcome.DECLARATION_NOT_RECOGNISED, Outcome.DECLARED_MASS_EXCEEDED)
def handover_is_recognised_and_declared(ctx: Context) -> Outcome | None:
    """Goods that are handed over are recognised and do not exceed the declared mass, even if both officers agree."""
    if not _results_in_handover(ctx):
        return None
    if recognition_stands(ctx) is not None:
        return Outcome.DECLARATION_NOT_RECOGNISED
    mass_g = ctx.record.acceptance.mass_g
    over = mass_g is not None and exceeds_declared_mass(ctx, mass_g, ctx.parameters.explained_mass_permille)
    return Outcome.DECLARED_MASS_EXCEEDED if over else None


@refuses(Outcome.NEW_SEALS_REQUIRED)
def open_seals_are_replaced_for_handover(ctx: Context) -> Outcome | None:
    """If seals were not intact, the goods get new seals before the handover, or a reason is given why there are
    none.
    """
    needed = _results_in_handover(ctx) and bool(ctx.record.found_open())
    return Outcome.NEW_SEALS_REQUIRED if needed and not has_seals_or_reason(ctx) else None


def has_seals_or_reason(ctx: Context) -> bool:
    return bool(new_seals(ctx)) or "unsealed" in ctx.payload
