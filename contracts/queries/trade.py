"""Trade statistics: totals of declared and recognised goods by month, heading and direction.

The result depends only on the records and uses only integers, so validators and auditors get the same report.
`contracts.queries.lists.shares_of` gives each declaration's contribution.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from comity.contracts.declaration.record import Content
from comity.contracts.declaration.v3.net_mass import net_masses
from comity.contracts.queries.lists import SEVERAL, TradeShare, shares_of

MAX_MONTHS = 24
_CODE_DIGITS = 10
MONTH = r"^20[0-9]{2}-(0[1-9]|1[0-2])$"


class TradeTotal(NamedTuple):
    """Totals for one heading, month and direction: what the home side accepted, and how much the partner recognises."""

    month: str
    heading: str
    home: str
    partner: str
    declarations: int
    declared_g: int
    recognised: int
    recognised_g: int


def group_of(share: TradeShare) -> tuple[str, str, str, str]:
    """Return the key by which shares are grouped and sorted."""
    return share.month, share.heading, share.home, share.partner


def counts_of(share: TradeShare) -> tuple[int, int, int, int]:
    """Return what a share adds to the totals of its group."""
    return 1, share.declared_g, int(share.recognised_g is not None), share.recognised_g or 0


def trade_of(records: Iterable[Any], first_month: str, last_month: str) -> list[TradeTotal]:
    """Sum the trade of all records in a range of months."""
    sums: dict[tuple[str, str, str, str], tuple[int, ...]] = {}
    for record in records:
        for share in shares_of(record):
            if first_month <= share.month <= last_month:
                group, counts = group_of(share), counts_of(share)
                before = sums.get(group, (0,) * len(counts))
                sums[group] = tuple(old + new for old, new in zip(before, counts, strict=True))
    return [TradeTotal(*group, *sums[group]) for group in sorted(sums)]


class GoodsTotal(NamedTuple):
    """Totals for one HS code, month, origin and destination. Computing them needs all records."""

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
    """Sum the declarations that `trade_of` counts by full HS code, origin and destination."""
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
    """Return the net mass and open value of each HS code. The value is empty unless all its items have an open one."""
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
    """Return the number of months in an inclusive range; 0 or less if it is reversed."""
    years = int(last_month[:4]) - int(first_month[:4])
    return 12 * years + int(last_month[5:]) - int(first_month[5:]) + 1


def document(
    origin: str, size: int, first_month: str, last_month: str, figures: Iterable[Mapping[str, Any]]
) -> dict[str, Any]:
    """Build the trade report for the first `size` entries of the log `origin`."""
    return {"origin": origin, "size": size, "from": first_month, "to": last_month, "figures": list(figures)}
