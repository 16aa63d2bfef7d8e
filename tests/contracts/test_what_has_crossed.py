"""Mass accounting: no more exits than was declared, despite late weighings, undos and missing goods."""

from typing import Any

import pytest

from comity._contracts.declaration.views import declaration_pending
from tests.contracts import border as b
from tests.contracts.border import BECAUSE, CN, FAR_GATE, GATE, KZ, NO_SEALS, PHOTO, PLAIN, TRUCK
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts import today
from tests.support.contracts.today import T

SECOND, THIRD = c.make_mrn(2), c.make_mrn(3)
NOT_WEIGHED = b.BROKEN_SCALE
UNSEALED = {"unsealed": "coal under tarpaulin"}
AS_DECLARED = {"as_declared": True}
FULL = {"mass_g": 33 * T}


def bulk(**content: Any) -> today.Today:
    return today.to("recognise", containers=[], **content)


def cross(ledger: c.MemoryLedger, mrn: str, to: str, mass: dict[str, Any] = FULL, **plan: Any) -> None:
    """Coal in no container, taken along the way until it is in a state."""
    lines = (
        ("plan", KZ, b.plan(containers=[], **plan), "planned"),
        ("load", GATE, {"containers": [], **mass}, "loaded"),
        ("seal", GATE, {**UNSEALED, **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**NO_SEALS, **PHOTO, **mass}, "offered"),
        ("accept", FAR_GATE, {**NO_SEALS, **mass}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
    )
    last = max(number for number, line in enumerate(lines) if line[3] == to)
    b.play(ledger, lines[: last + 1], mrn)


def undo(ledger: c.MemoryLedger, mrn: str = c.MRN) -> dict[str, Any]:
    return {"statement": b.last(ledger, mrn), **BECAUSE}


def test_a_turned_back_truck_cannot_resume_with_goods_that_another_has_taken() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "at_border")
    b.play(ledger, (("turn_back", KZ, BECAUSE, "returned"),))
    back = undo(ledger)
    cross(ledger, SECOND, "started")
    b.play(ledger, (("undo", KZ, back, "declared_mass_exceeded"),))
    ledger.must("escort.incident", KZ, SECOND, {"code": "customs_hold"})
    ledger.must("escort.abort", KZ, SECOND, BECAUSE)
    b.play(ledger, (("undo", KZ, back, "at_border"),))
    assert b.goods(ledger) == (1, 0, 33 * T)


@pytest.mark.parametrize("mass", [FULL, NOT_WEIGHED], ids=["weighed", "not weighed"])
def test_no_more_leaves_than_the_partner_recognised_until_it_has_decided_on_a_correction(mass: dict[str, Any]) -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "at_border", mass)
    more = {"mass_g": 66 * T}
    corrected = c.content(containers=[], gross_mass_g=67 * T)
    ledger.takes(KZ, "correct", {"content": corrected, **BECAUSE})
    ledger.takes(KZ, "correct", {"content": corrected, "reason": "once more"})
    load, offer = {"containers": [], "mass_reason": "more came", **more}, {**NO_SEALS, **PHOTO, **more}
    told = "mass_unexplained" if mass is FULL else "declared_mass_exceeded"
    b.play(ledger, (("load", GATE, load, "declared_mass_exceeded"), ("offer", GATE, offer, told)))
    ledger.takes(CN, "recognise", c.decision(3, number=c.make_cn_number(1)))
    b.play(ledger, (("load", GATE, load, "at_border"), ("offer", GATE, offer, "offered")))


def test_an_unweighed_load_is_rejected_when_no_declared_mass_remains() -> None:
    ledger = bulk()
    for mrn in (SECOND, THIRD):
        cross(ledger, mrn, "sealed", NOT_WEIGHED)
    cross(ledger, c.MRN, "arrived", NOT_WEIGHED)
    assert b.goods(ledger) == (1, 0, 33_500_000)
    b.play(ledger, (("start", KZ, PLAIN, "declared_mass_exceeded"),), SECOND)
    b.play(ledger, (("load", GATE, {"containers": [], **NOT_WEIGHED}, "declared_mass_exceeded"),), SECOND)


def test_a_small_unweighed_remainder_crosses_with_an_estimate() -> None:
    """Of 300 t, 1.2 t are left: less than weighings may be off, so an unweighed truck may as well bring other goods."""
    ledger = bulk(gross_mass_g=300 * T)
    cross(ledger, SECOND, "arrived", {"mass_g": 298_800_000})
    load = {"containers": [], **NOT_WEIGHED}
    lines = (
        ("plan", KZ, b.plan(containers=[]), "planned"),
        ("load", GATE, load, "declared_mass_exceeded"),
        ("load", GATE, {**load, "estimate_g": 3 * T}, "declared_mass_exceeded"),
        ("load", GATE, {**load, "estimate_g": 1_200_000}, "loaded"),
    )
    b.play(ledger, lines, THIRD)
    other = ledger.copy()
    b.play(ledger, (("seal", GATE, {**UNSEALED, **PHOTO}, "sealed"), ("start", KZ, PLAIN, "started")), THIRD)
    assert b.goods(ledger) == (2, 0, 300 * T)
    # The first weighing shows what it was: at the border at the latest.
    lines = (
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**NO_SEALS, **PHOTO, **FULL}, "declared_mass_exceeded"),
        ("offer", GATE, {**NO_SEALS, **PHOTO, "mass_g": 1_150_000}, "offered"),
        ("accept", FAR_GATE, {**NO_SEALS, "mass_g": 1_150_000}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, AS_DECLARED, "discharged"),
    )
    b.play(ledger, lines, THIRD)
    b.play(ledger, (("unload", CN, AS_DECLARED, "discharged"),), SECOND)
    assert ledger.takes(KZ, "clear").status == "cleared"
    # Another truck, weighed, has taken the rest in the meantime.
    cross(other, c.MRN, "started", {"mass_g": 1_200_000})
    b.play(
        other, (("seal", GATE, {**UNSEALED, **PHOTO}, "sealed"), ("start", KZ, PLAIN, "declared_mass_exceeded")), THIRD
    )


def test_an_estimate_within_the_tolerance_is_rejected_when_no_mass_remains() -> None:
    """Weighings may differ, so a weighed rest passes; of what nobody weighed, nobody knows that it is so little."""
    ledger = bulk(gross_mass_g=300 * T)
    cross(ledger, SECOND, "started", {"mass_g": 300 * T})
    load = {"containers": [], **NOT_WEIGHED, "estimate_g": T}
    lines = (("plan", KZ, b.plan(containers=[]), "planned"), ("load", GATE, load, "declared_mass_exceeded"))
    b.play(ledger, (*lines, ("load", GATE, {"containers": [], "mass_g": T}, "loaded")), THIRD)


def test_a_mistyped_tare_does_not_make_a_full_truck_count_as_empty() -> None:
    ledger = bulk()
    both = {"containers": [], "mass_g": 45 * T}
    lines = (
        ("plan", KZ, b.plan(containers=[]), "planned"),
        ("load", GATE, {**both, "tare_g": 45 * T}, "tare_exceeds_mass"),
        ("load", GATE, {**both, "tare_g": 15_000 * T}, "payload_field_out_of_limits"),
        ("load", GATE, {**both, "tare_g": 15 * T}, "loaded"),
        ("load", GATE, {"containers": [], "mass_g": 14 * T}, "tare_exceeds_mass"),
        ("seal", GATE, {**UNSEALED, **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("incident", KZ, {"code": "customs_hold"}, "held"),
        ("resume", KZ, {"mass_g": 14 * T}, "tare_exceeds_mass"),
        ("resume", KZ, {"mass_g": 44 * T}, "started"),
    )
    b.play(ledger, lines)
    assert b.goods(ledger) == (1, 0, 29 * T)


def test_a_first_weighing_below_the_tare_does_not_count_as_empty() -> None:
    """Nobody could weigh at the loading, and the own mass that was typed there is more than the full truck has."""
    ledger = bulk()
    cross(ledger, c.MRN, "at_border", {**NOT_WEIGHED, "tare_g": 50 * T})
    mass = {**NO_SEALS, "mass_g": 33 * T}
    b.play(ledger, (("offer", GATE, {**mass, **PHOTO, "mass_g": 45 * T}, "declared_mass_exceeded"),))
    b.play(ledger, (("offer", GATE, {**mass, **PHOTO}, "offered"), ("accept", FAR_GATE, mass, "handed_over")))
    assert b.goods(ledger) == (1, 0, 33 * T)


def test_an_empty_truck_cannot_load_estimated_goods() -> None:
    load = {"containers": [], **NOT_WEIGHED, "estimate_g": 20 * T}
    b.play(b.at("-"), (("plan", KZ, b.EMPTY, "planned"), ("load", GATE, load, "declared_mass_exceeded")))


def test_the_first_weighing_counts_though_it_is_the_unloading() -> None:
    ledger = bulk(gross_mass_g=300 * T)
    cross(ledger, c.MRN, "arrived", NOT_WEIGHED)
    assert b.goods(ledger) == (1, 0, 300 * T)
    over = {**AS_DECLARED, "mass_g": 310 * T}
    b.play(
        ledger, (("unload", CN, over, "declared_mass_exceeded"), ("unload", CN, {**AS_DECLARED, **FULL}, "discharged"))
    )
    assert b.goods(ledger) == (0, 1, 33 * T)
    cross(ledger, SECOND, "started")


def test_an_exit_that_is_undone_and_repeated_keeps_its_mass() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "at_border")
    changed = {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}
    b.play(ledger, (("incident", TRUCK, changed, "held"), ("resume", KZ, UNSEALED, "at_border")))
    read = {**NO_SEALS, **NOT_WEIGHED}
    b.play(ledger, (("offer", GATE, {**read, **PHOTO}, "offered"), ("accept", FAR_GATE, read, "handed_over")))
    b.play(ledger, (("arrive", FAR_GATE, PLAIN, "arrived"), ("unload", CN, AS_DECLARED, "discharged")))
    assert b.goods(ledger) == (0, 1, 33 * T)
    b.play(ledger, (("undo", CN, undo(ledger), "arrived"),))
    assert b.goods(ledger) == (1, 0, 33 * T)
    b.play(ledger, (("unload", CN, AS_DECLARED, "discharged"),))
    assert b.goods(ledger) == (0, 1, 33 * T)


def test_an_unweighed_truck_from_before_the_upgrade_counts_with_the_whole_declared_mass() -> None:
    ledger = b.at("at_border", 2).under("escort", 3).under("declaration", 2)
    load = {"containers": [c.BOX], "mass_reason": "the figure was of another truck", **NOT_WEIGHED}
    b.play(ledger, (("load", KZ, load, "at_border"), ("turn_back", KZ, BECAUSE, "returned")))
    b.play(ledger, (("undo", KZ, undo(ledger), "at_border"),))
    assert b.goods(ledger) == (1, 0, 33_500_000)


def test_goods_wrongly_reported_missing_count_as_exited_after_the_undo() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "arrived")
    missing = {"findings": ["nothing there"], "by_declaration": [{"ucr": c.UCR, "missing": True}]}
    b.play(ledger, (("unload", CN, {"as_declared": False}, "unloaded"), ("discrepancy", CN, missing, "discrepancy")))
    assert b.goods(ledger) == (0, 0, 0)
    back = undo(ledger)
    other = ledger.copy()
    b.play(ledger, (("undo", CN, back, "unloaded"),))
    assert b.goods(ledger) == (0, 1, 33 * T)
    # Customs of departure may have taken the release back, or they may have left with another truck since.
    reopened = other.copy()
    assert reopened.takes(KZ, "reopen", BECAUSE).status == "accepted"
    b.play(reopened, (("undo", CN, back, "declaration_not_released"),))
    cross(other, SECOND, "started")
    b.play(other, (("undo", CN, back, "declared_mass_exceeded"),))


def test_fuel_used_on_a_round_trip_is_no_exit_so_the_declaration_can_be_invalidated() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "arrived")
    lighter = {**NO_SEALS, "mass_g": 33 * T - 300_000}
    lines = (("send_back", CN, BECAUSE, "sent_back"), ("take_back", GATE, lighter, "returned"))
    assert b.play(ledger, lines).findings == ("mass differs by -300000 g",)
    assert b.goods(ledger) == (0, 0, 0)
    ledger.takes(today.DECLARANT, "request_invalidation", BECAUSE)
    assert ledger.takes(KZ, "invalidate", BECAUSE).status == "invalidated"


def test_mass_missing_on_return_counts_as_exited_and_differences_are_findings() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "arrived")
    some = {**NO_SEALS, "mass_g": 3 * T}
    movement = b.play(ledger, (("send_back", CN, BECAUSE, "sent_back"), ("take_back", GATE, some, "returned")))
    assert movement.findings == ("mass differs by -30000000 g",)
    assert movement.extension.taken_back is not None
    assert movement.extension.taken_back.fields()[:3] == ((), 3 * T, GATE)
    assert b.goods(ledger) == (0, 1, 30 * T)
    b.play(ledger, (("discharge", KZ, BECAUSE, "discharged"),))
    assert b.goods(ledger) == (0, 1, 30 * T)
    cross(ledger, SECOND, "planned")
    b.play(ledger, (("load", GATE, {"containers": [], **FULL}, "declared_mass_exceeded"),), SECOND)


def test_a_seal_that_is_broken_when_goods_come_back_is_a_finding() -> None:
    ledger = b.at("handed_over")
    read = {"seals": [{"id": c.SEAL, "state": "broken"}, *c.readings(c.ESEAL_ID)], "mass_g": c.MASS}
    movement = b.play(ledger, (("send_back", CN, BECAUSE, "sent_back"), ("take_back", KZ, read, "returned")))
    assert movement.findings == (f"seal {c.SEAL} broken",)
    assert [seal.state for seal in movement.seals] == ["broken", "intact"]
    assert b.goods(ledger) == (0, 0, 0)


def test_a_declaration_that_was_cleared_waits_for_goods_that_are_home_again() -> None:
    ledger = bulk()
    cross(ledger, c.MRN, "arrived")
    b.play(ledger, (("unload", CN, {"as_declared": False}, "unloaded"),))
    assert ledger.takes(KZ, "clear", {"rest": "swept up"}).status == "cleared"
    b.play(ledger, (("send_back", CN, BECAUSE, "sent_back"), ("take_back", KZ, NO_SEALS, "returned")))
    declaration = ledger.declaration(c.UCR)
    assert (declaration.status, declaration.exits, declaration.by) == ("released", 0, KZ)
    assert [each["by"] for each in declaration_pending(declaration)] == ["kz-kgd"]
    cross(ledger, SECOND, "started")


def test_an_empty_truck_with_a_known_tare_cannot_carry_goods() -> None:
    lines = (
        ("plan", KZ, b.EMPTY, "planned"),
        ("load", GATE, {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T}, "declared_mass_exceeded"),
        ("load", GATE, {"containers": [], "mass_g": 15 * T, "tare_g": 15 * T}, "loaded"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**NO_SEALS, **PHOTO, "mass_g": 45 * T}, "mass_unexplained"),
    )
    b.play(b.at("-"), lines)


def test_the_tare_is_kept_until_a_statement_changes_it() -> None:
    load = {"containers": [c.BOX], "mass_g": 48_400_000}
    lines = (
        ("load", GATE, {**load, "tare_g": 15 * T}, "loaded"),
        ("load", GATE, load, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
    )
    ledger = b.at("planned")
    assert b.play(ledger, lines).extension.tare_g == 15 * T
    assert b.goods(ledger) == (1, 0, c.MASS)


# --- two declarations on one truck ---


def groupage() -> today.Today:
    """Both have arrived, on another vehicle than planned: 33.5 t of the first and 26.5 t of the second."""
    ledger = today.another(today.to("recognise"), "recognise")
    mass = {"mass_g": 60 * T}
    changed = {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}
    lines = (
        ("plan", KZ, b.plan(declarations=[c.UCR, today.OTHER]), "planned"),
        ("load", GATE, {"containers": [c.BOX], **mass}, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**b.READ, **PHOTO, **mass}, "offered"),
        ("accept", FAR_GATE, {**b.READ, **mass}, "handed_over"),
        ("incident", TRUCK, changed, "held"),
        ("resume", CN, mass, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
    )
    b.play(ledger, lines)
    return ledger


FIRST_STOP = {"declarations": [c.UCR], "new_seals": [s.NEW_SEAL]}


def test_the_remaining_load_is_compared_with_the_remaining_mass() -> None:
    ledger = groupage()
    lines = (
        ("unload", CN, {**AS_DECLARED, **b.READ, **FIRST_STOP}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {**AS_DECLARED, "seals": c.readings(s.NEW_SEAL["id"]), "mass_g": 26_500_000}, "discharged"),
    )
    b.play(ledger, lines)
    assert [b.goods(ledger, ucr) for ucr in (c.UCR, today.OTHER)] == [(0, 1, 33_500_000), (0, 1, 26_500_000)]


def test_a_declaration_that_was_unloaded_first_can_still_be_found_missing() -> None:
    ledger = groupage()
    missing = {"findings": ["nothing there"], "by_declaration": [{"ucr": c.UCR, "missing": True}]}
    lines = (
        ("unload", CN, {"as_declared": False, **b.READ, **FIRST_STOP}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {"as_declared": False, "seals": c.readings(s.NEW_SEAL["id"])}, "unloaded"),
        ("discrepancy", CN, missing, "discrepancy"),
    )
    b.play(ledger, lines)
    assert [b.goods(ledger, ucr) for ucr in (c.UCR, today.OTHER)] == [(0, 0, 0), (0, 1, 26_500_000)]
    b.play(ledger, (("undo", CN, undo(ledger), "unloaded"),))
    assert [b.goods(ledger, ucr) for ucr in (c.UCR, today.OTHER)] == [(0, 1, 33_500_000), (0, 1, 26_500_000)]


def test_a_mass_mistyped_for_a_truck_with_two_declarations_keeps_nothing_of_the_second() -> None:
    ledger = today.another(bulk(), "recognise")
    cross(ledger, c.MRN, "started", {"mass_g": 66 * T}, declarations=[c.UCR, today.OTHER])
    right = {"containers": [], "mass_g": 30 * T, "mass_reason": "the figure was of another truck"}
    b.play(ledger, (("load", GATE, right, "started"),))
    assert (b.goods(ledger), b.goods(ledger, today.OTHER)) == ((1, 0, 30 * T), (1, 0, 0))
    cross(ledger, SECOND, "started", declarations=[today.OTHER])


def test_of_two_declarations_only_what_is_missing_has_left_when_the_goods_come_back() -> None:
    ledger = today.another(bulk(), "recognise")
    cross(ledger, c.MRN, "arrived", {"mass_g": 66 * T}, declarations=[c.UCR, today.OTHER])
    some = {**NO_SEALS, "mass_g": 60 * T}
    b.play(ledger, (("send_back", CN, BECAUSE, "sent_back"), ("take_back", GATE, some, "returned")))
    assert (b.goods(ledger), b.goods(ledger, today.OTHER)) == ((0, 0, 0), (0, 1, 6 * T))
    b.play(ledger, (("discharge", KZ, BECAUSE, "discharged"),))
    assert (b.goods(ledger), b.goods(ledger, today.OTHER)) == ((0, 0, 0), (0, 1, 6 * T))
    cross(ledger, SECOND, "started")


def test_goods_taken_off_before_the_border_do_not_count_as_exited() -> None:
    ledger = today.another(today.to("recognise"), "recognise")
    lines = (
        ("plan", KZ, b.plan(declarations=[c.UCR, today.OTHER]), "planned"),
        ("load", GATE, {"containers": [c.BOX], "mass_g": 60 * T}, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("incident", KZ, {"code": "customs_hold"}, "held"),
        ("resume", KZ, {"taken_off": [today.OTHER]}, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        # It was weighed with both: the weighing here is the first of what is left.
        ("offer", GATE, {**b.READ, **PHOTO, **FULL}, "offered"),
        ("accept", FAR_GATE, {**b.READ, **FULL}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {"as_declared": False, **b.READ}, "unloaded"),
        ("discrepancy", CN, {"findings": ["wet"]}, "discrepancy"),
    )
    b.play(ledger, lines)
    assert [b.goods(ledger, ucr) for ucr in (c.UCR, today.OTHER)] == [(0, 1, 33 * T), (0, 0, 0)]
