"""An authority loses all its validators: the page on repair, followed word for word against real processes."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import Result

from comity._nodes.setup.provisioning.rehearsal_network import load_network
from comity._nodes.validator.lifecycle import EXIT_REMOVED
from tests.support.commands import run_command
from tests.support.manual.documented_commands import processes, start_node
from tests.support.manual.operator_guides import border, section
from tests.support.waiting import PATIENCE_S

__all__ = ["processes"]


def comity(arguments: list[str]) -> Result:
    return run_command(*arguments)


@pytest.mark.processes
def test_the_page_restores_the_complete_ledger(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    operator = border(tmp_path, processes)
    url = ["--gateway", operator.variables["GATEWAY_CN"]]
    registrar = ["--key", "border/authorities/cn-gacc/registrar.key", "--as", "cn-gacc/registrar"]
    proposed = comity(
        ["governance", "propose", "cn-gacc/1", *url, *registrar, "--title", "before", "--parameter", "corridor_m=5000"]
    )
    assert proposed.exit_code == 0, proposed.output

    network = load_network(tmp_path / "border")
    lost = [at for at, node in enumerate(network.validators) if node.name.startswith("kz-kgd")]
    for at in lost:
        processes[at].kill()
        processes[at].wait(PATIENCE_S)
    kept = [network.validators[at].config.parent for at in lost]
    for number, folder in enumerate(kept):
        # What somebody finds in a drawer years later; everybody else has only the folder without its data.
        shutil.move(folder / "data", tmp_path / f"found-{number}")

    *steps, audit = section("guides/repair.md", "When an authority has lost all its validators")
    operator.follow(steps)
    audited = operator.follow([audit])
    assert "lost kz-kgd-1" in audited
    assert "appoint kz-kgd-4" in audited

    # It is there, and the other side can answer it.
    listed = json.loads(comity(["governance", "list", *url, "--json"]).stdout)
    assert [each["id"] for each in listed["open"]] == ["cn-gacc/1"]
    other = ["--key", "border/authorities/kz-kgd/registrar.key", "--as", "kz-kgd/registrar"]
    approved = comity(["governance", "approve", "cn-gacc/1", *url, *other])
    assert approved.exit_code == 0, approved.output

    # And who was lost has no part any more.
    shutil.move(tmp_path / "found-0", kept[0] / "data")
    back = start_node("validator", kept[0] / "validator.toml")
    processes.append(back)
    assert back.wait(PATIENCE_S) == EXIT_REMOVED
