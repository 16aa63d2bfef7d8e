"""What relied on a signer, and how a recall stands."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from comity._api.gateway.models.records import Model


class AffectedTrip(Model):
    mrn: str
    vehicle: str
    planned_ms: int
    under_way: bool


class RelianceGround(Model):
    through: Literal["escort", "declaration", "document", "equipment"]
    subject: str
    event: str


class RelyingCrossing(AffectedTrip):
    grounds: list[RelianceGround]
    other_side: Literal["same", "not_seen", "differs"]


class ReliancePage(Model):
    crossings: list[RelyingCrossing]
    incomplete: bool = Field(description="A record is set aside, so a crossing may be missing.")
    next: str | None


class RecalledCrossing(AffectedTrip):
    state: Literal["open", "cleared", "adverse", "settled", "void"] = Field(
        description="`settled` is without a result. `void` was settled by the suspect, and must be recalled again."
    )
    pending: list[str] = Field(description="The statements that a result must settle.")
    settled_by: str | None
    settled_ms: int | None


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
    crossings: list[RecalledCrossing]
    incomplete: bool = Field(description="A record is set aside, so a crossing may be missing.")
    next: str | None


class RecalledTripPage(Model):
    trips: list[AffectedTrip]
    next: str | None
