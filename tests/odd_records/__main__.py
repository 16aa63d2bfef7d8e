"""Searches for valid records on which a contract or a reader fails. It exits with 1 if it finds any."""

# ruff: noqa: T201

import argparse
import itertools
import logging
import secrets
import sys
import time

import structlog

from tests.odd_records.search import draw_case, failures_of, shrink

parser = argparse.ArgumentParser(prog="python -m tests.odd_records", description=__doc__)
parser.add_argument("--first", type=int, default=secrets.randbelow(10**9), help="the first seed; by default a new one")
parser.add_argument("--seeds", type=int, help="how many seeds to try; by default as many as the time allows")
parser.add_argument("--minutes", type=float, default=10, help="start no more seeds after this time")
options = parser.parse_args()
structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))

print(f"the first seed is {options.first}", flush=True)
until_s = time.monotonic() + 60 * options.minutes
reported = set()
tried = variations = failed = 0
for seed in itertools.islice(itertools.count(options.first), options.seeds):
    if time.monotonic() >= until_s:
        break
    case = draw_case(seed)
    failures = failures_of(case)
    tried += 1
    variations += len(case.variations)
    failed += bool(failures)
    for failure in failures:
        if failure.kind not in reported:
            reported.add(failure.kind)
            print(f"seed {seed}: {failure}\n  {shrink(case, failure)}", flush=True)
print(f"{tried} seeds with {variations} variations, {failed} with a failure")
sys.exit(bool(failed))
