"""The type of an argument that must name an existing file or folder."""

from pathlib import Path
from typing import Any

import click

from comity._ledger.paths import exists


class ExistingPath(click.Path):
    """Click's own type says "does not exist" of a path that it cannot examine. This one raises the system's error."""

    def __init__(self, *, file_okay: bool = True, dir_okay: bool = True) -> None:
        super().__init__(True, file_okay, dir_okay, path_type=Path)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        exists(value)
        return super().convert(value, param, ctx)
