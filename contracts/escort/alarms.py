"""How an alarm, and the lifting of its hold, appear on a movement's record. The note's form must never change.

### The note of a lifted hold

The order that lifts a hold is not on the ledger. So when an alarm's hold is lifted, the work queue asks an officer to
sign a note on the trip. The note appears in the audit, and does not change the verdict. The ledger cannot check who
really lifted the hold.

The note is due only once no alarm holds the trip, and only once for each alarm and officer who lifted a hold. After a
lift on a lane's machine it is due at once, because that lane opens for the truck.

The note's kind is `reference`, and its `record` is the officer or the lane that lifted the hold. Its `sha256` is that
of the sentence `Customs have lifted the hold that an alarm had placed on this truck.` It has no text and no result.
"""

from typing import Final

from comity._contracts.kernel.working_set import WorkingSet

ALARM_PREFIX: Final = "alarm of "


def alarm_source(kind: str, seen: object) -> str:
    """Return the system whose alarm a finding reports, or an empty text for any other finding."""
    if kind == "reported" and isinstance(seen, str) and seen.startswith(ALARM_PREFIX):
        return seen.removeprefix(ALARM_PREFIX)
    return ""


def alarm_state(verdict: str | None) -> str:
    """Return what an answer says of an alarm. A dismissed one may have been false, harmless or another truck's."""
    return {"confirmed": "confirmed", "misread": "dismissed"}.get(verdict or "", "open")


def alarm_state_of(kind: str, seen: object, verdict: str | None) -> str | None:
    """Return the state of a finding's alarm, or None if it reports none."""
    return alarm_state(verdict) if alarm_source(kind, seen) else None


def may_record_lift(working: WorkingSet, signer_id: str, lifter_id: str) -> bool:
    """Return whether the signer of a note is an officer of the side that has lifted the hold."""
    from comity._contracts.kernel.machine import OFFICER
    from comity._contracts.registry.record import load_participant

    signer = load_participant(working, signer_id)
    lifter = load_participant(working, lifter_id)
    if signer is None or lifter is None:
        return False
    return OFFICER in signer.roles and signer.authority == lifter.authority
