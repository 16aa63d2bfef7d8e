"""Who may issue and present a document, and for what."""

from dataclasses import replace
from functools import cache

import pytest

from comity._contracts.document.rules import targets
from comity._contracts.kernel.outcome import Outcome as O
from comity._contracts.official_documents.indexes import held
from comity._contracts.official_documents.record import MAX_REPLACEMENTS
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s

UCR, MRN = c.make_ucr(1), c.make_mrn(1)
NAME = "phytosanitary/KZ/1"
CERTIFICATE = {"holders": [s.DECLARANT], "mass_g": s.T}
FOREIGN = O.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT


@cache
def with_a_sealed_truck(escort):
    ledger = s.border(escort)
    ledger.certificate()
    ledger.load(1, [ledger.released()])
    return ledger


@pytest.fixture
def ledger(escort):
    prepared = with_a_sealed_truck(escort)
    return s.DocumentLedger(c.DictState(prepared.state.records), prepared.now_ms, prepared.height)


def change_certificate(ledger, **changes):
    record = replace(ledger.document(NAME), **changes)
    ledger.state.records[record.key(NAME)] = record.encode()


def change_participant(ledger, who, **changes):
    ledger.state.records[f"registry/{who}"] = replace(ledger.participant(who), **changes).encode()


@pytest.mark.parametrize(
    ("kind", "who", "fields", "outcome"),
    [
        ("quota", "kz-kgd/system", CERTIFICATE, O.ACCEPTED),
        ("quota", s.VETS, CERTIFICATE, O.DOCUMENT_ISSUER_NOT_COMPETENT),
        ("quota", s.PLANTS, {**CERTIFICATE, "partner": "uz-customs"}, O.DOCUMENT_PARTY_UNKNOWN),
        ("quota", s.PLANTS, {**CERTIFICATE, "replaces": NAME}, O.DOCUMENT_NOT_REPLACEABLE),
        ("phytosanitary", s.CN_PLANTS, {**CERTIFICATE, "replaces": NAME}, O.DOCUMENT_NOT_REPLACEABLE),
        ("aeo", s.OFFICER, {"ucr": UCR}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("road_permit", s.ROADS, {"trips": 1, "mrn": c.make_mrn(2)}, FOREIGN),
    ],
)
def test_a_document_needs_a_competent_issuer_and_names_only_what_fits_it(ledger, kind, who, fields, outcome):
    assert ledger.try_issue(kind, "2", who, **fields) is outcome


def test_being_enrolled_for_a_kind_does_not_replace_the_role_that_issues_it(ledger):
    change_participant(ledger, s.PLANTS, document_kinds=("aeo",))
    assert ledger.try_issue("aeo", "2", holders=[s.DECLARANT]) is O.DOCUMENT_ISSUER_NOT_COMPETENT
    change_participant(ledger, s.OFFICER, document_kinds=("veterinary",))
    assert ledger.try_issue("veterinary", "2", s.OFFICER, **CERTIFICATE) is O.DOCUMENT_ISSUER_NOT_COMPETENT


def test_the_partners_agency_recognises_only_its_own_kinds(ledger):
    name = ledger.issue("veterinary", "2", s.VETS, recognised=False, **CERTIFICATE)
    assert ledger.send("document.recognise", s.CN_PLANTS, name, {}) is O.SIDE_NOT_ALLOWED


def test_the_image_of_a_finding_is_attached(ledger):
    inspection = {"method": "scan", "result": "conforms", "findings": [{"code": "image_unclear", "image": c.PHOTO}]}
    fields = {"mrn": MRN, "inspection": inspection}
    assert ledger.try_issue("inspection", "2", s.OFFICER, **fields) is O.DOCUMENT_FIELDS_DIFFER_FROM_KIND
    assert ledger.try_issue("inspection", "2", s.OFFICER, attachments=[c.PHOTO], **fields) is O.ACCEPTED


def test_replacements_and_the_documents_of_a_declaration_are_limited(ledger, monkeypatch):
    change_certificate(ledger, replacements=MAX_REPLACEMENTS)
    assert ledger.try_issue("phytosanitary", "2", replaces=NAME, **CERTIFICATE) is O.DOCUMENT_LIMIT_REACHED
    monkeypatch.setattr(targets, "MAX_PRESENTED", 1)
    outcomes = [ledger.try_issue("quota", number, ucr=UCR, mass_g=s.T) for number in "12"]
    assert outcomes == [O.ACCEPTED, O.DOCUMENT_LIMIT_REACHED]


@pytest.mark.parametrize(
    ("who", "ucr", "changes", "outcome"),
    [
        (s.OFFICER, UCR, {}, O.ACCEPTED),
        (s.DECLARANT, UCR, {"holders": ()}, O.ACCEPTED),
        (s.DECLARANT, c.make_ucr(2), {}, FOREIGN),
        (s.DECLARANT, UCR, {"ucr": c.make_ucr(2)}, FOREIGN),
        (s.DECLARANT, UCR, {"mrn": c.make_mrn(2)}, FOREIGN),
        (s.DECLARANT, UCR, {"partner": "uz-customs"}, FOREIGN),
    ],
)
def test_a_document_is_presented_only_for_a_declaration_that_may_use_it(ledger, who, ucr, changes, outcome):
    change_certificate(ledger, **changes)
    assert ledger.send("document.present", who, NAME, {"ucr": ucr}) is outcome


def test_a_permit_is_presented_for_a_movement(ledger):
    name = ledger.issue("road_permit", "2", s.ROADS, holders=[s.CARRIER], trips=1)
    assert ledger.send("document.present", s.CARRIER, name, {"mrn": MRN}) is O.ACCEPTED


def test_a_document_for_certain_goods_or_one_truck_is_not_listed_for_its_holder(ledger):
    ledger.issue("road_permit", "2", s.ROADS, mrn=MRN, trips=1)
    ledger.certificate("2")
    assert not held(ledger.working, "road_permit", s.CARRIER)
    assert not held(ledger.working, "phytosanitary", s.DECLARANT)


def test_a_withdrawn_document_cannot_be_recognised(ledger):
    change_certificate(ledger, state="withdrawn", recognition="none")
    assert ledger.send("document.recognise", s.PARTNER, NAME, {}) is O.DOCUMENT_HAS_ENDED


def test_a_withdrawal_that_affects_no_truck_needs_no_acknowledgement(ledger):
    ledger.must("document.withdraw", s.PLANTS, NAME, s.WHY)
    assert ledger.send("document.acknowledge", s.PARTNER, NAME, {}) is O.NOTHING_TO_ACKNOWLEDGE


def test_only_a_valid_inspection_can_be_relied_on(ledger):
    suspended = ledger.issue("inspection", "2", s.OFFICER, mrn=MRN, inspection=s.SCAN)
    ledger.must("document.suspend", s.OFFICER, suspended, s.WHY)
    for name in (NAME, suspended):
        assert (
            ledger.send("document.waive", s.PARTNER, name, {"mrn": MRN, "method": "scan"}) is O.INSPECTION_NOT_WAIVABLE
        )


def test_since_version_2_the_partner_acknowledges_a_withdrawal_after_the_delivery(ledger, escort):
    change_certificate(ledger, state="withdrawn", finished=((MRN, s.T),))
    expected = O.NOTHING_TO_ACKNOWLEDGE if escort == 4 else O.ACCEPTED
    assert ledger.send("document.acknowledge", s.PARTNER, NAME, {}) is expected
