"""Four validators that attest to each other, with in-memory ledgers and messages passed in the event loop."""

import asyncio
from collections.abc import Callable, Mapping

from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.membership import Member, Role
from comity._ledger.tlog.note import Note, format_note
from comity._ledger.tlog.policy import Policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.finality.attestations import AttestationService, AttesterContext
from comity._nodes.validator.finality.final_state import FinalStateViews
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_validators import AUTHORITIES, HandClock, MemoryValidators

NAMES = ("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2")


class Attester:
    """One validator's ledger, with a movement under way, and its attestations."""

    def __init__(self, name: str, network: Network) -> None:
        self.name = name
        self.network = network
        self.store = MemoryStore()
        self.chain = Chain.open(self.store)
        self.chain.initialise(network.world.genesis, network.records)
        self.final: tuple[int, bytes] | None = None
        self.changed = asyncio.Event()
        self.clock = HandClock(network.world.time_ms)
        self.halted: str | None = None
        self.final_state = FinalStateViews(self.store, self.chain, self.clock, lambda: self.final, lambda: self.changed)
        self.attesting = AttestationService(
            name,
            network.world.genesis.origin,
            network.world.cosigners[name],
            self.chain,
            self.final_state,
            self.clock,
            AttesterContext(
                voters=lambda: network.voters,
                policy=lambda: network.policy,
                reachable=lambda peer: peer in network.up,
                send=lambda peer, envelope: network.send(name, peer, envelope),
                objection=lambda: self.halted,
            ),
        )

    def append(self, *statements: Statement, changes: Mapping[str, bytes | None] | None = None) -> Checkpoint:
        """A block that is executed here; what it changes is up to the test."""
        applied = self.chain.applied + 1
        time_ms = self.network.world.time_ms + applied
        checkpoint = self.chain.append_block(applied, time_ms, "kz-kgd-1", statements, changes or {})
        self.final_state.grown(checkpoint.size)
        self._tell()
        return checkpoint

    def finalise(self, checkpoint: Checkpoint) -> None:
        note = self.network.note(checkpoint)
        self.chain.put_cosigned(checkpoint.size, note)
        self.final = checkpoint.size, note
        self.final_state.became_final()
        self._tell()

    def _tell(self) -> None:
        self.changed.set()
        self.changed = asyncio.Event()


class Network:
    """The four validators. `tamper` may alter a message between them, or drop it by returning None."""

    def __init__(self, movement: str = "started") -> None:
        self.world = MemoryValidators(c.OPEN_MS + 3_600_000)
        self.records = c.at(movement).state.records
        self.voters = {
            f"{party}-{number}": Member(
                f"{party}-{number}", party, Role.VOTER, "", self.world.cosigners[f"{party}-{number}"].public_key
            )
            for party, _ in AUTHORITIES
            for number in (1, 2)
        }
        self.policy: Policy = self.world.policy()
        self.up = set(NAMES)
        self.sent: list[tuple[str, str, peer_pb2.Envelope]] = []
        self.tamper: Callable[[str, str, peer_pb2.Envelope], peer_pb2.Envelope | None] = lambda _, __, envelope: (
            envelope
        )
        self.nodes = {name: Attester(name, self) for name in NAMES}

    def note(self, checkpoint: Checkpoint) -> bytes:
        lines = [line for name in ("kz-kgd-1", "cn-gacc-2") for line in self.world.lines(name, checkpoint)]
        return format_note(
            Note(checkpoint_body(checkpoint), tuple(sorted(lines, key=lambda line: len(line.signature))))
        )

    def send(self, sender: str, receiver: str, envelope: peer_pb2.Envelope) -> bool:
        self.sent.append((sender, receiver, envelope))
        passed = self.tamper(sender, receiver, envelope)
        if passed is not None and receiver in self.up:
            asyncio.get_running_loop().call_soon(self.nodes[receiver].attesting.take, sender, passed)
        return receiver in self.up

    def append(self, *statements: Statement, changes: Mapping[str, bytes | None] | None = None) -> Checkpoint:
        """A block that all execute."""
        checkpoints = [node.append(*statements, changes=changes) for node in self.nodes.values()]
        return checkpoints[0]

    def finalise(self, checkpoint: Checkpoint) -> None:
        for node in self.nodes.values():
            node.finalise(checkpoint)

    def questions(self) -> list[tuple[str, str]]:
        return [
            (sender, receiver)
            for sender, receiver, envelope in self.sent
            if envelope.WhichOneof("body") == "attestation_query"
        ]
