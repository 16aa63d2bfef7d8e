"""What a decision does besides changing the status."""

from functools import cache

import pytest

from tests.support.contracts import corridor as c
from tests.support.contracts.documents import WHEAT, DocumentLedger
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CITES, CN, KZ, MemoryPost, T

UCR = c.make_ucr(1)


@cache
def exported_without_certificate():
    post = MemoryPost(NEWEST_ESCORT)
    post.trip(post.wheat(30), "discharged")
    return post


@pytest.fixture
def ledger():
    post = exported_without_certificate()
    return DocumentLedger(c.DictState(post.state.records), post.now_ms, post.height)


def decide(ledger, event):
    content = exported_without_certificate().content(30, hs=WHEAT, **CITES)
    who, payload = {
        "correct": (KZ, {"content": content, "reason": "checked"}),
        "recognise": (CN, c.decision(version=2)),
        "clear": (KZ, {}),
    }[event]
    ledger.must(f"declaration.{event}", who, UCR, payload)


@pytest.mark.parametrize(
    ("earlier", "event", "used_t"),
    [((), "correct", 30), (("correct",), "recognise", 30), (("correct", "recognise"), "clear", 30), ((), "clear", 0)],
)
def test_only_a_decision_on_a_later_version_matches_its_trucks_with_documents_again(ledger, earlier, event, used_t):
    for each in earlier:
        decide(ledger, each)
    name = ledger.certificate(ucr=UCR)
    decide(ledger, event)
    assert ledger.document(name).used == used_t * T


def test_the_record_names_the_statement_that_has_its_content(ledger):
    decide(ledger, "correct")
    assert ledger.declaration(UCR).additions.revision_statement == ledger.last_statement.id


def test_a_clearance_keeps_the_reason_why_the_rest_stays(ledger):
    ledger.must("declaration.clear", KZ, UCR, {"rest": "not coming"})
    assert ledger.declaration(UCR).reasons == ("not coming",)
