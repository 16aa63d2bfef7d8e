"""Which steps of a movement count for figures.

A ruling `departing` that is dated after a handover leaves that handover on record, because custody did pass for a time.
But the truck has yet to be admitted, so for figures the ruling annuls the handover and what followed it abroad.

## After a ruling

A [joint ruling](docs/reference/corrections.md#joint-rulings) on a truck that was handed over changes the figures:

- `returned`, dated after the handover: the crossing stays, with the goods that stayed abroad.
- `departing`, dated after the handover: the handover is annulled. The wait for the destination side (`answer`) still
  ends at that handover, but the time at the border (`border`) runs on until the next handover. Until then, the movement
  is a crossing only if goods stayed abroad.
- Either of these, dated before the handover: the handover never happened.
- `handed_over` replaces every earlier handover, with its period of custody and its `answer`.
- `delivered`, after a return: the crossing moves to the arrival or the delivery, unless the ruling states
  `handed_over_ms`.
"""

from collections.abc import Iterable

from comity._contracts.escort.timeline import DEPARTING, Ruling, Step, Timeline
from comity._contracts.event_traits import events_with

RULED_DEPARTING, HANDOVER_ANNULLED = "ruled_departing", "handover_annulled"
ARRIVALS = (*events_with("arrival").values(), "partly_unloaded")


def departing_rulings(timeline: Timeline) -> list[Ruling]:
    return [each for each in timeline.rulings if each.result == DEPARTING]


def counted_steps(timeline: Timeline, count: int | None = None, time_ms: int | None = None) -> list[Step]:
    """Return those of the first `count` steps that are not void, now or as of a block time.

    A ruling `departing` appears as `RULED_DEPARTING`, and a handover that it has annulled as `HANDOVER_ANNULLED`.
    """
    departing = {each.statement for ruling in departing_rulings(timeline) for each in ruling.signatures}
    steps: list[Step] = []
    for step in timeline.steps[:count]:
        if step.void and (time_ms is None or step.void <= time_ms):
            continue
        if step.what == "ruled" and step.statement in departing:
            steps = _annulled(steps)
            # Whatever its date, it also ends an offer that was made since.
            offers_ms = [each.happened_ms for each in steps if each.what == "offered"]
            steps.append(step._replace(what=RULED_DEPARTING, happened_ms=max([step.happened_ms, *offers_ms])))
        else:
            steps.append(step)
    return steps


def _annulled(steps: Iterable[Step]) -> list[Step]:
    at_home = (step for step in steps if step.what not in ARRIVALS)
    return [step._replace(what=HANDOVER_ANNULLED) if step.what == "handed_over" else step for step in at_home]
