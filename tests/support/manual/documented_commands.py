"""Extracts commands from the manual, and starts the nodes on which tests run them."""

import re
import shlex
import subprocess
import sys
from collections.abc import Collection, Iterator
from pathlib import Path

import pytest

from comity._nodes.setup.provisioning.rehearsal_network import load_network
from tests.support.waiting import PATIENCE_S, wait_until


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


def comity(arguments: list[str], cwd: Path, timeout_s: float = PATIENCE_S) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "comity._nodes.cli", *arguments]
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=timeout_s, check=False)


@pytest.fixture
def processes() -> Iterator[list[subprocess.Popen[bytes]]]:
    started: list[subprocess.Popen[bytes]] = []
    yield started
    for process in started:
        process.terminate()
    for process in started:
        try:
            process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            process.kill()


def start_node(kind: str, config: Path) -> subprocess.Popen[bytes]:
    command = [sys.executable, "-m", "comity._nodes.cli", kind, "run", "--config", str(config)]
    with config.with_name("log.jsonl").open("ab") as log:
        return subprocess.Popen(command, stdout=log, stderr=log)


def start_nodes(directory: Path, processes: list[subprocess.Popen[bytes]]) -> None:
    network = load_network(directory)
    for kind, nodes in (("validator", network.validators), ("gateway", network.gateways)):
        processes += [start_node(kind, node.config) for node in nodes]


def wait_until_started(config: Path) -> None:
    """Wait until the node handles signals and has opened its stores."""
    wait_until(lambda: '"event": "started"' in config.with_name("log.jsonl").read_text(), f"{config} to start")


def wait_until_ready(gateway: str, cwd: Path) -> None:
    wait_until(lambda: comity(["status", "--gateway", f"http://{gateway}"], cwd).returncode == 0, "a ready network")
