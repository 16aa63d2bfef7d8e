"""The ledger that a device signs for: the configured one, or the first one that a gateway named.

A learned ledger is saved beside the outbox, so a device that restarts without a connection still binds. It is never
replaced: a device that reaches the gateway of another ledger must not begin to sign for that one.
"""

from contextlib import suppress
from pathlib import Path

from comity._ledger.atomic_files import replace_file
from comity._ledger.binding import check_genesis_sha256, parse_genesis_sha256
from comity._ledger.errors import Misuse
from comity._ledger.ledger_file import genesis_sha256_of_policy
from comity._ledger.paths import read_if_present
from comity._ledger.tlog.policy import Policy

FILE_NAME = "genesis.sha256"


class LedgerPin:
    """Devices that share a directory share the learned ledger."""

    def __init__(self, directory: Path, genesis_sha256: bytes | None, policy: Policy | None) -> None:
        trusted = None if policy is None else genesis_sha256_of_policy(policy)
        if genesis_sha256 is not None:
            check_genesis_sha256(genesis_sha256)
            if trusted not in (None, genesis_sha256):
                raise Misuse("genesis_sha256 and the trust file name different ledgers")
        self._path = directory / FILE_NAME
        self._known = genesis_sha256 or trusted

    def get(self) -> bytes | None:
        """Return the genesis hash, or None while it is unknown. A damaged file counts as none, and is written again."""
        with suppress(OSError):  # an incident must be signed although the disk fails
            self._load()
        return self._known

    def _load(self) -> None:
        if self._known is None and (saved := read_if_present(self._path)) is not None:
            self._known = parse_genesis_sha256(saved.decode("ascii", "replace").strip())

    def learn(self, genesis_sha256: bytes) -> None:
        """Save what a gateway has named, unless the ledger is known already, or its file cannot be read."""
        with suppress(OSError):  # a full disk must not stop the sending that makes room
            self._load()
            if self._known is None:
                self._known = genesis_sha256
                replace_file(self._path, f"{genesis_sha256.hex()}\n".encode())
