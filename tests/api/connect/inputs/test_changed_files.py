"""A changed file amends its declaration and lodges no second one, and only an answer to that file decides on it."""

import pytest

from tests.api.connect.inputs.office_support import export_file, open_office, reference
from tests.support.contracts import corridor as c

WARNING = "under a new id it may be lodged as a second declaration"


@pytest.fixture
def office(request, tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch, **getattr(request, "param", {})) as office:
        office.ucr = office.accepted()
        yield office


def changed(number):
    """The wheat has no customs number, so another invoice derives another UCR."""
    return export_file(number, price=9001).replace(b"INV-412", b"INV-413")


def answer(office, file, kind="accept_amendment", **payload):
    message = {"kind": f"declaration.{kind}", "reference": reference(file), "payload": payload}
    return office.send(message, "folder", "answer.json")


def test_a_changed_file_without_a_number_amends_the_declaration_of_its_id(office):
    assert office.send(changed(1)) == ["request_amendment"]
    assert answer(office, 1) == ["accept_amendment"]
    assert office.send(changed(2)) == []
    assert office.send(changed(3).replace(b"9001.00", b"9002.00")) == ["request_amendment"]
    assert (office.ledger.ucr, office.dead, office.waiting) == (office.ucr, {}, {})


def test_a_changed_file_that_arrives_with_its_original_amends_it(tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch) as office:
        office.deliver(export_file(1))
        assert office.send(changed(1)) == ["lodge"]
        office.ledger.says("register")
        office.work()
        assert answer(office, 1, number=c.make_kz_number(1)) == ["accept_amendment"], office.dead


@pytest.mark.parametrize("is_found", [False, True])
def test_after_a_loss_of_data_a_changed_file_is_not_lodged(office, is_found):
    office.send(changed(1))
    office.open_data("new")
    if is_found:
        office.ledger.find = lambda *_, **__: [{"subject": office.ucr}]
    else:
        office.send(export_file(1))
    assert office.send(changed(1)) == []
    assert (office.dead, office.waiting) == ({}, {})


@pytest.mark.parametrize("office", [{"amends": False}], indirect=True)
def test_without_amendments_the_dead_letter_warns_of_a_second_declaration(office):
    assert office.send(changed(1), "folder", "changed.xml") == []
    assert f"{office.ucr} is already lodged" in office.dead["changed.xml"]
    assert WARNING in office.dead["changed.xml"]
    assert office.send(changed(2)) == ["lodge"]


def test_the_advice_for_the_id_of_a_replaced_version_leads_to_an_amendment(office):
    office.send(export_file(2))
    answer(office, 2)
    assert office.send(changed(1), "folder", "changed.xml") == []
    assert "the id of the newest file" in office.dead["changed.xml"]
    assert WARNING in office.dead["changed.xml"]
    assert office.send(changed(2)) == ["request_amendment"]


def test_the_id_of_one_declaration_on_the_goods_of_another_is_a_conflict(office):
    assert office.send(changed(2)) == ["lodge"]
    assert office.send(changed(1), "folder", "mixed.xml") == []
    assert office.dead["mixed.xml"].startswith(f"conflict: the id {reference(1)} is that of {office.ucr}")


@pytest.mark.parametrize("office", [{"has_unique_ids": False}], indirect=True)
def test_an_id_that_the_sender_reuses_finds_no_declaration(office):
    assert office.send(changed(1)) == ["lodge"]


def test_an_answer_that_names_the_first_file_does_not_decide_the_amendment(office):
    office.send(export_file(2))
    assert answer(office, 1) == answer(office, 1, version=1) == answer(office, 1, "refuse_amendment", reason="no") == []
    assert "not that of the pending amendment" in office.dead["answer.json"]
    assert not office.waiting
    request = office.ledger.record.additions.amendment_statement
    assert answer(office, 1, amendment={"hex": request.hex()}) == ["accept_amendment"]


@pytest.mark.parametrize("office", [{"answers_by_first_reference": True}], indirect=True)
def test_a_system_may_be_set_to_answer_by_its_first_reference(office):
    office.send(export_file(2))
    assert answer(office, 1) == ["accept_amendment"]


def decide(office, file, code, **payload):
    return office.send({"code": code, "reference": reference(file), "payload": payload}, "folder", f"{code}.json")


@pytest.mark.parametrize(
    ("number", "corrected"),
    [(2, export_file(2)), (1, export_file(1).replace(b">33066<", b">33070<"))],
    ids=["price under a new id", "mass under the same id"],
)
def test_a_rejected_declaration_is_lodged_again(tmp_path, monkeypatch, number, corrected):
    with open_office(tmp_path, monkeypatch) as office:
        office.send(export_file(1))
        rejected = office.ledger.ucr
        office.ledger.says("reject", reasons=["wrong figures"])
        assert office.send(corrected) == ["lodge"], office.dead
        assert office.send(export_file(1)) == office.send(corrected) == []
        assert decide(office, number, "ACCEPT", number=c.make_kz_number(1)) == ["register", "accept"], office.dead
        assert office.ledger.ucr != rejected


def test_a_reference_that_came_with_another_customs_number_releases_nothing(office):
    assert office.send(export_file(2, price=9001)) == []
    assert decide(office, 2, "ACCEPT", number=c.make_kz_number(2)) == decide(office, 2, "RELEASE") == []
    assert "taken for a repeat" in office.dead["RELEASE.json"]
    assert decide(office, 1, "RELEASE") == ["release"]


@pytest.mark.parametrize(
    ("office", "signed"), [({"decides_on_newest_file": True}, ["release"]), ({}, [])], indirect=["office"]
)
def test_an_id_that_is_kept_for_a_change_may_mean_the_newest_accepted_file(office, signed):
    assert office.send(changed(1)) + answer(office, 1) == ["request_amendment", "accept_amendment"]
    assert decide(office, 1, "RELEASE") == signed
    assert signed or "decides_on_newest_file" in office.dead["RELEASE.json"]
