"""Only an officer starts a truck whose goods list may hide an unapproved producer."""

import pytest

from comity._contracts.declaration.goods_list import fold
from comity._contracts.escort.rules.listed_producers import CHECK_PRODUCERS
from comity._contracts.queries.trial import predict
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF, VETS, WHEAT, item
from tests.support.harnesses.memory_post import GATE, KZ, KZ_SYSTEM, WHY, MemoryPost, T

APPROVED = item(BEEF, 10, "P1")
HIDDEN = {
    "an item names no producer": [APPROVED, item(BEEF, 10)],
    "an unknown producer stands beside exempt goods": [APPROVED, item(BEEF, 10, "P9"), item(WHEAT, 5)],
    "a producer is approved for other goods": [APPROVED, item(BEEF, 10, "P2")],
}


def post_with_approvals(*version):
    post = MemoryPost(*version, producer="02")
    post.issue("producer", "P1", VETS, goods=[{"hs": "0202"}])
    post.issue("producer", "P2", VETS, goods=[{"hs": "0204"}])
    return post


def listed(post, goods):
    content, _ = fold(c.UCR, c.content(gross_mass_g=30 * T, goods=goods, containers=[]), bytes)
    return post.declare(goods=None, **content)


def warnings_of(post, event, mrn, payload):
    statement = c.fake_statement(f"escort.{event}", KZ, mrn, payload, post.now_ms // 1000, None)
    return predict(post.state, post.now_ms, post.height, [statement])[0].warnings


@pytest.mark.parametrize("case", HIDDEN)
def test_a_system_leaves_the_start_to_an_officer_who_is_warned(case):
    post = post_with_approvals()
    mrn = post.trip(listed(post, HIDDEN[case]), "sealed")
    assert post.say("start", KZ_SYSTEM, mrn) == "officer_needed"
    assert warnings_of(post, "start", mrn, {}) == (CHECK_PRODUCERS,)
    assert tasks_of(post, mrn) == [("start", "check_producers", ("customs.officer",))]
    assert post.say("start", KZ, mrn) == "started"
    assert post.offer_and_accept(mrn)


def tasks_of(post, mrn):
    return [(task.events[0], task.code, task.roles) for task in post.tasks("escort", post.movement(mrn))]


def test_a_list_that_is_amended_after_the_start_is_checked_at_the_offer():
    post = post_with_approvals()
    ucr = post.declare(goods=[APPROVED, APPROVED], value=None)
    mrn = post.trip(ucr, "at_border")
    content, _ = fold(ucr, c.content(gross_mass_g=30 * T, goods=[APPROVED, item(BEEF, 10, "P2")], containers=[]), bytes)
    post.amend_declaration(ucr, content)
    post.recognise(ucr)

    assert post.say("offer", GATE, mrn, post.weighed(mrn, 45)) == "officer_needed"
    assert tasks_of(post, mrn) == [("offer", "check_producers", ("customs.officer",))]
    assert warnings_of(post, "offer", mrn, post.weighed(mrn, 45)) == (CHECK_PRODUCERS,)
    assert post.say("offer", KZ, mrn, post.weighed(mrn, 45)) == "offered"


@pytest.mark.parametrize("case", HIDDEN)
def test_version_10_lets_it_pass(case):
    post = post_with_approvals(10)
    assert post.say("start", KZ_SYSTEM, post.trip(listed(post, HIDDEN[case]), "sealed")) == "started"


@pytest.mark.parametrize("goods", [[APPROVED], [item(WHEAT, 10, "P9"), item(WHEAT, 10, "P8")]])
def test_a_system_starts_a_list_of_one_item_or_of_exempt_goods(goods):
    post = post_with_approvals()
    assert post.say("start", KZ_SYSTEM, post.trip(listed(post, goods), "sealed")) == "started"


def test_a_system_starts_goods_whose_items_are_on_the_ledger():
    post = post_with_approvals()
    ucr = post.declare(goods=[APPROVED, APPROVED], value=None)
    assert post.say("start", KZ_SYSTEM, post.trip(ucr, "sealed")) == "started"


def test_an_officer_who_puts_such_a_list_on_a_started_truck_is_warned():
    post = post_with_approvals()
    mrn = post.trip(post.declare(), "started")
    amendment = {"declarations": [listed(post, [APPROVED, item(BEEF, 10)])], **WHY, "reason_code": "data_error"}
    assert warnings_of(post, "amend", mrn, amendment) == (CHECK_PRODUCERS,)
