"""Each adverse entry of a movement's record reaches the reader, once."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._contracts.escort.additions import WeatherGain
from comity._contracts.escort.record_parts import Control
from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from comity._contracts.verdict.later_events import _of_suspension
from comity._contracts.verdict.remark import verdict_of
from comity._contracts.verdict.remarks import of_breaches, of_movement, of_statements
from comity._contracts.verdict.standings import ProjectedStandings
from tests.contracts.verdict.records_support import (
    HOME,
    NOW,
    OTHER_UCR,
    STATEMENT,
    UCR,
    breach,
    crossing,
    finding,
    incident,
    movement,
    names,
    note,
    proposal,
    ruling,
    step,
)
from tests.support.harnesses.memory_post import KZ, T


def added(at="discharged", **changes):
    """Return the remarks that these changes add to those of the ordinary crossing."""
    return names(of_movement(movement(at, **changes))) - names(of_movement(movement(at)))


RULED_LOST = step("ruled", "aborted", "rule")
CASES = {
    "a control without a result": ({"extension": {"controls": (Control("physical", "", KZ, NOW, STATEMENT),)}}, ""),
    "a dropped finding": ({"finding_count": 1}, "not_shown:entries"),
    "a dropped incident": ({"incident_count": 1}, "not_shown:entries"),
    "a full list of notes": ({"notes": (note(""),) * MAX_NOTES_KEPT}, "not_shown:entries"),
    "an announced result": ({"notes": (note("", status="pending"),)}, "note:pending"),
    "the note for earlier verifiers": ({"notes": (note("", authority="", status="pending"),)}, ""),
    "one signature of a ruling": ({"proposals": (proposal(),)}, "proposal:ruling"),
    "snow on the truck": ({"weather_gains": (WeatherGain(HOME, T, STATEMENT),)}, "mass:weather"),
    "a misread plate": ({"findings": (finding("vehicle", "misread"),)}, "(finding:vehicle)"),
    "a mass that one officer dismissed": ({"findings": (finding("mass", "misread"),)}, "sole_dismissal:mass"),
    "no weighing": ({"measures": ()}, "mass:not_weighed"),
    "no weighing and no goods": ({"measures": (), "lots": ()}, ""),
    "a flag that the state hides": ({"at": "started", "flags": ("late",)}, "movement:overdue"),
    "a hold that was lifted": ({"then": [step("held", "held")]}, "(movement:held)"),
    "an end that was undone": ({"then": [step("ended", "aborted", void=NOW)]}, ""),
    "a ruled loss": ({"then": [RULED_LOST]}, "movement:aborted"),
    "an overturned ruling": ({"then": [RULED_LOST], "rulings": (ruling(),)}, "(movement:aborted) ruling:delivered"),
    "an end that no ruling caused": (
        {"then": [step("ended", "aborted")], "rulings": (ruling(),)},
        "movement:aborted ruling:delivered",
    ),
    "goods that were sent back": ({"then": [step("sent_back", "sent_back")]}, "movement:sent_back"),
    "goods that are back": (
        {"then": [step("sent_back", "sent_back"), step("returned", "returned")]},
        "movement:returned",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_an_entry_adds_its_remarks_and_no_others(case):
    changes, expected = CASES[case]
    assert added(**changes) == set(expected.split())


def test_a_history_without_its_planner_is_not_shown():
    first, *rest = movement().timeline.steps
    assert "not_shown:history" in added(steps=(first._replace(by=""), *rest))


def test_a_broken_seal_is_reported_unless_a_standing_remark_names_it():
    seal = replace(movement().seals[0], state="broken")
    assert added(seals=(seal,)) == {"seal:broken"}
    assert added(seals=(seal,), incidents=(incident("seal_broken", seal=seal.id),)) == {"incident:seal_broken"}
    assert "seal:broken" in added(seals=(seal,), incidents=(incident("seal_broken", seal="OTHER"),))
    assert "seal:broken" in added(seals=(seal,), incidents=(incident("customs_opened", seal=seal.id),))


@pytest.mark.parametrize(
    ("findings", "expected"), [((finding("vehicle", "misread"),), "not_yet"), ((finding(),), "no"), ((), "no")]
)
def test_an_unloaded_truck_only_waits_if_every_difference_is_explained(findings, expected):
    assert verdict_of(of_movement(movement(state="unloaded", findings=findings))) == expected


def test_an_assumed_tare_is_stated():
    remarks = of_movement(movement(assumed_tare_g=14 * T, extension={"tare_g": None}))
    assert [each.seen for each in remarks if each.value == "assumed_tare"] == [14 * T]


def test_a_crossing_against_a_hold_is_one_breach_whether_or_not_the_contract_recorded_it():
    def breaches(**changes):
        return [each.value for each in of_breaches(movement(findings=(finding(),), **changes).timeline)]

    held = [step("held", "held", at=1)]
    assert breaches() == []
    assert breaches(then=held) == ["held"]
    assert breaches(then=held, breaches=(breach("held"),)) == ["held"]


@pytest.mark.parametrize(("gap", "expected"), [((1, NOW), {"breach:unrecognised"}), ((1, 2), set())])
def test_a_reported_suspension_is_a_breach_if_the_truck_crossed_during_it(gap, expected):
    declaration = crossing()[0].declaration(UCR).with_additions(unrecognised=(gap,))
    truck = movement(findings=(finding("unrecognised", subject=UCR),))
    assert names(_of_suspension(truck, ProjectedStandings({}).export(declaration, truck.plan.mrn))) == expected


def test_without_a_record_the_statements_about_its_subject_give_the_bad_news():
    def remarks(kind, subject=UCR, **options):
        statement = SimpleNamespace(kind=kind, sub=subject, payload={"code": "accident"})
        return [(each.value, each.subject) for each in of_statements([statement], UCR, **options)]

    assert remarks("declaration.invalidate") == [("invalidated", UCR)]
    assert remarks("declaration.invalidate", OTHER_UCR) == []
    assert remarks("escort.abort") == [("aborted", "")]
    assert remarks("escort.incident") == []
    assert remarks("escort.incident", with_incidents=True) == [("accident", "")]
