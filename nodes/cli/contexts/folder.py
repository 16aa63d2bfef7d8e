"""Finds the user's contexts."""

import os
from pathlib import Path

import click

from comity._nodes.contexts import FOLDER_VARIABLE, ContextFolder


def user_contexts() -> ContextFolder:
    """Return the folder that COMITY_CONTEXTS names, or else the one in the user's configuration."""
    return ContextFolder(Path(os.environ.get(FOLDER_VARIABLE) or Path(click.get_app_dir("comity"), "contexts")))
