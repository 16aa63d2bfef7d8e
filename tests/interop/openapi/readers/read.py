"""Prints a movement of the practice traffic, which the generated clients must read in the same way."""

import sys
import time
from os import environ

from comity.client import connect

officer = connect(environ["GATEWAY"], participant="kz-kgd/officer", key="kz-officer.key", trust="kz-kgd.trust")
while (movement := next(officer.movements(), None)) is None:
    time.sleep(0.2)
sys.stdout.write(f"{movement.mrn} {movement.planned.time_ms}\n")
