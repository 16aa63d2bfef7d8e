"""Code tables, which translate between a country's codes and the standard ones of the model.

## Code tables

Units, documents, modes of transport and the like are translated by the CSV files in `api/documents/formats/*/codes/`.
To replace a table, copy it into a folder and edit it. Name the folder with `--tables`, or as `code_tables` in
`gateway.toml` or a connector's file. Give the gateway and its users the same tables.

The column `code` has the national code, and `standard` the international one. If several codes have the same standard
code, all are read and the first is written. Leading zeros that a spreadsheet has dropped are restored.

The optional column `name` says what a code means, and the optional `only` limits a row to `read` or `write`. For
example, China's list has no code for FCA, so the row `3,FCA,write` writes it with FOB's code, and that code is still
read as FOB.
"""

from collections.abc import Iterable, Mapping
from pathlib import Path

from comity._api.documents.formats.errors import FormatError
from comity._api.messages import Message, message_of
from comity._ledger.parsing.table import parse_csv_table
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.paths import exists, is_dir, matching

MAX_TABLE_BYTES = 4 * 1024 * 1024
_COLUMNS = {"code": ("code",), "standard": ("standard",), "only": ("only",), "name": ("name",)}
_REQUIRED_COLUMNS = ("code", "standard")


class CodeTable:
    """Translates codes in both directions. Letter case matters, because it does in some national lists."""

    def __init__(self, name: str, rows: Iterable[tuple[str, ...]], names: Mapping[str, str] | None = None) -> None:
        """Each row has a code, a standard code, and optionally `read` or `write`."""
        self.name = name
        self.names = dict(names or {})
        self._standard: dict[str, str] = {}
        self._national: dict[str, list[str]] = {}
        for code, standard, *rest in rows:
            only = "".join(rest).lower()
            if only not in ("", "read", "write"):
                message = Message("import.table_only", code=code, got=f"{only!r:.40}")
                raise FormatError("bad_table", message, found=Message("import.code_table", name=name))
            if only != "write" and self._standard.setdefault(code, standard) != standard:
                message = Message("import.table_two_meanings", code=code, first=self._standard[code], second=standard)
                raise FormatError("bad_table", message, found=Message("import.code_table", name=name))
            if only != "read":
                self._national.setdefault(standard, []).append(code)
        # Spreadsheets drop leading zeros when they save a table, and so do some national systems.
        self._unpadded = {code.lstrip("0"): standard for code, standard in self._standard.items() if code.isdigit()}

    def to_standard(self, code: str) -> str:
        """Return the standard code, or an empty string if the table has none."""
        return self._standard.get(code) or (self._unpadded.get(code.lstrip("0"), "") if code.isdigit() else "")

    def readings(self) -> dict[str, str]:
        """Return the standard code of every code that is read."""
        return dict(self._standard)

    def to_national(self, standard: str) -> str:
        """Return the national code to write, or an empty string if the table has none."""
        return self._national.get(standard, [""])[0]

    def only_code(self, standard: str) -> str:
        """Return the national code if exactly one has this meaning, so that writing it is not a guess."""
        codes = self._national.get(standard, [])
        return codes[0] if len(set(codes)) == 1 else ""


class CodeTables:
    """Loads and caches tables: the operator's from `folder` where it has one, otherwise the built-in one."""

    def __init__(self, folder: Path | None = None) -> None:
        self._folder = folder
        self._cache: dict[str, CodeTable] = {}

    def get(self, name: str) -> CodeTable:
        """Return the table in `<name>.csv`. Names start with the country or union, as in `cn-units`."""
        if name not in self._cache:
            replacement = None if self._folder is None else self._folder / f"{name}.csv"
            path = replacement if replacement is not None and exists(replacement) else built_in_tables()[name]
            self._cache[name] = _load(name, path)
        return self._cache[name]

    def check(self) -> None:
        """Load every table of the operator's folder. Raise FormatError if one is wrong or replaces nothing."""
        if self._folder is not None and not is_dir(self._folder):
            raise FormatError("bad_table", Message("import.table_folder", got=self._folder))
        known = built_in_tables()
        for path in matching(self._folder, "*.csv") if self._folder is not None else ():
            if path.stem not in known:
                message = Message("import.table_name", choices=", ".join(sorted(known)))
                raise FormatError("bad_table", message, found=Message("import.code_table", name=path))
            self.get(path.stem)


def built_in_tables() -> dict[str, Path]:
    """Return the files of the built-in tables by name."""
    return {path.stem: path for path in matching(Path(__file__).parent, "*/codes/*.csv")}


def _load(name: str, path: Path) -> CodeTable:
    rows = _read_rows(path)
    built_in = built_in_tables().get(name, path)
    if path != built_in and not _padded_widths(rows):
        # A spreadsheet has saved 035 as 35, which a national system would refuse in a draft.
        width = min(_padded_widths(_read_rows(built_in)), default=0)
        rows = [row | {"code": row["code"].zfill(width)} if row["code"].isdigit() else row for row in rows]
    names = {row["code"]: row["name"] for row in rows if row.get("name")}
    return CodeTable(name, ((row["code"], row["standard"], row.get("only", "")) for row in rows), names)


def _padded_widths(rows: Iterable[Mapping[str, str]]) -> set[int]:
    """Return the lengths of the numeric codes that have leading zeros."""
    codes = (row["code"] for row in rows)
    return {len(code) for code in codes if code.isdigit() and code.startswith("0") and code != "0"}


def _read_rows(path: Path) -> list[dict[str, str]]:
    try:
        with path.open("rb") as file:
            data = file.read(MAX_TABLE_BYTES + 1)
        if len(data) > MAX_TABLE_BYTES:
            raise UnparsableInput(Message("import.too_large", limit=MAX_TABLE_BYTES))
        return [row for _, row in parse_csv_table(data, _COLUMNS, _REQUIRED_COLUMNS) if row["code"] and row["standard"]]
    except (OSError, UnparsableInput) as error:
        raise FormatError("bad_table", message_of(error), found=Message("import.code_table", name=path)) from error
