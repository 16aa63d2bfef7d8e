"""Moved to `contracts.declaration.quantities`."""

from comity.contracts.declaration.quantities import *  # noqa: F403
