"""`comity restore`: a validator from a verified archive."""

from __future__ import annotations

import json
import os
from pathlib import Path

import click

from comity.nodes.cli.offline import policy_option, progress_bar, read_policy, stop
from comity.nodes.exit_status import EXIT_DOES_NOT_HOLD, EXIT_MISUSE, EXIT_UNAVAILABLE
from comity.nodes.shell_commands import command

_HINTS = {
    "log_signature_missing": ". If a log key was replaced after the policy file was written, make a new one with "
    "comity governance policy",
    "quorum_not_met": ". If validators were replaced since, make its folder with comity validator init --changes, with "
    "the file `membership` of the archive",
}


@click.command()
@click.argument("archive", type=click.Path(path_type=Path, file_okay=False))
@click.option(
    "--config",
    "config_path",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="validator.toml of a validator that has not started yet.",
)
@policy_option
@click.option("--json", "as_json", is_flag=True, help="Print what was restored as JSON.")
def restore(archive: Path, config_path: Path, policy_path: Path, as_json: bool) -> None:
    """Give a new validator the ledger that is in ARCHIVE. Verify and execute everything first.

    Make the validator with `comity validator init`, and do not start it yet. The command checks the checkpoint under
    the policy, and every hash and signature. It executes every block again and compares the result. It gives the
    validator nothing before everything is correct.

    When you start the validator, it serves records and proofs up to the archive's checkpoint, even if no other
    validator is there. When a change of the membership has let it in, it fetches the newer entries from the others. It
    refuses a history that does not contain the archive's.

    Exit status: 0 restored, 1 the archive does not hold, 2 misuse, 3 not available (a file, the disk).
    """
    from comity.ledger.errors import LedgerError, Misuse
    from comity.ledger.store.interface import StoreUnavailable
    from comity.nodes.config import ConfigError, load_validator_config
    from comity.nodes.environment import Environment
    from comity.nodes.membership.identity import load_identity
    from comity.nodes.statesync.restore_archive import restore as make_ledger

    policy = read_policy(policy_path)
    if not archive.is_dir():
        stop(f"{archive}: there is no such directory", EXIT_UNAVAILABLE)
    try:
        config = load_validator_config(config_path)
        identity = load_identity(config)
        with progress_bar("entries") as progress:
            done = make_ledger(
                archive,
                config,
                identity,
                policy,
                open_store=Environment().open_store,
                threads=max(1, (os.cpu_count() or 1) - 1),
                progress=progress,
            )
    except (ConfigError, Misuse) as error:
        stop(str(error), EXIT_MISUSE)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except LedgerError as error:
        stop(f"{archive}: {error}{_HINTS.get(getattr(error, 'code', ''), '')}", EXIT_DOES_NOT_HOLD)
    except OSError as error:
        stop(f"{error.filename or archive}: {error.strerror or error}", EXIT_UNAVAILABLE)
    if as_json:
        shown = {
            "validator": config.name,
            "origin": done.checkpoint.origin,
            "size": done.checkpoint.size,
            "root": done.checkpoint.root.hex(),
            "height": done.height,
            "statements": done.statements,
        }
        click.echo(json.dumps(shown, indent=2))
        return
    click.echo(
        f"{config.name}: {done.checkpoint.size} entries up to height {done.height}, root {done.checkpoint.root.hex()}"
    )
    click.echo(f"  {command('validator', 'run', '--config', config_path)}")
