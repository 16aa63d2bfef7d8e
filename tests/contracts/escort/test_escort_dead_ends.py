"""No dead ends: from every state that can be reached, people who are there bring a movement to a good end.

The search says everything that anybody could say, from the plan on, and lets time pass. What two movements have in
common that matters for what can be said next makes them one place (`place`). Then it looks from each place whether an
end can be reached, with both sides there and with either away.

A good end is a movement that is over. Where the side that has custody is away, what is owed to it waits for it: the end
is then good as soon as the movement keeps nothing from anybody else, no container and no declaration.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any, NamedTuple

import pytest

from comity._contracts.escort import record as m
from comity._contracts.kernel.outcome import Outcome
from tests.contracts import border as b
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

TIME, PASSES = "time", "passes"
WAITS_S = (2 * 3600, 8 * b.DAY_S, 15 * b.DAY_S)
ACCOUNTS = (m.ABORTED, m.RETURNED, m.RECOVERY, m.UNLOADED, m.DISCREPANCY)
MAX_PLACES = 3_000


class Place(NamedTuple):
    state: str
    came_from: str
    empty: bool
    manned: bool
    over: bool  # the destination side has custody
    sealed: bool
    opened: bool
    vehicle_changed: bool
    decisions: tuple[str, str]
    seen_at_border: tuple[bool, bool]
    due: bool
    counted: bool


def place(record: m.Movement) -> Place:
    if record.state in (*ACCOUNTS, m.DISCHARGED, m.REFUSED):  # how it came to its end matters no more
        ended = _place(record)._replace(sealed=False, opened=False, vehicle_changed=False)
        return ended._replace(decisions=("", ""), seen_at_border=(False, False))
    return _place(record)


def _place(record: m.Movement) -> Place:
    return Place(
        record.state,
        record.came_from,
        record.extension.empty,
        record.extension.manned,
        record.custody.authority == record.plan.destination,
        bool(record.seals_in_force()),
        any(seal.state in (m.BROKEN, m.OPENED) for seal in record.seals) or bool(record.found_open()),
        record.vehicle_changed,
        (record.departure_decision, record.destination_decision),
        (record.truck_at_border_ms is not None, record.gate_at_border_ms is not None),
        record.deadline_s is not None,
        record.extension.counted_ms is not None,
    )


def said(record: m.Movement, number: int) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Everything that somebody could say now: event, side, payload."""
    seal = {"id": f"N{number}", "class": "H"}
    force = record.seals_in_force()
    read, mass, photo = {"seals": c.readings(*force) if force else []}, {"not_weighed": "x"}, {"photo_sha256": c.PHOTO}
    broken = {"seals": c.readings(*force, state="broken") if force else []}
    why = {"reason": "x"}
    yield "load", "kz", {"containers": list(record.plan.containers), "mass_g": c.MASS}
    yield "seal", "kz", {"seals": [seal], **photo}
    yield "seal", "kz", {"unsealed": "x", **photo}
    yield "start", "kz", {}
    yield "refuse_start", "kz", why
    for party in ("truck", "gate"):
        yield "reach_border", "kz", {"in_place_of": party, **why}
    yield "offer", "kz", {**read, **mass, **photo}
    yield "turn_back", "kz", why
    yield "take_back", "kz", read
    yield "accept", "cn", {**read, **mass}
    yield "accept_with_differences", "cn", {**broken, **mass, "found": ["x"]}
    yield "refuse_handover", "cn", why
    yield "arrive", "cn", {}
    yield "unload", "cn", {"as_declared": True, **read}
    yield "unload", "cn", {"as_declared": False, **read}
    yield "forward", "cn", {**read, "onward": {"country": "UZ", "number": "1"}}
    yield "discrepancy", "cn", {"findings": ["x"]}
    yield "send_back", "cn", {**why, "unsealed": "x"}
    for side in ("kz", "cn"):
        for decision in ("handed_over", "returned"):
            yield "resolve", side, {"decision": decision, **why, "unsealed": "x"}
        for code in ("customs_hold", "vehicle_changed", "goods_destroyed"):
            yield "incident", side, {"code": code}
        if force:
            yield "incident", side, {"code": "customs_opened", "seal": force[0]}
        yield "resume", side, {"unsealed": "x", "vehicle": "fleet/BKT-0002"}
        yield "abort", side, why
        for decision in ("abort", "recover", "continue"):
            yield "resolve_overdue", side, {"decision": decision, "limit_s": 3600, **why}
        yield "recover", side, why
        yield "discharge", side, why
        yield "give_up", side, why


OFFICER = {"kz": b.KZ, "cn": b.CN}


def over(ledger: c.MemoryLedger, away: str) -> bool:
    record = ledger.movement(c.MRN)
    kept = any(key.startswith("container/") for key in ledger.state.records)
    if kept or (record.plan.declarations and b.goods(ledger)[0]):
        return False
    waits_for = {"kz-kgd": "kz", "cn-gacc": "cn"}[record.custody.authority]
    return record.state in (m.DISCHARGED, m.REFUSED) or (record.state in ACCOUNTS and waits_for == away)


Steps = dict[Place, set[tuple[str, str, Place]]]  # who takes it, which event, where it leads


def _next(ledger: c.MemoryLedger, number: int) -> Iterator[tuple[str, str, c.MemoryLedger]]:
    """Every step from a ledger: who, event, the ledger after it."""
    for event, side, payload in said(ledger.movement(c.MRN), number):
        after = ledger.copy()
        if after.send(f"escort.{event}", OFFICER[side], c.MRN, payload) is Outcome.ACCEPTED:
            yield side, event, after
    for seconds in WAITS_S:
        after = ledger.copy()
        after.pass_time(seconds)
        yield TIME, PASSES, after
    # A long silence changes nothing by itself, but what may be said after it.
    if place(after.movement(c.MRN)) == place(ledger.movement(c.MRN)):
        for side in OFFICER:
            given_up = after.copy()
            if given_up.send("escort.give_up", OFFICER[side], c.MRN, b.BECAUSE) is Outcome.ACCEPTED:
                yield side, "give_up", given_up


@cache
def explored() -> tuple[dict[Place, c.MemoryLedger], Steps]:
    """Every place that can be reached from a start, and the steps between them."""
    places = {place(ledger.movement(c.MRN)): ledger for ledger in starts()}
    steps: Steps = {}
    todo = list(places)
    while todo:
        at = todo.pop()
        steps[at] = set()
        for who, event, after in _next(places[at], len(places)):
            there = place(after.movement(c.MRN))
            steps[at].add((who, event, there))
            if there not in places:
                assert len(places) < MAX_PLACES
                places[there] = after
                todo.append(there)
    return places, steps


def starts() -> Iterator[c.MemoryLedger]:
    """Plans of every sort, and what began under version 2 and stands anywhere when version 3 comes into force."""
    for planned in (
        b.plan(),
        {**b.EMPTY, "containers": [c.BOX], "limit_to_destination_s": 3600},
        b.plan(truck=None, manned=True),
    ):
        ledger = b.at("-")
        b.play(ledger, (("plan", b.KZ, planned, "planned"),))
        yield ledger
    for state in s.MOVEMENT_STATES[1:]:
        yield s.movement_at(state, 2).under("escort", 3)


def stuck(away: str, without: str = "") -> list[Place]:
    """The places from which the people who are there reach no good end, if nobody says `without`."""
    places, steps = explored()
    good = {at for at, ledger in places.items() if over(ledger, away)}
    more = good
    while more:
        more = {
            at
            for at, taken in steps.items()
            if at not in good and any(who != away and event != without and to in good for who, event, to in taken)
        }
        good = good | more
    return sorted(set(places) - good)


@pytest.mark.parametrize("away", ["nobody", "kz", "cn"])
def test_from_every_state_the_available_participants_can_finish_the_movement(away: str) -> None:
    assert stuck(away) == []


def test_in_every_state_one_authority_has_custody_and_one_party_is_liable() -> None:
    for at, ledger in explored()[0].items():
        movement = ledger.movement(c.MRN)
        passages = movement.custody_passages()
        sides = [movement.plan.departure, movement.plan.destination]
        assert [each.authority for each in passages] == [sides[0], sides[1], sides[0]][: len(passages)], at
        assert all(each.liable for each in passages), at
        assert passages[-1] == movement.custody, at
        assert [each.since_ms for each in passages] == sorted(each.since_ms for each in passages), at


def test_the_search_reaches_every_state_and_detects_dead_ends() -> None:
    assert {at.state for at in explored()[0]} >= {*s.MOVEMENT_STATES[1:], m.SENT_BACK}
    # Without a way to end what nobody decides about, one side that is away would hold up the other.
    assert {at.state for at in stuck("kz", without="give_up")} >= {m.PLANNED, m.AT_BORDER, m.OVERDUE, m.HELD}
    assert {at.state for at in stuck("cn", without="give_up")} >= {m.ARRIVED, m.HANDED_OVER, m.HELD}
    assert {at.state for at in stuck("nobody", without="resolve_overdue")} == set()
