"""Signs an erasure that a gateway has planned, and requests or refuses one.

`api.gateway.files.erasing` decides what is deleted.
"""

from typing import TYPE_CHECKING, Any, NoReturn

from comity._api.client.errors import ClientError
from comity._api.client.exchange import is_temporary_error
from comity._api.client.files.legal_holds import LegalHold
from comity._api.client.files.signed_records import CheckedRecord, Signatory, SignedRecord, check_records, in_hex
from comity._api.client.sdk.record import Record
from comity._api.documents.attachments.erasure import parse_erasure, sign_done, sign_refusal, sign_request
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._contracts.kernel.identify import KINDS, canonical, in_latin_letters
from comity._ledger.statement import Statement
from comity._ledger.time_format import DAY, time_text

if TYPE_CHECKING:
    from comity._api.client.http import Client


class PlannedFile(Record):
    sha256: str
    kind: str | None
    state: str
    about: str


class ErasurePlan(Record):
    """The answer to `GET /v1/erasures/plan`."""

    subject: str
    known: bool
    files: list[PlannedFile]
    related: list[PlannedFile]
    holds: list[LegalHold]
    recorded: list[str]

    @property
    def to_delete(self) -> list[PlannedFile]:
        return [each for each in self.files if each.state != "deleted"]


class _ErasureResult(Record):
    state: str
    deleted: list[str]
    in_doubt: list[str]
    recorded: list[str]
    holds: list[LegalHold]
    reason: str | None


class ErasureRecord(SignedRecord):
    """A request or, with `erased` or `refused`, an answer."""

    erased: list[str] | None
    refused: str | None
    open: bool


def plan_erasure(client: Client, subject: str) -> ErasurePlan:
    """Return the gateway's plan. Raises UsageError for an unknown subject: after a typo, the files would remain."""
    plan = ErasurePlan(client.erasure_plan(subject))
    if not plan.known:
        meant = canonical(KINDS["ucr"], subject) or in_latin_letters(KINDS["ucr"], subject)
        advice = f"did you mean {meant}?" if meant else "check the spelling"
        raise UsageError(
            f"nothing is known at this gateway about {subject!r:.140}: {advice}; nothing was deleted or recorded"
        )
    return plan


def refuse_if_held(plan: ErasurePlan) -> None:
    """Raise RefusedError with each legal hold that stands against the plan."""
    if plan.holds:
        raise RefusedError(f"nothing was deleted: {_describe(plan.holds)}")


def carry_out(signatory: Signatory, plan: ErasurePlan) -> list[str]:
    """Have the plan's files deleted, and return the ids of the signed record. An error says which files are gone."""
    if plan.recorded:
        return plan.recorded
    hashes = [bytes.fromhex(each.sha256) for each in plan.files]
    statements = sign_done(signatory.key, erased=hashes, **signatory.scope(plan.subject))
    try:
        result = _ErasureResult(signatory.client.carry_out_erasure([each.raw for each in statements]))
    except ClientError as error:
        if not is_temporary_error(error):
            raise
        raise UnavailableError(f"{error}; files may have been deleted: --list shows which remain") from error
    if result.state != "erased":
        _raise_unfinished(plan, result)
    return result.recorded


def _raise_unfinished(plan: ErasurePlan, result: _ErasureResult) -> NoReturn:
    gone = set(result.deleted)
    deleted = [each.sha256 for each in plan.to_delete if each.sha256 in gone]
    outcome = "nothing was deleted"
    if deleted or result.in_doubt:
        outcome = f"{len(deleted)} of {len(plan.to_delete)} files were deleted; a run that finishes signs the record"
    files = "".join(
        [*(f"\ndeleted {each}" for each in deleted), *(f"\npossibly deleted {each}" for each in result.in_doubt)]
    )
    if result.state == "held":
        raise RefusedError(f"{outcome}: {_describe(result.holds)}{files}")
    if result.state == "changed":
        raise RefusedError(f"{outcome}: the files have changed since they were listed; run this again{files}")
    raise UnavailableError(f"{outcome}: {result.reason}{files}")


def _describe(holds: list[LegalHold]) -> str:
    return "; ".join(
        f"{each.subject} is under a legal hold since {time_text(each.time_ms // 1000, DAY)} by {each.by}: "
        f"{each.reason}. `comity hold {each.subject} --lift --reason TEXT` lifts it"
        for each in holds
    )


def request_erasure(signatory: Signatory, subject: str) -> str:
    """Ask the gateway's authority to erase a subject, unless a request is open. Return that authority's name."""
    scope = signatory.scope(subject)
    if not _is_requested(signatory.client, subject):
        signatory.client.put_erasure(sign_request(signatory.key, **scope).raw)
    return scope["authority"]


def refuse_erasure(signatory: Signatory, subject: str, reason: str) -> str:
    """Refuse the open request about a subject, and return the id of the answer. Raises RefusedError if none is open."""
    if not _is_requested(signatory.client, subject):
        raise RefusedError(f"no request about {subject} is open at this gateway")
    answer = sign_refusal(signatory.key, reason=reason, **signatory.scope(subject))
    signatory.client.put_erasure(answer.raw)
    return answer.id_hex


def _is_requested(client: Client, subject: str) -> bool:
    return any(each["open"] for each in client.erasures(subject))


def list_erasures(client: Client, subject: str = "") -> list[CheckedRecord[ErasureRecord]]:
    """Return the requests and answers about a subject, or about all."""

    def parse(raw: bytes) -> tuple[Statement, dict[str, Any]]:
        erasure = parse_erasure(raw)
        return erasure.statement, {"erased": in_hex(erasure.erased), "refused": erasure.refusal}

    return check_records(client, map(ErasureRecord, client.erasures(subject)), parse)
