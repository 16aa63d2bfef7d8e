"""The parameters that a new genesis record states. Their defaults cannot change, because old ledgers replay by them."""

from __future__ import annotations

from collections.abc import Mapping

from comity._contracts.kernel.parameters import DAY_S, PARAMETERS

_RECOMMENDED: dict[str, int | str] = {
    # Vegetables and fruit lose water on the road.
    "goods_tolerances": f"07:15 08:15 {PARAMETERS['goods_tolerances'].default}",
    # A post may close for more than a week at the Spring Festival.
    "gate_wait_s": 10 * DAY_S,
}


def with_recommended_values(chosen: Mapping[str, int | str], contracts: Mapping[str, int]) -> dict[str, int | str]:
    """Add those that the founders have not chosen, and that their contract versions use."""
    parameters = dict(chosen)
    for name, value in _RECOMMENDED.items():
        since = PARAMETERS[name].since
        if since is None or contracts.get(since[0], 0) >= since[1]:
            parameters.setdefault(name, value)
    return parameters
