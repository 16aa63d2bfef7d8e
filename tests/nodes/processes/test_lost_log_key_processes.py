"""An authority loses all copies of its log key: the steps in docs/reference/keys.md, on real processes."""

import re
import subprocess
from pathlib import Path

import pytest

from comity._nodes.setup.provisioning.rehearsal_network import load_network
from tests.support.commands import run_command
from tests.support.manual.documented_commands import processes, start_node
from tests.support.manual.operator_guides import border, section
from tests.support.waiting import PATIENCE_S, wait_until

__all__ = ["processes"]


def comity(*arguments: str) -> str:
    return run_command(*arguments, status=0).stdout


@pytest.mark.processes
def test_both_authorities_agree_on_a_new_log_key_while_nothing_becomes_final(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    operator = border(tmp_path, processes)
    url = operator.variables["GATEWAY"]
    create, agree = section("reference/keys.md", "When all copies of a log key are lost")
    stopped = _put_in_place(tmp_path, operator.follow([create]), processes)
    # A gateway's status lags, so it could still be "ready" from before the validators stopped.
    wait_until(lambda: not operator.get("/v1/status").get("ready"), "the gateway to miss its validators")
    for position, config in stopped.items():
        processes[position] = start_node("validator", config)
    operator.wait_until_ready()
    operator.follow([agree])
    operator.wait_until_in_force()

    registrar = ("--key", "border/authorities/kz-kgd/registrar.key", "--as", "kz-kgd/registrar")
    comity("keys", "new", "truck.key")
    enrolled = ("--participant", "kz/truck/t-1", "--public-key", "truck.key.pub", "--role", "truck")
    assert "final" in comity("enrol", "--gateway", url, *registrar, *enrolled)
    # Who verifies with the new policy file verifies all that there is.
    policy = "border/validators/kz-kgd-1/network.policy"
    comity("export", "archive", "--gateway", url, "--policy", policy, *registrar)
    assert "holds" in comity("audit", "archive", "--policy", policy)


def _put_in_place(directory: Path, printed: str, processes: list[subprocess.Popen[bytes]]) -> dict[int, Path]:
    """Stop one side's validators, and give them the new key and policy. Return their configurations by position."""
    stopped = {}
    (line,) = re.findall(r"(?m)^policy_line: (log .*)$", printed)
    new = (directory / "log-2.key").read_bytes()
    (directory / "border/authorities/kz-kgd/log.key").write_bytes(new)
    for position, node in enumerate(load_network(directory / "border").validators):
        if node.authority != "kz-kgd":
            continue
        processes[position].terminate()
        assert processes[position].wait(PATIENCE_S) == 0
        node.config.with_name("log.key").write_bytes(new)
        policy = node.config.with_name("network.policy")
        policy.write_text(re.sub(r"(?m)^log .*$", line, policy.read_text()))
        stopped[position] = node.config
    return stopped
