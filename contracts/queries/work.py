"""Combines the listings of all contracts into the tasks and the priority of one record."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache

from comity._contracts.catalogue import CONTRACTS, newest_first
from comity._contracts.kernel.listing import Listing, Task
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.errors import Misuse

# The listing of each contract: that of the newest version which declares one. Copying imports a deferred listing
# now, and not in the middle of a block, when an upgrade may have replaced its file.
LISTINGS: dict[str, Listing] = {
    name: replace(listing)
    for name in sorted({name for name, _ in CONTRACTS})
    if (listing := next((each.listing for each in newest_first(name) if each.listing is not None), None)) is not None
}


@cache
def contract_of_type(record_type: type) -> Contract | None:
    """Return the newest version of a listed contract whose records have this type, or None."""
    for (name, _), contract in sorted(CONTRACTS.items(), reverse=True):
        if name in LISTINGS and issubclass(record_type, contract.record.type):
            return contract
    return None


def contract_of_record(record: object) -> Contract:
    """Return the contract version that can read a record. Raises Misuse if it belongs to no listed contract."""
    record_type: type = type(record)
    contract = contract_of_type(record_type)
    if contract is None:
        raise Misuse(f"expected a record of a listed contract, got {record_type.__name__}")
    return contract


@dataclass(frozen=True, slots=True)
class Work:
    """What a record waits for. `priority` says why it is served before others, and is empty if it is not."""

    tasks: tuple[Task, ...]
    priority: str

    @property
    def urgent(self) -> bool:
        return any(task.urgent for task in self.tasks)

    @property
    def rank(self) -> int:
        """The place in a queue: urgent records come first, then those with priority, then the rest."""
        if self.urgent:
            return 0
        return 1 if self.priority else 2


def work_of(contract: str, record: object, working: WorkingSet) -> Work:
    """Return a record's tasks, including those that other contracts add, and its priority."""
    tasks = list(LISTINGS[contract].tasks(record, working))
    for listing in LISTINGS.values():
        if contract in listing.adds_tasks:
            tasks += listing.adds_tasks[contract](record, working)
    if not tasks:
        return Work((), "")
    sources = (listing.prioritises[contract] for listing in LISTINGS.values() if contract in listing.prioritises)
    reasons = (source(record, working) for source in sources)
    return Work(tuple(dict.fromkeys(tasks)), next(filter(None, reasons), ""))


class TrackedState:
    """A view of the state that notes which keys were read."""

    def __init__(self, get: Callable[[str], bytes | None]) -> None:
        self._get = get
        self.read: set[str] = set()

    def get(self, key: str) -> bytes | None:
        self.read.add(key)
        return self._get(key)

    def peek(self, key: str) -> bytes | None:
        return self._get(key)
