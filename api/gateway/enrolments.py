"""Who asks to be enrolled: public keys made in browsers, kept for a registrar to compare and to enrol.

Promises: nobody is enrolled by it. A request is a public key and what its maker says of himself, and counts for nothing
until a registrar has compared its digits with the person and signed. Kept on the disk (`api.gateway.files.notices`),
for an hour, bounded in number in all and for each address, so that one who floods takes his own places only.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass

from comity.api.gateway.files.notices import Notice, Notices, Rules
from comity.ledger.algorithms import PublicKey

KEPT_S = 3_600.0
MAX_ASKED = 256
MAX_OF_ADDRESS = 32


@dataclass(frozen=True, slots=True)
class Asked:
    """One request, as its maker wrote it."""

    participant: str
    key: PublicKey
    roles: tuple[str, ...]
    description: str | None
    address: str
    since_s: float


class Asking:
    """See the module. `clock`: seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: Notices | None = None) -> None:
        self._clock = clock
        self._notices = notices or Notices()

    @property
    def _rules(self) -> Rules:
        too_many = "too many ask to be enrolled: ask again later"
        return Rules("enrolment", KEPT_S, MAX_ASKED, MAX_OF_ADDRESS, too_many)

    def ask(
        self, participant: str, key: PublicKey, roles: tuple[str, ...], description: str | None, address: str
    ) -> None:
        """Keep a request; the same key again takes the place of its first. It is on the disk when this returns.

        Raises Problem("overloaded").
        """
        said = {"participant": participant, "key": key.cose_key.hex(), "roles": roles, "description": description}
        self._notices.put(self._rules, Notice(key.kid.hex(), address, self._clock(), said))

    def waiting(self) -> list[Asked]:
        """Those that are not forgotten yet, the oldest first."""
        return [
            Asked(
                said["participant"],
                PublicKey.from_canonical_cose_key(bytes.fromhex(said["key"])),
                tuple(said["roles"]),
                said["description"],
                address,
                at_s,
            )
            for _, address, at_s, said in self._notices.all(self._rules, self._clock())
        ]

    def settle(self, kid: bytes) -> None:
        """The key is enrolled: nobody has to be asked any more."""
        self._notices.take_down(self._rules, kid.hex())

    def sweep(self) -> None:
        """Delete those that are forgotten: they name people."""
        self._notices.sweep(self._rules, self._clock())
