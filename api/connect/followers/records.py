"""The follower's verified state, as the planner and the decider read it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._api.connect.followers.follower import NOT_YET, OWN_CONTENT
from comity._api.connect.store import Store
from comity._api.documents.attachments.documents import Document
from comity._api.documents.formats.importing import ImportResult
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.record import number_key
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import row_of
from comity._contracts.registry.record import Participant
from comity._ledger.binding import bound_cti
from comity._ledger.statement import Statement


@dataclass(frozen=True, slots=True)
class Intent:
    """A statement to sign. Its payload is still open. `seed` is the same whenever its message is planned."""

    kind: str
    subject: str
    seed: bytes
    payload: Mapping[str, Any] = field(default_factory=dict)
    imported: tuple[ImportResult, Document] | None = None  # the national file that the payload was made from
    other_seeds: tuple[bytes, ...] = ()  # with which another release may have signed it
    names_version: bool = False  # whether the message itself says which version or amendment it is about

    @property
    def key(self) -> str:
        return f"{self.kind.partition('.')[0]}/{self.subject}"


class Records:
    """`is_complete` says that the store has the whole state, and not only this participant's records."""

    def __init__(self, store: Store, me: Participant, ledger: bytes, *, is_complete: bool) -> None:
        self._store = store
        self._ledger = ledger
        self._is_complete = is_complete
        self.me = me
        self.authority = me.authority
        # The keys that `get` was asked for. The decider clears it, to learn what a plan rests on.
        self.consulted: set[str] = set()

    def get(self, key: str) -> Any:
        self.consulted.add(key)
        raw = self._store.get(key)
        return None if raw is None else read_record(key.partition("/")[0], raw)[1]

    def _row(self, key: str) -> int | str | None:
        raw = self._store.get(key)
        return None if raw is None else row_of(key, raw)[0]

    def ucr_of(self, number: str, country: str = "") -> str:
        """Return the declaration that has this number of a country, by default our own, or nothing."""
        return str(self._row(number_key(country or self.me.country, number)) or "") if number else ""

    def ucrs_of(self, number: str) -> list[str]:
        """Return the declarations that have this number of our own country. Only an import's can be shared."""
        key = number_key(self.me.country, number)
        raw = self._store.get(key)
        return [] if raw is None else list(map(str, row_of(key, raw)))

    def cti(self, intent: Intent) -> bytes:
        others = (bound_cti(self._ledger, intent.subject, seed) for seed in intent.other_seeds)
        return next(filter(self.has_cti, others), None) or bound_cti(self._ledger, intent.subject, intent.seed)

    def is_signed(self, intent: Intent) -> bool:
        return self.has_cti(self.cti(intent))

    def has_cti(self, cti: bytes) -> bool:
        return self._store.value("SELECT 1 FROM signed WHERE cti = ?", cti) is not None

    def own_content_statement(self, cti: bytes) -> bytes | None:
        """Return the id of our statement with this `cti`, if it is on the log and has a declaration's content."""
        return self._store.get(OWN_CONTENT + cti.hex())

    def kinds_not_yet_had(self, key: str) -> list[str]:
        """Return those of `CAUSES` that a declaration is known never to have had."""
        return (self._store.get(NOT_YET + key) or b"").decode().split()

    def try_out(self, statement: Statement, now_ms: int) -> tuple[Outcome, str]:
        """Return what the contracts would say now, so that early answers do not use up our allowance of rejections.

        Without the whole state, only the validators can tell: the statement is then taken to be accepted.
        """
        if not self._is_complete:
            return Outcome.ACCEPTED, ""
        with self._store.snapshot():
            execution = BlockExecution(self._store, now_ms, self._store.meta("height", 0) + 1, each_fits=True)
            outcome = execution.execute(statement, lambda _statement, _key: None)
        return outcome, execution.detail or ""
