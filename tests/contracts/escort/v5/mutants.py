"""Disables each condition of the newest border rules in turn: `python -m tests.contracts.escort.v5.mutants [TEXT ...]`.

The rules are imported once, with a switch on each condition. One run of the tests shows which of them each condition
decides anything in. Each mutant is then a fork that runs only those, cheapest first, until one fails. With TEXT, only
conditions whose description contains it are tried. The command fails if a mutant survives.
"""

import ast
import builtins
import gc
import os
import random
import signal
import sys
import time
from collections import defaultdict
from importlib.machinery import SourceFileLoader
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[4]
CONTRACTS = ROOT / "contracts"
RULES = (
    "escort/_v5/*.py",
    "escort/_account.py",
    "declaration/_v4/*.py",
    "document/_v2.py",
    "document/_recall.py",
    "official_documents/_allocation.py",
    "official_documents/_line_limits.py",
)
TESTS = ("escort/v5", "escort/v4", "declaration/test_named_decisions.py", "official_documents")
LEFT_OUT = "not random_days and not many_days and not any_statement and not physical_model and not version_4"
TIMEOUT_S = 120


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


class Mutants:
    """A pytest plugin that takes the place of the test loop."""

    def __init__(self, wanted):
        self.wanted, self.names, self.disabled_values = wanted, [], []
        self.disabled, self.decisive, self.survivors = None, set(), []

    def switch(self, number, value):
        if bool(value) == self.disabled_values[number]:
            return value
        self.decisive.add(number)
        return self.disabled_values[number] if number == self.disabled else value

    def with_switches(self, path):
        tree, numbers = ast.parse(path.read_text(encoding="utf-8")), {}
        for node, value in conditions(tree):
            numbers[node] = len(self.names)
            self.names.append(f"{path.relative_to(CONTRACTS)}:{node.lineno}: {ast.unparse(node)} -> {value}")
            self.disabled_values.append(value)

        class Switches(ast.NodeTransformer):
            def visit(self, node):
                self.generic_visit(node)
                if node not in numbers:
                    return node
                return ast.Call(ast.Name("_switch", ast.Load()), [ast.Constant(numbers[node]), node], [])

        return compile(ast.fix_missing_locations(Switches().visit(tree)), str(path), "exec", dont_inherit=True)

    def install(self):
        code = {path: self.with_switches(path) for rule in RULES for path in sorted(CONTRACTS.glob(rule))}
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
            signal.signal(signal.SIGALRM, signal.SIG_DFL)
            signal.alarm(TIMEOUT_S)
            self.disabled, status = number, 1
            try:
                for item in items:
                    self.run(item)
                status = 0
            finally:
                os._exit(status)
        return os.waitpid(child, 0)[1] == 0

    def pytest_runtestloop(self, session):
        on_import, costs, tests_of = self.decisive, {}, defaultdict(list)
        for item in session.items:
            if getattr(item, "callspec", None) is None or item.callspec.params.get("escort", 5) == 5:
                self.decisive, begun = set(), time.process_time()
                self.run(item)
                costs[item] = time.process_time() - begun
                for number in self.decisive:
                    tests_of[number].append(item)
        gc.freeze()
        # A condition that only builds a table is decided before any test, and the frozen tables guard it.
        numbers = [each for each in range(len(self.names)) if each in tests_of or each not in on_import]
        numbers = [each for each in numbers if any(text in self.names[each] for text in self.wanted or [""])]
        random.Random(1).shuffle(numbers)  # so that an interrupted run is a fair sample
        for count, number in enumerate(numbers, 1):
            if not tests_of[number] or self.survives(number, sorted(tests_of[number], key=costs.get)):
                self.survivors.append(number)
                report(f"{count} of {len(numbers)} survived {len(tests_of[number])} tests: {self.names[number]}")
        report(f"killed {len(numbers) - len(self.survivors)} of {len(numbers)}, with {len(costs)} tests")
        return True


def report(line):
    print(line, flush=True)  # noqa: T201


def main():
    mutants = Mutants(sys.argv[1:])
    mutants.install()
    folders = [str(ROOT / "tests/contracts" / each) for each in TESTS]
    status = pytest.main([*folders, "-qs", "-m", "not soak", "-k", LEFT_OUT, "--assert=plain"], [mutants])
    sys.exit(status or bool(mutants.survivors))


if __name__ == "__main__":
    main()
