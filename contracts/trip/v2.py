"""Version 2 of the `trip` contract: a request takes every plate that a plan of `escort` 6 takes."""

from dataclasses import replace

from comity._contracts.escort.payloads.events import with_any_plate
from comity._contracts.trip.v1 import TRIP

TRIP_2 = replace(TRIP, version=2, schemas={**TRIP.schemas, "request": with_any_plate(TRIP.schemas["request"])})
