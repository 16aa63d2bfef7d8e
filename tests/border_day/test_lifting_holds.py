"""Every hold is listed, every lift is kept, and that of an alarm's hold is a task until the ledger has its note."""

import json
from contextlib import suppress
from types import SimpleNamespace
from unittest import mock

import pytest

from comity._api.bridge.lane.core.events import SideHolds
from comity._api.bridge.lane.core.state import Hold
from comity._api.documents.assessment_text import remark_text
from comity._api.gateway.holds import alarms as alarm_holds
from comity._api.gateway.holds.listing import TripFinder
from comity._api.gateway.server import maintenance
from comity._api.gateway.upstream.current_movements import CurrentMovementSource
from comity._api.protocol.lanes import MAX_LOCAL_LIFTS, MAX_LOCAL_STOPS, MAX_REASON_CHARS
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.note_roles import lifting_note
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from comity._contracts.verdict.movement import summarise
from comity._nodes.cli import truck_hold_review
from comity._nodes.cli.record_text import stopped_text
from comity._nodes.cli.statements import truck_holds
from tests.border_day.gateway_site import GATEWAY, gateway_site
from tests.support.commands import run_command
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import POLICY, IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_SYSTEM, STEPPE, WHY
from tests.support.harnesses.signed_chain import SignedChain
from tests.support.lanes.lane_status import status_of
from tests.support.lanes.single_trucks import PLATE, TRAILER, trip

STRANGER = "KZ/905TRK16"


@pytest.fixture
def site(tmp_path):
    with gateway_site(tmp_path) as site:
        yield site


def hold_for_alarm(site, plate):
    site.wait(1)
    site.raise_alarm(plate)
    site.wait(1, 6)
    site.command(
        "close-alarm", *site.open_alarms(), *GATEWAY, "--truck", plate, "--unexpected", "--reason", "Cs-137", status=0
    )
    site.wait(1)


@pytest.fixture
def mrn(site):
    """A trip that is held after a confirmed alarm."""
    mrn = trip(site.ledger, "started")
    hold_for_alarm(site, PLATE)
    site.answer_findings(mrn)
    return mrn


def note_under_escort_9(site, who, mrn, note):
    """Records may have a lift's note in another's name, which later versions reject."""
    site.ledger.under("escort", 9).do("note", who, mrn, note)
    site.ledger.under("escort", NEWEST_ESCORT)


def listed(site):
    return site.gateway.ask("lanes/holds?lifted_days=1")


def movement(site, *words, status=0, **options):
    return site.comity("movement", *words, *GATEWAY, status=status, **options)


def test_the_commands_show_a_held_truck_and_advise_no_step(site, mrn):
    hold_for_alarm(site, STRANGER)
    trip(site.ledger, "started", vehicle="KZ/123XYZ02", trailer="KZ/99ZZZ02")
    holds = movement(site, "holds").stdout
    assert f"alarm confirmed: Cs-137 ({KZ}, " in holds
    assert STRANGER in holds
    assert PLATE not in movement(site, "holds", "905 trk").stdout
    held = json.loads(movement(site, "list", "--state", "held", "--json").stdout)["movements"]
    assert [each["mrn"] for each in held] == [mrn]
    shown = movement(site, "show", mrn, "--summary").stdout
    assert "nothing until an officer lifts the hold" in shown
    assert "movement offer" not in shown
    assert "reported" not in shown
    assert f"{STRANGER} is held" in site.comity("queue", *GATEWAY, status=0).stderr


@pytest.mark.parametrize("who", [CN, STEPPE, GATE])
def test_only_this_sides_officers_see_the_list_and_the_reasons(site, mrn, who):
    assert site.gateway.request("GET", "lanes/holds", who).status_code == 404
    assert "Cs-137" not in site.gateway.request("GET", f"view/escort/{mrn}", who).text


def test_a_person_at_a_terminal_reviews_the_hold_gives_a_reason_and_signs_the_note(site, mrn, monkeypatch):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    declined = movement(site, "resume", mrn, input="Source removed\nn\n", status=1)
    assert "Cs-137" in declined.stderr
    assert site.gateway.is_held(mrn)
    movement(site, "resume", mrn, input=" \nSource removed\ny\n")
    (lift,) = listed(site)["lifted"]
    (note,) = site.ledger.view(mrn)["notes"]
    assert lift["by"] == KZ
    assert lift["reason"] == "Source removed"
    assert note["note"] is None
    assert listed(site)["trucks"] == []
    assert listed(site)["unrecorded"] == []


@pytest.mark.parametrize("version", [9, 10])
def test_the_note_changes_no_remark_and_the_audit_names_who_lifted_and_who_signed(version, tmp_path):
    with local_gateway(border=IndexedPost(version)) as post:
        mrn = post.border.trip(post.border.declare(), "planned")
        before = summarise(post.border.movement(mrn)).remarks
        post.submit(post.sign("note", mrn, **lifting_note(GATE)))
        assert summarise(post.border.movement(mrn)).remarks == before
        post.border.time_ms = post.border.now_ms
        SignedChain.export_for_audit(post.border, tmp_path / "archive")
    (tmp_path / "a.policy").write_bytes(POLICY)
    audit = run_command("audit", tmp_path / "archive", "--policy", tmp_path / "a.policy")
    assert f"{mrn}: the hold of an alarm was lifted ({GATE}); signed by {KZ}" in audit.output


def test_a_hold_that_is_placed_during_the_review_stays(site, mrn):
    reviewed = [hold["id"] for hold in listed(site)["trucks"][0]["holds"]]
    site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "reason": "Tip-off"})
    site.gateway.ask("lanes/orders", method="POST", json={"order": "release", "holds": reviewed, "reason": "Clean"})
    assert [hold["reason"] for hold in listed(site)["trucks"][0]["holds"]] == ["Tip-off"]


def test_a_released_programs_lifting_is_a_task_that_only_its_own_note_ends(site, mrn):
    site.ledger.do("note", KZ, mrn, lifting_note(KZ))
    site.wait(120)
    site.gateway.set_hold(mrn, False)
    note_under_escort_9(site, CN, mrn, lifting_note(KZ))
    note_under_escort_9(site, KZ, mrn, lifting_note(GATE))
    site.ledger.do("note", KZ, mrn, {"kind": "reference", "record": f"registry/{KZ}"})
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]
    movement(site, "holds", "--sign-notes")
    assert listed(site)["unrecorded"] == []


def test_holds_are_listed_and_lifted_without_the_ledger_and_the_note_is_due_afterwards(site, mrn):
    with mock.patch.object(TripFinder, "trips_of", side_effect=Problem("validators_unreachable")):
        assert not listed(site)["complete"]
        for name in (mrn, TRAILER):
            site.gateway.ask("lanes/orders", method="POST", json={"order": "release", "truck": name})
        lift = site.command("lift", PLATE, *GATEWAY, "--reason", "Clean", status=0)
    assert "its note is not recorded" in lift.stderr
    assert PLATE not in site.held_names()
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


def test_a_lifting_on_a_lanes_machine_is_recorded_once_and_frees_no_other_lane(site, mrn):
    site.first.link.is_down = True
    site.command("lift", PLATE, site.first.file, "--reason", "Source removed", status=0)
    site.first.link.is_down = False
    site.wait()
    (task,) = listed(site)["unrecorded"]
    assert task["by"] == site.first.who
    assert task["reason"].startswith("Source removed (user ")
    assert PLATE in site.held_names()
    movement(site, "holds", "--sign-notes")
    site.wait()
    assert listed(site)["unrecorded"] == []
    assert len(listed(site)["lifted"]) == 1


def test_a_lifting_at_a_released_lane_is_a_task_too(site, mrn):
    ids = [hold["id"] for hold in listed(site)["trucks"][0]["holds"]]
    site.gateway.report(status_of(mrn) | {"holds": ids, "lifted_holds": ids})
    assert [task["by"] for task in listed(site)["unrecorded"]] == [GATE]


@pytest.mark.parametrize("is_planned_while_held", [True, False])
def test_a_plates_hold_needs_a_note_only_on_a_trip_that_it_has_stopped(site, is_planned_while_held):
    hold_for_alarm(site, PLATE)
    stopped = [trip(site.ledger, "sealed")] if is_planned_while_held else []
    site.gateway.ask("lanes/orders", method="POST", json={"order": "release", "truck": PLATE})
    trip(site.ledger, "planned")
    assert [task["movement"] for task in listed(site)["unrecorded"]] == stopped


def test_a_truck_that_has_backed_out_is_not_called_held_after_the_lifting(site, mrn):
    site.drive_in(site.second, mrn)
    site.opens(site.second)
    site.press(site.second, "aside")
    site.wait(1)
    site.second.leave()
    site.wait()
    assert [card["why"] for card in site.second.reporter.status()["trucks"]] == ["stopped"]
    site.gateway.set_hold(mrn, False)
    site.wait()
    assert [card["why"] for card in site.second.reporter.status()["trucks"]] == ["hold_lifted"]
    assert "stopped" not in [alert["why"] for alert in site.gateway.ask("gates")["gates"]]


@pytest.mark.parametrize(("verdict", "words"), [("confirmed", "alarm confirmed"), ("misread", "alarm dismissed")])
def test_a_remark_says_only_what_is_known_of_an_alarm(site, verdict, words):
    mrn = trip(site.ledger, "started")
    hold_for_alarm(site, PLATE)
    site.answer_findings(mrn, verdict)
    text = " ".join(map(remark_text, summarise(site.ledger.movement(mrn)).remarks))
    assert words in text
    assert "misread" not in text
    assert "reported difference" not in text


def test_an_order_is_given_once_for_each_key_and_content():
    with local_gateway() as post:
        status = status_of(post.border.trip(post.border.declare(), "at_border"))
        post.report(status)
        visit = {"terminal": GATE, "lane": status["lane"], "visit": status["trucks"][0]["visit"]}
        for key, order in (("1", "aside"), ("1", "aside"), ("2", "aside"), ("1", "read_again")):
            post.ask("lanes/orders", method="POST", idempotency_key=key, json=visit | {"order": order})
        assert sorted(order["order"] for order in post.report(status)["orders"]) == ["aside", "aside", "read_again"]


def test_a_repeated_order_gets_its_first_receipt_after_the_lane_has_closed_the_alarm(site):
    trip(site.ledger, "started")
    site.raise_alarm(PLATE)
    site.wait(1, 6)
    alarm = {"terminal": site.first.who, "lane": site.first.lane.rules.name, "visit": site.open_alarms()[0]}
    order = alarm | {"order": "close_alarm", "truck": PLATE, "harmless": True, "reason": "Tiles"}
    first = site.gateway.ask("lanes/orders", method="POST", idempotency_key="1", json=order)
    site.wait()
    assert site.open_alarms() == []
    assert site.gateway.ask("lanes/orders", method="POST", idempotency_key="1", json=order) == first


def test_a_programs_note_ends_no_task(site, mrn):
    site.wait()  # for the holds that the confirmation places
    site.gateway.set_hold(mrn, False)
    note_under_escort_9(site, KZ_SYSTEM, mrn, lifting_note(KZ))
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


def test_a_lane_keeps_an_alarms_hold_whose_lifting_the_gateway_has_not_recorded(site, monkeypatch):
    monkeypatch.setattr(alarm_holds, "_ROOM_FOR_LANES", 0)
    mrn = trip(site.ledger, "started")
    lane = site.first
    site.raise_alarm(PLATE)
    site.wait(1, 6)
    site.command(
        "close-alarm", *site.open_alarms(), lane.file, "--truck", PLATE, "--unexpected", "--reason", "Cs-137", status=0
    )
    site.wait()
    site.answer_findings(mrn, "misread")
    site.drive_in(lane, mrn)
    assert not site.opens(lane)
    (card,) = lane.reporter.status()["trucks"]
    visit = {"terminal": lane.who, "lane": lane.lane.rules.name, "visit": card["visit"]}
    with mock.patch.object(site.gateway.gateway.lane_board.holds, "lift"):
        site.gateway.ask("lanes/orders", method="POST", json=visit | {"order": "release"})
    assert not site.opens(lane)
    site.press(lane, "release")
    assert site.opens(lane)
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


def test_an_alarms_hold_that_the_gateway_cannot_describe_is_not_lifted(site, mrn):
    status = status_of(mrn) | {"holds": ["alarm-1"]}
    status["trucks"][0] |= {"held": True, "holds": ["alarm-1"]}
    site.gateway.report(status)
    visit = {"terminal": GATE, "lane": status["lane"], "visit": status["trucks"][0]["visit"]}
    site.gateway.ask("lanes/orders", method="POST", json=visit | {"order": "release"})
    assert site.gateway.report(status)["lifted"] == []


@pytest.mark.parametrize("order", ["hold", "release"])
def test_a_terminal_is_not_told_why_a_truck_is_held_or_freed(site, mrn, order):
    status = status_of(mrn)
    site.gateway.report(status)
    visit = {"terminal": GATE, "lane": status["lane"], "visit": status["trucks"][0]["visit"]}
    site.gateway.ask("lanes/orders", method="POST", json=visit | {"order": order, "reason": "Tip-off"})
    assert "Tip-off" not in json.dumps(site.gateway.report(status))


def test_a_lifting_that_does_not_fit_into_a_lanes_report_is_a_task_too(site, mrn):
    ids = [hold["id"] for hold in listed(site)["trucks"][0]["holds"]]
    newer = [{"id": f"{n}", "names": [STRANGER], "by": KZ, "since_ms": 1, "entry": 0} for n in range(MAX_LOCAL_LIFTS)]
    site.gateway.report(status_of(mrn) | {"holds": ids, "lifted_holds": ids, "local_lifts": newer})
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


def test_a_lift_at_a_lane_stays_a_task_although_nobody_reads_the_list_for_several_trips(site):
    hold_for_alarm(site, STRANGER)
    mrn = trip(site.ledger, "started", vehicle=STRANGER)
    site.command("lift", STRANGER, site.first.file, "--reason", "Clean", status=0)
    site.wait()
    one_round = mock.patch.object(maintenance, "asyncio", mock.Mock(sleep=mock.AsyncMock(side_effect=InterruptedError)))
    with one_round, suppress(InterruptedError):
        site.gateway._portal.call(maintenance.sweep_notices, site.gateway.gateway, 0)
    site.answer_findings(mrn, "misread")
    site.ledger.on(mrn, "discharged")
    for _ in range(3):
        trip(site.ledger, "discharged", vehicle=STRANGER)
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


def test_a_script_lifts_a_recalls_hold_only_once_its_crossing_is_settled(site):
    mrn = trip(site.ledger, "started")
    site.ledger.do("registry.note", KZ, GATE, opening_note(GATE, "It read low", bytes(32)))
    recall = site.ledger.last_statement.id_hex
    for placed in ({"recall": recall}, {"reason": "Dog search"}):
        site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, **placed})

    assert "other holds would be lifted: Dog search" in movement(site, "resume", mrn, "--dry-run", status=1).stderr
    assert "other holds are lifted: Dog search" in movement(site, "resume", mrn, status=1).stderr
    site.ledger.do("note", KZ, mrn, recalling_note(recall, mrn))
    pending = site.ledger.last_statement.id
    assert "stays held for a recall" in movement(site, "resume", mrn, status=1).stderr
    assert [hold["kind"] for hold in listed(site)["trucks"][0]["holds"]] == ["recall"]

    site.ledger.do("note", KZ, mrn, citing_note(recall, settles=pending, result="satisfactory"))
    movement(site, "resume", mrn)
    assert listed(site)["trucks"] == []


def test_a_script_lifts_an_alarms_hold_only_if_it_says_so(site, mrn):
    site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "reason": "Tip-off"})

    assert "add --lift-alarm" in movement(site, "resume", mrn, status=1).stderr
    assert {hold["kind"] for hold in listed(site)["trucks"][0]["holds"]} == {"alarm"}

    movement(site, "resume", mrn, "--lift-alarm")
    assert listed(site)["trucks"] == []


def test_a_person_chooses_which_holds_to_lift(site, mrn, monkeypatch):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "reason": "Tip-off"})
    result = movement(site, "resume", mrn, input="n\ny\nSearched\ny\n", status=1)
    assert "still has another hold" in result.stderr
    assert {hold["kind"] for hold in listed(site)["trucks"][0]["holds"]} == {"alarm"}


def held_for_recall(site):
    """Return a trip that an open recall holds, and the note that would clear it."""
    mrn = trip(site.ledger, "started")
    site.ledger.do("registry.note", KZ, GATE, opening_note(GATE, "It read low", bytes(32)))
    recall = site.ledger.last_statement.id_hex
    site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "recall": recall})
    site.ledger.do("note", KZ, mrn, recalling_note(recall, mrn))
    return mrn, citing_note(recall, settles=site.ledger.last_statement.id, result="satisfactory")


@pytest.mark.parametrize(("answer", "status"), [("y", 0), ("n", 1)])
def test_a_person_lifts_the_hold_of_an_unsettled_recall_only_by_saying_so(site, monkeypatch, answer, status):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    mrn, _ = held_for_recall(site)

    result = movement(site, "resume", mrn, input=f"Reweighed\ny\n{answer}\n", status=status)

    assert "its crossing is NOT settled" in result.stderr
    assert site.gateway.is_held(mrn) == (answer == "n")


def test_a_person_lifts_a_recalls_hold_and_leaves_a_colleagues_signed_one(site, monkeypatch):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    mrn, clearance = held_for_recall(site)
    site.ledger.do("note", KZ, mrn, clearance)
    site.gateway.submit(site.gateway.sign("incident", mrn, code="customs_hold", note="Tip-off"))

    result = movement(site, "resume", mrn, input="y\nCleared\ny\n")

    assert "it stays held for: Tip-off" in result.stderr
    assert [hold["reason"] for hold in listed(site)["trucks"][0]["holds"]] == ["Tip-off"]
    assert site.ledger.movement(mrn).state == "held"


def test_a_person_lifts_one_of_two_signed_holds_and_the_ledger_keeps_the_stop(site, monkeypatch):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    mrn = site.ledger.trip(site.ledger.declare(), "started")
    for note in ("Permit", "Court order"):
        site.gateway.submit(site.gateway.sign("incident", mrn, code="customs_hold", note=note))

    movement(site, "resume", mrn, input="y\ny\nn\nPermit arrived\ny\n")

    assert [hold["reason"] for hold in listed(site)["trucks"][0]["holds"]] == ["Court order"]
    assert site.ledger.movement(mrn).state == "held"


def test_two_alarms_on_one_trip_are_separate_choices(site, mrn):
    site.ledger.do("read", GATE, mrn, {"found": ["alarm of scanner"]})
    site.gateway.gateway.lane_board.holds.place_for_alarm("2", [mrn], KZ, "Co-60")

    (truck,) = site.gateway.ask(f"lanes/holds/lift?movement={mrn}")["trucks"]

    choices = {hold["reason"]: hold["choice"] for hold in truck["holds"]}
    assert choices["Co-60"] != choices["Cs-137"]


def test_a_list_that_is_not_current_does_not_say_that_no_truck_is_held(site):
    site.gateway.is_lagging = True
    site.ledger.do("incident", KZ, trip(site.ledger, "started"), {"code": "customs_hold"})

    result = movement(site, "holds", status=3)

    assert "holds no truck" not in result.stdout
    assert "still reading the log" in result.stderr


def test_an_officer_reviews_the_restored_holds_by_command(site, mrn):
    site.gateway.replace_storage([])
    assert "holds --reviewed" in movement(site, "holds").stderr
    movement(site, "holds", PLATE, "--reviewed", status=2)
    assert listed(site)["unreviewed_ms"]

    result = movement(site, "holds", "--reviewed")

    assert "[restored]" in result.stderr
    assert listed(site)["unreviewed_ms"] is None
    assert site.gateway.is_held(mrn)


def test_a_change_of_tractor_ends_no_task(site):
    hold_for_alarm(site, PLATE)
    mrn = trip(site.ledger, "started")
    site.command("lift", PLATE, site.first.file, "--reason", "Clean", status=0)
    site.wait()
    site.ledger.do("amend", KZ, mrn, {"vehicle": STRANGER, **WHY})
    assert [task["movement"] for task in listed(site)["unrecorded"]] == [mrn]


@pytest.mark.parametrize("error", [ValueError("unreadable"), Problem("index_incomplete"), TimeoutError()])
def test_one_failed_look_up_hides_no_other_trip_and_no_task(site, mrn, error, monkeypatch):
    lift_trip(site, mrn)
    site.gateway.set_hold(mrn, True)
    hold_for_alarm(site, STRANGER)
    find = CurrentMovementSource.find

    async def failing(source, kind, name, *others):
        if name == STRANGER:
            raise error
        return await find(source, kind, name, *others)

    monkeypatch.setattr(CurrentMovementSource, "find", failing)
    answer = listed(site)
    assert not answer["complete"]
    assert [truck["names"][0] for truck in answer["trucks"]] == [STRANGER, PLATE]
    assert [task["movement"] for task in answer["unrecorded"]] == [mrn]


def test_the_review_shows_every_trip_that_the_lifting_frees(site, mrn, monkeypatch):
    monkeypatch.setattr(truck_hold_review, "_is_interactive", lambda: True)
    following = trip(site.ledger, "planned")
    assert following in movement(site, "resume", mrn, input="Clean\nn\n", status=1).stderr


def test_resuming_names_an_open_alarm_and_never_confirms_it(site):
    mrn = trip(site.ledger, "started")
    hold_for_alarm(site, PLATE)
    advice = f"comity movement answer {mrn} --finding 1"
    assert advice in movement(site, "resume", mrn, "--note", "Clean", "--lift-alarm").stderr
    refusal = movement(site, "resume", mrn, "--note", "Clean", status=1).stderr
    assert "would confirm an alarm" in refusal
    assert advice in refusal
    assert site.ledger.movement(mrn).timeline.open_findings()
    assert not site.gateway.is_held(mrn)


def test_a_lifting_says_how_its_alarm_was_answered(site, mrn):
    site.gateway.set_hold(mrn, False)
    assert "alarm confirmed: Cs-137" in movement(site, "holds", "--lifted", "1").stdout


def test_a_lanes_own_stop_is_listed_until_it_is_lifted_there(site):
    site.command("stop", STRANGER, site.first.file, "--without-pass", "--reason", "Veterinary alert", status=0)
    site.wait(1, 1)
    assert f"stops {STRANGER}: Veterinary alert" in movement(site, "holds", "905 trk").stdout
    assert STRANGER not in movement(site, "holds", PLATE).stdout
    assert json.loads(movement(site, "holds", "--json").stdout)["lane_stops"][0]["terminal"] == site.first.who
    assert "on that lane's machine" in movement(site, "resume", STRANGER, status=2).stderr
    site.command("lift", STRANGER, site.first.file, status=0)
    site.wait(1, 1)
    assert listed(site)["lane_stops"] == []


def test_stops_that_do_not_fit_into_a_lanes_report_are_counted(site):
    for number in range(MAX_LOCAL_STOPS + 2):
        site.first.lane.stops.add(f"KZ/{number:03}TRK16", "Ящур " * 200)
    site.wait(1, 1)
    assert "has 2 more" in movement(site, "holds", PLATE).stdout


@pytest.fixture
def working_lanes(site, monkeypatch):
    monkeypatch.setattr(truck_holds, "time", mock.Mock(sleep=lambda _: site.wait(1)))
    site.wait(1)


@pytest.mark.usefixtures("working_lanes")
def test_a_plate_without_a_trip_is_held_once_confirmed_and_stops_its_next_trip(site):
    assert "--unexpected" in movement(site, "hold", PLATE, status=2).stderr
    movement(site, "hold", PLATE, "--unexpected", "--dry-run")
    assert site.held_names() == set()
    assert "held at 2 of 2 lanes" in movement(site, "hold", PLATE, "--unexpected", "--reason", "Tip-off").stdout
    assert "Tip-off" in movement(site, "holds").stdout
    mrn = trip(site.ledger, "started")
    assert not site.passes(site.first, mrn)
    movement(site, "resume", mrn, "--note", "Checked")
    site.wait()
    assert site.passes(site.second, mrn)


@pytest.mark.usefixtures("working_lanes")
def test_resuming_a_plate_without_a_trip_names_the_command_that_lifts_its_hold(site):
    movement(site, "hold", STRANGER, "--unexpected")
    assert f"comity bridge lift {STRANGER} --gateway" in movement(site, "resume", STRANGER, status=2).stderr
    site.command("lift", STRANGER, *GATEWAY, "--reason", "Checked", status=0)
    assert site.held_names() == set()


@pytest.mark.parametrize(
    ("who", "plate", "status"), [(KZ, "?", 400), (KZ, "", 400), (CN, PLATE, 404), (GATE, PLATE, 404)]
)
def test_only_this_sides_officer_holds_a_plate_and_only_a_whole_one(site, who, plate, status):
    assert (
        site.gateway.request("POST", "lanes/orders", who, json={"order": "hold", "truck": plate}).status_code == status
    )
    assert site.held_names() == set()


def test_a_hold_that_is_placed_and_then_signed_is_listed_once(site):
    mrn = trip(site.ledger, "started")
    site.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "reason": "legal_order"})
    site.wait(90)
    site.gateway.submit(site.gateway.sign("incident", mrn, code="customs_hold", reason_code="legal_order"))
    assert movement(site, "holds").stdout.count("legal_order") == 1


@pytest.mark.parametrize(("plate", "is_warned"), [(STRANGER, True), ("", True), (PLATE, False)])
def test_closing_an_unmatched_alarm_warns_of_the_next_truck(site, plate, is_warned):
    trip(site.ledger, "started")
    site.wait(1)
    site.raise_alarm(plate)
    site.wait(1, 6)
    closing = site.command("close-alarm", *site.open_alarms(), *GATEWAY, "--truck", STRANGER, "--unexpected", status=0)
    assert ("its next truck may get the finding" in closing.stderr) == is_warned


def test_a_terminal_does_not_get_the_reason_of_an_alarms_hold(site, mrn):
    status = status_of(mrn)
    site.gateway.report(status)
    alarm = {"terminal": GATE, "lane": status["lane"], "visit": 1, "order": "close_alarm"}
    site.gateway.ask("lanes/orders", method="POST", json=alarm | {"truck": PLATE, "reason": "Tip-off"})
    assert "Tip-off" in json.dumps(listed(site))
    assert "Tip-off" not in json.dumps(site.gateway.report(status))


def test_a_long_reason_does_not_hide_who_lifted_a_hold_on_a_lanes_machine(site, mrn, monkeypatch):
    monkeypatch.setenv("SUDO_USER", "aigul")
    site.command("lift", PLATE, site.first.file, "--reason", "x" * MAX_REASON_CHARS, status=0)
    site.wait()
    assert listed(site)["unrecorded"][0]["reason"].endswith("(user aigul)")


def test_the_list_of_trips_names_an_open_alarm_beside_another_finding(site):
    mrn = trip(site.ledger, "at_border")
    site.ledger.do("read", GATE, mrn, {"found": ["a torn tarpaulin"]})
    site.ledger.do("read", GATE, mrn, {"found": ["alarm of portal"]})
    (row,) = site.gateway.ask("trips")["trips"]
    assert stopped_text(row) == "alarm"


@pytest.mark.parametrize("required", [("portal",), ()])
def test_an_approval_and_the_list_say_that_a_systems_no_still_stops_the_truck(tmp_path, monkeypatch, required):
    with gateway_site(tmp_path, required=required) as site:
        monkeypatch.setattr(truck_holds, "time", SimpleNamespace(sleep=lambda _: site.wait(1)))
        mrn = trip(site.ledger, "started")
        site.drive_in(site.first, mrn)
        site.first.hear("portal", answer="no", plate=PLATE)
        site.wait()

        listed = site.comity("movement", "list", *GATEWAY, status=0).stdout
        approval = ("--lane", site.first.who, "--stands-in-for", "portal")
        approved = site.comity("movement", "read", mrn, *approval, *GATEWAY, status=0).stderr

    assert "objection, portal: no" in listed
    assert ("the no still stands" in approved) == bool(required)


def test_a_lane_lifts_only_the_holds_that_an_order_names(site):
    mrn = trip(site.ledger, "started")
    site.gateway.set_hold(mrn, True)
    site.wait(1)
    lane = site.first
    (own,) = lane.lane.core.lane.state.holds
    lane.lane.apply(SideHolds({"of-another-gateway": Hold((mrn, PLATE), KZ, 5, 0)}, ()))
    site.drive_in(lane, mrn)
    assert not site.opens(lane)
    (truck,) = lane.reporter.status()["trucks"]
    visit = {"terminal": lane.who, "lane": lane.lane.rules.name, "visit": truck["visit"]}

    site.gateway.ask("lanes/orders", method="POST", json=visit | {"order": "release", "holds": [own]})
    assert not site.opens(lane)

    site.gateway.ask("lanes/orders", method="POST", json=visit | {"order": "release", "holds": ["of-another-gateway"]})
    assert site.opens(lane)


def test_a_repeated_release_of_a_plate_leaves_the_hold_of_a_newer_alarm(site):
    order = {"order": "release", "truck": STRANGER, "reason": "Mistyped"}
    hold_for_alarm(site, STRANGER)
    first = site.gateway.ask("lanes/orders", method="POST", idempotency_key="1", json=order)
    site.wait(60)
    hold_for_alarm(site, STRANGER)
    assert site.gateway.ask("lanes/orders", method="POST", idempotency_key="1", json=order) == first
    assert len(listed(site)["trucks"]) == 1
    site.gateway.ask("lanes/orders", method="POST", idempotency_key="2", json=order)
    assert listed(site)["trucks"] == []


def lift_trip(site, mrn):
    """Lift the holds on a trip. Return the trips whose notes the preview announces, and those that are then due."""
    site.wait()
    trucks = site.gateway.ask(f"lanes/holds/lift?movement={mrn}")["trucks"]
    site.gateway.set_hold(mrn, False)
    return [truck["movement"] for truck in trucks if truck["needs_note"]], notes_due(site)


def notes_due(site):
    return [task["movement"] for task in listed(site)["unrecorded"]]


def test_no_note_is_due_on_a_next_trip_that_the_alarm_still_holds(site, mrn):
    following = trip(site.ledger, "planned")

    assert lift_trip(site, mrn) == ([mrn], [mrn])
    assert [truck["movement"] for truck in listed(site)["trucks"]] == [following]

    movement(site, "holds", "--sign-notes")
    assert not site.ledger.view(following)["notes"]
    assert lift_trip(site, following) == ([following], [following])


def test_a_trip_that_has_its_note_gets_no_second_one_for_the_same_alarm(site, mrn):
    following = trip(site.ledger, "planned", trailer=None)
    lift_trip(site, mrn)
    movement(site, "holds", "--sign-notes")
    site.wait(120)
    site.ledger.do("note", KZ, following, {"kind": "reference", "record": f"registry/{KZ}"})
    site.wait()
    assert site.gateway.is_held(mrn)  # the hold of the next trip has spread to the vehicle

    assert lift_trip(site, following) == ([following], [following])


def test_a_new_alarm_needs_a_new_note(site, mrn):
    lift_trip(site, mrn)
    movement(site, "holds", "--sign-notes")
    hold_for_alarm(site, PLATE)

    assert lift_trip(site, mrn) == ([mrn], [mrn])


def test_the_note_of_a_freed_tractor_waits_until_its_trip_is_free(site, mrn):
    site.wait()
    site.gateway.ask("lanes/orders", method="POST", json={"order": "release", "truck": PLATE})
    assert notes_due(site) == []

    site.gateway.set_hold(mrn, False)

    (task,) = listed(site)["unrecorded"]
    assert [PLATE] in [hold["names"] for hold in task["holds"]]


def test_an_officers_hold_does_not_delay_the_note(site, mrn):
    ids = [hold["id"] for hold in listed(site)["trucks"][0]["holds"]]
    site.gateway.set_hold(mrn, True)
    site.gateway.ask("lanes/orders", method="POST", json={"order": "release", "holds": ids})
    assert notes_due(site) == [mrn]
