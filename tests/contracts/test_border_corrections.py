"""Undoing mistakes, several declarations on a truck, several trucks on a declaration, and forgotten containers."""

from typing import Any

import pytest

from comity._contracts.kernel.machine import ABSENT
from comity._contracts.kernel.outcome import Outcome
from tests.contracts import border as b
from tests.contracts.border import BECAUSE, CN, FAR_GATE, GATE, KZ, NO_SEALS, PHOTO, PLAIN, READ, TRUCK, WEIGHED
from tests.contracts.border_corrections_support import BOXES, UCRS, groupage
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts import today

AS_DECLARED = {"as_declared": True, **READ}

# --- wrong clicks ---

# Where it stood | the click, on the wrong line of a list | who takes it back
CLICKS: tuple[tuple[str, str, str, dict[str, Any], str], ...] = (
    ("planned", "refuse_start", KZ, BECAUSE, KZ),
    ("sealed", "start", b.KZ_SYSTEM, {}, KZ),
    ("at_border", "turn_back", KZ, BECAUSE, KZ),
    ("at_border", "offer", GATE, {**READ, **WEIGHED, **PHOTO}, KZ),
    ("offered", "refuse_handover", CN, BECAUSE, CN),
    ("offered", "accept_with_differences", FAR_GATE, {"seals": [], **WEIGHED}, CN),
    ("started", "incident", KZ, {"code": "goods_destroyed"}, KZ),
    ("held", "abort", KZ, BECAUSE, KZ),
    ("overdue", "resolve_overdue", KZ, {"decision": "abort", **BECAUSE}, KZ),
    ("overdue", "resolve_overdue", KZ, {"decision": "recover", **BECAUSE}, KZ),
    ("handed_over", "arrive", FAR_GATE, {}, CN),
    ("handed_over", "send_back", CN, BECAUSE, CN),
    ("arrived", "unload", CN, AS_DECLARED, CN),
    ("arrived", "unload", CN, {"as_declared": False, **READ}, CN),
    ("arrived", "forward", CN, {**READ, "onward": {"country": "UZ", "number": "26UZ0017"}}, CN),
    ("unloaded", "discrepancy", CN, {"findings": ["two bags missing"]}, CN),
    ("discrepancy", "recover", CN, BECAUSE, CN),
    ("discrepancy", "discharge", CN, BECAUSE, CN),
    ("aborted", "discharge", KZ, BECAUSE, KZ),
    ("returned", "discharge", KZ, BECAUSE, KZ),
)


@pytest.mark.parametrize(
    ("where", "event", "who", "payload", "officer"), CLICKS, ids=[f"{w}-{e}" for w, e, *_ in CLICKS]
)
def test_the_deciding_side_can_undo_and_restore_the_previous_record(
    where: str, event: str, who: str, payload: dict[str, Any], officer: str
) -> None:
    ledger = b.at(where)
    before, goods, kept = ledger.movement(c.MRN), b.goods(ledger), b.holds(ledger)
    ledger.must(f"escort.{event}", who, c.MRN, payload)
    other = CN if officer == KZ else KZ
    wrong = b.last(ledger)
    back = {"statement": wrong, "reason": "wrong line of the list"}
    b.play_refused(ledger, "undo", other, back, "side_not_allowed")
    after = b.play(ledger, (("undo", officer, back, where),))
    told = ("incidents", "incident_count", "stored_extension", "before", "journey_ended_ms")
    assert [
        name for name in after.__slots__ if getattr(before, name) != getattr(after, name) and name not in told
    ] == []
    assert (b.goods(ledger), b.holds(ledger)) == (goods, kept)
    (corrected,) = after.extension.corrections
    assert corrected[:3] == (wrong, officer, "wrong line of the list")
    # Whoever decided before has the last word again, and it is not this one.
    again = ledger.send("escort.undo", officer, c.MRN, back)
    assert again in (Outcome.DECISION_STANDS, Outcome.SIDE_NOT_ALLOWED)


def test_a_decision_with_later_consequences_cannot_be_undone() -> None:
    ledger = b.at("arrived")
    first = b.last(ledger)
    ledger.must("escort.unload", CN, c.MRN, AS_DECLARED)
    b.play_refused(ledger, "undo", CN, {"statement": first, **BECAUSE}, "decision_stands")


def test_a_transfer_of_custody_cannot_be_undone() -> None:
    for where, officer in (("handed_over", CN), ("planned", KZ)):
        ledger = b.at(where)
        b.play_refused(ledger, "undo", officer, {"statement": b.last(ledger), **BECAUSE}, "decision_stands")
    ledger = b.at("handed_over")
    b.play(ledger, (("send_back", CN, BECAUSE, "sent_back"), ("take_back", KZ, READ, "returned")))
    b.play_refused(ledger, "undo", KZ, {"statement": b.last(ledger), **BECAUSE}, "decision_stands")


def test_an_undo_is_rejected_if_a_released_container_is_on_another_movement() -> None:
    ledger = b.at("arrived")
    ledger.must("escort.unload", CN, c.MRN, AS_DECLARED)
    back = {"statement": b.last(ledger), **BECAUSE}
    empty_box = {**b.EMPTY, "containers": [c.BOX], "partner": "kz-kgd", "carrier": "cn/carrier/silk"}
    posts = {"exit_post": b.EMPTY["entry_post"], "entry_post": b.EMPTY["exit_post"]}
    ledger.must("escort.plan", CN, c.make_mrn(2, "CN"), {**empty_box, **posts})
    b.play_refused(ledger, "undo", CN, back, "container_in_other_movement")


def test_a_cleared_exit_cannot_be_undone() -> None:
    ledger = b.at("arrived")
    ledger.must("escort.unload", CN, c.MRN, AS_DECLARED)
    ledger.must("declaration.clear", KZ, c.UCR)
    b.play_refused(ledger, "undo", CN, {"statement": b.last(ledger), **BECAUSE}, "declaration_not_released")


def test_a_cleared_partial_unloading_cannot_be_undone() -> None:
    ledger = groupage("arrived")
    read = {"seals": c.readings("HS0", "HS1", "HS2"), "new_seals": [{"id": "HS9", "class": "H"}]}
    b.play(ledger, (("unload", CN, {"as_declared": True, "declarations": UCRS[:1], **read}, "handed_over"),))
    back = {"statement": b.last(ledger), **BECAUSE}
    assert ledger.copy().send("escort.undo", CN, c.MRN, back) is Outcome.ACCEPTED
    ledger.must("declaration.clear", KZ, UCRS[0], {"evidence": s.EVIDENCE})
    b.play_refused(ledger, "undo", CN, back, "declaration_not_released")


def test_a_send_back_can_be_undone_although_the_exit_was_cleared() -> None:
    ledger = b.at("unloaded")
    ledger.must("declaration.clear", KZ, c.UCR)
    before = b.goods(ledger)
    b.play(ledger, (("send_back", CN, {**BECAUSE, "unsealed": "loaded again"}, "sent_back"),))
    b.play(ledger, (("undo", CN, {"statement": b.last(ledger), **BECAUSE}, "unloaded"),))
    assert (b.goods(ledger), ledger.declaration(c.UCR).status) == (before, "cleared")


def test_later_reports_are_kept_when_a_decision_is_undone() -> None:
    ledger = b.at("at_border")
    wet = {**READ, "mass_g": c.MASS + 1_000_000, "mass_reason": "rain"}
    lines = (
        ("offer", GATE, {**wet, **PHOTO}, "offered"),
        ("control", CN, {"control": "scan", "result": "findings"}, "offered"),
        ("seen", FAR_GATE, PLAIN, "offered"),
    )
    b.play(ledger, lines)
    after = b.play(ledger, (("undo", KZ, {"statement": b.last(ledger), **BECAUSE}, "at_border"),))
    assert [each[:3] for each in after.extension.controls] == [("scan", "findings", CN)]
    assert (after.extension.control_count, after.extension.sighting_count, after.extension.mass_reason) == (1, 1, "")


def test_a_truck_that_reached_the_border_during_an_undone_stop_is_at_the_border() -> None:
    ledger = b.at("started")
    hold = (("incident", KZ, {"code": "customs_hold"}, "held"), ("reach_border", TRUCK, PLAIN, "held"))
    b.play(ledger, (*hold, ("reach_border", GATE, PLAIN, "held")))
    b.play(ledger, (("undo", KZ, {"statement": b.last(ledger), **BECAUSE}, "at_border"),))
    assert not [key for key in b.holds(ledger) if key.startswith("due")]
    b.play(ledger, (("offer", GATE, {**READ, **WEIGHED, **PHOTO}, "offered"),))


def test_an_undone_stop_does_not_use_up_the_time_limit() -> None:
    ledger = b.at("started")
    ledger.pass_time(600)
    b.play(ledger, (("incident", KZ, {"code": "customs_hold"}, "held"),))
    ledger.pass_time(b.DAY_S)
    b.play(ledger, (("undo", KZ, {"statement": b.last(ledger), **BECAUSE}, "started"),))
    ledger.pass_time(2900)
    assert ledger.movement(c.MRN).state == "started"
    ledger.pass_time(100)
    assert ledger.movement(c.MRN).state == "overdue"


def test_the_side_with_custody_undoes_a_stop_by_any_device() -> None:
    ledger = b.at("handed_over")
    b.play(ledger, (("incident", "kz/eseal/e-1", {"code": "01", "seal": c.ESEAL_ID}, "held"),))
    back = {"statement": b.last(ledger), **BECAUSE}
    b.play(ledger, (("undo", KZ, back, "side_not_allowed"), ("undo", CN, back, "handed_over")))


def test_a_mistyped_loading_mass_can_be_corrected_after_the_start() -> None:
    ledger = b.at("planned")
    right = {"containers": [c.BOX], **WEIGHED}
    lines = (
        ("load", GATE, {"containers": [c.BOX], "mass_g": 3_340_000}, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("load", KZ, right, "mass_unexplained"),
        ("load", KZ, {**right, "mass_reason": "3.34 t typed for 33.4 t"}, "started"),
    )
    deadline_s = b.play(ledger, lines[:3]).deadline_s
    movement = b.play(ledger, lines[3:])
    assert (movement.loaded_mass_g, movement.deadline_s) == (c.MASS, deadline_s)
    assert b.goods(ledger) == (1, 0, c.MASS)


def test_a_seal_number_mistyped_before_the_start_is_replaced() -> None:
    again = {"seals": [s.NEW_SEAL], **PHOTO}
    assert b.play(b.at("sealed"), (("seal", GATE, again, "sealed"),)).seals_in_force() == (s.NEW_SEAL["id"],)


# --- ten trucks on one declaration ---


def bulk(gross_g: int) -> c.MemoryLedger:
    """A recognised declaration of wheat in bulk."""
    ledger = c.MemoryLedger.of_corridor().under("escort", 3)
    content = c.content(
        gross_mass_g=gross_g, containers=[], goods=[{"hs": "100199", "description": "wheat", "mass_g": gross_g}]
    )
    for event, iss, payload in c.DECLARATION_STEPS:
        ledger.must(
            f"declaration.{event}", iss, c.UCR, {**payload, "content": content} if event == "lodge" else payload
        )
    return ledger


def cross(ledger: c.MemoryLedger, number: int, mass_g: int, until: str = "discharged") -> Outcome:
    mrn = c.make_mrn(number)
    ledger.must("escort.plan", KZ, mrn, b.plan(containers=[]))
    outcome = ledger.send("escort.load", GATE, mrn, {"containers": [], "mass_g": mass_g})
    if outcome is not Outcome.ACCEPTED:
        return outcome
    lines: tuple[b.Line, ...] = (
        ("seal", GATE, {"unsealed": "bulk", **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**NO_SEALS, "mass_g": mass_g, **PHOTO}, "offered"),
        ("accept", FAR_GATE, {**NO_SEALS, "mass_g": mass_g}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {"as_declared": True, "mass_g": mass_g}, "discharged"),
    )
    states = [line[3] for line in lines]
    b.play(ledger, lines[: states.index(until) + 1], mrn)
    return outcome


def test_ten_trucks_take_three_hundred_tonnes_and_an_eleventh_takes_nothing() -> None:
    ledger = bulk(300_000_000)
    for number in range(10):
        assert cross(ledger, number, 30_000_000) is Outcome.ACCEPTED
    assert b.goods(ledger) == (0, 10, 300_000_000)
    assert cross(ledger, 11, 30_000_000) is Outcome.DECLARED_MASS_EXCEEDED


def test_released_mass_is_available_to_another_truck() -> None:
    ledger = bulk(60_000_000)
    assert cross(ledger, 1, 30_000_000, "started") is Outcome.ACCEPTED
    assert cross(ledger, 2, 30_000_000, "sealed") is Outcome.ACCEPTED
    # Loaded with the same last tonnes: the first to start takes them.
    assert cross(ledger, 3, 30_000_000, "sealed") is Outcome.ACCEPTED
    b.play(ledger, (("start", KZ, PLAIN, "started"),), c.make_mrn(3))
    late = ledger.send("escort.start", KZ, c.make_mrn(2), {})
    assert late is Outcome.DECLARED_MASS_EXCEEDED
    lost = (("incident", KZ, {"code": "customs_hold"}, "held"), ("abort", KZ, BECAUSE, "aborted"))
    b.play(ledger, lost, c.make_mrn(3))
    b.play(ledger, (("start", KZ, PLAIN, "started"),), c.make_mrn(2))
    assert b.goods(ledger) == (2, 0, 60_000_000)


# --- several declarations on one truck ---


def test_a_suspended_declaration_is_taken_off_a_held_truck_and_the_others_continue() -> None:
    ledger = groupage("offered")
    ledger.must("declaration.suspend_recognition", CN, UCRS[1], c.decision())
    read = {"seals": c.readings("HS0", "HS1", "HS2"), "mass_g": 100_500_000}
    less = {"seals": c.readings("HS0", "HS2", "HS9"), "mass_g": 67_000_000}
    movement = b.play(
        ledger,
        (
            ("accept", FAR_GATE, read, "declaration_not_recognised"),
            ("incident", KZ, {"code": "customs_opened", "seal": "HS1"}, "held"),
            ("resume", KZ, {"seals": [{"id": "HS9", "class": "H"}], "taken_off": UCRS}, "last_declaration"),
            (
                "resume",
                KZ,
                {"seals": [{"id": "HS9", "class": "H"}], "taken_off": [UCRS[1]], "mass_g": less["mass_g"]},
                "at_border",
            ),
            ("offer", GATE, {**less, **PHOTO}, "offered"),
            ("accept", FAR_GATE, less, "handed_over"),
        ),
    )
    assert [ucr for ucr, _ in movement.plan.declarations] == [UCRS[0], UCRS[2]]
    assert [b.goods(ledger, ucr)[:2] for ucr in UCRS] == [(1, 0), (0, 0), (1, 0)]
    assert b.goods(ledger, UCRS[1])[2] == 0


def test_a_container_left_behind_is_released_and_its_seal_is_no_longer_required() -> None:
    ledger = groupage("at_border")
    left = {"taken_off": [UCRS[1]], "mass_g": 67_000_000}
    rest = {"seals": c.readings("HS0", "HS2"), "mass_g": 67_000_000}
    b.play(
        ledger,
        (
            ("incident", KZ, {"code": "customs_hold"}, "held"),
            ("resume", KZ, {"containers": [BOXES[0], BOXES[2]]}, "containers_cannot_change"),
            ("resume", KZ, {**left, "containers": [BOXES[0]]}, "containers_cannot_change"),
            ("resume", KZ, {**left, "containers": [BOXES[0], BOXES[2]]}, "at_border"),
        ),
    )
    next_plan = b.plan(declarations=[UCRS[1]], containers=[BOXES[1]], truck=b.OTHER_TRUCK)
    b.play(ledger, (("plan", KZ, next_plan, "planned"),), c.make_mrn(2))
    b.play(ledger, (("offer", GATE, {**rest, **PHOTO}, "offered"), ("accept", FAR_GATE, rest, "handed_over")))


def test_bulk_goods_left_without_seals_need_new_seals_or_a_reason() -> None:
    ledger = c.to_declaration_of(b.at(ABSENT), UCRS[0], [], 20)
    both = b.plan(declarations=[c.UCR, UCRS[0]])
    stays = {"taken_off": [c.UCR], "containers": []}
    b.play(ledger, (("plan", KZ, both, "planned"), ("load", GATE, {"containers": [c.BOX], **WEIGHED}, "loaded")))
    lines = (
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("incident", KZ, {"code": "customs_hold"}, "held"),
        ("resume", KZ, stays, "new_seals_required"),
        ("resume", KZ, {**stays, "unsealed": "bulk"}, "started"),
    )
    assert b.play(ledger, lines).extension.unsealed == "bulk"


def test_an_overloaded_truck_resumes_once_the_excess_is_taken_off() -> None:
    ledger = b.at("offered")
    over, right = {**READ, "mass_g": 40_000_000}, {**READ, **WEIGHED}
    agreed = {"decision": "handed_over", **BECAUSE}
    lines = (
        ("accept_with_differences", FAR_GATE, over, "disputed"),
        ("resolve", CN, agreed, "disputed"),
        ("resolve", KZ, agreed, "declared_mass_exceeded"),
        ("incident", KZ, {"code": "customs_hold"}, "held"),
        ("resume", KZ, WEIGHED, "at_border"),
    )
    movement = b.play(ledger, lines)
    assert (movement.differences, movement.destination_decision, movement.deadline_s) == ((), "", None)
    b.play(ledger, (("offer", GATE, {**right, **PHOTO}, "offered"), ("accept", FAR_GATE, right, "handed_over")))


def test_a_truck_exchanged_in_a_dispute_is_not_compared_with_the_old_mass() -> None:
    ledger = b.at("disputed")
    agreed = {"decision": "handed_over", **BECAUSE}
    lines = (
        ("incident", TRUCK, {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}, "held"),
        ("resume", KZ, PLAIN, "disputed"),
        ("resolve", CN, agreed, "disputed"),
        ("resolve", KZ, agreed, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {**AS_DECLARED, **WEIGHED}, "discharged"),
    )
    b.play(ledger, lines)


def test_two_places_of_unloading_are_two_unloadings() -> None:
    ledger = groupage("arrived")
    read = {"seals": c.readings("HS0", "HS1", "HS2")}
    here = {"as_declared": True, "declarations": UCRS[:1], **read}
    rest = {"as_declared": True, "seals": c.readings("HS9")}
    lines = (
        ("unload", CN, here, "new_seals_required"),
        ("unload", CN, {**here, "new_seals": [{"id": "HS9", "class": "H"}]}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, rest, "discharged"),
    )
    b.play(ledger, lines[:2])
    assert [b.goods(ledger, ucr)[:2] for ucr in UCRS] == [(0, 1), (1, 0), (1, 0)]
    b.play(ledger, lines[2:])
    assert [b.goods(ledger, ucr)[:2] for ucr in UCRS] == [(0, 1)] * 3
    assert b.holds(ledger) == []


def test_a_finding_at_the_first_unloading_prevents_as_declared_at_the_last() -> None:
    ledger = groupage("arrived")
    read = {"seals": c.readings("HS0", "HS1", "HS2")}
    here = {"as_declared": False, "declarations": UCRS[:1], "findings": ["wet"], "unsealed": "short way", **read}
    lines = (
        ("unload", CN, here, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("unload", CN, {"as_declared": True}, "findings_on_record"),
        ("unload", CN, {"as_declared": False}, "unloaded"),
    )
    assert b.play(ledger, lines).findings == ("wet",)


# --- boxes that somebody forgot ---


def test_a_plan_that_never_started_keeps_its_container_for_a_week() -> None:
    ledger = b.at("planned")
    again = c.make_mrn(2)
    assert ledger.send("escort.plan", KZ, again, c.plan()) is Outcome.CONTAINER_IN_OTHER_MOVEMENT
    ledger.pass_time(8 * b.DAY_S)
    ledger.must("escort.plan", KZ, again, c.plan())
    lines = (
        ("load", GATE, {"containers": [c.BOX], **WEIGHED}, "loaded"),
        ("seal", GATE, {"seals": c.new_seals(), **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "container_in_other_movement"),
        ("refuse_start", KZ, BECAUSE, "refused"),
    )
    b.play(ledger, lines)
    assert b.holds(ledger) == [f"container/{c.BOX}"], "the later plan keeps it"


def test_a_container_seen_leaving_is_released_without_a_recorded_unloading() -> None:
    ledger = b.at("arrived")
    b.play(ledger, (("seen", GATE, {"containers": [c.BOX]}, "arrived"),))
    assert b.holds(ledger) == []
    ledger.must("escort.plan", KZ, c.make_mrn(2), c.plan())
    b.play(ledger, (("unload", CN, AS_DECLARED, "discharged"),))
    assert b.holds(ledger) == [f"container/{c.BOX}"]


def test_a_sighting_does_not_release_a_container_in_transit() -> None:
    ledger = b.at("started")
    b.play(ledger, (("seen", FAR_GATE, {"containers": [c.BOX]}, "started"),))
    assert f"container/{c.BOX}" in b.holds(ledger)


# --- seals that are gone ---

LOST = {"unsealed": "lost on the way, no seals here"}


def test_seals_that_both_sides_found_missing_are_not_required_again() -> None:
    ledger = b.at("offered")
    gone = {"seals": c.readings(state="missing"), **WEIGHED}
    decision = {"decision": "handed_over", **BECAUSE, **LOST}
    lines = (
        ("accept_with_differences", FAR_GATE, gone, "disputed"),
        ("resolve", KZ, decision, "disputed"),
        ("resolve", CN, decision, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
        ("forward", CN, {**NO_SEALS, "onward": {"country": "UZ", "number": "26UZ0017"}}, "discharged"),
    )
    assert b.play(ledger, lines).seals_in_force() == ()


@pytest.mark.parametrize("event", ["unload", "send_back"])
def test_a_replaced_broken_seal_requires_no_further_seal(event: str) -> None:
    broken = {"as_declared": False, "seals": c.readings(state="broken")}
    if event == "send_back":
        ledger = b.at("arrived")
        b.play(ledger, (("unload", CN, broken, "unloaded"),))
        b.play(ledger, (("send_back", CN, {**BECAUSE, "seals": [s.NEW_SEAL]}, "sent_back"),))
    else:
        ledger = c.to_declaration_of(b.at("-"), c.make_ucr(2), [], 2)
        steps = {"plan": {"declarations": [c.UCR, c.make_ucr(2)]}}
        for _, step, iss, payload in c.ESCORT_STEPS[:-1]:
            ledger.must(f"escort.{step}", iss, c.MRN, {**payload, **steps.get(step, {})})
        rest = {**broken, "declarations": [c.UCR], "new_seals": [s.NEW_SEAL]}
        b.play(ledger, (("unload", CN, rest, "handed_over"),))
    goes_on = ledger.movement(c.MRN).state
    b.play(ledger, (("incident", CN, {"code": "customs_hold"}, "held"), ("resume", CN, PLAIN, goes_on)))


# --- plans that wait ---


def test_a_sealed_truck_starts_after_the_correction_of_a_typing_error() -> None:
    ledger = today.to("recognise")
    c.to_movement(ledger, "sealed")
    ledger.takes(KZ, "correct", {"content": c.content(consignee="Tacheng Flour Mills"), "reason": "a letter"})
    waiting, refused, other_box = ledger.copy(), ledger.copy(), ledger.copy()
    b.play(waiting, (("start", KZ, PLAIN, "started"),))
    ledger.takes(CN, "recognise", c.decision(2, number=c.make_cn_number(1)))
    b.play(ledger, (("start", KZ, PLAIN, "started"),))
    refused.takes(CN, "refuse_recognition", c.decision(2))
    b.play(refused, (("start", KZ, PLAIN, "declaration_not_recognised"),))
    other_box.takes(KZ, "correct", {"content": c.content(containers=[c.make_container(7)]), "reason": "another box"})
    b.play(other_box, (("start", KZ, PLAIN, "declaration_version_changed"),))


def test_an_expired_plan_reserves_its_container_again_if_it_is_free() -> None:
    ledger = b.at("sealed")
    ledger.pass_time(8 * b.DAY_S)
    other = c.make_mrn(2)
    ledger.must("escort.plan", KZ, other, b.plan())
    b.play(ledger, (("start", KZ, PLAIN, "container_in_other_movement"),))
    ledger.must("escort.refuse_start", KZ, other, BECAUSE)
    b.play(ledger, (("start", KZ, PLAIN, "started"),))
    assert ledger.send("escort.plan", KZ, c.make_mrn(3), b.plan()) is Outcome.CONTAINER_IN_OTHER_MOVEMENT
