"""The search rows of a name can be hundreds of times its size. However many there are, they stop no validator."""

import itertools
import random
from contextlib import suppress

import pytest

from comity._contracts.execute import execute_block
from comity._contracts.queries.search import TEXT, fold
from comity._ledger.statement import sign_statement
from comity._ledger.store import interface
from comity._nodes.validator.indexes import fragment_index, log_index, slices
from comity._nodes.validator.intake.statement_cost import search_bytes
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import AGRO
from tests.support.harnesses.signed_chain import signing_key

# Each of these characters is folded into four.
EXPANDING = "\N{SQUARE CORPORATION}"


def long_name(seed):
    generator = random.Random(seed)
    return "".join(EXPANDING if place % 4 else chr(generator.randrange(0x4E00, 0x9000)) for place in range(64))


def lodge_in_one_block(border, names):
    statements = []
    for serial, name in enumerate(names, 1):
        goods = [{"hs": "100199", "description": name, "mass_g": 1000}]
        payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content(goods=goods, containers=[])}
        statements.append(
            sign_statement(
                signing_key(AGRO),
                kind="declaration.lodge",
                iss=AGRO,
                sub=c.make_ucr(serial),
                iat_s=border.now_ms // 1000,
                cti=(10**6 + serial).to_bytes(16, "big"),
                payload=payload,
            )
        )

    def execute_all(execution):
        return [execution.execute(statement, lambda *_: None) for statement in statements]

    execution, _, _ = execute_block(border.state, border.now_ms, border.height, execute_all)
    border.book.append(execution, statements)
    return statements


NAMES = [long_name(seed) for seed in range(12)]


def pages_of_one(index, text):
    found = []
    more = True
    while more:
        page, more = index.find(TEXT, fold(text), limit=1, after=found[-1].position if found else b"")
        found += page
    return found


def answers(index):
    return [pages_of_one(index, text) for text in (EXPANDING, NAMES[0][-20:], NAMES[-1][-20:], NAMES[5])]


def rows(border):
    return dict(border.store.iterate(log_index.PREFIX, log_index.PREFIX + b"\xff"))


@pytest.fixture(scope="module")
def undeferred():
    """The rows of these names take about 700 kB, which one block writes."""
    border = IndexedPost(NEWEST_ESCORT)
    lodge_in_one_block(border, NAMES)
    assert not border.index.write_deferred()
    assert [len(each) for each in answers(border.index)] == [12, 1, 1, 1]
    return border


@pytest.fixture
def deferring(undeferred, monkeypatch):
    monkeypatch.setattr(fragment_index, "IMMEDIATE_BYTES", 100_000)
    monkeypatch.setattr(slices, "SLICE_BYTES", 100_000)
    border = IndexedPost(NEWEST_ESCORT)
    write = border.store.write

    def bounded_write(batch, sync=True):
        assert interface.batch_bytes({key: value for key, value in batch.items() if value is not None}) < 300_000
        write(batch, sync)

    border.store.write = bounded_write
    lodge_in_one_block(border, NAMES)
    return border


@pytest.mark.parametrize("restarts", [False, True])
def test_a_search_gives_the_same_pages_however_many_rows_are_deferred(undeferred, deferring, restarts):
    expected = answers(undeferred.index)
    index = deferring.index
    assert rows(deferring) != rows(undeferred)
    assert answers(index) == expected
    while index.write_deferred():
        if restarts:
            index = log_index.LogIndex(deferring.store, deferring.chain)
        assert answers(index) == expected
    assert rows(deferring) == rows(undeferred)


def test_a_rebuild_writes_the_rows_of_one_block_in_slices(undeferred, deferring):
    deferring.store.write({log_index.AT: None})
    rebuilt = log_index.LogIndex(deferring.store, deferring.chain)
    while rebuilt.catch_up() or rebuilt.write_deferred():
        pass
    assert rows(deferring) == rows(undeferred)


class PowerCutError(Exception):
    pass


@pytest.mark.parametrize("is_rebuild", [False, True], ids=["deferred rows", "rebuild"])
def test_a_power_cut_at_any_write_of_the_search_rows_loses_none(undeferred, deferring, monkeypatch, is_rebuild):
    monkeypatch.setattr(log_index, "DELETE_KEYS", 1000)
    if is_rebuild:
        deferring.store.write({log_index.AT: b"of another version"})
    for cut_at in itertools.count():
        disk = interface.MemoryStore()
        disk.write(dict(deferring.store.iterate(b"", b"\xff")))
        with suppress(PowerCutError):
            finish(log_index.LogIndex(losing_power(disk, cut_at), deferring.chain))
            break
        restarted = log_index.LogIndex(disk, deferring.chain)
        finish(restarted)
        assert dict(disk.iterate(log_index.PREFIX, log_index.PREFIX + b"\xff")) == rows(undeferred)
        assert answers(restarted) == answers(undeferred.index)
    assert cut_at > 3


def finish(index):
    while index.catch_up() or index.write_deferred():
        pass


def losing_power(disk, cut_at):
    """Return a copy of `disk` that passes on only synced writes, and fails at the write with this number."""
    store = interface.MemoryStore()
    store.write(dict(disk.iterate(b"", b"\xff")))
    write = store.write
    numbers = itertools.count()

    def failing_write(batch, sync=True):
        if next(numbers) == cut_at:
            raise PowerCutError
        write(batch, sync)
        if sync:
            disk.write(batch)

    store.write = failing_write
    return store


@pytest.mark.parametrize(
    "name",
    ["Wheat", "a " * 32, "冷冻去骨牛肉", "Пшеница мягкая", NAMES[0], "\ufdfa" * 64, "\U00020000 " * 32],
    ids=range(7),
)
def test_a_budget_is_charged_for_no_fewer_search_rows_than_are_written(name):
    border = IndexedPost(NEWEST_ESCORT)
    before_bytes = interface.batch_bytes(rows(border))
    (statement,) = lodge_in_one_block(border, [name])
    assert 0 < interface.batch_bytes(rows(border)) - before_bytes <= search_bytes(statement)


async def test_a_name_is_found_if_more_of_it_is_pasted_than_the_index_has():
    border = IndexedPost(NEWEST_ESCORT)
    name = "Soft milling wheat of the third class, in bulk, harvested in the Abai region last autumn"
    lodge_in_one_block(border, [name])
    async with gateway_of(border) as ask:
        answer = await ask("lookup", q=name)
    assert [each["subject"] for each in answer["found"]] == [c.make_ucr(1)]
