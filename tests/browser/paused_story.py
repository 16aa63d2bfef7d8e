"""Runs the demo `farm-goods`, and pauses after each stage, so that a test can look at its live network.

The demo needs its own main thread, so this is a program. It describes each stage in one line of JSON, and goes on when
it reads an empty line. For any other line, the registrar first adds the key that this participant's browser has made.
"""

import asyncio
import json
import sys

from comity._nodes.cli import comity
from comity._nodes.demo.farm_goods import chinese_freight, refusals, story, verdicts

MARK = "paused: "


async def add_browser_key(corridor, party):
    registrar = f"{corridor.side_of(party)}/registrar"
    client = corridor.client(registrar)
    for asked in (await client._query("/v1/enrolments"))["asked"]:
        if asked["participant"] == party:
            await corridor.submit(registrar, "registry.rotate", party, {"key": bytes.fromhex(asked["key"])})


async def record_and_pause(corridor, stage, *arguments, **options):
    await verdicts.record_verdicts(corridor, stage, *arguments, **options)
    by_truck = corridor.run.report["verdicts"][stage]
    mrns = {truck.name: mrn for truck, mrn in corridor.mrns.items()}
    parties = {
        party: {
            "url": corridor.running.url(corridor.side_of(party)),
            "policy": str(corridor.run.places.policy(corridor.side_of(party))),
            "key": corridor.keys[party].to_pem().decode(),
            "certified": {mrns[truck]: answers[party] for truck, answers in by_truck.items() if answers[party]},
        }
        for party in verdicts._PARTIES
    }
    sys.stdout.write(f"\n{MARK}{json.dumps([stage, parties])}\n")
    sys.stdout.flush()
    while party := (await asyncio.to_thread(sys.stdin.readline)).strip():
        await add_browser_key(corridor, party)


if __name__ == "__main__":
    story.record_verdicts = record_and_pause
    refusals.record_verdicts = record_and_pause
    chinese_freight.record_verdicts = record_and_pause
    comity(["demo", "--scenario", "farm-goods", "--out", sys.argv[1]])
