"""Finds which rows of one list belong to which item of another: by article, name or tariff code, never by position.

Any number of rows belong to the only item that has their article or name, as pallets do. Weaker evidence, such as a
tariff code or an equal quantity, pairs only one product with one item.
"""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.control_totals import figure_text
from comity._api.documents.formats.model import Item, Money, Quantity

_SHORTEST_ABBREVIATION = 3


@dataclass(frozen=True, slots=True)
class ListedItem:
    item: Item
    article: str = ""

    @property
    def name(self) -> tuple[str, ...]:
        return _words(self.item.description)

    @property
    def label(self) -> str:
        """Names the product in questions and answers."""
        return " | ".join(filter(None, (self.item.description, self.item.specification, self.article)))


def _words(text: str) -> tuple[str, ...]:
    return tuple(re.findall(r"\w+", unicodedata.normalize("NFKC", text).casefold().replace("ё", "е")))


def _quantity(listed: ListedItem) -> Hashable:
    return next(((each.amount, each.unit) for each in listed.item.quantities), None)


def _both(first: Hashable, second: Hashable) -> Hashable:
    return (first, second) if first and second else None


_Key = Callable[[ListedItem], Hashable]
# From the most reliable.
_NAMES: tuple[_Key, ...] = (
    lambda each: _words(each.article),
    lambda each: tuple(sorted(_words(each.label))),
    lambda each: _both(each.name, _words(each.item.specification)),
    lambda each: each.name,
)
_HINTS: tuple[_Key, ...] = (
    *_NAMES,
    lambda each: _both(_words(each.article), _quantity(each)),
    lambda each: _both(each.name, _quantity(each)),
    lambda each: each.item.hs or next(iter(each.item.tariff_codes.values()), ""),
    lambda each: each.item.hs6,
    lambda each: _both(each.item.hs6, _quantity(each)),
)


def match_items(first: Sequence[ListedItem], other: Sequence[ListedItem], same: Mapping[str, str]) -> dict[int, int]:
    """Return the position in `first` of each row of `other` that can be found there.

    `same` has the user's answers: for a label or a name in `other`, the one in `first`.
    """
    pairs: dict[int, int] = {}
    renamed = {_words(name): _words(our_name) for name, our_name in same.items()}

    def answered(each: ListedItem) -> Hashable:
        return renamed.get(_words(each.label)) or renamed.get(each.name)

    keys: list[tuple[_Key, _Key]] = [(lambda each: _words(each.label), answered), (lambda each: each.name, answered)]
    for our_key, their_key in (*keys, *((key, key) for key in _NAMES)):
        candidates = _grouped(dict(enumerate(first)), our_key)
        for their, row in enumerate(other):
            found = candidates.get(their_key(row), [])
            if their not in pairs and len(found) == 1 and (their_key is answered or _may_be(first[found[0]], row)):
                pairs[their] = found[0]
    rows = {their: [their] for their in range(len(other)) if their not in pairs}
    pairs |= _one_to_one(first, other, rows.values(), set(pairs.values()), keys)
    return pairs | _one_to_one(first, other, unmatched_products(other, pairs), set(pairs.values()), keys)


def _may_be(ours: ListedItem, theirs: ListedItem) -> bool:
    return not (ours.article and theirs.article) or _words(ours.article) == _words(theirs.article)


def unmatched_products(other: Sequence[ListedItem], pairs: Mapping[int, int]) -> list[list[int]]:
    """Return the rows that have no pair, grouped by product."""
    rest = {their: row for their, row in enumerate(other) if their not in pairs}
    return list(_grouped(rest, lambda each: (_words(each.label),)).values())


def _one_to_one(
    first: Sequence[ListedItem],
    other: Sequence[ListedItem],
    groups: Iterable[list[int]],
    taken: set[int],
    answers: list[tuple[_Key, _Key]],
) -> dict[int, int]:
    """Pair a group of rows with an item if no other unpaired one on either side has their key."""
    rows = {group[0]: group for group in groups}
    ours = {our: each for our, each in enumerate(first) if our not in taken}
    theirs = {at: replace(other[at], item=added_up([other[each].item for each in rows[at]])) for at in rows}
    pairs: dict[int, int] = {}

    def pair(their: int, our: int) -> None:
        pairs.update(dict.fromkeys(rows[their], our))
        del theirs[their], ours[our]

    for our_key, their_key in (*answers, *((key, key) for key in _HINTS)) if ours else ():
        candidates = _grouped(ours, our_key)
        for key, group in _grouped(theirs, their_key).items():
            found = candidates.get(key, [])
            # Among equal rows, such as pallets, every pairing gives the same items.
            if len(found) == len(group) and (_are_equal(found, ours) or _are_equal(group, theirs)):
                amounts = [
                    {_quantity(side[at]) for at in each} - {None} for side, each in ((ours, found), (theirs, group))
                ]
                if len(group) > 1 and all(amounts) and amounts[0] != amounts[1]:
                    continue
                for their, our in zip(group, found, strict=True):
                    pair(their, our)
    for their, our in _abbreviated(ours, theirs):
        pair(their, our)
    return pairs


def _grouped(items: Mapping[int, ListedItem], key: _Key) -> dict[Hashable, list[int]]:
    groups = defaultdict(list)
    for position, listed in items.items():
        if found := key(listed):
            groups[found].append(position)
    return groups


def _are_equal(positions: list[int], items: Mapping[int, ListedItem]) -> bool:
    return all(items[position] == items[positions[0]] for position in positions[1:])


def _abbreviated(ours: Mapping[int, ListedItem], theirs: Mapping[int, ListedItem]) -> list[tuple[int, int]]:
    """Pair names whose words begin alike, as `Electr. kettle` and `Electric kettle` do, where only one such fits."""

    def outline(listed: ListedItem) -> Hashable:
        return tuple(word[:_SHORTEST_ABBREVIATION] if word.isalpha() else word for word in listed.name)

    def abbreviates(short: ListedItem, full: ListedItem) -> bool:
        dotted = _words(" ".join(re.findall(r"(\w+)\.", short.item.description)))
        return all(a == b or (a in dotted and b.startswith(a)) for a, b in zip(short.name, full.name, strict=True))

    candidates = _grouped(ours, outline)
    alike = [(group, candidates.get(key, [])) for key, group in _grouped(theirs, outline).items()]
    single = [(group[0], found[0]) for group, found in alike if len(group) == len(found) == 1]
    return [(a, b) for a, b in single if abbreviates(theirs[a], ours[b]) or abbreviates(ours[b], theirs[a])]


def total_of(figures: Sequence[Any]) -> Any:
    """Return the sum of masses, counts or amounts, or None if one is missing or the currencies differ."""
    if not figures or any(each is None for each in figures):
        return None
    if not isinstance(figures[0], Money):
        return sum(figures)
    currencies = {each.currency for each in figures}
    return Money(sum((each.amount for each in figures), Decimal(0)), currencies.pop()) if len(currencies) == 1 else None


def added_up(rows: Sequence[Item]) -> Item:
    """Return one item for the rows of a product. It has a figure only if every row has, and a text if all agree."""
    if len(rows) == 1:
        return rows[0]
    by_unit = [{each.unit: each.amount for each in row.quantities} for row in rows]
    sums = {each: total_of([row.get(each.unit) for row in by_unit]) for each in rows[0].quantities}
    figures = ("packages", "net_mass_kg", "gross_mass_kg", "value")
    fields = {name: total_of([getattr(row, name) for row in rows]) for name in figures}
    fields |= {name: "" for name in ("specification", "origin") if len({getattr(row, name) for row in rows}) > 1}
    quantities = [Quantity(total, each.unit, each.kind) for each, total in sums.items() if total is not None]
    return replace(rows[0], quantities=quantities, **fields)


def only_unit(quantities: Iterable[Quantity]) -> str:
    units = {each.unit for each in quantities}
    return units.pop() if len(units) == 1 else ""


def quantity_text(items: Iterable[Item]) -> str:
    """Return the sum of the items' first quantities, for each unit."""
    sums: dict[str, Decimal] = defaultdict(Decimal)
    for quantity in (item.quantities[0] for item in items if item.quantities):
        sums[quantity.unit] += quantity.amount
    return " + ".join(figure_text(amount, unit) for unit, amount in sorted(sums.items()))
