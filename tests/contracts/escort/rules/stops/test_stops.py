"""What an incident, a resumption and an undo may change, and when a passed stop is a breach."""

from dataclasses import replace

import pytest

from comity._contracts.escort.rules import stops
from comity._contracts.escort.rules.draft import Violation
from comity._contracts.escort.rules.passed_stops import (
    judge_passed_stops,
    lifts_passed_stop,
    without_lifted_suspensions,
)
from comity._contracts.escort.timeline import Undo
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    context_of,
    draft_of,
    passage,
    store_declaration,
)
from tests.contracts.verdict.records_support import (
    HOME,
    NOW,
    OTHER_STATEMENT,
    STATEMENT,
    UCR,
    breach,
    finding,
    incident,
    movement,
    step,
)
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, FAR, KZ, WHY, bolt

HELD_LONG_AGO = step("held", "held", at=1)


def after(event, record, who=KZ, version=NEWEST_ESCORT, **payload):
    draft = draft_of(record, event, who, version=version, **payload)
    getattr(stops, event)(context_of(record, event, who, **payload), draft)
    return draft


@pytest.mark.parametrize(
    ("code", "who", "flags"),
    [
        ("vehicle_changed", KZ, ("held", "vehicle_changed")),
        ("vehicle_changed", CN, ("held",)),
        ("accident", KZ, ("held",)),
    ],
)
def test_only_the_side_with_the_truck_reports_its_facts(code, who, flags):
    draft = after("incident", movement("started"), who, code=code)
    assert draft.timeline.flags == flags
    assert ("position" in draft.changes) is (who == KZ)


@pytest.mark.parametrize(("code", "state"), [("seal_broken", "broken"), ("customs_opened", "opened")])
def test_a_broken_seal_is_not_recorded_as_opened_by_customs(code, state):
    assert after("incident", movement("started"), code=code, seal=movement().seals[0].id).seals[0].state == state


@pytest.mark.parametrize(
    ("flags", "payload", "intact"), [((), {}, 2), (("vehicle_changed",), {}, 1), ((), {"vehicle": "KZ/OTHER"}, 1)]
)
def test_new_seals_replace_the_old_ones_only_on_another_vehicle(flags, payload, intact):
    draft = after("resume", movement("started", flags=("held", *flags)), seals=[bolt("NEW")], **payload)
    assert [each.state for each in draft.seals].count("intact") == intact


@pytest.mark.parametrize(
    ("time_ms", "payload", "state"),
    [(NOW, {}, "removed"), (NOW, {"seals": [bolt("NEW")]}, "replaced"), (1, {}, "intact")],
)
def test_a_transfer_during_this_stop_ends_the_seals_for_good(time_ms, payload, state):
    transfer = replace(incident("goods_transferred"), time_ms=time_ms)
    draft = after("resume", movement("started", flags=("held", "vehicle_changed"), incidents=(transfer,)), **payload)
    assert (draft.seals[0].state, draft.undoable) == (state, state == "intact")


def test_a_resumption_that_changes_the_vehicle_cannot_be_undone():
    assert not after("resume", movement("started", flags=("held",)), vehicle="KZ/OTHER").undoable


def test_under_version_8_only_lifting_the_other_sides_officers_hold_is_reported_to_it():
    hold = replace(incident("customs_hold"), by=CN)

    def is_reported(stop=hold, at="started", held=HELD_LONG_AGO):
        return bool(after("resume", movement(at, then=[held], incidents=(stop,)), version=8).timeline.findings)

    assert is_reported()
    assert not is_reported(at="handed_over")
    assert not is_reported(held=HELD_LONG_AGO._replace(void=NOW))
    assert not is_reported(replace(hold, consequence="same"))
    assert not is_reported(replace(hold, by=FAR))


@pytest.mark.parametrize("decision", ["recover", "abort"])
def test_an_overdue_truck_goes_to_recovery_if_the_officer_says_so(decision):
    draft = after("resolve_overdue", movement("started"), decision=decision, reason="not found")
    assert ("recovery" in draft.timeline.flags) is (decision == "recover")


@pytest.mark.parametrize(
    ("code", "dismissed"), [("seal_broken", ["seal_broken"]), ("accident", ["reported"]), ("customs_hold", [])]
)
def test_an_undo_dismisses_its_own_bad_news_and_keeps_the_rest(code, dismissed):
    unrelated = finding("vehicle", "", statement=OTHER_STATEMENT)
    held = movement(
        "started",
        flags=("held",),
        remaining_s=77,
        findings=(unrelated,),
        finding_count=1,
        incidents=(replace(incident("07"), statement=OTHER_STATEMENT), incident(code)),
        undo=Undo(STATEMENT, HOME, "started", (), ("intact",), 1),
    )
    draft = after("undo", held, **WHY)
    assert [each.kind for each in draft.timeline.findings if each.verdict == "misread"] == dismissed
    assert (list(draft.timeline.open_findings()), draft.limit_s) == ([unrelated], 77)


def new_breaches(record, event="read", gaps=(), **payload):
    draft = draft_of(record, event, **payload)
    store_declaration(draft, draft.declaration(UCR).with_additions(unrecognised=gaps))
    judge_passed_stops(draft)
    return [each.kind for each in draft.breaches]


def test_a_border_barrier_that_opened_offline_against_a_hold_is_one_breach():
    held = movement("at_border", then=[HELD_LONG_AGO])
    opened = passage("offer", opened=True)
    assert new_breaches(held, "offer", **opened) == ["held"]
    assert new_breaches(held, "offer", **passage("offer")) == []
    assert new_breaches(held, "read", **opened) == []
    assert (
        new_breaches(movement("at_border", then=[HELD_LONG_AGO], breaches=(breach("held"),)), "offer", **opened) == []
    )


def test_an_earlier_versions_crossing_against_a_hold_is_judged_while_it_is_open():
    reported = {"then": [HELD_LONG_AGO], "findings": (finding("reported"),)}
    assert new_breaches(movement("handed_over", **reported)) == ["held"]
    assert new_breaches(movement("handed_over", **reported), "rule") == []
    assert new_breaches(movement("discharged", **reported)) == []
    assert new_breaches(movement("handed_over", then=[HELD_LONG_AGO])) == []


@pytest.mark.parametrize(
    ("at", "kind", "expected"),
    [
        ("handed_over", "unrecognised", ["unrecognised"]),
        ("at_border", "unrecognised", []),
        ("handed_over", "excess", []),
    ],
)
def test_a_reported_suspension_is_a_breach_once_the_goods_have_crossed(at, kind, expected):
    record = movement(at, findings=(finding(kind, subject=UCR),))
    assert new_breaches(record, "accept", ((1, 2 * NOW),), **passage("accept", opened=True)) == expected


def test_a_ruling_lifts_a_passed_stop_only_if_it_says_so_and_an_acceptance_made_the_handover():
    ruled = step("handed_over", event="rule")
    assert lifts_passed_stop(draft_of(movement(then=[ruled._replace(void=NOW)]), "rule", lift_breaches=True))
    assert not lifts_passed_stop(draft_of(movement(then=[ruled]), "rule", lift_breaches=True))
    assert not lifts_passed_stop(draft_of(movement(), "rule"))


def test_a_ruling_lifts_only_a_suspension_that_has_ended():
    suspension, excess = (Violation(kind, UCR, Outcome.ACCEPTED) for kind in ("unrecognised", "excess"))
    draft = draft_of(movement(), "rule", lift_breaches=True)
    assert without_lifted_suspensions(draft, [suspension, excess]) == [excess]
    declaration = draft.declaration(UCR)
    store_declaration(draft, declaration.amended(recognition=replace(declaration.recognition, state="suspended")))
    assert without_lifted_suspensions(draft, [suspension]) == [suspension]
