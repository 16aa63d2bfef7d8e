"""The tracing settings, in a module of their own so that `spans` need not import `tracing`, which loads it."""

from dataclasses import dataclass
from typing import Annotated

from comity._api.runtime.settings import Matches, Range

COLLECTOR = "http://127.0.0.1:4318/v1/traces"


@dataclass(frozen=True, slots=True)
class TracingTarget:
    """The collector's address and the sampling rate: one in `one_in` statements is traced."""

    #: The URL of the [collector](docs/reference/nodes.md#tracing).
    endpoint: Annotated[str, Matches(r"(?s)https?://.*", f"a URL such as {COLLECTOR}")]
    #: One in this many statements is traced. Set the same on all your nodes.
    one_in: Annotated[int, Range(1, 1_000_000)] = 100
