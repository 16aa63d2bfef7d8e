"""`comity export --format <national format>`: writes a country's draft declaration, from a gateway or an archive."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.exporting import export_draft
from comity._api.documents.formats.interface import WriteOptions
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.output_files import write_new
from comity._ledger.atomic_files import PRIVATE_FILE_MODE

if TYPE_CHECKING:
    pass

_MAX_SHOWN_MISSING = 40
_MAX_SHOWN_FILLED = 80


def write_draft(
    name: str, ucr: str, content: Mapping[str, Any], options: WriteOptions, out: Path | None, as_json: bool
) -> None:
    """Write the draft to a file or to standard output, and list what is missing on standard error."""
    try:
        draft = export_draft(name, ucr, content, options)
    except FormatError as error:
        raise (UnavailableError if error.code == "missing_extra" else UsageError)(str(error)) from error
    if out is not None:
        write_new(out, draft.content, PRIVATE_FILE_MODE)
    if as_json:
        click.echo(json.dumps({"subject": ucr, "format": name, **draft.as_dict()}, indent=2, ensure_ascii=False))
        return
    if out is None:
        click.echo(draft.content, nl=False)
    lines = [f"{out or name}: a draft of {ucr}, with {len(draft.missing)} fields still to supply"]
    lines += [f"  note: {note}" for note in draft.notes]
    lines += [f"  filled {each.element}: {each.value} ({each.source})" for each in draft.filled[:_MAX_SHOWN_FILLED]]
    if len(draft.filled) > _MAX_SHOWN_FILLED:
        lines.append(f"  and {len(draft.filled) - _MAX_SHOWN_FILLED} more: --json lists all")
    lines += [f"  supply {each.element}: {each.what}" for each in draft.missing[:_MAX_SHOWN_MISSING]]
    if len(draft.missing) > _MAX_SHOWN_MISSING:
        lines.append(f"  and {len(draft.missing) - _MAX_SHOWN_MISSING} more: --json lists all")
    for line in lines:
        click.echo("".join(char if char.isprintable() else " " for char in line), err=True)
