"""Prints how many honest trucks need a person, and where the dishonest ones are stopped."""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from tests.border_day.day import Day, trucks_of
from tests.border_day.verdict import wrongs

FLEETS = {"shuttles": {}, "diesel": {"diesel": True}, "consecutive": {"consecutive": True}}


def report(name, day):
    honest = [each for each in day.trucks if not each.fraud]
    causes = Counter(f"{place}: {why.partition(' 26')[0]}" for each in honest for place, why in each.people[:1])
    yield f"{name}: {causes.total()} of {len(honest)} honest trucks need a person"
    yield from (f"{count:>6}  {cause}" for cause, count in causes.most_common())
    stops = Counter((each.fraud, day.stopped_at(each) or "not stopped") for each in day.trucks if each.fraud)
    yield f"  of {stops.total()} dishonest ones:"
    yield from (f"{count:>6}  {fraud}: {place}" for (fraud, place), count in sorted(stops.items()))


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day", description=__doc__)
    parser.add_argument("--fleet", choices=FLEETS, action="append", help="by default, each in turn")
    parser.add_argument("--honest", type=int, default=1000)
    parser.add_argument("--dishonest", type=int, default=240)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--noise", type=float, default=1, help="multiplies the error rates of the readers")
    given, found = parser.parse_args(), []
    for name in given.fleet or FLEETS:
        with tempfile.TemporaryDirectory() as folder:
            trucks = trucks_of(given.seed, given.honest, given.dishonest, **FLEETS[name])
            day = Day(Path(folder), trucks, given.noise).play()
        found += (new := [f"WRONG: {each}" for each in wrongs(day)])
        print(*report(name, day), *new, sep="\n", flush=True)  # noqa: T201
    return int(bool(found))


if __name__ == "__main__":
    sys.exit(main())
