"""Gates in `escort` version 3: which movements a gate may read, and for which it may sign."""

from typing import Any

import pytest

from comity._contracts.escort.history.v3.contract import ESCORT_3
from comity._contracts.escort.record import decode_movement, movement_parties
from comity._contracts.kernel.machine import OFFICER, TERMINAL
from comity._contracts.kernel.outcome import Outcome
from tests.contracts import border as b
from tests.contracts.border import BECAUSE, CN, FAR_GATE, GATE, KZ, PLAIN, TRUCK
from tests.support.contracts import corridor as c

SECOND, FAR_SECOND = "kz/terminal/second", "cn/terminal/second"


def enrol_gate(ledger: c.MemoryLedger, gate: str, **more: Any) -> None:
    registrar = "kz-kgd/registrar" if gate.startswith("kz/") else "cn-gacc/registrar"
    payload = {"key": c.key_of(gate).cose_key, "roles": ["terminal"], **more}
    ledger.must("registry.enrol", registrar, gate, payload)


def say(ledger: c.MemoryLedger, event: str, gate: str, payload: dict[str, Any] | None = None) -> Outcome:
    return ledger.send(f"escort.{event}", gate, c.MRN, payload or {}, key=c.key_of(gate))


def test_gates_that_reported_the_border_and_the_arrival_may_read_the_movement_to_its_end() -> None:
    ledger = b.at("started")
    enrol_gate(ledger, SECOND)
    enrol_gate(ledger, FAR_SECOND)
    b.play(ledger, (("reach_border", TRUCK, PLAIN, "started"),))
    assert say(ledger, "reach_border", SECOND) is Outcome.ACCEPTED
    offered = {**b.READ, **b.WEIGHED, **b.PHOTO}
    b.play(ledger, (("offer", GATE, offered, "offered"), ("accept", FAR_GATE, {**b.READ, **b.WEIGHED}, "handed_over")))
    assert FAR_SECOND not in movement_parties(ledger.movement(c.MRN))
    assert say(ledger, "arrive", FAR_SECOND) is Outcome.ACCEPTED
    movement = b.play(ledger, (("unload", CN, {"as_declared": True, **b.READ, **b.WEIGHED}, "discharged"),))
    assert movement.extension.gates == (SECOND, FAR_SECOND)
    assert {SECOND, FAR_SECOND} <= movement_parties(movement)
    assert decode_movement(movement.encode()) == movement


def test_an_undone_arrival_leaves_its_gate_on_record() -> None:
    for late in (False, True):
        ledger = b.at("handed_over")
        enrol_gate(ledger, FAR_SECOND)
        if late:
            ledger.pass_time(b.DAY_S * 15)
            assert ledger.movement(c.MRN).state == "overdue"
        assert say(ledger, "arrive", FAR_SECOND) is Outcome.ACCEPTED
        undo = {"statement": b.last(ledger), **BECAUSE}
        movement = b.play(ledger, (("undo", CN, undo, "overdue" if late else "handed_over"),))
        assert FAR_SECOND in movement_parties(movement), late


def test_officers_leave_no_gate_on_record() -> None:
    ledger = b.at("started")
    lines = (
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", KZ, {"in_place_of": "gate", **BECAUSE}, "at_border"),
    )
    assert b.play(ledger, lines).extension.gates == ()


# --- terminals of one post ---

BAKHTY, ELSEWHERE = "KZ/BAKHTY@46660000,82750000", "KZ/DOSTYK@45250000,82480000"


def at_border_with_gate(post: str, state: str = "started", **more: Any) -> c.MemoryLedger:
    ledger = b.at(state).under("registry", 3)
    enrol_gate(ledger, SECOND, post=post, **more)
    return ledger


@pytest.mark.parametrize(
    ("post", "outcome"),
    [
        (BAKHTY, Outcome.ACCEPTED),
        ("KZ/BAKHTY@46660001,82750002", Outcome.ACCEPTED),  # the same post, measured anew
        (ELSEWHERE, Outcome.TERMINAL_OF_OTHER_POST),
    ],
)
def test_a_terminal_with_a_post_signs_only_for_movements_through_it(post: str, outcome: Outcome) -> None:
    assert say(at_border_with_gate(post), "reach_border", SECOND) is outcome


def test_the_entry_post_and_places_on_the_route_count_too() -> None:
    ledger = b.at("handed_over").under("registry", 3)
    enrol_gate(ledger, FAR_SECOND, post="CNBKT")
    assert say(ledger, "arrive", FAR_SECOND) is Outcome.ACCEPTED

    ledger = b.at("-").under("registry", 3)
    enrol_gate(ledger, SECOND, post="KZALA")
    loaded = {"containers": [c.BOX], **b.WEIGHED}
    b.play(ledger, (("plan", KZ, b.plan(route=[]), "planned"),))
    assert say(ledger, "load", SECOND, loaded) is Outcome.TERMINAL_OF_OTHER_POST
    over_it = c.make_mrn(2)
    ledger.must("escort.refuse_start", KZ, c.MRN, BECAUSE)
    ledger.must("escort.plan", KZ, over_it, b.plan(route=["KZALA"]))
    assert ledger.send("escort.load", SECOND, over_it, loaded, key=c.key_of(SECOND)) is Outcome.ACCEPTED


def test_after_a_reroute_only_the_terminal_of_the_new_post_may_sign() -> None:
    ledger = c.to_declaration(
        c.MemoryLedger.of_corridor(posts="KZ/BAKHTY CNBKT KZ/DOSTYK").under("escort", 3).under("registry", 3),
        "recognise",
    )
    c.to_movement(ledger, "started")
    enrol_gate(ledger, "kz/terminal/old", post=BAKHTY)
    enrol_gate(ledger, SECOND, post=ELSEWHERE)
    assert say(ledger, "reach_border", SECOND) is Outcome.TERMINAL_OF_OTHER_POST
    ledger.must(
        "escort.reroute", KZ, c.MRN, {"exit_post": ELSEWHERE, "entry_post": "CNBKT", "limit_s": 3600, **BECAUSE}
    )
    assert say(ledger, "reach_border", "kz/terminal/old") is Outcome.TERMINAL_OF_OTHER_POST
    assert say(ledger, "reach_border", SECOND) is Outcome.ACCEPTED


def test_an_officer_can_sign_what_a_terminal_of_another_post_cannot() -> None:
    for (state, event), row in ESCORT_3.machines[0].transitions.items():
        sides = {who.role: who.side for who in row.who}
        if TERMINAL in sides:
            assert sides[OFFICER] is sides[TERMINAL], (state, event)
    ledger = at_border_with_gate(ELSEWHERE)
    assert say(ledger, "reach_border", SECOND) is Outcome.TERMINAL_OF_OTHER_POST
    b.play(ledger, (("reach_border", KZ, {"in_place_of": "gate", **BECAUSE}, "started"),))


@pytest.mark.parametrize(
    ("event", "payload"),
    [
        ("seen", {"containers": [c.BOX]}),
        ("incident", {"code": "accident"}),
        ("control", {"control": "scan", "result": "findings"}),
    ],
)
def test_observations_are_accepted_from_any_post(event: str, payload: dict[str, Any]) -> None:
    assert say(at_border_with_gate(ELSEWHERE), event, SECOND, payload) is Outcome.ACCEPTED


def test_before_escort_version_3_terminals_are_not_restricted_to_their_post() -> None:
    ledger = b.at("started", 2).under("registry", 3)
    enrol_gate(ledger, SECOND, post=ELSEWHERE)
    assert say(ledger, "reach_border", SECOND) is Outcome.ACCEPTED
