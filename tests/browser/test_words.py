"""The console's translations are complete in every language. No browser is needed."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any, get_args

from comity.api.gateway.network_models import StateCode
from comity.api.gateway.routes.pages import pages_of
from comity.contracts.catalogue import CONTRACTS, contract_of
from comity.contracts.escort import record as movement
from comity.contracts.escort.incidents import INCIDENTS
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.reference.json_schema import payload_schema
from comity.contracts.registry.v1_2 import contract as registry
from comity.ledger.evidence.bundle import Claim

WORDS: dict[str, list[str]] = json.loads(
    pages_of("verify")["words.js"].decode().partition("export const WORDS =")[2].strip().removesuffix(";")
)
# The contracts whose records have a page, and how their buttons are called.
SHOWN = {"escort": "movement", "declaration": "declaration", "registry": "registry"}
# Outcomes of the contracts without one; `accepted` is no refusal.
ELSEWHERE = (range(1), range(400, 600))


def test_every_translation_exists_and_has_the_same_placeholders() -> None:
    for key, said in WORDS.items():
        assert len(said) == 4, key
        assert all(text.strip() for text in said), key
        assert len({tuple(sorted(re.findall(r"\{(\w+)\}", text))) for text in said}) == 1, key


def _of_fields(schema: dict[str, Any]) -> Iterator[str]:
    """What the console looks up for a payload: each field, and each answer that can be chosen."""
    prefixes = {"state": "seal.state", "code": "incident", "roles": "role"}
    for name, each in schema.get("properties", {}).items():
        inner = each.get("items", each)
        yield f"field.{name}"
        yield from (f"{prefixes.get(name, 'value')}.{value}" for value in inner.get("enum", ()))
        yield from _of_fields(inner)


def test_every_value_of_a_record_or_entry_has_a_translation() -> None:
    expected = {f"outcome.{each.name.lower()}" for each in Outcome if not any(each in codes for codes in ELSEWHERE)}
    for (name, _), contract in CONTRACTS.items():
        for event in contract.schemas if name in SHOWN else ():
            expected |= {f"event.{name}.{event}", f"{SHOWN[name]}.do.{event}"}
            expected |= set(_of_fields(payload_schema(contract, event)))
    seals = (movement.INTACT, movement.BROKEN, movement.OPENED, movement.REMOVED, movement.REPLACED)
    expected |= {f"seal.state.{state}" for state in seals}
    expected |= {f"key.{state}" for state in (registry.ACTIVE, registry.SUSPENDED, registry.REVOKED, "expired")}
    expected |= {f"incident.{code}" for code in INCIDENTS}
    assert sorted(expected - set(WORDS)) == []


def test_advice_calls_a_button_by_its_name() -> None:
    quotes = (r"“([^”]+)”", r"«([^»]+)»", r"«([^»]+)»", r"“([^”]+)”")
    buttons = [{said[place] for key, said in WORDS.items() if ".do." in key} for place in range(4)]
    quoted = 0
    for key, said in WORDS.items():
        for place, text in enumerate(said if key.startswith("outcome.") else ()):
            for name in re.findall(quotes[place], text):
                quoted += 1
                assert name in buttons[place], key
    assert quoted >= 4


def test_every_node_state_and_evidence_claim_has_a_translation() -> None:
    expected = [f"node.state.{code}" for code in get_args(StateCode)] + [f"claim.{claim.value}" for claim in Claim]
    assert [key for key in expected if key not in WORDS] == []


def test_every_decision_and_state_is_translated_into_every_language() -> None:
    """A contract that brings new events or states brings their words: one line each in api/verify/words.js."""
    prefixes = {"movement": "movement.state", "status": "declaration.state", "recognition": "recognition.state"}
    prefixes["import"] = "import.state"
    for name, of in (("escort", "movement"), ("declaration", "declaration")):
        contract = contract_of(name)
        assert contract is not None
        expected = [f"{of}.do.{event}" for event in contract.schemas]
        expected += [f"{prefixes[machine.name]}.{state}" for machine in contract.machines for state in machine.states]
        assert [key for key in expected if key not in WORDS] == []
