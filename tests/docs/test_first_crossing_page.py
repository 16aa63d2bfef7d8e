"""docs/guides/first-crossing.md is followed by two administrators, each in a folder of their own, on real nodes."""

from __future__ import annotations

import json
import re
import shlex
import shutil
from contextlib import chdir
from string import Template

import httpx
import pypdfium2
import pytest

from comity.ledger.algorithms import PrivateKey
from comity.nodes.cli._enrol_request import key_digits
from tests.commands import run_command
from tests.docs.documented_commands_support import ROOT, start_node
from tests.docs.documented_commands_support import processes as processes
from tests.ports import free_base_port
from tests.waiting import PATIENCE_S, wait_until

PAGE = (ROOT / "docs" / "guides/first-crossing.md").read_text()
BLOCKS = re.findall(r"(?s)```sh\n# (Russia|China)\n(.*?)```", PAGE)
OTHER = {"Russia": "China", "China": "Russia"}
SECOND_CROSSING = """
[[posts]]
code = "RU/ZABAIKALSK"
names = { ru = "Забайкальск" }
position = [49.64, 117.33]

[[posts]]
code = "CNMLX"
names = { en = "Manzhouli" }
position = [49.62, 117.35]

[[routes]]
posts = ["RU/ZABAIKALSK", "CNMLX"]
corridor_m = 300
limit_to_border_min = 60
limit_to_destination_min = 60
"""


class Administrators:
    """Types the page's lines. What people read off a screen replaces the page's example values."""

    def __init__(self, folder, processes):
        self.folder, self.processes, self.base = folder, processes, free_base_port()
        self.variables = {side: {} for side in OTHER}
        self.read_out, self.mrn, self.output = {}, "", ""

    def url(self, side):
        return f"http://127.0.0.1:{self.base + (3 if side == 'Russia' else 13)}"

    def run(self, side, line):
        words = shlex.split(Template(line).substitute(self.variables[side]))
        with chdir(self.folder / side):
            return run_command(*words[1:])

    def must(self, side, line):
        result = self.run(side, line)
        assert result.exit_code == 0, (line, result.output)
        return result.output

    def caught_up(self, side):
        def status(each):
            return httpx.get(f"{self.url(each)}/v1/status", timeout=PATIENCE_S).json()

        wait_until(
            lambda: status(side)["ready"] and status(side)["final_size"] >= status(OTHER[side])["size"],
            retry_on=httpx.TransportError,
        )

    def type(self, side, line):
        line = re.sub(r"127\.0\.0\.1:70(\d\d)", lambda port: f"127.0.0.1:{self.base + int(port[1])}", line)
        if assigned := re.fullmatch(r'([A-Z]+)="?(.*?)"?', line):
            self.variables[side][assigned[1]] = self.mrn if assigned[1] == "MRN" else assigned[2]
        elif line.endswith("&"):
            _, kind, _, _, config, _ = line.split()
            self.processes.append(start_node(kind, self.folder / side / config))
        else:
            self.command(side, line)

    def command(self, side, line):
        if "network agree" in line and "--fingerprint" not in line:
            for sent in re.findall(r"`(.*?)`", re.search(rf"{OTHER[side]} sends (.*?`)\. ", PAGE)[1]):
                assert b"PRIVATE" not in (self.folder / OTHER[side] / sent).read_bytes()
                shutil.copy(self.folder / OTHER[side] / sent, self.folder / side)
        line = re.sub(r"(?<=--fingerprint )\S+", lambda _: self.read_out[OTHER[side]], line)
        if "--request" in line:
            key = PrivateKey.generate().public
            request = {"participant": "ru-fts/deputy", "key": key.cose_key.hex(), "roles": ["customs.registrar"]}
            httpx.post(f"{self.url(side)}/v1/enrolments", json=request, timeout=PATIENCE_S).raise_for_status()
            line = re.sub(r'"[0-9 ]+"', key_digits(key), line)
        self.output = self.must(side, line)
        if heard := re.search(r"read to the other side: +(\S+)", self.output):
            assert "country RU: UTC+09:00, ru" in self.output
            self.read_out[side] = heard[1]
        if "movement plan" in line:
            self.mrn = self.output.partition(":")[0]


def test_the_page_has_at_most_forty_commands_and_nothing_else():
    lines = [line for _, block in BLOCKS for line in block.splitlines() if not re.match(r"[A-Z]+=", line)]
    assert len(BLOCKS) == PAGE.count("```sh")
    assert all(line.startswith("comity ") for line in lines)
    assert len(lines) <= 40
    assert f"in {len(lines)} commands" in PAGE


@pytest.mark.processes
def test_two_administrators_reach_a_verified_crossing_and_add_a_post(tmp_path, processes):
    for side in OTHER:
        (tmp_path / side).mkdir()
    for name in ("corridor.toml", "soy-r055.xml"):
        shutil.copy(ROOT / "docs" / "examples" / name, tmp_path / "Russia")
    (tmp_path / "Russia" / "seals.jpg").write_bytes(b"a photo")
    both = Administrators(tmp_path, processes)
    for side, block in BLOCKS:
        if len(processes) == 4:
            both.caught_up(side)
        for line in block.splitlines():
            both.type(side, line)
    assert both.mrn in both.output
    assert "state: discharged" in both.must("China", "comity movement show $MRN $OFFICER")

    both.must("Russia", "comity crossing pdf trips/$MRN.crossing --policy ru-fts/policy/ru-fts.trust --out a.pdf")
    printed = "".join(each.get_textpage().get_text_range() for each in pypdfium2.PdfDocument(tmp_path / "Russia/a.pdf"))
    assert all(text in printed for text in ("Kani-Kurgan", "Heihe", "UTC+9", "UTC+8"))
    assert "Тасымалдау" not in printed
    doctor = both.run("Russia", "comity doctor --config ru-fts/gateways/ru-fts-gateway-1/gateway.toml")
    assert re.search(r"corridor.*zones RU\+0900 CN\+0800", doctor.output)
    _add_a_crossing(both)


def _add_a_crossing(both):
    """The commands of "Change the corridor" in docs/guides/corridors.md. The ledger is otherwise idle."""
    section = (
        (ROOT / "docs" / "guides/corridors.md").read_text().partition("## Change the corridor")[2].partition("\n## ")[0]
    )
    for side, block in re.findall(r"(?s)```sh\n# (Russia|China)\n(.*?)```", section):
        both.caught_up(side)
        for line in block.splitlines():
            both.type(side, line)
            if "--out" in line:
                with (both.folder / side / line.rpartition(" ")[2]).open("a") as file:
                    file.write(SECOND_CROSSING)
            if "governance show" in line:
                assert re.findall(r"(?m)^ +([+-] \w+)", both.output) == ["+ post", "+ post", "+ route"]
    wait_until(
        lambda: len(httpx.get(f"{both.url('Russia')}/v1/corridor", timeout=PATIENCE_S).json()["posts"]) == 4,
        retry_on=httpx.TransportError,
    )

    plan = "comity movement plan $OFFICER --empty --no-containers --manned --vehicle RU/B1 --carrier ru/amur-soy"
    assert "--exit-post, one of RU/KANIKURGAN, RU/ZABAIKALSK" in both.run("Russia", plan).output
    mrn = json.loads(both.must("Russia", f"{plan} --tare-kg 15000 --exit-post RU/ZABAIKALSK --json"))["subject"]
    assert "entry_post: CNMLX" in both.must("Russia", f"comity movement show {mrn} $OFFICER")
