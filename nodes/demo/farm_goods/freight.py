"""The participants, goods and trucks of the scenario."""

from typing import Final, NamedTuple

from comity._contracts.official_documents.ids import document_id

KZ: Final = "kz-kgd"
CN: Final = "cn-gacc"
KZ_OFFICER: Final = f"{KZ}/officer"
CN_OFFICER: Final = f"{CN}/officer"

KZ_PLANTS: Final = "kz/agency/plant-health"
KZ_VETS: Final = "kz/agency/veterinary"
KZ_ROADS: Final = "kz/agency/transport"
KZ_CHAMBER: Final = "kz/agency/chamber-of-trade"
CN_QUARANTINE: Final = "cn/agency/quarantine"

GRAIN_TRADER: Final = "kz/astyk-agro"
MEAT_TRADER: Final = "kz/dala-meat"
FRUIT_TRADER: Final = "cn/tacheng-fruit"
TOOL_TRADER: Final = "cn/junggar-tools"
IMPORTERS_BROKER: Final = "cn/tacheng-broker"
DECLARANTS: Final = (GRAIN_TRADER, MEAT_TRADER, FRUIT_TRADER, TOOL_TRADER, IMPORTERS_BROKER)

FIRST_CARRIER: Final = "kz/zhetysu-trans"
SECOND_CARRIER: Final = "kz/tarbagatai-cargo"
CHINESE_CARRIER: Final = "cn/tacheng-logistics"
CARRIERS: Final = (FIRST_CARRIER, SECOND_CARRIER, CHINESE_CARRIER)

WHEAT: Final = "KZ-FARM-WHEAT-1"
MORE_WHEAT: Final = "KZ-FARM-WHEAT-2"
BEEF: Final = "KZ-FARM-BEEF-1"
APPLES: Final = "CN-FARM-APPLES-1"
SPADES: Final = "CN-FARM-SPADES-1"
MARKET_GOODS: Final = "CN-MARKET-1"
TOMATOES: Final = "CN-FARM-TOMATOES-1"
TYRES: Final = "CN-TYRES-1"
TROUSERS: Final = "CN-TROUSERS-1"

TONNE_G: Final = 1_000_000
TARE_G: Final = 15 * TONNE_G
WHEAT_LOAD_G: Final = 25 * TONNE_G
BEEF_G: Final = 20 * TONNE_G
APPLES_G: Final = 12 * TONNE_G
SPADES_G: Final = 6 * TONNE_G


class DocumentNumber(NamedTuple):
    kind: str
    country: str
    number: str

    @property
    def id(self) -> str:
        return document_id(self.kind, self.country, self.number)


WHEAT_HEALTH: Final = DocumentNumber("phytosanitary", "KZ", "0702/4711")
WHEAT_ORIGIN: Final = DocumentNumber("origin", "KZ", "CO-2026-0815")
WHEAT_PERMIT: Final = DocumentNumber("quota", "CN", "AA-2026-0031")
ELEVATOR: Final = DocumentNumber("producer", "CN", "ELEV-0107")
BEEF_HEALTH: Final = DocumentNumber("veterinary", "KZ", "VET 18-0042")
MEAT_PLANT: Final = DocumentNumber("producer", "KZ", "KZ.F.01/G1-0457")
APPLES_HEALTH: Final = DocumentNumber("phytosanitary", "CN", "226N94050017")


class Truck(NamedTuple):
    """One trip. `name` is the reference of its request, and its name in the report."""

    name: str
    vehicle: str
    carrier: str
    declarations: tuple[str, ...] = (WHEAT,)
    goods_g: int = WHEAT_LOAD_G
    receiver: str = CHINESE_CARRIER
    departure: str = KZ


WHEAT_TRUCKS: Final = (
    Truck("WHEAT-1", "KZ/701ABC18", FIRST_CARRIER),
    Truck("WHEAT-2", "KZ/702ABC18", FIRST_CARRIER),
    Truck("WHEAT-3", "KZ/703ABC18", FIRST_CARRIER),
    Truck("WHEAT-4", "KZ/814TRB18", SECOND_CARRIER),
    Truck("WHEAT-5", "KZ/815TRB18", SECOND_CARRIER),
)
BEEF_TRUCK: Final = Truck("BEEF", "KZ/706ABC18", FIRST_CARRIER, (BEEF,), BEEF_G)
GROUPAGE_TRUCK: Final = Truck(
    "GROUPAGE", "CN/新G61409", CHINESE_CARRIER, (APPLES, SPADES), APPLES_G + SPADES_G, FIRST_CARRIER, CN
)
TRUCKS: Final = (*WHEAT_TRUCKS, BEEF_TRUCK, GROUPAGE_TRUCK)
LOT_G: Final = len(WHEAT_TRUCKS) * WHEAT_LOAD_G


def _from_china(name: str, plate: str, ucr: str, tonnes: int) -> Truck:
    return Truck(name, f"CN/新G{plate}", CHINESE_CARRIER, (ucr,), tonnes * TONNE_G, FIRST_CARRIER, CN)


MARKET_TRUCK: Final = _from_china("MARKET", "70211", MARKET_GOODS, 14)
TOMATO_TRUCKS: Final = (
    _from_china("TOMATOES-1", "38852", TOMATOES, 18),
    _from_china("TOMATOES-2", "45906", TOMATOES, 18),
)
TYRE_TRUCK: Final = _from_china("TYRES", "92374", TYRES, 18)
ONWARD_TRUCK: Final = _from_china("TROUSERS", "16530", TROUSERS, 9)
CHINESE_TRUCKS: Final = (MARKET_TRUCK, *TOMATO_TRUCKS, TYRE_TRUCK, ONWARD_TRUCK)


YARD_PLACES: Final = {KZ: "KZ/ELEVATOR-1@46671000,82732000", CN: "CN/MILL-1@46698000,82818000"}


def partner_of(side: str) -> str:
    return CN if side == KZ else KZ


def yard_of(side: str) -> str:
    """Return the terminal that loads and unloads on this side."""
    return f"{side}/yard"


def lane_of(side: str) -> str:
    """Return customs' own terminal at the border."""
    return f"{side}/lane"
