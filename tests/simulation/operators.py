"""Simulated operators who change the membership amid faults: additions, promotions, removals and joint changes.

They build each change on the membership that the oracle has seen committed, as `comity membership` does, have both
registrars sign it, and resubmit it until it is committed. They also make human mistakes: submitting a change that only
one authority signed, the loser of two competing changes, or an old one.

They always leave a healthy majority, with a healthy voter of each authority.
"""

import dataclasses
from collections.abc import Collection, Iterable
from typing import Any

from comity._api.proto import validator_pb2
from comity._ledger.tlog.membership import MembershipChange, MembershipRegister, Role, Step, StepAction, appoint_step
from comity._ledger.tlog.signed_changes import sign_change, split_change
from comity._nodes.config import Address, PeerEntry
from tests.simulation.corridor import NEUTRAL, SimulatedCorridor
from tests.simulation.membership import SignedChange
from tests.simulation.node import Node
from tests.simulation.oracle import Oracle
from tests.simulation.world import VirtualWorld

# Nobody is reached by an address here.
UNUSED = Address("127.0.0.1", 1)
# The part of their visits that goes wrong.
MISTAKES = 0.25
COMPETING = 0.15
# How a recovery is refused without members that can be reached.
NOT_LOST = "not_lost"


class SimulatedOperators:
    """The simulated operators. They wait `pace_us` between actions, and start no new change after `finish`."""

    def __init__(
        self, world: VirtualWorld, corridor: SimulatedCorridor, oracle: Oracle, nodes: dict[str, Node], *, pace_us: int
    ) -> None:
        self.world = world
        self.corridor = corridor
        self.oracle = oracle
        self.nodes = nodes
        self.pace_us = pace_us
        self.register = MembershipRegister.of_genesis(corridor.genesis)
        self.finishing = False
        self.kinds: tuple[str, ...] = (
            *("replace", "renew", "join", "join", "welcome"),
            *("promote", "promote", "demote", "remove"),
        )
        # What was signed for the next number, by both: one, or two that compete. And what no longer has a place.
        self.pending: dict[bytes, MembershipRegister] = {}
        self.spent: list[bytes] = []
        self.abandoned: dict[bytes, MembershipRegister] = {}
        # What has taken its place, from genesis on.
        self.done: list[bytes] = []
        # All that both have signed, ordered or not.
        self.signed: list[tuple[bytes, MembershipChange]] = []
        self.competing = COMPETING
        # An authority that has lost all its machines: nothing else is changed before it has others.
        self.burnt: str | None = None
        # Nothing new is begun for a while.
        self.resting = False
        oracle.on_change = self.committed

    def begin(self) -> None:
        self.world.after(self.world.rng.randrange(1, self.pace_us), self._go_on)

    def _go_on(self) -> None:
        self.step()
        if not self.settled:
            self.world.after(self.world.rng.randrange(self.pace_us // 2, 2 * self.pace_us), self._go_on)

    @property
    def settled(self) -> bool:
        """Whether there is nothing left that they want."""
        return self.finishing and not self.pending and self.burnt is None

    def finish(self) -> None:
        """Go on with what is begun, and begin nothing more. Nobody waits for a machine that is lost to get a vote."""
        self.finishing = True
        for note, after in list(self.pending.items()):
            electors = [*after.of(Role.VOTER), *after.of(Role.WITNESS)]
            if self.burnt is None and any(self._unsound(member.name) for member in electors):
                self.abandoned[note] = self.pending.pop(note)

    # --- what is sound ----------------------------------------------------------------------------------------------

    def _unsound(self, name: str) -> bool:
        node = self.nodes[name]
        flipped = any(platter.flipped for platter in node.disk.platters.values())
        return node.lost is not None or node.lies or flipped or not node.present

    def registers(self) -> list[MembershipRegister]:
        """Those that may come to be in force as things stand."""
        return [self.register, *self.pending.values()]

    def bears(self, register: MembershipRegister, damaged: Collection[str]) -> bool:
        """Whether the sound members of a register can commit and cosign without these."""
        electors = [*register.of(Role.VOTER), *register.of(Role.WITNESS)]
        sound = [each for each in electors if each.name not in damaged and not self._unsound(each.name)]
        voters = [each.name for each in register.of(Role.VOTER)]
        lacking = self.corridor.sides_lacking_cosigners(voters, [each.name for each in sound])
        return 2 * len(sound) > len(electors) and not lacking

    def may_lose(self, name: str) -> bool:
        return all(self.bears(register, {name}) for register in self.registers())

    # --- machines ---------------------------------------------------------------------------------------------------

    def _set_up(self, node: Node) -> None:
        """With those who are there now, and the changes that led to them, as `validator init --changes` makes it."""
        members = self.register.members.values()
        peers = (PeerEntry(each.name, each.party, UNUSED) for each in members if each.name != node.name)
        node.config = dataclasses.replace(node.config, peers=tuple(peers))
        node.identity = dataclasses.replace(node.identity, notes=tuple(self.done))
        node.start()

    # --- one visit --------------------------------------------------------------------------------------------------

    def step(self) -> None:
        rng = self.world.rng
        if not self.pending and ((not self.finishing and not self.resting) or self.burnt is not None):
            steps = self._draw()
            if steps:
                self._sign(steps)
                if rng.random() < self.competing:
                    self._sign(self._draw())
        if self.spent and rng.random() < MISTAKES:
            self._hand_in(rng.choice(self.spent))
        if self.pending:
            self._hand_in(rng.choice(list(self.pending)))

    def _sign(self, steps: list[Step]) -> None:
        if not steps:
            return
        change = self.register.change(steps)
        after = self.register.after(change)
        if self.burnt is None and not self.bears(after, ()):
            return
        for step in steps:
            if step.member is not None and not self.nodes[step.name].present:
                # The machine is set up before anybody is asked to let it in.
                self.nodes[step.name].present = True
                self._set_up(self.nodes[step.name])
        note = change.text().encode()
        for name, key in self.corridor.registrars.items():
            note = sign_change(note, key, self.corridor.genesis)
            if name == self.corridor.authorities[0] and self.world.rng.random() < MISTAKES:
                self.world.faults["change signed by one authority"] += 1
                self._hand_in(note)
        self.pending[note] = after
        self.signed.append((note, change))
        self.world.note(
            f"signed change {change.number}: {', '.join(step.line().split(' ca:')[0][:40] for step in steps)}"
        )

    def _hand_in(self, note: bytes) -> None:
        serving = [node for node in self.nodes.values() if node.serving]
        if serving:
            node = self.world.rng.choice(serving)

            def answered(answer: Any) -> None:
                if self.finishing and getattr(answer, "code", "") == NOT_LOST and note in self.pending:
                    self._found_again(note)

            node.ask("ChangeMembership", validator_pb2.MembershipSubmission(change=note), answered)

    def _found_again(self, recovery: bytes) -> None:
        """Machines that were given up are there again. Either they are enough, and the recovery without them is not
        needed, or somebody stops them, as the answer says.
        """
        if self.bears(self.register, ()):
            self.abandoned[recovery] = self.pending.pop(recovery)
            self.burnt = self.burnt if self.pending else None
            return
        for member in self.register.members.values():
            if member.party == self.burnt and self.nodes[member.name].lost is None:
                self.nodes[member.name].crash(keep_unsynced=True)
                self.nodes[member.name].lost = "burnt"

    def committed(self, change: SignedChange) -> None:
        """The judge has seen this one take its place."""
        after = self.pending.get(change.note) or self.abandoned.get(change.note)
        if after is None:
            self.oracle.fail("membership changes are asked for", f"change {change.number} was handed in by nobody")
            return
        self.register = after
        self.done.append(change.note)
        self.spent = [*self.spent[-3:], *self.pending]
        self.pending = {}
        if split_change(change.note)[0].recovery:
            self.burnt = None

    # --- which change -----------------------------------------------------------------------------------------------

    def _draw(self) -> list[Step]:
        if self.burnt is not None:
            return self._recover(self.burnt)
        kinds = self.world.rng.sample(self.kinds, len(self.kinds))
        dead = [each for each in self.register.of(Role.VOTER) if self.nodes[each.name].lost is not None]
        for kind in ["replace", *kinds] if dead else kinds:
            steps: list[Step] = getattr(self, f"_{kind}")()
            if steps:
                return steps
        return []

    def free(self, party: str) -> list[str]:
        """Machines of a party that nobody has set up yet."""
        used = self.register.members.keys() | self.register.retired.keys()
        return sorted(
            name
            for name in self.corridor.newcomers.keys() - used
            if self.corridor.parties[name] == party and not self.nodes[name].present and self.nodes[name].lost is None
        )

    def _recover(self, party: str) -> list[Step]:
        """All members of the party are lost, and some of its newcomers take their place."""
        lost = [Step(StepAction.LOST, each.name) for each in self.register.members.values() if each.party == party]
        free = self.free(party)
        if not free:
            return []
        some = self.world.rng.sample(free, self.world.rng.randrange(1, len(free) + 1))
        return [*lost, *(appoint_step(self.corridor.newcomers[name]) for name in some)]

    def _pick(self, names: Iterable[str]) -> str | None:
        found = sorted(names)
        return self.world.rng.choice(found) if found else None

    def _join(self) -> list[Step]:
        used = self.register.members.keys() | self.register.retired.keys()
        name = self._pick(self.corridor.newcomers.keys() - used)
        return [self.corridor.newcomers[name]] if name is not None else []

    def _welcome(self) -> list[Step]:
        """A newcomer of each authority in one change: what a machine room that is moved begins with."""
        used = self.register.members.keys() | self.register.retired.keys()
        free = sorted(self.corridor.newcomers.keys() - used)
        names = [self._pick(name for name in free if self.corridor.parties[name] == party) for party in self._sides()]
        return [self.corridor.newcomers[name] for name in names if name is not None]

    def _ready(self) -> list[str]:
        return [each.name for each in self.register.of(Role.OBSERVER) if not self._unsound(each.name)]

    def _promote(self) -> list[Step]:
        name = self._pick(self._ready())
        return [Step(StepAction.PROMOTE, name)] if name is not None else []

    def _replace(self) -> list[Step]:
        """One machine of a party for another of it, through a joint configuration."""
        new = self._pick(self._ready())
        return self._exchange([new]) if new is not None else []

    def _renew(self) -> list[Step]:
        """Machines of every authority for others of it in one change, as many as there are, or one on each side."""
        ready: list[str] = []
        for party in self._sides():
            of_party = [name for name in self._ready() if self.corridor.parties[name] == party]
            if not of_party:
                return []
            ready += self.world.rng.sample(of_party, self.world.rng.randrange(1, len(of_party) + 1))
        return self._exchange(ready)

    def _sides(self) -> list[str]:
        return sorted(self.register.authorities)

    def _exchange(self, ready: list[str]) -> list[Step]:
        """Each of these for one of its party, the dead ones first. All of an authority may go if as many come."""
        steps: list[Step] = []
        going: set[str] = set()
        for new in ready:
            party = self.corridor.parties[new]
            role = Role.WITNESS if party == NEUTRAL else Role.VOTER
            old = [each.name for each in self.register.of(role, party) if each.name not in going]
            name = self._pick(each for each in old if self.nodes[each].lost is not None) or self._pick(old)
            if name is None:
                continue
            going.add(name)
            verb = (
                self.world.rng.choice((StepAction.REMOVE, StepAction.DEMOTE))
                if self.nodes[name].lost is None
                else StepAction.REMOVE
            )
            steps += [Step(StepAction.PROMOTE, new), Step(verb, name)]
        return steps

    def _spare_voter(self) -> str | None:
        counts = {party: len(self.register.of(Role.VOTER, party)) for party in self.register.authorities}
        voters = [each.name for each in self.register.of(Role.VOTER) if counts[each.party] > 1]
        return self._pick([*voters, *(each.name for each in self.register.of(Role.WITNESS))])

    def _demote(self) -> list[Step]:
        name = self._spare_voter()
        return [Step(StepAction.DEMOTE, name)] if name is not None else []

    def _remove(self) -> list[Step]:
        name = self._pick([each.name for each in self.register.of(Role.OBSERVER)])
        name = self._spare_voter() if name is None or self.world.rng.random() < 0.5 else name
        return [Step(StepAction.REMOVE, name)] if name is not None else []
