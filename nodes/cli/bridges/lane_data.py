"""What the commands that run on a lane's machine share."""

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.paths import is_dir
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.bridge.config import LaneConfig


class LineOutput:
    """Prints a procedure's lines, which may quote a device."""

    def trouble(self, text: str) -> None:
        click.echo(printable_line(text), err=True)

    def result(self, text: str, **_: Any) -> None:
        click.echo(printable_line(text))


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
