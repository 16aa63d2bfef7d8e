"""The validity periods of an authority's log keys and machine CAs.

A log key signs checkpoints. A key is in force from one height until another key replaces it. After that it stays valid
for an overlap, which expires by block time. Both facts are on the log, so any validator or audit that has executed the
log can compute them.

The contracts decide how a key comes into force; this module only compares heights and times.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class KeyPeriod:
    """The validity period of one log key or CA certificate (by its SHA-256) of an authority."""

    authority: str
    value: bytes
    # 0 for a key in the genesis record.
    from_height: int
    # The height at which it was replaced; None while it is in force.
    until_height: int | None = None
    # The block time at which the overlap expires. It may already have passed at `until_height`.
    until_ms: int | None = None
    # The proposal that introduced it; None for a key in the genesis record.
    proposal: str | None = None

    def counts(self, height: int, time_ms: int) -> bool:
        """Return whether the key is valid for a block of that height and block time."""
        if height < self.from_height:
            return False
        if self.until_height is None or height < self.until_height:
            return True
        return self.until_ms is not None and time_ms < self.until_ms

    def __str__(self) -> str:
        text = f"from height {self.from_height} on"
        text += f" by {self.proposal}" if self.proposal is not None else ""
        if self.until_height is not None:
            text += f", until it was replaced at height {self.until_height}"
            text += f"; it was valid until block time {self.until_ms} ms"
        return f"{self.authority} {self.value.hex()} {text}"


KeyPeriods = Mapping[str, tuple[KeyPeriod, ...]]


def valid_periods(tenures: Iterable[KeyPeriod], height: int, time_ms: int) -> tuple[KeyPeriod, ...]:
    """Return the keys that are valid at a block: the current one first, then those in their overlap, newest first."""
    return tuple(each for each in reversed(tuple(tenures)) if each.counts(height, time_ms))
