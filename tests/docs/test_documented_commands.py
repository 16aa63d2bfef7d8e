"""Every command in the operators' pages is run, page after page, against the network that the first page sets up."""

from __future__ import annotations

import json
import subprocess
from itertools import chain
from pathlib import Path

import pytest

from comity.nodes.provisioning.rehearsal_network import load_network
from comity.nodes.validator import EXIT_REMOVED
from tests.docs.documented_commands_support import (
    CEREMONY,
    LOST_LOG_KEY,
    PAGES,
    RECOVERY,
    comity,
    documented_commands,
    processes,
    start_node,
    start_nodes,
    wait_until_ready,
    wait_until_started,
)
from tests.ports import free_base_port
from tests.waiting import PATIENCE_S

__all__ = ["processes"]  # fixtures

DOCUMENTED_BASE_PORT = 7000
DOCUMENTED_GATEWAY = "127.0.0.1:7006"


def while_stopped(
    arguments: list[str], cwd: Path, processes: list[subprocess.Popen[bytes]]
) -> subprocess.CompletedProcess[str]:
    """Run a command about the `data` of a validator as the page says: while that validator is stopped."""
    config = (cwd / arguments[-1]).parent / "validator.toml"
    position = [validator.config for validator in load_network(cwd / "border").validators].index(config)
    wait_until_started(config)
    processes[position].terminate()
    assert processes[position].wait(PATIENCE_S) == 0
    result = comity(arguments, cwd)
    config.with_name("log.jsonl").unlink()
    processes[position] = start_node("validator", config)
    return result


@pytest.mark.soak
@pytest.mark.processes
def test_the_operators_pages_can_be_followed_command_by_command(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]]
) -> None:
    base = free_base_port()
    gateway = f"127.0.0.1:{base + int(DOCUMENTED_GATEWAY.rpartition(':')[2]) - DOCUMENTED_BASE_PORT}"
    done = []
    install, *later = (documented_commands(page, without=(RECOVERY, LOST_LOG_KEY)) for page in PAGES)
    identify = documented_commands(PAGES[0].with_name("proofs.md"), "Find a record")
    downgrade = documented_commands(PAGES[0].with_name("upgrade.md"), "From 0.1.0")
    for words in chain(install, identify, downgrade, *later):
        assert words[0] == "comity", words
        if words[1:3] in CEREMONY:
            continue
        arguments = [
            str(base) if word == str(DOCUMENTED_BASE_PORT) else word.replace(DOCUMENTED_GATEWAY, gateway)
            for word in words[1:]
        ]
        if arguments[:2] == ["validator", "run"]:
            if processes:
                processes.append(start_node("validator", tmp_path / arguments[-1]))
            else:
                start_nodes(tmp_path / "border", processes)
            continue
        if arguments[:2] == ["gateway", "run"]:
            wait_until_ready(gateway, tmp_path)
            continue
        if arguments[0] == "sign":
            shown = json.loads(comity(["keys", "show", "truck.key.pub", "--json"], tmp_path).stdout)
            (tmp_path / "suspend.json").write_text(json.dumps({"kid": {"hex": shown["kid"]}, "reason": "a rehearsal"}))
        if arguments[0] == "storage":
            result = while_stopped(arguments, tmp_path, processes)
        else:
            result = comity(arguments, tmp_path)
        assert result.returncode == 0, (arguments, result.stdout, result.stderr)
        done.append(arguments[0])
    assert done == [
        *("network", "status", "keys", "enrol", "sign", "submit", "proof", "verify", "identify", "storage"),
        *(
            "evidence",
            "storage",
            "storage",
            "keys",
            "enrol",
            "export",
            "audit",
            "state",
            "state",
            "state",
            "mirror",
            "dwell",
        ),
        *("validator", "restore", *["membership"] * 11, "trust", "trust", "membership", "certificate"),
    ]
    # One was removed, as the page says; the others are there.
    ended = {process.poll() for process in processes} - {None}
    assert ended <= {EXIT_REMOVED}, "a node ended by itself"
