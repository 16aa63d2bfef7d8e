"""Tells the errors that may cost one statement or record from those that must stop a program.

Every validator runs the same code on the same record, so a bug strikes all of them alike. Such an error is contained:
the statement is rejected, or the record is left out of an index. An error that depends on the machine is never
contained, because other machines would get another result.
"""

import traceback
from dataclasses import dataclass

from comity._ledger.machine_errors import MACHINE_ERRORS, causes


def is_machine_error(error: BaseException) -> bool:
    """Return whether an error, or one that led to it, need not occur on another machine."""
    return any(isinstance(each, MACHINE_ERRORS) for each in causes(error))


@dataclass(frozen=True, slots=True)
class ContainedError:
    """What operators are told of a contained error. Its message is left out, because it may quote a payload."""

    name: str
    traceback: str

    @classmethod
    def of(cls, error: BaseException) -> ContainedError:
        """Describe an error that is being contained. The tests replace this, so that no bug can hide behind it."""
        parts = [f"{''.join(traceback.format_tb(each.__traceback__))}{type(each).__name__}" for each in causes(error)]
        return cls(type(error).__name__, "\nwhich led to:\n".join(reversed(parts)))
