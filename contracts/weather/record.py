"""The record of declared weather, `weather/<reference>`, and the periods in which each side allows for it."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from comity._contracts.kernel.notes import notes_of, notes_view
from comity._contracts.kernel.plain_record import PlainRecord
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of

PROPOSED, IN_FORCE, ENDED, EXPIRED = "proposed", "in_force", "ended", "expired"
MAX_HOURS = 24
# Past periods are kept for weighings that reach the ledger late.
_PERIODS_KEPT = 16


@dataclass(frozen=True, kw_only=True)
class Weather(PlainRecord):
    """The allowance applies at a side's scales from its second signature, until that side ends it or it expires."""

    TAG = "weather.v1"
    CONTRACT = "weather"

    condition: str
    allowance_g: int
    until_ms: int
    signatures: tuple[tuple[str, str], ...]  # authority and officer
    ended_by: tuple[str, ...] = ()  # the authorities that have ended it, or will not follow
    notes: tuple[tuple[Any, ...], ...] = ()

    def signers(self, authority: str) -> list[str]:
        return [officer for side, officer in self.signatures if side == authority]

    def in_force_at(self) -> list[str]:
        sides = dict.fromkeys(side for side, _ in self.signatures if side not in self.ended_by)
        return [side for side in sides if len(self.signers(side)) > 1 and self.state != EXPIRED]

    def view(self) -> dict[str, Any]:
        return {**super().view(), "notes": notes_view(notes_of(self.notes)), "in_force_at": self.in_force_at()}


def withdrawn_signer(working: WorkingSet, record: Weather, authority: str) -> Withdrawal | None:
    """Return why a side's only signature does not count. Version 2 decides by this, so it must never change."""
    signers = record.signers(authority)
    if len(signers) != 1:
        return None
    # The record has the time of only its last change. Any other signature is judged from the earliest possible time.
    signed_ms = record.since_ms if record.by == signers[0] else record.until_ms - MAX_HOURS * 3_600_000
    return withdrawal_of(working, signers[0], signed_ms)


class AllowancePeriod(NamedTuple):
    reference: str
    from_ms: int
    until_ms: int
    allowance_g: int


def _key(authority: str) -> str:
    return f"allowance/{authority}"


def load_periods(working: WorkingSet, authority: str) -> list[AllowancePeriod]:
    row, width = working.row(_key(authority)) or (), len(AllowancePeriod._fields)
    return [AllowancePeriod._make(row[at : at + width]) for at in range(0, len(row), width)]


def store_periods(working: WorkingSet, authority: str, periods: Sequence[AllowancePeriod]) -> None:
    latest = sorted(periods, key=lambda each: each.until_ms)[-_PERIODS_KEPT:]
    working.put(_key(authority), tuple(value for each in latest for value in each) or None)


def weather_allowance_g(working: WorkingSet, authority: str, time_ms: int) -> int:
    """Return what a side allowed for at a time. Allowances that overlap do not add up."""
    periods = load_periods(working, authority)
    return max((each.allowance_g for each in periods if each.from_ms <= time_ms < each.until_ms), default=0)
