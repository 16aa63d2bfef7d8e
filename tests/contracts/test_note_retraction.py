"""Two officers of the side that wrote a mistaken note can retract it, and nothing else with it."""

import pytest

from comity._contracts.escort.rules.wrong_declarations import _may_be_adverse
from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from tests.support.contracts.customs import colleague, dismissed_shortage, in_order, remarks
from tests.support.contracts.notes import FINDINGS, MISTAKE, NotedTruck, stored_note
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, KZ_SYSTEM, MemoryPost

CONTRACTS = ["escort", "declaration"]
AWAITED = {"kind": "laboratory", "pending": True}
EXCESS = "version 1 declares 5 g less than has left or is under way"


@pytest.fixture
def post():
    return MemoryPost(NEWEST_ESCORT)


@pytest.fixture(params=CONTRACTS)
def truck(post, request):
    return NotedTruck(post, request.param)


def test_one_signature_only_asks_a_colleague(post, truck):
    assert truck.sign(KZ) == "accepted"
    assert truck.sign(KZ).endswith("retraction_already_signed")
    assert in_order(post, truck.mrn) == "no"
    assert truck.tasks() == [("retract_note or note", "kz-kgd")]


def test_two_signatures_retract_it_and_all_three_stay_on_record(post, truck):
    truck.retract()
    assert in_order(post, truck.mrn) == "yes"
    assert [each.value for each in remarks(post, truck.mrn) if each.topic == "note"] == ["retracted"]
    assert [each.text for each in truck.notes()] == ["weevils", *["data_error: another truck's sample"] * 2]
    assert truck.tasks() == []
    assert truck.sign(KZ).endswith("note_not_retractable")


def test_only_officers_of_its_side_sign_and_they_give_a_reason(truck):
    assert truck.sign(CN).endswith("note_not_retractable")
    assert truck.sign(KZ_SYSTEM) == "role_not_allowed"
    assert truck.sign(GATE) == "role_not_allowed"
    assert truck.sign(KZ, reason=None, reason_code="other").endswith("reason_missing")


@pytest.mark.parametrize("payload", [AWAITED, {"kind": "laboratory", "result": "satisfactory"}])
def test_a_note_without_findings_cannot_be_retracted(truck, payload):
    assert truck.sign(KZ, truck.note(payload)).endswith("note_not_retractable")


def test_signatures_under_different_notes_are_no_pair(post, truck):
    truck.sign(KZ)
    truck.sign(colleague(post), truck.note(FINDINGS))
    assert "retracted" not in [each.status for each in truck.notes()]


def test_a_note_cannot_pose_as_a_signature(post, truck):
    forged = {"kind": "retraction", "pending": True, "settles": truck.adverse}
    assert post.say(f"{truck.contract}.note", KZ_SYSTEM, truck.subject, forged).startswith("payload_")


def test_a_declined_signature_no_longer_counts(post, truck):
    truck.sign(KZ)
    truck.note({"kind": "remark", "settles": truck.notes()[-1].statement}, colleague(post))
    assert truck.tasks() == []
    assert truck.sign(colleague(post)) == "accepted"
    assert in_order(post, truck.mrn) == "no"


@pytest.mark.parametrize(("other", "verdict"), [(FINDINGS, "no"), (AWAITED, "not_yet")])
def test_another_note_still_counts(post, truck, other, verdict):
    truck.note(other)
    truck.retract()
    assert in_order(post, truck.mrn) == verdict


def test_the_result_that_it_had_settled_is_awaited_again(post, truck):
    truck.retract()
    truck.retract(truck.note(FINDINGS | {"settles": truck.note(AWAITED)}))
    assert in_order(post, truck.mrn) == "not_yet"
    assert truck.tasks() == [("note", "kz-kgd")]


def test_a_record_that_is_full_of_findings_stays_adverse_and_bounded(post, truck):
    statements = [truck.note(FINDINGS) for _ in range(MAX_NOTES_KEPT)]
    truck.retract(statements[1])
    assert len(truck.notes()) == MAX_NOTES_KEPT
    assert in_order(post, truck.mrn) == "no"


@pytest.mark.parametrize("contract", CONTRACTS)
def test_a_held_truck_stays_held(post, contract):
    truck = NotedTruck(post, contract, "at_border")
    post.do("incident", KZ, truck.mrn, {"code": "customs_hold"})
    truck.retract()
    assert post.movement(truck.mrn).state == "held"


def test_the_contracts_note_about_a_second_source_cannot_be_retracted(post):
    mrn = dismissed_shortage(post)
    (note,) = post.movement(mrn).timeline.notes
    assert post.say("retract_note", CN, mrn, {"retracts": note.statement, **MISTAKE}) == "movement_note_not_retractable"


def test_the_contracts_note_about_an_excess_cannot_be_retracted(post):
    truck = NotedTruck(post, "declaration")
    post.correct(truck.ucr, 20)
    assert "less than has left" in truck.notes()[-1].text
    assert truck.sign(KZ, truck.notes()[-1].statement) == "declaration_note_not_retractable"


def test_harmless_notes_push_out_nothing_that_a_retraction_needs(post, truck):
    truck.retract()
    awaited = truck.note(AWAITED)
    mistaken = truck.note(FINDINGS | {"settles": awaited})
    for officer in (KZ, colleague(post)):
        for _ in range(MAX_NOTES_KEPT):
            truck.note({"kind": "remark"})
        truck.sign(officer, mistaken)
    assert in_order(post, truck.mrn) == "not_yet"
    truck.note({"kind": "laboratory", "result": "satisfactory", "settles": awaited})
    assert in_order(post, truck.mrn) == "yes"
    assert [each.kind for each in truck.notes()].count("retraction") == 4


def test_findings_on_a_declaration_cannot_pose_as_the_contracts_note(post):
    assert post.say("declaration.note", KZ_SYSTEM, post.declare(), FINDINGS | {"note": EXCESS}) == "note_text_reserved"


def test_no_text_keeps_a_lanes_note_from_being_retracted(post):
    truck = NotedTruck(post, "escort").retract()
    truck.retract(truck.note(FINDINGS | {"note": EXCESS}, GATE))
    assert in_order(post, truck.mrn) == "yes"


def test_a_system_cannot_decline_a_retraction(post, truck):
    truck.sign(KZ)
    declining = {"kind": "remark", "settles": truck.notes()[-1].statement}
    assert post.say(f"{truck.contract}.note", KZ_SYSTEM, truck.subject, declining).endswith("officer_needed")


def test_findings_that_fill_the_list_do_not_push_out_the_note_that_they_settle(post, truck):
    truck.retract()
    awaited = truck.note(AWAITED)
    while len(truck.notes()) < MAX_NOTES_KEPT - 1:
        truck.note({"kind": "remark"})
    truck.retract(truck.note(FINDINGS | {"settles": awaited}))
    assert in_order(post, truck.mrn) == "not_yet"


def test_a_reason_code_suffices_for_a_retraction(truck):
    assert truck.sign(KZ, reason=None) == "accepted"


def test_a_retraction_reopens_no_note_that_another_result_has_settled(truck):
    awaited = truck.note(AWAITED)
    truck.note({"kind": "laboratory", "result": "satisfactory", "settles": awaited})
    truck.retract()
    assert [each for each in truck.notes() if each.status == "pending"] == []


def test_a_retraction_does_not_revive_a_signature_that_the_note_had_declined(truck):
    truck.sign(KZ)
    truck.retract(truck.note(FINDINGS | {"settles": truck.notes()[-1].statement}))
    assert [each for each in truck.notes() if each.status == "pending"] == []


def test_a_retracted_note_is_not_reopened_by_the_retraction_of_its_result(truck):
    first = truck.note(FINDINGS | {"pending": True})
    second = truck.note(FINDINGS | {"settles": first})
    truck.retract(first).retract(second)
    assert [each for each in truck.notes() if each.status == "pending"] == []


def test_a_resumed_officer_completes_the_colleagues_signature_and_not_their_own(post, truck):
    key = {"kid": load_participant(WorkingSet(post.state), KZ).keys[0].kid, "reason": "an inquiry"}
    truck.sign(KZ)
    post.do("registry.suspend", KZ_REGISTRAR, KZ, key)
    truck.sign(colleague(post))
    post.do("registry.resume", KZ_REGISTRAR, KZ, key)
    assert truck.sign(KZ) == "accepted"
    assert truck.notes()[-1].settles == truck.notes()[-2].statement


def test_a_signature_counts_even_if_its_reason_imitates_the_contracts_note(post):
    truck = NotedTruck(post, "declaration")
    assert truck.sign(KZ, reason=EXCESS, reason_code=None) == "accepted"
    assert truck.sign(KZ).endswith("retraction_already_signed")


def test_a_retracted_note_does_not_keep_a_wrong_declaration_on_a_truck():
    assert _may_be_adverse([stored_note(result="findings")])
    assert not _may_be_adverse([stored_note(result="findings", status="retracted")])
