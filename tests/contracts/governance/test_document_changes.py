"""The kinds of document and the requirements on which the authorities can agree."""

import pytest

from comity._contracts.governance.requirement_history import requirements_at
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from tests.support.contracts.documents import CN, KZ, border, new_kind, requirement
from tests.support.contracts.governing import parameter

P = "kz-kgd/next"
REVISED = {"from": 1, "title": "Halal slaughter"}


@pytest.fixture
def ledger():
    ledger = border()
    ledger.enact(new_kind())
    return ledger


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (new_kind(**REVISED), Outcome.ACCEPTED),
        (new_kind(**{"from": 1}), Outcome.CHANGE_WITHOUT_EFFECT),
        (new_kind(title="Halal slaughter"), Outcome.CHANGE_SUPERSEDED),
        (new_kind(**REVISED, unit="mass"), Outcome.DOCUMENT_KIND_NOT_ALLOWED),
        (new_kind("other", unit="mass"), Outcome.ACCEPTED),
        (new_kind("other", applies_to="carrier", unit="trips"), Outcome.ACCEPTED),
        (new_kind("other", applies_to="carrier", unit="mass"), Outcome.DOCUMENT_KIND_NOT_ALLOWED),
        (new_kind("other", applies_to="declarant", priority=True), Outcome.ACCEPTED),
        (new_kind("other", priority=True), Outcome.DOCUMENT_KIND_NOT_ALLOWED),
        (requirement("halal", to="all"), Outcome.ACCEPTED),
        (requirement("halal"), Outcome.CHANGE_WITHOUT_EFFECT),
        (requirement("halal", **{"from": "10", "to": "all"}), Outcome.CHANGE_SUPERSEDED),
        (requirement("halal", to="all", importing=KZ), Outcome.GOVERNED_AUTHORITY_UNKNOWN),
        (requirement("halal", to="all", importing="uz-dbq"), Outcome.GOVERNED_AUTHORITY_UNKNOWN),
        (requirement("other", to="all"), Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN),
    ],
)
def test_a_change_replaces_the_present_value_by_a_usable_one(ledger, change, outcome):
    assert ledger.propose(P, change) is outcome


def test_at_the_limit_a_kind_can_be_revised_but_none_added(ledger, monkeypatch):
    monkeypatch.setattr(kinds, "MAX_KINDS", len(kinds.document_kinds(ledger.working)))
    assert ledger.propose(P, new_kind("other")) is Outcome.DOCUMENT_KIND_NOT_ALLOWED
    assert ledger.propose(P, new_kind(**REVISED)) is Outcome.ACCEPTED


def test_a_field_that_is_left_out_has_its_default(ledger):
    kind = kinds.document_kinds(ledger.working)["halal"]
    assert (kind.priority, kind.cited_as, kind.revision) == (False, "", 1)


def test_the_requirements_of_each_earlier_time_can_be_read(ledger):
    before = requirements_at(ledger.working, KZ, CN, ledger.now_ms)
    times_ms = [ledger.now_ms]
    ledger.enact(parameter("offer_lapse_s", 3_600), requirement("halal", to="02"))
    times_ms.append(ledger.now_ms)
    ledger.enact(requirement("halal", **{"from": "02", "to": "all"}))
    times_ms.append(ledger.now_ms)
    found = [requirements_at(ledger.working, KZ, CN, each) for each in times_ms]
    assert found == [before, before | {"halal": "02"}, before | {"halal": "all"}]
