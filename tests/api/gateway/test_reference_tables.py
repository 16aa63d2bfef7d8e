"""Reference tables: reading them, errors with line numbers, and which codes they accept."""

import csv
import io
from pathlib import Path
from typing import Any

import pytest
from prometheus_client import CollectorRegistry

from comity._api.gateway import reference_tables as reference
from comity._api.gateway.config import ReferenceFiles
from comity._api.gateway.reference_check import ReferenceChecker
from comity._api.gateway.reference_tables import (
    ReferenceTables,
    TableError,
    UnlistedCode,
    read_goods,
    read_locodes,
    read_tables,
)
from comity._api.gateway.upstream.submission import IncomingStatement
from comity._api.protocol.problems import Problem
from tests.support.gateway.reference_tables import GOODS, LOCODES, lodged
from tests.support.plugins.policy import REFERENCE_DATA


@pytest.fixture
def paths(tmp_path: Path) -> tuple[Path, Path]:
    (tmp_path / "locodes.csv").write_text(LOCODES, encoding="utf-8")
    (tmp_path / "hs.csv").write_text(GOODS, encoding="utf-8")
    return tmp_path / "locodes.csv", tmp_path / "hs.csv"


@pytest.fixture
def tables(paths: tuple[Path, Path]) -> ReferenceTables:
    return read_tables(paths[:1], paths[1])


def test_places_are_read_with_their_plain_names_and_positions(tables: ReferenceTables) -> None:
    assert set(tables.locodes) == {"CNBKT", "CNLUH", "ARUSH"}
    assert tables.locodes["CNBKT"].document() == {
        "code": "CNBKT",
        "country": "CN",
        "name": "Baketu",
        "subdivision": "XJ",
        "function": "--3----B",
        "latitude_udeg": 46_700_000,
        "longitude_udeg": 82_800_000,
    }
    assert tables.locodes["CNLUH"].name == "Lu-hua Shan"
    ushuaia = tables.locodes["ARUSH"]
    assert (ushuaia.latitude_udeg, ushuaia.longitude_udeg) == (-54_800_000, -68_300_000)


@pytest.mark.parametrize("code", ['"kz","bht"', '"Kz"," Bht\u00a0"', '"ＫＺ","ＢＨＴ"'])
def test_a_place_is_read_in_any_letter_case_and_width(tmp_path: Path, code: str) -> None:
    path = tmp_path / "locodes.csv"
    path.write_text(f',{code},"Bakhty","Bakhty",,,,,,"4639n  08242e",\nx,"kz","old","Gone","Gone",,,,,,,\n')
    (place,) = read_locodes(path).values()
    assert (place.code, place.latitude_udeg, place.longitude_udeg) == ("KZBHT", 46_650_000, 82_700_000)


@pytest.mark.parametrize(
    ("code", "listed"),
    [
        ("100199", True),
        ("1001990090", True),  # extends an eight-digit line that is not subdivided
        ("1001991000", False),
        ("1006302100", True),
        ("1006302199", False),  # its eight-digit line is subdivided
        ("120600", True),  # only longer lines are listed
        ("1206009000", True),
        ("1206001000", False),
    ],
)
def test_a_tariff_may_have_lines_of_eight_ten_and_thirteen_digits(tmp_path: Path, code: str, listed: bool) -> None:
    path = tmp_path / "hs.csv"
    lines = ("100199", "1001.9900", "10063021", "1006302100", "1206009000101")
    path.write_text("code,description\n" + "".join(f"{line},goods\n" for line in lines))
    tables = read_tables([], path)
    assert tables.lists_goods(code) is listed
    assert [each.code for each in tables.line_of(tables.nearest_line("1001990090"))] == ["100199", "10019900"]


def test_a_goods_code_is_shown_under_its_headings(tables: ReferenceTables) -> None:
    assert [each.code for each in tables.line_of("1005900001")] == ["10", "1005", "100590", "1005900001"]
    assert [each.description for each in tables.line_of("1001")] == ["Cereals", "Wheat and meslin"]
    assert tables.line_of("999999") == []


@pytest.mark.parametrize(
    ("text", "listed"),
    [
        ("CNBKT", True),
        ("CNXXX", False),
        ("CNYUN", False),  # taken out of the table
        ("KZALA", True),  # a country of which there is no row
        ("CN/NEWPOST@46660000,82750000", True),  # a local post has no UN/LOCODE
    ],
)
def test_a_place_is_checked_only_if_the_table_covers_its_country(
    tables: ReferenceTables, text: str, listed: bool
) -> None:
    assert tables.lists_place(text) == listed


@pytest.mark.parametrize(
    ("text", "listed"),
    [
        ("100199", True),
        ("100198", False),
        ("1001990000", True),  # a national code where the table goes no further than six digits
        ("1001980000", False),
        ("1005900001", True),
        ("1005900002", False),  # where it does, the whole code has to be there
        ("980100", True),  # a chapter that each country fills itself
        ("9801000000", True),
    ],
)
def test_a_goods_code_is_checked_to_the_depth_of_the_table(tables: ReferenceTables, text: str, listed: bool) -> None:
    assert tables.lists_goods(text) == listed


def test_every_field_with_a_code_that_is_not_listed_is_named(tables: ReferenceTables) -> None:
    assert tables.unlisted("declaration.lodge", lodged("100199", "100198", "100598")) == (
        UnlistedCode("content.goods[1].hs", "100198", "goods codes"),
        UnlistedCode("content.goods[2].hs", "100598", "goods codes"),
    )
    plan = {"exit_post": "KZ/BAKHTY@46660000,82750000", "entry_post": "CNXXX", "route": ["CNBKT", "CNYYY"]}
    assert [each.path for each in tables.unlisted("escort.plan", plan)] == ["entry_post", "route[1]"]
    assert str(tables.unlisted("escort.plan", plan)[0]) == "entry_post: CNXXX is not in the table of UN/LOCODE places"


@pytest.mark.parametrize(
    ("kind", "payload"),
    [
        ("escort.position", {"fix": {}}),
        ("nonsense.event", {"hs": "100198"}),
        # Malformed codes are left to the contracts, which give the reason.
        ("declaration.lodge", lodged("wheat")),
        ("declaration.lodge", {"content": "nothing"}),
        ("declaration.lodge", {"content": {"goods": [{"hs": 5}, "x"]}}),
        ("escort.plan", {"entry_post": "nowhere", "route": "CNXXX"}),
    ],
)
def test_missing_and_malformed_codes_are_not_checked(
    tables: ReferenceTables, kind: str, payload: dict[str, Any]
) -> None:
    assert tables.unlisted(kind, payload) == ()


def test_without_tables_nothing_is_checked() -> None:
    assert ReferenceTables().unlisted("declaration.lodge", lodged("100198")) == ()
    assert ReferenceTables().lists_place("CNXXX")


@pytest.mark.parametrize(
    ("data", "says"),
    [
        (b"", "expected rows of UN/LOCODE, got none"),
        (b'"x"\n', ":1: expected 12 columns, got 1"),
        (LOCODES.encode() + b',"CN","1KT","x","x",,,,,,,\n', ":7: place: character 3: expected A-Z or 2-9"),
        (b',"CN","BKT","","",,,,,,,\n', ":1: name: expected 1 to 1000 characters, got 0"),
        (b',"CN","BKT","a","a"\n', ":1: expected 12 columns, got 5"),
        (LOCODES.encode("latin-1"), ":3: is not UTF-8: save it as UTF-8"),
        (b',"CN","BKT","a" x,,,,,,,,\n', ":1: ',' expected after '\"'"),
    ],
)
def test_an_error_in_a_table_of_places_names_its_line(tmp_path: Path, data: bytes, says: str) -> None:
    path = tmp_path / "locodes.csv"
    path.write_bytes(data)
    with pytest.raises(TableError) as caught:
        read_locodes(path)
    assert str(caught.value).startswith(str(path))
    assert says in str(caught.value)


@pytest.mark.parametrize(
    "coordinates",
    ["", "4642N", "4662N 08248E", "4642N 18100E", "9001N 08248E", "4642S08248E", "464AN 08248E", "4642X 08248E"],
)
def test_a_place_with_an_invalid_position_is_listed_without_one(tmp_path: Path, coordinates: str) -> None:
    path = tmp_path / "locodes.csv"
    path.write_text(f',"CN","BKT","Baketu","Baketu",,,,,,"{coordinates}",\n')
    place = read_locodes(path)["CNBKT"]
    assert (place.name, place.latitude_udeg, place.longitude_udeg) == ("Baketu", None, None)


@pytest.mark.parametrize(
    ("data", "says"),
    [
        ("", ":1: expected a heading with the columns code (hscode or code"),
        ("a,b\n", ":1: expected a heading"),
        ("code,description\n", "expected goods codes, got none"),
        ("code,description\n10,Cereals\n10,Again\n", ":3: 10 is in the table twice"),
        ("code,description\n10\n", ":2: expected 2 columns as in the heading, got 1"),
        ("code,description\n101,x\n", ":2: expected a code of 2, 4, 6, 8, 10 or 13 digits, got '101'"),
        ("code,description\n4.02212E+08,x\n", ":2: a spreadsheet has converted the code to a number"),
        (
            "code,description\n402211800,x\n",
            ":2: expected a code of 2, 4, 6, 8, 10 or 13 digits, got '402211800'; a spreadsheet",
        ),
        # 0402.10, 01.10 and 0402 of a column of numbers: each would be a code of something else.
        ("code,description\n402.1,x\n", ":2: expected two or four digits before the first point, got '402.1'"),
        ("code,description\n1.1,x\n", "; a spreadsheet may have removed a zero"),
        ("code,description\n402.0,x\n", "; a spreadsheet may have removed a zero"),
        ("code,description\nHeading 1001,x\n", ":2: expected a code of digits, got 'Heading 1001'"),
        ("code,description\n10,\n", ":2: description: expected 1 to 1000 characters, got 0"),
    ],
)
def test_an_error_in_a_table_of_goods_names_its_line(tmp_path: Path, data: str, says: str) -> None:
    path = tmp_path / "hs.csv"
    path.write_text(data)
    with pytest.raises(TableError) as caught:
        read_goods(path)
    assert says in str(caught.value)


def saved(text: str, separator: str, above: str = "", codec: str = "utf-8") -> bytes:
    """A table as another program saves it."""
    rows = list(csv.reader(io.StringIO(text)))
    written = io.StringIO()
    csv.writer(written, delimiter=separator).writerows([*rows[:3], [" "] * len(rows[0]), *rows[3:]])
    return (above + written.getvalue()).encode(codec)


@pytest.mark.parametrize(
    "data",
    [
        saved(GOODS, ";"),
        saved(GOODS, "\t"),
        saved(GOODS, ",", "TN VED as of 1 January 2026,,,,\n,,,,\n", "utf-8-sig"),
        saved(GOODS, ";", "sep=;\n"),
        saved(GOODS.replace("hscode,description", "Код ТН ВЭД,Наименование"), ";"),
        saved(GOODS.replace("1005900001", "1005 90 000 1").replace("100199,", "1001.99 ,"), ","),
    ],
    ids=["semicolons", "tabs", "a title", "Excel's own line", "Russian headings", "codes in groups"],
)
def test_a_table_of_goods_is_the_same_however_a_spreadsheet_saves_it(
    tmp_path: Path, tables: ReferenceTables, data: bytes
) -> None:
    (tmp_path / "saved.csv").write_bytes(data)
    assert read_goods(tmp_path / "saved.csv") == tables.goods


HEADING = "Change,Country,Location,Name,NameWoDiacritics,Subdivision,Function,Status,Date,IATA,Coordinates,Remarks\n"


@pytest.mark.parametrize(
    "data",
    [
        saved(LOCODES, ";"),
        saved(LOCODES, ";", "sep=;\nPlaces of 2026\n"),
        saved(LOCODES, ",").replace(b"\r\n", b",\r\n"),
        saved(HEADING + LOCODES, ","),
        saved(HEADING + LOCODES, ";", "Places;;;;;;;;;;;\n"),
    ],
    ids=["semicolons", "a title alone", "a separator at the end", "a heading", "a title and a heading"],
)
def test_a_table_of_places_is_the_same_with_a_heading_or_without(
    tmp_path: Path, tables: ReferenceTables, data: bytes
) -> None:
    (tmp_path / "saved.csv").write_bytes(data)
    assert read_locodes(tmp_path / "saved.csv") == tables.locodes


def test_a_table_has_limits(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, paths: tuple[Path, Path]) -> None:
    with pytest.raises(TableError, match="cannot be read: No such file"):
        read_goods(tmp_path / "none.csv")
    monkeypatch.setattr(reference, "MAX_TABLE_ROWS", 3)
    with pytest.raises(TableError, match=r"hs\.csv:5: expected at most 3 rows"):
        read_goods(paths[1])
    monkeypatch.setattr(reference, "MAX_TABLE_BYTES", 10)
    with pytest.raises(TableError, match="too large: expected at most 10 bytes"):
        read_goods(paths[1])


# ---- checking statements


def listing(paths: tuple[Path, Path], *, refuse: bool = True, on_log: bool = False) -> ReferenceChecker:
    async def is_on_log(_: bytes) -> bool:
        return on_log

    return ReferenceChecker(ReferenceFiles(paths[:1], paths[1], refuse), is_on_log, CollectorRegistry())


UNLISTED = IncomingStatement(bytes(32), b"", None, (UnlistedCode("content.goods[0].hs", "100198", "goods codes"),))


async def test_an_unlisted_code_is_refused_with_its_field_name(paths: tuple[Path, Path]) -> None:
    with pytest.raises(Problem) as caught:
        await listing(paths).require(UNLISTED)
    document = caught.value.document()
    assert (document["type"], document["status"]) == ("urn:comity:problem:not-listed", 422)
    assert document["detail"] == "content.goods[0].hs: 100198 is not in the table of goods codes"
    assert (document["field"], document["id"]) == ("content.goods[0].hs", "00" * 32)


async def test_a_statement_already_on_the_ledger_is_never_refused(paths: tuple[Path, Path]) -> None:
    await listing(paths, on_log=True).require(UNLISTED)
    await listing(paths, refuse=False).require(UNLISTED)
    await listing(paths).require(UNLISTED._replace(unlisted=()))


async def test_changed_files_are_reloaded_and_an_invalid_one_changes_nothing(paths: tuple[Path, Path]) -> None:
    listed = listing(paths)
    before = listed.tables
    await listed.refresh()
    assert listed.tables is before
    paths[1].write_text("code,description\n10,Cereals\n10,Again\n")
    await listed.refresh()
    assert listed.tables is before
    assert "is in the table twice" in listed.fault
    paths[1].write_text("code,description\n100198,Wheat of another kind\n")
    await listed.refresh()
    assert (listed.fault, listed.tables.lists_goods("100198"), listed.tables.lists_goods("100199")) == ("", True, False)
    paths[1].unlink()
    await listed.refresh()
    assert listed.tables.lists_goods("100198")


def test_a_gateway_does_not_start_without_its_configured_tables(paths: tuple[Path, Path]) -> None:
    paths[0].unlink()
    with pytest.raises(TableError):
        listing(paths)


@pytest.mark.reference_data
def test_the_published_tables_are_read_completely() -> None:
    tables = read_tables(
        [REFERENCE_DATA / "unlocode" / f"{country}.csv" for country in ("KZ", "CN", "MN")],
        REFERENCE_DATA / "hs" / "harmonized-system.csv",
    )
    assert tables.lists_place("CNBKT")
    assert not tables.lists_place("KZBHT")
    assert tables.locodes["CNTCS"].name == "Tacheng"
    assert [each.code for each in tables.line_of("100199")] == ["10", "1001", "100199"]
    assert not tables.lists_goods("100198")
    assert (len(tables.locodes) > 1_700, len(tables.goods) > 6_900) == (True, True)
