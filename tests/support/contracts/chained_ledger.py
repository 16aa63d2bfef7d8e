"""The ledger under every post whose statements are signed and chained."""

from types import SimpleNamespace

from comity._contracts.catalogue import default_versions
from comity._contracts.execute import execute_block, genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from tests.support.contracts import corridor as c
from tests.support.contracts.today import versions_with
from tests.support.harnesses.memory_post import forwarded
from tests.support.harnesses.signed_chain import SignedChain, check_signature, signing_key


def founding_versions(escort):
    """Return the contracts of a network that is set up with this version of `escort`."""
    versions = versions_with(escort)
    return {name: min(versions[name], newest) for name, newest in default_versions().items() if name in versions}


class IndexedChain(SignedChain):
    """A chain with a validator's index of the log. Its work lists are optional, because they take time."""

    def __init__(self, first, *, has_lists=False, store=None):
        self.store = MemoryStore() if store is None else store
        super().__init__(first=first, store=self.store, is_empty=True)
        self._state = c.DictState(genesis_state(first))
        self.index = LogIndex(self.store, self.chain)
        while self.index.catch_up():
            pass
        self.lists = None
        if has_lists:
            self.records = RecordIndex(self.store)
            self.store.write(dict(self.records.additions(self.state.records)))
            self.lists = StateLists(self.store, self.chain, self.records)
            while self.lists.catch_up():
                pass

    @property
    def state(self):
        """A copy of the chain's state, in which a test can list the records."""
        return self._state

    def append(self, execution, statements):
        changes = execution.changes
        indexed = self.index.additions(statements, self.time_ms, changes)

        def additions(checkpoint):
            if self.lists is None:
                return indexed
            return {**self.records.additions(changes), **indexed, **self.lists.additions(changes, checkpoint.size)}

        self.chain.append_block(self.chain.applied + 1, self.time_ms, "kz-kgd-1", statements, changes, additions)
        self.index.added(len(statements))
        if self.lists is not None:
            self.lists.added()
        self.state.write(changes)


class ChainedLedger(c.BaseLedger):
    """Signs each statement, and puts it in its own block of `book`. That takes `delay_ms`, and `pause_ms` follow."""

    state = forwarded("book.state")
    now_ms = forwarded("book.time_ms")

    def __init__(self, book, *, delay_ms=0, pause_ms=0):
        self.book = book
        self.detail = None
        self.last_statement = None
        self._delay_ms = delay_ms
        self._pause_ms = pause_ms

    @property
    def height(self):
        return self.book.chain.height + 1

    def send(self, kind, who, subject, payload, *, age_s=0, key=None):
        assert key in (None, signing_key(who).public), "on a chain, everybody signs with the key of their name"
        return self.take(self.book.sign(kind, who, subject, payload, age_s))

    def take(self, statement):
        self.last_statement = statement
        self.now_ms += self._delay_ms
        execution, outcome, changes = execute_block(
            self.state, self.now_ms, self.height, lambda block: block.execute(statement, check_signature)
        )
        self.detail = execution.detail
        if outcome is Outcome.ACCEPTED or execution.fired:
            # Reading `execution.changes` again would derive the rows a second time, which no validator does.
            self.book.append(SimpleNamespace(changes=changes), [statement] if outcome is Outcome.ACCEPTED else [])
        self.now_ms += self._pause_ms
        return outcome

    def pass_time(self, seconds):
        return self.book.block([], step_ms=seconds * 1000).fired
