"""Which tare counts for a weighing, and what is kept of it for the truck's next trip."""

import pytest

from comity._contracts.escort.additions import VehicleChange
from comity._contracts.escort.dismissals import ATTESTED_TARE
from comity._contracts.escort.rules import equipment_history as history
from comity._contracts.escort.rules.findings import STATED_TARE
from comity._contracts.escort.rules.tares import (
    is_still_empty,
    lacks_tare,
    premature_tares,
    take_tare,
    tare_of_weighing,
    weighed_g,
)
from comity._contracts.escort.rules.vehicle_mass import last_weighing
from comity._contracts.escort.timeline import BY_RULE
from tests.contracts.escort.rules.drafts_support import SCALE, SIGNED_MS, draft_of, empty_truck, passage, with_plan
from tests.contracts.verdict.records_support import BEFORE, HOME, NOW, UCR, finding, movement, reading, step
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_SYSTEM, T, box, grams

NO_TARE = {"tare_g": None}


def after_tare(record, tonnes, event="read", who=GATE, **payload):
    draft = draft_of(record, event, who, **payload)
    take_tare(draft, grams(tonnes))
    return draft


@pytest.mark.parametrize(
    ("changes", "is_found"),
    [({}, False), ({"recorded_ms": 1}, True), ({"verdict": "confirmed"}, True), ({"answered_by": BY_RULE}, True)],
)
def test_a_loaded_weigh_in_is_a_finding_unless_an_officer_has_just_dismissed_it_here(changes, is_found):
    dismissed = finding("tare", "misread", subject=STATED_TARE)._replace(**changes)
    draft = after_tare(movement("started", findings=(dismissed,)), 45, **passage("weigh_in"))
    assert bool(draft.timeline.open_findings()) is is_found


@pytest.mark.parametrize(("subject", "expected"), [(ATTESTED_TARE, 15), (STATED_TARE, 16)])
def test_only_a_misread_weigh_in_is_ignored_when_the_lane_repeats_it(subject, expected):
    misread = finding("tare", "misread", subject=subject, seen=16 * T)
    assert after_tare(movement("loaded", findings=(misread,)), 16).extension.tare_g == expected * T


@pytest.mark.parametrize(
    ("containers", "empty", "expected"), [((box(1),), False, 1), ((box(1),), True, 0), ((), False, 0)]
)
def test_the_tare_of_a_loaded_truck_includes_its_containers(containers, empty, expected):
    record = with_plan(movement("planned", extension={"empty": empty}), containers=containers)
    assert after_tare(record, 17).additions.tare_has_containers == expected


@pytest.mark.parametrize(
    ("event", "tonnes", "is_found"), [("read", 16, False), ("read", 15, False), ("amend", 16, True)]
)
def test_an_explained_change_of_the_vehicle_excuses_a_weighed_tare_but_no_amended_one(event, tonnes, is_found):
    draft = after_tare(movement("started", vehicle_changes=(VehicleChange(HOME, T, NOW),)), tonnes, event, KZ)
    assert bool(draft.timeline.findings) is is_found


def test_an_explained_change_lasts_until_the_tare_is_replaced():
    draft = draft_of(movement("started", vehicle_changes=(VehicleChange(HOME, T, NOW),)))
    draft.amend_extension(late_s=1)
    assert len(draft.additions.vehicle_changes) == 1
    draft.amend_extension(tare_g=16 * T)
    assert draft.additions.vehicle_changes == ()


def test_under_version_4_another_vehicle_explains_another_tare():
    draft = after_tare(movement("started"), 17, now=movement("started", vehicle="KZ/OTHER"), version=4)
    assert draft.extension.tare_g == 17 * T


@pytest.mark.parametrize(
    ("step", "empty", "expected"), [("offer", False, 16), ("weigh_out", False, 15), ("weigh_out", True, 16)]
)
def test_a_repeated_tare_is_no_measured_one(step, empty, expected):
    record = movement("started", vehicle_changes=(VehicleChange(HOME, T, NOW),), extension={"empty": empty})
    assert tare_of_weighing(draft_of(record, "read", GATE, tare_g=15 * T, **passage(step)), 46 * T) == expected * T


def test_a_lanes_weighing_lacks_a_tare_if_nothing_tells_the_goods_from_the_vehicle():
    def lacks(tonnes, at="started", empty=False, **more):
        record = movement(at, extension={**NO_TARE, "empty": empty})
        return lacks_tare(draft_of(record, "read", GATE, **passage("offer", **more)), grams(tonnes))

    assert lacks(45)
    assert lacks(45, "planned")
    assert not lacks(45, net=True)
    assert not lacks(45, empty=True)
    assert not lacks(30.01)
    assert not lacks(20)


def test_only_a_lanes_weighing_with_a_tare_shows_that_a_truck_is_still_empty():
    planned = movement("planned")
    assert is_still_empty(draft_of(planned, mass_g=15 * T, tare_g=15 * T, **passage("load")))
    assert not is_still_empty(draft_of(planned, mass_g=15 * T, tare_g=15 * T))
    assert not is_still_empty(draft_of(planned, mass_g=15 * T, **passage("load")))
    assert not is_still_empty(draft_of(planned, tare_g=15 * T, **passage("load")))


def test_a_weighing_of_the_empty_truck_withdraws_only_this_lanes_weighings_of_the_loaded_one():
    loaded = finding("tare", "", subject=STATED_TARE, seen=45 * T)
    record = movement("started", findings=(loaded, loaded._replace(by=SCALE), loaded._replace(seen=16 * T)))
    assert premature_tares(draft_of(record, who=GATE, tare_g=15 * T, **passage("weigh_out"))) == [loaded]
    assert premature_tares(draft_of(record, who=GATE, tare_g=44 * T, **passage("weigh_out"))) == []
    assert premature_tares(draft_of(record, who=GATE, tare_g=15 * T, **passage("offer"))) == []


@pytest.mark.parametrize("who", [KZ, KZ_SYSTEM])
def test_only_an_officers_start_is_remembered(who):
    draft = draft_of(movement("started", then=[step("sealed", at=BEFORE), step("started")]), "start", who)
    history.record_equipment_history(draft)
    times_ms = [history.last_officer_start_ms(draft.working, HOME, name) for name in (draft.vehicle, UCR)]
    assert times_ms == ([SIGNED_MS, BEFORE] if who == KZ else [0, 0])


@pytest.mark.parametrize(
    ("changes", "gain_t"),
    [
        ({}, 1),
        ({"at": "handed_over"}, 0),
        ({"at": "started", "milestone": "discharged"}, 0),
        ({"findings": (finding(),)}, 0),
        ({"vehicle_since_ms": NOW}, 0),
    ],
)
def test_only_a_whole_undisputed_crossing_lowers_the_lightest_tare(changes, gain_t):
    first = draft_of(movement("handed_over"), "unload", CN, now=movement())
    history.record_equipment_history(first)
    lighter = movement(extension={"tare_g": 14 * T}, **changes)
    second = draft_of(movement("started", vehicle_since_ms=lighter.vehicle_since_ms), "unload", CN, now=lighter)
    second.working = first.working
    history.record_equipment_history(second)
    assert history.gain_over_lightest_g(first) == gain_t * T
    first.amend_extension(**NO_TARE)
    assert history.gain_over_lightest_g(first) == 0


@pytest.mark.parametrize(("version", "goods_t"), [(5, 20), (6, 18)])
def test_from_version_6_a_confirmed_tare_applies_to_an_earlier_weighing(version, goods_t):
    weighed = finding("mass", "", recorded_ms=BEFORE)
    record = movement(
        "started",
        findings=(weighed, finding("tare", subject=STATED_TARE)),
        readings=(reading(mass_g=35 * T, goods_g=20 * T, statement=weighed.statement),),
        extension={"tare_g": 17 * T},
    )
    assert weighed_g(draft_of(record, version=version), weighed) == goods_t * T


def test_a_reading_without_a_mass_is_not_the_last_weighing_of_an_empty_truck():
    weighing = reading(mass_g=15 * T, goods_g=0)
    record = empty_truck("started", readings=(weighing, reading(mass_g=None, goods_g=None)))
    assert last_weighing(draft_of(record)) == weighing
