"""Gives a run a history that is long enough for newcomers to start without it, and keeps them without it for a while.

Left alone, a newcomer would fetch the few missing bundles within milliseconds. Here nobody sends them for a drawn time,
so that it executes repeats, answers reads, cosigns and crashes while it lacks them.
"""

from collections.abc import Callable

from comity._nodes.proto import peer_pb2
from tests.simulation.clients import Errand, SimulatedClient
from tests.simulation.links import Links
from tests.simulation.node import Node
from tests.simulation.world import MS, S, VirtualWorld

BATCH = 40
LOOK_US = 50 * MS
# The share of requests for old entries that are served during the trouble.
SERVED = (0.0, 0.0, 0.3)


class OldEntries:
    def __init__(
        self,
        world: VirtualWorld,
        links: Links,
        nodes: dict[str, Node],
        clients: list[SimulatedClient],
        is_healed: Callable[[], bool],
    ) -> None:
        self.is_healed = is_healed
        self.world = world
        self.links = links
        self.nodes = nodes
        self.clients = clients
        self.served = world.rng.choice(SERVED)
        self.old: list[tuple[SimulatedClient, Errand]] = []
        self._starts: dict[str, int] = {}

    def write_history(self, statements: int) -> None:
        """Run without faults until that many statements are final, and their summaries are cosigned."""
        world = self.world
        while len(self.old) < statements:
            batch = [(client, client.fresh()) for client in self.clients for _ in range(BATCH)]
            self.old += batch
            for client in self.clients:
                client.send([errand for sender, errand in batch if sender is client])
            world.run_until(world.now_us + 20 * S, lambda: all(errand.done for _, errand in self.old))
        world.run_until(world.now_us + 3 * S)
        self.links.withholds = self._withholds
        self._look()

    def release(self) -> None:
        self.served = 1.0

    def _withholds(self, request: peer_pb2.FetchRequest) -> bool:
        return request.bundles_until > 0 and self.world.rng.random() >= self.served

    def _look(self) -> None:
        """While somebody lacks old entries, it is asked about them, and it crashes more often than the others."""
        world = self.world
        for node in self.nodes.values():
            validator = node.validator
            if validator is None or validator.chain._gap is None:
                continue
            if self._starts.setdefault(node.name, node.starts) != node.starts:
                self._starts[node.name] = node.starts
                world.faults["restart without old entries"] += 1
            intent = validator.execution.intent
            if intent is not None and intent.size > 1:
                world.faults["cosigning without old entries"] += 1
            client, errand = world.rng.choice(self.old)
            if client.resting or world.rng.random() < 0.5:
                continue
            client.read(errand, node)
            client.send([errand])
            client.reuse_cti()
            if not self.is_healed() and node.disk.crash_at is None and world.rng.random() < 0.05:
                node.disk.crash_at = node.disk.operations + world.rng.choice((1, 2, 5))
        if self.served < 1.0:
            world.after(LOOK_US, self._look)
