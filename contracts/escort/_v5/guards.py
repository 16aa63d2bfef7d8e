"""The conditions that version 5 of `escort` adds or replaces."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import Any, cast

from comity.contracts.escort._account import crossed_at_ms
from comity.contracts.escort._v5.payloads import MAX_REMOVALS
from comity.contracts.escort._v5.reports import has_vehicle
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.timeline import ABOARD, DESTROYED, ENDED, PLANNED
from comity.contracts.escort.trip_request import Trip, request_is_open
from comity.contracts.escort.v4 import _guards as v4
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.escort.v4._reservations import final_booking
from comity.contracts.kernel.machine import OFFICER, TERMINAL, Context, refusals, refuses
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.plain_record import load_plain
from comity.contracts.registry.record import load_participant
from comity.ledger.cbor import decode

_POSTS = ("exit_post", "entry_post")


@refuses(*refusals(v4.parties_are_known))
def parties_are_known(ctx: Context) -> Outcome | None:
    """Truck, carrier and receiver are enrolled in their roles, by either side; an amendment may also make a terminal
    liable. A plan for goods names a receiver, and either the vehicle's computer or whether it is manned.
    """
    payload = ctx.payload
    if ctx.record is None:
        return v4.parties_are_known(replace(ctx, payload={**payload, "manned": True}) if "manned" in payload else ctx)
    parties = {
        role: load_participant(ctx.working, payload[role]) for role in ("carrier", "receiver") if role in payload
    }
    yards = {role for role, party in parties.items() if party is not None and TERMINAL in party.roles}
    return v4.parties_are_known(replace(ctx, payload={name: payload[name] for name in payload if name not in yards}))


@refuses(*refusals(v4.route_is_allowed))
def route_is_allowed(ctx: Context) -> Outcome | None:
    """Each post is in the parameter `posts`, lies on its own side, and is not passed yet. Under a corridor file, a
    local post has the position that the file gives it, and the two posts face each other. Each leg has a time limit
    that the authorities allow.
    """
    refusal, corridor = v4.route_is_allowed(ctx), ctx.parameters.corridor
    named = [ctx.payload[name] for name in _POSTS if name in ctx.payload]
    if refusal is not None or corridor is None or not named:
        return refusal
    for place in named:
        post = corridor.post(place)
        if post is not None and post.place != place:
            ctx.detail = f"expected {post.place}, as in the corridor file, got {place}"
            return Outcome.POST_NOT_ALLOWED
    leaves, enters = (ctx.payload.get(name) or getattr(ctx.record.plan, name) for name in _POSTS)
    if corridor.route(leaves, enters) is None:
        ctx.detail = f"{leaves.partition('@')[0]} does not face {enters.partition('@')[0]} in the corridor file"
        return Outcome.POST_NOT_ALLOWED
    return None


@refuses(*refusals(v4.new_seals_fit))
def new_seals_fit(ctx: Context) -> Outcome | None:
    """New seals close the movement's containers, their devices are enrolled, and there are not too many."""
    if "add_seals" not in ctx.payload:
        return v4.new_seals_fit(ctx)
    return v4.new_seals_fit(replace(ctx, payload={**ctx.payload, "new_seals": ctx.payload["add_seals"]}))


@refuses(Outcome.TRIP_NOT_REQUESTED)
def request_is_for_these_goods(ctx: Context) -> Outcome | None:
    """If the plan answers a request, its carrier made that request to this authority, it is still open, and it names
    no other goods.
    """
    refusal = request_is_open(ctx)
    if refusal is not None or "request" not in ctx.payload:
        return refusal
    terms = cast(Any, decode(cast(Trip, load_plain(Trip, ctx.working, ctx.payload["request"])).terms))
    wanted = () if terms.get("empty") else terms.get("declarations") or ctx.payload["declarations"]
    if {*wanted} == {*ctx.payload["declarations"]}:
        return None
    ctx.detail = f"declarations: expected those of the request, {', '.join(wanted) or 'none'}"
    return Outcome.TRIP_NOT_REQUESTED


@refuses(Outcome.GOODS_NOT_ABOARD, Outcome.OFFICER_NEEDED, Outcome.MOVEMENT_LIMIT_REACHED)
def goods_are_aboard(ctx: Context) -> Outcome | None:
    """The containers of shares are on the movement, and so are goods that it removes. Goods are delivered only abroad,
    and only an officer reports them as destroyed.
    """
    payload, plan = ctx.payload, ctx.record.plan
    containers = ("", *payload.get("containers", plan.containers))
    if any(each.get("container", "") not in containers for each in payload.get("shares", ())):
        ctx.detail = "shares: expected containers of the movement"
        return Outcome.GOODS_NOT_ABOARD
    if "removed" not in payload:
        return None
    timeline = timeline_of(ctx.record)
    aboard = [lot for lot in timeline.lots if lot.place == ABOARD and timeline.phase != PLANNED]
    left_g = Counter({lot.ucr: lot.mass_g - timeline.supplement.removed_g(lot.ucr, abroad=True) for lot in aboard})
    for each in payload["removed"]:
        if each["mass_g"] > left_g[each["ucr"]]:
            ctx.detail = f"removed: expected at most {left_g[each['ucr']]} g of {each['ucr']}, got {each['mass_g']} g"
        elif each.get("container", "") not in ("", *plan.containers):
            ctx.detail = f"removed: {each['container']} is not on the movement"
        elif each["fate"] != DESTROYED and ctx.record.custody.authority != plan.destination:
            ctx.detail = "removed: goods are delivered only after the handover; before it, state the new mass"
        elif each["fate"] == DESTROYED and OFFICER not in ctx.issuer.roles:
            return Outcome.OFFICER_NEEDED
        else:
            left_g[each["ucr"]] -= each["mass_g"]
            continue
        return Outcome.GOODS_NOT_ABOARD
    is_full = len(timeline.supplement.removed) + len(payload["removed"]) > MAX_REMOVALS
    return Outcome.MOVEMENT_LIMIT_REACHED if is_full else None


def lowered_crossing(ctx: Context, draft: MovementDraft) -> str | None:
    """Return a declaration of which less counts as crossed in the draft than on record."""
    if crossed_at_ms(draft.plan, draft.before) is None:
        return None
    before = MovementDraft(ctx)
    # The receiving side's first weighing before unloading is the count, unless it contradicts the departure side's.
    is_first = not draft.before.count_is_final and draft.before.phase != ENDED
    is_weighing = is_first and ctx.payload.keys().isdisjoint(("shares", "declarations"))
    lots = {lot.ucr: lot for lot in draft.timeline.lots}
    for earlier in draft.before.lots:
        lot = lots[earlier.ucr]
        lost_g = final_booking(before, earlier)[1] - final_booking(draft, lot)[1]
        if lost_g > len(lots) and not is_weighing:  # a division rounds each lot by a gram
            return lot.ucr
    return None


@refuses(Outcome.VEHICLE_WITH_OTHER_SIDE)
def only_the_holder_restates(ctx: Context) -> Outcome | None:
    """A side that has no custody restates nothing, unless the vehicle stands at the line."""
    if has_vehicle(timeline_of(ctx.record), ctx.issuer.authority) or {*ctx.payload} <= {
        "reason",
        "reason_code",
        "note",
    }:
        return None
    return Outcome.VEHICLE_WITH_OTHER_SIDE
