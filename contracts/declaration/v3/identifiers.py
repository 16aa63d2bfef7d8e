"""Moved to `contracts.declaration.field_forms`."""

from comity.contracts.declaration.field_forms import *  # noqa: F403
