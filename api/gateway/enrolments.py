"""Stores enrolment requests: public keys created in browsers, which wait for a registrar.

A request enrols nobody. It contains a public key and unverified claims, and has no effect until a registrar has checked
the thumbprint with the person and signed an enrolment. Requests are stored on disk (`api.gateway.files.notices`) for an
hour. Their number is limited in total and per address, so a flood fills only its own quota.

A decline is remembered for 30 days, by the key's thumbprint alone, so that a browser which repeats its request is told.
"""

import math
import time
from collections.abc import Callable
from dataclasses import dataclass

from comity._api.gateway.files.notices import LONGEST_TTL_S, Notice, NoticeRules, NoticeStore
from comity._ledger.algorithms import PublicKey

TTL_S = LONGEST_TTL_S
MAX_REQUESTS = 256
MAX_REQUESTS_PER_ADDRESS = 32
# Only a registrar adds to these.
_DECLINED = NoticeRules("declined_enrolment", 30 * 86_400.0, math.inf, math.inf, "")
_RENEWED_AFTER_S = 600.0


@dataclass(frozen=True, slots=True)
class PendingEnrolment:
    """An enrolment request as it was submitted. Its claims are unverified."""

    participant: str
    key: PublicKey
    roles: tuple[str, ...]
    description: str | None
    address: str
    since_s: float


class EnrolmentQueue:
    """The queue of pending enrolment requests. `clock` returns seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: NoticeStore | None = None) -> None:
        self._clock = clock
        self._notices = notices or NoticeStore()

    @property
    def _rules(self) -> NoticeRules:
        too_many = "too many enrolment requests are pending: try again later"
        return NoticeRules("enrolment", TTL_S, MAX_REQUESTS, MAX_REQUESTS_PER_ADDRESS, too_many)

    def ask(
        self, participant: str, key: PublicKey, roles: tuple[str, ...], description: str | None, address: str
    ) -> None:
        """Store an enrolment request durably, replacing any earlier one for the same key.

        Raises Problem("overloaded") if there are too many.
        """
        content = {"participant": participant, "key": key.cose_key.hex(), "roles": roles, "description": description}
        self._notices.put(self._rules, Notice(key.kid.hex(), address, self._clock(), content))

    def repeat(
        self, participant: str, key: PublicKey, roles: tuple[str, ...], description: str | None, address: str
    ) -> bool:
        """Keep a request from expiring, and return True. Return False instead if it has been declined."""
        name, now_s = key.kid.hex(), self._clock()
        stored = self._notices.one(self._rules, name, now_s)
        if stored is None and self._notices.one(_DECLINED, name, now_s):
            return False
        if stored is None or abs(now_s - stored.at_s) > _RENEWED_AFTER_S:
            self.ask(participant, key, roles, description, address)
        return True

    def decline(self, kid: bytes, registrar: str) -> None:
        self._notices.put(_DECLINED, Notice(kid.hex(), registrar, self._clock(), {}))
        self.settle(kid)

    def declined(self) -> set[str]:
        """Return the thumbprints of the keys whose requests were declined."""
        return set(self._notices.senders(_DECLINED, self._clock()))

    def waiting(self) -> list[PendingEnrolment]:
        """Return the unexpired requests, oldest first."""
        return [
            PendingEnrolment(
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
        """Remove the request for a key that has been enrolled or declined."""
        self._notices.remove_notice(self._rules, kid.hex())

    def sweep(self) -> None:
        """Delete expired requests, because they contain personal names."""
        self._notices.sweep(self._rules, self._clock())
        self._notices.vacuum()  # also for the requests that were answered, since all have personal names
