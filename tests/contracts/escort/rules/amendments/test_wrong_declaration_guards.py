"""A declaration leaves a truck without goods only if it was a mistake, and takes no bad news with it."""

from dataclasses import replace

import pytest

from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.escort.rules.assigned_imports import release_assignments
from comity._contracts.escort.rules.wrong_declarations import (
    amended_away,
    drop_declarations,
    drop_ruled_away,
    dropped_objection,
    forget_dropped_lots,
)
from comity._contracts.escort.timeline import Lot, Part, Removal
from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from comity._ledger.cbor import encode
from tests.contracts.escort.rules.drafts_support import draft_of, store_declaration, with_plan
from tests.contracts.verdict.records_support import NOW, OTHER_UCR, STATEMENT, UCR, movement, note, proposal
from tests.support.contracts.corridor import make_ucr
from tests.support.harnesses.memory_post import CN, T, box

THIRD_UCR = make_ucr(3)
SEIZED = {"removed": (Removal(UCR, "", T, "seized", 0),)}
UNDECLARED = {"undeclared": (Part(UCR, "2402", T),)}
LOADED = Lot(UCR, 30 * T)
MISSING = Lot(UCR, 30 * T, "missing")
REPLACEMENT = Lot(OTHER_UCR, 30 * T)


def is_dropped(at="started", event="amend", reason_code="data_error", **changes):
    draft = draft_of(movement(at, **changes), event, reason_code=reason_code, mass_g=45 * T)
    return amended_away(draft, [OTHER_UCR]) == {UCR}


def test_an_amendment_drops_a_declaration_only_before_anything_has_happened_to_its_goods():
    assert is_dropped()
    assert is_dropped(measures=())
    assert is_dropped(lots=(LOADED, Lot(THIRD_UCR, T, "taken_off")))
    assert not is_dropped(event="resume")
    assert not is_dropped("handed_over")
    assert not is_dropped(**SEIZED)
    assert not is_dropped(**UNDECLARED)


def test_without_a_data_error_only_a_truck_that_was_never_loaded_or_weighed_drops_one():
    assert is_dropped("planned", reason_code="other")
    assert not is_dropped(reason_code="other", measures=())
    assert not is_dropped(reason_code="other", milestone="planned")


def imported(state, *movements):
    return ImportDeclaration("1", state, NOW, STATEMENT, CN, movements=movements or None)


def replacing(record, **additions):
    draft = draft_of(record, "amend", now=with_plan(record, declarations=((OTHER_UCR, 1),)))
    store_declaration(draft, draft.declaration(UCR).with_additions(**additions))
    return draft


@pytest.mark.parametrize("changes", [{}, {"measures": ()}, {"milestone": "planned"}])
def test_loaded_goods_cannot_leave_their_findings_behind(changes):
    assert dropped_objection(replacing(movement("loaded", **changes), notes=(note("findings"),))) is not None


def test_only_bad_news_about_its_own_import_keeps_a_declaration_on_a_truck():
    record = movement("loaded")
    assert dropped_objection(replacing(record, imports=(imported("cancelled", record.plan.mrn),))) is not None
    assert dropped_objection(replacing(record, imports=(imported("cancelled", "another"),))) is None
    assert dropped_objection(replacing(record, imports=(imported("released"),))) is None


def ruled_away(before, after, **changes):
    """Return the declarations that a ruling drops when it changes the lots like this."""
    draft = draft_of(movement("handed_over", lots=before), "rule", now=movement("handed_over", lots=after, **changes))
    for ucr in (OTHER_UCR, THIRD_UCR):
        store_declaration(draft, draft.declaration(UCR).amended(ucr=ucr))
    drop_ruled_away(draft, [proposal()._replace(reason_code="data_error")])
    dropped = [lot.ucr for lot in draft.timeline.lots if lot.place == "taken_off"]
    assert len(draft.timeline.amendments) == bool(dropped)
    return dropped


def test_a_ruling_drops_only_a_declaration_whose_whole_mass_it_puts_under_a_new_one():
    for third in (Lot(THIRD_UCR, 5 * T), Lot(THIRD_UCR, 5 * T, "missing")):
        assert ruled_away((LOADED, third), (MISSING, third, REPLACEMENT)) == [UCR]
    assert ruled_away((LOADED,), (MISSING, Lot(OTHER_UCR, 20 * T))) == []
    assert ruled_away((LOADED,), (Lot(UCR, 10 * T), Lot(OTHER_UCR, 20 * T))) == []
    assert ruled_away((LOADED, Lot(THIRD_UCR, T)), (MISSING, Lot(THIRD_UCR, 31 * T))) == []
    assert ruled_away((LOADED,), (MISSING, REPLACEMENT), **SEIZED) == []
    assert ruled_away((LOADED,), (MISSING, REPLACEMENT), **UNDECLARED) == []


def test_a_dropped_declaration_leaves_nothing_on_the_record():
    draft = draft_of(movement("loaded", items=(Part(UCR, "1001", T),), stowage=((box(1), UCR, T),)))
    drop_declarations(draft, [UCR])
    forget_dropped_lots(draft)
    supplement = draft.timeline.supplement
    assert (draft.plan.declarations, draft.timeline.lots, supplement.items, supplement.stowage) == ((), (), (), ())


@pytest.mark.parametrize(
    ("at", "before", "after", "state", "stays"),
    [
        ("started", "started", "at_border", "released", True),
        ("started", "started", "returned", "released", False),
        ("started", "started", "returned", "cancelled", True),
        ("started", "returned", "returned", "released", True),
        ("planned", "planned", "refused", "cancelled", False),
        ("handed_over", "handed_over", "aborted", "released", True),
    ],
)
def test_an_import_stays_with_a_truck_unless_its_goods_may_go_on_another(at, before, after, state, stays):
    draft = draft_of(movement(at, milestone=before), now=movement(at, milestone=after))
    store_declaration(draft, draft.declaration(UCR).with_additions(imports=(imported(state, draft.plan.mrn),)))
    release_assignments(draft)
    assert bool(draft.declaration(UCR).imports[0].movements) is stays


def test_a_refusal_does_not_stay_with_a_truck_that_no_longer_has_its_export():
    draft = replacing(movement("planned"), imports=(imported("cancelled", movement().plan.mrn),))
    release_assignments(draft)
    assert draft.declaration(UCR).imports[0].movements is None


@pytest.mark.parametrize(
    ("code", "tonnes", "other_truck", "objects"),
    [
        ("843359", 30, (), False),
        ("240220", 30, (), True),
        ("843351", 31, (), True),
        ("240220", 31, ("another",), False),
    ],
)
def test_figures_that_may_contradict_its_goods_keep_a_declaration_on_a_truck(code, tonnes, other_truck, objects):
    figures = encode({"goods": [{"hs": code, "mass_g": tonnes * T}]})
    declared = replace(imported("declared", *other_truck), figures=figures)
    assert bool(dropped_objection(replacing(movement("loaded"), imports=(declared,)))) is objects


@pytest.mark.parametrize("notes", [(note("", status="pending"),), (note(""),) * MAX_NOTES_KEPT])
def test_a_result_that_is_awaited_or_may_have_been_dropped_keeps_a_declaration_on_a_truck(notes):
    assert dropped_objection(replacing(movement("loaded"), notes=notes)) is not None
