"""Updates a trust file from an archive or a gateway's log, and checks checkpoints against the file's pins.

Guarantees: nothing that the source says is believed. Its steps must continue the file, its checkpoint must be valid
under the result, and every pin must be a prefix of that checkpoint.

Does not: prove that no later step exists. It reports when the checkpoint was cosigned, and whether the source itself
knows of a change that its key history lacks.
"""

from dataclasses import dataclass, replace
from typing import Protocol

from comity._ledger.archive.export import TileSource
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import consistency_proof, verify_consistency
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.tiles import tile_path, tile_width
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file


class TrustSource(TileSource, Protocol):
    """An archive's folder, a web server that serves one, or a gateway.

    It may also have `claimed_changes()`, which returns how many membership changes it knows to have taken effect, and
    whether it knows its key history to be out of date. Neither is verified: they can only mark an update incomplete.
    """

    def checkpoint(self) -> bytes: ...

    def trust_file(self) -> bytes: ...


@dataclass(frozen=True, slots=True)
class TrustUpdate:
    """An updated trust file, and the checkpoint of the source against which it was checked."""

    trust: TrustFile
    checkpoint: Checkpoint
    # Pins beyond that checkpoint. They are signed, but the source has no tiles to compare them with.
    unchecked_pins: tuple[Pin, ...]
    # Unix seconds. The checkpoint is at least this recent, unless every authority lies.
    cosigned_at_s: int = 0
    # The source knows of a change of validators or keys that the validators have not signed into the key history.
    is_incomplete: bool = False


def update_trust(trust: TrustFile, source: TrustSource, *, accept_further: str = "") -> TrustUpdate:
    """Return the trust file with the steps that a source has. Raises Malformed, Untrue, and what the source raises."""
    # The steps last: they cannot be older than what was read before them, once the validators have signed them.
    note = source.checkpoint()
    changes, is_stale = source.claimed_changes() if hasattr(source, "claimed_changes") else (0, False)
    offered = parse_trust_file(source.trust_file())
    try:
        updated = trust.updated(offered, accept_further=accept_further)
    except Untrue as error:
        if error.code != "history_unsigned":
            raise
        # Both authorities have signed, or it would not have parsed. The signatures for a majority come a little later.
        raise Untrue("steps_withheld", f"{error.args[0]}. Just after a change, try again") from error
    try:
        checkpoint, cosigned_at_s = _verify_checkpoint(note, updated)
    except Untrue as error:
        if error.code not in ("quorum_not_met", "log_signature_missing"):
            raise
        raise Untrue(
            "steps_withheld",
            "the source's checkpoint is signed with keys that its steps do not lead to. Just after a change, try again "
            "in a few seconds; otherwise use another source",
        ) from error
    pins = updated.history.pins
    for pin in pins:
        if pin.size <= checkpoint.size and not is_prefix(source, checkpoint.size, pin, checkpoint):
            raise Untrue("trust_fork", f"the source's log does not contain the checkpoint at which {pin.subject} ended")
    unchecked = tuple(pin for pin in pins if pin.size > checkpoint.size)
    return TrustUpdate(updated, checkpoint, unchecked, cosigned_at_s, is_stale or changes > len(updated.changes))


def _verify_checkpoint(note: bytes, trust: TrustFile) -> tuple[Checkpoint, int]:
    """Return a valid checkpoint, and the latest time since which a whole quorum has cosigned it."""
    policy, parsed = TrustPolicy(replace(trust, further=False)), parse_note(note)
    result = policy.check(parsed)
    result.check()
    period, times = policy.for_note(parsed), result.timestamps
    at_s = max(each for each in times.values() if period.quorum_met_by(name for name in times if times[name] >= each))
    # Whoever has retired cosigner keys can choose their time.
    end = policy.for_signers(lambda witness: witness.name in times)[1]
    return result.checkpoint, at_s if end is None else min(at_s, end.time_s)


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
