"""Which truck a lane has: in a queue, half on the scale, and with other systems. Masses are in tonnes."""

from unittest import mock

import pytest

from comity._api.bridge.lane.core.visit_table import TRANSITIONS, Effect, Event, State
from comity._api.connect.config import Routine, RoutineRule
from comity._api.connect.routine.referrals import referral_of
from comity._contracts.queries.figures.interventions import causes_of
from tests.support.contracts.customs import attest
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, WHY, bolt, box, grams
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE, TRAILER, after, drives_in, empty, opens, trip


@pytest.fixture
def p():
    return LanePost()


@pytest.fixture
def gate(p, tmp_path):
    return lambda signs=EXIT, name="", **rules: LaneOnContracts(p, tmp_path, signs, name, **rules)


def marks(p, mrn):
    return {"plate": [PLATE], "trailer": [TRAILER], "seals": [*p.movement(mrn).seals_in_force()]}


def weigh(lane, tonnes, stable=True):
    lane.hear("scale", mass={"kg": tonnes * 1000, "stable": stable})


def test_the_table_counts_a_mass_only_on_the_scale_and_never_gives_a_load_to_another_plate():
    assert {each[0] for row in TRANSITIONS.values() for each in row.values()} == {*State}
    assert {each for row in TRANSITIONS.values() for each in row} == {*Event}
    for state in (State.SETTLING, State.WEIGHED, State.AT_BARRIER):
        assert all(Effect.BEGIN not in row for event, row in TRANSITIONS[state].items() if event is not Event.REPLACED)
    for state in (State.LEAVING, State.FOLLOWING):
        assert all(Effect.COUNT_MASS not in each for each in TRANSITIONS[state].values())


@pytest.mark.parametrize("behind", [BEHIND, NEAR])
async def test_the_plate_of_the_truck_behind_opens_nothing_for_a_held_one(p, tmp_path, behind):
    held, other, lane = empty(p, PLATE), empty(p, behind), LaneOnContracts(p, tmp_path, EXIT)
    p.do("incident", KZ, held, {"code": "customs_hold"})
    assert not await drives_in(lane, held, 15)
    for _ in range(2):
        lane.see(plate=[behind])
        assert not await opens(lane)
        assert (lane.alert.why, p.view(other)["readings"]) == ("ambiguous", [])
        lane.start()
        weigh(lane, 15)
    assert await drives_in(lane, other, 15)


async def test_an_officer_settles_the_doubt_by_naming_the_lane(p, gate):
    mrn, _, lane = empty(p, PLATE), empty(p, BEHIND), gate()
    lane.see(plate=[BEHIND])
    lane.enter(grams(15), plate=[PLATE])
    assert (await opens(lane), lane.link.said) == (False, [])
    p.do("read", KZ, mrn, {"lane": lane.who})
    assert (await opens(lane), lane.lane.leaving) == (True, mrn)


async def test_what_is_read_of_the_truck_behind_is_left_out(p, gate):
    mrn, lane = trip(p, "started", containers=[box(1)]), gate()
    other = trip(p, "started", vehicle=BEHIND, trailer=None, containers=[box(2)])
    lane.enter(grams(45), containers=[box(1)], **marks(p, mrn))
    lane.see(plate=[BEHIND], containers=[box(2)], seals=marks(p, other)["seals"])
    assert (await lane.work(), lane.lane.leaving, p.view(mrn)["poor_readings"]) == (True, mrn, [])


@pytest.mark.parametrize(("second", "is_open"), [(None, False), (PLATE, False), (NEAR, True)])
async def test_near_plates_need_the_second_camera(p, gate, second, is_open):
    _, _, lane = empty(p, PLATE), empty(p, NEAR), gate(devices=("vehicle", "vehicle"))
    lane.enter(grams(15), plate=[NEAR])
    lane.hear("second", **({"plate": second} if second else {}))
    assert (await opens(lane), bool(lane.link.said)) == (is_open, is_open)


async def test_a_second_camera_backs_up_the_first(p, gate):
    mrn, lane = empty(p, PLATE), gate(devices=("vehicle", "vehicle"))
    lane.hear("second", plate=PLATE)
    lane.enter(grams(15), plate=[NEAR])
    assert (await lane.work(), p.view(mrn)["poor_readings"]) == (True, [])


async def test_several_plans_of_one_vehicle_go_to_an_officer_once(p, gate):
    first, _, lane = trip(p, "planned"), trip(p, "planned"), gate(("weigh_in", *YARD))
    assert (await drives_in(lane, first, 15), lane.alert.why, lane.link.said) == (False, "ambiguous", [])
    p.do("read", KZ, first, {"lane": lane.who})
    assert await opens(lane)
    assert (await drives_in(lane, first, seals=["HS1"]), p.view(first)["state"]) == (True, "sealed")


async def test_a_mass_counts_when_it_has_lasted(p, gate):
    mrn, lane = trip(p, "started"), gate(settle_s=4)
    lane.enter(grams(25), **marks(p, mrn))
    assert not await after(lane, 3)
    weigh(lane, 25, stable=False)
    assert not await after(lane, 30)
    weigh(lane, 45.02)
    assert (await after(lane, 3), lane.link.said) == (False, [])
    weigh(lane, 45)
    assert await after(lane, 1)


@pytest.mark.parametrize(("presence", "tonnes"), [("partial", 25), ("several", 51)])
async def test_a_sensor_says_when_one_whole_vehicle_is_on_the_scale(p, gate, presence, tonnes):
    mrn, lane = trip(p, "started"), gate(settle_s=4)
    lane.hear("curtain", presence=presence)
    lane.enter(grams(tonnes), **marks(p, mrn))
    assert (await opens(lane), lane.alert.why) == (False, "position")
    lane.hear("curtain", presence="whole")
    assert not await after(lane, 1)  # the scale has not caught up
    weigh(lane, 45)
    assert (await after(lane, 0), p.view(mrn)["finding_details"]) == (True, [])


async def test_a_close_follower_gets_its_own_mass_and_not_that_of_a_pause(p, gate):
    first, second, lane = empty(p, PLATE), empty(p, BEHIND), gate()
    assert await drives_in(lane, first, 15)
    lane.see(plate=[BEHIND])
    for tonnes, opened in ((15.02, 1), (7, 1), (15.1, 2)):
        weigh(lane, tonnes)
        await after(lane, 20)
        assert lane.barrier.opened == opened
    assert [each["mass_g"] for each in p.view(second)["readings"]] == [grams(15.1)]


@pytest.mark.parametrize("then", ["bare number", "backs out", "backs out offline", "returns"])
async def test_a_broken_seal_is_always_signed(p, gate, then):
    mrn, lane = trip(p, "started"), gate()
    lane.see(plate=[PLATE], seals=[{"id": marks(p, mrn)["seals"][0], "status": "broken"}])
    if then != "bare number":
        weigh(lane, 6, stable=False)
        weigh(lane, 0)
    if then == "backs out offline":
        p.is_down = True
        await after(lane, 600)
        p.is_down = False
        lane.start()
    if not then.startswith("backs out"):
        lane.enter(grams(45), **marks(p, mrn))
    assert (await opens(lane), p.open(mrn)) == (False, ["seal_broken"])
    p.answer(KZ, mrn, "misread")
    await after(lane, 600)
    assert p.open(mrn) == []


async def test_a_seal_that_was_open_before_the_sealing_is_no_finding(p, gate):
    mrn, lane = trip(p, "planned"), gate(YARD)
    lane.enter(grams(45), grams(15), plate=[PLATE], trailer=[TRAILER], seals=[{"id": "HS1", "state": "broken"}])
    assert not await after(lane, 10)
    lane.see(seals=["HS1"])
    assert await opens(lane)
    await after(lane, 600)
    assert p.view(mrn)["finding_details"] == []


@pytest.mark.parametrize("wrong_s", [0, -86_400 * 900, 18_000])
async def test_old_events_and_departing_vehicles_open_nothing_whatever_the_cameras_clock(p, gate, wrong_s):
    _, lane = empty(p, PLATE), gate()
    lane.hear("front", time=p.now_ms + wrong_s * 1000)
    lane.start()
    weigh(lane, 15)
    for age_s, more in ((3600, {}), (60, {}), (0, {"stored": True}), (0, {"direction": "reverse"})):
        lane.hear("front", plate=PLATE, time=p.now_ms + (wrong_s - age_s) * 1000, **more)
        assert (await opens(lane), lane.link.said) == (False, [])
    for is_open in (False, True):  # its clock is set back
        lane.hear("front", plate=PLATE, time=p.now_ms + (wrong_s - 7200) * 1000)
        assert await opens(lane) == is_open


@pytest.mark.parametrize("named", [{}, {"plate": PLATE}])
async def test_a_lane_signs_its_step_only_after_every_yes(p, gate, named):
    mrn, lane = trip(p, "started"), gate(required=("portal", "guard"))
    lane.hear("guard", answer="yes", plate=PLATE)
    lane.hear("portal", answer="yes", plate=BEHIND)
    assert (await drives_in(lane, mrn), lane.why()) == (False, "no_approval portal")
    lane.hear("portal", answer="no", **named)
    lane.hear("portal", answer="yes", stored=True, **named)
    assert (await opens(lane), lane.why(), p.view(mrn)["state"]) == (False, "objection portal: no", "started")
    lane.hear("portal", answer="yes", **named)
    lane.start()
    lane.see(plate=[PLATE])
    assert await opens(lane) == bool(named)
    lane.hear("portal", answer="yes", **named)
    assert await opens(lane)
    p.do("read", KZ, mrn, {"lane": lane.who})
    assert (await drives_in(lane, mrn), lane.why()) == (False, "no_approval portal, guard")


@pytest.mark.parametrize("named", [{}, {"plate": PLATE}])
@pytest.mark.parametrize("backs_out", [False, True])
async def test_an_alarm_goes_on_record_whatever_follows(p, gate, named, backs_out):
    mrn, lane = trip(p, "offered"), gate(ENTRY, required=("portal",))
    lane.enter(grams(45), **marks(p, mrn))
    for answer in ("alarm", "yes"):
        lane.hear("portal", answer=answer, **named)
    if backs_out:
        weigh(lane, 0)
    assert (await opens(lane), "accept" in lane.link.said) == (False, False)
    assert [each["seen"] for each in p.view(mrn)["finding_details"]] == ["alarm of portal"]


async def test_an_officer_stands_in_for_a_silent_system_but_not_for_its_no(p, gate):
    mrn, lane = trip(p, "started"), gate(required=("portal", "guard"))
    lane.hear("guard", answer="no", plate=PLATE)
    p.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["guard"]})
    assert (await drives_in(lane, mrn), lane.alert.why) == (False, "objection")
    lane.hear("guard", answer="yes", plate=PLATE)
    assert (await opens(lane), lane.why()) == (False, "no_approval portal")
    p.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    with mock.patch.object(lane.link, "sign", wraps=lane.link.sign) as sign:
        assert await opens(lane)
    (offer,) = (each.args[2] for each in sign.call_args_list if each.args[0] == "escort.offer")
    assert offer["passage"]["approved_by"] == ["guard"]
    assert [(each["system"], each["by"]) for each in p.view(mrn)["stand_ins"]] == [("guard", KZ), ("portal", KZ)]


@pytest.mark.parametrize(
    ("plate", "tags", "is_open"),
    [(PLATE, [], False), (PLATE, ["E280AA"], True), ("KZ/778ABC19", ["E280AA"], True), (NEAR, ["E280AA"], False)],
)
async def test_a_tag_tells_near_plates_apart(p, gate, plate, tags, is_open):
    attest(p, PLATE, 15_000, tag="E280AA")
    mrn, other, lane = empty(p, PLATE), empty(p, NEAR), gate(devices=("vehicle", "tags"))
    lane.enter(grams(15), plate=[plate])
    lane.hear("radio", tags=tags)
    assert (await opens(lane), lane.lane.leaving) == ((True, mrn) if is_open else (False, ""))
    assert p.view(other)["readings"] == []


async def test_a_broken_seal_of_the_truck_behind_is_signed_for_that_truck_alone(p, gate):
    mrn, lane = trip(p, "started"), gate()
    other = trip(p, "started", vehicle=BEHIND, trailer=None, seals=[bolt("B1"), bolt("B2")])
    lane.enter(grams(45), **marks(p, mrn))
    lane.see(seals=[{"id": "B1", "state": "broken"}])
    assert await opens(lane)
    await after(lane, 1)
    assert (p.open(mrn), p.open(other)) == ([], ["seal_broken"])


async def test_an_officer_confirms_a_follower_under_which_the_load_has_only_fallen(p, gate):
    first, second, lane = trip(p, "started"), empty(p, BEHIND), gate()
    assert await drives_in(lane, first)
    lane.see(plate=[BEHIND])
    weigh(lane, 15)
    await after(lane, 91)
    assert (lane.barrier.opened, lane.alert.why) == (1, "position")
    p.do("read", KZ, second, {"lane": lane.who})
    await after(lane, 1)
    assert lane.lane.leaving == second


async def test_a_call_counts_although_nobody_signed_anything(p, gate):
    mrn, lane = trip(p, "started"), gate()
    lane.barrier.stuck = True
    assert not await drives_in(lane, mrn)
    lane.barrier.stuck = False
    assert await after(lane, 1)
    assert causes_of(p.movement(mrn)) == {(lane.who, "called"): True}


@pytest.mark.parametrize(
    ("percent", "cause"), [(0, {("", "not_routine"): True}), (100, {("", "officers_share"): False})]
)
def test_a_routine_step_by_an_officer_counts_unless_it_was_their_share(p, percent, cause):
    mrn, routine = (
        trip(p, "sealed"),
        Routine({"start": RoutineRule(officer_percent=percent, needs_attested_tare=False)}, b"secret"),
    )

    def referral(authority="kz-kgd", since_ms=0):
        return referral_of(routine, authority, p.movement(mrn), p.state, since_ms, p.now_ms)

    assert referral() is None
    p.do("start", KZ, mrn)
    start = p.last_statement.id
    assert referral("cn-gacc") is referral(since_ms=p.now_ms + 10_000) is None
    p.do("read", KZ_SYSTEM, mrn, referral().payload)
    assert (referral(), causes_of(p.movement(mrn)), p.view(mrn)["state"]) == (None, cause, "started")
    assert p.say("undo", KZ, mrn, {"statement": start, **WHY}) == "sealed"


@pytest.mark.parametrize(("delay_s", "is_reported"), [(5, True), (120, False)])
def test_a_late_referral_leaves_the_certificate_of_a_closed_trip_current(p, delay_s, is_reported):
    mrn = p.trip(p.declare(30), until="arrived")
    assert p.say("unload", CN, mrn, {"as_declared": True, **p.weighed(mrn, 45)}) == "discharged"
    routine = Routine({"unload": RoutineRule()}, b"secret")

    referral = referral_of(routine, "cn-gacc", p.movement(mrn), p.state, 0, p.now_ms + delay_s * 1000)

    assert (referral is not None) == is_reported


def test_a_call_gives_no_clearance_and_carries_no_reading(p, gate):
    mrn, who, call = trip(p, "offered"), gate().who, {"passage": {"step": "offer", "ticket": 1, "called": "barrier"}}
    for payload in (
        call | {"mass_g": 1},
        {"stands_in_for": ["portal"]},
        {"left_to_officer": {"step": "start", "cause": "not_routine"}},
        {"seals": [], "some_seals": True},
    ):
        assert p.say("read", who, mrn, payload) == "reading_fields_do_not_fit"
    assert p.say("read", who, mrn, {"lane": who, "stands_in_for": ["portal"]}) == "officer_needed"
    p.do("read", who, mrn, call)
    assert p.view(mrn)["clearances"] == []


async def test_a_tag_alone_opens_nothing_for_a_truck_that_no_camera_has_read(p, gate):
    attest(p, BEHIND, 15_000, tag="E280AA")
    _, lane = empty(p, BEHIND), gate(devices=("vehicle", "tags"))
    lane.enter(grams(15))
    lane.hear("radio", tags=["E280AA"])
    assert (await opens(lane), lane.link.said, lane.alert.why) == (False, [], "ambiguous")


async def test_an_alarm_between_two_trucks_stops_the_second(p, gate):
    first, second, lane = empty(p, PLATE), empty(p, BEHIND), gate()
    assert await drives_in(lane, first, 15)
    lane.leave()
    lane.hear("portal", answer="alarm")
    lane.enter(grams(15), plate=[BEHIND])
    assert not await opens(lane)
    await after(lane, 1)
    assert p.open(first) == p.open(second) == ["reported"]


async def test_a_seal_alone_needs_an_officer_to_name_the_lane(p, gate):
    mrn, lane = trip(p, "started", trailer=None), gate(devices=("vehicle",))
    lane.enter(grams(45), seals=marks(p, mrn)["seals"])
    assert (await opens(lane), lane.link.said, lane.alert.why) == (False, [], "ambiguous")
    p.do("read", KZ, mrn, {"lane": lane.who})
    assert await opens(lane)


async def test_the_alarm_of_a_truck_that_backs_out_unread_awaits_its_return(p, gate):
    mrn, lane = empty(p, PLATE), gate()
    lane.enter(grams(15))
    lane.hear("portal", answer="alarm")
    assert not await drives_in(lane, mrn, 15)
    await after(lane, 1)
    assert p.open(mrn) == ["reported"]


async def test_a_no_between_two_trucks_takes_back_the_yes_of_the_second(p, gate):
    first, second, lane = empty(p, PLATE), empty(p, BEHIND), gate(required=("portal",))
    for plate in (PLATE, BEHIND):
        lane.hear("portal", answer="yes", plate=plate)
    assert await drives_in(lane, first, 15)
    lane.hear("portal", answer="no")
    assert (await drives_in(lane, second, 15), lane.alert.why) == (False, "no_approval")


@pytest.mark.parametrize(
    ("device", "news"),
    [("portal", {"answer": "no"}), ("portal", {"answer": "alarm"}), ("curtain", {"presence": "partial"})],
)
async def test_what_a_device_reports_while_the_proof_is_fetched_keeps_the_barrier_shut(p, gate, device, news):
    mrn = trip(p, "started")
    lane = gate(required=("portal",))
    lane.hear("portal", answer="yes", plate=PLATE)
    fetch_proof = lane.link.status_proof

    async def fetch_proof_slowly(*arguments):
        proof = await fetch_proof(*arguments)
        lane.hear(device, **news)
        return proof

    with mock.patch.object(lane.link, "status_proof", side_effect=fetch_proof_slowly) as request:
        assert not await drives_in(lane, mrn)
    request.assert_called()
