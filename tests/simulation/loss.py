"""The scenario in which an authority loses all its machines at once, and its operators recover with new ones.

The loss happens amid other faults, but while no membership change is in progress and the other authority has all its
voters: the registrars cannot recover from more. The lost machines either stay down, or return with their disks, votes
and keys after they have been declared lost.
"""

from comity._ledger.tlog.membership import Role
from tests.simulation.links import Links
from tests.simulation.node import Node
from tests.simulation.operators import SimulatedOperators
from tests.simulation.oracle import Oracle
from tests.simulation.world import MS, S, VirtualWorld

LOOK_US = 3 * MS
# The part of the runs in which some of the machines come back.
BACK = 0.5
# The part in which it is waited for a moment at which something is executed and not final.
UNFINISHED = 0.5
# The part in which one of those who are left has less than another.
BEHIND = 0.5


class Loss:
    """The loss of an authority's machines. `burnt` lists them once it has happened."""

    def __init__(
        self, world: VirtualWorld, links: Links, oracle: Oracle, nodes: dict[str, Node], operators: SimulatedOperators
    ) -> None:
        self.world = world
        self.links = links
        self.oracle = oracle
        self.nodes = nodes
        self.operators = operators
        self.burnt: list[str] = []
        # At a moment at which the others have executed what is not final, and will not be without the lost.
        self.unfinished = world.rng.random() < UNFINISHED
        self.behind = world.rng.random() < BEHIND

    def begin(self, trouble_us: int) -> None:
        """Some time after a quarter of the trouble."""
        self.world.after(trouble_us // 4 + self.world.rng.randrange(trouble_us // 4), self._look)

    def _look(self) -> None:
        if self.operators.finishing:
            return
        self.operators.resting = True
        party = self._party()
        if party is None:
            self.world.after(LOOK_US, self._look)
            return
        if self.behind:
            self.behind = False
            if self._leave_behind(party):
                return
        self._burn(party)

    def _leave_behind(self, party: str) -> bool:
        """Shortly before, one of the others hears nothing any more: it has less than its colleague."""
        voters = self.oracle.ordered.present.incoming.of("voter", "witness")
        spare = [
            name
            for name in sorted(voters)
            if self.nodes[name].authority != party and self.oracle.ordered.present.may_commit(voters - {name})
        ]
        if not spare:
            return False
        name = self.world.rng.choice(spare)
        pairs = {(name, other) for other in self.nodes} | {(other, name) for other in self.nodes}
        self.links.block(pairs)
        self.world.note(f"left behind: {name}")

        def go_on() -> None:
            if not self.operators.finishing:
                self._burn(party)
            self.links.blocked -= pairs

        self.world.after(self.world.rng.randrange(100 * MS, 900 * MS), go_on)
        return True

    def _burn(self, party: str) -> None:
        self.burnt = [name for name, node in self.nodes.items() if node.authority == party and node.present]
        self.world.faults["authority lost for good"] += 1
        self.world.note(f"lost for good: {', '.join(self.burnt)}")
        for name in self.burnt:
            self.nodes[name].crash(keep_unsynced=self.world.rng.random() < 0.5)
            self.nodes[name].lost = "burnt"
        self.operators.burnt, self.operators.resting = party, False
        if self.world.rng.random() < BACK:
            self.world.after(self.world.rng.randrange(1 * S, 8 * S), self._come_back)

    def _party(self) -> str | None:
        """Whose machines can be gone without the log that the others have being in doubt."""
        register, operators = self.operators.register, self.operators
        if operators.pending or self.oracle.ordered.present.outgoing is not None:
            return None
        if len(self.oracle.ordered.registers) != register.number + 1:
            return None
        sound = {
            party: all(self._sound(member.name) for member in register.of(Role.VOTER, party))
            for party in register.authorities
        }
        parties = [
            party
            for party in register.authorities
            if operators.free(party)
            and all(sound[other] for other in register.authorities if other != party)
            and (not self.unfinished or self._has_unfinished(party))
        ]
        return self.world.rng.choice(parties) if parties else None

    def _has_unfinished(self, party: str) -> bool:
        left = [
            node.validator for node in self.nodes.values() if node.authority != party and node.validator is not None
        ]
        return max(each.finality.final_size for each in left) < max(each.chain.size for each in left)

    def _sound(self, name: str) -> bool:
        """Whether it is there, and knows that the last change of the membership is committed."""
        node = self.nodes[name]
        if node.lost is not None or any(platter.flipped for platter in node.disk.platters.values()):
            return False
        return node.validator is not None and not node.validator.ordering._node.status().change_pending

    def _come_back(self) -> None:
        """Somebody has found the machines, and plugs them in. Before anybody knows that they are lost they are not."""
        told = (node.validator is not None and node.validator.roster.recovery() for node in self.nodes.values())
        if self.operators.burnt is not None and not any(told):
            self.world.after(LOOK_US, self._come_back)
            return
        for name in self.burnt:
            if self.world.rng.random() < 0.7:
                self.world.faults["back from the dead"] += 1
                self.nodes[name].lost = None
                self.nodes[name].start()
