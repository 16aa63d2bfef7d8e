"""Logs for the tests of tables: scenarios played on the real contracts, and written as tiles."""

import shutil
from contextlib import closing
from dataclasses import replace
from functools import cache
from hashlib import sha256

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.sealing import seal_content
from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import ADDED_TABLES, TABLES
from comity._contracts.declaration.private_fields import every_private_field
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.statement import Statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import write_script
from tests.support.contracts.samples import wheat
from tests.support.gateway.people import UCR
from tests.support.ledger.archives import naive_root, write_tiles
from tests.support.nodes.playing import Playing
from tests.support.paths import ROOT

QUERIES = sorted((ROOT / "docs/examples/queries").glob("*.sql"))
KEYS = {"kz-kgd": EnvelopePrivateKey.generate(), "cn-gacc": EnvelopePrivateKey.generate()}
SECRET_NAME = "Тайный покупатель 秘密买家"


def entries_of(playing):
    blocks = (
        each.raw if isinstance(each, Statement) else replace(each, first=each.first + 1).encode()
        for each in playing.log
    )
    return [playing.genesis.encode(), *blocks]


def archive(folder, entries):
    """Write tiles, and return their source and the checkpoint."""
    shutil.rmtree(folder, ignore_errors=True)
    write_tiles(folder, entries)
    root = naive_root([sha256(b"\x00" + entry).digest() for entry in entries])
    return ArchiveFolder(folder), Checkpoint("x.example/y", len(entries), root)


def built(folder, entries, name="tables.sqlite"):
    database = TablesDatabase(folder / name)
    update_tables(database, *archive(folder / "archive", entries))
    return closing(database)


def as_of_release_0_4_0(database):
    """Remove what later layouts have added."""
    for name in ADDED_TABLES:
        database.sql.execute(f"DROP TABLE {name}")
    database.set(layout=3)


def rows(database, name):
    return [dict(zip(TABLES[name].names, row, strict=True)) for row in database.rows(TABLES[name])]


def everything(database):
    return {name: rows(database, name) for name in TABLES}


@cache
def played(name="border-day"):
    scenario = load_scenario(shipped_scenario(name))
    playing = Playing(scenario)
    for story in write_script(scenario).stories():
        playing.play(story)
    return playing


@cache
def sealed_for(subject, items):
    """Return a content whose private fields are sealed for `subject`, and its files by hash."""
    content = {name: value for name, value in wheat().items() if name not in ("attachments", "documents")}
    item = {"hs": "020130", "description": "=1+1 говядина", "mass_g": 1000, "packages": 1}
    content |= {"consignee": SECRET_NAME, "goods": [dict(item) for _ in range(items)]}
    keys = {name: key.public for name, key in KEYS.items()}
    sealed = seal_content(subject, content, every_private_field(content), keys)
    files = [sealed.envelope.encode(), *([sealed.goods.encode()] if sealed.goods else [])]
    return sealed.content, {sha256(data).digest(): data for data in files}


@cache
def lodged(items=2, sealed_subject=UCR):
    """Return a log with one declaration whose private fields are sealed, and its files by hash."""
    scenario = load_scenario(shipped_scenario("border-day"))
    playing = Playing(scenario)
    content, files = sealed_for(sealed_subject, items)
    declarant = next(each.id for each in scenario.participants.values() if "declarant" in each.roles)
    payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
    assert playing.say("declaration.lodge", declarant, UCR, payload) == "accepted"
    return entries_of(playing), files
