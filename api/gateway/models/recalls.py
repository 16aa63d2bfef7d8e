"""What relied on a signer, and how a recall stands."""

from typing import Any, Literal

from pydantic import Field

from comity._api.gateway.models.records import Model


class AffectedTrip(Model):
    mrn: str
    vehicle: str
    planned_ms: int
    under_way: bool
    left_side: str = Field("", description="The side of departure, once the other side has the truck.")


class RelianceGround(Model):
    through: Literal["escort", "declaration", "document", "equipment"]
    subject: str
    event: str


class RelyingCrossing(AffectedTrip):
    grounds: list[RelianceGround]
    other_side: Literal["same", "not_seen", "differs"]
    departure_g: int | None = Field(None, description="The goods as the side of departure has weighed them.")
    destination_g: int | None = Field(None, description="The goods as the side of destination has weighed them.")


class RecallStart(Model):
    """What a recall of this signer, key and period would find."""

    side: str = Field(description="The caller's authority.")
    kid: str = Field(description="The key's whole id, for the reviewed list.")
    open_recalls: dict[str, str] = Field(description="The ids of that side's recalls to continue, by their reasons.")
    active_keys: list[str]
    suspension: Literal["impossible", "possible", "advised"] = Field(description="Of those keys, by the caller.")


class ReliancePage(Model):
    crossings: list[RelyingCrossing]
    incomplete: bool = Field(description="A record is set aside, so a crossing may be missing.")
    next: str | None
    starting: RecallStart | None = None


class RecalledCrossing(AffectedTrip):
    state: Literal["open", "cleared", "adverse", "settled", "void"] = Field(
        description="`settled` is without a result. `void` was settled by the suspect, and must be recalled again."
    )
    pending: list[str] = Field(description="The statements that a result must settle.")
    settled_by: str | None
    settled_ms: int | None
    findings: str | None = Field(description="What was found, if the result is adverse.")


class DueNote(Model):
    mrn: str = Field(description="Empty for a note on the signer.")
    settles: str | None


class DueForStep(Model):
    holds: list[str] = Field(description="The MRNs to hold for this recall, before the notes are signed.")
    notes: list[DueNote]


class RecallPage(Model):
    id: str
    signer: str = Field(description="The participant whose statements are recalled.")
    by: str
    authority: str
    reason: str
    list_sha256: str = Field(description="The attachment that has the period and the reviewed list.")
    open: bool
    note_pending: bool = Field(description="Its own note is pending, so the closing note names it in `settles`.")
    informed: list[str] = Field(description="The authorities that have made or acknowledged it.")
    crossings: list[RecalledCrossing] = Field([], description="Absent only from a `brief` answer.")
    incomplete: bool = Field(description="A record is set aside, so a crossing may be missing.")
    next: str | None
    due: DueForStep | None = None
    reviewed: dict[str, Any] | None = Field(None, alias="list", description="Null if the gateway lacks that file.")
    scope: dict[str, Any] | None = Field(None, description="The query of `/v1/reliance` that finds crossings to add.")
    unsigned: list[str] | None = Field(None, description="Chosen, but without their note. Null without the list.")
    unheld: list[str] = Field([], description="Meant to be held, but never held. Only for this gateway's officers.")
    unreviewed: list[str] | None = Field(None, description="Unconfirmed, and neither recalled nor left out.")
    vehicles: dict[str, str] = Field({}, description="By MRN, the plates of those that are not among `crossings`.")
    unacknowledged: list[str] = Field([], description="Adverse results that the caller's side has yet to acknowledge.")
    active_keys: list[str] = Field([], description="Those of the recalled keys that can still sign.")
    all_settled: bool = Field(False, description="Nothing but unreviewed crossings can keep it open.")


class RecalledTripPage(Model):
    trips: list[AffectedTrip]
    next: str | None
