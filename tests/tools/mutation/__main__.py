"""Removes each condition of the safety code in turn, and looks for a test of `.ci/run` that then fails.

The exit status is 0 if every mutant is killed or listed in tests/tools/mutation/harmless, and 1 if one is left, or if a
test kills one that is listed. A mutant is "unreached" if no usable test made its condition differ from the constant. A
name ends in "again" if an equal condition precedes it. Through make, pass every argument in MUTATE="...".
"""

import argparse
import os
import sys
from collections import Counter, defaultdict
from functools import cache
from pathlib import Path

import pytest

from tests.selection.costs import read_costs
from tests.selection.runs import RUNS
from tests.support.paths import ROOT
from tests.tools.mutation.areas import AREAS, chosen_files, read_harmless
from tests.tools.mutation.journal import Journal
from tests.tools.mutation.on_import import try_on_import
from tests.tools.mutation.search import Search
from tests.tools.mutation.switches import Switches

COSTS = read_costs()
FROZEN_TABLES = "tests/contracts/test_frozen.py"  # the quickest test that notices a changed table
PYTEST_OPTIONS = (
    "-qq",
    f"--max-cost={RUNS['ci'].max_cost_s}",  # the long journeys are too costly to repeat
    "--tb=native",
    "--assert=plain",
    "--disable-warnings",
    "-p",
    "no:cacheprovider",
)


@cache
def is_quick(test):
    return RUNS["quick"].includes(test, COSTS)


@cache
def exists(test):
    path, *names = test.partition("[")[0].split("::")
    if not Path(path).exists():
        return False
    # A module may import its tests from another, so any mention counts.
    return not names or names[-1] in Path(path).read_text(encoding="utf-8")


def outcome_of(name, journal, harmless):
    if killers := journal.confirmed_killers(name):
        return "quick" if any(map(is_quick, killers)) else "costly"
    return "harmless" if name in harmless else "survived"


def problems(mutants, journal, harmless):
    for mutant in mutants:
        killers = journal.killers[mutant.name]
        described = mutant.name.replace(" ", f":{mutant.node.lineno} ", 1)
        if killers and mutant.name in harmless:
            yield f"listed as harmless, but killed by {killers[0]}: {described}"
        elif killers and not journal.confirmed_killers(mutant.name):
            yield f"killed by {killers[0]}, but not yet confirmed: {described}"
        elif outcome_of(mutant.name, journal, harmless) == "survived":
            yield f"{'survived' if journal.survivals[mutant.name] else 'unreached'} {described}"


def table(counts_by_area):
    yield "| area | conditions | harmless | caught by `make test` | caught by `.ci/run` | not caught |"
    yield "| --- | --: | --: | --: | --: | --: |"
    for area, counts in (counts_by_area | {"all": sum(counts_by_area.values(), Counter())}).items():
        relevant = max(counts["quick"] + counts["costly"] + counts["survived"], 1)
        caught = (counts["quick"], counts["quick"] + counts["costly"])
        shares = " | ".join(f"{count:,} ({1000 * count // relevant / 10} %)" for count in caught)
        yield f"| {area} | {counts.total():,} | {counts['harmless']:,} | {shares} | {counts['survived']:,} |"


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.tools.mutation", description=__doc__)
    parser.add_argument("targets", nargs="*", help=f"folders, files or areas; the default is {', '.join(AREAS)}")
    parser.add_argument("--resume", action="store_true", help="keep the journal's results, and skip its tests")
    parser.add_argument("--tests", nargs="+", metavar="PATH", help="try only these tests, even if the journal has them")
    parser.add_argument("--singly", action="store_true", help="let no survivor hide another, which is slow")
    parser.add_argument("--report", action="store_true", help="show the journal's results, and run nothing")
    parser.add_argument("--journal", type=Path, default="build/mutation.jsonl", help="default: %(default)s")
    options = parser.parse_args()
    os.chdir(ROOT)
    try:
        areas = chosen_files(options.targets or AREAS)
        harmless = read_harmless()
    except (LookupError, ValueError) as error:
        parser.error(str(error))
    if options.journal.is_dir():
        parser.error(f"{options.journal} is a folder; name a file")
    needs_journal = options.resume or options.report
    if not needs_journal and options.journal.exists():
        parser.error(f"{options.journal} has an earlier search; add --resume, or delete it to start again")
    if needs_journal and not options.journal.exists():
        parser.error(f"{options.journal} does not exist; start a search without --resume and --report")

    journal = Journal(options.journal)
    journal.withdraw_missing_tests(exists)
    switches = Switches(areas)
    if not options.report:
        folders = options.tests or list(dict.fromkeys(path for area in areas.values() for path in AREAS[area]["tests"]))
        finished = () if options.tests else journal.finished_tests([mutant.name for mutant in switches.mutants])
        os.environ["COMITY_HYPOTHESIS_PROFILE"] = "mutation"
        switches.install()
        search = Search(switches, journal, folders, is_quick, finished, options.singly)
        if pytest.main([*folders, *PYTEST_OPTIONS], [search]):
            return 2
        mutants = [mutant for mutant in switches.mutants if mutant.name in journal.reached_on_import]
        usual = {path: [FROZEN_TABLES, *AREAS[area]["tests"]] for path, area in areas.items()}
        tests = {mutant: options.tests or usual[Path(mutant.path)] for mutant in mutants}
        try_on_import(tests, journal, repeat=bool(options.tests))

    counts = defaultdict(Counter)
    for mutant in switches.mutants:
        counts[areas[Path(mutant.path)]][outcome_of(mutant.name, journal, harmless)] += 1
    left = list(problems(switches.mutants, journal, harmless))
    print(*left, *table(counts), sep="\n")  # noqa: T201
    if journal.unusable:
        print("These do not always pass as they are:", *sorted(journal.unusable), sep="\n  ")  # noqa: T201
    return 1 if left else 0


if __name__ == "__main__":
    sys.exit(main())
