"""Searches for cheats, and prints each kind as its shortest story. It exits with 1 if it finds any."""

# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from tests.border_day.cheats.judge import cheats, outline, shrink, verdict
from tests.border_day.cheats.story import draw
from tests.border_day.cheats.trip import Trip
from tests.support.contracts.today import NEWEST_ESCORT

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--seeds", type=int, default=2000)
parser.add_argument("--first", type=int, default=0)
parser.add_argument("--escort", type=int, default=NEWEST_ESCORT, help="7 plays the rules of release 0.6.0")
parser.add_argument("--verbose", action="store_true", help="print what the conspirators sign")
options = parser.parse_args()

verdicts, known, failed = Counter(), set(), 0
for seed in range(options.first, options.first + options.seeds):
    trip = Trip(draw(seed), options.escort).play()
    verdicts[str(verdict(trip))] += 1
    for cheat in cheats(trip)[:1]:
        failed += 1
        story = shrink(trip.story, options.escort, cheat)
        if (text := f"{cheat}: {outline(story)}") not in known:
            known.add(text)
            print(
                f"seed {seed}, {text}",
                *(Trip(story, options.escort).play().log if options.verbose else ()),
                sep="\n    ",
                flush=True,
            )
print(f"{options.seeds} seeds, {failed} with a cheat outside the table; in order: {dict(verdicts)}")
sys.exit(bool(failed))
