"""Finds which item of one list is which item of another: by article, by name or by tariff code, never by position."""

from __future__ import annotations

import re
import unicodedata
from collections import defaultdict
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass

from comity.api._messages import Message
from comity.api.formats._questions import Question, Reading
from comity.api.formats.model import Item

# With more unmatched items than this, one question about their order replaces a question about each.
_FEW_ITEMS = 5
_SHORTEST_ABBREVIATION = 3


@dataclass(frozen=True, slots=True)
class ListedItem:
    item: Item
    article: str = ""

    @property
    def name(self) -> tuple[str, ...]:
        return _words(self.item.description)


def _words(text: str) -> tuple[str, ...]:
    return tuple(re.findall(r"\w+", unicodedata.normalize("NFKC", text).casefold().replace("ё", "е")))


def _quantity(listed: ListedItem) -> Hashable:
    return next(((each.amount, each.unit) for each in listed.item.quantities), None)


def _both(first: Hashable, second: Hashable) -> Hashable:
    return (first, second) if first and second else None


# From the most reliable. A key pairs two items only if no other unpaired item of either list has it.
_KEYS: tuple[Callable[[ListedItem], Hashable], ...] = (
    lambda each: _words(each.article),
    lambda each: _both(_words(each.article), _quantity(each)),
    lambda each: _both(each.name, _words(each.item.specification)),
    lambda each: each.name,
    lambda each: _both(each.name, _quantity(each)),
    lambda each: each.item.hs or next(iter(each.item.tariff_codes.values()), ""),
    lambda each: each.item.hs6,
    lambda each: _both(each.item.hs6, _quantity(each)),
)


def match_items(
    first: Sequence[ListedItem], other: Sequence[ListedItem], same: Mapping[str, str], *, same_order: bool = False
) -> dict[int, int]:
    """Return the position in `first` of each item of `other` that can be found there. The lists are equally long.

    `same` and `same_order` are the user's answers: other names of items, and that the rest are in the same order.
    """
    ours, theirs, pairs = dict(enumerate(first)), dict(enumerate(other)), {}

    def pair(their: int, our: int) -> None:
        pairs[their] = our
        del theirs[their], ours[our]

    renamed = {_words(name): _words(our_name) for name, our_name in same.items()}
    keys = [(lambda each: each.name, lambda each: renamed.get(each.name)), *((key, key) for key in _KEYS)]
    for our_key, their_key in keys:
        candidates = _grouped(ours, our_key)
        for key, group in _grouped(theirs, their_key).items():
            found = candidates.get(key, [])
            # Among equal rows, such as pallets, every pairing gives the same items.
            if len(found) == len(group) and (_are_equal(found, first) or _are_equal(group, other)):
                for their, our in zip(group, found, strict=True):
                    pair(their, our)
    for their, our in _abbreviated(ours, theirs):
        pair(their, our)
    if same_order:
        pairs |= dict(zip(theirs, ours, strict=True))
    return pairs


def _grouped(items: Mapping[int, ListedItem], key: Callable[[ListedItem], Hashable]) -> dict[Hashable, list[int]]:
    groups = defaultdict(list)
    for position, listed in items.items():
        if found := key(listed):
            groups[found].append(position)
    return groups


def _are_equal(positions: list[int], items: Sequence[ListedItem]) -> bool:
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


def questions_about(
    first: Sequence[ListedItem], other: Sequence[ListedItem], pairs: Mapping[int, int], place: str
) -> list[Question]:
    """Ask about the items of `other` that `match_items` did not find."""
    paired = set(pairs.values())
    ours = [each.item.description for position, each in enumerate(first) if position not in paired]
    theirs = [each.item.description for position, each in enumerate(other) if position not in pairs]
    if len(ours) > _FEW_ITEMS or any(len(set(map(_words, names)) - {()}) < len(names) for names in (ours, theirs)):
        message = Message("sheet.ask_order", count=len(theirs), name=f"{theirs[0]!r:.60}")
        return [Question(message, place, [Reading(Message("sheet.same_order"), {"order": "same"})])] if theirs else []
    return [
        Question(
            Message("sheet.ask_item", name=f"{name!r:.60}"),
            place,
            [Reading(Message("text.plain", text=f"{our:.60}"), {f"same.{name}": our}) for our in ours],
        )
        for name in theirs
    ]
