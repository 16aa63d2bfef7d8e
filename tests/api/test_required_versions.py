import pytest

from comity._api.messages import LANGUAGES, render
from comity._api.protocol.required_versions import (
    OutdatedLedger,
    check_required_versions,
    missing_versions,
    needs_required_versions,
    required_versions,
)
from comity._contracts.catalogue import default_versions
from comity._contracts.release_history import PAST_RELEASES, current_release


def test_senders_need_the_freight_versions_of_the_previous_release():
    expected = {"declaration": 7, "escort": 12, "document": 4, "trip": 3, "equipment": 3, "weather": 2}

    assert required_versions() == expected


def test_recording_a_release_does_not_raise_its_own_requirements(monkeypatch):
    monkeypatch.setitem(PAST_RELEASES, current_release(), {"escort": 99})

    assert required_versions()["escort"] < 99


def test_a_new_network_and_a_later_one_lack_nothing():
    assert missing_versions(default_versions()) == {}
    assert missing_versions(default_versions() | {"escort": 99}) == {}


def test_the_registry_governance_and_unused_contracts_need_no_version():
    assert missing_versions({"registry": 1, "governance": 1, "declaration": 7, "escort": 12}) == {}


def test_the_refusal_names_every_version_to_activate_in_each_language():
    with pytest.raises(OutdatedLedger, match="must first activate escort 12, weather 2") as refusal:
        check_required_versions(default_versions() | {"escort": 10, "weather": 1})

    message = refusal.value.args[0]
    for language in LANGUAGES:
        assert "weather 2" in render(language, message.code, message.params)


@pytest.mark.parametrize("kind", ["declaration.lodge", "escort.resolve", "document.issue", "equipment.attest"])
def test_a_statement_about_freight_needs_the_versions(kind):
    assert needs_required_versions(kind)


@pytest.mark.parametrize(
    "kind", ["escort.incident", "escort.resume", "escort.note", "registry.enrol", "governance.approve"]
)
def test_holds_the_registry_and_governance_need_none(kind):
    assert not needs_required_versions(kind)


def test_whatever_places_or_lifts_a_hold_needs_no_version():
    kinds = ("escort.incident", "escort.answer", "escort.resume", "escort.undo", "escort.note", "escort.start")

    assert [kind for kind in kinds if needs_required_versions(kind)] == ["escort.start"]
