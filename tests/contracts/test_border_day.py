"""Everyday border scenarios under version 3 of `escort`, statement by statement."""

from typing import Any

import pytest

from comity._contracts.kernel.outcome import Outcome
from tests.contracts import border as b
from tests.contracts.border import BECAUSE, CN, FAR_GATE, GATE, KZ, NO_SEALS, PHOTO, PLAIN, READ, TRUCK, WEIGHED
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

NEW_SEAL = {"seals": [s.NEW_SEAL]}

# --- empty vehicles ---

SEEN_EMPTY = {"not_weighed": "doors open, nothing inside"}
OWN_MASS_G = 15_000_000
DRIVES_HOME = (
    ("plan", KZ, b.EMPTY, "planned"),
    ("start", KZ, PLAIN, "started"),
    ("position", TRUCK, {"fix": c.FIX}, "started"),
    ("reach_border", TRUCK, PLAIN, "started"),
    ("reach_border", GATE, PLAIN, "at_border"),
    ("offer", GATE, {**NO_SEALS, **PHOTO, **SEEN_EMPTY}, "offered"),
)


def test_an_empty_truck_drives_home_without_declaration_load_and_seal() -> None:
    ledger = b.at("-")
    over = b.play(ledger, (*DRIVES_HOME, ("accept", FAR_GATE, {**NO_SEALS, **SEEN_EMPTY}, "discharged")))
    assert [each.authority for each in over.custody_passages()] == ["kz-kgd", "cn-gacc"]
    assert [each.liable for each in over.custody_passages()] == ["kz/carrier/steppe"] * 2
    assert b.holds(ledger) == []


def test_an_empty_truck_with_a_second_leg_is_followed_until_it_arrives() -> None:
    ledger = b.at("-")
    home = {**b.EMPTY, "limit_to_destination_s": 3600, "containers": [c.make_container(9)]}
    lines = (("plan", KZ, home, "planned"), *DRIVES_HOME[1:])
    taken_over = ("accept", FAR_GATE, {**NO_SEALS, **SEEN_EMPTY}, "handed_over")
    b.play(ledger, (*lines, taken_over, ("arrive", FAR_GATE, PLAIN, "discharged")))
    assert b.holds(ledger) == []


def test_an_empty_truck_that_is_not_empty_is_a_dispute() -> None:
    found = {**NO_SEALS, "found": ["two pallets behind the bulkhead"]}
    movement = b.play(b.at("-"), (*DRIVES_HOME, ("accept_with_differences", FAR_GATE, found, "disputed")))
    assert movement.differences == ("two pallets behind the bulkhead",)


def weighed(mass_g: int) -> dict[str, Any]:
    return {**NO_SEALS, "mass_g": mass_g}


def test_an_unweighed_empty_truck_crosses_only_with_a_reason() -> None:
    """Else goods on it would cross unnoticed: no declaration, no seal and no mass would be missing."""
    lines = (
        *DRIVES_HOME[:-1],
        ("offer", GATE, {**NO_SEALS, **PHOTO}, "weighing_missing"),
        DRIVES_HOME[-1],
        ("accept", FAR_GATE, NO_SEALS, "weighing_missing"),
        ("accept", FAR_GATE, {**NO_SEALS, **SEEN_EMPTY}, "discharged"),
    )
    assert b.play(b.at("-"), lines).extension.not_weighed == 2


def test_weighing_an_empty_truck_requires_its_tare() -> None:
    full = weighed(45_000_000)
    lines = (
        *DRIVES_HOME[:1],
        ("load", GATE, {"containers": [], "mass_g": 45_000_000}, "tare_missing"),
        *DRIVES_HOME[1:-1],
        ("offer", GATE, {**full, **PHOTO}, "tare_missing"),
        DRIVES_HOME[-1],
        ("accept", FAR_GATE, full, "tare_missing"),
        ("accept_with_differences", FAR_GATE, full, "disputed"),
    )
    assert b.play(b.at("-"), lines).differences == ("own mass of the empty vehicle is not known",)


def test_an_empty_truck_is_compared_with_the_tare_in_the_plan() -> None:
    planned = ("plan", KZ, {**b.EMPTY, "tare_g": OWN_MASS_G}, "planned")
    lines = (
        planned,
        *DRIVES_HOME[1:-1],
        ("offer", GATE, {**weighed(45_000_000), **PHOTO}, "declared_mass_exceeded"),
        ("offer", GATE, {**weighed(OWN_MASS_G + 40_000), **PHOTO}, "offered"),
        ("accept", FAR_GATE, weighed(45_000_000), "mass_out_of_tolerance"),
        ("accept", FAR_GATE, weighed(OWN_MASS_G), "discharged"),
    )
    assert b.play(b.at("-"), lines).extension.tare_g == OWN_MASS_G


def test_customs_can_give_the_tare_of_an_empty_truck_at_the_border() -> None:
    told = {"containers": [], "mass_g": OWN_MASS_G, "tare_g": OWN_MASS_G, "mass_reason": "from its papers"}
    lines = (
        *DRIVES_HOME[:-1],
        ("load", GATE, told, "at_border"),
        ("offer", GATE, {**weighed(OWN_MASS_G), **PHOTO}, "offered"),
        ("accept", FAR_GATE, weighed(OWN_MASS_G), "discharged"),
    )
    b.play(b.at("-"), lines)


def test_a_replacement_empty_truck_needs_its_own_tare() -> None:
    changed = {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}
    lines = (
        ("plan", KZ, {**b.EMPTY, "tare_g": OWN_MASS_G}, "planned"),
        *DRIVES_HOME[1:-1],
        ("incident", TRUCK, changed, "held"),
        ("resume", KZ, {"mass_g": OWN_MASS_G}, "tare_missing"),
        ("resume", KZ, PLAIN, "at_border"),
        ("offer", GATE, {**weighed(OWN_MASS_G), **PHOTO}, "tare_missing"),
        ("incident", TRUCK, changed, "held"),
        ("resume", KZ, {"mass_g": 9_000_000, "tare_g": 9_000_000}, "at_border"),
        ("offer", GATE, {**weighed(9_000_000), **PHOTO}, "offered"),
    )
    assert b.play(b.at("-"), lines).extension.tare_g == 9_000_000


@pytest.mark.parametrize(
    ("changes", "fact"),
    [
        ({"empty": None, "partner": None}, "goods_or_empty"),
        ({"empty": None, "partner": None, "declarations": [c.UCR], "tare_g": OWN_MASS_G}, "goods_or_empty"),
        ({"partner": None}, "goods_or_empty"),
        ({"declarations": [c.UCR]}, "goods_or_empty"),
        ({"partner": "kz-kgd"}, "partner_unknown"),
        ({"partner": "ru-fts"}, "partner_unknown"),
        ({"truck": None}, "truck_unknown"),
        ({"exit_post": "KZ/DOSTYK@45250000,82480000"}, "post_not_allowed"),
    ],
)
def test_a_plan_says_what_it_carries_or_that_it_is_empty(changes: dict[str, object], fact: str) -> None:
    planned = {name: value for name, value in {**b.EMPTY, **changes}.items() if value is not None}
    b.play_refused(b.at("-"), "plan", KZ, planned, fact)


# --- loads that nobody can seal, or weigh ---


def test_coal_under_a_tarpaulin_crosses_without_a_seal_and_says_why() -> None:
    movement = b.play(
        b.at("loaded"),
        (
            ("seal", GATE, {**PHOTO}, "payload_field_missing"),
            ("seal", GATE, {"unsealed": "bulk under tarpaulin", **PHOTO}, "sealed"),
            ("start", KZ, PLAIN, "started"),
            ("reach_border", TRUCK, PLAIN, "started"),
            ("reach_border", GATE, PLAIN, "at_border"),
            ("offer", GATE, {**NO_SEALS, **WEIGHED, **PHOTO}, "offered"),
            ("accept", FAR_GATE, {**NO_SEALS, **WEIGHED}, "handed_over"),
            ("arrive", FAR_GATE, PLAIN, "arrived"),
            ("unload", CN, {"as_declared": True, **WEIGHED}, "discharged"),
        ),
    )
    assert movement.extension.unsealed == "bulk under tarpaulin"


def test_a_broken_weighbridge_blocks_no_lane_and_records_no_mass() -> None:
    ledger = b.at("planned")
    movement = b.play(
        ledger,
        (
            ("load", GATE, {"containers": [c.BOX]}, "weighing_missing"),
            ("load", GATE, {"containers": [c.BOX], **WEIGHED, **b.BROKEN_SCALE}, "weighing_missing"),
            ("load", GATE, {"containers": [c.BOX], **b.BROKEN_SCALE}, "loaded"),
            ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
            ("start", KZ, PLAIN, "started"),
            ("reach_border", TRUCK, PLAIN, "started"),
            ("reach_border", GATE, PLAIN, "at_border"),
            ("offer", GATE, {**READ, **PHOTO, **b.BROKEN_SCALE}, "offered"),
            ("accept", FAR_GATE, {**READ, **b.BROKEN_SCALE}, "handed_over"),
        ),
    )
    assert movement.loaded_mass_g is None
    assert [each.mass_g for each in (movement.offer, movement.acceptance) if each is not None] == [None, None]
    assert movement.extension.not_weighed == 3
    # Nobody knows how much is on it, so all that was declared counts as taken: no second truck goes on the same goods.
    assert b.goods(ledger) == (1, 0, 33_500_000)


def test_the_first_weighing_of_a_load_is_compared_with_its_declaration() -> None:
    ledger = b.at("planned")
    b.play(
        ledger,
        (
            ("load", GATE, {"containers": [c.BOX], **b.BROKEN_SCALE, "estimate_g": 30_000_000}, "loaded"),
            ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
            ("start", KZ, PLAIN, "started"),
            ("reach_border", TRUCK, PLAIN, "started"),
            ("reach_border", GATE, PLAIN, "at_border"),
            ("offer", GATE, {**READ, **PHOTO, "mass_g": 60_000_000}, "declared_mass_exceeded"),
        ),
    )
    assert b.goods(ledger) == (1, 0, 30_000_000)
    b.play(ledger, (("offer", GATE, {**READ, **PHOTO, **WEIGHED}, "offered"),))
    assert b.goods(ledger) == (1, 0, c.MASS)


def test_more_than_was_declared_is_not_loaded() -> None:
    box = {"containers": [c.BOX]}
    movement = b.play(
        b.at("planned"),
        (
            ("load", GATE, {**box, "mass_g": 60_000_000}, "declared_mass_exceeded"),
            ("load", GATE, {**box, "mass_g": 48_400_000, "tare_g": 15_000_000}, "loaded"),
        ),
    )
    assert movement.extension.tare_g == 15_000_000


@pytest.mark.parametrize(
    ("told", "most_g"),
    [
        ({}, 4_200_000),  # as the heaviest of the usual dry ones
        ({"container_types": ["22G1"]}, 2_400_000),
        ({"container_types": ["45G1"]}, 4_200_000),
        ({"container_types": ["45R1"]}, 5_000_000),
        ({"container_types": ["L5G1"]}, 5_000_000),
        ({"container_types": ["22T1"]}, 4_200_000),
    ],
)
def test_container_tare_follows_from_the_container_type(told: dict[str, Any], most_g: int) -> None:
    declared_g, tolerance_g = 33_500_000, 33_500_000 * 5 // 1000
    load = {"containers": [c.BOX], **told}
    fits = declared_g + tolerance_g + most_g
    movement = b.play(
        b.at("planned"),
        (
            ("load", GATE, {**load, "mass_g": fits + 1}, "declared_mass_exceeded"),
            ("load", GATE, {**load, "container_types": ["45R1"] * 2, "mass_g": fits}, "containers_differ_from_plan"),
            ("load", GATE, {**load, "mass_g": fits}, "loaded"),
        ),
    )
    # What was loaded counts as far as the declaration has it: the rest is the box.
    assert movement.extension.shares == ((c.UCR, declared_g + tolerance_g),)


def test_a_version_2_gross_weighing_is_reported_again_before_the_start() -> None:
    ledger = b.at("planned", 2)
    load = {"containers": [c.BOX], "mass_g": 48_400_000}
    b.play(ledger, (("load", GATE, load, "loaded"), ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed")))
    ledger.under("escort", 3)
    lines = (
        ("start", KZ, PLAIN, "declared_mass_exceeded"),
        ("load", GATE, {**load, "tare_g": 15_000_000}, "sealed"),
        ("start", KZ, PLAIN, "started"),
    )
    b.play(ledger, lines)


def test_rain_on_coal_is_explained_at_the_border_and_both_scales_there_agree() -> None:
    wet = {"mass_g": c.MASS + 800_000}
    offer = {**READ, **PHOTO, **wet}
    movement = b.play(
        b.at("at_border"),
        (
            ("offer", GATE, offer, "mass_unexplained"),
            ("offer", GATE, {**offer, "mass_g": 2 * c.MASS, "mass_reason": "rain"}, "mass_out_of_tolerance"),
            ("offer", GATE, {**offer, "mass_reason": "rain"}, "offered"),
            ("accept", FAR_GATE, {**READ, **WEIGHED}, "mass_out_of_tolerance"),
            ("accept", FAR_GATE, {**READ, **wet}, "handed_over"),
        ),
    )
    assert movement.extension.mass_reason == "rain"


# --- seals that customs opens, tractors that are exchanged ---


@pytest.mark.parametrize(("where", "officer"), [("started", KZ), ("at_border", CN), ("offered", CN), ("arrived", CN)])
def test_the_side_that_opened_a_seal_for_a_control_reseals_and_resumes(where: str, officer: str) -> None:
    opened = {"code": "customs_opened", "seal": c.SEAL}
    movement = b.play(
        b.at(where),
        (
            ("incident", GATE if officer == KZ else FAR_GATE, opened, "incident_reporter_not_allowed"),
            ("incident", officer, {"code": "customs_opened"}, "incident_needs_seal"),
            ("incident", officer, opened, "held"),
            ("control", officer, {"control": "physical", "result": "satisfactory"}, "held"),
            ("resume", officer, PLAIN, "new_seals_required"),
            ("resume", officer, NEW_SEAL, where),
        ),
    )
    states = {seal.id: seal.state for seal in movement.seals}
    assert (states[c.SEAL], states[s.NEW_SEAL["id"]]) == ("replaced", "intact")


def test_a_tractor_change_leaves_the_container_sealed() -> None:
    changed = {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}
    movement = b.play(b.at("started"), (("incident", TRUCK, changed, "held"), ("resume", KZ, PLAIN, "started")))
    assert (movement.vehicle, movement.seals_in_force()) == ("fleet/BKT-0002", (c.SEAL, c.ESEAL_ID))


def test_goods_moved_to_another_vehicle_need_new_seals() -> None:
    moved = {"code": "goods_transferred", "vehicle": "fleet/BKT-0002"}
    movement = b.play(
        b.at("started"),
        (
            ("incident", TRUCK, moved, "held"),
            ("resume", KZ, PLAIN, "new_seals_required"),
            ("resume", KZ, NEW_SEAL, "started"),
        ),
    )
    assert movement.seals_in_force() == (s.NEW_SEAL["id"],)


def test_two_tonnes_seized_on_the_road_are_not_missed_at_the_border() -> None:
    ledger = b.at("started")
    lighter = {"mass_g": c.MASS - 2_000_000}
    b.play(
        ledger,
        (
            ("incident", KZ, {"code": "customs_opened", "seal": c.SEAL}, "held"),
            ("resume", KZ, {**NEW_SEAL, **lighter, "note": "2 t seized"}, "started"),
            ("reach_border", TRUCK, PLAIN, "started"),
            ("reach_border", GATE, PLAIN, "at_border"),
            ("offer", GATE, {"seals": c.readings(c.ESEAL_ID, s.NEW_SEAL["id"]), **PHOTO, **lighter}, "offered"),
        ),
    )
    assert b.goods(ledger) == (1, 0, c.MASS - 2_000_000)


# --- controls, late trucks, closed posts ---


@pytest.mark.parametrize("where", ["loaded", "started", "at_border", "offered", "disputed", "handed_over", "arrived"])
def test_a_control_is_recorded_without_changing_the_state(where: str) -> None:
    ledger = b.at(where)
    before = ledger.movement(c.MRN)
    officer = f"{before.custody.authority}/officer"
    scan = {"control": "scan", "result": "findings", "sha256": c.PHOTO, "note": "a dense area behind the axle"}
    not_done = {"control": "scan", "not_done": "scanner in repair"}
    told = b.play(ledger, (("control", officer, scan, where), ("control", officer, not_done, where)))
    assert [each[:3] for each in told.extension.controls] == [
        ("scan", "findings", officer),
        ("scan", "not done", officer),
    ]
    assert (told.since_ms, told.deadline_s) == (before.since_ms, before.deadline_s)


@pytest.mark.parametrize("where", ["at_border", "offered"])
def test_at_the_border_customs_of_both_sides_control(where: str) -> None:
    seen = {"control": "physical", "result": "satisfactory"}
    b.play(
        b.at(where), (("control", KZ, seen, where), ("control", CN, seen, where), ("control", FAR_GATE, seen, where))
    )


def test_a_truck_that_is_late_is_at_the_border_as_soon_as_truck_and_gate_say_so() -> None:
    ledger = b.at("started")
    ledger.pass_time(2 * b.DAY_S)
    movement = b.play(ledger, (("reach_border", TRUCK, PLAIN, "overdue"), ("reach_border", GATE, PLAIN, "at_border")))
    assert movement.extension.late_s > 0
    assert movement.came_from == ""


def test_a_truck_that_is_late_at_its_destination_has_arrived() -> None:
    ledger = b.at("handed_over")
    ledger.pass_time(5 * b.DAY_S)
    movement = b.play(
        ledger,
        (("reach_border", TRUCK, PLAIN, "movement_transition_not_allowed"), ("arrive", FAR_GATE, PLAIN, "arrived")),
    )
    assert movement.extension.late_s > 0


def test_an_overdue_truck_can_report_an_accident_and_is_overdue_again_after_resuming() -> None:
    ledger = b.at("started")
    ledger.pass_time(2 * b.DAY_S)
    b.play(ledger, (("incident", TRUCK, {"code": "accident"}, "held"), ("resume", KZ, PLAIN, "started")))
    ledger.pass_time(1)
    b.play(
        ledger,
        (
            ("incident", TRUCK, {"code": "05"}, "overdue"),
            ("resolve_overdue", KZ, {"decision": "continue", "limit_s": 3600, **BECAUSE}, "started"),
        ),
    )


def test_a_system_may_extend_overdue_movements_but_not_end_them() -> None:
    ledger = b.at("started")
    ledger.pass_time(2 * b.DAY_S)
    lines = (
        ("resolve_overdue", b.KZ_SYSTEM, {"decision": "abort", **BECAUSE}, "officer_needed"),
        ("resolve_overdue", b.KZ_SYSTEM, {"decision": "continue", "limit_s": 3600, "reason": "closed"}, "started"),
    )
    b.play(ledger, lines)


def test_a_truck_that_reports_the_border_while_held_resumes_at_the_border() -> None:
    lines = (
        ("incident", KZ, {"code": "customs_hold"}, "held"),
        ("reach_border", TRUCK, PLAIN, "held"),
        ("reach_border", GATE, PLAIN, "held"),
        ("resume", KZ, PLAIN, "at_border"),
    )
    assert b.play(b.at("started"), lines).deadline_s is None


def test_a_truck_is_rerouted_when_a_post_is_closed() -> None:
    posts = "CNBKT KZ/BAKHTY CNKHG KZ/DOSTYK"
    ledger = b.corridor_with(posts=posts)
    over = {"exit_post": "KZ/DOSTYK@45250000,82480000", "entry_post": "CNKHG", "reason": "Bakhty closed by snow"}
    movement = b.play(
        ledger,
        (
            ("reroute", KZ, over, "leg_limit_missing"),
            ("reroute", KZ, {**over, "limit_s": 7200}, "started"),
            ("reach_border", TRUCK, PLAIN, "started"),
            ("reach_border", GATE, PLAIN, "at_border"),
        ),
    )
    assert (movement.plan.exit_post, movement.plan.entry_post) == (over["exit_post"], "CNKHG")
    assert len(movement.extension.former_posts) == 1


# --- manned vehicles, and an officer in the place of a machine ---


def test_a_manned_truck_without_a_computer_is_at_the_border_when_the_gate_says_so() -> None:
    manned = b.plan(truck=None, manned=True, vehicle="KZ/123ABC02", priority="perishable")
    lines = (
        ("plan", KZ, manned, "planned"),
        ("load", GATE, {"containers": [c.BOX], **WEIGHED}, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
    )
    movement = b.play(b.at("-"), lines)
    assert (movement.extension.manned, movement.extension.priority, movement.truck) == (True, "perishable", "")


def test_an_officer_stands_in_for_a_truck_which_may_still_report_later() -> None:
    lines = (
        ("reach_border", GATE, PLAIN, "started"),
        ("reach_border", KZ, PLAIN, "reason_missing"),
        ("reach_border", KZ, {"in_place_of": "truck", "reason": "battery dead"}, "at_border"),
        ("reach_border", KZ, {"in_place_of": "truck", "reason": "again"}, "border_already_reported"),
        ("reach_border", TRUCK, PLAIN, "at_border"),
        ("reach_border", TRUCK, PLAIN, "border_already_reported"),
    )
    assert b.play(b.at("started"), lines).extension.stood_in == ()


def test_zero_and_distant_fixes_are_counted_and_change_nothing() -> None:
    atlantic = {"fix": {**c.FIX, "at_ms": c.OPEN_MS + 10**6, "latitude_udeg": 0, "longitude_udeg": 0}}
    almaty = {"fix": {**c.FIX, "latitude_udeg": 43_250_000, "longitude_udeg": 76_950_000}}
    lines = (("position", TRUCK, atlantic, "started"), ("reach_border", TRUCK, almaty, "started"))
    movement = b.play(b.at("started"), lines)
    assert movement.extension.odd_fixes == 2
    assert movement.position is not None
    assert movement.position[1] != 0


# --- the destination ---


def test_a_container_forwarded_to_a_third_country_keeps_its_seals() -> None:
    ledger = b.at("arrived")
    onward = {**READ, "onward": {"country": "UZ", "number": "26UZ0017"}}
    broken = {**onward, "seals": [{"id": c.SEAL, "state": "broken"}, *c.readings(c.ESEAL_ID)]}
    movement = b.play(ledger, (("forward", CN, broken, "seal_not_intact"), ("forward", CN, onward, "discharged")))
    assert {seal.state for seal in movement.seals} == {"intact"}
    assert movement.extension.onward == ("UZ", "26UZ0017")
    assert movement.onward_country() == "UZ"
    assert b.goods(ledger) == (0, 1, c.MASS)
    assert b.holds(ledger) == []


@pytest.mark.parametrize("where", ["handed_over", "arrived", "unloaded"])
def test_returned_goods_pass_back_on_receipt_and_do_not_count_as_an_exit(
    where: str,
) -> None:
    ledger = b.at(where)
    back = BECAUSE if where != "unloaded" else {**BECAUSE, "unsealed": "bulk"}
    sent = b.play(ledger, (("send_back", CN, back, "sent_back"),))
    assert sent.custody.authority == "cn-gacc"
    assert b.goods(ledger)[:2] == (1, 0)
    read = READ if where != "unloaded" else NO_SEALS
    returned = b.play(ledger, (("take_back", GATE, read, "returned"),))
    assert [each.authority for each in returned.custody_passages()] == ["kz-kgd", "cn-gacc", "kz-kgd"]
    assert returned.custody.liable == "kz/carrier/steppe"
    assert b.goods(ledger) == (0, 0, 0)
    b.play(ledger, (("discharge", KZ, BECAUSE, "discharged"),))
    assert (b.goods(ledger), b.holds(ledger)) == ((0, 0, 0), [])


def test_a_finding_names_its_declaration_and_missing_goods_are_no_exit() -> None:
    ledger = b.at("unloaded")
    assert b.goods(ledger)[:2] == (0, 1)
    missing = {"findings": ["not on the truck"], "by_declaration": [{"ucr": c.UCR, "missing": True}]}
    other = {"findings": ["x"], "by_declaration": [{"ucr": "KZ26-999999"}]}
    lines = (("discrepancy", CN, other, "declaration_not_on_movement"), ("discrepancy", CN, missing, "discrepancy"))
    b.play(ledger, lines)
    assert b.goods(ledger) == (0, 0, 0)


# --- disputes, guarantees ---


def test_a_dispute_on_which_the_sides_do_not_agree_leaves_the_goods_where_they_are() -> None:
    ledger = b.at("disputed")
    b.play(
        ledger,
        (
            ("resolve", KZ, {"decision": "handed_over", **BECAUSE}, "disputed"),
            ("resolve", CN, {"decision": "returned", **BECAUSE}, "disputed"),
        ),
    )
    ledger.pass_time(5 * b.DAY_S)
    movement = ledger.movement(c.MRN)
    assert (movement.state, movement.custody.authority, b.goods(ledger)) == ("returned", "kz-kgd", (0, 0, 0))
    b.play(ledger, (("discharge", KZ, BECAUSE, "discharged"),))


def test_two_officers_cannot_hand_over_unrecognised_goods() -> None:
    ledger = b.at("disputed")
    agreed = {"decision": "handed_over", **BECAUSE}
    b.play(ledger, (("resolve", KZ, agreed, "disputed"),))
    ledger.must("declaration.suspend_recognition", CN, c.UCR, c.decision())
    b.play(ledger, (("resolve", CN, agreed, "declaration_not_recognised"),))


def test_a_guarantee_is_recorded_and_released_when_the_plan_is_cancelled() -> None:
    bound = {"reference": "GRN-26-0815", "amount": 4_500_000, "currency": "KZT"}
    lines = (("plan", KZ, b.plan(guarantee=bound), "planned"), ("refuse_start", KZ, BECAUSE, "refused"))
    movement = b.play(b.at("-"), lines)
    assert movement.extension.guarantee == ("GRN-26-0815", 4_500_000, "KZT")
    assert movement.guarantee_free_ms == movement.since_ms


def test_a_carrier_of_the_other_side_takes_a_load_home() -> None:
    b.play(b.at("-"), (("plan", KZ, b.plan(carrier="cn/carrier/silk"), "planned"),))


def test_version_2_rejects_all_these_additions() -> None:
    ledger = b.at("-", version=2)
    assert ledger.send("escort.plan", KZ, c.MRN, b.EMPTY) is Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS
