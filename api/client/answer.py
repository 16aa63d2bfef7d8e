"""The answer to a question about a crossing, which a program can safely test."""

from enum import StrEnum


class Answer(StrEnum):
    """An answer, of which only `YES` is true in an `if`. It equals the `InOrder` or `Current` of the same name."""

    YES = "yes"
    NO = "no"
    NOT_YET = "not_yet"
    NOT_SHOWN = "not_shown"
    NOT_ASKED = "not_asked"
    EXPIRED = "expired"
    UNKNOWN = "unknown"

    def __bool__(self) -> bool:
        return self is Answer.YES
