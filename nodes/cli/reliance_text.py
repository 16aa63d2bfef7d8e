"""Shows and exports the crossings that relied on a signer."""

import csv
import io
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from comity._ledger.time_format import SHORT, time_text
from comity._nodes.cli.text import kilograms, table

INCOMPLETE = "the list may be incomplete, because a record is set aside"
NOT_FOLLOWED = (
    "the list follows neither the holds that the signer has lifted (`comity movement holds --lifted`) "
    "nor whom it has enrolled"
)
_HEADINGS = ("MRN", "VEHICLE", "PLANNED", "OTHER SIDE", "RELIED ON", "DEPARTURE", "DESTINATION")


def _cells(row: Mapping[str, Any]) -> tuple[str, ...]:
    grounds = (
        each["event"] if each["through"] == "escort" else f"{each['event']} of {each['through']} {each['subject']}"
        for each in row["grounds"]
    )
    planned = time_text(row["planned_ms"] // 1000, SHORT)
    masses = ("" if row.get(side) is None else kilograms(row[side]) for side in ("departure_g", "destination_g"))
    return row["mrn"], row["vehicle"], planned, row["other_side"].replace("_", " "), ", ".join(grounds), *masses


def reliance_lines(rows: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    if rows:
        yield from table(_HEADINGS, [_cells(row) for row in rows])


def reliance_csv(reliance: Mapping[str, Any]) -> str:
    from comity._api.tables.files import FORMULA_START

    rows = [[FORMULA_START.sub("'", cell) for cell in _cells(row)] for row in reliance["crossings"]]
    text = io.StringIO()
    warning = [[INCOMPLETE]] if reliance["incomplete"] else []
    csv.writer(text, lineterminator="\n").writerows([_HEADINGS, *rows, *warning])
    return text.getvalue()
