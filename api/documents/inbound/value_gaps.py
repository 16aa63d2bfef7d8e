"""Compares the values of many exports with those of their imports, and counts what cannot be compared."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import Any, NamedTuple

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import Fetch, open_sealed
from comity._api.documents.inbound.comparison import has_sealed_values, value_totals
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._contracts.declaration.comparison import compare, six_digit_codes
from comity._contracts.declaration.import_procedures import counted_imports
from comity._contracts.declaration.record import Declaration
from comity._contracts.queries.figures.trade import (
    HEADING_DIGITS,
    SEVERAL,
    TRANSIT,
    import_items,
    trade_lines,
    trade_share,
)
from comity._ledger.errors import LedgerError

# An import may lack this share of the mass, and so of the value, through natural loss and other scales.
LOWER_PERCENT = 3
# Freight and insurance usually make an import dearer. This allowance is assumed.
HIGHER_PERCENT = 30
REASONS = ("no_import", "partial", "sealed", "not_stated", "other_currency")

_Declared = Mapping[str, Any]


class ValueGap(NamedTuple):
    """Both sides' values of a declaration or a heading, in the currency's smallest unit."""

    subject: str
    currency: str
    exported: int
    imported: int
    import_numbers: tuple[str, ...] = ()
    delivery_terms: str = ""  # of the export

    @property
    def difference(self) -> int:
        return self.imported - self.exported


class CurrencyPair(NamedTuple):
    """Both sides' totals by currency, for a declaration whose values are not all in one currency."""

    subject: str
    exported: Mapping[str, int]
    imported: Mapping[str, int]
    import_numbers: tuple[str, ...]
    delivery_terms: str

    @property
    def rate(self) -> Fraction | None:
        """The units of the import's currency for one of the export's, at which the values would be equal."""
        if len(self.exported) > 1 or len(self.imported) > 1 or not any(self.exported.values()):
            return None
        return _whole_units(self.imported) / _whole_units(self.exported)


class ValueComparison:
    """Call `add` once for each declaration. `fetch` raises OSError for a file that is not at hand."""

    def __init__(self, fetch: Fetch, keys: Sequence[EnvelopePrivateKey]) -> None:
        self._fetch = fetch
        self._keys = keys
        self._gaps: list[ValueGap] = []
        self._exported = Counter[tuple[str, str]]()  # by heading and currency
        self._imported = Counter[tuple[str, str]]()
        self._pairs: list[CurrencyPair] = []
        self._repeated: list[ValueGap] = []
        self.growth = Counter[str]()  # by currency: what the period has added to the gaps that it repeats
        self.compared = 0
        self.not_compared: dict[str, list[str]] = defaultdict(list)  # UCRs by reason

    def add(self, record: Declaration, opening: Declaration | None = None) -> None:
        """`opening` is the record as the period found it. What it lacked then is in an earlier period's total."""
        lines = trade_lines(record)
        if not lines or (lines[0].flow == TRANSIT and not record.imports):
            return
        if reason := self._compare(record, opening):
            self.not_compared[reason].append(record.ucr)

    def by_declaration(self) -> list[ValueGap]:
        """Return the gaps beyond the allowances, except repeated ones, the largest of each currency first."""
        return sorted(self._gaps, key=_rank)

    def repeated(self) -> list[ValueGap]:
        """Return the lower values that were lower before the period too."""
        return sorted(self._repeated, key=_rank)

    def by_rate(self) -> list[CurrencyPair]:
        """Return the values in different currencies, the lowest rate of each pair of currencies first."""
        return sorted(self._pairs, key=_rank_by_rate)

    def by_goods(self) -> list[ValueGap]:
        """Add up the lower values by heading. In a total with higher ones, freight would hide them."""
        groups = self._exported.keys() | self._imported.keys()
        return sorted((ValueGap(*group, self._exported[group], self._imported[group]) for group in groups), key=_rank)

    def _compare(self, record: Declaration, opening: Declaration | None) -> str | None:
        """Count a declaration's values, or return one of `REASONS`."""
        imports = {found.number: found.figures_payload() or {} for found in counted_imports(record)}
        if not imports:
            return "no_import"
        if not all(imports.values()):
            return "not_stated"
        try:
            export = self._open(record.ucr, record.content.payload(), is_import=False)
            figures = [self._open(record.ucr, signed, is_import=True) for signed in imports.values()]
        except LedgerError, OSError:
            return "sealed"
        exported = value_totals([export])
        imported = value_totals(figures)
        if not exported or not imported:
            return "sealed" if any(map(has_sealed_values, (export, *figures))) else "not_stated"
        terms = _delivery_terms(export)
        is_partial = _is_partial(record, export, figures)
        if len(exported.keys() | imported.keys()) > 1:
            if is_partial and len(exported) == 1:
                exported = Counter({code: _least_value(record, export, total) for code, total in exported.items()})
                if not exported.total():
                    return "partial"
            self._pairs.append(CurrencyPair(record.ucr, exported, imported, tuple(imports), terms))
            return "other_currency"
        (currency,) = exported
        gap = ValueGap(record.ucr, currency, exported[currency], imported[currency], tuple(imports), terms)
        if is_partial:
            # Otherwise an importer could hide any gap by also stating a little less mass.
            gap = gap._replace(exported=_least_value(record, export, gap.exported))
            if 100 * gap.difference >= -LOWER_PERCENT * gap.exported:
                return "partial"
        if 100 * gap.difference > HIGHER_PERCENT * gap.exported:
            self._gaps.append(gap)
        elif 100 * gap.difference < -LOWER_PERCENT * gap.exported:
            if counted := self._earlier_shortfall(opening, currency):
                self._repeated.append(gap)
                self.growth[currency] += max(0, -gap.difference - counted)
            else:
                self._gaps.append(gap)
                self._add_goods(gap, export, figures)
        self.compared += 1
        return None

    def _earlier_shortfall(self, opening: Declaration | None, currency: str) -> int:
        if opening is None:
            return 0
        earlier = ValueComparison(self._fetch, self._keys)
        earlier.add(opening)
        return sum(max(0, -gap.difference) for gap in earlier.by_declaration() if gap.currency == currency)

    def _open(self, ucr: str, signed: _Declared, is_import: bool) -> _Declared:
        # An envelope that holds only names is not needed.
        keys = self._keys if has_sealed_values(signed) else ()
        return open_sealed(ucr, signed, self._fetch, keys, figures=is_import)

    def _add_goods(self, gap: ValueGap, export: _Declared, figures: Sequence[_Declared]) -> None:
        """Count under the exporter's headings, so that another code at import does not look like two gaps."""
        exported = _item_values([export])
        imported = _item_values(figures)
        if exported.keys() == imported.keys() and (exported.total(), imported.total()) == (gap.exported, gap.imported):
            self._exported.update(exported)
            self._imported.update(imported)
            return
        headings = {code[:HEADING_DIGITS] for code in six_digit_codes(export)}
        heading = headings.pop() if len(headings) == 1 else SEVERAL
        self._exported[heading, gap.currency] += gap.exported
        self._imported[heading, gap.currency] += gap.imported


def _item_values(declarations: Sequence[_Declared]) -> Counter[tuple[str, str]]:
    values = Counter[tuple[str, str]]()
    for declared in declarations:
        for item in declared["goods"]:
            if value := item.get("value"):
                values[item["hs"][:HEADING_DIGITS], value["currency"]] += value["amount"]
    return values


def _is_partial(record: Declaration, export: _Declared, figures: Sequence[_Declared]) -> bool:
    if exported_g := trade_share(record, "compared_g"):
        return 100 * trade_share(record, "imported_g") < (100 - LOWER_PERCENT) * exported_g
    return any(found.field != "value" and found.kind in ("short", "not_imported") for found in compare(export, figures))


def _least_value(record: Declaration, export: _Declared, total: int) -> int:
    """Return what the imported mass is worth if it is the cheapest part of the export, or 0 if that is unknown."""
    mass_g = trade_share(record, "imported_g")
    exported_g = trade_share(record, "compared_g")
    if exported_g and len(export["goods"]) == 1:  # its mass and value may be stated only for the whole
        return total * mass_g // exported_g
    masses_g = [item_g for _, item_g in import_items(export) or ()]
    amounts = [item.get("value", {}).get("amount", 0) for item in export["goods"]]
    value = 0
    for amount, item_g in sorted(zip(amounts, masses_g, strict=False), key=lambda item: Fraction(*item)):
        taken_g = min(item_g, mass_g)
        value += amount * taken_g // item_g
        mass_g -= taken_g
    return value


def _rank(gap: ValueGap) -> tuple[str, int, str]:
    return gap.currency, -abs(gap.difference), gap.subject


def _rank_by_rate(pair: CurrencyPair) -> tuple[list[str], list[str], Fraction, str]:
    return sorted(pair.exported), sorted(pair.imported), pair.rate or Fraction(0), pair.subject


def _whole_units(totals: Mapping[str, int]) -> Fraction:
    ((currency, amount),) = totals.items()
    return Fraction(amount, 10 ** MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS))


def _delivery_terms(export: _Declared) -> str:
    terms = export.get("delivery_terms", {})
    return " ".join(terms[name] for name in ("code", "place") if name in terms)
