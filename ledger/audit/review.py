"""What an audit reports about movements. The contracts judge them, and the audit only supplies the state."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from comity._ledger.audit.state import AuditState


@dataclass(frozen=True, slots=True)
class TroubledMovement:
    mrn: str
    vehicle: str
    severity: str
    masses_g: dict[str, int]  # by place
    remarks: list[Any]  # the adverse remarks of its summary


@dataclass(frozen=True, slots=True)
class Review:
    balance_g: dict[str, int]  # by how much the mass at each place has changed
    count: int
    worst: list[TroubledMovement]
    verdicts: dict[str, int] = field(default_factory=dict)  # the number of movements by their answer to "in order?"
    awaiting_second_source: list[str] = field(default_factory=list)  # MRNs
    recalled: list[str] = field(default_factory=list)  # the MRNs that a recall has not settled yet


class Reviewer(Protocol):
    def before_period(self, changes: Mapping[str, bytes | None]) -> None:
        """Note records that were written before the period. They may not be verified yet."""

    def verified(self) -> None:
        """Read the noted records, which are now known to be the ledger's."""

    def in_period(self, state: AuditState, changes: Mapping[str, bytes | None]) -> None:
        """Note a block's changes, before they are applied to the state."""

    def of_period(self, state: AuditState) -> Review:
        """Review the period that ends with this state."""


class ReviewedState:
    """A state that shows each change to a reviewer."""

    def __init__(self, state: AuditState, reviewer: Reviewer | None, has_begun: bool) -> None:
        self._state = state
        self._reviewer = reviewer
        self.has_begun = has_begun

    def get(self, key: str) -> bytes | None:
        return self._state.get(key)

    @property
    def root(self) -> bytes:
        return self._state.root

    def apply(self, changes: Mapping[str, bytes | None]) -> None:
        if self._reviewer is not None and self.has_begun:
            self._reviewer.in_period(self._state, changes)
        elif self._reviewer is not None:
            self._reviewer.before_period(changes)
        self._state.apply(changes)
