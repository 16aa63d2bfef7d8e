"""`comity import --write-mapping`: drafts the column mapping of a spreadsheet."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import click

from comity.api.formats import registry, tabular
from comity.api.formats.errors import FormatError, MissingExtraError
from comity.api.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity.ledger.atomic_files import PRIVATE_FILE_MODE
from comity.nodes.cli.keys import write_all_or_none
from comity.nodes.cli.offline import read_small_file, stop
from comity.nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE


def write_mapping(paths: Sequence[Path], options: ReadOptions, out: Path) -> None:
    if len(paths) != 1:
        stop("--write-mapping goes with one spreadsheet", EXIT_USAGE)
    file = InputFile(read_small_file(paths[0], MAX_FILE_BYTES), paths[0].name)
    try:
        found = registry.detect(file)
        if found is not tabular.FORMAT:
            stop(f"{paths[0]}: --write-mapping: expected a spreadsheet, got {found.title}", EXIT_USAGE)
        text = tabular.draft_mapping(file, options)
    except FormatError as error:
        stop(f"{paths[0]}: {error}", EXIT_UNAVAILABLE if isinstance(error, MissingExtraError) else EXIT_FAILED)
    write_all_or_none((out, text.encode(), PRIVATE_FILE_MODE))
    click.echo(f"wrote {out}: edit it, then import {paths[0]} with --mapping {out}")
