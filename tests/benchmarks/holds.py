"""What a new hold and a restart cost among few and many holds: `python -m tests.benchmarks.holds`.

The gateway and the validator's indexes run in this process, on SQLite, and the figures are its processor time.
"""

import argparse
import logging
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import structlog

from comity._api.gateway.config import AttachmentLimits
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import KZ, WHY
from tests.support.lanes.single_trucks import empty

SAMPLES = 15
RESTARTED_WITH = 1_000
# The ledger in memory slows down with each trip, which would dominate the preparation.
HOLDS_ON_A_TRIP = 10
HOLD = {"code": "customs_hold"}


def next_trip(border):
    number = border.chain.size
    letters = "".join(chr(ord("A") + number // 1000 // 26**place % 26) for place in range(3))
    return empty(border, f"KZ/{number % 1000:03}{letters}18")


def side_with(stack, holds, signed):
    """Return a function that starts a gateway with so many `holds`, after all others that were `signed` were lifted.

    Executing costs more on a longer ledger in memory, so gateways are compared on ledgers of nearly the same length.
    """
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    start = partial(local_gateway, border=IndexedPost(NEWEST_ESCORT), attachments=AttachmentLimits(folder))
    with start() as post:
        post.follow()
        for number in range(0, signed, HOLDS_ON_A_TRIP):
            mrn = next_trip(post.border)
            for _ in range(HOLDS_ON_A_TRIP):
                post.border.do("incident", KZ, mrn, HOLD)
            if number >= holds:
                post.border.do("resume", KZ, mrn, WHY)
        post.follow()
        assert len(post.gateway.lane_board.holds.all()) == holds
    return start


def cost_ms(work, *arguments):
    began_s = time.process_time()
    work(*arguments)
    return 1000 * (time.process_time() - began_s)


def placing_ms(post):
    """Return the cost of submitting a hold, which is answered only once the gateway has stored it."""
    statement = post.sign("incident", next_trip(post.border), **HOLD)
    post.follow()
    return cost_ms(post.submit, statement)


def restarting_ms(start):
    """Include the first read of all holds, which a lane's first report causes."""

    def restart():
        with start() as post:
            post.follow()
            post.gateway.lane_board.holds.all()

    return cost_ms(restart)


def medians(cost, gateways):
    """The gateways take turns, so that a busy machine slows both alike."""
    samples = [[cost(each) for each in gateways] for _ in range(SAMPLES)]
    return [statistics.median(each) for each in zip(*samples, strict=True)]


def report(job, counts, costs_ms):
    figures = (f"{each_ms:.1f} ms among {count:,}" for count, each_ms in zip(counts, costs_ms, strict=True))
    sys.stdout.write(f"{job}: {', and '.join(figures)}\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--holds", type=int, nargs=2, default=(50, 5_000), metavar=("FEW", "MANY"))
    sizes = parser.parse_args().holds
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.WARNING))
    restarted = (0, min(RESTARTED_WITH, sizes[1]))
    with ExitStack() as stack:
        running = [stack.enter_context(side_with(stack, count, max(sizes))()) for count in sizes]
        report("placing a hold", sizes, medians(placing_ms, running))
        report(
            "a restart",
            restarted,
            medians(restarting_ms, [side_with(stack, count, max(restarted)) for count in restarted]),
        )


if __name__ == "__main__":
    main()
