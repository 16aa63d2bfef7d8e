"""Memoises pure computations that all simulated validators in one process would repeat on the same bytes.

Only results that depend on the bytes alone are cached: signature checks, decoded statements and blocks, and the name in
a certificate. Each validator does all stateful work itself: executing, hashing the ledger, ordering and counting votes.
So validators that diverge still diverge, and `test_memo.py` compares every cached result with the real function.
"""

import contextlib
import sys
from collections.abc import Callable, Iterator
from functools import cache, lru_cache
from typing import Any

from comity._ledger.algorithms import eddsa
from comity._ledger.errors import LedgerError
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.note import parse_note
from comity._nodes.validator.ordering.blocks import decode_block
from comity._nodes.validator.transport.certificates import PeerDirectory

# Of each function; a run has some hundreds of statements.
REMEMBERED = 20_000
# Their results cannot be altered, but for the payload of a statement, which every validator also shares with itself.
OF_BYTES: tuple[Callable[..., Any], ...] = (eddsa.verify, parse_statement, parse_note, decode_block)


def once(function: Callable[..., Any]) -> Callable[..., Any]:
    """The same answers, and the same errors, without asking twice."""

    @lru_cache(maxsize=REMEMBERED)
    def found(*arguments: bytes) -> tuple[Any, LedgerError | None]:
        try:
            return function(*arguments), None
        except LedgerError as error:
            return None, error

    def answer(*arguments: bytes) -> Any:
        value, error = found(*arguments)
        if error is not None:
            raise error.with_traceback(None)
        return value

    answer.forget = found.cache_clear  # type: ignore[attr-defined]
    return answer


@cache
def _places() -> list[tuple[Any, str, Callable[..., Any], Callable[..., Any]]]:
    """Wherever a module has one of these functions under a name of its own, and what stands there during a run."""
    answers = {id(function): once(function) for function in OF_BYTES}
    return [
        (module, name, value, answers[id(value)])
        for module in list(sys.modules.values())
        if getattr(module, "__name__", "").startswith(("comity._ledger.", "comity._contracts.", "comity._nodes."))
        for name, value in list(vars(module).items())
        if id(value) in answers
    ]


_identities: dict[tuple[frozenset[tuple[str, str]], bytes], str] = {}


def _identified(directory: PeerDirectory, pem: bytes, identify: Callable[[PeerDirectory, bytes], str]) -> str:
    place = (frozenset(directory._members.items()), pem)
    if place not in _identities:
        _identities[place] = identify(directory, pem)
    return _identities[place]


@contextlib.contextmanager
def remembering() -> Iterator[None]:
    """While this holds, nothing that bytes alone decide is asked twice."""
    identify = PeerDirectory.identify_certificate
    for module, name, _, answer in _places():
        setattr(module, name, answer)
    PeerDirectory.identify_certificate = lambda self, pem: _identified(self, pem, identify)  # type: ignore[method-assign]
    try:
        yield
    finally:
        PeerDirectory.identify_certificate = identify  # type: ignore[method-assign]
        for module, name, function, _ in _places():
            setattr(module, name, function)


def forget() -> None:
    """The next run has other statements: what nobody asks for again only makes each collection of garbage longer."""
    for _, _, _, answer in _places():
        answer.forget()  # type: ignore[attr-defined]
