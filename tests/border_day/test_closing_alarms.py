"""Closing an alarm holds its truck and frees nobody, on real lanes with a real gateway and the officer's commands."""

import errno
import os
from contextlib import suppress
from unittest import mock

import pytest

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core import reports
from comity._api.bridge.lane.shell import state_file
from comity._api.bridge.lane.shell.status import StatusReporter, report_to_all
from comity._api.client.errors import Unavailable, Unreachable
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.holds import alarms as alarm_holds
from comity._api.gateway.holds import store
from comity._api.gateway.holds.store import TruckHolds
from comity._api.protocol.lanes import MAX_HOLDS, alarm_hold_id
from comity._api.protocol.problems import Problem
from tests.border_day.gateway_site import GATEWAY, gateway_site
from tests.support.contracts import customs
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_SYSTEM, WHY, box
from tests.support.lanes.lane_status import status_of
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE, TRAILER, trip

SPARE = "KZ/905TRK16"
REASON = ("--reason", "Potash fertiliser")


@pytest.fixture
def site(request, tmp_path):
    with gateway_site(tmp_path, **getattr(request, "param", {})) as site:
        site.sister = trip(site.ledger, "started", vehicle=BEHIND, trailer="KZ/99ZZZ02")
        yield site


def raise_alarm(site, plate=BEHIND, *, is_cut_off=False):
    """Return the command that closes it, without its truck."""
    site.wait(1)
    site.first.link.is_down = is_cut_off
    site.raise_alarm(plate)
    site.wait(1, 6)
    place = (site.first.file,) if is_cut_off else GATEWAY
    return ("close-alarm", site.open_alarms(*place)[-1], *place, *(REASON if is_cut_off else ()))


def reconnect(site):
    site.first.link.is_down = False
    site.wait()


def change_tractor(site, mrn):
    site.ledger.do("amend", KZ, mrn, {"vehicle": SPARE, "reason_code": "vehicle_fault"})


@pytest.mark.parametrize("is_cut_off", [False, True])
@pytest.mark.parametrize("named", ["tractor", "trailer", "mrn"])
def test_every_name_holds_the_whole_truck_and_gives_its_trip_one_finding(site, named, is_cut_off):
    ledger = site.ledger
    mrn = ledger.trip(
        ledger.declare(containers=[box(1)]), "started", vehicle=PLATE, trailer=TRAILER, containers=[box(1)]
    )
    name = {"tractor": "kz 778 авс 18", "trailer": TRAILER, "mrn": mrn}[named]
    site.command(*raise_alarm(site, is_cut_off=is_cut_off), "--truck", name, status=0)
    site.wait(1)
    reconnect(site)
    assert site.held_names() == {PLATE, TRAILER, box(1), mrn}
    assert [ledger.open(each) for each in (mrn, site.sister)] == [["reported"]] * 2


def test_confirming_the_finding_or_resuming_opens_no_barrier_and_lifting_the_hold_does(site):
    mrn = trip(site.ledger, "started")
    site.command(*raise_alarm(site, PLATE), "--truck", PLATE, status=0)
    site.answer_findings(mrn, "confirmed")
    for event, payload in (("incident", {"code": "customs_hold"}), ("resume", {})):
        site.gateway.submit(site.gateway.sign(event, mrn, **payload))
    site.wait()
    assert [site.passes(lane, mrn) for lane in site.lanes] == [False, False]
    site.gateway.set_hold(mrn, False)
    site.wait()
    assert (site.held_names(), site.passes(site.second, mrn)) == (set(), True)


@pytest.mark.parametrize("is_closed_without_truck", [False, True])
@pytest.mark.parametrize("event", ["answer", "resume"])
def test_confirming_the_finding_holds_a_truck_that_no_closure_has_named(site, event, is_closed_without_truck):
    mrn = trip(site.ledger, "started")
    closing = raise_alarm(site, PLATE)
    if is_closed_without_truck:
        site.command(*closing, "--no-truck", status=0)
    answer = {"findings": [1], "verdict": "confirmed", **WHY} if event == "answer" else {}
    confirmation = site.gateway.submit(site.gateway.sign(event, mrn, **answer))
    site.wait()
    assert (site.ledger.open(mrn), site.passes(site.second, mrn)) == ([], False)
    site.gateway.set_hold(mrn, False)
    site.gateway.submit(confirmation)
    site.wait()
    assert site.passes(site.second, mrn)


def test_an_alarm_is_on_record_before_its_truck_can_start(site):
    mrn = trip(site.ledger, "sealed")
    raise_alarm(site, PLATE)
    assert site.ledger.open(mrn) == ["reported"]


def test_a_settled_alarm_suspects_no_similar_plate_once_its_own_trip_has_ended(site):
    mrn = trip(site.ledger, "started")
    site.command(*raise_alarm(site, PLATE), "--truck", PLATE, "--harmless", *REASON, status=0)
    site.wait()
    site.ledger.on(mrn, "discharged")
    neighbour = trip(site.ledger, "started", vehicle=NEAR, trailer=None)
    site.wait(60, 60, 60)
    assert site.passes(site.first, neighbour)


def confirmation_for_truck_in_lane(site):
    mrn = trip(site.ledger, "started")
    raise_alarm(site, PLATE)
    site.drive_in(site.second, mrn)
    assert not site.opens(site.second)
    return mrn, site.gateway.sign("answer", mrn, findings=[1], verdict="confirmed", **WHY)


def test_a_lane_that_sees_the_confirmation_before_its_next_report_keeps_the_truck(site):
    _, confirmation = confirmation_for_truck_in_lane(site)
    site.gateway.submit(confirmation)
    site.ledger.now_ms += 2_000
    with mock.patch.object(site.second, "run_once", site.second.work):
        assert not site.run(site.second)


@pytest.mark.parametrize("gateways", [1, 2])
@pytest.mark.parametrize("error", [Unreachable("reset"), Unavailable("storage_unavailable", {})])
def test_a_lane_that_sees_the_confirmation_and_cannot_fetch_the_holds_keeps_the_truck(site, error, gateways):
    _, confirmation = confirmation_for_truck_in_lane(site)
    lane = site.second
    reporters = [StatusReporter(lane.lane, lane.link, DeviceHealth(), [], id) for _ in range(gateways)]
    report_to_all(lane.lane, reporters)
    site.run(lane)
    site.gateway.submit(confirmation)
    site.ledger.now_ms += 2_000
    with (
        mock.patch.object(site.second, "run_once", site.second.work),
        mock.patch.object(site.second.link, "_report_lane", side_effect=error),
    ):
        assert not site.run(lane)
        assert not site.opens(lane)


@pytest.mark.parametrize("is_subject", [False, True])
def test_a_ruling_holds_the_truck_of_an_alarm(site, is_subject):
    mrn = trip(site.ledger, "started")
    raise_alarm(site, PLATE)
    subject, other = (mrn, site.sister) if is_subject else (site.sister, mrn)
    when = {"happened_ms": site.ledger.now_ms}
    ruling = {"result": "departing", "also": [{"mrn": other, **when}], **when, **WHY}
    site.ledger.do("rule", CN, subject, ruling)
    site.gateway.submit(site.gateway.sign("rule", subject, **ruling))
    assert (site.ledger.open(mrn), site.held_names()) == ([], {PLATE, TRAILER, mrn})


@pytest.mark.parametrize(
    ("stage", "event", "signer", "payload"),
    [("sealed", "end", KZ_SYSTEM, {"result": "cancelled"}), ("started", "turn_back", KZ, {})],
)
def test_ending_the_trip_of_an_alarm_holds_its_truck_on_the_next(site, stage, event, signer, payload):
    mrn = trip(site.ledger, stage)
    raise_alarm(site, PLATE)
    site.gateway.submit(site.gateway.sign(event, mrn, signer, **payload, **WHY))
    assert not site.passes(site.second, trip(site.ledger, "started"))


def test_a_finding_that_arrives_just_before_a_resumption_holds_its_truck(site):
    mrn = trip(site.ledger, "started")
    site.ledger.do("incident", KZ, mrn, {"code": "customs_hold"})
    both = site.gateway.sign("read", mrn, GATE, found=["alarm of portal"]).raw + site.gateway.sign("resume", mrn).raw
    site.gateway.request("POST", "statements?wait=committed", media_type="application/cbor-seq", content=both)
    assert (site.ledger.open(mrn), site.held_names()) == ([], {PLATE, TRAILER, mrn})


def test_repeating_an_old_resumption_holds_no_truck_of_a_later_alarm(site):
    mrn = trip(site.ledger, "started")
    site.gateway.submit(site.gateway.sign("incident", mrn, code="customs_hold"))
    resumption = site.gateway.submit(site.gateway.sign("resume", mrn))
    raise_alarm(site, PLATE)
    site.gateway.submit(resumption)
    assert (site.ledger.open(mrn), site.held_names()) == (["reported"], set())


def test_a_finding_stays_open_if_its_hold_cannot_be_stored(site):
    mrn, confirmation = confirmation_for_truck_in_lane(site)
    failing = mock.patch.object(TruckHolds, "add_for_alarm", side_effect=StorageUnavailable("notices", "full"))
    with failing, pytest.raises(AssertionError, match="storage-unavailable"):
        site.gateway.submit(confirmation)
    assert (site.ledger.open(mrn), site.opens(site.second)) == (["reported"], False)


def test_discharging_a_truck_that_has_turned_back_holds_it_on_its_next_trip(site):
    mrn = trip(site.ledger, "started")
    raise_alarm(site, PLATE)
    site.ledger.do("turn_back", KZ, mrn, WHY)
    site.gateway.submit(site.gateway.sign("discharge", mrn, **WHY))
    assert not site.passes(site.second, trip(site.ledger, "started"))


def test_repeating_a_confirmation_holds_no_new_tractor(site):
    mrn, confirmation = confirmation_for_truck_in_lane(site)
    site.gateway.submit(confirmation)
    site.gateway.set_hold(mrn, False)
    change_tractor(site, mrn)
    site.gateway.submit(confirmation)
    assert site.held_names() == set()


def test_a_forged_confirmation_holds_nobody(site):
    _, confirmation = confirmation_for_truck_in_lane(site)
    forged = confirmation.raw[:-8] + bytes(8)
    response = site.gateway.request("POST", "statements", media_type="application/cose", content=forged)
    assert response.json()["outcome"] == "signature_invalid"
    assert site.held_names() == set()


def test_a_tractor_that_the_lane_had_stored_does_not_stand_in_for_the_truck(site):
    mrn = trip(site.ledger, "started")
    site.wait()
    site.first.link.is_down = True
    change_tractor(site, mrn)
    site.wait(600)
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", mrn, status=0)
    site.wait(1)
    reconnect(site)
    assert site.held_names() >= {SPARE, TRAILER, mrn}


def test_freeing_the_tractor_on_the_lanes_machine_still_passes_the_trailer_on(site):
    mrn = trip(site.ledger, "started")
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, status=0)
    site.wait(1)
    site.command("lift", PLATE, site.first.file, status=0)
    site.wait(1)
    change_tractor(site, mrn)
    reconnect(site)
    assert site.held_names() >= {TRAILER, mrn}


def test_a_hold_is_passed_on_while_the_validators_do_not_answer_and_is_extended_later(site):
    customs.lane(site.ledger, site.first.who, "reach_border", "offer")
    mrn = trip(site.ledger, "sealed")
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    site.wait(1)
    with mock.patch.object(alarm_holds, "_trucks_meant", side_effect=TimeoutError):
        reconnect(site)
    assert site.held_names() == {PLATE}
    site.wait()
    assert site.held_names() == {PLATE, TRAILER, mrn}


def test_lifting_the_hold_on_a_finished_trip_leaves_its_vehicle_held(site):
    earlier = trip(site.ledger, "started")
    site.command(*raise_alarm(site), "--truck", TRAILER, status=0)
    site.wait()
    site.answer_findings(earlier, "misread")
    site.ledger.on(earlier, "discharged")
    site.gateway.set_hold(earlier, False)
    assert site.held_names() == {PLATE, TRAILER}


@pytest.mark.parametrize("is_cut_off", [False, True])
def test_a_plate_without_a_trip_is_freed_at_the_gateway(site, is_cut_off):
    site.command(*raise_alarm(site, is_cut_off=is_cut_off), "--truck", SPARE, "--unexpected", status=0)
    site.wait(1)
    reconnect(site)
    with mock.patch.dict(os.environ, COMITY_GATEWAY=GATEWAY[1]):
        assert "give either" in site.command("lift", SPARE, status=2).output
    site.command("lift", SPARE, *GATEWAY, status=0)
    site.wait()
    assert (site.held_names(), [lane.lane.core.state.holds for lane in site.lanes]) == (set(), [{}, {}])


def test_a_second_press_lifts_the_holds_for_which_the_card_had_no_room(site):
    mrn = trip(site.ledger, "started")
    for _ in range(6):
        site.command(*raise_alarm(site, ""), "--truck", PLATE, status=0)
        site.wait(10)
    site.answer_findings(mrn, "misread")
    site.drive_in(site.second, mrn)
    for _ in range(2):
        assert not site.opens(site.second)
        site.press(site.second, "release")
    assert (site.held_names(), site.opens(site.second)) == (set(), True)


def test_freeing_the_tractor_frees_no_trailer(site):
    ledger = site.ledger
    loaded = trip(ledger, "sealed")
    site.command(*raise_alarm(site), "--truck", PLATE, status=0)
    change_tractor(site, loaded)
    clean = trip(ledger, "started", trailer="KZ/77NEW02")
    site.drive_in(site.second, clean)
    assert not site.opens(site.second)
    site.press(site.second, "release")
    assert site.opens(site.second)
    assert site.held_names() == {loaded, TRAILER}


def test_a_held_trailer_shows_on_a_later_trip_and_is_released_there(site):
    site.command(*raise_alarm(site), "--truck", TRAILER, "--unexpected", status=0)
    later = trip(site.ledger, "started", vehicle=SPARE)
    assert site.gateway.ask(f"view/escort/{later}")["hold"]["alarm"]
    assert not site.passes(site.second, later)
    site.gateway.set_hold(later, False)
    assert site.passes(site.second, later)


@pytest.mark.parametrize("is_planned", [False, True])
def test_a_chinese_plate_may_be_typed_without_its_province(site, is_planned):
    mrn = is_planned and trip(site.ledger, "started", vehicle="CN/新G52301")
    site.command(*raise_alarm(site), "--truck", "CN/G52301", *["--unexpected"] * (not is_planned), status=0)
    assert (TRAILER in site.held_names()) == is_planned
    site.drive_in(site.second, mrn := mrn or trip(site.ledger, "started", vehicle="CN/新G52301"))
    site.answer_findings(mrn)
    assert not site.opens(site.second)
    site.answer_findings(mrn)
    site.press(site.second, "release")
    assert site.opens(site.second)


def test_a_plate_that_may_mean_two_trucks_leaves_the_alarm_open(site):
    for province, trailer in (("新", TRAILER), ("甘", "KZ/77NEW02")):
        trip(site.ledger, "started", vehicle=f"CN/{province}G52301", trailer=trailer)
    assert "may mean" in site.command(*raise_alarm(site), "--truck", "CN/G52301", status=1).output
    assert (len(site.open_alarms()), site.held_names()) == (1, set())


def test_a_trip_that_changes_its_tractor_while_the_lane_is_cut_off_is_held_in_that_lane_at_once(site):
    mrn = trip(site.ledger, "sealed")
    result = site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    assert f"comity bridge stop {PLATE} lane.toml" in result.stderr
    site.wait(1)
    change_tractor(site, mrn)
    site.ledger.do("start", KZ_SYSTEM, mrn)
    site.first.start()
    site.first.link.is_down = False
    assert not site.passes(site.first, mrn)
    assert site.held_names() == {PLATE, SPARE, TRAILER, mrn}


def test_the_command_names_all_that_the_other_lanes_must_stop(site):
    mrn = trip(site.ledger, "started")
    advice = site.command(*raise_alarm(site, is_cut_off=True), "--truck", mrn, status=0).stderr
    assert [line.split()[3] for line in advice.splitlines() if "bridge stop" in line] == [PLATE, TRAILER]


def test_lifting_the_stop_at_another_lane_leaves_the_hold_that_has_replaced_it(site):
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    site.command("stop", PLATE, site.second.file, "--without-pass", *REASON, status=0)
    reconnect(site)
    assert "keeps the hold" in site.command("lift", PLATE, site.first.file, site.second.file, status=0).output
    mrn = trip(site.ledger, "started")
    assert [site.passes(lane, mrn) for lane in site.lanes] == [False, False]


def test_a_typed_plate_is_not_taken_for_a_misreading_of_its_sisters(site):
    near = trip(site.ledger, "started", vehicle=NEAR)
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    reconnect(site)
    assert site.passes(site.first, near)


def test_a_wrong_plate_that_is_lifted_on_the_lanes_machine_stops_no_later_trip(site):
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    site.wait(1)
    site.command("lift", PLATE, site.first.file, status=0)
    site.wait(1)
    reconnect(site)
    assert (site.held_names(), site.passes(site.first, trip(site.ledger, "started"))) == (set(), True)


@pytest.mark.parametrize("plate", ["", BEHIND])
def test_an_alarm_just_after_a_local_closure_is_no_repeat_of_the_closed_one(site, plate):
    site.first.link.is_down = True
    site.raise_alarm(plate)
    (alarm,) = site.open_alarms(site.first.file)
    site.command("close-alarm", alarm, site.first.file, "--no-truck", *REASON, status=0)
    site.ledger.now_ms += 100
    site.raise_alarm(plate)
    assert site.open_alarms(site.first.file) == [alarm + 100]


# ---- harmless alarms


@pytest.mark.parametrize("site", [{}, {"required": ("portal",)}], indirect=True)
@pytest.mark.parametrize("portal_reads", [PLATE, BEHIND, "KZ/060WWW02", ""])
@pytest.mark.parametrize("stands_in_lane", [False, True])
def test_one_command_releases_the_truck_of_a_harmless_alarm(site, portal_reads, stands_in_lane):
    mrn = trip(site.ledger, "started")
    following = trip(site.ledger, "planned")
    if stands_in_lane:
        site.drive_in(site.first, mrn)
    site.command(*raise_alarm(site, portal_reads), "--truck", PLATE, "--harmless", *REASON, status=0)
    assert site.opens(site.first) if stands_in_lane else site.passes(site.first, mrn)
    (finding,) = site.ledger.view(mrn)["finding_details"]
    assert (finding["verdict"], finding["answered_by"], finding["reason"]) == ("misread", KZ, REASON[1])
    assert finding["awaits_second_source"]
    assert (site.held_names(), site.ledger.open(following)) == (set(), [])
    assert bool(site.ledger.open(site.sister)) == (portal_reads == BEHIND)


def test_an_answer_that_is_quicker_than_the_lane_is_followed_by_no_second_finding(site):
    mrn = trip(site.ledger, "started")
    order = {"terminal": site.first.who, "lane": "1", "visit": raise_alarm(site, PLATE)[1], "order": "close_alarm"}
    site.gateway.ask("lanes/orders", method="POST", json=order | {"truck": PLATE, "harmless": True, "reason": "Tiles"})
    with mock.patch.object(reports, "due", return_value=[]):
        site.wait(1)
    site.answer_findings(mrn, "misread")
    assert site.passes(site.first, mrn)


def test_a_harmless_alarm_lifts_no_earlier_hold(site):
    mrn = trip(site.ledger, "started")
    site.command(*raise_alarm(site, PLATE), "--truck", PLATE, status=0)
    result = site.command(*raise_alarm(site, PLATE), "--truck", PLATE, "--harmless", *REASON, status=0)
    assert "was held before" in result.stderr
    assert not site.passes(site.first, mrn)


def test_a_harmless_alarm_needs_a_truck_a_reason_and_a_gateway(site):
    command = raise_alarm(site)
    for wrong in (("--truck", BEHIND), ("--no-truck", *REASON), ("--truck", BEHIND, *REASON, site.first.file)):
        site.command(*command, "--harmless", *wrong, status=2)
    order = {"terminal": site.first.who, "lane": "1", "visit": command[1], "order": "close_alarm", "harmless": True}
    for wrong in ({"truck": BEHIND}, {"reason": "Tiles"}, {"truck": BEHIND, "reason": "Tiles", "order": "hold"}):
        assert site.gateway.request("POST", "lanes/orders", json=order | wrong).status_code == 400
    assert site.open_alarms() == [command[1]]


# ---- whose hold reaches the other lanes


def reported_hold(name, **more):
    return {"id": alarm_hold_id("1", name), "names": [name], "by": KZ, **more}


@pytest.mark.parametrize(
    ("steps", "closure", "is_taken"), [(("offer",), True, True), (("offer",), False, False), (("load",), True, False)]
)
def test_only_a_customs_lanes_hold_for_an_alarm_reaches_the_other_lanes(site, steps, closure, is_taken):
    mrn = trip(site.ledger, "started")
    terminal = site.ledger.enrol("kz/lane/third", "terminal")
    customs.lane(site.ledger, terminal, *steps)
    hold = reported_hold(PLATE, **({"closure": {"id": "1", "since_ms": 1}} if closure else {}))
    site.gateway.ask("lanes/status", terminal, "PUT", json=status_of(mrn) | {"other_holds": [hold]})
    assert site.passes(site.second, mrn) != is_taken


def test_a_yard_that_was_enrolled_without_steps_holds_no_truck_elsewhere(site):
    terminal = site.ledger.enrol("kz/lane/third", "terminal")
    status = status_of(site.sister) | {
        "step": "load",
        "other_holds": [reported_hold(PLATE, closure={"id": "1", "since_ms": 1})],
    }
    site.gateway.ask("lanes/status", terminal, "PUT", json=status)
    assert site.held_names() == set()


def test_a_lane_cannot_choose_the_id_or_the_author_of_a_hold_or_use_up_the_officers_room(site, monkeypatch):
    monkeypatch.setattr(alarm_holds, "_ROOM_FOR_LANES", 1)
    holds = [reported_hold(plate, id="another", closure={"id": "1", "since_ms": 1}) for plate in (NEAR, SPARE)]
    status = status_of(site.sister) | {"other_holds": holds}
    answer = site.gateway.ask("lanes/status", site.first.who, "PUT", json=status)
    assert [(hold["id"], hold["by"]) for hold in answer["holds"]] == [(alarm_hold_id("1", NEAR), site.first.who)]


def test_a_recall_that_holds_all_it_can_leaves_room_for_alarms(site):
    holds = site.gateway.gateway.lane_board.holds
    with mock.patch.object(holds, "all"), suppress(Problem):  # reading all after each would be slow
        for number in range(MAX_HOLDS):
            holds.place(str(number), [f"fleet/R-{number}"], KZ, reason="recall")
    assert len(holds.all()) == 900
    closed_at_lane = [reported_hold(f"fleet/A-{n}", closure={"id": "1", "since_ms": 1}) for n in range(100)]
    status = status_of(site.sister) | {"other_holds": closed_at_lane}
    site.gateway.ask("lanes/status", site.first.who, "PUT", json=status)
    site.command(*raise_alarm(site), "--truck", SPARE, "--unexpected", status=0)
    assert SPARE in site.held_names()
    assert "fleet/A-0" in site.held_names()


def test_a_card_of_another_truck_lifts_no_hold_of_an_alarm(site):
    site.command(*raise_alarm(site), "--truck", SPARE, "--unexpected", status=0)
    status = status_of(site.sister)
    (truck,) = status["trucks"]
    truck.update(holds=[hold.id for hold in site.gateway.gateway.lane_board.holds.all()], orders=["release"])
    site.gateway.report(status)
    order = {"terminal": site.gateway.terminal, "lane": status["lane"], "visit": truck["visit"], "order": "release"}
    site.gateway.ask("lanes/orders", method="POST", json=order)
    assert site.held_names() == {SPARE}


def test_the_other_side_closes_no_alarm(site):
    order = {"terminal": site.first.who, "lane": "1", "visit": raise_alarm(site)[1], "order": "close_alarm"}
    assert site.gateway.request("POST", "lanes/orders", CN, json=order | {"truck": BEHIND}).status_code == 404


# ---- failing storage


def test_an_alarm_stays_open_if_the_gateway_cannot_store_all_its_holds(site, monkeypatch):
    trip(site.ledger, "started")
    order = {"terminal": site.first.who, "lane": "1", "visit": raise_alarm(site)[1], "order": "close_alarm"}
    monkeypatch.setattr(store, "MAX_HOLDS", 2)
    assert site.gateway.request("POST", "lanes/orders", json=order | {"truck": PLATE}).is_error
    site.wait()
    assert (site.open_alarms(), site.held_names()) == ([order["visit"]], set())


def test_an_alarm_stays_open_until_the_lane_has_stored_its_hold(site):
    lane = site.first.lane
    site.command(*raise_alarm(site, is_cut_off=True), "--truck", PLATE, "--unexpected", status=0)
    full_disk = mock.patch.object(state_file, "replace_file", side_effect=OSError(errno.ENOSPC, "full"))
    with full_disk, pytest.raises(OSError, match="full"):
        lane._take_closures()
    assert (len(lane.core.state.alarms), lane.core.state.results) == (1, {})
    reconnect(site)
    assert (site.open_alarms(), site.held_names()) == ([], {PLATE})


def test_root_closes_no_alarm_in_the_data_of_another_user(site):
    command = raise_alarm(site, is_cut_off=True)
    if os.geteuid() == 0:
        os.chown(site.first.folder, 65534, -1)
    with mock.patch("os.geteuid", return_value=0):
        assert "not as root" in site.command(*command, "--no-truck", status=3).output
    assert not (site.first.folder / "closed-alarms").exists()


# ---- a replaced lane


@pytest.mark.parametrize("days", [0, 30])
def test_a_replaced_lane_starts_shut_and_a_restarted_one_does_not(site, days):
    site.wait(1)
    site.second.start()
    site.first.replace_machine()
    site.wait(days * 86_400 + 1, 1)
    mrn = trip(site.ledger, "started")
    assert not site.passes(site.first, mrn)
    (alarm,) = site.open_alarms()
    assert "replaced lane" in site.command("alarms", *GATEWAY).output
    site.command("close-alarm", alarm, *GATEWAY, "--no-truck", status=0)
    site.first.start()
    assert site.passes(site.first, mrn)


def test_a_replaced_lane_is_told_again_if_the_answer_was_lost(site):
    site.wait(1)
    site.first.replace_machine()
    for _ in range(2):
        assert site.first.link.ask("lanes/status", "PUT", json=site.first.reporter.status())["replaced"]


def test_closing_the_lost_alarm_of_a_replaced_lane_still_holds_its_truck(site):
    mrn = trip(site.ledger, "started")
    command = raise_alarm(site)
    site.first.replace_machine()
    assert "no longer has" in site.command(*command, "--truck", PLATE, status=1).output
    assert not site.passes(site.second, mrn)
