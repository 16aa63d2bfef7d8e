"""Loading, reaching the border, arriving and unloading, where they differ from the ordinary crossing."""

import pytest

from comity._contracts.escort.rules import departure, destination
from comity._contracts.escort.timeline import Part
from tests.contracts.escort.rules.drafts_support import (
    SEAL,
    SECOND_UCR,
    SIGNED_MS,
    after_event,
    empty_truck,
    lot,
    open_kinds,
    passage,
    two_lots,
)
from tests.contracts.verdict.records_support import NOW, STATEMENT, UCR, movement
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, MACHINES, T

ONWARD = {"country": "MN", "number": "1"}


def test_an_unweighed_load_has_the_mass_of_its_manifest():
    assert after_event(departure.load, movement("planned", manifest=(STATEMENT, 7, 12 * T))).on_vehicle_g() == 12 * T


def test_an_estimate_does_not_replace_a_weighing_on_the_road():
    assert after_event(departure.load, movement("started"), estimate_g=T).on_vehicle_g() == 30 * T


def test_an_estimate_does_not_count_beside_a_doubted_weighing():
    assert (
        after_event(departure.load, movement("started", measures=(), lots=(lot(20),)), mass_g=60 * T).on_vehicle_g()
        == 20 * T
    )


def test_a_loaded_truck_that_weighs_as_empty_is_a_finding():
    assert open_kinds(after_event(departure.load, movement("loaded"), GATE, mass_g=15 * T, **passage("load"))) == [
        "tare"
    ]


def test_loading_again_keeps_only_the_items_of_lots_with_undeclared_goods():
    undeclared = Part(UCR, "2402", T)
    record = two_lots("loaded", items=(undeclared, Part(SECOND_UCR, MACHINES, T)), undeclared=(undeclared,))
    assert after_event(departure.load, record).timeline.supplement.items == (undeclared,)


@pytest.mark.parametrize(
    ("at", "age_s", "happened_ms"),
    [("handed_over", HOUR, SIGNED_MS - HOUR * 1000), ("handed_over", 60, SIGNED_MS), ("started", HOUR, NOW)],
)
def test_only_an_overtaken_arrival_is_dated_before_the_last_milestone(at, age_s, happened_ms):
    draft = after_event(departure.reach_border, movement(at, moved_ms=NOW, gate_at_border_ms=None), GATE, age_s=age_s)
    assert draft.changes["gate_at_border_ms"] == happened_ms


def test_a_late_arrival_does_not_take_a_truck_back_to_the_border():
    assert after_event(departure.reach_border, movement("handed_over"), GATE).timeline.milestone == "handed_over"


def test_an_officer_stands_in_for_a_gate_until_it_reports_itself():
    draft = after_event(departure.reach_border, movement("started"), in_place_of="gate", reason="no power")
    assert draft.extension.stood_in == (("gate", KZ, "no power"),)
    assert after_event(departure.reach_border, draft.preview(), GATE).extension.stood_in == ()


def test_an_arrival_far_from_the_post_is_counted():
    fix = {"at_ms": NOW, "latitude_udeg": 40_000_000, "longitude_udeg": 70_000_000}
    assert after_event(departure.reach_border, movement("started"), GATE, fix=fix).extension.odd_fixes == 1


def test_after_a_breach_only_an_officer_discharges():
    assert (
        after_event(destination.arrive, empty_truck("handed_over", flags=("breach",)), FAR).timeline.milestone
        == "arrived"
    )
    assert (
        after_event(
            destination.forward, movement("handed_over", flags=("breach",)), CN, onward=ONWARD
        ).timeline.milestone
        == "unloaded"
    )


def test_an_unsealed_load_needs_no_reading_of_seals():
    assert open_kinds(after_event(destination.unload, movement("handed_over", seals=()), CN, as_declared=True)) == []


@pytest.mark.parametrize(("found", "state"), [("intact", "removed"), ("broken", "broken"), ("missing", "missing")])
def test_a_seal_ends_as_it_was_found_at_the_unloading(found, state):
    draft = after_event(
        destination.unload, movement("handed_over"), CN, as_declared=True, seals=[{"id": SEAL, "state": found}]
    )
    assert draft.seals[0].state == state


def test_unloading_a_part_does_not_raise_an_old_excess_again():
    record = two_lots("handed_over", lots=(lot(40), lot(10, SECOND_UCR)), seals=())
    assert open_kinds(after_event(destination.unload, record, CN, as_declared=True, declarations=[SECOND_UCR])) == []
