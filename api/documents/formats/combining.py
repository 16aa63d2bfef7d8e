"""Joins two lists of one consignment, whether they are files or sheets: usually an invoice and its packing list.

A declaration is different: its values win, with a warning. A list that has other items is taken to be the more
detailed one, and replaces them.

## Two lists

If you give an invoice and a packing list, the declaration gets the invoice's items. Each row of the packing list is
added to the item with the same article number or name.

If the invoice has only one item, the names need not match. All rows are added up into that item in these cases:

- The packing list names no goods, for example because it only lists pallets and their masses.
- It cites the same invoice number, and has either a single product or the same total quantity.
- It has the same total quantity, and each of its names shares a word with the item's or is in another script. So 600
  pieces of "Kettle, white" match 600 of "Electric kettle", and 600 of "Toaster" do not.

If the two lists disagree on the invoice number, parties, transport, terms, goods or quantities, Comity shows both
values and asks you. It does not compare names in different scripts. If other figures differ, the import stops.

If an invoice is split over several trucks, answer that the packing list's quantities are right. Comity then reduces the
invoice's amounts in proportion. Each further truck needs its own `--ucr`.

If you give two files and only one has prices, Comity takes them for an invoice and its packing list. They must have the
same invoice number, unless the invoice has no gross mass. To join any other two files, give the second as `--goods`.
The sheets of one workbook are joined likewise, and `--sheet` and `--goods-sheet` choose them.

If the headings are in an unknown language, give `INVOICE --goods PACKING-LIST` the first time. Then say where the
packing list has its values, with keys such as `file2.columns.gross_mass` and `file2.cells.invoice_number`, which work
only for joined files.
"""

import dataclasses
from collections import defaultdict
from collections.abc import Iterator, Sequence
from decimal import ROUND_HALF_UP, Decimal
from itertools import product, zip_longest
from typing import Any

from comity._api.documents.formats.control_totals import figure_text
from comity._api.documents.formats.matching import (
    ListedItem,
    added_up,
    match_items,
    quantity_text,
    total_of,
    unmatched_products,
)
from comity._api.documents.formats.model import (
    INVOICE,
    Address,
    Declaration,
    Item,
    Money,
    Party,
    Producer,
    Quantity,
    Valuation,
    plain,
)
from comity._api.documents.formats.names import are_other_goods, are_other_parties, number_key, plain_key
from comity._api.documents.formats.questions import FIGURE_NAMES, Interpretation, Question
from comity._api.documents.formats.report import Report, ValueDisposition
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages import Message, located

# With more unmatched products than this, one question replaces a question about each.
_FEW_ITEMS = 5
_MERGED_BY_FIELD = (Party, Address, Valuation, Producer)
_FIGURES = {"packages": "packages", "net_mass_kg": "net_mass", "gross_mass_kg": "gross_mass", "value": "value"}
_OF_HEADER = ("consignor", "consignee", "vehicles", "containers", "incoterm")
_COUNTS = {"H87", "SET"}  # one list may say pieces where the other says sets
_KILOGRAMS = {"KGM": 1, "TNE": 1000}
# Goods are sold by a rounded mass, or by one that is corrected for moisture.
_MASS_TOLERANCE = Decimal("0.02")

Conflict = tuple[str, Message]  # a field of the model, and how it differs


def combine(
    first: Declaration,
    report: Report,
    listed: Declaration,
    list_report: Report,
    list_name: str,
    *,
    prefix: str | None = None,
) -> None:
    """Complete `first` from `listed`, and move everything in the list's report into `report`."""
    prefix = f"{list_name}:" if prefix is None else prefix
    if list_report.mapping.get("lists", {}).get("second"):
        report.warn(Message("sheet.list_unused", name=list_name))
        for value in list_report.values:
            value.report, value.path = report, prefix + value.path
            value.fate, value.to, value.why = ValueDisposition.NOT_CARRIED, "", "the list is not used"
        report.values += list_report.values
        return
    conflicts = _Join(first, report, listed, list_report, "" if prefix else list_name).run(list_name)
    for field, message in conflicts:
        if report.is_goods_list:
            report.problem(message, field, list_name)
        else:
            report.warn(located(f"{list_name}: {field}", message))
    report.absorb(list_report, prefix)


def append_list(first: Declaration, report: Report, listed: Declaration, list_report: Report) -> None:
    """Add the goods of another sheet, such as that of a second container."""
    list_report.renumber_items({at: at + len(first.items) for at in range(len(listed.items))})
    for field in _FIGURES:
        setattr(first, field, total_of([getattr(first, field), getattr(listed, field)]))
    first.items, report.articles = first.items + listed.items, report.articles + list_report.articles
    first.vehicles = list(dict.fromkeys(first.vehicles + listed.vehicles))
    first.containers += listed.containers
    _merge_documents(first, listed, list_report)
    _fill(first, listed, "", [], skip=("items", "documents", *_FIGURES))
    report.absorb(list_report, "")
    report.stated_totals = {}


def invoice_numbers(declaration: Declaration) -> dict[str, str]:
    """Return the numbers of the invoices, by their comparable form."""
    return {number_key(each.number): each.number for each in declaration.documents if each.kind == INVOICE}


def _header_differences(first: Declaration, listed: Declaration) -> Iterator[Message]:
    """Yield what both headers state and disagree on, other than the invoice."""
    for name, ours, theirs in (
        (Message("sheet.is_consignor"), first.consignor.name, listed.consignor.name),
        (Message("sheet.is_consignee"), first.consignee.name, listed.consignee.name),
    ):
        if are_other_parties(ours, theirs):
            yield Message("sheet.pair", name=name, first=ours, got=theirs)
    for name, our_ids, their_ids in (
        (Message("sheet.is_vehicle"), [each.id for each in first.vehicles], [each.id for each in listed.vehicles]),
        (Message("sheet.is_container"), first.containers, listed.containers),
        (Message("sheet.is_terms"), first.incoterm.split(), listed.incoterm.split()),
    ):
        if our_ids and their_ids and set(map(plain_key, our_ids)).isdisjoint(map(plain_key, their_ids)):
            yield Message("sheet.pair", name=name, first=_some(our_ids), got=_some(their_ids))


def _has_values(declaration: Declaration, report: Report) -> bool:
    return any(item.value for item in declaration.items) or any(
        each.field.endswith("value") for each in report.problems
    )


class _Join:
    def __init__(
        self, first: Declaration, report: Report, listed: Declaration, list_report: Report, place: str
    ) -> None:
        self._first, self._report, self._listed, self._list_report = first, report, listed, list_report
        self._place = place
        self._mapping = list_report.mapping
        self._answers = self._mapping.get("lists", {})
        self._is_packing_list = not _has_values(listed, list_report)
        self._total_conflicts = list(_total_conflicts(first, listed))
        # The reports of the list that has the items, and of the one whose rows are added up.
        self._of_items, self._of_rows, self._invoice = report, list_report, first
        if report.is_goods_list and not self._is_packing_list and not _has_values(first, report):
            first.items, listed.items = listed.items, first.items
            report.articles, list_report.articles = list_report.articles, report.articles
            self._of_items, self._of_rows, self._invoice = list_report, report, listed
        self._invoiced, self._follows_list = _total(self._invoice, "value") or _value(first.items), False
        self._ours, self._theirs = (
            [ListedItem(item, article or "") for item, article in zip_longest(each.items, own.articles)]
            for each, own in ((first, report), (listed, list_report))
        )

    def run(self, list_name: str) -> list[Conflict]:
        first, listed, report = self._first, self._listed, self._report
        # An answer to an open question about a row may still add an item.
        is_open = any(
            "rows." in key
            for question in (*report.questions, *report.doubts, *self._list_report.questions, *self._list_report.doubts)
            for reading in question.readings
            for key in reading.answers
        )
        conflicts: list[Conflict] = []
        is_other_invoice = self._compare_headers(conflicts)
        pairs = self._pairs()
        if self._answers.get("unmatched") == "absent" and self._may_be_part(pairs):
            pairs = self._leave_out_unpaired(pairs)
        is_complete = len(pairs) == len(self._theirs) and len(set(pairs.values())) == len(self._ours)
        has_other_items = len(first.items) != len(listed.items) and not (is_complete and self._is_packing_list)
        if not first.items or (has_other_items and not report.is_goods_list):
            self._replace_items(list_name)
        else:
            if not is_complete and not is_open and not is_other_invoice:
                self._ask_about_unmatched(pairs)
            conflicts += self._merge_items(pairs, may_ask=not is_open and not is_other_invoice)
        if self._follows_list:
            self._drop_invoice_totals()
        else:
            conflicts = self._total_conflicts + conflicts
        overruled: list[str] = []
        _merge_documents(first, listed, self._list_report)
        # A declaration has its own parties, transport and terms.
        header: tuple[str, ...] = () if report.is_goods_list else _OF_HEADER
        header += ("incoterm_place",) if header or first.incoterm not in ("", listed.incoterm) else ()
        _fill(first, listed, "", overruled, skip=("items", "documents", *header))
        self._list_report.discard([*overruled, *header], "the first file has another value")
        return [] if is_other_invoice and report.is_goods_list else conflicts

    def _ask(self, message: Message, readings: list[Interpretation]) -> None:
        unused = Interpretation(Message("sheet.leave_list_out"), {"lists.second": "none"})
        self._list_report.ask(Question(message, self._place, [*readings, unused]))

    def _compare_headers(self, conflicts: list[Conflict]) -> bool:
        """Return whether it is in doubt that both lists are of one consignment."""
        ours, theirs = invoice_numbers(self._first), invoice_numbers(self._listed)
        unread = self._list_report._references
        if ours and unread and not theirs and not any(key in number_key(text) for key in ours for text in unread):
            message = Message("sheet.ask_unread_invoice", first=list(ours.values()), got=f"{unread[0]!r:.60}")
        elif ours and theirs and ours.keys().isdisjoint(theirs):
            message = Message("sheet.ask_invoice", first=list(ours.values()), got=list(theirs.values()))
            self._listed.documents = []
            self._list_report.discard(["documents"], "the first file has another invoice")
        else:
            for each in self._listed.documents:
                each.number = ours.get(number_key(each.number), each.number)
            differences = tuple(_header_differences(self._first, self._listed))
            if not differences or not self._report.is_goods_list:
                return False
            message = Message("sheet.ask_header", pairs=differences)
        if self._answers.get("invoice") or self._mapping.get("sheets"):
            return False
        if not self._report.is_goods_list:
            conflicts.append(("documents", message))
            return False
        self._ask(message, [Interpretation(Message("sheet.same_consignment"), {"lists.invoice": "same"})])
        return True

    def _pairs(self) -> dict[int, int]:
        ours, theirs, same = self._ours, self._theirs, self._mapping.get("same", {})
        pairs = match_items(ours, theirs, same)
        # A saved answer applies only to an item that is not found without it.
        saved = self._mapping.get("saved", {})
        names = [
            name for at, each in enumerate(theirs) if at not in pairs for name in (each.label, each.item.description)
        ]
        if recalled := {name: saved[f"same.{name}"] for name in names if f"same.{name}" in saved}:
            shown = "; ".join(f"same.{name} = {our}" for name, our in recalled.items())
            self._list_report.warn(Message("sheet.saved_applied", answers=f"{shown:.600}"))
            pairs = match_items(ours, theirs, recalled | same)
        if len(ours) == 1 and self._has_only_one_product(pairs):
            return dict.fromkeys(range(len(theirs)), 0)
        rest, products = self._unpaired(pairs), unmatched_products(theirs, pairs)
        if len(products) != len(rest):
            products = [[their] for their in range(len(theirs)) if their not in pairs]
        if self._mapping.get("order") and len(products) == len(rest):
            pairs |= {their: our for rows, our in zip(products, rest, strict=True) for their in rows}
        return pairs

    def _has_only_one_product(self, pairs: dict[int, int]) -> bool:
        """The list may call the only item by another name, or by none, if something else ties the two together."""
        rows, ours = [each.item for each in self._theirs], self._ours[0].item
        if not self._report.is_goods_list:
            return len(rows) == 1
        if not any(each.label for each in self._theirs):
            return True
        has_same_invoice = bool(invoice_numbers(self._first).keys() & invoice_numbers(self._listed).keys())
        if ours.quantities and quantity_text(rows) == quantity_text([ours]):
            names = (each.label for at, each in enumerate(self._theirs) if at not in pairs)
            return has_same_invoice or not any(are_other_goods(self._ours[0].label, name) for name in names)
        return has_same_invoice and not pairs and len(unmatched_products(self._theirs, pairs)) == 1

    def _unpaired(self, pairs: dict[int, int]) -> list[int]:
        return sorted(set(range(len(self._ours))) - set(pairs.values()))

    def _may_be_part(self, pairs: dict[int, int]) -> bool:
        """Whether the list has nothing but some of the invoice's items."""
        return self._report.is_goods_list and 0 < len(pairs) == len(self._theirs) and bool(self._unpaired(pairs))

    def _leave_out_unpaired(self, pairs: dict[int, int]) -> dict[int, int]:
        moved = {our: at for at, our in enumerate(sorted(set(pairs.values())))}
        self._of_items.discard([f"items[{at}]" for at in self._unpaired(pairs)], "not in the packing list")
        self._of_items.renumber_items(moved)
        self._ours, self._follows_list = [self._ours[at] for at in moved], True
        self._first.items = [each.item for each in self._ours]
        self._report.articles = [each.article for each in self._ours]
        return {their: moved[our] for their, our in pairs.items()}

    def _follow_list(self, item: Item, other: Item, packed: list[Quantity], path: str) -> list[Conflict]:
        """Give an item the list's quantity. The invoice's other figures are those of another quantity."""
        value, self._follows_list = _value_of_packed(item, other, packed), True
        if item.value and value is None:
            return [(f"{path}.value", Message("sheet.no_proportion", got=quantity_text([Item(quantities=packed)])))]
        item.quantities, item.value = packed, value
        item.packages = item.net_mass_kg = item.gross_mass_kg = None
        self._of_items.approximate([f"{path}.value"], "in proportion to the other list's quantity")
        replaced = ("quantities", *(name for name in _FIGURES if name != "value"))
        self._of_items.discard([f"{path}.{name}" for name in replaced], "the other list's quantity is used")
        return []

    def _drop_invoice_totals(self) -> None:
        for field in _FIGURES:
            setattr(self._invoice, field, None)
        self._of_items.discard(_FIGURES, "the packing list has other quantities")
        self._invoice.value = value = _value(self._first.items)
        if value and self._invoiced:
            self._report.warn(self._with_values(Message("sheet.follows_list"), value))

    def _with_values(self, text: Message, value: Money | None) -> Message:
        if value is None or not self._invoiced:
            return text
        return Message("sheet.with_values", text=text, got=figure_text(value), first=figure_text(self._invoiced))

    def _ask_about_unmatched(self, pairs: dict[int, int]) -> None:
        if self._answers.get("unmatched") == "keep":
            return
        rest = [self._ours[at] for at in self._unpaired(pairs)]
        products = [[self._theirs[at] for at in rows] for rows in unmatched_products(self._theirs, pairs)]
        keep = Interpretation(Message("sheet.keep_unmatched"), {"lists.unmatched": "keep"})
        choices = rest or self._ours
        labels = [each.label for each in self._ours]
        can_name = all(rows[0].label for rows in products) and all(labels.count(each.label) == 1 for each in choices)
        if 0 < len(products) <= _FEW_ITEMS and len(choices) <= 2 * _FEW_ITEMS and can_name:
            for rows in products:
                readings = [
                    Interpretation(Message("text.plain", text=_shown([each])), {f"same.{rows[0].label}": each.label})
                    for each in choices
                ]
                self._ask(Message("sheet.ask_item", name=_shown(rows)), [*readings, keep])
            return
        if len(products) != len(rest):
            products = [[each] for at, each in enumerate(self._theirs) if at not in pairs]
        readings = [keep]
        if self._may_be_part(pairs):
            value = _value([self._ours[at].item for at in set(pairs.values())])
            readings.insert(
                0, Interpretation(self._with_values(Message("sheet.absent"), value), {"lists.unmatched": "absent"})
            )
        if len(products) == len(rest):
            shown = (f"{_shown([our])} = {_shown(rows)}" for our, rows in zip(rest, products, strict=True))
            readings.insert(0, Interpretation(Message("sheet.same_order", pairs=_some(list(shown))), {"order": "same"}))
        sides = [_some([_shown(rows) for rows in side]) for side in ([[each] for each in rest], products)]
        self._ask(Message("sheet.ask_order", first=sides[0], got=sides[1]), readings)

    def _merge_items(self, pairs: dict[int, int], *, may_ask: bool) -> list[Conflict]:
        of_rows, rows = self._of_rows, defaultdict(list)
        for their, our in pairs.items():
            rows[our].append(self._theirs[their].item)
        unmatched = [f"items[{at}]" for at in range(len(self._theirs)) if at not in pairs]
        of_rows.discard(unmatched, "not found among the items")
        of_rows.renumber_items(pairs)
        conflicts: list[Conflict] = []
        overruled: list[str] = []
        differing = []
        values = [item.value for item in self._first.items]  # if the list's quantities are the right ones
        for index in sorted(rows):
            item, other, path = self._first.items[index], added_up(rows[index]), f"items[{index}]"
            packed = other.quantities
            # Goods that are sold by mass must have that mass in the packing list.
            if not packed and other.net_mass_kg and any(_contradicted(other, each) for each in item.quantities):
                packed = [Quantity(other.net_mass_kg, "KGM", "commercial")]
            if self._report.is_goods_list and (
                packed != other.quantities or any(_contradicted(item, each) for each in packed)
            ):
                if self._answers.get("quantities") == "second":
                    conflicts += self._follow_list(item, other, packed, path)
                else:
                    values[index] = _value_of_packed(item, other, packed)
                    ours = quantity_text([item]) or figure_text(item.net_mass_kg or 0, "kg")
                    differing.append(
                        f"{self._ours[index].label:.60}: {ours} / {quantity_text([Item(quantities=packed)])}"
                    )
                    other = dataclasses.replace(other, quantities=[])
                    overruled.append(f"{path}.quantities")
            conflicts += _merge_item(item, other, path, overruled, of_rows)
            if self._report.is_goods_list and may_ask and (not differing or self._answers.get("quantities")):
                conflicts += _heavier_than_packed(item, path)
        for their, our in pairs.items() if self._report.is_goods_list else ():
            self._report.articles[our] = self._report.articles[our] or self._theirs[their].article
        of_rows.discard(overruled, "the first file has another value")
        if differing and may_ask and not self._answers.get("quantities"):
            second = self._with_values(Message("sheet.second_quantities"), total_of(values))
            readings = [
                Interpretation(Message("sheet.first_quantities"), {"lists.quantities": "first"}),
                Interpretation(second, {"lists.quantities": "second"}),
            ]
            self._ask(Message("sheet.ask_quantities", pairs=_some(differing)), readings)
        return conflicts

    def _replace_items(self, list_name: str) -> None:
        first, listed, report = self._first, self._listed, self._report
        if first.items:
            count, replaced = len(listed.items), len(first.items)
            report.warn(Message("import.items_replaced", count=count, file=list_name, replaced=replaced))
        _keep_totals(first)
        report.discard(["items"], f"replaced by the items of {list_name}")
        first.items, report.articles = listed.items, self._list_report.articles


def _value(items: Sequence[Item]) -> Money | None:
    total: Money | None = total_of([item.value for item in items])
    return total


def _value_of_packed(item: Item, other: Item, packed: list[Quantity]) -> Money | None:
    """Return the list's own amount, or else that of its quantity at the invoice's price, if their units compare."""
    if other.value or not item.value:
        return other.value or item.value
    invoiced = [*item.quantities, Quantity(item.net_mass_kg or Decimal(0), "KGM")]
    digits = MINOR_UNIT_DIGITS.get(item.value.currency, USUAL_MINOR_UNIT_DIGITS)
    for (ours, unit), (theirs, their_unit) in product(map(_measure, invoiced), map(_measure, packed)):
        if ours and unit == their_unit:
            minor_units = (item.value.amount * theirs / ours).scaleb(digits).to_integral_value(ROUND_HALF_UP)
            return Money(minor_units.scaleb(-digits), item.value.currency)
    return None


def _measure(quantity: Quantity) -> tuple[Decimal, str]:
    if quantity.unit in _KILOGRAMS:
        return quantity.amount * _KILOGRAMS[quantity.unit], "KGM"
    return quantity.amount, "H87" if quantity.unit in _COUNTS else quantity.unit


def _shown(rows: Sequence[ListedItem]) -> str:
    figure = quantity_text(each.item for each in rows)
    if not figure and (mass := total_of([each.item.gross_mass_kg for each in rows])):
        figure = figure_text(mass, "kg")
    return f"{rows[0].label!r:.80}" + (f" ({figure})" if figure else "")


def _some(texts: list[str]) -> Message:
    shown, more = "; ".join(texts[: 2 * _FEW_ITEMS]), len(texts) - 2 * _FEW_ITEMS
    if more > 0:
        return Message("import.and_more", first=shown, count=more)
    return Message("text.plain", text=shown) if texts else Message("text.none")


def _keep_totals(first: Declaration) -> None:
    """Keep what the items that are about to be replaced say about the whole consignment."""
    first.gross_mass_kg = _total(first, "gross_mass_kg")
    first.containers += [number for item in first.items for number in item.containers]
    for document in first.documents:
        document.items = []


def _total(declaration: Declaration, field: str) -> Any:
    """Return a figure of the whole: the stated one, or else the sum if every item has its own."""
    stated = getattr(declaration, field)
    return total_of([getattr(item, field) for item in declaration.items]) if stated is None else stated


def _total_conflicts(first: Declaration, listed: Declaration) -> Iterator[Conflict]:
    for field in _FIGURES:
        yield from _conflict(field, field, _total(first, field), _total(listed, field))


def _conflict(path: str, field: str, ours: Any, theirs: Any) -> Iterator[Conflict]:
    if ours and theirs:
        first, got = (figure_text(each, "kg" if field.endswith("_kg") else "") for each in (ours, theirs))
        if first != got:
            yield path, Message("import.conflict", name=FIGURE_NAMES[_FIGURES[field]], first=first, got=got)


def _heavier_than_packed(item: Item, path: str) -> Iterator[Conflict]:
    """One list gives the goods and the other their gross mass, so neither has checked one against the other."""
    sold = (each.amount * _KILOGRAMS.get(each.unit, 0) for each in item.quantities)
    net, gross = max([item.net_mass_kg or Decimal(0), *sold]), item.gross_mass_kg
    if gross and net > gross * (1 + _MASS_TOLERANCE):
        yield f"{path}.gross_mass_kg", Message("import.gross_below_net", net=plain(net), got=plain(gross))


def _quantity_conflicts(item: Item, other: Item, path: str) -> Iterator[Conflict]:
    for theirs in other.quantities:
        if ours := _contradicted(item, theirs):
            first, got = (figure_text(each.amount, each.unit) for each in (ours, theirs))
            yield path, Message("import.conflict", name=FIGURE_NAMES["quantity"], first=first, got=got)


def _contradicted(item: Item, theirs: Quantity) -> Quantity | None:
    """Return the item's quantity or net mass that another file's quantity contradicts."""
    if same_unit := [
        each for each in item.quantities if each.unit == theirs.unit or {each.unit, theirs.unit} == _COUNTS
    ]:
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
