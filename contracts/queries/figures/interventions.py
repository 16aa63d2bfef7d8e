"""Whether a movement needed a person, and why.

## Crossings that needed no person

A crossing is **unaided** unless one of these causes is on its record, from the plan to the discharge:

| cause | meaning |
| --- | --- |
| a kind of finding | It is open, or an officer answered it. One that closed by itself needed nobody. |
| `manual_step` | An officer signed a lane's step, or named the lane. |
| `called` | A lane called a person, and has no other cause to show for it. |
| `not_routine` | An officer planned, started or unloaded it, although a connector takes that step. |
| `hold` | An incident stopped the truck. |
| `decision` | It was amended, ruled on, refused, sent back or ended early, or a step was undone. |

A crossing still counts as unaided if officers did only their routine work. A random check from
[the officers' share](docs/reference/routine-steps.md#the-officers-share) is listed apart, as `officers_share`. On a
side without a connector, officers always plan, start and unload, so those steps are ignored.

The figure leaves out trucks that never crossed, and a lane's calls about vehicles that it never identified. It also
misses a step that a connector leaves to an officer over a minute after the trip has closed, because recording that
would make the trip's certificate out of date.

Each cause is listed under the lane, or other sender, that reported it. So are
[poor readings](docs/reference/readings.md#poor-readings), as `poor_vehicle`, `poor_trailer`, `poor_container`,
`poor_seal` and `poor_mass`. They show a dirty camera before it stops many trucks.
"""

from comity._contracts.escort.additions import IN_SHARE
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import BY_RULE

_CAUSE_OF_STEP = {
    "held": "hold",
    **dict.fromkeys(("amended", "ruled", "handover_refused", "sent_back", "returned", "aborted", "undone"), "decision"),
}


def causes_of(record: Movement) -> dict[tuple[str, str], bool]:
    """Return whether a person was needed, by lane and cause. The lane is empty if none is known."""
    timeline = timeline_of(record)
    additions = timeline.supplement.additions
    causes = {(each.by, f"poor_{each.part}"): False for each in additions.poor_readings}
    for each in timeline.findings:
        causes[each.by, each.kind] = each.answered_by != BY_RULE or causes.get((each.by, each.kind), False)
    lanes = [each.lane for each in additions.assistance] or ["" for _ in record.extension.stood_in]
    causes |= {(lane, "manual_step"): True for lane in lanes}
    causes |= {("", _CAUSE_OF_STEP[each.what]): True for each in timeline.steps if each.what in _CAUSE_OF_STEP}
    explained = {lane for (lane, _), is_needed in causes.items() if is_needed}
    causes |= {(each.lane, "called"): True for each in additions.calls if each.lane not in explained}
    causes |= {("", each.cause): each.cause != IN_SHARE for each in additions.referrals}
    if record.timeline is None:  # a record before version 4 has no steps or findings of its past
        was_held = any(each.consequence == "held" for each in record.incidents)
        signs = {"hold": was_held, "reported": bool(record.differences or record.findings)}
        causes |= {("", cause): True for cause in signs if signs[cause]}
    return causes
