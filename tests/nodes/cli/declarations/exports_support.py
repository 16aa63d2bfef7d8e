"""Sample statements and log entries for tests of the export commands."""

from collections.abc import Sequence

from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord
from tests.support.contracts import corridor as c
from tests.support.contracts import tales

BLOCK_STATEMENTS = 3


def entries_of(statements: Sequence[Statement]) -> list[bytes]:
    """The genesis, then the statements in blocks; each block a minute after the one before."""
    entries = [c.genesis().encode()]
    blocks = [statements[at : at + BLOCK_STATEMENTS] for at in range(0, len(statements), BLOCK_STATEMENTS)]
    for height, block in enumerate(blocks, 1):
        first = len(entries)
        entries += [statement.raw for statement in block]
        time_ms = c.OPEN_MS + 60_000 * height
        entries.append(BlockRecord(height, time_ms, first, len(block), bytes(32), bytes(32), "kz-kgd-1").encode())
    return entries


STATEMENTS = [
    *(tales.signed(number, step, c.UCR) for number, step in enumerate(tales.DECLARATION)),
    *(tales.signed(number, step, c.MRN) for number, step in enumerate(tales.ESCORT)),
]
