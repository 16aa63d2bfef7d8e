"""Gives a trip's verdict as JSON, from the records that a crossing certificate would have, without proving them."""

from collections.abc import Iterable, Mapping
from dataclasses import asdict
from typing import Any, Literal

from comity._api.gateway.models.records import Model
from comity._contracts.escort.record import Movement
from comity._contracts.verdict.movement import summarise_shown
from comity._contracts.verdict.remark import Remark, Severity, verdict_of, worst_first

MAX_REASONS = 8


class VerdictReason(Model):
    """A remark, as `comity verify --json` prints it. An integer in `expected` or `seen` is a mass in grams."""

    topic: str
    value: str
    severity: str
    subject: str
    resolved: bool
    expected: int | str | None
    seen: int | str | None
    answer: str
    leg: int | None


class TripVerdict(Model):
    """What the caller's own crossing certificate would say now. It is the gateway's word, and proves nothing.

    `reasons` are the worst remarks that keep it from `yes`. `needs_attention` is false for a trip that is in order, and
    for one that is under way with nothing against it.
    """

    in_order: Literal["yes", "no", "not_yet", "not_shown"]
    needs_attention: bool
    reasons: list[VerdictReason]


def verdict_in(movement: Movement, states: Mapping[str, bytes | None]) -> dict[str, Any]:
    """Return the `TripVerdict` of a reader who has only these related records."""
    return verdict_json(summarise_shown(movement, states).remarks)


def verdict_json(remarks: Iterable[Remark]) -> dict[str, Any]:
    ordered = worst_first(remarks)
    in_order = verdict_of(ordered)
    reasons = [remark for remark in ordered if verdict_of([remark]) != "yes"]
    is_under_way = any(remark.topic == "movement" and remark.severity is Severity.PENDING for remark in reasons)
    return {
        "in_order": in_order,
        "needs_attention": in_order == "no" or (in_order != "yes" and not is_under_way),
        "reasons": [asdict(remark) for remark in reasons[:MAX_REASONS]],
    }
