"""Finds the masses that an officer typed, omitted or dismissed, for the audit's report and for its tables.

### Masses that no scale signed

If an officer types a mass in place of a scale, the crossing can still be in order. The audit lists each such mass
without judging it. The table `manual_masses` has them all, and `examples/queries/manual-masses-by-officer.sql` groups
them by officer.

| `what` | the officer | `mass_g` |
| --- | --- | --- |
| `typed` | signed a truck's gross mass, perhaps copied from a scale's ticket | that mass |
| `typed_tare` | signed its empty mass, other than in the plan | that mass |
| `omitted` | gave a reason in place of a mass | none |
| `dismissed` | dismissed a weighing's findings as misread, or corrected its mass | the first one's `seen` |

The list goes by the signer's role at the time of signing. Masses from terminals and customs systems are not listed, nor
are those of joint rulings.
"""

from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import MISREAD
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.verdict.cures import is_correction
from comity._ledger.statement import Statement

_FINDINGS_OF_SCALES = ("mass", "tare", "excess")
_NOT_IN_PLACE_OF_SCALE = ("escort.plan", "escort.rule")


class ManualMass(NamedTuple):
    what: str
    mass_g: int | None
    reason: str


def manual_masses(record: Movement, statement: Statement, signer_roles: Collection[str]) -> Iterator[ManualMass]:
    """Yield those of an accepted statement. `record` is the movement that it is about, just after it."""
    if OFFICER not in signer_roles or statement.kind in _NOT_IN_PLACE_OF_SCALE:
        return
    payload: Any = statement.payload
    reason = payload.get("mass_reason") or payload.get("reason") or payload.get("note", "")
    for field, what in (("mass_g", "typed"), ("tare_g", "typed_tare")):
        if field in payload:
            yield ManualMass(what, payload[field], reason)
    if "not_weighed" in payload:
        yield ManualMass("omitted", None, payload["not_weighed"])
    weighings = set()
    for finding in record.timeline.findings if record.timeline else ():
        is_answered_now = (finding.answer_statement, finding.answered_by) == (statement.id, statement.iss)
        is_dismissed = finding.verdict == MISREAD or is_correction(finding)
        # One weighing may differ both from the last one and from the declarations.
        weighing = finding.statement, finding.kind == "tare"
        if is_answered_now and is_dismissed and finding.kind in _FINDINGS_OF_SCALES and weighing not in weighings:
            weighings.add(weighing)
            mass_g = finding.seen if isinstance(finding.seen, int) else None
            yield ManualMass("dismissed", mass_g, "; ".join(filter(None, (finding.reason_code, finding.reason))))
