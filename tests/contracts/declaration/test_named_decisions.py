"""Version 4 of `declaration`: a decision names what it is about."""

import pytest

from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF
from tests.support.harnesses.memory_post import (
    AGRO,
    KZ,
    WHY,
    MemoryPost,
)


@pytest.fixture
def p():
    return MemoryPost(5)


def accepted(p):
    u = p.declare()
    p.do("declaration.reopen", KZ, u, WHY)
    return u


def request(p, u, tonnes):
    p.do("declaration.request_amendment", AGRO, u, {"content": p.content(tonnes), "reason": "typing error"})
    return p.last_statement.id


@pytest.mark.parametrize(("event", "payload"), [("release", {}), ("control", {"control": "scan"})])
def test_a_decision_on_an_earlier_version_is_rejected(p, event, payload):
    u = accepted(p)
    p.amend_declaration(u, p.content(31))
    outcomes = [p.say(f"declaration.{event}", KZ, u, {**payload, "version": version}) for version in (1, 2)]
    assert outcomes == ["declaration_version_differs", "accepted"]


@pytest.mark.parametrize(("event", "payload"), [("accept_amendment", {}), ("refuse_amendment", WHY)])
def test_an_answer_to_another_amendment_is_rejected(p, event, payload):
    u = p.declare()
    first = request(p, u, 31)
    p.do("declaration.refuse_amendment", KZ, u, WHY)
    second = request(p, u, 32)
    outcomes = [p.say(f"declaration.{event}", KZ, u, {**payload, "amendment": each}) for each in (first, second)]
    assert outcomes == ["amendment_differs", "accepted"]


def test_both_authorities_can_forbid_decisions_that_name_nothing(p):
    u = accepted(p)
    p.govern("named_decisions", 1)
    pending = request(p, u, 31)
    assert p.say("declaration.accept_amendment", KZ, u, {"version": 1}) == "decision_subject_missing"
    p.do("declaration.accept_amendment", KZ, u, {"amendment": pending})
    assert p.say("declaration.release", KZ, u) == "decision_subject_missing"
    assert p.say("declaration.release", KZ, u, {"version": 2}) == "accepted"


def test_other_evidence_does_not_clear_an_amendment_that_lacks_its_documents():
    p = MemoryPost(5, veterinary="02")
    u = p.declare()
    p.amend_declaration(u, p.content(30, hs=BEEF))
    assert p.clear(u, evidence={"kind": "letter", "number": "1", "sha256": c.PHOTO}) == "required_document_missing"


def test_only_an_answer_has_to_name_the_pending_amendment(p):
    u = accepted(p)
    request(p, u, 31)
    p.govern("named_decisions", 1)
    assert p.say("declaration.control", KZ, u, {"control": "scan", "version": 1}) == "accepted"


def test_a_rejected_answer_names_the_amendment_that_is_pending(p):
    u = p.declare()
    pending = request(p, u, 31)
    assert p.say("declaration.accept_amendment", KZ, u, {"amendment": bytes(32)}) == "amendment_differs"
    assert f"expected {pending.hex()}" in p.detail


def test_a_correction_never_has_to_name_its_version(p):
    u = p.declare()
    p.govern("named_decisions", 1)
    assert p.say("declaration.correct", KZ, u, {"content": p.content(31), "reason": "weighed"}) == "accepted"


def test_the_answer_to_an_amendment_from_version_2_names_the_version(p):
    u = p.declare()
    request(p.under("declaration", 2), u, 31)
    p.under("declaration", 4).govern("named_decisions", 1)
    outcomes = [p.say("declaration.accept_amendment", KZ, u, named) for named in ({}, {"version": 1})]
    assert outcomes == ["decision_subject_missing", "accepted"]


def test_a_new_version_of_a_recognised_declaration_has_the_recognition_that_version_3_gives_it(p):
    found = []
    for version in (3, 4):
        u = p.under("declaration", version).declare()
        p.amend_declaration(u, p.content(31))
        found.append(p.declaration(u).recognition)
    assert found[0] == found[1]
