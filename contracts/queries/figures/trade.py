"""What one declaration adds to trade and to mirror statistics.

## Trade

- **Trade** is the net mass of the present version of each accepted declaration, by heading and by the UTC month of
  lodging. It excludes transit, and rejected, refused or invalidated declarations. An item without a net mass adds
  nothing. A mass that is stated only for several headings together is under `several`.
- **Transit** is the same for declarations of the procedure `transit`, or whose country of dispatch or destination is a
  third one. It also has the goods that customs [sent on](docs/reference/border-rules.md#transit) to another country,
  which then leave the trade of their month. If only some of a declaration's trucks go on, each heading is split between
  trade and transit in proportion to the gross mass, and the declaration counts in both. A transit to an inland office
  stays trade.
- **Mirror statistics** compare the two sides' views of the same trade. They divide it by the partner's decision into
  recognised, undecided and contested goods. `imported_g` is what the partner's importers declared, under their own
  headings, and `compared_g` is what the exporters declared for those same consignments. So a consignment that is only
  partly imported shows a difference. Cancelled imports are left out, and so are declarations whose export or import
  omits a net mass. Goods that pass through a warehouse
  [count once](docs/reference/declarations.md#the-procedure-of-an-import). They count when they enter the
  territory, as in the UN's trade statistics, so they stay in both figures if they later leave for a third country.
  A goods list's total net mass is taken to cover all its items. An amendment makes a suspended declaration undecided
  again.
- **Trucks that arrived**, in `comity trade --goods`, reached their destination with goods of the declaration. Trucks
  whose goods were lost or all came back do not count.
- **Written off** is what movements [have used of a document](docs/reference/documents.md#official-documents). What
  unshipped goods will need is shown apart.
"""

import datetime
from collections import Counter
from collections.abc import Mapping
from fractions import Fraction
from functools import lru_cache
from typing import Any, NamedTuple

from comity._contracts.declaration.export_trucks import is_far_beyond, shipped_g, truck_count
from comity._contracts.declaration.import_coverage import imported_items
from comity._contracts.declaration.import_procedures import counted_imports
from comity._contracts.declaration.last_record import once_for_last_record
from comity._contracts.declaration.net_mass import net_masses, states_net_mass
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.declaration.record import ACCEPTED, CLEARED, NONE, RELEASED, UNDER_CONTROL, Declaration

HEADING_DIGITS = 4
# Used instead of a heading for a goods list that has several.
SEVERAL = "several"
BILATERAL, TRANSIT = "bilateral", "transit"
_IN_TRADE = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)
_DAY_S = 86_400
_MILLIGRAMS_PER_GRAM = 1000


class TradeSums(NamedTuple):
    """The amounts of one heading, for one declaration or added up over many."""

    declarations: int
    declared_g: int
    recognised: int
    recognised_g: int
    contested_g: int  # the partner has refused, suspended or withdrawn its recognition
    compared_g: int  # declared, where exporter and importer have both stated all their masses
    imported_g: int  # by the importer, under the importer's heading

    @property
    def undecided_g(self) -> int:
        return self.declared_g - self.recognised_g - self.contested_g


class TradeLine(NamedTuple):
    """One heading of one declaration. If only the importer uses the heading, `sums.declarations` is 0."""

    flow: str
    month: str
    heading: str
    home: str
    partner: str
    sums: TradeSums


class OnwardLoads(NamedTuple):
    """The trucks of one declaration that went on to a third country, and the gross mass of its goods on them."""

    trucks: int = 0
    mass_g: int = 0


NOTHING_ONWARD = OnwardLoads()


def transit_share(record: Declaration, onward: OnwardLoads) -> Fraction:
    """Return the part of a declaration that is transit."""
    if flow_of(record) == TRANSIT:
        return Fraction(1)
    if not onward.trucks:
        return Fraction(0)
    declared_g, loaded_g = record.content.gross_mass_g, shipped_g(record)
    if is_far_beyond(declared_g, loaded_g):
        return min(Fraction(onward.mass_g, declared_g), Fraction(1))
    # No scale shows exactly the declared mass, and that difference is not trade.
    if onward.trucks >= truck_count(record) or onward.mass_g >= loaded_g:
        return Fraction(1)
    return Fraction(onward.mass_g, loaded_g)


def amount_in_flow(record: Declaration, onward: OnwardLoads, flow: str, amount: int) -> int:
    """Return one flow's part of a declaration's mass or value. The two parts add up to the amount."""
    in_transit = int(amount * transit_share(record, onward))
    return in_transit if flow == TRANSIT else amount - in_transit


def trucks_in_flow(record: Declaration, onward: OnwardLoads, flow: str, trucks: int) -> int:
    """Return how many of a declaration's trucks belong to one flow."""
    in_transit = trucks if transit_share(record, onward) == 1 else min(onward.trucks, trucks)
    return in_transit if flow == TRANSIT else trucks - in_transit


def flow_of(record: Declaration) -> str:
    """Return `transit` if it is declared as such, or if the goods come from or go to a third country."""
    content = record.content
    if {content.origin, content.destination} - {record.home_country, record.partner_country}:
        return TRANSIT
    procedure = {} if content.extended is None else content.payload().get("procedure", {})
    return TRANSIT if procedure.get("kind") == TRANSIT else BILATERAL


def trade_lines(record: object, onward: OnwardLoads = NOTHING_ONWARD) -> tuple[TradeLine, ...]:
    """Return the lines of a declaration's present version; none unless it is accepted and still valid.

    The month is the UTC month of lodging, so that later decisions do not change it.
    """
    if not isinstance(record, Declaration) or record.status not in _IN_TRADE:
        return ()
    declared, imported = net_masses(record.content, HEADING_DIGITS, SEVERAL), _imported_masses(record)
    share = transit_share(record, onward)
    if share in (0, 1):
        return _lines(record, TRANSIT if share else BILATERAL, declared, imported)
    stayed, gone_on = (
        {heading: amount_in_flow(record, onward, flow, mass_g) for heading, mass_g in declared.items()}
        for flow in (BILATERAL, TRANSIT)
    )
    return (*_lines(record, BILATERAL, stayed, imported), *_lines(record, TRANSIT, gone_on, {}))


def _lines(
    record: Declaration, flow: str, declared: Mapping[str, int], imported: Mapping[str, int]
) -> tuple[TradeLine, ...]:
    month = _month_of(record.lodged_ms // 1000 // _DAY_S)
    is_recognised = record.recognised()
    is_contested = not is_recognised and record.recognition.state != NONE
    lines = []
    for heading in sorted({*declared, *imported}):
        count, mass_g = int(heading in declared), declared.get(heading, 0)
        sums = TradeSums(
            declarations=count,
            declared_g=mass_g,
            recognised=count if is_recognised else 0,
            recognised_g=mass_g if is_recognised else 0,
            contested_g=mass_g if is_contested else 0,
            compared_g=mass_g if imported else 0,
            imported_g=imported.get(heading, 0),
        )
        lines.append(TradeLine(flow, month, heading, record.home, record.partner, sums))
    return tuple(lines)


def trade_share(
    record: object, amount: str, heading: str = "", flow: str = "", onward: OnwardLoads = NOTHING_ONWARD
) -> int:
    """Return what a declaration adds to one of the `TradeSums`, under one heading and flow or under all."""
    lines = (line for line in trade_lines(record, onward) if heading in ("", line.heading) and flow in ("", line.flow))
    return sum(getattr(line.sums, amount) for line in lines)


def import_items(figures: Mapping[str, Any] | None) -> list[tuple[str, int]] | None:
    """Return the heading and grams of each item of an import declaration, or None unless all state a mass."""
    items = [
        (str(item["hs"])[:HEADING_DIGITS], item_quantities(item).get(KILOGRAM, 0) // _MILLIGRAMS_PER_GRAM)
        for item in (figures or {}).get("goods", ())
    ]
    return items if items and all(mass_g for _, mass_g in items) else None


@once_for_last_record
def _imported_masses(record: Declaration) -> Mapping[str, int]:
    """Return the importer's grams by heading; none if either side omits a mass, which would look like a difference."""
    masses = Counter[str]()
    if not record.imports or not states_net_mass(record.content):
        return masses
    for each in counted_imports(record):
        for code, mass_g in imported_items(each.figures) or [("", 0)]:
            if not mass_g:
                return Counter()
            masses[code[:HEADING_DIGITS]] += mass_g
    return masses


@lru_cache(64)
def _month_of(day: int) -> str:
    return f"{datetime.datetime.fromtimestamp(day * _DAY_S, datetime.UTC):%Y-%m}"
