"""Builds crossing certificates, either offline from an archive or from entries that a gateway has fetched.

Guarantees: everybody gets the same certificate for the same checkpoint, except that one built from an archive lacks the
record of a movement before `escort` 4. For later ones the archive is executed, because the history is in the record.
All entries of an archive are checked against the checkpoint's root, so no entry about the movement is missed.
Each certificate is verified before it is handed out.

`api.gateway.routes.proofs.certificates` decides who may have a certificate.
"""

from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping
from enum import Enum, auto
from functools import partial
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.documents.certificates.names import needed_states, with_name_keys
from comity._api.documents.certificates.row_keys import MayRead, display_keys, standing_keys
from comity._contracts.audit.state_from_archive import ArchivedState
from comity._contracts.declaration.objections import Freeing, freeing_key
from comity._contracts.declaration.record import declaration_key, load_declaration
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents.record import OfficialDocument, with_replacements
from comity._contracts.official_documents.write_offs import DocumentUse
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_STATES, Abridgement, ProvenState, make_certificate
from comity._contracts.proofs.certificate_check import CertificateReport, check_certificate
from comity._contracts.proofs.certificate_selection import SelectedStatement, StatementSelector, TimelineSelector
from comity._contracts.proofs.recorded_history import documents_of
from comity._contracts.queries.timelines import may_introduce_timelines
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.objections import is_in_doubt
from comity._contracts.verdict.remarks import document_row_keys
from comity._contracts.verdict.standings import ProjectedStandings, States, has_rows
from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import HASH_BYTES
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.multiproof import multiproof_tiles
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._ledger.tlog.proof_check import Verdict
from comity._ledger.tlog.tiles import tile_path, tile_width

if TYPE_CHECKING:
    from comity._contracts.queries.archive_index.index import ArchiveIndex

PLAN = "escort.plan"
_STATEMENT_START = 0xD2
# The room in a certificate for the records of declarations and documents. Further ones are left out.
_STATES_BYTES = 1024 * 1024
Progress = Callable[[int, int], None]
# A movement's record with its proof, and the related states; or neither, if the movement has no timeline.
_Records = tuple[tuple[bytes, bytes], tuple[ProvenState, ...]] | tuple[None, None]
# By the id of each statement that has a declaration's present content, its UCR.
_Contents = Mapping[bytes, str]


class NoSuchMovement(Exception):
    """The ledger has no plan for the movement."""


def declarations_of(statements: Iterable[Statement], mrn: str) -> tuple[str, ...]:
    """Return the UCRs in a movement's plan. Raises NoSuchMovement if there is no plan."""
    for statement in statements:
        named = statement.payload.get("declarations")
        if statement.kind == PLAN and statement.sub == mrn and isinstance(named, list):
            return tuple(ucr for ucr in named if isinstance(ucr, str))
    raise NoSuchMovement(f"nothing on the ledger plans movement {mrn}")


class Contents(Enum):
    """What a certificate has of its declarations and documents, as far as its reader may see them."""

    STANDINGS = auto()  # only what decides the verdict
    DISPLAYS = auto()  # also what is printed
    RECORDS = auto()  # also the whole records, and the statements about the declarations

    @classmethod
    def of(cls, *, declarations: bool, records: bool) -> Contents:
        return cls.STANDINGS if not declarations else cls.RECORDS if records else cls.DISPLAYS


def related_states(
    movement: Movement, state: StateView, contents: Contents, reader: str = "", may_read: MayRead | None = None
) -> dict[str, bytes | None]:
    """Return the rows and records that a certificate has, the most important first. Without `may_read`, all are.

    A trip that has no rows yet gets the whole records in their place.
    """
    if movement.timeline is None:  # a certificate from before `escort` 4 has none
        return {}
    mrn, is_readable = movement.plan.mrn, may_read or (lambda _: True)
    is_derived = has_rows(mrn, state)
    keys = standing_keys(movement, state, is_readable) if is_derived else []
    if is_derived and contents is not Contents.STANDINGS:
        keys += display_keys(movement, state, reader, is_readable)
    if contents is Contents.RECORDS or (contents is Contents.DISPLAYS and not is_derived):
        keys += _record_keys(movement, state, is_readable)
    found = {key: state.get(key) for key in keys}
    # Without the lists, no verifier says yes from whole records, so a holder gains nothing by removing the rows.
    if contents is not Contents.STANDINGS and not is_derived:
        found = _lists_of_shown_documents(mrn, state, found) | found
    return dict(islice(found.items(), MAX_CERTIFICATE_STATES))


def _record_keys(movement: Movement, state: StateView, may_read: MayRead) -> Iterator[str]:
    """Yield the keys of the readable declarations and documents, and of each freeing that the truck needs."""
    mrn, working = movement.plan.mrn, WorkingSet(state)
    ucrs = [ucr for ucr in movement.came_with() if may_read(declaration_key(ucr))]
    yield from map(declaration_key, ucrs)
    for ucr in ucrs:
        export = load_declaration(working, ucr) if working.has(freeing_key(ucr)) else None
        if export and is_in_doubt(movement, ProjectedStandings({}).export(export, mrn), Freeing()):
            yield freeing_key(ucr)
    for use in documents_of(mrn, state):
        chain = with_replacements(working, use.document, crossing_time_ms(movement))
        yield from filter(may_read, map(OfficialDocument.key, chain))


def _lists_of_shown_documents(mrn: str, state: StateView, shown: States) -> dict[str, bytes | None]:
    """Return each of the trip's lists of documents, unless it names a document or a declaration that is not shown.

    A list is proven only as a whole, and would show that part to a reader who may not see it.
    """

    def is_shown(use: DocumentUse) -> bool:
        return OfficialDocument.key(use.document) in shown and (not use.ucr or declaration_key(use.ucr) in shown)

    lists = {key: state.get(key) for key in document_row_keys(mrn)}
    return {key: raw for key, raw in lists.items() if all(map(is_shown, documents_of(mrn, {key: raw})))}


def states_that_fit(states: Iterable[ProvenState]) -> tuple[ProvenState, ...]:
    """Return as many of the states as a certificate has room for, preferring the first, sorted by key."""
    kept, room_bytes = [], _STATES_BYTES
    for state in states:
        size_bytes = len(state[1] or b"") + len(state[2])
        if size_bytes <= room_bytes:
            kept.append(state)
            room_bytes -= size_bytes
    return tuple(sorted(kept))


# --- from an archive -------------------------------------------------------------------------------------------------


def certificate_of_archive(
    directory: Path,
    policy: bytes,
    mrn: str,
    *,
    declarations: bool = True,
    records: bool = False,
    progress: Progress | None = None,
) -> bytes:
    """Build a movement's certificate at the archive's checkpoint, with the options of a gateway's.

    Raises Untrue if the archive fails verification, Malformed if it cannot be parsed, and NoSuchMovement.
    """
    with (directory / CHECKPOINT).open("rb") as file:
        note = file.read(MAX_NOTE_BYTES + 1)
    checkpoint = verify_checkpoint(note, parse_policy(policy))
    size = checkpoint.size
    log = VerifiedLog(ArchiveFolder(directory), checkpoint)
    genesis = b""
    plans: list[Statement] = []
    has_timelines, last = False, b""
    for index, raw in enumerate(log.entries(lambda done, _: progress and progress(done, 2 * size))):
        genesis, last = genesis or raw, raw
        has_timelines = has_timelines or may_introduce_timelines(index, raw)
        statement = None if plans else _statement_naming(raw, (mrn.encode(),))
        if statement is not None and (statement.kind, statement.sub) == (PLAN, mrn):
            plans.append(statement)
    planned = declarations_of(plans, mrn)
    ucrs = planned if declarations else ()
    contents = Contents.of(declarations=declarations, records=records)
    proven = _execute(log, mrn, contents) if has_timelines else (None, None)
    reading = log.entries(lambda done, _: progress and progress(size + done, 2 * size))
    return _assemble(directory, policy, note, (genesis, last, size), mrn, ucrs, proven, lambda *_: enumerate(reading))


def certificate_of_index(directory: Path, policy: bytes, note: bytes, index: ArchiveIndex, mrn: str) -> bytes:
    """Return what `certificate_of_archive` does, from an index that ends at the checkpoint in `note`."""

    about = partial(index.entries_about, ArchiveFolder(directory), index.size)

    def entries_about(subjects: Collection[str], contents: _Contents) -> list[tuple[int, bytes]]:
        found = dict(about(subjects))
        for statement_id, ucr in contents.items():
            found.update(_block_with(statement_id, ucr, about((ucr,))))
        return sorted(found.items())

    statements = (_statement_naming(raw, (mrn.encode(),)) for _, raw in about((mrn,)))
    ucrs = declarations_of(filter(None, statements), mrn)
    records = _proven_records(index, mrn, Contents.DISPLAYS) if index.has_timelines else (None, None)
    log = index.genesis, index.last_entry, index.size
    return _assemble(directory, policy, note, log, mrn, ucrs, records, entries_about)


def _assemble(
    directory: Path,
    policy: bytes,
    note: bytes,
    log: tuple[bytes, bytes, int],
    mrn: str,
    ucrs: tuple[str, ...],
    records: _Records,
    entries_about: Callable[[Collection[str], _Contents], Iterable[tuple[int, bytes]]],
) -> bytes:
    """`log` is the first and last entry and the size. `entries_about` yields whole blocks, and may yield too many."""
    (genesis, last, size), (record, states) = log, records
    if record is None or states is None:
        selector = StatementSelector(mrn, ucrs, Genesis.decode(genesis), size)
        subjects, contents = (mrn, *ucrs), {}
    else:
        selector = TimelineSelector(decode_movement(record[0]), states, Genesis.decode(genesis), size)
        subjects, contents = selector.subjects, selector.contents
    _feed(selector, entries_about(subjects, contents), [each.encode() for each in (*subjects, *contents.values())])
    selection = selector.select()
    entries = {0: genesis, **{each.index: each.statement.raw for each in selection.statements}}
    entries |= dict(each.block for each in selection.statements if each.block is not None)
    if record is not None:
        entries[size - 1] = last

    def read_tile(level: int, index: int, width: int) -> bytes:
        return ArchiveFolder(directory).tile(tile_path(level, index, tile_width(level, index, size)))

    return require_valid_certificate(
        policy, make_certificate(mrn, note, size, entries, read_tile, record, selection.abridgement, states)
    )


def _execute(log: VerifiedLog, mrn: str, contents: Contents) -> _Records:
    with ArchivedState() as state:
        state.read(log.entries(), log.size)
        return _proven_records(state, mrn, contents)


def _proven_records(state: ArchivedState, mrn: str, contents: Contents) -> _Records:
    _, raw, proof = state.prove(movement_key(mrn))
    if raw is None or (movement := decode_movement(raw)).timeline is None:
        return None, None
    keys = list(related_states(movement, state, contents))
    states = needed_states(map(state.prove, with_name_keys(keys, movement)), movement)
    return (raw, proof), states_that_fit(states)


def _statement_naming(raw: bytes, subjects: Collection[bytes]) -> Statement | None:
    """Parse an entry only if it is a statement whose bytes contain one of the subjects."""
    is_wanted = raw[:1] == bytes((_STATEMENT_START,)) and any(subject in raw for subject in subjects)
    return parse_statement(raw) if is_wanted else None


def _block_with(statement_id: bytes, subject: str, entries: Iterable[tuple[int, bytes]]) -> list[tuple[int, bytes]]:
    """Return a statement and the record of its block. Reading stops there, because thousands may follow in a lot."""
    found: list[tuple[int, bytes]] = []
    for index, raw in entries:
        if found and raw[:1] != bytes((_STATEMENT_START,)):
            return [*found, (index, raw)]
        if (statement := _statement_naming(raw, (subject.encode(),))) and statement.id == statement_id:
            found.append((index, raw))
    return []


def _feed(selector: StatementSelector, entries: Iterable[tuple[int, bytes]], subjects: Collection[bytes]) -> None:
    """Give the selector the statements about the subjects, and note the block record of each."""
    in_block: list[SelectedStatement] = []
    for index, raw in entries:
        if raw[:1] != bytes((_STATEMENT_START,)):
            for each in in_block:
                each.block = index, raw
            in_block.clear()
        elif (statement := _statement_naming(raw, subjects)) and (selected := selector.add(index, statement)):
            in_block.append(selected)


def require_valid_certificate(policy: bytes, certificate: bytes) -> bytes:
    """Verify a certificate and return it. Raises Untrue with the first check that fails."""
    verified_report(policy, certificate)
    return certificate


def verified_report(policy: bytes, certificate: bytes) -> CertificateReport:
    report = check_certificate(policy, certificate)
    for check in report.checks:
        if check.verdict is not Verdict.HOLDS:
            raise Untrue("certificate_does_not_hold", f"{check.number} {check.name}: {check.detail}")
    return report


# --- from a gateway --------------------------------------------------------------------------------------------------

Tile = Callable[[str], Awaitable[bytes | None]]


async def certificate_of_entries(
    mrn: str,
    note: bytes,
    size: int,
    entries: dict[int, bytes],
    tile: Tile,
    record: tuple[bytes, bytes] | None = None,
    abridgement: Abridgement | None = None,
    states: tuple[ProvenState, ...] | None = None,
) -> bytes:
    """Build a certificate from collected entries, fetching the tiles that their inclusion proof needs."""
    tiles: dict[tuple[int, int, int], bytes] = {}
    for level, index, width in multiproof_tiles(sorted(entries), size):
        path = tile_path(level, index, width)
        data = await tile(path)
        if data is None or len(data) < width * HASH_BYTES:
            raise Malformed("bad_tile", f"{path} is not there")
        tiles[level, index, width] = data
    return make_certificate(
        mrn, note, size, entries, lambda level, index, width: tiles[level, index, width], record, abridgement, states
    )
