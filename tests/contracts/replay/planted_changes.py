"""Shows that changes to released rules are noticed: `python -m tests.contracts.replay.planted_changes`.

Each change is made in memory, in a process of its own, which then replays the corpus and compares the frozen records.
The command fails if one of `CHANGES` goes unnoticed. An exception does not count: it shows only that the change is
broken, and not that the corpus reaches the rule.
"""

import argparse
import json
import re
import subprocess
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from typing import NamedTuple

from tests.support.paths import ROOT

CONTRACTS = ROOT / "contracts"
_IS_EXCEPTION = re.compile(r": raised |, got execution_failed$").search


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
        "registry/record.py", "time_ms < key.valid_from_ms", "time_ms <= key.valid_from_ms"
    ),
    "official time is UTC": Change("kernel/official_time.py", "time_ms + ahead_min * MINUTE_MS", "time_ms"),
    "a late statement is not counted against its signer": Change(
        "execute.py", "participant.flagged + 1", "participant.flagged"
    ),
    "a number of today is ahead": Change("declaration/rules/numbers.py", "isoformat() > today", "isoformat() >= today"),
    "a coded reason is stored differently": Change("kernel/reasons.py", "]}: {first}", "]} - {first}"),
    "a dry container weighs more": Change("kernel/container_types.py", "(2_400_000, 4_0", "(2_500_000, 4_1"),
    "pounds become a unit of mass": Change("declaration/quantities.py", '"GRM": 10**3', '"GRM": 10**3, "LBR": 453_592'),
    "a cancelled import keeps its figures": Change(
        "declaration/rules/imports.py", "CANCELLED), figures=None, figures_statement=None)", "CANCELLED))"
    ),
    "an ended declaration forgets its status": Change(
        "declaration/rules/decisions.py", "ended_from=ctx.record.status", 'ended_from=""'
    ),
    "a withdrawn import keeps its refused trucks": Change(
        "declaration/rules/refusals.py", 'if ctx.payload.get("refused") is False:', "if False:"
    ),
    "a time without recognition is forgotten": Change(
        "declaration/rules/recognition.py", "after.with_additions(unrecognised=periods)", "after"
    ),
    "a new version leaves the write-offs as they were": Change(
        "declaration/rules/movements.py", "write_off(ctx, after)", "pass"
    ),
    "a renewed document stays recognised": Change(
        "document/rules/issuing.py", "if record.recognition == RECOGNISED:", "if False:"
    ),
    "a replacement is not counted": Change("document/rules/issuing.py", "old.replacements + 1", "old.replacements"),
    "a recognition may be of any version": Change(
        "document/rules/recognition.py", "if version == ctx.record.version:", "if True:"
    ),
    "a goods line has no limit of its own": Change(
        "document/rules/issuing.py", "if record.unit == kinds.MASS:", "if False:"
    ),
    "who presents a document is forgotten": Change(
        "document/rules/presenting.py", "key)) > count:", "key)) > count + 1:"
    ),
    "a replaced key never expires": Change(
        "registry/rules/keys.py", "old = replace(old, valid_until_ms=end_ms)", "pass"
    ),
    "revoking all keys only suspends them": Change(
        "registry/rules/keys.py", "_keys_changed(ctx, REVOKED,", "_keys_changed(ctx, SUSPENDED,"
    ),
    "a successor is not stored": Change("registry/rules/participants.py", "None if name is None else (name,)", "None"),
    "an agency gets no kinds": Change(
        "registry/rules/participants.py", 'sorted(ctx.payload.get("document_kinds", ()))', "()"
    ),
    "a terminal gets every step": Change(
        "registry/rules/participants.py", ' if each in ctx.payload.get("steps", ())', ""
    ),
    "one authority approves alone": Change(
        "governance/rules/proposals.py", "if not all(record.approved_by", "if not any(record.approved_by"
    ),
    "a proposal takes effect a block later": Change(
        "governance/scheduled.py", "entry[0] <= height", "entry[0] < height"
    ),
    "a proposal lapses a second later": Change(
        "governance/rules/proposals.py", "parameters.proposal_lapse_s", "parameters.proposal_lapse_s + 1"
    ),
    "a side approves twice": Change(
        "governance/rules/proposals.py", "if ctx.record.approved_by(ctx.issuer.authority) else", "if False else"
    ),
    "a decision may name another statement": Change(
        "governance/rules/proposals.py", 'if ctx.payload["proposal"] == ctx.record.statement else', "if True else"
    ),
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
            if not _IS_EXCEPTION(mismatch):
                return f"replay: {mismatch}"
    return ""


def any_difference() -> str:
    return frozen_difference() or replay_difference()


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
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folders", nargs="*", help="plant only the changes below these folders of `contracts`")
    folders = tuple(parser.parse_args().folders) or ""
    chosen = {name: change for name, change in CHANGES.items() if change.path.startswith(folders)}
    count = 0
    for name, change in chosen.items():
        difference = noticed(change)
        count += bool(difference)
        print(f"{name}\n    {difference[:200] or 'NOT NOTICED'}", flush=True)  # noqa: T201
    print(f"noticed {count} of {len(chosen)}")  # noqa: T201
    sys.exit(0 if count == len(chosen) else 1)


if __name__ == "__main__":
    main()
