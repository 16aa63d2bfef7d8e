"""Simulated gateways that submit fresh, duplicate and forged statements, and pairs that share a `cti`.

A client submits to its own authority's validators through their real service, and retries as a gateway does: with
another validator after a time-out, and after a pause following a refusal. Every response is passed to the oracle.
"""

from dataclasses import dataclass, field

from comity._api.proto import validator_pb2
from comity._ledger.statement import Statement
from tests.simulation.corridor import SimulatedCorridor
from tests.simulation.node import Node
from tests.simulation.odd_records import odd_statement
from tests.simulation.oracle import Oracle
from tests.simulation.world import MS, S, VirtualWorld
from tests.support.contracts.planted_errors import IN_CONTRACTS, PLACES

PATIENCE_US = 4 * S
RETRY_US = (100 * MS, 800 * MS)
# A side may have lost all its machines but one. A probe must not fail because chance never picks that one.
RANDOM_PROBE_ATTEMPTS = 8


@dataclass
class Errand:
    """A statement that a client submits, expecting either acceptance or refusal."""

    raw: bytes
    statement: Statement | None
    done: bool = False
    accepted_at: int | None = None
    attempts: int = 0
    is_probe: bool = False
    # The validators that said it is accepted: each must have it from then on.
    seen_by: set[str] = field(default_factory=set)


class SimulatedClient:
    def __init__(
        self, world: VirtualWorld, corridor: SimulatedCorridor, oracle: Oracle, authority: str, nodes: list[Node]
    ) -> None:
        self.world = world
        self.corridor = corridor
        self.oracle = oracle
        self.authority = authority
        self.nodes = nodes
        self.errands: list[Errand] = []
        self.resting = False
        self._numbers = 0
        self.reads = 0.05
        self.odd_share = 0.0
        # How long it waits between two errands.
        self.pace_us = world.rng.choice((100, 300, 800)) * MS

    def begin(self) -> None:
        self.world.after(self.world.rng.randrange(self.pace_us), self._go_on)

    def _go_on(self) -> None:
        if self.resting:
            return
        self.step()
        self.world.after(self.world.rng.randrange(1, 2 * self.pace_us), self._go_on)

    def step(self) -> None:
        rng = self.world.rng
        if self.oracle.answers and rng.random() < self.reads:
            self.read_fresh()
            return
        if self.odd_share and rng.random() < self.odd_share:
            self.send(rng.sample([self.fresh(), self.odd(), self.fresh()], 3))
            return
        kind = rng.random()
        if kind < 0.1 and self.errands:
            self.send([rng.choice(self.errands)])
        elif kind < 0.2 and self.errands:
            self.read(rng.choice(self.errands))
        elif kind < 0.27:
            self._numbers += 1
            self.send([Errand(self.corridor.forgery(self.authority, self._numbers), None)])
        elif kind < 0.34 and self._numbers > 1:
            self.reuse_cti()
        else:
            self.send([self.fresh() for _ in range(rng.choice((1, 1, 2, 4)))])

    def reuse_cti(self) -> None:
        self._numbers += 1
        again = self.corridor.statement(self.authority, self._numbers, cti=self.world.rng.randrange(self._numbers - 1))
        self.send([self._keep(Errand(again.raw, again))])

    def fresh(self) -> Errand:
        self._numbers += 1
        statement = self.corridor.statement(self.authority, self._numbers)
        return self._keep(Errand(statement.raw, statement))

    def odd(self) -> Errand:
        """Return an errand that meets a planted error. If that is a contract's, no validator may accept it."""
        self._numbers += 1
        place = self.world.rng.choice(PLACES)
        self.world.faults[f"error in {place}"] += 1
        statement = odd_statement(self.corridor, self.authority, self._numbers, place)
        return Errand(statement.raw, None) if place in IN_CONTRACTS else self._keep(Errand(statement.raw, statement))

    def _keep(self, errand: Errand) -> Errand:
        self.errands.append(errand)
        return errand

    # --- submitting -------------------------------------------------------------------------------------------------

    def send(self, errands: list[Errand]) -> None:
        rng = self.world.rng
        for errand in errands:
            self.oracle.asked(errand.raw, errand.statement)
            errand.attempts += 1
        there = [node for node in self.nodes if node.present]
        is_overdue = any(errand.is_probe and errand.attempts > RANDOM_PROBE_ATTEMPTS for errand in errands)
        nodes = there if rng.random() < 0.1 or is_overdue else [rng.choice(there)]
        for node in nodes:
            self._submit(node, errands)

    def _submit(self, node: Node, errands: list[Errand]) -> None:
        world = self.world
        request = validator_pb2.SubmitRequest()
        for tag, errand in enumerate(errands):
            request.items.append(validator_pb2.SubmitRequest.Item(tag=tag, statement=errand.raw))
        data = request.SerializeToString()

        def replied(reply: validator_pb2.SubmitReply) -> None:
            world.after(world.rng.randrange(200, 5000), lambda: self._replied(node, errands, reply))

        world.after(world.rng.randrange(200, 5000), lambda: node.submit(data, replied))
        attempts = [errand.attempts for errand in errands]
        world.after(PATIENCE_US, lambda: self._check(errands, attempts))

    def _check(self, errands: list[Errand], attempts: list[int]) -> None:
        """Nobody answered: somebody else may."""
        for errand, attempt in zip(errands, attempts, strict=True):
            if not errand.done and errand.attempts == attempt:
                self.send([errand])

    def _replied(self, node: Node, errands: list[Errand], reply: validator_pb2.SubmitReply) -> None:
        for result in reply.results:
            errand = errands[result.tag]
            kind = result.WhichOneof("outcome")
            if node.lies:
                # It may say whatever it likes: an honest one has to be asked.
                self._again(errand)
            elif kind == "accepted":
                errand.done, errand.accepted_at = True, result.accepted.index
                errand.seen_by.add(node.name)
                self.oracle.answered(errand.raw, result.accepted.index)
            elif kind == "rejected":
                errand.done = True
                if errand.statement is not None and result.rejected.name == "execution_failed":
                    self.oracle.fail("an error costs one statement", f"{node.name} rejects a sound statement")
                if errand.accepted_at is not None and result.rejected.name == "cti_reused":
                    self.oracle.fail("reads agree", f"{node.name} rejects what is at {errand.accepted_at}")
            elif result.refused.reason in (
                validator_pb2.Refused.Reason.OVERLOADED,
                validator_pb2.Refused.Reason.UNAVAILABLE,
            ):
                if not errand.done:
                    self._again(errand)
            else:
                errand.done = True

    def _again(self, errand: Errand) -> None:
        attempt = errand.attempts

        def retry() -> None:
            if not errand.done and errand.attempts == attempt:
                self.send([errand])

        self.world.after(self.world.rng.randrange(*RETRY_US), retry)

    # --- reading ----------------------------------------------------------------------------------------------------

    def read(self, errand: Errand, node: Node | None = None) -> None:
        """What a validator said it has, it has, whatever happened to it meanwhile."""
        node = node or self.world.rng.choice([node for node in self.nodes if node.present])
        if errand.statement is None:
            return
        size = 0 if node.validator is None else node.validator.chain.size
        is_executed = errand.accepted_at is not None and errand.accepted_at < size
        must_have = (node.name in errand.seen_by or is_executed) and not node.lies

        def replied(info: validator_pb2.StatementInfo) -> None:
            if info.found and errand.accepted_at not in (None, info.index) and not node.lies:
                self.oracle.fail("reads agree", f"{node.name} has at {info.index} what is at {errand.accepted_at}")
            if must_have and not info.found:
                self.oracle.fail("reads never go back", f"{node.name} no longer has {errand.accepted_at}")

        node.ask("GetStatement", validator_pb2.StatementQuery(id=errand.statement.id), replied)

    def read_fresh(self) -> None:
        """A read that has to see whatever anybody was told before it was asked, at any validator of this authority."""
        node = self.world.rng.choice([node for node in self.nodes if node.present])
        newest = max(answer.index for answer in self.oracle.answers)

        def replied(reply: validator_pb2.RecordsReply) -> None:
            self.world.faults["linearizable read"] += 1
            if reply.size <= newest and not node.lies and not self.oracle.liar_leads():
                detail = f"{node.name} answers with {reply.size} entries, {newest} was acknowledged before it was asked"
                self.oracle.fail("reads see what was acknowledged", detail)

        node.ask("GetRecords", validator_pb2.RecordsQuery(linearizable=True), replied)
