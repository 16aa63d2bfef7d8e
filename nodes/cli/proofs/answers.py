"""Prints the answers of an assessment on a terminal."""

from collections.abc import Iterable, Mapping
from typing import Any

import click

from comity._api.documents.assessment_text import Answer
from comity._api.messages.formatting import labelled, translate
from comity._contracts.proofs.freshness.check import NO_TREE
from comity._contracts.proofs.proof_verifiers import FURTHER_DANGERS
from comity._contracts.proofs.retired_keys import NOT_CHECKED, PASS_NOT_CHECKED
from comity._contracts.proofs.statement_facts import payload_lines
from comity._contracts.proofs.verifier_types import Verification
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import time_text

_COLOURS = {True: "green", False: "red", None: "yellow"}


def plain(text: str) -> str:
    """Return a text that is safe on a terminal, with ordinary spaces so that a search for a mass finds it."""
    return escape_controls(text.replace("\u00a0", " "))


def echo_answer(answer: Answer) -> None:
    text = click.style(plain(answer.text), fg=_COLOURS[answer.is_good], bold=True)
    click.echo(f"  {f'{answer.question}:':<10} {text}")
    for line in answer.details:
        click.echo(f"    - {plain(line)}")


def echo_particular_limits(found: Verification, language: str) -> None:
    """Warn of the limits that other proofs of this kind do not have, such as a signature by retired keys."""
    for limit, code in ((NOT_CHECKED, "check.not.backdated"), (PASS_NOT_CHECKED, "check.not.backdated_pass")):
        if found.assessment.authentic and any(limit in line for line in found.not_checked):
            warning = labelled(language, translate(language, "verify.notChecked"), translate(language, code))
            click.secho(f"\n  {warning}", fg="yellow")
    for limit in (NO_TREE, FURTHER_DANGERS):
        if limit in found.not_checked:
            click.secho(f"\n  {labelled(language, translate(language, 'verify.notChecked'), limit)}", fg="yellow")


def echo_statement(found: Verification, language: str) -> None:
    """Print who signed a proven statement, when, and its payload."""
    statement = found.facts["statement"]
    header = {name: statement[name] for name in ("kind", "subject", "issuer")}
    click.echo(f"\n  {plain(translate(language, 'check.statement', **header, time=time_text(statement['iat_s'])))}")
    if found.kind != "disclosure":  # its reader asks about the opened fields
        for line in payload_lines(statement["payload"]):
            click.echo(f"    {line}")


def echo_proven_boxes(found: Verification, language: str) -> None:
    """Print what the pages of a PDF must say."""
    from comity._api.documents.certificates.boxes import proven_boxes
    from comity._api.documents.certificates.field_text import field_text

    proven = proven_boxes(found, language)
    click.secho(f"\n  {translate(language, 'answer.boxes', mrns=', '.join(proven))}", bold=True)
    for mrn, boxes in proven.items():
        if len(proven) > 1:
            click.echo(f"  {translate(language, 'box.number')} {mrn}")
        for box in boxes:
            rows = [_row_text(row) for row in (box.headings, *box.rows) if row]
            if len(rows) == 1:
                click.echo(f"  {box.number:>2} {plain(labelled(language, box.label, rows[0]))}")
            else:
                click.echo("\n       ".join((f"  {box.number:>2} {box.label}", *rows)))
    for field in found.facts["disclosed"]:
        if field["in_force"]:
            text = field_text(field["name"], field["value"], language)
            click.echo(plain(f"  {translate(language, 'paper.disclosed')}, {field['ucr']}, {text}"))


def _row_text(cells: Iterable[str]) -> str:
    return " | ".join(plain(cell.replace("\n", ", ")) for cell in cells if cell)


def echo_fields(fields: Mapping[str, Any], language: str = "en") -> None:
    """Print opened fields under the names by which commands select them."""
    from comity._api.documents.certificates.field_text import value_text

    for name, value in fields.items():
        click.echo(plain(f"  {name}: {value_text(value, language)}"))
