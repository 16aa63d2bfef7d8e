"""Saved mappings: a supplier's answers, which are found again by its name or by the heading rows of its sheets.

A supplier's file has what holds for all its sheets, and under `[[layouts]]` the answers for each kind of sheet. A file
without layouts is the mapping of one kind of sheet.

## The next consignment

Once no question is left, the answers are saved as a file for that supplier, in the folder `--mappings`. That includes
the products' tariff codes, and the parties and countries that you gave with `--set`. Comity applies the saved answers
to that supplier's next invoice and packing list, and lists each as a warning.

- A tariff code belongs to an article or a name together with its specification, as in `codes.Gloves | cotton`.
- A saved seller or buyer applies only if its whole name stands after the same label as before. If the name was never on
  the sheet, the text above the table must be unchanged, apart from numbers and dates. Otherwise give the name with
  `--set`. The destination is saved with the buyer.
- A confirmed layout holds for any number of rows, while the headings and labels match and the sums agree. It must be
  confirmed again for a struck-out row, a new remark on an item, new figures outside the items, or a total that has
  gone. A chosen unit must be confirmed again if the text around the table changes or the figures are far from the
  earlier ones.
- Row numbers, answers about lists that disagree, and the layout of a table without headings are not saved.

Each way of importing keeps the answers differently:

- **The command** also remembers its own options, with `--save-settings`. To lodge with the saved gateway and key, give
  `--submit` without a URL. Each consignment then gets a folder in `--out`, named by its UCR, and each amendment a
  folder inside that.
- **The console** keeps the answers in the browser, until you choose *Forget the layout*.
- **The [connector](docs/reference/connect.md)** takes one file, so put both lists in one workbook. It cannot ask
  questions, so it sets a doubtful file aside as a dead letter. Answer the questions once with `comity import`, giving
  the input's folder `mappings` as `--mappings`, and send the file again.
- **`POST /v1/import`** takes `answer=KEY=VALUE`, and remembers nothing. Keep the answers from `layouts`, and send them
  next time as `answer=saved.KEY=VALUE`.
"""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import Any

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import plain
from comity._api.documents.formats.questions import overlaid
from comity._api.documents.formats.tabular.grid import Sheet
from comity._api.documents.formats.tabular.headings import MAX_ROWS_TO_HEADING, Table
from comity._api.documents.formats.tabular.letterhead import LETTERHEAD, letterhead, places_of, shows, texts_above
from comity._api.documents.formats.tabular.listing import Listing
from comity._api.documents.formats.tabular.mapping import (
    NOT_READ,
    POSITION,
    answers_of,
    digest,
    lookup_key,
    name_key,
    parse_mapping,
)
from comity._api.messages import Message, message_of
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.paths import matching

MAX_MAPPING_BYTES = 1024 * 1024
# What is true of one file only. A row number that is remembered would drop an item of the next, and an encoding
# would garble its letters.
_FOR_ONE_FILE = (
    *("skip_rows", "heading_row", "order", "sheets", "saved", "lists", "consignment", "items", "confirm"),
    "encoding",
)
# These say what words mean, and hold wherever the words are.
_OF_SUPPLIER = ("supplier", "buyer", "fields", "codes", "units", "countries")
MEANINGS = ("columns", "headings", *_OF_SUPPLIER)
_SETTINGS = ("currency", "mass_unit", "unit", "amounts", "masses", "quantities", "tare", "confirmed", "basis")

Values = Mapping[str, Any]


class _FromFile(dict[str, Any]):
    """A saved mapping that knows its file, for messages."""

    file = ""


def with_saved(given: Values, saved: Values) -> dict[str, Any]:
    """Return the given mapping over a saved one. Answers that must first be found to fit are under `saved`."""
    own = _without_overruled(saved, given)
    own.pop("encoding", None)  # release 0.13.0 saved it
    applied = {key: own[key] for key in (*MEANINGS, *_SETTINGS) if key in own}
    applied["multiply"] = {name: text for name, text in own.get("multiply", {}).items() if text != NOT_READ}
    answers = answers_of({key: value for key, value in own.items() if key not in (*MEANINGS, "basis", "confirmed")})
    return overlaid(applied | {"saved": answers}, given)


def _without_overruled(saved: Values, given: Values) -> dict[str, Any]:
    """Leave out what is saved about the columns and rows that are given anew, under whichever key."""
    columns, rows = given.get("columns", {}), set(map(lookup_key, given.get("rows", {})))
    names = {*columns, *given.get("headings", {}).values()} - {NOT_READ, "description"}
    return dict(saved) | {
        "headings": {key: name for key, name in saved.get("headings", {}).items() if name not in names},
        "columns": {name: at for name, at in saved.get("columns", {}).items() if not at or at not in columns.values()},
        "rows": {label: role for label, role in saved.get("rows", {}).items() if lookup_key(label) not in rows},
    }


def basis_of(tables: Iterable[Table], listing: Listing) -> dict[str, str]:
    """Return what answers about these tables rest on: what the text and the rows say, and the size of the figures."""
    tables, basis = list(tables), {"items": str(len(listing.lines))}
    for key in dict.fromkeys(key for table in tables for key in table.evidence if not key.startswith("cells.")):
        basis[key] = " ".join(filter(None, (table.evidence.get(key) for table in tables)))
    figures = {"packages": sum((sum(each.packages.values()) for each in tables), Decimal(0))} | listing.figures
    return {key: text for key, text in basis.items() if text} | {name: plain(n) for name, n in figures.items() if n}


def lasting(saved: Values, given: Values) -> dict[str, Any]:
    """Return the part of a mapping that holds for the supplier's next file."""
    values = overlaid(_without_overruled(saved, given), {**given, "codes": {}})
    kept = {key: value for key, value in values.items() if key not in _FOR_ONE_FILE}
    kept["rows"] = {label: role for label, role in values.get("rows", {}).items() if not label.startswith(POSITION)}
    return kept


def to_save(kept: dict[str, Any], sheets: list[Sheet], tables: Sequence[Table], basis: Values) -> dict[str, Any]:
    """Add the evidence to a lasting mapping, and the headings to find it by."""
    if len(tables) == 1:  # its sheet may have another name next time
        kept["headings"] = {re.sub("^#.*!", POSITION, key): text for key, text in kept.get("headings", {}).items()}
    if any(value for key, value in kept.items() if key not in (*MEANINGS, "match")):
        kept["basis"] = {key: text for key, text in basis.items() if text}
    kept["match"] = [table.sheet.row_text(row) for table in tables for row in table.layout.heading_rows]
    if kept.get("supplier"):
        texts = texts_above(sheets, kept["match"])
        evidence = {LETTERHEAD: letterhead(texts), "supplier": places_of(kept["supplier"], texts), "buyer": ""}
        kept["basis"] = {key: text for key, text in (kept.get("basis", {}) | evidence).items() if text}
    return {key: value for key, value in kept.items() if value}


def find_saved(saved: Sequence[Values], sheets: list[Sheet], supplier: str) -> Values:
    """Return the saved mapping whose heading rows are all in these sheets. Another supplier's is never used."""
    own = [each for each in saved if supplier and name_key(each.get("supplier", "")) == name_key(supplier)]
    shared = {key: value for each in own for key, value in each.items() if key in _OF_SUPPLIER}
    saved = [each for each in saved if not supplier or not each.get("supplier")] + own
    tops = ((sheet, row) for sheet in (sheets if saved else ()) for row in sorted(sheet.rows)[:MAX_ROWS_TO_HEADING])
    rows = {lookup_key(sheet.row_text(row)) for sheet, row in tops}
    found = [each for each in saved if each.get("match") and rows.issuperset(map(lookup_key, each["match"]))]
    named = [
        each
        for each in found
        if each.get("supplier") and (supplier or shows(sheets, each, "supplier", each["supplier"]))
    ]
    found = named or [each for each in found if not each.get("supplier")]
    closest = [each for each in found if len(each["match"]) == max(len(other["match"]) for other in found)]
    if any(each != closest[0] for each in closest):
        files = sorted({each.file for each in closest if isinstance(each, _FromFile)})
        raise FormatError("bad_table", Message("sheet.two_saved", count=len(closest), files=files), found="mapping")
    return overlaid(closest[0] if closest else {}, shared)


def without_letterhead(saved: Values) -> Values:
    return {**saved, "basis": {key: text for key, text in saved.get("basis", {}).items() if key != LETTERHEAD}}


def layout_id(values: Values) -> str:
    """Return a name for the headings of a saved mapping, or an empty string if the table has none."""
    rows = "\n".join(map(lookup_key, values.get("match", ())))
    return rows and digest(rows + name_key(values.get("supplier", "")))


def files_to_save(mappings: Sequence[Values], saved: Sequence[Values]) -> dict[str, str]:
    """Return the texts that keep the mappings of one import, by the names of their files."""
    supplier = next((each["supplier"] for each in mappings if each.get("supplier")), "")
    if not (key := name_key(supplier)):
        return {f"{layout_id(each)}.toml": as_toml(each) for each in mappings if layout_id(each) and len(each) > 1}
    shared: dict[str, Any] = {}
    layouts = {}
    for each in (*(each for each in saved if name_key(each.get("supplier", "")) == key), *reversed(mappings)):
        # A letterhead vouches only for the buyer with whom it was saved.
        is_stale = each not in mappings and each.get("buyer") != mappings[0].get("buyer")
        kept = without_letterhead(each) if is_stale else each
        own = {name: value for name, value in kept.items() if name not in _OF_SUPPLIER}
        layouts[layout_id(own)] = own
        shared = overlaid(shared, {name: value for name, value in each.items() if name in _OF_SUPPLIER})
    shared |= {name: mappings[0].get(name, empty) for name, empty in (("fields", {}), ("buyer", ""))}
    parts = [f"\n[[layouts]]\n{as_toml(own, 'layouts.')}" for name, own in layouts.items() if name]
    name = f"{key:.40}-{digest(key, 8)}.toml"
    return {name: as_toml({name: value for name, value in shared.items() if value}) + "".join(parts)}


def load_saved(folder: Path) -> list[Values]:
    """Read and check every mapping in a folder, which need not exist yet."""
    saved: list[Values] = []
    for path in matching(folder, "*.toml"):
        try:
            with path.open("rb") as file:
                data = file.read(MAX_MAPPING_BYTES + 1)
            if len(data) > MAX_MAPPING_BYTES:
                raise FormatError("bad_table", Message("import.file_too_large", limit=MAX_MAPPING_BYTES))
            values = dict(TomlText(data).values)
            layouts = values.pop("layouts", None) or [{}]
            if not isinstance(layouts, list) or not all(isinstance(each, dict) for each in layouts):
                raise FormatError("bad_table", Message("profile.not_section", scope="layouts"))
            for layout in layouts:
                mapping = _FromFile(overlaid(values, layout))
                mapping.file = path.name
                parse_mapping(mapping)
                saved.append(mapping)
        except (OSError, UnparsableInput, FormatError) as error:
            raise FormatError("bad_table", message_of(str(error)), found=str(path)) from error
    return saved


def as_toml(values: Values, prefix: str = "") -> str:
    lines = [f"{key} = {quoted(value)}" for key, value in values.items() if not isinstance(value, dict)]
    for key, table in values.items():
        if isinstance(table, dict) and table:
            lines += ["", f"[{prefix}{key}]", *(f"{quoted(name)} = {quoted(text)}" for name, text in table.items())]
    return "\n".join(lines) + "\n"


def quoted(value: object) -> str:
    """Write a text, a number or a list in TOML. That is JSON, except that DEL must be escaped too."""
    return re.sub("\x7f", r"\\u007f", json.dumps(value, ensure_ascii=False))
