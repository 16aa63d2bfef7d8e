"""What the overview's requests cost with ten times the history: `python -m tests.benchmarks.overview`.

Two ledgers have the same last two weeks, and one has nine times as many days before them. Gateway and validator run in
this process, and the two ledgers take turns. The result is a ratio of processor times.

The store is LevelDB, as in a validator. `MemoryStore` copies a whole range of keys even if only the first is read.
"""

import asyncio
import json
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from comity.api.runtime.logs import configure_logs
from comity.contracts.queries.dwell import DAY_MS, date_text, day_of
from comity.ledger.store.leveldb import LevelDBStore
from tests.figures.ledger_support import BAKHTY, ChainedBorder, gateway_of

DAYS, TRUCKS_A_DAY, UNDER_WAY, ROUNDS = 14, 6, 5, 9


def ledger(days, trucks_a_day, store=None):
    border = ChainedBorder(store=store)
    for _ in range(days):
        border.now_ms += DAY_MS - border.now_ms % DAY_MS
        for _ in range(trucks_a_day):
            border.trip(border.declare(), "discharged")
            border.now_ms += DAY_MS // (trucks_a_day + 1)
    for _ in range(UNDER_WAY):
        border.trip(border.declare(), "started")
    return border


async def load_overview(ask, border):
    """Send the requests of the overview screen, for all posts and for one. Return the trucks of its chart."""
    today = day_of(border.now_ms)

    def days(first, last):
        return {"from": date_text(today - first), "to": date_text(today - last)}

    await ask("statistics/posts")
    for post in ("", BAKHTY):
        ask.gateway.reports = type(ask.gateway.reports)()  # measure the work, not the cache
        await ask("fleet", post=post)
        await ask("statistics/dwell", post=post, **days(DAYS - 1, 0))
        await ask("statistics/wait", post=post, **days(7, 1))
        await ask("statistics/wait", post=post, **days(0, 0))
        await ask("statistics/traffic", post=post, **days(0, 0))
        traffic = await ask("statistics/traffic", post=post, **days(DAYS - 1, 0))
    return traffic["trucks"]


async def measure(trucks_a_day=TRUCKS_A_DAY, rounds=ROUNDS):
    with (
        tempfile.TemporaryDirectory(prefix="comity-overview-") as folder,
        closing(LevelDBStore(Path(folder) / "short")) as short_store,
        closing(LevelDBStore(Path(folder) / "long")) as long_store,
    ):
        short, long = ledger(DAYS, trucks_a_day, short_store), ledger(10 * DAYS, trucks_a_day, long_store)
        return await compare(short, long, trucks_a_day, rounds)


async def compare(short, long, trucks_a_day, rounds):
    times_s = {"short": [], "long": []}
    async with gateway_of(short) as ask_short, gateway_of(long) as ask_long:
        for _ in range(rounds):
            for name, ask, border in (("short", ask_short, short), ("long", ask_long, long)):
                began_s = time.process_time()
                trucks = await load_overview(ask, border)
                times_s[name].append(time.process_time() - began_s)
                if trucks != DAYS * trucks_a_day:
                    raise AssertionError(f"the {name} ledger shows {trucks} trucks")
    entries = {"entries": short.chain.size, "entries_with_history": long.chain.size}
    return {**entries, "ratio": round(min(times_s["long"]) / min(times_s["short"]), 2)}


if __name__ == "__main__":
    configure_logs("error")
    sys.stdout.write(json.dumps(asyncio.run(measure())) + "\n")
