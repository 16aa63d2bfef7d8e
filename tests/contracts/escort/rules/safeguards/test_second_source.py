"""What counts as the second source of one officer's answer, and which answers need one."""

import pytest

from comity._contracts.escort.additions import VehicleChange, Witness
from comity._contracts.escort.dismissals import CONTESTED
from comity._contracts.escort.rules.findings import STATED_TARE
from comity._contracts.escort.rules.procedural_findings import SEALS_NOT_READ
from comity._contracts.escort.rules.second_source import answer_again, update_second_sources
from comity._contracts.escort.timeline import BY_RULE
from tests.contracts.escort.rules.drafts_support import COLLEAGUE, SCALE, THIS_STATEMENT, draft_of, passage, with_plan
from tests.contracts.verdict.records_support import (
    ABROAD,
    AFTER,
    BEFORE,
    HOME,
    NOW,
    OTHER_STATEMENT,
    amendment,
    finding,
    movement,
    note,
    proposal,
    reading,
    ruling,
)
from tests.support.harnesses.memory_post import CN, FAR, KZ, KZ_SYSTEM, STEPPE, T, box

MISREAD_MASS = finding("mass", "misread")
AMENDED_TARE = finding("tare", subject=STATED_TARE, expected=15 * T, seen=10 * T)


def after_reading(found, seen=None, who=SCALE, at="started", others=(), payload=None, **changes):
    """Return the draft after a reading of the usual mass, with `seen` besides."""
    changes |= {"findings": (found, *others), "awaiting_second": (1,) if found.verdict else ()}
    before = with_plan(movement(at, **changes), containers=(box(1),))
    draft = draft_of(before, "read", who, **payload or {})
    draft.timeline.readings += (reading("read", who, statement=THIS_STATEMENT, **seen or {}),)
    update_second_sources(draft)
    return draft


def is_witnessed(*arguments, **options):
    return any(each.finding == 1 for each in after_reading(*arguments, **options).additions.witnesses)


def test_another_customs_scale_supports_a_misreading_also_before_the_answer():
    assert is_witnessed(MISREAD_MASS)
    assert is_witnessed(finding("mass", ""))
    assert is_witnessed(finding("tare", "misread", subject=STATED_TARE))
    assert is_witnessed(MISREAD_MASS, others=[finding("vehicle", number=2, statement=THIS_STATEMENT)])


def test_a_weighing_that_proves_nothing_supports_no_misreading():
    assert not is_witnessed(MISREAD_MASS, {"goods_g": 20 * T})
    assert not is_witnessed(MISREAD_MASS, measures=())
    assert not is_witnessed(MISREAD_MASS, others=[finding("excess", "", number=2, statement=THIS_STATEMENT)])
    assert not is_witnessed(MISREAD_MASS, who=FAR)
    assert not is_witnessed(MISREAD_MASS, who=FAR, at="discharged")
    assert not is_witnessed(finding("inspection", "misread", seen="pests"))
    of_empty_truck = (movement().timeline.measures[0]._replace(reference=0, latest=0),)
    assert not is_witnessed(MISREAD_MASS, {"goods_g": None}, measures=of_empty_truck)


def test_a_customs_system_has_seen_nothing_itself():
    assert not is_witnessed(MISREAD_MASS, who=KZ_SYSTEM)


def test_only_a_measured_tare_tests_an_officers_explanation():
    explained = (VehicleChange(HOME, T, NOW),)
    assert not is_witnessed(MISREAD_MASS, vehicle_changes=explained)
    assert is_witnessed(MISREAD_MASS, {"tare_g": 16 * T}, vehicle_changes=explained)


def test_only_a_weighing_of_the_empty_vehicle_supports_an_amended_tare():
    same = {"tare_g": 10 * T}
    assert is_witnessed(AMENDED_TARE, same, payload=passage("weigh_out"))
    assert is_witnessed(AMENDED_TARE, same, COLLEAGUE)
    assert not is_witnessed(AMENDED_TARE, same)  # a border scale only repeats the stored one
    assert not is_witnessed(AMENDED_TARE, {"tare_g": 15 * T}, COLLEAGUE)
    assert not is_witnessed(AMENDED_TARE._replace(verdict=""), same, COLLEAGUE)
    assert not is_witnessed(AMENDED_TARE._replace(seen=1), {}, COLLEAGUE)


def test_a_seal_must_be_read_as_it_is_on_record():
    seal = movement().seals[0].id
    for found in (finding("seal_broken", "misread", subject=seal), finding("seal_unknown", "misread", subject="X")):
        assert is_witnessed(found, {"seals": ((seal, "intact"),)})
        assert not is_witnessed(found, {"seals": ((seal, "broken"),)})
        assert not is_witnessed(found, seals=())


def test_the_containers_must_be_read_as_they_were_before_the_finding():
    strange = finding("container_unknown", "misread", subject=box(2))
    assert is_witnessed(strange, {"containers": (box(1),)})
    assert not is_witnessed(strange, {"containers": (box(1), box(2))})
    assert not is_witnessed(strange._replace(subject=box(1)), {"containers": (box(1),)})


@pytest.mark.parametrize(
    ("counted", "expected"), [(("H87", "100"), True), (("H87", "50"), False), (("LTR", "100"), False)]
)
def test_a_quantity_must_be_counted_again_in_its_unit(counted, expected):
    found = finding("quantity", "misread", subject="H87", expected="100", seen="50")
    assert is_witnessed(found, {"quantities": (counted,)}) is expected


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ([(1, SCALE)], [(1, SCALE)]),
        ([(1, KZ), (1, CN)], [(1, KZ), (1, CN)]),
        ([(2, SCALE), (9, KZ)], [(2, SCALE), (1, SCALE)]),
    ],
)
def test_each_finding_on_record_keeps_two_different_witnesses(before, after):
    witnesses = tuple(Witness(*each) for each in before)
    draft = after_reading(MISREAD_MASS, others=[finding("vehicle", number=2)], witnesses=witnesses)
    assert list(draft.additions.witnesses) == after


def updated(*findings, at="started", event="answer", who=KZ, **changes):
    draft = draft_of(movement(at, findings=findings, **changes), event, who)
    update_second_sources(draft)
    return draft


def answered_now(kind, verdict="misread", **more):
    return finding(kind, verdict, answer_statement=THIS_STATEMENT, **more)


@pytest.mark.parametrize(
    ("found", "event", "awaits"),
    [
        (answered_now("mass"), "answer", True),
        (answered_now("reported", seen="a hole"), "answer", True),
        (answered_now("reported", "confirmed"), "answer", False),
        (answered_now("reported", answered_by=BY_RULE), "read", False),
        (answered_now("reported"), "rule", False),
        (answered_now("reported", by=KZ), "answer", False),
        (answered_now("inspection", by=KZ), "answer", True),
        (answered_now("reported", seen=SEALS_NOT_READ), "answer", False),
    ],
)
def test_only_one_officers_overruling_of_bad_news_needs_a_second_source(found, event, awaits):
    assert bool(updated(found, event=event).additions.awaiting_second) is awaits


def test_an_earlier_versions_dismissal_needs_a_source_unless_its_movement_is_closed():
    assert updated(MISREAD_MASS).additions.awaiting_second == (1,)
    assert updated(MISREAD_MASS, at="discharged").additions.awaiting_second == ()


def test_a_dismissal_keeps_waiting_when_the_entries_that_caused_it_have_left_the_record():
    assert updated(finding("vehicle"), awaiting_second=(1,)).additions.awaiting_second == (1,)


def test_a_seal_that_one_officer_adopts_in_the_place_of_the_trucks_own_needs_a_second_source():
    strange = finding("seal_unknown", subject="X")
    own = finding("seal_missing", number=2)
    adoption = amendment("seals", new=("X",))

    def awaits(*findings, recorded=adoption, **options):
        return bool(updated(*findings, amendments=(recorded,), **options).additions.awaiting_second)

    assert awaits(strange, own)
    assert not awaits(strange)
    assert not awaits(strange._replace(verdict=""), own)
    assert not awaits(strange._replace(kind="seal_broken"), own)
    assert not awaits(strange, own, at="discharged")
    for other in (adoption._replace(recorded_ms=BEFORE), amendment("seals", new=("Y",)), amendment("vehicle", new="X")):
        assert not awaits(strange, own, recorded=other)


@pytest.mark.parametrize("awaiting", [(), (1,)], ids=["settled", "waiting"])
def test_a_withdrawn_witness_still_counts_for_an_adopted_seal_that_was_settled(awaiting):
    strange = finding("seal_unknown", subject="X", answer_statement=OTHER_STATEMENT)
    draft = updated(
        strange,
        finding("seal_missing", number=2),
        event="note",
        amendments=(amendment("seals", new=("X",)),),
        witnesses=(Witness(1, STEPPE),),  # it has no role that a witness needs
        awaiting_second=awaiting,
    )
    assert draft.additions.awaiting_second == awaiting


@pytest.mark.parametrize(("signed_ms", "awaiting"), [(AFTER, ()), (BEFORE, (1,))])
def test_a_ruling_supports_only_the_dismissals_that_both_officers_could_know(signed_ms, awaiting):
    first = proposal()._replace(recorded_ms=signed_ms)
    before = movement("started", findings=(MISREAD_MASS,), awaiting_second=(1,), proposals=(first,))
    draft = draft_of(before, "rule", CN, verdict="misread")
    draft.timeline.rulings = (ruling()._replace(signatures=((ABROAD, CN, THIS_STATEMENT, "", ""),)),)
    update_second_sources(draft)
    assert draft.additions.awaiting_second == awaiting


def test_a_corrected_mass_loses_the_witnesses_of_the_mass_that_it_replaces():
    corrected = answered_now("mass", "confirmed", reason_code="data_error")
    draft = updated(corrected, witnesses=(Witness(1, SCALE), Witness(2, SCALE)))
    assert (draft.additions.witnesses, draft.additions.awaiting_second) == (((2, SCALE),), (1,))


def test_the_note_for_earlier_verifiers_ends_with_the_wait():
    assert [each.status for each in updated(answered_now("mass")).timeline.notes] == ["pending"]
    assert after_reading(MISREAD_MASS, notes=(note("", authority="", status="pending"),)).timeline.notes == ()


@pytest.mark.parametrize(
    ("earlier", "later", "awaiting"),
    [
        ({}, {}, (2,)),
        ({"seen": None}, {}, (2,)),
        ({}, {"seen": None}, (2,)),
        ({"kind": "goods_missing"}, {}, (1, 2)),
        ({"verdict": "vehicle"}, {}, (1, 2)),
        ({"verdict": "vehicle"}, {"verdict": "vehicle"}, ()),
        ({"verdict": "vehicle", "seen": 25 * T}, {"verdict": "vehicle"}, (1, 2)),
        ({"verdict": "vehicle", "answered_by": BY_RULE}, {"verdict": "vehicle"}, (1, 2)),
    ],
)
def test_an_officer_who_dismisses_the_same_difference_supports_a_colleague(earlier, later, awaiting):
    second = answered_now("mass", number=2, answered_by=CN, **later)
    draft = updated(MISREAD_MASS._replace(**earlier), second, who=CN, awaiting_second=(1,))
    assert draft.additions.awaiting_second == awaiting


@pytest.mark.parametrize(
    ("found", "verdict", "at", "expected"),
    [
        (MISREAD_MASS, "confirmed", "at_border", ("mass", "", ABROAD)),
        (MISREAD_MASS, "confirmed", "started", ("mass", "", HOME)),
        (finding("tare", "misread"), "confirmed", "at_border", ("reported", CONTESTED, ABROAD)),
        (finding(reason_code="data_error"), "misread", "at_border", ("reported", CONTESTED, ABROAD)),
    ],
)
def test_the_opposite_answer_opens_a_new_finding_and_cannot_be_undone(found, verdict, at, expected):
    before = movement(at, findings=(found,), finding_count=1, awaiting_second=(1,))
    draft = draft_of(before, "answer", CN, findings=[1], verdict=verdict)
    answer_again(draft)
    assert [(each.kind, each.subject, each.authority) for each in draft.timeline.open_findings()] == [expected]
    assert not draft.undoable


@pytest.mark.parametrize(
    ("before", "after", "who"), [("at_border", "handed_over", COLLEAGUE), ("started", "at_border", FAR)]
)
def test_a_side_is_a_source_if_it_has_the_truck_before_or_after_its_reading(before, after, who):
    waiting = {"findings": (MISREAD_MASS,), "awaiting_second": (1,)}
    draft = draft_of(movement(before, **waiting), who=who, now=movement(after, readings=(reading(by=who),), **waiting))
    update_second_sources(draft)
    assert draft.additions.awaiting_second == ()
