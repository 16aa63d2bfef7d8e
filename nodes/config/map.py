"""Reads and writes the table `[map]` of a gateway's configuration."""

import re
from typing import TYPE_CHECKING

from comity._nodes.config.declared import read_table
from comity._nodes.config.table import ConfigTable

if TYPE_CHECKING:
    from comity._api.gateway.config import MapSettings

# The host goes into a Content-Security-Policy header, so it may have nothing but a name and a port.
_TEMPLATE = re.compile(r"(https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?)?/(?!/)[^\s\\]*", re.ASCII)
_EXAMPLE = "https://tiles.example/{z}/{x}/{y}.png"
_UDEG = 1_000_000


def read_map_settings(table: ConfigTable) -> MapSettings:
    """Return the settings of the console's map. Raises ConfigError."""
    from comity._api.gateway.config import MapSettings

    tiles = table.text("tiles", "")
    if tiles and not (_TEMPLATE.fullmatch(tiles) and all(part in tiles for part in ("{z}", "{x}", "{y}"))):
        raise table.fault("tiles", f"expected a URL template such as {_EXAMPLE}, got {tiles!r}")
    places = {}
    #: `map.places.code` (required): The post's code.
    #: `map.places.latitude` (required): Its latitude in degrees.
    #: `map.places.longitude` (required): Its longitude in degrees.
    for place in table.tables("places") if "places" in table else ():
        latitude, longitude = place.decimal("latitude", -90, 90), place.decimal("longitude", -180, 180)
        places[place.text("code")] = (round(latitude * _UDEG), round(longitude * _UDEG))
        place.end()
    return read_table(MapSettings, table, tiles=tiles, places=places)


def place_tables(settings: MapSettings) -> list[dict[str, str | float]]:
    """Return the tables `[[map.places]]` that `read_map_settings` reads as these places."""
    return [
        {"code": code, "latitude": latitude / _UDEG, "longitude": longitude / _UDEG}
        for code, (latitude, longitude) in settings.places.items()
    ]
