"""Gives each general event the fields of its special cases, under `Rules.general_events_suffice`."""

from collections.abc import Mapping
from dataclasses import replace

from comity._contracts.escort.special_cases import ENDINGS, GENERAL_FORMS, RECOVERY_NOTE
from comity._contracts.kernel.notes import NOTE_KINDS
from comity._contracts.kernel.schema import Field, Schema, choice

_RESULT = Field(
    "result",
    choice(*ENDINGS),
    meaning="`cancelled` before the start; `returned` from the border, with the goods; `aborted` after a stop or a "
    "delay; `abandoned` after a long silence",
)
_MEANINGS = {
    "accept": "The destination side reads the seals, weighs, and reports any other difference. If nothing differs and "
    "nothing is open, custody and liability pass.",
    "read": "Either side records what it saw, in any phase. Differences become findings. What the side with custody "
    "sees leaving after the handover is free for the next movement.",
    "amend": "Customs of the side with custody restates parts of the movement. What is left out stays.",
    "note": "Adds a result, a pending result or a reference, in any phase. Only the kind `recovery` changes the state: "
    "it says that customs has begun to recover what is owed.",
}
# `resume` and `send_back` keep their reason, and the seals that a stop or an unloading has made necessary.
_RESTATING = (
    *("vehicle", "truck", "trailer", "manned", "containers", "taken_off", "removed", "removals_before"),
    *("mass_g", "tare_g", "quantities", "limit_s"),
)


def generalised(schemas: Mapping[str, Schema]) -> dict[str, Schema]:
    """Return the payloads with `end` and the further fields, and with the special cases marked."""

    def fields(event: str, *names: str) -> tuple[Field, ...]:
        return tuple(each for each in schemas[event].fields if each.name in names)

    (leaving,) = fields("seen", "containers")
    added = {
        "accept": fields("accept_with_differences", "note", "found", "by_line"),
        "read": (
            *fields("seen", "fix", "vehicle_left", "here"),
            replace(leaving, name="containers_left"),
            *fields("discrepancy", "by_declaration"),
        ),
    }
    found = {
        event: replace(
            schema,
            fields=(*schema.fields, *added.get(event, ())),
            meaning=_MEANINGS.get(event, schema.meaning),
            superseded_by=GENERAL_FORMS.get(event, ()),
        )
        for event, schema in schemas.items()
    }
    kind, *others = found["note"].fields
    found["note"] = replace(found["note"], fields=(replace(kind, type=choice(*NOTE_KINDS, RECOVERY_NOTE)), *others))
    found["end"] = Schema((_RESULT, *schemas["abort"].fields), meaning="One side ends the movement early.")
    for event in ("resume", "send_back"):
        found[event] = _superseding(found[event], _RESTATING, "`escort.amend`")
    found["rule"] = _superseding(found["rule"], ("goods_g", "shares", "removed"), "`account`")
    return found


def _superseding(schema: Schema, names: tuple[str, ...], general: str) -> Schema:
    marked = (replace(each, superseded_by=general) if each.name in names else each for each in schema.fields)
    return replace(schema, fields=tuple(marked))
