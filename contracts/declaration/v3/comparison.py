"""Moved to `contracts.declaration.comparison`."""

from comity.contracts.declaration.comparison import *  # noqa: F403
