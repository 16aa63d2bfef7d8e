"""The one list of contracts: every version of every contract that this program can execute.

Promises: nothing is ever removed from this list, because old entries are executed again under their old versions. To
add a contract, add it here: what it accepts, its documents and its look-up are made from its declaration.

Does not: say which contracts a network has. Its genesis record does, and the changes that both authorities signed.
Those in `ALWAYS` are in every network.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from typing import Any

from comity.contracts.declaration.v1.contract import DECLARATION
from comity.contracts.declaration.v2.contract import DECLARATION_2
from comity.contracts.declaration.v3.contract import DECLARATION_3
from comity.contracts.escort.v1_2.contract import ESCORT, ESCORT_2
from comity.contracts.escort.v3.contract import ESCORT_3
from comity.contracts.governance.v1_3.contract import GOVERNANCE, GOVERNANCE_2, GOVERNANCE_3
from comity.contracts.governance.v4.contract import GOVERNANCE_4
from comity.contracts.kernel.contract_validation import NotWellFormed, check_contract
from comity.contracts.kernel.machine import Contract, RecordType
from comity.contracts.kernel.working_set import UnreadableRecord
from comity.contracts.phytosanitary.v1 import PHYTOSANITARY
from comity.contracts.phytosanitary.v2 import PHYTOSANITARY_2
from comity.contracts.registry.v1_2.contract import REGISTRY, REGISTRY_2
from comity.contracts.registry.v3.contract import REGISTRY_3

# In the state of every network, with version 1 if the genesis does not say: so it was when there were no others.
ALWAYS = ("registry", "declaration", "escort")
# Written to be read: in no new network unless whoever makes it says so.
EXAMPLES = ("phytosanitary",)


def _catalogue(*contracts: Contract) -> dict[tuple[str, int], Contract]:
    catalogue: dict[tuple[str, int], Contract] = {}
    for contract in contracts:
        check_contract(contract)
        if (contract.name, contract.version) in catalogue:
            raise NotWellFormed(f"contract {contract.name} version {contract.version}: expected once, got it twice")
        catalogue[(contract.name, contract.version)] = contract
    return catalogue


CONTRACTS = _catalogue(
    REGISTRY,
    REGISTRY_2,
    REGISTRY_3,
    DECLARATION,
    DECLARATION_2,
    DECLARATION_3,
    ESCORT,
    ESCORT_2,
    ESCORT_3,
    GOVERNANCE,
    GOVERNANCE_2,
    GOVERNANCE_3,
    GOVERNANCE_4,
    PHYTOSANITARY,
    PHYTOSANITARY_2,
)
CONTRACT_NAMES = tuple(dict.fromkeys(name for name, _ in CONTRACTS))


@cache
def _versions(known: tuple[tuple[str, int], ...]) -> dict[str, tuple[int, ...]]:
    """The versions of each contract, the newest first. Every record that is read asks for them."""
    return {
        name: tuple(sorted((version for other, version in known if other == name), reverse=True)) for name, _ in known
    }


def newest_versions() -> dict[str, int]:
    """The highest version of each contract that this program has."""
    versions = _versions(tuple(CONTRACTS))
    return {name: versions[name][0] for name in CONTRACT_NAMES}


def usual_versions() -> dict[str, int]:
    """What a new network has if nothing else is said: the newest version of every contract that is no example."""
    known = [(name, version) for name, version in CONTRACTS if name not in EXAMPLES]
    return {name: max(version for other, version in known if other == name) for name, _ in known}


def contract_of(name: str, version: int | None = None) -> Contract | None:
    """A contract by name, the newest version if none is asked for."""
    if version is None:
        version = _versions(tuple(CONTRACTS)).get(name, (0,))[0]
    return CONTRACTS.get((name, version))


def read_record(name: str, raw: bytes) -> tuple[RecordType[Any], Any]:
    """A record of a contract and its type, whichever version wrote it: each format has a tag of its own."""
    *newer, oldest = _versions(tuple(CONTRACTS))[name]
    for version in newer:
        record = CONTRACTS[name, version].record
        with suppress(UnreadableRecord):
            return record, record.decode(raw)
    record = CONTRACTS[name, oldest].record
    return record, record.decode(raw)


def kind_parts(kind: str) -> tuple[str, str]:
    """The contract and the event that a kind of statement names: `escort.plan`."""
    name, _, event = kind.partition(".")
    return name, event
