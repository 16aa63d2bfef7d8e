"""The containers' own tares, under `Rules.checks_tare_against_register`.

### Containers

A container's own mass must not be taken for goods, so a request or a plan can state its type and tare in
`container_tares`. No lane can check those. So the values stated for a container's first trip from one side also apply
to its later trips, until two officers attest other values.

An overstated tare could hide goods, so an officer must start a container's first trip if its tare is *unusual*. A tare
is usual if it is 75 % to 100 % of an ordinary dry container's of that size, and at most 4.2 t (`container_tare_g`).

In some yards, the truck is weighed without its containers, and a crane then puts them on, already full. Say so with
`by_crane` in the plan, and the ledger adds the containers' tares to the weighed one. A crane may likewise take
containers off before `weigh_out`, provided that their tares are known.
"""

from comity._contracts.equipment.record import attested_entry
from comity._contracts.escort.additions import ATTESTED, RECORDED, STATED, ContainerTare
from comity._contracts.escort.lane_steps import WEIGH_IN, WEIGH_OUT, is_near
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.kernel.container_types import typical_tare_g
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet

LIGHTEST_CONTAINER_G = 1_800_000
_WEIGHINGS = frozenset(("read", "load", "offer", "accept", "unload"))


def _first_tare_key(authority: str, container: str) -> str:
    return f"tare/{authority}/container/{container}"


def known_tare(working: WorkingSet, authority: str, container: str) -> ContainerTare | None:
    if entry := attested_entry(working, authority, container):
        return ContainerTare(container, entry.type, entry.tare_g, ATTESTED)
    row = working.row(_first_tare_key(authority, container))
    return None if row is None else ContainerTare(container, str(row[0]), int(row[1]), RECORDED)


# "Containers": the mass of one that a crane adds would otherwise count as goods.
@refuses(Outcome.CONTAINER_TARES_DIFFER)
def container_tares_fit(ctx: Context) -> Outcome | None:
    """Each stated tare is of another container of the plan. With `by_crane`, every container's tare is known."""
    containers, stated = (
        ctx.payload["containers"],
        [each["container"] for each in ctx.payload.get("container_tares", ())],
    )
    if len({*stated} & {*containers}) != len(stated):
        ctx.detail = "container_tares: expected containers of the plan, each once"
        return Outcome.CONTAINER_TARES_DIFFER
    for each in containers if ctx.payload.get("by_crane") else ():
        if each not in stated and known_tare(ctx.working, ctx.issuer.authority, each) is None:
            ctx.detail = f"container_tares: expected the type and tare of {each}, which a crane is to load"
            return Outcome.CONTAINER_TARES_DIFFER
    return None


def look_up_container_tares(draft: MovementDraft) -> None:
    """Give the movement the tare of each container: the attested one, or the first recorded one, or the stated one."""
    stated = {each.container: each for each in draft.additions.container_tares}
    for each in draft.payload.get("container_tares", ()):
        stated[each["container"]] = ContainerTare(each["container"], each["type"], each["tare_g"], STATED)
    found = (
        known_tare(draft.working, draft.plan.departure, each) or stated.get(each) for each in draft.plan.containers
    )
    if (tares := tuple(filter(None, found))) != draft.additions.container_tares:
        draft.amend_additions(container_tares=tares)


def record_first_tares(draft: MovementDraft) -> None:
    for each in draft.additions.container_tares:
        if each.source == STATED:
            draft.working.put(_first_tare_key(draft.plan.departure, each.container), (each.type, each.tare_g))


def is_unusual(tare: ContainerTare, parameters: Parameters) -> bool:
    dry_g = typical_tare_g(f"{tare.type[:2]}G1")
    return tare.source != ATTESTED and not dry_g * 3 // 4 <= tare.tare_g <= min(dry_g, parameters.container_tare_g)


def containers_range_g(draft: MovementDraft) -> tuple[int, int]:
    """Return the least and the most that the containers weigh together."""
    tares = draft.additions.container_tares
    known_g, unknown = sum(each.tare_g for each in tares), len(draft.plan.containers) - len(tares)
    most_g = draft.parameters.container_tare_g
    return known_g + unknown * min(LIGHTEST_CONTAINER_G, most_g), known_g + unknown * most_g


def settled_containers_g(draft: MovementDraft) -> int | None:
    """Return what an empty vehicle's containers add to its tare, unless the first weighing must tell that."""
    additions = draft.additions
    if additions.tare_has_containers:
        return 1  # the record takes 0 for "unknown"
    is_known = additions.container_tares and len(additions.container_tares) == len(draft.plan.containers)
    return containers_range_g(draft)[0] if is_known else None


def count_absent_containers(draft: MovementDraft) -> None:
    """Add to a stated tare the containers that were not on the vehicle, so that every later rule sees one meaning."""
    payload, tares_g = draft.payload, {each.container: each.tare_g for each in draft.additions.container_tares}
    if not tares_g or "tare_g" not in payload or draft.event not in _WEIGHINGS:
        return
    read, garbled = payload.get("containers", ()), draft.passage.get("garbled", ())
    unread = [each for each in tares_g if each not in read and not any(is_near(each, text) for text in garbled)]
    step, known_g = draft.passage.get("step"), draft.extension.tare_g
    if step == WEIGH_IN:
        absent = unread if draft.additions.by_crane else []
    elif known_g is None:
        absent = [*tares_g] if draft.additions.by_crane else []
    else:
        lacking_g, tolerance_g = known_g - payload["tare_g"], draft.parameters.empty_tolerance_g
        choices = ([], unread, [*tares_g], *([each] for each in unread))
        absent = next(
            (each for each in choices if abs(sum(map(tares_g.__getitem__, each)) - lacking_g) <= tolerance_g), []
        )
    if draft.extension.empty and step != WEIGH_IN and not draft.additions.tare_has_containers:
        return  # that tare is of the vehicle alone
    draft.payload = {**payload, "tare_g": payload["tare_g"] + sum(tares_g[each] for each in absent)}
    draft.absent_containers = absent if step in (WEIGH_IN, WEIGH_OUT) else ()
