"""A ledger with list indexes, for tests of listing records."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from comity._contracts.catalogue import read_record
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.lists import (
    rows_of,
)
from comity._contracts.queries.work import LISTINGS
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import AT, PREFIX, StateLists
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import DECLARED, SignedChain, check_signature

Facets = Sequence[Sequence[str]]


class ListedChain(SignedChain):
    """A ledger and its list indexes. Each block is executed and written as in a validator."""

    def __init__(self, contracts: Mapping[str, int] | None = None) -> None:
        self.listing = True
        # Whether what a block defers is listed straight after it.
        self.is_prompt = True
        self.store: Store | None = None
        super().__init__(contracts=contracts)

    def _open(self) -> None:
        self.store = self.chain._store
        self.records = RecordIndex(self.store)
        self.store.write({**self.records.additions(name for name, _ in self.chain.state.items())})
        self.reopen()

    def reopen(self) -> StateLists:
        """Reopen the lists with empty caches, as after a restart."""
        assert self.store is not None
        self.lists = StateLists(self.store, self.chain, self.records)
        return self.lists

    def block(self, statements: Iterable[Statement], *, step_ms: int = 61_000) -> None:
        if self.store is None:
            self._open()
        self.time_ms += step_ms
        execution = BlockExecution(self.chain.state, self.time_ms, self.chain.height + 1)
        execution.begin()
        accepted = list(statements)
        for statement in accepted:
            assert execution.execute(statement, check_signature) is Outcome.ACCEPTED, (statement.kind, execution.detail)
        changes = execution.changes

        def extra(checkpoint: Any) -> dict[bytes, bytes | None]:
            listed = self.lists.additions(changes, checkpoint.size) if self.listing else {}
            return {**self.records.additions(changes), **listed}

        self.chain.append_block(self.chain.applied + 1, self.time_ms, "kz-kgd-1", accepted, changes, extra)
        if self.listing:
            self.lists.added()
            while self.is_prompt and self.lists.list_waiting():
                pass

    def whole(self) -> StateLists:
        while self.lists.catch_up() or self.lists.list_waiting():
            pass
        return self.lists

    def rows(self) -> dict[bytes, bytes]:
        assert self.store is not None
        return {key: value for key, value in self.store.iterate(PREFIX, PREFIX + b"\xff") if key != AT}

    def expected(self, name: str, facets: Facets) -> list[str]:
        """Compute the expected list by scanning every record."""
        state = dict(self.chain.state.items())

        def declarant_of(ucr: str) -> str:
            return str(read_record("declaration", state[f"declaration/{ucr}"])[1].declarant)

        places = set()
        for key, raw in state.items():
            if key.partition("/")[0] in LISTINGS:
                for row in rows_of(read_record(key.partition("/")[0], raw)[1], declarant_of, WorkingSet(state)):
                    if row.list == name and all(
                        not any_of or facet in any_of for facet, any_of in zip(row.facets, facets, strict=True)
                    ):
                        places.add((row.order, key))
        return [key for _, key in sorted(places)]


def lodging(number: int) -> tuple[str, str, str, Any]:
    kind, iss, _, payload = DECLARED[0]
    return kind, iss, c.make_ucr(number), payload
