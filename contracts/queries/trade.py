"""Trade statistics: totals of declared and recognised goods by month, heading and direction.

The result depends only on the records and uses only integers, so validators and auditors get the same report.
`contracts.queries.figures.trade` defines each declaration's contribution.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any, NamedTuple

from comity._contracts.declaration.net_mass import net_masses
from comity._contracts.declaration.record import Content
from comity._contracts.escort.record import Movement
from comity._contracts.queries.figures.loads import add_onward_loads, arrived_trucks
from comity._contracts.queries.figures.trade import (
    BILATERAL,
    NOTHING_ONWARD,
    SEVERAL,
    TRANSIT,
    OnwardLoads,
    amount_in_flow,
    trade_lines,
    trucks_in_flow,
)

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


def trade_of(
    records: Iterable[Any],
    first_month: str,
    last_month: str,
    flow: str = BILATERAL,
    onward: Mapping[str, OnwardLoads] | None = None,
) -> list[TradeTotal]:
    """Sum the bilateral trade, or the transit, of all records in a range of months.

    `onward` has, by UCR, what went on to a third country. By default it follows from the movements among the records.
    """
    if onward is None:
        records = list(records)
        onward = _onward_by_ucr(records)
    sums: dict[tuple[str, str, str, str], tuple[int, ...]] = {}
    for record in records:
        for line in trade_lines(record, onward.get(getattr(record, "ucr", ""), NOTHING_ONWARD)):
            if line.flow == flow and line.sums.declarations and first_month <= line.month <= last_month:
                group, counts = (line.month, line.heading, line.home, line.partner), line.sums[:4]
                before = sums.get(group, (0,) * len(counts))
                sums[group] = tuple(old + new for old, new in zip(before, counts, strict=True))
    return [TradeTotal(*group, *sums[group]) for group in sorted(sums)]


def _onward_by_ucr(records: Iterable[Any]) -> dict[str, OnwardLoads]:
    onward: dict[str, OnwardLoads] = {}
    for record in records:
        if isinstance(record, Movement):
            add_onward_loads(onward, record)
    return onward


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


def goods_of(
    records: Iterable[Any],
    first_month: str,
    last_month: str,
    flow: str = BILATERAL,
    movements: Iterable[Movement] | None = None,
    onward: Mapping[str, OnwardLoads] | None = None,
) -> list[GoodsTotal]:
    """Sum the declarations that `trade_of` counts by full HS code, origin and destination.

    Without the ledger's `movements`, the trucks are a declaration's exits, which include those lost abroad.
    `onward` is as for `trade_of`, and by default follows from `movements`.
    """
    movements = None if movements is None else list(movements)
    arrived = None if movements is None else arrived_trucks(movements)
    onward = _onward_by_ucr(movements or ()) if onward is None else onward
    sums: dict[tuple[str, str, str, str], list[int]] = {}
    values: dict[tuple[str, str, str, str], Counter[str]] = {}
    for record in records:
        gone_on = onward.get(getattr(record, "ucr", ""), NOTHING_ONWARD)
        lines = [line for line in trade_lines(record, gone_on) if line.flow == flow]
        if not lines or not first_month <= lines[0].month <= last_month:
            continue
        content, trucks = record.content, record.exits if arrived is None else arrived[record.ucr]
        in_flow = partial(amount_in_flow, record, gone_on, flow)
        trucks = trucks_in_flow(record, gone_on, flow, trucks)
        for hs, (mass_g, value) in _by_code(content).items():
            group = (lines[0].month, hs, content.origin, content.destination)
            counts = (1, in_flow(mass_g), trucks, int(bool(value)))
            before = sums.get(group, [0] * len(counts))
            sums[group] = [old + new for old, new in zip(before, counts, strict=True)]
            values.setdefault(group, Counter()).update({currency: in_flow(value[currency]) for currency in value})
    found = []
    for group in sorted(sums):
        declarations, mass_g, trucks, valued = sums[group]
        of_currencies = dict(sorted(values[group].items()))
        found.append(GoodsTotal(*group, declarations, mass_g, trucks, valued, of_currencies))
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
    origin: str,
    size: int,
    first_month: str,
    last_month: str,
    figures: Iterable[Mapping[str, Any]],
    post: str = "",
    flow: str = BILATERAL,
) -> dict[str, Any]:
    """Build the trade report for the first `size` entries of the log `origin`. It names the filters that were used."""
    filters = ({"post": post} if post else {}) | ({"transit": True} if flow == TRANSIT else {})
    return {"origin": origin, "size": size, "from": first_month, "to": last_month, **filters, "figures": list(figures)}
