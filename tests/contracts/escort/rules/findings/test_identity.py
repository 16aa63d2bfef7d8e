"""Which poor readings of plates, containers and seals a lane is forgiven."""

import pytest

from comity._contracts.escort.additions import Assistance, PoorReading
from comity._contracts.escort.record import seal_key
from comity._contracts.escort.record_parts import Seal
from comity._contracts.escort.rules import identity, readings
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    PLATE,
    SCALE,
    SEAL,
    YARD,
    draft_of,
    empty_truck,
    open_kinds,
    passage,
    store_other_movement,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, HOME, NOW, STATEMENT, finding, movement, reading
from tests.support.harnesses.memory_post import GATE, KZ, T, intact

NEAR_PLATE, NEAR_SEAL = "fleet/V-3", "HS000000021"
SEAL_UNREAD = PoorReading("seal", SEAL, "", "reach_border", SCALE, STATEMENT, 1)


def lane_reading(record, lane_step="offer", event="read", visit=None, **read):
    """Return the draft of a lane that has read plate and seal as on record, unless `read` says otherwise."""
    read = {"vehicle": PLATE, "seals": intact(SEAL), **read}
    return draft_of(record, event, GATE, **read, **passage(lane_step, **visit or {}))


def compared(draft):
    identity.compare_identity(draft, is_weighed=True, mass_agrees=True)
    return open_kinds(draft)


def found(*arguments, **read):
    return compared(lane_reading(*arguments, **read))


def test_what_was_not_looked_for_or_is_not_on_record_is_no_difference():
    assert compared(draft_of(movement("started"), seals=[], some_seals=True, trailer="KZ/TRAILER")) == []


def test_an_officers_word_excuses_a_poor_plate_but_not_another_one():
    record = movement("started", assistance=(Assistance("read", GATE, KZ, NOW),))
    assert found(record, visit={"strictness": "strict"}, vehicle=NEAR_PLATE) == []
    assert found(record, vehicle="KZ/OTHER") == ["vehicle"]


def test_a_radio_tag_does_not_replace_the_plate_at_a_strict_lane():
    assert found(
        movement("started", tags=("TAG", "")), visit={"strictness": "strict", "tags": ["TAG"]}, vehicle=NEAR_PLATE
    ) == ["vehicle"]


def test_a_lane_does_not_raise_again_what_an_officer_has_dismissed():
    record = with_findings("started", finding("vehicle", "misread", expected=PLATE, seen="KZ/OTHER"))
    assert found(record, vehicle="KZ/OTHER") == []


def test_a_broken_seal_is_not_paired_with_a_similar_number():
    draft = lane_reading(movement("started"), seals=[{"id": SEAL, "state": "broken"}, *intact(NEAR_SEAL)])
    assert sorted(compared(draft)) == ["seal_broken", "seal_unknown"]
    assert [each[:3] for each in draft.additions.poor_readings] == [("seal", "", NEAR_SEAL)]


def test_a_similar_valid_number_is_another_container():
    record = with_plan(movement("started"), containers=(BOX,))
    assert sorted(found(record, containers=["X" + BOX[1:]])) == ["container_missing", "container_unknown"]


def test_a_garbled_container_number_is_no_reading_of_the_seal():
    assert found(movement("started"), visit={"garbled": [NEAR_SEAL]}, seals=[], containers=[]) == [
        "seal_missing",
        "container_unknown",
    ]


def test_two_stray_seals_are_two_differences():
    assert found(movement("started"), seals=intact(SEAL, "A", "B")) == ["seal_unknown"] * 2


@pytest.mark.parametrize(
    ("part", "by", "seen", "kinds"),
    [
        ("vehicle", SCALE, NEAR_PLATE, ["vehicle"]),
        ("trailer", SCALE, NEAR_PLATE, []),
        ("vehicle", GATE, NEAR_PLATE, []),
        ("vehicle", SCALE, "", []),
    ],
)
def test_a_wrong_plate_is_real_if_another_lane_has_read_the_same(part, by, seen, kinds):
    record = movement("started", poor_readings=(PoorReading(part, PLATE, seen, "offer", by, STATEMENT, 1),))
    assert found(record, visit={"unread": [] if seen else ["vehicle"]}, vehicle=seen) == kinds


def test_the_seal_of_another_movement_counts_only_in_the_place_of_its_own():
    def beside_neighbour(number, **read):
        draft = lane_reading(with_plan(movement("started"), containers=(BOX,)), **read)
        neighbour = movement("started", seals=(Seal(number, "H", None, None, "intact", GATE),))
        store_other_movement(draft, neighbour, seal_key(number))
        return compared(draft)

    assert beside_neighbour(NEAR_SEAL, seals=intact(NEAR_SEAL)) == ["seal_unknown", "seal_missing"]
    assert beside_neighbour(NEAR_SEAL, seals=intact(SEAL, NEAR_SEAL)) == []
    assert beside_neighbour(BOX[:-1], containers=[], visit={"garbled": [BOX[:-1]]}) == []


def test_at_weighing_in_only_an_unseen_container_is_never_forgiven():
    record = with_plan(movement("planned"), containers=(BOX,))
    assert found(record, "weigh_in", containers=[]) == ["container_missing"]
    assert found(record, "weigh_in", containers=[], visit={"garbled": [BOX[:-1]]}) == []
    assert found(record, "weigh_in", containers=[BOX], vehicle="", visit={"unread": ["vehicle"]}) == []


def test_the_entry_lane_is_forgiven_a_poor_plate_or_a_stray_seal():
    assert found(movement("at_border"), "accept", vehicle=NEAR_PLATE) == []
    assert found(movement("at_border"), "accept", seals=intact(SEAL, "STRAY")) == []


@pytest.mark.parametrize(
    ("event", "kinds"), [("offer", []), ("accept_with_differences", ["seal_missing"]), ("take_back", ["seal_missing"])]
)
def test_a_seal_must_be_read_where_a_side_takes_the_goods(event, kinds):
    assert compared(draft_of(movement("at_border"), event, GATE, vehicle=PLATE, seals=[])) == kinds


@pytest.mark.parametrize("lane_step", ["accept", "arrive"])
def test_even_a_lenient_lane_must_read_a_seal_that_nobody_reads_after_it(lane_step):
    unread = {"visit": {"strictness": "lenient"}, "seals": []}
    assert found(movement("handed_over"), lane_step, **unread) == []
    assert found(empty_truck("handed_over"), lane_step, **unread) == ["seal_missing"]


def test_an_unread_seal_is_forgiven_again_only_after_somebody_has_checked_it():
    def is_forgiven(*earlier, poor=SEAL_UNREAD):
        return not found(movement("started", poor_readings=(poor,), readings=earlier), seals=[])

    unread = reading(by=SCALE, statement=STATEMENT)
    checked = reading(seals=((SEAL, "intact"),))
    assert is_forgiven(unread, checked)
    assert not is_forgiven(checked, unread)
    assert not is_forgiven(unread, reading())
    assert not is_forgiven(unread, checked._replace(by=YARD))
    assert is_forgiven(unread, poor=SEAL_UNREAD._replace(forgiven=0))
    assert is_forgiven(unread, poor=SEAL_UNREAD._replace(expected="OTHER"))


@pytest.mark.parametrize(
    ("side", "read", "closes"),
    [
        (HOME, {}, True),
        (ABROAD, {}, False),
        (HOME, {"age_s": 60}, False),
        (HOME, {"seals": [{"id": SEAL, "state": "broken"}]}, False),
    ],
)
def test_a_later_reading_of_the_intact_seal_closes_its_own_sides_finding(side, read, closes):
    missing = unanswered("seal_missing", subject=SEAL, expected=None, seen=None, authority=side)
    record = with_findings("started", missing, poor_readings=(SEAL_UNREAD._replace(forgiven=0),))
    assert ("seal_missing" not in found(record, **read)) is closes


def test_one_exact_identifier_supports_a_poor_plate_only_with_a_weighing():
    def is_forgiven(record, lane_step, **read):
        draft = lane_reading(record, lane_step, vehicle=NEAR_PLATE, **read)
        readings.compare(draft)
        return "vehicle" not in open_kinds(draft)

    record = with_findings(
        "started", finding("mass", "misread"), readings=(reading(mass_g=35 * T, goods_g=20 * T, statement=STATEMENT),)
    )
    assert is_forgiven(record, "offer", mass_g=45 * T)
    assert is_forgiven(record, "offer", mass_g=35 * T)
    assert not is_forgiven(record, "offer", mass_g=40 * T)
    assert is_forgiven(movement("started"), "weigh_in", tare_g=15 * T)
    assert not is_forgiven(movement("started"), "weigh_in")
    assert not is_forgiven(movement("started"), "offer", tare_g=15 * T)
