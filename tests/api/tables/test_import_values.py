"""The key that opens an export's values opens those of its imports, and they leave the tables in the same way."""

from contextlib import closing

import pytest

from comity._api.tables.comparison import compare_files
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import PREVIOUS_LAYOUTS
from tests.support.commands import run_command
from tests.support.contracts.corridor import make_cn_number, make_ucr
from tests.support.tables.values import ValuedTrade, item

AMOUNT = 0x123456789ABC  # SQLite stores it as these six bytes
UCR = make_ucr(1)
NUMBER = make_cn_number(2)


@pytest.fixture
def trade(tmp_path):
    trade = ValuedTrade(tmp_path)
    trade.imported(trade.exported(item(10_000_000)), item(AMOUNT))
    return trade


def opened(trade, name="t"):
    return closing(TablesDatabase(trade.folder / f"{name}.sqlite"))


def imports(trade, *options, name="t"):
    run_command("export", *trade.archive(), "--format", "csv", "--out", trade.folder / name, *options, status=0)
    with opened(trade, name) as database:
        return database.sql.execute("SELECT number, state, value_minor FROM imports").fetchall()


def is_on_disk(trade):
    return any(AMOUNT.to_bytes(6) in path.read_bytes() for path in trade.folder.glob("t.sqlite*"))


@pytest.mark.parametrize("gone", ["key", "envelope"])
def test_a_value_needs_the_key_and_the_envelope(trade, gone):
    assert imports(trade, *trade.opening) == [(NUMBER, "declared", AMOUNT)]
    assert is_on_disk(trade)
    if gone == "envelope":
        trade.last_envelope.unlink()
    trade.decide("release_import", UCR, number=NUMBER)
    assert imports(trade, *trade.opening[: 2 if gone == "key" else 4]) == [(NUMBER, "released", None)]
    assert not is_on_disk(trade)


def test_a_value_follows_its_import_through_every_change(trade):
    imports(trade, *trade.opening)
    trade.decide("control_import", UCR, number=NUMBER)
    assert imports(trade, *trade.opening) == [(NUMBER, "under_control", AMOUNT)]
    right = make_cn_number(9)
    trade.decide("correct_number", UCR, wrong=NUMBER, number=right, reason="A typing error")
    assert imports(trade, *trade.opening) == [(right, "under_control", AMOUNT)]
    trade.decide("amend_import", UCR, number=right, figures=trade.figures(UCR, item(5)))
    assert imports(trade, *trade.opening) == [(right, "under_control", 5)]
    assert not is_on_disk(trade)
    trade.decide("cancel_import", UCR, number=right, reason="Withdrawn")
    assert imports(trade, *trade.opening) == imports(trade) == [(right, "cancelled", None)]


def test_an_upgrade_opens_earlier_imports_and_still_agrees_with_the_log(trade):
    imports(trade, *trade.opening)
    with opened(trade) as database:
        database.sql.execute("DELETE FROM _contents WHERE version != 1")
        database.sql.execute("UPDATE imports SET value_minor = NULL, currency = NULL")
        database.set(layout=PREVIOUS_LAYOUTS[-1])
    assert imports(trade, *trade.opening) == [(NUMBER, "declared", AMOUNT)]
    imports(trade, name="plain")
    with opened(trade, "plain") as expected, opened(trade) as actual:
        assert not list(compare_files(expected, actual))
        actual.sql.execute("DELETE FROM imports")
        assert list(compare_files(expected, actual)) == ["imports lacks 1 rows of contents with files"]
