"""Reads a fleet's tares from a workbook or CSV.

### Lists of tares

To attest the empty masses of many vehicles at once, an officer uploads [a spreadsheet](docs/reference/spreadsheets.md),
with one tractor, trailer or container in each row. A file with two columns of plates is refused. The headings may also
be Russian, Kazakh or Chinese.

| column | content |
| --- | --- |
| `plate` | [the plate](#plates), or a container's number |
| `tare` | 1 to 40 t; in kilograms, unless the heading, the cell or a column `unit` names another unit |
| `country`, `tag` | optional: the plate's country, and the vehicle's radio tag |
| `carrier` | optional: the id of the firm that operates it, such as `kz/zhetysu-trans`; a firm's name is ignored |
| `type` | required for a container, such as `45G1` |

A row is left out if it is hidden, struck out or listed twice, or if its plate is impossible or has a word such as
`Total`. A row is also left out if it differs from what a colleague has proposed, or from what the other side has
attested.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import product
from typing import Any

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import ListReader, ListRow, bare_text
from comity._api.documents.formats.tabular.identifiers import read_identifier
from comity._api.documents.formats.tabular.mapping import ColumnMapping
from comity._api.documents.formats.tabular.numbers import is_placeholder, possible_numbers, split_number
from comity._api.documents.formats.tabular.units import Names
from comity._api.documents.formats.tabular.vocabulary import KILOGRAMS, as_mass_unit, mass_units_in
from comity._api.messages import Message, message_of
from comity._contracts.equipment.record import is_container
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import plate_doubt, typed_equipment
from comity._contracts.payloads import SCHEMAS
from comity._ledger.parsing.codes import LOOK_ALIKES, normalise_code
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.statement import is_participant_id

_HEADINGS = {
    "plate": (
        *("plate", "numberplate", "platenumber", "licenceplate", "licenseplate", "trailer", "container"),
        *("госномер", "регномер", "регистрационныйномер", "номертс", "грнз", "прицеп", "номерприцепа", "контейнер"),
        *("мемлекеттікнөмір", "тіркеме", "车牌", "车牌号", "车牌号码", "号牌号码", "挂车", "挂车号牌", "箱号"),
        *(
            "挂车号",
            "挂车号码",
            "挂车车牌",
            "挂车车牌号",
            "trailerplate",
            "trailernumber",
            "полуприцеп",
            "госномерприцепа",
        ),
    ),
    "tare_g": (
        *("tare", "tareweight", "emptymass", "emptyweight", "тара", "массатары", "собственнаямасса"),
        *("массабезнагрузки", "меншіктімасса", "皮重", "自重", "整备质量"),
    ),
    "country": ("country", "страна", "ел", "елі", "国家", "国籍"),
    "tag": ("tag", "radiotag", "rfid", "метка", "радиометка", "радиобелгі", "电子标签", "射频标签"),
    "carrier": ("carrier", "carrierid", "перевозчик", "тасымалдаушы", "承运人"),
    "type": ("type", "containertype", "тип", "типконтейнера", "түрі", "类型", "箱型"),
}
_TRACTOR_HEADINGS = ("tractor", "тягач", "тартқыш", "车号", "牵引车", "主车")
_TOWED_HEADING = re.compile("trailer|container|прицеп|контейнер|тіркеме|挂车|箱号")
# Beside a column of trailers, any number under such a heading is a tractor's, whatever its form.
_TRACTOR_NUMBER_HEADING = re.compile(
    "((гос|рег)?номер|грнз)?(truck|lorry|tractor|тягача?|грузовика?|тартқыш|牵引车|主车|车头)"
    "(plate|reg|registration|车?牌)?(no|number|нөмірі|号[码牌]?)?"
)
# `typed_equipment` needs the country of these plates.
_NEIGHBOURS_PLATE = re.compile(
    r"[A-Z]\d{3}[A-Z]{2}\d{2,3}"  # Russia
    r"|\d{2}(KG)?\d{3}[A-Z]{3}|\d{2}[A-Z]\d{3}[A-Z]{2}"  # Kyrgyzstan and Uzbekistan
    r"|[A-Z]\d{3}[A-Z]{3}"  # Kazakhstan's former series
    r"|\d{4}(?!KG)[A-Z]{2}0\d"  # Tajikistan
)
# Plates of Russian trailers, Belarus and Turkmenistan. A document's series and number can have the same form.
_PLATE_OR_DOCUMENT = re.compile(r"[ABCEHKMOPTXY]{2}\d{6}|[ABCEHIKMOPTX]{2}\d{4}[1-8]|[A-Z]{2}\d{4}(AG|AH|BN|DZ|LB|MR)")
# Chinese has no spaces, so a plate may stand in the middle of a word.
_CHINESE_PLATE = re.compile(r"[\u4e00-\u9fff][A-Z][·\s-]?[A-Z0-9]{4,6}挂?")
_MAX_PLATE_WORDS = 4
# With a column of countries, any text would pass for a plate: a total's label, or a plate with the vehicle's make.
_WHOLE_PLATE = rf"(\d{{3}}[A-Z]{{2,3}}\d\d|{_NEIGHBOURS_PLATE.pattern})"
_WORD_IN_PLATE = re.compile(rf"^KZ/.*[^\W\d]{{4}}|/{_WHOLE_PLATE}[^\W\d]|[^\W\d]{{3}}{_WHOLE_PLATE}$")
# MAZ-5440 or a ticket's WB-1042 has the form of a fleet number. Only the heading or a known name tells them apart.
_MODEL_OR_DOCUMENT_HEADING = re.compile(
    "make|model|марка|модел|品牌|型号|车型|passport|certificate|ticket|паспорт|свидетельств|талон|куәлі|行驶证|磅单",
    re.IGNORECASE,
)
# So has a firm's own number for the row's vehicle, such as INV-2207.
_OWN_NUMBER_HEADING = re.compile(
    r"\b(inv|инв)\b|inventory|asset|internal|garage|инвентар|гараж|внутренн|түгендеу|мүкәммал|资产|自编|内部",
    re.IGNORECASE,
)
_TRACTOR_WORD = re.compile("truck|lorry|tractor|тягач|грузовик|тартқыш|牵引车|主车|车头")
_MODEL_OR_EMISSION_CLASS = re.compile(
    r"\b(kamaz|maz|kraz|gaz|zil|ural|камаз|маз|краз|газ|зил|урал|daf|man|faw|howo|volvo|scania|actros|euro|евро)-\d+\b",
    re.IGNORECASE,
)
# 单位 alone also means a firm.
_UNIT_HEADINGS = ("unit", "units", "uom", "едизм", "единицаизмерения", "өлшембірлігі", "计量单位", "重量单位")
_TYPES = {described.name: described.type for described in SCHEMAS["equipment.register"].fields}
# The ledger takes more, but among hundreds of rows nobody sees that a zero is missing or doubled.
_USUAL_TARES_G = range(1_000_000, 40_000_001)


def _without_unit(heading: str) -> str:
    return bare_text("".join(word for word in re.split(r"[\W_]+", heading[:80]) if not as_mass_unit(word)))


_READER = ListReader(_HEADINGS, ("plate", "tare_g"), "tare_list.no_heading", _without_unit)


@dataclass(slots=True)
class ListedTare:
    """One row. `subject` is the plain plate, and `particulars` are fields of `equipment.register`."""

    row: int
    subject: str
    particulars: dict[str, Any] = field(default_factory=dict)
    problem: Message | None = None


def read_tare_list(data: bytes, encoding: str = "") -> list[ListedTare]:
    """Read every row. Raises FormatError if the file has no such table."""
    names = Names(ColumnMapping(), CodeTables())
    listed = [_listed(row, names) for row in _READER.read(data, encoding)]
    first_rows: dict[str, ListedTare] = {}
    for tare in listed:
        for value in filter(None, (tare.subject, tare.particulars.get("tag"))):
            first = first_rows.setdefault(value, tare)
            if first is not tare:  # either may be the wrong one
                tare.problem = tare.problem or Message("tare_list.repeated", got=value, row=first.row)
                first.problem = first.problem or Message("tare_list.repeated", got=value, row=tare.row)
    return listed


def _refuse_second_vehicle(row: ListRow) -> None:
    """The tare of such a row could be that of either vehicle, or of both together."""
    own_plate = row.cells["plate"].text if "plate" in row.cells else ""
    is_towed = _TOWED_HEADING.search(bare_text(row.headings[row.columns["plate"]].text))
    for cell in row.unread:
        heading = row.headings.get(cell.column)
        if heading is not None and _READER.column_of(heading.text):
            raise FormatError("malformed", Message("tare_list.two_columns"), where=heading.value.path)
        title = heading.text if heading else ""
        names_vehicle = _without_unit(title) in _TRACTOR_HEADINGS and not is_placeholder(cell.text)
        text = _MODEL_OR_EMISSION_CLASS.sub("", cell.text[:80])
        is_tractor_column = is_towed and _TRACTOR_NUMBER_HEADING.fullmatch(bare_text(title))
        has_tractor_number = is_tractor_column and re.search("[0-9]", cell.text)
        other_vehicle = _TRACTOR_WORD if is_towed else _TOWED_HEADING
        is_own_number = _OWN_NUMBER_HEADING.search(title) and not other_vehicle.search(bare_text(title))
        expects_other_code = bool(is_own_number or _MODEL_OR_DOCUMENT_HEADING.search(title))
        has_plate = _has_plate(text, expects_other_code=expects_other_code)
        if (names_vehicle or has_tractor_number or has_plate) and bare_text(cell.text) != bare_text(own_plate):
            problem = Message("tare_list.second_plate", column=repr(title[:40]), got=repr(cell.text[:40]))
            raise FormatError("malformed", problem, where=cell.value.path)


def _has_plate(text: str, *, expects_other_code: bool) -> bool:
    """Return whether a cell has a plate or a container's number, alone or beside other words such as a make."""
    for candidate in _possible_plates(text):
        code = bare_text(candidate).upper().translate(LOOK_ALIKES)
        if _NEIGHBOURS_PLATE.fullmatch(code) or (_PLATE_OR_DOCUMENT.fullmatch(code) and not expects_other_code):
            return True
        with suppress(IdentifierError):
            subject = typed_equipment(candidate)
            is_other_code = expects_other_code and subject.startswith("fleet/")
            if re.search("[0-9]", subject) and not is_other_code and not plate_doubt(subject):
                return True
    return False


def _possible_plates(text: str) -> Iterator[str]:
    yield from _CHINESE_PLATE.findall(text)
    # A slash follows a plate's country, or stands between two plates.
    for separators in (r"[\s,;()]+", r"[\s,;()/+:]+"):
        words = re.split(separators, text)
        for start, length in product(range(len(words)), range(1, _MAX_PLATE_WORDS + 1)):
            yield " ".join(words[start : start + length])


def _listed(row: ListRow, names: Names) -> ListedTare:
    _refuse_second_vehicle(row)
    texts = {name: cell.text for name, cell in row.cells.items() if not is_placeholder(cell.text)}
    listed = ListedTare(row.number, texts.get("plate", "")[:80])
    is_struck = any((row.number, position) in row.sheet.struck for position in row.columns.values())
    if is_struck or row.number in row.sheet.hidden_rows:
        listed.problem = Message("tare_list.hidden")
    else:
        listed.problem = (
            _read_identifiers(row, texts)
            or _read_plate(listed, texts.get("country", ""), names)
            or _read_particulars(listed, row, texts)
        )
    return listed


def _read_identifiers(row: ListRow, texts: dict[str, str]) -> Message | None:
    try:
        texts |= {name: read_identifier(row.cells[name]) for name in ("plate", "tag") if name in texts}
    except UnparsableInput as error:
        return message_of(error.message)
    return None


def _read_plate(listed: ListedTare, country: str, names: Names) -> Message | None:
    with suppress(IdentifierError):
        typed = listed.subject
        listed.subject = typed_equipment(typed, country and (names.country(country) or country))
        if doubt := plate_doubt(listed.subject):
            return Message(doubt, plate=listed.subject)
        # Digits are looked for in the cell, since a Cyrillic З is read as 3.
        has_word = _WORD_IN_PLATE.search(listed.subject) or not any(map(str.isdigit, typed))
        has_word = has_word and not listed.subject.startswith("fleet/")
        return Message("tare_list.not_only_plate", got=repr(typed[:40])) if has_word else None
    return Message("tare_list.bad_plate", got=repr(f"{country:.40} {listed.subject}".strip()))


def _read_particulars(listed: ListedTare, row: ListRow, texts: dict[str, str]) -> Message | None:
    if _is_tare_split(row):
        return Message("tare_list.split_number")
    heading = row.headings[row.columns["tare_g"]].text
    units, unit_texts = _possible_units(row)
    tare_g = _tare_g(texts.get("tare_g", ""), units)
    if tare_g is None:
        context = ", ".join([f"{heading:.40}", *(f"{text!r:.20}" for text in unit_texts)])
        return Message("tare_list.bad_tare_g", got=f"{texts.get('tare_g', '')!r:.40} ({context})")
    if tare_g not in _USUAL_TARES_G:
        return Message("tare_list.unusual_tare", got=tare_g // 1000)
    values: dict[str, Any] = {"tare_g": tare_g}
    if is_container(listed.subject):
        values["type"] = normalise_code(texts.get("type", "")).upper()
    elif "tag" in texts:
        values["tag"] = normalise_code(texts["tag"]).upper()
    for name, value in values.items():
        if not _TYPES[name].fits(value):
            code = "tare_list.bad_tag" if name == "tag" else "tare_list.bad_type"
            return Message(code, got=f"{texts.get(name, '')!r:.40}")
    if is_participant_id(carrier := texts.get("carrier", "").lower()) and "/" in carrier:
        values["carrier"] = carrier
    listed.particulars = values
    return None


def _is_tare_split(row: ListRow) -> bool:
    """Between commas, an unquoted `8,4` becomes two cells, and pushes the row past its headings."""
    cells = row.sheet.rows[row.number]
    following = cells.get(row.columns["tare_g"] + 1)
    widths = row.sheet.widths  # these also count empty cells
    is_wider = widths.get(row.number, 0) > widths.get(row.headings[row.columns["tare_g"]].row, 0)
    is_whole_tonnes = "tare_g" in row.cells and len(row.cells["tare_g"].text) <= 2
    is_shifted = (is_wider and is_whole_tonnes) or max(cells) > max(row.headings)
    return following is not None and following.text[:1].isdigit() and is_shifted


def _possible_units(row: ListRow) -> tuple[set[str], list[str]]:
    """Return the units that a bare tare could have, and the text of the other cells that name one.

    A column of units belongs to the tare if it follows it. A unit elsewhere may be that of another mass.
    """
    unit_columns = {column for column, heading in row.headings.items() if bare_text(heading.text) in _UNIT_HEADINGS}
    if unknown := [cell.text for cell in row.unread if cell.column in unit_columns and not as_mass_unit(cell.text)]:
        return set(), unknown
    column = row.columns["tare_g"]
    units = mass_units_in(row.headings[column].text.replace("_", " "))
    if column + 1 in unit_columns:
        texts = [cell.text for cell in row.unread if cell.column == column + 1] or [""]
    else:
        texts = [cell.text for cell in row.unread if as_mass_unit(cell.text)]
        units = units or {as_mass_unit("kg")}
    return units | {as_mass_unit(text) for text in texts}, texts


def _tare_g(text: str, possible_units: set[str]) -> int | None:
    """Of the two meanings of `8,200`, only one can be a tare."""
    digits, unit = split_number(text) or ("", "")
    units = {as_mass_unit(unit)} if unit else possible_units
    masses_g = (round(number * KILOGRAMS.get(code, 0) * 1000) for number in possible_numbers(digits) for code in units)
    possible_g = set(filter(_TYPES["tare_g"].fits, masses_g))
    return possible_g.pop() if len(possible_g) == 1 else None
