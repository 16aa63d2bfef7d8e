"""What one movement has done with the goods of each declaration."""

from collections import Counter
from collections.abc import Iterable

from comity._contracts.escort import record as states
from comity._contracts.escort.account import CROSSED, account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.order import started_ms
from comity._contracts.escort.timeline import PLANNED, RETURNED
from comity._contracts.queries.figures.steps import ARRIVALS, counted_steps
from comity._contracts.queries.figures.trade import NOTHING_ONWARD, OnwardLoads


def returned_g(record: Movement) -> Counter[str]:
    """Return the grams that came back, by UCR. The account gives the same status to goods that never left."""
    timeline, masses_g = timeline_of(record), Counter[str]()
    if timeline.phase != PLANNED and timeline.milestone != states.REFUSED:
        start_ms = started_ms(record.plan, timeline)
        left_behind = {each.ucr for each in record.extension.parted if each.time_ms < start_ms}
        for entry in account_of(record):
            if entry.status == RETURNED and entry.ucr not in left_behind:
                masses_g[entry.ucr] += entry.mass_g
    return masses_g


def arrived_trucks(movements: Iterable[Movement]) -> Counter[str]:
    """Return, by UCR, how many trucks have arrived with goods that are neither lost nor back at home."""
    trucks = Counter[str]()
    for record in filter(_has_arrived, movements):
        trucks.update({entry.ucr for entry in account_of(record) if entry.status == CROSSED})
    return trucks


def onward_loads(record: Movement) -> dict[str, OnwardLoads]:
    """Return, by UCR, the goods that customs have sent on out of the receiving country. An inland transit has none."""
    if record.onward_country() in (None, record.plan.entry_post[:2]):
        return {}
    masses_g = Counter[str]()
    for entry in account_of(record):
        # The goods of a declaration that was unloaded at an earlier stop have stayed.
        if entry.status == CROSSED and any(entry.ucr == ucr for ucr, _ in record.plan.declarations):
            masses_g[entry.ucr] += entry.mass_g
    return {ucr: OnwardLoads(1, mass_g) for ucr, mass_g in masses_g.items()}


def add_onward_loads(totals: dict[str, OnwardLoads], record: Movement) -> None:
    for ucr, load in onward_loads(record).items():
        before = totals.get(ucr, NOTHING_ONWARD)
        totals[ucr] = OnwardLoads(before.trucks + load.trucks, before.mass_g + load.mass_g)


def _has_arrived(record: Movement) -> bool:
    timeline = timeline_of(record)
    steps = {step.what for step in counted_steps(timeline)}
    if not steps.isdisjoint(ARRIVALS):
        return True
    # Before version 4, a record forgets its arrival with the next step.
    is_ended = timeline.milestone in (states.UNLOADED, states.DISCREPANCY, states.DISCHARGED)
    return is_ended and "aborted" not in steps and record.custody.authority == record.plan.destination
