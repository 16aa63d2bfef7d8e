"""Keeps the containment of errors from hiding a bug. Importing this module is enough, and pytest always does.

In service, an error costs one statement or record (`contracts.kernel.containment`). In tests, simulators and searches
it is raised instead, unless the code runs inside `expected`. Servers in other processes are checked by their logs.
"""

import json
from contextlib import contextmanager

from comity._contracts.kernel.containment import ContainedError

LOG_EVENTS = (
    "projection_failed",
    "execution_failed",
    "trial_failed",
    "record_set_aside",
    "hour_not_summarised",
    "mass_check_failed",
)

_describe = ContainedError.of
_expectations = []


class PlantedError(Exception):
    """An error that a test has planted. It is always expected."""


@contextmanager
def expected(*types):
    """Let errors of these types be contained. Yields the list of those that were."""
    contained = []
    expectation = (types, contained)
    _expectations.append(expectation)
    try:
        yield contained
    finally:
        _expectations[:] = [each for each in _expectations if each is not expectation]


def _describe_if_expected(error):
    lists = [contained for types, contained in _expectations if isinstance(error, types)]
    if not lists and not isinstance(error, PlantedError):
        raise error
    for contained in lists:
        contained.append(error)
    return _describe(error)


def logged_in(log):
    """Return the lines of a server's log that report a contained error."""
    marks = [json.dumps(event) for event in LOG_EVENTS]
    lines = log.read_text(errors="replace").splitlines()
    return [line for line in lines if '"traceback"' in line and any(mark in line for mark in marks)]


def is_expected():
    return bool(_expectations)


ContainedError.of = staticmethod(_describe_if_expected)
