"""What an export's record shows about its trucks and imports. Verdicts and queues ask here; no contract does."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Mapping, Set
from functools import lru_cache
from typing import Any, NamedTuple, cast

from comity._contracts.declaration.additions import (
    CANCELLED,
    CLEARED,
    MAX_IMPORTS,
    MAX_IMPORTS_KEPT,
    RELEASED,
    RELEASED_ON_GUARANTEE,
    UNDER_CONTROL,
    ImportDeclaration,
)
from comity._contracts.declaration.comparison import declared_totals, six_digit_codes
from comity._contracts.declaration.consignment import counted_g
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.declaration.record import Declaration
from comity._ledger.cbor import decode

EXCESS_MARGIN_G = 500_000
HEADING_DIGITS = 4
RELEASED_STATES = (RELEASED, RELEASED_ON_GUARANTEE, CLEARED)


class ImportedItem(NamedTuple):
    hs: str
    mass_g: int  # 0 if it is not stated


def is_far_beyond(amount_g: int, limit_g: int) -> bool:
    """A certificate does not prove the tolerance in force, so the margin is wider than any tolerance in use."""
    return amount_g - limit_g > max(limit_g // 10, EXCESS_MARGIN_G)


@lru_cache(2 * MAX_IMPORTS_KEPT)  # every truck of a lot reads every import
def imported_items(figures: bytes | None) -> tuple[ImportedItem, ...]:
    goods = () if figures is None else cast(Any, decode(figures))["goods"]
    return tuple(ImportedItem(each["hs"], item_quantities(each).get(KILOGRAM, 0) // 1000) for each in goods)


def stated_mass_g(declared: ImportDeclaration) -> int:
    return sum(item.mass_g for item in imported_items(declared.figures))


def _states_every_mass(declared: ImportDeclaration) -> bool:
    return declared.figures is not None and all(item.mass_g for item in imported_items(declared.figures))


def truck_count(record: Declaration) -> int:
    """Return how many trucks have loaded the export's goods, without those that brought them back."""
    count = record.consignment
    if count is None:
        return record.exits + record.movements_open
    return len(count.gone) + len(count.under_way) + count.gone_earlier[0] + count.breached[0]


def shipped_g(record: Declaration) -> int:
    """Return the mass on those trucks. Before masses were tracked, a truck had the whole export."""
    count = record.consignment
    if count is None:
        return record.content.gross_mass_g if truck_count(record) else 0
    return count.gone_g() + count.under_way_g() + count.breached[1]


def is_lot(record: Declaration) -> bool:
    """Return whether an export has several trucks, or much still to load."""
    return truck_count(record) > 1 or is_far_beyond(record.content.gross_mass_g, shipped_g(record))


def _exported_g(record: Declaration) -> Counter[str] | None:
    """Return the export's net mass by heading, or None unless all its goods have one."""
    content = record.content.payload()
    totals = declared_totals(content)
    masses_g = Counter[str]()
    for code in six_digit_codes(content):
        mass_g = totals.get(code, {}).get(KILOGRAM, 0) // 1000
        if not mass_g:
            return None
        masses_g[code[:HEADING_DIGITS]] += mass_g
    return masses_g or None


def _lightest_load_g(record: Declaration) -> int:
    """Return the lightest truck's load, or 0 unless the export has every load."""
    count = record.consignment
    loads_g = [] if count is None else [mass_g for _, mass_g in (*count.under_way, *count.gone)]
    return min(loads_g, default=0) if len(loads_g) == truck_count(record) else 0


def _has_surplus_truck(record: Declaration, net_g: int) -> bool:
    """Return whether a truck could be refused without leaving a shortfall.

    A large lot's tolerance has room for whole trucks. A new version can make room too, by lowering only the net mass.
    """
    trucks = truck_count(record)
    declared_g = net_g if record.version > 1 and trucks > 1 else record.content.gross_mass_g
    return 2 * (shipped_g(record) - declared_g) > _lightest_load_g(record)


def is_still_refused(record: Declaration, refusal: ImportDeclaration, mrn: str, own_g: int = 0) -> bool | None:
    """Return whether a refused truck has not been released under that number since, or None if the record cannot tell.

    `own_g` is its load by its own record, because the export keeps only the loads of its latest trucks.
    """
    latest = _latest_namesake(record, refusal)
    if not latest.follows_refusal or latest.state not in RELEASED_STATES:
        return True
    loads_g = _released_loads_g(record, latest)
    if mrn not in loads_g:
        return True
    is_part = _is_part_of_load(record, latest, loads_g | {mrn: own_g or loads_g[mrn]}, mrn)
    if is_part is False and _may_be_for_another_truck(record, latest):
        return None
    return is_part


def _may_be_for_another_truck(record: Declaration, release: ImportDeclaration) -> bool:
    """A number can go to any truck of a lot, and their loads are often alike, so figures identify none of them."""
    return not release.movements and is_lot(record) and not is_wholly_released(record)


def _latest_namesake(record: Declaration, refusal: ImportDeclaration) -> ImportDeclaration:
    return next(each for each in reversed(record.all_imports) if each.number == refusal.number)


def _released_loads_g(record: Declaration, release: ImportDeclaration) -> dict[str, int]:
    """Return the loads of the trucks that a release names, or else of the only one refused under its number."""
    namesakes = (each for each in record.all_imports if each.number == release.number)
    trucks = release.movements or {mrn for each in namesakes for mrn in each.movements or ()}
    if not release.movements and len(trucks) > 1:
        return {}
    return {mrn: counted_g(record, mrn) for mrn in trucks}


def _other_releases(record: Declaration, release: ImportDeclaration, trucks: Set[str]) -> list[ImportDeclaration]:
    """Return the other releases that name any of these trucks."""
    others = (each for each in record.imports if each is not release and each.state in RELEASED_STATES)
    return [each for each in others if not trucks.isdisjoint(each.movements or ())]


def release_evidence(record: Declaration, refusal: ImportDeclaration) -> Hashable:
    """Return the known loads and the releases that `is_still_refused` compares."""
    release = _latest_namesake(record, refusal)
    loads_g = _released_loads_g(record, release)
    return sum(loads_g.values()), release, *_other_releases(record, release, loads_g.keys())


def _is_unclear_release(record: Declaration, declared: ImportDeclaration) -> bool:
    """Return whether an unassigned release may free only a part of what was refused under its number."""
    if not declared.follows_refusal or declared.state not in RELEASED_STATES:
        return False
    loads_g = _released_loads_g(record, declared)
    return not loads_g or any(_is_part_of_load(record, declared, loads_g, mrn) is not False for mrn in loads_g)


def _is_unclear_refusal(record: Declaration, refusal: ImportDeclaration) -> bool:
    """Return whether a later release may or may not have freed one of its trucks."""
    return any(is_still_refused(record, refusal, mrn) is None for mrn in refusal.movements or ())


def _net_mass_g(record: Declaration, gross_g: int) -> tuple[int, int]:
    """Return the least net mass of a load and the expected one. Packaging may explain up to half of the latter."""
    exported_g = _exported_g(record)
    if exported_g is None:
        return gross_g // 2, gross_g
    expected_g = gross_g * exported_g.total() // record.content.gross_mass_g
    packaging_g = record.content.gross_mass_g - exported_g.total()
    least_g = max(gross_g - packaging_g, expected_g // 2)
    return min(least_g, expected_g), expected_g  # a load may be weighed above the whole declared mass


def _is_part_of_load(
    record: Declaration, declared: ImportDeclaration, loads_g: Mapping[str, int], mrn: str
) -> bool | None:
    """Return whether an import, with this truck's other releases, states far less than its net mass.

    It is None if the difference may be packaging or another truck's, if it has room for half this load, or if it
    depends on a load or a share of a release that is not known. A cancellation keeps no figures that could settle it.
    """
    if not stated_mass_g(declared):
        return False
    others = _other_releases(record, declared, loads_g.keys())
    # What is released only for other trucks cannot make up this one's load.
    own_releases = [each for each in others if mrn in (each.movements or ())]
    own_least_g, _ = _net_mass_g(record, loads_g[mrn])
    evidence = (declared, *own_releases)
    if all(map(_states_every_mass, evidence)) and is_far_beyond(own_least_g, sum(map(stated_mass_g, evidence))):
        return True
    is_unclear = not all(loads_g.values())
    for gross_g, releases in ((sum(loads_g.values()), others), (loads_g[mrn], own_releases)):
        _, expected_g = _net_mass_g(record, gross_g)
        unshared = (each for each in releases if set(each.movements or ()) <= loads_g.keys())
        released_g = sum(map(stated_mass_g, (declared, *unshared)))
        if is_far_beyond(expected_g, released_g) or 2 * (expected_g - released_g) > own_least_g:
            is_unclear = True
    return None if is_unclear else False


def _leaves_out_a_truck(record: Declaration) -> bool:
    """Return whether every release names its trucks, and some truck has none."""
    lists = [each.movements or () for each in record.imports if each.state in RELEASED_STATES]
    return all(lists) and len({mrn for movements in lists for mrn in movements}) < truck_count(record)


def is_wholly_released(record: Declaration) -> bool:
    """Return whether released imports cover each heading's net mass. Any tolerance could hide a refused truck."""
    exported_g = _exported_g(record)
    if exported_g is None or _has_surplus_truck(record, exported_g.total()) or _leaves_out_a_truck(record):
        return False
    released_g = Counter[str]()
    for declared in record.imports:
        if declared.state in RELEASED_STATES:
            for item in imported_items(declared.figures):
                released_g[item.hs[:HEADING_DIGITS]] += item.mass_g
    return released_g >= exported_g


def may_be_released_since(record: Declaration, cancelled: ImportDeclaration) -> bool:
    """Return whether an import was released after a cancellation, and no masses show whether it has those goods."""
    released = [each for each in record.imports if each.state in RELEASED_STATES]
    if all(each.since_ms < cancelled.since_ms for each in released):
        return False
    has_masses = all(map(_states_every_mass, released))
    return not has_masses or _exported_g(record) is None


def may_lack_imports(record: Declaration) -> bool:
    """Return whether the record can take no further import, or an earlier version may have dropped a cancelled one."""
    count = len(record.all_imports)
    return count >= MAX_IMPORTS_KEPT or (count >= MAX_IMPORTS and not record.additions.has_every_import)


def awaiting_assignment(record: Declaration) -> list[ImportDeclaration]:
    """Return the imports whose bad news affects a truck only because nobody has said which trucks they concern."""
    unassigned = [each for each in record.all_imports if each.movements is None]
    cancelled = [each for each in unassigned if each.state == CANCELLED]
    examined = [each for each in unassigned if each.state == UNDER_CONTROL]
    if cancelled and is_wholly_released(record):
        cancelled = []
    if examined and not is_lot(record):
        examined = []
    releases = [each for each in unassigned if _is_unclear_release(record, each)]
    refusals = [each for each in record.all_imports if each.state == CANCELLED and _is_unclear_refusal(record, each)]
    return cancelled + examined + releases + refusals
