"""Plays seeds of the lane's simulator, and tells each failure as the shortest story that still shows it."""

import argparse
import sys
from collections import Counter

from tests.border_day.faults.alarm_simulation import play_alarm
from tests.border_day.faults.alarm_story import around_an_alarm
from tests.border_day.faults.hold_simulation import around_a_hold, play_hold
from tests.border_day.faults.planted import BUGS, planted
from tests.border_day.faults.simulation import play
from tests.border_day.faults.story import DRAWS, shrink
from tests.border_day.faults.warned import warnings_for


def tell(story, violation):
    def still_fails(simpler):
        found = play(simpler).violation
        return found is not None and found.args[0] == violation.args[0]

    played = play(shrink(story, still_fails))
    return "\n".join((str(played.story), "What happened:", *played.log[-25:], ": ".join(played.violation.args), ""))


def find_bugs(draw, seeds):
    status = 0
    for name in BUGS:
        with planted(name):
            found = next(((seed, found.args[0]) for seed in seeds if (found := play(draw(seed)).violation)), None)
        print(f"{name}: {found or 'NOT FOUND'}", flush=True)  # noqa: T201
        status |= found is None
    return status


def play_with_gateways(play_story, draw, seeds, stories):
    failures = 0
    counts = Counter()
    for seed in seeds:
        played = play_story(draw(seed))
        counts["innocent trucks"] += len(played.stopped_needlessly)
        counts["needless stops"] += sum(played.stopped_needlessly)
        if played.violation and played.limit:
            counts[f"times {played.limit}"] += 1
        elif played.violation:
            failures += 1
            counts[f"times {played.violation.args[0]}"] += 1
            played = shortest(play_story, played) if failures <= stories else played
            log = played.log if failures <= stories else ()
            print(f"{played.story}: {': '.join(played.violation.args)}", *log, sep="\n  ", flush=True)  # noqa: T201
    print(*(f"{count} {what}" for what, count in counts.items()), sep="\n")  # noqa: T201
    print(f"{failures} of {len(seeds)} seeds have failed")  # noqa: T201
    return int(bool(failures))


def shortest(play_story, played):
    for simpler in map(play_story, played.story.simpler()):
        if simpler.violation and not simpler.limit and simpler.violation.args[0] == played.violation.args[0]:
            return shortest(play_story, simpler)
    return played


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.faults", description=__doc__)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, default=500)
    parser.add_argument("--stories", type=int, default=3, help="how many failures to shorten and tell")
    parser.add_argument("--bugs", action="store_true", help="plant each bug, and print the first seed that finds it")
    parser.add_argument("--alarms", action="store_true", help="play the stories about closing an alarm instead")
    parser.add_argument("--holds", action="store_true", help="play the stories about holds at two gateways instead")
    parser.add_argument(
        "--lanes",
        choices=DRAWS,
        default="equipped",
        help="with all that an unattended lane needs, with less, or with devices that are perfect until they break",
    )
    given = parser.parse_args()
    seeds = range(given.first, given.first + given.seeds)
    draw = DRAWS[given.lanes]
    if given.alarms:
        return play_with_gateways(play_alarm, around_an_alarm, seeds, given.stories)
    if given.holds:
        return play_with_gateways(play_hold, around_a_hold, seeds, given.stories)
    if given.bugs:
        return find_bugs(draw, seeds)
    failures = 0
    counts = Counter()
    for seed in seeds:
        played = play(draw(seed))
        counts["innocent trucks"] += sum(truck.arrival.is_innocent and not truck.was_held for truck in played.trucks)
        counts["needless stops"] += sum(truck.was_stopped_needlessly for truck in played.trucks)
        if violation := played.violation:
            text = ": ".join(violation.args)[:120]
            if given.lanes == "lacking" and (warnings := warnings_for(played)):
                counts["failures that were warned of"] += 1
                text += f" (warned of: {', '.join(warnings)})"
            else:
                failures += 1
                text = tell(played.story, violation) if failures <= given.stories else text
            print(f"seed {seed}: {text}", flush=True)  # noqa: T201
        if seed % 250 == 249:
            print(f"seed {seed} is done", file=sys.stderr)  # noqa: T201
    print(", ".join(f"{count} {what}" for what, count in counts.items()))  # noqa: T201
    print(f"{failures} of {given.seeds} seeds have failed")  # noqa: T201
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())
