"""The ordinary histories that the search varies. The contracts accept every step of each."""

from typing import NamedTuple

from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_REGISTRAR,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    STEPPE,
    T1,
    T,
)


class Step(NamedTuple):
    """A statement to send, dated `age_s` before its block."""

    kind: str
    signer: str
    subject: str
    payload: dict
    age_s: int = 0


# These values are filled in when a step is sent.
NOW_MS = "<now>"
PREVIOUS_ID = "<the id of the previous statement>"
# A second signer repeats the payload that the first has sent, with its variations.
PREVIOUS_PAYLOAD = {"<the payload of the previous statement>": True}

UCR, SECOND_UCR = c.make_ucr(1), c.make_ucr(2)
MRN = c.make_mrn(1)
PLATE = "KZ/123ABC02"
PLANTS = "kz/agency/plants"
SECOND_OFFICER = "kz-kgd/officer-2"
FIRM = "kz/firm"
REQUEST = "REQUEST-1"
SNOW = "SNOW-1"
CERTIFICATE = "phytosanitary/KZ/1"
IMPORT = c.make_cn_number(77)

REASON = {"reason": "because"}
FIX = {"at_ms": NOW_MS, "latitude_udeg": 46_660_000, "longitude_udeg": 82_750_000}
PRICE = {"amount": 900_000, "currency": "USD"}
QUANTITIES = [{"amount": "30000", "unit": "KGM"}]
ITEM_BY_QUANTITY = {"hs": "100199", "description": "wheat", "quantities": QUANTITIES}
ITEM = {**ITEM_BY_QUANTITY, "mass_g": 30 * T, "value": PRICE}
IMPORT_FIGURES = {"goods": [{"hs": "1001990000", "quantities": QUANTITIES, "value": PRICE}], "value": PRICE}
CITATIONS = [{"kind": "01207", "number": "1", "certificate": "phytosanitary"}]
READING = {"seals": [{"id": c.SEAL, "state": "intact"}], "mass_g": 45 * T}
RULING = {"result": "delivered", "happened_ms": NOW_MS, **REASON}


def without(fields, *names):
    return {name: value for name, value in fields.items() if name not in names}


def enrolment(name, role, **more):
    return Step("registry.enrol", KZ_REGISTRAR, name, {"key": c.key_of(name).cose_key, "roles": [role], **more})


def governed(proposal, change):
    """Return a joint decision, and enough further blocks for it to take effect."""
    descriptions = ({"description": f"Agro {proposal} {number}", **REASON} for number in range(3))
    return [
        Step("governance.propose", KZ_REGISTRAR, proposal, {"title": "a change", "changes": [change]}),
        Step("governance.approve", CN_REGISTRAR, proposal, {"proposal": PREVIOUS_ID}),
        *(Step("registry.describe", KZ_REGISTRAR, AGRO, each) for each in descriptions),
    ]


def content(**changes):
    return c.content(**{"gross_mass_g": 30 * T, "goods": [ITEM], "containers": [], "value": PRICE, **changes})


def recognised(lodged, ucr=UCR, number=1):
    """Return the steps of a declaration with this content, up to its recognition."""
    return [
        Step("declaration.lodge", AGRO, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": lodged}),
        Step("declaration.register", KZ_SYSTEM, ucr, {}),
        Step("declaration.accept", KZ_SYSTEM, ucr, {"number": c.make_kz_number(number)}),
        Step("declaration.release", KZ_SYSTEM, ucr, {}),
        Step("declaration.recognise", CN_SYSTEM, ucr, c.decision()),
    ]


def escort(event, signer, **payload):
    return Step(f"escort.{event}", signer, MRN, payload)


def plan(*ucrs, **changes):
    return c.plan(**{"declarations": list(ucrs), "containers": [], "vehicle": PLATE, **changes})


def departure(*ucrs, **load):
    return [
        escort("plan", KZ_SYSTEM, **plan(*ucrs)),
        escort("load", GATE, containers=[], mass_g=45 * T, tare_g=15 * T, **load),
        escort("seal", GATE, seals=[{"id": c.SEAL, "class": "H"}], photo_sha256=c.PHOTO),
        escort("start", KZ_SYSTEM),
    ]


def at_the_gate(event, signer, **payload):
    return escort(event, signer, **payload, passage={"step": event, "ticket": NOW_MS})


def handover(reading=READING):
    return [
        escort("reach_border", T1, fix=FIX),
        at_the_gate("reach_border", GATE),
        at_the_gate("offer", GATE, **reading, photo_sha256=c.PHOTO),
        at_the_gate("accept", FAR, **reading),
    ]


def arrival():
    return [
        escort("arrive", FAR),
        escort("read", FAR, **READING, tare_g=15 * T),
        escort("unload", CN, **READING, as_declared=True),
    ]


def certified(*, is_required):
    """Return the steps up to the recognition of a plant certificate for 75 t."""
    requirement = {"kind": "phytosanitary", "exporting": "kz-kgd", "importing": "cn-gacc", "to": "10"}
    certificate = {"number": "1", "partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": 75 * T}
    return [
        enrolment(PLANTS, "agency", document_kinds=["phytosanitary"]),
        *(governed("kz-kgd/1", {"document_requirement": requirement}) if is_required else ()),
        Step("document.issue", PLANTS, CERTIFICATE, certificate),
        Step("document.recognise", CN_SYSTEM, CERTIFICATE, {}),
    ]


def imported_lot():
    request = {"departure": "kz-kgd", "vehicle": PLATE, "declarations": [UCR], "truck": T1}
    scan = {"number": "2", "partner": "cn-gacc", "mrn": MRN, "inspection": {"method": "scan", "result": "conforms"}}
    return [
        *certified(is_required=True),
        *recognised(content(documents=CITATIONS)),
        Step("trip.request", STEPPE, REQUEST, request),
        *departure(UCR),
        escort("position", T1, fix=FIX),
        escort("position", T1, fix=FIX),
        Step("document.issue", KZ_SYSTEM, "inspection/KZ/2", scan),
        *handover(),
        Step("declaration.declare_import", CN_SYSTEM, UCR, {"number": IMPORT, "figures": IMPORT_FIGURES}),
        *arrival(),
        Step("declaration.release_import", CN_SYSTEM, UCR, {"number": IMPORT}),
        Step("declaration.clear", KZ, UCR, {}),
    ]


def amended_after_the_crossing():
    amended = content(documents=CITATIONS, goods=[ITEM_BY_QUANTITY])
    return [
        *certified(is_required=True),
        *recognised(content(documents=CITATIONS)),
        *departure(UCR),
        *handover(),
        Step("declaration.request_amendment", AGRO, UCR, {"content": amended, **REASON}),
        Step("declaration.accept_amendment", KZ_SYSTEM, UCR, {}),
        Step("declaration.recognise", CN_SYSTEM, UCR, c.decision(2)),
        *arrival(),
    ]


def certificate_that_is_not_required():
    return [
        *certified(is_required=False),
        *recognised(content(documents=CITATIONS, goods=[ITEM_BY_QUANTITY])),
        *departure(UCR),
        *handover(),
        *arrival(),
    ]


def groupage_with_an_incident():
    shares = [{"ucr": UCR, "mass_g": 20 * T}, {"ucr": SECOND_UCR, "mass_g": 10 * T}]
    return [
        *recognised(content()),
        *recognised(content(), SECOND_UCR, 2),
        *departure(UCR, SECOND_UCR, shares=shares),
        escort("incident", T1, code="accident"),
        escort("resume", KZ),
        escort("amend", KZ, trailer="KZ/77AAA02", **REASON),
        escort("control", KZ, control="scan", result="satisfactory"),
        escort("note", KZ, kind="laboratory", note="a sample was taken"),
        *handover(),
        escort("arrive", FAR),
        escort("unload", CN, **READING, as_declared=False, findings=["short"]),
        escort("recover", CN, **REASON),
        Step("declaration.declare_import", CN_SYSTEM, SECOND_UCR, {"number": IMPORT}),
        Step("declaration.amend_import", CN_SYSTEM, SECOND_UCR, {"number": IMPORT, "figures": IMPORT_FIGURES}),
        Step("declaration.cancel_import", CN_SYSTEM, SECOND_UCR, {"number": IMPORT, **REASON}),
        Step("declaration.assign_import", CN_SYSTEM, SECOND_UCR, {"number": IMPORT, "movements": [MRN]}),
    ]


def empty_truck_in_snow():
    planned = without(plan(empty=True, partner="cn-gacc", tare_g=15 * T), "receiver", "limit_to_destination_s")
    return [
        enrolment(SECOND_OFFICER, "customs.officer"),
        Step("equipment.register", KZ, PLATE, {"tare_g": 15 * T}),
        Step("equipment.attest", SECOND_OFFICER, PLATE, {"tare_g": 15 * T}),
        Step("weather.declare", KZ, SNOW, {"condition": "snow", "allowance_g": 100_000, "hours": 3}),
        Step("weather.confirm", SECOND_OFFICER, SNOW, {}),
        escort("plan", KZ_SYSTEM, **planned),
        escort("start", KZ_SYSTEM),
        escort("position", T1, batch={"sha256": c.PHOTO, "fixes": 9, "from_ms": NOW_MS, "until_ms": NOW_MS}),
        *handover({"seals": [], "mass_g": 15 * T}),
    ]


def goods_list_on_paper():
    goods_list = {"sha256": c.PHOTO, "items": 2, "mass_g": 30 * T, "hs": ["100199"]}
    return [
        *recognised(without(content(goods_list=goods_list), "goods", "value")),
        escort("plan", KZ, **plan(UCR, on_paper=True)),
        escort("rule", KZ, **RULING),
        escort("rule", CN, **PREVIOUS_PAYLOAD),
    ]


def sent_back():
    return [
        *recognised(content()),
        *departure(UCR),
        *handover(),
        escort("send_back", CN, **REASON),
        escort("seen", GATE, here=True),
        escort("take_back", GATE, **READING),
    ]


def registry_and_governance():
    kind = {"name": "halal", "title": "Halal", "applies_to": "goods", "unit": "none", "issued_by": "agency"}
    basis = {"agreement": "Smart Customs pilot", "article": "4", "to": "2025-07-01"}
    return [
        Step("registry.rotate", KZ_REGISTRAR, T1, {"key": c.key_of("second key").cose_key}),
        Step("registry.assign_post", KZ_REGISTRAR, GATE, {"post": "KZ/BAKHTY@46660000,82750000", **REASON}),
        Step("registry.register", KZ, FIRM, {"roles": ["carrier"], "description": "A firm"}),
        *governed("kz-kgd/1", {"document_kind": {**kind, "from": 0, "valid_days": 30}}),
        *governed("kz-kgd/2", {"legal_basis": basis}),
        *recognised(content()),
        *departure(UCR),
        *handover(),
        *arrival(),
    ]


HISTORIES = {
    history.__name__: history()
    for history in (
        imported_lot,
        amended_after_the_crossing,
        certificate_that_is_not_required,
        groupage_with_an_incident,
        empty_truck_in_snow,
        goods_list_on_paper,
        sent_back,
        registry_and_governance,
    )
}
# With these steps, officers settle whatever a variation has left open.
SETTLEMENT = [
    escort("answer", KZ, findings=[1], verdict="confirmed", reason="seen"),
    escort("rule", KZ, **RULING),
    escort("rule", CN, **PREVIOUS_PAYLOAD),
]
