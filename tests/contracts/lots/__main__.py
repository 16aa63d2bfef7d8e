"""Plays seeded years of lots, and prints the first story that breaks each promise."""

import argparse
import json
from pathlib import Path

from tests.support.lots.checks import play_careless_buyers, play_one_export, play_seed, play_without_activation


def play_foreign_programs(seed):
    # The other variants also run on earlier releases, which lack what this one imports.
    from tests.contracts.lots import foreign_year

    return foreign_year.play_foreign_programs(seed)


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.contracts.lots", description=__doc__)
    parser.add_argument("--seeds", type=int, default=2_000)
    parser.add_argument("--first", type=int, default=0)
    variant = parser.add_mutually_exclusive_group()
    for flag, play, meaning in (
        ("--without-activation", play_without_activation, "stay under the contracts of 0.8.0"),
        ("--one-export", play_one_export, "play only one export's trucks and imports"),
        ("--careless-buyers", play_careless_buyers, "reclassify, mistype, store and destroy the imported goods"),
        ("--foreign-programs", play_foreign_programs, "sign with programs that know only the published schemas"),
    ):
        variant.add_argument(flag, dest="play", action="store_const", const=play, default=play_seed, help=meaning)
    parser.add_argument("--json", type=Path, help="write the seeds that break each promise here, and exit with 0")
    options = parser.parse_args()
    seeds = {}
    for seed in range(options.first, options.first + options.seeds):
        for promise, story in options.play(seed).items():
            if promise not in seeds and not options.json:
                print(f"seed {seed}\n{story}\n", flush=True)  # noqa: T201
            seeds.setdefault(promise, []).append(seed)
    print(f"{options.seeds} seeds; broken: { {promise: len(each) for promise, each in seeds.items()} }")  # noqa: T201
    if options.json:
        options.json.write_text(json.dumps(seeds))
    elif seeds:
        raise SystemExit(1)


if __name__ == "__main__":
    main()
