"""A declaration that was named by mistake leaves without goods, and real goods never do."""

import pytest

from tests.support.contracts.corridor import decision
from tests.support.contracts.freight import shares
from tests.support.harnesses.memory_post import CN, KZ, WHY, MemoryPost, T, grams
from tests.support.lots.checks import verdict
from tests.support.lots.lot import number

pytestmark = pytest.mark.first_version(9)

DATA_ERROR = {"reason_code": "data_error"}


def misdeclared(escort, state):
    post = MemoryPost(escort, phytosanitary="10")
    certificate = post.certificate(30)
    wrong = post.wheat(30)
    return post, post.trip(wrong, state), wrong, certificate


def assert_replaced(post, mrn, wrong, right, certificate):
    assert (post.account(mrn), verdict(post, mrn)) == ([("crossed", None, 30)], "yes")
    assert (post.exported(wrong), post.exported(right), post.used(certificate)) == (0, 30, 0)
    assert post.movement(mrn).timeline.amendments[-1].reason_code == "data_error"
    post.trip(wrong, "discharged")
    assert post.clear(wrong) == "accepted"


@pytest.mark.parametrize("mass_g", [None, 45 * T])
@pytest.mark.parametrize("state", ["loaded", "sealed", "started", "at_border"])
def test_a_replacement_keeps_the_load_and_frees_the_wrong_declaration(escort, state, mass_g):
    post, mrn, wrong, certificate = misdeclared(escort, state)
    right = post.declare()
    post.do("amend", KZ, mrn, {"declarations": [right], "mass_g": mass_g, **DATA_ERROR})
    assert_replaced(post, post.on(mrn, "discharged"), wrong, right, certificate)


def test_before_loading_a_declaration_leaves_for_any_reason(escort):
    post = MemoryPost(escort)
    kept = post.declare()
    mrn = post.trip([kept, post.declare()], "planned")
    post.do("amend", KZ, mrn, {"declarations": [kept], **WHY})
    assert post.account(post.on(mrn, "discharged")) == [("crossed", None, 30)]


@pytest.mark.parametrize("terms", [WHY, {"mass_g": 35 * T, **DATA_ERROR}])
def test_goods_that_were_really_exchanged_count_as_returned(escort, terms):
    post, mrn, *_ = misdeclared(escort, "at_border")
    post.do("amend", KZ, mrn, {"declarations": [post.declare()], **terms})
    assert ("returned", None, 30) in post.account(mrn)


def test_loaded_goods_that_nothing_replaces_count_as_returned(escort):
    post = MemoryPost(escort)
    kept = post.declare(20)
    mrn = post.trip([kept, post.declare(10)], "at_border")
    post.do("amend", KZ, mrn, {"declarations": [kept], **DATA_ERROR})
    assert ("returned", None, 10) in post.account(mrn)


def test_a_replacement_in_groupage_leaves_the_other_shares_alone(escort):
    post = MemoryPost(escort)
    kept, wrong, right = (post.declare(300) for _ in range(3))
    mrn = post.trip([kept, wrong], "at_border", load={"shares": shares({kept: 22, wrong: 8})})
    post.do("amend", KZ, mrn, {"declarations": [kept, right], **DATA_ERROR})
    post.on(mrn, "discharged")
    assert [post.exported(each) for each in (kept, wrong, right)] == [22, 0, 8]


def test_repeated_replacements_hide_no_loss(escort):
    post, mrn, *_ = misdeclared(escort, "at_border")
    for step in range(1, 6):
        post.do("amend", KZ, mrn, {"declarations": [post.declare()], "mass_g": grams(45 - step / 10), **DATA_ERROR})
    assert verdict(post, mrn) == "no"


@pytest.mark.parametrize(
    ("state", "result", "status"), [("at_border", "departing", "under_way"), ("discharged", "delivered", "crossed")]
)
@pytest.mark.parametrize("first_reason", [DATA_ERROR, WHY])
def test_a_ruling_replaces_a_declaration_if_both_sides_call_it_an_error(escort, state, result, status, first_reason):
    post, mrn, wrong, certificate = misdeclared(escort, "planned")
    right = post.declare()
    post.on(mrn, state)
    account = [{"ucr": right, "status": status, "mass_g": 30 * T}]
    terms = {"result": result, "happened_ms": post.now_ms, "account": account}
    post.do("rule", KZ, mrn, terms | first_reason)
    post.do("rule", CN, mrn, terms | DATA_ERROR)
    if first_reason == WHY:
        assert ("missing", None, 30) in post.account(mrn)
        return
    if state != "discharged":
        post.on(mrn, "discharged")
    assert_replaced(post, mrn, wrong, right, certificate)


@pytest.mark.parametrize("news", ["import", "recognition", "document", "findings"])
def test_one_officer_cannot_replace_a_declaration_that_has_bad_news(escort, news):
    post, mrn, ucr, certificate = misdeclared(escort, "at_border")
    post.do("declaration.declare_import", CN, ucr, {"number": number(1)})
    kind, subject, payload = {
        "import": ("declaration.cancel_import", ucr, {"number": number(1), **WHY}),
        "recognition": ("declaration.withdraw_recognition", ucr, decision()),
        "document": ("document.withdraw_recognition", certificate, WHY),
        "findings": ("document.note", certificate, {"kind": "certificate", "result": "findings"}),
    }[news]
    post.do(kind, CN, subject, payload)
    outcome = post.say("amend", KZ, mrn, {"declarations": [post.declare()], **DATA_ERROR})
    assert (outcome, "joint ruling" in post.detail) == ("movement_transition_not_allowed", True)


def test_goods_that_were_taken_off_do_not_vanish_by_further_replacements(escort):
    post = MemoryPost(escort)
    heavy = post.declare(20)
    light = post.declare(10)
    mrn = post.trip([heavy, light], "at_border")
    for ucr in (light, heavy, light):
        post.do("amend", KZ, mrn, {"declarations": [ucr], **DATA_ERROR})
    assert verdict(post, mrn) == "no"


@pytest.mark.first_version(11)
@pytest.mark.parametrize("procedure", ["refusal", "late_refusal", "unknown"])
def test_one_officer_cannot_replace_a_declaration_whose_goods_the_partner_has_refused(escort, procedure):
    post, mrn, ucr, _ = misdeclared(escort, "started")
    figures = {"goods": [{"hs": "1001990000", "mass_g": 30 * T}]}
    post.do("declaration.declare_import", CN, ucr, {"number": number(1), "figures": figures, "procedure": procedure})
    post.do("declaration.release_import", CN, ucr, {"number": number(1)})

    outcome = post.say("amend", KZ, mrn, {"declarations": [post.declare()], **DATA_ERROR})

    assert (outcome, "may refuse the goods" in post.detail) == ("movement_transition_not_allowed", True)
