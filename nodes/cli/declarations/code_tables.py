"""The option `--tables` of the commands that read or write national formats."""

from pathlib import Path

import click

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_USAGE

tables_option = click.option(
    "--tables",
    "tables_path",
    type=ExistingPath(file_okay=False),
    help="Folder of code tables (CSV) that replace the built-in ones of the same name.",
)


def code_tables(folder: Path | None) -> CodeTables:
    """Load the operator's tables, or end the command if one is wrong."""
    tables = CodeTables(folder)
    try:
        tables.check()
    except FormatError as error:
        stop(f"--tables: {error}", EXIT_USAGE)
    return tables
