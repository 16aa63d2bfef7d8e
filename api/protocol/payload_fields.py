"""Tells a signer which fields the contract version in force takes: an earlier one rejects those of a later one."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.payloads import SCHEMAS


def fields_of(kind: str, version: int | None = None) -> frozenset[str]:
    """Return the payload fields of a kind of statement; the newest if this release does not know the version."""
    name, event = kind_parts(kind)
    contract = CONTRACTS.get((name, version or 0))
    schema = SCHEMAS.get(kind) if contract is None else contract.schemas.get(event)
    return frozenset(() if schema is None else (each.name for each in schema.fields))


def decision_subject(kind: str, declaration: Mapping[str, Any], contract_version: int | None) -> dict[str, Any]:
    """Return the fields that bind a decision to the view of the declaration on which it was made."""
    request = (declaration["amendment"] or {}).get("statement")
    named = {"version": declaration["version"], "amendment": request and bytes.fromhex(request)}
    return {name: value for name, value in named.items() if value and name in fields_of(kind, contract_version)}
