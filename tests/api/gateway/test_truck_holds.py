"""An officer's hold binds this side until this side lifts it, however it was placed."""

from contextlib import closing, suppress
from unittest import mock

import click
import pytest

from comity._api.connect.config import Routine, RoutineRule
from comity._api.connect.routine import clerk
from comity._api.connect.store import Store
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.holds.store import TruckHolds
from comity._api.protocol.problems import Problem
from comity._nodes.cli.statements.truck_holds import hold_trip, resume_trip
from tests.api.gateway.document_support import problem
from tests.support.gateway.people import MRNS
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, KZ_SYSTEM, STEPPE
from tests.support.lanes.lane_status import status_of

HOLD = {"code": "customs_hold"}


@pytest.fixture(params=["kz-kgd", "cn-gacc"])
def post(request):
    with local_gateway(request.param) as post:
        yield post


from_departure = pytest.mark.parametrize("post", ["kz-kgd"], indirect=True)


def trip(post, state="offered"):
    return post.border.trip(post.border.declare(), state)


def test_a_hold_without_the_ledger_shows_wherever_the_truck_does(post):
    mrn, other = trip(post), trip(post)
    for who in (post.partner, post.terminal, STEPPE):
        assert post.request("PUT", f"movements/{mrn}/hold", who, json={"held": True}).status_code == 404
    post.set_hold(mrn, True)
    (hold,) = post.report(status_of(other))["holds"]
    assert hold["names"] == [mrn, post.border.movement(mrn).vehicle]
    assert [post.ask(f"movements/{name}/obstacles")["may_cross"] for name in (mrn, other)] == [False, True]
    for path in ("pass", "pass/code"):
        assert "holds the truck" in post.request("GET", f"movements/{mrn}/{path}", STEPPE).text
    assert [post.ask(f"view/escort/{mrn}", who)["hold"]["by"] for who in ("", STEPPE)] == [post.officer, None]
    assert [row["subject"] for row in post.ask("work", CN)["work"] if "hold" in row] == [mrn]
    post.set_hold(mrn, False)
    answer = post.report(status_of(other) | {"holds": [hold["id"], "unknown"]})
    assert (answer["holds"], answer["lifted"]) == ([], [hold["id"]])


@pytest.mark.parametrize("post", ["cn-gacc"], indirect=True)
def test_the_other_sides_resume_frees_nothing_here(post):
    mrn = trip(post)
    post.submit(post.sign("incident", mrn, **HOLD))
    post.submit(post.sign("resume", mrn, post.partner))
    assert "held" not in post.border.view(mrn)["flags"]
    assert post.is_held(mrn)
    assert command(post, "resume", mrn)
    assert not post.is_held(mrn)


@pytest.mark.parametrize("event", ["resume", "undo"])
def test_this_sides_statement_lifts_the_hold_and_a_repeated_one_changes_nothing(post, event):
    mrn = trip(post)
    assert not command(post, "incident", mrn, **HOLD)
    assert post.is_held(mrn)
    hold = post.submit(post.sign("incident", mrn, **HOLD))
    payload = {"statement": hold.id, "reason_code": "checked"} if event == "undo" else {}
    lifting = post.submit(post.sign(event, mrn, **payload))
    post.submit(hold)
    assert not post.is_held(mrn)
    post.set_hold(mrn, True)
    post.submit(lifting)
    assert post.is_held(mrn)


def test_a_resume_that_waited_out_an_outage_leaves_a_later_hold(post):
    mrn = trip(post)
    post.submit(post.sign("incident", mrn, **HOLD))
    waiting = post.sign("resume", mrn)
    post.border.now_ms += 60_000
    post.set_hold(mrn, True)
    post.submit(waiting)
    assert post.is_held(mrn)


@from_departure
def test_resuming_one_trip_leaves_the_hold_on_the_vehicles_next_one(post):
    earlier = trip(post, "at_border")
    following = post.border.trip(post.border.declare(), "planned", vehicle=post.border.movement(earlier).vehicle)
    post.set_hold(following, True)
    post.submit(post.sign("incident", earlier, **HOLD))
    post.submit(post.sign("resume", earlier))
    assert [hold.names[0] for hold in post.gateway.lane_board.holds.all()] == [following]
    assert command(post, "resume", earlier)
    assert not post.is_held(following)


@from_departure
@pytest.mark.parametrize(("step", "gets_pass"), [("load", False), ("offer", True)])
def test_a_yard_gets_no_pass_for_a_held_truck(post, step, gets_pass):
    mrn = trip(post, "started")
    post.border.do("registry.assign_steps", KZ_REGISTRAR, GATE, {"steps": [step], "reason": "commissioned"})
    assert post.request_pass(mrn, GATE).is_success
    post.set_hold(mrn, True)
    assert post.request_pass(mrn, GATE).is_success == gets_pass


def command(post, event, mrn, who="", **payload):
    """Run this side's part of `hold` or `resume`, and return whether that leaves nothing to sign."""
    signing = mock.patch("comity._nodes.cli.statements.truck_holds.decide")
    with post.client() as client, click.Context(click.Command(event)), signing as decide:
        client._view = lambda *_: post.ask(f"view/escort/{mrn}", who)
        (resume_trip if event == "resume" else hold_trip)(mock.Mock(client=client), mrn, payload)
    return not decide.called


@pytest.mark.parametrize("is_own_officer", [True, False])
def test_a_dry_run_predicts_the_lifting_of_an_unsigned_hold_and_changes_nothing(post, monkeypatch, is_own_officer):
    monkeypatch.setattr("comity._nodes.cli.statements.truck_holds.is_dry_run", lambda: True)
    mrn = trip(post)
    assert not command(post, "incident", mrn, **HOLD)
    assert not post.is_held(mrn)
    post.set_hold(mrn, True)
    assert command(post, "resume", mrn, post.officer if is_own_officer else post.partner) == is_own_officer
    assert post.is_held(mrn)


@from_departure
def test_the_command_lifts_a_hold_only_after_its_findings_are_answered(post):
    mrn = trip(post, "at_border")
    post.border.do("read", GATE, mrn, post.border.weighed(mrn, 40))
    post.submit(post.sign("incident", mrn, **HOLD))
    with pytest.raises(click.ClickException, match="--finding 1"):
        command(post, "resume", mrn)
    post.border.answer(KZ, mrn, "misread")
    assert post.is_held(mrn)
    assert not command(post, "resume", mrn)


@from_departure
@pytest.mark.parametrize("is_dry_run", [False, True])
def test_the_commands_review_of_a_resumption_says_which_holds_stay(post, capsys, monkeypatch, is_dry_run):
    monkeypatch.setattr("comity._nodes.cli.statements.truck_holds.is_dry_run", lambda: is_dry_run)
    mrn = trip(post, "started")
    post.gateway.lane_board.holds.place_for_alarm("1", [mrn], KZ, "Cs-137")
    post.submit(post.sign("incident", mrn, note="Tip-off", **HOLD))
    command(post, "resume", mrn, note="Searched")
    review = capsys.readouterr().err
    effect = "would lift this hold" if is_dry_run else f"lifts this hold on {mrn}"
    assert f"signing {effect}: Tip-off" in review
    assert "this hold stays: alarm: Cs-137" in review


@from_departure
def test_a_truck_that_is_held_before_its_start_gets_no_routine_step(post, tmp_path, monkeypatch):
    mrn = trip(post, "sealed")
    session = mock.Mock(me=post.border.participant(KZ_SYSTEM), ledger=mock.Mock(genesis_sha256=bytes(32)))
    session.ledger.client._obstacles = lambda mrn: post.ask(f"movements/{mrn}/obstacles", KZ_SYSTEM)
    monkeypatch.setattr(clerk, "send_in_order", mock.Mock(return_value=[mock.Mock(clerk.Receipt, index=1)]))
    with closing(Store(tmp_path)) as store:
        routine = clerk.RoutineClerk(Routine({"start": RoutineRule(needs_attested_tare=False)}), session, store, id)
        for event, payload, sent in (("incident", HOLD, 0), ("resume", {}, 1)):
            assert command(post, event, mrn, **payload)
            routine._send(f"escort/{mrn}", post.sign("start", mrn, KZ_SYSTEM))
            assert clerk.send_in_order.call_count == sent


@from_departure
def test_known_holds_stand_while_the_storage_is_down(post, monkeypatch):
    mrn, other = trip(post), trip(post)
    post.set_hold(mrn, True)
    monkeypatch.setattr(post.gateway.notices, "all", mock.Mock(side_effect=Problem("storage_unavailable")))
    assert (post.is_held(mrn), post.is_held(other)) == (True, False)


@from_departure
def test_a_lifting_that_was_not_committed_frees_no_truck(post, monkeypatch):
    mrn = trip(post)
    post.set_hold(mrn, True)
    holds = post.gateway.lane_board.holds
    with suppress(InterruptedError), post.gateway.notices._database.transaction():
        holds.lift([hold.id for hold in holds.all()], KZ)
        raise InterruptedError
    monkeypatch.setattr(post.gateway.notices, "all", mock.Mock(side_effect=Problem("storage_unavailable")))
    assert post.is_held(mrn)


@from_departure
@pytest.mark.parametrize("error", [Problem("storage_unavailable"), StorageUnavailable("database", "no answer")])
def test_a_signed_hold_is_acknowledged_only_once_it_is_stored(post, error):
    mrn = trip(post)
    hold = post.sign("incident", mrn, **HOLD)
    with mock.patch.object(post.gateway.lane_board.holds, "add", side_effect=error):
        answer = post.request("POST", "statements?wait=committed", media_type="application/cose", content=hold.raw)
    assert problem(answer) == (503, "storage_unavailable")
    post.submit(hold)
    post.submit(hold)
    assert len(post.gateway.lane_board.holds.all()) == 1


@from_departure
def test_a_gateway_that_has_never_read_the_holds_gives_passes_only_to_its_lanes(post, monkeypatch):
    mrn = trip(post, "started")
    post.set_hold(mrn, True)
    monkeypatch.setattr(post.gateway.notices, "senders", mock.Mock(side_effect=Problem("storage_unavailable")))
    monkeypatch.setattr(post.gateway.lane_board, "holds", TruckHolds(post.gateway.notices, lambda: 0))
    for path in ("pass", "obstacles"):
        assert problem(post.request("GET", f"movements/{mrn}/{path}", STEPPE)) == (503, "storage_unavailable")
    assert post.request_pass(mrn, post.terminal).status_code == 200
    assert post.request("GET", f"view/escort/{mrn}").status_code == 200


@from_departure
def test_a_gateway_that_cannot_store_holds_says_so(post):
    health = post.gateway._health

    def codes():
        post._portal.call(health._probe)
        return [each.code for each in health._own()]

    with post.gateway.notices._transaction() as db:
        db.execute("PRAGMA query_only = ON")
    assert "storage_unavailable" in codes()
    with post.gateway.notices._transaction() as db:
        db.execute("PRAGMA query_only = OFF")
    assert "storage_unavailable" not in codes()


@from_departure
@pytest.mark.parametrize("names", [None, [["visit 5", "~118ABC18"], ["visit 5", "~778ABC18"]]])
def test_an_ordered_hold_reaches_every_lane_and_outlasts_a_restart_and_years(post, names):
    status = status_of(MRNS[0])
    truck = status["trucks"][0]
    truck.update(hold_names=names or [], held=True, vehicle="" if names else truck["vehicle"])

    def order(**changes):
        body = {"terminal": GATE, "lane": "1", "order": "hold", "visit": 5} | changes
        return post.ask("lanes/orders", method="POST", json=body)["id"]

    post.report(status | {"holds": ["made up"]})
    order(visit=4)
    order(movement=MRNS[1])
    order_id = order()
    post.border.now_ms += 10**11
    post.restart()
    post.gateway.lane_board.sweep()
    holds = {hold["id"]: hold["names"] for hold in post.report(status | {"lane": "2"})["holds"]}
    assert holds == {f"{order_id}-{n}": entry for n, entry in enumerate(names or [[MRNS[0], truck["vehicle"]]])}
    truck["holds"] = names and [*holds]
    post.report(status | {"lane": "2"})
    order(lane="2", order="release")
    answer = post.report(status | {"holds": [*holds]})
    assert (answer["holds"], answer["lifted"]) == ([], [*holds])


@from_departure
def test_the_hold_of_a_truck_that_its_lane_knows_only_by_plate_shows_on_its_movement(post):
    mrn = trip(post, "sealed")
    plate = post.border.movement(mrn).vehicle
    status = status_of("")
    status["trucks"][0].update(vehicle=plate, hold_names=[["visit:5", f"read:{plate.partition('/')[2]}"]])
    post.report(status)
    post.ask("lanes/orders", method="POST", json={"terminal": GATE, "lane": "1", "visit": 5, "order": "hold"})
    assert post.is_held(mrn)
    post.set_hold(mrn, False)
    assert post.report(status)["holds"] == []


def test_a_silent_lane_is_in_the_queue_until_it_reports_again(post):
    for silent_s, alerts in ((20, []), (30, ["lane_silent"]), (36_000, ["lane_silent"]), (0, [])):
        post.report(status_of(MRNS[0]))
        post.border.now_ms += silent_s * 1000
        assert [gate["why"] for gate in post.ask("gates")["gates"]] == alerts


def test_an_officer_is_told_which_lanes_lack_a_hold_and_nobody_else_is(post, capsys):
    mrn = trip(post)
    board = post.gateway.lane_board
    post.report(status_of(mrn) | {"lane": "2"})
    post.set_hold(mrn, True)
    (hold,) = post.report(status_of(mrn))["holds"]

    def states():
        return [lane["state"] for lane in post.ask(f"view/escort/{mrn}")["hold"]["lanes"]]

    assert (states(), board.truck_hold_observations("g")) == (["waiting", "waiting"], [])
    post.border.now_ms += 31_000
    post.report(status_of(mrn) | {"holds": [hold["id"]]})
    assert states() == ["confirmed", "silent"]
    assert [each.code for each in board.truck_hold_observations("g")] == ["hold_undelivered"]
    assert not any(post.ask(f"view/escort/{mrn}", who)["hold"].get("lanes") for who in (STEPPE, post.partner))
    command(post, "incident", mrn, **HOLD)
    assert f"lane 2 ({post.terminal}) has not confirmed" in capsys.readouterr().err


@pytest.mark.parametrize("is_signed", [False, True])
def test_another_gateways_hold_is_seen_and_lifted_but_not_passed_on(post, is_signed):
    mrn = trip(post)
    if is_signed:
        post.border.do("incident", post.officer, mrn, HOLD)
        post.follow()
        post.set_hold(mrn, False)
    other = {"id": "h", "names": [mrn], "by": post.officer, "since_ms": post.border.now_ms - 5000}
    status = status_of(mrn) | {"holds": ["h"], "other_holds": [other]}
    assert post.report(status)["holds"] == []
    assert post.ask(f"view/escort/{mrn}")["hold"]["elsewhere"]
    assert "hold" not in post.ask(f"view/escort/{mrn}", STEPPE)
    if not command(post, "resume", mrn):
        post.submit(post.sign("resume", mrn))
    assert post.report(status)["lifted"] == ["h"]
    assert "hold" not in post.ask(f"view/escort/{mrn}")
