"""The possible results of submitting a statement, independent of HTTP and protobuf."""

from dataclasses import dataclass, replace

from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem, problem_from_malformed, problem_from_rejection, problem_from_untrue
from comity._api.protocol.validator_service import NOT_CONFIRMED, OLD_ENTRIES_MISSING


@dataclass(frozen=True, slots=True)
class Accepted:
    """The statement is on the log at `index`. `duplicate` means that it was already there and was not applied again."""

    index: int
    height: int
    block_time_ms: int
    duplicate: bool


@dataclass(frozen=True, slots=True)
class Rejected:
    """A contract rejected the statement, and nothing was appended. `detail` may name the field and what was
    expected.
    """

    code: int
    name: str
    detail: str = ""
    too_early: bool = False


@dataclass(frozen=True, slots=True)
class Refused:
    """The statement is malformed or failed verification. Sending it again gives the same result."""

    malformed: bool
    code: str
    detail: str


@dataclass(frozen=True, slots=True)
class Unavailable:
    """The statement was not committed, or its result is unknown. The caller should send the same bytes again."""

    code: str
    detail: str
    retry_after_ms: int
    missing_authorities: tuple[str, ...] = ()


type Answer = Accepted | Rejected | Refused | Unavailable

DEFAULT_RETRY_AFTER_MS = 1_000


def answer_of(result: wire.Result) -> Answer:
    """Convert a validator's protobuf result into an `Answer`."""
    which = result.WhichOneof("outcome")
    if which == "accepted":
        accepted = result.accepted
        return Accepted(accepted.index, accepted.height, accepted.block_time_ms, accepted.duplicate)
    if which == "rejected":
        return Rejected(result.rejected.code, result.rejected.name, result.rejected.detail)
    if which != "refused":
        return Unavailable("validators_unreachable", "a validator gave no outcome", DEFAULT_RETRY_AFTER_MS)
    refused = result.refused
    reason = refused.reason
    if reason == wire.Refused.MALFORMED or reason == wire.Refused.UNTRUE:
        # Errors from `ledger` start with their code, which is a separate field here.
        detail = refused.detail.removeprefix(f"{refused.code}: ")
        return Refused(reason == wire.Refused.MALFORMED, refused.code, detail)
    missing = tuple(refused.missing_authorities)
    retry_after_ms = refused.retry_after_ms or DEFAULT_RETRY_AFTER_MS
    if reason == wire.Refused.OVERLOADED:
        return Unavailable("overloaded", refused.detail, retry_after_ms)
    if missing:
        detail = refused.detail or f"waiting for {', '.join(missing)}: nothing is committed until it is back"
        return Unavailable("authority_unreachable", detail, retry_after_ms, missing)
    return Unavailable("not_ordered_in_time", refused.detail, retry_after_ms)


def problem_of(answer: Answer) -> Problem | None:
    """Convert a submission result into a Problem, or return None if the statement was accepted."""
    if isinstance(answer, Accepted):
        return None
    if isinstance(answer, Rejected):
        return replace(problem_from_rejection(answer.code, answer.name, answer.detail), too_early=answer.too_early)
    if isinstance(answer, Refused):
        return (problem_from_malformed if answer.malformed else problem_from_untrue)(answer.code, answer.detail)
    return Problem(
        answer.code,
        answer.detail,
        retry_after_ms=answer.retry_after_ms,
        missing_authorities=answer.missing_authorities,
    )


def unconfirmed_reason(details: str) -> str | None:
    """Return why a read was not confirmed, or None if a validator's error is about something else."""
    return details.removeprefix(NOT_CONFIRMED) if details.startswith(NOT_CONFIRMED) else None


def lacks_old_entries(details: str) -> bool:
    """Return whether a validator's error says that it has not yet fetched the entries that a read needs."""
    return details.startswith(OLD_ENTRIES_MISSING)
