"""Tells a lane whether each truck on its way may pass: nothing over 44 t. Run it every minute."""

import json
from os import environ
from urllib.request import urlopen

from comity.client import connect

LIMIT_G = 44_000_000
customs = connect(environ["GATEWAY"], participant="kz-kgd/system", key="system.key", trust="kz-kgd.trust")
for state in ("started", "at_border"):
    for trip in customs.movements(state=state):
        masses_g = [reading.mass_g for reading in trip.readings if reading.mass_g]
        answer = "yes" if masses_g and masses_g[-1] <= LIMIT_G else "no"
        message = {"device": "limit", "plate": trip.vehicle, "answer": answer}
        urlopen(f"http://{environ['LANE']}/limit", json.dumps(message).encode(), timeout=10).close()
        print(trip.vehicle, answer)
