"""The operator's tables of places (UN/LOCODE) and goods codes (Harmonized System), as the gateway reads and uses them.

Only the gateway uses them. Contracts check only the form of a code, because two validators with different tables would
get different states.

Guarantees: a table that cannot be read is refused, with the file, and the line if there is one.

Codes that a table does not cover are not checked: places of a country without any row, local posts, which have no
UN/LOCODE, and chapters 98 and 99 without rows, because each country fills these itself. Without tables, nothing is
checked. Whether a code that is not listed is refused or only reported, `api.gateway.reference_check` decides; it also
reads changed files again.

A table may go to any depth: six digits, China's tariff lines of eight, ten, or thirteen with the CIQ code. A goods code
is listed if it is a line of the table or the beginning of one, or if it extends a line of six or more digits that the
table does not subdivide.

Files: UN/LOCODE as UNECE publishes it, CSV with twelve columns, with or without a heading, in one file or several; the
Harmonized System as CSV with a heading that has `hscode` or `code`, and `description`, or the names that customs use in
Russian and Chinese. Separators, titles above the heading, empty rows and blanks within codes may be as spreadsheets
save them (`ledger.parsing`).
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from comity._contracts.kernel.identifiers import IdentifierError, parse_hs, parse_place
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.schema import Schema, Type
from comity._contracts.payloads import SCHEMAS
from comity._ledger.parsing.codes import code_digits
from comity._ledger.parsing.table import Row, parse_csv_table
from comity._ledger.parsing.text import UnparsableInput

MAX_TABLE_BYTES = 64 * 1024 * 1024
MAX_TABLE_ROWS = 500_000
MAX_NAME_CHARS = 1_000
_LOCODE_ORDER = (
    "change",
    "country",
    "location",
    "name",
    "plain",
    "subdivision",
    "function",
    "status",
    "date",
    "iata",
    "coordinates",
    "remarks",
)
# Column headings, in lower case without spaces or punctuation.
_LOCODE_HEADINGS = {name: (name,) for name in _LOCODE_ORDER} | {"plain": ("namewodiacritics", "plain")}
_GOODS_HEADINGS = {
    "code": ("hscode", "code", "кодтнвэд", "код", "商品编码", "税则号列"),
    "description": ("description", "наименование", "наименованиепозиции", "商品名称"),
}
GOODS_DIGITS = (2, 4, 6, 8, 10, 13)
_SUBDIVIDED_DIGITS = (6, 8, 10)
# Change marks for a row that UNECE has removed, and for a row that is only an alias.
LOCODE_REMOVED, LOCODE_ALIAS = "X", "="


class TableError(Exception):
    """A reference table is unreadable or invalid. The message names the file, the line and what was expected."""


@dataclass(frozen=True, slots=True)
class Locode:
    """A place that has a UN/LOCODE. `function` uses UNECE's codes: 1 port, 2 rail, 3 road, 4 airport, B border."""

    code: str
    name: str
    subdivision: str
    function: str
    latitude_udeg: int | None
    longitude_udeg: int | None

    def document(self) -> dict[str, Any]:
        return {
            "code": self.code,
            "country": self.code[:2],
            "name": self.name,
            "subdivision": self.subdivision or None,
            "function": self.function or None,
            "latitude_udeg": self.latitude_udeg,
            "longitude_udeg": self.longitude_udeg,
        }


@dataclass(frozen=True, slots=True)
class TariffLine:
    """A line of the Harmonized System or of a national tariff: a goods code and its description."""

    code: str
    description: str


@dataclass(frozen=True, slots=True)
class UnlistedCode:
    """A payload field whose code is missing from the reference table that should list it."""

    path: str
    code: str
    table: str

    def __str__(self) -> str:
        return f"{self.path}: {self.code} is not in the table of {self.table}"


@dataclass(frozen=True, slots=True)
class ReferenceTables:
    """The loaded tables of places and goods codes. An empty table accepts every code."""

    locodes: Mapping[str, Locode] = field(default_factory=dict)
    goods: Mapping[str, TariffLine] = field(default_factory=dict)
    _countries: frozenset[str] = field(init=False)
    _chapters: frozenset[str] = field(init=False)
    _refined: frozenset[str] = field(init=False)  # codes of six or more digits that have longer codes below them

    def __post_init__(self) -> None:
        object.__setattr__(self, "_countries", frozenset(code[:2] for code in self.locodes))
        object.__setattr__(self, "_chapters", frozenset(code[:2] for code in self.goods))
        refined = frozenset(code[:width] for code in self.goods for width in _SUBDIVIDED_DIGITS if len(code) > width)
        object.__setattr__(self, "_refined", refined)

    def lists_place(self, text: str) -> bool:
        """Return whether a place is listed, or is in a country that the table does not cover."""
        place = parse_place(text)
        return place.latitude_udeg is not None or place.country not in self._countries or place.code in self.locodes

    def lists_goods(self, text: str) -> bool:
        """Return whether a goods code is listed, or is in a national chapter that the table does not cover."""
        if not self.goods or text in self.goods or text in self._refined:
            return True
        hs = parse_hs(text)
        if hs.national and text[:2] not in self._chapters:
            return True
        return bool(self.nearest_line(text))

    def nearest_line(self, code: str) -> str:
        """Return the code if it is a line, else the undivided line of six or more digits that it extends, else ""."""
        if code in self.goods:
            return code
        prefixes = (code[:width] for width in _SUBDIVIDED_DIGITS)
        return next((prefix for prefix in prefixes if prefix in self.goods and prefix not in self._refined), "")

    def line_of(self, code: str) -> list[TariffLine]:
        """Return the line of a code and its parent headings, the chapter first; empty if it is not listed."""
        if not self.goods or code not in self.goods:
            return []
        return [self.goods[code[:width]] for width in GOODS_DIGITS if width <= len(code) and code[:width] in self.goods]

    def unlisted(self, kind: str, payload: Mapping[Any, Any]) -> tuple[UnlistedCode, ...]:
        """Return the unlisted places and goods codes of a payload. Malformed codes are left to the contracts."""
        walk = _WALKS.get(kind)
        if walk is None or not (self.locodes or self.goods):
            return ()
        found = []
        for path, parse, text in walk("", payload):
            lists, table = (
                (self.lists_goods, "goods codes") if parse is parse_hs else (self.lists_place, "UN/LOCODE places")
            )
            try:
                if not lists(text):
                    found.append(UnlistedCode(path, text, table))
            except IdentifierError:
                continue
        return tuple(found)


# ---- finding the codes in a payload

_Walk = Callable[[str, Any], Iterator[tuple[str, Callable[[str], object], str]]]


def _walk_of(described: Type) -> _Walk | None:
    if described.parse in (parse_place, parse_hs):
        return _text_walk(described.parse)
    if described.element is not None:
        element = _walk_of(described.element)
        return None if element is None else _list_walk(element)
    return None if described.schema is None else _schema_walk(described.schema)


def _text_walk(parse: Callable[[str], object]) -> _Walk:
    def walk(path: str, value: Any) -> Iterator[tuple[str, Callable[[str], object], str]]:
        if type(value) is str:
            yield path, parse, value

    return walk


def _list_walk(element: _Walk) -> _Walk:
    def walk(path: str, value: Any) -> Iterator[tuple[str, Callable[[str], object], str]]:
        if isinstance(value, list | tuple):
            for number, each in enumerate(value):
                yield from element(f"{path}[{number}]", each)

    return walk


def _schema_walk(schema: Schema) -> _Walk | None:
    walks = [(each.name, walk) for each in schema.fields if (walk := _walk_of(each.type)) is not None]

    def walk_fields(path: str, value: Any) -> Iterator[tuple[str, Callable[[str], object], str]]:
        if isinstance(value, Mapping):
            for name, each in walks:
                if name in value:
                    yield from each(f"{path}.{name}" if path else name, value[name])

    return walk_fields if walks else None


_WALKS: dict[str, _Walk] = {
    kind: walk for kind, schema in SCHEMAS.items() if (walk := _schema_walk(schema)) is not None
}


# ---- reading the files


def read_tables(locode_paths: Iterable[Path], goods_path: Path | None) -> ReferenceTables:
    """Read the UN/LOCODE files and the goods table. Raises TableError."""
    locodes: dict[str, Locode] = {}
    for path in locode_paths:
        locodes.update(read_locodes(path))
    return ReferenceTables(locodes, {} if goods_path is None else read_goods(goods_path))


def read_locodes(path: Path) -> dict[str, Locode]:
    """Read the places in one UN/LOCODE file. Raises TableError."""
    found: dict[str, Locode] = {}
    for line, row in _rows(path, _LOCODE_HEADINGS, ("country", "location", "name"), _LOCODE_ORDER):
        country, location, name = row["country"], row["location"], row["name"]
        # Headings of countries and other names of a place have no location of their own.
        if not location or row.get("change", "").upper() in (LOCODE_REMOVED, LOCODE_ALIAS):
            continue
        try:
            code = normalise_identifier(parse_place, country + location)
        except IdentifierError as error:
            raise TableError(f"{path}:{line}: {error}") from error
        if not name or len(name) > MAX_NAME_CHARS:
            raise TableError(f"{path}:{line}: name: expected 1 to {MAX_NAME_CHARS} characters, got {len(name)}")
        if code not in found:
            latitude_udeg, longitude_udeg = _position(row.get("coordinates", ""))
            subdivision, function = row.get("subdivision", ""), row.get("function", "")
            plain = row.get("plain") or name
            found[code] = Locode(code, plain, subdivision, function, latitude_udeg, longitude_udeg)
    if not found:
        raise TableError(f"{path}: expected rows of UN/LOCODE, got none")
    return found


def _position(text: str) -> tuple[int | None, int | None]:
    """Convert degrees and minutes, such as `4752N 08807E`, to the nearest micro-degrees.

    Return (None, None) for an invalid position. The published table has some, such as 75 minutes, and those places are
    still listed.
    """
    latitude, _, longitude = " ".join(text.upper().split()).partition(" ")
    angles = _angle(latitude, 4, "NS", 90), _angle(longitude, 5, "EW", 180)
    return (None, None) if None in angles else angles


def _angle(text: str, digits: int, signs: str, most_degrees: int) -> int | None:
    number, sign = text[:-1], text[-1:]
    if len(number) != digits or not number.isascii() or not number.isdigit() or sign not in signs:
        return None
    degrees, minutes = int(number[:-2]), int(number[-2:])
    if minutes > 59 or degrees * 60 + minutes > most_degrees * 60:
        return None
    udeg = ((degrees * 60 + minutes) * 1_000_000 + 30) // 60
    return -udeg if sign in "SW" else udeg


def read_goods(path: Path) -> dict[str, TariffLine]:
    """Read the goods codes in one Harmonized System file. Raises TableError."""
    found: dict[str, TariffLine] = {}
    for line, row in _rows(path, _GOODS_HEADINGS, ("code", "description")):
        if not any(map(str.isdigit, row["code"])):
            continue  # totals and sections
        description = row["description"]
        try:
            code = code_digits(row["code"], GOODS_DIGITS)
        except UnparsableInput as error:
            raise TableError(f"{path}:{line}: {error}") from error
        if not description or len(description) > MAX_NAME_CHARS:
            raise TableError(
                f"{path}:{line}: description: expected 1 to {MAX_NAME_CHARS} characters, got {len(description)}"
            )
        if code in found:
            raise TableError(f"{path}:{line}: {code} is in the table twice")
        found[code] = TariffLine(code, description)
    if not found:
        raise TableError(f"{path}: expected goods codes, got none")
    return found


def _rows(
    path: Path, headings: Mapping[str, tuple[str, ...]], needed: tuple[str, ...], order: tuple[str, ...] = ()
) -> Iterator[Row]:
    """Yield the rows of a table, each with the number of its last line. Raises TableError."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_TABLE_BYTES + 1)
    except OSError as error:
        raise TableError(f"{path}: cannot be read: {error.strerror or error}") from error
    if len(data) > MAX_TABLE_BYTES:
        raise TableError(f"{path}: too large: expected at most {MAX_TABLE_BYTES} bytes")
    try:
        for count, (line, row) in enumerate(parse_csv_table(data, headings, needed, order)):
            if count >= MAX_TABLE_ROWS:
                raise TableError(f"{path}:{line}: expected at most {MAX_TABLE_ROWS} rows")
            yield line, row
    except UnparsableInput as error:
        raise TableError(
            f"{path}:{error.line}: {error.message}" if error.line else f"{path}: {error.message}"
        ) from error
