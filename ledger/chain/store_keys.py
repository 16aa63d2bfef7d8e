"""The store keys used by `ledger.chain.chain`.

Keys from 0x01 up to 0x10 belong to the ledger, and lower ones to the store itself (`ledger.store.checksummed`). A node
keeps its own records in the same store under readable names. Numbers are eight bytes, big-endian, so key order is
numeric order.
"""

from comity._ledger import cbor
from comity._ledger.errors import Misuse
from comity._ledger.merkle import TILE_WIDTH

HEAD = b"\x01h"  # -> canonical CBOR: applied, root, size, state_root
ENTRY = b"\x01e"  # + index -> raw entry
STATEMENT = b"\x01i"  # + statement id -> index
CTI = b"\x01c"  # + cti + issuer -> index
SUBJECT = b"\x01s"  # + length of subject (2 bytes) + subject + index -> empty
BLOCK_BY_HEIGHT = b"\x01b"  # + height -> index of the block record
# + index of a block record -> Raft log index of the block; empty if it was not executed here
BLOCK_AT = b"\x01r"
TILE = b"\x01t"  # + level (1 byte) + tile index -> 256 hashes
CHUNK = b"\x01p"  # + level (1 byte) + tile index + offset (1 byte) -> hashes of a tile that is not yet full
NOTE = b"\x01n"  # + size -> note of a final checkpoint
STATE = b"\x02"  # prefix of the state map
# Present, instead of `HEAD`, while an increment is being merged (`ledger.chain.increment_builder`).
MERGE_MARKER = b"\x01o"
SUMMARY = b"\x01u"  # + bundle index -> its summary (`ledger.chain.summary`)
SUMMARY_NOTE = b"\x01v"  # -> the newest digest of the summaries that both authorities cosigned
# Only while old entries are missing (`ledger.chain.gap`):
GAP = b"\x01g"  # -> the first missing bundle, and the first one after the gap
MISSING_ID = b"\x01m"  # + start of the id of a missing statement + its index -> empty
ID_PREFIX_BYTES = 8

# Readable names begin above this.
FIRST_FOREIGN_KEY = b"\x10"


def numbered_key(prefix: bytes, number: int) -> bytes:
    return prefix + number.to_bytes(8, "big")


def read_number(key: bytes) -> int:
    """Return the number in the last eight bytes of ``key``."""
    return int.from_bytes(key[-8:], "big")


def block_at_key(record_index: int) -> bytes:
    return BLOCK_AT + record_index.to_bytes(8, "big")


def cti_key(iss: str, cti: bytes) -> bytes:
    return CTI + cti + iss.encode()


def missing_id_key(statement_id: bytes, index: int) -> bytes:
    return MISSING_ID + statement_id[:ID_PREFIX_BYTES] + index.to_bytes(8, "big")


def subject_key(sub: str, index: int) -> bytes:
    name = sub.encode()
    return SUBJECT + len(name).to_bytes(2, "big") + name + index.to_bytes(8, "big")


def subject_range(sub: str, first: int) -> tuple[bytes, bytes]:
    """Return the start and stop keys for the entries of ``sub`` with an index of at least ``first``."""
    stop = subject_key(sub, 0)[:-8] + b"\xff" * 8
    return subject_key(sub, max(0, first)), stop


def tile_key(level: int, index: int) -> bytes:
    return TILE + bytes((level,)) + index.to_bytes(8, "big")


def chunk_key(level: int, index: int, offset: int) -> bytes:
    if not 0 <= offset < TILE_WIDTH:
        raise Misuse(f"tile offset is out of range: expected less than {TILE_WIDTH}, got {offset}")
    return CHUNK + bytes((level,)) + index.to_bytes(8, "big") + bytes((offset,))


def encode_head(*, applied: int, root: bytes, size: int, state_root: bytes) -> bytes:
    """Encode the value of `HEAD`, the record of where the ledger ends."""
    return cbor.encode({"applied": applied, "root": root, "size": size, "state_root": state_root})
