"""Caches proofs and receipts, so that repeated requests need no validator.

A proof or receipt of a final statement stays valid under the policy of its time. Both are fetched again after the
membership or a log key changes, because the old signatures may fail under the new policy.

The cache is limited in bytes and evicts the least recently used entry. The caller checks access on every request.
"""

from collections import OrderedDict

from comity._api.proto import validator_pb2 as wire

CACHE_MAX_BYTES = 32 * 1024 * 1024
# Estimated memory of an entry and its key, in addition to its content.
OVERHEAD_BYTES = 512


class ProofCache[Reply: (wire.ProofReply, wire.ReceiptsReply)]:
    """An LRU cache of proof or receipt replies, keyed by statement id and request options."""

    def __init__(self, max_bytes: int = CACHE_MAX_BYTES) -> None:
        self._max_bytes = max_bytes
        self._replies: OrderedDict[bytes, Reply] = OrderedDict()
        self.size_bytes = 0

    def __len__(self) -> int:
        return len(self._replies)

    def get(self, asked: bytes) -> Reply | None:
        reply = self._replies.get(asked)
        if reply is not None:
            self._replies.move_to_end(asked)
        return reply

    def keep(self, asked: bytes, reply: Reply) -> None:
        """Cache a reply that contains a proof or receipt. Other replies, and provisional proofs, may change."""
        if not _content(reply) or asked in self._replies or (isinstance(reply, wire.ProofReply) and reply.provisional):
            return
        self._replies[asked] = reply
        self.size_bytes += _size(reply)
        while self.size_bytes > self._max_bytes:
            _, evicted = self._replies.popitem(last=False)
            self.size_bytes -= _size(evicted)


def _content(reply: wire.ProofReply | wire.ReceiptsReply) -> bytes:
    return reply.proof if isinstance(reply, wire.ProofReply) else reply.document


def _size(reply: wire.ProofReply | wire.ReceiptsReply) -> int:
    return len(_content(reply)) + len(reply.statement) + OVERHEAD_BYTES
