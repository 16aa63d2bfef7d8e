"""The tables say what the ledger says, name the entry that proves it, and take nothing from a forged log."""

import sqlite3
from collections import Counter
from contextlib import closing
from operator import itemgetter

import pytest

from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import ACCOUNT_COLUMNS, ADDED_TABLES, LAYOUT, time_text
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.errors import LedgerError, Misuse, Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import parse_entry
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from tests.support.contracts.tales import key_of
from tests.support.harnesses.chained_post import ChainedPost, eventful_day
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, WHY
from tests.support.ledger.archives import edit, flip
from tests.support.nodes.playing import Playing
from tests.support.tables.log import (
    QUERIES,
    archive,
    as_of_release_0_4_0,
    built,
    entries_of,
    everything,
    lodged,
    played,
)


@pytest.fixture(scope="module")
def entries():
    return entries_of(played())


@pytest.fixture(scope="module")
def database(entries, tmp_path_factory):
    with built(tmp_path_factory.mktemp("tables"), entries) as database:
        yield database


@pytest.fixture(scope="module")
def tables(database):
    return everything(database)


def test_records_are_as_the_ledger_has_them(tables):
    working = WorkingSet(played().rows)
    subjects = Counter((each.kind, each.sub) for _, _, each in played().accepted)
    assert [row["mrn"] for row in tables["movements"]] == sorted(sub for kind, sub in subjects if kind == "escort.plan")
    for row in tables["movements"]:
        record = load_movement(working, row["mrn"])
        assert (row["state"], row["custody"], row["vehicle"]) == (
            record.state,
            record.custody.authority,
            record.vehicle,
        )
    exported = Counter()
    for row in tables["loads"]:
        exported[row["ucr"]] += row["mass_g"] * (row["counted"] == "exported")
    for row in tables["declarations"]:
        record = load_declaration(working, row["ucr"])
        assert (row["status"], row["version"]) == (record.status, record.version)
        assert [each["version"] for each in tables["versions"] if each["ucr"] == row["ucr"]][-1] == record.version
        assert exported[row["ucr"]] == (row["exported_g"] or 0)


def test_every_row_names_an_entry_with_its_statement(tables, entries):
    for name in ("declarations", "versions", "goods", "decisions", "movements", "readings", "findings", "participants"):
        assert tables[name], name
    for name, found in tables.items():
        for row in found:
            entry = parse_entry(entries[row["entry"]])
            assert row["statement"] == (entry.id_hex if isinstance(entry, Statement) else None), name


def test_every_weighing_is_a_reading_and_every_officers_statement_a_decision(tables):
    statements = [each for _, _, each in played().accepted]
    weighed = {each.id_hex: each.payload.get("mass_g") for each in statements if each.kind == "escort.offer"}
    assert {row["statement"]: row["mass_g"] for row in tables["readings"] if row["event"] == "offer"} == weighed
    officers = {row["participant"] for row in tables["participants"] if "customs.officer" in row["roles"]}
    signed = {each.id_hex for each in statements if each.iss in officers}
    assert {row["statement"] for row in tables["decisions"] if row["signer"] in officers} == signed


def tables_of(post, folder):
    with built(folder, list(post.book.chain.entries(0, post.book.chain.size))) as database:
        return everything(database)


def test_a_loss_a_crossing_on_paper_and_a_breach_are_shown_as_what_they_are(tmp_path):
    post, day = eventful_day()
    tables = tables_of(post, tmp_path)
    (finding,) = (row for row in tables["findings"] if row["mrn"] == day.light)
    assert (finding["kind"], int(finding["expected"]) - int(finding["seen"]), finding["verdict"]) == (
        "mass",
        10**7,
        None,
    )
    movements = {row["mrn"]: row for row in tables["movements"]}
    for row in (movements[day.paper], movements[day.listed]):
        assert (row["border_wait_s"], row["handed_over_at"]) == (2400, time_text(day.reached_ms + 2_400_000))
        assert row["handover_recorded_at"] > time_text(day.reached_ms + 5 * 3_600_000)
    counted = {row["mrn"]: row["counted"] for row in tables["loads"]}
    assert (counted[day.plain], counted[day.breached], movements[day.breached]["breaches"]) == (
        "exported",
        "under_way",
        1,
    )
    assert [(row["document"], row["kind"]) for row in tables["documents"]] == [(day.scan, "inspection")]


def test_the_loads_have_the_account_of_the_goods_and_an_inspection_is_a_finding(tmp_path):
    post = ChainedPost(5)
    crossed, breached, started = (post.trip(post.declare(), state) for state in ("handed_over", "started", "started"))
    post.rule(breached, "handed_over", breach="uncontrolled")
    removed = {"ucr": post.view(started)["lots"][0]["ucr"], "mass_g": 10**7, "fate": "destroyed"}
    post.do("amend", KZ, started, {"removed": [removed], **WHY})
    found = {"method": "scan", "result": "differs", "findings": [{"code": "other"}]}
    post.issue("inspection", "A", mrn=crossed, inspection=found)
    tables = tables_of(post, tmp_path)
    tonnes = {row["mrn"]: {name: row[name] / 1e6 for name in ACCOUNT_COLUMNS if row[name]} for row in tables["loads"]}
    assert tonnes == {
        crossed: {"crossed_g": 30},
        breached: {"breach_g": 30},
        started: {"under_way_g": 20, "destroyed_g": 10},
    }
    assert [(row["mrn"], row["kind"], row["statement"]) for row in tables["findings"]] == [
        (crossed, "inspection", post.last.id_hex)
    ]


def test_balances_have_the_equation_of_each_movement(tmp_path):
    post = ChainedPost(6)
    mrn = post.trip(ucr := post.declare(60), "at_border")
    post.do("amend", KZ, mrn, {"removed": [{"ucr": ucr, "mass_g": 5 * 10**6, "fate": "seized"}], **WHY})
    post.do("amend", KZ, mrn, {"mass_g": 38 * 10**6, **WHY})
    (row,) = tables_of(post, tmp_path)["balances"]
    tonnes = {name: mass_g / 1e6 for name, mass_g in row.items() if name.endswith("_g") and mass_g}
    assert (tonnes, row["basis"]) == ({"loaded_g": 30, "on_board_g": 23, "seized_g": 5, "lost_g": 2}, "weighed")


def test_tables_of_the_first_layout_keep_their_rows_and_get_the_account(entries, tables, tmp_path):
    with built(tmp_path, entries) as earlier:
        for name in ACCOUNT_COLUMNS:
            earlier.sql.execute(f"ALTER TABLE loads DROP COLUMN {name}")
        for name in ("exit_code", "entry_code", "crossed_g", "in_order"):
            earlier.sql.execute(f"ALTER TABLE movements DROP COLUMN {name}")
        as_of_release_0_4_0(earlier)
        earlier.sql.execute("DROP TABLE trade")
        earlier.sql.execute("INSERT INTO imports (ucr, number) SELECT min(ucr), 'mistyped' FROM declarations")
        earlier.set(layout=1)
        path, position, instance = earlier.path, earlier.position, earlier.setting("instance")
    with closing(TablesDatabase(path)) as database:
        update_tables(database, *archive(tmp_path / "archive", entries))
        assert (everything(database), database.position) == (tables, position)
        assert database.setting("instance") != instance
    assert any(row["crossed_g"] for row in tables["loads"])


def test_a_ruling_has_a_row_for_each_movement_and_its_first_signature_has_none(tmp_path):
    post, day = eventful_day()
    rulings = {row["mrn"]: row for row in tables_of(post, tmp_path)["rulings"]}
    assert {mrn: (row["result"], row["breach_kinds"]) for mrn, row in rulings.items()} == {
        day.paper: ("handed_over", None),
        day.listed: ("handed_over", None),
        day.breached: ("handed_over", "uncontrolled"),
    }
    row = rulings[day.listed]
    assert (row["happened_at"], row["signers"]) == (time_text(day.reached_ms + 2_400_000), f"{KZ}; {CN}")
    assert (row["entry"], parse_entry(post.book.chain.entry(row["entry"])).iss) == (rulings[day.paper]["entry"], CN)


def test_controls_have_their_kind_and_result_whoever_signed_them(tmp_path, tables):
    post = ChainedPost(5)
    mrn = post.trip(post.declare(), "at_border")
    post.do("control", GATE, mrn, {"control": "scan", "not_done": "no power"})
    post.do("control", KZ, mrn, {"control": "physical", "result": "satisfactory"})
    post.issue("inspection", "A", mrn=mrn, inspection={"method": "weighing", "result": "conforms"})
    columns = itemgetter("mrn", "kind", "result", "note", "signer")
    assert list(map(columns, tables_of(post, tmp_path)["controls"])) == [
        (mrn, "scan", "not_done", "no power", GATE),
        (mrn, "physical", "satisfactory", None, KZ),
        (mrn, "weighing", "conforms", None, KZ),
    ]
    ordered, expected = {}, []
    for _, _, each in played().accepted:
        if each.kind in ("declaration.control", "declaration.control_result"):
            kind = ordered[each.sub] = each.payload.get("control") or ordered[each.sub]
            expected.append((each.sub, kind, each.payload.get("result")))
    of_exports = (row for row in tables["controls"] if row["event"].endswith(("declaration.control", "_result")))
    assert list(map(itemgetter("ucr", "kind", "result"), of_exports)) == expected != []


def test_an_upgrade_fills_new_tables_and_columns_in_steps_and_keeps_every_other_value(tmp_path):
    post, _ = eventful_day()
    log = list(post.book.chain.entries(0, post.book.chain.size))
    with built(tmp_path, log, "new.sqlite") as new, built(tmp_path, log[:-6]) as earlier:
        for each in (new, earlier):  # as if from an envelope that is no longer at hand
            each.sql.execute("UPDATE versions SET consignee = 'opened'")
        expected, kept = everything(new), everything(earlier) | {name: [] for name in ADDED_TABLES}
        as_of_release_0_4_0(earlier)
        for table, column in (("movements", "vehicle"), ("readings", "mass_g"), ("versions", "content_statement")):
            assert any(row[column] for row in kept[table])
            earlier.sql.execute(f"ALTER TABLE {table} DROP COLUMN {column}")
            kept[table] = [row | {column: None} for row in kept[table]]
    with closing(TablesDatabase(earlier.path)) as database, pytest.raises(Untrue, match="log_differs"):
        update_tables(database, *archive(tmp_path / "other", entries_of(played())))
    source, checkpoint = archive(tmp_path / "archive", log)
    for _ in range(2):  # each step in another process
        with closing(TablesDatabase(earlier.path)) as database:
            assert 0 < update_tables(database, source, checkpoint, until=database.position.size + 50) <= 50
            assert everything(database) == kept
    with closing(TablesDatabase(earlier.path)) as database:
        update_tables(database, source, checkpoint)
        assert (everything(database), database.setting("layout")) == (expected, LAYOUT)
    assert all(expected[name] for name in ADDED_TABLES)
    assert not list(tmp_path.glob("*.upgrade*"))


def test_a_participant_has_the_time_at_which_its_last_key_expires_also_after_a_migration(tmp_path):
    playing = Playing(load_scenario(shipped_scenario("border-day")))
    soon_ms, later_ms = playing.now_ms + 60_000, playing.now_ms + 120_000
    for who, *ends_ms in (("kz/one", soon_ms), ("kz/two", later_ms, soon_ms), ("kz/open", soon_ms, None)):
        for place, end_ms in enumerate(ends_ms):
            payload = {"key": key_of(f"{who}{place}").public.cose_key} | ({"valid_until_ms": end_ms} if end_ms else {})
            kind, roles = ("rotate", {}) if place else ("enrol", {"roles": ["declarant"]})
            assert playing.say(f"registry.{kind}", "kz-kgd/registrar", who, payload | roles) == "accepted"
    query = "SELECT participant, keys_expire_at FROM participants WHERE keys_expire_at IS NOT NULL ORDER BY 1"
    expected = [("kz/one", time_text(soon_ms)), ("kz/two", time_text(later_ms))]
    with built(tmp_path, entries_of(playing)) as database:
        assert database.sql.execute(query).fetchall() == expected
        database.sql.execute("ALTER TABLE participants DROP COLUMN keys_expire_at")
        database.set(layout=1)
    with closing(TablesDatabase(database.path)) as migrated:
        assert migrated.sql.execute(query).fetchall() == expected


@pytest.mark.parametrize("escort", [3, 4])
def test_a_finding_is_listed_once_under_either_contract(tmp_path, escort):
    post = ChainedPost(escort)
    mrn = post.trip(post.declare(), "offered")
    post.do("accept_with_differences", FAR, mrn, {**post.weighed(mrn, 35), "note": "ten tonnes less"})
    if escort == 4:
        numbers = [each.number for each in post.movement(mrn).timeline.open_findings()]
        post.do("answer", CN, mrn, {"findings": numbers, "verdict": "misread", **WHY})
    tables = tables_of(post, tmp_path)
    assert [row["event"] for row in tables["readings"]] == ["load", "offer", "accept_with_differences"]
    (row,) = (each for each in tables["findings"] if "mass" in f"{each['kind']} {each['seen']}")
    assert (row["verdict"], row["statement"]) == ("misread" if escort == 4 else None, post.last.id_hex)


def test_many_runs_give_the_tables_of_one_and_each_reads_only_what_is_new(tables, entries, tmp_path):
    with closing(TablesDatabase(tmp_path / "tables.sqlite")) as database:
        read = 0
        for size in (1, 2, 255, 256, 257, len(entries) // 2, len(entries) // 2 + 1, len(entries), len(entries)):
            read += update_tables(database, *archive(tmp_path / "archive", entries[:size]))
        assert read == len(entries)
        assert everything(database) == tables
        source, checkpoint = archive(tmp_path / "archive", entries)
        for path in (tmp_path / "archive/tile/entries").glob("0??"):
            path.unlink()
        assert update_tables(database, source, checkpoint) == 0


@pytest.mark.parametrize("damage", [flip(900), lambda data: data[:-1]])
def test_a_changed_entry_adds_no_row(entries, tmp_path, damage):
    source, checkpoint = archive(tmp_path / "archive", entries)
    edit(tmp_path / "archive/tile/entries/001", damage)
    with closing(TablesDatabase(tmp_path / "tables.sqlite")) as database:
        with pytest.raises(LedgerError):
            update_tables(database, source, checkpoint)
        assert not any(everything(database).values())


def test_tables_are_not_continued_from_another_history(entries, tmp_path):
    with built(tmp_path, lodged()[0]) as database:
        before = everything(database)
        with pytest.raises(Untrue, match="log_differs"):
            update_tables(database, *archive(tmp_path / "other", entries))
        assert everything(database) == before


def test_somebody_elses_file_is_left_alone(tmp_path):
    with closing(sqlite3.connect(tmp_path / "mine.sqlite")) as mine:
        mine.execute("CREATE TABLE goods (mine)")
    (tmp_path / "text").write_text("not a database, but long enough to have a header" * 9)
    for path in tmp_path.iterdir():
        before = path.read_bytes()
        with pytest.raises(Misuse):
            TablesDatabase(path)
        assert path.read_bytes() == before


def test_the_example_queries_agree_with_the_rows(database, tables):
    results = {path.stem: database.sql.execute(path.read_text()).fetchall() for path in QUERIES}
    assert len(results) == 15
    assert sum(row[2] for row in results["manual-masses-by-officer"]) == len(tables["manual_masses"]) > 0
    assert len(results["misreadings"]) == sum(row["verdict"] in ("misread", "vehicle") for row in tables["findings"])
    assert len(results["findings"]) == sum(row["verdict"] not in ("misread", "vehicle") for row in tables["findings"])
    lost_t = sum(row["lost_g"] for row in tables["balances"]) / 1e6
    assert sum(row[2] for row in results["losses"]) == pytest.approx(lost_t)
    in_trade = [row for row in tables["declarations"] if row["status"] in ("accepted", "released", "cleared")]
    (sent_on,) = {row["ucr"] for row in tables["loads"] if row["onward_g"]}
    assert {row["ucr"] for row in tables["trade"] if row["flow"] == "transit"} == {sent_on}
    assert sum(row[3] for row in results["mirror-by-month"]) == len(in_trade) - 1
    waits = [row for row in tables["movements"] if row["border_wait_s"] is not None]
    assert sum(row[1] for row in results["waiting-by-hour"]) == len(waits) > 0
    assert sum(row[1] for row in results["findings-by-carrier"]) == len(tables["movements"])
    assert sum(row[4] for row in results["decisions-by-signer"]) == len(tables["decisions"])
    assert sum(row[3] for row in results["tonnes-by-heading"]) == pytest.approx(
        sum(row[5] or 0 for row in results["mirror-by-month"])
    )
