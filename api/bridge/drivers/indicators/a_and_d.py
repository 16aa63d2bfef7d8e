"""A&D's standard format, which many makers copy: `ST,GS,+0012340kg`.

ST is stable, US unstable and OL overload. GS is the gross mass, NT the net mass and TR the tare.
"""

import re

from comity._api.bridge.drivers.indicators.driver import OUT_OF_RANGE, Driver, Weighing, parse_mass_g


class AAndDDriver(Driver):
    frame = re.compile(rb"(ST|US|OL) *, *(GS|NT|TR) *,([^\r\n\x02\x03]{3,40})[\r\n\x02\x03]", re.IGNORECASE)

    def parse(self, found: re.Match[bytes]) -> Weighing:
        return labelled_weighing(*(part.decode().upper() for part in found.groups()))


def labelled_weighing(state: str, label: str, mass: str) -> Weighing:
    """Build a weighing from the two-letter headers and the mass with its unit. Raises ValueError."""
    if state == "OL":
        return OUT_OF_RANGE
    stable, mass_g = state == "ST", parse_mass_g(mass)
    if label == "GS":
        return Weighing(stable, gross_g=mass_g)
    return Weighing(stable, net_g=mass_g) if label == "NT" else Weighing(stable, tare_g=mass_g)
