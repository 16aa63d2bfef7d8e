"""The command `comity restore`: initialises a new validator's ledger from a verified archive."""

import json
import os
from pathlib import Path

import click

from comity._api.runtime.input_files import read_policy
from comity._api.runtime.shell_commands import command
from comity._ledger.paths import is_dir
from comity._nodes.cli.offline import policy_option, progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

_HINTS = {
    "log_signature_missing": ". If a log key was replaced after the policy file was written, make a new one with "
    "comity governance policy",
    "quorum_not_met": ". If validators were replaced since, create the validator with comity validator init "
    "--changes and the archive's file `membership`",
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
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def restore(archive: Path, config_path: Path, policy_path: Path, as_json: bool) -> None:
    """Verify ARCHIVE, and restore its ledger into a new validator.

    Create the validator with `comity validator init`, and do not start it yet. The command checks the checkpoint under
    the policy, and every hash and signature. It re-executes every block and compares the result. The validator gets the
    data only if every check passes.

    Once started, the validator serves records and proofs up to the archive's checkpoint, even if no other validator is
    running. After a membership change has admitted it, it fetches the newer entries from the others. It refuses a
    history that does not extend the archive's.

    Exit status: 0 success, 1 the archive is invalid, 2 usage error, 3 a file or the disk is unavailable.
    """
    from comity._ledger.errors import LedgerError, Misuse
    from comity._ledger.store.interface import StoreUnavailable
    from comity._nodes.config import ConfigError, load_validator_config
    from comity._nodes.validator.environment import Environment
    from comity._nodes.validator.indexes.block_indexes import open_without_lists
    from comity._nodes.validator.membership.identity import load_identity
    from comity._nodes.validator.statesync.restore_archive import restore as make_ledger

    policy = read_policy(policy_path)
    if not is_dir(archive):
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
                open_indexes=open_without_lists,
                threads=max(1, (os.cpu_count() or 1) - 1),
                progress=progress,
            )
    except (ConfigError, Misuse) as error:
        stop(str(error), EXIT_USAGE)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except LedgerError as error:
        stop(f"{archive}: {error}{_HINTS.get(getattr(error, 'code', ''), '')}", EXIT_FAILED)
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
