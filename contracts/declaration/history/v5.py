"""Version 5 of `declaration`, which trusts the signing program for what version 6 checks itself.

It has no procedures, shared numbers, express refusals or retractions. It protects sealed fields one by one, and not in
groups, and it lets notes fill a record.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from typing import Any

from comity._contracts.declaration import additions
from comity._contracts.declaration.history.v6 import SCHEMAS_6, declaration_6
from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    NONE,
    RECOGNISED,
    REFUSED,
    REGISTERED,
    RELEASED,
    WITHDRAWN,
    Content,
    content_of,
    number_key,
)
from comity._contracts.declaration.rules import (
    amendments,
    content,
    decisions,
    import_trucks,
    imports,
    lodging,
    movements,
    notes,
    number_corrections,
    numbers,
    recognition,
    representation,
)
from comity._contracts.declaration.rules.amendments import track_content
from comity._contracts.declaration.rules.decisions import reason_is_given, subject_is_current
from comity._contracts.declaration.rules.imports import receipt_is_not_outdated
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.declaration.sealed_field_rules import open_fields, sealed_field_kinds
from comity._contracts.governance.legal_basis import legal_basis_is_valid_today
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.kernel.machine import Context, Contract, Guard, refusals, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import in_order

_MEANINGS = {
    "declare_import": "The partner records one of its own import declarations for these goods.",
    "amend_import": "The partner adds or replaces the figures of an import declaration.",
    "release_import": "The partner releases the goods of an import declaration.",
    "cancel_import": "The partner cancels an import declaration that was withdrawn, refused or recorded by mistake.",
}
SCHEMAS_5 = without(
    SCHEMAS_6 | {event: replace(SCHEMAS_6[event], meaning=meaning) for event, meaning in _MEANINGS.items()},
    ["retract_note"],
    declare_import=["procedure", "shared"],
    amend_import=["procedure"],
    cancel_import=["refused"],
    assign_import=["frees"],
    correct_number=["shared"],
    request_amendment=["reveals"],
)


def reveals_sealed_field(before: Content, payload: Mapping[str, Any]) -> bool:
    """Return whether new content shows a value of a sealed kind that was not open before."""
    after = content_of(payload)
    sealed = sealed_field_kinds(before)
    if not sealed:
        return False
    known, shown = open_fields(before), open_fields(after)
    if any(value not in known[sort] for sort in sealed for value in shown[sort]):
        return True
    # Contracts cannot see inside a goods list, so it must keep sealing the same kinds of field.
    of_items = {sort for sort in sealed if sort.startswith("goods/")}
    if "documents" in payload.get("goods_list", ()):
        of_items |= sealed & {"documents"}
    return after.listed is not None and not of_items <= sealed_field_kinds(after)


@refuses(Outcome.SEALED_FIELD_OPENED)
def sealed_fields_stay_sealed(ctx: Context) -> Outcome | None:
    """Content written by customs does not reveal anything that the declarant has sealed."""
    content = ctx.payload.get("content")
    opened = content is not None and reveals_sealed_field(ctx.record.content, content)
    return Outcome.SEALED_FIELD_OPENED if opened else None


@refuses(Outcome.SEALED_FIELD_OPENED)
def representative_opens_nothing(ctx: Context) -> Outcome | None:
    """An amendment on behalf of the declarant does not reveal anything that was sealed."""
    return sealed_fields_stay_sealed(ctx) if "declarant" in ctx.payload else None


@refuses(Outcome.SEALED_FIELD_OPENED)
def sealed_values_stay_sealed(ctx: Context) -> Outcome | None:
    """The figures have no open value if the exporter sealed a value: the two are usually the same price."""
    figures = ctx.payload.get("figures", {"goods": ()})
    has_open_value = any("value" in holder for holder in (figures, *figures["goods"]))
    if has_open_value and not sealed_field_kinds(ctx.record.content).isdisjoint(("value", "goods/value")):
        ctx.detail = "figures: expected values as commitments, because the export declaration has sealed its own"
        return Outcome.SEALED_FIELD_OPENED
    return None


@refuses(*refusals(number_can_be_given))
def number_is_absent_or_valid(ctx: Context) -> Outcome | None:
    """The number, if there is one, is a possible import number of its country, and belongs to no other declaration."""
    return number_can_be_given(ctx) if "number" in ctx.payload else None


@refuses(Outcome.DECLARATION_NUMBER_NOT_ITS_OWN)
def wrong_number_belongs_to_declaration(ctx: Context) -> Outcome | None:
    """The number being corrected is one that the sender's authority gave this declaration."""
    holder = ctx.working.row(number_key(ctx.issuer.country, ctx.payload["wrong"]))
    own = holder is not None and holder[0] == ctx.record.ucr
    return None if own else Outcome.DECLARATION_NUMBER_NOT_ITS_OWN


def recognition_guards(number_is_valid: Guard) -> tuple[Formerly, ...]:
    guards = (
        decisions.version_is_current,
        decisions.declaration_is_accepted,
        legal_basis_is_valid_today,
        number_is_valid,
        recognition.legal_basis_is_not_struck,
    )
    return (
        Formerly("recognise", (NONE, REFUSED, WITHDRAWN), guards=(reason_is_given, *guards)),
        Formerly("recognise", (RECOGNISED,), guards=(reason_is_given, recognition.present_basis_is_struck, *guards)),
    )


def import_guards(declaration_fits: Guard, amendment_fits: Guard) -> tuple[Formerly, ...]:
    may_declare = (decisions.declaration_is_accepted, receipt_is_not_outdated, imports.named_version_is_current)
    figures_are_valid = (imports.figures_are_well_formed, sealed_values_stay_sealed)
    return (
        Formerly("declare_import", guards=(*may_declare, number_can_be_given, *figures_are_valid, declaration_fits)),
        Formerly("amend_import", guards=(*figures_are_valid, amendment_fits, imports.figures_are_new)),
    )


def _content(escort: Movements) -> tuple[Formerly, ...]:
    parties = (lodging.partner_is_not_home, lodging.authorities_are_known, lodging.carrier_is_known)
    is_signed = representation.declarant_signs_or_is_represented
    is_corrected = (*content.IS_VALID, sealed_fields_stay_sealed)
    can_follow, follow_movements = movements.within_limit(escort.can_follow), movements.following(escort)
    return (
        Formerly("lodge", guards=(*parties, *content.IS_VALID, is_signed)),
        Formerly(
            "control_result",
            guards=(subject_is_current, amendments.correction_fits_result, *is_corrected),
            effect=in_order(amendments.control_result, track_content),
        ),
        Formerly(
            "request_amendment",
            guards=(amendments.no_amendment_is_pending, *content.IS_VALID, is_signed, representative_opens_nothing),
            effect=in_order(amendments.request_amendment, track_content),
        ),
        Formerly(
            "accept_amendment", (REGISTERED, ACCEPTED), effect=in_order(amendments.accept_amendment, track_content)
        ),
        Formerly(
            "accept_amendment",
            (RELEASED, CLEARED),
            guards=(amendments.amendment_is_pending, subject_is_current, numbers.number_is_given_once, can_follow),
            effect=in_order(amendments.accept_after_release, track_content, follow_movements),
        ),
        Formerly(
            "correct",
            guards=(subject_is_current, reason_is_given, *is_corrected, can_follow),
            effect=in_order(amendments.correct, track_content, follow_movements),
        ),
    )


@cache
def declaration_5(escort: Movements) -> Contract:
    carried = import_trucks.carried(escort.carries_declaration)
    return earlier_version(
        declaration_6(escort),
        SCHEMAS_5,
        *_content(escort),
        Formerly(
            "correct_number",
            guards=(reason_is_given, wrong_number_belongs_to_declaration, number_corrections.corrected_number_is_valid),
            effect=in_order(
                number_corrections.correct_number,
                number_corrections.renumber_import,
                imports.keep_cancellations,
                import_trucks.detach_renumbered_import,
            ),
        ),
        *recognition_guards(number_is_absent_or_valid),
        Formerly(
            "recognise", effect=in_order(recognition.recognise, recognition.remember_gap, movements.following(escort))
        ),
        *import_guards(imports.declaration_fits, imports.amendment_fits),
        Formerly("declare_import", effect=imports.declare_import),
        Formerly("amend_import", effect=in_order(imports.amend_import, imports.keep_cancellations)),
        Formerly("control_import", guards=(receipt_is_not_outdated,)),
        Formerly(
            "control_import", (additions.UNDER_CONTROL,), guards=(receipt_is_not_outdated, imports.control_is_new)
        ),
        Formerly(
            "cancel_import",
            guards=(reason_is_given, receipt_is_not_outdated),
            effect=in_order(imports.cancel_import, imports.keep_cancellations),
        ),
        Formerly(
            "assign_import",
            guards=(import_trucks.assignment_is_possible, import_trucks.assignment_fits, carried),
            effect=import_trucks.assign_import,
        ),
        Formerly("note", guards=(notes.note_refers_to_what_exists,), effect=notes.note),
    )
