"""A healthy simulated network on a slow link, driven step by step, for figures in virtual time."""

import contextlib
import dataclasses
from collections.abc import Callable, Iterator

from comity._nodes.config import LinkSettings, Tuning
from tests.simulation.border_link import BorderLink, LinkSpeed
from tests.simulation.clients import Errand
from tests.simulation.node import Node
from tests.simulation.simulation import Simulation, _clear_up, quiet
from tests.simulation.watching import watching
from tests.simulation.world import MS, S

KZ, CN = "kz-kgd", "cn-gacc"
USUAL = LinkSpeed(200 * MS, 2_000_000)


class TwoSites:
    """Two validators a side with the default tuning. The oracle watches, and allows no election after the start."""

    def __init__(self, simulation: Simulation) -> None:
        self.simulation = simulation
        self.world = simulation.world
        self.nodes = simulation.nodes
        assert simulation.links.border_link is not None
        self.border_link: BorderLink = simulation.links.border_link
        self.clients = {client.authority: client for client in simulation.clients}

    def run(self, duration_us: int) -> None:
        self.world.run_until(self.world.now_us + duration_us)

    def wait(self, condition: Callable[[], object], within_us: int = 60 * S) -> int:
        """Run until a condition is true, and return how long that took."""
        began_us = self.world.now_us
        self.world.run_until(began_us + within_us, lambda: bool(condition()))
        assert condition(), f"not within {within_us / S} s"
        return self.world.now_us - began_us

    def leader(self) -> Node | None:
        return next((node for node in self.nodes.values() if node.validator and node.validator.ordering.leading), None)

    def use(self, name: str) -> None:
        """Make an authority's client submit to this validator only, as a gateway does."""
        self.clients[self.nodes[name].authority].nodes = [self.nodes[name]]

    def is_final(self, errand: Errand, authority: str) -> bool:
        validator = self.clients[authority].nodes[0].validator
        return errand.accepted_at is not None and validator.finality.final_size > errand.accepted_at

    def round_trips_to_final(self, authority: str) -> float:
        """Submit a small statement, and return how long it took until it was final on that side."""
        errand = self.clients[authority].fresh()
        self.clients[authority].send([errand])
        return self.wait(lambda: self.is_final(errand, authority)) / self.border_link.speed.round_trip_us

    def accepted_bytes(self, authority: str) -> int:
        errands = self.simulation.bulk[authority].errands
        return sum(len(errand.raw) for errand in errands if errand.accepted_at is not None)

    def lodge(self, authority: str, count: int) -> int:
        """Lodge large declarations at once, and return how long it took until all were accepted."""
        sender = self.simulation.bulk[authority]
        expected = len(sender.errands) + count
        sender.burst(count)
        return self.wait(lambda: sum(errand.accepted_at is not None for errand in sender.errands) == expected, 300 * S)


@contextlib.contextmanager
def two_sites(speed: LinkSpeed = USUAL, seed: int = 0, **tuning: int) -> Iterator[TwoSites]:
    """Start a network that prefers a leader in Kazakhstan, and wait until it has one."""
    with quiet():
        simulation = Simulation(seed, shape=f"{KZ}:2 {CN}:2", season="slow_link", border_link=speed)
        try:
            with watching(simulation.oracle):
                yield _started(simulation, Tuning(signature_threads=2, **tuning))
        finally:
            for node in simulation.nodes.values():
                if node.loop is not None:
                    node.loop.kill()
            _clear_up()


def _started(simulation: Simulation, tuning: Tuning) -> TwoSites:
    sites = TwoSites(simulation)
    for node in sites.nodes.values():
        node.config = dataclasses.replace(node.config, tuning=tuning, line=LinkSettings(leader=KZ))
        node.start()
    sites.wait(lambda: (leader := sites.leader()) is not None and leader.authority == KZ)
    sites.use(f"{KZ}-1")
    sites.use(f"{CN}-1")
    for authority in (KZ, CN):
        simulation.bulk[authority].burst(0)
        sites.round_trips_to_final(authority)
    sites.run(2 * S)
    simulation.oracle.leader_must_stay = True
    return sites
