"""A journey of ten legs against a journey of one: ``python -m tests.benchmarks.journeys``.

Each leg is on a ledger of its own, with its own policy file. Both journeys are verified in turn in this process, and
the least processor time of each counts. It exits with 1 if the ratio is above twelve.
"""

import argparse
import json
import sys
import time

from comity._contracts.proofs.file_verifier import Context, verify_file
from comity._contracts.proofs.journey.file import encode_journey
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.support.proofs.journey import chain_of

COUNTRIES = ("CN", "KZ", "AZ", "GE", "TR", "BG", "RO", "HU", "AT", "DE", "NL")
RATIO_LIMIT = 12


def measure(rounds: int) -> dict[str, float]:
    journeys = {}
    for legs in (1, 10):
        certificates, (policy, *others) = chain_of(COUNTRIES[: legs + 1])
        journeys[legs] = (encode_journey(certificates), Context(policy, 0, other_policies=tuple(others)))
    times_s: dict[int, list[float]] = {legs: [] for legs in journeys}
    for _ in range(rounds):
        for legs, (raw, context) in journeys.items():
            # As many legs in each sample, so that both are as likely to be disturbed.
            repeats, started_s = 10 // legs, time.process_time()
            found = [verify_file(raw, "", context) for _ in range(repeats)]
            times_s[legs].append((time.process_time() - started_s) / repeats)
            if not all(each.holds and len(each.facts["legs"]) == legs for each in found):
                raise RuntimeError(f"the journey of {legs} legs does not hold: {found[0].checks}")
    one_s, ten_s = (min(each) for each in times_s.values())
    return {
        "one_leg_ms": round(1000 * one_s, 2),
        "ten_legs_ms": round(1000 * ten_s, 2),
        "ratio": round(ten_s / one_s, 2),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=40)
    found = measure(parser.parse_args().rounds)
    sys.stdout.write(json.dumps({**found, "commit": describe_commit(), "machine": describe_machine()}, indent=2) + "\n")
    raise SystemExit(found["ratio"] > RATIO_LIMIT)


if __name__ == "__main__":
    main()
