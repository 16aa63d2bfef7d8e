"""Prints the size of the code that a validator, an audit and the check of a file trust, as the threat model shows it.

The trusted code is what the modules named here import, directly or not. The code that decides and the code that
verifies have one definition each: the `lint-imports` contracts `deciding` and `verifying` in pyproject.toml.
"""

import argparse
import tomllib
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

import grimp

from tests.support.paths import ROOT
from tests.tools.mutation.areas import area_by_file

_SETTINGS = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
_IMPORT_RULES = {each.get("id"): each for each in _SETTINGS["tool"]["importlinter"]["contracts"]}
DECIDING, VERIFYING = _IMPORT_RULES["deciding"], _IMPORT_RULES["verifying"]

# A validator also trusts the code that authenticates its peers, drops their messages and supplies the safety checks.
_VALIDATOR = [f"comity._nodes.validator.{part}" for part in ("transport", "peer_messages", "components")]
# An audit executes every contract again.
_AUDIT = ["comity.verify", *(each for each in DECIDING["source_modules"] if each.startswith("comity._contracts"))]
# The check of a certificate, a pass or a proof executes nothing. These put its result into words.
_ANSWER = ["comity._api.client.answer", "comity._api.documents.assessment_text"]
# Settings, texts, metrics, generated messages and the plumbing of a process check no statement or proof.
_NOT_COUNTED = [
    "comity._api.gateway",
    "comity._api.messages",
    "comity._api.proto",
    "comity._api.protocol",
    "comity._api.runtime",
    "comity._nodes.config",
    "comity._nodes.exit_status",
    "comity._nodes.proto",
    "comity._api.runtime.shell_commands",
    "comity._nodes.validator.environment",
    "comity._nodes.validator.metrics",
    "comity._nodes.validator.monitoring",
]
# These only derive lists and figures, or refuse statements. A validator signs nothing on their word.
_NOT_DECIDING = [*DECIDING["forbidden_modules"], "comity._nodes.validator.intake"]

# The rows of the table, each with its areas of the mutation search.
PARTS = {
    "Statements, signatures and encoding (`ledger`)": ("statements", "encoding", "keys"),
    "The log and its proofs (`ledger/tlog`)": ("log",),
    "The checks of every statement (`contracts/execute.py`, `kernel`)": ("kernel",),
    "Who may sign, and who changes the rules (`contracts/registry`, `governance`)": ("registry", "governance"),
    "The customs rules (the other contracts)": ("declaration", "documents", "escort", "other_rules"),
    "Earlier contract versions (`history`)": ("earlier_rules",),
    "Ordering and peers (`consensus`, `nodes/validator/ordering`, `membership`, `transport`)": ("consensus", "peers"),
    "Executing and signing blocks (`nodes/validator/execution`, `finality`, `components.py`, `peer_messages.py`)": (
        "execution",
        "finality",
    ),
    "Storage and catching up (`ledger/chain`, `state`, `store`, `nodes/validator/storage`, `statesync`)": ("storage",),
    "Archives, evidence and the audit (`ledger/archive`, `evidence`, `audit`, `contracts/audit`)": ("audit",),
    "Passes, certificates and verdicts (`contracts/proofs`, `verdict`, views)": (
        "certificates",
        "verdicts",
        "views",
        "answers",
    ),
}


@cache
def _graph():
    return grimp.build_graph("comity", cache_dir=None)


def is_within(module, packages):
    """Return whether a module is one of these, or lies below one. Their names may have wildcards."""
    return any(fnmatchcase(module, each) or fnmatchcase(module, f"{each}.*") for each in packages)


def _path_of(module):
    path = Path(*module.removeprefix("comity._").split("."))
    return path / "__init__.py" if (ROOT / path).is_dir() else path.with_suffix(".py")


def _imported_files(roots, excluded):
    """Return the files of the roots and of all that they import, without following imports into `excluded`."""
    waiting = [module for module in _graph().modules if is_within(module, roots)]
    found = {"comity", *waiting}
    while waiting:
        imported = _graph().find_modules_directly_imported_by(waiting.pop()) - found
        counted = {module for module in imported if not is_within(module, excluded)}
        found |= counted
        waiting += counted
    # The modules of `comity` itself only offer names.
    return sorted(_path_of(module) for module in found if module.startswith("comity._"))


def trusted_files():
    """Return the files that each program trusts."""
    return {
        "validator": _imported_files([*DECIDING["source_modules"], *_VALIDATOR], [*_NOT_COUNTED, *_NOT_DECIDING]),
        "audit": _imported_files(_AUDIT, _NOT_COUNTED),
        "verifier": _imported_files([*VERIFYING["source_modules"], *_ANSWER], _NOT_COUNTED),
    }


def _line_count(path):
    return len((ROOT / path).read_bytes().splitlines())


def _row(title, areas, files_by_program):
    counted = ([path for path in files if area_by_file()[path] in areas] for files in files_by_program.values())
    sizes = (f"{sum(map(_line_count, files)):,}" for files in counted)
    return f"| {title} | {' | '.join(sizes)} |"


def table(files_by_program):
    """Yield the lines of a Markdown table of each part's size."""
    yield f"| part | {' | '.join(files_by_program)} |"
    yield "| --- |" + " --: |" * len(files_by_program)
    for title, areas in PARTS.items():
        yield _row(title, areas, files_by_program)
    yield _row("All", set(area_by_file().values()), files_by_program)


def main():
    files_by_program = trusted_files()
    parser = argparse.ArgumentParser(prog="python -m tests.tools.trusted_code", description=__doc__)
    parser.add_argument("program", nargs="?", choices=files_by_program, help="list this program's files instead")
    program = parser.parse_args().program
    if program is None:
        rows = table(files_by_program)
    else:
        rows = (f"{_line_count(path):6,} {area_by_file()[path]:14} {path}" for path in files_by_program[program])
    print(*rows, sep="\n")  # noqa: T201


if __name__ == "__main__":
    main()
