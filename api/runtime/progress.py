"""How a long procedure tells its front end how far it has come, and what it has noticed."""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from typing import NamedTuple

# It is called with the amount that is done, and the total.
type Progress = Callable[[int, int], None]
# It takes the name of what is counted, and shows the progress of that stage while its context is open.
type ProgressBars = Callable[[str], AbstractContextManager[Progress]]


def no_progress(_: str) -> AbstractContextManager[Progress]:
    return nullcontext(lambda done, total: None)


class Feedback(NamedTuple):
    """Where a procedure sends a line for its user that is no part of its result, and its progress."""

    tell: Callable[[str], None]
    progress: ProgressBars
