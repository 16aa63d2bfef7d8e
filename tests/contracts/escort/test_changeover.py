"""The timeline that is derived for a movement of version 3. A load has 33.4 t, and each lot of a groupage 33.5 t."""

from dataclasses import replace

import pytest

from comity._contracts.escort.changeover import timeline_of
from tests.contracts import border as b
from tests.contracts.border import BECAUSE, BROKEN_SCALE, CN, FAR_GATE, GATE, KZ, PHOTO, READ, WEIGHED
from tests.contracts.border_corrections_support import UCRS, groupage
from tests.support.contracts import corridor as c

T = 1_000_000
NEW_SEAL = {"id": "HS9", "class": "H"}
SEND_BACK = ("send_back", CN, BECAUSE)
CHANGE_VEHICLE = ("incident", KZ, {"code": "vehicle_changed", "vehicle": "fleet/B"})


def after(start, *statements):
    """Return the record after these statements, from a state of the ordinary crossing or from a ledger."""
    ledger = b.at(start) if isinstance(start, str) else start
    for event, who, payload in statements:
        ledger.must(f"escort.{event}", who, c.MRN, payload)
    return ledger.movement(c.MRN)


def lots_of(record):
    return [(lot.place, lot.booked, lot.booked_g / T) for lot in timeline_of(record).lots]


def goods_g(record):
    return timeline_of(record).measures[0].reference


def without_the_first_lot(state, officer):
    ledger = groupage(state)
    ledger.pass_time(60)
    opening = ("incident", officer, {"code": "customs_opened", "seal": "HS0"})
    resumption = ("resume", officer, {"seals": [NEW_SEAL], "taken_off": UCRS[:1], "mass_g": 67 * T})
    return after(ledger, opening, resumption)


@pytest.mark.parametrize(
    ("start", "statements", "milestone", "flags"),
    [
        ("recovery", [], "discrepancy", ("recovery",)),
        ("overdue", [("resolve_overdue", KZ, {"decision": "recover", **BECAUSE})], "aborted", ("recovery",)),
        ("held", [], "started", ("held",)),
        ("started", [CHANGE_VEHICLE], "started", ("held", "vehicle_changed")),
        ("started", [CHANGE_VEHICLE, ("abort", KZ, BECAUSE)], "aborted", ()),
        ("disputed", [], "offered", ("disputed", "finding")),
    ],
)
def test_an_exceptional_state_becomes_a_milestone_with_flags(start, statements, milestone, flags):
    timeline = timeline_of(after(start, *statements))
    assert timeline.milestone == milestone
    assert timeline.flags == flags


def test_an_overdue_movement_is_late_since_it_became_overdue():
    record = after("overdue")
    assert timeline_of(record).late_since_ms == record.since_ms


def test_the_steps_are_those_that_the_record_knows():
    steps = [step.what for step in timeline_of(after("arrived")).steps]
    assert steps == ["planned", "truck_at_border", "gate_at_border", "offered", "handed_over", "arrived"]


def test_a_lot_that_was_taken_off_at_home_is_free_again():
    assert lots_of(without_the_first_lot("offered", KZ))[-1] == ("taken_off", "free", 0)


def test_a_lot_that_was_taken_off_abroad_is_delivered():
    assert lots_of(without_the_first_lot("handed_over", CN))[-1] == ("delivered", "exported", 33.5)


def test_a_lot_that_was_unloaded_first_is_delivered():
    first = {"as_declared": True, "declarations": UCRS[:1], "new_seals": [NEW_SEAL]}
    record = after(groupage("arrived"), ("unload", CN, {**first, "seals": c.readings("HS0", "HS1", "HS2")}))
    assert [lot.place for lot in timeline_of(record).lots] == ["aboard", "aboard", "delivered"]


def test_only_the_lot_that_was_not_found_at_the_unloading_is_missing():
    unloading = ("unload", CN, {"as_declared": False, "seals": c.readings("HS0", "HS1", "HS2")})
    found = [{"ucr": UCRS[0], "missing": True}, {"ucr": UCRS[1], "mass_g": 30 * T}]
    record = after(
        groupage("arrived"), unloading, ("discrepancy", CN, {"findings": ["short"], "by_declaration": found})
    )
    assert [lot.place for lot in timeline_of(record).lots] == ["missing", "aboard", "aboard"]


def test_goods_that_did_not_come_back_with_their_truck_are_delivered():
    acceptance = ("accept", FAR_GATE, {**READ, **WEIGHED})
    record = after("offered", acceptance, SEND_BACK, ("take_back", KZ, {**READ, "mass_g": 20 * T}))
    assert lots_of(record) == [("delivered", "exported", 13.4)]


@pytest.mark.parametrize(
    ("start", "statements", "is_final"),
    [("offered", [], 0), ("handed_over", [], 1), ("handed_over", [SEND_BACK, ("take_back", KZ, READ)], 1)],
)
def test_the_count_is_final_once_the_goods_have_been_abroad(start, statements, is_final):
    assert timeline_of(after(start, *statements)).count_is_final == is_final


def test_the_goods_are_compared_with_the_weighing_of_the_handover():
    assert goods_g(after("offered", ("accept", FAR_GATE, {**READ, "mass_g": 33_450_000}))) == 33_450_000


def test_a_reading_without_a_mass_leaves_the_earlier_weighing():
    assert goods_g(after("offered", ("accept", CN, {**READ, **BROKEN_SCALE}))) == 33_400_000


def test_a_weighing_from_before_a_change_of_the_vehicle_is_not_compared_with():
    record = after("at_border", ("offer", GATE, {**READ, **PHOTO, "mass_g": 33_450_000}))
    assert goods_g(replace(record, vehicle_since_ms=record.offer.time_ms + 1)) == 33_400_000


def test_a_lot_that_has_left_the_vehicle_is_no_part_of_its_assumed_tare():
    assert timeline_of(without_the_first_lot("offered", KZ)).assumed_tare_g == 0


@pytest.mark.parametrize(
    ("reading", "found"),
    [
        ({**READ, "mass_g": 35 * T}, ("mass", "", 33_400_000, 35 * T)),
        ({**WEIGHED, "seals": c.readings()[1:]}, ("seal_missing", c.readings()[0]["id"], None, None)),
        (
            {**WEIGHED, "seals": [c.readings()[0] | {"state": "broken"}, *c.readings()[1:]]},
            ("seal_broken", c.readings()[0]["id"], None, None),
        ),
        ({**WEIGHED, "seals": [*c.readings(), *c.readings("X1")]}, ("reported", "", None, "seal X1 not expected")),
    ],
)
def test_the_difference_of_an_open_dispute_becomes_a_finding(reading, found):
    (finding,) = timeline_of(after("offered", ("accept_with_differences", FAR_GATE, reading))).findings
    assert (finding.kind, finding.subject, finding.expected, finding.seen) == found


@pytest.mark.parametrize(
    ("difference", "mass_g"), [("mass is more than declared", None), ("container C1 missing", 35 * T)]
)
def test_a_difference_that_is_neither_weighed_nor_of_a_seal_is_reported_in_its_words(difference, mass_g):
    record = after("disputed")
    record = replace(record, differences=(difference,), acceptance=replace(record.acceptance, mass_g=mass_g))
    assert [(each.kind, each.seen) for each in timeline_of(record).findings] == [("reported", difference)]


def test_the_disputed_mass_of_an_empty_truck_has_no_expected_goods():
    record = after("disputed")
    (finding,) = timeline_of(replace(record, stored_extension=record.extension.amended(empty=True))).findings
    assert finding.expected is None


def test_a_disputed_mass_is_compared_with_no_goods_if_the_tare_was_all_that_was_weighed():
    record = after("disputed")
    (finding,) = timeline_of(replace(record, stored_extension=record.extension.amended(tare_g=c.MASS))).findings
    assert finding.expected == 0


def test_a_dispute_without_a_reading_has_no_finding():
    assert timeline_of(replace(after("disputed"), acceptance=None)).findings == ()
