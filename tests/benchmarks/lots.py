"""Runs a lot of 1,000 trucks with an import each, and compares its end with its tenth truck. It uses processor time."""

import argparse
import cProfile
import pstats
import statistics
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity.verify import Context, verify_file
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import Lot
from tests.support.lots.readers import readers_of

REPEATS = 5


def timed_ms(function):
    began = time.process_time()
    function()
    return 1000 * (time.process_time() - began)


def send_truck(lot):
    lot.trucks.append(lot.post.trip(lot.ucr, "discharged"))
    lot.declare(len(lot.trucks), "release", "clear", tonnes=30)


def measure(lot, readers, trucks):
    """Send trucks until the lot has this many, and return the medians of the last five."""
    trips_ms = [timed_ms(lambda: send_truck(lot)) for _ in range(trucks - len(lot.trucks))]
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


def compare(lot, readers, trucks):
    tenth = measure(lot, readers, 10)
    for name, last in measure(lot, readers, trucks).items():
        sys.stdout.write(f"{name}: {tenth[name]:.0f}, then {last:.0f} ({last / tenth[name]:.1f} times)\n")


def print_profile(work):
    with cProfile.Profile(time.process_time) as profile:
        work()
    pstats.Stats(profile).strip_dirs().sort_stats("cumulative").print_stats(25)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--trucks", type=int, default=1_000)
    parser.add_argument("--profile", action="store_true", help="also profile one further trip and its certificate")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, closing(open_checksummed(Path(folder, "ledger"))) as store:
        lot = Lot(0, 30 * (options.trucks + options.profile), IndexedPost(9, store=store))
        with readers_of(lot.post, Path(folder)) as readers:
            compare(lot, readers, options.trucks)
            if options.profile:
                print_profile(lambda: readers.certificate(lot.trucks[-1]))
                print_profile(lambda: send_truck(lot))
        assert lot.post.clear(lot.ucr) == "accepted"


if __name__ == "__main__":
    main()
