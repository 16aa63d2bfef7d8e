"""A cancellation that the masses of a lot had settled under 0.9.0 gets its verdict and its task after an upgrade."""

import pickle
from contextlib import closing

from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._contracts.queries.lists import WORK
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import ROW, StateLists
from tests.support.harnesses.signed_chain import POLICY
from tests.support.releases.history import Checkout

WRITE = """
import pathlib, pickle
from tests.contracts.lots.lot_support import Lot
from tests.contracts.lots.readers_support import readers_of
from tests.figures.ledger_support import ChainedBorder
lot = Lot(post=ChainedBorder(9))
lot.declare(1, "cancel")
lot.declare(2, "release", tonnes=60)
lot.post.clear(lot.ucr)
with readers_of(lot.post, pathlib.Path()) as readers:
    readers.catch_up()
    assert set(readers.tabled_verdicts().values()) == {"yes"}
while lot.post.lists.catch_up():
    pass
pathlib.Path("store").write_bytes(pickle.dumps(dict(lot.post.store.iterate(b"", b"\\xff"))))
"""


def chinas_work(store):
    rows = store.iterate(ROW, ROW + b"\xff")
    return [key for key, _ in rows if key.startswith(ROW + WORK.encode()) and b"cn-gacc" in key]


def test_the_tables_and_the_lists_of_0_9_0_are_judged_anew(tmp_path):
    Checkout("3b5e5db3", tmp_path).python("-c", WRITE)
    checkpoint = verify_checkpoint((tmp_path / "archive/checkpoint").read_bytes(), parse_policy(POLICY))
    with closing(TablesDatabase(tmp_path / "tables.sqlite")) as tables:
        update_tables(tables, ArchiveFolder(tmp_path / "archive"), checkpoint)
        assert tables.sql.execute("SELECT in_order FROM movements").fetchall() == [("not_yet",)] * 2
    store = MemoryStore()
    store.write(pickle.loads((tmp_path / "store").read_bytes()))
    assert not chinas_work(store)
    lists = StateLists(store, Chain.open(store), RecordIndex(store))
    while lists.catch_up():
        pass
    assert chinas_work(store)
