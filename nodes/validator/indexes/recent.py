"""Answers about today's crossings while old entries are missing, or the look-up index is being built.

They need only the state and the recent entries, so their cost does not grow with the history. As in any index,
an error sets one record aside, and every answer names it.
"""

from collections.abc import Iterator
from heapq import nlargest

from comity._contracts.catalogue import read_record
from comity._contracts.escort.record import container_key, decode_movement, movement_key, seal_key, vehicle_key
from comity._contracts.kernel.containment import is_machine_error
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.lists import OPEN, phase_of
from comity._contracts.queries.mentions import BATCH, Mention, mentions
from comity._contracts.queries.work import LISTINGS
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.statement import STATEMENT_START, Statement, parse_statement, parse_statement_header
from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.indexes.log_index import NUMBER_BYTES, LookupMatch
from comity._nodes.validator.indexes.set_aside import SEARCH, SetAsideRecords

_STATE_KEYS = {"vehicle": vehicle_key, "container": container_key, "seal": seal_key}
_MOST_FOUND = 50
RECENT_ENTRIES = 100_000


def _first_held(chain: Chain) -> int:
    """Return the entry from which on the ledger has all."""
    gap = chain._gap
    return 1 if gap is None else gap.stop * TILE_WIDTH


def history_start(chain: Chain, subject: str) -> int:
    """Return an index before which no entry is about the subject: past the gap, if its records began later."""
    first = _first_held(chain)
    if not 1 < first < chain.size:
        return 0
    # Block times never decrease, so a record with a later time was created in a later block.
    missing_until_ms, began_ms = chain.block_of(first).time_ms, list(_creation_times(chain, subject))
    return first if began_ms and min(began_ms) > missing_until_ms else 0


def _creation_times(chain: Chain, subject: str) -> Iterator[int]:
    for name, listing in LISTINGS.items():
        if (raw := chain.state.get(f"{name}/{subject}")) is not None:
            try:
                began_ms = listing.summary(read_record(name, raw)[1]).began_ms
            except Exception as error:
                if is_machine_error(error):
                    raise
                # The time only shortens a search, which then covers the whole history.
                began_ms = None
            yield began_ms or 0


class RecentMovements:
    """Finds an identifier's current movement, and those that name it in recent entries. Use from one thread at a time.

    The state has a vehicle's movement from loading to arrival, however old it is. Only the entries have a mere plan.
    """

    def __init__(self, chain: Chain) -> None:
        self._chain = chain
        self._scanned = 0
        # By identifier and MRN: the last entry that names both.
        self._named: dict[Mention, dict[str, int]] = {}
        self._maybe_open: set[str] = set()
        self.set_aside = SetAsideRecords(MemoryStore(), b"")

    def find(self, kind: str, text: str) -> list[LookupMatch]:
        """Return the newest first. The number of an entry that is not at hand is 0.

        An empty MRN finds all open movements that recent entries name.
        """
        self._scan()
        if (kind, text) == ("mrn", ""):
            self._maybe_open = set(filter(self._is_open, self._maybe_open))
            return [LookupMatch(movement_key(mrn), 0, 0, b"") for mrn in sorted(self._maybe_open)]
        named = dict(nlargest(_MOST_FOUND, self._named.get((kind, text), {}).items(), key=lambda each: each[1]))
        if kind == "mrn" and self._chain.state.get(movement_key(text)) is not None:
            named.setdefault(text, 0)
        if kind in _STATE_KEYS and (row := WorkingSet(self._chain.state).row(_STATE_KEYS[kind](text))):
            named.setdefault(str(row[0]), 0)
        return sorted((self._match(*each) for each in named.items()), key=lambda each: each.position, reverse=True)

    def _is_open(self, mrn: str) -> bool:
        raw = self._chain.state.get(movement_key(mrn))
        try:
            return raw is not None and phase_of(decode_movement(raw).state) == OPEN
        except Exception as error:
            self._set_aside(mrn, error)
            # A lane must not take its truck for a free one.
            return True

    def _set_aside(self, mrn: str, error: Exception) -> None:
        self.set_aside.written(self.set_aside.add(movement_key(mrn), SEARCH, error))

    def _scan(self) -> None:
        size = self._chain.size
        first = max(self._scanned or size - RECENT_ENTRIES, _first_held(self._chain))
        for index, raw in enumerate(self._chain.entries(first, size), first):
            # Most statements are positions, which name nothing. The header is much cheaper to parse than the whole.
            kind = parse_statement_header(raw)[1] if raw.startswith(STATEMENT_START) else ""
            if kind.startswith("escort.") and kind != "escort.position":
                self._add(parse_statement(raw), index)
        self._scanned = size

    def _add(self, statement: Statement, index: int) -> None:
        self._maybe_open.add(statement.sub)
        try:
            for mention in mentions(statement.kind, statement.sub, statement.payload):
                if mention[0] != BATCH:
                    self._named.setdefault(mention, {})[statement.sub] = index
        except Exception as error:
            self._set_aside(statement.sub, error)

    def _match(self, mrn: str, last: int) -> LookupMatch:
        try:
            first = min(self._chain.subject_entries(mrn, history_start(self._chain, mrn) - 1, 1), default=0)
        except OldEntriesMissing:
            first = 0
        key = movement_key(mrn)
        return LookupMatch(key, first, last, first.to_bytes(NUMBER_BYTES, "big") + key.encode())
