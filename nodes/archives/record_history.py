"""A record's statements from an indexed archive, in the form in which a gateway lists them."""

from collections.abc import Iterator
from typing import Any

from comity._contracts.queries.archive_index.index import ArchiveIndex
from comity._contracts.reference.json_schema import history_item
from comity._ledger.archive.export import TileSource
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, parse_entry


def history_of(index: ArchiveIndex, source: TileSource, contract: str, subject: str) -> Iterator[dict[str, Any]]:
    """Yield the statements, oldest first. The index must end at the archive's checkpoint. Raises LedgerError."""
    in_block: list[tuple[int, Statement]] = []
    for number, raw in index.entries_about(source, index.size, (subject,)):
        entry = parse_entry(raw)
        if isinstance(entry, BlockRecord):
            yield from (history_item(*each, entry.time_ms) for each in in_block)
            in_block = []
        elif isinstance(entry, Statement) and entry.sub == subject and entry.kind.startswith(f"{contract}."):
            in_block.append((number, entry))
