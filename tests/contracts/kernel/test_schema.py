"""The fast test of a payload never accepts what the full check rejects."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.schema import (
    Field,
    PayloadError,
    Schema,
    choice,
    list_of,
    octets,
)
from tests.contracts.kernel.schema_support import EITHER, EVERYTHING
from tests.contracts.payloads_support import GOOD

_TEXTS = st.text(alphabet="xyz\n\t\x1f \x7fé", max_size=5)
_INNER = st.dictionaries(st.sampled_from(["a", "b", "c"]), st.integers(-4, 4) | _TEXTS | st.booleans(), max_size=3)
_VALUES = st.one_of(
    st.integers(-5, 7),
    st.booleans(),
    _TEXTS,
    st.binary(max_size=4),
    st.none(),
    st.lists(st.sampled_from(["x", "y", "z", "w", 1, True]), max_size=3),
    _INNER,
    st.lists(_INNER, max_size=3),
)
_RIGHT = st.fixed_dictionaries({"whole": st.integers(0, 5), "words": st.text(alphabet="xy\n", min_size=1, max_size=4)})
_ODD = st.dictionaries(st.sampled_from([field.name for field in EVERYTHING.fields] + ["zz"]), _VALUES, max_size=5)


def _refused(schema: Schema, payload: dict[str, Any]) -> bool:
    try:
        schema.check_each("", payload)
    except PayloadError:
        return True
    return False


@given(st.builds(lambda right, odd: {**right, **odd}, _RIGHT, _ODD))
@settings(max_examples=200)
def test_the_fast_test_agrees_with_the_full_check(payload: dict[str, Any]) -> None:
    assert EVERYTHING.fits(payload) is not _refused(EVERYTHING, payload)


@given(st.dictionaries(st.sampled_from(["x", "y", "z"]), st.booleans() | st.integers(0, 1)))
def test_the_fast_test_enforces_exactly_one(payload: dict[str, Any]) -> None:
    assert EITHER.fits(payload) is not _refused(EITHER, payload)


@pytest.mark.parametrize(("kind", "payload"), GOOD)
def test_a_valid_payload_takes_the_fast_path(kind: str, payload: dict[str, Any]) -> None:
    name, _, event = kind.partition(".")
    assert CONTRACTS[(name, 1)].schemas[event].fits(payload)


def _places(value: Any, path: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    inside = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    return [path, *(found for key, each in inside for found in _places(each, (*path, key)))]


def _with(value: Any, path: tuple[Any, ...], new: Any) -> Any:
    if not path:
        return new
    copied: Any = dict(value) if isinstance(value, dict) else list(value)
    copied[path[0]] = _with(copied[path[0]], path[1:], new)
    return copied


@given(st.data())
@settings(max_examples=300)
def test_the_fast_test_accepts_no_invalid_payload_of_any_kind(data: st.DataObject) -> None:
    """Good payloads, each with a value anywhere in it replaced by another, altered or of another type."""
    kind, payload = data.draw(st.sampled_from(GOOD))
    path = data.draw(st.sampled_from(_places(payload)[1:]))
    old: Any = payload
    for key in path:
        old = old[key]
    altered: list[Any] = [old[:-1], 2 * old] if hasattr(old, "__len__") and not isinstance(old, dict) else []
    new = data.draw(
        st.sampled_from([*altered, "", "x", "\x00", b"", 0, -1, 1 << 64, True, None, [], {}, [[]], {"a": {}}])
    )
    changed = _with(payload, path, new)
    name, _, event = kind.partition(".")
    schema = CONTRACTS[(name, 1)].schemas[event]
    assert schema.fits(changed) is not _refused(schema, changed)


def test_the_json_schema_states_every_rule_of_a_field():
    hashes = list_of(octets(32, 32), 1, 2, unique=True)
    fields = (
        Field("new", hashes, meaning="the files", required=False),
        Field("old", hashes, superseded_by="new", required=False),
    )
    described = Schema(fields, exactly_one=("new", "old")).json_schema()
    assert hashes.description == "array of 1 to 2, all different: 32 bytes"
    assert described["required"] == []
    assert described["oneOf"] == [{"required": ["new"]}, {"required": ["old"]}]
    assert described["properties"]["new"]["description"] == "the files"
    assert described["properties"]["new"]["uniqueItems"]
    assert described["properties"]["old"]["deprecated"]


def test_rounding_is_advised_only_for_an_integer():
    with pytest.raises(PayloadError) as refused:
        octets(1, 1).check("hash", 1.5)
    assert "round" not in str(refused.value)


@pytest.mark.parametrize("value", [["snow"], {"snow": 1}])
def test_a_list_or_map_in_place_of_a_choice_is_a_payload_error(value: Any) -> None:
    with pytest.raises(PayloadError, match="expected text"):
        Schema((Field("condition", choice("snow", "slush")),)).check("", {"condition": value})
