"""How the recorded mass changes. Under `Rules.conserves_mass`, no gram enters or leaves the account unnamed.

The lots are the record. A weighing that agrees with them is evidence, and changes nothing. A confirmed difference is a
gain or a loss, and a loss stays in the account as a removal with the fate `lost`. Only what was loaded is ever
restated: before the start, by the first weighing of an estimate, and when declarations are added or a ruling says so.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from comity._contracts.escort.account import apportion, crossed_at_ms, total_g
from comity._contracts.escort.rules import superseded_counts as counts
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.items import is_declared
from comity._contracts.escort.rules.quantities import divide, tolerance_g
from comity._contracts.escort.timeline import CLOSED, GRAMS, LOST, PLANNED, RETURNING, Measure, Removal


def take_amount(
    draft: MovementDraft, unit: str, seen: int, side: str, findings_before: int, confirmed: bool = False
) -> None:
    """Take a reading by `side` that agrees with the record, or whose difference is `confirmed`."""
    timeline, earlier, received = draft.timeline, draft.timeline.measure(unit), side == draft.plan.destination
    from_afar = not received and draft.has_crossed and timeline.phase != RETURNING
    if from_afar and earlier is not None and (timeline.count_is_final or seen > earlier.latest):
        return  # the departure side cannot change what was accepted
    if unit == GRAMS:
        timeline.weighed_by = side
    if unit == GRAMS and draft.rules.conserves_mass:
        _take_weighing(draft, seen, earlier, findings_before, confirmed=confirmed)
        timeline.count_is_final |= int(received and draft.has_crossed)
        return
    reference = seen if earlier is None or confirmed else earlier.reference
    _put_measure(draft, Measure(unit, reference, seen, findings_before))
    if unit == GRAMS:
        counts.follow_weighing(draft, seen, earlier, received=received, confirmed=confirmed)


def _take_weighing(
    draft: MovementDraft, seen_g: int, earlier: Measure | None, findings_before: int, *, confirmed: bool
) -> None:
    if draft.aboard():  # otherwise it is an empty vehicle, which may also weigh less than its tare
        seen_g = max(0, seen_g)
        if earlier is None:
            divide(draft, seen_g, anew=not any(lot.booked_g for lot in draft.timeline.lots))
        elif confirmed:
            set_mass(draft, seen_g)
    mass_g = seen_g if earlier is None or confirmed else earlier.reference
    if (measure := Measure(GRAMS, mass_g, mass_g, findings_before)) != earlier:
        _put_measure(draft, measure)


def _put_measure(draft: MovementDraft, measure: Measure) -> None:
    timeline = draft.timeline
    timeline.measures = (*(each for each in timeline.measures if each.unit != measure.unit), measure)


def measure_the_lots(draft: MovementDraft) -> None:
    """Make the lots on the vehicle the mass with which the next weighing is compared, if one is compared at all."""
    measure, mass_g = draft.timeline.measure(GRAMS), draft.on_vehicle_g()
    if measure is not None and draft.aboard():
        _put_measure(draft, Measure(GRAMS, mass_g, mass_g, measure.findings_before))


def fix_the_estimate(draft: MovementDraft) -> None:
    """Make the estimate of a load that nobody weighed the recorded mass, from which a weighing can then differ."""
    if draft.timeline.measure(GRAMS) is None:
        _put_measure(draft, Measure(GRAMS, draft.on_vehicle_g(), draft.on_vehicle_g(), 0))


@contextmanager
def restating_the_load(draft: MovementDraft) -> Iterator[None]:
    """Count what the block adds to the account, or takes from it, as a correction of what was loaded."""
    before_g = total_g(draft.timeline)
    yield
    draft.loaded_change_g += total_g(draft.timeline) - before_g


def set_mass(draft: MovementDraft, goods_g: int) -> None:
    """Make this the mass on the vehicle.

    A difference first takes back an opposite one, which was then a wrong weighing. The rest is a gain or a loss, unless
    it corrects the loading: the officer's reason says so, or a ruling differs by no more than the tolerance.
    """
    timeline, difference_g = draft.timeline, goods_g - draft.on_vehicle_g()
    abroad = losses_are_abroad(draft, -difference_g)
    if difference_g > 0:
        difference_g -= find_again(draft, difference_g, abroad=True)
        difference_g -= find_again(draft, difference_g, abroad=False)
    elif not abroad:
        difference_g += take_back_gain(draft, -difference_g)
    is_slight = draft.is_ruling and abs(difference_g) <= tolerance_g(draft, draft.on_vehicle_g())
    if timeline.phase == PLANNED or (not timeline.count_is_final and (is_slight or draft.reason[0] == "data_error")):
        with restating_the_load(draft):
            add_to_lots(draft, _in_proportion(draft, difference_g))
    elif difference_g > 0:
        add_to_lots(draft, _in_proportion(draft, difference_g))
        draft.amend_supplement(gained_g=timeline.supplement.gained_g + difference_g)
    else:
        lose(draft, -difference_g, abroad=abroad)


def losses_are_abroad(draft: MovementDraft, mass_g: int) -> bool:
    """Return whether a loss that is confirmed now is of goods that have crossed, and so stay counted as exported.

    What a returning truck loses has stayed abroad, unless it is as little as goods lose by themselves.
    """
    if not draft.timeline.count_is_final or crossed_at_ms(draft.plan, draft.timeline) is None:
        return False
    return draft.has_crossed or mass_g * 1000 > draft.on_vehicle_g() * draft.parameters.explained_mass_permille


def _in_proportion(draft: MovementDraft, mass_g: int) -> dict[str, int]:
    lots, supplement = draft.aboard(), draft.timeline.supplement
    weights = [max(0, lot.mass_g - supplement.removed_g(lot.ucr, abroad=True)) for lot in lots]
    return dict(zip((lot.ucr for lot in lots), apportion(mass_g, weights), strict=True))


def add_to_lots(draft: MovementDraft, masses_g: Mapping[str, int], sign: int = 1) -> None:
    lots = draft.timeline.lots
    draft.timeline.lots = tuple(lot._replace(mass_g=lot.mass_g + sign * masses_g.get(lot.ucr, 0)) for lot in lots)


def losses_g(draft: MovementDraft, *, abroad: bool) -> Counter[str]:
    """Return what each lot aboard has lost without an explanation, on one side of the border."""
    aboard, removed = {lot.ucr for lot in draft.aboard()}, draft.timeline.supplement.removed
    found: Counter[str] = Counter()
    for each in removed:
        if (each.fate, each.abroad) == (LOST, abroad) and each.ucr in aboard:
            found[each.ucr] += each.mass_g
    return found


def book_losses(draft: MovementDraft, masses_g: Mapping[str, int], *, abroad: bool, sign: int = 1) -> None:
    """Move masses from the vehicle to the losses of their lots, or back. A lot has one loss on each side."""
    totals_g, kept = Counter({ucr: sign * mass_g for ucr, mass_g in masses_g.items()}), []
    for each in draft.timeline.supplement.removed:
        if (each.fate, each.abroad) == (LOST, abroad):
            totals_g[each.ucr] += each.mass_g
        else:
            kept.append(each)
    losses = [Removal(ucr, "", mass_g, LOST, int(abroad)) for ucr, mass_g in totals_g.items() if mass_g]
    draft.amend_supplement(removed=(*kept, *losses))
    if not abroad:
        add_to_lots(draft, masses_g, -sign)


def lose(draft: MovementDraft, mass_g: int, *, abroad: bool) -> None:
    """Book a loss for the lots aboard, in proportion."""
    book_losses(draft, _in_proportion(draft, mass_g), abroad=abroad)
    assign_losses(draft)


def assign_losses(draft: MovementDraft) -> None:
    """Give what was lost abroad to the declarations that customs has found short, and the rest to all in proportion."""
    aboard, short_g = {lot.ucr for lot in draft.aboard()}, Counter[str]()
    # A later report about the same goods replaces the earlier one. Other goods than the declared ones are no shortage.
    for (ucr, hs), mass_g in {(each.ucr, each.hs): each.mass_g for each in draft.extension.found}.items():
        if ucr in aboard and is_declared(draft.declaration(ucr), hs):
            short_g[ucr] += mass_g
    lost_g = losses_g(draft, abroad=True).total()
    if not any(short_g.values()) or not lost_g:
        return
    find_again(draft, lost_g, abroad=True)
    on_vehicle_g = _in_proportion(draft, draft.on_vehicle_g())
    weights = [min(mass_g, on_vehicle_g[ucr]) for ucr, mass_g in short_g.items()]
    named_g = min(lost_g, sum(weights))
    book_losses(draft, dict(zip(short_g, apportion(named_g, weights), strict=True)), abroad=True)
    book_losses(draft, _in_proportion(draft, lost_g - named_g), abroad=True)


def take_back_gain(draft: MovementDraft, mass_g: int) -> int:
    """Take what was gained off the vehicle again, up to this mass. Return how much that was."""
    gained_g = draft.timeline.supplement.gained_g
    taken_g = min(mass_g, gained_g)
    add_to_lots(draft, _in_proportion(draft, taken_g), -1)
    draft.amend_supplement(gained_g=gained_g - taken_g)
    return taken_g


def find_again(draft: MovementDraft, mass_g: int, *, abroad: bool) -> int:
    """Put lost goods back on the vehicle, up to this mass. Return how much that was."""
    lost_g = losses_g(draft, abroad=abroad)
    if found_g := min(mass_g, lost_g.total()):
        parts_g = dict(zip(lost_g, apportion(found_g, [*lost_g.values()]), strict=True))
        book_losses(draft, parts_g, abroad=abroad, sign=-1)
    return found_g


def fits_a_loss(draft: MovementDraft, mass_g: int, *, abroad: bool) -> bool:
    """Return whether at least this mass was weighed as lost, within the tolerance."""
    lost_g = losses_g(draft, abroad=abroad).total()
    return lost_g > 0 and mass_g <= lost_g + tolerance_g(draft, draft.on_vehicle_g())


@contextmanager
def explaining_a_loss(draft: MovementDraft, mass_g: int, *, abroad: bool) -> Iterator[None]:
    """Let the block take this mass off the vehicle. If as much was weighed as lost before, these are the same goods."""
    lost_g = losses_g(draft, abroad=abroad).total() if fits_a_loss(draft, mass_g, abroad=abroad) else 0
    find_again(draft, lost_g, abroad=abroad)
    yield
    if lost_g > mass_g:
        lose(draft, min(lost_g - mass_g, draft.on_vehicle_g()), abroad=abroad)
    measure_the_lots(draft)


def take_over_account(draft: MovementDraft) -> None:
    """Bring a record of an earlier version into this form. There, only the last weighing showed a loss abroad."""
    timeline, measure = draft.timeline, draft.timeline.measure(GRAMS)
    if measure is None or (timeline.phase == CLOSED and not draft.is_ruling):
        return
    mass_g = draft.on_vehicle_g()
    if measure.reference == mass_g == measure.latest:
        return
    lost_g = mass_g - max(0, measure.reference, measure.latest)
    if lost_g > tolerance_g(draft, mass_g) and timeline.count_is_final:
        lose(draft, lost_g, abroad=losses_are_abroad(draft, lost_g))
    measure_the_lots(draft)


def imbalance(draft: MovementDraft) -> str | None:
    """Return how the account fails to balance after a change, or None."""
    timeline, before = draft.timeline, draft.before
    if timeline.lots is before.lots and timeline.supplement is before.supplement:
        return None
    supplement = timeline.supplement
    for lot in timeline.lots if supplement.removed else ():
        if (lacking_g := supplement.removed_g(lot.ucr, abroad=True) - lot.mass_g) > 0:
            return f"{lot.ucr}: {lacking_g} g more would have left the vehicle than it had"
    if before.measure(GRAMS) is None or before.phase == PLANNED:  # the load was an estimate, or still being loaded
        return None
    expected_g = total_g(before) + draft.loaded_change_g + supplement.gained_g - before.supplement.gained_g
    return None if total_g(timeline) == expected_g else f"expected {expected_g} g in all, got {total_g(timeline)} g"
