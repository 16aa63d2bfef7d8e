"""The catalogue of every contract version that this program can execute.

Nothing is ever removed from it, because old entries are re-executed under their original versions. To add a contract,
add it here: its validation, documentation and lookup are derived from its definition. A version is imported and
checked on first use, so that a command pays only for the contracts that it needs.

Which contracts a network uses is decided by its genesis record and by governance. Those in `MANDATORY_CONTRACTS` are in
every network.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import cache, partial
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any

from comity._contracts.kernel.contract_validation import InvalidContract, check_contract
from comity._contracts.kernel.lazy import LazyDict
from comity._contracts.kernel.machine import Contract, RecordType
from comity._contracts.kernel.working_set import UnreadableRecord

if TYPE_CHECKING:
    from comity._contracts.declaration.rules.movements import Movements

# Present in every network, in version 1 unless the genesis record names another. Existing ledgers depend on this.
MANDATORY_CONTRACTS = ("registry", "declaration", "escort")
# Example contracts. A new network has them only on request.
EXAMPLES = ("phytosanitary",)


# Where each version is defined, as `module:name` below `comity._contracts`.
_DEFINITIONS: dict[tuple[str, int], str] = {
    ("registry", 1): "registry.history.v1:REGISTRY_1",
    ("registry", 2): "registry.history.v2:REGISTRY_2",
    ("registry", 3): "registry.history.v3:REGISTRY_3",
    ("registry", 4): "registry.history.v4:REGISTRY_4",
    ("registry", 5): "registry.contract:REGISTRY",
    ("declaration", 1): "declaration.history.v1:declaration_1",
    ("declaration", 2): "declaration.history.v2:declaration_2",
    ("declaration", 3): "declaration.history.v3:declaration_3",
    ("declaration", 4): "declaration.history.v4:declaration_4",
    ("declaration", 5): "declaration.history.v5:declaration_5",
    ("declaration", 6): "declaration.history.v6:declaration_6",
    ("declaration", 7): "declaration.contract:declaration",
    ("escort", 1): "escort.history.v1_2.contract:ESCORT",
    ("escort", 2): "escort.history.v1_2.contract:ESCORT_2",
    ("escort", 3): "escort.history.v3.contract:ESCORT_3",
    ("escort", 4): "escort.rules.definition:ESCORT_4",
    ("escort", 5): "escort.rules.definition:ESCORT_5",
    ("escort", 6): "escort.rules.definition:ESCORT_6",
    ("escort", 7): "escort.rules.definition:ESCORT_7",
    ("escort", 8): "escort.rules.definition:ESCORT_8",
    ("escort", 9): "escort.rules.definition:ESCORT_9",
    ("escort", 10): "escort.rules.definition:ESCORT_10",
    ("escort", 11): "escort.rules.definition:ESCORT_11",
    ("escort", 12): "escort.rules.definition:ESCORT_12",
    ("governance", 1): "governance.history.v1_2:GOVERNANCE_1",
    ("governance", 2): "governance.history.v1_2:GOVERNANCE_2",
    ("governance", 3): "governance.history.v3:GOVERNANCE_3",
    ("governance", 4): "governance.history.v4:GOVERNANCE_4",
    ("governance", 5): "governance.contract:GOVERNANCE",
    ("document", 1): "document.history.v1:DOCUMENT_1",
    ("document", 2): "document.history.v2:DOCUMENT_2",
    ("document", 3): "document.history.v3:DOCUMENT_3",
    ("document", 4): "document.contract:DOCUMENT",
    ("trip", 1): "trip.v1:TRIP",
    ("trip", 2): "trip.v2:TRIP_2",
    ("trip", 3): "trip.v3:TRIP_3",
    ("trip", 4): "trip.v4:TRIP_4",
    ("equipment", 1): "equipment.v1:EQUIPMENT",
    ("equipment", 2): "equipment.v2:EQUIPMENT_2",
    ("equipment", 3): "equipment.v3:EQUIPMENT_3",
    ("equipment", 4): "equipment.v4:EQUIPMENT_4",
    ("weather", 1): "weather.v1:WEATHER",
    ("weather", 2): "weather.v2:WEATHER_2",
    ("standing", 1): "standing.contract:STANDING",
    ("phytosanitary", 1): "examples.phytosanitary.v1:PHYTOSANITARY",
    ("phytosanitary", 2): "examples.phytosanitary.v2:PHYTOSANITARY_2",
}


def _movements() -> Movements:
    """A declaration acts on its movements, but its folder must not import `escort`."""
    from comity._contracts.escort.rules import queries

    return queries


def _load(name: str, version: int) -> Contract:
    definition = resolve_name(f"comity._contracts.{_DEFINITIONS[name, version]}")
    contract: Contract = definition(_movements()) if name == "declaration" else definition
    check_contract(contract)
    if (contract.name, contract.version) != (name, version):
        raise InvalidContract(f"expected contract {name} version {version}, got {contract.name} {contract.version}")
    return contract


CONTRACTS: LazyDict[tuple[str, int], Contract] = LazyDict.from_loaders(
    {key: partial(_load, *key) for key in _DEFINITIONS}
)
CONTRACT_NAMES = tuple(dict.fromkeys(name for name, _ in CONTRACTS))


@cache
def _versions(known: tuple[tuple[str, int], ...]) -> dict[str, tuple[int, ...]]:
    """Return the versions of each contract, newest first. Cached, because every record read needs them."""
    return {
        name: tuple(sorted((version for other, version in known if other == name), reverse=True)) for name, _ in known
    }


def load_all_contracts() -> list[Contract]:
    """Import and check every version now."""
    return list(CONTRACTS.values())


def newest_first(name: str) -> Iterator[Contract]:
    """Yield the versions of a contract. One that the caller does not reach is not imported."""
    return (CONTRACTS[name, version] for version in _versions(tuple(CONTRACTS)).get(name, ()))


def newest_versions() -> dict[str, int]:
    """Return the highest version of each contract that this program supports."""
    versions = _versions(tuple(CONTRACTS))
    return {name: versions[name][0] for name in CONTRACT_NAMES}


def default_versions() -> dict[str, int]:
    """Return the default versions for a new network: the newest version of every contract except the examples."""
    known = [(name, version) for name, version in CONTRACTS if name not in EXAMPLES]
    return {name: max(version for other, version in known if other == name) for name, _ in known}


def contract_of(name: str, version: int | None = None) -> Contract | None:
    """Return a contract by name and version (default: the newest), or None."""
    if version is None:
        version = _versions(tuple(CONTRACTS)).get(name, (0,))[0]
    return CONTRACTS.get((name, version))


def read_record(name: str, raw: bytes) -> tuple[RecordType[Any], Any]:
    """Decode a record written by any version of a contract, and return its record type and the record."""
    *newer, oldest = _versions(tuple(CONTRACTS))[name]
    for version in newer:
        record = CONTRACTS[name, version].record
        with suppress(UnreadableRecord):
            return record, record.decode(raw)
    record = CONTRACTS[name, oldest].record
    return record, record.decode(raw)
