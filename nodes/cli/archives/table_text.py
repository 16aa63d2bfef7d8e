"""Prints which tables were written."""

import json
from dataclasses import asdict

import click

from comity._nodes.archives.tables import TableRequest, TableResult


def print_tables(request: TableRequest, result: TableResult, as_json: bool) -> None:
    if as_json:
        shown = {"folder": str(request.folder), **asdict(result)}
        click.echo(json.dumps(shown | {"set_aside": [each._asdict() for each in result.set_aside]}, indent=2))
        return
    for name, rows in result.files.items():
        click.echo(f"{request.folder / name}: {rows} rows")
    click.echo(f"{result.entries_read} of {result.size} entries were new; the tables are kept in {request.database}")
    if result.incomplete_versions:
        click.echo(
            f"warning: {result.incomplete_versions} versions of declarations or imports lack their goods list or "
            "envelope, or no key opens it. Add --attachment, or --gateway with --as and --key",
            err=True,
        )
