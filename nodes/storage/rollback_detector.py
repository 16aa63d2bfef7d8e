"""Finds out whether a validator runs on an older copy of its `data`, or was started anew under an old name.

The validator itself cannot know this, because its stores agree with each other (docs/design.md#checksums-and-repair).
But the others remember its newest cosignature, and show it when they connect. Nobody else can make that signature. If
it is for a larger size than this validator can have signed, the validator has forgotten votes, acknowledgements and
signatures. It then ends, and writes a mark so that it does not start in this folder again.

Does not: notice a copy if nothing was signed after it was made, or if all others have started since: they remember only
in memory.
"""

from __future__ import annotations

import collections
from collections.abc import Sequence

from comity.ledger.errors import LedgerError
from comity.ledger.time_format import SHORT, time_text
from comity.ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity.ledger.tlog.cosignature import cosignature_timestamp_s, cosigner_verifier, verify_cosignature
from comity.ledger.tlog.note import NoteSignature, NoteSigner
from comity.nodes.finality.cosigning import MAX_LINE_BYTES, ROOT_BYTES
from comity.nodes.proto import peer_pb2

# In `data`; holds why.
FORGOTTEN = "forgotten"
SIGNED_MAX = 1024


class Recollection:
    """Of one validator. Belongs to the event loop."""

    def __init__(self, name: str, origin: str, key: NoteSigner | None, ceiling: int) -> None:
        """`ceiling`: no size above it was signed before this start. Without a key nothing ever was."""
        self._key = None if key is None else cosigner_verifier(name, key.public_key)
        self._origin = origin
        self._ceiling = ceiling
        # Size and time of what was signed since.
        self._signed: collections.OrderedDict[int, int] = collections.OrderedDict()
        self._told: dict[str, peer_pb2.Cosignatures] = {}

    def own(self, lines: Sequence[NoteSignature]) -> list[NoteSignature]:
        """Those that are by our own key."""
        key = self._key
        return [] if key is None else [line for line in lines if (line.name, line.key_id) == (key.name, key.key_id)]

    def signed(self, size: int, lines: Sequence[NoteSignature]) -> None:
        """We have; to be called before anybody else hears of it."""
        for line in self.own(lines):
            self._signed[size] = cosignature_timestamp_s(line)
        while len(self._signed) > SIGNED_MAX:
            # Up to there it can no longer be told apart.
            self._ceiling = max(self._ceiling, self._signed.popitem(last=False)[0])

    def heard(self, peer: str, message: peer_pb2.Cosignatures) -> None:
        """Remember a peer's newest signature, in case it does not. Whether it holds is for the peer to say."""
        if peer in self._told and message.size <= self._told[peer].size:
            return
        own = [line for line in message.lines if line.name == peer and len(line.signature) <= MAX_LINE_BYTES]
        if own and len(message.root) == ROOT_BYTES:
            self._told[peer] = peer_pb2.Cosignatures(size=message.size, root=message.root, lines=own[:1])

    def told(self, peer: str) -> peer_pb2.Cosignatures | None:
        """The newest signature that a peer has told of."""
        return self._told.get(peer)

    def forgotten(self, size: int, root: bytes, lines: Sequence[NoteSignature]) -> str | None:
        """In words, what we signed and do not know of; None if there is no such thing among these lines."""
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
                f"{self._key.name} signed size {size} at {signed_at}, but when it was started on this folder nothing "
                f"above {self._ceiling} had been: this is an older copy of its data, or another machine runs with the "
                "same keys"
            )
        return None
