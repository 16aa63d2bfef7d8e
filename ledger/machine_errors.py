"""The errors that say nothing about a statement, a record or an archive, because another machine need not get them."""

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
