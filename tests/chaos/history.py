"""The history of a run: every client operation, with its invocation and return times.

Each operation is appended as one JSON line when it returns. Times are monotonic seconds since the start of the run.
One process sends all requests and reads the clock, so the times are comparable.

An operation with no response, or a "retry later" response, is `unknown`: it may take effect once at any time after
its invocation, or never. Only a definitive response gives another status.
"""

import json
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, field, fields
from pathlib import Path
from typing import IO, Any, Final

# What can come of a submission.
COMMITTED: Final = "committed"
FINAL: Final = "final"
REJECTED: Final = "rejected"
REFUSED: Final = "refused"
UNKNOWN: Final = "unknown"
# What can come of a read.
FOUND: Final = "found"
ABSENT: Final = "absent"

SUBMIT: Final = "submit"
READ_STATEMENT: Final = "statement"
READ_RECORD: Final = "record"
READ_CHECKPOINT: Final = "checkpoint"
READ_PROOF: Final = "proof"
READ_EVENT: Final = "event"
# A read of a statement that asked for an answer no older than the asking (`consistency=linearizable`).
READ_NOW: Final = "read-now"

ACKNOWLEDGED: Final = frozenset((COMMITTED, FINAL))
MAX_LINE_CHARS = 1024 * 1024


@dataclass(frozen=True, slots=True)
class Operation:
    """One client request and its response.

    `about` is the statement's id in hex, or the record's key. `gateway` includes the incarnation, as in
    `kz-kgd-gateway-1#3`, because a restarted gateway has no state. `value` is the result of a read.
    """

    kind: str
    client: str
    gateway: str
    about: str
    invoked_s: float
    returned_s: float
    result: str
    index: int | None = None
    height: int | None = None
    size: int | None = None
    value: str | None = None
    detail: str = ""

    @property
    def acknowledged(self) -> bool:
        return self.kind == SUBMIT and self.result in ACKNOWLEDGED


_FIELDS = {item.name for item in fields(Operation)}


@dataclass(slots=True)
class History:
    """Operations in the order in which they returned, optionally also written to a file."""

    file: IO[str] | None = None
    operations: list[Operation] = field(default_factory=list)

    def add(self, operation: Operation) -> None:
        self.operations.append(operation)
        if self.file is not None:
            self.file.write(json.dumps({k: v for k, v in asdict(operation).items() if v not in (None, "")}) + "\n")

    def __iter__(self) -> Iterator[Operation]:
        return iter(self.operations)

    def __len__(self) -> int:
        return len(self.operations)


def read_history(path: Path) -> History:
    """Read a history back, to check it again. Raises ValueError, naming the line."""
    with path.open() as lines:
        return History(operations=list(_parse(lines)))


def _parse(lines: Iterable[str]) -> Iterator[Operation]:
    for number, line in enumerate(lines, 1):
        if len(line) > MAX_LINE_CHARS:
            raise ValueError(f"line {number} is too long: limit {MAX_LINE_CHARS} characters, got {len(line)}")
        values: dict[str, Any] = json.loads(line)
        unknown = set(values) - _FIELDS
        if unknown:
            raise ValueError(f"line {number} has unknown fields: {', '.join(sorted(unknown))}")
        try:
            yield Operation(**({"about": "", "gateway": ""} | values))
        except TypeError as error:
            raise ValueError(f"line {number} is no operation: {error}") from error
