"""Crossing certificates of `escort` 5."""

import pytest

from comity.contracts.proofs.certificate_check import check_certificate
from comity.contracts.proofs.certificate_facts import certificate_facts
from tests.api import tales
from tests.contracts.crossings import POLICY
from tests.contracts.escort.v4.post_support import (
    CN,
    CN_REGISTRAR,
    FAR,
    KZ,
)
from tests.contracts.escort.v5.border_support import (
    crossing_certificate,
)
from tests.contracts.timelines_support import ChainedPost, eventful_day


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
