"""The guards of version 5 on the masses in a ruling. They are replaced by `Rules.ruling_states_account`."""

from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.rules.draft import MovementDraft, Terms
from comity._contracts.escort.rules.load_parts import ruled_removals
from comity._contracts.escort.rules.rulings import (
    apply_entry,
    begin_ruling,
    has_crossed,
    proposal_of,
    ruled_entries,
    ruled_shares_g,
)
from comity._contracts.escort.timeline import ABOARD, DELIVERED, TAKEN_OFF
from comity._contracts.escort.versions import Rules
from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome


# Rules 3 and 6: a ruling may shift what has crossed, but must count each part once.
@refuses(Outcome.GOODS_NOT_ABOARD)
def ruled_shares_fit(ctx: Context) -> Outcome | None:
    """Shares are of goods that crossed on the movement, each named once, and include what was removed abroad."""
    for record, entry in ruled_entries(ctx):
        if "shares" not in entry:
            continue
        timeline, result, stated_g = timeline_of(record), ctx.payload["result"], ruled_shares_g(entry)
        supplement = timeline.supplement
        if "removed" in entry:
            supplement = supplement._replace(removed=ruled_removals(entry["removed"]))
        least_g = {
            lot.ucr: supplement.removed_g(lot.ucr, abroad=True) for lot in timeline.lots if lot.place != TAKEN_OFF
        }
        is_abroad = result in ("handed_over", "delivered") or (result == "lost" and has_crossed(record))
        if not is_abroad or "goods_g" in entry:
            problem = "expected only for goods that are abroad, and without goods_g"
        elif len(stated_g) < len(entry["shares"]) or not stated_g.keys() <= least_g.keys():
            problem = "expected declarations of the movement, each once"
        elif any(stated_g.get(ucr, 0) < mass_g for ucr, mass_g in least_g.items()):
            problem = "expected at least what was removed abroad"
        else:
            continue
        ctx.detail = f"movement {record.plan.mrn}: shares: {problem}"
        return Outcome.GOODS_NOT_ABOARD
    return None


def ruled_removals_fit(rules: Rules) -> Guard:
    # Rule 3: what was never on board cannot leave the account.
    @refuses(Outcome.GOODS_NOT_ABOARD)
    def ruled_removals_fit(ctx: Context) -> Outcome | None:
        """Removed goods are of the movement, the ruling states the mass, and what was removed abroad had crossed."""
        if "removed" not in ctx.payload:
            return None
        problem = _removal_problem(begin_ruling(rules, ctx, ctx.record), ctx.payload)
        if problem is None:
            return None
        ctx.detail = f"removed: {problem}"
        return Outcome.GOODS_NOT_ABOARD

    return ruled_removals_fit


def _removal_problem(draft: MovementDraft, terms: Terms) -> str | None:
    """Try the ruling on a draft that is never committed, and return what is wrong with its removals."""
    timeline, supplement = draft.timeline, draft.timeline.supplement
    containers = {"", *draft.plan.containers, *(each.container for each in supplement.removed)}
    if "goods_g" not in terms and "shares" not in terms:  # a weighing may have corrected the count already, or not
        return "expected goods_g or shares with it"
    for each in terms["removed"]:
        if all(lot.ucr != each["ucr"] for lot in timeline.lots) or each.get("container", "") not in containers:
            return "expected declarations and containers of the movement"
        if each["fate"] == DELIVERED and not each["abroad"]:
            return "goods are delivered only abroad"
    apply_entry(draft, terms, (proposal_of(draft),), draft.plan.mrn)
    crossed_g = {lot.ucr: lot.mass_g for lot in timeline.lots if lot.place in (ABOARD, DELIVERED)}
    abroad = [each["ucr"] for each in terms["removed"] if each["abroad"]]
    if abroad and crossed_at_ms(draft.plan, timeline) is None:
        return "goods that never crossed were not removed abroad"
    is_over = any(timeline.supplement.removed_g(ucr, abroad=True) > crossed_g.get(ucr, 0) for ucr in abroad)
    if is_over or (draft.has_crossed and draft.removed_abroad_g() > terms.get("goods_g", draft.removed_abroad_g())):
        return "expected no more removed abroad than crossed"
    return None
