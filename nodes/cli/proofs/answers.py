"""Prints the answers of an assessment on a terminal."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click

from comity._api.documents.assessment_text import Answer
from comity._api.messages.formatting import translate
from comity._contracts.proofs.verifier_types import Verification
from comity._ledger.safe_text import escape_controls

_COLOURS = {True: "green", False: "red", None: "yellow"}


def plain(text: str) -> str:
    """Return a text that is safe on a terminal, with ordinary spaces so that a search for a mass finds it."""
    return escape_controls(text.replace("\u00a0", " "))


def echo_answer(answer: Answer) -> None:
    text = click.style(plain(answer.text), fg=_COLOURS[answer.is_good], bold=True)
    click.echo(f"  {f'{answer.question}:':<10} {text}")
    for line in answer.details:
        click.echo(f"    - {plain(line)}")


def echo_proven_boxes(found: Verification, language: str) -> None:
    """Print what the pages of a PDF must say."""
    from comity._api.documents.certificates.boxes import proven_boxes
    from comity._api.documents.certificates.field_text import field_text

    click.secho(f"\n  {translate(language, 'verify.pageNotChecked')}", fg="yellow", bold=True)
    proven = proven_boxes(found, language)
    scope = translate(language, "verify.onlyMovements", mrns=", ".join(proven))
    click.secho(f"  {scope}", fg="yellow", bold=True)
    click.secho(f"\n  {translate(language, f'box.verdict.{found.assessment.in_order}')}", bold=True)
    for mrn, boxes in proven.items():
        click.echo(f"  {translate(language, 'box.number')} {mrn}")
        for box in boxes:
            click.echo(f"  {box.number:>2} {box.label}")
            for row in filter(None, (box.headings, *box.rows)):
                cells = (plain(cell.replace("\n", ", ")) for cell in row if cell)
                click.echo(f"       {' | '.join(cells)}")
    for field in found.facts["disclosed"]:
        if field["in_force"]:
            text = field_text(field["name"], field["value"], language)
            click.echo(plain(f"  {translate(language, 'paper.disclosed')}, {field['ucr']}, {text}"))


def echo_fields(fields: Mapping[str, Any], language: str = "en") -> None:
    """Print opened fields under the names by which commands select them."""
    from comity._api.documents.certificates.field_text import value_text

    for name, value in fields.items():
        click.echo(plain(f"  {name}: {value_text(value, language)}"))
