"""An authority loses all its validators: the page on repair, followed word for word against real processes."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import Result

from comity.nodes.provisioning.rehearsal_network import load_network
from comity.nodes.validator import EXIT_REMOVED
from tests.commands import run_command
from tests.docs.documented_commands_support import (
    RECOVERY,
    ROOT,
    documented_commands,
    processes,
    start_node,
    start_nodes,
    wait_until_ready,
    wait_until_started,
)
from tests.ports import free_base_port
from tests.waiting import PATIENCE_S

__all__ = ["processes"]

DOCUMENTED_BASE_PORT = 7000
DOCUMENTED_GATEWAY = "127.0.0.1:7014"


def comity(arguments: list[str]) -> Result:
    return run_command(*arguments)


@pytest.mark.soak
@pytest.mark.processes
def test_the_page_restores_the_complete_ledger(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    base = free_base_port()
    gateway = f"127.0.0.1:{base + int(DOCUMENTED_GATEWAY.rpartition(':')[2]) - DOCUMENTED_BASE_PORT}"
    url = ["--gateway", f"http://{gateway}"]
    assert comity(["network", "init", "border", "--base-port", str(base)]).exit_code == 0
    start_nodes(tmp_path / "border", processes)
    wait_until_ready(gateway, tmp_path)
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

    audited = ""
    for words in documented_commands(ROOT / "docs" / "guides/repair.md", RECOVERY):
        arguments = [word.replace(DOCUMENTED_GATEWAY, gateway) for word in words[1:]]
        if arguments[:2] == ["validator", "run"]:
            processes.append(start_node("validator", tmp_path / arguments[-1]))
            wait_until_started(tmp_path / arguments[-1])
            continue
        result = comity(arguments)
        assert result.exit_code == 0, (arguments, result.output)
        audited = result.stdout
    assert "lost kz-kgd-1" in audited
    assert "appoint kz-kgd-3" in audited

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
