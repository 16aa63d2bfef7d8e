"""An answer waits only for a state that its record has still before it."""

import pytest

from comity._api.protocol.early import is_early
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.ids import document_id
from tests.api.connect.inputs.office_support import open_office
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import AGRO, KZ_SYSTEM, MemoryPost

STEPS = {event: (who, payload) for event, who, payload in c.DECLARATION_STEPS}
ORDER = list(STEPS)


def judged(ledger, event, who, payload):
    outcome = ledger.copy().says(who, event, payload)
    if outcome is Outcome.ACCEPTED:
        return "taken"
    return "early" if is_early(f"declaration.{event}", payload, ledger.declaration(c.UCR), outcome) else "late"


@pytest.mark.parametrize("last", ORDER)
@pytest.mark.parametrize("event", ORDER)
def test_later_steps_of_the_procedure_are_early_and_past_ones_are_late(last, event):
    found = judged(today.to(last), event, *STEPS[event])
    assert found in (("late",) if ORDER.index(event) <= ORDER.index(last) else ("early", "taken"))


@pytest.mark.parametrize(
    ("last", "ending", "payload"),
    [
        ("lodge", "reject", {"reasons": ["x"]}),
        ("accept", "refuse", {"reasons": ["x"]}),
        ("release", "invalidate", {"reason": "x"}),
    ],
)
def test_nothing_waits_for_an_ended_declaration_to_be_reopened(last, ending, payload):
    ledger = today.to(last)
    ledger.takes(today.OFFICER, ending, payload)
    assert {judged(ledger, event, *STEPS[event]) for event in ORDER} == {"late"}


def test_a_decision_waits_for_a_later_version_but_not_for_an_earlier_one():
    ledger, number = today.to("accept"), c.make_cn_number(1)
    assert judged(ledger, "recognise", today.PARTNER, c.decision(2, number=number)) == "early"
    ledger.takes(today.DECLARANT, "request_amendment", {"content": c.content(consignee="Other"), "reason": "x"})
    assert judged(ledger, "accept_amendment", today.OFFICER, {"version": 2}) == "late"
    ledger.takes(today.OFFICER, "accept_amendment")
    assert judged(ledger, "recognise", today.PARTNER, c.decision(1, number=number)) == "late"


def test_the_release_of_an_import_waits_for_its_number():
    assert judged(today.to("accept"), "release_import", today.PARTNER, {"number": c.make_cn_number(1)}) == "early"


def test_a_release_waits_until_its_certificate_is_issued(tmp_path, monkeypatch):
    post = MemoryPost(9, phytosanitary="10")
    content = post.content(30, hs=WHEAT, documents=[{"kind": "phytosanitary", "number": "PH-1"}])
    post.do("declaration.lodge", AGRO, c.UCR, {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
    post.do("declaration.register", KZ_SYSTEM, c.UCR)
    post.do("declaration.accept", KZ_SYSTEM, c.UCR, {"number": c.make_kz_number(1)})
    certificate = document_id("phytosanitary", "KZ", "PH-1")
    issue = {"number": "PH-1", "partner": "cn-gacc", "ucr": c.UCR, "mass_g": 30_000_000}
    with open_office(tmp_path, monkeypatch, KZ_SYSTEM, world=post) as office:
        assert office.send({"kind": "declaration.release", "subject": c.UCR}) == []
        assert (len(office.waiting), office.dead) == (1, {})
        issued = c.fake_statement(
            "document.issue", PLANTS, certificate, issue, post.now_ms // 1000, key=c.key_of(PLANTS)
        )
        assert office.ledger.execute(issued) is Outcome.ACCEPTED
        office.store.run("UPDATE inbox SET not_before_s = 0")
        office.work()
        assert (office.waiting, office.dead, post.declaration(c.UCR).status) == ({}, {}, "released")
