"""A simulation in which an authority loses all its machines, and both authorities sign a recovery that replaces them.

In half of the runs the "lost" machines keep running, with their votes and disks. The survivors receive the recovery one
by one, in any order, amid other faults; if the log has advanced meanwhile, a new recovery is signed. No committed entry
may be lost, and there must be a single history.
"""

from comity._consensus import ChangeAction, ChangeStep, ConfigurationChange, Membership
from comity._consensus.storage import MemoryStorage
from tests.consensus.simulation.run import RaftSimulation
from tests.consensus.simulation.world import RaftNode
from tests.support.nodes import membership_oracle

# The part of the steps at which somebody is given the recovery.
GIVING = 0.02


class RecoverySimulation(RaftSimulation):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        # Who comes gets everything from a leader that has committed nothing yet.
        self.limits["max_uncommitted_bytes"] = 100_000
        for node in self.nodes.values():
            self.start(node)
        self.disaster_at = self.rng.randrange(200, 900)
        self.gone = self.rng.random() < 0.5
        self.side = ""
        self.dead: set[str] = set()
        self.signed: tuple[Membership, ConfigurationChange] | None = None
        self.given: set[str] = set()

    def start(self, node: RaftNode) -> None:
        if node.id in getattr(self, "dead", ()):
            return
        super().start(node)
        if node.id in getattr(self, "given", ()):
            self._give(node)

    def candidates(self) -> list[str]:
        new = set[str]() if self._is_in_a_log() else {f"{self.side}-{number}" for number in (21, 22)}
        return sorted(self.nodes.keys() - self.world.lost - new)

    def step(self) -> None:
        if self.step_number == self.disaster_at:
            self.disaster()
        elif self.side and self.rng.random() < GIVING:
            self.registrars()
        super().step()

    def disaster(self) -> None:
        roles = self.world.memberships[-1][0]
        sides = sorted({role.removeprefix("voter of ") for role in roles.values() if role.startswith("voter of ")})
        self.side = self.rng.choice(sides)
        self.trace.append(f"{self.step_number} all machines of {self.side} are {'gone' if self.gone else 'cut off'}")
        for node in [node for node in self.nodes.values() if node.id.partition("-")[0] == self.side]:
            if self.gone:
                if node.raw is not None:
                    self.crash(node)
                self.dead.add(node.id)
        for number in (21, 22):
            name = f"{self.side}-{number}"
            node = self.nodes[name] = RaftNode(name, MemoryStorage(self.genesis))
            self.start(node)

    # What people do.

    def _left(self) -> list[RaftNode]:
        """Who had a vote, and is of another side."""
        return [node for node in self.nodes.values() if node.id.partition("-")[0] != self.side]

    def _longest(self) -> RaftNode:
        def end(node: RaftNode) -> tuple[int, int]:
            last = node.storage.last_index()
            return node.storage.term(last), last

        voted = self.world.memberships[-1]
        electors = {member for roles in voted if roles is not None for member in membership_oracle.electors(roles)}
        return max((node for node in self._left() if node.id in electors), key=end)

    def _is_in_a_log(self) -> bool:
        return any(node.raw is not None and node.raw.status().membership.lost for node in self.nodes.values())

    def sign(self) -> None:
        """For what the longest log of those who are left says."""
        node = self._longest()
        storage = node.storage
        before = storage.membership(storage.last_index())
        if before.lost or self._is_in_a_log() or (self.signed is not None and self.signed[0] == before):
            return
        new = {f"{self.side}-{number}" for number in (21, 22)}
        members = before.incoming.voters.keys() | before.incoming.learners
        lost = sorted(member for member in members - new if member.partition("-")[0] == self.side)
        steps = [ChangeStep(ChangeAction.REMOVE, member) for member in lost]
        steps += [ChangeStep(ChangeAction.ADD_VOTER, f"{self.side}-{number}", self.side) for number in (21, 22)]
        self.signed = before, ConfigurationChange(tuple(steps), b"signed", recovery=True)
        self.world.lost |= {name for name in self.nodes.keys() - new if name.partition("-")[0] == self.side}
        self.world.counts["recoveries signed"] += 1
        for other in self.nodes.values():
            if other.id in self.given and other.raw is not None:
                self._give(other)

    def _give(self, node: RaftNode) -> None:
        if self.signed is None or node.raw is None:
            return
        self.given.add(node.id)
        before, change = self.signed
        self.trace.append(f"{self.step_number} {node.id} is given the recovery")
        node.raw.recover(change, before)
        self.world.inspect(node)

    def _is_stranded(self) -> bool:
        """Whether the last that the longest log has is that somebody no longer votes, and who has it does not know that
        to be committed: that one would neither be asked nor be declared lost, so nothing may go on.
        """
        node = self._longest()
        storage = node.storage
        changes = storage.configuration_indexes()
        if self._is_in_a_log() or node.raw is None or not changes or changes[-1] <= node.raw.status().committed_index:
            return False
        before, after = storage.membership(changes[-1] - 1), storage.membership(changes[-1])
        return bool(before.electors - after.electors)

    def registrars(self) -> None:
        self.sign()
        waiting = [node for node in self._left() if node.raw is not None and node.id not in self.given]
        if waiting:
            self._give(self.rng.choice(waiting))

    def heal(self) -> None:
        for node in self.nodes.values():
            node.passive = False
            if node.raw is None:
                self.start(node)
            elif node.raw is not None:
                node.raw.set_passive(False)
        if not self.side:
            self.disaster()
        self.sign()
        for node in self._left():
            self._give(node)
        if self._is_stranded():
            self.world.counts["stranded"] += 1
            return
        super().heal()
        self.world.check(bool(self.world.lost), "recovered", "nobody was declared lost")
        self.world.counts["recovered"] += 1
