"""Keeps a server's files private, whatever has started it."""

import os

import click

_OWNER_ONLY = 0o077
_OWNER_AND_GROUP = 0o007


def restrict_umask(*, shares_with_group: bool = False) -> None:
    """Create files at least as private as under the systemd units, until the running command ends."""
    inherited = os.umask(_OWNER_ONLY)
    os.umask(inherited | (_OWNER_AND_GROUP if shares_with_group else _OWNER_ONLY))
    click.get_current_context().call_on_close(lambda: os.umask(inherited))
