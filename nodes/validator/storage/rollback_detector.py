"""Detects a validator that runs on an older copy of its `data`, or was initialised again under an old name.

The validator cannot detect this alone, because its stores are consistent with each other
(docs/contribute/design.md#checksums-and-repair). But its peers keep its newest cosignature, which nobody else can
create, and present it when they connect. If that is for a larger size than this validator can have signed, the
validator has lost votes, acknowledgements and signatures. It then exits, and writes a marker file that prevents it from
starting in this folder again.

### Never start an older copy

A validator that is started from an older copy of its folder, or from a snapshot of its machine, has forgotten what it
signed. Its peers usually show it its later signature within seconds, and it exits with status 4. Do not rely on that:
the copy goes undetected if nothing was signed after the copy was made, or if all peers have restarted since.
"""

import collections
from collections.abc import Sequence

from comity._ledger.errors import LedgerError
from comity._ledger.time_format import SHORT, time_text
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.cosignature import cosignature_timestamp_s, cosigner_verifier, verify_cosignature
from comity._ledger.tlog.note import NoteSignature, NoteSigner
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.finality.cosigning import MAX_LINE_BYTES, ROOT_BYTES

# The marker file in `data`. It contains the reason.
ROLLBACK_MARKER = "forgotten"
SIGNED_MAX = 1024


class RollbackDetector:
    """A detector of rolled-back data, which compares our cosignatures with those that peers present.

    Use from the event loop only.
    """

    def __init__(self, name: str, origin: str, key: NoteSigner | None, ceiling: int) -> None:
        """`ceiling` is the largest size that may have been signed before this start. Without a key nothing was
        signed.
        """
        self._key = None if key is None else cosigner_verifier(name, key.public_key)
        self._origin = origin
        self._ceiling = ceiling
        # The timestamp of each size signed since startup.
        self._signed: collections.OrderedDict[int, int] = collections.OrderedDict()
        self._peer_cosignatures: dict[str, peer_pb2.Cosignatures] = {}

    def own(self, lines: Sequence[NoteSignature]) -> list[NoteSignature]:
        """Return the signature lines made with our own key."""
        key = self._key
        return [] if key is None else [line for line in lines if (line.name, line.key_id) == (key.name, key.key_id)]

    def signed(self, size: int, lines: Sequence[NoteSignature]) -> None:
        """Record our cosignature. Call before broadcasting it."""
        for line in self.own(lines):
            self._signed[size] = cosignature_timestamp_s(line)
        while len(self._signed) > SIGNED_MAX:
            # Sizes up to the evicted one can no longer be checked.
            self._ceiling = max(self._ceiling, self._signed.popitem(last=False)[0])

    def received(self, peer: str, message: peer_pb2.Cosignatures) -> None:
        """Keep a peer's newest cosignature, in case the peer loses it. The peer verifies it; we do not."""
        if peer in self._peer_cosignatures and message.size <= self._peer_cosignatures[peer].size:
            return
        own = [line for line in message.lines if line.name == peer and len(line.signature) <= MAX_LINE_BYTES]
        if own and len(message.root) == ROOT_BYTES:
            self._peer_cosignatures[peer] = peer_pb2.Cosignatures(size=message.size, root=message.root, lines=own[:1])

    def reminder_for(self, peer: str) -> peer_pb2.Cosignatures | None:
        """Return the newest cosignature that a peer has reported."""
        return self._peer_cosignatures.get(peer)

    def forgotten(self, size: int, root: bytes, lines: Sequence[NoteSignature]) -> str | None:
        """Describe a valid signature of ours among these lines that we have no record of, or return None."""
        if self._key is None or size <= self._ceiling:
            return None
        for line in self.own(lines):
            try:
                if self._signed.get(size) == cosignature_timestamp_s(line):
                    continue
                time_s = verify_cosignature(self._key, checkpoint_body(Checkpoint(self._origin, size, root)), line)
            except LedgerError:
                continue
            signed_at = time_text(time_s, SHORT)
            return (
                f"{self._key.name} signed size {size} at {signed_at}, but this folder records no signature "
                f"above size {self._ceiling} before this start: this is an older copy of its data, or another "
                "machine runs with the same keys"
            )
        return None
