"""The fields by which a program states an import's procedure, a refusal, and the end of one."""

from dataclasses import replace

import pytest

from comity._contracts.declaration.procedure_marks import PROCEDURE_MARKS
from tests.support.harnesses.memory_post import CN_SYSTEM, MACHINES, MemoryPost, grams
from tests.support.lots.lot import Lot
from tests.support.proofs.standings import import_status


def lot_of(trucks=1, tonnes=None):
    return Lot(trucks, tonnes, MemoryPost(10))


def figures(tonnes=30, **more):
    return {"goods": [{"hs": MACHINES, "mass_g": grams(tonnes), **more}]}


@pytest.mark.parametrize(("mark", "procedure"), PROCEDURE_MARKS.items())
def test_a_procedure_is_stored_as_the_mark_that_earlier_verifiers_read(mark, procedure):
    lot = lot_of()
    lot.do("declare", 1, figures=figures(), procedure=procedure)
    assert lot.view()["imports"][0]["figures"] == figures(extension=mark)
    assert lot.say("amend", 1, figures=figures(), procedure=procedure) == "nothing_changes"
    assert lot.say("amend", 1, figures=figures(29)) == "import_procedure_unclear"
    assert lot.say("amend", 1, figures=figures(29, extension=mark)) == "accepted"
    assert lot.say("amend", 1, figures=figures(29), procedure="release") == "accepted"


def test_a_procedure_that_cannot_be_stored_is_rejected():
    lot = lot_of()
    assert lot.say("declare", 1, procedure="refusal") == "import_procedure_unclear"
    assert lot.say("declare", 1, procedure="release", figures=figures(extension="RFSL")) == "import_procedure_unclear"
    assert lot.say("declare", 1, procedure="release") == "accepted"


def test_an_approved_refusal_keeps_its_procedure():
    lot = lot_of()
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    assert lot.say("amend", 1, figures=figures(), procedure="release") == "refusal_already_approved"
    assert lot.say("amend", 1, figures=figures(extension="WHSE")) == "refusal_already_approved"
    assert lot.say("amend", 1, figures=figures(29), procedure="refusal") == "accepted"
    assert lot.verdicts() == ["no"]


@pytest.mark.parametrize(
    ("reason_code", "refused", "verdict"),
    [
        ("health", None, "no"),
        ("goods_differ", None, "no"),
        ("quota", True, "no"),
        ("health", False, "yes"),
        ("data_error", None, "yes"),
    ],
)
def test_a_release_of_the_same_mass_ends_no_refusal_but_raises_a_task(reason_code, refused, verdict):
    lot = lot_of()
    lot.declare(1)
    lot.do("cancel", 1, reason_code=reason_code, refused=refused)
    lot.declare(2, "release", tonnes=30)
    assert lot.verdicts() == [verdict]
    assert lot.partners_tasks() == (["assign_import"] if verdict == "no" else [])


def test_a_refusal_in_a_lot_asks_for_its_trucks():
    lot = lot_of(2)
    lot.declare(1, "cancel")
    assert lot.verdicts() == ["not_yet", "not_yet"]
    assert lot.partners_tasks() == ["assign_import"]


@pytest.mark.parametrize("stage", ["planned", "at_border"])
def test_a_refusal_before_the_crossing_names_no_truck_and_is_never_a_typing_error(stage):
    lot = lot_of(0, 30)
    lot.trucks = [lot.post.trip(lot.ucr, stage)]
    lot.declare(1, "cancel")
    lot.post.on(lot.trucks[0], "discharged")
    lot.declare(2, "release", tonnes=30)
    assert lot.verdicts() == ["not_yet"]
    assert lot.partners_tasks() == ["assign_import"]


def test_a_cancelled_destruction_is_never_a_typing_error():
    lot = lot_of()
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", tonnes=30, mark="LRFS")
    lot.do("cancel", 2, reason_code="checked", receipt={"code": "D", "time_ms": 7})
    assert lot.view()["imports"][1]["receipt"] == {"code": "return", "time_ms": 7}
    assert lot.verdicts() == ["not_yet"]


@pytest.mark.parametrize("decision", ["cancel", "release"])
def test_a_system_frees_only_the_trucks_that_it_lists(decision):
    lot = lot_of(3)
    first, second, third = lot.trucks
    lot.declare(1, decision, tonnes=90, mark="RFSL")
    lot.assign(1, 0, 1, 2)
    for frees in (None, [second], lot.trucks):
        assert lot.say("assign", 1, CN_SYSTEM, movements=[first], frees=frees) == "freed_trucks_differ"
    assert lot.say("assign", 1, movements=[first], frees=[]) == "freed_trucks_differ"
    assert lot.say("assign", 1, CN_SYSTEM, movements=[first, second], frees=[third]) == "accepted"
    assert lot.say("assign", 1, movements=[first]) == "accepted"
    assert lot.verdicts()[1:] == ["yes", "yes"]


def test_the_contract_itself_rejects_an_impossible_mass():
    lot = lot_of()
    huge = {"quantities": [{"amount": "1000001", "unit": "TNE"}]}
    correction = {"content": lot.post.content(30, item=huge), "reason": "weighed"}
    assert lot.say("declare", 1, figures=figures(**huge)) == "declaration_limit_reached"
    assert lot.post.say("declaration.correct", "kz-kgd/system", lot.ucr, correction) == "goods_mass_exceeds_gross_mass"


def test_an_examination_does_not_let_a_system_free_a_truck_unawares():
    lot = lot_of(2)
    lot.declare(1, "release", tonnes=60, mark="RFSL")
    lot.assign(1, 0, 1)
    outcome = lot.say("control", 1, CN_SYSTEM)
    lot.say("assign", 1, CN_SYSTEM, movements=lot.trucks[:1])
    assert "yes" not in lot.verdicts()
    assert outcome == "refusal_already_approved"


def test_an_examination_does_not_turn_a_destruction_into_a_release():
    lot = lot_of()
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    lot.say("control", 1, CN_SYSTEM)
    lot.say("amend", 1, CN_SYSTEM, figures=figures(), procedure="release")
    lot.say("release", 1, CN_SYSTEM)
    assert lot.verdicts() == ["no"]


def test_a_refusal_can_be_examined_before_its_approval():
    lot = lot_of()
    lot.declare(1, tonnes=30, mark="RFSL")
    assert lot.say("control", 1) == "accepted"


@pytest.mark.parametrize("is_assigned", [False, True])
def test_a_system_ends_an_approved_refusal_only_by_a_list(is_assigned):
    lot = lot_of()
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    if is_assigned:
        lot.assign(1, 0)
    assert lot.say("cancel", 1, CN_SYSTEM, reason_code="data_error", refused=False) == "refusal_already_approved"
    assert lot.say("cancel", 1, CN_SYSTEM, reason_code="data_error") == "accepted"
    assert lot.verdicts() != ["yes"]
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=lot.trucks) == "accepted"
    assert lot.verdicts() == ["yes"]


def test_an_officer_withdraws_an_approved_refusal_in_one_step():
    lot = lot_of()
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    lot.do("cancel", 1, reason_code="data_error", refused=False)
    assert lot.verdicts() == ["yes"]


@pytest.mark.parametrize("receipt", [None, {"code": "D", "time_ms": 7}, {"code": "return", "time_ms": 7}])
def test_a_refusal_before_the_crossing_is_called_a_return_only_if_customs_said_so(receipt):
    lot = lot_of(0, 30)
    lot.trucks = [lot.post.trip(lot.ucr, "at_border")]
    lot.declare(1)
    lot.do("cancel", 1, reason_code="document_missing", refused=True, receipt=receipt)
    lot.post.on(lot.trucks[0], "discharged")
    lot.assign(1, 0)
    lot.declare(2, "release", tonnes=30)
    status = import_status(lot.post.declaration(lot.ucr), lot.trucks[0])
    assert status.is_for_disposal == (receipt is not None and receipt["code"] == "return")
    assert lot.view()["imports"][0]["receipt"] == receipt
    assert lot.verdicts() == ["no"]


@pytest.mark.parametrize(("trucks", "mark", "refused"), [(1, "RFSL", None), (2, "RFSL", None), (2, "", True)])
def test_a_systems_empty_list_ends_a_refusal_without_a_list_only_expressly(trucks, mark, refused):
    lot = lot_of(trucks)
    lot.declare(1, "release", tonnes=30, mark=mark)
    lot.do("cancel", 1, reason_code="checked", refused=refused)
    assert lot.say("assign", 1, CN_SYSTEM, movements=[]) == "freed_trucks_differ"
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=[]) == "freed_trucks_differ"
    assert "yes" not in lot.verdicts()
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=lot.trucks[:1]) == "accepted"
    assert lot.verdicts() == ["yes"] * trucks


def test_only_an_officer_ends_a_refusal_without_naming_a_truck():
    lot = lot_of(0, 30)
    lot.declare(1, "cancel")
    assert lot.say("assign", 1, CN_SYSTEM, movements=[]) == "freed_trucks_differ"
    assert lot.say("assign", 1, movements=[], frees=[]) == "accepted"


def test_a_systems_empty_list_settles_a_cancellation_that_refused_nothing():
    lot = lot_of(2)
    lot.declare(1)
    lot.do("cancel", 1, reason_code="data_error")
    assert lot.say("assign", 1, CN_SYSTEM, movements=[]) == "accepted"


def stored_import(lot):
    return lot.post.declaration(lot.ucr).all_imports[-1]


def kept_receipts(lot):
    return [key for key in lot.post.state.records if key.startswith("open_refusal/")]


def test_a_refusal_that_names_its_truck_keeps_its_own_receipt():
    lot = lot_of()
    lot.declare(1, "cancel")
    assert stored_import(lot).movements == tuple(lot.trucks)
    assert stored_import(lot).receipt is None
    assert kept_receipts(lot) == []


def test_a_refusal_keeps_the_list_that_the_import_had():
    lot = lot_of(0, 30)
    lot.trucks = [lot.post.trip(lot.ucr, "discharged")]
    lot.declare(1)
    listed = replace(stored_import(lot), movements=("an earlier truck",))
    record = lot.post.declaration(lot.ucr).with_additions(imports=(listed,))
    lot.post.state.records[f"declaration/{lot.ucr}"] = record.encode()
    lot.do("cancel", 1)
    assert stored_import(lot).movements == listed.movements


def test_a_refusal_in_a_lot_is_not_called_a_return():
    lot = lot_of(2)
    lot.declare(1, "cancel")
    assert stored_import(lot).receipt is None


def test_a_destruction_that_is_cancelled_as_no_refusal_leaves_no_mark():
    lot = lot_of(0, 30)
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    lot.do("cancel", 1, refused=False)
    assert stored_import(lot).receipt is None


def test_a_cancelled_destruction_keeps_its_mark_after_it_gets_a_list():
    lot = lot_of(0, 30)
    lot.declare(1, "release", "cancel", tonnes=30, mark="RFSL")
    lot.assign(1)
    assert stored_import(lot).receipt == ("return", 0)


def test_a_system_may_repeat_the_empty_list_of_an_ended_refusal():
    lot = lot_of(0, 30)
    lot.declare(1, "release", "cancel", tonnes=30, mark="RFSL")
    lot.assign(1)
    assert lot.say("assign", 1, CN_SYSTEM, movements=[]) != "freed_trucks_differ"


def test_an_import_follows_the_last_cancellation_of_its_number_that_has_a_list():
    lot = lot_of()
    lot.declare(1, "cancel")
    lot.declare(1)
    lot.do("cancel", 1, reason_code="data_error")
    lot.declare(1)
    assert stored_import(lot).follows_refusal
    lot.do("cancel", 1, refused=False)
    lot.declare(1)
    assert not stored_import(lot).follows_refusal


def test_an_import_no_longer_follows_a_refusal_that_has_ended():
    lot = lot_of()
    lot.declare(2, "cancel")
    lot.declare(1, "cancel")
    lot.declare(1)
    lot.assign(1, cancellation=lot.cancellations()[1])
    assert not stored_import(lot).follows_refusal


def test_a_system_shortens_the_list_of_an_ordinary_import_without_naming_whom_it_frees():
    lot = lot_of(2)
    lot.declare(1, "release")
    lot.assign(1, 0, 1)
    assert lot.say("assign", 1, CN_SYSTEM, movements=lot.trucks[:1]) == "accepted"
