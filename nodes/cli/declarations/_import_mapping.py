"""The mappings of `comity import`: drafts one for a spreadsheet, and keeps a folder of saved answers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from comity.api.formats import registry, tabular
from comity.api.formats.errors import FormatError, MissingExtraError
from comity.api.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity.api.formats.tabular._saved import as_toml, layout_id, load_saved
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity.nodes.cli.declarations._import_run import ImportJob
from comity.nodes.cli.keys import write_all_or_none
from comity.nodes.cli.offline import read_small_file, stop
from comity.nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE


def saved_mappings(folder: Path | None) -> list[Mapping[str, Any]]:
    try:
        return [] if folder is None else load_saved(folder)
    except FormatError as error:
        stop(str(error), EXIT_USAGE)


def save_mappings(folder: Path, jobs: Sequence[ImportJob]) -> None:
    """Save the answers for each spreadsheet that has no question left, under a name that its headings give."""
    for job in jobs:
        for mapping in job.result.mappings_to_save if job.result and not job.result.questions else ():
            if layout_id(mapping) and mapping.keys() - {"match"}:
                path = folder / f"{layout_id(mapping)}.toml"
                try:
                    folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
                    replace_file(path, as_toml(mapping).encode(), mode=PRIVATE_FILE_MODE)
                except OSError as error:
                    stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
                job.report["notes"].append(f"the answers are saved in {path}")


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
