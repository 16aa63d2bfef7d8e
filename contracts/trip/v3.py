"""Version 3 of the `trip` contract: a request can state its containers' tares, and that a crane loads them."""

from dataclasses import replace

from comity._contracts.escort.payloads.lanes import CONTAINER_FIELDS
from comity._contracts.trip.v2 import TRIP_2

_REQUEST = TRIP_2.schemas["request"]
TRIP_3 = replace(
    TRIP_2,
    version=3,
    schemas={**TRIP_2.schemas, "request": replace(_REQUEST, fields=(*_REQUEST.fields, *CONTAINER_FIELDS))},
)
