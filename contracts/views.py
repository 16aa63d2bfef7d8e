"""Re-exports the functions that convert records to JSON views, for gateways."""

from __future__ import annotations

from comity.contracts.declaration.views import declaration_view
from comity.contracts.escort.views import movement_view
from comity.contracts.kernel.plain_view import View
from comity.contracts.registry.views import participant_view

__all__ = ["View", "declaration_view", "movement_view", "participant_view"]
