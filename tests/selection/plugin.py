"""A pytest plugin that leaves out the tests which a run cannot afford, and says how many those are."""

import pytest

from tests.selection.costs import read_costs, with_inherited_costs
from tests.selection.runs import PARTS, RUNS, Run, enclosing_names, part_of

LEFT_OUT = pytest.StashKey()


def pytest_addoption(parser):
    group = parser.getgroup("selection", "selection by cost (docs/contribute/testing.md)")
    group.addoption("--run", choices=RUNS, help="the default is quick, or full if tests are named by path, -k or -m")
    group.addoption("--part", choices=PARTS, help="run one part of the full run")
    group.addoption("--max-cost", type=float, metavar="SECONDS", help="leave out every test that took longer")


def names_paths(config):
    return config.args_source is not pytest.Config.ArgsSource.TESTPATHS


def chosen_run(config):
    option = config.option
    if option.max_cost is not None:
        return Run(option.max_cost)
    if option.run:
        return RUNS[option.run]
    if names_paths(config) or option.keyword or option.markexpr or option.part or getattr(option, "lf", False):
        return RUNS["full"]
    return RUNS["quick"]


def pytest_ignore_collect(collection_path, config):
    """Skip the files of other parts, which every worker would otherwise import."""
    if not config.option.part or not collection_path.match("test_*.py"):
        return None
    wanted = {name.partition("::")[0] for name in PARTS[config.option.part]["tests"]}
    file = collection_path.relative_to(config.rootpath).as_posix()
    return wanted.isdisjoint(enclosing_names(file)) or None


def pytest_collection_modifyitems(config, items):
    run = chosen_run(config)
    costs = with_inherited_costs(read_costs(), [item.nodeid for item in items])
    wanted = [item for item in items if not config.option.part or part_of(item.nodeid) == config.option.part]
    selected = [item for item in wanted if run.includes(item.nodeid, costs)]
    config.hook.pytest_deselected(items=list(set(items) - set(selected)))
    config.stash[LEFT_OUT] = len(wanted) - len(selected)
    if hasattr(config, "workeroutput"):
        config.workeroutput["left_out"] = config.stash[LEFT_OUT]

    def starts_early(item):
        is_required = not run.required.isdisjoint(enclosing_names(item.nodeid))
        return is_required or item.get_closest_marker("processes") is not None

    # These tests are long and mostly wait, so one that started last would leave the cores idle.
    items[:] = sorted(selected, key=starts_early, reverse=True)


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    """Take the number from a worker, because the controller collects nothing. A worker that crashed has no output."""
    if left_out := getattr(node, "workeroutput", {}).get("left_out"):
        node.config.stash[LEFT_OUT] = left_out


def pytest_terminal_summary(terminalreporter, config):
    if left_out := config.stash.get(LEFT_OUT, 0):
        terminalreporter.write_line(
            f"Costly tests left out: {left_out}. `make test TESTS=FOLDER` runs those of a folder, "
            "and `.ci/run full` runs all."
        )
