"""`python -m tests.benchmarks.lot_readers`: what a lot's truck costs a validator, and its import a gateway.

Both are processor times in one process. The validator's time includes `standing` and its lists, which are updated
after each statement. The gateway's time is for declaring, releasing and clearing one import while the exporter listens
to verdicts, and includes the validator's answers to its queries.
"""

import argparse
import asyncio
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import aclosing, closing
from functools import partial
from pathlib import Path

from comity._api.gateway.routes.log.events import get_events
from comity._api.runtime.logs import configure_logs
from comity._contracts.queries.endings import VERDICT
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import AGRO
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import signing_key
from tests.support.ledger.corridor import ORIGIN
from tests.support.lots.lot import Lot

REPEATS = 5


class ListingPost(IndexedPost):
    is_listing = False

    def send(self, *arguments, **options):
        outcome = super().send(*arguments, **options)
        while self.is_listing and self.lists.list_waiting():
            pass
        return outcome


def truck_ms(lot: Lot) -> float:
    began_s = time.process_time()
    lot.trucks.append(lot.post.trip(lot.ucr, "discharged"))
    lot.declare(next(lot.post.numbers), "release", "clear", tonnes=30)
    return 1000 * (time.process_time() - began_s)


async def listening_ms(post: IndexedPost, steps: list[Callable[[], None]]) -> list[float]:
    async with gateway_of(post) as ask:
        finality = ask.gateway.pool.finality
        finality.advance(post.chain.size, b"")
        caller = await ask.gateway.access.authenticate(f"Bearer {bearer(signing_key(AGRO), AGRO, aud=ORIGIN)}")
        last_id = str(post.chain.size - 1)
        response = await get_events(ask.gateway, caller, None, "", last_id, "", frozenset([VERDICT]))
        times_ms = []
        async with aclosing(response.body_iterator) as stream:
            for step in steps:
                step()
                began_s = time.process_time()
                finality.advance(post.chain.size, b"")
                while f"id: {post.chain.size - 1}\n".encode() not in await anext(stream):
                    pass
                times_ms.append(1000 * (time.process_time() - began_s))
        return times_ms


def import_ms(lot: Lot) -> float:
    serial = next(lot.post.numbers)
    steps = [partial(lot.declare, serial, tonnes=1), *(partial(lot.do, each, serial) for each in ("release", "clear"))]
    return sum(asyncio.run(listening_ms(lot.post, steps)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--trucks", type=int, default=1_000)
    trucks = parser.parse_args().trucks
    configure_logs("warning")
    with tempfile.TemporaryDirectory() as folder, closing(open_checksummed(Path(folder, "ledger"))) as store:
        lot = Lot(0, 30 * (trucks + 1), ListingPost(store=store))
        for size in (10, trucks):
            lot.post.is_listing = False
            while len(lot.trucks) < size - REPEATS - 1:
                truck_ms(lot)
            lot.post.is_listing = True
            truck_ms(lot)  # lets the lists catch up
            validator = statistics.median(truck_ms(lot) for _ in range(REPEATS))
            gateway = statistics.median(import_ms(lot) for _ in range(3))
            sys.stdout.write(
                f"{size} trucks: validator {validator:.0f} ms a truck, gateway {gateway:.0f} ms an import\n"
            )


if __name__ == "__main__":
    main()
