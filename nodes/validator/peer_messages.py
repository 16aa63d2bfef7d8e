"""Routes each message from another validator to the component that handles it.

Guarantees:
- Messages from a validator that was cut off for misbehaviour are dropped.
- Message types of a later release are ignored and counted.
- If the disk fails while a message is handled, the validator exits. The transport would only log the error.

`nodes.validator.transport` manages the connections.
"""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from comity import _consensus as consensus
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import UnknownDurableState
from comity._ledger.tlog.note import NoteSignature
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.finality.attestations import AttestationService
from comity._nodes.validator.finality.cosignature_broadcast import CosignatureBroadcaster
from comity._nodes.validator.finality.cosigning import FinalityTracker
from comity._nodes.validator.finality.extra_cosignature_exchange import ExtraCosignatureExchange
from comity._nodes.validator.finality.finaliser import Finaliser
from comity._nodes.validator.intake.pending import StatementQueue
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.changes import MembershipCoordinator
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.ordering.peer_clocks import PeerClocks
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER, RollbackDetector
from comity._nodes.validator.transport import codec as wire
from comity._nodes.validator.transport.interface import Transport
from comity._nodes.validator.transport.misbehaviour import MisbehaviourTracker
from comity._nodes.validator.transport.protocol_versions import ProtocolVersions

_MAX_REASON_CHARS = 300


@dataclass(frozen=True, slots=True, kw_only=True)
class MessageHandlers:
    """The components that handle messages from peers, or supply the figures sent to them."""

    data_folder: Path
    files: DataFiles
    clock: Clock
    chain: Chain
    roster: Roster
    transport: Transport
    versions: ProtocolVersions
    offences: MisbehaviourTracker
    peer_clocks: PeerClocks
    ordering: RaftOrdering
    proposals: StatementQueue
    checks: SignatureChecker
    finality: FinalityTracker
    concluding: Finaliser
    publishing: CosignatureBroadcaster
    recollection: RollbackDetector
    attesting: AttestationService
    further: ExtraCosignatureExchange | None
    changes: MembershipCoordinator
    # Returns the side that we want to lead, and records the side that a peer wants; see `LeadershipTransfer.received`.
    leader_side: Callable[[], str] = str
    on_leader_side: Callable[[str, str], None] = lambda *_: None
    halt_reason: Callable[[], str | None] = lambda: None


class PeerMessageRouter:
    """Routes one validator's incoming peer messages and sends its periodic progress report. Use on the event loop."""

    def __init__(self, handlers: MessageHandlers, on_disk_failed: Callable[[Exception, str], None]) -> None:
        self._handlers = handlers
        self._on_disk_failed = on_disk_failed
        # Why each peer last said that it has halted, or an empty text. Only the status reads it.
        self._halts: dict[str, str] = {}

    def deliver(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        if self._handlers.offences.why(peer) is None:
            with self._disk_errors_reported():
                self._route(peer, envelope)

    @contextlib.contextmanager
    def _disk_errors_reported(self) -> Iterator[None]:
        try:
            yield
        except (UnknownDurableState, consensus.UnknownDurableState) as error:
            self._on_disk_failed(error, "messages")

    def _route(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        handlers = self._handlers
        kind = envelope.WhichOneof("body")
        if kind == "raft":
            if wire.is_known(envelope.raft):
                handlers.ordering.step(peer, envelope.raft)
            else:
                handlers.versions.ignore(peer, f"raft message {envelope.raft.type}")
        elif kind in ("entry_request", "relayed_entries", "relay_failed"):
            handlers.ordering.take_relayed(peer, envelope)
        elif kind == "proposals":
            fresh = handlers.proposals.forwarded(peer, envelope.proposals.statements, envelope.proposals.since)
            handlers.checks.expect(fresh)
        elif kind == "cosignatures":
            message = envelope.cosignatures
            lines = wire.from_cosignatures(message)
            self._check_for_rollback(peer, message, lines)
            handlers.concluding.receive(peer, message.size, message.root, lines)
            handlers.concluding.conclude()
            if handlers.further is not None:
                handlers.further.receive(peer, message.size, message.root, lines)
        elif kind == "cosignature_query":
            query = envelope.cosignature_query
            handlers.peer_clocks.received(peer, query.time_ms)
            self._halts[peer] = "".join(filter(str.isprintable, query.halted[:_MAX_REASON_CHARS]))
            handlers.on_leader_side(peer, query.leader_side)
            handlers.changes.received(peer, query.executed_size, lacks_entries=query.lacks_entries)
            handlers.changes.tell(peer, query.membership)
            for size, root, known in handlers.finality.answer(query.final_size, query.executed_size, query.final_root):
                handlers.transport.send(peer, wire.to_cosignatures(size, root, known))
        elif kind in ("membership_notes", "membership_change", "membership_answer"):
            handlers.changes.take(peer, envelope)
        elif kind in ("attestation_query", "attestation_answer"):
            handlers.attesting.take(peer, envelope)
        else:
            handlers.versions.ignore(peer, "envelope")

    def _check_for_rollback(self, peer: str, message: peer_pb2.Cosignatures, lines: Sequence[NoteSignature]) -> None:
        """Raise UnknownDurableState if a peer has a cosignature of ours that our data folder has no record of."""
        handlers = self._handlers
        handlers.recollection.received(peer, message)
        why = handlers.recollection.forgotten(message.size, message.root, lines)
        if why is not None:
            with contextlib.suppress(OSError):  # without the marker, a peer reports it again at the next start
                handlers.files.keep(handlers.data_folder / ROLLBACK_MARKER, why.encode())
            raise UnknownDurableState(why)

    def connected(self, peer: str) -> None:
        with self._disk_errors_reported():
            self.exchange()
            self._handlers.ordering.returned(peer)
            self._handlers.proposals.connected(peer)

    def exchange(self) -> None:
        """Broadcast our progress and our latest cosignature. Peers reply with the signatures that we lack."""
        handlers = self._handlers
        handlers.publishing.broadcast_latest()
        query = peer_pb2.CosignatureQuery(
            final_size=handlers.finality.final_size,
            executed_size=handlers.chain.size,
            final_root=handlers.finality.final_root,
            membership=handlers.roster.committed.number,
            time_ms=handlers.clock.now_ms(),
            leader_side=handlers.leader_side(),
            lacks_entries=handlers.changes.lacks_entries(),
            halted=(handlers.halt_reason() or "")[:_MAX_REASON_CHARS],
        )
        handlers.transport.broadcast(peer_pb2.Envelope(cosignature_query=query))
