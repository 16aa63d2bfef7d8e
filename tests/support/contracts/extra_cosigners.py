"""Builds governance proposals for extra cosigners, and advances the ledger until one is in force."""

from typing import Any

from comity._contracts.governance.extra_cosigners import fingerprint
from comity._contracts.governance.record import IN_FORCE
from tests.support.contracts.governing import Governed


def further(to: str | None, replaces: str | None = None) -> dict[str, Any]:
    fields = {"from": fingerprint(replaces), "to": to}
    return {"further_cosigners": {name: value for name, value in fields.items() if value is not None}}


def in_force(ledger: Governed, name: str) -> int:
    height = ledger.proposal(name).effect_height
    ledger.until(height)
    ledger.empty_block()
    assert ledger.proposal(name).state == IN_FORCE
    return height
