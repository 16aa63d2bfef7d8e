"""Plants a bug in the Raft core, to check that the simulation finds it."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager


@contextmanager
def planted(bug: object) -> Iterator[None]:
    with ExitStack() as stack:
        for one in bug if isinstance(bug, tuple) else (bug,):
            stack.enter_context(one)
        yield
