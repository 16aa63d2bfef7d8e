"""Compares the log with what a connector has sent and signed, and with what its destinations and tables have.

### Reconcile

| what | is a difference if | `--repair` |
| --- | --- | --- |
| a message | it was never sent, is a dead letter, or waits while its output fails | queues it |
| a folder or a queue | it is missing, or a file in it is empty or is not the CloudEvent sent | queues that message |
| a decision | one of its statements is not on the log, or its input fails | does nothing |
| the tables | a row of SQLite differs from the log, or one of PostgreSQL from SQLite | has them built again |
| `data` | it was lost or restored | acknowledges that |

`comity connect reconcile` looks for messages that were lost between the ledger and your system. It cannot see inside a
webhook's receiver or a queue. Nor can it check a file that your system has taken from an output folder, or never put
into an input folder. Its lines `not checked` say what it has left out. With `--repair`, the connector makes the repairs
listed above while it runs, or at its next start.
"""

import json
from collections import Counter
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from comity._api.connect.config import CLOUDEVENTS, Amqp, Folder, Output, Tables
from comity._api.connect.data_mark import DataMark
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.followers.follower import NOTE
from comity._api.connect.inputs.inbox import DONE, WAITING, split_ctis
from comity._api.connect.outputs.outbox import Fate, Outbox
from comity._api.connect.outputs.rendering import file_name
from comity._api.connect.review import Progress, read_again, scratch_store
from comity._api.connect.session import Session
from comity._api.connect.status import recorded_troubles
from comity._api.connect.store import Store
from comity._api.connect.transports.amqp import MissingQueueError, describe_destination
from comity._api.tables.builder import update_tables
from comity._api.tables.comparison import compare_files
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import LAYOUT
from comity._contracts.queries.endings import VERDICT
from comity._ledger.paths import exists, is_dir

_SHOWN_DIFFERENCES = 100


@dataclass(slots=True)
class Reconciliation:
    """`expected` counts each output's events. `differences` describes the first of `difference_count`."""

    size: int = 0
    expected: dict[str, int] = field(default_factory=dict)
    statements: int = 0
    differences: list[str] = field(default_factory=list)
    difference_count: int = 0
    queued_again: int = 0
    unchecked: list[str] = field(default_factory=list)

    def differs(self, what: str) -> None:
        self.difference_count += 1
        if len(self.differences) < _SHOWN_DIFFERENCES:
            self.differences.append(what)


def reconcile(
    session: Session, store: Store, archive: Path | None, progress: Progress, *, repair: bool = False
) -> Reconciliation:
    """With `repair`, queue what is missing, have differing tables built again, and acknowledge a loss of data."""
    config = session.config
    found = Reconciliation(expected={output.name: 0 for output in config.outputs})
    mark = DataMark(config, store)
    if loss := mark.loss():
        found.differs(loss)
    elif not exists(mark.path):
        found.unchecked.append(f"whether {config.data} was lost or restored: {mark.path} is missing")
    outputs = [OutputComparison(each, store, config.dead_letters, found, repair=repair) for each in config.outputs]

    def compare(events: Sequence[RecordEvent]) -> None:
        for each in outputs:
            for event in session.wanted(each.output, events, each.first):
                each.add(event)

    with scratch_store(store) as scratch:
        found.size = read_again(session, store, scratch, compare, progress, archive)
        if (later := session.ledger.checkpoint().size - found.size) > 0:
            found.unchecked.append(f"the newest {later} entries, which the connector or the archive does not have yet")
        for each in outputs:
            each.finish()
        _compare_inputs(session, store, scratch, found)
        if session.reads_whole_log:
            _compare_state(store, scratch, found)
            if config.tables is not None:
                if trouble := recorded_troubles(store).get("tables"):
                    found.differs(f"tables: they are not kept current: {trouble}")
                _compare_tables(session, config.tables, scratch.path.parent, progress, found, repair=repair)
    if repair:
        mark.acknowledge()
    return found


class OutputComparison:
    """Give it each event that the output should have sent, then call `finish`."""

    def __init__(
        self, output: Output, store: Store, dead_letters: Path, found: Reconciliation, *, repair: bool
    ) -> None:
        self.output = output
        self.first: int = store.meta(f"first/{output.name}", 0)
        self._store = store
        self._outbox = Outbox(store, output.name)
        self._dead_letters = dead_letters / output.name
        self._found = found
        self._repair = repair
        self._fates: Counter[Fate | None] = Counter()
        self._in_folder = 0

    def add(self, event: RecordEvent) -> None:
        output, found = self.output, self._found
        found.expected[output.name] += 1
        fate, fault = self._outbox.fate(event), ""
        if fate is None:
            fault = "was never sent"
        elif fate is Fate.DEAD:
            names = {file_name(event, output.format), file_name(event, CLOUDEVENTS)}
            fault = "is a dead letter" if any(exists(self._dead_letters / name) for name in names) else ""
        elif fate is Fate.DELIVERED and isinstance(output.transport, Folder):
            fault = self._file_fault(output.transport.path / file_name(event, output.format), event)
        if fault:
            found.differs(f"{output.name}: {event.kind} about {event.subject}, entry {event.index}, {fault}")
            found.queued_again += self._repair and self._outbox.put(event)
        else:
            self._fates[fate] += 1

    def _file_fault(self, path: Path, event: RecordEvent) -> str:
        try:
            body = path.read_bytes()
        except FileNotFoundError:
            return ""  # the receiving system has taken it
        except OSError as error:
            self._found.unchecked.append(f"{path}: {error.strerror}")
            return ""
        try:
            is_sound = json.loads(body)["id"] == event.id if self.output.format == CLOUDEVENTS else bool(body)
        except ValueError, TypeError, KeyError:
            is_sound = False
        self._in_folder += is_sound
        return "" if is_sound else f"is damaged in {path}"

    def finish(self) -> None:
        name, found = self.output.name, self._found
        if self.output.first is None and self.first:
            found.unchecked.append(f'{name}: the entries before {self.first}, where its "now" began')
        if VERDICT in self.output.kinds:
            found.unchecked.append(f"{name}: the messages about changed verdicts")
        if waiting := self._fates[Fate.WAITING]:
            if trouble := recorded_troubles(self._store).get(f"out/{name}"):
                found.differs(f"{name}: {waiting} messages are not delivered: {trouble}")
            else:
                found.unchecked.append(f"{name}: {waiting} messages that are still in its queue")
        if dead := self._fates[Fate.DEAD]:
            found.unchecked.append(f"{name}: {dead} dead letters that somebody has removed")
        self._ask_destination(self._fates[Fate.DELIVERED] - self._in_folder)
        if self._repair:
            self._outbox.pause(0)

    def _ask_destination(self, unseen: int) -> None:
        name, transport, found = self.output.name, self.output.transport, self._found
        why = "a webhook cannot be asked"
        if isinstance(transport, Folder):
            why = "their files have left the folder"
            if not is_dir(transport.path):
                found.differs(f"{name}: the folder {transport.path} is missing")
        elif isinstance(transport, Amqp):
            try:
                why = f"the broker confirmed them, and {describe_destination(transport)}"
            except MissingQueueError as error:
                found.differs(f"{name}: {error}")
                why = "their queue is missing"
            except ConnectionError as error:
                why = str(error)
        if unseen:
            found.unchecked.append(f"{name}: whether the receiver has {unseen} delivered messages: {why}")


def _compare_inputs(session: Session, store: Store, scratch: Store, found: Reconciliation) -> None:
    for source, name, packed in store.stream("SELECT input, name, ctis FROM inbox WHERE status = ?", DONE):
        for cti in split_ctis(packed):
            index = store.value("SELECT entry FROM signed WHERE cti = ?", cti)
            if index is not None and index >= found.size:
                continue
            found.statements += 1
            if scratch.value("SELECT entry FROM signed WHERE cti = ?", cti) is None:
                found.differs(f"{source}: a statement for {name} is not on the log")
    troubles = recorded_troubles(store)
    for each in session.config.inputs:
        if trouble := troubles.get(f"in/{each.name}"):
            found.differs(f"{each.name}: no message is received: {trouble}")
        waiting = store.value("SELECT count(*) FROM inbox WHERE status = ? AND input = ?", WAITING, each.name)
        dead = DeadLetters(session.config.dead_letters).count(each.name)
        unsigned = f"; {waiting} waiting messages; {dead} dead letters" if waiting or dead else ""
        found.unchecked.append(f"{each.name}: messages that were sent and never reached the connector{unsigned}")


def _compare_state(store: Store, scratch: Store, found: Reconciliation) -> None:
    with store.snapshot():
        if store.meta("position", 0) != found.size:
            found.unchecked.append("the connector's copy of the records, because it has read further")
            return
        for key, value in scratch.stream("SELECT key, value FROM state"):
            if not key.startswith(NOTE) and store.get(key) != value:
                found.differs(f"the connector's copy of {key} is not what the log gives")


def _compare_tables(
    session: Session, tables: Tables, scratch: Path, progress: Progress, found: Reconciliation, *, repair: bool
) -> None:
    """Build the tables again from the gateway's log, and compare each row of both databases."""
    path = session.config.tables_file
    if not exists(path):
        found.differs(f"tables: {path} is missing")
        return
    with closing(TablesDatabase(path, read_only=True)) as actual:
        if actual.setting("layout") != LAYOUT:
            found.unchecked.append("tables: they are of another release, until the connector has run")
            return
        with closing(TablesDatabase(scratch / path.name)) as expected, actual.transaction(write=False):
            size = actual.position.size
            if size:
                update_tables(expected, session.ledger.client, session.ledger.checkpoint(), progress, until=size)
            is_comparable = expected.position.size == size
            differences = list(compare_files(expected, actual)) if is_comparable else []
        for difference in differences:
            found.differs(f"tables: SQLite: {difference}")
        if not is_comparable:
            found.unchecked.append("tables: SQLite, because the gateway is behind it")
        found.unchecked.append("tables: whether the values from envelopes and goods lists are those of the files")
        if tables.postgres:
            size = _compare_postgres(tables, actual, found, repair=repair)
        if repair and differences:
            actual.invalidate()
    if size < found.size:
        found.unchecked.append(f"tables: {found.size - size} entries that they do not have yet")


def _compare_postgres(tables: Tables, database: TablesDatabase, found: Reconciliation, *, repair: bool) -> int:
    """Return the number of entries that the copy has."""
    from comity._api.tables.postgres import PostgresCopy

    with closing(PostgresCopy(tables.postgres, tables.schema)) as copy:
        differences, size = copy.compare(database)
        for difference in differences:
            found.differs(f"tables: PostgreSQL: {difference}")
        if repair and differences:
            copy.invalidate()
    return size
