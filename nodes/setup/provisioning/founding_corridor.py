"""Checks that the corridor of a new network fits its authorities, contracts and other parameters."""

from collections.abc import Mapping, Sequence

from comity._contracts.corridors.in_force import corridor_gaps, corridor_of
from comity._contracts.corridors.plausibility import corridor_warnings
from comity._contracts.governance.payloads import MAX_PARAMETER_CHARS
from comity._contracts.kernel.parameters import PARAMETERS, genesis_parameters, route_contradiction
from comity._ledger.errors import Misuse
from comity._ledger.tlog.entry import Genesis

# The first versions that can change a corridor, and that enforce its pairs of posts.
_NEEDED_VERSIONS = {"governance": 5, "escort": 5}


def corridor_refusal(
    parameters: Mapping[str, int | str], contracts: Mapping[str, int], countries: Sequence[str] = ()
) -> str | None:
    """Return why a network cannot be founded with these parameters. Terms alone name no `countries`."""
    for name, value in sorted(parameters.items()):
        # The genesis record allows more for the corridor's sake, but a proposal states others in this many.
        if name != "corridor" and len(str(value)) > MAX_PARAMETER_CHARS:
            return f"parameter {name}: expected at most {MAX_PARAMETER_CHARS} characters, got {len(str(value))}"
    if "corridor" not in parameters:
        return None
    try:
        genesis_parameters(parameters)
    except Misuse as error:
        return str(error)
    corridor = corridor_of(parameters)
    if not corridor.agreed:
        return None
    for name, version in _NEEDED_VERSIONS.items():
        if contracts.get(name, 0) < version:
            return f"a corridor file needs version {version} of the contract {name}"
    gaps = corridor_gaps(corridor, countries) if countries else []
    return gaps[0] if gaps else route_contradiction(lambda name: parameters.get(name, PARAMETERS[name].default))


def founding_warnings(genesis: Genesis) -> list[str]:
    """Return what is allowed, but is probably a mistake or will not work."""
    corridor = corridor_of(genesis.parameters)
    gaps = corridor_gaps(corridor, [each.country for each in genesis.authorities])
    warnings = [f"{gap}: describe the corridor in a file, and name it with --corridor" for gap in gaps]
    if len(genesis.authorities) > 2:
        warnings.append(
            f"{len(genesis.authorities)} authorities: a declaration has only one partner, yet the outage of any "
            "authority stops all: found one ledger for each border"
        )
    return warnings + corridor_warnings(corridor)
