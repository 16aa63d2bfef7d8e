"""Issuing, recognising and ending documents; agencies; and the governance of kinds."""

import pytest

from comity._contracts.kernel.official_time import local_date
from comity._contracts.kernel.outcome import Outcome as O
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.record import OfficialDocument, document_readers
from comity._contracts.official_documents.requirements import requirements
from comity._contracts.official_documents.trusted import trusted_status
from comity._contracts.registry.record import decode_participant
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s
from tests.support.contracts import governing

DAY_S = 86_400
CERTIFICATE = {"holders": [s.DECLARANT], "mass_g": s.T}


def day(ledger, ahead):
    return local_date("KZ", ledger.now_ms + ahead * DAY_S * 1000, (("KZ", 300),))


@pytest.mark.parametrize(
    ("kind", "who", "fields", "outcome"),
    [
        ("halal", s.PLANTS, {}, O.DOCUMENT_KIND_UNKNOWN),
        ("phytosanitary", s.VETS, {}, O.DOCUMENT_ISSUER_NOT_COMPETENT),
        ("phytosanitary", s.OFFICER, {}, O.DOCUMENT_ISSUER_NOT_COMPETENT),
        ("phytosanitary", s.DECLARANT, {}, O.ROLE_NOT_ALLOWED),
        ("phytosanitary", s.PLANTS, {"partner": s.KZ}, O.DOCUMENT_PARTY_UNKNOWN),
        ("phytosanitary", s.PLANTS, {"holders": ["kz/nobody"]}, O.DOCUMENT_PARTY_UNKNOWN),
        ("phytosanitary", s.PLANTS, {"mass_g": None}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("phytosanitary", s.PLANTS, {"holders": None}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("phytosanitary", s.PLANTS, {"trips": 1}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("phytosanitary", s.PLANTS, {"mrn": c.MRN}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("inspection", s.OFFICER, {"mass_g": None, "mrn": c.MRN}, O.DOCUMENT_FIELDS_DIFFER_FROM_KIND),
        ("phytosanitary", s.PLANTS, {"valid_until": "2020-01-01"}, O.DOCUMENT_VALIDITY_NOT_ALLOWED),
        ("phytosanitary", s.PLANTS, {"valid_until": "2040-01-01"}, O.DOCUMENT_VALIDITY_NOT_ALLOWED),
        ("phytosanitary", s.PLANTS, {"valid_from": "9999-12-31"}, O.DOCUMENT_VALIDITY_NOT_ALLOWED),
        ("phytosanitary", s.PLANTS, {"valid_from": "2016-04-22"}, O.DOCUMENT_VALIDITY_NOT_ALLOWED),
        ("phytosanitary", s.PLANTS, {"ucr": c.UCR}, O.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT),
        ("phytosanitary", s.PLANTS, {"replaces": "phytosanitary/KZ/9"}, O.DOCUMENT_NOT_REPLACEABLE),
    ],
)
def test_a_faulty_document_is_rejected(kind, who, fields, outcome):
    assert s.border().try_issue(kind, "1", who, **{**CERTIFICATE, **fields}) is outcome


def test_a_number_is_issued_once_and_only_under_the_own_country():
    ledger = s.border()
    ledger.certificate("kz 1/26")
    assert ledger.try_issue("phytosanitary", "KZ1-26", **CERTIFICATE) is O.DOCUMENT_ALREADY_ISSUED
    payload = {"number": "2", "partner": s.CN, **CERTIFICATE}
    assert ledger.send("document.issue", s.PLANTS, "phytosanitary/CN/2", payload) is O.DOCUMENT_ID_DIFFERS
    assert "phytosanitary/KZ/2" in ledger.detail


def test_an_agency_acts_only_for_its_kinds_and_its_side():
    ledger = s.border()
    name = ledger.certificate(recognised=False)
    for event, who in (("suspend", s.VETS), ("suspend", s.CN_PLANTS), ("refuse", s.PLANTS)):
        assert ledger.send(f"document.{event}", who, name, s.WHY) is O.SIDE_NOT_ALLOWED
    ledger.must("document.recognise", s.CN_PLANTS, name)
    assert document_readers(ledger.document(name)) == {
        s.DECLARANT,
        "agency:kz-kgd:phytosanitary",
        "agency:cn-gacc:phytosanitary",
    }
    ledger.must("registry.assign_kinds", governing.KZ, s.PLANTS, s.WHY)
    assert ledger.send("document.withdraw", s.PLANTS, name, s.WHY) is O.SIDE_NOT_ALLOWED
    ledger.must("registry.assign_kinds", governing.KZ, s.VETS, {"document_kinds": ["phytosanitary"], **s.WHY})
    ledger.must("document.withdraw", s.VETS, name, s.WHY)


def test_kinds_are_assigned_only_to_agencies_and_only_if_agreed():
    ledger = s.border()
    for who, kind in ((s.DECLARANT, "origin"), (s.PLANTS, "halal")):
        payload = {"document_kinds": [kind], **s.WHY}
        assert ledger.send("registry.assign_kinds", governing.KZ, who, payload) is O.AGENCY_KINDS_NOT_ALLOWED
    agency = ledger.participant(s.PLANTS)
    assert decode_participant(agency.encode()) == agency


def test_registry_3_does_not_know_the_role():
    ledger = s.border().under("registry", 3)
    payload = {"key": c.key_of("new").cose_key, "roles": ["agency"]}
    assert ledger.send("registry.enrol", governing.KZ, "kz/new", payload) is O.PAYLOAD_FIELD_OUT_OF_LIMITS


def test_one_side_cannot_lift_the_other_sides_suspension():
    ledger = s.border()
    name = ledger.certificate()
    ledger.must("document.suspend", s.PLANTS, name, s.WHY)
    ledger.must("document.suspend_recognition", s.PARTNER, name, s.WHY)
    ledger.must("document.resume", s.PLANTS, name, s.WHY)
    ledger.pass_time(5 * DAY_S)
    ledger.must("document.renew", s.PLANTS, name, {"valid_until": day(ledger, 88)})
    assert ledger.document(name).status(ledger.now_ms) == "recognition_suspended"
    ledger.must("document.resume_recognition", s.PARTNER, name, {"version": 2, **s.WHY})
    record = ledger.document(name)
    assert record.status(ledger.now_ms) == "in_force"
    assert OfficialDocument.decode(record.encode()) == record


@pytest.mark.parametrize(
    ("stop", "lift", "who"),
    [("suspend", "resume", s.PLANTS), ("suspend_recognition", "resume_recognition", s.PARTNER)],
)
def test_a_delayed_decision_does_not_lift_a_later_stop(stop, lift, who):
    ledger = s.border()
    name = ledger.certificate()
    ledger.must(f"document.{stop}", who, name, s.WHY)
    assert ledger.send(f"document.{lift}", who, name, s.WHY, age_s=1_800) is O.DOCUMENT_DECISION_BEFORE_STOP
    ledger.must(f"document.{lift}", who, name, s.WHY)


def test_a_document_expires_at_midnight_of_its_country():
    ledger = s.border()
    last = day(ledger, 2)
    name = ledger.certificate(valid_until=last)
    ledger.now_ms = ledger.document(name).valid_until_ms - 1
    assert (day(ledger, 0), ledger.pass_time(0)) == (last, 0)
    ledger.now_ms += 1
    assert day(ledger, 0) != last
    assert ledger.pass_time(0) == 1
    assert ledger.document(name).status() == "expired"


def test_a_renewal_does_not_extend_the_recognition_or_interrupt_it():
    ledger = s.border()
    name = ledger.issue("aeo", "7", s.OFFICER, holders=[s.DECLARANT], valid_until=day(ledger, 2))

    def trusted():
        return trusted_status(ledger.working, s.DECLARANT, (s.KZ, s.CN), ledger.now_ms)

    shorter = {"valid_until": day(ledger, 1)}
    assert ledger.send("document.renew", s.OFFICER, name, shorter) is O.DOCUMENT_VALIDITY_NOT_ALLOWED
    ledger.must("document.renew", s.OFFICER, name, {"valid_until": day(ledger, 300)})
    assert (ledger.document(name).status(ledger.now_ms), trusted()) == ("in_force", name)
    assert ledger.pass_time(4 * DAY_S) == 0
    assert (ledger.document(name).status(ledger.now_ms), trusted()) == ("awaiting_recognition", None)
    assert ledger.send("document.recognise", s.PARTNER, name, {}) is O.DOCUMENT_VERSION_DIFFERS
    ledger.must("document.recognise", s.PARTNER, name, {"version": 2})
    assert trusted() == name


def test_only_the_holder_of_a_recognised_status_is_served_first():
    ledger = s.border()
    own, other = ledger.lodge(1), ledger.lodge(2, who=s.OTHER_DECLARANT)

    def ranks():
        return [ledger.work("declaration", ledger.declaration(ucr)).rank for ucr in (own, other)]

    name = ledger.issue("aeo", "7", s.OFFICER, holders=[s.DECLARANT], recognised=False)
    assert ranks() == [2, 2]
    ledger.must("document.recognise", s.PARTNER, name)
    assert ranks() == [1, 2]
    ledger.must("document.suspend", s.OFFICER, name, s.WHY)
    assert ranks() == [2, 2]


def test_a_new_network_has_the_kinds_and_requires_nothing():
    ledger = s.border()
    assert len(document_kinds(ledger.working)) == 8
    assert requirements(ledger.working, s.KZ, s.CN) == {}
    ledger.released(cites=())


def test_a_requirement_needs_both_authorities_and_has_a_direction():
    ledger = s.border()
    assert ledger.propose("kz-kgd/one", s.requirement("phytosanitary", to="10")) is O.ACCEPTED
    ledger.height += 50
    ledger.released(1, cites=())
    ledger.enact(s.requirement("phytosanitary", to="10", exporting=s.CN, importing=s.KZ))
    ledger.released(2, cites=())
    ledger.require(phytosanitary="10")
    ucr = ledger.lodge(3, cites=())
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_MISSING
    ledger.enact(s.requirement("phytosanitary", **{"from": "10"}))
    assert ledger.release(ucr) is O.ACCEPTED


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (s.requirement("halal", to="02"), O.GOVERNED_DOCUMENT_KIND_UNKNOWN),
        (s.requirement("origin", to="02", importing=s.KZ), O.GOVERNED_AUTHORITY_UNKNOWN),
        (s.requirement("origin", to="02", **{"from": "03"}), O.CHANGE_SUPERSEDED),
        (s.requirement("origin"), O.CHANGE_WITHOUT_EFFECT),
        (s.new_kind("origin"), O.CHANGE_SUPERSEDED),
        (s.new_kind("origin", **{"from": 1}), O.DOCUMENT_KIND_NOT_ALLOWED),
        (s.new_kind(applies_to="carrier", unit="mass"), O.DOCUMENT_KIND_NOT_ALLOWED),
        (s.new_kind(priority=True), O.DOCUMENT_KIND_NOT_ALLOWED),
    ],
)
def test_a_faulty_proposal_is_rejected(change, outcome):
    assert s.border().propose("kz-kgd/one", change) is outcome


def test_earlier_networks_know_no_kinds():
    assert s.border().under("governance", 3).propose("kz-kgd/one", s.new_kind()) is O.PAYLOAD_FIELD_UNKNOWN
    ledger = s.border()
    del ledger.state.records["contract/document"]
    assert ledger.propose("kz-kgd/one", s.new_kind()) is O.GOVERNED_DOCUMENT_KIND_UNKNOWN
    ledger.enact(governing.contract("document", 0, 1))
    ledger.certificate()


def test_a_kind_is_added_required_and_retired_as_data():
    ledger = s.border()
    ledger.enact(s.new_kind(issued_by="customs"))
    ledger.require(halal="02")
    ucr = ledger.lodge(goods=[s.item(s.BEEF)], documents=[{"kind": "halal", "number": "h 1"}])
    assert ledger.release(ucr) is O.REQUIRED_DOCUMENT_MISSING
    name = ledger.issue("halal", "H1", s.OFFICER, holders=[s.DECLARANT])
    ledger.enact(s.new_kind(issued_by="nobody", **{"from": 1}))
    assert ledger.try_issue("halal", "H2", s.OFFICER, holders=[s.DECLARANT]) is O.DOCUMENT_ISSUER_NOT_COMPETENT
    assert ledger.release(ucr) is O.ACCEPTED
    ledger.must("document.withdraw", s.OFFICER, name, s.WHY)
