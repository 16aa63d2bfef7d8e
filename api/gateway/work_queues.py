"""Shares the processor among requests that need much of it.

Each kind of work has its own slots, so a pass never waits for an import, and customs have slots that nobody else can
take. Within a queue a participant has one request running or waiting for a slot; its others wait behind that one. So
participants take turns, however many requests each of them sends.
"""

import asyncio
from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager
from contextvars import copy_context
from weakref import WeakValueDictionary

from comity._api.gateway.access.capacity import SlotCounter
from comity._api.gateway.access.viewers import Principal
from comity._contracts.kernel.machine import OFFICER, REGISTRAR, SYSTEM

# Threads share the interpreter's lock: a second import would finish no sooner, and would slow everything else.
MAX_CONCURRENT_IMPORTS = 1
MAX_CONCURRENT_DOCUMENTS = 2
MAX_CONCURRENT_PASS_CODES = 2
MAX_CONCURRENT_TRIALS = 2
MAX_OPEN_FRESHNESS_REQUESTS = 32
_CUSTOMS_ROLES = frozenset({OFFICER, REGISTRAR, SYSTEM})


class WorkQueue:
    """Slots for one kind of work, and threads of their own, so that it never waits for another kind's."""

    def __init__(self, slots: int, *, reserved_for_customs: int = 0) -> None:
        self._slots = asyncio.Semaphore(slots)
        self._customs_slots = asyncio.Semaphore(reserved_for_customs) if reserved_for_customs else self._slots
        self._participants: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._threads = ThreadPoolExecutor(slots + reserved_for_customs, "work")

    @asynccontextmanager
    async def slot(self, caller: Principal | None) -> AsyncIterator[None]:
        """Wait for the caller's turn. Do not ask the same queue for a slot while holding one."""
        is_customs = caller is not None and not caller.roles.isdisjoint(_CUSTOMS_ROLES)
        own = self._participants.setdefault("" if caller is None else caller.id, asyncio.Lock())
        async with own, self._customs_slots if is_customs else self._slots:
            yield

    async def run[Result](self, caller: Principal | None, work: Callable[..., Result], *arguments: object) -> Result:
        """Call a function in a thread, in the caller's turn."""
        async with self.slot(caller):
            context = copy_context()
            return await asyncio.get_running_loop().run_in_executor(self._threads, context.run, work, *arguments)


class WorkQueues:
    """A gateway's queues."""

    def __init__(self) -> None:
        # Files and forms that the caller sends: imports, sealing, lists of participants.
        self.imports = WorkQueue(MAX_CONCURRENT_IMPORTS, reserved_for_customs=MAX_CONCURRENT_IMPORTS)
        # What is built from the ledger: certificates, exports, drafts, comparisons.
        self.documents = WorkQueue(MAX_CONCURRENT_DOCUMENTS, reserved_for_customs=MAX_CONCURRENT_DOCUMENTS)
        self.pass_codes = WorkQueue(MAX_CONCURRENT_PASS_CODES)
        self.trials = WorkQueue(MAX_CONCURRENT_TRIALS, reserved_for_customs=MAX_CONCURRENT_TRIALS)
        # Files that anybody presents without a key. They are checked one at a time, and delay no participant.
        self.freshness = WorkQueue(1)
        self.open_freshness_requests = SlotCounter()
