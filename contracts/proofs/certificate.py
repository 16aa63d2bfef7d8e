"""The format of a crossing certificate: one file with all proofs about one movement, for a court, a bank or a carrier.

    certificate = ["comity.crossing.v1", mrn, checkpoint, hashes, entries, record]        deterministic CBOR
    entries     = [[index, bytes], ...]      by index: the genesis record; the statements about the movement (without
                                             positions) and about its declarations; the block record of each of them
    hashes      = the concatenated hashes of one `ledger.tlog.multiproof` for all entries
    record      = null, or [value, state proof] of the movement's own record under the checkpoint's last block

If the statements do not fit, the certificate is abridged (`contracts.proofs.certificate_selection`):

    certificate = ["comity.crossing.v2", mrn, checkpoint, hashes, entries, record, [omitted, listed, partial]]
    omitted     = [[subject, kind, count], ...]    sorted; the maker's count of the statements that are not in the file
    listed      = [index, ...]                     ascending; statements in the file that are not replayed
    partial     = true if the replayed statements do not reach the movement's latest state

From `escort` 4 the history is in the movement's record, so the record is required and nothing is replayed:

    certificate = ["comity.crossing.v3", mrn, checkpoint, hashes, entries, record, null or [omitted, [], false], states]
    states      = [[key, value or null, state proof], ...]    sorted; records of its declarations, documents and firms

"comity.crossing.v4" has the same elements. It is the tag of a certificate whose seals release 0.3.0 would misreport,
so that this release refuses it. "comity.crossing.v5" does the same for an account that release 0.4.0 would misreport,
"comity.crossing.v6" for a truck in doubt that release 0.13.0 would judge too well, and "comity.crossing.v7" for
standing rows, which release 0.14.0 cannot read. No verdict depends on the tag.

All entries are proven in the tree of one checkpoint, which both authorities cosigned. The block records show when each
statement was written to the ledger. The cosignatures show when each side signed all of it.

Guarantees: each certificate has one canonical encoding (`encode(parse(x)) == x`, or x is malformed). Limits are checked
before parsing. For the same checkpoint, entries and record, an archive and a gateway give the same bytes.

`contracts.proofs.certificate_check` verifies a certificate.

## The crossing certificate

A crossing certificate has a movement's signed statements and its proven record under one cosigned checkpoint. It also
proves the [standing rows](docs/reference/proofs.md#standing-rows) of the movement's declarations and documents, which
decide the verdict. It has no positions or attachments. Sealed fields stay hidden, but plates, places and times are
readable.

Everybody who may see the trip gets the same verdict. What else a file shows
[depends on who fetches it](docs/explanations/privacy.md#what-a-certificate-shows), and on two options:

- `--without-declarations` leaves out everything about the declarations and documents but their standing rows.
- `--with-records` adds the whole records that you may read, and the statements about those declarations. They name the
  other trips and imports of the lot, and have every note.

Until a trip [has its rows](docs/guides/upgrade.md#derive-the-earlier-trips), its certificate has the whole records that
you may read instead. If you may not read them all, the verdict is `not_shown` at best.

Officers can decide on many movements in one joint ruling. That ruling's statements would reveal other firms' trips, so
they are withheld from the certificate. The movement's own record still proves the ruling's result, time and signers.

In `--json`, `block_time_ms` says when a statement was recorded, and `happened_ms` when its event took place. They
differ after an outage, or if a joint ruling states the true time. If a finding closed by itself, its `answered_by` is
the word `rule`.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

from comity._contracts.declaration.import_decisions import Concern, decisions_on
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement
from comity._contracts.escort.timeline import NO_SUPPLEMENT
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.proofs.crossing_history import DECLARATION, ESCORT, is_certificate_kind
from comity._contracts.verdict.movement import summarise_shown
from comity._contracts.verdict.remark import verdict_of
from comity._contracts.verdict.standings import has_rows
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import LedgerError, Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TileReader, leaf_hash
from comity._ledger.state.statemap import MAX_STATE_VALUE_BYTES
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.multiproof import multiproof
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.tiles import MAX_ENTRY_BYTES

TAG = "comity.crossing.v1"
# How a file begins: an array of six, the tag first.
START = b"\x86" + encode(TAG)
ABRIDGED_TAG = "comity.crossing.v2"
ABRIDGED_START = b"\x87" + encode(ABRIDGED_TAG)
TIMELINE_TAG = "comity.crossing.v3"
_V4_TAG, _V5_TAG, _V6_TAG = "comity.crossing.v4", "comity.crossing.v5", "comity.crossing.v6"
_V7_TAG = "comity.crossing.v7"
_TIMELINE_STARTS = tuple(b"\x88" + encode(tag) for tag in (TIMELINE_TAG, _V4_TAG, _V5_TAG, _V6_TAG, _V7_TAG))
MEDIA_TYPE = "application/vnd.comity.crossing+cbor"
SUFFIX = ".crossing"
MAX_CERTIFICATE_BYTES = 4 * 1024 * 1024
MAX_CERTIFICATE_ENTRIES = 2048
MAX_CERTIFICATE_RECORD_BYTES = 256 * 1024
MAX_OMITTED_ROWS = 1024
MAX_CERTIFICATE_STATES = 256
_MAX_NAME_CHARS = 64
_KIND = re.compile(r"(escort|declaration)\.[a-z_]+")
_MAX_OMITTED = 2**53 - 1  # the largest integer that a browser reads exactly
_CODE = "bad_certificate"

Entry = Genesis | Statement | BlockRecord
# A state key, its value or None, and the state proof.
ProvenState = tuple[str, bytes | None, bytes]


@dataclass(frozen=True, slots=True)
class Abridgement:
    """The statements that an abridged certificate omits, and those that it includes without replaying them."""

    omitted: tuple[tuple[str, str, int], ...]
    listed: tuple[int, ...]
    is_partial: bool

    def count(self, kind: str = "") -> int:
        """Return the number of omitted statements of one kind, or of all kinds."""
        return sum(count for _, each, count in self.omitted if kind in ("", each))


@dataclass(frozen=True, slots=True)
class Certificate:
    """A parsed, unverified crossing certificate. `entries` are the parsed `raw_entries`."""

    mrn: str
    checkpoint_note: bytes
    hashes: tuple[bytes, ...]
    raw_entries: tuple[tuple[int, bytes], ...]
    record: tuple[bytes, bytes] | None
    entries: tuple[tuple[int, Entry], ...]
    abridgement: Abridgement | None = None
    states: tuple[ProvenState, ...] | None = None  # None before format 3
    timeline_tag: str = TIMELINE_TAG  # used if there are states

    @property
    def genesis(self) -> Genesis:
        first = self.entries[0][1]
        if not isinstance(first, Genesis):  # already checked by the parser
            raise Malformed(_CODE, "the first entry is not the genesis record")
        return first

    @property
    def statements(self) -> tuple[tuple[int, Statement], ...]:
        return tuple((index, entry) for index, entry in self.entries if isinstance(entry, Statement))

    @property
    def block_records(self) -> tuple[tuple[int, BlockRecord], ...]:
        return tuple((index, entry) for index, entry in self.entries if isinstance(entry, BlockRecord))

    def leaves(self) -> dict[int, bytes]:
        return {index: leaf_hash(raw) for index, raw in self.raw_entries}

    def encode(self) -> bytes:
        """Encode the certificate as a file."""
        hashes = b"".join(self.hashes)
        fields = (self.mrn, self.checkpoint_note, hashes, self.raw_entries, self.record)
        abridged = self.abridgement
        omissions = None if abridged is None else (abridged.omitted, abridged.listed, abridged.is_partial)
        if self.states is not None:
            return encode((self.timeline_tag, *fields, omissions, self.states))
        return encode((TAG, *fields) if omissions is None else (ABRIDGED_TAG, *fields, omissions))


def belongs_in_certificate(statement: Statement, mrn: str, declarations: Iterable[str]) -> bool:
    """Return whether a statement is part of the certificate of a movement with these declarations."""
    if not is_certificate_kind(statement.kind):
        return False
    contract = kind_parts(statement.kind)[0]
    return (contract == ESCORT and statement.sub == mrn) or (contract == DECLARATION and statement.sub in declarations)


def make_certificate(
    mrn: str,
    checkpoint_note: bytes,
    size: int,
    entries: Mapping[int, bytes],
    read_tile: TileReader,
    record: tuple[bytes, bytes] | None = None,
    abridgement: Abridgement | None = None,
    states: tuple[ProvenState, ...] | None = None,
) -> bytes:
    """Encode a certificate for these entries of a log of `size` entries. Raises Misuse if they break the format."""
    indexes = sorted(entries)
    hashes = multiproof(indexes, size, read_tile)
    raw_entries = tuple((index, entries[index]) for index in indexes)
    raw = Certificate(mrn, checkpoint_note, tuple(hashes), raw_entries, record, (), abridgement, states).encode()
    try:
        parsed = parse_certificate(raw)
    except Malformed as error:
        raise Misuse(f"cannot build a valid certificate: {error}") from error
    needs = {_V7_TAG: _has_rows, _V6_TAG: _needs_format_6, _V5_TAG: _needs_format_5, _V4_TAG: _needs_format_4}
    tag = next((tag for tag, is_needed in needs.items() if is_needed(parsed)), None)
    return raw if tag is None else replace(parsed, timeline_tag=tag).encode()


def _has_rows(certificate: Certificate) -> bool:
    return has_rows(certificate.mrn, {key: value for key, value, _ in certificate.states or ()})


def _needs_format_6(certificate: Certificate) -> bool:
    """Return whether release 0.13.0 would miss the only doubt about a truck."""
    if certificate.states is None or certificate.record is None:
        return False
    states = {key: value for key, value, _ in certificate.states}
    working = WorkingSet(states)
    try:
        movement = decode_movement(certificate.record[0])
        exports = list(filter(None, (load_declaration(working, ucr) for ucr in movement.came_with())))
    except UnreadableRecord, Malformed:  # the verifier reports that
        return False
    additions = timeline_of(movement).supplement.additions
    remarks = summarise_shown(movement, states).remarks
    # That release refuses a record with a field that it does not know.
    if additions.objections or all(each.topic != "objection" or each.value == "freed" for each in remarks):
        return False
    decisions = (
        decision for each in exports for decision in decisions_on(each, certificate.mrn, additions.predecessors)
    )
    if any(decision.concern == Concern.RELOADED for decision in decisions):
        return False
    others = [each for each in remarks if each.topic != "objection"]
    return verdict_of(others) in ("yes", "not_shown")


def _needs_format_5(certificate: Certificate) -> bool:
    """Return whether the account has what `escort` 6 added. Release 0.4.0 would show lost goods as crossed."""
    if certificate.states is None or certificate.record is None:
        return False
    try:
        timeline = decode_movement(certificate.record[0]).timeline
    except UnreadableRecord:  # the verifier reports that
        return False
    return timeline is not None and timeline.supplement.needs_version_6()


def _needs_format_4(certificate: Certificate) -> bool:
    """Return whether a seal was added or restated under `escort` 5.

    Release 0.3.0 does not read `add_seals`, and takes the last statement that names a seal for the one that put it on.
    """
    if certificate.states is None or certificate.record is None:
        return False
    named: set[str] = set()
    restated_by: dict[str, str] = {}
    for _, statement in certificate.statements:
        payload: Any = statement.payload
        if "add_seals" in payload:
            return True
        ids = {each["id"] for name in ("seals", "new_seals") for each in payload.get(name, ()) if "class" in each}
        restated_by |= dict.fromkeys(ids & named, statement.iss)
        named |= ids
    if not restated_by:
        return False
    record = decode_movement(certificate.record[0])
    # A movement that began under version 4 may have no supplement. Version 4 records the last signer.
    has_supplement = record.timeline is not None and record.timeline.supplement != NO_SUPPLEMENT
    return has_supplement or any(restated_by.get(seal.id, seal.by) != seal.by for seal in record.seals)


def parse_certificate(raw: bytes) -> Certificate:
    """Parse a crossing certificate, without verifying it. Raises Malformed unless it is canonical."""
    value = decode(raw, max_bytes=MAX_CERTIFICATE_BYTES)
    if not isinstance(value, list) or not raw.startswith((START, ABRIDGED_START, *_TIMELINE_STARTS)):
        raise Malformed(_CODE, f"expected [{TAG}, mrn, checkpoint, hashes, entries, record]")
    tag, mrn, note, hashes, entries, record, *abridgement = value
    if not isinstance(mrn, str):
        raise Malformed(_CODE, "expected the mrn as text")
    try:
        parse_mrn(mrn)
    except IdentifierError as error:
        raise Malformed(_CODE, f"mrn: {error}") from error
    if not isinstance(note, bytes) or len(note) > MAX_NOTE_BYTES:
        raise Malformed(_CODE, f"expected the checkpoint as at most {MAX_NOTE_BYTES} bytes")
    if not isinstance(hashes, bytes) or len(hashes) % HASH_BYTES:
        raise Malformed(_CODE, f"expected the hashes as bytes, {HASH_BYTES} each")
    raw_entries = _raw_entries(entries)
    parsed = _parsed(raw_entries)
    if raw.startswith(_TIMELINE_STARTS):
        omissions = None if abridgement[0] is None else _abridgement(abridgement[0], parsed)
        if record is None or (omissions is not None and (omissions.listed or omissions.is_partial)):
            raise Malformed(_CODE, "a certificate with states must have the movement's record, and no replay")
        proven, states = _record(record, MAX_STATE_VALUE_BYTES), _states(abridgement[1])
    else:
        omissions = _abridgement(abridgement[0], parsed) if abridgement else None
        proven, states = _record(record, MAX_CERTIFICATE_RECORD_BYTES), None
    return Certificate(
        mrn,
        note,
        tuple(hashes[at : at + HASH_BYTES] for at in range(0, len(hashes), HASH_BYTES)),
        raw_entries,
        proven,
        parsed,
        omissions,
        states,
        TIMELINE_TAG if states is None else str(tag),
    )


def _states(value: object) -> tuple[ProvenState, ...]:
    if not isinstance(value, list) or len(value) > MAX_CERTIFICATE_STATES:
        raise Malformed(_CODE, f"expected at most {MAX_CERTIFICATE_STATES} states")
    states: list[ProvenState] = []
    for row in value:
        match row:
            case [str(key), bytes() | None as state, bytes(proof)] if key.isascii() and (
                not states or key > states[-1][0]
            ):
                states.append((key, state, proof))
            case _:
                raise Malformed(_CODE, "expected states as [key, value, proof], sorted by key")
    return tuple(states)


def _abridgement(value: object, entries: Sequence[tuple[int, Entry]]) -> Abridgement:
    match value:
        case [list(rows), list(listed), bool(is_partial)] if len(rows) <= MAX_OMITTED_ROWS:
            omitted = tuple(_omitted_row(row) for row in rows)
        case _:
            raise Malformed(_CODE, f"expected [omitted, listed, partial], with at most {MAX_OMITTED_ROWS} rows omitted")
    if any(earlier[:2] >= later[:2] for earlier, later in pairwise(omitted)):
        raise Malformed(_CODE, "expected the omitted statements sorted by subject and kind")
    statements = {index for index, entry in entries if isinstance(entry, Statement)}
    if not all(type(index) is int and index in statements for index in listed) or listed != sorted(set(listed)):
        raise Malformed(_CODE, "expected the listed statements as ascending indexes of statements in the file")
    return Abridgement(omitted, tuple(listed), is_partial)


def _omitted_row(value: object) -> tuple[str, str, int]:
    match value:
        case [str(subject), str(kind), count] if type(count) is int and 0 < count <= _MAX_OMITTED:
            if max(len(subject), len(kind)) <= _MAX_NAME_CHARS and _KIND.fullmatch(kind):
                return subject, kind, count
    raise Malformed(_CODE, "expected omitted statements as [subject, kind, count]")


def _raw_entries(value: object) -> tuple[tuple[int, bytes], ...]:
    if not isinstance(value, list) or not 0 < len(value) <= MAX_CERTIFICATE_ENTRIES:
        raise Malformed(_CODE, f"expected 1 to {MAX_CERTIFICATE_ENTRIES} entries")
    entries: list[tuple[int, bytes]] = []
    for pair in value:
        if not isinstance(pair, list) or len(pair) != 2:
            raise Malformed(_CODE, "expected each entry as [index, bytes]")
        index, raw = pair
        if type(index) is not int or not 0 <= index < MAX_TREE_SIZE or (entries and index <= entries[-1][0]):
            raise Malformed(_CODE, f"expected entries by ascending index, got {index!r:.40}")
        if not isinstance(raw, bytes) or len(raw) > MAX_ENTRY_BYTES:
            raise Malformed(_CODE, f"entry {index}: expected at most {MAX_ENTRY_BYTES} bytes")
        entries.append((index, raw))
    return tuple(entries)


def _parsed(raw_entries: Sequence[tuple[int, bytes]]) -> tuple[tuple[int, Entry], ...]:
    entries: list[tuple[int, Entry]] = []
    for index, raw in raw_entries:
        try:
            entry = parse_entry(raw)
        except LedgerError as error:
            raise Malformed(_CODE, f"entry {index}: {error}") from error
        if isinstance(entry, Genesis) != (index == 0):
            raise Malformed(_CODE, f"entry {index}: expected the genesis record at index 0, and nowhere else")
        entries.append((index, entry))
    if entries[0][0] != 0:
        raise Malformed(_CODE, f"expected the genesis record first, got entry {entries[0][0]}")
    return tuple(entries)


def _record(value: object, max_bytes: int) -> tuple[bytes, bytes] | None:
    if value is None:
        return None
    if isinstance(value, list) and len(value) == 2:
        record, proof = value
        if isinstance(record, bytes) and isinstance(proof, bytes) and len(record) <= max_bytes:
            return record, proof
    raise Malformed(_CODE, f"expected null or [record, proof], a record of at most {max_bytes} bytes")
