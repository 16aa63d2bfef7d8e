"""Finds the recorded statement that a call of `lodge` repeats. Each sealing differs, so contents are compared."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.client.amending import CORRECTIONS, signed_content
from comity._api.client.declaration_content import content_statement
from comity._api.client.errors import UntrueAnswer
from comity._api.client.http import Client
from comity._api.client.lodged import lodged_content
from comity._api.client.sdk.lodging_folder import saved_file_hashes, saved_openings, saved_statements
from comity._api.documents.formats.already_lodged import Candidate, changes, compare_files
from comity._api.documents.formats.importing import ImportResult
from comity._api.documents.formats.lodging import differences
from comity._api.documents.formats.preparing import AMEND, LODGE
from comity._contracts.declaration.commitments import parse_openings
from comity._contracts.declaration.private_fields import COMMITMENTS, reveal
from comity._contracts.declaration.record import INVALIDATED, REFUSED, REJECTED
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.statement import Statement, parse_statement

Fields = Mapping[str, Any]


class Repetition(NamedTuple):
    statement: Statement
    warnings: Sequence[str] = ()


def repeated_lodging(client: Client, out: Path, result: ImportResult, record: Fields) -> Repetition:
    """Return the statement that lodged this content. Raises Misuse if the UCR has another one."""
    ucr = result.subject
    if record["status"] in (REJECTED, REFUSED, INVALIDATED):
        raise Misuse(f"{ucr} was lodged, and is {record['status']}: to declare it anew, give a new `ucr`")
    statement = _fetched(client, record["lodged"]["statement"], LODGE, ucr)
    sides = [name for name in ("partner", "carrier") if statement.payload.get(name) != result.payload.get(name)]
    is_amended = record["version"] > 1
    if is_amended and not sides and _is_same(result, _opened(client, out, statement)):
        return Repetition(statement, [f"{ucr} is already lodged, and has since become version {record['version']}"])
    # `_is_same` would be too strict here. A UCR is lodged only once, so a worker that cannot open the sealed values
    # still gets the first result, with a warning, as in the import command. Amendments of one UCR are told apart only
    # by their contents, so that leniency would drop one that changes just a price.
    present = content_statement(client, ucr, record) if is_amended else statement
    content = lodged_content(client, ucr, record, saved_openings(out, present))
    files = compare_files(result.payload["content"], Candidate(ucr, content))
    if different := [*sides, *files.fields, *changes(result, content)]:
        remedy = "call declaration(ucr).name_carrier" if different == ["carrier"] else "add amend=REASON to amend it"
        advice = f"{remedy}, or give another consignment a new `ucr`"
        raise Misuse(f"{ucr} is already lodged, and differs in {', '.join(different):.400}: {advice}")
    if COMMITMENTS in content:
        warning = f"{ucr} is already lodged; sealed values were not compared, because `out` cannot open them"
        return Repetition(statement, [warning])
    return Repetition(statement)


def repeated_amendment(
    client: Client, out: Path, result: ImportResult, files: set[bytes], record: Fields
) -> Repetition | None:
    """Return the same request if it is pending or in force. Raises Misuse if it is outdated, or another is pending."""
    ucr = result.subject
    if record["amendment"] is None:
        statement = content_statement(client, ucr, record)
        if statement.kind == AMEND and (repetition := _if_same(client, out, result, files, statement)):
            return repetition
        # A program that starts again must not undo a later correction, or miss a refusal.
        if any(_if_same(client, out, result, files, each) for each in saved_statements(out, AMEND, ucr)):
            raise Misuse(
                f"{ucr}: this amendment was already requested, and has since been refused or replaced: "
                "to request it again, give another reason"
            )
        return None
    pending = record["amendment"]["statement"]
    if pending and (repetition := _if_same(client, out, result, files, _fetched(client, pending, AMEND, ucr))):
        return repetition
    raise Misuse(
        f"{ucr} has a pending amendment that differs from this one, or that `out` cannot open: "
        "wait until customs have accepted or refused it"
    )


def repeated_correction(
    client: Client, out: Path, result: ImportResult, files: set[bytes], record: Fields, version: int
) -> Repetition | None:
    """Return the same correction of this version if it is in force."""
    statement = content_statement(client, result.subject, record)
    is_of_version = statement.kind in CORRECTIONS and statement.payload.get("version") == version
    return _if_same(client, out, result, files, statement) if is_of_version else None


def _if_same(
    client: Client, out: Path, result: ImportResult, files: set[bytes], statement: Statement
) -> Repetition | None:
    """`files` has the hashes of the readable documents that the call attaches."""
    if files != set(saved_file_hashes(out, statement).values()):
        return None
    reason = statement.payload.get("reason") or statement.payload.get("note")
    is_same = reason == result.payload["reason"] and _is_same(result, _opened(client, out, statement))
    return Repetition(statement) if is_same else None


def _is_same(result: ImportResult, recorded: Fields) -> bool:
    """An amendment may change only a price or a document's date, so nothing may be left uncompared."""
    ours = result.payload["content"]
    if COMMITMENTS in recorded or differences(ours, recorded):
        return False
    has_same_documents = all(each in recorded.get("documents", ()) for each in ours.get("documents", ()))
    return has_same_documents and ours.get("offices") == recorded.get("offices")


def _fetched(client: Client, statement_id: str, kind: str, ucr: str) -> Statement:
    statement = parse_statement(client.statement(statement_id).raw)
    if (statement.kind, statement.sub) != (kind, ucr):
        raise UntrueAnswer(f"expected the statement {kind} of {ucr}, got {statement.kind} of {statement.sub}")
    return statement


def _opened(client: Client, out: Path, statement: Statement) -> Fields:
    """Return the content as it was before its fields and its documents' files were sealed."""
    content = signed_content(client, statement)
    with suppress(LedgerError):  # the folder has no openings for it
        content = reveal(content, parse_openings(saved_openings(out, statement)))
    readable = saved_file_hashes(out, statement)
    documents = [
        {**each, "sha256": readable[each["sha256"]]} if each.get("sha256") in readable else each
        for each in content.get("documents", ())
    ]
    return content | {"documents": documents}
