"""Runs a lot of 1,000 trucks with an import each, and compares its end with its tenth truck. It uses processor time.

A second ledger takes the same trucks without the contract `standing`, which shows what deriving the rows costs.
"""

import argparse
import cProfile
import itertools
import pstats
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import ExitStack, closing
from pathlib import Path

from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity.verify import Context, verify_file
from tests.support.contracts.chained_ledger import founding_versions
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import Lot
from tests.support.lots.readers import readers_of

REPEATS = 5


def timed_ms(function):
    began = time.process_time()
    function()
    return 1000 * (time.process_time() - began)


class TimedPost(IndexedPost):
    """Keeps the time of each statement, by its kind."""

    def __init__(self, **options):
        self.times_ms = defaultdict(list)
        super().__init__(**options)

    def send(self, kind, *more, **options):
        began = time.process_time()
        outcome = super().send(kind, *more, **options)
        self.times_ms[kind].append(1000 * (time.process_time() - began))
        return outcome


def send_truck(lot):
    lot.trucks.append(lot.post.trip(lot.ucr, "discharged"))
    lot.declare(next(lot.post.numbers), "release", "clear", tonnes=30)


def measure(lot, plain, readers, trucks):
    """Send trucks until the lot has this many, and return the medians of the last five."""
    trips_ms = []
    for _ in range(trucks - len(lot.trucks)):
        trips_ms.append(timed_ms(lambda: send_truck(lot)))
        send_truck(plain)
    readers.catch_up()
    certificate = readers.certificate(lot.trucks[-1])

    def verify():
        assert verify_file(certificate, "", Context(POLICY, 0)).assessment.in_order == "yes"

    def median_ms(function):
        return statistics.median(timed_ms(function) for _ in range(REPEATS))

    return {
        "trip and import, ms": statistics.median(trips_ms[-REPEATS:]),
        "record, kB": len(lot.post.state.get(f"declaration/{lot.ucr}")) / 1000,
        "certificate, kB": len(certificate) / 1000,
        "making it, ms": median_ms(lambda: readers.certificate(lot.trucks[-1])),
        "verifying it, ms": median_ms(verify),
    }


def compare(lot, plain, readers, trucks):
    tenth = measure(lot, plain, readers, 10)
    for name, last in measure(lot, plain, readers, trucks).items():
        sys.stdout.write(f"{name}: {tenth[name]:.0f}, then {last:.0f} ({last / tenth[name]:.1f} times)\n")
    for kind, times_ms in lot.post.times_ms.items():
        if len(times_ms) >= trucks:
            derived, alone = (statistics.median(each.post.times_ms[kind][-4 * REPEATS :]) for each in (lot, plain))
            sys.stdout.write(
                f"the last {kind}, ms: {alone:.1f}, with rows {derived:.1f} ({derived / alone:.2f} times)\n"
            )


def compare_single_trucks(posts, count):
    times_ms = [[timed_ms(lambda post=post: send_truck(Lot(0, 30, post))) for post in posts] for _ in range(count)]
    derived, alone = map(statistics.median, zip(*times_ms, strict=True))
    sys.stdout.write(
        f"an export of one truck, ms: {alone:.1f}, with rows {derived:.1f} ({derived / alone:.2f} times)\n"
    )


def print_profile(work):
    with cProfile.Profile(time.process_time) as profile:
        work()
    pstats.Stats(profile).strip_dirs().sort_stats("cumulative").print_stats(25)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--trucks", type=int, default=1_000)
    parser.add_argument("--profile", action="store_true", help="also profile one further trip and its certificate")
    options = parser.parse_args()
    versions = founding_versions(NEWEST_ESCORT)
    without_rows = {name: version for name, version in versions.items() if name != "standing"}
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        posts = [
            TimedPost(versions=each, store=stack.enter_context(closing(open_checksummed(Path(folder, name)))))
            for name, each in (("ledger", versions), ("plain", without_rows))
        ]
        posts[1].numbers = itertools.count(50_000)  # equal records would share the caches of their decoding
        compare_single_trucks(posts, min(options.trucks, 100))
        lot, plain = (Lot(0, 30 * (options.trucks + options.profile), post) for post in posts)
        with readers_of(lot.post, Path(folder)) as readers:
            compare(lot, plain, readers, options.trucks)
            if options.profile:
                print_profile(lambda: readers.certificate(lot.trucks[-1]))
                print_profile(lambda: send_truck(lot))
        assert lot.post.clear(lot.ucr) == "accepted"


if __name__ == "__main__":
    main()
