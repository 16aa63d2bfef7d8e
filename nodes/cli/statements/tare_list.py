"""`comity equipment import`: proposes, attests or adopts every tare of a spreadsheet."""

import sys
from collections import Counter
from typing import Any, BinaryIO

import click

from comity._api.documents.formats.errors import with_encoding_advice
from comity._api.runtime.private_keys import private_key
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.csv_encoding import encoding_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.record_text import fields_text
from comity._nodes.cli.sending import sign_and_send
from comity._nodes.cli.session import Session, with_session
from comity._nodes.cli.text import kilograms, table
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

_RESULTS = {"register": "proposed", "revise": "proposed", "attest": "attested", "adopt": "adopted"}


@click.command("import")
@click.argument("file", type=click.File("rb"))
@encoding_option
@click.option("--yes", is_flag=True, help="Sign without asking.")
@click.option("--dry-run", "only_review", is_flag=True, help="Show the review, and sign nothing.")
@with_session
def import_tares(session: Session, file: BinaryIO, encoding: str, yes: bool, only_review: bool) -> None:
    """Propose, attest or adopt the tares of a workbook or CSV, after one review.

    FILE has the columns plate and tare, and may have country, tag and type. The first officer to import it proposes
    its rows, a colleague attests them, and an officer of the other side adopts them. A wrong row is named and left
    out, and the exit status is then 1. Importing the file again signs only what is missing.
    """
    rows = _read(session, file, encoding)
    due = [row for row in rows if row.get("payload")]
    review = list(table(("ROW", "PLATE OR CONTAINER", "STEP", ""), [_review_cells(row) for row in rows]))
    if only_review:
        session.show({"dry_run": True, "rows": rows}, [*review, "dry run: nothing was signed"])
        raise SystemExit(EXIT_FAILED if any(row.get("problem") for row in rows) else 0)
    if due and not yes:
        click.echo("\n".join(map(printable_line, review)), err=True)
        if not sys.stdin.isatty():
            stop("nothing was signed: add --yes to sign these rows", EXIT_USAGE)
        click.confirm(f"Sign {len(due)} of these {len(rows)} rows?", abort=True, err=True)
    statements = [(f"equipment.{row['step']}", row["subject"], row["payload"]) for row in due]
    results = sign_and_send(session.client, private_key(session.key), session.participant, statements)
    for row, result in zip(due, results, strict=True):
        row.update({"state": _RESULTS[row["step"]]} | result)
    _report(session, [{"state": row["step"], "detail": row.get("problem")} | row for row in rows])


def _read(session: Session, file: BinaryIO, encoding: str) -> list[dict[str, Any]]:
    from comity._api.client.http import ProblemError
    from comity._api.documents.formats.row_lists import MAX_LIST_BYTES

    try:
        return list(session.client._tare_list(file.read(MAX_LIST_BYTES + 1), encoding)["rows"])
    except ProblemError as error:
        if error.code == "not_found":
            stop("only an officer can import tares", EXIT_FAILED)
        if error.code in ("bad_document", "too_large"):
            stop(f"{file.name}: {with_encoding_advice(error)}", EXIT_USAGE)
        raise


def _review_cells(row: dict[str, Any]) -> tuple[str, ...]:
    details = row.get("problem") or fields_text(row.get("payload") or {})
    if row.get("replaces_g"):
        details += f"; replaces {kilograms(row['replaces_g'])}"
    return str(row["row"]), row["subject"], row["step"], details


def _report(session: Session, rows: list[dict[str, Any]]) -> None:
    counts = Counter(row["state"] for row in rows)
    faults = [f"row {row['row']}, {row['subject']}: {row['detail']}" for row in rows if row["detail"]]
    session.show({"rows": rows}, [*faults, ", ".join(f"{count} {state}" for state, count in counts.items())])
    if counts["unavailable"]:
        stop("run the command again: it skips what is signed", EXIT_UNAVAILABLE)
    if faults:
        raise SystemExit(EXIT_FAILED)
