"""Version 4 of `declaration`: a decision names what it is about."""

import pytest

from tests.contracts import corridor as c
from tests.contracts.escort.v4.post_support import (
    AGRO,
    KZ,
    WHY,
)
from tests.contracts.escort.v5.border_support import (
    BEEF,
    Border,
)


@pytest.fixture
def p():
    return Border()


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
    p = Border(veterinary="02")
    u = p.declare()
    p.amend_declaration(u, p.content(30, hs=BEEF))
    assert p.clear(u, evidence={"kind": "letter", "number": "1", "sha256": c.PHOTO}) == "required_document_missing"


def test_only_an_answer_has_to_name_the_pending_amendment(p):
    u = accepted(p)
    request(p, u, 31)
    p.govern("named_decisions", 1)
    assert p.say("declaration.control", KZ, u, {"control": "scan", "version": 1}) == "accepted"
