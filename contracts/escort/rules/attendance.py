"""Records where people had to step in, under `Rules.knows_lane_equipment`.

### Calls, referrals and stand-ins

To count [the crossings that needed a person](docs/reference/figures.md#crossings-that-needed-no-person), lanes and
customs systems report each call for help with a `read` that has no readings. Such a statement opens no barrier, and has
one of these fields:

- `passage.called`: a lane has called a person for this truck.
- `passage.blocked_s`: the truck has blocked a lane for so many seconds.
- `left_to_officer`: a customs system has left one of its routine steps to an officer, for this reason.

The fields `passage.approved_by` and `stands_in_for` record approvals by
[other systems](docs/reference/lanes.md#other-systems), or by an officer in their place.
"""

from collections.abc import Mapping, Sequence

from comity._contracts.escort.additions import ENTRIES_KEPT, Blockage, Call, Referral, StandIn
from comity._contracts.escort.lane_steps import is_for_figures
from comity._contracts.escort.record import INTACT
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import appended
from comity._contracts.kernel.machine import SYSTEM, Context, refuses
from comity._contracts.kernel.outcome import Outcome


# "Calls, referrals and stand-ins": a reading in such a statement would be compared with nothing.
@refuses(Outcome.READING_FIELDS_DO_NOT_FIT)
def attendance_fits(ctx: Context) -> Outcome | None:
    """A call or a referral has nothing else, and only a customs system refers. A stand-in names its lane. A report
    of `some_seals` has only seals that are not intact.
    """
    payload = ctx.payload
    if "left_to_officer" in payload and SYSTEM not in ctx.issuer.roles:
        ctx.detail = "left_to_officer: expected it from a customs system"
    elif is_for_figures(payload) and (len(payload) > 1 or len({*payload.get("passage", ())} - {"step", "ticket"}) > 1):
        ctx.detail = "expected no other field beside a call or a referral"
    elif "stands_in_for" in payload and "lane" not in payload:
        ctx.detail = "lane: is missing; stands_in_for needs it"
    elif "some_seals" in payload and (len(payload) > 2 or not _are_all_open(payload.get("seals", ()))):
        ctx.detail = "some_seals: expected beside it only seals that are broken or missing"
    else:
        return None
    return Outcome.READING_FIELDS_DO_NOT_FIT


def _are_all_open(seals: Sequence[Mapping[str, str]]) -> bool:
    return bool(seals) and all(each["state"] != INTACT for each in seals)


def note_for_figures(draft: MovementDraft) -> None:
    calls, referrals = draft.additions.calls, draft.additions.referrals
    if "called" in draft.passage:
        if (call := Call(draft.by, draft.passage["called"])) not in calls:
            draft.amend_additions(calls=draft.appended(calls, call, ENTRIES_KEPT))
    elif "blocked_s" in draft.passage:
        known, ticket = draft.additions.blockages, draft.passage["ticket"]
        if all((each.lane, each.ticket) != (draft.by, ticket) for each in known):
            blockage = Blockage(draft.by, ticket, draft.passage["blocked_s"], draft.happened_ms)
            draft.amend_additions(blockages=draft.appended(known, blockage, ENTRIES_KEPT))
    elif (referral := Referral(**draft.payload["left_to_officer"])).step not in (each.step for each in referrals):
        draft.amend_additions(referrals=(*referrals, referral))


def note_stand_ins(draft: MovementDraft) -> None:
    for system in draft.payload.get("stands_in_for", ()):
        entry = StandIn(draft.payload["lane"], system, draft.by, draft.time_ms)
        draft.amend_additions(stand_ins=appended(draft.additions.stand_ins, entry, ENTRIES_KEPT))
