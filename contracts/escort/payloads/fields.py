"""The limits, identifiers and nested maps from which the payloads of every `escort` version are made."""

from comity._contracts.declaration.content_schemas import CONTAINER, INVOICE_VALUE, MASS
from comity._contracts.declaration.payloads import PARTICIPANT
from comity._contracts.kernel.identifiers import (
    MAX_LATITUDE_UDEG,
    MAX_LONGITUDE_UDEG,
    parse_country,
    parse_hs,
    parse_place,
    parse_seal,
    parse_ucr,
    parse_vehicle,
)
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, identifier, integer, sha256, text

MAX_DECLARATIONS = 20
MAX_CONTAINERS = 10
MAX_SEALS = 32  # on one movement; before `escort` 11, that includes replaced seals
MAX_ROUTE_PLACES = 50
MAX_FINDINGS = 20
MAX_CORRIDOR_M = 100_000
MAX_LEG_LIMIT_S = 30 * 86_400
MAX_SPEED_MM_S = 100_000
MAX_BATCH_FIXES = 100_000
MAX_TIME_MS = 253_402_300_799_999
MAX_TARE_G = 100_000_000  # 100 t, far more than any empty truck
PRIORITIES = ("live_animals", "perishable", "aid")

UCR = identifier(parse_ucr, "UCR")
SEAL = identifier(parse_seal, "seal")
PLACE = identifier(parse_place, "place")
VEHICLE = identifier(parse_vehicle, "vehicle")
TIME = integer(0, MAX_TIME_MS)

FIX = Schema(
    (
        Field("at_ms", TIME, meaning="the device's clock"),
        Field("latitude_udeg", integer(-MAX_LATITUDE_UDEG, MAX_LATITUDE_UDEG)),
        Field("longitude_udeg", integer(-MAX_LONGITUDE_UDEG, MAX_LONGITUDE_UDEG)),
        Field("speed_mm_s", integer(0, MAX_SPEED_MM_S), False),
    )
)
BATCH = Schema(
    (
        Field("sha256", sha256(), meaning="hash of the telemetry, which is stored off the ledger"),
        Field("fixes", integer(1, MAX_BATCH_FIXES)),
        Field("from_ms", TIME),
        Field("until_ms", TIME),
    )
)
NEW_SEAL = Schema(
    (
        Field("id", SEAL),
        Field("class", choice("I", "S", "H"), meaning="ISO 17712: indicative, security, high security"),
        Field("container", CONTAINER, False, "the sealed container; omit for the vehicle's own load compartment"),
        Field("device", PARTICIPANT, False, "participant id of an electronic seal"),
    )
)
READING = Schema((Field("id", SEAL), Field("state", choice("intact", "broken", "missing"))))
GUARANTEE = Schema(
    (
        Field("reference", text(35), meaning="the guarantor's reference number"),
        *INVOICE_VALUE.fields,
    )
)
ONWARD = Schema(
    (
        Field("country", identifier(parse_country, "country"), meaning="the country to which it continues"),
        Field("number", text(35), meaning="number of the onward transit declaration"),
    )
)
FOUND = Schema(
    (
        Field("ucr", UCR),
        Field("hs", identifier(parse_hs, "HS code"), False),
        Field("mass_g", MASS, False, "the difference in mass"),
        Field(
            "missing",
            boolean(),
            False,
            "true: all goods of this declaration are missing, so they do not count as exited",
        ),
    )
)
