"""Every command in the operators' pages is run, page after page, against the network that the first page sets up."""

from __future__ import annotations

import json
import random
import re
import shlex
import socket
import subprocess
import sys
import time
from collections.abc import Collection, Iterator
from pathlib import Path

import pytest

from comity.nodes.provisioning.rehearsal_network import load_network
from comity.nodes.validator import EXIT_REMOVED

ROOT = Path(__file__).resolve().parents[2]
PAGES = [ROOT / "docs" / name for name in ("install.md", "repair.md", "members.md")]
DOCUMENTED_BASE_PORT = 7000
DOCUMENTED_GATEWAY = "127.0.0.1:7006"
PORTS_A_NETWORK = 16
# What two real authorities do, each at home: followed in test_ceremony_processes.
# Followed in test_recovery_processes: after it nothing on these pages is as it was.
RECOVERY = "When an authority has lost all its validators"
LOST_LOG_KEY = "When all copies of a log key are lost"
CEREMONY = [["network", "part"], ["network", "terms"], ["network", "agree"]]


def documented_commands(page: Path, *sections: str, without: Collection[str] = ()) -> list[list[str]]:
    """The commands of a page, or of those of its sections (headings of level two) that are named."""
    text = page.read_text()
    for section in without:
        text = re.sub(rf"(?ms)^## {re.escape(section)}$.*?(?=^## |\Z)", "", text)
    if sections:
        found = dict(re.findall(r"(?ms)^## (.*?)$(.*?)(?=^## |\Z)", text))
        text = "".join(found[section] for section in sections)
    blocks = re.findall(r"```sh\n(.*?)```", text, re.DOTALL)
    return [shlex.split(line, comments=True) for block in blocks for line in block.splitlines() if line.strip()]


def free_base_port() -> int:
    """A row of ports that nobody listens on: the page numbers them upwards.

    Any one: tests beside this one look for theirs at the same moment, and nobody listens yet.
    """
    rows = range(20_000, 31_000, PORTS_A_NETWORK)
    for base in random.SystemRandom().sample(rows, len(rows)):
        try:
            for port in range(base, base + PORTS_A_NETWORK):
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
        except OSError:
            continue
        return base
    raise RuntimeError("no row of free ports")


def comity(arguments: list[str], cwd: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "comity.nodes.cli", *arguments]
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=120, check=False)


@pytest.fixture
def processes() -> Iterator[list[subprocess.Popen[bytes]]]:
    started: list[subprocess.Popen[bytes]] = []
    yield started
    for process in started:
        process.terminate()
    for process in started:
        try:
            process.wait(15)
        except subprocess.TimeoutExpired:
            process.kill()


def start_node(kind: str, config: Path) -> subprocess.Popen[bytes]:
    command = [sys.executable, "-m", "comity.nodes.cli", kind, "run", "--config", str(config)]
    with config.with_name("log.jsonl").open("ab") as log:
        return subprocess.Popen(command, stdout=log, stderr=log)


def start_nodes(directory: Path, processes: list[subprocess.Popen[bytes]]) -> None:
    network = load_network(directory)
    for kind, nodes in (("validator", network.validators), ("gateway", network.gateways)):
        processes += [start_node(kind, node.config) for node in nodes]


def while_stopped(
    arguments: list[str], cwd: Path, processes: list[subprocess.Popen[bytes]]
) -> subprocess.CompletedProcess[str]:
    """Run a command about the `data` of a validator as the page says: while that validator is stopped."""
    config = (cwd / arguments[-1]).parent / "validator.toml"
    position = [validator.config for validator in load_network(cwd / "border").validators].index(config)
    wait_until_started(config)
    processes[position].terminate()
    assert processes[position].wait(60) == 0
    result = comity(arguments, cwd)
    config.with_name("log.jsonl").unlink()
    processes[position] = start_node("validator", config)
    return result


def wait_until_started(config: Path) -> None:
    """It listens to signals from then on, and has its stores open."""
    deadline = time.monotonic() + 60
    while '"event": "started"' not in config.with_name("log.jsonl").read_text():
        if time.monotonic() > deadline:
            pytest.fail(f"{config} did not start within 60 s")
        time.sleep(0.05)


def wait_until_ready(gateway: str, cwd: Path) -> None:
    deadline = time.monotonic() + 150
    while comity(["status", "--gateway", f"http://{gateway}"], cwd).returncode:
        if time.monotonic() > deadline:
            pytest.fail("the network did not become ready within 150 s")


@pytest.mark.soak
@pytest.mark.processes
def test_the_operators_pages_can_be_followed_command_by_command(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]]
) -> None:
    base = free_base_port()
    gateway = f"127.0.0.1:{base + int(DOCUMENTED_GATEWAY.rpartition(':')[2]) - DOCUMENTED_BASE_PORT}"
    done = []
    for words in [words for page in PAGES for words in documented_commands(page, without=(RECOVERY, LOST_LOG_KEY))]:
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
        *("evidence", "storage", "storage", "export", "audit", "mirror", "dwell"),
        *("validator", "restore", *["membership"] * 11, "trust", "trust", "membership", "certificate"),
    ]
    # One was removed, as the page says; the others are there.
    ended = {process.poll() for process in processes} - {None}
    assert ended <= {EXIT_REMOVED}, "a node ended by itself"
