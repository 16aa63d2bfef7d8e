"""Counts what the trucks of one declaration carry: what has left, what is on its way, and what remains.

A declaration of 300 t travels on ten trucks in three days. So its record has, for each movement, the mass that was
loaded, while the goods are on their way and after they have left. The contract `escort` calls these functions, and the
declaration reads the result:

    taken       the goods are on a vehicle, or their mass has changed; call it at the start as well, for plans that
                were loaded before there was a count
    given_back  the plan is given up, or the goods came back before they counted as an exit
    exited      the movement has ended on the partner's side
    came_back   an exit is undone: it no longer counts, and the goods may leave again

Promises: pure functions. Each returns a new record, together with other changes of it (`also`).

Does not: change `movements_open`, which counts a movement from its start to its end. Limit a declaration that had
movements before this count existed: `taken` leaves it as it is, and its exits count as before, until it is cleared.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from comity.contracts.declaration.consignment_record import Consignment
from comity.contracts.declaration.record import Declaration
from comity.contracts.kernel.parameters import Parameters

# Movements that a declaration can have under way at once: its record has to fit into the state.
MAX_UNDER_WAY = 1_000
# Of those that have left, the latest are kept one by one; of earlier ones the number and the mass together.
MAX_GONE_KEPT = 64


_NOTHING_YET = Consignment()


def is_counted(record: Declaration) -> bool:
    """Whether what its movements take is counted; else it had movements before anybody did."""
    return record.consignment is not None or not (record.exits or record.movements_open)


def has_room(record: Declaration, mrn: str) -> bool:
    """Whether one movement more can be under way with it. Ask before `taken`."""
    count = record.consignment
    return count is None or len(count.under_way) < MAX_UNDER_WAY or any(mrn == known for known, _ in count.under_way)


def taken(record: Declaration, mrn: str, mass_g: int, **also: Any) -> Declaration:
    """A vehicle has taken `mass_g` of the goods, in the place of what this movement took before; 0 if unweighed."""
    if is_counted(record):
        count = record.consignment or _NOTHING_YET
        others = _without(count.under_way, mrn) if count.under_way else ()
        under_way = (*others, (mrn, mass_g))
        also["consignment"] = Consignment(under_way, count.gone, count.gone_earlier)
    return record.amended(**also) if also else record


def given_back(record: Declaration, mrn: str, **also: Any) -> Declaration:
    """What a movement had taken is to come again. Of one that took nothing there is nothing to give back."""
    count = record.consignment
    if count is not None and _mass_of(count.under_way, mrn):
        also["consignment"] = Consignment(_without(count.under_way, mrn), count.gone, count.gone_earlier)
    return record.amended(**also) if also else record


def exited(record: Declaration, mrn: str, mass_g: int | None = None, **also: Any) -> Declaration:
    """What a movement had taken has left for good: an exit. `mass_g`: if more is known of its mass since."""
    count, exits = record.consignment, record.exits + 1
    if count is None:
        return record.amended(exits=exits, **also)
    under_way = _without(count.under_way, mrn)
    gone = (*count.gone, (mrn, sum(_mass_of(count.under_way, mrn)) if mass_g is None else mass_g))
    movements, mass_g = count.gone_earlier
    if len(gone) > MAX_GONE_KEPT:
        movements, mass_g = movements + 1, mass_g + gone[0][1]
        gone = gone[1:]
    counted = Consignment(under_way, gone, (movements, mass_g))
    return record.amended(exits=exits, consignment=counted, **also)


def came_back(record: Declaration, mrn: str, mass_g: int = 0) -> Declaration:
    """The goods of an exit are back. `mass_g` is what the movement had taken, for one so old that it is not kept."""
    count = record.consignment
    if count is None:
        return record.amended(exits=max(0, record.exits - 1))
    if _mass_of(count.gone, mrn):
        return record.amended(exits=record.exits - 1, consignment=replace(count, gone=_without(count.gone, mrn)))
    movements, earlier_g = count.gone_earlier
    if _mass_of(count.under_way, mrn) or not movements:
        return given_back(record, mrn)
    earlier = (movements - 1, max(0, earlier_g - mass_g))
    return record.amended(exits=record.exits - 1, consignment=replace(count, gone_earlier=earlier))


def counted_g(record: Declaration, mrn: str) -> int:
    """What a movement has of the goods, on its way or gone; 0 where nobody counts."""
    count = record.consignment
    return 0 if count is None else sum(_mass_of((*count.under_way, *count.gone), mrn))


def left_g(record: Declaration, mrn: str = "") -> int | None:
    """What of the declared mass nobody has taken, less than 0 if more was taken; None if nothing limits it.

    What the movement `mrn` itself took before does not count against it: it is about to be replaced.
    """
    count = record.consignment
    if count is None:
        return None if record.exits or record.movements_open else record.may_carry_g()
    return record.may_carry_g() - count.gone_g() - sum(g for known, g in count.under_way if known != mrn)


def left_to_take_g(record: Declaration, tolerance: Parameters, mrn: str = "") -> int | None:
    """What a loading may still take, with what two weighings may differ by; None if nothing limits it."""
    rest_g = left_g(record, mrn)
    return None if rest_g is None else max(0, rest_g + tolerance_g(record.may_carry_g(), tolerance))


def all_is_gone(record: Declaration, tolerance: Parameters) -> bool:
    """Whether nothing is under way, and what has left is what was declared; for an uncounted one, any exit will do."""
    count = record.consignment
    if count is None:
        return record.exits > 0 and not record.movements_open
    declared_g = record.content.gross_mass_g
    return not count.under_way and count.gone_g() + tolerance_g(declared_g, tolerance) >= declared_g


def tolerance_g(mass_g: int, tolerance: Parameters) -> int:
    """By how much a weighing of `mass_g` may be off."""
    return max(mass_g * tolerance.mass_tolerance_permille // 1000, tolerance.mass_tolerance_g)


def _mass_of(entries: tuple[tuple[str, int], ...], mrn: str) -> list[int]:
    """What a movement has there: one mass, or none."""
    return [mass_g for known, mass_g in entries if known == mrn]


def _without(entries: tuple[tuple[str, int], ...], mrn: str) -> tuple[tuple[str, int], ...]:
    return tuple(entry for entry in entries if entry[0] != mrn)
