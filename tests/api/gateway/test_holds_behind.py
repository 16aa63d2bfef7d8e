"""A gateway that does not know which trucks are held says so, and one that has lost its storage finds them again."""

import asyncio
import re
from unittest import mock

import pytest

from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.files.storage.interfaces import DATABASE, StorageUnavailable
from comity._api.gateway.holds import answers, follower, store
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._api.protocol.validator_service import OLD_ENTRIES_MISSING
from comity._contracts.kernel.note_roles import lifting_note
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY
from tests.support.lanes.lane_status import status_of
from tests.support.lanes.single_trucks import BEHIND, PLATE, TRAILER, trip
from tests.support.paths import ROOT

HOLD = {"code": "customs_hold"}
CARRIER = "kz/carrier/steppe"


@pytest.fixture
def post(monkeypatch):
    monkeypatch.setattr(follower, "CATCH_UP_TIMEOUT_S", None)
    monkeypatch.setattr(answers, "_ANSWER_TIMEOUT_S", None)
    with local_gateway(border=IndexedPost(NEWEST_ESCORT)) as post:
        post.follow()
        yield post


def held_names(post):
    post.follow()
    return {name for hold in post.gateway.lane_board.holds.all() for name in hold.names}


def conditions(post):
    return [each.code for each in post.gateway.lane_board.truck_hold_observations("gateway")]


def problem(answer):
    return answer.status_code, answer.json()["type"].rpartition(":")[2].replace("-", "_")


def confirmed_alarm(border, **plates):
    mrn = trip(border, "at_border", **plates)
    border.do("read", GATE, mrn, {"found": ["alarm of portal"]})
    border.answer(KZ, mrn, "confirmed")
    return mrn


# ---- behind the log


@pytest.mark.parametrize("who", [CARRIER, GATE])
def test_no_pass_is_issued_until_the_log_has_been_read_as_far_as_its_state(post, who):
    post.is_lagging = True
    mrn = trip(post.border, "started")
    assert problem(post.request_pass(mrn, who)) == (503, "holds_not_current")

    post.is_lagging = False
    assert post.request_pass(mrn, who).status_code == 200


def test_an_ordinary_lag_is_read_before_a_pass_is_issued(post):
    held = trip(post.border, "started")
    post.border.do("incident", KZ, held, HOLD)
    post.border.do("end", KZ, held, {"result": "aborted", **WHY})

    assert problem(post.request_pass(trip(post.border, "started"), CARRIER)) == (409, "may_not_pass")


def test_a_connector_is_not_told_that_a_truck_is_free(post):
    post.is_lagging = True
    mrn = trip(post.border, "started")

    assert problem(post.request("GET", f"movements/{mrn}/obstacles")) == (503, "holds_not_current")


def test_the_lists_are_marked_and_still_have_the_unsigned_holds(post):
    post.is_lagging = True
    mrn = trip(post.border, "started")
    post.set_hold(mrn, True)

    answer = post.report(status_of(mrn) | {"heeds_current": True})
    listed = post.ask("lanes/holds")

    assert not answer["current"]
    assert len(answer["holds"]) == 1
    assert not listed["current"]
    assert not listed["complete"]


def test_a_lane_that_would_ignore_the_mark_gets_an_error_that_is_no_outage(post):
    post.is_lagging = True
    mrn = trip(post.border, "started")

    assert problem(post.request("PUT", "lanes/status", GATE, json=status_of(mrn))) == (409, "may_not_pass")


def test_a_slow_read_counts_as_behind(post, monkeypatch):
    mrn = trip(post.border, "started")
    monkeypatch.setattr(follower, "CATCH_UP_TIMEOUT_S", 0.2)
    post.gateway.pool.committed_entries = lambda *_: asyncio.Event().wait()
    post.gateway.pool.best_status = mock.Mock()

    assert not post.report(status_of(mrn) | {"heeds_current": True})["current"]


def test_without_any_validator_a_lane_gets_the_holds_as_current(post):
    mrn = trip(post.border, "started")
    post.report(status_of(mrn))  # the gateway must still know the lane's key
    post.gateway.pool.records_reply = mock.AsyncMock(side_effect=Problem("validators_unreachable"))

    assert post.report(status_of(mrn))["current"]


def test_without_its_storage_a_gateway_issues_passes_by_the_holds_that_it_has(post):
    held, free = trip(post.border, "started"), trip(post.border, "started", vehicle=BEHIND, trailer=None)
    post.set_hold(held, True)

    with mock.patch.object(NoticeStore, "_transaction", side_effect=StorageUnavailable(DATABASE, "down")):
        assert post.request_pass(free, CARRIER).status_code == 200
        assert post.request_pass(held, CARRIER).status_code == 409


def failing(method):
    return mock.patch.object(NoticeStore, method, side_effect=StorageUnavailable(DATABASE, "down"))


@pytest.mark.parametrize("method", ["put", "_transaction"], ids=["read-only", "down"])
@pytest.mark.parametrize("is_alarm", [False, True], ids=["officer", "alarm"])
def test_no_pass_is_issued_while_a_signed_hold_cannot_be_stored(post, method, is_alarm):
    post.request_pass(trip(post.border, "started", vehicle=BEHIND, trailer=None), CARRIER)
    held = confirmed_alarm(post.border) if is_alarm else trip(post.border, "started")
    post.border.do("incident", KZ, held, {"code": "accident"} if is_alarm else HOLD)
    post.border.do("end", KZ, held, {"result": "aborted", **WHY})
    following = trip(post.border, "started")

    with failing(method):
        assert problem(post.request_pass(following, CARRIER)) == (503, "holds_not_current")
    assert problem(post.request_pass(following, CARRIER)) == (409, "may_not_pass")


@pytest.mark.parametrize("method", ["put", "_transaction"], ids=["read-only", "down"])
def test_no_pass_is_issued_while_a_hold_cannot_spread_to_a_new_trailer(post, method):
    post.gateway.lane_board.holds.place("ab" * 8, ["KZ/77TRL18"], KZ)
    post.request_pass(trip(post.border, "started", vehicle=BEHIND, trailer=None), CARRIER)
    post.border.now_ms += 5000
    mrn = trip(post.border, "started", vehicle="KZ/555AAA18", trailer="KZ/77TRL18")
    post.border.do("amend", KZ, mrn, {"trailer": "KZ/88TRL18", **WHY})

    with failing(method):
        assert problem(post.request_pass(mrn, CARRIER)) == (503, "holds_not_current")
    assert problem(post.request_pass(mrn, CARRIER)) == (409, "may_not_pass")


@pytest.mark.parametrize("method", ["put", "_transaction"], ids=["read-only", "down"])
def test_new_trips_get_their_passes_while_the_storage_fails(post, method):
    post.request_pass(trip(post.border, "started", vehicle=BEHIND, trailer=None), CARRIER)
    mrn = trip(post.border, "started")

    with failing(method):
        assert post.request_pass(mrn, CARRIER).status_code == 200


# ---- the limit


def test_the_limit_stops_only_holds_that_nobody_has_signed(post, monkeypatch):
    monkeypatch.setattr(store, "MAX_ORDINARY_HOLDS", 1)
    monkeypatch.setattr(store, "MAX_HOLDS", 1)
    signed = trip(post.border, "started")
    post.border.do("incident", KZ, signed, HOLD)
    alarmed = confirmed_alarm(post.border, vehicle=BEHIND, trailer=None)
    post.follow()

    post.set_hold(signed, True)
    refused = post.request("PUT", f"movements/{alarmed}/hold", json={"held": True})
    post.border.do("incident", KZ, alarmed, HOLD)

    assert problem(refused)[1] == "overloaded"
    assert held_names(post) == {signed, PLATE, TRAILER, alarmed, BEHIND}
    assert len(post.gateway.lane_board.holds.all()) == 5


# ---- lost storage


def test_a_hold_that_another_gateway_has_stored_outlasts_a_failure_of_the_storage(post):
    own = post.gateway.lane_board.holds
    other = store.TruckHolds(own._notices, own._clock_s)
    other.read()
    post.border.do("incident", KZ, trip(post.border, "started"), HOLD)
    post.follow()

    assert other.log_position() == own.log_position()
    with failing("_transaction"):
        assert asyncio.run(other.known()).naming([PLATE])


def test_signed_holds_return_when_the_storage_goes_back_under_a_running_gateway(post):
    older = post.copy_storage()
    mrn = confirmed_alarm(post.border)
    post.follow()

    post.replace_storage(older)

    assert held_names(post) == {mrn, PLATE, TRAILER}
    assert conditions(post) == []


def test_restored_holds_are_a_condition_until_an_officer_has_reviewed_them(post):
    mrn = confirmed_alarm(post.border)
    post.replace_storage([])
    listed = post.ask("lanes/holds")
    assert held_names(post) == {mrn, PLATE, TRAILER}
    assert all(hold["restored"] for truck in listed["trucks"] for hold in truck["holds"])
    assert conditions(post) == ["holds_restored"]

    post.request("POST", f"lanes/holds/review?unreviewed_ms={listed['unreviewed_ms']}")

    assert conditions(post) == []
    assert post.ask("lanes/holds")["unreviewed_ms"] is None
    assert held_names(post) == {mrn, PLATE, TRAILER}


def officers_hold(border):
    mrn = trip(border, "at_border")
    border.do("incident", KZ, mrn, HOLD)
    return mrn


@pytest.mark.parametrize("hold", [confirmed_alarm, officers_hold])
def test_a_hold_of_over_seven_days_returns_while_its_trip_is_under_way(post, hold):
    mrn = hold(post.border)
    post.border.wait(follower.READ_BACK_S + 1)

    post.replace_storage([])

    assert held_names(post) == {mrn, PLATE, TRAILER}
    assert problem(post.request_pass(mrn, CARRIER)) == (409, "may_not_pass")
    assert conditions(post) == ["holds_restored"]


@pytest.mark.parametrize("hold", [confirmed_alarm, officers_hold])
@pytest.mark.parametrize(
    ("since_end_s", "status"), [(follower.READ_BACK_S - 600, 409), (follower.READ_BACK_S + 1, 200)]
)
def test_the_seven_days_count_from_the_end_of_the_held_trip(post, hold, since_end_s, status):
    mrn = hold(post.border)
    post.border.wait(follower.READ_BACK_S + 1)
    post.border.do("incident", KZ, mrn, {"code": "accident"})
    post.border.do("end", KZ, mrn, {"result": "aborted", **WHY})
    post.border.wait(since_end_s)
    with_its_trailer = trip(post.border, "started", vehicle=BEHIND)

    post.replace_storage([])

    assert post.request_pass(with_its_trailer, CARRIER).status_code == status


def test_an_old_alarm_does_not_return_if_it_was_dismissed(post):
    mrn = trip(post.border, "at_border")
    post.border.do("read", GATE, mrn, {"found": ["alarm of portal"]})
    post.border.answer(KZ, mrn, "misread")
    post.border.wait(follower.READ_BACK_S + 1)

    post.replace_storage([])

    assert held_names(post) == set()


def test_an_old_hold_of_the_importing_side_returns_too():
    with local_gateway(border=IndexedPost(NEWEST_ESCORT), authority="cn-gacc") as post:
        mrn = trip(post.border, "handed_over")
        post.border.do("incident", CN, mrn, HOLD)
        post.border.wait(follower.READ_BACK_S + 1)

        post.replace_storage([])

        assert held_names(post) == {mrn, PLATE, TRAILER}


@pytest.mark.parametrize(
    ("events", "is_held"),
    [
        ([("incident", KZ, {"code": "accident"})], True),
        ([("incident", CN, HOLD), ("resume", CN, {})], True),
        ([("incident", CN, HOLD), ("resume", KZ, {})], False),
    ],
    ids=["a later accident", "the other side's resumption", "its own"],
)
def test_an_old_hold_stays_ended_only_if_its_own_side_has_resumed(post, events, is_held):
    mrn = trip(post.border, "offered")
    for event, who, payload in [("incident", KZ, HOLD), *events]:
        post.border.do(event, who, mrn, payload)
    post.border.wait(follower.READ_BACK_S + 1)

    post.replace_storage([])

    assert (PLATE in held_names(post)) == is_held


def test_restoring_waits_for_the_statement_of_an_old_hold(post):
    mrn = trip(post.border, "started")
    post.border.do("incident", KZ, mrn, HOLD)
    post.border.wait(follower.READ_BACK_S + 1)
    post.replace_storage([])
    not_fetched = mock.AsyncMock(return_value=wire.StatementInfo(found=False))

    with mock.patch.object(post.gateway.pool, "statement", not_fetched), pytest.raises(Problem):
        post.follow()

    assert held_names(post) == {mrn, PLATE, TRAILER}


@pytest.mark.parametrize("age_s", [0, follower.READ_BACK_S + 1])
@pytest.mark.parametrize(("lifter", "is_ended"), [(KZ, True), (GATE, False)])
def test_the_note_of_an_officers_lift_ends_a_restored_hold_and_that_of_a_lanes_does_not(post, lifter, is_ended, age_s):
    mrn = confirmed_alarm(post.border)
    post.border.do("note", KZ, mrn, lifting_note(lifter))
    post.border.wait(1)
    post.border.offer_and_accept(mrn)
    post.border.wait(age_s)

    post.replace_storage([])

    assert held_names(post) == (set() if is_ended else {mrn, PLATE, TRAILER})
    assert post.ask("lanes/holds")["unrecorded"] == []


def test_a_note_ends_no_restored_hold_of_a_trailer_that_had_left_the_trip(post):
    mrn = confirmed_alarm(post.border)
    post.border.do("amend", KZ, mrn, {"trailer": "KZ/63RST05", **WHY})
    post.border.do("note", KZ, mrn, lifting_note(KZ))
    post.border.wait(1)
    post.border.offer_and_accept(mrn)

    post.replace_storage([])

    assert TRAILER in held_names(post)
    assert PLATE not in held_names(post)


def test_a_note_ends_no_restored_hold_before_the_truck_has_passed_a_barrier(post):
    mrn = confirmed_alarm(post.border)
    post.border.do("note", KZ, mrn, lifting_note(KZ))

    post.replace_storage([])

    assert held_names(post) == {mrn, PLATE, TRAILER}
    assert conditions(post) == ["holds_restored"]


def test_a_page_is_read_again_if_the_storage_has_gone_back_in_its_middle(post):
    mrn = confirmed_alarm(post.border)
    holds, older = post.gateway.lane_board.holds, post.copy_storage()

    def fail_over(*positions):
        del holds.advance
        post.replace_storage(older)
        holds.advance(*positions)

    holds.advance = fail_over

    assert held_names(post) == {mrn, PLATE, TRAILER}


def test_restoring_waits_for_the_entries_that_a_validator_has_not_yet_fetched(post):
    mrn = confirmed_alarm(post.border)
    pool, size = post.gateway.pool, post.border.chain.size
    read = pool.committed_entries

    async def read_only_new(first, *limits):
        if first < size:
            raise Problem("validators_unreachable", OLD_ENTRIES_MISSING)
        return await read(first, *limits)

    post.replace_storage([])
    with mock.patch.object(pool, "committed_entries", read_only_new), pytest.raises(Problem):
        post.follow()

    assert held_names(post) == {mrn, PLATE, TRAILER}


def test_a_note_lifts_nothing_while_the_storage_is_whole(post):
    mrn = confirmed_alarm(post.border)
    post.border.do("note", KZ, mrn, lifting_note(KZ))

    assert held_names(post) == {mrn, PLATE, TRAILER}


# ---- lifting


@pytest.fixture
def recalled(post):
    """A trip with an officer's hold and a recall's, whose crossing has its pending note."""
    border = post.border
    mrn = trip(border, "started")
    border.do("registry.note", KZ, GATE, opening_note(GATE, "It read low", bytes(32)))
    recall = border.last_statement.id_hex
    border.do("note", KZ, mrn, recalling_note(recall, mrn))
    pending = border.last_statement.id
    post.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "recall": recall})
    post.set_hold(mrn, True)
    ids = {hold.kind: hold.id for hold in post.gateway.lane_board.holds.all()}
    return (
        mrn,
        ids,
        lambda result="satisfactory": border.do("note", KZ, mrn, citing_note(recall, result=result, settles=pending)),
    )


@pytest.mark.parametrize("has_findings", [False, True])
def test_a_recalled_truck_is_held_again_after_the_storage_is_lost(post, recalled, has_findings):
    mrn, ids, settle = recalled
    if has_findings:
        settle("findings")

    post.replace_storage([])

    assert held_names(post) == {mrn, PLATE, TRAILER}
    assert [hold.id for hold in post.gateway.lane_board.holds.all()] == [ids["recall"]]
    assert conditions(post) == ["holds_restored"]


@pytest.mark.parametrize("is_settled", [True, False], ids=["settled", "ended"])
def test_a_recalls_hold_returns_only_for_an_open_crossing_that_is_under_way(post, recalled, is_settled):
    mrn, _, settle = recalled
    if is_settled:
        settle()
    else:
        post.border.do("incident", KZ, mrn, {"code": "accident"})
        post.border.do("end", KZ, mrn, {"result": "aborted", **WHY})

    post.replace_storage([])

    assert held_names(post) == set()


def test_the_other_sides_recall_holds_no_truck_after_the_storage_is_lost(post):
    mrn = trip(post.border, "started")
    post.border.do("registry.note", CN, GATE, opening_note(GATE, "It read low", bytes(32)))
    post.border.do("note", CN, mrn, recalling_note(post.border.last_statement.id_hex, mrn))

    post.replace_storage([])

    assert held_names(post) == set()


def lifts(post, mrn, ids):
    """Return each way to lift the recall's hold, as a path, a method and a body."""
    status = status_of(mrn)
    status["trucks"][0]["holds"] = [ids["recall"]]
    post.report(status)
    visit = {"terminal": GATE, "lane": status["lane"], "visit": status["trucks"][0]["visit"]}
    return {
        "trip": ("PUT", f"movements/{mrn}/hold", {"held": False}),
        "ids": ("POST", "lanes/orders", {"order": "release", "holds": [*ids.values()]}),
        "lane": ("POST", "lanes/orders", {"order": "release", **visit}),
    }


@pytest.mark.parametrize("way", ["trip", "ids", "lane"])
@pytest.mark.parametrize("remedy", ["settling", "insisting"])
def test_no_client_lifts_the_hold_of_an_unsettled_recall_unasked(post, recalled, way, remedy):
    mrn, ids, settle = recalled
    method, path, body = lifts(post, mrn, ids)[way]
    holds = post.gateway.lane_board.holds
    assert problem(post.request(method, path, json=body)) == (409, "recall_unsettled")
    assert len(holds.all()) == 2

    if remedy == "settling":
        settle()
    post.ask(path, method=method, json=body | {"unsettled": remedy == "insisting"})

    assert "recall" not in [hold.kind for hold in holds.all()]


def test_the_preview_says_how_a_recall_stands_and_which_holds_would_stay(post, recalled):
    mrn, ids, settle = recalled
    (whole,) = post.ask(f"lanes/holds/lift?movement={mrn}")["trucks"]
    assert {hold["kind"]: hold["recall_state"] for hold in whole["holds"]} == {"recall": "unsettled", "officer": None}
    assert whole["staying"] == []

    settle()
    (part,) = post.ask(f"lanes/holds/lift?holds={ids['recall']}")["trucks"]

    assert [hold["recall_state"] for hold in part["holds"]] == ["settled"]
    assert [hold["id"] for hold in part["staying"]] == [ids["officer"]]


def test_only_the_package_of_holds_changes_one():
    changing = re.compile(r"holds\.(add|add_for_alarm|place\w*|spread|lift|record_lifted_at_lane|advance)\b")
    gateway = ROOT / "api/gateway"
    about_trucks = (path for path in gateway.rglob("*.py") if path.relative_to(gateway).parts[0] != "files")

    assert {path.parent.name for path in about_trucks if changing.search(path.read_text())} == {"holds"}
