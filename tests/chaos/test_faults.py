"""File faults really corrupt files and follow the seed; victims are chosen by role."""

import random
from pathlib import Path
from typing import cast
from unittest.mock import Mock

import pytest

from comity._nodes.config import load_gateway_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.chaos.cluster import Cluster
from tests.chaos.faults import Hands, files, resolve
from tests.chaos.faults.files import EXIT_CONTRADICTS_ITSELF, flip_bits, mend_late, truncate_file
from tests.chaos.link import Link
from tests.chaos.machine import CLOCK, DISKS, SWITCH, Ability
from tests.chaos.operators import ChaosOperators
from tests.chaos.schedule import ANY, FOLLOWER, LEADER

VALIDATORS = ["cn-1", "cn-2", "kz-1", "kz-2"]


class _Cluster:
    """What faults ask of a cluster, without one."""

    def __init__(self, leader: str | None = None) -> None:
        self.validators = VALIDATORS
        self.links: dict[tuple[str, str], Link] = {}
        self._leader = leader

    def leader(self) -> str | None:
        return self._leader

    def set_links(self, links: dict[tuple[str, str], Link]) -> None:
        self.links = dict(links)


@pytest.mark.parametrize("seed", range(20))
def test_a_truncated_file_is_shorter(tmp_path: Path, seed: int) -> None:
    path = tmp_path / "000003.log"
    path.write_bytes(b"x" * 100)
    truncate_file(path, random.Random(seed))
    assert path.stat().st_size < 100


@pytest.mark.parametrize("seed", range(50))
def test_flipped_bits_change_exactly_one_byte(tmp_path: Path, seed: int) -> None:
    path = tmp_path / "000003.log"
    before = bytes(range(100))
    path.write_bytes(before)
    flip_bits(path, random.Random(seed))
    assert sum(old != new for old, new in zip(before, path.read_bytes(), strict=True)) == 1


@pytest.mark.parametrize("seed", range(10))
def test_a_victim_has_the_role_that_was_drawn(seed: int) -> None:
    cluster, rng = cast("Cluster", _Cluster("kz-2")), random.Random(seed)
    assert resolve(cluster, LEADER, rng, frozenset()) == "kz-2"
    assert resolve(cluster, FOLLOWER, rng, frozenset()) != "kz-2"
    assert resolve(cluster, LEADER, rng, frozenset(("kz-2",))) != "kz-2"
    assert resolve(cluster, ANY, rng, frozenset(VALIDATORS[:3])) == "kz-2"


def test_a_victim_is_chosen_even_without_a_leader() -> None:
    assert resolve(cast("Cluster", _Cluster(None)), LEADER, random.Random(1), frozenset()) in VALIDATORS


def test_two_faults_on_one_link_add_up_and_a_cut_wins_until_it_is_lifted() -> None:
    cluster = _Cluster()
    hands = Hands(cast("Cluster", cluster))
    pair = ("kz-1", "cn-1")
    cut = hands.lay({pair: Link(blocked=True)})
    slow = hands.lay({pair: Link(delay_ms=5), ("cn-1", "kz-1"): Link(delay_ms=5)})
    assert cluster.links == {pair: Link(blocked=True), ("cn-1", "kz-1"): Link(delay_ms=5)}
    hands.lift(cut)
    assert cluster.links[pair] == Link(delay_ms=5)
    hands.lift(slow)
    assert cluster.links == {}


class _Node:
    running = False
    exit_status = EXIT_CONTRADICTS_ITSELF


class _Damaged:
    """A cluster of which one validator ended with 4: `comity storage repair` ends with `repaired`."""

    def __init__(self, repaired: int) -> None:
        self.nodes = {name: _Node() for name in VALIDATORS}
        self.started: list[str] = []
        self._repaired = repaired

    def data_of(self, name: str) -> Path:
        return Path(name)

    def storage(self, command: str, data: Path) -> tuple[int, str]:
        assert command == "repair"
        return self._repaired, "the verdict"

    def start(self, name: str) -> None:
        self.started.append(name)


def late(repaired: int, monkeypatch: pytest.MonkeyPatch) -> tuple[_Damaged, str | None, list[str]]:
    cluster, replaced = _Damaged(repaired), []

    def replace(hands: Hands, lost: str) -> str:
        replaced.append(lost)
        return "kz-3"

    monkeypatch.setattr(files, "replace_lost", replace)
    hands = Hands(cast("Cluster", cluster))
    hands.damaged.add("kz-1")
    done = mend_late(hands, "kz-1")
    # Once is enough: whoever ends again after that has another reason, and it is a finding.
    assert mend_late(hands, "kz-1") is None
    return cluster, done, replaced


def test_a_validator_that_finds_ledger_corruption_late_is_repaired_and_restarted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    cluster, done, replaced = late(0, monkeypatch)
    assert (cluster.started, replaced) == (["kz-1"], [])
    assert done is not None
    assert done.endswith("comity storage repair: the verdict")


def test_a_validator_that_finds_raft_log_corruption_late_is_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, done, replaced = late(1, monkeypatch)
    assert (cluster.started, replaced) == ([], ["kz-1"])
    assert done is not None
    assert "kz-3 took its place" in done


def test_a_validator_that_exits_without_injected_damage_is_not_repaired(monkeypatch: pytest.MonkeyPatch) -> None:
    assert mend_late(Hands(cast("Cluster", _Damaged(0))), "kz-1") is None


@pytest.mark.parametrize(("status", "starved", "is_started"), [(3, True, True), (3, False, False), (1, True, False)])
def test_only_a_validator_with_a_late_write_failure_is_restarted_and_only_once(
    status: int, starved: bool, is_started: bool
) -> None:
    cluster = _Damaged(0)
    cluster.nodes["kz-1"].exit_status = status
    hands = Hands(cast("Cluster", cluster))
    hands.starved |= {"kz-1"} if starved else set()
    assert (hands.start_late("kz-1") is not None, cluster.started) == (is_started, ["kz-1"] if is_started else [])
    # Whoever ends again after that has another reason, and it is a finding.
    assert hands.start_late("kz-1") is None


def test_damage_that_the_scrub_has_not_reached_is_repaired_before_the_next_fault(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "ledger").mkdir()
    (tmp_path / "ledger" / "000005.ldb").write_bytes(bytes(100))
    cluster = Mock(validators=["kz-1"], nodes={"kz-1": Mock(running=True)})
    cluster.data_of.return_value, cluster.metric.return_value, cluster.wait_ready.return_value = tmp_path, 0.0, {}
    cluster.storage.side_effect = [(1, "damaged"), (0, "set aside")]
    monkeypatch.setattr(files, "SCRUB_TIMEOUT_S", 0.0)
    files.flipped_while_running(Hands(cluster), "kz-1", random.Random(1)).heal()
    assert [each.args[0] for each in cluster.storage.call_args_list] == ["check", "repair"]


@pytest.mark.parametrize(("status", "violations"), [(0, 0), (EXIT_CONTRADICTS_ITSELF, 1)])
def test_a_check_that_misses_the_damage_which_ended_a_validator_is_a_violation(status, violations) -> None:
    cluster = Mock(validators=["kz-1"], nodes={"kz-1": Mock(running=False)})
    cluster.stop.return_value, cluster.storage.return_value, cluster.wait_ready.return_value = status, (0, "whole"), {}
    hands = Hands(cluster)
    hands.damaged.add("kz-1")
    assert sum(note.startswith("violation: ") for note in files._look_after(hands, "kz-1")[1]) == violations


@pytest.mark.parametrize(("minutes", "goes_on"), [(0, False), (60, True), (1440, True)])
def test_a_longer_run_has_more_spare_machines_and_detects_when_they_run_out(tmp_path: Path, minutes, goes_on) -> None:
    nothing = {name: Ability(name, False, "a test") for name in (SWITCH, DISKS, CLOCK)}
    cluster = Cluster(tmp_path, nothing, seed=1, minutes=minutes)
    cluster.network = init_network(tmp_path / "network", origin="a.example/b", authorities=[("kz", "KZ"), ("cn", "CN")])
    cluster._machines = cluster._name_machines()
    assert len(cluster._machines) < 255
    assert cluster.has_machines_for_a_round
    cluster.nodes.update({f"kz-{number}": Mock() for number in range(1, 16)})
    assert cluster.has_machines_for_a_round is goes_on


def test_a_successor_replaces_the_lost_validator_at_the_gateway(tmp_path: Path) -> None:
    nothing = {name: Ability(name, False, "a test") for name in (SWITCH, DISKS, CLOCK)}
    cluster = Cluster(tmp_path, nothing, seed=1)
    cluster.network = init_network(
        tmp_path / "network", origin="a.example/b", authorities=[("kz", "KZ"), ("cn", "CN")], validators_per_authority=2
    )
    for validator in cluster.network.validators:
        cluster._add_node(validator.name, "validator", validator.config)
    for gateway in cluster.network.gateways:
        cluster._add_node(gateway.name, "gateway", gateway.config)
    made = ChaosOperators(cluster).make("kz-3", like="kz-2", to_stay=True)
    before = cluster.validators
    cluster.succeed("kz-1", "kz-3")
    assert cluster.validators == [{"kz-1": "kz-3"}.get(name, name) for name in before]
    assert cluster.members("kz") == ["kz-3", "kz-2"]
    assert set(cluster.ever) == {*before, "kz-3"}
    assert cluster.data_of("kz-1") != cluster.data_of("kz-3")
    listed = {
        item.authority: [each.name for each in load_gateway_config(item.config).validators]
        for item in cluster.network.gateways
    }
    assert listed == {"kz": ["kz-3", "kz-2"], "cn": ["cn-1", "cn-2"]}
    (gateway,) = (item for item in cluster.network.gateways if item.authority == "kz")
    ports = {each.name: each.port for each in load_gateway_config(gateway.config).validators}
    assert ports["kz-3"] == made.service_address.port
