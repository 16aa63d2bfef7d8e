"""Follows the tutorial or a guide as a reader does: `comity up` in one terminal, and the commands in another."""

import os
import re
import shlex
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S, wait_until

DOCS = ROOT / "docs"
PAGE = DOCS / "start" / "tutorial.md"
PRACTICE = DOCS / "start" / "practice.md"
_SMALL = ("--validators", "1", "--trucks", "0")
_END = "--- end of a block"
# What the page says will differ: times, hashes and entry numbers. So does the count of the demo's reports.
_VARYING = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:[\d:+]+|\b[0-9a-f]{64}\b|(?<=entry )\d+|\d+(?= statements final)")


class GuideStep(NamedTuple):
    commands: str
    shown: str


def steps(page=PAGE):
    blocks = re.findall(r"(?s)```sh\n(.*?)```\n(?:\n```output\n(.*?)```)?", page.read_text(encoding="utf-8"))
    return [GuideStep(*block) for block in blocks]


def is_shown(printed, shown):
    """Say whether a page shows this output.

    A line with only `...` stands for at least one other line, and `…` for any text within a line.
    """
    if "signing as" not in shown:
        printed = re.sub(r"(?m)^signing as .*\n", "", printed)
    # A command reports its progress only on a machine that is slow enough.
    printed = re.sub(r"(?m)^[\w ]+: [\d,]+ of [\d,]+, [\d,.]+/s.*\n", "", printed)
    lines = _VARYING.sub("?", shown).splitlines(keepends=True)
    pattern = "".join(r"(?:.*\n)+" if line == "...\n" else re.escape(line).replace("…", ".*") for line in lines)
    return re.fullmatch(pattern, _VARYING.sub("?", printed)) is not None


class Terminals:
    """The reader's two terminals. `gateways` has the address of Kazakhstan's gateway, then of China's."""

    def __init__(self, network, shell, gateways):
        self._network, self._shell, self.gateways = network, shell, gateways

    def run(self, commands):
        """Run a block in the second terminal, and return what it prints. A command that fails ends the shell."""
        self._shell.stdin.write(f"{{\n{commands}}} </dev/null\necho {_END}\n")
        self._shell.stdin.flush()
        printed = ""
        while (line := self._shell.stdout.readline()) != f"{_END}\n":
            assert line, f"{commands}failed:\n{printed}"
            printed += line
        return printed

    def follow(self, page):
        """Run each block of a page, and compare what it prints with the output that the page shows below it."""
        printed = []
        for step in steps(page):
            printed.append(self.run(step.commands))
            assert not step.shown or is_shown(printed[-1], step.shown), f"{step.commands}printed:\n{printed[-1]}"
        return "".join(printed)

    def stop_network(self):
        """Press Ctrl-C in the first terminal, and return the exit status."""
        self._network.send_signal(signal.SIGINT)
        return self._network.wait(PATIENCE_S)


@contextmanager
def terminals(folder, page=PAGE, more_options=()):
    """Start the page's practice network in `folder`, and a shell that has its contexts."""
    (options,) = re.findall(r'(?m)^(?:make up UP="|comity up )([^"\n]*)', page.read_text(encoding="utf-8"))
    options = options.replace(" examples/", " docs/examples/")  # the reader has yet to copy them
    (folder / "docs").symlink_to(DOCS)
    log = folder / "up.log"
    environment = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    where = {"cwd": folder, "stderr": subprocess.STDOUT, "text": True}
    with log.open("w") as output:
        command = ["comity", "up", *shlex.split(options), *more_options]
        network = subprocess.Popen(command, stdout=output, env=environment, **where)
    try:
        wait_until(lambda: "Ctrl-C" in log.read_text() or network.poll() is not None, log.read_text)
        assert network.poll() is None, log.read_text()
        home, partner = re.findall(r"(?m)^  officer +(http://[^/]+)", log.read_text())
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(["bash", "-eu"], env=environment, **pipes, **where) as shell:
            reader = Terminals(network, shell, (home, partner))
            reader.run(re.search(r"export COMITY_CONTEXTS=.*\n", page.read_text(encoding="utf-8"))[0])
            yield reader
    finally:
        network.terminate()
        network.wait(PATIENCE_S)


@contextmanager
def practice_network(folder, full_size):
    """Do what every guide asks of its reader first: follow `docs/start/practice.md`.

    Further validators and live trucks cost much processor time, so only a network of `full_size` has them.
    """
    with terminals(folder, PRACTICE, () if full_size else _SMALL) as reader:
        reader.follow(PRACTICE)
        yield reader
