"""The narrow interface to ordering that proposing and executing blocks need."""

from typing import Protocol


class NotLeading(Exception):
    """This validator cannot accept proposals as leader now. `leader` is the current leader, if known."""

    def __init__(self, leader: str | None, why: str) -> None:
        super().__init__(why)
        self.leader = leader


class Ordering(Protocol):
    """The validator's interface to block ordering. `RaftOrdering` implements it; tests script a dishonest leader."""

    @property
    def leader(self) -> str | None: ...

    @property
    def leading(self) -> bool: ...

    def submit(self, payload: bytes) -> None:
        """Propose a payload for the Raft log. Raises NotLeading."""

    async def take(self, after: int) -> list[tuple[int, bytes]]:
        """Return the next committed (index, payload) pairs after index `after`, waiting until there is at least one."""

    def waiting(self, after: int) -> int:
        """Return the number of committed payloads after an index."""
