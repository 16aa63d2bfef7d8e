"""The command `comity identify`: detects the kind of an identifier, or shows which character is wrong. Works
offline.
"""

import json
import sys
from dataclasses import replace
from typing import Any

import click

from comity._api.documents.formats import registry
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.identify import (
    KINDS,
    MAX_TEXT_CHARS,
    Identification,
    IdentifierKind,
    ParsedIdentifier,
    canonical,
    identify,
)
from comity._ledger.parsing.text import UnparsableInput, decode_text, non_empty_lines
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE

# Errors are explained for at most MAX_EXPLAINED kinds, preferring those that matched the first NEAR_CHARS characters.
MAX_EXPLAINED = 3
NEAR_CHARS = 4
MAX_LINES = 100_000
MAX_PIPED_BYTES = MAX_LINES * MAX_TEXT_CHARS


@click.command("identify")
@click.argument("texts", nargs=-1, required=True, metavar="TEXT...")
@click.option("--kind", type=click.Choice(list(KINDS)), help="Check only whether TEXT is of this kind.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def identify_command(texts: tuple[str, ...], kind: str | None, as_json: bool) -> None:
    """Detect the kind of identifier that TEXT is and show its parts, or show the mistake in it.

    Only format and check digits are checked, by the same rules as in the contracts. Spaces, separators and lower case
    are accepted, and the canonical form is shown. With - as TEXT, lines are read from standard input.

    Exit status: 0 every TEXT is a valid identifier (of the requested kind), 1 at least one is not, 2 usage error.
    """
    wanted: list[str] = []
    for text in texts:
        wanted += _read_stdin_lines() if text == "-" else [text]
    if len(wanted) > MAX_LINES:
        click.echo(f"error: too many: expected at most {MAX_LINES} texts, got {len(wanted)}", err=True)
        raise SystemExit(EXIT_USAGE)
    for text in wanted:
        if len(text) > MAX_TEXT_CHARS:
            click.echo(f"error: too long: expected at most {MAX_TEXT_CHARS} characters, got {len(text)}", err=True)
            raise SystemExit(EXIT_USAGE)
    numbers = [form.kind for form in registry.number_forms()]
    found = [_as_typed(identify(text, (kind,) if kind else (), numbers)) for text in wanted]
    if as_json:
        click.echo(json.dumps([_document(each) for each in found], indent=2, ensure_ascii=False))
    else:
        for each in found:
            _print(each)
    raise SystemExit(EXIT_OK if all(each.readings for each in found) else EXIT_FAILED)


def _as_typed(found: Identification) -> Identification:
    """Accept the kinds from which the text differs only in spacing, separators or letter case.

    Letters of another alphabet remain an error with a suggestion: which letter was meant is a guess.
    """
    accepted = {kind: spelled for kind, spelled in found.meant if canonical(kind, found.text) == spelled}
    readings = tuple(ParsedIdentifier(kind, kind.parse(spelled)) for kind, spelled in accepted.items())
    errors = tuple(each for each in found.errors if each[0] not in accepted)
    return replace(found, readings=readings + found.readings, errors=errors)


def _read_stdin_lines() -> list[str]:
    """Read the non-empty lines of standard input."""
    data = sys.stdin.buffer.read(MAX_PIPED_BYTES + 1)
    if len(data) > MAX_PIPED_BYTES:
        click.echo(f"error: standard input: too large: expected at most {MAX_PIPED_BYTES} bytes", err=True)
        raise SystemExit(EXIT_USAGE)
    try:
        return [line for _, line in non_empty_lines(decode_text(data))]
    except UnparsableInput as error:
        click.echo(f"error: standard input: {error}", err=True)
        raise SystemExit(EXIT_USAGE) from error


def _document(found: Identification) -> dict[str, Any]:
    return {
        "text": found.text,
        "readings": [
            {
                "kind": reading.kind.name,
                "certain": reading.kind.certain,
                "canonical": str(reading.value),
                "parts": reading.parts,
            }
            for reading in found.readings
        ],
        "meant": [{"kind": kind.name, "canonical": spelled} for kind, spelled in found.meant],
        "errors": [
            {"kind": kind.name, "character": error.position, "expected": error.expected, "got": error.got}
            for kind, error in found.errors
        ],
    }


def _print(found: Identification) -> None:
    click.echo(found.text)
    for reading in found.readings:
        parts = "  ".join(f"{name} {value}" for name, value in reading.parts.items())
        spelling = "" if str(reading.value) == found.text else f", written {reading.value}"
        click.echo(f"  is a {reading.kind.title}{spelling}" + (f": {parts}" if parts else ""))
    accepted = {reading.kind for reading in found.readings}
    for kind, spelled in found.meant:
        if kind not in accepted:
            click.echo(f"  would be a {kind.title}, written {spelled}")
    for kind, error in _worth_explaining(found):
        pointer = " " * (error.position - 1) + "^"
        click.echo(f"  is not a valid {kind.title} ({kind.form}):")
        click.echo(f"    {found.text}")
        click.echo(f"    {pointer} character {error.position}: expected {error.expected}, got {error.got}")


def _worth_explaining(found: Identification) -> list[tuple[IdentifierKind, IdentifierError]]:
    """Return the errors to explain: those of the kinds that the text nearly matches, unless its kind is certain."""
    if any(reading.kind.certain for reading in found.readings):
        return []
    near = [each for each in found.errors if each[0].certain and each[1].position > NEAR_CHARS]
    return (near or ([] if found.readings else list(found.errors)))[:MAX_EXPLAINED]
