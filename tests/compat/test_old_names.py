"""The import hook: a released name gives the same object as the current one, and hides nothing of the user's."""

from __future__ import annotations

import importlib
import subprocess
import sys
from pathlib import Path

import pytest

from comity.compat._finder import PACKAGES, new_name
from comity.compat._renames import MODULES, NAMES
from tests.waiting import PATIENCE_S

ROOT = Path(__file__).resolve().parents[2]
RELEASED_MODULES = [
    line.split()[0] for path in sorted(ROOT.glob("tests/compat/released/*/names.txt")) for line in path.open()
]


def run(*arguments, folder):
    done = subprocess.run(
        [sys.executable, *arguments], cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S, check=True
    )
    return done.stdout


def test_a_released_module_name_gives_the_current_module_itself():
    for name in RELEASED_MODULES:
        if name not in (*PACKAGES, "comity"):
            module = importlib.import_module(name)
            assert module is importlib.import_module(new_name(name))
            assert module.__spec__.name == module.__name__ == new_name(name)


def test_no_released_name_is_reused_for_something_else():
    for old in MODULES:
        path = ROOT / "comity" / old.replace(".", "/")
        assert not path.with_suffix(".py").exists(), old
        assert not (path / "__init__.py").exists(), old
    for module, names in NAMES.items():
        current = importlib.import_module(f"comity.{module}")
        assert [name for name in names if name in vars(current) and "." not in names[name]] == []


def test_a_star_import_includes_released_names(tmp_path):
    program = "from comity.old_names import *; print(OldNames is CompatFinder)"
    assert run("-c", program, folder=tmp_path) == "True\n"


def test_an_unknown_name_is_still_an_error():
    with pytest.raises(AttributeError, match="no attribute 'Unknown'"):
        _ = importlib.import_module("comity.old_names").Unknown
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("ledger.unknown")


def test_the_hook_imports_none_of_the_other_packages(tmp_path):
    program = "import sys; print([each for each in sys.modules if each.startswith('comity.') and 'compat' not in each])"
    assert run("-c", program, folder=tmp_path) == "[]\n"


def test_a_package_of_the_user_takes_precedence(tmp_path):
    (tmp_path / "api").mkdir()
    (tmp_path / "api" / "__init__.py").write_text("mine = True\n")
    program = tmp_path / "program.py"
    program.write_text(
        "import api, ledger.errors, comity.ledger.errors as now\nprint(api.mine, ledger.errors is now)\n"
    )
    assert run(str(program), folder=tmp_path) == "True True\n"
    program.write_text("import api.client\n")
    with pytest.raises(subprocess.CalledProcessError):
        run(str(program), folder=tmp_path)


def test_a_folder_that_is_not_a_package_does_not_hide_a_released_name(tmp_path):
    (tmp_path / "contracts").mkdir()
    program = tmp_path / "program.py"
    program.write_text("from contracts.outcome import Outcome\nprint(Outcome.__module__)\n")
    assert run(str(program), folder=tmp_path) == f"{new_name('contracts.outcome')}\n"


def test_the_command_line_runs_under_its_released_module_name(tmp_path):
    current = run("-m", "comity.nodes.cli", "--help", folder=tmp_path)
    released = run("-m", "nodes.cli", "--help", folder=tmp_path)
    assert released.split() == current.replace("comity.nodes.cli", "nodes.cli").split()
