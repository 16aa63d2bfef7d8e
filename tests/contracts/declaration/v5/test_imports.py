"""The partner names the trucks of its imports, and the record forgets no refusal."""

import pytest

from comity._contracts.declaration.additions import MAX_IMPORTS_KEPT
from comity._contracts.declaration.record import decode_declaration
from comity._contracts.declaration.rules import imports
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, KZ, WHY, MemoryPost
from tests.support.lots.lot import Lot, number


def first_truck_refused():
    lot = Lot()
    lot.declare(1, "control")
    lot.assign(1, 0)
    lot.do("cancel", 1)
    return lot


def test_only_the_partner_assigns_and_only_the_exports_own_trucks():
    lot = Lot(1, 90)
    cancelled = lot.post.trip(lot.ucr, "planned")
    lot.post.do("end", KZ, cancelled, {"result": "cancelled", **WHY})
    foreign = lot.post.trip(lot.post.declare(), "planned")
    assert lot.say("assign", 1, movements=lot.trucks) == "import_transition_not_allowed"
    lot.declare(1)
    for mrn in (cancelled, foreign, c.make_mrn(999)):
        assert lot.say("assign", 1, movements=[*lot.trucks, mrn]) == "declaration_not_carried"
    assert lot.say("assign", 1, KZ, movements=lot.trucks) != "accepted"
    assert lot.say("assign", 1, movements=[]) == "import_transition_not_allowed"
    assert "movements" not in lot.view()["imports"][0]
    lot.assign(1, 0)
    assert lot.say("assign", 1, movements=lot.trucks) == "nothing_changes"


def test_a_refusal_is_stored_as_a_new_state_and_shown_as_cancelled():
    lot = first_truck_refused()
    raw = lot.post.state.get(f"declaration/{lot.ucr}")
    assert b"refused" in raw
    assert decode_declaration(raw).encode() == raw
    assert [(each["state"], each["movements"]) for each in lot.view()["imports"]] == [("cancelled", lot.trucks[:1])]


def test_a_record_that_uses_nothing_new_keeps_its_form():
    lot = Lot(post=MemoryPost(8))
    lot.declare(1, "cancel")
    lot.declare(2, tonnes=30)
    before = lot.post.state.get(f"declaration/{lot.ucr}")
    lot.post.under("declaration", 5)
    lot.do("release", 2)  # `released` is as long as `declared`
    assert len(lot.post.state.get(f"declaration/{lot.ucr}")) == len(before)


def test_a_refusal_stands_until_the_partner_takes_the_truck_off_it():
    lot = first_truck_refused()
    lot.declare(1, "control")
    assert lot.verdicts() == ["no", "not_yet"]
    lot.do("release", 1)
    lot.assign(1, 0)
    assert lot.verdicts() == ["no", "yes"]
    lot.assign(1)
    assert lot.verdicts() == ["yes", "yes"]


def test_a_mistyped_number_takes_no_trucks_from_a_refusal():
    lot = first_truck_refused()
    lot.declare(1, "release")
    lot.post.do("declaration.correct_number", CN, lot.ucr, {"wrong": number(1), "number": number(2), **WHY})
    assert lot.verdicts() == ["no", "yes"]
    lot.do("cancel", 2)
    assert lot.verdicts() == ["no", "not_yet"]


@pytest.mark.parametrize(("state", "result"), [("sealed", "cancelled"), ("at_border", "returned")])
def test_an_import_does_not_stay_with_a_trip_that_was_given_up(state, result):
    lot = Lot(0, 30)
    abandoned = lot.post.trip(lot.ucr, state)
    lot.declare(1)
    lot.do("assign", 1, movements=[abandoned])
    lot.post.do("end", KZ, abandoned, {"result": result, **WHY})
    lot.trucks.append(lot.post.trip(lot.ucr, "discharged"))
    lot.do("cancel", 1)
    assert (lot.verdicts(), lot.partners_tasks()) == (["no"], ["assign_import"])


def test_a_refusal_stays_with_the_truck_that_turns_back():
    lot = Lot(1, 60)
    lot.trucks.append(lot.post.trip(lot.ucr, "at_border"))
    lot.declare(1, "cancel")
    lot.assign(1, 1)
    lot.post.do("end", KZ, lot.trucks[1], {"result": "returned", **WHY})
    assert lot.verdicts() == ["not_yet", "no"]


def test_an_invented_number_can_be_taken_off_a_recognition():
    lot = Lot(1)
    lot.post.do("declaration.correct_number", CN, lot.ucr, {"wrong": lot.view()["numbers"]["CN"], **WHY})
    assert (lot.view()["numbers"]["CN"], lot.verdicts()) == (None, ["yes"])


def test_another_trucks_import_under_the_same_number_ends_no_refusal():
    lot = first_truck_refused()
    lot.declare(1)
    lot.assign(1, 1)
    lot.do("release", 1)
    lot.do("clear", 1)
    assert lot.verdicts() == ["no", "yes"]


def test_a_corrected_number_ends_no_refusal_and_the_refusal_can_be_reassigned():
    lot = first_truck_refused()
    lot.declare(2)
    lot.post.do("declaration.correct_number", CN, lot.ucr, {"wrong": number(2), "number": number(1), **WHY})
    lot.do("release", 1)
    assert lot.verdicts() == ["no", "yes"]
    assert lot.say("assign", 1, movements=[], cancellation=bytes(32)) == "import_transition_not_allowed"
    lot.assign(1, 1, cancellation=bytes.fromhex(lot.view()["earlier_imports"][0]["since"]["statement"]))
    assert lot.verdicts() == ["yes", "no"]


def test_a_full_list_takes_no_import_and_says_so():
    lot = first_truck_refused()
    for serial in range(2, MAX_IMPORTS_KEPT + 1):
        lot.declare(serial)
    assert lot.say("declare", 0) == lot.say("declare", 1) == "declaration_limit_reached"
    assert lot.verdicts() == ["no", "not_shown"]


def test_named_trucks_and_figures_are_limited(monkeypatch):
    lot = first_truck_refused()
    monkeypatch.setattr(imports, "MAX_ASSIGNMENTS", 1)
    monkeypatch.setattr(imports, "MAX_FIGURES_BYTES", 1)
    lot.declare(2)
    assert lot.say("assign", 1, movements=lot.trucks) == "declaration_limit_reached"
    assert lot.say("amend", 2, figures={"goods": [{"hs": "843351"}]}) == "declaration_limit_reached"


def test_two_exports_under_one_import_cross_with_one_number():
    post = MemoryPost(9)
    first = post.declare(20)
    second = post.declare(10, recognised=False)
    taken = c.decision(number=post.declaration(first).recognition.number)
    assert post.say("declaration.recognise", CN, second, taken) == "declaration_number_taken"
    post.do("declaration.recognise", CN, second, c.decision())
    post.trip([first, second], "discharged")
    assert (post.exported(first), post.exported(second)) == (20, 10)
