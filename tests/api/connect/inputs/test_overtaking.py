"""An answer that overtakes its cause waits if it names its version, and none takes effect on another."""

import pytest

from comity._api.documents.inbound.versions import version_reference
from tests.api.connect.inputs.office_support import export_file, open_office, reference
from tests.support.contracts import corridor as c
from tests.support.contracts import today


@pytest.fixture
def office(tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch) as office:
        office.ucr = office.accepted()
        yield office


def decide(office, code, file=None, **payload):
    about = {"reference": reference(file)} if file else {"subject": office.ucr}
    name = f"{code}-{len(office.ledger.log)}-{file}-{len(payload)}"
    return office.send({"id": name, "code": code, **about, "payload": payload}, "folder", code)


def test_a_release_waits_for_the_result_of_the_control_only_if_it_names_its_version(office):
    decide(office, "C")
    assert decide(office, "RELEASE") == decide(office, "RELEASE", version=1) == []
    assert list(office.dead) == list(office.waiting) == ["RELEASE"], office.dead
    assert decide(office, "RESULT") == ["control_result", "release"]


def test_a_result_waits_for_the_first_control_but_a_late_one_does_not_close_the_next(office):
    assert decide(office, "RESULT", 1) == []
    assert decide(office, "C") == ["control", "control_result"]
    assert decide(office, "RESULT", 1) == []
    assert decide(office, "C") == ["control"]
    assert "transition_not_allowed" in office.dead["RESULT"]


def test_an_answer_by_version_waits_for_the_first_amendment_but_not_for_the_next(office):
    assert decide(office, "AMENDED", version=1) == []
    assert office.send(export_file(2)) == ["request_amendment", "accept_amendment"]
    assert decide(office, "AMENDED", version=2) == []
    assert office.send(export_file(3)) == ["request_amendment"]
    assert "amendment_not_pending" in office.dead["AMENDED"]


def test_a_second_amendment_and_its_answer_wait_until_the_first_is_answered(office):
    office.send(export_file(2, price=1))
    assert office.send(export_file(3, price=9100)) == decide(office, "AMENDED", 3) == []
    assert decide(office, "RELEASE", 3) == []
    assert (office.ledger.record.version, office.dead) == (1, {})
    office.ledger.says("refuse_amendment", reason="too cheap")
    office.work()
    assert [each.event for each in office.ledger.effects[-3:]] == ["request_amendment", "accept_amendment", "release"]


def test_a_release_may_overtake_both_the_amendment_and_its_acceptance(office):
    assert decide(office, "RELEASE", version=2) == []
    office.send(export_file(2))
    assert decide(office, "AMENDED", 2) == ["accept_amendment", "release"]


def test_a_version_is_compared_also_where_the_statement_has_no_such_field(office):
    office.send(export_file(2))
    decide(office, "AMENDED", 2)
    office.ledger.says("request_invalidation", today.DECLARANT, reason="sold at home")
    assert decide(office, "INVALIDATE", version="1") == []
    assert "it is about version 1" in office.dead["INVALIDATE"]
    assert decide(office, "INVALIDATE", 1, version=2) == ["invalidate"], office.dead


def test_the_acceptance_of_a_changed_file_does_not_accept_the_first(tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch) as office:
        office.send(export_file(1))
        office.send(export_file(2))
        assert "accept" not in decide(office, "ACCEPT", 2, number=c.make_kz_number(1))
        assert office.ledger.record.status == "registered"


@pytest.mark.parametrize(("drafts", "events"), [((1, 2), ["declare_import", "release_import"]), ((1,), [])])
def test_an_import_is_recorded_if_the_last_draft_under_its_number_is_the_present_one(
    tmp_path, monkeypatch, drafts, events
):
    with open_office(tmp_path, monkeypatch, who="cn-gacc/system") as office:
        for event, who, payload in c.DECLARATION_STEPS[:3]:
            office.ledger.says(event, who, **payload)
        office.ledger.says("request_amendment", today.DECLARANT, content=c.content(consignee="Other"), reason="x")
        office.ledger.says("accept_amendment")
        for version in drafts:
            ids = f"<ClientSeqNo>{version_reference(c.UCR, version)}</ClientSeqNo><SeqNo>I1</SeqNo>"
            office.send(f"<DecImportResponse><ResponseCode>0</ResponseCode>{ids}</DecImportResponse>".encode())
        for second, code in enumerate("LP"):
            members = f"<ENTRY_ID>{c.make_cn_number(1)}</ENTRY_ID><NOTICE_DATE>2026-01-02T10:00:0{second}</NOTICE_DATE>"
            receipt = f"<DEC_RESULT><CUS_CIQ_NO>I1</CUS_CIQ_NO>{members}<CHANNEL>{code}</CHANNEL></DEC_RESULT>"
            office.send(receipt.encode(), "folder", code)
        assert [each.event for each in office.ledger.effects] == events, office.dead
        assert list(office.dead) == [] if events else all("version_differs" in office.dead[code] for code in "LP"), (
            office.dead
        )


@pytest.mark.parametrize("by_number", [False, True])
def test_an_unknown_reference_waits_for_its_file_also_beside_a_subject_or_a_number(office, by_number):
    about = {"payload": {"number": c.make_kz_number(1)}} if by_number else {"subject": office.ucr}
    assert office.send({"code": "RELEASE", "reference": reference(3), **about}) == []
    assert office.send(export_file(2)) == ["request_amendment"]
    assert office.send({"code": "AMENDED", "reference": reference(3), **about}) == []
    assert office.send(export_file(3)) == []
    assert decide(office, "AMENDED", 2) == ["accept_amendment", "request_amendment", "accept_amendment", "release"]
    assert (office.ledger.record.version, office.dead, office.waiting) == (3, {}, {})


@pytest.mark.parametrize(("ignores", "payload"), [(True, {}), (False, {"version": 1})])
def test_an_unknown_reference_is_ignored_by_a_setting_or_beside_a_version(tmp_path, monkeypatch, ignores, payload):
    with open_office(tmp_path, monkeypatch, ignores_unknown_references=ignores) as office:
        message = {"code": "RELEASE", "subject": office.accepted(), "reference": "case 7", "payload": payload}
        assert office.send(message) == ["release"]


def test_a_file_that_goes_back_to_the_first_content_behind_another_amendment_is_an_amendment(office):
    answers = [{"code": "AMENDED", "reference": reference(each)} for each in (2, 3)]
    for message in (export_file(2), export_file(3, price=9001), *answers):
        office.deliver(message)
    office.work()
    assert (office.ledger.record.version, office.dead, office.waiting) == (3, {}, {})


@pytest.mark.parametrize("by_reference", [False, True])
def test_a_decision_with_the_number_of_another_declaration_decides_neither(office, by_reference):
    office.send(export_file(2).replace(b"INV-412", b"INV-413"))
    other = {"number": c.make_kz_number(2)}
    assert decide(office, "ACCEPT", 2, **other) == ["register", "accept"]
    assert decide(office, "RELEASE", 1 if by_reference else None, **other) == []
    assert "its number is that of" in office.dead["RELEASE"]


def test_an_early_answer_to_a_file_that_goes_back_does_not_answer_the_amendment_before_it(office):
    assert decide(office, "AMENDED", 3) == []
    office.deliver(export_file(2))
    assert office.send(export_file(3, price=9001)) == ["request_amendment"]
    assert decide(office, "AMENDED", 2) == ["accept_amendment", "request_amendment", "accept_amendment"]
    assert (office.dead, office.waiting) == ({}, {})


def test_the_answer_to_a_file_that_changed_nothing_does_not_answer_the_next(office):
    assert office.send(export_file(2, price=9001)) == []
    assert office.send(export_file(3)) == ["request_amendment"]
    assert decide(office, "AMENDED", 2) == []
    assert "asked for no amendment" in office.dead["AMENDED"]
    assert decide(office, "AMENDED", 3) == ["accept_amendment"]


def test_a_decision_with_a_number_that_the_ledger_does_not_have_yet_is_not_about_a_numbered_declaration(office):
    assert decide(office, "RELEASE", 1, number=c.make_kz_number(2)) == []
    assert f"whose number is {c.make_kz_number(1)}" in office.dead["RELEASE"]
    assert decide(office, "RELEASE", number=c.make_kz_number(1)) == ["release"]


def test_a_file_that_goes_back_to_the_pending_content_behind_a_waiting_file_is_an_amendment(office):
    office.send(export_file(2))
    assert office.send(export_file(3)) == office.send(export_file(4, price=9002)) == []
    for file in (2, 3, 4):
        assert decide(office, "AMENDED", file)[:1] == ["accept_amendment"], office.dead
    assert (office.ledger.record.version, office.dead, office.waiting) == (4, {}, {})
