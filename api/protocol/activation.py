"""Decides from a gateway's status whether a contract version can take effect without stopping the border.

The ledger cannot enforce this, because announcements are not on it, and the other side may override this
rule. But every activation needs both signatures, so it is enough that one side withholds its own.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.release_history import has_version

# The promises of each group need all its versions. Any mixture executes safely, and can be completed later.
ACTIVATED_TOGETHER = ({"declaration": 6, "escort": 10, "equipment": 3}, {"declaration": 7, "escort": 12})


def versions_in(changes: Iterable[Mapping[str, Any]]) -> list[tuple[str, int]]:
    """Return the contract versions that a proposal's changes would activate."""
    return [(each["contract"]["name"], each["contract"]["to"]) for each in changes if "contract" in each]


def missing_companions(proposed: Mapping[str, int], governance: Mapping[str, Any]) -> dict[str, int]:
    """Return the versions that a proposal must activate too. A contract that the network lacks needs none."""
    after = {each["name"]: each["version"] for each in governance["contracts"]} | dict(proposed)
    missing: dict[str, int] = {}
    for group in ACTIVATED_TOGETHER:
        if any(proposed.get(name, 0) >= version for name, version in group.items()):
            missing |= {name: version for name, version in group.items() if 0 < after.get(name, 0) < version}
    return missing


def announced_releases(status: Mapping[str, Any]) -> dict[str, str]:
    return {each["validator"]: each["release"] for each in status.get("protocols", ())}


def activation_obstacles(status: Mapping[str, Any], name: str, version: int) -> Iterator[str]:
    """Yield a sentence for each authority that could not cosign under this version."""
    if (name, version) not in CONTRACTS:
        yield f"this program does not know {name} {version}"
        return
    if not status.get("authorities"):
        yield "the gateway does not know which releases the validators run"
    releases = announced_releases(status)
    for side in status.get("authorities", ()):
        present, absent = side["validators_reachable"], side["validators_missing"]
        # Where the policy is unknown, the stricter one is assumed.
        needed = side.get("cosigners_needed") or (len(present) + len(absent)) // 2 + 1
        lacking = [each for each in present if not has_version(releases.get(each, ""), name, version)]
        if len(present) - len(lacking) < needed:
            reasons = [f"{each} runs {releases.get(each) or 'an unknown release'}" for each in lacking]
            reasons += [f"{each} cannot be reached" for each in absent]
            yield f"{side['name']} needs {name} {version} at {needed} of its validators, but {', '.join(reasons)}"


def supported_versions(status: Mapping[str, Any]) -> dict[str, int]:
    """Return the highest version of each contract that could take effect now."""
    return dict(each for each in sorted(CONTRACTS) if not any(activation_obstacles(status, *each)))
