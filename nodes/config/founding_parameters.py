"""The parameters that a new genesis record states. Their defaults cannot change, because old ledgers replay by them."""

from collections.abc import Mapping

from comity._contracts.kernel.parameters import ALL_ROLES, DAY_S, PARAMETERS

# Validators of each authority. With fewer, a majority is all of them, so that none may be down.
DEFAULT_VALIDATORS = 3
# Every founding has these, by parameter: its value, and the condition of an older ledger that has another.
REQUIRED: dict[str, tuple[int | str, str]] = {
    "bound_roles": (ALL_ROLES, "binding_optional"),
    "named_decisions": (1, "decisions_unnamed"),
}
_RECOMMENDED: dict[str, int | str] = {
    # Vegetables and fruit lose water on the road.
    "goods_tolerances": f"07:15 08:15 {PARAMETERS['goods_tolerances'].default}",
    # A post may close for more than a week at the Spring Festival.
    "gate_wait_s": 10 * DAY_S,
}


def with_required_values(chosen: Mapping[str, int | str]) -> dict[str, int | str]:
    """Add those that every founding has. A different choice stays, for `required_values_refusal` to find."""
    return {name: value for name, (value, _) in REQUIRED.items()} | dict(chosen)


def required_values_refusal(parameters: Mapping[str, int | str]) -> str | None:
    """Return why no network may be founded with these parameters, or None."""
    for name, (wanted, _) in REQUIRED.items():
        if (value := parameters.get(name, PARAMETERS[name].default)) != wanted:
            return f"parameter {name}: every new network has {wanted}, got {value}"
    return None


def with_recommended_values(chosen: Mapping[str, int | str], contracts: Mapping[str, int]) -> dict[str, int | str]:
    """Add those that the founders have not chosen, and that their contract versions use."""
    parameters = dict(chosen)
    for name, value in _RECOMMENDED.items():
        since = PARAMETERS[name].since
        if since is None or contracts.get(since[0], 0) >= since[1]:
            parameters.setdefault(name, value)
    return parameters
