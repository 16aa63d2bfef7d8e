"""The payloads of version 2 of `declaration`. Each accepts everything that version 1 accepts.

Version 2 adds dangerous goods, goods lists, the reason why the rest of a consignment will not leave, and events for
corrections.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.content_payloads import ATTACHMENTS, CONTENT_3, IMPORT_SCHEMAS, extended, optional
from comity._contracts.declaration.content_schemas import (
    CONTENT_2,
)
from comity._contracts.declaration.payloads import NUMBER, PARTICIPANT, SCHEMAS
from comity._contracts.kernel.schema import Field, Schema, map_of, text

_CONTENT_3 = map_of(CONTENT_3, name="content")

_REASON = Field("reason", text())
_CONTENT = Field("content", map_of(CONTENT_2, name="content"))
_REST = Field("rest", text(), False, "why the remaining goods will not leave; required unless all have left")


def _with_version_2_content(schema: Schema) -> Schema:
    """Return the schema with its `content` field changed to the version 2 type."""
    fields = (replace(each, type=_CONTENT.type) if each.name == "content" else each for each in schema.fields)
    return replace(schema, fields=tuple(fields))


SCHEMAS_2: dict[str, Schema] = {
    **{event: _with_version_2_content(schema) for event, schema in SCHEMAS.items()},
    "clear": Schema((*SCHEMAS["clear"].fields, _REST), meaning=SCHEMAS["clear"].meaning),
    "correct": Schema(
        (_CONTENT, _REASON),
        meaning="The home authority corrects a declaration after release. This creates a new version and keeps the "
        "status.",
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
        meaning="An officer reopens a closed declaration or reverts its release, if nothing has happened since.",
    ),
}


def _with_content_3(schema: Schema) -> Schema:
    return extended(schema, *(replace(field, type=_CONTENT_3) for field in schema.fields if field.name == "content"))


_DECLARANT = optional("declarant", PARTICIPANT, "the trader on whose behalf the home authority's system signs")

SCHEMAS_3: dict[str, Schema] = {
    **{event: _with_content_3(schema) for event, schema in SCHEMAS_2.items()},
    **{
        event: extended(_with_content_3(SCHEMAS_2[event]), _DECLARANT)
        for event in ("lodge", "request_amendment", "request_invalidation")
    },
    "attach": Schema(
        (ATTACHMENTS,),
        meaning="The declarant or either authority adds sealed files. The version and its recognition stay.",
    ),
    **IMPORT_SCHEMAS,
}
