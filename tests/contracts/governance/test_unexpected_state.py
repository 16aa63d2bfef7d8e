"""Governance raises an error, and does not guess, where the state or a value is not what it has checked before."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._contracts.governance import changes, extra_cosigners, key_decisions, payloads
from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.governance.document_changes import kind_refusal
from comity._contracts.governance.legal_basis import legal_basis_key, periods_after_change, put_legal_basis_periods
from comity._contracts.governance.rules.proposals import an_authority
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from tests.support.contracts.corridor import DictState
from tests.support.harnesses.memory_post import MemoryPost


def test_an_unknown_authority_has_no_keys():
    assert read_authority_keys(DictState({}), ["nobody"]).log_keys == {"nobody": ()}


@pytest.mark.parametrize("effect", [changes._registrar_effect, changes._authority_effect("log_key", "log_key")])
def test_a_key_of_an_unknown_authority_cannot_be_replaced(effect):
    with pytest.raises(LookupError, match="authority nobody"):
        effect(SimpleNamespace(working=WorkingSet(DictState({}))), {"authority": "nobody"})


def test_a_parameter_is_an_integer_or_a_text_and_true_is_not_one():
    assert changes._replacement_refusal(1, {"from": True, "to": 2}) is Outcome.CHANGE_SUPERSEDED
    with pytest.raises(TypeError):
        changes._parameter_value(b"1")


def test_a_parameter_is_not_stored_if_its_two_encodings_differ(monkeypatch):
    monkeypatch.setattr(changes, "encode_parameter", lambda _: b"other")
    with pytest.raises(TypeError):
        changes.parameter_row(1)


def test_no_kind_of_document_is_agreed_without_the_contract():
    context = SimpleNamespace(working=WorkingSet(DictState({})))
    assert kind_refusal(context, {}) is Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN


def test_extra_cosigners_that_no_proposal_has_set_are_unreadable(monkeypatch):
    monkeypatch.setattr(extra_cosigners, "agreed_text", lambda _: "text")
    with pytest.raises(UnreadableRecord):
        extra_cosigners.read_agreed_cosigners(DictState({}))


def test_a_decision_has_bytes_even_if_its_change_has_a_text(monkeypatch):
    monkeypatch.setattr(key_decisions, "load_proposal", lambda *_: Mock(changes=["topic"], previous=()))
    monkeypatch.setattr(key_decisions, "topic_of", str)
    monkeypatch.setattr(key_decisions, "fields_of", lambda _: {"to": "text"})
    (decision,) = key_decisions._decisions(Mock(row=lambda _: ["proposal"]), "topic")
    assert decision.value == b"text"


def test_the_quick_check_of_a_legal_basis_refuses_missing_fields():
    assert not payloads._legal_basis_change_3().fits({})


def test_a_first_date_replaces_none():
    assert periods_after_change((), None, "2027-01-01", has_begun=True) == (("2027-01-01", ""),)


def test_an_article_without_dates_is_stored_with_an_empty_one():
    working = WorkingSet(DictState({}))
    put_legal_basis_periods(working, "treaty", "1", ())
    assert working.row(legal_basis_key("treaty", "1")) == ("treaty", "1", "")


def test_only_an_authority_of_the_genesis_record_governs():
    assert not an_authority(Mock(issuer=Mock(authority="nobody"), working=WorkingSet(MemoryPost().state)))
