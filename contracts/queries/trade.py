"""Sums up what was declared and recognised, by month, heading and direction.

Promises: the result depends on the records alone, in integers only. So validators and auditors with the same records
get the same document. `contracts.queries.lists.shares_of` says what each declaration adds.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from comity.contracts.declaration.record import Content
from comity.contracts.declaration.v3.net_mass import net_masses
from comity.contracts.queries.lists import SEVERAL, Share, shares_of

MAX_MONTHS = 24
_CODE_DIGITS = 10
MONTH = r"^20[0-9]{2}-(0[1-9]|1[0-2])$"


class Trade(NamedTuple):
    """One heading of a month in one direction: what the home side accepted, and what of it the partner recognises."""

    month: str
    heading: str
    home: str
    partner: str
    declarations: int
    declared_g: int
    recognised: int
    recognised_g: int


def group_of(share: Share) -> tuple[str, str, str, str]:
    """What is summed together; figures stand in the order of these."""
    return share.month, share.heading, share.home, share.partner


def counts_of(share: Share) -> tuple[int, int, int, int]:
    """What a share adds to the sums of its group."""
    return 1, share.declared_g, int(share.recognised_g is not None), share.recognised_g or 0


def trade_of(records: Iterable[Any], first_month: str, last_month: str) -> list[Trade]:
    """The sums over all records, of these months."""
    sums: dict[tuple[str, str, str, str], tuple[int, ...]] = {}
    for record in records:
        for share in shares_of(record):
            if first_month <= share.month <= last_month:
                group, counts = group_of(share), counts_of(share)
                before = sums.get(group, (0,) * len(counts))
                sums[group] = tuple(old + new for old, new in zip(before, counts, strict=True))
    return [Trade(*group, *sums[group]) for group in sorted(sums)]


class GoodsTotal(NamedTuple):
    """One HS code of a month, from one country to another: what only who has all records can sum up."""

    month: str
    hs: str
    origin: str
    destination: str
    declarations: int
    mass_g: int
    movements: int  # that have arrived; one with goods of several codes counts for each
    valued: int  # declarations whose value of these goods is open
    values: dict[str, int]  # by currency, in its smallest unit


def goods_of(records: Iterable[Any], first_month: str, last_month: str) -> list[GoodsTotal]:
    """The declarations that `trade_of` counts, by full HS code and the countries that they name."""
    sums: dict[tuple[str, str, str, str], list[int]] = {}
    values: dict[tuple[str, str, str, str], Counter[str]] = {}
    for record in records:
        shares = shares_of(record)
        if not shares or not first_month <= shares[0].month <= last_month:
            continue
        content = record.content
        for hs, (mass_g, value) in _by_code(content).items():
            group = (shares[0].month, hs, content.origin, content.destination)
            counts = (1, mass_g, record.exits, int(bool(value)))
            before = sums.get(group, [0] * len(counts))
            sums[group] = [old + new for old, new in zip(before, counts, strict=True)]
            values.setdefault(group, Counter()).update(value)
    found = []
    for group in sorted(sums):
        declarations, mass_g, movements, valued = sums[group]
        of_currencies = dict(sorted(values[group].items()))
        found.append(GoodsTotal(*group, declarations, mass_g, movements, valued, of_currencies))
    return found


def _by_code(content: Content) -> dict[str, tuple[int, Counter[str]]]:
    """Net mass and open value of each HS code; no value where that of one of its items is not open."""
    found = {}
    for hs, mass_g in net_masses(content, _CODE_DIGITS, SEVERAL).items():
        values = [goods.value for goods in content.goods if goods.hs == hs]
        value = Counter[str]()
        if None not in values:
            for amount, currency in filter(None, values):
                value[currency] += amount
        found[hs] = (mass_g, value)
    if len(found) == 1 and content.value is not None:  # then the invoice is for these goods alone
        ((code, (mass_g, value)),) = found.items()
        found[code] = (mass_g, value or Counter({content.value[1]: content.value[0]}))
    return found


def months_between(first_month: str, last_month: str) -> int:
    """How many months these are, both included; 0 or less where the last is before the first."""
    years = int(last_month[:4]) - int(first_month[:4])
    return 12 * years + int(last_month[5:]) - int(first_month[5:]) + 1


def document(
    origin: str, size: int, first_month: str, last_month: str, figures: Iterable[Mapping[str, Any]]
) -> dict[str, Any]:
    """What is shown, the same wherever it was computed."""
    return {"origin": origin, "size": size, "from": first_month, "to": last_month, "figures": list(figures)}
