"""Whether the record can follow a confirmed finding, under `Rules.confirming_changes_record`.

### What an answer does

[The table of findings](#the-kinds-of-finding) says what confirming each kind does. An amendment of equipment, such as a
tractor, closes its finding by itself.

Ordinarily, a confirmed difference in mass is booked as a loss or a gain. But the loaded mass may simply have been
recorded wrongly. Before the handover, an officer can therefore confirm the difference with the reason `data_error`,
which corrects the loaded mass instead.

If an officer confirms after the handover that a required document was lacking, the truck gets
[a breach](docs/reference/corrections.md#breaches).

After the answer `misread`, the record stays as it was. If the mass was misread, that whole weighing is disregarded. If
only the tare was misread, the weighing is used with the tare on record.
"""

from comity._contracts.escort import record as states
from comity._contracts.escort.finding_kinds import FINDING_ROWS, FindingKind
from comity._contracts.escort.rules.crossing import obstacles
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import is_same_matter, is_unknown_tare, is_weighed
from comity._contracts.escort.timeline import CLOSED, DEPARTING, ENDED, OFFERED, Finding

# The kinds that are about the equipment, each with the field of an amendment that restates it.
_FIELDS: dict[str, str] = {
    FindingKind.VEHICLE: "vehicle",
    FindingKind.TRAILER: "trailer",
    FindingKind.CONTAINER_MISSING: "containers",
    FindingKind.CONTAINER_UNKNOWN: "containers",
    FindingKind.SEAL_UNKNOWN: "seals",
}


def shows(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether a finding is about the equipment, and the record now has what was seen."""
    match finding.kind:
        case FindingKind.VEHICLE:
            return finding.seen == draft.vehicle
        case FindingKind.TRAILER:
            return finding.seen == draft.timeline.trailer
        case FindingKind.CONTAINER_MISSING:
            return finding.subject not in draft.plan.containers
        case FindingKind.CONTAINER_UNKNOWN:
            return finding.subject in draft.plan.containers
        case FindingKind.SEAL_UNKNOWN:
            return any(seal.id == finding.subject for seal in draft.seals)
    return False


def awaits_amendment(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether a finding is about equipment that nobody has restated since, while that can still be done."""
    timeline = draft.timeline
    if finding.kind not in _FIELDS or shows(draft, finding) or draft.before.phase == CLOSED:
        return False
    if finding.kind == FindingKind.SEAL_UNKNOWN and (draft.before.phase == ENDED or "seals" in draft.payload):
        return False  # the seals are off, or this statement replaces them
    since = [each for each in timeline.amendments if each.recorded_ms >= finding.recorded_ms]
    return not any(change.field == _FIELDS[finding.kind] for each in since for change in each.changes)


def is_contradicted(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether the record would ignore a finding that one side confirms."""
    if finding.kind == FindingKind.UNDECLARED or (finding.kind == FindingKind.GOODS_MISSING and draft.has_crossed):
        return True
    if finding.kind == FindingKind.SEAL_COUNT:
        return draft.timeline.milestone == states.LOADED
    if is_unknown_tare(finding):
        return draft.extension.tare_g is None and draft.timeline.phase not in (ENDED, CLOSED)
    if finding.kind in _FIELDS:
        return awaits_amendment(draft, finding)
    is_obstacle = draft.timeline.phase in (DEPARTING, OFFERED) and FINDING_ROWS[finding.kind].needs
    return (
        bool(is_obstacle)
        and not is_weighed(finding)
        and any(is_same_matter(finding, each) for each in obstacles(draft))
    )
