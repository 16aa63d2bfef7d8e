"""The context that a fault uses, and the handle with which it is healed.

A fault is a function of the context, the resolved victim and a seeded generator. It injects the fault and returns a
`Held`: a description, the affected nodes, and a heal function. Healing restores the machine and restarts stopped nodes;
the runner and the checker decide whether the network recovered.

Faults block and run in a thread, so that the load continues.
"""

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from comity._nodes.exit_status import EXIT_UNAVAILABLE
from tests.chaos.cluster import Cluster
from tests.chaos.link import Link
from tests.chaos.operators import ChaosOperators

ENDS_WITHIN_S: Final = 3.0


@dataclass(slots=True)
class Held:
    """An active fault."""

    what: str
    touched: tuple[str, ...]
    heal: Callable[[], None]
    notes: list[str] = field(default_factory=list)
    # It is within what the nodes tolerate, so it raises no condition.
    is_tolerated: bool = False


class Hands:
    """The context of a fault: the cluster, and the links that several faults may have changed."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        # Validators that run on damaged files: the damage was not needed yet, and may be met at any time.
        self.damaged: set[str] = set()
        # Those to whom the machine refused a write: LevelDB may say so much later, and the validator then ends.
        self.starved: set[str] = set()
        self._links: dict[int, Mapping[tuple[str, str], Link]] = {}
        self._next = 0
        self._operators: ChaosOperators | None = None

    def operators(self) -> ChaosOperators:
        """Return the operators. One instance serves the whole run, because it tracks the membership."""
        if self._operators is None:
            self._operators = ChaosOperators(self.cluster)
        return self._operators

    def lay(self, links: Mapping[tuple[str, str], Link]) -> int:
        self._next += 1
        self._links[self._next] = links
        self._set()
        return self._next

    def lift(self, handle: int) -> None:
        del self._links[handle]
        self._set()

    def _set(self) -> None:
        merged: dict[tuple[str, str], Link] = {}
        for links in self._links.values():
            for direction, link in links.items():
                there = merged.get(direction)
                if there is None or not there.blocked:
                    merged[direction] = link
        self.cluster.set_links(merged)

    def start(self, *names: str) -> None:
        for name in names:
            if not self.cluster.nodes[name].running:
                self.cluster.start(name)

    def start_when_it_ends(self, name: str) -> None:
        """Restart a validator when it exits after a failed write, as systemd would."""
        self.starved.add(name)
        ends_by_s = time.monotonic() + ENDS_WITHIN_S
        while self.cluster.nodes[name].running and time.monotonic() < ends_by_s:
            time.sleep(0.05)
        self.start(name)

    def start_late(self, name: str) -> str | None:
        """Restart a validator whose write failed after its round. Return what was done, or None."""
        node = self.cluster.nodes[name]
        if name not in self.starved or node.running or node.exit_status != EXIT_UNAVAILABLE:
            return None
        self.starved.discard(name)
        self.start(name)
        return f"{name} met a write that had failed, ended, and was started again, as systemd does"
