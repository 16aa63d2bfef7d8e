"""Serves the gateways' requests for proofs, receipts, status proofs and passes.

Each response is under a checkpoint that is final and stored here. A response about a statement includes the statement,
because the gateway needs it for access control.
"""

from collections.abc import Callable, Sequence
from typing import Any

import grpc

from comity._api.proto import validator_pb2
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._ledger.chain.chain import Chain
from comity._ledger.state.status_proof import MAX_STATUS_KEY_BYTES
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.proof import Proof, format_proof
from comity._ledger.tlog.receipt import format_transparent
from comity._nodes.validator.finality.attestations import AttestationRefused, AttestationService, NotEnoughSigners
from comity._nodes.validator.finality.extra_cosignatures import ExtraCosignatureCollector
from comity._nodes.validator.finality.final_state import FinalStateUnavailable, FinalStateViews

MAX_AUTHORITY_CHARS = 64
_MORE_STATES_BYTES = 2 * 1024 * 1024


class ProofService:
    """Builds proofs, receipts and crossing passes for gateways. Use on the event loop."""

    def __init__(
        self,
        chain: Chain,
        final_state: FinalStateViews,
        attesting: AttestationService,
        further: ExtraCosignatureCollector | None = None,
        *,
        is_current: Callable[[bytes], bool],
        trust_file: Callable[[], bytes] = bytes,
    ) -> None:
        """Create the service. `is_current` returns whether a stored note was signed by the current keys."""
        self._is_current = is_current
        self.trust_file = trust_file
        self._chain = chain
        self._final_state = final_state
        self._attesting = attesting
        self._further = further

    def proof(self, index: int, *, further: bool = False) -> validator_pb2.ProofReply:
        """Return the tlog-proof of the statement at an index; with `further`, under a checkpoint with extra
        cosignatures.

        It uses the first checkpoint with the statement, whose cosignatures date it best. If the keys of that checkpoint
        have been replaced, it uses the newest, so that today's policy verifies the proof.
        """
        raw = self._chain.entry(index)
        final = self._chain.cosigned_at_or_after(index + 1)
        if final is None:
            return validator_pb2.ProofReply(found=True, final=False, statement=raw)
        if further:
            final = None if self._further is None else self._further.at_or_after(index + 1)
            if final is None:
                return validator_pb2.ProofReply(found=True, final=True, statement=raw)
        provisional = False
        if not self._is_current(final[1]):
            final = (self._further.newest if further and self._further else self._chain.latest_final) or final
            provisional = not self._is_current(final[1])
        size, note = final
        proof = format_proof(Proof(index, tuple(self._chain.inclusion_proof(index, size)), note, None))
        return validator_pb2.ProofReply(found=True, final=True, proof=proof, statement=raw, provisional=provisional)

    def further_reply(self) -> validator_pb2.FurtherReply:
        """Return the status of the extra cosigners and the newest checkpoint that they have cosigned."""
        if self._further is None or not self._further.asked:
            return validator_pb2.FurtherReply()
        reply = validator_pb2.FurtherReply(asked=True)
        newest = self._further.newest
        if newest is not None:
            reply.size, reply.checkpoint = newest
        for each in self._further.cosigners.values():
            reply.cosigners.append(
                validator_pb2.FurtherCosigner(name=each.name, size=each.size, time_s=each.time_s, trouble=each.trouble)
            )
        return reply

    async def receipts(self, index: int, authority: str) -> validator_pb2.ReceiptsReply:
        """Return the statement at an index with its receipts or, if `authority` is given, only that authority's
        receipt.
        """
        raw = self._chain.entry(index)
        reply = validator_pb2.ReceiptsReply(found=True, statement=raw)
        final = self._chain.cosigned_at_or_after(index + 1)
        if final is None:
            return reply
        reply.final = True
        try:
            checkpoint = parse_checkpoint(parse_note(final[1]).text)
            receipts = await self._attesting.receipts(index, checkpoint, authority)
            reply.document = receipts[0].encode() if authority else format_transparent(raw, receipts)
        except NotEnoughSigners as error:
            reply.detail = str(error)
            reply.missing_authorities.extend(error.missing)
        except AttestationRefused as error:
            reply.refused, reply.detail = error.code, str(error)
        return reply

    async def status(self, key: str, more_keys: Sequence[str] = ()) -> validator_pb2.StatusProofReply:
        """Return a proof of a record, or of its absence, in the newest final state. Size 0 means that none is
        available.
        """
        try:
            final = await self._final_state.latest()
        except FinalStateUnavailable:
            return validator_pb2.StatusProofReply(size=0)
        proof = final.prove(key)
        reply = validator_pb2.StatusProofReply(size=final.size, proof=proof.encode(), present=proof.value is not None)
        room_bytes = _MORE_STATES_BYTES
        for other in more_keys:
            found = final.prove(other)
            state = validator_pb2.ProvenState(key=other, value=found.value, proof=found.state_proof.encode())
            room_bytes -= state.ByteSize()
            if room_bytes < 0:
                break
            reply.more.append(state)
        return reply

    async def crossing_pass(self, mrn: str, form: int = 1) -> validator_pb2.PassReply:
        """Return a crossing pass for a movement, or the reason why none can be issued."""
        try:
            crossing = await self._attesting.crossing_pass(mrn, form)
        except NotEnoughSigners as error:
            return validator_pb2.PassReply(detail=str(error), missing_authorities=error.missing)
        except FinalStateUnavailable as error:
            return validator_pb2.PassReply(refused="not_final", detail=str(error))
        except AttestationRefused as error:
            return validator_pb2.PassReply(refused=error.code, detail=str(error))
        return validator_pb2.PassReply(crossing_pass=crossing.encode())


async def refuse_unless_key(key: str, context: Any) -> None:
    """Abort a gRPC call if `key` cannot be the key of a record."""
    if not 1 <= len(key.encode()) <= MAX_STATUS_KEY_BYTES:
        await context.abort(grpc.StatusCode.INVALID_ARGUMENT, f"key: expected 1 to {MAX_STATUS_KEY_BYTES} bytes")


async def refuse_unless_mrn(mrn: str, context: Any) -> None:
    """Abort a gRPC call if `mrn` is not a valid movement reference number."""
    try:
        parse_mrn(mrn[:MAX_AUTHORITY_CHARS])
    except IdentifierError as error:
        await context.abort(grpc.StatusCode.INVALID_ARGUMENT, str(error))
