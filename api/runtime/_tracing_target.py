"""The tracing settings, in a module of their own so that `spans` need not import `tracing`, which loads it."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TracingTarget:
    """The collector's address and the sampling rate: one in `one_in` statements is traced."""

    endpoint: str
    one_in: int = 100
