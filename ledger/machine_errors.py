"""The errors that say nothing about a statement, a record or an archive, because another machine need not get them."""

from collections.abc import Iterator

from comity._ledger.algorithms.eddsa import IncompatibleLibsodium
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import StoreUnavailable

# Failures of the machine, its storage or its installation. A warning is an error only under some settings.
MACHINE_ERRORS = (
    MemoryError,
    RecursionError,
    OSError,
    ImportError,
    SystemError,
    Warning,
    IncompatibleLibsodium,
    StoreUnavailable,
    UnknownDurableState,
)


def causes(error: BaseException) -> Iterator[BaseException]:
    """Yield an error, and then each error that led to it."""
    seen: set[int] = set()
    current: BaseException | None = error
    while current is not None and id(current) not in seen:
        seen.add(id(current))
        yield current
        current = current.__cause__ or current.__context__


def raise_machine_error(error: BaseException) -> None:
    """Raise the machine's error that is behind this one, if any. Its wrapper could be taken for a verdict."""
    for cause in causes(error):
        if isinstance(cause, MACHINE_ERRORS):
            raise cause
