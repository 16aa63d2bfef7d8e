"""Lets a second scale outvote a faulty one, and tells its authority when that happens often.

These rules apply under `Rules.second_scale_outvotes`. The row `scale/<terminal>` has the latest times at which a scale
was outvoted. Under `Rules.second_camera_outvotes`, a second camera does the same for a plate.

### A second scale

A truck that a faulty scale or camera has stopped can be checked at another lane of the same side. If that lane agrees
with the record, it *outvotes* the first, whose finding closes as `misread`. If the two weighings differ by over a
tonne, the truck goes on, but is in order only once an officer gives [the same answer](#a-second-source).

A scale that is outvoted 3 times in a week (`outvoted_scale_limit`) appears in the work queue. The parameter
`second_scale` turns outvoting off.
"""

from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.stale_readings import agrees_with_record, was_signed_before
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import MISREAD, Finding, Reading
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.kernel.parameters import DAY_S
from comity._contracts.registry.record import load_participant

_COUNTED_MS = 7 * DAY_S * 1000


def scale_key(terminal: str) -> str:
    return f"scale/{terminal}"


def may_vote(draft: MovementDraft) -> bool:
    """Return whether the sender is a scale on the movement's route, and the authorities let scales outvote others."""
    issuer = draft.issuer
    if issuer is None or TERMINAL not in issuer.roles:
        return False
    return bool(draft.parameters.second_scale) and may_act_on_route(issuer, draft.record)


def outvote(draft: MovementDraft, reading: Reading) -> str | None:
    """Close the mass findings that a terminal's weighing contradicts, and return the scale that made them.

    It is two against one only if the weighing agrees with a mass that is not this scale's word alone, and no third
    scale of this side differs.
    """
    timeline, found = draft.timeline, draft.timeline.open_findings()
    masses = [each for each in found if each.kind == FindingKind.MASS and each.authority == reading.authority]
    if not masses:
        return None
    # The weighings vote, not the findings: a difference that is open already gets no second finding.
    votes = [(each, agrees_with_record(draft, each)) for each in timeline.readings if each.goods_g is not None]
    since = [(each, agrees) for each, agrees in votes if each.recorded_ms >= masses[0].recorded_ms]
    doubted: list[Finding | Reading] = [*masses]
    doubted += [each for each, agrees in since if not agrees and each.authority == reading.authority]
    against = {each.by for each in doubted}
    if len(against) != 1 or reading.by in against or {each.by for each, agrees in votes[:-1] if agrees} == {reading.by}:
        return None
    scale = load_participant(draft.working, masses[0].by)
    if scale is None or TERMINAL not in scale.roles or scale.authority != reading.authority:
        return None
    if not may_overrule(draft, reading.by, scale.id):
        return None
    # Both must have weighed the same load, and this one later.
    changed_ms = max([timeline.supplement.load_changed_ms, *(each.recorded_ms for each in timeline.amendments[-1:])])
    changed_ms = draft.time_ms if draft.event == "load" else changed_ms
    if changed_ms >= masses[0].recorded_ms or any(was_signed_before(draft.signed_s, each) for each in doubted):
        return None
    statements = {each.statement for each in masses}
    excesses = [
        each for each in found if each.kind == FindingKind.EXCESS and each.statement in statements and each.seen
    ]
    close_findings(draft, [*masses, *excesses], MISREAD, by_rule="equipment_fault")
    return scale.id


def count_outvoted(draft: MovementDraft, terminal: str) -> None:
    """Keep the times of the last week. The row begins with the time at which they last reached the limit, or 0."""
    reached_ms, *earlier = map(int, draft.working.row(scale_key(terminal)) or (0,))
    limit = draft.parameters.outvoted_scale_limit
    times = [*(each for each in earlier if draft.time_ms - each < _COUNTED_MS), draft.time_ms][-limit:]
    draft.working.put(scale_key(terminal), (draft.time_ms if len(times) == limit else reached_ms, *times))


def outvote_plates(draft: MovementDraft, reading: Reading) -> None:
    """Close the finding of a camera that read another plate, if this one reads the plate on record after it."""
    timeline = draft.timeline
    for name, plate in (("vehicle", draft.vehicle), ("trailer", timeline.trailer)):
        found = [each for each in timeline.open_findings() if (each.kind, each.authority) == (name, reading.authority)]
        if not found or {getattr(reading, name), *(each.expected for each in found)} != {plate}:
            continue
        # The readings vote, not the findings: a difference that is open already gets no second finding.
        since = [each for each in timeline.readings if each.recorded_ms >= found[0].recorded_ms]
        against = [each for each in since if getattr(each, name) not in ("", plate)]
        camera = load_participant(draft.working, found[0].by)
        is_terminal = camera is not None and TERMINAL in camera.roles and camera.authority == reading.authority
        is_alone = {each.by for each in against} == {found[0].by} != {reading.by}
        is_outvoted = is_terminal and is_alone and may_overrule(draft, reading.by, found[0].by)
        if is_outvoted and not any(was_signed_before(draft.signed_s, each) for each in against):
            close_findings(draft, found, MISREAD, by_rule="equipment_fault")
