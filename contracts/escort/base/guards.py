"""The conditions on a plan and on a report from the border that are the same in old and new versions."""

from functools import lru_cache
from typing import Any, cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.identifiers import parse_place
from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context, Issuer, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_authority

PLACE_CACHE_SIZE = 1024
# Cached, because there are few posts and every plan and arrival names them.
place_of = lru_cache(PLACE_CACHE_SIZE)(parse_place)


def destination_of(ctx: Context) -> str:
    """Return a plan's destination authority: the partner of its declarations, or the one named for an empty vehicle."""
    named = ctx.payload["declarations"]
    return cast(Declaration, load_declaration(ctx.working, named[0])).partner if named else str(ctx.payload["partner"])


# Rule 2: goods need a declaration. Without one, only `partner` says who takes custody.
@refuses(Outcome.GOODS_OR_EMPTY)
def plan_has_goods_or_is_empty(ctx: Context) -> Outcome | None:
    """A plan either names declarations, or marks the vehicle as empty and names the partner. Only the plan of an empty
    vehicle gives a tare.
    """
    payload = ctx.payload
    empty = payload.get("empty", False)
    fits = empty != bool(payload["declarations"]) and empty == ("partner" in payload)
    fits = fits and (empty or "tare_g" not in payload)
    return None if fits else Outcome.GOODS_OR_EMPTY


# Rule 1: custody can pass only to an authority that signs on this ledger.
@refuses(Outcome.PARTNER_UNKNOWN)
def partner_is_known(ctx: Context) -> Outcome | None:
    """An empty vehicle goes to another authority of this network."""
    partner = ctx.payload.get("partner")
    if partner is None:
        return None
    other = partner != ctx.issuer.authority and load_authority(ctx.working, partner) is not None
    return None if other else Outcome.PARTNER_UNKNOWN


# Rule 1: custody begins with the planner, who must not use up the other side's numbers.
@refuses(Outcome.MRN_COUNTRY_DIFFERS)
def mrn_is_of_departure_country(ctx: Context) -> Outcome | None:
    """The country code in the MRN is that of the planning authority."""
    return None if ctx.statement.sub[2:4] == ctx.issuer.country else Outcome.MRN_COUNTRY_DIFFERS


# Rule 1: the side with custody watches the truck, and a wide corridor would hide any detour.
@refuses(Outcome.CORRIDOR_TOO_WIDE)
def corridor_is_narrow_enough(ctx: Context) -> Outcome | None:
    """The corridor is no wider than the authorities allow."""
    return Outcome.CORRIDOR_TOO_WIDE if ctx.payload["corridor_m"] > ctx.parameters.corridor_m else None


def new_seals(ctx: Context) -> list[dict[str, Any]]:
    """Return the seals that a statement applies. In some events `seals` has readings instead, which are ignored."""
    named: list[dict[str, Any]] = ctx.payload.get("seals", [])
    new = named if named and "class" in named[0] else []
    return [*new, *ctx.payload["new_seals"]] if "new_seals" in ctx.payload else new


# "Readings and findings": an officer's word must not pass for what a device saw.
@refuses(Outcome.REASON_MISSING)
def stand_in_gives_reason(ctx: Context) -> Outcome | None:
    """An officer who reports for a truck or a gate says for which one, and why. Trucks and gates report only for
    themselves.
    """
    machine = not {"truck", "terminal"}.isdisjoint(ctx.issuer.roles)
    given = ("in_place_of" in ctx.payload, "reason" in ctx.payload)
    return None if given == (not machine, not machine) else Outcome.REASON_MISSING


def reports_for_truck(ctx: Context) -> bool:
    return ctx.issuer.id == ctx.record.truck or ctx.payload.get("in_place_of") == "truck"


# "The rules": `reach_border` is one step, whose time a second report must not move.
@refuses(Outcome.BORDER_ALREADY_REPORTED)
def border_is_not_yet_reported(ctx: Context) -> Outcome | None:
    """This participant has not reported the border before. It may do so even if somebody has reported in its place."""
    record: Movement = ctx.record
    party = "truck" if reports_for_truck(ctx) else "gate"
    reported_ms = record.truck_at_border_ms if party == "truck" else record.gate_at_border_ms
    if reported_ms is None:
        return None
    itself = "in_place_of" not in ctx.payload
    replaced = itself and any(party == each.party for each in record.extension.stood_in)
    return None if replaced else Outcome.BORDER_ALREADY_REPORTED


# Rule 1: an ending settles who stays liable, so a person must answer for it.
@refuses(Outcome.OFFICER_NEEDED)
def only_an_officer_ends_movement(ctx: Context) -> Outcome | None:
    """A system may let a late movement continue; only an officer may end it."""
    alone = OFFICER not in ctx.issuer.roles and ctx.payload["decision"] != "continue"
    return Outcome.OFFICER_NEEDED if alone else None


def may_act_on_route(issuer: Issuer, record: Movement) -> bool:
    """Return whether a participant is bound to no post, or to one that the movement passes."""
    if not issuer.post or not {OFFICER, SYSTEM}.isdisjoint(issuer.roles):
        return True
    plan, own = record.plan, place_of(issuer.post).code
    if own in (place_of(plan.exit_post).code, place_of(plan.entry_post).code):
        return True
    left = {place_of(each).code for posts in record.extension.former_posts for each in posts}
    return own not in left and any(place_of(each).code == own for each in plan.route)


# "Readings and findings": a terminal at another post cannot have seen the truck.
@refuses(Outcome.TERMINAL_OF_OTHER_POST)
def terminal_is_on_route(ctx: Context) -> Outcome | None:
    """A terminal that is enrolled for one post may sign only if the plan names that post, as exit, as entry or on the
    route.

    A post that the movement was rerouted away from does not count, even if the route still names it.
    """
    return None if may_act_on_route(ctx.issuer, ctx.record) else Outcome.TERMINAL_OF_OTHER_POST
