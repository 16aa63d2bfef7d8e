"""What a validator and the others tell each other: takes each message to the part that it is for.

Promises: nothing is taken from a validator that was cut off. What only a later release knows is ignored, and noted. If
the disk fails on the way, the validator ends: whoever holds the connection would only log it, and go on.

Does not: hold connections; `nodes.transport` does.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING

from comity import consensus
from comity.ledger.errors import UnknownDurableState
from comity.ledger.tlog.note import NoteSignature
from comity.nodes.proto import peer_pb2
from comity.nodes.storage.rollback_detector import ROLLBACK_MARKER
from comity.nodes.transport import codec as wire

if TYPE_CHECKING:
    from comity.nodes.validator import Validator


class PeerMessages:
    """Of one validator. Belongs to its event loop."""

    def __init__(self, validator: Validator, on_disk_failed: Callable[[Exception, str], None]) -> None:
        self._validator = validator
        self._on_disk_failed = on_disk_failed

    def deliver(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        if self._validator.offences.why(peer) is None:
            with self._on_disk():
                self._take(peer, envelope)

    @contextlib.contextmanager
    def _on_disk(self) -> Iterator[None]:
        try:
            yield
        except (UnknownDurableState, consensus.UnknownDurableState) as error:
            self._on_disk_failed(error, "messages")

    def _take(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        validator = self._validator
        kind = envelope.WhichOneof("body")
        if kind == "raft":
            if wire.is_known(envelope.raft):
                validator.ordering.step(peer, envelope.raft)
            else:
                validator.versions.ignore(peer, f"raft message {envelope.raft.type}")
        elif kind == "proposals":
            fresh = validator.proposals.forwarded(peer, envelope.proposals.statements, envelope.proposals.since)
            validator.checks.expect(fresh)
        elif kind == "cosignatures":
            message = envelope.cosignatures
            lines = wire.from_cosignatures(message)
            self._recollect(peer, message, lines)
            validator.concluding.receive(peer, message.size, message.root, lines)
            validator.concluding.conclude()
            if validator.further is not None:
                validator.further.receive(peer, message.size, message.root, lines)
        elif kind == "cosignature_query":
            query = envelope.cosignature_query
            validator.peer_clocks.heard(peer, query.time_ms)
            validator.changes.heard(peer, query.executed_size)
            validator.changes.tell(peer, query.membership)
            for size, root, kept in validator.finality.answer(query.final_size, query.executed_size, query.final_root):
                validator.transport.send(peer, wire.to_cosignatures(size, root, kept))
        elif kind in ("membership_notes", "membership_change", "membership_answer"):
            validator.changes.take(peer, envelope)
        elif kind in ("attestation_query", "attestation_answer"):
            validator.attesting.take(peer, envelope)
        else:
            validator.versions.ignore(peer, "envelope")

    def _recollect(self, peer: str, message: peer_pb2.Cosignatures, lines: Sequence[NoteSignature]) -> None:
        """Raises UnknownDurableState where this validator signed what its folder does not know."""
        validator = self._validator
        validator.recollection.heard(peer, message)
        why = validator.recollection.forgotten(message.size, message.root, lines)
        if why is not None:
            with contextlib.suppress(OSError):  # without the mark it is told again at the next start
                validator.environment.files.keep(validator.config.data / ROLLBACK_MARKER, why.encode())
            raise UnknownDurableState(why)

    def connected(self, peer: str) -> None:
        with self._on_disk():
            self.exchange()
            self._validator.ordering.returned(peer)

    def exchange(self) -> None:
        """Tell everybody how far we are, and what we signed last; who has signatures that help us sends them."""
        validator = self._validator
        validator.publishing.remind_of_us()
        query = peer_pb2.CosignatureQuery(
            final_size=validator.finality.final_size,
            executed_size=validator.chain.size,
            final_root=validator.finality.final_root,
            membership=validator.roster.committed.number,
            time_ms=validator.clock.now_ms(),
        )
        validator.transport.broadcast(peer_pb2.Envelope(cosignature_query=query))
