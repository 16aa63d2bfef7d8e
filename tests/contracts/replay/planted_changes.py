"""Shows that changes to released rules are noticed: `python -m tests.contracts.replay.planted_changes`.

Each change is made in memory, in a process of its own, which then replays the corpus and compares the frozen records.
The command fails if one of `CHANGES` goes unnoticed.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from typing import NamedTuple

from tests.support.paths import ROOT

CONTRACTS = ROOT / "contracts"


class Change(NamedTuple):
    """Replace the first `old` in a file, whose path is relative to `contracts`."""

    path: str
    old: str
    new: str


CHANGES = {
    "a country gets a number format": Change("kernel/released_tables.py", '{"CN": ', '{"UZ": parse_cn_number, "CN": '),
    "new seals keep the reason for having none": Change(
        "escort/rules/seals.py", "if unsealed != draft.extension.unsealed:", "if False:"
    ),
    "a ruling forgets that goods were abroad": Change(
        "escort/rules/rulings.py", "if draft.has_crossed:\n            abroad_ms", "if False:\n            abroad_ms"
    ),
    "an empty truck is not discharged on arrival": Change(
        "escort/rules/destination.py", "if draft.extension.empty and not draft.timeline.flags:", "if False:"
    ),
    "the fixed mass tolerance excludes its limit": Change(
        "kernel/parameters.py", "difference_g <= self.mass_tolerance_g", "difference_g < self.mass_tolerance_g"
    ),
    "the mass tolerance refers to the lesser weighing": Change("kernel/parameters.py", "max(one_g,", "min(one_g,"),
    "a deadline fires a millisecond later": Change("kernel/deadlines.py", "* 1000 > time_ms", "* 1000 >= time_ms"),
    "a key is valid a millisecond later": Change(
        "registry/v1_2/contract.py", "time_ms < key.valid_from_ms", "time_ms <= key.valid_from_ms"
    ),
    "official time is UTC": Change("kernel/official_time.py", "time_ms + ahead_min * MINUTE_MS", "time_ms"),
    "a late statement is not counted against its signer": Change(
        "execute.py", "participant.flagged + 1", "participant.flagged"
    ),
    "a number of today is ahead": Change("declaration/numbers.py", "isoformat() > today", "isoformat() >= today"),
    "a coded reason is stored differently": Change("kernel/reasons.py", "]}: {first}", "]} - {first}"),
    "a dry container weighs more": Change("kernel/container_types.py", "(2_400_000, 4_0", "(2_500_000, 4_1"),
    "pounds become a unit of mass": Change("declaration/quantities.py", '"GRM": 10**3', '"GRM": 10**3, "LBR": 453_592'),
}


def install(changes: list[Change]) -> None:
    """Make later imports see the changes. Raise LookupError if one no longer fits its file."""
    sources: dict[Path, str] = {}
    for path, old, new in changes:
        file = (CONTRACTS / path).resolve()
        source = sources.get(file) or file.read_text(encoding="utf-8")
        if old not in source:
            raise LookupError(f"{path} no longer contains {old!r}")
        sources[file] = source.replace(old, new, 1)
    get_code = SourceFileLoader.get_code

    def changed_code(loader, name):
        source = sources.get(Path(loader.path).resolve())
        return get_code(loader, name) if source is None else compile(source, loader.path, "exec", dont_inherit=True)

    SourceFileLoader.get_code = changed_code


def frozen_difference() -> str:
    from tests.contracts import frozen

    for key in frozen.released():
        then, now = frozen.then_and_now(frozen.CONTRACTS[key])
        if then != now:
            return f"frozen record: {frozen.path_of(*key).name}"
    now = {*frozen.parameter_lines(), *frozen.table_lines()}
    then = (*frozen.recorded("parameters"), *frozen.recorded("tables"))
    return next((f"frozen record: {line.split()[0]}" for line in then if line not in now), "")


def replay_difference() -> str:
    from tests.contracts.replay import corpus

    for release in reversed(corpus.RELEASES):
        for mismatch in corpus.mismatches(release):
            return f"replay: {mismatch}"
    return ""


def any_difference() -> str:
    try:
        return replay_difference() or frozen_difference()
    except Exception as error:  # such as on import, or in a genesis
        return f"raised {error!r}"


def in_changed_process(changes: list[Change], code: str) -> str:
    """Run `code`, which sees this module as `planted`, in a process with the changes. Return its output."""
    start = (
        "import json, sys\n"
        "from tests.contracts.replay import planted_changes as planted\n"
        "planted.install(json.loads(sys.argv[1]))\n"
    )
    command = [sys.executable, "-c", start + code, json.dumps(changes)]
    return subprocess.check_output(command, cwd=ROOT, text=True).strip()


def noticed(change: Change) -> str:
    """Return the first difference that the change causes, or an empty text."""
    return in_changed_process([change], "print(planted.any_difference())")


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    count = 0
    for name, change in CHANGES.items():
        difference = noticed(change)
        count += bool(difference)
        print(f"{name}\n    {difference[:200] or 'NOT NOTICED'}", flush=True)  # noqa: T201
    print(f"noticed {count} of {len(CHANGES)}")  # noqa: T201
    sys.exit(0 if count == len(CHANGES) else 1)


if __name__ == "__main__":
    main()
