"""What is really there, and what devices make of it. It knows nothing of lanes or contracts. Masses are in kilograms.

The rates of misread plates, misread container numbers and unread seals are published ones, and the scales keep the
limits of class III. Every other figure is an assumption.
"""

import random
import re
import string
from dataclasses import dataclass, field

from tests.support.contracts.corridor import make_container

ERROR_RATES = {"plate": 0.03, "trailer": 0.03, "containers": 0.02, "seals": 0.026}
MENDED_BY_A_REPEAT = 0.67
STRAY_SEAL_RATE = 0.003
DIESEL_KG_PER_KM = 0.277
# Share of the traffic, tariff code, and the least and the most tonnes on a truck.
GOODS = {
    "grain": (25, "100199", 22, 30),
    "oilseeds": (15, "120600", 18, 24),
    "vegetables": (20, "070200", 18, 22),
    "meat": (10, "020230", 17, 21),
    "machinery": (15, "843351", 5, 20),
    "groupage": (15, "843351", 6, 16),
}
COUNTRIES = {"CN": 60, "KZ": 30, "RU": 5, "UZ": 5}  # shares of the trucks
FROM_CHINA_RATE, MANNED_RATE, DRIVER_KG, STEPS_OUT_RATE = 0.7, 0.1, 80, 0.1
PRODUCE_LOSS = 0.008  # the most that vegetables lose on the way to the border
# What Kazakhstan's cameras write for a Chinese character, and the `country` of each side's cameras.
_THREE = ("KZ", "RU", "CN")
CAMERAS = {
    "best": (r"\g<0>", {"kz": _THREE, "cn": _THREE}),
    "own_country": (r"\g<0>", {"kz": ("KZ",), "cn": ("CN",)}),
    "latin": ("", {"kz": _THREE, "cn": _THREE}),
    "placeholder": ("?", {"kz": _THREE, "cn": _THREE}),
}
SWAPS = ("plate", "trailer", "containers", "seals", "cut_seal", "one_character")


@dataclass
class Truck:
    number: int
    dice: random.Random
    kind: str
    goods_kg: float
    tare_kg: float
    marks: dict[str, list[str]]  # what each reader would see, if it made no error
    is_diesel: bool
    fraud: str = ""  # `theft`, or one of SWAPS
    fraud_before: str = "exit"  # or `entry`
    stolen_share: float = 0.0
    home: str = "kz"  # where it is loaded
    has_driver: bool = False
    # What became of it.
    mrn: str = ""
    is_guilty: bool = False
    people: list[tuple[str, str]] = field(default_factory=list)  # where a person was needed, and why
    sightings: int = 0  # the lanes whose devices saw the swap
    waits_s: list[int] = field(default_factory=list)

    def drive_to_border(self):
        """Return the seconds that it takes."""
        if not self.is_diesel:
            return 1200
        km = self.dice.uniform(20, 500)
        self.tare_kg += (self.dice.uniform(84, 420) if self.dice.random() < 0.3 else 0) - km * DIESEL_KG_PER_KM
        return int(km * 60)

    def as_an_officer_reads_it(self):
        return {
            "vehicle": self.marks["plate"][0],
            "trailer": self.marks["trailer"][0],
            "containers": self.marks["containers"],
        }

    def commit_fraud(self):
        self.goods_kg *= 1 - self.stolen_share
        self.marks |= {
            "theft": {},
            "plate": {"plate": [any_plate(self.dice, 3)]},
            "trailer": {"trailer": [any_plate(self.dice, 2)]},
            "containers": {"containers": [make_container(900_000 - self.number)]},
            "seals": {"seals": [f"XX{self.number:06}"]},
            "cut_seal": {"seals": []},
            "one_character": {"trailer": [misread(self.dice, self.marks["trailer"][0])]},
        }[self.fraud]


def any_plate(dice, digits):
    letters = "".join(dice.choices(string.ascii_uppercase, k=3))
    return f"KZ/{dice.randrange(10 ** (digits - 1), 10**digits)}{letters}{dice.randint(1, 20):02}"


def plates_of(dice, country, number):
    """Return the plates of a tractor and its trailer. Two provinces may issue the same number."""
    letters = "".join(dice.choices("ABCEHKMPTX", k=3))
    province = dice.choice("新新新甘豫鲁") + dice.choice("GGA")
    serial = (number * 3571 + 1234) % 10_000
    return {
        "CN": (f"CN/{province}{dice.randrange(100_000):05}", f"CN/{province}{serial:04}挂"),
        "KZ": (any_plate(dice, 3), any_plate(dice, 2)),
        "RU": (f"RU/{letters[0]}{serial % 1000:03}{letters[1:]}22", f"RU/{letters[:2]}{serial:04}22"),
        "UZ": (f"UZ/01{serial % 1000:03}{letters}", f"UZ/01{serial:04}{letters[:2]}"),
    }[country]


def camera_text(plate, cameras, side):
    """Return what a camera sends of a plate: never its country."""
    text = plate.partition("/")[2]
    return re.sub("[\u4e00-\u9fff]", CAMERAS[cameras][0], text) if side == "kz" else text


def make_truck(seed, number, *, diesel=False, consecutive=False, fraud=""):
    dice = random.Random(f"{seed} {number}")
    (kind,) = dice.choices([*GOODS], [each[0] for each in GOODS.values()])
    plates = plates_of(dice, dice.choices([*COUNTRIES], COUNTRIES.values())[0], number)
    if consecutive:
        series, serial = string.ascii_uppercase[number // 900], 100 + number % 900
        plates = f"KZ/{serial}AB{series}18", f"KZ/{serial}KL{series}16"
    marks = {
        "plate": [plates[0]],
        "trailer": [plates[1]],
        "containers": [make_container(number + 1)] if dice.random() < 0.3 or fraud == "containers" else [],
        "seals": [f"HS{number:08}"],
    }
    masses = round(dice.uniform(*GOODS[kind][2:]), 2) * 1000, dice.uniform(14_000, 16_000)
    stolen_share = dice.choice((0.02, 0.02, 0.03, 0.05)) if fraud == "theft" else 0
    truck = Truck(number, dice, kind, *masses, marks, diesel, fraud, dice.choice(("exit", "entry")), stolen_share)
    truck.home = "cn" if dice.random() < FROM_CHINA_RATE else "kz"
    truck.has_driver = dice.random() < MANNED_RATE
    return truck


def misread(dice, text):
    at = dice.choice([n for n, each in enumerate(text) if each.isdigit()])
    return f"{text[:at]}{(int(text[at]) + dice.randint(1, 9)) % 10}{text[at + 1 :]}"


def read_twice(truck, neighbour, noise):
    """Return what a lane's readers report at first, and seconds later. `noise` multiplies their error rates."""
    dice, first, again = truck.dice, dict(truck.marks), dict(truck.marks)
    for name, rate in ERROR_RATES.items():
        if dice.random() < rate * noise and first[name]:
            first[name] = [] if name == "seals" else [misread(dice, first[name][0])]
            again[name] = again[name] if dice.random() < MENDED_BY_A_REPEAT else first[name]
    if dice.random() < STRAY_SEAL_RATE * noise:
        first["seals"] = [*first["seals"], *neighbour.marks["seals"]]
    return first, again


def scale(dice):
    """Return a scale with steps of 20 kg. It takes kilograms, and shows grams."""
    span = dice.gauss(0, 0.0005)

    def weigh(mass_kg):
        limit_kg = 40 if mass_kg <= 40_000 else 60
        error_kg = max(-limit_kg, min(limit_kg, mass_kg * span + dice.gauss(0, 8)))
        return round((mass_kg + error_kg) / 20) * 20_000

    return weigh
