"""What the search reports."""

import traceback
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from comity._api.tables.set_aside import UnstorableValue
from comity._contracts.queries.figures.shares import ShareOutOfRange
from comity._ledger.errors import Misuse
from tests.support.plugins import contained_errors

_ROOT = Path(__file__).resolve().parents[2]


class Failure(NamedTuple):
    """`reader` and `place` tell one kind of failure from another. `request` is what the reader was asked."""

    reader: str
    place: str
    request: str
    message: str
    # Whether the program went on after a number that is too large for it, at the cost of one statement or record.
    is_contained_overflow: bool = False

    @property
    def kind(self):
        return self.reader, self.place

    def __str__(self):
        return f"{self.reader} failed on {self.request}: {self.message:.300} (in {self.place})"


def failure_of(reader, request, error):
    """Describe an exception, with the last two places in this project through which it passed."""
    places = []
    for frame in traceback.extract_tb(error.__traceback__):
        path = Path(frame.filename).resolve()
        if path.exists() and path.is_relative_to(_ROOT) and ".venv" not in path.parts:
            places.append(f"{path.relative_to(_ROOT)}:{frame.name}")
    return Failure(reader, " > ".join(places[-2:]), request, f"{type(error).__name__}: {error}")


def _is_overflow(error):
    if isinstance(error, UnstorableValue):
        return str(error).endswith("integer of 64 bits")
    is_overflow_of_record = isinstance(error, Misuse) and str(error).startswith("integer is out of range")
    return is_overflow_of_record or isinstance(error, ShareOutOfRange)


@contextmanager
def noted_in(failures, reader, request):
    """Add every error to a list of failures, whether it is raised or the program contains it and goes on."""
    with contained_errors.expected(Exception) as contained:
        try:
            yield
        except Exception as error:
            failures.append(failure_of(reader, request, error))
    for error in contained:
        failures.append(failure_of(reader, request, error)._replace(is_contained_overflow=_is_overflow(error)))
