"""Queues an event for an output whenever an ended trip's verdict may differ from the one that it last sent.

### When a verdict changes

A trip can cease to be in order long after its end, for example if an agency withdraws a document. So an output that
sends `escort.certificate` also sends `escort.verdict`, with a new certificate, whenever a discharged trip's verdict
differs from that in the last certificate sent. A folder keeps both files, and the name of the newer one sorts last.

The connector verifies a new certificate whenever the gateway
[reports a possible change](docs/reference/verdicts.md#verdict-events). After an upgrade, it checks every trip again,
because a new release can judge differently. If it does not know which verdict it last sent, as after a loss of its
data, it sends the present one. `replay` and `reconcile` do not cover these events.
"""

import json
from collections.abc import Callable
from typing import NamedTuple

from comity._api.client.responses import StreamedTripEvent, member
from comity._api.connect.config import Output
from comity._api.connect.followers.events import RecordEvent, is_wanted
from comity._api.connect.ledger import Ledger
from comity._api.connect.outputs.outbox import Outbox
from comity._api.connect.store import Store
from comity._contracts.escort.record import REFUSED
from comity._contracts.queries.endings import VERDICT
from comity._contracts.release_history import current_release

# An entry's other events have lower ordinals, so a new certificate sorts after the one of the discharge.
_FIRST_ORDINAL = 5_000
_UNKNOWN = ""
# The size of the log when a loss of data was noticed.
_LOST_BEFORE, _UNKNOWN_SIZE = "verdicts/lost_before", 2**62


class VerdictScope(NamedTuple):
    """The entry from which an output's receiver has got certificates, and the release that last judged those trips.

    It outlasts a loss of the data folder, after which the output's other events may begin at a later entry.
    """

    first: int
    release: str

    @classmethod
    def load(cls, store: Store, output: str) -> VerdictScope | None:
        stored = store.meta(f"verdicts/scope/{output}")
        return None if stored is None else cls(*json.loads(stored))

    def save(self, store: Store, output: str) -> None:
        store.set_meta(f"verdicts/scope/{output}", json.dumps(self))


def verdict_position(store: Store, output: str) -> int:
    """Return the entry from which an output's verdicts have yet to be read."""
    return int(store.meta(f"verdicts/position/{output}", 0))


def forget_sent_verdicts(store: Store) -> None:
    """After a loss of data, a receiver may have had any message so far, and with any verdict."""
    store.run("DELETE FROM meta WHERE name LIKE 'verdicts/sent/%'")
    store.set_meta(_LOST_BEFORE, _UNKNOWN_SIZE)


def streamed_verdict(event: RecordEvent) -> str:
    """Return what the gateway said when a `VERDICT` event was queued."""
    return event.cause.rpartition(" ")[2]


class SentVerdicts:
    """The verdict that an output's receiver has for each trip, with the sequence of the newest event about it."""

    def __init__(self, store: Store, output: str) -> None:
        self._store = store
        self._output = output

    def _last(self, mrn: str) -> tuple[str, str]:
        sequence, in_order = json.loads(self._store.meta(f"verdicts/sent/{self._output}/{mrn}", '["", ""]'))
        return sequence, in_order

    def is_news(self, event: RecordEvent, in_order: str, state: str | None) -> bool:
        """A trip that was cancelled before its start has never had a certificate."""
        sequence, last = self._last(event.subject)
        return (sequence == event.sequence or last != in_order) if sequence else state != REFUSED

    def note(self, event: RecordEvent, in_order: str) -> None:
        """Call it before the message leaves. A receiver drops a repeated id, and keeps what that said at first."""
        sequence, last = self._last(event.subject)
        was_sent_before = Outbox(self._store, self._output).past_fate(event) is not None
        may_be_lost = event.kind != VERDICT and event.index < self._store.meta(_LOST_BEFORE, 0)
        may_be_dropped = event.sequence <= sequence or was_sent_before or may_be_lost
        sent = _UNKNOWN if may_be_dropped and last != in_order else in_order
        noted = json.dumps([max(sequence, event.sequence), sent])
        self._store.set_meta(f"verdicts/sent/{self._output}/{event.subject}", noted)

    def note_first(self, event: RecordEvent, in_order: str) -> None:
        """Note a certificate that is not sent, unless the receiver has an earlier one that must still be replaced."""
        if self._last(event.subject) == ("", ""):
            self.note(event, in_order)


class VerdictFollower:
    """Has a thread of its own, so that a document under many trucks delays none of the connector's statements.

    Create it before the log's follower starts.
    """

    def __init__(self, output: Output, ledger: Ledger, store: Store, is_stopping: Callable[[], bool]) -> None:
        self._output = output
        self._ledger = ledger
        self._store = store
        self._is_stopping = is_stopping
        self._outbox = Outbox(store, output.name)
        self._sent = SentVerdicts(store, output.name)
        scope = VerdictScope.load(store, output.name)
        if scope is None or scope.release != current_release():
            # After a loss of data, the log's follower is behind the messages that the receiver already has.
            newest = max(store.meta("position", 0), store.meta(_LOST_BEFORE, 0)) - 1
            with store.transaction():
                store.set_meta(f"verdicts/position/{output.name}", 0)
                store.set_meta(f"verdicts/checked_again_at/{output.name}", newest)
                if scope is not None:
                    scope._replace(release=current_release()).save(store, output.name)

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        """Read as far as the log's follower, which has then queued the first certificate of each of these trips."""
        store, name = self._store, self._output.name
        first, until = store.meta(f"first/{name}"), store.meta("position", 0)
        if first is None:
            return False
        if store.meta(_LOST_BEFORE) == _UNKNOWN_SIZE:
            store.set_meta(_LOST_BEFORE, self._ledger.checkpoint().size)
        if store.meta(f"verdicts/checked_again_at/{name}") == _UNKNOWN_SIZE - 1:
            store.set_meta(f"verdicts/checked_again_at/{name}", store.meta(_LOST_BEFORE) - 1)
        scope = VerdictScope.load(store, name)
        if scope is None or first < scope.first:
            scope = VerdictScope(first, current_release())
            scope.save(store, name)
        position = max(scope.first, verdict_position(store, name))
        if position >= until:
            return False
        has_queued = False
        for streamed in self._ledger.client._trip_events(VERDICT, position, "", until):
            if self._is_stopping():
                return False
            with store.transaction():
                has_queued |= self._queue(streamed)
                store.set_meta(f"verdicts/position/{name}", streamed.index)
        store.set_meta(f"verdicts/position/{name}", until)
        return has_queued

    def _queue(self, streamed: StreamedTripEvent) -> bool:
        store, name = self._store, self._output.name
        counter = f"verdicts/count/{name}/{streamed.mrn}"
        count = store.meta(counter, 0)
        # What a check after an upgrade finds is newer than every file so far, whichever entry has caused it.
        checked_again_at = store.meta(f"verdicts/checked_again_at/{name}", -1)
        index = max(streamed.index, checked_again_at)
        in_order, state = member(streamed.document, "in_order", str), member(streamed.document, "state", str)
        time_ms = member(streamed.document, "block_time_ms", int)
        cause = f"{index} {count} {store.meta(_LOST_BEFORE, 0)} {in_order}"
        event = RecordEvent(VERDICT, streamed.mrn, cause, index, time_ms, _FIRST_ORDINAL + count, state=state)
        # While an earlier message about the trip waits, its verdict is not known yet.
        may_be_news = self._outbox.has_waiting(event.key) or self._sent.is_news(event, in_order, state)
        if not (may_be_news and is_wanted(self._output, event, "")):
            return False
        store.count(counter)
        # A folder cannot have got what that check finds before a loss of data.
        return self._outbox.put(event) if index == checked_again_at else self._outbox.put_new(event)
