"""Version 3 of `declaration`: a decision names no version, and a new version does not reach its movements' documents.

Goods that crossed in breach of the rules do not keep their declaration from being invalidated or reopened.
"""

from functools import cache

from comity._contracts.declaration.history import v4, v5
from comity._contracts.declaration.record import CLEARED, RELEASED
from comity._contracts.declaration.required_documents import REFUSALS, release_refusal
from comity._contracts.declaration.rules import amendments, content, decisions, exits, numbers, recognition
from comity._contracts.declaration.rules.amendments import track_content
from comity._contracts.declaration.rules.decisions import reason_is_given
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.kernel.machine import Context, Contract, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import in_order
from comity._contracts.official_documents.coverage import Matcher

_DECISIONS = (
    "release",
    "control",
    "control_result",
    "accept_amendment",
    "refuse_amendment",
    "refuse",
    "correct",
    "clear",
)
SCHEMAS_3 = without(v4.SCHEMAS_4, **dict.fromkeys(_DECISIONS, ("version", "amendment")))


@refuses(*REFUSALS)
def required_documents_are_present(ctx: Context) -> Outcome | None:
    """Every document that both authorities require of these goods is valid, and has enough quantity left."""
    return release_refusal(ctx, Matcher)


@refuses(Outcome.DECLARATION_HAS_EXITED)
def nothing_has_left(ctx: Context) -> Outcome | None:
    """No movement has carried its goods across the border."""
    return Outcome.DECLARATION_HAS_EXITED if ctx.record.exits else None


@cache
def declaration_3(escort: Movements) -> Contract:
    is_corrected = (*content.IS_VALID, v5.sealed_fields_stay_sealed)
    nothing_is_pending = (amendments.no_amendment_is_pending, decisions.no_invalidation_is_requested)
    answers_it = (amendments.amendment_is_pending, numbers.number_is_given_once)
    goods_are_at_home = (reason_is_given, exits.nothing_is_on_a_vehicle, nothing_has_left)
    recognise = in_order(recognition.recognise, recognition.remember_gap)
    return earlier_version(
        v4.declaration_4(escort),
        SCHEMAS_3,
        Formerly("control", guards=()),
        Formerly("control_result", guards=(amendments.correction_fits_result, *is_corrected)),
        Formerly("refuse", guards=(reason_is_given,)),
        Formerly("accept_amendment", guards=answers_it),
        Formerly(
            "accept_amendment", (RELEASED, CLEARED), effect=in_order(amendments.accept_after_release, track_content)
        ),
        Formerly("accept_amendment", (CLEARED,), to=(CLEARED,)),
        Formerly("refuse_amendment", guards=(reason_is_given, *answers_it)),
        Formerly(
            "correct", guards=(reason_is_given, *is_corrected), effect=in_order(amendments.correct, track_content)
        ),
        Formerly("correct", (CLEARED,), to=(CLEARED,)),
        Formerly("release", guards=(*nothing_is_pending, required_documents_are_present)),
        Formerly(
            "clear",
            guards=(exits.nothing_is_on_a_vehicle, exits.exits_account_for_the_goods),
            effect=in_order(exits.clear, decisions.remember_status),
        ),
        Formerly("invalidate", (RELEASED,), guards=goods_are_at_home),
        Formerly("reopen", (RELEASED,), guards=goods_are_at_home),
        Formerly("recognise", effect=recognise),
        Formerly("resume_recognition", effect=recognise),
    )
