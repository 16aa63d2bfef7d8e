"""Tracks the mass carried by the trucks of one declaration: what has exited, what is in transit, and what remains.

A declaration of 300 t may travel on ten trucks over three days, so its record keeps the mass loaded by each movement.
It counts mass and not trucks, since trucks are planned as they come. The contract `escort` calls these functions:

- `record_loading`: the goods are loaded, or their mass has changed. Call it at the start too, for plans that were
  loaded before mass was tracked.
- `cancel_loading`: the plan is abandoned, or the goods returned before they counted as an exit.
- `record_exit`: the movement has ended on the partner's side.
- `revert_exit`: an exit is reverted, and the goods may leave again.
- `count_breach`: a joint ruling found that the goods crossed against the rules.

They are pure: each returns a new record, with any other changes passed in `also`. They do not change `movements_open`.
A declaration that had movements before tracking existed has no mass limit: `record_loading` leaves it unchanged, and
only its exits are counted.
"""

from dataclasses import replace
from typing import Any

from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.goods_tolerances import goods_permille
from comity._contracts.kernel.parameters import Parameters

# Concurrent movements per declaration, limited so that its record fits in the state.
MAX_UNDER_WAY = 1_000
# The latest exits are stored individually; earlier ones only as a count and a total mass.
MAX_GONE_KEPT = 64


_EMPTY = ExportBalance()


def is_counted(record: Declaration) -> bool:
    """Return whether the declaration's mass is tracked. It is not if it had movements before tracking existed."""
    return record.consignment is not None or not (record.exits or record.movements_open)


def has_room(record: Declaration, mrn: str) -> bool:
    """Return whether the declaration can have this movement in transit. Check this before `record_loading`."""
    count = record.consignment
    return count is None or len(count.under_way) < MAX_UNDER_WAY or any(mrn == known for known, _ in count.under_way)


def record_loading(record: Declaration, mrn: str, mass_g: int, **also: Any) -> Declaration:
    """Record that a movement has loaded `mass_g` (0 if not weighed), replacing its earlier mass."""
    if is_counted(record):
        count = record.consignment or _EMPTY
        others = _without(count.under_way, mrn) if count.under_way else ()
        under_way = (*others, (mrn, mass_g))
        also["consignment"] = ExportBalance(under_way, count.gone, count.gone_earlier, count.breached)
    return record.amended(**also) if also else record


def cancel_loading(record: Declaration, mrn: str, **also: Any) -> Declaration:
    """Release the mass that a movement had loaded, if any, so that it can be loaded again."""
    count = record.consignment
    if count is not None and _mass_of(count.under_way, mrn):
        also["consignment"] = ExportBalance(
            _without(count.under_way, mrn), count.gone, count.gone_earlier, count.breached
        )
    return record.amended(**also) if also else record


def record_exit(record: Declaration, mrn: str, mass_g: int | None = None, **also: Any) -> Declaration:
    """Record a movement's exit. `mass_g`, if given, replaces the mass recorded at loading."""
    count, exits = record.consignment, record.exits + 1
    if count is None:
        return record.amended(exits=exits, **also)
    under_way = _without(count.under_way, mrn)
    gone = (*count.gone, (mrn, sum(_mass_of(count.under_way, mrn)) if mass_g is None else mass_g))
    movements, mass_g = count.gone_earlier
    if len(gone) > MAX_GONE_KEPT:
        movements, mass_g = movements + 1, mass_g + gone[0][1]
        gone = gone[1:]
    counted = ExportBalance(under_way, gone, (movements, mass_g), count.breached)
    return record.amended(exits=exits, consignment=counted, **also)


def revert_exit(record: Declaration, mrn: str, mass_g: int = 0) -> Declaration:
    """Revert an exit because the goods have returned. `mass_g` is used if the exit is no longer stored individually."""
    count = record.consignment
    if count is None:
        return record.amended(exits=max(0, record.exits - 1))
    if _mass_of(count.gone, mrn):
        return record.amended(exits=record.exits - 1, consignment=replace(count, gone=_without(count.gone, mrn)))
    movements, earlier_g = count.gone_earlier
    if _mass_of(count.under_way, mrn) or not movements:
        return cancel_loading(record, mrn)
    earlier = (movements - 1, max(0, earlier_g - mass_g))
    return record.amended(exits=record.exits - 1, consignment=replace(count, gone_earlier=earlier))


def count_breach(record: Declaration, movements: int, mass_g: int) -> Declaration:
    """Add a movement that crossed in breach of the rules, or remove one with negative arguments."""
    if not is_counted(record):
        return record
    count = record.consignment or _EMPTY
    breached = (count.breached[0] + movements, count.breached[1] + mass_g)
    return record.amended(consignment=replace(count, breached=breached))


def goods_tolerance_g(record: Declaration, mass_g: int, parameters: Parameters) -> int:
    """Return the tolerance for a mass of this declaration's goods: that of weighing, or of their kind if greater."""
    return tolerance_at_rate_g(mass_g, goods_permille_of(record, parameters), parameters)


def tolerance_at_rate_g(mass_g: int, permille: int, parameters: Parameters) -> int:
    """Return this many thousandths of a mass, but at least the tolerance of weighing."""
    return max(tolerance_g(mass_g, parameters), mass_g * permille // 1000)


def goods_permille_of(record: Declaration, parameters: Parameters) -> int:
    """Return the governed tolerance for the kind of this declaration's goods, in thousandths."""
    content = record.content
    codes = [goods.hs for goods in content.goods] if content.listed is None else content.listed.hs
    return goods_permille(parameters.goods_tolerances, codes)


def counted_g(record: Declaration, mrn: str) -> int:
    """Return the mass recorded for a movement, in transit or exited; 0 if it is not tracked."""
    count = record.consignment
    return 0 if count is None else sum(_mass_of((*count.under_way, *count.gone), mrn))


def remaining_g(record: Declaration, mrn: str = "") -> int | None:
    """Return the declared mass that is not loaded yet: negative if exceeded, None if there is no limit.

    The mass of the movement `mrn` is not subtracted, because it is about to be replaced.
    """
    count = record.consignment
    if count is None:
        return None if record.exits or record.movements_open else record.may_carry_g()
    crossed_g = count.gone_g() + count.breached[1]
    return record.may_carry_g() - crossed_g - sum(g for known, g in count.under_way if known != mrn)


def loadable_g(record: Declaration, tolerance: Parameters, mrn: str = "") -> int | None:
    """Return the mass that may still be loaded, including the weighing tolerance, or None if there is no limit."""
    rest_g = remaining_g(record, mrn)
    return None if rest_g is None else max(0, rest_g + tolerance_g(record.may_carry_g(), tolerance))


def has_fully_exited(record: Declaration, tolerance: Parameters) -> bool:
    """Return whether nothing is in transit and the declared mass has exited. Without tracking, any exit is enough."""
    count = record.consignment
    if count is None:
        return record.exits > 0 and not record.movements_open
    declared_g = record.content.gross_mass_g
    return not count.under_way and count.gone_g() + tolerance_g(declared_g, tolerance) >= declared_g


def tolerance_g(mass_g: int, tolerance: Parameters) -> int:
    """Return the weighing tolerance for a mass, in grams."""
    return max(mass_g * tolerance.mass_tolerance_permille // 1000, tolerance.mass_tolerance_g)


def _mass_of(entries: tuple[tuple[str, int], ...], mrn: str) -> list[int]:
    """Return a movement's mass in `entries`, as a list of at most one value."""
    return [mass_g for known, mass_g in entries if known == mrn]


def _without(entries: tuple[tuple[str, int], ...], mrn: str) -> tuple[tuple[str, int], ...]:
    return tuple(entry for entry in entries if entry[0] != mrn)
