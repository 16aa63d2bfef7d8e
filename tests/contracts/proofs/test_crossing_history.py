"""The replayed history of a crossing, compared with the record that the contracts keep."""

import random
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import pytest

from comity._contracts.escort import record as m
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.proofs import certificate_selection
from comity._contracts.proofs.certificate_check import differences
from comity._contracts.proofs.crossing_history import CrossingHistory, is_certificate_kind, replay_history
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement
from tests.support.contracts import corridor as c
from tests.support.contracts import stages
from tests.support.formats.epcis import TALES, TALES_3

Accepted = tuple[int, Statement]
OTHER = c.make_ucr(2)


def authority_of(iss: str) -> str:
    return {"kz": "kz-kgd", "cn": "cn-gacc"}.get(iss.partition("/")[0], iss.partition("/")[0])


class Telling:
    """A corridor that replays each accepted statement into a history."""

    def __init__(self, version: int = 2) -> None:
        self.ledger = c.MemoryLedger.of_corridor().under("escort", version)
        self.accepted: list[Accepted] = []
        self._story = CrossingHistory(c.MRN)

    def send(self, kind: str, iss: str, sub: str, payload: dict[str, Any]) -> Outcome:
        time_ms = self.ledger.now_ms
        outcome = self.ledger.send(kind, iss, sub, payload)
        if outcome is Outcome.ACCEPTED and self.ledger.last_statement is not None:
            self.accepted.append((time_ms, self.ledger.last_statement))
            tell_next(self._story, len(self.accepted) + 10, self.accepted[-1])
        return outcome

    def must(self, kind: str, iss: str, sub: str, payload: dict[str, Any]) -> None:
        assert self.send(kind, iss, sub, payload) is Outcome.ACCEPTED, (kind, self.ledger.detail)

    def declared(self) -> Telling:
        for event, iss, payload in c.DECLARATION_STEPS:
            self.must(f"declaration.{event}", iss, c.UCR, payload)
        return self

    def story(self) -> CrossingHistory:
        return self._story


def tell_next(story: CrossingHistory, index: int, accepted: Accepted) -> None:
    time_ms, statement = accepted
    if is_certificate_kind(statement.kind):
        story.take(index, time_ms, statement, authority_of(statement.iss))


def told(accepted: Sequence[Accepted]) -> CrossingHistory:
    story = CrossingHistory(c.MRN)
    for index, each in enumerate(accepted, 11):
        tell_next(story, index, each)
    return story


def same(story: CrossingHistory, record: m.Movement) -> None:
    """Assert that the history agrees with the record."""
    assert record.state in story.states_now()
    if story.states_now() == (story.state,):
        assert record.state == story.state
    assert (story.vehicle, story.truck, story.containers) == (
        record.vehicle,
        record.truck,
        record.plan.containers,
    )
    assert (story.plan["exit_post"], story.plan["entry_post"]) == (record.plan.exit_post, record.plan.entry_post)
    left = {ucr: (how, time_ms) for ucr, _, how, time_ms, _ in record.extension.parted}
    how = {"resume": "taken off", "unload": "unloaded"}
    assert {ucr: (how[each.event], each.block_time_ms) for ucr, each in story.parted.items()} == left
    assert [(each.authority, each.liable, each.since.block_time_ms) for each in story.custody] == [
        (each.authority, each.liable, each.since_ms) for each in record.custody_passages()
    ]
    assert {seal.id: (seal.state, seal.seal_class, seal.container, seal.device) for seal in story.seals.values()} == {
        seal.id: (seal.state, seal.seal_class, seal.container, seal.device) for seal in record.seals
    }
    assert [each.statement.id for each in story.incidents][-16:] == [each.statement for each in record.incidents]
    assert (story.discharged.block_time_ms if story.discharged else None) == record.guarantee_free_ms
    assert story.state != m.HELD or story.came_from == record.came_from or record.came_from == m.AT_BORDER
    if story.came_from and story.state in (m.HELD, m.OVERDUE):
        # An offer may have lapsed before the incident; which of the two it was, the next statement tells.
        assert (story.came_from, record.came_from) == (m.OFFERED, m.AT_BORDER) or story.came_from == record.came_from


@pytest.mark.parametrize("version", [2, 3])
@pytest.mark.parametrize("name", TALES)
def test_the_history_matches_the_contracts_after_each_statement_of_a_scenario(name: str, version: int) -> None:
    if name in TALES_3 and version == 2:
        return
    telling = Telling(version).declared()
    for kind, iss, payload in TALES[name]:
        if telling.send(kind, iss, c.MRN, payload) is Outcome.ACCEPTED:
            same(telling.story(), telling.ledger.movement(c.MRN))
    assert len(telling.accepted) > len(c.DECLARATION_STEPS) + 3


def _new_seal(rng: random.Random) -> dict[str, Any]:
    return {"id": f"HS{rng.randrange(10**8):08}", "class": "H"}


def _read_at_random(readings: list[dict[str, str]], rng: random.Random) -> list[dict[str, str]]:
    return [{**each, "state": rng.choice(["intact", "intact", "broken", "missing"])} for each in readings]


def _random_event(telling: Telling, rng: random.Random) -> tuple[str, str, dict[str, Any]]:
    """An event that may or may not fit; what is accepted is for the contracts to say."""
    name = rng.choice(list(stages.ESCORT_3_EVENTS))
    event = stages.ESCORT_3_EVENTS[name]
    payload = dict(event.payload(telling.ledger))
    sender = rng.choice([*event.senders, "cn-gacc/officer", "kz-kgd/officer"])
    readings = [{"id": seal, "state": "intact"} for seal in telling.ledger.movement(c.MRN).seals_in_force()]
    if name == "incident":
        codes = ("01", "04", "accident", "vehicle_changed", "goods_transferred", "customs_opened", "goods_destroyed")
        payload["code"] = rng.choice([*codes[:-1], *codes])
        sender = rng.choice(["kz/truck/t-001", "kz-kgd/officer", "cn-gacc/officer", "cn/terminal/baketu"])
        if payload["code"] in ("01", "customs_opened") and readings:
            payload["seal"] = rng.choice(readings)["id"]
        if rng.random() < 0.4:
            payload["vehicle"] = "KZ/123ABC02"
    elif name == "reach_border" and sender.endswith("officer"):
        payload = {"in_place_of": rng.choice(["truck", "gate"]), "reason": "battery dead"}
    elif name == "resume" and rng.random() < 0.2:
        payload = {"unsealed": "no seal at hand"}
    elif name == "resolve" and rng.random() < 0.3:
        payload |= {"unsealed": "bulk", "decision": rng.choice(["handed_over", "returned"])}
    elif name == "resume" and rng.random() < 0.3:
        payload["taken_off"] = [ucr for ucr, _ in telling.ledger.movement(c.MRN).plan.declarations][-1:]
    elif name in ("resume", "resolve") and rng.random() < 0.7:
        payload["seals"] = [_new_seal(rng)]
        if name == "resume" and rng.random() < 0.5:
            payload |= {"vehicle": "KZ/777AAA02", "mass_g": c.MASS}
        if name == "resolve":
            payload["decision"] = rng.choice(["handed_over", "returned"])
    elif name == "accept_with_differences" and readings and rng.random() < 0.5:
        payload["seals"] = [{**readings[0], "state": rng.choice(["broken", "missing"])}, *readings[1:]]
    elif name == "unload":
        payload["as_declared"] = rng.random() < 0.5
        left = [ucr for ucr, _ in telling.ledger.movement(c.MRN).plan.declarations]
        if len(left) > 1 and rng.random() < 0.7:
            payload |= {"declarations": left[:1], **rng.choice([{"unsealed": "bulk"}, {"new_seals": [_new_seal(rng)]}])}
            payload["seals"] = _read_at_random(readings, rng)
    elif name == "send_back":
        payload |= rng.choice([{"unsealed": "no seal at hand"}, {"new_seals": [_new_seal(rng)]}, {}])
    elif name == "take_back":
        payload["seals"] = _read_at_random(readings, rng)
    elif name == "resolve_overdue":
        payload["decision"] = rng.choice(["continue", "abort", "recover"])
    return f"escort.{name}", sender, payload


@pytest.mark.parametrize("version", [2, 3])
@pytest.mark.parametrize("seed", range(4))
def test_the_history_matches_the_contracts_on_any_path_of_a_movement(seed: int, version: int) -> None:
    rng = random.Random(seed)
    for _ in range(5):
        telling = Telling(version).declared()
        c.to_declaration_of(telling, OTHER, [], 2)
        telling.must("escort.plan", "kz-kgd/system", c.MRN, c.plan(declarations=rng.choice([[c.UCR], [c.UCR, OTHER]])))
        for _ in range(120):
            happy = [step for step in c.ESCORT_STEPS if rng.random() < 0.3]
            if rng.random() < 0.04:
                telling.ledger.pass_time(rng.choice([600, 8000]))
            for kind, iss, payload in [_random_event(telling, rng), *((f"escort.{e}", i, p) for _, e, i, p in happy)]:
                if telling.send(kind, iss, c.MRN, dict(payload)) is Outcome.ACCEPTED:
                    same(telling.story(), telling.ledger.movement(c.MRN))
            if telling.ledger.movement(c.MRN).state in (m.DISCHARGED, m.REFUSED):
                break


@pytest.mark.parametrize("disputed", [False, True], ids=["offered", "disputed"])
def test_goods_taken_off_at_the_border_without_a_weighing_appear_with_the_new_offer(disputed: bool) -> None:
    telling = Telling(3).declared()
    boxes = [c.BOX, c.make_container(2)]
    c.to_declaration_of(telling, OTHER, boxes[1:], 2)
    officer, read = "kz-kgd/officer", {"seals": c.readings(c.SEAL, c.ESEAL_ID, "HS7")}
    both = {
        "plan": {"declarations": [c.UCR, OTHER], "containers": boxes},
        "load": {"containers": boxes},
        "seal": {"seals": c.new_seals({"id": "HS7", "class": "H", "container": boxes[1]})},
        "offer": read,
    }
    for reached, event, iss, payload in c.ESCORT_STEPS:
        telling.must(f"escort.{event}", iss, c.MRN, {**payload, **both.get(event, {})})
        if reached == "offered":
            break
    if disputed:
        telling.must("escort.accept_with_differences", "cn/terminal/baketu", c.MRN, {**read, "mass_g": 40_000_000})
        telling.must("escort.resolve", officer, c.MRN, {"decision": "returned", **stages.REASON})
    telling.must("escort.incident", officer, c.MRN, {"code": "customs_hold"})
    telling.must("escort.resume", officer, c.MRN, {"taken_off": [OTHER], "containers": [c.BOX]})
    same(telling.story(), telling.ledger.movement(c.MRN))
    for _, event, iss, payload in c.ESCORT_STEPS[7:9]:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
        same(telling.story(), telling.ledger.movement(c.MRN))


def test_a_rerouted_movement_shows_its_new_posts_until_that_is_undone() -> None:
    telling = Telling()
    telling.ledger = c.MemoryLedger.of_corridor(posts="CNBKT KZ/BAKHTY CNKHG KZ/DOSTYK").under("escort", 3)
    telling.declared()
    for _, event, iss, payload in c.ESCORT_STEPS[:4]:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
    over = {"exit_post": "KZ/DOSTYK@45250000,82480000", "entry_post": "CNKHG", "limit_s": 7200, "reason": "snow"}
    telling.must("escort.reroute", "kz-kgd/officer", c.MRN, over)
    assert telling.story().plan["entry_post"] == "CNKHG"
    same(telling.story(), telling.ledger.movement(c.MRN))
    wrong = {"statement": telling.accepted[-1][1].id, "reason": "another truck"}
    telling.must("escort.undo", "kz-kgd/officer", c.MRN, wrong)
    assert telling.story().plan["entry_post"] == "CNBKT"
    same(telling.story(), telling.ledger.movement(c.MRN))


@pytest.mark.parametrize("seed", range(12))
def test_an_abridged_history_ends_at_the_record_on_any_path(seed, monkeypatch) -> None:
    monkeypatch.setattr(certificate_selection, "SAMPLES_AT_EACH_END", 1)
    rng = random.Random(seed)
    telling = Telling(3).declared()
    for _, event, iss, payload in c.ESCORT_STEPS[:4]:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
    for _ in range(400):
        kind, iss, payload = _random_event(telling, rng)
        if payload.get("code") != "goods_destroyed" and kind not in ("escort.abort", "escort.turn_back"):
            telling.send(kind, iss, c.MRN, dict(payload))
    selector = certificate_selection.StatementSelector(c.MRN, (c.UCR,), c.genesis(), 1000)
    for index, (_, statement) in enumerate(telling.accepted):
        selector.add(index, statement)
    selector._all = None  # as if they had not fitted
    selection = selector.select()
    abridgement = selection.abridgement
    rows = ((each.index, 0, each.statement, authority_of(each.statement.iss)) for each in selection.statements)
    story = replay_history(c.MRN, rows, abridgement.listed)
    assert abridgement.count() > 0
    assert not abridgement.is_partial
    incidents = len(story.incidents) + abridgement.count("escort.incident")
    assert differences(story, telling.ledger.movement(c.MRN), incidents) == {}


def happy() -> list[Accepted]:
    telling = Telling().declared()
    for _, event, iss, payload in c.ESCORT_STEPS:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
    return [each for each in telling.accepted if is_certificate_kind(each[1].kind)]


def test_an_omitted_statement_breaks_the_history() -> None:
    accepted = happy()
    kept = []
    for at, (_, statement) in enumerate(accepted):
        with suppress(Untrue):
            told(accepted[:at] + accepted[at + 1 :])
            kept.append(statement.kind)
    # Without the last statement the history is unfinished, which the movement's record contradicts.
    assert kept == ["escort.unload"]


def test_reordered_duplicated_or_foreign_statements_break_the_history() -> None:
    accepted = happy()
    for at in range(len(accepted) - 1):
        swapped = [*accepted[:at], accepted[at + 1], accepted[at], *accepted[at + 2 :]]
        kinds = {accepted[at][1].kind, accepted[at + 1][1].kind}
        if kinds in ({"escort.reach_border"}, {"declaration.release", "declaration.recognise"}):
            told(swapped)  # either order is one that happens
            continue
        with pytest.raises(Untrue):
            told(swapped)
        if accepted[at][1].kind not in ("escort.reach_border", "escort.offer"):  # which happen twice
            with pytest.raises(Untrue):
                told([*accepted[: at + 1], *accepted[at:]])
    at = next(at for at, (_, statement) in enumerate(accepted) if statement.kind == "escort.plan")
    with pytest.raises(Untrue):
        tell_next(CrossingHistory("19GBCKKCQSXV2FGVA8"), 11, accepted[at])


def test_a_plan_on_a_declaration_that_was_not_yet_recognised_breaks_the_history() -> None:
    accepted = happy()
    without = [each for each in accepted if each[1].kind != "declaration.recognise"]
    with pytest.raises(Untrue, match="recognition none"):
        told(without)


def test_a_history_without_its_declarations_names_the_missing_ones() -> None:
    story = told([each for each in happy() if each[1].kind.startswith("escort.")])
    assert (story.state, story.missing_declarations(), story.destination) == (m.DISCHARGED, (c.UCR,), "cn-gacc")


def test_an_expired_deadline_is_recorded_with_the_statement_that_presupposes_it() -> None:
    telling = Telling().declared()
    for _, event, iss, payload in c.ESCORT_STEPS[:4]:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
    telling.ledger.pass_time(4000)
    telling.must(
        "escort.resolve_overdue",
        "kz-kgd/officer",
        c.MRN,
        {"decision": "continue", "limit_s": 600, "reason": "storm"},
    )
    story = telling.story()
    assert (story.events[-1].lapsed, story.state) == (m.OVERDUE, m.STARTED)


def test_a_new_content_is_in_force_and_must_be_recognised_again() -> None:
    telling = Telling()
    for event, iss, payload in c.DECLARATION_STEPS[:3]:
        telling.must(f"declaration.{event}", iss, c.UCR, payload)
    heavier = c.content(gross_mass_g=34_000_000)
    telling.must("declaration.request_amendment", "kz/declarant/agro", c.UCR, {"content": heavier, **stages.REASON})
    assert telling.story().declarations[c.UCR].content["gross_mass_g"] == 33_500_000
    telling.must("declaration.accept_amendment", "kz-kgd/officer", c.UCR, {})
    declaration = telling.story().declarations[c.UCR]
    assert (declaration.version, declaration.content["gross_mass_g"]) == (2, 34_000_000)
    assert not declaration.stands()
    telling.must("declaration.release", "kz-kgd/officer", c.UCR, {})
    telling.must("declaration.recognise", "cn-gacc/officer", c.UCR, c.decision(2, number=c.make_cn_number(1)))
    record = telling.ledger.declaration(c.UCR)
    declaration = telling.story().declarations[c.UCR]
    assert declaration.stands()
    assert (declaration.status, declaration.recognition, declaration.version, declaration.number) == (
        record.status,
        record.recognition.state,
        record.version,
        record.number,
    )
    assert declaration.partner_number == record.recognition.number


def test_a_declaration_that_was_cleared_is_released_again_when_its_goods_are_home() -> None:
    telling = Telling(3)
    telling.ledger.under("declaration", 2)
    telling.ledger.now_ms = c.NUMBERS_MS
    telling.declared()
    for _, event, iss, payload in c.ESCORT_STEPS[:-1]:
        telling.must(f"escort.{event}", iss, c.MRN, payload)
    telling.must("escort.unload", "cn-gacc/officer", c.MRN, {"as_declared": False, "seals": c.readings()})
    telling.must("declaration.clear", "kz-kgd/officer", c.UCR, {})
    telling.must("escort.send_back", "cn-gacc/officer", c.MRN, {**stages.REASON, "unsealed": "bulk"})
    telling.must("escort.take_back", "kz-kgd/officer", c.MRN, {"seals": []})
    assert telling.story().declarations[c.UCR].status == telling.ledger.declaration(c.UCR).status == "released"
    telling.must("declaration.clear", "kz-kgd/officer", c.UCR, {"evidence": stages.EVIDENCE})
    assert telling.story().declarations[c.UCR].status == "cleared"
