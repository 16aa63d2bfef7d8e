"""The tare that the register gives a truck, for a plan or an amendment to state."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.equipment.record import attested_entry
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.containers import LIGHTEST_CONTAINER_G, known_tare
from comity._contracts.kernel.working_set import WorkingSet


def attested_mass_g(working: WorkingSet, authority: str, *plates: str) -> int | None:
    """Return what these vehicles weigh together, if all are attested. An empty plate stands for no vehicle."""
    entries = [attested_entry(working, authority, plate) for plate in plates if plate]
    return sum(entry.tare_g for entry in entries if entry) if all(entries) else None


def planned_containers_g(working: WorkingSet, authority: str, plan: Mapping[str, Any]) -> int:
    """Return the least that the containers add to the tare of a plan. Those of an empty vehicle count apart."""
    stated_g = {tare["container"]: tare["tare_g"] for tare in plan.get("container_tares", ())}
    total_g = 0
    for container in () if plan.get("empty") else plan["containers"]:
        known = known_tare(working, authority, container)
        total_g += known.tare_g if known else stated_g.get(container, LIGHTEST_CONTAINER_G)
    return total_g


def tare_after_exchange_g(working: WorkingSet, record: Movement, vehicle: str, trailer: str) -> int | None:
    """Return a weighed truck's tare with another tractor or trailer, if the register of its departure tells it."""
    side = record.plan.departure
    timeline = timeline_of(record)
    before = {record.vehicle, timeline.trailer}
    after = {vehicle or record.vehicle, trailer or timeline.trailer}
    # A trailer that is named for the first time was weighed with the truck.
    if record.extension.tare_g is None or not any(before - after):
        return None
    additions = timeline.supplement.additions
    whole_g = attested_mass_g(working, side, *after)
    if whole_g is not None and all(after):
        if record.extension.empty and not additions.tare_has_containers:
            return whole_g
        if len(additions.container_tares) == len(record.plan.containers):
            return whole_g + sum(container.tare_g for container in additions.container_tares)
    if "" in before - after:
        return None
    removed_g = attested_mass_g(working, side, *(before - after))
    added_g = attested_mass_g(working, side, *(after - before))
    return None if removed_g is None or added_g is None else record.extension.tare_g - removed_g + added_g
