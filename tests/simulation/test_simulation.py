"""A few seeds of the whole network, and a check that a seed is deterministic. `make simulate` runs many more."""

import os
import subprocess
import sys

import pytest

from comity._ledger.tlog.membership import Step, StepAction
from comity._nodes.proto import peer_pb2
from tests.simulation.node import Node
from tests.simulation.simulation import Simulation, simulate

# Not chosen for what happens in them: fresh ones are run by `make simulate`.
SEEDS = (1, 2, 3, 4)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_network_under_faults_keeps_every_invariant(seed: int) -> None:
    result = simulate(seed, trouble_us=4_000_000)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert result.answers > 0
    assert result.blocks > 0


@pytest.mark.parametrize("seed", [1, 2])
def test_a_network_with_membership_changes_keeps_every_invariant(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without liars and broken disks: operators give up a change that would leave one of them a vote."""
    monkeypatch.setattr("tests.simulation.simulation.LIARS", 0)

    def prepare(simulation: Simulation) -> None:
        simulation.faults.kinds = tuple(kind for kind in simulation.faults.kinds if kind != "flip")

    shape = "kz-kgd:2 cn-gacc:2"
    result = simulate(seed, trouble_us=3_000_000, changing=True, shape=shape, prepare=prepare)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert result.faults["membership changed"] > 0


def test_the_trace_of_events_says_who_the_members_are_after_each_change() -> None:
    result = simulate(1, trouble_us=3_000_000, changing=True, shape="kz-kgd:2 cn-gacc:2", events=True)
    members = [event["members"] for event in result.events if event["event"] == "membership"]
    assert len(members) == result.faults["membership changed"] + result.faults.get("joint configuration left", 0)
    assert all("kz-kgd-" in each and "cn-gacc-" in each for each in members)


def test_a_seed_gives_the_same_run_under_any_python_hash_seed() -> None:
    program = "from tests.simulation.simulation import simulate; print(simulate(5, trouble_us=2_000_000).trace_hash)"
    found = {
        subprocess.run(
            [sys.executable, "-c", program],
            env=os.environ | {"PYTHONHASHSEED": hash_seed},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for hash_seed in ("1", "2")
    }
    assert found == {simulate(5, trouble_us=2_000_000).trace_hash + "\n"}


@pytest.mark.parametrize("seed", [1, 2])
def test_a_time_server_that_was_an_hour_ahead_blocks_nobody(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Both validators of the side that leads follow it for three seconds. What they wrote down then must not be left to
    stand in everybody's way until its time has come, nor may they go on to sign with that time.
    """
    for chance in ("LIARS", "SEASONAL", "STORMY", "SILENT", "CHANGING"):
        monkeypatch.setattr(f"tests.simulation.simulation.{chance}", 0)
    sizes: list[int] = []
    signed_ahead_s: list[int] = []

    def prepare(simulation: Simulation) -> None:
        world, nodes = simulation.world, simulation.nodes.values()
        simulation.faults.begin = lambda: None  # type: ignore[method-assign]

        def step() -> None:
            leader = next(node for node in nodes if node.validator and node.validator.ordering.leading)
            colleagues = [node for node in nodes if node.authority == leader.authority]
            set_clocks(colleagues, 3_600_000)
            world.after(3_000_000, lambda: set_clocks(colleagues, 0))

        def set_clocks(at: list[Node], error_ms: int) -> None:
            for node in at:
                node.clock_error_ms = error_ms

        def look() -> None:
            validators = [node.validator for node in nodes if node.validator]
            sizes.append(min(validator.chain.size for validator in validators))
            signed_ahead_s.extend(
                times.time_s - validator.clock.now_ms() // 1000
                for validator in validators
                for times in validator.finality.times.values()
            )

        world.at(4_000_000, step)
        world.at(8_000_000, look)
        world.at(14_000_000, look)

    result = simulate(seed, trouble_us=15_000_000, shape="kz-kgd:2 cn-gacc:2", prepare=prepare)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert sizes[0] < sizes[1]
    assert max(signed_ahead_s) < 5


@pytest.mark.parametrize("seed", [1, 2])
def test_a_validator_rejoins_after_all_members_it_knew_were_replaced(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It calls machines that are gone, never heard of those that call it, and nobody keeps the order that it lacks."""
    for chance in ("LIARS", "SEASONAL", "STORMY", "SILENT"):
        monkeypatch.setattr(f"tests.simulation.simulation.{chance}", 0)
    away = "kz-kgd-2"

    def prepare(simulation: Simulation) -> None:
        simulation.faults.begin = lambda: None  # type: ignore[method-assign]
        world, operators, newcomers = simulation.world, simulation.operators, simulation.corridor.newcomers
        assert operators is not None
        changes = [
            [newcomers[away]],
            [newcomers["kz-kgd-3"], newcomers["cn-gacc-2"]],
            [Step(StepAction.PROMOTE, "kz-kgd-3"), Step(StepAction.REMOVE, "kz-kgd-1")],
            [Step(StepAction.PROMOTE, "cn-gacc-2"), Step(StepAction.REMOVE, "cn-gacc-1")],
        ]
        operators.competing = 0
        node = simulation.nodes[away]

        def draw() -> list[Step]:
            if len(changes) == 3 and node.up:
                # From now on, until the trouble is over.
                if node.validator is None or node.validator.roster.committed.number != 1:
                    return []
                node.crash(keep_unsynced=True)
            return changes.pop(0) if changes else []

        monkeypatch.setattr(operators, "_draw", draw)
        world.at(24_000_000, lambda: gone.extend(name for name in simulation.oracle.ordered.removed))

    gone: list[str] = []
    shape = "kz-kgd:1 cn-gacc:1"
    result = simulate(seed, trouble_us=25_000_000, shape=shape, changing=True, tail_entries=8, prepare=prepare)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert gone == ["kz-kgd-1", "cn-gacc-1"]


# Found by fresh seeds. 32: a newcomer comes up after all whom it was set up to know were removed. 86: one that stood
# still executes everything after those who had made it final lost their votes, and nothing new is ordered.
@pytest.mark.parametrize("seed", [32, 86])
def test_machines_of_both_sides_are_replaced_at_once_and_nobody_is_left_behind(seed: int) -> None:
    result = simulate(seed, season="renewals")
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert result.faults["joint configuration left"] > 0


def test_a_dishonest_validator_stalls_the_other_authority_only_while_its_colleague_is_offline(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Nobody but the liar speaks for its authority: the others halt in doubt. Once its colleague is back they go on by
    themselves. They waited for people to start them again, and a restart of one machine was enough for that.
    """
    for chance in ("SEASONAL", "STORMY", "SILENT", "CHANGING"):
        monkeypatch.setattr(f"tests.simulation.simulation.{chance}", 0)
    in_doubt: list[str] = []

    def prepare(simulation: Simulation) -> None:
        nodes = simulation.nodes.values()
        simulation.faults.begin = lambda: None  # type: ignore[method-assign]
        liar = next(node for node in nodes if node.lies)
        colleague = next(node for node in nodes if node.authority == liar.authority and node is not liar)
        lie = simulation.links.lies[liar.name]

        def never_the_truth(to: str, envelope: peer_pb2.Envelope) -> peer_pb2.Envelope | None:
            if simulation.world.now_us < 3_200_000 or envelope.WhichOneof("body") != "cosignatures":
                return envelope
            told = lie(to, envelope)
            return None if told is envelope else told

        simulation.links.lies[liar.name] = never_the_truth

        def look() -> None:
            in_doubt.extend(node.name for node in nodes if node.validator and node.validator.halted)

        simulation.world.at(3_000_000, lambda: colleague.crash(keep_unsynced=True))
        simulation.world.at(13_900_000, look)
        simulation.world.at(14_000_000, colleague.start)

    result = simulate(1, trouble_us=15_000_000, shape="kz-kgd:2 cn-gacc:2", liar="two_cosignatures", prepare=prepare)
    assert len(in_doubt) == 2
    assert result.violation is None, "\n".join(result.trace[-40:])
