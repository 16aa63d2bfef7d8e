"""docs/reference/client.md can be followed without an authority, using a truck of the shared demo network."""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.browser.corridor import KZ, Corridor
from tests.commands import run_command
from tests.docs.client_page_support import DOCUMENTED_GATEWAY, PAGE, PRACTICE, TRUCK, blocks
from tests.waiting import PATIENCE_S

DOCUMENTED_GRPC = "127.0.0.1:7007"
DOCUMENTED_MOVEMENT = "26KZ000000000001J9"
LEFT_OUT = "Make a key, and have it enrolled"
SEEN = "\nprint(sent.final, sent.refusals, movement.state)\n"


def lines_of(*command: str) -> list[str]:
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, (command, done.stdout, done.stderr)
    return done.stdout.splitlines()


def test_programs_can_be_tried_with_a_truck_of_the_demonstration(
    corridor: Corridor, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sections = dict(re.findall(r"(?ms)^## (.*?)$(.*?)(?=^## |\Z)", PAGE.read_text()))
    names = dict(re.findall(r"(?m)^\| `(\S+)` \| `?(.*?)`? \|$", sections[PRACTICE]))
    names[DOCUMENTED_GATEWAY] = corridor.running.console(KZ).removesuffix("/console/")
    names[DOCUMENTED_GRPC] = corridor.running.running.grpc_address(KZ)
    trip = corridor.trip(truck=names[TRUCK])
    corridor.on_the_road(trip)
    monkeypatch.chdir(tmp_path)
    Path("practice").symlink_to(corridor.folder)

    titles = list(sections)
    followed = [PRACTICE, *titles[titles.index(LEFT_OUT) + 1 :]]
    programs = {"python": ""}
    for language, text in blocks("".join(sections[title] for title in followed)):
        for name, instead in names.items():
            text = text.replace(name, instead)
        if language != "sh":
            programs[language] += text
            continue
        for program, *words in map(shlex.split, text.splitlines()):
            if program == "cp":
                shutil.copy(*words)
            elif words[0] == "find":
                (names[DOCUMENTED_MOVEMENT],) = re.findall(
                    r"\Aescort/(\w+): started$", run_command(*words).output, re.MULTILINE
                )
    assert names[DOCUMENTED_MOVEMENT] == trip.mrn
    Path("truck.py").write_text(programs["python"] + SEEN)
    said = lines_of(sys.executable, "truck.py")
    assert said[-1] == "1 [] started"
    assert len({line for line in said if line.startswith("final: ")}) == 10
