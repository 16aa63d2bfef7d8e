"""Which release has a contract version, and what an operator is told about one that this program lacks."""

import pytest

from comity._contracts import release_history
from comity._contracts.governance.record import OPEN_LIST
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.releases import (
    CONTRACT_LIST,
    ReleaseNeeded,
    UnsupportedVersion,
    check_release,
    upcoming_unsupported_versions,
)
from comity._ledger.cbor import encode
from tests.support.contracts.governing import Governed, parameter


@pytest.mark.parametrize(
    ("release", "version", "has"),
    [("0.1.0", 1, True), ("0.1.0", 9, False), ("0.11.0", 9, True), ("99.0.0", 1, False), ("0.11.0", 99, False)],
)
def test_a_release_has_the_versions_up_to_its_own(release, version, has):
    assert release_history.has_version(release, "escort", version) == has


def test_a_program_without_a_release_number_has_its_own_versions(monkeypatch):
    monkeypatch.setattr(release_history, "current_release", lambda: "unreleased")
    assert release_history.has_version("unreleased", "escort", 1)
    assert not release_history.has_version("unreleased", "escort", 99)


def test_a_version_that_is_only_proposed_has_no_height():
    assert "is proposed" in str(UnsupportedVersion("escort", 99, "9.0.0", "kz-kgd/1", 0))


def test_the_refusal_of_a_version_lists_the_known_ones():
    working = WorkingSet({})
    working.put(CONTRACT_LIST, ("escort", 99, "9.0.0"))
    with pytest.raises(ReleaseNeeded, match="has versions 1, 2"):
        check_release(working)


def test_a_proposed_parameter_needs_no_release():
    ledger = Governed.begin()
    ledger.under("governance", 5)
    ledger.under("declaration", 2)
    ledger.agree("kz-kgd/1", parameter("zones", "CN+0800 KZ+0600"))
    assert upcoming_unsupported_versions(ledger.state) == []


def test_a_listed_proposal_that_a_gateway_has_set_aside_as_unreadable_is_skipped():
    assert upcoming_unsupported_versions({OPEN_LIST: encode(["kz-kgd/unreadable"])}) == []
