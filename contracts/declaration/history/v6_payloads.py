"""The optional fields that version 6 adds. Their descriptions must suffice for a program that reads nothing else."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from comity._contracts.declaration.field_forms import SEALED_GROUPS
from comity._contracts.declaration.payloads import MAX_MOVEMENTS_NAMED
from comity._contracts.declaration.procedure_marks import PROCEDURE_MARKS, RELEASE
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, identifier, list_of

_PROCEDURE = Field(
    "procedure",
    choice(RELEASE, *PROCEDURE_MARKS.values()),
    False,
    "what is asked for the goods: `release`; `storage` in a customs warehouse or free zone; release `from_storage`; "
    "`back_to_storage` after a release; `refusal` (destruction, abandonment or return); `late_refusal` (the same, of "
    "released goods); `other`; or `unknown`, which an officer then settles. All but `release` need `figures`",
)
_SHARED = Field("shared", boolean(), False, "true if the import also covers other exports, which may have its number")
_REFUSED = Field(
    "refused",
    boolean(),
    False,
    "true if the goods are refused, false if only the declaration is withdrawn. If it is left out, the reason codes "
    "`health` and `goods_differ` mean true, and otherwise an officer may be asked. A system cannot say false of an "
    "approved refusal",
)
_FREES = Field(
    "frees",
    list_of(identifier(parse_mrn, "MRN"), 0, MAX_MOVEMENTS_NAMED, unique=True),
    False,
    "the refused trucks that `movements` leaves out on purpose; a system frees no truck without it",
)
_REVEALS = Field(
    "reveals",
    list_of(choice(*SEALED_GROUPS), 1, len(SEALED_GROUPS), unique=True),
    False,
    "the sealed groups that this content may publish for ever; only if the declarant itself signs",
)
_FIELDS = {
    "declare_import": (_PROCEDURE, _SHARED),
    "amend_import": (_PROCEDURE,),
    "cancel_import": (_REFUSED,),
    "assign_import": (_FREES,),
    "correct_number": (_SHARED,),
    "request_amendment": (_REVEALS,),
}
_MEANINGS = {
    "declare_import": "The partner records one of its own import declarations for these goods. Without a `procedure` "
    "it asks for a release. If it covers several exports, send it for each with `shared` and only that export's "
    "figures, and send every later decision for each too.",
    "amend_import": "The partner adds or replaces all figures of an import declaration. Unless the import asks for a "
    "release, state its `procedure` again.",
    "release_import": "The partner approves the `procedure` of an import declaration, whether that is a release, "
    "storage or a destruction. If an approved refusal concerns a whole load, end it with `cancel_import` and "
    "`refused` true.",
    "cancel_import": "The partner cancels an import declaration, and says with `refused` whether it refuses the goods. "
    "If the export has several trucks, name the refused ones with `assign_import`.",
}


def extended_schemas(version_5: Mapping[str, Schema]) -> dict[str, Schema]:
    return {
        event: replace(old, fields=(*old.fields, *_FIELDS.get(event, ())), meaning=_MEANINGS.get(event, old.meaning))
        for event, old in version_5.items()
    }
