"""Runs the example with which each harness's module opens."""

import importlib
import pkgutil
import textwrap

import pytest

from tests.support import harnesses
from tests.support.harnesses.memory_commands import gateway  # noqa: F401 (a fixture)
from tests.support.harnesses.served_gateway import ledger, running, validators  # noqa: F401 (fixtures)
from tests.support.paths import ROOT

HARNESSES = [module.name for module in pkgutil.iter_modules(harnesses.__path__)]


def example_of(harness):
    """Return the test in a module's docstring, which may use that module's names without importing them."""
    module = importlib.import_module(f"{harnesses.__name__}.{harness}")
    code = module.__doc__[module.__doc__.index("\n    ") :]
    names = dict(vars(module))
    exec(textwrap.dedent(code), names)
    (example,) = (value for name, value in names.items() if name.startswith("test_"))
    return example


globals().update({f"test_the_example_of_{harness}": example_of(harness) for harness in HARNESSES})


@pytest.mark.parametrize("harness", HARNESSES)
def test_the_testing_page_names_each_harness(harness):
    assert f"harnesses/{harness}.py" in (ROOT / "docs/contribute/testing.md").read_text(encoding="utf-8")
