"""The options that `comity crossing pdf` and `comity journey pdf` share."""

from collections.abc import Sequence
from pathlib import Path

import click

from comity._api.runtime.input_files import read_small_file
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE

disclosure_option = click.option(
    "--disclosure",
    "disclosures",
    multiple=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="A disclosure: the PDF shows its private fields. Repeat for each.",
)
language_option = click.option(
    "--language",
    "languages",
    type=click.Choice(("en", "ru", "kk", "zh")),
    default=("en",),
    show_default=True,
    multiple=True,
    help="English, Russian, Kazakh or Chinese; give it twice for two languages.",
)
annex_option = click.option(
    "--annex/--no-annex",
    default=True,
    help="Whether the evidence follows a certificate's first page. Default: it does.",
)


def stop_if_later_format(file: Path, raw: bytes, policies: Sequence[bytes]) -> None:
    """Stop as `comity verify` does if the file claims a later format: with status 3, unless a known part fails."""
    from comity._api.documents.assessment_text import answers
    from comity._contracts.proofs.file_verifier import verify_file
    from comity._contracts.proofs.verifier_types import Context

    assessment = verify_file(raw, file.name, Context(policies[0], 0, other_policies=tuple(policies[1:]))).assessment
    if assessment.later_format:
        stop(f"{file}: {answers(assessment)[0].text}", EXIT_UNAVAILABLE)


def first_and_second(languages: Sequence[str]) -> tuple[str, str]:
    if len(languages) > 2:
        raise click.UsageError("--language: expected one or two languages")
    return languages[0], languages[-1]


def read_disclosures(paths: Sequence[Path]) -> list[bytes]:
    from comity._contracts.proofs.disclosure import MAX_DISCLOSURE_BYTES

    return [read_small_file(each, MAX_DISCLOSURE_BYTES) for each in paths]
