"""Updates a trust file from an archive or a gateway's log, and checks checkpoints against the file's pins.

Guarantees: nothing that the source says is believed. Its steps must continue the file, its checkpoint must be valid
under the result, and every pin must be a prefix of that checkpoint.

Does not: notice a source that shows an old checkpoint together with the steps of that time.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Protocol

from comity.ledger.archive.export import TileSource
from comity.ledger.errors import Malformed, Misuse, Untrue
from comity.ledger.merkle import consistency_proof, verify_consistency
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.ledger.tlog.policy import Pin, verify_checkpoint
from comity.ledger.tlog.tiles import tile_path, tile_width
from comity.ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file


class TrustSource(TileSource, Protocol):
    """An archive's folder, a web server that serves one, or a gateway."""

    def checkpoint(self) -> bytes: ...

    def trust_file(self) -> bytes: ...


@dataclass(frozen=True, slots=True)
class TrustUpdate:
    """An updated trust file, and the checkpoint of the source against which it was checked."""

    trust: TrustFile
    checkpoint: Checkpoint
    # Pins beyond that checkpoint. They are signed, but the source has no tiles to compare them with.
    unchecked_pins: tuple[Pin, ...]


def update_trust(trust: TrustFile, source: TrustSource) -> TrustUpdate:
    """Return the trust file with the steps that a source has. Raises Malformed, Untrue, and what the source raises."""
    # The checkpoint first: steps that are read later cannot be older than it, once the validators have signed them.
    note = source.checkpoint()
    updated = trust.updated(parse_trust_file(source.trust_file()))
    try:
        checkpoint = verify_checkpoint(note, TrustPolicy(replace(updated, further=False)))
    except Untrue as error:
        if error.code not in ("quorum_not_met", "log_signature_missing"):
            raise
        raise Untrue(
            "steps_withheld",
            "the source's checkpoint is signed with keys that its steps do not lead to. Just after a change, try again "
            "in a few seconds; otherwise use another source",
        ) from error
    pins = dict.fromkeys((*trust.history.pins, *updated.history.pins))
    for pin in pins:
        if pin.size <= checkpoint.size and not is_prefix(source, checkpoint.size, pin, checkpoint):
            raise Untrue("trust_fork", f"the source's log does not contain the checkpoint at which {pin.subject} ended")
    return TrustUpdate(updated, checkpoint, tuple(pin for pin in pins if pin.size > checkpoint.size))


def is_prefix(source: TileSource, source_size: int, old: Checkpoint | Pin, new: Checkpoint | Pin) -> bool:
    """Return whether the tiles of a source of `source_size` entries prove that one tree is a prefix of another."""

    def read_tile(level: int, index: int, _: int) -> bytes:
        return source.tile(tile_path(level, index, tile_width(level, index, source_size)))

    if not 0 < old.size < new.size:
        return (old.size, old.root) == (new.size, new.root)
    try:
        proof = consistency_proof(old.size, new.size, read_tile)
    except Misuse as error:
        raise Malformed("bad_archive", str(error)) from error
    try:
        verify_consistency(old.size, old.root, new.size, new.root, proof)
    except Untrue:
        return False
    return True
