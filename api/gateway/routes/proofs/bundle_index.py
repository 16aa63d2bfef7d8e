"""The index of a period's certificates, as CSV that a spreadsheet opens."""

import csv
import io
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from comity._api.documents.assessment_text import answers, remark_text, whereabouts
from comity._api.messages import render
from comity._api.tables.files import FORMULA_START
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.proofs.assessment.result import NOT_AUTHENTIC, Assessment

_HEADINGS = (
    "movement",
    "movement.vehicle",
    "fleet.planned",
    "movement.route",
    "field.state",
    "field.declarations",
    "trips.loaded",
    "trips.files",
    "trips.problem",
    "trips.whereabouts",
    "answer.in_order",
    "box.adverse",
    "field.request",
)
_OF_THE_RECORD = (
    "vehicle",
    "planned_ms",
    "exit_post",
    "entry_post",
    "state",
    "declarations",
    "loaded_g",
    "masses_g",
    "request",
)


@dataclass(slots=True)
class BundledTrip:
    """A trip's row, with the names of its files, and why one is missing."""

    mrn: str
    row: Mapping[str, Any]
    files: list[str] = field(default_factory=list)
    problem: str = ""
    assessment: Assessment = NOT_AUTHENTIC

    @classmethod
    def of(cls, view: Mapping[str, Any]) -> BundledTrip:
        """Take the vehicle and the masses from the summary, as the certificate does."""
        row = {**view, **view["summary"], "planned_ms": view["planned"]["time_ms"]}
        row["declarations"] = [each["ucr"] for each in view["declarations"]]
        return cls(view["mrn"], {name: row[name] for name in _OF_THE_RECORD})


def index_csv(trips: Sequence[BundledTrip], corridor: Corridor, language: str) -> bytes:
    """Return a row for each trip. Its time is that of the country of departure, and names the zone."""
    # Where the comma is the decimal separator, spreadsheets expect a semicolon between cells.
    delimiter, point = (";", ",") if language in ("ru", "kk") else (",", ".")
    text = io.StringIO()
    writer = csv.writer(text, delimiter=delimiter)
    writer.writerow(render(language, code, {}) for code in _HEADINGS)
    for trip in trips:
        row = trip.row
        zone = timezone(timedelta(minutes=corridor.utc_offset_min(row["exit_post"][:2]) or 0))
        kg, g = divmod(row["loaded_g"] or 0, 1000)
        _, in_order, _ = answers(trip.assessment, language)
        cells = (
            trip.mrn,
            row["vehicle"].removeprefix("fleet/").replace("/", " "),
            datetime.fromtimestamp(row["planned_ms"] // 1000, zone).isoformat(" ", "minutes"),
            " → ".join(corridor.post_name(row[name], language) for name in ("exit_post", "entry_post")),
            render(language, f"movement.state.{row['state']}", {}),
            " ".join(row["declarations"]),
            "" if row["loaded_g"] is None else f"{kg}{point}{g:03}".rstrip("0").rstrip(point),
            " ".join(trip.files),
            trip.problem,
            whereabouts(row["masses_g"], language),
            in_order.text,
            "; ".join(remark_text(each, language) for each in trip.assessment.remarks if each.stands),
            row["request"] or "",
        )
        writer.writerow(FORMULA_START.sub("'", cell) for cell in cells)
    # Without the byte order mark, Excel misreads Cyrillic and Chinese.
    return text.getvalue().encode("utf-8-sig")
