"""The contract versions that lanes, connectors, and the forms and commands for freight need on the ledger.

They need those of the previous release. They cannot need the newest, because a network installs a release before it
activates that release's versions. The registry and governance are exempt, so that any network can still activate them.
"""

from collections.abc import Mapping
from typing import Any

from comity._api.messages import Message
from comity._contracts.release_history import previous_release, versions_of
from comity._ledger.errors import Malformed

FREIGHT_CONTRACTS = ("declaration", "escort", "document", "trip", "equipment", "weather")
# They place holds, and lift them once their findings are answered. Customs must be able to do that on any ledger.
_HOLD_KINDS = ("escort.incident", "escort.answer", "escort.resume", "escort.undo", "escort.note")


class OutdatedLedger(Malformed):
    """The ledger has yet to activate contract versions that this program needs. `args[0]` is a `Message`."""


def required_versions() -> dict[str, int]:
    """Return the lowest version of each freight contract for which this release can make statements."""
    return {name: version for name, version in versions_of(previous_release()).items() if name in FREIGHT_CONTRACTS}


def needs_required_versions(kind: str) -> bool:
    """Return whether a form or a command signs this kind of statement only on a ledger with the required versions."""
    return kind.partition(".")[0] in FREIGHT_CONTRACTS and kind not in _HOLD_KINDS


def versions_in_force(governance: Mapping[str, Any]) -> dict[str, int]:
    """Return the version of each contract that a network uses, from the answer of `GET /v1/governance`."""
    return {each["name"]: each["version"] for each in governance["contracts"]}


def missing_versions(in_force: Mapping[str, int]) -> dict[str, int]:
    """Return the versions that must be activated first. A contract that the network does not use needs none."""
    return {name: version for name, version in required_versions().items() if 0 < in_force.get(name, 0) < version}


def refusal_text(in_force: Mapping[str, int]) -> str:
    """Return the `Message` that names the versions to activate, or an empty string if none is missing."""
    versions = tuple(f"{name} {version}" for name, version in missing_versions(in_force).items())
    return Message("ledger.outdated", versions=versions) if versions else ""


def check_required_versions(in_force: Mapping[str, int]) -> None:
    """Raise `OutdatedLedger` unless the ledger has the required versions."""
    if refusal := refusal_text(in_force):
        raise OutdatedLedger("outdated_ledger", refusal)
