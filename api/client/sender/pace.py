"""Chooses the size of a request from what the link has just managed. Times come in as arguments."""

import math

import httpx

from comity._api.client.errors import ProblemError
from comity._api.client.sender.verdicts import is_from_gateway

# A request should take this long. A gateway waits ten seconds for a body, so the link may still slow down threefold.
TARGET_S = 3.0
# What is sent first, and after a pause: two seconds of a link of 8 kB/s.
FIRST_BYTES = 16 * 1024
_FORGET_AFTER_S = 30.0
_GROWTH = 4
# A proxy's limit rarely changes, so a size that it has refused is approached slowly.
_CEILING_GROWTH = 1.02
_TOO_SLOW, _TOO_LARGE = 408, 413


class Pace:
    """Keeps a size between `least_bytes` and `most_bytes`. Threads may share it: a lost update costs one request."""

    def __init__(self, least_bytes: int, most_bytes: int, first_bytes: int = FIRST_BYTES) -> None:
        self.most_bytes = most_bytes
        self._least_bytes, self._first_bytes = least_bytes, first_bytes
        self._size_bytes, self._ceiling_bytes = float(first_bytes), float(most_bytes)
        self._observed_s = -math.inf

    def size_bytes(self, now_s: float) -> int:
        """Return how much the next request may carry."""
        if now_s - self._observed_s > _FORGET_AFTER_S:  # the truck has driven on
            self._size_bytes = min(self._size_bytes, self._first_bytes)
        return int(max(self._least_bytes, min(self._size_bytes, self._ceiling_bytes)))

    def observe(self, sent_bytes: int, start_s: float, now_s: float, failure: BaseException | None) -> None:
        """Learn from a request that has ended."""
        if failure is None:
            self._passed(sent_bytes, now_s - start_s)
        elif _may_be_due_to_size(failure):
            self._size_bytes = min(self._size_bytes, sent_bytes / 2, self._first_bytes)
            if isinstance(failure, ProblemError) and failure.status == _TOO_LARGE:
                self._ceiling_bytes = max(self._least_bytes, min(self._ceiling_bytes, sent_bytes / 2))
        else:
            return
        self._observed_s = now_s

    def _passed(self, sent_bytes: int, took_s: float) -> None:
        fitting_bytes = sent_bytes * TARGET_S / max(took_s, TARGET_S / _GROWTH)
        if took_s <= TARGET_S:
            self._size_bytes = max(self._size_bytes, fitting_bytes)
        else:
            # The time may have gone on waiting for validators, and a smaller request would then only waste it.
            self._size_bytes = min(self._size_bytes, max(fitting_bytes, self._first_bytes / _GROWTH))
        if 2 * sent_bytes > self._ceiling_bytes:
            self._ceiling_bytes = min(self.most_bytes, self._ceiling_bytes * _CEILING_GROWTH)


def _may_be_due_to_size(failure: BaseException) -> bool:
    if isinstance(failure, ProblemError) and is_from_gateway(failure):
        return failure.status in (_TOO_SLOW, _TOO_LARGE)
    return not isinstance(failure.__cause__, httpx.ConnectError | httpx.ConnectTimeout)
