"""The summary of a bundle: what repeat detection needs to know about 256 entries, in a twentieth of their size.

    digest of the previous summary (32) || root of the bundle (32) || height after it (8) || CBOR [issuers, rows]
    row: position in the bundle (1) || number of the issuer (1) || cti (16) || start of the statement's id (8)

The summaries form a hash chain, so one digest commits to all of them, and each can be verified on arrival if they are
sent newest first. Validators of both authorities compute that digest from their own entries and cosign it. The log's
tree cannot serve instead: a leaf hash proves a `cti` only to someone who has the whole statement, and no proof shows
that a list omits none. Putting the digest into the state would add a write to every block, and would not cover existing
ledgers.
"""

from collections.abc import Iterator, Sequence
from hashlib import sha256

from comity._ledger import cbor
from comity._ledger.chain.store_keys import ID_PREFIX_BYTES, SUMMARY, numbered_key, read_number
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity._ledger.statement import CTI_BYTES, STATEMENT_START, parse_statement_header
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy

_LABEL = "comity.summary.v1"
_HEADER_BYTES = 2 * HASH_BYTES + 8
_ROW_BYTES = 2 + CTI_BYTES + ID_PREFIX_BYTES


def summarise(previous: bytes | None, root: bytes, entries: Sequence[bytes]) -> bytes:
    """Return the summary of a full bundle. `previous` is that of the bundle before it, or None for the first."""
    # The genesis record is no statement, but it ends no block either.
    height = -1 if previous is None else height_after(previous)
    issuers: dict[str, int] = {}
    rows = bytearray()
    for position, raw in enumerate(entries):
        if raw.startswith(STATEMENT_START):
            _, _, _, iss, _, _, cti = parse_statement_header(raw)
            rows += bytes((position, issuers.setdefault(iss, len(issuers)))) + cti + leaf_hash(raw)[:ID_PREFIX_BYTES]
        else:
            height += 1
    link = bytes(HASH_BYTES) if previous is None else digest_of(previous)
    return link + root + height.to_bytes(8, "big") + cbor.encode([list(issuers), bytes(rows)])


def digest_of(summary: bytes) -> bytes:
    return sha256(_LABEL.encode() + summary).digest()


def previous_digest(summary: bytes) -> bytes:
    return summary[:HASH_BYTES]


def bundle_root(summary: bytes) -> bytes:
    return summary[HASH_BYTES : 2 * HASH_BYTES]


def height_after(summary: bytes) -> int:
    """Return the number of blocks that end in this bundle or before it."""
    return int.from_bytes(summary[2 * HASH_BYTES : _HEADER_BYTES], "big")


def statements_in(summary: bytes, bundle: int) -> Iterator[tuple[int, str, bytes, bytes]]:
    """Yield the entry index, issuer, `cti` and start of the id of each statement in a verified summary."""
    match cbor.decode(summary[_HEADER_BYTES:], max_bytes=len(summary)):
        case [list(issuers), bytes(rows)]:
            for at in range(0, len(rows), _ROW_BYTES):
                cti, id_prefix = rows[at + 2 : at + 2 + CTI_BYTES], rows[at + 2 + CTI_BYTES : at + _ROW_BYTES]
                yield bundle * TILE_WIDTH + rows[at], str(issuers[rows[at + 1]]), cti, id_prefix
        case _:
            raise Malformed("bad_summary", f"summary of bundle {bundle}: expected issuers and rows")


def read_summary(store: Store, bundle: int) -> bytes:
    summary = store.get(numbered_key(SUMMARY, bundle))
    if summary is None:
        raise UnknownDurableState(f"the stored ledger contradicts itself: the summary of bundle {bundle} is missing")
    return summary


def count_summaries(store: Store) -> int:
    """Return how many bundles, from the first, have their summary in a ledger's store."""
    last = next(store.iterate(SUMMARY, SUMMARY + b"\xff" * 9, reverse=True), None)
    return 0 if last is None else read_number(last[0]) + 1


def summary_checkpoint(genesis: Genesis, bundles: int, digest: bytes) -> Checkpoint:
    """Return what validators cosign for the summaries of the first bundles. Its origin is not that of any log."""
    return Checkpoint(f"{_LABEL}/{sha256(genesis.encode()).hexdigest()}", bundles * TILE_WIDTH, digest)


def verify_summary_note(note: bytes, genesis: Genesis, policies: Sequence[Policy]) -> tuple[int, bytes]:
    """Return the number of bundles and their digest, if the note has the quorum that makes a checkpoint final.

    Raises Malformed, Untrue.
    """
    parsed = parse_note(note)
    for policy in policies:
        result = policy.check(parsed)
        bundles, digest = result.checkpoint.size // TILE_WIDTH, result.checkpoint.root
        if not bundles or result.checkpoint != summary_checkpoint(genesis, bundles, digest):
            raise Untrue("summaries_of_another_log", "the note is not about the summaries of this ledger")
        if result.quorum_met:
            return bundles, digest
    raise Untrue("summaries_not_cosigned", "the summaries are not cosigned by the validators of every authority")
