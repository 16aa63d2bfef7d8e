"""`docs/guides/exceptions.md`, block by block, on the network of `comity up`: each block prints what the page shows."""

import asyncio
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from comity.nodes.demo.traffic import TrafficTiming
from comity.nodes.demo.up import demonstration

DOCS = Path(__file__).resolve().parents[2] / "docs"
END = "--- end of a block\n"


@pytest.mark.processes
async def test_one_truck_goes_through_a_finding_an_amendment_and_a_ruling(tmp_path):
    page = (DOCS / "guides/exceptions.md").read_text(encoding="utf-8")
    blocks = re.findall(r"(?s)```sh\n(.*?)```\n(?:\n```json\n(.*?)```)?", page)
    script = "".join(f"{commands}echo {END}" for commands, _ in blocks)
    (tmp_path / "docs").symlink_to(DOCS)
    (tmp_path / "practice").mkdir()
    async with demonstration(tmp_path / "practice", TrafficTiming()) as network:
        environment = os.environ | {
            "GATEWAY": network.console("kz-kgd").removesuffix("/console/"),
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        }
        done = await asyncio.to_thread(
            subprocess.run, ["bash", "-euc", script], cwd=tmp_path, env=environment, capture_output=True, text=True
        )
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.split(END)[:-1] == [shown for _, shown in blocks]
    assert all(f"escort.{event} " in script for event in ("answer", "amend", "rule"))
