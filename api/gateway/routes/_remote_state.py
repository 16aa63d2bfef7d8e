"""Runs contract code at a gateway, on records that it fetches from the validators as they are needed."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from comity.api.gateway._access.viewers import RECORDS_PER_QUERY
from comity.api.gateway.core import Gateway
from comity.contracts.kernel.parameters import (
    Parameters,
    encode_parameter,
    genesis_parameters,
    parameter_key,
    read_parameters,
)
from comity.contracts.kernel.working_set import WorkingSet

_T = TypeVar("_T")
# They stand in for parameter records that have not been fetched yet.
_DEFAULTS = {parameter_key(name): encode_parameter(value) for name, value in genesis_parameters({}).items()}


class _PartialState:
    """The records fetched so far. Any other key reads as absent, and is noted."""

    def __init__(self) -> None:
        self.values: dict[str, bytes | None] = {}
        self.wanted: set[str] = set()

    def get(self, key: str) -> bytes | None:
        if key not in self.values:
            self.wanted.add(key)
        return self.values.get(key)


async def evaluate(gateway: Gateway, function: Callable[[WorkingSet, Parameters], _T]) -> _T:
    """Run a function on the validators' state, again and again until it has read only records that were fetched.

    Each run asks for many keys at once, so a declaration that cites a thousand numbers needs only a few.
    """
    state = _PartialState()
    while True:
        try:
            result = function(WorkingSet(state), read_parameters(lambda key: state.get(key) or _DEFAULTS.get(key)))
            if not state.wanted:
                return result
        except Exception:  # a record that has not been fetched yet looks absent, which the contracts rule out
            if not state.wanted:
                raise
        keys, state.wanted = sorted(state.wanted), set()
        for start in range(0, len(keys), RECORDS_PER_QUERY):
            batch = keys[start : start + RECORDS_PER_QUERY]
            state.values |= dict.fromkeys(batch) | await gateway.pool.records(batch)
