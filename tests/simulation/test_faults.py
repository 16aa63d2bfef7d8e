"""Faults that are triggered by an event."""

from tests.simulation.faults import JOINT_WITHIN_US
from tests.simulation.membership import InForce, Members
from tests.simulation.simulation import Simulation

PARTIES = {name: name.rpartition("-")[0] for name in ("kz-kgd-1", "kz-kgd-2", "kz-kgd-3", "cn-gacc-1", "cn-gacc-2")}
BEFORE = Members(dict.fromkeys(("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2"), "voter"), PARTIES)
AFTER = Members(dict.fromkeys(("kz-kgd-2", "kz-kgd-3", "cn-gacc-1", "cn-gacc-2"), "voter"), PARTIES)


def test_a_departing_member_is_cut_off_only_once_the_change_is_joint() -> None:
    simulation = Simulation(1, shape="kz-kgd:2 cn-gacc:2", season="renewals")
    world, faults, blocked = simulation.world, simulation.faults, simulation.links.blocked
    present = [InForce(BEFORE)]
    faults.in_force = lambda _: present[0]
    faults._cut_leaving(simulation.nodes["cn-gacc-1"])
    world.run_until(JOINT_WITHIN_US // 2)
    assert not blocked
    present[0] = InForce(AFTER, BEFORE)
    world.run_until(JOINT_WITHIN_US // 2 + 20_000)
    assert {name for pair in blocked for name in pair} == set(simulation.nodes)
    assert all("kz-kgd-1" in pair for pair in blocked)
