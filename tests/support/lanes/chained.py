"""The day's ledger with real signatures and blocks, so that it has an archive and gives certificates."""

import itertools
from collections import defaultdict

from comity._contracts.catalogue import default_versions
from comity._contracts.escort.views import movement_view
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.mentions import mentions
from tests.support.harnesses.chained_post import IndexedLedger
from tests.support.harnesses.lane_on_contracts import OPEN, Ledger
from tests.support.harnesses.signed_chain import check_signature


class _State:
    def __init__(self, chain):
        self.get, self.records = lambda key: chain.state.get(key), self


class ChainedLedger(Ledger):
    def __init__(self):
        self.book = IndexedLedger(contracts=default_versions())
        self.state, self.now_ms = _State(self.book.chain), self.book.time_ms + 1000
        self._numbers, self._keys, self._steps = itertools.count(1), {}, {}
        self.mentions, self.is_down, self._decoded = defaultdict(dict), False, {}

    height = property(lambda self: self.book.chain.height)

    def send(self, kind, who, subject, payload, *, age_s=0, key=None):
        book = self.book
        book.time_ms = self.now_ms - (age_s + 1) * 1000
        self.last_statement = book.sign(kind, who, subject, payload)
        book.time_ms, self.now_ms = self.now_ms, self.now_ms + 10
        trial = BlockExecution(book.chain.state, book.time_ms, self.height + 1)
        trial.begin()
        outcome, self.detail = trial.execute(self.last_statement, check_signature), trial.detail
        if outcome is Outcome.ACCEPTED:
            book.block([self.last_statement], step_ms=0)
            for each in (*mentions(kind, subject, payload), OPEN) if kind.startswith("escort.") else ():
                self.mentions[each][subject] = None
        return outcome

    def view(self, mrn):
        return movement_view(self.movement(mrn))
