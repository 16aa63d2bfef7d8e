"""`comity bridge lane`: what a dry run leaves alone, and two lanes that share a folder."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx
import pytest

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.lane_runner import run_lane
from comity._api.runtime.failures import UnavailableError
from comity._ledger.algorithms import PrivateKey
from comity._nodes.config.lane import load_lane_config
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import GATE, JPEG, VEHICLE, ScriptedLink, ledger_at
from tests.support.nodes.lane_config import written
from tests.support.proofs.proving import POLICY
from tests.support.waiting import PATIENCE_S, until


class Said:
    def __init__(self) -> None:
        self.texts: list[str] = []

    def trouble(self, text: str) -> None:
        self.texts.append(text)

    def result(self, text: str, **fields: Any) -> None:
        self.texts.append(text)

    async def about(self, what: str) -> str:
        found = await until(lambda: [each for each in self.texts if what in each], lambda: f"{what!r} in {self.texts}")
        return found[0]


def config_of(file: Path) -> LaneConfig:
    return replace(load_lane_config(file), listen=("127.0.0.1", 0))


@contextlib.asynccontextmanager
async def lane(file: Path, said: Said, *, dry_run: bool) -> AsyncIterator[str]:
    """Runs it; gives the address to which its devices post."""
    told = asyncio.Event()
    running = asyncio.create_task(run_lane(config_of(file), told, said, dry_run=dry_run))
    try:
        yield (await said.about("listening for readings at")).split()[-1].removesuffix("/NAME")
    finally:
        told.set()
        await running


def set_up(folder: Path, monkeypatch: pytest.MonkeyPatch, link: ScriptedLink) -> Path:
    @contextlib.asynccontextmanager
    async def gateway(*_: Any, **__: Any) -> AsyncIterator[ScriptedLink]:
        yield link

    monkeypatch.setattr("comity._api.bridge.lane_runner.client_of", gateway)
    (folder / "gate.key").write_bytes(PrivateKey.generate().to_pem())
    (folder / "kz.policy").write_bytes(POLICY)
    file = written(folder)
    text = file.read_text().replace("kz/terminal/bakhty-2", GATE)
    text = text.replace('["offer"]', '["reach_border"]').replace('"vehicle"', '"vehicle"\nfield = "plate"')
    text = text[: text.index("[weighbridge]")] + '[[readings]]\nname = "photo"\nkind = "photo"\n'
    file.write_text(text)
    return file


async def test_a_dry_run_sends_no_photo(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    link, said = ScriptedLink(ledger_at("started")), Said()
    async with (
        lane(set_up(tmp_path, monkeypatch, link), said, dry_run=True) as address,
        httpx.AsyncClient(base_url=address, trust_env=False, timeout=PATIENCE_S) as device,
    ):
        assert (await device.post("/photo", content=JPEG)).status_code == 204
        assert (await device.post("/plates", json={"plate": VEHICLE})).status_code == 204
        assert "photo_sha256" in await said.about("escort.reach_border of")
    assert (link.photos, link.said) == ([], [])
    assert not (tmp_path / "lane").exists()


async def test_two_lanes_do_not_keep_their_vehicles_in_one_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a power cut, each would open its barrier for the vehicle of the other."""
    file = set_up(tmp_path, monkeypatch, ScriptedLink(ledger_at("started")))
    other = tmp_path / "other.toml"
    other.write_text(file.read_text().replace(GATE, f"{GATE}-3"))
    told = asyncio.Event()
    told.set()
    async with lane(file, Said(), dry_run=False):
        with pytest.raises(UnavailableError, match="give each lane its own folder as `data`"):
            await run_lane(config_of(other), told, Said(), dry_run=False)
    async with lane(other, Said(), dry_run=False):
        pass


def test_a_stop_that_would_stop_nothing_is_an_error(tmp_path: Path) -> None:
    file = written(tmp_path)
    run_command("bridge", "stop", "all", file, "--reason", "a tip", status=3)
    (tmp_path / "lane").mkdir()
    run_command("bridge", "stop", "G12345", file, "--reason", "a tip", status=2)
    run_command("bridge", "stop", "all", file, "--reason", " ", status=2)
    for truck in ("kz/778 abc 18", f"ucr:{c.UCR}"):
        run_command("bridge", "stop", truck, file, "--without-pass", "--reason", "a tip", status=0)
    run_command("bridge", "lift", "KZ/779ABC18", file, status=1)
    shown = run_command("bridge", "passes", file, status=1).stdout
    assert all(each in shown for each in ("NOT ready", "stops KZ/778ABC18: a tip", f"stops ucr:{c.UCR}"))


def test_a_stop_that_matches_no_pass_fails_but_stands(tmp_path: Path) -> None:
    file = written(tmp_path)
    (tmp_path / "lane").mkdir()

    result = run_command("bridge", "stop", "KZ/778ABC18", file, "--reason", "a tip", status=1)

    assert result.stdout == ""
    assert "--without-pass" in result.stderr
    assert "stops KZ/778ABC18: a tip" in run_command("bridge", "passes", file, status=1).stdout


@pytest.mark.parametrize("line", ['exit_lanes = ["cn/lane"]', 'offers_to = "lane:80"', 'offers_listen = "127.0.0.1:2"'])
def test_a_setting_for_offers_that_cannot_work_is_refused(tmp_path: Path, line: str) -> None:
    file = written(tmp_path)
    file.write_text(f"{line}\n{file.read_text()}")
    assert line.split()[0] in run_command("bridge", "passes", file, status=2).output
