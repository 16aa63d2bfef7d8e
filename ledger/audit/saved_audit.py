"""Saves the state of an audit, so that the next audit of the same log can resume from it.

The auditor must keep this file as safely as the policy file, because one claim in it cannot be checked again: that the
entries before its checkpoint were audited and had no fault, and what in them needs attention, including the
verdicts of their movements. Everything else is compared with the next archive before it is used.

The checkpoint must be a prefix of the archive's tree (a consistency proof, computed from the tiles). The genesis record
and the last block record must be in that tree at the indexes that the file names. The records must give the state root
of that block record.

    comity audit state 1 LF
    length in four bytes, then that many bytes of deterministic CBOR: the header
    for each statement, eight bytes each: entry index, the start of its id, the fingerprint of its issuer and cti
    for each record of the state, in the order of the map: length in two bytes, key, length in four bytes, value
    SHA-256 of everything before

Only an audit without a fault is saved. The file is written atomically and read with bounded memory. Damage is detected,
but tampering is not: an attacker can recompute the hash.

## From one audit to the next

After a clean audit, `--save` writes a *saved audit*. Give that file to the next audit as `--since`, and it reads only
the new entries. It then does not notice an altered old entry, unless `--html` or `--tables` makes it read them all. If
there is no new entry, it also reuses the movements' saved verdicts, unless you give `--html` or `--values`.

`--since` accepts a saved audit only from the same release of Comity, because a corrected program might find more. It
also needs the same trust file, or an update of it. An archive that does not continue the one audited before fails
[check 8](#the-checks) (`root`), and is audited from the start.
"""

import stat
import sys
from array import array
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from comity._ledger import cbor
from comity._ledger.algorithms import PublicKey
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.hashed_file import HashedFile, new_file
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, Frontier, leaf_hash, verify_consistency, verify_inclusion
from comity._ledger.tlog.policy import policy_digest

MAGIC = b"comity audit state 1\n"
MAX_SAVED_HEADER_BYTES = 64 * 1024 * 1024  # mostly participants' keys
NUMBERS = 3
NUMBER_BYTES = 8
COPIED_NUMBERS = 8192
RECORDS_AT_ONCE = 4096


@dataclass(frozen=True)
class SavedAuditHeader:
    """The header of a saved audit. `upper` is the Merkle frontier over the roots of the full bundles."""

    program: str
    policy_sha256: bytes
    note: bytes  # the checkpoint, as it was signed
    origin: str
    size: int
    root: bytes
    genesis: bytes  # leaf hash of entry 0
    record: bytes  # the last block record, raw
    upper: tuple[bytes, ...]
    keys: tuple[bytes, ...]  # COSE_Keys that the entries enrol
    statements: int
    blocks: int
    records: int
    state_root: bytes
    attention: bytes = b""  # an encoded `Attention`; empty and not written in a file of release 0.4.0 or earlier
    review: bytes = b""  # the movements as judged at `size`, in the contracts' encoding; not written if empty

    @property
    def bundles(self) -> int:
        """The number of full bundles that were audited."""
        return self.size // TILE_WIDTH

    def encode(self) -> bytes:
        return cbor.encode(
            {name: getattr(self, name) for name in _TYPES if name not in _OPTIONAL or getattr(self, name)}
        )

    @classmethod
    def decode(cls, data: bytes) -> SavedAuditHeader:
        value = cbor.decode(data, max_bytes=MAX_SAVED_HEADER_BYTES, max_items=MAX_SAVED_HEADER_BYTES)
        if type(value) is not dict or value.keys() | _OPTIONAL.keys() != _TYPES.keys():
            raise Malformed("bad_audit_state", "header of the saved audit has missing or unknown members")
        members: dict[str, Any] = _OPTIONAL | {str(name): each for name, each in value.items()}
        for name, kind in _TYPES.items():
            if type(members[name]) is not kind:
                raise Malformed("bad_audit_state", f"{name} of the saved audit must be {kind.__name__}")
        for name in ("upper", "keys"):
            if any(type(each) is not bytes for each in members[name]):
                raise Malformed("bad_audit_state", f"{name} of the saved audit must be bytes")
            members[name] = tuple(members[name])
        header = cls(**members)
        wrong = [name for name in ("root", "genesis", "state_root") if len(members[name]) != HASH_BYTES]
        if wrong or len(header.upper) != header.bundles.bit_count() or min(header.size, header.records) < 1:
            raise Malformed("bad_audit_state", "header of the saved audit is inconsistent")
        return header

    def known_keys(self) -> dict[bytes, bytes]:
        """Return the saved COSE_Keys by thumbprint."""
        return {PublicKey.from_cose_key(each).kid: each for each in self.keys}


_TYPES: dict[str, type] = {
    "program": str,
    "policy_sha256": bytes,
    "note": bytes,
    "origin": str,
    "size": int,
    "root": bytes,
    "genesis": bytes,
    "record": bytes,
    "upper": list,
    "keys": list,
    "statements": int,
    "blocks": int,
    "records": int,
    "state_root": bytes,
    "attention": bytes,
    "review": bytes,
}
_OPTIONAL: dict[str, Any] = {"attention": b"", "review": b""}


def check_continues(header: SavedAuditHeader, tree: ArchiveTree, size: int, root: bytes) -> None:
    """Raise Untrue or Malformed unless the archive's tree, of this size and root, extends the saved audit's."""
    verify_consistency(header.size, header.root, size, root, tree.consistency_proof(header.size, size))
    last = header.size - 1
    if tree.entry(last) != header.record:
        raise Untrue("not_continued", f"entry {last} is not the block record that the saved audit ended with")
    verify_inclusion(last, size, leaf_hash(header.record), tree.inclusion_proof(last, size), root)
    verify_inclusion(0, size, header.genesis, tree.inclusion_proof(0, size), root)
    if leaf_hash(tree.entry(0)) != header.genesis:
        raise Untrue("not_continued", "entry 0 is not the genesis record of the saved audit")


def write_saved(
    path: Path,
    header: SavedAuditHeader,
    numbers: Iterable[tuple[int, int, int]],
    records: Iterable[tuple[bytes, bytes]],
) -> None:
    """Write a saved audit atomically. Raises OSError."""
    with new_file(path) as out:
        write_head(out, MAGIC, header.encode(), numbers)
        out.write_records(records)


class SavedAudit:
    """A saved audit file. The header is read on creation, and the rest by `restore`."""

    def __init__(self, path: Path) -> None:
        """Open the file and read its header. Raises OSError or Malformed."""
        self._path = path
        if not stat.S_ISREG(path.stat().st_mode):
            raise Malformed("bad_audit_state", f"{path} is not a plain file")
        with path.open("rb") as file:
            self.header = self._read_header(HashedFile(file, path))

    def _read_header(self, file: HashedFile) -> SavedAuditHeader:
        return SavedAuditHeader.decode(read_header_bytes(file, MAGIC, f"{self._path} is not a saved audit"))

    def check_goes_with(self, program: str, policy: bytes) -> None:
        """Raise Misuse unless this program, under this policy, made the file."""
        if self.header.program != program:
            raise Misuse(
                f"{self._path} was saved by {self.header.program}, this is {program}: audit from the beginning"
            )
        if self.header.policy_sha256 != policy_digest(policy):
            raise Misuse(f"{self._path} was saved under another policy: audit from the beginning")

    def restore(
        self,
        number: Callable[[int, int, int], None],
        records: Callable[[Mapping[str, bytes]], None],
    ) -> None:
        """Pass all fingerprints and records to the callbacks. Do not use them before this returns: damage raises
        Malformed at the end.
        """
        with self._path.open("rb") as raw:
            file = HashedFile(raw, self._path)
            self._read_header(file)
            for numbers in read_numbers(file, self.header.statements):
                number(*numbers)
            for batch in file.read_records(self.header.records, RECORDS_AT_ONCE):
                records(batch)
            file.check_end()


def write_head(out: HashedFile, magic: bytes, header: bytes, numbers: Iterable[tuple[int, int, int]]) -> None:
    out.write(magic + len(header).to_bytes(4, "big") + header)
    for each in numbers:
        out.write(b"".join(number.to_bytes(NUMBER_BYTES, "big") for number in each))


def read_header_bytes(file: HashedFile, magic: bytes, other_kind: str) -> bytes:
    if file.read(len(magic)) != magic:
        raise Malformed("bad_audit_state", other_kind)
    length = int.from_bytes(file.read(4), "big")
    if length > MAX_SAVED_HEADER_BYTES:
        raise Malformed(
            "too_large", f"header is too large: expected at most {MAX_SAVED_HEADER_BYTES} bytes, got {length}"
        )
    return file.read(length)


def read_numbers(file: HashedFile, statements: int) -> Iterator[tuple[int, int, int]]:
    while statements:
        count = min(statements, COPIED_NUMBERS)
        numbers = array("Q")
        numbers.frombytes(file.read(count * NUMBERS * NUMBER_BYTES))
        if sys.byteorder == "little":
            numbers.byteswap()
        yield from zip(numbers[::3], numbers[1::3], numbers[2::3], strict=True)
        statements -= count


def resumed_frontier(header: SavedAuditHeader) -> Frontier:
    """Return the saved Merkle frontier over the roots of the full bundles."""
    return Frontier(header.bundles, header.upper)
