"""The lane's core without its shell, and the real records of one sealed truck at each milestone."""

from functools import cache

from comity._api.bridge.alerts import Halt
from comity._api.bridge.lane.core.controller import LaneCore
from comity._api.bridge.lane.core.events import PlatesInUse, Sign
from comity._api.bridge.lane.core.matching import identify
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings, weighing
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.state import LaneState
from tests.support.harnesses.lane_on_contracts import EXIT, PassPost
from tests.support.harnesses.memory_post import bolt, grams
from tests.support.lanes.single_trucks import PLATE, TRAILER, trip

TERMINAL = "kz/lane/1"
CONTAINER = "CSQU3054383"
OTHER_CONTAINER = "MSKU1234565"
SEAL = "HS0000184"
OTHER_SEAL = "HS7777777"
OTHER_MRN = "27KZ00000000000000"
PHOTO = bytes(32)
TICKET = 7
ONLY_PLATE = {"trailer": "", "containers": (), "seals": {}}
NOTHING = {**ONLY_PLATE, "vehicle": ""}


@cache
def _journey():
    ledger = PassPost()
    mrn = trip(ledger, "", containers=[CONTAINER], seals=[bolt(SEAL, CONTAINER)])
    records = {}
    for milestone in ("planned", "loaded", "sealed", "started", "at_border", "offered", "handed_over", "arrived"):
        ledger.on(mrn, milestone)
        records[milestone] = ledger.view(mrn), ledger.facts(mrn)
    return records


def record(at="at_border", **changes):
    return {**_journey()[at][0], **changes}


def facts(at="at_border"):
    return _journey()[at][1]


def own_mrn():
    return record()["mrn"]


def cleared(step, ticket=TICKET):
    return {"clearances": [{"step": step, "lane": TERMINAL, "ticket": ticket}]}


def finding(kind, **changes):
    usual = {"open": True, "verdict": None, "statement": "1", "by": "first", "authority": "kz-kgd", "recorded_ms": 5}
    return {"kind": kind, **usual, **changes}


def blocked_by(kind):
    return {"flags": ["finding"], "finding_details": [finding(kind), finding("route", open=False)]}


def empty_lane(signs=EXIT, **rules):
    usual = {"settle_s": 0, "reads_trailers": True, "devices": ("vehicle", "containers", "seals", "weighbridge")}
    state = LaneState(ticket=TICKET)
    lane = LaneCore(LaneRules("1", signs, **usual | rules), TERMINAL, state, facts("arrived").as_of_s * 1000).lane
    lane.tracker.take(weighing(0))
    return lane


def see(lane, reported=None, **seen):
    """`reported` is what the camera itself has made of the front plate."""
    lane.tracker.take(DeviceReading(LaneReadings(**seen), reported={seen["vehicle"]: reported} if reported else {}))


def arrive(lane, tonnes=45, **changes):
    """Return the visit of a truck that is read as the record has it, apart from the changes."""
    usual = {"vehicle": PLATE, "trailer": TRAILER, "containers": (CONTAINER,), "seals": {SEAL: "intact"}}
    see(lane, **{**usual, "photo_sha256": PHOTO, **changes})
    if tonnes:
        lane.tracker.take(weighing(grams(tonnes)))
    lane.state.waiting.ticket = TICKET
    return lane.state.waiting


def recognise(lane, visit):
    identify(lane, visit, own_mrn(), (PLATE, TRAILER), (PLATE, TRAILER, CONTAINER, SEAL))
    return visit


def under_way(lane, *plates):
    lane.in_use = PlatesInUse(frozenset(plates), {})


def wait(lane, seconds):
    lane.now_ms += seconds * 1000
    lane.tracker.tick(lane.now_ms)


def outcome(decision):
    """Return the event of a statement, the reason of a halt, or else the decision itself."""
    if isinstance(decision, Sign):
        return decision.event
    return decision.why if isinstance(decision, Halt) else decision
