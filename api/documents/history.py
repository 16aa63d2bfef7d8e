"""Collects the ledger entries about one subject, with their block times, for exporting documents.

The entries come from a gateway, or offline from an archive. For an archive, this module verifies that the checkpoint is
final under the policy and that the entries match it. It does not check statement signatures; `comity audit` does.
The archive is executed only if a movement's timeline is needed.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from comity._contracts.audit.state_from_archive import ArchivedState
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.escort.timeline import Timeline
from comity._contracts.queries.timelines import introduces_timelines
from comity._contracts.releases import check_genesis
from comity._ledger.archive.entries import read_entries
from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint

MAX_HISTORY_ENTRIES = 100_000


@dataclass(frozen=True, slots=True)
class RecordedStatement:
    """An accepted statement, with its log index and block time."""

    index: int
    block_time_ms: int
    statement: Statement


@dataclass(frozen=True, slots=True)
class Authority:
    """An authority of the network, as named in the genesis record."""

    name: str
    country: str


@dataclass(frozen=True, slots=True)
class History:
    """All entries about one subject in a log of `size` entries, in order. `time_ms` is the time of its last block."""

    origin: str
    size: int
    time_ms: int
    authorities: tuple[Authority, ...]
    entries: tuple[RecordedStatement, ...]
    timeline: Timeline | None = None  # what the statements of a movement did, from `escort` 4

    def authority_of(self, participant_id: str) -> str:
        """Return the authority that owns a participant's namespace (its name or country), or "" if none does."""
        namespace = participant_id.partition("/")[0]
        for authority in self.authorities:
            if namespace in (authority.name, authority.country.lower()):
                return authority.name
        return ""

    def country_of(self, name: str) -> str:
        return next((each.country for each in self.authorities if each.name == name), "")


def authorities_of(genesis: Genesis) -> tuple[Authority, ...]:
    return tuple(Authority(each.name, each.country) for each in genesis.authorities)


def read_archive(
    directory: Path, policy: bytes, subject: str, progress: Callable[[int, int], None] | None = None
) -> History:
    """Read a subject's history from an archive. Raises Untrue if verification fails, Malformed for invalid files."""
    with (directory / CHECKPOINT).open("rb") as file:
        checkpoint = verify_checkpoint(file.read(MAX_NOTE_BYTES + 1), parse_policy(policy))
    genesis: Genesis | None = None
    time_ms = 0
    waiting: list[tuple[int, Statement]] = []
    found: list[RecordedStatement] = []
    has_timelines = False
    for index, entry in enumerate(map(parse_entry, read_entries(directory, checkpoint, progress))):
        has_timelines |= introduces_timelines(entry)
        if isinstance(entry, Genesis):
            check_genesis(entry)
            genesis = entry
        elif isinstance(entry, BlockRecord):
            time_ms = entry.time_ms
            found += [RecordedStatement(at, entry.time_ms, statement) for at, statement in waiting]
            waiting.clear()
        elif entry.sub == subject or _rules_on(entry, subject):
            waiting.append((index, entry))
        if len(found) + len(waiting) > MAX_HISTORY_ENTRIES:
            raise Malformed("too_many", f"expected at most {MAX_HISTORY_ENTRIES} entries about {subject}")
    if genesis is None:
        raise Untrue("archive_differs", f"{directory} has no genesis record")
    timeline = None
    if has_timelines and any(each.statement.kind == "escort.plan" for each in found):
        with ArchivedState() as state:
            state.read(read_entries(directory, checkpoint), checkpoint.size)
            timeline = decode_movement(state.get(movement_key(subject)) or b"").timeline
    signed = ruling_statements(timeline)
    entries = tuple(each for each in found if each.statement.sub == subject or each.statement.id in signed)
    return History(checkpoint.origin, checkpoint.size, time_ms, authorities_of(genesis), entries, timeline)


def _rules_on(statement: Statement, mrn: str) -> bool:
    return statement.kind == "escort.rule" and mrn.encode() in statement.raw


def ruling_statements(timeline: Timeline | None) -> list[bytes]:
    """Return the ids of all statements that may be a joint ruling on a movement. One on a list has another subject."""
    if timeline is None or not timeline.rulings:
        return []
    signed = [signature.statement for ruling in timeline.rulings for signature in ruling.signatures]
    # The record keeps fewer rulings than steps and periods of custody.
    ruled = [step.statement for step in timeline.steps if step.event == "rule" and step.statement]
    return [*signed, *ruled, *(period.statement for period in timeline.custody)]
