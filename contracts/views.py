"""Re-exports the functions that convert records to JSON views, for gateways."""

from comity._contracts.declaration.views import declaration_view
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.kernel.plain_view import View
from comity._contracts.registry.views import participant_view

__all__ = ["View", "declaration_view", "movement_view", "participant_view"]
