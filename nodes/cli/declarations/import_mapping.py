"""The mappings of `comity import`: drafts one for a spreadsheet, and keeps a folder of saved answers."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from comity._api.documents.formats import registry, tabular
from comity._api.documents.formats.errors import FormatError, MissingExtraError
from comity._api.documents.formats.interface import ReadOptions
from comity._api.documents.formats.tabular.saved import files_to_save, load_saved
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity._nodes.cli.csv_encoding import with_encoding_advice
from comity._nodes.cli.declarations.import_run import ImportJob, input_file
from comity._nodes.cli.keys import write_all_or_none
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE


def saved_mappings(folder: Path | None) -> list[Mapping[str, Any]]:
    try:
        return [] if folder is None else load_saved(folder)
    except FormatError as error:
        stop(str(error), EXIT_USAGE)


def save_mappings(folder: Path, jobs: Sequence[ImportJob]) -> None:
    """Save what was given for each consignment that has no question left, in the file of its supplier."""
    for job in (job for job in jobs if job.result and job.result.mappings_to_save and not job.result.questions):
        for name, text in files_to_save(
            job.result.mappings_to_save if job.result else (), saved_mappings(folder)
        ).items():
            try:
                folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
                replace_file(folder / name, text.encode(), mode=PRIVATE_FILE_MODE)
            except OSError as error:
                stop(f"{folder / name}: {error.strerror or error}", EXIT_UNAVAILABLE)
            job.report["notes"].append(f"the answers are saved in {folder / name}")


def write_mapping(paths: Sequence[Path], options: ReadOptions, out: Path) -> None:
    """Draft one mapping for the files of a consignment."""
    first, *goods = paths
    try:
        files = [input_file(path) for path in (first, *goods)]
        if goods and registry.detect(files[0]) is not tabular.FORMAT:  # a declaration needs no mapping
            del files[0]
        for file in files:
            if (found := registry.detect(file)) is not tabular.FORMAT:
                stop(f"{file.name}: --write-mapping: expected a spreadsheet, got {found.title}", EXIT_USAGE)
        text = tabular.draft_mapping(files[0], options, files[1:])
    except FormatError as error:
        status = EXIT_UNAVAILABLE if isinstance(error, MissingExtraError) else EXIT_FAILED
        stop(f"{first}: {with_encoding_advice(error)}", status)
    write_all_or_none((out, text.encode(), PRIVATE_FILE_MODE))
    click.echo(f"wrote {out}: edit it, then import {first} with --mapping {out}")
