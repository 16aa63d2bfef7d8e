"""Crossing certificates of `escort` 5."""

import pytest

from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from tests.support.contracts import tales
from tests.support.contracts.documents import PLANTS, WHEAT, requirement
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost, eventful_day
from tests.support.harnesses.memory_post import (
    AGRO,
    CITES,
    CN,
    CN_REGISTRAR,
    FAR,
    KZ,
    KZ_REGISTRAR,
    WHY,
    T,
)
from tests.support.harnesses.signed_chain import POLICY


def facts_of(post, mrn):
    raw = crossing_certificate(post, mrn)
    report = check_certificate(POLICY, raw)
    assert report.holds, report.checks
    return raw, certificate_facts(report)


@pytest.mark.parametrize("name", ["plain", "light", "waived", "breached", "undone"])
def test_a_certificate_has_the_state_and_the_account_of_the_record(name):
    post, movements = eventful_day(5)
    view, facts = post.view(getattr(movements, name)), facts_of(post, getattr(movements, name))[1]
    assert (facts["state"], facts["account"]) == (view["state"], view["account"])


@pytest.mark.parametrize(("own", "other"), [("paper", "listed"), ("listed", "paper")])
def test_a_ruling_on_a_list_is_proven_by_the_record_and_shows_no_other_movement(own, other):
    post, movements = eventful_day(5)
    raw, facts = facts_of(post, getattr(movements, own))
    assert getattr(movements, other).encode() not in raw
    since = facts["custody"][-1]["since"]
    assert (since["by"], since["happened_ms"], since["withheld"]) == (CN, movements.reached_ms + 2_400_000, True)
    assert [each["by"] for each in facts["rulings"][0]["signatures"]] == [KZ, CN]


def test_a_certificate_says_that_a_rule_closed_a_finding_and_hides_an_inspections_details():
    post = ChainedPost(5)
    second, m = "cn/terminal/second", post.trip(post.declare(), "offered")
    post.do(
        "registry.enrol", CN_REGISTRAR, second, {"key": tales.key_of(second).public.cose_key, "roles": ["terminal"]}
    )
    post.do("accept", FAR, m, post.weighed(m, 43.65))
    post.do("accept", second, m, post.weighed(m, 45))
    found = {"method": "scan", "result": "differs", "findings": [{"code": "other", "note": "a secret"}]}
    post.issue("inspection", "A", mrn=m, inspection=found)
    assert b"a secret" not in crossing_certificate(post, m, declarations=False)
    findings = facts_of(post, m)[1]["findings"]
    assert [(each["kind"], each["answered_by"]) for each in findings] == [("mass", "rule"), ("inspection", None)]


def test_the_certificate_of_a_displaced_truck_has_its_breach_and_not_the_ruling():
    post, change = ChainedPost(5), requirement("phytosanitary", to="10")
    post.do("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "wheat", "changes": [change]})
    post.do("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": post.last.id})
    while post.state.get("governed/approved") is not None:
        post.book.block([], step_ms=1)
    agency = {"key": tales.key_of(PLANTS).public.cose_key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
    post.do("registry.enrol", KZ_REGISTRAR, PLANTS, agency)
    terms = {"number": "1", "partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": 30 * T}
    post.do("document.issue", PLANTS, "phytosanitary/KZ/1", terms)
    post.do("document.recognise", CN, "phytosanitary/KZ/1")
    first, crossed_ms = post.trip(post.declare(hs=WHEAT, **CITES), "offered"), post.now_ms
    post.do("turn_back", KZ, first, WHY)
    second = post.trip(post.declare(hs=WHEAT, **CITES), "discharged")
    post.rule(first, "delivered", handed_over_ms=crossed_ms)
    raw, facts = facts_of(post, second)
    assert ([each["kind"] for each in facts["breaches"]], post.last.raw in raw) == (["document"], False)
