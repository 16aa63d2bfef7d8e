"""Combines a declaration with a goods list, an invoice or a packing list.

The first file's values win, and the list fills its gaps. Items are matched by position if both files have the same
number of them. Otherwise the list is taken to be the more detailed one, and its items replace those of the first file.
"""

from __future__ import annotations

import dataclasses
from typing import Any

from comity.api._messages import Message
from comity.api.formats.model import Address, Declaration, Item, Party, Producer, Valuation
from comity.api.formats.report import Report, ValueDisposition

_MERGED_BY_FIELD = (Party, Address, Valuation, Producer)


def combine(first: Declaration, report: Report, listed: Declaration, list_report: Report, list_name: str) -> None:
    """Complete `first` from `listed`, and move everything in the list's report into `report`."""
    overruled: list[str] = []
    if len(first.items) == len(listed.items):
        report.note(f"the items of {list_name} are matched with those of the first file by position")
        for index, (item, other) in enumerate(zip(first.items, listed.items, strict=True)):
            _merge_item(item, other, f"items[{index}]", overruled, list_report)
    else:
        if first.items:
            report.warn(
                Message("import.items_replaced", count=len(listed.items), file=list_name, replaced=len(first.items))
            )
        _keep_totals(first)
        report.discard(["items"], f"replaced by the items of {list_name}")
        first.items = listed.items
    _merge_documents(first, listed, list_report)
    _fill(first, listed, "", overruled, skip=("items", "documents"))
    list_report.discard(overruled, "the first file has another value")
    report.absorb(list_report, f"{list_name}:")


def _keep_totals(first: Declaration) -> None:
    """Keep what the items that are about to be replaced say about the whole consignment."""
    masses = [item.gross_mass_kg for item in first.items if item.gross_mass_kg is not None]
    if first.gross_mass_kg is None and masses and len(masses) == len(first.items):
        first.gross_mass_kg = sum(masses[1:], masses[0])
    first.containers += [number for item in first.items for number in item.containers]
    for document in first.documents:
        document.items = []


def _merge_item(item: Item, other: Item, path: str, overruled: list[str], list_report: Report) -> None:
    if item.hs6 and other.hs6 and item.hs6 != other.hs6:
        message = Message("import.other_item", expected=item.hs6, got=other.hs6)
        list_report.problem(Message("import.item_order", difference=message), f"{path}.hs")
        return
    skip = ("hs",) if item.hs6 else ()
    if skip and other.hs not in ("", item.hs, *item.tariff_codes.values()):
        overruled.append(f"{path}.hs")
    _fill(item, other, f"{path}.", overruled, skip)


def _merge_documents(first: Declaration, listed: Declaration, list_report: Report) -> None:
    moved = {}
    for index, document in enumerate(listed.documents):
        known = [(each.kind, each.number) for each in first.documents]
        if (document.kind, document.number) not in known:
            first.documents.append(document)
            known.append((document.kind, document.number))
        moved[f"documents[{index}]"] = f"documents[{known.index((document.kind, document.number))}]"
    for value in list_report.values:
        head, dot, rest = value.to.partition(".")
        if value.fate is not ValueDisposition.NOT_CARRIED and head in moved:
            value.to = f"{moved[head]}{dot}{rest}"


def _fill(target: Any, source: Any, prefix: str, overruled: list[str], skip: tuple[str, ...] = ()) -> None:
    for field in dataclasses.fields(target):
        ours, theirs = getattr(target, field.name), getattr(source, field.name)
        if field.name in skip or theirs in ("", None, [], {}) or ours == theirs:
            continue
        if isinstance(ours, _MERGED_BY_FIELD):
            _fill(ours, theirs, f"{prefix}{field.name}.", overruled)
        elif isinstance(ours, dict):
            overruled += [f"{prefix}{field.name}.{key}" for key in theirs if ours.get(key, theirs[key]) != theirs[key]]
            setattr(target, field.name, theirs | ours)
        elif ours in ("", None, []):
            setattr(target, field.name, theirs)
        else:
            overruled.append(f"{prefix}{field.name}")
