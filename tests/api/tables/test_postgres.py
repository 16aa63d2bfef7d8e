"""PostgreSQL has the same rows as the SQLite file, through outages, erasures and the loss of that file."""

import datetime
import shutil
from contextlib import closing, contextmanager
from decimal import Decimal
from types import SimpleNamespace

import psycopg
import pytest

from comity._api.gateway.files.storage.postgres import PostgresDatabase
from comity._api.tables import postgres
from comity._api.tables.builder import update_tables
from comity._api.tables.database import quoted
from comity._api.tables.postgres import PostgresCopy
from comity._api.tables.schema import TABLES
from comity._api.tables.set_aside import UnstorableValue
from comity._api.tables.updater import TablesTarget, TablesUpdater
from comity._contracts.queries.figures.shares import ShareOutOfRange
from comity._ledger.errors import Misuse
from comity._nodes.setup.doctor.shared_storage import _check_database
from tests.api.gateway.storage.administration_support import cluster
from tests.api.tables.postgres_support import running_pgbouncer, running_postgres
from tests.support.harnesses.chained_post import eventful_day
from tests.support.plugins.contained_errors import expected
from tests.support.tables.gateway import StoreClient
from tests.support.tables.log import (
    KEYS,
    QUERIES,
    SECRET_NAME,
    archive,
    as_of_release_0_4_0,
    built,
    entries_of,
    lodged,
    played,
    rows,
)
from tests.support.tables.set_aside import DECLARATION, with_huge_import
from tests.support.waiting import wait_until

__all__ = ["cluster"]  # a fixture
pytestmark = pytest.mark.processes
SCHEMA = 'an "odd" name; --'


@pytest.fixture(scope="module")
def module_server():
    with running_postgres() as server:
        yield server


@pytest.fixture
def server(module_server):
    yield module_server
    query(module_server, 'DROP SCHEMA IF EXISTS "an ""odd"" name; --" CASCADE')


def query(server, text):
    with psycopg.connect(server.address, autocommit=True) as connection:
        connection.execute('SET search_path = "an ""odd"" name; --"')
        cursor = connection.execute(text)
        return cursor.description and cursor.fetchall()


def assert_same_rows(server, database):
    def plain(value):
        return value.isoformat(" ", "milliseconds") if isinstance(value, datetime.datetime) else value

    for table in TABLES.values():
        found = query(server, f"SELECT {quoted(table.names)} FROM {table.name} ORDER BY {quoted(table.key)}")
        assert [tuple(map(plain, row)) for row in found] == list(database.rows(table)), table.name


def test_the_copy_follows_through_an_outage_and_answers_the_example_queries_alike(server, tmp_path):
    entries = entries_of(played())
    with (
        built(tmp_path, entries[: len(entries) // 2]) as database,
        closing(PostgresCopy(server.address, SCHEMA)) as copy,
    ):
        assert copy.update(database) > 0
        assert copy.update(database) == 0
        server.stop()
        update_tables(database, *archive(tmp_path / "archive", entries))
        with pytest.raises(OSError, match="PostgreSQL"):
            copy.update(database)
        server.start()
        copy.update(database)
        assert_same_rows(server, database)
        for path in QUERIES:
            expected = database.sql.execute(path.read_text()).fetchall()
            for theirs, ours in zip(query(server, path.read_text()), expected, strict=True):
                numbers = [float(value) if isinstance(value, Decimal) else value for value in theirs]
                assert numbers == pytest.approx(list(ours), abs=0.11), path.name


def test_a_copy_of_release_0_4_0_gets_the_new_tables_and_keeps_its_views(server, tmp_path, monkeypatch):
    chain = eventful_day()[0].book.chain
    entries = list(chain.entries(0, chain.size))
    with built(tmp_path, entries) as earlier, closing(PostgresCopy(server.address, SCHEMA)) as copy:
        copy.update(earlier)
        movements = len(rows(earlier, "movements"))
        as_of_release_0_4_0(earlier)
    query(server, "DROP TABLE rulings, controls")
    query(server, "DELETE FROM comity_progress WHERE name IN ('rulings', 'controls')")
    query(server, "CREATE VIEW mine AS SELECT count(*) FROM movements")
    monkeypatch.setattr("comity._api.tables.updater._ENTRIES_A_STEP", 100)
    source, checkpoint = archive(tmp_path / "archive", entries)
    target = TablesTarget(earlier.path, server.address, SCHEMA)
    with closing(StoreClient(tmp_path / "files", source)) as client, closing(TablesUpdater(target, client)) as updater:
        assert (updater.step(checkpoint), updater.size) == (True, 0)
        while updater.step(checkpoint):
            assert query(server, "TABLE mine") == [(movements,)]
        assert updater.size == len(entries)
    with built(tmp_path, entries, "new.sqlite") as new:
        assert_same_rows(server, new)
    assert len(query(server, next(path for path in QUERIES if path.stem == "rulings").read_text())) == 3
    assert query(server, "SELECT kind, result FROM controls") == [("scan", "conforms")]


def test_deleted_rows_leave_the_copy_and_those_written_again_stay(server, tmp_path):
    with built(tmp_path, entries_of(played())) as database, closing(PostgresCopy(server.address, SCHEMA)) as copy:
        copy.update(database)
        reading, loads = rows(database, "readings")[0], rows(database, "loads")
        with database.transaction():
            database.delete(TABLES["readings"], mrn=reading["mrn"])
            database.delete(TABLES["loads"], mrn=loads[0]["mrn"], ucr=loads[0]["ucr"])
            database.write(TABLES["readings"], [reading])
        copy.update(database)
        assert rows(database, "loads") == loads[1:]
        assert query(server, f"SELECT count(*) FROM readings WHERE mrn = '{reading['mrn']}'") == [(1,)]
        assert_same_rows(server, database)


@pytest.mark.parametrize("is_of_release_0_3_0", [False, True])
def test_an_erasure_reaches_the_database_and_its_statistics(server, tmp_path, is_of_release_0_3_0):
    entries, files = lodged(400)
    source, checkpoint = archive(tmp_path / "archive", entries)
    target = TablesTarget(tmp_path / "tables.sqlite", server.address, SCHEMA, [KEYS["kz-kgd"]])
    with closing(StoreClient(tmp_path / "files", source)) as client, closing(TablesUpdater(target, client)) as updater:
        client.upload(files)
        updater.step(checkpoint)
        what = "SELECT consignee, (SELECT count(*) FROM goods) FROM versions"
        assert query(server, what) == [(SECRET_NAME, 400)]
        if is_of_release_0_3_0:
            for table, column in (("versions", "consignee"), ("goods", "description")):
                query(server, f"ALTER TABLE {table} ALTER COLUMN {column} SET STATISTICS -1")
            query(server, "DELETE FROM comity_progress WHERE name IN ('token', 'writer', '_deletions')")
        query(server, "ANALYZE versions, goods")
        statistics = "SELECT count(*) FROM pg_stats WHERE most_common_vals::text LIKE '%говядина%'"
        assert query(server, statistics) == [(int(is_of_release_0_3_0),)]
        for digest in files:
            client.store.delete(digest)
        updater.step(checkpoint)
        assert query(server, what) == [(None, 0)]
        assert query(server, statistics) == [(0,)]


@pytest.mark.parametrize("obstacle", ["crash", "reader"])
def test_an_erasure_is_vacuumed_after_a_crash_or_a_long_query(server, tmp_path, monkeypatch, obstacle):
    entries, files = lodged(3)
    source, checkpoint = archive(tmp_path / "archive", entries)
    target = TablesTarget(tmp_path / "tables.sqlite", server.address, SCHEMA, [KEYS["kz-kgd"]])
    query(server, 'CREATE SCHEMA "an ""odd"" name; --"; CREATE EXTENSION pageinspect')
    row_versions = "SELECT count(t_data) FROM heap_page_items(get_raw_page('versions', 0))"

    def crash(*_):
        raise OSError("killed")

    with closing(StoreClient(tmp_path / "files", source)) as client:
        client.upload(files)
        with closing(TablesUpdater(target, client)) as updater, psycopg.connect(server.address) as analyst:
            updater.step(checkpoint)
            for digest in files:
                client.store.delete(digest)
            if obstacle == "reader":
                analyst.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
                analyst.execute("SELECT 1")
                updater.step(checkpoint)
            else:
                with monkeypatch.context() as patch, pytest.raises(OSError, match="killed"):  # noqa: PT012
                    patch.setattr(postgres, "_vacuum", crash)
                    updater.step(checkpoint)
            assert query(server, row_versions) == [(2,)]
        with closing(TablesUpdater(target, client)) as updater:
            updater.step(checkpoint)
            assert query(server, row_versions) == [(1,)]
            monkeypatch.setattr(postgres, "_vacuum", crash)
            updater.step(checkpoint)  # once is enough


@contextmanager
def query_on_standby(cluster, slot):
    if slot:
        cluster.execute(f"SELECT pg_create_physical_replication_slot('{slot}', true)")
    settings = {
        "primary_conninfo": f"host=127.0.0.1 port={cluster.primary.port} user=comity",
        "primary_slot_name": slot,
        "hot_standby_feedback": "on",
        "wal_receiver_status_interval": "1",
    }
    for name, value in settings.items():
        cluster.execute(f"ALTER SYSTEM SET {name} = '{value}'")  # the standby gets a copy of the settings
    cluster.start_standby()
    with psycopg.connect(cluster.other.address) as analyst:
        analyst.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
        analyst.execute("SELECT 1")
        feedback = "SELECT xmin FROM pg_replication_slots UNION SELECT backend_xmin FROM pg_stat_replication"
        wait_until(lambda: any(xmin for (xmin,) in query(cluster.primary, feedback)), "the standby's feedback")
        yield


@contextmanager
def prepared_transaction(cluster):
    cluster.execute("ALTER SYSTEM SET max_prepared_transactions = 1")
    cluster.primary.stop()
    cluster.primary.start()
    cluster.execute("BEGIN; SELECT txid_current(); PREPARE TRANSACTION 'old'")
    yield
    cluster.execute("COMMIT PREPARED 'old'")


@pytest.mark.parametrize("obstacle", ["standby", "slot", "prepared"])
def test_the_vacuum_waits_for_whatever_keeps_erased_rows(cluster, tmp_path, obstacle):
    server = cluster.primary
    entries, files = lodged(3)
    source, checkpoint = archive(tmp_path / "archive", entries)
    target = TablesTarget(tmp_path / "tables.sqlite", server.address, SCHEMA, [KEYS["kz-kgd"]])
    query(server, 'CREATE SCHEMA "an ""odd"" name; --"; CREATE EXTENSION pageinspect')
    slot = "analysts" if obstacle == "slot" else ""

    def count_row_versions_after_update():
        with closing(TablesUpdater(target, client)) as updater:
            updater.step(checkpoint)
        return query(server, "SELECT count(t_data) FROM heap_page_items(get_raw_page('versions', 0))")[0][0]

    with closing(StoreClient(tmp_path / "files", source)) as client:
        client.upload(files)
        assert count_row_versions_after_update() == 1
        with prepared_transaction(cluster) if obstacle == "prepared" else query_on_standby(cluster, slot):
            for digest in files:
                client.store.delete(digest)
            assert count_row_versions_after_update() == 2
        wait_until(lambda: count_row_versions_after_update() == 1, "the vacuum")


def test_the_primary_is_found_behind_a_standby(cluster):
    cluster.start_standby()
    address = f"postgresql://comity@127.0.0.1:{cluster.other.port},127.0.0.1:{cluster.primary.port}/postgres"
    with closing(PostgresCopy(address, SCHEMA)) as copy:
        copy.check()


def test_the_checks_name_the_least_version_of_postgresql(server, monkeypatch):
    monkeypatch.setattr(psycopg.ConnectionInfo, "server_version", 110022)
    with closing(PostgresCopy(server.address, SCHEMA)) as copy, pytest.raises(Misuse, match="12 or later, got 11"):
        copy.check()
    with closing(PostgresDatabase(server.address, "gateways", "kz-kgd")) as database:
        finding = _check_database(SimpleNamespace(server=database))
    assert (finding.verdict, finding.detail) == ("failed", "expected PostgreSQL 12 or later, got 11")


def test_a_new_sqlite_file_fills_the_copy_again_and_keeps_the_analysts_view(server, tmp_path):
    with closing(PostgresCopy(server.address, SCHEMA)) as copy:
        with built(tmp_path, entries_of(played())) as database:
            copy.update(database)
        query(server, "CREATE VIEW mine AS SELECT count(*) FROM declarations")
        with built(tmp_path, lodged()[0], "new.sqlite") as database:
            copy.update(database)
            assert_same_rows(server, database)
    assert query(server, "SELECT * FROM mine") == [(1,)]


def test_an_older_copy_of_the_sqlite_file_does_not_leave_rows_out(server, tmp_path):
    entries = entries_of(played())
    with built(tmp_path, entries[:100]):
        pass
    shutil.copy(tmp_path / "tables.sqlite", tmp_path / "older.sqlite")
    with closing(PostgresCopy(server.address, SCHEMA)) as copy:
        for name, size in (("tables.sqlite", len(entries)), ("older.sqlite", len(entries) // 2)):
            with built(tmp_path, entries[:size], name) as database:
                copy.update(database)
                assert_same_rows(server, database)


def test_a_restored_file_that_has_overtaken_the_copy_fills_it_again(server, tmp_path, caplog):
    def add(name, *ids):
        with built(tmp_path, lodged()[0], name) as database, closing(PostgresCopy(server.address, SCHEMA)) as copy:
            with database.transaction():
                database.write(TABLES["participants"], [{"participant": each} for each in ids])
            copy.update(database)
            assert_same_rows(server, database)

    add("tables.sqlite")
    shutil.copy(tmp_path / "tables.sqlite", tmp_path / "backup.sqlite")
    add("tables.sqlite", "a")
    assert caplog.text == ""
    add("backup.sqlite", "b", "c")
    assert "restored from a backup" in caplog.text


def test_a_second_writer_is_refused_until_the_lease_of_the_first_has_expired(server, tmp_path, caplog):
    with (
        built(tmp_path, lodged()[0]) as first,
        built(tmp_path, lodged()[0], "second.sqlite") as second,
        closing(PostgresCopy(server.address, SCHEMA, "one")) as one,
        closing(PostgresCopy(server.address, SCHEMA, "two")) as two,
        psycopg.connect(server.address) as analyst,
    ):
        one.update(first)
        for attempt in (two.check, two.update):
            with pytest.raises(Misuse, match=r"another connector \(one\)"):
                attempt(second)
        assert (two.update(first), one.update(first)) == (0, 0)  # the same file, moved to another machine and back
        analyst.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
        analyst.execute("SELECT 1")
        query(server, "UPDATE comity_progress SET reached = reached - 901 WHERE name = 'writer'")
        assert two.update(second) > 0
        assert "another connector (one) wrote it last" in caplog.text
        assert analyst.execute('SELECT count(*) FROM "an ""odd"" name; --".declarations').fetchall() == [(1,)]
        assert "its writer is two" in one.compare(first)[0][0]
        one.invalidate()
        assert one.update(first) > 0


def test_a_comparison_finds_what_was_changed_behind_our_back_and_nothing_that_is_on_its_way(server, tmp_path):
    entries = entries_of(played())
    with (
        built(tmp_path, entries[: len(entries) // 2]) as database,
        closing(PostgresCopy(server.address, SCHEMA)) as copy,
    ):
        copy.update(database)
        size = database.position.size
        update_tables(database, *archive(tmp_path / "archive", entries))
        with database.transaction():
            database.delete(TABLES["decisions"], entry=rows(database, "decisions")[0]["entry"])
        assert copy.compare(database) == ([], size)
        copy.update(database)
        assert copy.compare(database) == ([], len(entries))
        ucr = rows(database, "declarations")[0]["ucr"]
        query(server, f"UPDATE declarations SET status = 'x' WHERE ucr = '{ucr}'; DELETE FROM loads")
        query(server, "INSERT INTO participants (participant) VALUES ('nobody')")
        assert copy.compare(database)[0] == [
            f"declarations has 1 rows with other values, such as {ucr}",
            f"loads lacks {len(rows(database, 'loads'))} rows",
            "participants has 1 rows that should not be there, such as nobody",
        ]
        query(server, "DROP TABLE findings; ALTER TABLE goods DROP COLUMN hs")
        assert copy.compare(database)[0] == ["it lacks findings, goods.hs"]
        copy.check(database)
        copy.update(database)
        assert_same_rows(server, database)


def test_restarts_behind_pgbouncer_in_transaction_mode(server, tmp_path):
    with running_pgbouncer(server) as address, built(tmp_path, lodged()[0]) as database:
        for start in range(2):
            with closing(PostgresCopy(address, SCHEMA)) as copy:
                copy.check(database)
                for update in range(7):  # psycopg would prepare a statement at its sixth use
                    with database.transaction():
                        database.write(TABLES["participants"], [{"participant": f"{start}/{update}"}])
                    copy.update(database)
                assert copy.compare(database)[0] == []
        assert_same_rows(server, database)


def test_a_check_fails_for_an_encoding_and_for_rights_with_which_updates_would(server, tmp_path):
    query(server, "CREATE DATABASE cyrillic ENCODING WIN1251 TEMPLATE template0")
    cyrillic = PostgresCopy(f"{server.address}?dbname=cyrillic", SCHEMA)
    with closing(cyrillic), pytest.raises(Misuse, match="UTF8, got WIN1251"):
        cyrillic.check()
    query(server, "CREATE ROLE modest LOGIN; REVOKE TEMP ON DATABASE postgres FROM PUBLIC")
    with (
        built(tmp_path, lodged()[0]) as database,
        closing(PostgresCopy(f"{server.address}?user=modest", SCHEMA)) as copy,
    ):
        with pytest.raises(OSError, match="permission denied"):
            copy.check()
        query(server, 'CREATE SCHEMA "an ""odd"" name; --" AUTHORIZATION modest')
        copy.check()
        copy.update(database)
        query(server, "REVOKE DELETE ON loads FROM modest")
        with pytest.raises(OSError, match="permission denied for table loads"):
            copy.check(database)
        query(server, "ALTER TABLE goods OWNER TO comity; GRANT ALL ON goods, loads TO modest")
        with pytest.raises(Misuse, match="must own the table goods"):
            copy.check(database)


def test_a_table_of_somebody_else_is_not_touched(server, tmp_path):
    query(server, 'CREATE SCHEMA "an ""odd"" name; --"; CREATE TABLE goods AS SELECT 1')
    with built(tmp_path, lodged()[0]) as database, closing(PostgresCopy(server.address, SCHEMA)) as copy:
        for attempt in (copy.check, lambda: copy.update(database)):
            with pytest.raises(OSError, match="already exists"):
                attempt()
    assert query(server, "SELECT * FROM goods") == [(1,)]


def test_a_check_leaves_nothing_behind_and_no_error_shows_the_password(server):
    with closing(PostgresCopy(server.address, SCHEMA)) as copy:
        copy.check()
    assert query(server, "SELECT to_regclass('goods')") == [(None,)]
    with pytest.raises(OSError, match="expected an address") as refused:
        PostgresCopy("postgresql://comity:hunter2%zz@127.0.0.1/x", SCHEMA).check()
    assert "hunter2" not in str(refused.value)


@pytest.mark.parametrize(("options", "limit_ms"), [({}, "10000"), ({"tcp_user_timeout": 3000}, "3000")])
def test_both_ends_of_the_connection_limit_its_silence(server, options, limit_ms):
    address = psycopg.conninfo.make_conninfo(server.address, **options)
    with closing(PostgresCopy(address, SCHEMA)) as copy, copy._connected() as connection, connection.transaction():
        copy._lock(connection)
        assert connection.info.get_parameters()["tcp_user_timeout"] == limit_ms
        assert connection.execute("SHOW tcp_user_timeout").fetchone() == ("20000",)


def test_a_record_that_is_set_aside_leaves_the_copy_and_is_named_there_until_it_is_corrected(server, tmp_path):
    border = with_huge_import()
    entries, mistyped = border.entries(), border.marks["declaration.declare_import"]
    with built(tmp_path, entries[: mistyped - 2]) as database, closing(PostgresCopy(server.address, SCHEMA)) as copy:
        for size, trade_rows, named in ((mistyped - 2, 2, []), (mistyped, 1, [(DECLARATION,)]), (len(entries), 2, [])):
            with expected(UnstorableValue, ShareOutOfRange):
                update_tables(database, *archive(tmp_path / "archive", entries[:size]))
            copy.update(database)
            assert query(server, "SELECT count(*) FROM trade") == [(trade_rows,)]
            assert query(server, "SELECT DISTINCT record FROM set_aside") == named
            assert_same_rows(server, database)
