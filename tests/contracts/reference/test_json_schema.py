"""The JSON Schema documents accept the same payloads as the contracts' own check."""

from typing import Any

import jsonschema
import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.catalogue import CONTRACTS, contract_of
from comity._contracts.kernel.identifier_forms import IDENTIFIER_PATTERNS
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import (
    PayloadError,
    Schema,
    Type,
)
from comity._contracts.queries.allowed_actions import schema_name
from comity._contracts.reference.json_schema import as_json, payload_schema, payload_schemas
from tests.contracts.kernel.schema_support import EITHER, EVERYTHING
from tests.contracts.payloads_support import GOOD
from tests.tools.contract_pages import COMMITTED, SITE_ONLY

DOCUMENTS = payload_schemas()
VALIDATORS = {name: jsonschema.Draft202012Validator(document) for name, document in DOCUMENTS.items()}
# What JSON Schema cannot say: check digits, dates, numbers of a country, that no map of a list names a thing twice.
BEYOND_JSON_SCHEMA = {Outcome.PAYLOAD_IDENTIFIER_INVALID}


def _accepts(schema: Schema, payload: dict[str, Any]) -> Outcome | None:
    try:
        schema.check("", payload)
    except PayloadError as error:
        return error.outcome
    return None


@pytest.mark.parametrize("name", DOCUMENTS)
def test_a_document_is_a_schema_of_its_dialect_and_is_published(name: str) -> None:
    jsonschema.Draft202012Validator.check_schema(DOCUMENTS[name])
    assert f"schemas/{name}.json" in COMMITTED | SITE_ONLY


@pytest.mark.parametrize(("kind", "payload"), GOOD)
def test_what_the_contract_accepts_the_schema_accepts(kind: str, payload: dict[str, Any]) -> None:
    VALIDATORS[kind].validate(as_json(payload))


def test_every_type_has_a_json_schema() -> None:
    def types(schema: Schema) -> list[Type]:
        return [field.type for field in schema.fields] + [t for _, inner in schema.maps() for t in types(inner)]

    silent = [
        f"{contract.name}.{event}"
        for contract in CONTRACTS.values()
        for event, schema in contract.schemas.items()
        if not all(each.json_schema for each in types(schema))
    ]
    assert silent == []


@pytest.mark.parametrize(
    ("parse", "form"), IDENTIFIER_PATTERNS.items(), ids=lambda value: getattr(value, "__name__", "")
)
def test_the_example_of_a_pattern_is_a_valid_identifier(parse: Any, form: Any) -> None:
    parse(form["examples"][0])


FORM_VALIDATORS = {parse: jsonschema.Draft202012Validator(dict(form)) for parse, form in IDENTIFIER_PATTERNS.items()}
NEARLY = st.text(alphabet="AZ09az./@_-,UJ中 ", max_size=20)


@given(NEARLY | st.sampled_from(["KZ/BAKHTY@1,2", "KZ/BAKHTY@-90000000,1", "CNBKT", "fleet/A-1", "KZ/京1", "A" * 35]))
def test_a_pattern_accepts_every_valid_identifier(candidate: str) -> None:
    for parse, validator in FORM_VALIDATORS.items():
        try:
            parse(candidate)
        except IdentifierError:
            continue
        assert validator.is_valid(candidate), (parse.__name__, candidate)


# Payloads that are right, nearly right and wrong.
_TEXTS = st.text(alphabet="xyz\n\t\x1f é", max_size=5)
_VALUES = st.one_of(
    st.integers(-5, 7),
    st.booleans(),
    _TEXTS,
    st.binary(max_size=4),
    st.none(),
    st.lists(st.sampled_from(["x", "y", "z", "w", 1]), max_size=3),
    st.lists(st.dictionaries(st.sampled_from(["a", "b", "c"]), st.integers(-4, 4) | _TEXTS, max_size=3), max_size=3),
)
_RIGHT = st.fixed_dictionaries({"whole": st.integers(0, 5), "words": st.text(alphabet="xy\n", min_size=1, max_size=4)})
_ODD = st.dictionaries(st.sampled_from([field.name for field in EVERYTHING.fields] + ["zz"]), _VALUES, max_size=4)


def _pictures_alike(schema: Schema, payload: dict[str, Any]) -> bool:
    """Bytes and their hex string look the same in JSON, so the schema cannot distinguish them."""
    by_name = {field.name: field.type.json_schema for field in schema.fields}
    return any(
        isinstance(value, str if "contentEncoding" in by_name.get(name, {}) else bytes)
        for name, value in payload.items()
    )


@given(st.builds(lambda right, odd: {**right, **odd}, _RIGHT, _ODD))
def test_schema_and_check_agree_on_everything_that_json_schema_can_express(payload: dict[str, Any]) -> None:
    if _pictures_alike(EVERYTHING, payload):
        return
    refused = _accepts(EVERYTHING, payload)
    valid = jsonschema.Draft202012Validator(EVERYTHING.json_schema()).is_valid(as_json(payload))
    assert valid == (refused is None), refused


@given(st.dictionaries(st.sampled_from(["x", "y"]), st.booleans()))
def test_the_schema_expresses_exactly_one(payload: dict[str, Any]) -> None:
    valid = jsonschema.Draft202012Validator(EITHER.json_schema()).is_valid(payload)
    assert valid == (_accepts(EITHER, payload) is None)


@given(data=st.data())
def test_what_the_schema_of_a_kind_refuses_the_contract_refuses(data: st.DataObject) -> None:
    """Each good payload with a few fields of another taken over: the schema never refuses what the check takes."""
    kind, payload = data.draw(st.sampled_from(GOOD))
    _, other = data.draw(st.sampled_from(GOOD))
    keys = data.draw(st.lists(st.sampled_from(sorted({*payload, *other})), max_size=3))
    changed = dict(payload)
    for key in keys:
        if key in other:
            changed[key] = other[key]
        else:
            changed.pop(key, None)
    name, _, event = kind.partition(".")
    contract = contract_of(name)  # the newest: the document of a kind is of that
    assert contract is not None
    refused = _accepts(contract.schemas[event], changed)
    valid = VALIDATORS[kind].is_valid(as_json(changed))
    assert valid or refused is not None
    if refused is not None and refused not in BEYOND_JSON_SCHEMA:
        assert not valid, (kind, refused)


def test_a_schema_document_names_kind_version_meaning_and_subject() -> None:
    document = payload_schema(CONTRACTS[("escort", 1)], "plan")
    assert document["$id"] == "urn:comity:schema:escort.plan:1"
    assert document["title"] == "escort.plan"
    assert "MRN" in document["description"]


def test_every_event_of_every_version_names_a_document_with_its_own_fields() -> None:
    documents = payload_schemas()
    for contract in CONTRACTS.values():
        for event, schema in contract.schemas.items():
            assert documents[schema_name(contract, event)]["properties"] == schema.json_schema()["properties"]
