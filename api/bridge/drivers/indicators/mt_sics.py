"""MT-SICS, Mettler Toledo's command set. The indicator speaks when it is asked.

`SI` gets `S S 18400 kg`, or `S D …` in motion, and `S I`, `S +` or `S -` without a mass. That is the net mass, so the
driver also asks for the tare: `TA` gets `TA A 15000 kg`. A tare counts only if it was the same before and after the
mass was read.
"""

import re
from dataclasses import replace

from comity._api.bridge.drivers.indicators.driver import OUT_OF_RANGE, Driver, Weighing, parse_mass_g


class MtSicsDriver(Driver):
    frame = re.compile(rb"(?<![!-~])(?:(S|TA) +([SDIAL+-])( [^\r\n\x03]{0,40})?|E[STL])[\r\n\x03]")

    _asks_tare = False
    _tare_g: int | None = None
    _net: Weighing | None = None

    def request(self) -> bytes:
        self._asks_tare = not self._asks_tare
        return b"TA\r\n" if self._asks_tare else b"SI\r\n"

    def parse(self, found: re.Match[bytes]) -> Weighing | None:
        command, status, mass = (part.decode() if part else "" for part in found.groups())
        net, self._net = self._net, None  # a mass waits only for the very next answer
        if command == "TA" and status == "A":
            return self._with_tare(net, parse_mass_g(mass))
        if command != "S":
            return None  # a command was refused
        if status not in ("S", "D"):
            return OUT_OF_RANGE
        self._net = Weighing(status == "S", net_g=parse_mass_g(mass))
        return self._net if self._tare_g is None else None

    def _with_tare(self, net: Weighing | None, tare_g: int) -> Weighing | None:
        before_g, self._tare_g = self._tare_g, tare_g
        return replace(net, tare_g=tare_g) if net is not None and tare_g == before_g else None
