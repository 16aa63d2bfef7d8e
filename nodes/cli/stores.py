"""Keeps a command from starting a gateway, a bridge or a connector without the store that it had."""

from pathlib import Path

import click

from comity._api.runtime.store_record import check_store
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE


def claim_store(config: Path, folder: Path) -> None:
    """Check the store, and at the first start record it."""
    record = check_store(config, folder)
    try:
        record.adopt(folder)
    except OSError as error:
        stop(f"{folder}: {error.strerror or error}", EXIT_UNAVAILABLE)
    if record.trouble:
        click.echo(f"warning: {config.parent}: {record.trouble}", err=True)
