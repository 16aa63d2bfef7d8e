"""What happens around one alarm: where its truck is in its trip, how the officer closes it, and what follows."""

import random
from dataclasses import dataclass, fields, replace


@dataclass(frozen=True)
class AlarmStory:
    seed: int
    side: str = "kz"
    stage: str = "due"  # of the trip with the load: `due` at the lanes, `sealed` and not started, or `unplanned`
    has_container: bool = False
    has_earlier_trip: bool = False  # it has crossed on paper, and the record shows that only later
    portal_reads: str = "plate"  # or `sister`, `garbled` or `nothing`
    drives_in: bool = False  # the truck enters the lane while the alarm is open
    is_replaced: bool = False  # the lane's machine, while the alarm is open
    is_cut_off: bool = False  # the lane has no gateway until the alarm is closed
    officer_names: str = "plate"  # or `trailer`, `mrn` or `wrong truck`
    is_harmless: bool = False  # the officer releases the truck with the closure
    is_confirmed: bool = False  # the officer confirms the finding, and does not release the truck
    new_tractor: str = ""  # `at once`, which may be before the lane is back, or `later`
    tries_at_once: bool = False  # the truck goes to the other lane, which may be before the first is back
    then: str = ""  # `restart`, `four days` or `lane off`
    lane: int = 0  # to which the load comes first in the end
    repeats_orders: bool = False  # a load balancer sends each order again, after the lane has fetched it

    def __str__(self):
        unusual = (field.name for field in fields(self) if getattr(self, field.name) != field.default)
        return f"AlarmStory({', '.join(f'{name}={getattr(self, name)!r}' for name in unusual)})"

    def simpler(self):
        for field in fields(self)[1:]:
            if getattr(self, field.name) != field.default:
                yield replace(self, **{field.name: field.default})


def around_an_alarm(seed):
    dice = random.Random(f"{seed} alarm")
    return AlarmStory(
        seed,
        side=dice.choice(("kz", "kz", "cn")),
        stage=dice.choice(("due", "due", "sealed", "sealed", "unplanned")),
        has_container=dice.random() < 0.3,
        has_earlier_trip=dice.random() < 0.25,
        portal_reads=dice.choice(("plate", "sister", "garbled", "nothing")),
        drives_in=dice.random() < 0.5,
        is_replaced=dice.random() < 0.2,
        is_cut_off=dice.random() < 0.5,
        officer_names=dice.choice(("plate", "plate", "trailer", "mrn", "mrn", "wrong truck")),
        is_harmless=dice.random() < 0.2,
        is_confirmed=dice.random() < 0.4,
        new_tractor=dice.choice(("", "", "at once", "later")),
        tries_at_once=dice.random() < 0.3,
        then=dice.choice(("", "restart", "four days", "lane off")),
        lane=dice.randrange(2),
        repeats_orders=dice.random() < 0.3,
    )
