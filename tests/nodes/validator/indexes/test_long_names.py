"""The search rows of a name can be hundreds of times its size. However many there are, they stop no validator."""

import random

from comity._contracts.execute import execute_block
from comity._contracts.queries.search import TEXT, fold
from comity._ledger.statement import sign_statement
from comity._ledger.store import interface
from comity._nodes.validator.indexes import log_index
from tests.contracts import corridor as c
from tests.contracts.escort.v4.post_support import AGRO
from tests.contracts.today import NEWEST_ESCORT
from tests.figures.ledger_support import ChainedBorder, _key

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
                _key(AGRO),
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
    border._append(execution, statements)


def test_a_block_whose_search_rows_exceed_a_batch_is_written_searched_and_indexed_again(monkeypatch):
    border = ChainedBorder(NEWEST_ESCORT)
    names = [long_name(seed) for seed in range(12)]
    # The rows of these names take about 700 kB.
    monkeypatch.setattr(interface, "MAX_BATCH_BYTES", 256 * 1024)
    monkeypatch.setattr(log_index, "PENDING_FRAGMENTS_MAX", 256)
    lodge_in_one_block(border, names)
    border.store.write({log_index.AT: None})
    monkeypatch.setattr(log_index, "DELETE_KEYS", 256)

    def found_by_name(index):
        return [[each.key for each in index.find(TEXT, fold(name[-20:]), limit=5)[0]] for name in names]

    declarations = [[f"declaration/{c.make_ucr(serial)}"] for serial in range(1, 13)]
    assert found_by_name(border.index) == declarations
    rebuilt = log_index.LogIndex(border.store, border.chain)
    while rebuilt.catch_up():
        pass
    assert found_by_name(rebuilt) == declarations
    assert not rebuilt.set_aside.parts
