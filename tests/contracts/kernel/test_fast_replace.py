"""The fast replacement gives the same frozen record as `dataclasses.replace`."""

import dataclasses
from dataclasses import FrozenInstanceError, dataclass, field, fields, make_dataclass, replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.kernel.fast_replace import amended, make_replacer
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from tests.support.contracts import corridor as c

_LEDGER = c.to_declaration(c.MemoryLedger.of_corridor(), "recognise")
DECLARATION = _LEDGER.declaration(c.UCR)
MOVEMENT = c.to_movement(_LEDGER, "sealed").movement(c.MRN)
PARTICIPANT = load_participant(WorkingSet(_LEDGER.state), MOVEMENT.truck)


@pytest.mark.parametrize("record", [MOVEMENT, DECLARATION, PARTICIPANT], ids=["movement", "declaration", "participant"])
@given(data=st.data())
def test_the_result_equals_dataclasses_replace(record: Any, data: st.DataObject) -> None:
    names = data.draw(st.lists(st.sampled_from([each.name for each in fields(record)]), unique=True))
    changes = {name: data.draw(st.integers() | st.text(), label=name) for name in names}
    before = repr(record)
    amended = record.amended(**changes)
    assert type(amended) is type(record)
    assert amended == replace(record, **changes)
    assert hash(amended) == hash(replace(record, **changes))
    assert repr(record) == before


@pytest.mark.parametrize("record", [MOVEMENT, DECLARATION, PARTICIPANT], ids=["movement", "declaration", "participant"])
def test_the_result_is_frozen(record: Any) -> None:
    with pytest.raises(FrozenInstanceError):
        record.amended(flagged=1).flagged = 2
    with pytest.raises(KeyError, match="colour"):
        record.amended(colour="red")


@dataclass(frozen=True, slots=True)
class _Derives:
    value: int
    twice: int = field(init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "twice", 2 * self.value)


def test_a_class_with_a_derived_field_is_refused() -> None:
    with pytest.raises(TypeError, match="_Derives is not supported: it has __post_init__"):
        make_replacer(_Derives)


@dataclass(frozen=True)
class _Plain:
    value: int
    flagged: int = 0


@pytest.mark.parametrize(
    "record", [_Plain(7), MOVEMENT, DECLARATION, PARTICIPANT], ids=["plain", "movement", "declaration", "participant"]
)
def test_amended_works_with_and_without_a_method_of_the_class(record: Any) -> None:
    assert amended(record, flagged=3) == replace(record, flagged=3)


@pytest.mark.parametrize(("init", "methods"), [(False, {}), (True, {"__post_init__": id})])
def test_a_record_that_computes_a_field_is_not_copied_past_its_constructor(init, methods):
    record = make_dataclass("Record", [("value", int, dataclasses.field(init=init))], namespace=methods, slots=True)
    with pytest.raises(TypeError, match="is not supported"):
        make_replacer(record)
