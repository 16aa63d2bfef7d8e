"""Saves the result of a period without faults, so that consecutive periods can be joined into a full audit.

Like a saved audit, the file vouches for its entries, and must be kept as safely as the trust file. Unlike one, it has
no state and is valid for any later release; the joined report names the program that checked each period.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import astuple, dataclass
from pathlib import Path

from comity._ledger import cbor
from comity._ledger.audit.hashed_file import HashedFile, new_file
from comity._ledger.audit.saved_audit import read_header_bytes, read_numbers, write_head
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.paths import exists, is_file

MAGIC = b"comity audit period 1\n"


@dataclass(frozen=True, slots=True)
class PeriodHeader:
    program: str
    first: int
    end: int
    root: bytes  # of the first `end` entries
    statements: int
    attention: bytes


def write_period(path: Path, header: PeriodHeader, numbers: Iterable[tuple[int, int, int]]) -> None:
    """Write the file atomically. Raises OSError."""
    with new_file(path) as out:
        write_head(out, MAGIC, cbor.encode(astuple(header)), numbers)


class SavedPeriod:
    """A period's file. Raises OSError or Malformed."""

    def __init__(self, path: Path) -> None:
        self.path = path
        if exists(path) and not is_file(path):
            raise Malformed("bad_audit_state", f"{path} is not a plain file")
        with path.open("rb") as file:
            self.header = self._read_header(HashedFile(file, path))

    def numbers(self) -> Iterator[tuple[int, int, int]]:
        """Yield what the search for duplicates needs of each statement. Damage raises Malformed at the end."""
        with self.path.open("rb") as raw:
            file = HashedFile(raw, self.path)
            yield from read_numbers(file, self._read_header(file).statements)
            file.check_end()

    def _read_header(self, file: HashedFile) -> PeriodHeader:
        data = read_header_bytes(file, MAGIC, f"{self.path} is not the saved audit of a period")
        match cbor.decode(data, max_bytes=len(data)):
            case [str(program), int(first), int(end), bytes(root), int(statements), bytes(attention)]:
                if first >= 0 and 0 <= statements < end - first:
                    return PeriodHeader(program, first, end, root, statements, attention)
        raise Malformed("bad_audit_state", f"{self.path} has an invalid header")


def consecutive(periods: Iterable[SavedPeriod]) -> Sequence[SavedPeriod]:
    """Return the periods in order. Raises Misuse unless they cover each entry from the first on exactly once."""
    ordered = sorted(periods, key=lambda each: (each.header.first, each.header.end))
    end, previous = 0, None
    for each in ordered:
        first = each.header.first
        if first > end:
            raise Misuse(
                f"no period has entries {end} to {first - 1}: audit them with --from {end} --to {first} and --save"
            )
        if first < end:
            raise Misuse(f"{previous} and {each.path} overlap from entry {first} on: leave one out")
        end, previous = each.header.end, each.path
    return ordered
