"""Runs contract code at a gateway, on records that it fetches from the validators as they are needed."""

from collections.abc import Callable

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.core import Gateway
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.parameters import (
    Parameters,
    encode_parameter,
    genesis_parameters,
    parameter_key,
    read_parameters,
)
from comity._contracts.kernel.working_set import StateView, WorkingSet

MAX_FETCH_ROUNDS = 64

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


def parameters_of(state: StateView) -> Parameters:
    """Return the parameters of a state that is still being fetched."""
    return read_parameters(lambda key: state.get(key) or _DEFAULTS.get(key))


async def evaluate[T](gateway: Gateway, function: Callable[[WorkingSet, Parameters], T]) -> T:
    """Run a function on the validators' records and parameters."""

    def run(state: StateView) -> T:
        return function(WorkingSet(state), parameters_of(state))

    return await evaluate_on_snapshot(gateway, run)


async def evaluate_on_snapshot[T](gateway: Gateway, function: Callable[[StateView], T]) -> T:
    """Run a function on the validators' state, again and again until it has read only records that were fetched.

    Each run asks for many keys at once, so a declaration that cites a thousand numbers needs only a few. As long as all
    keys fit in one query, they are read again together, and so come from one block's state.
    """
    state = _PartialState()
    for _ in range(MAX_FETCH_ROUNDS):
        try:
            result = function(state)
            if not state.wanted:
                return result
        except Exception:  # a record that has not been fetched yet looks absent, which the contracts rule out
            if not state.wanted:
                raise
        everything = state.wanted | state.values.keys()
        keys, state.wanted = sorted(everything if len(everything) <= RECORDS_PER_QUERY else state.wanted), set()
        state.values |= dict.fromkeys(keys) | await gateway.pool.records(keys)
    raise Problem("validators_unreachable", "the answer depends on too many records", retry_after_ms=1_000)
