"""Answers about today's crossings while old entries are missing, or the look-up index is being built.

They need only the state and the recent entries, so their cost does not grow with the history.
"""

from __future__ import annotations

from collections.abc import Iterator
from heapq import nlargest

from comity._contracts.catalogue import read_record
from comity._contracts.escort.record import container_key, decode_movement, movement_key, seal_key, vehicle_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.lists import OPEN, phase_of
from comity._contracts.queries.mentions import BATCH, Mention, mentions
from comity._contracts.queries.work import LISTINGS
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.statement import STATEMENT_START, parse_statement, parse_statement_header
from comity._nodes.validator.indexes.log_index import NUMBER_BYTES, LookupMatch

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
            yield listing.summary(read_record(name, raw)[1]).began_ms or 0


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
        return raw is not None and phase_of(decode_movement(raw).state) == OPEN

    def _scan(self) -> None:
        size = self._chain.size
        first = max(self._scanned or size - RECENT_ENTRIES, _first_held(self._chain))
        for index, raw in enumerate(self._chain.entries(first, size), first):
            # Most statements are positions, which name nothing. The header is much cheaper to parse than the whole.
            kind = parse_statement_header(raw)[1] if raw.startswith(STATEMENT_START) else ""
            if kind.startswith("escort.") and kind != "escort.position":
                statement = parse_statement(raw)
                self._maybe_open.add(statement.sub)
                for mention in mentions(kind, statement.sub, statement.payload):
                    if mention[0] != BATCH:
                        self._named.setdefault(mention, {})[statement.sub] = index
        self._scanned = size

    def _match(self, mrn: str, last: int) -> LookupMatch:
        try:
            first = min(self._chain.subject_entries(mrn, history_start(self._chain, mrn) - 1, 1), default=0)
        except OldEntriesMissing:
            first = 0
        key = movement_key(mrn)
        return LookupMatch(key, first, last, first.to_bytes(NUMBER_BYTES, "big") + key.encode())
