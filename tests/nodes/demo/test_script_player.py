"""The whole shipped scenario, played by real devices against the real contracts, without a network."""

import asyncio
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.declaration.record import decode_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement
from comity._contracts.escort.special_cases import GENERAL_FORMS
from comity._contracts.escort.telemetry import check_batch
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.witnesses import BOTH, witnessed_facts
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import MassDifference, Scenario, ScenarioTiming, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import Script, write_script
from comity._nodes.demo.authoring.tares import with_second_officers
from comity._nodes.demo.steps import CheckFailed
from tests.nodes.demo.stage_support import AT_ONCE
from tests.support.nodes.memory_ledger import ScenarioLedger, make_stage
from tests.support.waiting import until


@pytest.fixture(scope="module")
def shipped() -> Scenario:
    return replace(load_scenario(shipped_scenario()), pace=AT_ONCE)


async def _play_all(scenario: Scenario, outboxes: Path) -> tuple[Script, ScenarioLedger]:
    stage, ledger, keys = make_stage(with_second_officers(scenario), outboxes)
    await stage.enrol(keys)
    await stage.attest_tares()
    await stage.play_declarations()
    await stage.play_refusals()
    await stage.play_crossings()
    assert stage.records.failure is None
    accepted = [item for item in stage.records.deliveries.values() if item.final]
    assert Counter(item.statement.raw for item in accepted) == Counter(item.raw for item in ledger.accepted)
    assert all(device.waiting == 0 for device in stage.devices.values())
    return stage.script, ledger


def _movement_states(ledger: ScenarioLedger, script: Script) -> dict[str, tuple[str, str]]:
    found = {}
    for story in script.crossings:
        movement = decode_movement(ledger.state[f"escort/{story.subject}"])
        found[story.subject] = (movement.state, movement.custody.authority)
    return found


async def test_standard_stories_state_tares_and_send_no_superseded_event(shipped: Scenario, tmp_path: Path) -> None:
    _, ledger = await _play_all(with_crossings(shipped, 4), tmp_path)
    assert {each.kind for each in ledger.accepted}.isdisjoint(f"escort.{event}" for event in GENERAL_FORMS)
    assert {"tare_g" in each.payload for each in ledger.accepted if each.kind == "escort.load"} == {True}
    first, second = (each for each in ledger.accepted if each.kind == "escort.rule")
    (weighing,) = (each for each in ledger.accepted if (each.kind, each.sub) == ("escort.accept", first.sub))
    assert weighing.iat_s * 1000 <= first.payload["happened_ms"] == second.payload["happened_ms"]


async def test_every_story_ends_in_the_state_that_the_script_says(shipped: Scenario, tmp_path: Path) -> None:
    script, ledger = await _play_all(shipped, tmp_path)
    assert _movement_states(ledger, script) == {
        story.subject: (story.final_state, story.custody) for story in script.crossings
    }
    crossed = {ucr for crossing in shipped.crossings for ucr in crossing.declarations}
    for story in script.declarations:
        declaration = decode_declaration(ledger.state[f"declaration/{story.subject}"])
        assert declaration.status == ("cleared" if story.subject in crossed else story.final_state)
    for story in script.refusals:
        assert f"escort/{story.subject}" not in ledger.state


async def test_every_truck_signs_its_whole_track_and_leaves_it_at_a_gateway(shipped: Scenario, tmp_path: Path) -> None:
    script, ledger = await _play_all(shipped, tmp_path)
    signed: list[Any] = [item.payload["batch"] for item in ledger.accepted if "batch" in item.payload]
    assert len(signed) == sum(story.keeps_track for story in script.crossings) == len(ledger.attachments)
    for batch in signed:
        assert check_batch(ledger.attachments[batch["sha256"]], batch).fixes > 1


async def test_ordinary_crossings_have_no_remark_and_both_sides_saw_everything(shipped, tmp_path):
    _, ledger = await _play_all(shipped, tmp_path)
    ordinary = [crossing for crossing in shipped.crossings if not (crossing.seal_broken or crossing.mass_difference)]
    assert len(ordinary) == 8
    for crossing in ordinary:
        movement = decode_movement(ledger.state[f"escort/{crossing.mrn}"])
        assert not summarise_in_state(movement, ledger.state).remarks
        assert {fact.witness for fact in witnessed_facts(movement)} == {BOTH}


async def test_the_special_cases_appear_in_the_records(shipped: Scenario, tmp_path: Path) -> None:
    _, ledger = await _play_all(shipped, tmp_path)
    broken = next(item for item in shipped.crossings if item.seal_broken)
    movement = decode_movement(ledger.state[f"escort/{broken.mrn}"])
    assert movement.incident_count == 1
    assert {seal.state for seal in movement.seals} == {"replaced", "removed"}
    differing = next(item for item in shipped.crossings if item.mass_difference)
    movement = decode_movement(ledger.state[f"escort/{differing.mrn}"])
    assert movement.findings
    assert [each.result for each in timeline_of(movement).rulings] == ["handed_over"]


async def test_a_dispute_can_end_with_the_truck_sent_back(shipped: Scenario, tmp_path: Path) -> None:
    crossings = tuple(
        replace(item, mass_difference=MassDifference(item.mass_g // 2, "returned")) for item in shipped.crossings[:2]
    )
    script, ledger = await _play_all(replace(shipped, crossings=crossings), tmp_path)
    assert {state for state, _ in _movement_states(ledger, script).values()} == {"returned"}
    assert _movement_states(ledger, script) == {
        story.subject: (story.final_state, story.custody) for story in script.crossings
    }


@pytest.mark.parametrize("after_positions", [0, 5])
async def test_a_seal_may_break_anywhere_on_the_way_to_the_border(
    shipped: Scenario, tmp_path: Path, after_positions: int
) -> None:
    crossing = next(item for item in shipped.crossings if item.seal_broken)
    assert crossing.seal_broken is not None
    crossing = replace(crossing, seal_broken=replace(crossing.seal_broken, after_positions=after_positions))
    script, ledger = await _play_all(replace(shipped, crossings=(crossing,)), tmp_path)
    assert _movement_states(ledger, script)[crossing.mrn][0] == "discharged"


async def test_a_scenario_grown_to_many_trucks_plays_to_its_end(shipped: Scenario, tmp_path: Path) -> None:
    script, ledger = await _play_all(with_crossings(shipped, 32), tmp_path)
    assert [state for state, _ in _movement_states(ledger, script).values()] == ["discharged"] * 32


async def test_lost_responses_cause_resends_but_no_duplicates(shipped: Scenario, tmp_path: Path) -> None:
    scenario = with_crossings(shipped, 4)
    stage, ledger, keys = make_stage(scenario, tmp_path)
    ledger.lost_answers_percent = 20
    await stage.enrol(keys)
    await stage.play_declarations()
    await stage.play_crossings()
    assert stage.records.resent > 10
    assert len({item.id for item in ledger.accepted}) == len(ledger.accepted) == stage.records.final


async def test_trucks_keep_signing_during_an_outage_and_survive_a_power_cut(shipped: Scenario, tmp_path: Path) -> None:
    scenario = replace(with_crossings(shipped, 4), pace=ScenarioTiming(0, 30))
    stage, ledger, keys = make_stage(scenario, tmp_path)
    await stage.enrol(keys)
    await stage.play_declarations()
    crossings = asyncio.create_task(stage.play_crossings())
    await until(lambda: stage.trucks_driving() >= 2)
    ledger.missing = ("cn-gacc",)
    size, signed = len(ledger.accepted), stage.records.signed
    await until(lambda: stage.records.signed > signed)
    await asyncio.sleep(0.5)
    assert len(ledger.accepted) == size
    waiting = {name: device.waiting for name, device in stage.devices.items() if device.waiting}
    assert waiting
    for name, count in waiting.items():
        assert stage.devices[name].lose_power() == count
    ledger.missing = ()
    await crossings
    assert len({item.id for item in ledger.accepted}) == len(ledger.accepted) == stage.records.final
    put_off = [reason for item in stage.records.deliveries.values() for reason in item.put_off]
    assert {reason.missing_authorities for reason in put_off} == {("cn-gacc",)}


async def test_an_answer_that_the_script_does_not_expect_stops_the_run(shipped: Scenario, tmp_path: Path) -> None:
    stage, _, keys = make_stage(with_crossings(shipped, 2), tmp_path)
    await stage.enrol(keys)
    # No declaration was ever lodged.
    with pytest.raises(CheckFailed, match=r"escort\.plan of .*: expected accepted, got movement_declaration_unknown"):
        await stage.play_crossings()


async def test_an_acceptance_where_the_script_expects_a_refusal_stops_the_run(
    shipped: Scenario, tmp_path: Path
) -> None:
    stage, _, keys = make_stage(shipped, tmp_path)
    await stage.enrol(keys)
    await stage.play_declarations()
    story = stage.script.crossings[0]
    wrong = replace(story, steps=(replace(story.steps[0], outcome="declaration_not_released"),))
    stage.script = replace(stage.script, refusals=(wrong,))
    with pytest.raises(CheckFailed, match="expected declaration_not_released, got accepted"):
        await stage.play_refusals()


def test_a_pass_is_about_twenty_statements_by_at_least_four_signers_on_both_sides(shipped: Scenario) -> None:
    for story in write_script(shipped).crossings:
        assert 19 <= story.accepted <= 24
        assert len({step.actor for step in story.steps}) >= 4
        assert {step.authority for step in story.steps} == {"kz-kgd", "cn-gacc"}


def test_truck_and_gate_report_the_border_in_either_order(shipped: Scenario) -> None:
    first = Counter(
        next(step.actor for step in story.steps if step.kind == "escort.reach_border").split("/")[1]
        for story in write_script(shipped).crossings
    )
    assert set(first) > {"truck"}


async def test_the_documented_scenario_is_complete_and_plays_to_its_end(tmp_path: Path) -> None:
    path = Path(__file__).parents[3] / "docs/examples/scenario.toml"
    script, ledger = await _play_all(replace(load_scenario(path), pace=AT_ONCE), tmp_path / "outboxes")
    assert [state for state, _ in _movement_states(ledger, script).values()] == ["returned"]


async def test_the_documented_custom_story_plays_to_its_end(tmp_path: Path) -> None:
    docs = Path(__file__).parents[3] / "docs"
    section = (docs / "reference/demo.md").read_text().split("### Step by step")[1]
    told = section.split("```toml\n")[1].split("```")[0]
    usual = (docs / "examples/scenario.toml").read_text().split("[crossings.seal_broken]")[0]
    path = tmp_path / "told.toml"
    path.write_text("\n".join(line for line in usual.splitlines() if not line.startswith("positions_")) + "\n" + told)
    script, ledger = await _play_all(replace(load_scenario(path), pace=AT_ONCE), tmp_path / "outboxes")
    assert [state for state, _ in _movement_states(ledger, script).values()] == ["discharged"]
    assert script.crossings[0].count("escort.position") == 3
