"""The participants of each country, and the trucks of the fleet."""

from typing import NamedTuple

from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, FAR, GATE, KZ, KZ_SYSTEM, MILL, SILK, STEPPE


class Side(NamedTuple):
    authority: str
    officer: str
    system: str
    lane: str
    yard: str
    carrier: str
    declarant: str

    def national_number(self, serial, *, is_export):
        return c.make_kz_number(serial) if self.authority == "kz-kgd" else f"94302026{0 if is_export else 1}{serial:09}"


class Plates(NamedTuple):
    tractor: str
    trailer: str
    other_tractor: str
    heavy_trailer: str


SIDES = {
    "KZ": Side("kz-kgd", KZ, KZ_SYSTEM, GATE, "kz/yard", STEPPE, AGRO),
    "CN": Side("cn-gacc", CN, CN_SYSTEM, FAR, "cn/yard", SILK, MILL),
}
FLEET = {
    "KZ": Plates("KZ/778ABC18", "KZ/12KLM16", "KZ/555XYZ02", "KZ/90LOW07"),
    "CN": Plates("CN/新G12345", "CN/新G6789挂", "CN/甘A55502", "CN/新A9007挂"),
    "UZ": Plates("UZ/01A778BC", "UZ/011234AA", "UZ/30X555YZ", "UZ/309007BB"),
}
