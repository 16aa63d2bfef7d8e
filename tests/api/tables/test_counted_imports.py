"""The tables and the analysts' example query count each tonne of a warehouse's goods once."""

import pytest

from tests.support.contracts.corridor import make_cn_number
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN_SYSTEM, MACHINES, grams
from tests.support.paths import ROOT
from tests.support.tables.log import built

CENTS_PER_TONNE = 1000


def value_of(tonnes):
    return {"amount": tonnes * CENTS_PER_TONNE, "currency": "USD"}


@pytest.mark.parametrize(
    ("imports", "counted_t"),
    [
        ("WHSE 30, XWHS 10, XWHS 20", 30),
        ("WHSE 10, XWHS 30", 30),
        ("release 30, BWHS 30, XWHS 31", 30),
        ("WHSE 30, XWHS 30, BWHS 30, XWHS 30", 30),
        ("XWHS 30, BWHS 30", 30),
        ("release 30, XWHS 30, OTHR 30", 60),
    ],
)
def test_goods_count_once_in_masses_and_in_values(tmp_path, imports, counted_t):
    border = IndexedPost(5)
    ucr = border.declare(30, value={"amount": 1, "currency": "USD"})
    for serial, (mark, tonnes) in enumerate(map(str.split, imports.split(", ")), 900):
        item = {"hs": MACHINES, "mass_g": grams(int(tonnes))} | ({} if mark == "release" else {"extension": mark})
        figures = {"goods": [item], "value": value_of(int(tonnes))}
        border.do("declaration.declare_import", CN_SYSTEM, ucr, {"number": make_cn_number(serial), "figures": figures})
    with built(tmp_path, border.entries()) as database:
        assert database.sql.execute("SELECT imported_g FROM trade").fetchall() == [(grams(counted_t),)]
        ((*_, gap),) = database.sql.execute((ROOT / "docs/examples/queries/value-gaps.sql").read_text())
    assert gap == counted_t * CENTS_PER_TONNE - 1
