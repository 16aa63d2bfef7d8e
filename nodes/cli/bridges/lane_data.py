"""Opens a lane's data folder for the commands that run on its machine."""

import getpass
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._ledger.paths import is_dir
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.bridge.config import LaneConfig
    from comity._api.bridge.lane.core.state import LaneState


def local_lane(file: Path) -> LaneConfig:
    from comity._nodes.config import ConfigError
    from comity._nodes.config.lane import load_lane_config

    try:
        config = load_lane_config(file)
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)
    if not is_dir(config.data):
        stop(f"{config.data}: the lane has never run here; run this command on the lane's machine", EXIT_UNAVAILABLE)
    return config


@contextmanager
def using_data(config: LaneConfig) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        stop(f"{config.data}: {error.strerror}; run this command as the lane's user", EXIT_UNAVAILABLE)


def refuse_root(config: LaneConfig) -> None:
    """Stop if root would leave a folder in the data that the lane's user could no longer write to."""
    with using_data(config):
        owner = config.data.stat().st_uid
    if os.geteuid() == 0 and owner != 0:
        stop(
            f"{config.data}: belongs to user {owner}; run this command as that user, and not as root", EXIT_UNAVAILABLE
        )


def saved_state(config: LaneConfig, *, must_be_intact: bool = False) -> LaneState:
    from comity._api.bridge.lane.shell.state_file import StateFile

    file = StateFile(config.data)
    state = file.load(0, lambda text: click.echo(text, err=True))
    if must_be_intact and file.was_damaged:
        stop("the lane's state is unknown: restart the lane, and run this command again", EXIT_UNAVAILABLE)
    return state


def user_name() -> str:
    try:
        return os.environ.get("SUDO_USER") or getpass.getuser()
    except KeyError, OSError:  # a container's user may have no name
        return str(os.getuid())
