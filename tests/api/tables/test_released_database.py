"""A database that an earlier release wrote is upgraded, and keeps its rows."""

import subprocess
import sys
from contextlib import closing

import pytest

from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import ADDED_TABLES, LAYOUT
from comity._contracts.queries.figures.shares import ShareOutOfRange
from tests.support.contracts.corridor import make_cn_number
from tests.support.harnesses.chained_post import eventful_day, use_released_contracts
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN_SYSTEM, MACHINES, grams
from tests.support.harnesses.validator_processes import sources_in
from tests.support.plugins.contained_errors import expected
from tests.support.releases.networks import sources
from tests.support.tables.log import archive, built, everything

WRITE = """
import pathlib, sys
from comity.api.tables import _builder, _database
from comity.ledger.archive.proofs import ArchiveFolder
from comity.ledger.tlog.checkpoint import Checkpoint
path, folder, origin, size, root = sys.argv[1:]
database = _database.TablesDatabase(pathlib.Path(path))
checkpoint = Checkpoint(origin, int(size), bytes.fromhex(root))
_builder.update_tables(database, ArchiveFolder(pathlib.Path(folder)), checkpoint)
database.sql.execute("UPDATE versions SET consignee = 'opened'")
database.close()
"""


def write_with_release(commit, folder, entries):
    """Return the path of the tables that a release has written, and the arguments of their next update."""
    path = folder / "old.sqlite"
    source, checkpoint = archive(folder / "log", entries)
    arguments = path, folder / "log", checkpoint.origin, str(checkpoint.size), checkpoint.root.hex()
    program = sources(commit, folder / "program", "comity")
    subprocess.run([sys.executable, "-c", WRITE, *arguments], check=True, **sources_in(program))
    return path, source, checkpoint


@pytest.mark.parametrize(("commit", "layout"), [("d7419673", 3), ("90a06966", 4), ("9cb1ed36", 5), ("6d0e126a", 8)])
def test_the_tables_of_an_earlier_release_get_the_added_ones(tmp_path, monkeypatch, commit, layout):
    use_released_contracts(monkeypatch)
    chain = eventful_day.__wrapped__()[0].book.chain
    entries = list(chain.entries(0, chain.size))
    path, source, checkpoint = write_with_release(commit, tmp_path, entries)
    with built(tmp_path, entries) as new, closing(TablesDatabase(path)) as database:
        assert database.setting("layout") == layout
        update_tables(database, source, checkpoint)
        new.sql.execute("UPDATE versions SET consignee = 'opened'")  # a rebuild would have lost this
        tables = everything(database)
        assert (tables, database.setting("layout")) == (everything(new), LAYOUT)
    assert all(tables[name] for name in ("versions", *ADDED_TABLES))


def test_an_upgrade_counts_the_imports_again_and_drops_what_it_sets_aside(tmp_path):
    border = IndexedPost(5)
    absurd = [{"quantities": [{"amount": "30000000", "unit": "TNE"}]}]
    stored = [{"mass_g": grams(30), "extension": mark} for mark in ("WHSE", "XWHS")]
    for items in (absurd, stored):
        ucr = border.declare(30)
        for item in items:
            payload = {"number": make_cn_number(border.height), "figures": {"goods": [{"hs": MACHINES, **item}]}}
            border.do("declaration.declare_import", CN_SYSTEM, ucr, payload)
    path, source, checkpoint = write_with_release("6d0e126a", tmp_path, border.entries())
    with expected(ShareOutOfRange), built(tmp_path, border.entries()) as new, closing(TablesDatabase(path)) as database:
        update_tables(database, source, checkpoint)
        assert database.sql.execute("SELECT imported_g FROM trade").fetchall() == [(grams(30),)]
        assert everything(database)["imports"] == everything(new)["imports"]
