"""The mappings of `comity import`: drafts one for a spreadsheet, and keeps a folder of saved answers."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from comity._api.client.imports.jobs import ImportJob, input_file
from comity._api.documents.formats import registry, tabular
from comity._api.documents.formats.errors import FormatError, MissingExtraError, with_encoding_advice
from comity._api.documents.formats.interface import ReadOptions
from comity._api.documents.formats.tabular.saved import files_to_save, load_saved
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file


def saved_mappings(folder: Path | None) -> list[Mapping[str, Any]]:
    try:
        return [] if folder is None else load_saved(folder)
    except FormatError as error:
        raise UsageError(str(error)) from error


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
                raise UnavailableError(f"{folder / name}: {error.strerror or error}") from error
            job.report["notes"].append(f"the answers are saved in {folder / name}")


def draft_mapping(first: Path, goods: Sequence[Path], options: ReadOptions) -> str:
    """Return one mapping for the files of a consignment, for the user to edit."""
    try:
        files = [input_file(path) for path in (first, *goods)]
        if goods and registry.detect(files[0]) is not tabular.FORMAT:  # a declaration needs no mapping
            del files[0]
        for file in files:
            if (found := registry.detect(file)) is not tabular.FORMAT:
                raise UsageError(f"{file.name}: --write-mapping: expected a spreadsheet, got {found.title}")
        return tabular.draft_mapping(files[0], options, files[1:])
    except FormatError as error:
        kind = UnavailableError if isinstance(error, MissingExtraError) else RefusedError
        raise kind(f"{first}: {with_encoding_advice(error)}") from error
