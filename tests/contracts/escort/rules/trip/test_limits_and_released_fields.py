"""Each stage of a trip has its own time limit, and the fields that released clients read follow the timeline."""

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.parameters import read_parameters
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, WHY, MemoryPost, T


@pytest.fixture
def post():
    return MemoryPost(NEWEST_ESCORT)


def hours_left(post, mrn):
    return round((post.movement(mrn).deadline_s - post.now_ms / 1000) / HOUR)


def test_an_offer_and_a_dispute_each_get_their_own_limit(post):
    parameters = read_parameters(post.state.get)
    mrn = post.trip(post.declare(), "offered", limit_to_destination_s=HOUR)
    assert hours_left(post, mrn) == parameters.gate_wait_s // HOUR
    assert post.do("accept", FAR, mrn, post.weighed(mrn, 35)) == "disputed"
    record = post.movement(mrn)
    assert (hours_left(post, mrn), record.came_from) == (parameters.dispute_s // HOUR, "")


def test_a_deadline_cannot_be_undone_and_an_extension_lasts_as_stated(post):
    mrn = post.trip(post.declare(), "started", limit_to_border_s=HOUR)
    post.wait(2 * HOUR)
    assert (post.movement(mrn).state, post.movement(mrn).timeline.undo) == ("overdue", None)
    post.do("amend", KZ, mrn, {"limit_s": 5 * HOUR, **WHY})
    assert hours_left(post, mrn) == 5


def test_an_undo_gives_back_the_time_that_was_left(post):
    mrn = post.trip(post.declare(), "handed_over", limit_to_destination_s=5 * HOUR)
    post.wait(2 * HOUR)
    post.on(mrn, "arrived")
    post.do("undo", CN, mrn, {"statement": post.movement(mrn).since_statement, **WHY})
    assert hours_left(post, mrn) == 3
    assert post.movement(mrn).extension.gates == (GATE, FAR)


def test_a_hold_names_the_state_that_it_hides_until_it_is_lifted(post):
    mrn = post.trip(post.declare(), "started")
    post.do("incident", KZ, mrn, {"code": "customs_hold"})
    assert post.movement(mrn).came_from == "started"
    post.do("resume", KZ, mrn, {"vehicle": "fleet/OTHER", **WHY})
    record = post.movement(mrn)
    assert (record.came_from, record.reason, record.vehicle_since_ms) == ("", "checked", record.since_ms)


def test_an_officers_words_are_the_records_reason(post):
    mrn = post.trip(post.declare(), "planned")
    post.do("end", KZ, mrn, {"result": "cancelled", "reason": "no truck"})
    assert post.movement(mrn).reason == "no truck"


def test_a_discharge_frees_the_guarantee_but_no_seal_number(post):
    record = post.movement(post.trip(post.declare(), "discharged"))
    assert record.journey_ended_ms is not None
    assert record.guarantee_free_ms == record.since_ms
    assert any(key.startswith("seal/") and record.seals[0].id in key for key in post.state.records)


def test_a_ruling_records_the_mass_and_the_times_that_it_states(post):
    mrn = post.trip(post.declare(), "started")
    at_border_ms = post.now_ms
    post.wait(HOUR)
    post.rule(mrn, "delivered", goods_g=30 * T, gate_at_border_ms=at_border_ms)
    record = post.movement(mrn)
    assert (record.gate_at_border_ms, record.timeline.rulings[-1].goods_g) == (at_border_ms, 30 * T)


def test_the_first_signature_of_a_list_shows_no_other_truck(post):
    own, other = (post.trip(post.declare(), "started") for _ in range(2))
    listed = [{"mrn": other, "happened_ms": post.now_ms}]
    post.do("rule", CN, own, {"result": "delivered", "happened_ms": post.now_ms, "also": listed, **WHY})
    assert other.encode() not in post.movement(own).encode()


def test_a_prompt_weighing_is_dated_by_the_ledger_and_not_by_its_scale(post):
    mrn = post.trip(post.declare(), "started")
    post.wait(HOUR)
    post.do("read", GATE, mrn, post.weighed(mrn, 35), age_s=60)
    (found,) = post.movement(mrn).timeline.findings
    assert found.happened_ms == found.recorded_ms


def test_the_fields_that_a_rulings_account_replaces_are_marked_as_superseded():
    fields = CONTRACTS["escort", NEWEST_ESCORT].schemas["rule"].fields
    assert {each.name for each in fields if each.superseded_by} == {"goods_g", "shares", "removed"}
