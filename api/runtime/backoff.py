"""Exponential back-off for everything that retries. It only computes: the caller sleeps and supplies randomness."""

import random

# Ranges of the share of a delay that is actually waited, so that those who failed together do not return together.
FULL_JITTER = (0.0, 1.0)
EQUAL_JITTER = (0.5, 1.0)
# Any delay has reached its limit by then. A larger exponent would overflow after a long outage.
_LAST_EXPONENT = 64


class Backoff:
    """Delays that grow from `first_s` by `factor` up to `max_s`. With `rng`, each is scaled by a share in `jitter`."""

    __slots__ = ("_factor", "_failures", "_first_s", "_jitter", "_max_s", "_rng")

    def __init__(
        self,
        first_s: float,
        max_s: float,
        rng: random.Random | None = None,
        jitter: tuple[float, float] = EQUAL_JITTER,
        *,
        factor: float = 2.0,
    ) -> None:
        self._first_s, self._max_s, self._factor = first_s, max_s, factor
        self._rng, self._jitter = rng, jitter
        self._failures = 0

    def delay_s(self, earlier_failures: int) -> float:
        """Return the delay after a failure, for a caller that keeps its own count."""
        delay_s = min(self._max_s, self._first_s * self._factor ** min(earlier_failures, _LAST_EXPONENT))
        low, high = self._jitter
        return delay_s if self._rng is None else self._rng.uniform(low * delay_s, high * delay_s)

    def next_s(self) -> float:
        """Count a failure, and return the delay before the next attempt."""
        self._failures += 1
        return self.delay_s(self._failures - 1)

    def reset(self) -> None:
        self._failures = 0
