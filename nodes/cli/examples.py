"""The command `comity examples`: copies the files that the manual refers to out of the installed package."""

from pathlib import Path

import click

from comity._ledger.paths import read_if_present
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.setup.packaged_files import packaged_files


@click.command()
@click.argument("folder", default="examples", type=click.Path(path_type=Path, file_okay=False))
def examples(folder: Path) -> None:
    """Copy the example files, SQL queries, systemd units and pinned dependencies into FOLDER (default: examples).

    A file that you have changed is never overwritten. Exit status: 0 copied, 2 FOLDER has other files of these names.
    """
    contents = {folder / name: path.read_bytes() for name, path in packaged_files().items()}
    if not contents:
        stop("this installation was built without the examples: install the wheel", EXIT_UNAVAILABLE)
    for path, content in contents.items():
        if read_if_present(path) not in (None, content):
            stop(f"{path} exists and differs: name another folder", EXIT_USAGE)
    for path, content in contents.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    click.echo(f"{folder}: {len(contents)} files")
