"""Chooses the gateway for the next attempt: the same one while it works, and otherwise the one that is due first."""

import random
from collections.abc import Sequence
from typing import Any

from comity._api.runtime.backoff import Backoff

PAUSE_FIRST_S = 0.1
PAUSE_MAX_S = 5.0
# A portal's `Retry-After` must not silence a truck that has long since driven on.
RETRY_AFTER_MAX_S = 600.0


class Gateways:
    def __init__(self, links: Sequence[Any], rng: random.Random | None = None, first: int = 0) -> None:
        self.links = links
        self.position = first
        self._backoffs = [Backoff(PAUSE_FIRST_S, PAUSE_MAX_S, rng or random.Random()) for _ in links]
        self._asked_s = [0.0] * len(links)
        self._due_s = [0.0] * len(links)

    @property
    def current(self) -> Any:
        return self.links[self.position]

    def pause_s(self, now_s: float) -> float:
        """Return how long to wait before the next attempt."""
        return max(0.0, self._due_s[self.position] - now_s)

    def report(self, link: Any, failure: Exception | None, now_s: float) -> None:
        place = self.links.index(link)
        if failure is None:
            self._backoffs[place].reset()
            return
        self._asked_s[place] = now_s + min(getattr(failure, "retry_after_s", None) or 0.0, RETRY_AFTER_MAX_S)
        self._due_s[place] = self._asked_s[place] + self._backoffs[place].next_s()
        self.position = min(range(len(self.links)), key=self._due_s.__getitem__)

    def leave(self, link: Any) -> None:
        """Go on to the next gateway, if this one is in use."""
        if self.links and self.current is link:
            self.position = (self.position + 1) % len(self.links)

    def hurry(self) -> None:
        """End the pauses that no gateway has asked for. They may be the fault of one statement."""
        self._due_s = list(self._asked_s)
