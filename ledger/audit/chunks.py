"""Checks one bundle of entries and its tile of leaf hashes: the part of an audit that can run in any order.

It reads a bundle, splits it into entries, hashes and parses them, and verifies each statement's signature with the key
that the statement names. A `kid` is the hash of its key, so this is possible before the audit knows who is enrolled.
Later, `ledger.audit.replay` only has to find the same `kid` in the registry.

Invalid archive content never raises an exception here; it becomes a fault in the result. Input and result are plain
data, so this can run in other processes.
"""

import marshal
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from hashlib import sha256

from comity._ledger.algorithms import PublicKey
from comity._ledger.archive.files import FILE_MISSING, read_tile_file
from comity._ledger.audit.report import AuditCheck, Fault, FaultCode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue, code_of
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TILE_WIDTH, Frontier, leaf_hash, perfect_root
from comity._ledger.statement import Statement, verify_statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, LaterBlockRecord, parse_entry
from comity._ledger.tlog.tiles import ENTRIES, tile_path

# Placeholder for the leaf hash of an unreadable entry whose tile is missing too.
UNKNOWN_LEAF = bytes(HASH_BYTES)

# One of these occurs in every statement whose payload may carry a participant's key.
KEY_MARKERS = (b"comity.registry.", b"comity.governance.")
# The result of verifying a statement's signature before execution.
SIGNATURE_VALID = 1
SIGNATURE_BAD = 2
KEY_UNKNOWN = 3


@dataclass(frozen=True, slots=True)
class BundleTask:
    """A unit of audit work: one entry bundle, given by archive directory, bundle index and number of entries."""

    directory: str
    index: int
    width: int
    # The tile and the bundle as `read_file` returned them, for a worker without the directory. None: read them from
    # disk.
    contents: tuple[bytes | str, bytes | str] | None = None

    @property
    def first(self) -> int:
        return self.index * TILE_WIDTH


# A statement with its signature result, another kind of entry, or None for an unreadable entry.
ParsedEntry = tuple[Statement, int] | BlockRecord | Genesis | None


@dataclass(slots=True)
class CheckedBundle:
    """The parsed entries, hashes and faults of one bundle.

    ``leaves`` are the hashes of the entries, or the tile's hashes for unreadable entries; ``root`` is their root.
    """

    index: int
    width: int
    entries: list[ParsedEntry] = field(default_factory=list)
    leaves: bytes = b""
    root: bytes = b""
    tile: bytes | None = None
    # For each statement 64 bits of (cti, issuer), for any other entry 0.
    ctis: list[int] = field(default_factory=list)
    # Indexes of entries whose leaf hash differs from the tile's, and of unreadable entries.
    differing: list[int] = field(default_factory=list)
    unreadable: list[int] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)

    @property
    def first(self) -> int:
        return self.index * TILE_WIDTH


def subtree_root(leaves: bytes) -> bytes:
    """Return the Merkle root of concatenated leaf hashes."""
    if len(leaves) == TILE_WIDTH * HASH_BYTES:
        return perfect_root(leaves)
    frontier = Frontier()
    for at in range(0, len(leaves), HASH_BYTES):
        frontier.append(leaves[at : at + HASH_BYTES])
    return frontier.root()


def pack_chunk(chunk: CheckedBundle) -> bytes:
    """Serialise a chunk for another process of the same program. The format is never stored.

    Transferring statements as objects took half of a chunk's cost; as plain values it takes a tenth.
    """
    entries: list[object] = []
    for entry in chunk.entries:
        if isinstance(entry, tuple):
            each, signature = entry
            entries.append(
                (
                    (each.raw, each.alg, each.kid, each.kind, each.iss, each.sub, each.iat_s, each.cti),
                    (each.payload, each.signature, each._protected_end, each.id),
                    signature,
                )
            )
        else:
            entries.append(None if entry is None else entry.encode())
    faults = [_pack_fault(fault) for fault in chunk.faults]
    numbers = (chunk.ctis, chunk.differing, chunk.unreadable)
    return marshal.dumps((chunk.index, chunk.width, chunk.leaves, chunk.root, chunk.tile, numbers, faults, entries), 2)


def _pack_fault(fault: Fault) -> tuple[object, ...]:
    code = None if fault.code is None else str(fault.code)  # `marshal` refuses members of enumerations
    return int(fault.check), fault.message, fault.entry, fault.file, fault.other, code, fault.unsupported


def unpack_chunk(packed: bytes) -> CheckedBundle:
    """Deserialise a chunk that `pack_chunk` serialised."""
    index, width, leaves, root, tile, (ctis, differing, unreadable), faults, entries = marshal.loads(packed)
    chunk = CheckedBundle(index, width, [], leaves, root, tile, ctis, differing, unreadable)
    chunk.faults = [Fault(AuditCheck(check), *fields) for check, *fields in faults]
    for entry in entries:
        if type(entry) is tuple:
            claims, rest, signature = entry
            chunk.entries.append((Statement(*claims, *rest), signature))
        else:
            chunk.entries.append(None if entry is None else _own_entry(entry))
    return chunk


def _own_entry(raw: bytes) -> BlockRecord | Genesis:
    entry = parse_entry(raw)
    if isinstance(entry, Statement):
        raise Misuse("a statement is not packed as bytes")
    return entry


class KnownKeys:
    """Public keys by thumbprint, each parsed once. An archive may have more keys than the global key cache."""

    def __init__(self, cose_keys: Mapping[bytes, bytes]) -> None:
        self._cose_keys = cose_keys
        self._parsed: dict[bytes, PublicKey] = {}

    def get(self, kid: bytes) -> PublicKey | None:
        key = self._parsed.get(kid)
        if key is None:
            cose_key = self._cose_keys.get(kid)
            if cose_key is None:
                return None
            key = self._parsed[kid] = PublicKey.from_cose_key(cose_key)
        return key


def check_bundle(task: BundleTask, keys: KnownKeys, begin: int = 0, end: int = MAX_TREE_SIZE) -> CheckedBundle:
    """Read, hash, parse and check one bundle. Entries outside ``begin`` to ``end`` are only hashed."""
    chunk = CheckedBundle(task.index, task.width)
    chunk.tile = _read_tile(task, chunk)
    entries = _read_entries(task, chunk)
    leaves = []
    for number in range(task.width):
        raw = entries[number]
        expected = chunk.tile[number * HASH_BYTES : (number + 1) * HASH_BYTES] if chunk.tile is not None else None
        if raw is None:
            chunk.unreadable.append(task.first + number)
            chunk.entries.append(None)
            chunk.ctis.append(0)
            leaves.append(expected or UNKNOWN_LEAF)
            continue
        if not begin <= task.first + number < end:
            parsed, leaf = None, leaf_hash(raw)
        else:
            parsed = _parse(chunk, task.first + number, raw, keys)
            leaf = parsed[0].id if isinstance(parsed, tuple) else leaf_hash(raw)
        leaves.append(leaf)
        if expected is not None and leaf != expected:
            chunk.differing.append(task.first + number)
        chunk.entries.append(parsed)
        chunk.ctis.append(cti_number(parsed[0]) if isinstance(parsed, tuple) else 0)
    chunk.leaves = b"".join(leaves)
    chunk.root = subtree_root(chunk.leaves)
    return chunk


def _read_tile(task: BundleTask, chunk: CheckedBundle) -> bytes | None:
    path = tile_path(0, task.index, task.width)
    data = read_tile_file(task.directory, path) if task.contents is None else task.contents[0]
    if isinstance(data, bytes) and len(data) != task.width * HASH_BYTES:
        data = f"has wrong length: expected {task.width * HASH_BYTES} bytes, got {len(data)}"
    if isinstance(data, str):
        if data != FILE_MISSING:  # the file check reports missing files
            chunk.faults.append(Fault(AuditCheck.FILES, data, file=path))
        return None
    return data


def _read_entries(task: BundleTask, chunk: CheckedBundle) -> list[bytes | None]:
    path = tile_path(ENTRIES, task.index, task.width)
    data = read_tile_file(task.directory, path) if task.contents is None else task.contents[1]
    if isinstance(data, str):
        if data != FILE_MISSING:
            chunk.faults.append(Fault(AuditCheck.FILES, data, entry=task.first, file=path))
        return [None] * task.width
    entries = split_bundle(data, task.width)
    if entries is None:
        entries = _split_damaged_bundle(data, task, chunk, path)
    return entries


def with_contents(task: BundleTask) -> BundleTask:
    """Return the task with its files' contents attached, for a worker that cannot read the directory."""
    tile = read_tile_file(task.directory, tile_path(0, task.index, task.width))
    bundle = read_tile_file(task.directory, tile_path(ENTRIES, task.index, task.width))
    return BundleTask("", task.index, task.width, (tile, bundle))


def split_bundle(data: bytes, count: int) -> list[bytes | None] | None:
    """Return the entries of a bundle of exactly ``count``, or None if the lengths do not add up."""
    entries: list[bytes | None] = []
    position = 0
    for _ in range(count):
        start = position + 2
        position = start + int.from_bytes(data[position:start], "big")
        if start > len(data) or position > len(data):
            return None
        entries.append(data[start:position])
    return entries if position == len(data) else None


def _split_damaged_bundle(data: bytes, task: BundleTask, chunk: CheckedBundle, path: str) -> list[bytes | None]:
    """Split a bundle whose length prefixes are damaged, using the leaf hashes to find the entries.

    A length with one altered byte is recovered by trying every value; after worse damage, the rest is unreadable.
    """
    entries: list[bytes | None] = []
    position = 0
    for number in range(task.width):
        expected = None if chunk.tile is None else chunk.tile[number * HASH_BYTES : (number + 1) * HASH_BYTES]
        stated = int.from_bytes(data[position : position + 2], "big")
        raw = data[position + 2 : position + 2 + stated]
        if expected is None or len(raw) != stated or leaf_hash(raw) != expected:
            rest = split_bundle(data[position:], task.width - number)
            if rest is not None:  # the lengths add up from here: only contents differ
                return entries + rest
            found = _find_length(data[position + 2 :], stated, expected)
            if found is None:
                entry = task.first + number
                message = (
                    f"bundle cannot be split into entries {entry} to {task.first + task.width - 1}: lengths differ"
                )
                chunk.faults.append(Fault(AuditCheck.FILES, message, entry=entry, file=path))
                return entries + [None] * (task.width - number)
            message = f"length of the entry is altered: expected {found} bytes, got {stated}"
            chunk.faults.append(Fault(AuditCheck.FILES, message, entry=task.first + number, file=path))
            raw = data[position + 2 : position + 2 + found]
        entries.append(raw)
        position += 2 + len(raw)
    if position != len(data):
        message = f"bytes follow the last entry: expected {position} bytes, got {len(data)}"
        chunk.faults.append(Fault(AuditCheck.FILES, message, entry=task.first + task.width - 1, file=path))
    return entries


def _find_length(data: bytes, stated: int, expected: bytes | None) -> int | None:
    if expected is None:
        return None
    high, low = stated & 0xFF00, stated & 0x00FF
    candidates = [high | byte for byte in range(256)] + [byte << 8 | low for byte in range(256)]
    for length in candidates:
        if length <= len(data) and leaf_hash(data[:length]) == expected:
            return length
    return None


def _unreadable_entry(index: int, error: LedgerError) -> Fault:
    message = f"entry cannot be read: {error}"
    if isinstance(error, LaterBlockRecord):
        return Fault(AuditCheck.ENTRIES, message, index, code=FaultCode.LATER_BLOCK_RECORD, unsupported=error.kind)
    return Fault(AuditCheck.ENTRIES, message, index, code=code_of(error))


def _parse(chunk: CheckedBundle, index: int, raw: bytes, keys: KnownKeys) -> ParsedEntry:
    try:
        entry = parse_entry(raw)
    except LedgerError as error:
        chunk.faults.append(_unreadable_entry(index, error))
        return None
    if not isinstance(entry, Statement):
        return entry
    key = keys.get(entry.kid)
    if key is None:
        message = f"no key with thumbprint {entry.kid.hex()} was ever enrolled"
        chunk.faults.append(Fault(AuditCheck.SIGNATURES, message, entry=index, code=FaultCode.KEY_UNKNOWN))
        return entry, KEY_UNKNOWN
    try:
        verify_statement(entry, key)
    except (Untrue, Malformed) as error:
        chunk.faults.append(
            Fault(AuditCheck.SIGNATURES, f"statement of {entry.iss}: {error}", entry=index, code=error.code)
        )
        return entry, SIGNATURE_BAD
    return entry, SIGNATURE_VALID


def read_first_entry(task: BundleTask) -> bytes | None:
    """Return the first entry of a bundle, without reporting faults."""
    scratch = CheckedBundle(task.index, task.width)
    scratch.tile = _read_tile(task, scratch)
    return _read_entries(task, scratch)[0]


def collect_keys(task: BundleTask) -> dict[bytes, bytes]:
    """Return every COSE_Key in this bundle's genesis record and key-related statements, by thumbprint.

    Whether a key was validly enrolled is not checked here. Most bundles have none, and are only searched for the
    markers.
    """
    keys: dict[bytes, bytes] = {}
    data = read_tile_file(task.directory, tile_path(ENTRIES, task.index, task.width))
    if isinstance(data, str) or (task.index and not _may_carry_keys(data)):
        return keys
    # Damaged lengths are recovered with the tile's help; the faults are reported by the main pass.
    scratch = CheckedBundle(task.index, task.width)
    scratch.tile = _read_tile(task, scratch)
    for number, raw in enumerate(_read_entries(task, scratch)):
        if raw is None or ((task.index or number) and not _may_carry_keys(raw)):
            continue
        try:
            entry = parse_entry(raw)
        except LedgerError:
            continue
        found: list[object] = []
        if isinstance(entry, Genesis):
            found = [authority.registrar_key for authority in entry.authorities]
        elif isinstance(entry, Statement):
            found = list(_values(entry.payload))
        for value in found:
            if isinstance(value, bytes):
                _add_key(keys, value)
    return keys


def _may_carry_keys(data: bytes) -> bool:
    return any(marker in data for marker in KEY_MARKERS)


def _values(value: object) -> Iterator[object]:
    """Yield every scalar in a payload. `MAX_CBOR_DEPTH` bounds the recursion."""
    if isinstance(value, dict | list):
        for member in value.values() if isinstance(value, dict) else value:
            yield from _values(member)
    else:
        yield value


def _add_key(keys: dict[bytes, bytes], cose_key: bytes) -> None:
    try:
        keys[PublicKey.from_cose_key(cose_key).kid] = cose_key
    except Malformed:
        return  # not a key


def cti_number(statement: Statement) -> int:
    """Return a 64-bit hash of a statement's issuer and cti, for finding duplicates."""
    return int.from_bytes(sha256(statement.cti + statement.iss.encode()).digest()[:8], "big")
