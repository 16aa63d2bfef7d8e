"""The fleet command with a real broker and gateway, through crashes and disconnections."""

import asyncio
import contextlib
import json
import resource
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from comity._api.bridge.fleet.inbox import Inbox, ProcessedMessage
from comity._api.bridge.fleet_runner import INBOX, reserve_low_descriptors
from comity._contracts.escort.telemetry import check_batch, parse_telemetry
from comity._ledger.statement import parse_statement
from comity._nodes.cli.bridges.bridge import _BridgeOutput
from tests.api.bridge.fleet.fleet_runner_support import publish
from tests.support.commands import run_command
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.lanes.fleets import MRN, START_MS, Mosquitto, mosquitto, vehicle
from tests.support.waiting import PATIENCE_S, until

TRUCKS = (1, 2)
STATEMENT_BEGINS = b"\xd2"  # the tag of a COSE_Sign1


def written(folder: Path, running: ServedGateway, broker: Mosquitto, **changes: Any) -> Path:
    lines = {
        "gateway": running.url,
        "authority": "kz-kgd",
        "log": ORIGIN,
        "data": "bridge",
        "batch_s": 1,
    } | changes
    text = "\n".join(f"{name} = {json.dumps(value)}" for name, value in lines.items())
    text += f"""
[mqtt]
broker = "127.0.0.1:{broker.port}"
client_id = "comity-fleet"
[vda5050]
border_nodes = ["GATE"]
[[vda5050.maps]]
id = "road"
points = [
  {{ x = 0, y = 0, latitude = 46.66, longitude = 82.75 }},
  {{ x = 1000, y = 0, latitude = 46.66, longitude = 82.763101 }},
]
"""
    for number in TRUCKS:
        name = f"kz/truck/t-{number:03}"
        (folder / f"{number}.key").write_bytes(running.people[name].to_pem())
        text += f'[[trucks]]\nparticipant = "{name}"\nkey = "{number}.key"\nvda5050 = "ACME/T-{number:03}"\n'
    file = folder / "fleet.toml"
    file.write_text(text)
    return file


def command(*words: object) -> list[str]:
    return [sys.executable, "-m", "comity._nodes.cli", "bridge", *map(str, words)]


async def run(*words: object) -> tuple[int, str, str]:
    process = await asyncio.create_subprocess_exec(
        *command(*words), stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE
    )
    out, err = await asyncio.wait_for(process.communicate(), PATIENCE_S)
    return process.returncode or 0, out.decode(), err.decode()


def states(first: int, last: int) -> list[tuple[str, bytes]]:
    vehicles = {number: vehicle(number) for number in TRUCKS}
    return [
        vehicles[number].state(
            START_MS + second * 1000, second * 8.0, 0, order=MRN, reached="GATE" if second > 50 else ""
        )
        for second in range(first, last)
        for number in TRUCKS
    ]


def found(running: ServedGateway) -> dict[str, list[int]]:
    """The times of all fixes on the ledger, by truck. An entry that is there twice would show."""
    store = running.gateway.attaching.store
    assert store is not None
    times: dict[str, list[int]] = {}
    for raw, _ in running.ledger.entries[1:]:
        if not raw.startswith(STATEMENT_BEGINS):
            continue  # a block record
        statement = parse_statement(raw)
        if statement.kind == "escort.position":
            batch = statement.payload["batch"]
            data = store.get(batch["sha256"])
            if data is None:
                continue  # on the ledger, and its bytes still to come
            check_batch(data, batch)
            times.setdefault(statement.iss, []).extend(fix.at_ms for fix in parse_telemetry(data))
        else:
            times.setdefault(f"{statement.iss} {statement.kind}", []).append(0)
    return {name: sorted(each) for name, each in times.items()}


async def test_bridge_crashes_and_a_broker_restart_lose_and_duplicate_nothing(
    running: ServedGateway, tmp_path: Path
) -> None:
    with mosquitto(tmp_path) as broker:
        file = written(tmp_path, running, broker)
        log = (tmp_path / "log").open("wb")

        def start() -> subprocess.Popen[bytes]:
            return subprocess.Popen(command("fleet", file), stdout=log, stderr=log)

        def some_came(number: int) -> Callable[[], bool]:
            return lambda: len(running.ledger.entries) > number

        bridge = start()
        # The session is there once it has subscribed; what was published before that is nobody's.
        await until(lambda: b"connected" in (tmp_path / "log").read_bytes(), "the bridge connects")
        await asyncio.to_thread(publish, broker, states(0, 20))
        await until(lambda: asyncio.to_thread(some_came(1)), "the first statement")
        bridge.send_signal(signal.SIGKILL)
        bridge.wait()
        # While it is away, the broker keeps what comes, also over its own restart.
        await asyncio.to_thread(publish, broker, states(20, 40))
        await asyncio.to_thread(broker.stop)
        broker.start()
        bridge = start()
        await asyncio.to_thread(publish, broker, states(40, 50))
        await asyncio.to_thread(broker.stop)  # the line breaks under the bridge
        broker.start()
        await asyncio.to_thread(publish, broker, states(30, 60))  # and the fleet says some of it again
        bridge.send_signal(signal.SIGKILL)
        bridge.wait()
        bridge = start()
        names = [f"kz/truck/t-{number:03}" for number in TRUCKS]
        whole = {name: [START_MS + second * 1000 for second in range(60)] for name in names}
        whole |= {f"{name} escort.reach_border": [0] for name in names}
        try:
            await until(lambda: asyncio.to_thread(lambda: found(running) == whole), "every fix once")
        finally:
            bridge.terminate()
        assert bridge.wait(PATIENCE_S) == 0
        assert found(running) == whole


async def checked(*words: object) -> tuple[int, str]:
    done = await asyncio.to_thread(run_command, "bridge", "check", *words)
    return done.exit_code, done.output


async def test_check_reports_what_is_missing_before_anything_is_sent(running: ServedGateway, tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker:
        file = written(tmp_path, running, broker)
        code, out = await checked(file)
        assert (code, [line[:3] for line in out.splitlines()]) == (0, ["ok "] * 5)
        code, out = await checked(written(tmp_path, running, broker, authority="cn-gacc"))
        assert (code, "the gateway has 'kz-kgd'" in out) == (1, True)
        assert "--  enrolled: not reached" in out
        stranger = written(tmp_path, running, broker)
        (tmp_path / "1.key").write_bytes(running.people["kz/truck/t-002"].to_pem())
        code, out = await checked(stranger)
        assert (code, "NO  enrolled: kz/truck/t-001: " in out) == (1, True)
        broker.stop()  # its port stays ours
        code, out = await checked(written(tmp_path, running, broker), "--json")
    assert code == 3
    assert [each["what"] for each in json.loads(out) if not each["holds"]] == [f"broker 127.0.0.1:{broker.port}"]
    file.write_text(file.read_text().replace("batch_s", "batches_s"))
    code, out = await checked(file)
    assert (code, "batches_s: is not a known key" in out) == (2, True)


async def test_a_dry_run_prints_what_would_be_signed_and_consumes_nothing(
    running: ServedGateway, tmp_path: Path
) -> None:
    with mosquitto(tmp_path) as broker:
        file = written(tmp_path, running, broker)
        dry = asyncio.create_task(run("fleet", file, "--dry-run", "--for", 3, "--json"))
        second = 51
        while not dry.done():
            await asyncio.to_thread(publish, broker, states(second, second + 1))
            await asyncio.sleep(0.2)
            second += 1
        code, out, _ = await dry
    assert code == 0
    lines = [json.loads(line) for line in out.splitlines()]
    reached = [each for each in lines if each["kind"] == "escort.reach_border"]
    assert {each["truck"] for each in reached} == {"kz/truck/t-001", "kz/truck/t-002"}
    assert {each["why"] for each in reached} == {"it has reached GATE"}
    assert any(each["kind"] == "escort.position" and each["payload"]["fixes"] for each in lines)
    assert len(running.ledger.entries) == 1
    assert not (tmp_path / "bridge").exists()


def test_hundreds_of_trucks_leave_a_low_file_descriptor_for_the_broker_connection(tmp_path: Path) -> None:
    """select(), by which the MQTT library waits, knows no file above 1023."""
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(4096, before[1]), before[1]))
    with contextlib.ExitStack() as files:
        with reserve_low_descriptors():
            outboxes = [files.enter_context((tmp_path / str(number)).open("wb")) for number in range(1100)]
        assert outboxes[-1].fileno() > 1023
        line = files.enter_context(socket.socket())
        assert line.fileno() < 1024
        assert select.select([], [line], [], 0)[0] == []
    resource.setrlimit(resource.RLIMIT_NOFILE, before)


@pytest.mark.parametrize("stream", ["stderr", "stdout"])
def test_a_bridge_survives_a_full_log_disk(monkeypatch: pytest.MonkeyPatch, stream: str) -> None:
    full = Path("/dev/full").open("w")  # noqa: SIM115
    monkeypatch.setattr(sys, stream, full)
    said = _BridgeOutput(as_json=False)
    said.trouble("connection lost")
    said.result("12 final", final=12)
    with contextlib.suppress(OSError):
        full.close()


async def test_a_lost_session_reaches_the_officers(running: ServedGateway, tmp_path: Path) -> None:
    (tmp_path / "bridge").mkdir()
    with contextlib.closing(Inbox(tmp_path / "bridge" / INBOX)) as earlier_run:
        earlier_run.keep([ProcessedMessage(b"a message")], {})
    with mosquitto(tmp_path) as broker:
        bridge = await asyncio.create_subprocess_exec(*command("fleet", written(tmp_path, running, broker)))
        try:
            await until(lambda: bool(running.gateway.attended.rows()), "an alert")
        finally:
            bridge.terminate()
            assert await bridge.wait() == 0
    (row,) = running.gateway.attended.rows()
    assert (row["terminal"], row["why"], row["device"]) == ("kz/truck/t-001", "session_lost", "broker session")
