"""The import hook: a released name gives the same object as the current one, and hides nothing of the user's."""

from __future__ import annotations

import importlib
import pickle
import subprocess
import sys
from importlib import resources
from pathlib import Path
from unittest import mock

import pytest

from comity.compat._finder import new_name
from comity.compat._paths import COLLISIONS, GROUPS, PACKAGES, VIEWED_PACKAGES, current_path
from comity.compat._renames import MODULES, NAMES
from tests.support.waiting import PATIENCE_S

ROOT = Path(__file__).resolve().parents[2]
RELEASED_MODULES = [
    line.split()[0] for path in sorted(ROOT.glob("tests/compat/released/*/names.txt")) for line in path.open()
]


def run(*arguments, folder):
    done = subprocess.run(
        [sys.executable, *arguments], cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S, check=True
    )
    return done.stdout


def exists(path):
    file = ROOT / "comity" / path.replace(".", "/")
    return file.with_suffix(".py").exists() or (file / "__init__.py").exists()


def test_a_released_module_name_gives_the_current_module_itself():
    viewed = {"comity." + current_path(each) for each in VIEWED_PACKAGES}
    for name in RELEASED_MODULES:
        if name not in (*PACKAGES, "comity") and new_name(name) not in viewed:
            module = importlib.import_module(name)
            assert module is importlib.import_module(new_name(name))
            assert module.__spec__.name == module.__name__ == new_name(name)


@pytest.mark.parametrize(
    "first", ["comity.api.bridge.lane", "comity._api.bridge.lane.core.movement_status", "api.routes.log"]
)
def test_a_released_module_and_a_folder_of_the_same_name_both_work_in_any_order(first, tmp_path):
    program = f"""
import {first}
from comity.api.bridge import lane as released
from comity._api.bridge import lane as folder
import comity._api.bridge.lane.shell.lane, comity.api.bridge.lane, comity.nodes.validator, comity._nodes.validator.run
from api.routes import log
from comity._api.gateway.routes.log import log as now
print(released is comity.api.bridge.lane is folder.shell.lane, comity._api.bridge.lane is folder, log is now)
print(comity.nodes.validator.__name__, comity._nodes.validator.__name__)
"""
    printed = run("-c", program, folder=tmp_path).split()
    assert printed == ["True"] * 3 + ["comity._nodes.validator.lifecycle", "comity._nodes.validator"]


def test_a_view_shares_the_attributes_and_files_of_its_package():
    view, package = map(importlib.import_module, ("comity.api.gateway", "comity._api.gateway"))
    with mock.patch("comity.api.gateway.setting", 1, create=True):
        assert view.setting == package.setting == 1
    assert not hasattr(package, "setting")
    assert resources.files(view).joinpath("config.py").is_file()


def test_package_data_is_found_under_a_released_name(tmp_path):
    files = ("comity.api.proto", "gateway.proto"), ("comity.api", "proto/gateway.proto")
    program = f"import pkgutil; print(*(b'service' in pkgutil.get_data(*each) for each in {files}))"
    assert run("-c", program, folder=tmp_path).split() == ["True", "True"]


def test_modules_are_attributes_of_their_released_parents_without_an_import(tmp_path):
    program = "import comity.verify as _, comity; print(comity.contracts.replay.__name__, comity.nodes.clock.__name__)"
    assert run("-c", program, folder=tmp_path).split() == [
        "comity._contracts.audit.replay",
        "comity._nodes.validator.machine.clock",
    ]


def test_private_paths_follow_the_rule(tmp_path):
    program = """
from comity.api.connect import _config
from comity.contracts import _trial
from comity.ledger.tlog import _policy, policy
import comity.nodes.ordering._interface as interface
print(*(each.__name__ for each in (_config, _trial, _policy, policy, interface)))
"""
    assert run("-c", program, folder=tmp_path).split() == [
        "comity._api.connect.config",
        "comity._contracts.queries.trial",
        "comity._ledger.tlog.policy_rules",
        "comity._ledger.tlog.policy",
        "comity._nodes.validator.ordering.interface",
    ]


def test_a_pickle_of_a_release_loads():
    from comity._ledger.errors import Malformed

    assert pickle.loads(b"ccomity.ledger.errors\nMalformed\n.") is Malformed


def test_every_row_of_the_tables_leads_to_a_module():
    grouped = [f"_{group}.{member}" for group, members in GROUPS.items() for member in members.split()]
    assert [path for path in (*grouped, *COLLISIONS.values(), *MODULES.values()) if not exists(path)] == []


def test_no_released_name_is_reused_for_something_else():
    """Importing the released name would replace the new module in its package, unless the package has a view."""
    grouped = [f"{group.partition('.')[0]}.{each}" for group, members in GROUPS.items() for each in members.split()]
    reused = set()
    for old in (*MODULES, *COLLISIONS, *grouped):
        parent, _, name = old.rpartition(".")
        if parent and (namesake := f"{current_path(parent)}.{name}") != current_path(old) and exists(namesake):
            reused.add(parent)
    assert reused | {each.rpartition(".")[0] or each for each in reused} == VIEWED_PACKAGES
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


@pytest.mark.parametrize("module", ["nodes.cli", "comity.nodes.cli"])
def test_the_command_line_runs_under_its_released_module_names(module, tmp_path):
    current = run("-m", "comity._nodes.cli", "--help", folder=tmp_path)
    released = run("-m", module, "--help", folder=tmp_path)
    assert released.split() == current.replace("comity._nodes.cli", module).split()
