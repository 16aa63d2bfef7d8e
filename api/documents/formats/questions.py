"""What an import cannot decide from the file: a question, its candidate readings, and the answers that choose one.

An answer is a key of a mapping and a text, such as `mass_unit` and `kg`, or `rows.Freight` and `charge`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._api.messages import Message, message_json

# The figures that are added up, as messages name them.
FIGURE_NAMES = {
    "items": Message("sheet.is_items"),
    "quantity": Message("sheet.is_quantity"),
    "packages": Message("sheet.is_packages"),
    "net_mass": Message("sheet.is_net_mass"),
    "gross_mass": Message("sheet.is_gross_mass"),
    "value": Message("sheet.is_value"),
}


@dataclass(slots=True)
class Interpretation:
    """One way to read a doubtful column, unit or row."""

    label: Message
    answers: dict[str, str]
    totals: Message | None = None  # not filled in: the report itself has those of the proposed reading

    def as_dict(self) -> dict[str, Any]:
        return {
            "label": text_json(self.label),
            "answers": self.answers,
            "totals": self.totals and text_json(self.totals),
        }


@dataclass(slots=True)
class Question:
    """A doubt. The report also has a problem for it, so the import is not ready until it is answered."""

    message: Message
    path: str
    readings: list[Interpretation]
    doubts: list[Question] = field(default_factory=list)  # why a layout must be confirmed

    def as_dict(self) -> dict[str, Any]:
        readings = [reading.as_dict() for reading in self.readings]
        doubts = [doubt.as_dict() for doubt in self.doubts]
        return {"path": self.path, "readings": readings, "doubts": doubts} | text_json(self.message)


def text_json(message: Message) -> dict[str, Any]:
    return {"text": message} | message_json(message)


def with_answers(mapping: Mapping[str, Any], answers: Mapping[str, str]) -> dict[str, Any]:
    """Return the values of a mapping file with these answers laid over them."""
    for key, text in answers.items():
        table, dot, entry = key.partition(".")
        mapping = overlaid(mapping, {table: {entry: text} if dot else text})
    return dict(mapping)


def with_encoding(mapping: Mapping[str, Any], encoding: str) -> dict[str, Any]:
    """Return a mapping with the encoding that a user has stated outside it, if any."""
    return with_answers(mapping, {"encoding": encoding} if encoding else {})


def overlaid(below: Mapping[str, Any], above: Mapping[str, Any]) -> dict[str, Any]:
    """Return one mapping over another. Their tables are merged, and an empty entry does not hide a filled one."""
    merged = dict(below)
    for key, value in above.items():
        known = merged.get(key)
        if isinstance(value, dict) and isinstance(known, dict):
            given = {name: text for name, text in value.items() if text or key == "columns" or name not in known}
            merged[key] = known | given
        else:
            merged[key] = value
    return merged
