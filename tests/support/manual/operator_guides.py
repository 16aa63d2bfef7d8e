"""Follows the operators' guides as `bash` would, but runs `comity` in this process: starting is most of its cost."""

import os
import re
import subprocess
import sys
from contextlib import chdir
from pathlib import Path
from unittest.mock import patch

import httpx

from tests.support.commands import run_command
from tests.support.manual.documented_commands import start_node, wait_until_started
from tests.support.manual.tutorial import DOCS, GuideStep, is_shown
from tests.support.ports import free_base_port
from tests.support.waiting import PATIENCE_S, wait_until


def section(page, *headings):
    """Return the steps of a page, or of these sections of it with their subsections."""
    text = (DOCS / page).read_text(encoding="utf-8")
    if headings:
        parts = dict(re.findall(r"(?ms)^## (.*?)$(.*?)(?=^## |\Z)", text))
        text = "".join(parts[heading] for heading in headings)
    return [GuideStep(*block) for block in re.findall(r"(?s)```sh\n(.*?)```\n(?:\n```output\n(.*?)```)?", text)]


class Operator:
    """One terminal in one folder. The guides' ports 70xx, 71xx and 72xx stand for free ones."""

    def __init__(self, folder, processes, ports=None):
        self.folder, self.processes, self.nodes = folder, processes, {}
        self.ports = {} if ports is None else ports
        self.variables = {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        self.variables["COMITY_CONTEXTS"] = str(folder / "contexts")

    def follow(self, steps):
        """Run each step, compare what it prints with the output that the page shows, and return all of it."""
        printed = []
        for step in steps:
            printed.append(self.run(step.commands))
            shown = self._with_free_ports(step.shown)
            assert not shown or is_shown(printed[-1], shown), f"{step.commands}printed:\n{printed[-1]}"
        return "".join(printed)

    def run(self, commands):
        lines = self._with_free_ports(commands).replace("\\\n", "").splitlines()
        return "".join(self._line(line) for line in lines if not line.startswith("#"))

    def attempt(self, line):
        """Run one `comity` command that may fail, and return its result."""
        words = self._bash(f"printf '%s\\0' {line}").split("\0")[1:-1]
        with chdir(self.folder), patch.dict(os.environ, self.variables):
            return run_command(*words)

    def _line(self, line):
        if assigned := re.match(r"(?:export )?([A-Z_0-9]+)=", line):
            self.variables[assigned[1]] = self._bash(f'{line}; printf %s "${assigned[1]}"')
            return ""
        if started := re.fullmatch(r"comity \w+ run --config (\S+) 2>> \S+ &", line):
            self.start(self.folder / started[1])
            return ""
        if not line.startswith("comity "):
            return self._bash(line)
        result = self.attempt(line)
        assert result.exit_code == 0, (line, result.output)
        return result.output

    def _bash(self, script):
        where = {"cwd": self.folder, "env": os.environ | self.variables, "timeout": PATIENCE_S}
        return subprocess.check_output(["bash", "-euc", script], text=True, **where)

    def _with_free_ports(self, text):
        def free(port):
            if port[1] not in self.ports:
                self.ports[port[1]] = free_base_port()
            return str(self.ports[port[1]] + int(port[2]))

        return re.sub(r"(?:(?<=127\.0\.0\.1:)|(?<=--base-port ))7([012])(\d\d)\b", free, text)

    def start(self, config):
        self.processes.append(start_node(config.stem, config))
        self.nodes[config.parent.name] = config, self.processes[-1]

    def stop(self, name):
        """Stop a validator, and return its configuration file."""
        config, process = self.nodes.pop(name)
        wait_until_started(config)
        process.terminate()
        assert process.wait(PATIENCE_S) == 0
        config.with_name("log.jsonl").unlink()
        return config

    def get(self, path, gateway="GATEWAY"):
        return httpx.get(self.variables[gateway] + path, timeout=PATIENCE_S).json()

    def wait_until_ready(self, gateway="GATEWAY"):
        wait_until(lambda: self.get("/v1/status", gateway)["ready"], retry_on=httpx.TransportError)

    def wait_until_in_force(self):
        """Wait for every approved proposal."""
        wait_until(lambda: '"approved": []' in self.run("comity governance list --gateway $GATEWAY --json"))


def border(folder, processes):
    """Start the rehearsal network of docs/guides/install.md."""
    operator = Operator(folder, processes)
    *starting, status = section("guides/install.md", "A network on one machine")
    operator.follow(starting)
    for gateway in ("GATEWAY", "GATEWAY_CN"):
        operator.wait_until_ready(gateway)
    operator.follow([status])
    return operator
