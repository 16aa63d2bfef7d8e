"""The present state of a run as plain data: where each truck is, how much is final, which nodes are healthy.

The run writes it, and the displays read it.
"""

from dataclasses import dataclass, field


@dataclass(slots=True)
class TruckStatusRow:
    """One truck's row on the dashboard, identified by its movement."""

    mrn: str
    truck: str
    direction: str
    planned: int
    where: str = "not yet planned"
    final: int = 0
    waiting: int = 0
    remark: str = ""
    driving: bool = False
    done: bool = False


@dataclass(slots=True)
class AuthorityStatusRow:
    """One customs authority's row on the dashboard."""

    name: str
    validators: int
    reachable: int = 0
    last_cosigned_size: int = 0
    remark: str = ""


@dataclass(slots=True)
class Dashboard:
    title: str = ""
    trucks: dict[str, TruckStatusRow] = field(default_factory=dict)
    authorities: dict[str, AuthorityStatusRow] = field(default_factory=dict)
    size: int = 0
    final_size: int = 0
    final_lag_ms: int = 0
    signed: int = 0
    final: int = 0
    resent: int = 0
    state: str = ""
    rejected: int = 0

    @property
    def waiting(self) -> int:
        return self.signed - self.final - self.rejected
