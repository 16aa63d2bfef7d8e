"""How a running bridge reports to its front end."""

from typing import Any, Protocol


class BridgeOutput(Protocol):
    """The interface through which a bridge prints its problems and results."""

    def trouble(self, text: str) -> None: ...
    def result(self, text: str, **fields: Any) -> None: ...
