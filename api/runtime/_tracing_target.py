"""The tracing settings, in a module of their own so that `spans` need not import `tracing`, which loads it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated

from comity.api.runtime._settings import Matches, Range

COLLECTOR = "http://127.0.0.1:4318/v1/traces"


@dataclass(frozen=True, slots=True)
class TracingTarget:
    """The collector's address and the sampling rate: one in `one_in` statements is traced."""

    endpoint: Annotated[str, Matches(r"(?s)https?://.*", f"a URL such as {COLLECTOR}")]
    one_in: Annotated[int, Range(1, 1_000_000)] = 100
