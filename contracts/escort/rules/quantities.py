"""Turns weighings into the mass of the goods, divides it between declarations, and knows the tolerances.

### Tolerances

By default, two weighings of ordinary goods may differ by 0.5 % (`mass_tolerance_permille`). Some goods have their own
rate in `goods_tolerances`: a new network allows 1.5 % for cereals, vegetables and fruit, and 3 % for coal. The same
rates apply to declarations and documents. Counts may not differ at all.

For a light load, 0.5 % would be less than a scale's own error. So the tolerance is the largest of three figures: the
rate above, 50 kg (`mass_tolerance_g`), and 1 % of the load capped at 100 kg. For example, 3 t of ordinary goods may
differ by 50 kg, 6 t by 60 kg, and 30 t by 150 kg.

If a weighing also states the vehicle's empty mass, or *tare*, the ledger uses that tare if it is within 500 kg
(`empty_tolerance_g`) of the one on record.
"""

from comity._contracts.declaration import consignment
from comity._contracts.declaration.quantities import item_quantities, to_millionths
from comity._contracts.escort.account import apportion
from comity._contracts.escort.rules.bookings import available_g
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import ABOARD, GRAMS, MEASURED, Lot, Measure
from comity._contracts.kernel.machine import TERMINAL

PACKAGES = "XPK"
_WIDER_FLOOR_G = 50_000
_ONE = to_millionths("1")


def _left_g(draft: MovementDraft, lot: Lot) -> int:
    left_g = available_g(draft, lot)
    return draft.declaration(lot.ucr).may_carry_g() if left_g is None else max(0, left_g)


def tare_of(draft: MovementDraft, mass_g: int) -> int:
    """Return what to subtract from a weighing. Without a stated tare, the first weighing fixes an assumed one."""
    extension, timeline = draft.extension, draft.timeline
    boxes_g = extension.containers_g or len(draft.plan.containers) * draft.parameters.container_tare_g
    if extension.tare_g is not None:
        return extension.tare_g + boxes_g if extension.empty else extension.tare_g
    if timeline.assumed_tare_g is None:
        over_g = mass_g - sum(_left_g(draft, lot) for lot in draft.aboard())
        # The tare of a container type is an upper bound. A container of unknown type may not have been weighed at all.
        least_g, usual_g = (boxes_g * 3 // 4, boxes_g * 15 // 16) if extension.containers_g else (0, 0)
        guess_g = usual_g if over_g < least_g else min(over_g, boxes_g)
        timeline.assumed_tare_g = mass_g if extension.empty else guess_g
        if draft.rules.vehicle_has_own_mass and draft.issuer is not None and TERMINAL in draft.issuer.roles:
            # Only the mass of a whole consignment shows that the scale has left the vehicle out.
            is_net = draft.passage.get("net") or agrees(draft, GRAMS, mass_g, mass_g - over_g)
            draft.amend_additions(tare_unknown=int(not is_net and not timeline.assumed_tare_g))
    return timeline.assumed_tare_g


def divided(draft: MovementDraft, goods_g: int | None, *, anew: bool = False) -> list[Lot]:
    """Return the lots aboard with this mass divided between them, in their present proportions unless `anew`.

    A new division follows the stated shares. Without them, a load of unknown mass takes all that is left, and in a part
    load the small consignments travel whole.
    """
    lots = draft.aboard()
    if len(lots) == 1 and goods_g is not None:
        return [Lot(lots[0].ucr, max(0, goods_g), *lots[0][2:])]
    if len(lots) == 1 and anew:
        return [Lot(lots[0].ucr, _left_g(draft, lots[0]), *lots[0][2:])]
    weights = [lot.mass_g for lot in lots]
    if "shares" in draft.payload:
        stated = {each["ucr"]: each["mass_g"] for each in draft.payload["shares"]}
        weights = [stated.get(lot.ucr, 0) + draft.timeline.supplement.removed_g(lot.ucr, abroad=True) for lot in lots]
    elif anew or not any(weights):
        weights = [_left_g(draft, lot) for lot in lots]
        if goods_g is not None and goods_g * 10 < sum(weights) * 9:
            weights = _smallest_first(weights, goods_g)
    masses_g = apportion(sum(weights) if goods_g is None else max(0, goods_g), weights)
    return [lot._replace(mass_g=mass_g) for lot, mass_g in zip(lots, masses_g, strict=True)]


def _smallest_first(left: list[int], goods_g: int) -> list[int]:
    shares = [0] * len(left)
    for count, position in enumerate(sorted(range(len(left)), key=left.__getitem__)):
        # The last share is what remains; a consignment that does not fit whole shares with the larger ones.
        fits = left[position] < goods_g or count == len(left) - 1
        shares[position] = min(left[position], goods_g) if fits else goods_g // (len(left) - count)
        goods_g -= shares[position]
    return shares


def divide(draft: MovementDraft, goods_g: int | None, *, anew: bool = False) -> None:
    """Divide the mass of the goods that are on the vehicle between the lots."""
    if goods_g is not None:
        goods_g += draft.removed_abroad_g()
    others = [lot for lot in draft.timeline.lots if lot.place != ABOARD]
    draft.timeline.lots = (*divided(draft, goods_g, anew=anew), *others)


def goods_permille(draft: MovementDraft) -> int:
    lots = draft.aboard()
    return min((consignment.goods_permille_of(draft.declaration(lot.ucr), draft.parameters) for lot in lots), default=0)


def tolerance_g(draft: MovementDraft, goods_g: int) -> int:
    """Return the one tolerance for this mass of the goods aboard: that of weighing, or of their kind if greater."""
    return consignment.tolerance_at_rate_g(goods_g, goods_permille(draft), draft.parameters)


def scale_floor_g(draft: MovementDraft, goods_g: int) -> int:
    """Return by how much two weighings may always differ. Scales err by the whole vehicle, however light its load."""
    floor_g = draft.parameters.mass_tolerance_g
    if not draft.rules.allows_for_weather:
        return floor_g
    return max(floor_g, min(goods_g // 100, floor_g + min(floor_g, _WIDER_FLOOR_G)))


def agrees(draft: MovementDraft, unit: str, seen: int, expected: int, tare_g: int = 0) -> bool:
    """Return whether two amounts agree within the tolerance of the scale, or of the kind of goods if greater."""
    parameters, difference = draft.parameters, abs(seen - expected)
    if unit != GRAMS:
        permille = max(parameters.mass_tolerance_permille, goods_permille(draft)) if unit in MEASURED else 0
        return difference * 1000 <= expected * permille
    if draft.rules.one_tolerance and not draft.extension.empty:
        return difference <= scale_floor_g(draft, expected) or difference <= tolerance_g(draft, expected)
    if parameters.mass_within_tolerance(seen + tare_g, expected + tare_g):
        return True
    if draft.extension.empty:
        return difference <= parameters.empty_tolerance_g
    return difference * 1000 <= expected * goods_permille(draft)


def differs_from(draft: MovementDraft, unit: str, seen: int, tare_g: int = 0) -> int | None:
    """Return the earlier amount with which a reading does not agree, or None.

    It is compared with the previous reading, and with the first or last confirmed one, so that small losses cannot add
    up unnoticed.
    """
    measure = draft.timeline.measure(unit)
    for expected in () if measure is None else (measure.latest, measure.reference):
        if expected != seen and not agrees(draft, unit, seen, expected, tare_g):
            return expected
    return None


def declared_amount(draft: MovementDraft, unit: str) -> tuple[int, bool] | None:
    """Return the declared total in a unit, and whether all of it should be aboard. None if it is not declared."""
    if unit == PACKAGES and draft.timeline.manifest is not None:
        return draft.timeline.manifest[1] * _ONE, True
    total, whole = 0, True
    for lot in draft.aboard():
        content = draft.declaration(lot.ucr).content
        amounts = [
            item.get("packages", 0) * _ONE if unit == PACKAGES else item_quantities(item).get(unit, 0)
            for item in content.payload().get("goods", ())
        ]
        if not amounts or not all(amounts):
            return None
        total, whole = total + sum(amounts), whole and lot.mass_g * 10 >= content.gross_mass_g * 9
    return (total, whole) if total else None


def lighten(draft: MovementDraft, by_g: int) -> None:
    """Compare later weighings with the rest of the load. Other units are not known by part, so they begin again."""
    timeline, mass = draft.timeline, draft.timeline.measure(GRAMS)
    if mass is None:
        timeline.measures = ()
    else:
        timeline.measures = (Measure(GRAMS, mass.reference - by_g, mass.latest - by_g, timeline.finding_count),)
