"""`comity up` follows its options, and its registrar enrols visitors also where the environment names a proxy."""

import asyncio
from contextlib import asynccontextmanager
from types import SimpleNamespace
from typing import cast

import pytest

from comity._api.client.http import AsyncClient
from comity._nodes.demo import up
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.traffic import TrafficGenerator
from comity._nodes.demo.up import _enrol_visitors
from tests.support.commands import run_command
from tests.support.waiting import PATIENCE_S

NOBODY = b'HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{"participants": [], "asked": [], "next": null}'


async def test_the_registrar_bypasses_the_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "https_proxy", "all_proxy"):
        monkeypatch.setenv(name, "http://127.0.0.1:1")
        monkeypatch.delenv(name.upper(), raising=False)
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    asked: asyncio.Queue[str] = asyncio.Queue()

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        asked.put_nowait((await reader.readuntil(b"\r\n\r\n")).decode().split(" ")[1])
        writer.write(NOBODY)
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(answer, "127.0.0.1", 0)
    url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
    traffic = cast(TrafficGenerator, None)  # nobody visits
    client = AsyncClient(url)
    enrolling = asyncio.create_task(_enrol_visitors(client, "kz-kgd", traffic))
    try:
        assert await asyncio.wait_for(asked.get(), PATIENCE_S) == "/v1/participants"
        assert await asyncio.wait_for(asked.get(), PATIENCE_S) == "/v1/enrolments"
    finally:
        enrolling.cancel()
        await asyncio.gather(enrolling, return_exceptions=True)
        await client.close()
        server.close()


@pytest.mark.parametrize(
    ("options", "expected"),
    [([], [3, "traffic", "clerks"]), (["--no-clerks", "--validators", "1"], [1, "traffic"])],
)
def test_the_clerks_can_be_left_out_and_the_traffic_goes_on(monkeypatch, options, expected):
    started = []

    def task(name):
        async def run():
            started.append(name)
            await asyncio.sleep(0)  # the other tasks start meanwhile

        return SimpleNamespace(run=run, pace=SimpleNamespace(trucks=0))

    scenario = load_scenario(shipped_scenario())

    @asynccontextmanager
    async def demonstration(*_, validators, **__):
        started.append(validators)
        yield SimpleNamespace(
            clients={}, traffic=task("traffic"), scenario=scenario, obstacle="", running=None, _bridge_processes=()
        )

    monkeypatch.setattr(up, "demonstration", demonstration)
    monkeypatch.setattr(up, "write_contexts", lambda *_: "contexts")
    monkeypatch.setattr(up, "report_ended_servers", lambda *_: asyncio.sleep(0))
    monkeypatch.setattr(up, "Clerks", lambda *_: task("clerks"))
    result = run_command("up", *options)
    assert (result.exit_code, started) == (0, expected), result.output


def test_a_kept_network_keeps_its_number_of_validators(tmp_path):
    scenario = load_scenario(shipped_scenario())
    assert [len(up._network(tmp_path, scenario, validators=each).validators) for each in (1, 2)] == [2, 2]
