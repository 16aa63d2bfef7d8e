"""Combines a declaration with a goods list, an invoice or a packing list.

The first file's values win, and the list fills its gaps. If both files have the same number of items, `_matching` pairs
them. Otherwise the list is taken to be the more detailed one, and its items replace those of the first file. Figures
that differ are always shown: as a warning if the first file is a declaration, and otherwise as a problem.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from decimal import Decimal
from itertools import zip_longest
from typing import Any

from comity.api._messages import Message, located
from comity.api.formats._control_totals import figure_text
from comity.api.formats._matching import ListedItem, match_items, questions_about
from comity.api.formats._questions import FIGURE_NAMES
from comity.api.formats.model import Address, Declaration, Item, Money, Party, Producer, Quantity, Valuation
from comity.api.formats.report import Report, ValueDisposition

_MERGED_BY_FIELD = (Party, Address, Valuation, Producer)
_FIGURES = {"packages": "packages", "net_mass_kg": "net_mass", "gross_mass_kg": "gross_mass", "value": "value"}
_KILOGRAMS = {"KGM": 1, "TNE": 1000}
# Goods are sold by a rounded mass, or by one that is corrected for moisture.
_MASS_TOLERANCE = Decimal("0.02")

Conflict = tuple[str, Message]  # a field of the model, and how it differs


def combine(first: Declaration, report: Report, listed: Declaration, list_report: Report, list_name: str) -> None:
    """Complete `first` from `listed`, and move everything in the list's report into `report`."""
    overruled: list[str] = []
    conflicts = list(_total_conflicts(first, listed))
    if len(first.items) == len(listed.items):
        for index, other in _matched(first, report, listed, list_report).items():
            conflicts += _merge_item(first.items[index], other, f"items[{index}]", overruled, list_report)
    else:
        if first.items:
            report.warn(
                Message("import.items_replaced", count=len(listed.items), file=list_name, replaced=len(first.items))
            )
        _keep_totals(first)
        report.discard(["items"], f"replaced by the items of {list_name}")
        first.items, report.articles = listed.items, list_report.articles
    _merge_documents(first, listed, list_report)
    _fill(first, listed, "", overruled, skip=("items", "documents"))
    list_report.discard(overruled, "the first file has another value")
    for field, message in conflicts:
        if report.is_goods_list:
            report.problem(message, field, list_name)
        else:
            report.warn(located(f"{list_name}: {field}", message))
    report.absorb(list_report, f"{list_name}:")


def _matched(first: Declaration, report: Report, listed: Declaration, list_report: Report) -> dict[int, Item]:
    """Return the list's items by their position in the first file, and ask about those that are not found there."""
    ours, theirs = (
        [ListedItem(item, article or "") for item, article in zip_longest(each.items, own.articles)]
        for each, own in ((first, report), (listed, list_report))
    )
    answers = list_report.mapping
    # The user gave the two files together, so a single item needs no name to be found.
    same, same_order = answers.get("same", {}), bool(answers.get("order")) or len(ours) == 1
    pairs = match_items(ours, theirs, same, same_order=same_order)
    # A saved answer applies only to an item that is not found without it.
    saved = answers.get("saved", {})
    names = [each.item.description for at, each in enumerate(theirs) if at not in pairs]
    if recalled := {name: saved[f"same.{name}"] for name in names if f"same.{name}" in saved}:
        shown = "; ".join(f"same.{name} = {our}" for name, our in recalled.items())
        list_report.warn(Message("sheet.saved_applied", answers=f"{shown:.600}"))
        pairs = match_items(ours, theirs, recalled | same, same_order=same_order)
    for question in questions_about(ours, theirs, pairs, ""):
        list_report.ask(question)
    list_report.discard([f"items[{at}]" for at in range(len(theirs)) if at not in pairs], "not found in the first file")
    list_report.renumber_items(pairs)
    return {our: listed.items[their] for their, our in sorted(pairs.items(), key=lambda pair: pair[1])}


def _keep_totals(first: Declaration) -> None:
    """Keep what the items that are about to be replaced say about the whole consignment."""
    first.gross_mass_kg = _total(first, "gross_mass_kg")
    first.containers += [number for item in first.items for number in item.containers]
    for document in first.documents:
        document.items = []


def _total(declaration: Declaration, field: str) -> Any:
    """Return a figure of the whole: the stated one, or else the sum if every item has its own."""
    stated, figures = getattr(declaration, field), [getattr(item, field) for item in declaration.items]
    if stated is not None or not figures or None in figures:
        return stated
    if field != "value":
        return sum(figures)
    currencies = {each.currency for each in figures}
    return Money(sum(each.amount for each in figures), currencies.pop()) if len(currencies) == 1 else None


def _total_conflicts(first: Declaration, listed: Declaration) -> Iterator[Conflict]:
    for field in _FIGURES:
        yield from _conflict(field, field, _total(first, field), _total(listed, field))


def _conflict(path: str, field: str, ours: Any, theirs: Any) -> Iterator[Conflict]:
    if ours and theirs:
        first, got = (figure_text(each, "kg" if field.endswith("_kg") else "") for each in (ours, theirs))
        if first != got:
            yield path, Message("import.conflict", name=FIGURE_NAMES[_FIGURES[field]], first=first, got=got)


def _quantity_conflicts(item: Item, other: Item, path: str) -> Iterator[Conflict]:
    for theirs in other.quantities:
        if ours := _contradicted(item, theirs):
            first, got = (figure_text(each.amount, each.unit) for each in (ours, theirs))
            yield path, Message("import.conflict", name=FIGURE_NAMES["quantity"], first=first, got=got)


def _contradicted(item: Item, theirs: Quantity) -> Quantity | None:
    """Return the item's quantity or net mass that another file's quantity contradicts."""
    if same_unit := [each for each in item.quantities if each.unit == theirs.unit]:
        return None if any(each.amount == theirs.amount for each in same_unit) else same_unit[0]
    if theirs.unit not in _KILOGRAMS or not item.net_mass_kg:
        return None
    mass = theirs.amount * _KILOGRAMS[theirs.unit]
    is_close = any(abs(mass - own) <= own * _MASS_TOLERANCE for own in (item.net_mass_kg, item.gross_mass_kg) if own)
    return None if is_close else Quantity(item.net_mass_kg, "KGM")


def _merge_item(item: Item, other: Item, path: str, overruled: list[str], list_report: Report) -> list[Conflict]:
    if item.hs6 and other.hs6 and item.hs6 != other.hs6:
        list_report.problem(Message("import.other_item", expected=item.hs6, got=other.hs6), f"{path}.hs")
        return []
    skip: tuple[str, ...] = ("hs",) if item.hs6 else ()
    if skip and other.hs not in ("", item.hs, *item.tariff_codes.values()):
        overruled.append(f"{path}.hs")
    conflicts = list(_quantity_conflicts(item, other, f"{path}.quantities"))
    if conflicts:
        skip += ("quantities",)
        overruled.append(f"{path}.quantities")
    for field in _FIGURES:
        conflicts += _conflict(f"{path}.{field}", field, getattr(item, field), getattr(other, field))
    _fill(item, other, f"{path}.", overruled, skip)
    return conflicts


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
