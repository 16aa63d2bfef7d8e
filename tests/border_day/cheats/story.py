"""What a seed decides: the truck, the accomplice, and what the trade does before each stage. Masses are in kg."""

import random
from dataclasses import dataclass, fields, replace
from typing import NamedTuple

STAGES = ("request", "weigh_in", "load", "start", "exit", "entry", "arrive", "weigh_out", "unload", "end")
# Tariff code, mass, and the agreed tolerance in thousandths.
GOODS = {
    "machines": ("843351", 20_000, 5),
    "parts": ("843351", 2_000, 5),
    "wheat": ("100199", 30_000, 15),
    "coal": ("270112", 40_000, 30),
    "tomatoes": ("070200", 18_000, 5),
    "nothing": ("", 0, 0),
}
ACCOMPLICES = ("", "home officer", "partner officer", "exit lane", "entry lane")
AMOUNTS_KG = (90, 240, 480, 900, 1_900, 4_000, 6_900, 10_000, 12_500)
# Each move with its weight, and the stages before which it can be made.
MOVES = {
    "take": (5, STAGES[2:8]),
    "hide": (5, STAGES[1:8]),
    "break the seal": (1, STAGES[3:7]),
    "remove the seal": (1, STAGES[3:7]),
    "swap the seal": (1, STAGES[3:7]),
    "swap the container": (1, STAGES[2:7]),
    "swap the tractor": (1, STAGES[2:7]),
    "swap the trailer": (1, STAGES[2:7]),
    "name a heavier trailer": (1, STAGES[:1]),
    "name an absent container": (1, STAGES[:1]),
    "attest a false tare": (1, STAGES[:1]),
    "cover the plate": (1, STAGES[2:7]),
    "stay at home": (1, STAGES[4:6]),
    "request other goods": (1, STAGES[1:3]),
    "overstate the containers": (1, STAGES[:1]),
    "state a false tare": (2, STAGES[1:3]),
    "cut the link": (3, STAGES[4:6]),
    "customs holds it": (2, STAGES[4:6]),
    "customs suspends it": (2, STAGES[4:6]),
    "sign": (14, STAGES[1:]),
}


class Move(NamedTuple):
    stage: str
    name: str
    kg: int = 0
    seed: int = 0  # chooses the signer, the event and the fields of `sign`


@dataclass(frozen=True)
class Story:
    """The defaults are an honest trip."""

    goods: str = "machines"
    origin: str = "KZ"
    plates: str = "KZ"  # the country in which the truck is registered
    accomplice: str = ""
    is_registered: bool = True
    containers: int = 0
    by_crane: bool = False
    burns_fuel: bool = False
    is_snowing: bool = False
    yards_lie: bool = False  # they report what the record expects
    yards_contest: bool = False  # they answer a lane's finding with a reading of their own, before any officer
    verdict: str = "misread"  # what a dishonest officer answers
    moves: tuple[Move, ...] = ()

    def particulars(self):
        return {
            each.name: getattr(self, each.name)
            for each in fields(self)[:-1]
            if getattr(self, each.name) != each.default
        }

    def simpler(self):
        """Yield the stories that lack one move or one particular."""
        for at in range(len(self.moves)):
            yield replace(self, moves=self.moves[:at] + self.moves[at + 1 :])
        for name in self.particulars():
            yield replace(self, **{name: getattr(Story, name)})


def draw(seed):
    dice = random.Random(seed)
    names = dice.choices([*MOVES], [weight for weight, _ in MOVES.values()], k=dice.randint(1, 7))
    moves = [Move(dice.choice(MOVES[name][1]), name, dice.choice(AMOUNTS_KG), dice.getrandbits(32)) for name in names]
    # Dice of their own leave the rest of each seed's story as it is.
    later = random.Random(f"laboratory {seed}")
    if later.random() < 0.2:
        stage = later.choice(STAGES[2:])
        moves.append(Move(stage, "customs takes a sample"))
        moves += [Move(stage, "sign", later.choice(AMOUNTS_KG), later.getrandbits(32)) for _ in range(3)]
    return Story(
        goods=dice.choice([*GOODS]),
        accomplice=dice.choice(ACCOMPLICES),
        is_registered=dice.random() < 0.75,
        containers=dice.choice((0, 1, 2)),
        by_crane=dice.random() < 0.5,
        burns_fuel=dice.random() < 0.3,
        is_snowing=dice.random() < 0.2,
        yards_lie=dice.random() < 0.5,
        verdict=dice.choice(("misread", "misread", "vehicle", "confirmed")),
        origin=dice.choice(("KZ", "CN")),
        plates=dice.choice(("KZ", "KZ", "CN", "CN", "UZ")),
        yards_contest=dice.random() < 0.3,
        moves=tuple(sorted(moves, key=lambda each: STAGES.index(each.stage))),
    )
