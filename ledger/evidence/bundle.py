"""The file format of evidence: signed heads of one log that contradict each other, or that include an invalid entry.

An evidence bundle is one file in deterministic CBOR. A third party verifies it with the policies alone, without ledger,
archive or network. `docs/reference/proof-formats.md` describes the format. A bundle cannot prove a wrong state root,
which takes an audit. An unreadable entry is no evidence, since a newer release may read it. Faulty memory, or keys that
were reused in a rehearsal, look the same as lying.

Each bundle has one canonical encoding; `decode` accepts only what `encode` writes. Sizes and counts are limited before
anything is parsed. The id of a bundle is the SHA-256 of its bytes.

`ledger.evidence.check` verifies the evidence.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cached_property
from hashlib import sha256

from comity._ledger import cbor
from comity._ledger.algorithms import MAX_COSE_KEY_BYTES
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.note import MAX_NOTE_BYTES, parse_note
from comity._ledger.tlog.proof import MAX_PROOF_HASHES
from comity._ledger.tlog.tiles import MAX_ENTRY_BYTES

EVIDENCE_TYPE = "comity.evidence.v1"
MEDIA_TYPE = "application/vnd.comity.evidence+cbor"
SUFFIX = ".evidence"
MAX_EVIDENCE_BYTES = 1024 * 1024
MAX_EVIDENCE_ITEMS = 1024
MAX_SHOWN_ENTRIES = 2  # per head


class Claim(Enum):
    """The kind of misbehaviour that a bundle proves. The values are stored in files and never change."""

    TWO_ROOTS = "two_roots"
    INCONSISTENT_TREES = "inconsistent_trees"
    BLOCK_END = "block_end"
    BLOCK_PREVIOUS = "block_previous"
    BLOCK_HEIGHT = "block_height"
    BLOCK_TIME = "block_time"
    STATEMENT_SIGNATURE = "statement_signature"
    CTI_TWICE = "cti_twice"
    SECOND_GENESIS = "second_genesis"

    @property
    def sentence(self) -> str:
        return _SENTENCES[self]


_SENTENCES = {
    Claim.TWO_ROOTS: "two roots were signed for one size of the log",
    Claim.INCONSISTENT_TREES: "the smaller signed tree is not a prefix of the larger one",
    Claim.BLOCK_END: "a block record is in a place where its block does not end",
    Claim.BLOCK_PREVIOUS: "a block record does not follow the entry before its block",
    Claim.BLOCK_HEIGHT: "the height of a block is not the next one",
    Claim.BLOCK_TIME: "the time of a block goes back",
    Claim.STATEMENT_SIGNATURE: "the log has a statement that its key did not sign",
    Claim.CTI_TWICE: "the log has one issuer's statement, or its cti, twice",
    Claim.SECOND_GENESIS: "there is a genesis record after the beginning of the log",
}
CONFLICTS = frozenset({Claim.TWO_ROOTS, Claim.INCONSISTENT_TREES})
# The number of entries that a bundle includes, for each claim about invalid entries.
ENTRIES_PER_CLAIM = {
    Claim.BLOCK_END: 1,
    Claim.BLOCK_PREVIOUS: 2,
    Claim.BLOCK_HEIGHT: 2,
    Claim.BLOCK_TIME: 2,
    Claim.STATEMENT_SIGNATURE: 1,
    Claim.CTI_TWICE: 2,
    Claim.SECOND_GENESIS: 1,
}


@dataclass(frozen=True, slots=True)
class ProvenEntry:
    """A log entry included in evidence, with its inclusion proof for the head that contains it."""

    index: int
    raw: bytes
    path: tuple[bytes, ...]


@dataclass(frozen=True)
class SignedHead:
    """A signed checkpoint note, with some entries of its tree."""

    note: bytes
    entries: tuple[ProvenEntry, ...] = ()

    @cached_property
    def checkpoint(self) -> Checkpoint:
        """The checkpoint in the note, without verifying its signatures. Raises Malformed."""
        return parse_checkpoint(parse_note(self.note).text)


@dataclass(frozen=True)
class Evidence:
    """A claim of misbehaviour, with the signed heads and entries that prove it.

    For `inconsistent_trees`, `path` is the consistency proof that `prefix_root` is the root of a prefix of the larger
    tree. For `statement_signature`, `key` is the COSE_Key whose thumbprint the statement names.
    """

    claim: Claim
    heads: tuple[SignedHead, ...]
    prefix_root: bytes = b""
    path: tuple[bytes, ...] = ()
    key: bytes = b""

    @property
    def origin(self) -> str:
        return self.heads[0].checkpoint.origin

    @cached_property
    def id(self) -> str:
        """The SHA-256 of the encoded bundle, in lower-case hexadecimal digits."""
        return sha256(self.encode()).hexdigest()

    def encode(self) -> bytes:
        """Encode the bundle. Raises Misuse if it breaks a rule of the format."""
        raw = self._encode_unchecked()
        try:
            decode_evidence(raw)
        except Malformed as error:
            raise Misuse(f"cannot build valid evidence: {error}") from error
        return raw

    def _encode_unchecked(self) -> bytes:
        members: dict[str, cbor.Encodable] = {
            "type": EVIDENCE_TYPE,
            "claim": self.claim.value,
            "heads": [
                {
                    "note": head.note,
                    "entries": [{"index": each.index, "entry": each.raw, "path": each.path} for each in head.entries],
                }
                for head in self.heads
            ],
        }
        if self.prefix_root:
            members |= {"prefix_root": self.prefix_root, "path": self.path}
        if self.key:
            members["key"] = self.key
        return cbor.encode(members)


def decode_evidence(data: bytes) -> Evidence:
    """Parse an evidence bundle, without verifying it. Raises Malformed."""
    value = cbor.decode(data, max_bytes=MAX_EVIDENCE_BYTES, max_items=MAX_EVIDENCE_ITEMS)
    members = _members(value, "evidence", {"type", "claim", "heads"}, {"prefix_root", "path", "key"})
    if members["type"] != EVIDENCE_TYPE:
        raise _bad(f"type is wrong: expected {EVIDENCE_TYPE}, got {members['type']!r:.80}")
    try:
        claim = Claim(members["claim"])
    except ValueError as error:
        raise _bad(f"claim is unknown to this release: got {members['claim']!r:.80}") from error
    heads = tuple(_head(each) for each in _array(members["heads"], "heads", 2))
    evidence = Evidence(
        claim,
        heads,
        _octets(members["prefix_root"], "prefix_root", HASH_BYTES) if "prefix_root" in members else b"",
        _path(members["path"]) if "path" in members else (),
        _octets(members["key"], "key", None) if "key" in members else b"",
    )
    _check_shape(evidence, members.keys())
    return evidence


def _check_shape(evidence: Evidence, names: Collection[str | int]) -> None:
    """Raise Malformed unless the bundle has exactly the parts that its claim needs, which keeps the encoding
    canonical.
    """
    claim, heads = evidence.claim, evidence.heads
    optional = {"prefix_root", "path", "key"} & {str(name) for name in names}
    expected = {
        Claim.INCONSISTENT_TREES: {"prefix_root", "path"},
        Claim.STATEMENT_SIGNATURE: {"key"},
    }.get(claim, set())
    if optional != expected:
        raise _bad(f"{claim.value} needs {sorted(expected) or 'only its heads'}: got {sorted(optional)}")
    if len(evidence.key) > MAX_COSE_KEY_BYTES:
        raise _bad(f"key is too long: expected at most {MAX_COSE_KEY_BYTES} bytes, got {len(evidence.key)}")
    if len(heads) != (2 if claim in CONFLICTS else 1):
        raise _bad(f"{claim.value} has the wrong number of heads: got {len(heads)}")
    for head in heads:
        indexes = [each.index for each in head.entries]
        if sorted(set(indexes)) != indexes:
            raise _bad("entries of a head are not in order")
        if any(index >= head.checkpoint.size for index in indexes):
            raise _bad("an entry is not in the tree of its head")
    if claim in ENTRIES_PER_CLAIM:
        if len(heads[0].entries) != ENTRIES_PER_CLAIM[claim]:
            raise _bad(f"{claim.value} needs {ENTRIES_PER_CLAIM[claim]} entries: got {len(heads[0].entries)}")
        return
    for head in heads:
        # The last block record shows people how the two histories differ.
        if [each.index for each in head.entries] not in ([], [head.checkpoint.size - 1]):
            raise _bad(f"{claim.value} may include only the last entry of a head")
    places = [(head.checkpoint.size, head.checkpoint.root) for head in heads]
    if any(size < 1 for size, _ in places):
        raise _bad(f"{claim.value} is about trees with entries: got a head of size 0")
    if sorted(places) != places:
        raise _bad("heads are not in order: expected ascending size, then ascending root")
    if (places[0][0] == places[1][0]) != (claim is Claim.TWO_ROOTS):
        raise _bad(f"{claim.value} has the wrong sizes: got {places[0][0]} and {places[1][0]}")


def _head(value: cbor.Value) -> SignedHead:
    members = _members(value, "head", {"note", "entries"})
    note = _octets(members["note"], "note", None)
    if len(note) > MAX_NOTE_BYTES:
        raise _bad(f"note is too long: expected at most {MAX_NOTE_BYTES} bytes, got {len(note)}")
    head = SignedHead(note, tuple(_entry(each) for each in _array(members["entries"], "entries", MAX_SHOWN_ENTRIES)))
    _ = head.checkpoint  # raises Malformed if the note is not a checkpoint
    return head


def _entry(value: cbor.Value) -> ProvenEntry:
    members = _members(value, "entry", {"index", "entry", "path"})
    index = members["index"]
    if type(index) is not int or not 0 <= index <= MAX_TREE_SIZE:
        raise _bad(f"index is wrong: expected 0 to 2^63-1, got {index!r:.40}")
    raw = _octets(members["entry"], "entry", None)
    if len(raw) > MAX_ENTRY_BYTES:
        raise _bad(f"entry is too long: expected at most {MAX_ENTRY_BYTES} bytes, got {len(raw)}")
    return ProvenEntry(index, raw, _path(members["path"]))


def _path(value: cbor.Value) -> tuple[bytes, ...]:
    return tuple(_octets(each, "hash of a path", HASH_BYTES) for each in _array(value, "path", MAX_PROOF_HASHES))


def _members(
    value: cbor.Value, what: str, required: Collection[str], optional: Collection[str] = ()
) -> dict[str | int, cbor.Value]:
    if type(value) is not dict:
        raise _bad(f"{what} must be a map: got {type(value).__name__}")
    unknown = [key for key in value if key not in required and key not in optional]
    missing = [key for key in required if key not in value]
    if unknown or missing:
        raise _bad(f"{what} has the wrong members: missing {sorted(missing)}, not known {unknown!r:.80}")
    return value


def _array(value: cbor.Value, what: str, most: int) -> Sequence[cbor.Value]:
    if type(value) is not list or len(value) > most:
        raise _bad(f"{what} must be an array of at most {most}")
    return value


def _octets(value: cbor.Value, what: str, length: int | None) -> bytes:
    if type(value) is not bytes or not value or (length is not None and len(value) != length):
        raise _bad(f"{what} must be {'bytes' if length is None else f'{length} bytes'}: got {value!r:.40}")
    return value


def _bad(message: str) -> Malformed:
    return Malformed("bad_evidence", message)
