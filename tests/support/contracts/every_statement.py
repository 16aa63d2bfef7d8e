"""Sample statements for every event and field of the catalogue, except those that only a registrar sends.

An event's samples are its usual payload, that payload with each value of each field, and the combinations below. So a
new event gets samples by itself, and a new field needs only a line in `_values`.
"""

from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache
from hashlib import sha256
from typing import NamedTuple

from comity._contracts.catalogue import CONTRACTS, EXAMPLES
from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.kernel.machine import REGISTRAR
from comity._contracts.official_documents.ids import document_id
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, DAY, FAR, GATE, SILK, STEPPE, T1, T2, T, bolt, box, intact

LATE_S = 900
_OTHER_PLATES = {"vehicle": "KZ/999XYZ02", "trailer": "KZ/99XYZ02"}
_OTHER_POST = "KZ/NURZHOLY@44150000,80330000"
_UNITS = [f"X{first}{second}" for first in "BCDPQ" for second in "ABCDEFGHIJKLMNOPQRSTUVWXYZ"]


@dataclass(frozen=True, kw_only=True)
class Target:
    """What the samples are about. `serial` varies their free values, so that repeated samples differ."""

    mrn: str
    ucr: str
    now_ms: int
    content: dict
    vehicle: str
    trailer: str
    containers: tuple = ()
    seals: tuple = ()
    mass_g: int = 45 * T
    tare_g: int = 15 * T
    difference_g: int = 5 * T
    findings: tuple = (1,)
    statement: bytes = bytes(32)  # the note, decision or amendment to which a sample refers
    declarant: str = AGRO
    carrier: str = STEPPE
    subjects: dict = field(default_factory=dict)  # by kind of statement or by contract
    serial: int = 0


class Sample(NamedTuple):
    kind: str
    label: str
    subject: str
    payload: dict
    age_s: int = 0


@cache
def catalogue(versions):
    """Return the schema and the senders' roles of each kind. `versions` are pairs of a contract and its version."""
    kinds = {}
    for name, version in (each for each in versions if each[0] not in EXAMPLES):
        contract = CONTRACTS[name, version]
        for machine in contract.machines:
            for (_, event), row in machine.transitions.items():
                if roles := {each.role for each in row.who} - {REGISTRAR}:
                    kinds[f"{name}.{event}"] = (contract.schemas[event], roles)
    return kinds


def kinds_of(versions, role):
    return [kind for kind, (_, roles) in catalogue(versions).items() if role in roles]


def day_after(time_ms, days):
    return datetime.fromtimestamp(time_ms // 1000 + days * DAY, UTC).date().isoformat()


def _passages(target):
    """Every step, and every other field with a step of each side."""
    text = f"P{target.serial}"
    details = [
        {"strictness": "lenient", "net": True, "seals_per_container": 2},
        {"unread": ["vehicle", "mass"], "garbled": [text], "tags": ["E2801170"], "approved_by": ["portal"]},
        {"opened": True, "offer": target.statement},
        {"opened": False},
        {"kept_back": True},
        {"called": text},
        {"blocked_s": 600_000},
    ]
    passages = [{"step": step} for step in LANE_STEPS]
    passages += [{"step": step, **each} for step in ("seal", "offer", "accept", "arrive") for each in details]
    return [{**each, "ticket": 2 + target.serial} for each in passages]


def _same(names, values):
    return dict.fromkeys(names.split(), values)


def _values(target, country):
    """Return the values of each field, first the one that agrees with the record.

    A key is a field's name, or that name after a contract or a kind of statement.
    """
    serial, ucr, now_ms = target.serial, target.ucr, target.now_ms
    digest, text = sha256(b"%d" % serial).digest(), f"text {serial}"
    own_side, other_side = ("kz-kgd", "cn-gacc") if country == "KZ" else ("cn-gacc", "kz-kgd")
    containers, goods_g = list(target.containers), target.mass_g - target.tare_g
    container = {"container": containers[0]} if containers else {}
    difference_g = target.difference_g + serial * 60_000
    new_seal = bolt(f"HS{900_000 + serial:08}", *containers[:1])
    new_seals = [[new_seal], [bolt(each, *containers[:1]) for each in target.seals] or [new_seal]]
    new_seals.append([{**new_seal, "class": "S", "device": "kz/eseal/e-2"}])
    broken = [{"id": each, "state": "broken"} for each in target.seals[:1]]
    share = {"ucr": ucr, "mass_g": goods_g}
    account = [{**share, "status": "crossed", "hs": "100199", "abroad": True}]
    times = ("started_ms", "truck_at_border_ms", "gate_at_border_ms", "offered_ms", "handed_over_ms", "arrived_ms")
    ruled = {**dict.fromkeys(times, now_ms), "goods_g": goods_g, "loaded_g": goods_g, "denies": [target.statement]}
    inspection = {"method": "scan", "mass_g": goods_g, "equipment": text}
    return {
        **_same("note reason description name not_done not_weighed", [text]),
        **_same("mass_reason unsealed rest", [text]),
        **_same("reasons found findings", [[text]]),
        **_same("sha256 photo_sha256 paper_sha256", [digest]),
        **_same("settles retracts statement amendment cancellation", [target.statement]),
        **_same("limit_s limit_to_border_s limit_to_destination_s", [7200]),
        **_same("happened_ms wanted_ms", [now_ms]),
        **_same("line seal_count trips hours", [1]),
        **_same("declarations taken_off", [[ucr], [target.subjects.get("other declaration", ucr)]]),
        **_same("movements frees", [[target.mrn]]),
        "handover": [target.mrn],
        "objections": [0, 1],
        **_same("new_seals add_seals", new_seals),
        **{f"escort.{event}.seals": new_seals for event in ("seal", "resolve", "send_back", "resume", "amend")},
        **{name: [value] for name, value in ruled.items()},
        **{name: [getattr(target, name), other, f"KZ/{serial:03}ABC18"] for name, other in _OTHER_PLATES.items()},
        "version": [1, 2],
        "reason_code": ["checked", "data_error"],
        "attachments": [[digest]],
        "record": [f"escort/{target.mrn}"],
        "ledger": ["other"],
        "kid": [c.key_of(target.subjects.get("registry", GATE)).kid],
        "roles": [["carrier"]],
        # Movements.
        "seals": [intact(*target.seals), broken, intact(new_seal["id"])],
        "seal": [*target.seals, new_seal["id"]],
        "containers": [containers, [box(900 + serial)]],
        "containers_left": [containers or [box(900)]],
        "container_types": [["45T1"]],
        "container_tares": [[{"container": each, "type": "22G1", "tare_g": 4 * T} for each in containers or [box(9)]]],
        "mass_g": [target.mass_g, max(1, target.mass_g - difference_g), target.mass_g + difference_g],
        "tare_g": [target.tare_g, target.tare_g + difference_g, max(1, target.tare_g - difference_g)],
        "estimate_g": [10 * T],
        "quantities": [[{"amount": "7", "unit": _UNITS[serial % len(_UNITS)]}]],
        "shares": [[share], [{**share, **container, "hs": "100199"}]],
        "removed": [[{**share, **container, "mass_g": T, "fate": "destroyed", "hs": "100199"}]],
        "removals_before": [0],
        "by_line": [[{"line": 1, "found": text}]],
        "by_declaration": [[{"ucr": ucr, "hs": "100199", "mass_g": T, "missing": True}]],
        "manifest": [{"sha256": digest, "lines": 3, "mass_g": goods_g or 1}],
        "fix": [{**c.FIX, "at_ms": now_ms + 200_000, "latitude_udeg": 43_200_000}],
        "batch": [c.BATCH],
        "passage": _passages(target),
        "lane": [GATE if country == "KZ" else FAR],
        "stands_in_for": [["portal"]],
        "left_to_officer": [{"step": "start", "cause": "not_routine"}],
        "onward": [{"country": "UZ", "number": "T-1"}],
        "escort.answer.findings": [list(target.findings)],
        "escort.rule.shares": [[share]],
        "escort.rule.removed": [[{**share, **container, "mass_g": T, "fate": "destroyed", "abroad": True}]],
        "account": [account],
        "also": [[{"mrn": c.make_mrn(999), "happened_ms": now_ms, **ruled, "shares": [share], "account": account}]],
        "truck": [T1, T2],
        "carrier": [target.carrier, SILK],
        "receiver": [SILK, target.carrier],
        "exit_post": [c.plan()["exit_post"], _OTHER_POST],
        "entry_post": [c.plan()["entry_post"]],
        "route": [[_OTHER_POST]],
        "yards": [["KZ/ELEVATOR-7"]],
        "corridor_m": [500],
        "escort.plan.guarantee": [{"reference": "G-1", "amount": 100, "currency": "KZT"}],
        "request": [target.subjects.get("trip", "TRIP-1")],
        # Declarations.
        "home": [own_side],
        "departure": [own_side],
        "partner": [other_side],
        "declarant": [target.declarant],
        "content": [{**target.content, "consignee": f"Mill {serial}"}],
        "reveals": [["prices"]],
        "legal_basis": [c.BASIS],
        "number": [c.make_kz_number(900) if country == "KZ" else c.make_cn_number(700_001)],
        "wrong": [c.make_kz_number(1) if country == "KZ" else c.make_cn_number(700_001)],
        "evidence": [{"kind": "exit", "number": "1", "sha256": digest}],
        "figures": [{"goods": [{"hs": "1001990001", "mass_g": goods_g or 1}]}],
        "receipt": [{"code": "R", "time_ms": now_ms}],
        "declaration.assign_import.movements": [[target.mrn], []],
        # Documents, the register and the weather.
        "document.number": [f"9{serial}"],
        "document.mass_g": [60 * T],
        "ucr": [ucr],
        "mrn": [target.mrn],
        "holders": [[target.declarant]],
        "goods": [[{"hs": "1001"}]],
        "valid_from": [day_after(target.now_ms, 2)],
        "valid_until": [day_after(target.now_ms, days) for days in (5, 20, 60)],
        "details": [[{"name": "x", "text": text}]],
        "replaces": [target.subjects.get("document", document_id("phytosanitary", country, "1"))],
        "inspection": [{**inspection, "result": each} for each in ("conforms", "differs")],
        "tag": ["E2801170"],
        "type": ["22G1"],
        "allowance_g": [300_000],
    }


# What an ordinary statement has besides its required fields.
_WEIGHED = ("seals", "mass_g")
_USUAL = {
    **dict.fromkeys(("escort.offer", "escort.accept", "escort.accept_with_differences", "escort.unload"), _WEIGHED),
    "escort.load": ("mass_g",),
    "escort.plan": ("truck", "receiver", "limit_to_destination_s"),
    "escort.resolve_overdue": ("limit_s",),
    "trip.request": ("declarations",),
    "declaration.declare_import": ("figures",),
}
# Fields that matter only together. A number chooses one of the field's values, and anything else is the value.
_READ_IN_FULL = dict.fromkeys((*_WEIGHED, "vehicle", "trailer", "containers"), 0)
_SETTLES = {"settles": 0, "result": "satisfactory", "kind": "laboratory"}
_CERTIFICATE = {"holders": 0, "goods": 0, "mass_g": 0}
_COMBINATIONS = {
    "note": [_SETTLES, {**_SETTLES, "kind": "remark"}, {"kind": "reference", "sha256": 0}, {"record": 0, "ledger": 0}],
    "escort.load": [{"mass_g": 2, "tare_g": 1}, {"mass_g": None, "not_weighed": 0, "estimate_g": 0}],
    "escort.reach_border": [{"in_place_of": each, "reason": 0} for each in ("truck", "gate")],
    "escort.read": [
        _READ_IN_FULL,
        *({**_READ_IN_FULL, "passage": position} for position in range(len(LANE_STEPS))),
        *({"tare_g": 1, "passage": position} for position in (0, len(LANE_STEPS) - 1)),
        {"mass_g": 1, "tare_g": 2},
        {"mass_g": 0, "tare_g": 0},
        {"seals": 1, "some_seals": True},
        {"stands_in_for": 0, "lane": 0},
    ],
    "escort.incident": [{"code": each, "seal": 0} for each in ("01", "seal_broken", "customs_opened")],
    "escort.answer": [{"verdict": "confirmed", "reason_code": "data_error"}],
    "escort.amend": [{each: 1, "reason_code": "data_error"} for each in ("mass_g", "vehicle", "declarations")],
    "escort.rule": [{"result": "delivered", "verdict": "misread", "lift_breaches": True}],
    "document.issue": [
        *({**_CERTIFICATE, each: 0} for each in ("ucr", "mrn", "replaces", "valid_from", "valid_until")),
        *({"inspection": position, "mrn": 0} for position in (0, 1)),
        {"trips": 0, "mrn": 0},
    ],
    "declaration.assign_import": [{"movements": 1, "frees": 0}],
}


def _usual_names(kind, schema):
    names = [each.name for each in schema.fields if each.required or each.name == "reason_code"]
    return [*names, *schema.exactly_one[:1], *_USUAL.get(kind, ())]


def _choices(kind, schema, values):
    """Return the values of each field of a kind. Raises KeyError for a field that has none."""
    choices = {}
    for each in schema.fields:
        described = each.type.json_schema
        keys = (f"{kind}.{each.name}", f"{kind.partition('.')[0]}.{each.name}", each.name)
        if described.get("type") == "boolean":
            choices[each.name] = [True, False]
        elif "enum" in described and each.name != "reason_code":
            choices[each.name] = described["enum"]
        else:
            choices[each.name] = values[next((key for key in keys if key in values), keys[0])]
    return choices


def _subject(target, kind, payload, country):
    contract, _, event = kind.partition(".")
    if kind == "document.issue":
        of_kind = "inspection" if "inspection" in payload else "road_permit" if "trips" in payload else "phytosanitary"
        return document_id(of_kind, country, payload["number"])
    new = {"plan": c.make_mrn(998, country), "lodge": "KZ26-999999", "request": f"NEW-{target.serial}"}
    existing = {"escort": target.mrn, "standing": target.mrn, "declaration": target.ucr}
    existing["equipment"] = escape_plate(target.vehicle)
    named = target.subjects.get(kind) or new.get(event) or target.subjects.get(contract)
    return named or existing.get(contract, "NONE-1")


def samples(versions, target, sender, kinds, only=None):
    """Yield the samples of these kinds for a sender, or `only` those with one label."""
    country = sender[:2].upper()
    values = _values(target, country)
    for kind in kinds:
        schema = catalogue(versions)[kind][0]
        choices = _choices(kind, schema, values)
        usual = {name: choices[name][0] for name in _usual_names(kind, schema)}
        changes = [{}, *({name: position} for name in choices for position in range(len(choices[name])))]
        changes += _COMBINATIONS.get(kind) or _COMBINATIONS.get(kind.partition(".")[2], [])
        for change in changes:
            label = " ".join(f"{name}={value}" for name, value in change.items()) or "usual"
            if only not in (None, label) or not change.keys() <= choices.keys():  # an earlier version lacks fields
                continue
            changed = {name: choices[name][value] if type(value) is int else value for name, value in change.items()}
            if change and changed.items() <= usual.items():
                continue
            displaced = schema.exactly_one if change.keys() & {*schema.exactly_one} else ()
            payload = {name: value for name, value in usual.items() if name not in displaced} | changed
            payload = {name: value for name, value in payload.items() if value is not None}
            sample = Sample(kind, label, _subject(target, kind, payload, country), payload)
            yield sample
            if not change or (kind == "escort.read" and change.keys() <= {"mass_g", "seals"}):
                yield sample._replace(label=f"{label}, late", age_s=LATE_S)
