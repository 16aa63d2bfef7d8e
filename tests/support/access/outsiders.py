"""Adds yards, a replaced carrier, holds and a recall to the access story, and lets every outsider write.

The outsiders' statements go straight to the ledger, as if through a gateway of an earlier release. Each private place
has a marker, for which every answer is searched.
"""

import json
from hashlib import sha256

from comity._api.documents.attachments.kinds import PHOTO, RECALL_LIST, TELEMETRY
from comity._api.documents.attachments.recall_list import RecallList
from comity._contracts.catalogue import CONTRACTS, default_versions
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._contracts.kernel.recall_notes import opening_note, recalling_note
from tests.support.access import story as s
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.lanes.lane_status import JPEG, status_of

# An empty truck that has been weighed at a yard, has started, and is held.
HELD_MRN, HELD_PLATE, HELD_TRUCK = c.make_mrn(3), "KZ/303HLD18", "kz/truck/t-005"
OWN_YARD, NEAR_YARD, REMOTE_YARD = "kz/yard/own", "kz/yard/near", "kz/yard/remote"
FAR_YARD = "cn/yard/near"
MISTYPED_CARRIER, MISTYPED_TRUCK = "kz/carrier/mistyped", "kz/truck/mistyped"
HOLDER = "kz-kgd/canary-officer"
_LOADING, _UNLOADING = ["weigh_in", "load", "seal"], ["arrive", "weigh_out"]
_CAST = {
    OWN_YARD: {"roles": ["terminal"], "steps": _LOADING, "post": c.plan()["exit_post"]},
    NEAR_YARD: {"roles": ["terminal"], "steps": _LOADING},
    REMOTE_YARD: {"roles": ["terminal"], "steps": _LOADING, "post": "KZ/NURZHOLY@44150000,80330000"},
    FAR_YARD: {"roles": ["terminal"], "steps": _UNLOADING, "post": "CNBKT"},
    MISTYPED_CARRIER: {"roles": ["carrier"]},
    MISTYPED_TRUCK: {"roles": ["truck"]},
    HELD_TRUCK: {"roles": ["truck"]},
    HOLDER: {"roles": ["customs.officer"]},
}
OUTSIDERS = {
    NEAR_YARD: "terminal",
    REMOTE_YARD: "terminal",
    FAR_YARD: "terminal",
    MISTYPED_CARRIER: "carrier",
    MISTYPED_TRUCK: "truck",
    s.CARRIER_BEFORE: "carrier",
    "cn/declarant/mill": "declarant",
    "kz/truck/t-004": "truck",
    s.OTHER_AGENCY: "agency",
}

FINISHED_NOTE, HELD_NOTE = "Canary note on the finished trip", "Canary note on the held trip"
WANTED_PLATE, HOLD_REASON, RECALL_REASON = "KZ/666WAN18", "Canary suspicion", "Canary recall"
LATER_TRACK = encode_telemetry([Fix(c.START_MS, 46_661_234, 82_751_234, 12_345)])
YARD_PHOTO = b"\xff\xd8\xff Canary photo"
RECALLED = RecallList(s.GATE, "", 0, 1, [s.MRN], [c.make_mrn(4711)], False).encode()
# By name, the bytes that only the readers of one private place may receive.
MARKERS = {
    **{text: text.encode() for text in (*s.MARKERS, FINISHED_NOTE, HELD_NOTE, HOLD_REASON, RECALL_REASON)},
    "wanted plate": WANTED_PLATE.encode(),
    "holding officer": HOLDER.encode(),
    "recall's list": c.make_mrn(4711).encode(),
    "track": LATER_TRACK,
    "yard's photo": YARD_PHOTO,
    "lane's photo": JPEG,
}

_HASH = sha256(YARD_PHOTO).digest()  # an outsider may know a file's hash, and cite it
_WHY = {"reason": "because"}
_READ = {"seals": c.readings(), "mass_g": c.MASS}
_TRIPS, _DECLARATIONS, _DOCUMENTS = (s.MRN, HELD_MRN), (s.UCR,), (s.CERTIFICATE,)
_REQUEST = {"departure": "kz-kgd", "vehicle": HELD_PLATE, "declarations": [s.UCR], "truck": HELD_TRUCK}
_PERMIT = {"number": "7", "partner": "cn-gacc", "trips": 1, "holders": [HELD_PLATE]}
# By kind, the subjects and payloads that an outsider tries.
ATTEMPTS = {
    "escort.load": (_TRIPS, {"containers": [], "mass_g": c.MASS}),
    "escort.seal": (_TRIPS, {"unsealed": "bulk", "photo_sha256": c.PHOTO}),
    "escort.reach_border": (_TRIPS, {}),
    "escort.offer": (_TRIPS, _READ),
    "escort.accept": (_TRIPS, _READ),
    "escort.accept_with_differences": (_TRIPS, _READ),
    "escort.refuse_handover": (_TRIPS, _WHY),
    "escort.arrive": (_TRIPS, {}),
    "escort.take_back": (_TRIPS, _READ),
    "escort.incident": (_TRIPS, {"code": "low_battery"}),
    "escort.seen": (_TRIPS, {"note": "seen"}),
    "escort.read": (_TRIPS, {"note": "seen"}, {"mass_g": c.MASS}, {"tare_g": 15_000_000}),
    "escort.consent": (_TRIPS, {}),
    "escort.note": (_TRIPS, {"kind": "remark", "note": "seen"}),
    "escort.position": (_TRIPS, {"fix": c.FIX}),
    "escort.control": (_TRIPS, {"control": "physical", "result": "satisfactory"}),
    "declaration.lodge": (("CN26-OUTSIDER",), {"home": "cn-gacc", "partner": "kz-kgd", "content": c.content()}),
    "declaration.request_amendment": (_DECLARATIONS, {"content": c.content(), **_WHY}),
    "declaration.request_invalidation": (_DECLARATIONS, _WHY),
    "declaration.name_carrier": (_DECLARATIONS, {"carrier": MISTYPED_CARRIER, **_WHY}),
    "declaration.attach": (_DECLARATIONS, {"attachments": [_HASH]}),
    "document.issue": (("road_permit/KZ/7",), _PERMIT | {"mrn": HELD_MRN}, _PERMIT),
    "document.renew": (_DOCUMENTS, {"valid_until": "2099-01-01"}),
    "document.present": ((*_DOCUMENTS, "road_permit/KZ/7"), {"ucr": s.UCR}, {"mrn": HELD_MRN}),
    "document.waive": (_DOCUMENTS, {"mrn": HELD_MRN, "method": "scan"}),
    **{f"document.{event}": (_DOCUMENTS, _WHY) for event in ("suspend", "resume", "withdraw", "refuse")},
    **{f"document.{event}_recognition": (_DOCUMENTS, _WHY) for event in ("suspend", "resume", "withdraw")},
    "document.recognise": (_DOCUMENTS, {}),
    "trip.request": (("OUTSIDER-1",), _REQUEST),
    "trip.withdraw": (("OUTSIDER-2",), _WHY),
}


def kinds_open_to(role):
    """Return every kind of statement that the newest contracts let this role send."""
    return sorted(
        {
            f"{name}.{event}"
            for name, version in default_versions().items()
            for machine in CONTRACTS[name, version].machines
            for (_, event), row in machine.transitions.items()
            if any(sender.role == role for sender in row.who)
        }
    )


def attempts_of(role):
    """Yield the kind, subject and payload of each attempt. A kind without an entry in `ATTEMPTS` is a KeyError."""
    for kind in kinds_open_to(role):
        subjects, *payloads = ATTEMPTS[kind]
        yield from ((kind, subject, payload) for subject in subjects for payload in payloads)


def extend(story):
    """Continue the story, and return the outsiders' statements that the ledger has accepted."""
    for name, enrolment in _CAST.items():
        key = tales.key_of(name).public.cose_key
        story.say(("registry.enrol", registrar_of(name), name, {"key": key, **enrolment}))
    _held_trip(story)
    story.say(
        ("registry.note", "kz-kgd/officer", s.GATE, opening_note(s.GATE, RECALL_REASON, sha256(RECALLED).digest()))
    )
    story.say(
        ("escort.note", "kz-kgd/officer", s.MRN, recalling_note(story.last("registry.note", s.GATE).id_hex, s.MRN))
    )
    accepted = []
    for who, role in OUTSIDERS.items():
        for kind, subject, payload in attempts_of(role):
            statement = story.book.sign(kind, who, subject, payload)
            try:
                story.book.block([statement])
            except AssertionError:  # the contract has rejected it
                continue
            accepted.append(statement)
    for mrn, note in ((s.MRN, FINISHED_NOTE), (HELD_MRN, HELD_NOTE)):
        story.say(("escort.note", "kz-kgd/officer", mrn, {"kind": "remark", "note": note}))
    return accepted


def _held_trip(story):
    empty = {"declarations": [], "containers": [], "empty": True, "partner": "cn-gacc", "vehicle": HELD_PLATE}
    weighing = {"tare_g": 15_000_000, "photo_sha256": _HASH, "passage": {"step": "weigh_in", "ticket": 1}}
    moves = (
        ("plan", "kz-kgd/system", c.plan(**empty, carrier=MISTYPED_CARRIER, truck=MISTYPED_TRUCK)),
        ("amend", "kz-kgd/officer", {"carrier": s.CARRIER, "truck": HELD_TRUCK, "reason_code": "data_error"}),
        ("consent", s.CARRIER, {}),
        ("read", OWN_YARD, weighing),
        ("start", "kz-kgd/officer", {}),
        ("position", HELD_TRUCK, {"batch": batch_payload(LATER_TRACK)}),
    )
    story.say(*((f"escort.{event}", who, HELD_MRN, payload) for event, who, payload in moves))


async def leave(gateway, story):
    """Upload the files of the held trip and of the recall, and hold its truck and a wanted plate."""
    reason = {"reason": HOLD_REASON}
    wanted = json.dumps({"order": "hold", "truck": WANTED_PLATE, **reason}).encode()
    for who, method, path, body, media_type in (
        (HELD_TRUCK, "PUT", f"/v1/attachments/{sha256(LATER_TRACK).hexdigest()}", LATER_TRACK, TELEMETRY.media_type),
        (OWN_YARD, "PUT", f"/v1/attachments/{_HASH.hex()}", YARD_PHOTO, PHOTO.media_type),
        (HOLDER, "PUT", f"/v1/attachments/{sha256(RECALLED).hexdigest()}", RECALLED, RECALL_LIST.media_type),
        (HOLDER, "POST", "/v1/lanes/orders", wanted, ""),
        (HOLDER, "PUT", f"/v1/movements/{HELD_MRN}/hold", json.dumps({"held": True, **reason}).encode(), ""),
    ):
        answer = await gateway.ask(method, path, gateway.token(who), body, media_type or "application/json")
        assert answer.status in (200, 201), (path, answer)


def prying_report():
    """Return a lane's report that claims the held trip and the wanted plate for its own truck."""
    status = status_of(HELD_MRN)
    (truck,) = status["trucks"]
    read = truck["read"] | {"vehicle": WANTED_PLATE}
    return status | {"lane": "prying", "trucks": [truck | {"vehicle": WANTED_PLATE, "read": read, "photos": []}]}
