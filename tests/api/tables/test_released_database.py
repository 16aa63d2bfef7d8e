"""A database that an earlier release wrote is upgraded, and keeps its rows."""

import subprocess
import sys
from contextlib import closing

import pytest

from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import ADDED_TABLES, LAYOUT
from tests.api.tables.log_support import archive, built, everything
from tests.contracts.timelines_support import eventful_day, use_released_contracts
from tests.nodes.network import sources_in
from tests.nodes.releases_support import sources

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


@pytest.mark.parametrize(("commit", "layout"), [("d7419673", 3), ("90a06966", 4), ("9cb1ed36", 5), ("6d0e126a", 8)])
def test_the_tables_of_an_earlier_release_get_the_added_ones(tmp_path, monkeypatch, commit, layout):
    use_released_contracts(monkeypatch)
    chain, path = eventful_day.__wrapped__()[0].book.chain, tmp_path / "old.sqlite"
    entries = list(chain.entries(0, chain.size))
    source, checkpoint = archive(tmp_path / "log", entries)
    arguments = path, tmp_path / "log", checkpoint.origin, str(checkpoint.size), checkpoint.root.hex()
    program = sources(commit, tmp_path / "program", "comity")
    subprocess.run([sys.executable, "-c", WRITE, *arguments], check=True, **sources_in(program))
    with built(tmp_path, entries) as new, closing(TablesDatabase(path)) as database:
        assert database.setting("layout") == layout
        update_tables(database, source, checkpoint)
        new.sql.execute("UPDATE versions SET consignee = 'opened'")  # a rebuild would have lost this
        tables = everything(database)
        assert (tables, database.setting("layout")) == (everything(new), LAYOUT)
    assert all(tables[name] for name in ("versions", *ADDED_TABLES))
