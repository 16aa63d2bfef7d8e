"""How much of a weighing is snow or slush, under `Rules.allows_for_weather`.

### Snow and slush

In winter, snow on the trucks could cause a finding at every weighing. So two officers can declare an allowance for
their side's scales, for at most 24 hours and up to 300 kg (`weather_limit_g`). The other side is asked to do the same.

While it lasts, a truck that has started can gain that much, and lose it again, without a finding. Extra mass that a
side has excused for a truck stays excused after the allowance ends. The certificate and the audit show it.

If snow lay on the truck at the sealing and then melts, the truck is lighter than its record, and needs an officer.
There is no allowance at a weigh-in, for the net mass at unloading, or at a lane that is offline.
"""

from comity._contracts.escort.additions import ENTRIES_KEPT, WeatherGain
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.vehicle_mass import fuel_change_g, unburnt_fuel_g
from comity._contracts.escort.timeline import GRAMS, JOURNEY, appended
from comity._contracts.weather.record import weather_allowance_g

_ON_THE_ROAD = frozenset(("read", "offer", "accept", "accept_with_differences", "take_back"))


def weather_change_g(draft: MovementDraft, apparent_goods_g: int) -> int:
    """Return, and record, the part of a weighing that the weather explains. It is 0 unless the rest then agrees."""
    measure = draft.timeline.measure(GRAMS)
    if draft.timeline.phase not in JOURNEY or draft.event not in _ON_THE_ROAD or not (measure or draft.extension.empty):
        return 0
    expected_g = measure.latest if measure else 0

    unexplained_g = _unexplained_g(draft, apparent_goods_g, expected_g)
    if agrees(draft, GRAMS, expected_g + unexplained_g, expected_g):
        return 0
    change_g = (
        min(unexplained_g, _allowed_gain_g(draft)) if unexplained_g > 0 else max(unexplained_g, -_meltable_g(draft))
    )
    rest_g = _unexplained_g(draft, apparent_goods_g - change_g, expected_g)
    if not agrees(draft, GRAMS, expected_g + rest_g, expected_g):
        return 0
    gain = WeatherGain(draft.authority, change_g, draft.statement)
    draft.amend_additions(weather_gains=appended(draft.additions.weather_gains, gain, ENTRIES_KEPT))
    return change_g


def _unexplained_g(draft: MovementDraft, apparent_goods_g: int, expected_g: int) -> int:
    return apparent_goods_g - expected_g - (0 if draft.extension.empty else fuel_change_g(draft, apparent_goods_g))


def _allowed_gain_g(draft: MovementDraft) -> int:
    earlier = (each.mass_g for each in draft.additions.weather_gains if each.authority == draft.authority)
    return max([weather_allowance_g(draft.working, draft.authority, draft.happened_ms), *earlier])


def _meltable_g(draft: MovementDraft) -> int:
    """Return how much of what earlier weighings took for fuel may have been snow, which also melts in a queue."""
    if draft.extension.empty or not draft.additions.uses_fuel(draft.extension.manned):
        return 0
    weighings = (each for each in draft.timeline.readings if each.event in _ON_THE_ROAD and each.mass_g)
    allowed_g = max(
        (weather_allowance_g(draft.working, each.authority, each.happened_ms) for each in weighings), default=0
    )
    return min(allowed_g, unburnt_fuel_g(draft))
