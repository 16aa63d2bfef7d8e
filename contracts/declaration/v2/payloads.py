"""The payloads of version 2 of `declaration`: those of version 1, with additions.

Promises: each accepts everything that version 1 accepts.

New are: dangerous goods in an item, the reason why the rest of a consignment does not come, and the events that correct
something.
"""

from __future__ import annotations

from dataclasses import replace

from comity.contracts.declaration.v1.payloads import CONTENT, GOODS_ITEM, MAX_GOODS_ITEMS, NUMBER, PARTICIPANT, SCHEMAS
from comity.contracts.kernel.dangerous_goods import PACKING_GROUPS, parse_danger_class, parse_un_number
from comity.contracts.kernel.identifiers import MAX_MASS_G, parse_hs
from comity.contracts.kernel.schema import Field, Schema, choice, identifier, integer, list_of, map_of, sha256, text

DANGEROUS = Schema(
    (
        Field("un", identifier(parse_un_number, "UN number"), meaning="four digits, as 1203 for petrol"),
        Field(
            "class",
            identifier(parse_danger_class, "class of dangerous goods"),
            False,
            "and division, as 2.1; the UN number implies it",
        ),
        Field("packing_group", choice(*PACKING_GROUPS), False, "where the goods have one"),
    )
)
_DANGEROUS = Field(
    "dangerous", map_of(DANGEROUS, name="dangerous goods"), False, "of dangerous goods; never committed to"
)
GOODS_ITEM_2 = Schema((*GOODS_ITEM.fields, _DANGEROUS))
# As many items as a customs declaration has.
MAX_LISTED_ITEMS = 999
MAX_LISTED_DANGERS = 99
GOODS_LIST = Schema(
    (
        Field("sha256", sha256(), meaning="of the goods list, which is sent before the statement"),
        Field("items", integer(1, MAX_LISTED_ITEMS), meaning="how many there are"),
        Field("mass_g", integer(1, MAX_LISTED_ITEMS * MAX_MASS_G), meaning="their net mass together"),
        Field(
            "hs",
            list_of(identifier(parse_hs, "HS code"), 1, MAX_LISTED_ITEMS, unique=True),
            meaning="each code once, in order",
        ),
        Field(
            "dangerous",
            list_of(map_of(DANGEROUS, name="dangerous goods"), 1, MAX_LISTED_DANGERS),
            False,
            "all dangerous goods among them, each once",
        ),
        Field(
            "sealed",
            list_of(choice("description", "value"), 1, 2, unique=True),
            False,
            "fields of items that the list commits to",
        ),
    )
)


def _in_content(field: Field) -> tuple[Field, ...]:
    if field.name != "goods":
        return (field,)
    items = list_of(map_of(GOODS_ITEM_2, name="goods item"), 1, MAX_GOODS_ITEMS)
    listed = Field("goods_list", map_of(GOODS_LIST, name="goods list"), False, "in the place of `goods`: a file")
    return (replace(field, type=items, required=False), listed)


CONTENT_2 = Schema(
    tuple(field for each in CONTENT.fields for field in _in_content(each)), exactly_one=("goods", "goods_list")
)
_REASON = Field("reason", text())
_CONTENT = Field("content", map_of(CONTENT_2, name="content"))
_REST = Field("rest", text(), False, "why what has not left does not come any more; to be given unless all has left")


def _today(schema: Schema) -> Schema:
    """The same fields, a content being one of today."""
    fields = (replace(each, type=_CONTENT.type) if each.name == "content" else each for each in schema.fields)
    return replace(schema, fields=tuple(fields))


SCHEMAS_2: dict[str, Schema] = {
    **{event: _today(schema) for event, schema in SCHEMAS.items()},
    "clear": Schema((*SCHEMAS["clear"].fields, _REST), meaning=SCHEMAS["clear"].meaning),
    "correct": Schema(
        (_CONTENT, _REASON),
        meaning="The home authority corrects a declaration after release: a new version, the status stays.",
    ),
    "correct_number": Schema(
        (
            Field("wrong", NUMBER, meaning="the number that was given wrongly, which becomes free"),
            Field("number", NUMBER, False, "the right one; left out where the declaration needs none any more"),
            _REASON,
        ),
        meaning="An authority corrects a number that it gave.",
    ),
    "name_carrier": Schema(
        (
            Field(
                "carrier", PARTICIPANT, False, "participant id of the carrier, who may then read it; none if left out"
            ),
            _REASON,
        ),
        meaning="The declaration gets another carrier, or none. The earlier carrier can no longer read it.",
    ),
    "reopen": Schema(
        (_REASON,),
        meaning="An officer takes back the end or the release of a declaration, if nothing has happened since.",
    ),
}
