"""Saved mappings: a supplier's answers, which are found again by its name or by the heading rows of its sheets.

A supplier's file has what holds for all its sheets, and under `[[layouts]]` the answers for each kind of sheet. A file
without layouts is the mapping of one kind of sheet.

## The next consignment

Once no question is left, the answers are saved as a file for that supplier, in the folder `--mappings`. It has the
answers for both sheets, the products' tariff codes, and the parties and countries that you gave with `--set`. The next
invoice chooses the file for both sheets, and warnings list what is applied.

- A tariff code belongs to an article or a name together with its specification, as in `codes.Gloves | cotton`.
- A saved seller or buyer applies only if its whole name stands after the same label as before. If the sheet never had
  that name, the text above the table must be unchanged, apart from numbers and dates. Otherwise give it with `--set`.
  The destination is saved with the buyer.
- The meanings of columns always apply. Any other answer only settles the same question. You are asked again if the text
  around the table changes, or if the figures would be far from those of the earlier file. Answers about a row number,
  or about lists that disagree, are not saved.

Each way of importing keeps the answers differently:

- **The command** also remembers its own options, with `--save-settings`. It signs with them only if `--submit` has no
  URL. Each consignment then gets a folder in `--out`, named by its UCR, and each amendment a folder inside that.
- **The console** keeps the answers in the browser, until you choose *Forget the answers*.
- **The [connector](docs/reference/connect.md)** takes one file, so put both lists in one workbook. A question makes a
  dead letter. Answer it once with `comity import`, in the input's folder `mappings`, and send the file again.
- **`POST /v1/import`** takes `answer=KEY=VALUE`, and remembers nothing. Keep the answers from `layouts`, and send them
  next time as `answer=saved.KEY=VALUE`.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import Any

from comity.api._messages import Message, message_of
from comity.api.formats._questions import Question, overlaid
from comity.api.formats.errors import FormatError
from comity.api.formats.model import plain
from comity.api.formats.tabular._grid import Sheet
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING, Table
from comity.api.formats.tabular._letterhead import LETTERHEAD, letterhead, places_of, row_text, shows, texts_above
from comity.api.formats.tabular._listing import Listing
from comity.api.formats.tabular._mapping import MASSES, POSITION, SUMMED, lookup_key, parse_mapping
from comity.ledger.parsing.text import UnparsableInput
from comity.ledger.parsing.toml_text import TomlText

MAX_MAPPING_BYTES = 1024 * 1024
# What is true of one file only. A row number that is remembered would drop an item of the next.
_FOR_ONE_FILE = ("skip_rows", "heading_row", "order", "sheets", "saved", "lists", "consignment")
# These say what words mean, and hold wherever the words are. Any other saved answer only settles a question.
_OF_SUPPLIER = ("supplier", "buyer", "fields", "codes", "units", "countries")
_MEANINGS = ("encoding", "columns", "headings", *_OF_SUPPLIER)
_SETTINGS = ("currency", "mass_unit", "unit", "decimal")
# Nearer to the earlier figures than to a thousand times more or less.
_SAME_MAGNITUDE = 30

Values = Mapping[str, Any]


class _FromFile(dict[str, Any]):
    """A saved mapping that knows its file, for messages."""

    file = ""


def meanings_of(saved: Values) -> dict[str, Any]:
    """Return what applies of a saved mapping before any question. The other answers are kept under `saved`."""
    answers = {
        key: text for key, text in answers_of(saved).items() if key.partition(".")[0] not in (*_MEANINGS, "basis")
    }
    return {key: saved[key] for key in _MEANINGS if key in saved} | ({"saved": answers} if answers else {})


def basis_of(tables: Iterable[Table], listing: Listing) -> dict[str, str]:
    """Return what answers about these tables rest on: what the text and the rows say, and the size of the figures."""
    tables, basis = list(tables), {"items": str(len(listing.lines))}
    for key in dict.fromkeys(key for table in tables for key in table.evidence):
        basis[key] = " ".join(filter(None, (table.evidence.get(key) for table in tables)))
    figures = {"packages": sum((sum(each.packages.values()) for each in tables), Decimal(0))} | listing.figures
    return {key: text for key, text in basis.items() if text} | {name: plain(n) for name, n in figures.items() if n}


def settled(questions: Iterable[Question], saved: Values, basis: Mapping[str, str]) -> dict[str, str]:
    """Return the saved answers that are a reading of one of these questions, and were given on the same evidence."""
    answers = {lookup_key(key): text for key, text in answers_of(saved).items()}
    earlier = saved.get("basis", {})
    found: dict[str, str] = {}

    def holds(key: str, text: str) -> bool:
        topic = "scale" if text.isdigit() else lookup_key(key)
        return answers.get(lookup_key(key)) == text and earlier.get(topic, "") == basis.get(topic, "")

    for reading in (reading for question in questions for reading in question.readings):
        # The readings of a unit or currency are only the usual ones.
        own = {key: answers.get(key, "") if key in _SETTINGS else text for key, text in reading.answers.items()}
        if all(holds(key, text) for key, text in own.items()):
            found |= own
    return found


def out_of_scale(answers: Iterable[str], earlier: Mapping[str, str], basis: Mapping[str, str]) -> set[str]:
    """Return the answers with which the figures are far from those of the file for which they were given."""

    def change(name: str, per: str) -> Decimal:
        try:
            ratio = Decimal(basis[name]) / Decimal(basis[per]) / Decimal(earlier[name]) * Decimal(earlier[per])
            return max(ratio, 1 / ratio)
        except (KeyError, ArithmeticError):
            return Decimal(1)

    def is_far(key: str) -> bool:
        if key.startswith("multiply."):
            # The other reading differs by the packages of a line, so the middle between the two is the root of that.
            per_line = Decimal(basis.get("packages", 0)) / max(int(basis["items"]), 1)
            return change(key.removeprefix("multiply."), "packages") > max(per_line, Decimal(2)).sqrt()
        names = {"mass_unit": MASSES, "masses": MASSES, "decimal": SUMMED, "currency": ("value",)}.get(key, ())
        return any(change(name, "items") > _SAME_MAGNITUDE for name in names)

    return set(filter(is_far, answers))


def renewed_basis(saved: Values, used: Iterable[str], basis: Mapping[str, str]) -> dict[str, str]:
    """Return this file's evidence, except that a saved answer which it did not use keeps its own."""
    earlier, keys = saved.get("basis", {}), set(map(lookup_key, used))
    unused = set(map(lookup_key, meanings_of(saved).get("saved", {}))) - keys
    if any(key.startswith("multiply.") for key in unused):
        unused.add("scale")
    return {key: text for key, text in basis.items() if key not in unused} | {
        key: text for key, text in earlier.items() if key in unused
    }


def to_save(values: Values, sheets: list[Sheet], tables: Sequence[Table], basis: Mapping[str, str]) -> dict[str, Any]:
    """Return the part of a mapping that holds for the supplier's next file, with the headings to find it by."""
    kept = {key: value for key, value in values.items() if key not in _FOR_ONE_FILE}
    kept["rows"] = {label: role for label, role in values.get("rows", {}).items() if not label.startswith(POSITION)}
    if len(tables) == 1:  # its sheet may have another name next time
        kept["headings"] = {re.sub("^#.*!", POSITION, key): text for key, text in values.get("headings", {}).items()}
    if any(value for key, value in kept.items() if key not in (*_MEANINGS, "match")):
        kept["basis"] = dict(basis)
    kept["match"] = [row_text(table.sheet, row) for table in tables for row in table.heading_rows]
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
    rows = {lookup_key(row_text(sheet, row)) for sheet, row in tops}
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


def name_key(name: str) -> str:
    """Ignore the punctuation of a company's name too."""
    return "".join(filter(str.isalnum, lookup_key(name)))


def answers_of(values: Values) -> dict[str, str]:
    """Return a mapping as the answers that would give it."""
    answers = {key: value for key, value in values.items() if isinstance(value, str)}
    tables = {key: value for key, value in values.items() if isinstance(value, dict)}
    return answers | {f"{key}.{name}": text for key, table in tables.items() for name, text in table.items()}


def layout_id(values: Values) -> str:
    """Return a name for the headings of a saved mapping, or an empty string if the table has none."""
    rows = "\n".join(map(lookup_key, values.get("match", ())))
    return rows and hashlib.sha256((rows + name_key(values.get("supplier", ""))).encode()).hexdigest()[:16]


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
    name = f"{key:.40}-{hashlib.sha256(key.encode()).hexdigest()[:8]}.toml"
    return {name: as_toml({name: value for name, value in shared.items() if value}) + "".join(parts)}


def load_saved(folder: Path) -> list[Values]:
    """Read and check every mapping in a folder, which need not exist yet."""
    saved: list[Values] = []
    for path in sorted(folder.glob("*.toml")):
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
