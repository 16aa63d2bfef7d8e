"""Tells a lane whether each truck on its way may pass: nothing over 44 t. Arguments: a context's file, the lane."""

import json
import sys
import tomllib
from pathlib import Path
from urllib.request import urlopen

from comity.client import connect

LIMIT_G = 44_000_000
TOLERANCE_G = 2_000_000  # more than the lane accepts above the record by default, for goods and fuel together
context, lane = tomllib.loads(Path(sys.argv[1]).read_text()), sys.argv[2]
customs = connect(context["gateways"], participant=context["as"], key=context["key"], trust=context["policy"])
for state in ("started", "at_border"):
    for trip in customs.movements(state=state):
        masses_g = [reading.mass_g for reading in trip.readings if reading.mass_g]
        if not masses_g or LIMIT_G - TOLERANCE_G < masses_g[-1] <= LIMIT_G:
            print(trip.vehicle, "is left to an officer")
            continue
        message = {"device": "limit", "plate": trip.vehicle, "answer": "yes" if masses_g[-1] <= LIMIT_G else "no"}
        urlopen(f"http://{lane}/limit", json.dumps(message).encode(), timeout=10).close()
        print(trip.vehicle, message["answer"])
