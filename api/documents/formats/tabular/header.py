"""Reads a sheet's header: the invoice's number and date, the parties, the transport and the delivery terms.

A value follows its label: in the same cell, in the next one, or below it. A label may also head a column of the table.
What has no label is not guessed, except a container number with its check digit, and an Incoterm. The labels are
model-written.
"""

import datetime
import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from itertools import pairwise

from comity._api.documents.formats.model import INVOICE, Declaration, Document, Vehicle
from comity._api.documents.formats.questions import Interpretation
from comity._api.documents.formats.tabular.grid import Cell, Sheet, column_number
from comity._api.documents.formats.tabular.headings import HeaderValue, Table
from comity._api.documents.formats.tabular.identifiers import read_identifier, shown_text
from comity._api.documents.formats.tabular.mapping import NOT_READ, digest, name_key
from comity._api.documents.formats.tabular.units import Names
from comity._api.messages import Message, located, message_of
from comity._contracts.kernel.identifiers import IdentifierError, parse_container
from comity._ledger.parsing.codes import is_spreadsheet_number
from comity._ledger.parsing.text import UnparsableInput

NUMBER, DATE, CONSIGNOR, CONSIGNEE = "invoice.number", "invoice.date", "consignor.name", "consignee.name"
FIELD_NAMES = {
    NUMBER: Message("sheet.is_invoice_number"),
    DATE: Message("sheet.is_invoice_date"),
    CONSIGNOR: Message("sheet.is_consignor"),
    CONSIGNEE: Message("sheet.is_consignee"),
    "vehicles": Message("sheet.is_vehicle"),
    "containers": Message("sheet.is_container"),
    "incoterm": Message("sheet.is_terms"),
    "items[*].origin": Message("sheet.is_origin"),
}
_IDENTIFIERS = {NUMBER: "documents", "vehicles": "vehicles"}  # and the declaration's fields that they go into
# For each cell of a layout: its field, and the labels that propose it. The last counts only without the others.
CELLS = {
    "invoice_number": (NUMBER, ("number",), "bare_number"),
    "consignor": (CONSIGNOR, ("consignor", "seller"), ""),
    "consignee": (CONSIGNEE, ("consignee", "buyer"), "addressee"),
}
_NO = r"(?:\W{0,3}(?:(?:no|nr|number|n)(?![a-z])|[№#]|номер))"
_INVOICE = r"(?:invoice|inv(?=\.| ?(?:no|[№#]))|инвойс[ау]?|сч[её]т[ау]?(?:[- ]фактур[аыеу])?)"
_LABELS = {
    "date": rf"invoice date|date of invoice|дата {_INVOICE}|发票日期|date[d]?|дата|日期",
    "number": rf"{_INVOICE}{_NO}?|(?:№|номер) ?{_INVOICE}|发票(?:编?号码?)?",
    "consignor": "(?:the )?(?:consignor|shipper)|(?:грузо)?отправитель|发货[人方]",
    "seller": "(?:the )?(?:sellers?|exporter|supplier)|продавец|поставщик|экспорт[её]р|卖方|出口商",
    "consignee": "(?:the )?consignee|(?:грузо)?получатель|收货[人方]",
    "buyer": "(?:the )?(?:buyers?|importer)|sold to|bill to|(?:to )?messrs|покупатель|импорт[её]р|买方|进口商",
    "addressee": "to|кому|致",
    "vehicles": rf"(?:truck|vehicle|trailer|wagon|plate|автомобиль|авто|а/м|машина|прицеп|вагон){_NO}?"
    r"|(?:№|(?:гос\W*)?номер) ?(?:автомобиля|авто|а/м|машины|тс|прицепа|вагона)|гос\W*номер|车牌号?码?|车号",
    "origin": "(?:country of )?origin|страна происхождения|原产[国地]",
    "bare_number": "no|№|номер|编号",  # of the sheet itself, which its title names
    # These only end the value before them.
    "contract": rf"(?:contract|order|s/c|p/?o|l/c|контракт|договор){_NO}?|合同(?:编?号)?",
    "other": rf"add(?:ress)?|tel|phone|fax|e-?mail|attn|(?:delivery |price )?terms|(?:container|seal){_NO}?"
    "|bin|адрес|тел|бин|инн|условия поставки|контейнер|地址|电话|传真",
}
_ANY_LABEL = "|".join(f"(?P<{name}>{pattern})" for name, pattern in _LABELS.items())
_LABEL = re.compile(rf"(?<![a-zа-я])(?:{_ANY_LABEL})(?![a-zа-я])(?P<end>[ .)）]*[:：]?)", re.IGNORECASE)
BOX_NUMBER = re.compile(r"^[(（]?\d{1,2}[a-z]?[.)）、] ?(?=[^\W\d])")  # as in `7. Invoice date`
# Forms also write `7 Invoice date` and `1.2 Invoice date`, but a name or a plate can begin in the same way.
_POSSIBLE_BOX_NUMBER = re.compile(r"^[(（]?\d{1,2}(?:\.\d{1,2})*[a-z]?(?:[.)）、] ?| |(?=[\u3400-\u9fff]))(?=[^\W\d])")
_STARTS_AS_NUMBER = re.compile(r"[№# ]*(?:[A-ZА-Я]{1,5} (?:- )?)?(?=\w)[\w/.-]*\d")
# The comma of `2,6652E+19` ends nothing.
_AFTER_NUMBER = re.compile(
    r",(?!\d+[Ee]\+\d)|[;，；]| \(?(?:[a-zа-я]{2}|(?i:от|dated?|dd)\b)|日期| (?:[^\W\d]{4,} )?[^\W\d]{2,}[:：]|$"
)
_LOOSE_NUMBER = re.compile(rf"(?i){_INVOICE}\D{{0,30}}[№#] ?\S{{0,20}}\d")
_NO_VALUE = re.compile(r"^[A-Z]{2}\d\d[A-Z\d]{14,}$|^\d{20}$|[:：]")  # an account, or another label
_TITLE = re.compile(r"(?i)(\W*(commercial|proforma|коммерческий|商业|形式|invoice|инвойс|发票))+\W*")
_MONTHS = "jan|янв feb|фев mar|мар apr|апр may|ма[йя] jun|июн jul|июл aug|авг sep|сен oct|окт nov|ноя dec|дек"
_DATE = re.compile(
    r"(?P<y>20\d\d) ?[-./年] ?(?P<m>\d\d?) ?[-./月] ?(?P<d>\d\d?)"
    r"|(?P<d2>\d\d?)(?P<mark>[-./])(?P<m2>\d\d?)[-./](?P<y2>(?:20)?\d\d)(?!\d)"
    r"|(?P<d3>\d\d?)(?:st|nd|rd|th)?\W{1,3}(?P<m3>[^\W\d]{3,9})\W{1,3}(?P<y3>20\d\d)"
    r"|(?P<m4>[^\W\d]{3,9})\W{1,3}(?P<d4>\d\d?)(?:st|nd|rd|th)?\W{1,3}(?P<y4>20\d\d)",
    re.IGNORECASE,
)
_CONTAINER = re.compile(r"(?<![A-Z0-9])[A-Z]{3}U ?\d{6}[ -]?\d(?!\d)")
_TERMS = re.compile(r"(?<![A-Za-z])(EXW|FCA|FAS|FOB|CFR|CIF|CPT|CIP|DAP|DPU|DDP)(?![A-Za-z])[ ,-]*([^\W\d][\w .'-]*)?")
_AFTER_PLACE = re.compile(r"(?i)\s*\b(incoterms?|инкотермс|usd|cny|kzt|eur|total|price|value|amount|\d).*")
_AFTER_NAME = re.compile(
    r"(?i)[,，;](?! ?(ltd|limited|inc|llc|llp)\b|[^«\"]*\w[»\"]).*|(?<=\bltd\.) .*|(?<=\bltd) .*|(?<=有限公司).+"
    rf"| (?:{_LABELS['other']})\.?[:：].*"
)
_COMPANY = re.compile(
    r"(?i:\b(ltd|limited|inc|llc|llp|jsc|gmbh|corp|company)\b)|\b([TТ][OО]{2}|[OО]{3}|[ЗОП]?АО|ИП|ЖШС|ОсОО)\b|[«\"“]|公司"
)
# A word such as `Road` also occurs in names, so it needs a number beside it.
_STREET = (
    r"(?:road|rd|street|str?|avenue|ave|boulevard|blvd|lane|highway|building|bldg|floor|suite|room|box|проспект|дом)"
)
_ADDRESS = re.compile(
    rf"(?i)\s(?:no\.?|#)?\d[\w/-]* (?:\S+ ){{0,3}}{_STREET}\b|\s{_STREET}\b\.? (?:\S+ )?\d"
    r"|\s(?:ул|улица|пр-т|мкр|көшесі|даңғылы)\b|\s(?:г|пр)\. ?\w{3}|[路街道巷] ?\d+ ?号"
)
_MAKE = re.compile(r"^[^\W\d]{3,}[ .].*?(?<!\w)(?=\w{7,}$)(?=\w*[^\W\d])")  # or `trailer`, before a whole plate
_NO_NAME = re.compile(r"(?i)same\b|to (the )?order|(тот|он) же|同|[\W_]*$")
_LONGEST_CELL, _LONGEST_NAME, _LONGEST_ID, _MOST_ROWS = 400, 120, 35, 120


def is_only_label(text: str) -> bool:
    """Return whether a text has no other words than known labels and the number of their box."""
    return not any(map(str.isalnum, _LABEL.sub("", _POSSIBLE_BOX_NUMBER.sub("", text))))


def _labels(text: str) -> list[re.Match[str]]:
    """Return the labels in a cell. A word is one if a colon follows, or if the cell has nothing else."""
    found = list(_LABEL.finditer(text))
    if is_only_label(text):
        return found[-1:]
    labels: list[re.Match[str]] = []
    for each in found:
        has_colon = each["end"].endswith((":", "："))
        # `Due date` and `Bank of seller` are other labels, but `Commercial invoice` is not.
        script = "[a-z]" if each[0][0].isascii() else "[а-я]" if each[0][0] < "\u3400" else "[\u3400-\u9fff]"
        is_whole = bool(labels) or not re.search(f"(?i){script} ?$", text[: each.start()])
        is_apart = not re.search(r"[\d/-]$", text[: each.start()])
        has_number = is_apart and bool(_STARTS_AS_NUMBER.match(text[each.end() :]))
        if each["number"]:
            is_label = has_colon or each.end() == len(text) or has_number
            is_label = is_label and (is_whole or not each[0].lower().startswith("сч"))
        else:
            is_label = (has_colon and is_whole) or (has_number and bool(each["contract"]))
        labels += [each] if is_label else []
    return labels


def _name_of(label: re.Match[str]) -> str:
    return next(name for name in _LABELS if label[name])


def _labelled(sheet: Sheet, rows: list[int]) -> Iterator[tuple[str, str, Cell]]:
    """Yield each label's name, with the text and the cell of each value that it may have, the likeliest first."""
    for row in rows:
        cells = [cell for _, cell in sorted(sheet.rows[row].items())][:_MOST_ROWS]
        previous = ""
        for at, cell in enumerate(cells):
            text = cell.text[:_LONGEST_CELL]
            labels = _labels(text)
            for label, following in zip(labels, [*labels[1:], None], strict=False):
                name, value = _name_of(label), text[label.end() : following.start() if following else None].strip(" /")
                values = [(value, cell)] if value else []
                if not value and not following:
                    beside = _beside(cell, cells[at + 1 : at + 2], sheet.rows[row + 1] if row + 1 in rows else {}, name)
                    values = [(split_at_labels(each.text[:_LONGEST_CELL])[0], each) for each in beside]
                if not (name == "date" and previous == "contract" and len(label["date"]) <= len("dated")):
                    yield from ((name, *each) for each in values)
                previous = name if values else previous


def _beside(label: Cell, right: list[Cell], below: dict[int, Cell], name: str) -> list[Cell]:
    """A value is to the right of its label or, in a form with boxes, below it."""
    found = [each for each in (*right, below.get(label.column)) if each and not _starts_with_label(each.text)]
    can_ask = name not in ("date", "vehicles", "origin")
    if can_ask and found and _may_be_next_box(label, found[0]):
        return found  # as rivals, so that the user chooses
    if not can_ask and BOX_NUMBER.match(label.text):  # no plate or country begins like `7. Port`
        found = [each for each in found if not BOX_NUMBER.match(each.text) or _DATE.match(each.text)]
    if len(found) < 2 or not can_ask or re.search("[:：]", found[1].text):
        return found[:1]
    if found[0].column > (label.last_column or label.column) + 1:
        return found[::-1]
    return found[:1] if label.text.endswith((":", "：")) and found[0].column not in below else found


def _may_be_next_box(label: Cell, neighbour: Cell) -> bool:
    """Beside `1. Seller`, nothing tells the unknown label `7. Letter of credit` from the name `1. Maj AD`."""
    return all(_POSSIBLE_BOX_NUMBER.match(each.text) for each in (label, neighbour))


def _starts_with_label(text: str) -> bool:
    labels = _labels(_POSSIBLE_BOX_NUMBER.sub("", text[:_LONGEST_CELL]))
    return text.endswith((":", "：")) or (bool(labels) and not labels[0].start())


def labelled_columns(table: Table) -> dict[str, int]:
    """Return the columns that give an invoice, a consignee or a vehicle for each row."""
    found: dict[str, int] = {}
    for column in sorted(table.headings):
        heading = table.heading(column)[:_LONGEST_CELL]
        if not any(map(str.isalnum, _LABEL.sub("", heading))) and (labels := _labels(heading)):
            found.setdefault(_name_of(labels[0]), column)
    return {name: at for name, at in found.items() if name in ("number", "consignee", "buyer", "vehicles")}


def _rows_above(table: Table) -> list[int]:
    return [row for row in sorted(table.sheet.rows) if row < min(table.layout.heading_rows, default=0)][:_MOST_ROWS]


def propose_cells(table: Table, given_fields: Collection[str] = ()) -> None:
    """Fill in the layout's cells. One with a rival is in doubt, unless the user points at it or gives its field."""
    sheet, mapping, above, seller = table.sheet, table.mapping, _rows_above(table), ""
    labelled = [each for each in _labelled(sheet, above) if _is_value(*each[:2])]
    cells = [cell for row in above for cell in sheet.rows[row].values()]
    has_title = any(_TITLE.fullmatch(cell.text[:_LONGEST_CELL]) for cell in cells)
    for name, (field, labels, weak) in CELLS.items():
        found = [cell for label in labels for own, _, cell in labelled if own == label]
        found = found or [cell for own, _, cell in labelled if own == weak and (has_title or field != NUMBER)]
        found += [cell for cell in cells if found and field == NUMBER and _LOOSE_NUMBER.match(cell.text)]
        values = {} if labelled_columns(table).keys() & labels else {cell: _value_in(cell, name) for cell in found}
        # The seller may be named again as the payee, beside the number of its account.
        odd = {cell for cell, text in values.items() if name_key(text) == seller or _NO_VALUE.search(text)}
        odd |= {cell for cell in values if _heads_a_box(sheet, cell)}
        found, key = sorted(values, key=odd.__contains__), f"cells.{name}"
        if not (address := mapping.cells.get(name) or _recalled(table, name) or (found[0].address if found else "")):
            continue
        table.layout.cells[name] = table.to_keep[key] = address
        text = _value_in(cell, name) if (cell := sheet.cell(address)) else ""
        table.evidence[key] = _label_of(sheet, cell, name) if cell else ""
        seller = name_key(text) if field == CONSIGNOR else seller
        rivals = [each for each in found if name_key(values[each]) != name_key(text)][:5]
        fact = " ".join((key, *sorted(_label_of(sheet, each, name) for each in rivals), *re.findall("[:：]", text)))
        if cell and field != NUMBER and field not in (*given_fields, *mapping.fields) and _ADDRESS.search(text):
            why = Message("sheet.name_has_address", text=repr(text), field=field)
            table.doubt(why, cell.value.path, fact=why)
        if name in mapping.cells and address != NOT_READ and not text:
            table.ask(Message("sheet.empty_pointer", cell=address, name=FIELD_NAMES[field]), 0, [])
        elif name in mapping.cells or field in given_fields or field in mapping.fields:
            table.facts.append(digest(fact, 10))
        elif rivals or cell in odd or _NO_VALUE.search(text):
            choices = {address: text or "-"} | {each.address: values[each] for each in rivals}
            readings = [
                Interpretation(Message("text.located", place=at, text=own), {key: at}) for at, own in choices.items()
            ]
            why = Message("sheet.check_cell", name=FIELD_NAMES[field], text=f"{text!r:.60}")
            table.doubt(why, cell.value.path if cell else "", readings, fact)


def _heads_a_box(sheet: Sheet, cell: Cell) -> bool:
    """Beside a box that is left empty stands the label of the next one, with a number or its own value below it."""
    left = next((sheet.rows[cell.row][at] for at in range(cell.column - 1, 0, -1) if at in sheet.rows[cell.row]), None)
    above = sheet.rows.get(cell.row - 1, {}).get(cell.column)
    if not _starts_with_label(cell.text) and any(_may_be_next_box(each, cell) for each in (left, above) if each):
        return True
    if left is None or left.text.endswith((":", "：")) or _labels(cell.text[:_LONGEST_CELL]):
        return False
    return sheet.rows.get(cell.row + 1, {}).keys() & {left.column, cell.column} == {cell.column}


def _recalled(table: Table, name: str) -> str:
    """Find a saved cell by its label, since rows may have been added above it."""
    sheet, address = table.sheet, table.mapping.saved.get(f"cells.{name}", "")
    if address in ("", NOT_READ):
        return address
    label, column = table.mapping.basis.get(f"cells.{name}"), column_number(address.upper().rstrip("0123456789"))
    cells = (row[column] for row in sheet.rows.values() if column in row)
    found = [cell.address for cell in cells if _label_of(sheet, cell, name) == label and _value_in(cell, name)]
    if address.upper() in found or len(found) == 1:
        return address if address.upper() in found else found[0]
    table.doubt(Message("sheet.label_gone", name=FIELD_NAMES[CELLS[name][0]], cell=address))
    return ""


def _label_of(sheet: Sheet, cell: Cell, name: str) -> str:
    """Return a digest of the words before a value: in its cell, to its left or above it. Without any, of its own."""
    left = [each for at, each in sorted(sheet.rows[cell.row].items()) if at < cell.column][-1:]
    beside = (each.text for each in (*left, sheet.rows.get(cell.row - 1, {}).get(cell.column), cell) if each)
    label = cell.text[: max(cell.text.find(_value_in(cell, name)), 0)] or f"beside {next(beside)}"
    return digest(name_key(re.split(r"[:：\d]", label)[0]), 10)


def _value_in(cell: Cell, name: str) -> str:
    """Return the invoice number or the party in a cell, without its label and what follows it."""
    field, labels, weak = CELLS[name]
    text = "" if cell.is_broken else (shown_text(cell) if field == NUMBER else cell.text)[:_LONGEST_CELL]
    found = _labels(text)
    if own := [each for label in (*labels, weak) for each in found if _name_of(each) == label]:
        text = text[own[0].end() : next((each.start() for each in found if each.start() > own[0].start()), None)]
    elif text:
        text = re.sub(r"^[^\d,:：]{1,40}[:：]", "", split_at_labels(text)[0]).strip()
        if field == NUMBER and not _STARTS_AS_NUMBER.match(text):
            text = re.sub(r"^.*?[№#]|^\D*\s", "", text)
    text = text.strip(" /")
    if field != NUMBER:
        return party if len(party := _AFTER_NAME.sub("", text).strip()) <= _LONGEST_NAME else ""
    # All of it counts: `26 A` and `26 B` are two invoices.
    ends = [each.start() for each in _DATE.finditer(text) if text[: each.start()].endswith((" ", "("))]
    ends = [at for at in ends if re.search(r"\d", text[:at])]  # `FV 7/12/2026` only looks like a date
    end = min(*ends, *(each.start() for each in _AFTER_NUMBER.finditer(text)), len(text))
    return number if len(number := text[:end].strip("№# .(")) <= _LONGEST_ID else ""


def read_header(table: Table) -> list[HeaderValue]:
    """Return what the sheet says about the consignment, with the invoice and the parties from the layout's cells."""
    sheet, above, items, columns = table.sheet, _rows_above(table), table.layout.items, labelled_columns(table)
    below = [row for row, role in table.layout.rows.items() if role == "text"][-_MOST_ROWS:]
    first: dict[str, list[tuple[str, Cell]]] = {}
    footer = (each for each in _labelled(sheet, below) if each[0] in ("vehicles", "origin"))
    for name, text, cell in (*_labelled(sheet, above), *footer):
        if _is_value(name, text) and (name == "vehicles" or name not in first):
            first.setdefault(name, []).append((text, cell))
    for name, column in columns.items():
        cells = filter(None, map(table.column(column).get, items))
        first[name] = [(cell.text, cell) for cell in cells if _is_value(name, cell.text)] or first.get(name, [])
    found: list[HeaderValue] = []
    for name, (field, labels, _) in CELLS.items():
        listed = next(([cell for _, cell in first[each]] for each in labels if each in columns), [])
        own = filter(None, [sheet.cell(table.layout.cells[name])]) if name in table.layout.cells else listed
        values = [HeaderValue(field, text, cell) for cell in own if (text := _value_in(cell, name))]
        found += values if field == NUMBER or len({each.text for each in values}) == 1 else []
        if values and field == NUMBER:
            rest = "".join(split_at_labels(values[-1].cell.text[:_LONGEST_CELL].partition(values[-1].text)[2])[:1])
            dates = [(rest, values[-1].cell)] if _date(rest) else first.get("date", [])
            found += (HeaderValue(DATE, _date(text), cell) for text, cell in dates)
    for text, cell in first.get("vehicles", ()):
        parts = [text] if is_spreadsheet_number(text) else re.split(r"[/,;+，、]", text)
        plates = (_MAKE.sub("", each.strip()) for each in parts)
        found += (HeaderValue("vehicles", each, cell) for each in plates if _is_plate(each))
    found += (HeaderValue("items[*].origin", text, cell) for text, cell in first.get("origin", ()))
    found += _terms([cell for row in (*above, *below) for cell in sheet.rows[row].values()])
    found += _containers([cell for row in (*above, *items, *below) for cell in sheet.rows[row].values()])
    return list({(each.field, each.text): each for each in reversed(found)}.values())[::-1]


def _is_value(name: str, text: str) -> bool:
    if name in ("number", "bare_number"):
        return bool(_STARTS_AS_NUMBER.match(text)) and not _DATE.fullmatch(text)
    if name == "addressee":  # `To:` also heads a destination
        return bool(_COMPANY.search(_AFTER_NAME.sub("", text)))
    return bool(_date(text)) if name == "date" else not _NO_NAME.match(text)


def _is_plate(text: str) -> bool:
    """`2 trucks` and `20 t` are none."""
    is_words = re.search(r"(?<![\w-])[a-zа-я]+(?![\w-])", text)
    return len(text) <= _LONGEST_ID // 2 and bool(re.search(r"\d\d", text)) and not is_words


def _date(text: str) -> str:
    """Return the first date in ISO form. `02/11/2026` could be in February or in November, and gives none."""
    if not (found := _DATE.search(text)):
        return ""
    year, month, day = (next(filter(None, (found[f"{part}{n}"] for n in ("", 2, 3, 4)))) for part in "ymd")
    if not month.isdigit():
        month = str(next((n for n, name in enumerate(_MONTHS.split(), 1) if re.match(name, month.lower())), 0))
    readings = {(int(month), int(day))} | ({(int(day), int(month))} if found["mark"] in ("/", "-") else set())
    dates = []
    for reading in readings:
        with suppress(ValueError):
            dates.append(datetime.date(2000 + int(year[-2:]), *reading))
    return dates[0].isoformat() if len(dates) == 1 else ""


def split_at_labels(text: str) -> list[str]:
    return [
        text[start:end] for start, end in pairwise(sorted({0, len(text), *(each.start() for each in _labels(text))}))
    ]


def without_dates(text: str) -> str:
    return _DATE.sub(" ", text)


def _terms(cells: list[Cell]) -> list[HeaderValue]:
    found = [(each, cell) for cell in cells for each in _TERMS.finditer(cell.text[:_LONGEST_CELL])]
    if len({each[1] for each, _ in found}) != 1:
        return []
    terms, cell = found[0]
    place = terms[2] or ""
    if cell.text[terms.end() :].startswith((":", "：")):  # the next label follows the place
        place = place[: next((each.start() for each in _labels(f"{place}:")), 0)]
    return [HeaderValue("incoterm", f"{terms[1]} {_AFTER_PLACE.sub('', place):.{_LONGEST_ID}}".strip(" ."), cell)]


def _containers(cells: list[Cell]) -> Iterator[HeaderValue]:
    for cell in cells:
        for text in _CONTAINER.findall(cell.text[:_LONGEST_CELL]):
            with suppress(IdentifierError):
                parse_container(number := re.sub("[ -]", "", text))
                yield HeaderValue("containers", number, cell)


def texts_of(header: list[HeaderValue], field: str) -> list[str]:
    return [each.text for each in header if each.field == field]


def _has_unclear_end(party: HeaderValue) -> bool:
    """A line break or a comma may stand inside a name, or before the address."""
    if _ADDRESS.search(party.text):
        return True
    if party.cell.lines and not any(party.text in line for line in party.cell.lines):
        return True
    return f"{party.text}," in party.cell.text and not _COMPANY.search(party.text)


def unread_references(table: Table) -> list[str]:
    """Return the texts above the table that have a number and are not understood. One may name the invoice."""
    understood = {each.cell for each in table.header}
    cells = (cell for row in _rows_above(table) for cell in table.sheet.rows[row].values() if cell not in understood)
    texts = (cell.text[:_LONGEST_CELL] for cell in cells)
    return [text for text in texts if re.search(r"\d", text) and not _labels(text) and not _DATE.fullmatch(text)]


def apply_header(header: list[HeaderValue], declaration: Declaration, names: Names) -> list[HeaderValue]:
    """Put the values into the declaration, and return those that it took."""
    taken = []
    for each in header:
        to = each.field
        if to in _IDENTIFIERS:
            try:
                read_identifier(each.cell, each.text)
            except UnparsableInput as error:
                each.cell.value.fault(_IDENTIFIERS[to], message_of(error.message))
                continue
        if to == NUMBER:
            to = f"documents[{len(declaration.documents)}].number"
            declaration.documents.append(Document(INVOICE, each.text))
        elif to == DATE and len(declaration.documents) == 1:
            to, declaration.documents[0].date = "documents[0].date", datetime.date.fromisoformat(each.text)
        elif to in (CONSIGNOR, CONSIGNEE):
            (declaration.consignor if to == CONSIGNOR else declaration.consignee).name = each.text
            if _has_unclear_end(each):
                why = Message("sheet.check_name", text=repr(each.text), field=to)
                each.cell.value.report.warn(located(each.cell.value.path, why))
        elif to == "vehicles":
            declaration.vehicles.append(Vehicle(each.text))
        elif to == "containers":
            declaration.containers.append(each.text)
        elif to == "incoterm":
            declaration.incoterm, _, declaration.incoterm_place = each.text.partition(" ")
        elif country := names.country(each.text):
            for item in declaration.items:
                item.origin = item.origin or country
        else:
            continue
        each.cell.value.take(to)
        taken.append(each)
    return taken
