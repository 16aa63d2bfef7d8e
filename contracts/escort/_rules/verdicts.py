"""What the verdict `confirmed` does for each kind of finding, under `Rules.confirming_changes_record`.

The manual's table is generated from `VERDICTS`.

### What an answer does

Either the record follows a confirmed finding, or another statement must mend the record first. For equipment, that
amendment itself closes the finding. A difference in mass that is confirmed before the handover with the reason
`data_error` corrects the loaded mass.
"""

from __future__ import annotations

from typing import NamedTuple

from comity.contracts.escort._rules.crossing import obstacles
from comity.contracts.escort._rules.draft import MovementDraft
from comity.contracts.escort._rules.findings import is_same_matter, is_weighed
from comity.contracts.escort._rules.kinds import FindingKind
from comity.contracts.escort.timeline import CLOSED, DEPARTING, ENDED, OFFERED, Finding


class Verdict(NamedTuple):
    """`follows` is what confirming does. While the record contradicts the finding, `needs` must be sent first."""

    follows: str = ""
    needs: str = ""
    misread: str = "no change"


_MASS = "the mass follows, as a gain or a loss"
_WEIGHING = "the whole weighing does not count"
_SEAL_ENDS = Verdict("the seal is no longer in force")
_STAYS = Verdict("it stays on the record and in the certificate")
_RULE = "`rule`"
VERDICTS = {
    FindingKind.MASS: Verdict(_MASS, misread=_WEIGHING),
    FindingKind.EXCESS: Verdict(f"{_MASS}, if it was weighed", "`amend` or `declaration.correct` to cross", _WEIGHING),
    FindingKind.TARE: Verdict(
        "the tare follows, and the mass with it", misread="its weighing counts with the old tare"
    ),
    FindingKind.QUANTITY: Verdict("the count or volume follows"),
    FindingKind.SEAL_BROKEN: _SEAL_ENDS,
    FindingKind.SEAL_MISSING: _SEAL_ENDS,
    FindingKind.LEFT: Verdict("the vehicle or container is free for another movement"),
    FindingKind.INSPECTION: _STAYS,
    FindingKind.REPORTED: _STAYS,
    FindingKind.VEHICLE: Verdict(needs="`amend` with `vehicle`"),
    FindingKind.TRAILER: Verdict(needs="`amend` with `trailer`"),
    FindingKind.CONTAINER_MISSING: Verdict(needs="`amend` with `containers`"),
    FindingKind.CONTAINER_UNKNOWN: Verdict(needs="`amend` with `containers`"),
    FindingKind.SEAL_UNKNOWN: Verdict(needs="`amend` with `add_seals`"),
    FindingKind.IN_USE: Verdict(needs="`amend`, of this movement or the other"),
    FindingKind.LIABLE: Verdict(needs="`amend` with `carrier` or `receiver`, and `consent`"),
    FindingKind.UNWEIGHED: Verdict(needs="`read` with `mass_g`"),
    FindingKind.NOT_RELEASED: Verdict(needs="`declaration.release`"),
    FindingKind.UNRECOGNISED: Verdict(needs="`declaration.recognise`"),
    FindingKind.DOCUMENT: Verdict("after the handover, a breach", "`document.issue` or `document.present` to cross"),
    FindingKind.GOODS_MISSING: Verdict(needs=_RULE),
    FindingKind.UNDECLARED: Verdict(needs=_RULE),
    FindingKind.OUT_OF_PLACE: Verdict(needs=_RULE),
}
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
    return not any(change[0] == _FIELDS[finding.kind] for each in since for change in each.changes)


def is_contradicted(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether the record would ignore a finding that one side confirms."""
    if finding.kind == FindingKind.UNDECLARED or (finding.kind == FindingKind.GOODS_MISSING and draft.has_crossed):
        return True
    if finding.kind in _FIELDS:
        return awaits_amendment(draft, finding)
    is_obstacle = draft.timeline.phase in (DEPARTING, OFFERED) and VERDICTS[FindingKind(finding.kind)].needs
    return (
        bool(is_obstacle)
        and not is_weighed(finding)
        and any(is_same_matter(finding, each) for each in obstacles(draft))
    )
