"""Disables each new condition of the border rules in turn: `python -m tests.contracts.escort.v5.mutants --help`.

The rules are imported once, with a switch on each condition. One run of the tests shows which of them each condition
decides anything in. Each mutant is then a fork that runs only those, cheapest first, until one fails. The command fails
if a mutant survives that `explained_mutants.toml` does not list, or if an entry of that list is out of date.
A condition is new if the commit `--since` lacks it. The replay corpus guards the older ones, which are released.
"""

import argparse
import ast
import builtins
import gc
import importlib
import json
import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from collections import Counter, defaultdict
from importlib.machinery import SourceFileLoader
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[4]
CONTRACTS = ROOT / "contracts"
RULES = (
    "escort/rules/*.py",
    "escort/account.py",
    "declaration/v4/*.py",
    "document/v2.py",
    "document/v3.py",
    "document/recall.py",
    "official_documents/overdrafts.py",
    "official_documents/allocation.py",
    "official_documents/line_limits.py",
)
RELEASED_RULES = "d38b390c"  # the last commit at which these files had only released behaviour
SUPERSEDED = "superseded_"  # the newest version does not run these modules
TESTS = ("escort/v6", "escort/v5", "escort/v4", "declaration/test_named_decisions.py", "official_documents")
LEFT_OUT = "not random_days and not many_days and not any_statement and not physical_model"
EXPLAINED = Path(__file__).with_name("explained_mutants.toml")
TIMEOUT_S = 10  # of processor time for one test, so that a busy machine kills no mutant
# Every mutant meets its cheapest tests before any meets the rest. An explained one has the first round only.
ROUNDS = (slice(0, 6), slice(6, 30), slice(30, None))
# A flag is constant within a version. The corpora of the older versions check the other side of it.
IS_FLAG = re.compile(r"(not )?(\w+\.)?rules\.\w+").fullmatch
KILLED, SURVIVED = "killed", "survived"


def conditions(tree):
    """Yield each condition, and the value that disables it: an operand's is the one that leaves it to the others."""
    tests = [node.test for node in ast.walk(tree) if isinstance(node, ast.If | ast.IfExp | ast.While)]
    filters = [each for node in ast.walk(tree) if isinstance(node, ast.comprehension) for each in node.ifs]
    yield from ((each, each in filters) for each in (*tests, *filters) if not isinstance(each, ast.BoolOp))
    for node in ast.walk(tree):
        if isinstance(node, ast.BoolOp):
            is_logical = any(isinstance(each, ast.Compare | ast.UnaryOp | ast.BoolOp) for each in node.values)
            if is_logical or node in tests or node in filters:  # and no default, as in `mass or 0`
                yield from ((each, isinstance(node.op, ast.And)) for each in node.values)


def function_at(tree, line):
    functions = (node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef))
    return next((each.name for each in functions if each.lineno <= line <= each.end_lineno), "module")


def named_conditions(path, tree):
    """Yield each condition, its disabling value and its name. Without a line number, that outlives other edits."""
    names = set()
    for node, value in conditions(tree):
        name = f"{path.relative_to(CONTRACTS)} {function_at(tree, node.lineno)}: {ast.unparse(node)} -> {value}"
        while name in names:
            name += " again"
        names.add(name)
        if not IS_FLAG(ast.unparse(node)):
            yield node, value, name


def names_at(commit, path):
    """Return the names of the conditions that a file had at a commit: none if it did not exist."""
    listed = subprocess.check_output(["git", "ls-tree", "-r", "--name-only", commit, "contracts"], cwd=ROOT, text=True)
    # Up to release 0.6.0, private files and folders began with an underscore.
    earlier = {re.sub("/_(?!_)", "/", each): each for each in listed.splitlines()}.get(str(path.relative_to(ROOT)))
    source = subprocess.check_output(["git", "show", f"{commit}:{earlier}"], cwd=ROOT) if earlier else b""
    return {name for _, _, name in named_conditions(path, ast.parse(source))}


class Mutants:
    """A pytest plugin that takes the place of the test loop."""

    def __init__(self, wanted, progress, results):
        self.wanted, self.progress, self.results = wanted, progress, results
        self.explained = tomllib.loads(EXPLAINED.read_text(encoding="utf-8"))
        self.names, self.disabled_values = [], []
        self.disabled, self.decisive, self.has_passed = None, set(), False

    def switch(self, number, value):
        if bool(value) == self.disabled_values[number]:
            return value
        self.decisive.add(number)
        return self.disabled_values[number] if number == self.disabled else value

    def with_switches(self, path, released):
        tree, numbers = ast.parse(path.read_text(encoding="utf-8")), {}
        for node, value, name in named_conditions(path, tree):
            if name in released:
                continue
            numbers[node] = len(self.names)
            self.names.append(name)
            self.disabled_values.append(value)

        class Switches(ast.NodeTransformer):
            def visit(self, node):
                self.generic_visit(node)
                if node not in numbers:
                    return node
                return ast.Call(ast.Name("_switch", ast.Load()), [ast.Constant(numbers[node]), node], [])

        return compile(ast.fix_missing_locations(Switches().visit(tree)), str(path), "exec", dont_inherit=True)

    def install(self, since):
        paths = (path for rule in RULES for path in sorted(CONTRACTS.glob(rule)) if SUPERSEDED not in path.name)
        code = {path: self.with_switches(path, names_at(since, path)) for path in paths}
        get_code, builtins._switch = SourceFileLoader.get_code, self.switch
        SourceFileLoader.get_code = lambda loader, name: code.get(Path(loader.path).resolve()) or get_code(loader, name)

    @staticmethod
    def run(item):
        item._initrequest()
        item.session._setupstate.setup(item)
        item.runtest()
        item.session._setupstate.teardown_exact(None)

    def survives(self, number, items):
        if (child := os.fork()) == 0:
            self.disabled, status = number, 1
            try:
                for item in items:
                    signal.setitimer(signal.ITIMER_PROF, TIMEOUT_S)
                    self.run(item)
                status = 0
            finally:
                os._exit(status)
        return os.waitpid(child, 0)[1] == 0

    def covering_tests(self, items):
        """Run each test once. Return those in which each condition decides anything, cheapest first."""
        costs, tests_of = {}, defaultdict(list)
        for item in items:
            self.decisive, begun = set(), time.process_time()
            self.run(item)
            costs[item] = time.process_time() - begun
            for number in self.decisive:
                tests_of[number].append(item)
        if not self.survives(None, costs):
            pytest.exit("a test fails when it is run a second time, so it would kill every mutant", 1)
        report(f"{len(costs)} tests pass, in {sum(costs.values()):.0f} s of processor time")
        return {number: sorted(tests, key=costs.get) for number, tests in tests_of.items()}

    def chosen(self, numbers):
        return [each for each in numbers if any(text in self.names[each] for text in self.wanted or [""])]

    def record(self, name, result):
        self.results[name] = result
        self.progress.write_text(json.dumps(self.results, indent=1), encoding="utf-8")

    def try_mutants(self, numbers, tests_of):
        for part in ROUNDS:
            numbers = [each for each in numbers if self.results.get(self.names[each]) != KILLED]
            for number in sorted(numbers, key=lambda each: len(tests_of.get(each, ()))):
                name, tests = self.names[number], tests_of.get(number, [])
                tests = tests[ROUNDS[0]] if name in self.explained else tests
                if tests[part] and not self.survives(number, tests[part]):
                    self.record(name, KILLED)
                else:
                    self.record(name, f"{SURVIVED} {len(tests[: part.stop])} of {len(tests)} tests")

    def summarise(self, names):
        """Print what is left to do and the counts, and return whether nothing is left."""
        counts, stale = Counter(), {*self.explained} - {*self.names}
        for name in names:
            if self.results[name] == KILLED:
                counts[KILLED] += 1
                stale |= {name} & {*self.explained}
            elif name in self.explained:
                counts["explained"] += 1
            else:
                counts["unexplained"] += 1
                report(f"{self.results[name]}: {name}")
        for name in sorted(stale):
            report(f"killed or gone, so remove it from {EXPLAINED.name}: {name}")
        totals = ", ".join(f"{counts[each]} {each}" for each in (KILLED, "explained", "unexplained"))
        report(f"{len(names)} mutants: {totals}")
        return bool(names) and not counts["unexplained"] and not stale

    def pytest_runtestloop(self, session):
        if session.testsfailed:  # a file could not be collected
            return True
        importlib.import_module("comity._contracts.catalogue")._load_all_contracts()
        on_import = self.decisive
        tests_of = self.covering_tests(session.items)
        gc.freeze()
        # A condition that only builds a table is decided before any test, and the frozen tables guard it.
        numbers = self.chosen([each for each in range(len(self.names)) if each in tests_of or each not in on_import])
        self.try_mutants(numbers, tests_of)
        self.has_passed = self.summarise([self.names[each] for each in numbers])
        return True


def report(line):
    print(line, flush=True)  # noqa: T201


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.contracts.escort.v5.mutants", description=__doc__)
    parser.add_argument("text", nargs="*", help="try only the mutants whose name contains one of these")
    parser.add_argument("--tests", action="append", metavar="PATH", help="use only these tests; may be repeated")
    parser.add_argument("--progress", type=Path, default=ROOT / "build/mutants.json", help="the file of results so far")
    parser.add_argument("--resume", action="store_true", help="skip the mutants that the progress file has as killed")
    parser.add_argument("--since", default=RELEASED_RULES, metavar="COMMIT", help="skip the conditions that it has")
    options = parser.parse_args()
    if subprocess.run(["git", "cat-file", "-e", options.since], cwd=ROOT, check=False).returncode:
        parser.error(f"the repository has no commit {options.since}")
    if options.resume and not options.progress.exists():
        parser.error(f"{options.progress} does not exist, so there is nothing to resume")
    options.progress.parent.mkdir(parents=True, exist_ok=True)
    results = json.loads(options.progress.read_text(encoding="utf-8")) if options.resume else {}
    mutants = Mutants(options.text, options.progress, results)
    mutants.install(options.since)
    paths = options.tests or [str(ROOT / "tests/contracts" / each) for each in TESTS]
    status = pytest.main([*paths, "-qs", "--max-cost=20", "-k", LEFT_OUT, "--assert=plain"], [mutants])
    sys.exit(status or not mutants.has_passed)


if __name__ == "__main__":
    main()
