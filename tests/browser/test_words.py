"""The console's translations are complete in every language. No browser is needed."""

import json
import re
from collections.abc import Iterator
from typing import Any, get_args

import pytest

from comity._api.documents.formats import enrolment_list
from comity._api.gateway.citations.certificates import REASONS
from comity._api.gateway.models.network import StateCode
from comity._api.gateway.routes.pages.static import pages_of
from comity._api.gateway.routes.records.citations import Citations
from comity._api.messages import LANGUAGES, catalogue
from comity._api.protocol.conditions import CONDITION_TYPES
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.content_payloads import PARTY_ROLES
from comity._contracts.escort import record as movement
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.timeline import FINDING_KINDS
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.proofs.journey.differences import DIFFERENCES
from comity._contracts.reference.json_schema import payload_schema
from comity._contracts.registry import record as registry
from comity._ledger.evidence.bundle import Claim

FILES = {f"{page}/{name}": text for page in ("verify", "console") for name, text in pages_of(page).items()}
SOURCES = {name: text.decode() for name, text in FILES.items() if name.endswith(".js") and "/vendor/" not in name}
WORDS = catalogue("verify", "batch", "console", "export", "importer")
# The contracts whose forms are generated, and the prefix of their buttons' names.
SHOWN = {
    "escort": "movement",
    **{name: name for name in ("declaration", "registry", "document", "trip", "equipment", "weather")},
}
# `accepted` is no refusal, and the others are outcomes of governance and of the example contract.
ELSEWHERE = (range(1), range(400, 520))


def test_every_key_that_the_code_names_exists() -> None:
    named = {key for text in SOURCES.values() for key in re.findall(r'\bt\(\s*"([\w.]+)"', text)}
    assert len(named) > 300
    assert sorted(named - set(WORDS)) == []


def _of_fields(schema: dict[str, Any]) -> Iterator[str]:
    """What the console looks up for a payload: each field, and each answer that can be chosen."""
    prefixes = {"state": "seal.state", "code": "incident", "roles": "role", "reason_code": "reason"}
    for name, each in schema.get("properties", {}).items():
        inner = each.get("items", each)
        yield f"field.{name}"
        for value in inner.get("enum", ()):
            keys = [f"{prefix}.{value}" for prefix in (f"value.{name}", prefixes.get(name, "value"), "value")]
            yield next((key for key in keys if key in WORDS), keys[1])
        yield from _of_fields(inner)


def test_every_value_of_a_record_or_entry_has_a_translation() -> None:
    outcomes = [each.name.lower() for each in Outcome if not any(each in codes for codes in ELSEWHERE)]
    # Some causes recur in several contracts, and share a translation.
    shared = re.compile("^[a-z]+_(?=note_reference|reason_missing)")
    expected = {f"outcome.{shared.sub('', name)}" for name in outcomes if f"outcome.{name}" not in WORDS}
    for (name, _), contract in CONTRACTS.items():
        for event in contract.schemas if name in SHOWN else ():
            expected |= {f"event.{name}.{event}", f"{SHOWN[name]}.do.{event}"}
            expected |= set(_of_fields(payload_schema(contract, event)))
    seals = (movement.INTACT, movement.BROKEN, movement.OPENED, movement.REMOVED, movement.REPLACED)
    expected |= {f"seal.state.{state}" for state in seals}
    expected |= {f"key.{state}" for state in (registry.ACTIVE, registry.SUSPENDED, registry.REVOKED, "expired")}
    expected |= {f"finding.{kind}" for kind in FINDING_KINDS}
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
    expected = [f"node.state.{code}" for code in (*get_args(StateCode), *CONDITION_TYPES)] + [
        f"claim.{claim.value}" for claim in Claim
    ]
    assert [key for key in expected if key not in WORDS | catalogue("remedies")] == []


def test_every_state_that_a_page_shows_has_a_translation() -> None:
    prefixes = {"movement": "movement.state", "status": "declaration.state", "recognition": "recognition.state"}
    prefixes["import"] = "import.state"
    # The record of a movement has the states of version 3 in every later version.
    machines = [*CONTRACTS["escort", 3].machines, *CONTRACTS["declaration", 3].machines]
    expected = [f"{prefixes[each.name]}.{state}" for each in machines if each.name != "notes" for state in each.states]
    assert [key for key in expected if key not in WORDS] == []


def test_every_governed_parameter_has_a_name() -> None:
    assert [name for name in PARAMETERS if f"parameter.{name}" not in WORDS] == []


def test_the_gateway_reads_the_enrolment_template_of_every_language() -> None:
    for column in ("id", "key", "roles", "description", "valid_until"):
        written = {each.lower().replace(" ", "") for each in WORDS[f"enrol.heading.{column}"]}
        assert written <= set(enrolment_list._HEADINGS[column])


def test_the_pages_are_given_the_catalogue_and_have_no_texts_of_their_own() -> None:
    modules = {name: text.partition("export const WORDS =")[2] for name, text in SOURCES.items()}
    given = {name: json.loads(text.strip().removesuffix(";")) for name, text in modules.items() if text}
    assert set(given) == {"verify/words.js", "console/catalogue.js"}
    assert given["verify/words.js"] | given["console/catalogue.js"] == WORDS | catalogue("remedies")


def test_the_console_looks_up_a_message_by_its_code_and_never_by_its_english_text() -> None:
    # Only a printed pass reads the texts of other languages, to show them beside the user's.
    readers = {name for name, text in SOURCES.items() if re.search(r"\b(WORDS|textIn)\b", text)}
    assert {name for name in readers if name.startswith("console/")} == {
        "console/catalogue.js",
        "console/core/i18n.js",
        "console/screens/fleet/pass.js",
    }


def test_every_result_of_a_citation_has_a_translation() -> None:
    expected = [f"citation.result.{each}" for each in get_args(Citations.model_fields["result"].annotation)]
    expected += [f"citation.reason.{each}" for each in REASONS] + [f"journey.{each}" for each in DIFFERENCES]
    assert [key for key in expected if key not in WORDS] == []


def test_a_movement_is_never_called_a_trip() -> None:
    # A road permit counts trips, whatever movements they belong to.
    of_permits = {"certificate.trips", "field.trips"}
    other_word = re.compile(r"\btrips?\b|\bрейс", re.IGNORECASE)
    assert {key for key, said in WORDS.items() if any(map(other_word.search, said))} == of_permits


# Each line has the codes of one role or one mass.
MEANINGS = """
field.consignor value.consignor export.consignor sheet.is_consignor box.consignor
field.consignee value.consignee export.consignee sheet.is_consignee box.consignee
role.carrier field.carrier value.carrier box.carrier
receiver field.receiver box.receiver
role.declarant value.declarant
movement.liable
gross_mass field.gross_mass_g paper.gross goods.gross export.gross sheet.is_gross_mass journey.compared.mass
field.net_mass_g field.goods.mass_g goods.net export.net sheet.is_net_mass journey.compared.net_mass
field.goods_g box.weighed
movement.mass.loaded
trips.loaded box.loaded
box.declared
box.carried
box.arrived
"""


@pytest.mark.parametrize("language", LANGUAGES)
def test_no_two_roles_or_masses_share_a_word(language: str) -> None:
    codes = [*filter(re.compile(r"role\.(?!.*about).*|field\.\w+_g").fullmatch, WORDS)]
    meanings = {code: code for code in (*codes, *(f"value.{role}" for role in PARTY_ROLES))}
    meanings |= {code: line for line in MEANINGS.splitlines() for code in line.split()}
    found: dict[str, set[str]] = {}
    for code, meaning in meanings.items():
        # A unit or an explanation in brackets does not make it another word.
        term = re.split("[,(（]", WORDS[code][LANGUAGES.index(language)])[0].strip().lower()
        found.setdefault(term, set()).add(meaning)
    assert {term: each for term, each in found.items() if len(each) > 1} == {}
