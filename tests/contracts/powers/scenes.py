"""One trip of wheat through two yards: at each milestone, and with each adverse word of customs."""

from dataclasses import dataclass, replace
from hashlib import sha256
from typing import NamedTuple

from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, lane
from tests.support.contracts.documents import CN_PLANTS, OTHER_DECLARANT, PLANTS, ROADS, VETS, WHEAT
from tests.support.contracts.every_statement import Target, day_after
from tests.support.contracts.today import versions_with
from tests.support.harnesses import memory_post as m
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, FAR, GATE, KZ, KZ_SYSTEM, WHY, T

BOX, PLATE, TRAILER = m.box(1), "KZ/501ABC18", "KZ/77TRL18"
BOLT, LOCK, DEVICE = "HS00000001", "KZE0000001", "kz/eseal/e-1"
DIGEST = sha256(b"report").digest()
SEALS = [m.bolt(BOLT, BOX), {"id": LOCK, "class": "S", "container": BOX, "device": DEVICE}]
EXPORTERS_YARD, BUYERS_YARD = "kz/yard/own", "cn/yard/own"
ELEVATOR, MILL = "KZ/ELEVATOR@46700000,82700000", "CN/MILL@46740000,82950000"
LOADING, UNLOADING = ["weigh_in", "load", "seal"], ["arrive", "weigh_out"]
OWN, STRANGER, CUSTOMS = "own", "stranger", "customs"


class Sender(NamedTuple):
    """`sort` names the senders that an exception is about. `enrolment` is None for one that every post has."""

    id: str
    role: str
    relation: str
    sort: str = ""
    enrolment: dict | None = None

    @property
    def side(self):
        return self.id[:2]


def _yard(name, relation, steps, sort="", **enrolment):
    return Sender(name, "terminal", relation, sort, {"steps": steps, **enrolment} if steps else {})


_COMPETENT = {"document_kinds": ["phytosanitary", "inspection"]}
SENDERS = (
    _yard(EXPORTERS_YARD, OWN, LOADING, post=ELEVATOR),
    _yard(BUYERS_YARD, OWN, UNLOADING, post=MILL),
    Sender(m.T1, "truck", OWN),
    Sender(DEVICE, "eseal", OWN),
    Sender(m.STEPPE, "carrier", OWN),
    Sender(m.SILK, "carrier", OWN),
    Sender(m.AGRO, "declarant", OWN),
    _yard("kz/yard/rival", STRANGER, [*LOADING, "reach_border"], post="KZ/RIVAL@46710000,82710000"),
    _yard("cn/yard/rival", STRANGER, UNLOADING, post="CN/RIVAL@46750000,82960000"),
    _yard("kz/yard/stepless", STRANGER, []),
    _yard("cn/yard/stepless", STRANGER, []),
    _yard("kz/yard/placeless", STRANGER, [*LOADING, "reach_border"], "placeless"),
    _yard("cn/yard/placeless", STRANGER, UNLOADING, "placeless", post="CNBKT"),
    Sender(m.T2, "truck", STRANGER),
    Sender("kz/eseal/e-2", "eseal", STRANGER),
    Sender("kz/carrier/rival", "carrier", STRANGER, enrolment={}),
    Sender("cn/carrier/rival", "carrier", STRANGER, enrolment={}),
    Sender(OTHER_DECLARANT, "declarant", STRANGER),
    Sender(m.MILL, "declarant", STRANGER),
    Sender("kz/auditor", "auditor", STRANGER),
    Sender(VETS, "agency", STRANGER),
    *(Sender(each, "agency", STRANGER, "competent") for each in (PLANTS, ROADS, CN_PLANTS)),
    *(Sender(f"{side}/agency/south", "agency", STRANGER, "competent", _COMPETENT) for side in ("kz", "cn")),
    *(Sender(each, "customs.officer", CUSTOMS) for each in (KZ, CN)),
    *(Sender(each, "customs.system", CUSTOMS) for each in (KZ_SYSTEM, CN_SYSTEM)),
    *(Sender(each, "terminal", CUSTOMS) for each in (GATE, FAR)),
)


def _passage(step, **more):
    return {"passage": {"step": step, "ticket": 1, **more}}


_SEEN = {"seals": m.intact(BOLT, LOCK), "mass_g": 45 * T, "vehicle": PLATE, "trailer": TRAILER, "containers": [BOX]}
_SEALING = {"seals": SEALS, "photo_sha256": DIGEST}
# The milestone that each honest statement reaches.
HONEST_SCRIPT = (
    ("weighed in", "read", EXPORTERS_YARD, {"tare_g": 15 * T, "vehicle": PLATE, **_passage("weigh_in")}),
    ("loaded", "load", EXPORTERS_YARD, {"containers": [BOX], "mass_g": 45 * T, **_passage("load")}),
    ("sealed", "seal", EXPORTERS_YARD, _SEALING | _passage("seal", seals_per_container=2)),
    ("started", "start", KZ_SYSTEM, {}),
    ("truck at border", "reach_border", m.T1, {}),
    ("at border", "reach_border", GATE, {}),
    ("offered", "offer", GATE, _SEEN | _passage("offer")),
    ("handed over", "accept", FAR, _SEEN | _passage("accept")),
    ("read", "read", BUYERS_YARD, _SEEN | _passage("arrive")),
    ("arrived", "arrive", BUYERS_YARD, _passage("arrive")),
    ("weighed out", "read", BUYERS_YARD, {"tare_g": 15 * T, **_passage("weigh_out")}),
    ("discharged", "unload", CN_SYSTEM, {"as_declared": True, "seals": _SEEN["seals"]}),
)


@dataclass(frozen=True)
class Scene:
    """A ledger with the trip. `side` is the side whose adverse word it has, and `done` counts the honest statements."""

    post: m.MemoryPost
    versions: tuple
    mrn: str
    ucr: str
    subjects: dict
    done: int = 0
    name: str = "planned"
    side: str = ""
    statement: bytes = DIGEST

    def fork(self, **changes):
        return replace(self, post=self.post.fork(), **changes)

    def target(self, serial=0):
        timeline = self.post.movement(self.mrn).timeline
        findings = [each.number for each in timeline.open_findings() or timeline.findings[-1:]]
        return Target(
            mrn=self.mrn,
            ucr=self.ucr,
            now_ms=self.post.now_ms,
            content=self.post.content(30, [BOX], hs=WHEAT, **m.CITES),
            vehicle=PLATE,
            trailer=TRAILER,
            containers=(BOX,),
            seals=(BOLT, LOCK),
            findings=tuple(findings[:20] or [1]),
            statement=self.statement,
            subjects=self.subjects,
            serial=serial,
        )


def _planned(escort):
    post = m.MemoryPost(escort, phytosanitary="10")
    lane(post, GATE, "reach_border", "offer", "control")
    lane(post, FAR, "accept", "control")
    for sender in (each for each in SENDERS if each.enrolment is not None):
        post.enrol(sender.id, sender.role, **sender.enrolment)
    for officer, registrar in ((KZ, m.KZ_REGISTRAR), (CN, m.CN_REGISTRAR)):
        colleague(post, officer)
        post.do("registry.require_steps", registrar, registrar, {"reason": "all are named"})
    subjects = {
        "document": post.certificate(60, valid_until=day_after(post.now_ms, 18)),
        "document.present": post.certificate(60, "2"),
        "trip": "STEPPE-1",
        "registry": EXPORTERS_YARD,
        "registry.register": "kz/carrier/new",
        "weather": "SNOW-1",
        "equipment": PLATE,
    }
    post.do("trip.request", m.STEPPE, "STEPPE-1", {"departure": "kz-kgd", "vehicle": "KZ/502ABC18", "empty": True})
    ucr = post.declare(30, [BOX], hs=WHEAT, **m.CITES)
    subjects["other declaration"] = post.declare(30, [BOX])
    route = [ELEVATOR, *c.plan()["route"], MILL]
    mrn, plan = post.plan(ucr, [BOX], truck=m.T1, manned=None, vehicle=PLATE, trailer=TRAILER, route=route)
    post.do("plan", KZ_SYSTEM, mrn, {**plan, "manifest": {"sha256": DIGEST, "lines": 3, "mass_g": 30 * T}})
    return Scene(post, tuple(versions_with(escort).items()), mrn, ucr, subjects)


_LIGHT = {"mass_g": 35 * T}
_HEALTH = {"reason_code": "health"}
_PENDING = {"kind": "laboratory", "pending": True}
_CUT = {"seals": [{"id": BOLT, "state": "broken"}, *m.intact(LOCK)]}
_SCAN = ("control", GATE, {"control": "scan", "result": "findings"})
_IMPORT = {"number": c.make_cn_number(700_001)}
_FIGURES = {"figures": {"goods": [{"hs": "1001990001", "mass_g": 30 * T}]}}
_DECLARED = ("declaration.declare_import", CN_SYSTEM, _IMPORT | _FIGURES)
_SUSPENSION = ("declaration.suspend_recognition", CN, c.decision())
_NEW_CONTENT = {"content": m.TripScript().content(30, [BOX], hs=WHEAT, consignee="Mill 2", **m.CITES), "reason": "typo"}
_AMENDMENT = ("declaration.request_amendment", m.AGRO, _NEW_CONTENT)
_INVALIDATION = ("declaration.request_invalidation", m.AGRO, {"reason": "no sale"})
_CORRECTION = ("declaration.correct", KZ, _NEW_CONTENT)
_AT_THE_SCALES = (
    ("weather.declare", CN, {"condition": "snow", "allowance_g": 300_000, "hours": 24}),
    ("equipment.register", f"{KZ}-2", {"tare_g": 15 * T}),
)
_APPROVED_RETURN = (
    ("declaration.declare_import", CN_SYSTEM, _IMPORT | _FIGURES | {"procedure": "refusal"}),
    ("declaration.release_import", CN_SYSTEM, _IMPORT),
)


def _answer(officer, verdict, **more):
    return "answer", officer, {"findings": [1], "verdict": verdict, **WHY, **more}


# A milestone, a name, and customs' statements. The last one's sender is the side whose word it is.
ADVERSE_WORDS = (
    ("planned", "tare", ("read", KZ, {"tare_g": 15 * T})),
    ("planned", "amended tare", ("amend", KZ, {"tare_g": 15 * T, **WHY})),
    ("loaded", "weighing", ("read", KZ, {"tare_g": 15 * T, "mass_g": 45 * T})),
    ("loaded", "count", ("read", KZ, {"quantities": [{"amount": "600", "unit": "XBG"}]})),
    ("loaded", "seal", ("seal", KZ, _SEALING)),
    ("loaded", "light", ("read", GATE, _LIGHT)),
    ("sealed", "cut seal", ("read", KZ, _CUT)),
    ("sealed", "certificate refused", ("document.withdraw_recognition", CN, _HEALTH)),
    ("started", "hold", ("incident", KZ, {"code": "customs_hold"})),
    ("started", "tampering", ("incident", KZ, {"code": "07"}), ("resume", KZ, WHY)),
    ("started", "cut seal", ("incident", KZ, {"code": "seal_broken", "seal": BOLT})),
    ("started", "poor plate", ("read", GATE, {"vehicle": "KZ/501ABC13", "trailer": "KZ/77TRL13"})),
    ("started", "return approved", *_APPROVED_RETURN),
    ("at border", "light", ("read", GATE, _LIGHT)),
    ("at border", "other plate", ("read", GATE, {"vehicle": "KZ/999XYZ02"})),
    ("at border", "light, dismissed", ("read", GATE, _LIGHT), _answer(KZ, "misread")),
    ("at border", "suspension", _SUSPENSION),
    ("at border", "suspension, amendment requested", _AMENDMENT, _INVALIDATION, _SUSPENSION),
    ("at border", "new version refused", _CORRECTION, ("declaration.refuse_recognition", CN, c.decision(2))),
    ("at border", "hold, new version", _CORRECTION, ("incident", CN, {"code": "customs_hold"})),
    ("at border", "certificate doubted", ("document.suspend_recognition", CN, _HEALTH)),
    ("at border", "certificate refused", ("document.withdraw_recognition", CN, _HEALTH)),
    ("at border", "certificate withdrawn", ("document.withdraw", PLANTS, _HEALTH)),
    ("at border", "China's cut seal", ("read", FAR, _CUT)),
    ("at border", "China's other plate", ("read", FAR, {"vehicle": "KZ/999XYZ02"})),
    ("at border", "China's other seal", ("read", FAR, {"seals": m.intact("HS00900000", LOCK)})),
    ("at border", "China's light", ("read", FAR, _LIGHT)),
    ("offered", "China's hold", ("incident", CN, {"code": "customs_hold"})),
    ("offered", "hold", ("incident", KZ, {"code": "customs_hold"})),
    ("offered", "dispute", ("accept", FAR, _SEEN | _LIGHT)),
    ("offered", "refused", ("refuse_handover", CN, _HEALTH)),
    ("handed over", "light", ("read", FAR, _LIGHT)),
    ("handed over", "light, confirmed", ("read", FAR, _LIGHT), _answer(CN, "confirmed")),
    ("handed over", "sent back", ("send_back", CN, _HEALTH)),
    ("handed over", "certificate refused", ("document.withdraw_recognition", CN, _HEALTH)),
    ("handed over", "scan", ("control", FAR, {"control": "scan", "result": "findings"})),
    ("handed over", "Kazakhstan's scan", _SCAN),
    ("handed over", "Kazakhstan's report", ("read", GATE, {"found": ["hidden cigarettes"]})),
    ("arrived", "Kazakhstan's scan, unloaded", _SCAN, HONEST_SCRIPT[-1][1:], ("note", KZ, {"kind": "remark"})),
    ("arrived", "light, in snow", *_AT_THE_SCALES, ("read", FAR, _LIGHT)),
    ("arrived", "examined", _DECLARED, ("declaration.control_import", CN_SYSTEM, _IMPORT)),
    ("discharged", "sample", ("note", KZ_SYSTEM, _PENDING | {"sha256": DIGEST})),
    ("discharged", "China's sample", ("note", CN, _PENDING)),
    ("discharged", "recall", ("note", KZ, {"kind": "reference", "pending": True, "sha256": DIGEST})),
    ("discharged", "findings", ("note", CN, {"kind": "laboratory", "result": "findings"})),
    ("discharged", "Kazakhstan's scan", _SCAN),
    ("discharged", "export's findings", ("declaration.note", CN, {"kind": "laboratory", "result": "findings"})),
    ("discharged", "import refused", _DECLARED, ("declaration.cancel_import", CN, _IMPORT | _HEALTH)),
    ("discharged", "certificate refused", ("document.withdraw_recognition", CN, _HEALTH)),
    ("discharged", "certificate suspended", ("document.suspend", PLANTS, _HEALTH)),
    ("discharged", "certificate's findings", ("document.note", CN, {"kind": "laboratory", "result": "findings"})),
)
# A name, a milestone, and what else has happened. No side has an adverse word in these.
_DETOURS = (
    ("new carrier", "started", ("amend", KZ, {"carrier": m.SILK, "receiver": BUYERS_YARD, **WHY})),
    ("the buyer finds it light", "arrived", ("read", BUYERS_YARD, _LIGHT)),
    ("the seal is broken", "started", ("incident", DEVICE, {"code": "01", "seal": LOCK})),
)
NAMES = (
    "planned",
    *(each[0] for each in HONEST_SCRIPT),
    *(f"{milestone}: {name}" for milestone, name, *_ in ADVERSE_WORDS),
    *(each[0] for each in _DETOURS),
    "overdue",
    "offered: China's hold, for weeks",
)


def _after(scene, name, statements, side=""):
    scene = scene.fork()
    subjects = {"declaration": scene.ucr, **scene.subjects}
    for event, who, payload in statements:
        scene.post.do(event, who, subjects.get(event.partition(".")[0], scene.mrn), payload)
    return replace(scene, name=name, side=side, statement=scene.post.last_statement.id)


def all_scenes(escort):
    """Return the scenes by name."""
    scene = _planned(escort)
    scenes = {scene.name: scene}
    for name, *statement in HONEST_SCRIPT:
        scene = replace(_after(scene, name, [statement]), done=scene.done + 1)
        scenes[name] = scene
    for milestone, name, *statements in ADVERSE_WORDS:
        scene = _after(scenes[milestone], f"{milestone}: {name}", statements, side=statements[-1][1][:2])
        scenes[scene.name] = scene
    for name, milestone, *statements in _DETOURS:
        scenes[name] = _after(scenes[milestone], name, statements)
    scenes["overdue"] = scenes["started"].fork(name="overdue")
    scenes["overdue"].post.wait(2 * m.HOUR)
    forgotten = scenes["offered: China's hold"].fork(name=NAMES[-1])
    forgotten.post.wait(15 * m.DAY)
    return scenes | {forgotten.name: forgotten}
