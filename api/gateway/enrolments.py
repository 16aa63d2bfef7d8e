"""Stores enrolment requests: public keys created in browsers, which wait for a registrar.

A request enrols nobody. It contains a public key and unverified claims, and has no effect until a registrar has checked
the thumbprint with the person and signed an enrolment. Requests are stored on disk (`api.gateway.files.notices`) for an
hour. Their number is limited in total and per address, so a flood fills only its own quota.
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
    """An enrolment request as it was submitted. Its claims are unverified."""

    participant: str
    key: PublicKey
    roles: tuple[str, ...]
    description: str | None
    address: str
    since_s: float


class Asking:
    """The queue of pending enrolment requests. `clock` returns seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: Notices | None = None) -> None:
        self._clock = clock
        self._notices = notices or Notices()

    @property
    def _rules(self) -> Rules:
        too_many = "too many enrolment requests are pending: try again later"
        return Rules("enrolment", KEPT_S, MAX_ASKED, MAX_OF_ADDRESS, too_many)

    def ask(
        self, participant: str, key: PublicKey, roles: tuple[str, ...], description: str | None, address: str
    ) -> None:
        """Store an enrolment request durably, replacing any earlier one for the same key.

        Raises Problem("overloaded") if there are too many.
        """
        content = {"participant": participant, "key": key.cose_key.hex(), "roles": roles, "description": description}
        self._notices.put(self._rules, Notice(key.kid.hex(), address, self._clock(), content))

    def waiting(self) -> list[Asked]:
        """Return the unexpired requests, oldest first."""
        return [
            Asked(
                content["participant"],
                PublicKey.from_canonical_cose_key(bytes.fromhex(content["key"])),
                tuple(content["roles"]),
                content["description"],
                address,
                at_s,
            )
            for _, address, at_s, content in self._notices.all(self._rules, self._clock())
        ]

    def settle(self, kid: bytes) -> None:
        """Remove the request for a key that has been enrolled."""
        self._notices.take_down(self._rules, kid.hex())

    def sweep(self) -> None:
        """Delete expired requests, because they contain personal names."""
        self._notices.sweep(self._rules, self._clock())
