"""Processes incoming cosignatures, and stores each checkpoint that they make final before announcing it.

A checkpoint is reported as final only after it is written. If the write fails, the note is kept in memory and `retry`
writes it again. A cosignature of a different root goes to `nodes.validator.finality.divergence`, which may halt this
validator.

`nodes.validator.finality.cosigning` verifies and counts signatures; `nodes.validator.finality.cosignature_broadcast`
sends ours.
"""

from collections.abc import Callable, Sequence

import structlog

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.note import NoteSignature
from comity._nodes.validator.finality.cosigning import FinalityTracker
from comity._nodes.validator.finality.divergence import DivergenceMonitor
from comity._nodes.validator.machine.clock import Clock


class Finaliser:
    """Stores checkpoints as they become final, then calls `became_final` with the size. Use on the event loop."""

    def __init__(
        self,
        chain: Chain,
        finality: FinalityTracker,
        divergences: DivergenceMonitor,
        clock: Clock,
        *,
        halt: Callable[[str], None],
        became_final: Callable[[int], None],
        on_refused: Callable[[str, str], None] = lambda *_: None,
    ) -> None:
        """Create the finaliser. `on_refused` is called when a peer sends something that no honest validator would."""
        self._chain = chain
        self._finality = finality
        self._divergences = divergences
        self._clock = clock
        self._halt = halt
        self._became_final = became_final
        self._on_refused = on_refused
        self._log = structlog.get_logger().bind(part="validator")
        self._unsaved: tuple[int, bytes] | None = None
        # The newest checkpoint that is final and stored here, and may therefore be announced.
        self.latest = chain.latest_final

    def receive(self, peer: str, size: int, root: bytes, lines: Sequence[NoteSignature]) -> None:
        """Process a peer's cosignatures, and halt if a quorum has signed a different root."""
        refused = self._finality.refused
        try:
            divergence = self._finality.receive(peer, size, root, lines, self._chain.root_at)
        except OldEntriesMissing:
            return  # that size became final long ago, and we cannot compare its root yet
        if self._finality.refused > refused:
            # An honest peer verifies a line before forwarding it.
            self._on_refused(peer, "invalid cosignatures")
        if divergence is not None:
            reason = self._divergences.add(divergence, self._clock.monotonic_s())
            if reason is not None:
                self._halt(reason)

    def receive_early(self) -> None:
        """Process the cosignatures that arrived before we had executed their blocks."""
        for early in self._finality.early():
            self.receive(*early)

    def conclude(self) -> bool:
        """Store and announce the newest checkpoint that has become final. Return whether there was one."""
        final = self._finality.conclude() or self._unsaved
        if final is None:
            return False
        size, note = final
        try:
            self._chain.put_cosigned(size, note, sync=False)
        except StoreUnavailable as error:
            # Retried once a second. Until then the checkpoint is not reported as final.
            self._log.error("disk_unavailable", reason=str(error))
            self._unsaved = final
            return False
        self._unsaved = None
        self.latest = final
        self._became_final(size)
        return True

    def retry(self) -> None:
        """Retry storing a final checkpoint whose write failed."""
        if self._unsaved is not None:
            self.conclude()
