"""The four classes stay apart, and survive the trip between processes."""

import pickle
from itertools import islice

import pytest

from comity._ledger.errors import LedgerError, Malformed, Misuse, UnknownDurableState, Untrue, code_of
from comity._ledger.machine_errors import causes


@pytest.mark.parametrize("one", [Malformed, Untrue, Misuse, UnknownDurableState])
@pytest.mark.parametrize("other", [Malformed, Untrue, Misuse, UnknownDurableState])
def test_no_class_is_caught_as_another(one: type[LedgerError], other: type[LedgerError]) -> None:
    assert issubclass(one, LedgerError)
    assert issubclass(one, other) == (one is other)


@pytest.mark.parametrize("kind", [Malformed, Untrue])
def test_code_and_text_survive_pickling(kind: type[Malformed] | type[Untrue]) -> None:
    copy = pickle.loads(pickle.dumps(kind("bad_thing", "expected 1, got 2")))
    assert type(copy) is kind
    assert (copy.code, str(copy)) == ("bad_thing", "bad_thing: expected 1, got 2")


@pytest.mark.parametrize(
    ("error", "code"),
    [(Malformed("too_large", ""), "too_large"), (Untrue("forged", ""), "forged"), (SystemExit(2), None)],
)
def test_only_a_verdict_on_input_has_a_code(error: BaseException, code: str | None) -> None:
    assert code_of(error) == code


def test_errors_that_caused_each_other_are_listed_once() -> None:
    one = ValueError()
    other = OSError()
    one.__cause__ = other
    other.__cause__ = one
    assert list(islice(causes(one), 3)) == [one, other]
