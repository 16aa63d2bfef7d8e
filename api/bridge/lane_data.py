"""Opens a lane's data folder for the procedures that run on its machine."""

import getpass
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.shell.state_file import StateFile
from comity._api.runtime.failures import UnavailableError


@contextmanager
def using_data(config: LaneConfig) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UnavailableError(f"{config.data}: {error.strerror}; run this command as the lane's user") from error


def refuse_root(config: LaneConfig) -> None:
    """Raise UnavailableError if root would leave a folder in the data that the lane's user could no longer write to."""
    with using_data(config):
        owner = config.data.stat().st_uid
    if os.geteuid() == 0 and owner != 0:
        raise UnavailableError(
            f"{config.data}: belongs to user {owner}; run this command as that user, and not as root"
        )


def saved_state(config: LaneConfig, warn: Callable[[str], None], *, must_be_intact: bool = False) -> LaneState:
    file = StateFile(config.data)
    state = file.load(0, warn)
    if must_be_intact and file.was_damaged:
        raise UnavailableError("the lane's state is unknown: restart the lane, and run this command again")
    return state


def user_name() -> str:
    try:
        return os.environ.get("SUDO_USER") or getpass.getuser()
    except KeyError, OSError:  # a container's user may have no name
        return str(os.getuid())
