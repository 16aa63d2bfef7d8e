"""What happened to a record: the unit that followers produce and outputs deliver.

### Kinds of event

Each [statement](docs/reference/contracts.md) is an event of its kind. These kinds have no statement of their own:

| kind | when |
| --- | --- |
| `declaration.in_force` | the home authority has accepted a version, so the partner can answer |
| `escort.stopped` | a movement is stopped (`held`), overdue, disputed, refused, sent back or aborted |
| `escort.certificate` | a movement is discharged, unless that was undone since; `certificate` has the file in base64 |
| `escort.verdict` | its verdict [has changed since](#when-a-verdict-changes); both kinds have it in `in_order` |
| `CONTRACT.deadline` | time has changed a record's state |
| `CONTRACT.affected` | a statement about another record has changed its state |
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, fields, replace
from fnmatch import fnmatchcase
from hashlib import sha256
from typing import Any, NamedTuple, cast

from comity._api.connect.config import Output
from comity._contracts.catalogue import CONTRACT_NAMES, read_record
from comity._contracts.declaration import record as declaration
from comity._contracts.escort import record as escort
from comity._contracts.payloads import SCHEMAS
from comity._contracts.queries.endings import VERDICT, is_ending
from comity._ledger import cbor

IN_FORCE = "declaration.in_force"
STOPPED = "escort.stopped"
CERTIFICATE = "escort.certificate"
DEADLINE, AFFECTED = "deadline", "affected"
DEFAULT_KINDS = frozenset((*SCHEMAS, *(f"{name}.{why}" for name in CONTRACT_NAMES for why in (DEADLINE, AFFECTED))))
KINDS = DEFAULT_KINDS | {IN_FORCE, STOPPED, CERTIFICATE, VERDICT}

_ACCEPTED = (declaration.ACCEPTED, declaration.UNDER_CONTROL, declaration.RELEASED, declaration.CLEARED)
_STOPS = (escort.REFUSED, escort.HELD, escort.OVERDUE, escort.DISPUTED, escort.SENT_BACK, escort.ABORTED)


@dataclass(frozen=True, slots=True)
class RecordEvent:
    """`index` and `ordinal` order the events of a log. `cause` tells two of one kind and subject apart."""

    kind: str
    subject: str
    cause: str
    index: int
    time_ms: int
    ordinal: int = 0
    statement: bytes | None = None
    version: int | None = None
    states: dict[str, str] = field(default_factory=dict)  # by state machine
    state: str | None = None  # of the main machine
    previous_state: str | None = None
    record: bytes | None = None
    record_size: int | None = None  # set if `record` is as of this later size of the log, not as of the event
    content_statement: bytes | None = None  # has the content of `version`, if `record` is of a later one

    @property
    def contract(self) -> str:
        return self.kind.partition(".")[0]

    @property
    def key(self) -> str:
        return f"{self.contract}/{self.subject}"

    @property
    def id(self) -> str:
        """The same for every delivery and replay, and for every connector on the ledger."""
        return sha256(f"{self.kind}\n{self.subject}\n{self.cause}".encode()).hexdigest()[:32]

    @property
    def sequence(self) -> str:
        return f"{self.index:012d}-{self.ordinal:04d}"

    def encode(self) -> bytes:
        return cbor.encode({each.name: getattr(self, each.name) for each in fields(self)})

    @classmethod
    def decode(cls, raw: bytes) -> RecordEvent:
        return cls(**cast(dict[str, Any], cbor.decode(raw, max_bytes=len(raw))))


class Summary(NamedTuple):
    """What a follower remembers about a record, to notice what changes."""

    state: str | None = None
    version_in_force: int = 0


def with_derived_events(event: RecordEvent, before: Summary) -> tuple[list[RecordEvent], Summary]:
    """Return the event and those that follow from it, and the record's new summary."""
    state = event.state
    if state is None:
        return [event], before
    event = replace(event, previous_state=before.state)
    after = before._replace(state=event.state)
    events = [event]
    if event.contract == "declaration" and event.state in _ACCEPTED and (event.version or 0) > before.version_in_force:
        after = after._replace(version_in_force=event.version or 0)
        events.append(replace(event, kind=IN_FORCE))
    if event.contract == "escort":
        events += (replace(event, kind=kind) for kind in _movement_kinds(before.state, state))
    return events, after


def _movement_kinds(before: str | None, state: str) -> Iterator[str]:
    if state in _STOPS and state != before:
        yield STOPPED
    if is_ending(before, state) and state == escort.DISCHARGED:
        yield CERTIFICATE


def side_of(record: Any, authority: str) -> str:
    """Return `home` or `partner` for a declaration, and nothing for any other record."""
    if not isinstance(record, declaration.Declaration):
        return ""
    return {record.home: "home", record.partner: "partner"}.get(authority, "")


def is_wanted(output: Output, event: RecordEvent, authority: str) -> bool:
    """Return whether the event passes an output's filters. `authority` is the connector's own."""
    if event.kind not in output.kinds:
        return False
    if output.subjects and not any(fnmatchcase(event.subject, pattern) for pattern in output.subjects):
        return False
    if output.side and event.contract == "declaration":
        return (
            event.record is not None and side_of(read_record("declaration", event.record)[1], authority) == output.side
        )
    return True
