"""JSON Schemas and movement scenarios for the EPCIS document tests."""

from typing import Any

import jsonschema

from tests.support.contracts import corridor as c
from tests.support.contracts import stages
from tests.support.formats.epcis_schema import DOCUMENT
from tests.support.plugins.policy import REFERENCE_DATA

SCHEMA = REFERENCE_DATA / "epcis/EPCIS-JSON-Schema.json"
OUR_SCHEMA = jsonschema.Draft202012Validator(DOCUMENT)
Steps = list[tuple[str, str, dict[str, Any]]]
HAPPY = [(f"escort.{event}", iss, payload) for _, event, iss, payload in c.ESCORT_STEPS]


def happy(last: str) -> Steps:
    """The happy path up to the last event of that name."""
    at = max(number for number, (kind, _, _) in enumerate(HAPPY) if kind == f"escort.{last}")
    return HAPPY[: at + 1]


def steps(*more: tuple[str, str, dict[str, Any]]) -> Steps:
    return [(f"escort.{event}", iss, payload) for event, iss, payload in more]


REASON = {"reason": "because"}
NOTHING: dict[str, Any] = {"seals": []}
KZ, CN = "kz-kgd/officer", "cn-gacc/officer"
OFFERED = happy("offer")
TALES: dict[str, Steps] = {
    "as planned": HAPPY,
    "given up": happy("seal") + steps(("refuse_start", KZ, REASON)),
    "disputed and handed over": OFFERED
    + steps(
        ("accept_with_differences", "cn/terminal/baketu", {"seals": c.readings(), "mass_g": stages.HEAVY}),
        ("resolve", KZ, {"decision": "returned", **REASON}),
        ("resolve", CN, {"decision": "handed_over", **REASON}),
        ("resolve", KZ, {"decision": "handed_over", **REASON}),
        ("position", "kz/truck/t-001", {"fix": c.FIX}),
    ),
    "refused, turned back and discharged": OFFERED
    + steps(
        ("refuse_handover", "cn/terminal/baketu", REASON),
        ("turn_back", KZ, REASON),
        ("discharge", KZ, REASON),
    ),
    "goods transferred on the way": happy("start")
    + steps(
        ("incident", "kz/truck/t-001", {"code": "goods_transferred", "vehicle": "KZ/123ABC02", "fix": c.FIX}),
        (
            "resume",
            KZ,
            {
                "seals": [{"id": "HS00000077", "class": "H", "container": c.BOX}],
                "vehicle": "KZ/123ABC02",
                "truck": "kz/truck/t-002",
                "mass_g": c.MASS,
                "containers": [c.BOX],
            },
        ),
        ("position", "kz/truck/t-002", {"fix": c.FIX}),
    ),
    "an accident, and on with the vehicle of the report": happy("start")
    + steps(
        ("incident", "kz/truck/t-001", {"code": "accident", "vehicle": "KZ/123ABC02"}),
        ("resume", KZ, {"seals": [{"id": "HS00000078", "class": "H"}]}),
        ("position", "kz/truck/t-001", {"fix": c.FIX}),
    ),
    "an accident, and on with the same vehicle by the word of the officer": happy("start")
    + steps(
        ("incident", "kz/truck/t-001", {"code": "accident", "vehicle": "KZ/123ABC02"}),
        ("resume", KZ, {"vehicle": c.plan()["vehicle"]}),
    ),
    "found broken, sealed anew and handed over": OFFERED
    + steps(
        (
            "accept_with_differences",
            "cn/terminal/baketu",
            {"seals": [{**c.readings()[0], "state": "broken"}, *c.readings()[1:]], "mass_g": c.MASS},
        ),
        ("resolve", KZ, {"decision": "handed_over", "seals": [{"id": "HS00000079", "class": "H"}], **REASON}),
        ("resolve", CN, {"decision": "handed_over", **REASON}),
        ("arrive", "cn/terminal/baketu", {}),
    ),
    "a seal broken, and aborted": happy("start")
    + steps(
        ("incident", "kz/eseal/e-1", {"code": "01", "seal": c.ESEAL_ID}),
        ("abort", KZ, REASON),
        ("recover", KZ, REASON),
        ("discharge", KZ, REASON),
    ),
    "a low battery": happy("start") + steps(("incident", "kz/eseal/e-1", {"code": "05"})),
    "lost": happy("start") + steps(("incident", KZ, {"code": "goods_destroyed"})),
    "not as declared": happy("arrive")
    + steps(
        ("unload", CN, {"as_declared": False, "seals": c.readings(), "note": "short"}),
        ("discrepancy", CN, {"findings": ["two bags missing"]}),
        ("recover", CN, REASON),
        ("discharge", CN, REASON),
    ),
}

GATE, FAR_GATE, TRUCK = "kz/terminal/bakhty", "cn/terminal/baketu", "kz/truck/t-001"
_HOME: dict[str, Any] = {
    **{name: value for name, value in c.plan().items() if name not in ("receiver", "limit_to_destination_s")},
    "declarations": [],
    "containers": [],
    "empty": True,
    "partner": "cn-gacc",
}
BROKEN = [{**c.readings()[0], "state": "broken"}, *c.readings()[1:]]
# What only version 3 knows.
TALES_3: dict[str, Steps] = {
    "an empty truck drives home": steps(
        ("plan", KZ, _HOME),
        ("start", KZ, {}),
        ("reach_border", TRUCK, {"fix": c.FIX}),
        ("reach_border", KZ, {"in_place_of": "gate", "reason": "barrier without power"}),
        ("offer", GATE, {**NOTHING, "photo_sha256": c.PHOTO, "not_weighed": "doors open, nothing inside"}),
        ("accept", FAR_GATE, {**NOTHING, "not_weighed": "doors open, nothing inside"}),
    ),
    "sent back by the quarantine": happy("arrive")
    + steps(
        ("control", CN, {"control": "physical", "result": "findings", "note": "weevils"}),
        ("incident", CN, {"code": "customs_opened", "seal": c.SEAL}),
        ("resume", CN, {"seals": [{"id": "HS00000081", "class": "H", "container": c.BOX}]}),
        ("send_back", CN, REASON),
        ("take_back", GATE, {"seals": c.readings(c.ESEAL_ID, "HS00000081")}),
        ("discharge", KZ, REASON),
    ),
    "sent back, and a seal found broken at home": happy("arrive")
    + steps(("send_back", CN, REASON), ("take_back", GATE, {"seals": BROKEN}), ("discharge", KZ, REASON)),
    "found broken at the unloading, and sent back with another seal": happy("arrive")
    + steps(
        ("unload", CN, {"as_declared": False, "seals": BROKEN}),
        ("send_back", CN, {"seals": [{"id": "HS00000082", "class": "H"}], **REASON}),
        ("take_back", GATE, {"seals": c.readings("HS00000082")}),
    ),
    "found broken, and handed over without a seal": OFFERED
    + steps(
        ("accept_with_differences", FAR_GATE, {"seals": BROKEN, "mass_g": c.MASS}),
        ("resolve", KZ, {"decision": "handed_over", "unsealed": "no seal at hand", **REASON}),
        ("resolve", CN, {"decision": "handed_over", **REASON}),
    ),
    "too much on it, and handed over once that was taken off": OFFERED
    + steps(
        ("accept_with_differences", FAR_GATE, {"seals": c.readings(), "mass_g": 40_000_000}),
        ("resolve", KZ, {"decision": "returned", **REASON}),
        ("incident", KZ, {"code": "customs_hold"}),
        ("resume", KZ, {"mass_g": c.MASS}),
        ("offer", GATE, {"seals": c.readings(), "mass_g": c.MASS, "photo_sha256": c.PHOTO}),
        ("accept_with_differences", FAR_GATE, {"seals": c.readings(), "mass_g": 35_000_000}),
        ("resolve", CN, {"decision": "returned", **REASON}),
        ("resolve", KZ, {"decision": "returned", **REASON}),
    ),
    "on to a third country": happy("arrive")
    + steps(("forward", CN, {"seals": c.readings(), "onward": {"country": "UZ", "number": "26UZ0017"}})),
    "coal without a seal, over a scale that is out of order": happy("load")
    + steps(
        ("seal", GATE, {"unsealed": "bulk under tarpaulin", "photo_sha256": c.PHOTO}),
        ("start", KZ, {}),
        ("incident", TRUCK, {"code": "vehicle_changed", "vehicle": "KZ/123ABC02"}),
        ("resume", KZ, {"unsealed": "bulk under tarpaulin"}),
        ("reach_border", TRUCK, {}),
        ("reach_border", GATE, {}),
        ("offer", GATE, {**NOTHING, "not_weighed": "scale in repair", "photo_sha256": c.PHOTO}),
        ("accept", FAR_GATE, {**NOTHING, "not_weighed": "scale in repair"}),
        ("seen", GATE, {"containers": [c.BOX]}),
        ("arrive", FAR_GATE, {}),
        ("unload", CN, {"as_declared": True}),
    ),
}
TALES |= TALES_3
