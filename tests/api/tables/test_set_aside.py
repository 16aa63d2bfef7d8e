"""An error in the rows of one record costs those rows, is named, and is made good as soon as possible."""

import csv
import json
import sqlite3
from contextlib import closing, contextmanager

import pytest

from comity._api.tables import builder, movement_rows, verdicts
from comity._api.tables import database as database_module
from comity._api.tables import rows as converters
from comity._api.tables.builder import update_tables
from comity._api.tables.comparison import compare_files
from comity._api.tables.contents import GivenFiles, complete_contents
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import LAYOUT, SET_ASIDE
from comity._api.tables.set_aside import MissingPart, UnstorableValue, missing_parts
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.figures.shares import ShareOutOfRange
from comity._contracts.registry.record import Participant
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.gateway.people import UCR as SEALED_UCR
from tests.support.harnesses.signed_chain import POLICY
from tests.support.odd_records import histories as h
from tests.support.plugins.contained_errors import PlantedError, expected
from tests.support.tables.log import KEYS, SECRET_NAME, archive, built, everything, lodged, rows
from tests.support.tables.set_aside import DECLARATION, MOVEMENT, UCR, two_trips, with_huge_import

TOO_LARGE = "expected a signed integer of 64 bits"
BEYOND_SHARE = "expected amounts from 0 to 10,000,000,000,000 in a total: look for a mistyped number"
PLANTED = "the program raised PlantedError"
# What to break, the record that this concerns, the beginning of the missing part's name, and the tables that lack rows.
PLACES = {
    "declaration": (Declaration, DECLARATION, "current", {"declarations"}),
    "movement": (Movement, MOVEMENT, "current", {"movements", "balances", "weighings", "loads"}),
    "document": (OfficialDocument, f"document/{h.CERTIFICATE}", "current", {"documents"}),
    "participant": (Participant, f"registry/{h.PLANTS}", "current", {"participants"}),
    "trade": ((converters, "of_trade"), DECLARATION, "trade", {"trade"}),
    "import": ((converters, "of_import"), DECLARATION, "import ", {"imports"}),
    "goods": ((converters, "of_goods"), DECLARATION, "version 1", {"versions", "goods"}),
    "decision": ((converters, "of_decision"), DECLARATION, "entry ", {"decisions"}),
    "reading": ((movement_rows, "of_change"), MOVEMENT, "entry ", {"readings", "decisions", "manual_masses"}),
    "verdict": ((verdicts, "summarise_in_state"), MOVEMENT, "verdict", {"movements"}),
}


def subject_of(argument):
    if isinstance(argument, Movement):
        return argument.plan.mrn
    if isinstance(argument, dict):
        return argument["ucr"]
    return next(getattr(argument, name) for name in ("sub", "subject", "ucr", "id") if hasattr(argument, name))


@contextmanager
def planted(target, record, error=PlantedError):
    """Make a function raise an error for one record, after it has yielded its rows if it yields any."""
    function = builder._CONVERTERS[target] if isinstance(target, type) else getattr(*target)

    def fail_after(rows):
        yield from rows
        raise error

    def broken(first, *rest):
        result = function(first, *rest)
        if subject_of(first) != record.partition("/")[2]:
            return result
        if hasattr(result, "__next__"):
            return fail_after(result)
        raise error

    with pytest.MonkeyPatch.context() as patch:
        if isinstance(target, type):
            patch.setitem(builder._CONVERTERS, target, broken)
        else:
            patch.setattr(*target, broken)
        yield


def as_next_release(monkeypatch):
    for module in (builder, database_module):
        monkeypatch.setattr(module, "current_release", lambda: "99.0.0")


@pytest.fixture(scope="module")
def entries():
    return two_trips().entries()


@pytest.fixture(scope="module")
def whole(entries, tmp_path_factory):
    with built(tmp_path_factory.mktemp("whole"), entries) as database:
        return everything(database)


@pytest.mark.parametrize("place", PLACES)
def test_a_planted_error_costs_one_record_until_the_next_release(entries, whole, tmp_path, monkeypatch, place):
    target, record, part, lacking = PLACES[place]
    with planted(target, record), built(tmp_path, entries) as database:
        tables = everything(database)
    missing = tables.pop(SET_ASIDE)
    assert {(row["record"], row["part"][: len(part)], row["reason"]) for row in missing} == {(record, part, PLANTED)}
    assert {name for name in tables if tables[name] != whole[name]} == lacking
    for name in lacking:
        differing = [row for row in (*tables[name], *whole[name]) if (row in tables[name]) != (row in whole[name])]
        assert all(record.partition("/")[2] in row.values() for row in differing), name

    log = archive(tmp_path / "archive", entries)
    with closing(TablesDatabase(database.path)) as database:
        assert update_tables(database, *log) == 0  # the same release would fail again
        as_next_release(monkeypatch)
        database.sql.execute("UPDATE versions SET consignee = consignee || ' opened' WHERE ucr != ?", [UCR])
        update_tables(database, *log)
        assert database.sql.execute("UPDATE versions SET consignee = replace(consignee, ' opened', '')").rowcount
        assert everything(database) == whole
        assert not database.needs_replay


@pytest.mark.parametrize("place", ["declaration", "movement", "trade", "verdict"])
def test_outdated_rows_leave_and_the_next_change_brings_new_ones(entries, whole, tmp_path, place):
    target, record, part, lacking = PLACES[place]
    marks = two_trips().marks
    with built(tmp_path, entries[: marks["escort.start"]]) as database:
        with planted(target, record):
            update_tables(database, *archive(tmp_path / "archive", entries[: marks["declaration.declare_import"]]))
        assert missing_parts(database) == [MissingPart(record, part, PLANTED)]
        left = [row for name in lacking for row in rows(database, name) if record.partition("/")[2] in row.values()]
        assert [row["in_order"] for row in left] == ([None] if place == "verdict" else [])
        update_tables(database, *archive(tmp_path / "archive", entries))
        assert everything(database) == whole


def test_a_release_that_fails_too_still_names_the_record_and_does_not_try_again(entries, tmp_path, monkeypatch):
    with planted(Movement, MOVEMENT), built(tmp_path, entries) as database:
        before = everything(database)
        as_next_release(monkeypatch)
        log = archive(tmp_path / "archive", entries)
        assert database.needs_replay
        update_tables(database, *log)
        assert (everything(database), database.needs_replay) == (before, False)


@pytest.mark.parametrize(
    "error", [sqlite3.OperationalError("disk I/O error"), OSError(28, "full"), MemoryError(), UnreadableRecord()]
)
@pytest.mark.parametrize("place", ["movement", "verdict"])
def test_a_failure_of_the_machine_or_the_stored_state_stops_the_update(entries, tmp_path, place, error):
    with closing(TablesDatabase(tmp_path / "tables.sqlite")) as database, expected(Exception):
        with planted(*PLACES[place][:2], error), pytest.raises((type(error), OSError)):
            update_tables(database, *archive(tmp_path / "archive", entries))
        assert (database.position.size, missing_parts(database)) == (0, [])


@pytest.mark.parametrize(
    ("column", "value"),
    [
        ("exits", 2**63),
        ("exits", -(2**63) - 1),
        ("exits", 1.5),
        ("status", "a\x00b"),
        ("status", "\ud800"),
        ("status", "a" * 32_768),
        ("status", b"bytes"),
        ("lodged_at", "yesterday"),
        ("ucr", None),
        ("ucr", "U" * 201),
    ],
    ids=lambda each: ascii(each)[:12],
)
def test_a_value_that_some_store_would_refuse_or_alter_is_not_written(tmp_path, monkeypatch, column, value):
    def convert(record, source):
        return ((table, row | {column: value}) for table, row in converters.of_declaration(record, source))

    monkeypatch.setitem(builder._CONVERTERS, Declaration, convert)
    with expected(UnstorableValue), built(tmp_path, lodged()[0]) as database:
        (missing,) = missing_parts(database)
        assert missing.reason.startswith(f"declarations.{column}: expected")
        assert rows(database, "declarations") == []


def test_an_error_in_the_values_from_files_leaves_the_rows_of_the_ledger(tmp_path, monkeypatch):
    def of_version(facts, content, sealed_fields):
        if sealed_fields == "opened":
            raise PlantedError(SECRET_NAME)
        return original(facts, content, sealed_fields)

    log, files = lodged()
    for digest, data in files.items():
        (tmp_path / digest.hex()).write_bytes(data)
    given = GivenFiles({digest: tmp_path / digest.hex() for digest in files})
    original = converters.of_version
    with built(tmp_path, log) as database, built(tmp_path, log, "plain.sqlite") as plain:
        with monkeypatch.context() as patch:
            patch.setattr(converters, "of_version", of_version)
            complete_contents(database, given, [KEYS["kz-kgd"]])
        assert missing_parts(database) == [MissingPart(f"declaration/{SEALED_UCR}", "files of version 1", PLANTED)]
        assert everything(database) | {SET_ASIDE: []} == everything(plain)
        assert list(compare_files(plain, database)) == []

        as_next_release(monkeypatch)
        update_tables(database, *archive(tmp_path / "archive", log))
        complete_contents(database, given, [KEYS["kz-kgd"]])
        assert (missing_parts(database), rows(database, "versions")[0]["consignee"]) == ([], SECRET_NAME)


def test_an_import_beyond_64_bits_is_set_aside_until_it_is_corrected_however_the_log_is_read(tmp_path):
    border = with_huge_import()
    entries, marks = border.entries(), border.marks
    with (
        expected(UnstorableValue, ShareOutOfRange),
        built(tmp_path, entries[: marks["declaration.declare_import"] - 2]) as database,
    ):
        update_tables(database, *archive(tmp_path / "archive", entries[: marks["declaration.declare_import"]]))
        assert missing_parts(database) == [
            MissingPart(DECLARATION, f"import {h.IMPORT}", f"imports.net_mass_g: {TOO_LARGE}"),
            MissingPart(DECLARATION, "trade", BEYOND_SHARE),
        ]
        assert [row["ucr"] for row in rows(database, "declarations")] == [UCR, c.make_ucr(2)]
        assert [row["ucr"] for row in rows(database, "trade")] == [c.make_ucr(2)]
        update_tables(database, *archive(tmp_path / "archive", entries))
        assert missing_parts(database) == []
        assert [row["net_mass_g"] for row in rows(database, "imports")] == [30_000_000]
        with built(tmp_path, entries, "at-once.sqlite") as at_once:
            assert list(compare_files(at_once, database)) == []


def test_an_import_that_fits_its_cell_but_could_overflow_a_sum_is_set_aside_as_at_the_validators(tmp_path):
    entries = with_huge_import(is_corrected=False, kilograms="5000000000000000").entries()
    with expected(ShareOutOfRange), built(tmp_path, entries) as database:
        assert missing_parts(database) == [MissingPart(DECLARATION, "trade", BEYOND_SHARE)]


def test_the_tables_of_release_0_10_0_go_on_past_the_import_that_stopped_them(tmp_path):
    border = with_huge_import()
    entries = border.entries()[: border.marks["declaration.declare_import"]]
    with built(tmp_path, entries[:-2]) as stopped:
        stopped.sql.execute(f"DROP TABLE {SET_ASIDE}")
        stopped.sql.execute("DELETE FROM _settings WHERE name = 'release'")
        stopped.set(layout=8)
    with (
        expected(UnstorableValue, ShareOutOfRange),
        built(tmp_path, entries) as database,
        built(tmp_path, entries, "new") as new,
    ):
        assert (everything(database), database.setting("layout")) == (everything(new), LAYOUT)
        assert len(missing_parts(database)) == 2


@pytest.mark.parametrize("command", ["export", "audit"])
def test_the_files_of_any_period_name_what_they_lack(tmp_path, command):
    with_huge_import(is_corrected=False).export(tmp_path / "archive")
    (tmp_path / "a.policy").write_bytes(POLICY)
    options = {
        "export": ("--format", "csv", "--to", "2026-01-01", "--json", "--out"),
        "audit": ("--jobs", "1", "--tables"),
    }[command]
    with expected(UnstorableValue, ShareOutOfRange):
        arguments = (tmp_path / "archive", "--policy", tmp_path / "a.policy", *options, tmp_path / "tables")
        result = run_command(command, *arguments, status=0)
    assert f"warning: the tables lack {DECLARATION} (trade): {BEYOND_SHARE}" in result.stderr
    with (tmp_path / "tables" / "set_aside.csv").open(encoding="utf-8-sig") as file:
        assert [row["record"] for row in csv.DictReader(file)] == [DECLARATION] * 2
    if command == "export":
        assert [each["record"] for each in json.loads(result.stdout)["set_aside"]] == [DECLARATION] * 2
