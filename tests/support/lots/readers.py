"""Follows a chained border with an archive, its index and its tables, as auditors and analysts do."""

from contextlib import closing, contextmanager

from comity._api.documents.certificates.builder import certificate_of_index
from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._contracts.queries.archive_index.index import ArchiveIndex
from comity._ledger.archive.checked_store import CheckedStore
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from tests.support.harnesses.signed_chain import POLICY


class Readers:
    def __init__(self, post, archive, index, tables):
        self.post = post
        self.archive = archive
        self.index = index
        self.tables = tables

    def catch_up(self):
        self.post.export(self.archive)
        self.note = (self.archive / "checkpoint").read_bytes()
        self.checkpoint = verify_checkpoint(self.note, parse_policy(POLICY))
        self.index.extend(ArchiveFolder(self.archive), self.checkpoint, self.checkpoint.size, lambda *_: None)

    def certificate(self, mrn):
        return certificate_of_index(self.archive, POLICY, self.note, self.index, mrn)

    def tabled_verdicts(self):
        update_tables(self.tables, ArchiveFolder(self.archive), self.checkpoint)
        return dict(self.tables.sql.execute("SELECT mrn, in_order FROM movements"))


@contextmanager
def readers_of(post, folder):
    with (
        closing(CheckedStore(folder / "index", bytes(32))) as store,
        closing(TablesDatabase(folder / "tables.sqlite")) as tables,
    ):
        yield Readers(post, folder / "archive", ArchiveIndex(store), tables)
