"""The catalogue of every contract version that this program can execute.

Nothing is ever removed from it, because old entries are re-executed under their original versions. To add a contract,
add it here: its validation, documentation and lookup are derived from its definition.

Which contracts a network uses is decided by its genesis record and by governance. Those in `MANDATORY_CONTRACTS` are in
every network.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from typing import Any

from comity.contracts.declaration._v4.contract import declaration_4
from comity.contracts.declaration.v1.contract import DECLARATION
from comity.contracts.declaration.v2.contract import DECLARATION_2
from comity.contracts.declaration.v3.contract import DECLARATION_3
from comity.contracts.document._v2 import DOCUMENT_2
from comity.contracts.document._v3 import DOCUMENT_3
from comity.contracts.document.v1.contract import DOCUMENT
from comity.contracts.escort._rules import queries as movements
from comity.contracts.escort._rules.definition import ESCORT_4, ESCORT_5, ESCORT_6
from comity.contracts.escort.v1_2.contract import ESCORT, ESCORT_2
from comity.contracts.escort.v3.contract import ESCORT_3
from comity.contracts.governance._v5 import GOVERNANCE_5
from comity.contracts.governance.v1_3.contract import GOVERNANCE, GOVERNANCE_2, GOVERNANCE_3
from comity.contracts.governance.v4.contract import GOVERNANCE_4
from comity.contracts.kernel.contract_validation import InvalidContract, check_contract
from comity.contracts.kernel.machine import Contract, RecordType
from comity.contracts.kernel.working_set import UnreadableRecord
from comity.contracts.phytosanitary.v1 import PHYTOSANITARY
from comity.contracts.phytosanitary.v2 import PHYTOSANITARY_2
from comity.contracts.registry.v1_2.contract import REGISTRY, REGISTRY_2
from comity.contracts.registry.v3.contract import REGISTRY_3
from comity.contracts.registry.v4.contract import REGISTRY_4
from comity.contracts.trip.v1 import TRIP

# Present in every network, in version 1 unless the genesis record names another. Existing ledgers depend on this.
MANDATORY_CONTRACTS = ("registry", "declaration", "escort")
# Example contracts. A new network has them only on request.
EXAMPLES = ("phytosanitary",)


def _catalogue(*contracts: Contract) -> dict[tuple[str, int], Contract]:
    catalogue: dict[tuple[str, int], Contract] = {}
    for contract in contracts:
        check_contract(contract)
        if (contract.name, contract.version) in catalogue:
            raise InvalidContract(f"contract {contract.name} version {contract.version}: expected once, got it twice")
        catalogue[(contract.name, contract.version)] = contract
    return catalogue


CONTRACTS = _catalogue(
    REGISTRY,
    REGISTRY_2,
    REGISTRY_3,
    REGISTRY_4,
    DECLARATION,
    DECLARATION_2,
    DECLARATION_3,
    declaration_4(movements.write_off_again, movements.uncovered_crossing, movements.can_follow),
    ESCORT,
    ESCORT_2,
    ESCORT_3,
    ESCORT_4,
    ESCORT_5,
    ESCORT_6,
    GOVERNANCE,
    GOVERNANCE_2,
    GOVERNANCE_3,
    GOVERNANCE_4,
    GOVERNANCE_5,
    DOCUMENT,
    DOCUMENT_2,
    DOCUMENT_3,
    TRIP,
    PHYTOSANITARY,
    PHYTOSANITARY_2,
)
CONTRACT_NAMES = tuple(dict.fromkeys(name for name, _ in CONTRACTS))


@cache
def _versions(known: tuple[tuple[str, int], ...]) -> dict[str, tuple[int, ...]]:
    """Return the versions of each contract, newest first. Cached, because every record read needs them."""
    return {
        name: tuple(sorted((version for other, version in known if other == name), reverse=True)) for name, _ in known
    }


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


def kind_parts(kind: str) -> tuple[str, str]:
    """Split a statement kind such as `escort.plan` into contract name and event."""
    name, _, event = kind.partition(".")
    return name, event
