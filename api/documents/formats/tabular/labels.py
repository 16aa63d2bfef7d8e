"""Doubts a description or a party that looks like a label of the form. The words are model-written."""

import re
from collections.abc import Collection, Sequence

from comity._api.documents.formats.questions import Interpretation
from comity._api.documents.formats.tabular.grid import column_letters
from comity._api.documents.formats.tabular.header import BOX_NUMBER, CONSIGNEE, CONSIGNOR, FIELD_NAMES, is_only_label
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.listing import Line
from comity._api.messages import Message

_NAME_LABEL = re.compile(
    r"(?i)(description of )?(the )?goods|(goods |product )?description|commodity|(company )?name( (and|&) address)?"
    r"|(наименование|описание)( товар(а|ов))?|товары?|品名|(货物|商品|公司)?名称|货物描述"
)
# Waybills and delivery notes have a box for a party's code beside its line, and a caption below it.
_PARTY_CAPTION = re.compile(
    r"(?i)(код )?(по )?(ок(по|уд|дп|вэд)|огрн|инн|кпп|бин|иин|рнн|бсн|жсн)\b[\W\d]*(\b(кпп|бин|иин)\b[\W\d]*)?"
    r"|коды?|\(?(полное )?наименование( организации)?\b.*|\(?организация(-\w+)?\)?|\([^()]*\)?"
)


def doubt_labels(table: Table, lines: Sequence[Line], given_fields: Collection[str]) -> None:
    """Ask about each such value, unless the user has given its field or pointed at its cell."""
    given = {*given_fields, *table.mapping.fields, *(f"{name}.name" for name in table.mapping.cells)}
    for party in table.header:
        is_proposed = party.field in (CONSIGNOR, CONSIGNEE) and party.field not in given
        if is_proposed and _is_no_name(party.text):
            why = Message("sheet.looks_like_label", name=FIELD_NAMES[party.field], text=f"{party.text!r:.60}")
            table.doubt(why, party.cell.value.path, fact=why)
    # Goods are often numbered, and a truck or a container can be goods, so fewer texts count as labels here.
    for position, line in enumerate(() if table.is_nameless else lines):
        text = line.text("description")
        if f"items[{position}].description" not in given and _looks_like_label(text):
            why = Message("sheet.looks_like_label", name=Message("sheet.is_description"), text=f"{text!r:.60}")
            table.doubt(why, line.place("description"), _other_description(table, line))


def _is_no_name(text: str) -> bool:
    is_of_form = BOX_NUMBER.match(text) or _PARTY_CAPTION.fullmatch(text)
    return bool(is_of_form) or _looks_like_label(text) or is_only_label(text)


def _looks_like_label(text: str) -> bool:
    return text.endswith((":", "：")) or bool(_NAME_LABEL.fullmatch(BOX_NUMBER.sub("", text)))


def _other_description(table: Table, line: Line) -> list[Interpretation]:
    """Offer the next cell of the row, if it has words."""
    cells = table.sheet.rows[line.row.number]
    column = min((at for at in cells if at > max(table.columns["description"])), default=None)
    if column is None or not any(map(str.isalpha, cells[column].text)):
        return []
    label = Message("text.located", place=cells[column].address, text=cells[column].text[:60])
    return [Interpretation(label, {"columns.description": column_letters(column)})]
