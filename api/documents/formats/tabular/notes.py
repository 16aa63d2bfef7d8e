"""Reads the text around a table: the currency, unit, scale and totals that titles and footers state.

Such a statement is used, agrees with the table, or becomes a question. The patterns are model-written.
"""

import re
import unicodedata
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.control_totals import figure_text
from comity._api.documents.formats.questions import FIGURE_NAMES, Question
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.columns import readings_per_unit
from comity._api.documents.formats.tabular.grid import Cell, Kind
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.layout import Role
from comity._api.documents.formats.tabular.mapping import MASSES, SUMMED, digest
from comity._api.documents.formats.tabular.numbers import possible_numbers
from comity._api.documents.formats.tabular.rows import row_readings
from comity._api.messages import Message

_MAX_NOTE_CHARS = 1000
_WEIGHT = re.compile(r"\b(weights?|wt|mass|gross|net|[gn]\.? ?w|вес[аы]?|масс[аы]|брутто|нетто)\b|[毛净总]重|重量")
_NET, _GROSS = re.compile(r"\b(net|n\.? ?w|нетто)\b|净"), re.compile(r"\b(gross|g\.? ?w|брутто)\b|毛")
_MONEY = re.compile(
    r"currenc|amount|price|value|total|валют|сумм|цен[аы]|стоимост|итого|всего|币|金额|价|单位|[合总]计"
)
_IN = re.compile(r"\b(?:in|в) (\S+(?: \S+)?)")
_OTHER_MONEY = re.compile(r"\b(rate|bank|account|a/c|iban|курс\w*|банк\w*|р/с|иик)\b|汇率|银行|账[号户]")
_UNIT = re.compile(r"\b(units?|uom|qty|quantit\w+|ед|единиц\w+|кол-во|количеств\w+)\b|单位|数量")
_EACH = re.compile(
    r"\b((?<!as )per(?! (the|our|contract|invoice|order)\b)|each|max\w*|кажд\w+|одно\w+)\b"
    r"|[每单][箱件袋包]|\bпо \d|\bза 1\b|/ ?(ctn|bag|box|pc|меш|кор|[箱件袋])"
)
# What a note may speak of, and the figures that it would then be about.
_SUBJECTS = (
    (re.compile(rf"{_WEIGHT.pattern}|салма"), MASSES),
    (re.compile(r"\b(qty|quantit\w+|кол-во|количеств\w+)\b|数量"), ("quantity",)),
)
# The number of a paragraph, and the one of `per 1 drum`, are no figures.
_NO_FIGURE = re.compile(r"^\D{0,12}\d[.)、](?!\d)|(?<=per )1\b|(?<=за )1\b")
_PACKAGES = re.compile(r" ?(?:(?:cartons?|ctns?|packages?|pkgs?|мест[оа]?|короб\w+)\b|箱)")
_PACKAGES_LABEL = re.compile(r"(cartons|ctns|packages|pkgs|мест|[件箱]数)\W*$")
_NUMBER = re.compile(r"(?<![\d.,/-])\d+(?:[.,]\d+| \d{3}(?!\d))*(?![\d/%-])")
_SCALE = re.compile(
    r"\b(?:in|в) (?:thousands?|millions?|тыс|млн|миллион)|(?<![\d ]) ?\b(?:тыс|млн)\b|[(:] ?(?:thousand|million)"
    r"|(?<!\d)['’(]000\b|\b000['’]?s\b|(?<![\d ]) ?\b[x×] ?1,?000\b"
    r"|(?:单位|[(:]) ?(?:人民币)?(?:百万|万|千)(?=[美欧港]?元|坚戈|卢布|[吨个件只])"
)
_DOLLARS = frozenset({"AUD", "CAD", "HKD", "NZD", "SGD", "TWD"})
# For the usual meaning of a sign: the words that spell it out, and the other currencies that have the sign.
_SIGNS = {
    "USD": (re.compile(r"\bu\.?s|сша|美", re.IGNORECASE), _DOLLARS),
    "CNY": (re.compile(r"cny|rmb|юан|yuan|人民", re.IGNORECASE), frozenset({"JPY"})),
}


@dataclass(frozen=True, slots=True)
class Note:
    """The text of a row outside the items, in lower case."""

    row: int
    cells: list[Cell]
    text: str

    def find(self, what: Callable[[str], set[str]]) -> set[str]:
        """Look for units or currencies in a text that may be longer than a heading."""
        return {found for part in re.split(r"[|;,]", self.text) for found in what(part)}


class Notes:
    """What the rows above the headings, the rows of text and the labels of totals say about a table."""

    def __init__(self, table: Table) -> None:
        self._table = table
        self._notes = list(self._collect())
        self.currencies: set[str] = set()  # that are said to be those of the amounts
        self.mass_units: set[str] = set()
        self._mentioned: set[str] = set()
        units: set[str] = set()
        for note in self._notes:
            found = note.find(words.currencies_in)
            self._mentioned |= found
            if found and _states_currency(note):
                self.currencies |= found
                note.cells[-1].value.derive("value", "names the currency")
            # The unit of `1470 kg` is that figure's own.
            bare = Note(note.row, note.cells, re.sub(r"\d[\d.,]*[ |]*\w*", " ", note.text))
            if all(each.cell not in note.cells for each in table.header):  # a plate may begin with G or T
                units |= bare.find(words.mass_units_in)
            if _WEIGHT.search(note.text) and not _NUMBER.search(note.text):
                self.mass_units |= bare.find(words.mass_units_in)
        table.evidence["currency"] = " ".join(sorted(self._mentioned))
        table.evidence["mass_unit"] = " ".join(sorted(units))
        about_units = (note.text for note in self._notes if _UNIT.search(note.text) and not _NUMBER.search(note.text))
        table.evidence["unit"] = " ".join(about_units)[:200]
        # Words that are not understood may name a currency too. A confirmed layout compares only their labels.
        if not table.mapping.has_layout and (wording := self._wording()):
            table.evidence["currency"] = " ".join((*sorted(self._mentioned), f"text:{wording}"))
        table.evidence["scale"] = " ".join(scale[0] for note in self._notes if (scale := _SCALE.search(note.text)))

    def _wording(self) -> str:
        """Return a digest of the words around the table that are not understood. Numbers do not count."""
        understood = {each.cell for each in self._table.header}
        cells = (cell for note in self._notes for cell in note.cells if cell not in understood)
        texts = (cell.text for cell in cells if not words.is_total_label(cell.text))
        found = {word for text in texts for word in re.findall(r"[^\W\d_]+", text[:_MAX_NOTE_CHARS].casefold())}
        found = {word for word in found if words.unexplained(word, "")}
        return digest(" ".join(sorted(found))) if found else ""

    def doubt_new_labels(self) -> None:
        """Where the user chose the currency, a new line of text may name another."""
        understood = {each.cell for each in self._table.header}
        for note in (note for note in self._notes if note.cells[0] not in understood):
            if label := re.match(r"[^\W\d]{2,4}", note.text):
                why = Message("sheet.check_text", text=_shown(note))
                self._table.doubt(why, note.cells[0].value.path, fact=f"label {label[0]}", only_if_new=True)

    def _collect(self) -> Iterator[Note]:
        table = self._table
        figures = {table.columns[name][0] for name in (*SUMMED, "unit_price") if name in table.columns}
        for row, cells in sorted(table.sheet.rows.items()):
            role = table.layout.rows.get(row, Role.TEXT if row < min(table.layout.heading_rows, default=0) else "")
            if role not in (Role.TEXT, Role.TOTAL, Role.TOTAL_WITH_TARE, Role.TARE):
                continue
            own = [cell for _, cell in sorted(cells.items()) if cell.kind is not Kind.DATE]
            if role != Role.TEXT and any(cell.column in figures for cell in own):
                # The figures of a total row are checked in their columns.
                own = [cell for cell in own if not possible_numbers(cell.text)]
            if own and table.stated_role(row) != Role.SKIP:
                text = " | ".join(cell.text[:_MAX_NOTE_CHARS] for cell in own)[:_MAX_NOTE_CHARS]
                yield Note(row, own, unicodedata.normalize("NFKC", text).casefold())

    def currency_candidates(self, found: set[str], spelling: str) -> set[str]:
        """Return what a figure's currency may be, given what its cell and heading say, and how they spell it."""
        if len(found) != 1:
            return found or self.currencies
        (code,) = found
        if code in _SIGNS and not _SIGNS[code][0].search(spelling):
            # `$` and `¥` are the signs of several currencies.
            others = self._mentioned & _SIGNS[code][1]
            if others:
                return others if others == self.currencies else others | found
        return found if code in self.currencies else found | self.currencies

    def doubt_factors(self) -> None:
        """Doubt text which says that figures are in thousands, or for one package unless a total adds them up."""
        table = self._table
        totals = [row for row, role in table.layout.rows.items() if role == Role.TOTAL]
        for note in self._notes:
            if _SCALE.search(note.text) and not any(map(str.isdigit, table.mapping.multiply.values())):
                table.doubt(Message("sheet.ask_scale", text=_shown(note)), table.place(note.row), fact=note.text)
            text = _NO_FIGURE.sub(" ", note.text)
            if table.layout.rows.get(note.row, Role.TEXT) != Role.TEXT or _NUMBER.search(text):
                continue
            clauses = [each for each in re.split(r"[;。；]", note.text) if _EACH.search(each)]
            for subject, figures in _SUBJECTS:
                names = [name for name in figures if name in table.columns and any(map(subject.search, clauses))]
                names = [name for name in names if table.numbers(table.columns[name][0]).keys().isdisjoint(totals)]
                for key in (f"multiply.{name}" for name in names):
                    table.evidence[key] = f"{table.evidence.get(key, '')} {text}".strip()[:_MAX_NOTE_CHARS]
                names = [name for name in names if name not in table.mapping.multiply]
                if names and len(readings := readings_per_unit(table, names)) > 1:
                    table.doubt(Message("sheet.check_text", text=_shown(note)), table.place(note.row), readings, text)

    def check_totals(self, totals: dict[str, Any], sums: Mapping[str, Decimal]) -> None:
        """Compare the figures in the text with `totals`, or add the tare that the user says one of them gives."""
        table = self._table
        stated = [(note, *each) for note in self._notes for each in _figures(note)]
        stated.sort(key=lambda each: not table.stated_role(each[0].row))
        for note, names, numbers in stated:
            known = {name: getattr(totals[name], "amount", totals[name]) for name in names if name in totals}
            expected = {*known.values(), *(sums[name] for name in known if name in sums)}
            columns = (table.numbers(at) for name in known for at in table.columns.get(name, ()))
            expected |= {
                n for column in columns for row, n in column.items() if table.layout.rows.get(row) != Role.ITEM
            }
            if gross := known.get("gross_mass", Decimal(0)):
                expected.add(gross - sums.get("gross_mass", gross))  # the tare
            if not known or any(abs(number - each) <= Decimal("0.5") for number in numbers for each in expected):
                continue
            larger = [number for number in numbers if number > gross]
            with_tare = {"total_with_tare": larger[0]} if larger else {"tare": gross + max(numbers)}
            with_tare = with_tare if gross and len(larger) < 2 else {}
            if (role := table.stated_role(note.row)) in with_tare:
                totals["gross_mass"] = with_tare[role]
                note.cells[-1].value.take("gross_mass_kg")
                table.sheet.report.warn(Message("sheet.tare_included", mass=figure_text(with_tare[role] - gross, "kg")))
                continue
            name, total = known.popitem()
            message = Message("sheet.ask_note", text=_shown(note), name=FIGURE_NAMES[name], sum=figure_text(total, ""))
            readings, at = row_readings(table, note.row, *map(Role, with_tare), Role.SKIP), table.place(note.row)
            if all(each.path != at for each in table.sheet.report.questions):
                table.sheet.report.ask(Question(message, at, readings))


def _shown(note: Note) -> str:
    return f"{' '.join(cell.text for cell in note.cells)!r:.100}"


def _states_currency(note: Note) -> bool:
    if _OTHER_MONEY.search(note.text):
        return False
    after_in = (text for found in _IN.findall(note.text) for text in (found, found.split()[0]))
    named = any(words.as_currency(text.strip("()")) for text in (note.text, *after_in))
    return named or bool(_MONEY.search(note.text))


def _figures(note: Note) -> Iterator[tuple[tuple[str, ...], set[Decimal]]]:
    """For each mass, amount or number of packages of the whole, yield which figure it may be, and its values."""
    text, start = note.text, 0
    says_total = any(map(words.mentions_total, text.split("|")))
    for found in _NUMBER.finditer(text):
        label, rest, start = text[start : found.start()][-80:], text[found.end() :], found.end()
        after = "".join(re.findall(r"^[ |]*([^\W\d]+|[$¥€₸₽])", rest))
        numbers = possible_numbers(found[0])
        if not numbers or _EACH.search(f"{label}{found[0]}{rest[:12]}"):
            continue
        unit, is_labelled = words.as_mass_unit(after), bool(_WEIGHT.search(label))
        if _PACKAGES.match(rest) or (not after and _PACKAGES_LABEL.search(label)):
            if says_total or not after:
                yield ("packages",), numbers
        elif (unit and (is_labelled or says_total or words.mentions_tare(label))) or (is_labelled and not after):
            units = {unit} if unit else words.mass_units_in(label) or {"kg", "t"}
            is_net, is_gross = bool(_NET.search(label)), bool(_GROSS.search(label))
            names = MASSES if is_net == is_gross else ("net_mass",) if is_net else ("gross_mass",)
            yield names, {number * words.KILOGRAMS[each] for number in numbers for each in units}
        elif says_total and not _OTHER_MONEY.search(text) and not words.mentions_charge(text):
            is_amount = not after and re.search(r"(amount|value|сумм[ау]|стоимость|金额)\W*$", label)
            if is_amount or words.as_currency(after) or words.currencies_in(label[-12:]):
                yield ("value",), numbers
