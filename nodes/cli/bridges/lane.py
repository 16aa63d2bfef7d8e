"""Runs `comity bridge lane`: assembles the components of one lane and runs them until a stop is requested.

With `--dry-run`, nothing is signed, sent or opened.
"""

from __future__ import annotations

import asyncio
import fcntl
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any, Protocol

from comity.nodes.cli.bridges.check import configured_ledger, learn_ledger, load_bridge_key
from comity.nodes.cli.offline import read_policy, stop
from comity.nodes.exit_status import EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity.api.bridge.alerts import LaneAlert
    from comity.api.bridge.barrier import Barrier
    from comity.api.bridge.config import LaneConfig
    from comity.api.bridge.lane import Signer
    from comity.api.bridge.readings import DeviceReading
    from comity.api.client.http import AsyncClient
    from comity.api.client.onboard import SendResult


class BridgeOutput(Protocol):
    """The interface through which a bridge prints its problems and results."""

    def trouble(self, text: str) -> None: ...
    def result(self, text: str, **fields: Any) -> None: ...


class _DryRunSigner:
    """A signer for dry runs: prints each statement once instead of signing it."""

    waiting = 0

    def __init__(self, output: BridgeOutput) -> None:
        self._output = output
        self._printed: set[tuple[str, str]] = set()

    def sign(self, kind: str, subject: str, payload: Mapping[str, Any]) -> None:
        if (kind, subject) not in self._printed:
            self._printed.add((kind, subject))
            self._output.result(f"{kind} of {subject}: {dict(payload)}", kind=kind, movement=subject, payload=payload)

    def waits(self, kind: str, subject: str) -> bool:
        return False

    async def send_async(self, link: AsyncClient) -> SendResult:
        from comity.api.client.onboard import SendResult

        return SendResult()  # nothing was signed, so nothing is queued


class _DryRunBarrier:
    def __init__(self, output: BridgeOutput) -> None:
        self._output = output

    async def open(self) -> None:
        self._output.result("the barrier would open", barrier="open")


async def run_lane(config: LaneConfig, told: asyncio.Event, said: BridgeOutput, *, dry_run: bool) -> None:
    """Run a lane until the event `told` is set. With `dry_run`, nothing is signed, sent, opened or left on disk."""
    from comity.api.client.onboard import OnboardDevice
    from comity.api.client.outbox import OutboxDamaged, OutboxLocked

    if dry_run:
        with TemporaryDirectory() as folder:
            await _run(config, _DryRunSigner(said), _DryRunBarrier(said), Path(folder), told, said)
        return
    with ExitStack() as stack:
        try:
            stack.enter_context(_lock_folder(config.data))
            ledger = configured_ledger(config.ledger)
            device = OnboardDevice(
                config.participant, load_bridge_key(config.key), config.data, clock_s=time.time, genesis_sha256=ledger
            )
        except (OSError, OutboxLocked, OutboxDamaged) as error:
            stop(str(error), EXIT_UNAVAILABLE)
        stack.callback(device.close)
        await _run(config, device, config.barrier, config.data, told, said)


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    """Lock a lane's data folder. Two lanes that shared one would open for each other's vehicles after a restart."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lane.lock").open("ab") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            stop(f"{folder}: another lane uses it; give each lane its own folder as `data`", EXIT_UNAVAILABLE)
        yield


async def _run(
    config: LaneConfig, device: Signer, barrier: Barrier, folder: Path, stopping: asyncio.Event, output: BridgeOutput
) -> None:
    from comity.api.bridge.counters import BridgeCounters
    from comity.api.bridge.intake import ReadingReceiver, ReadingServer
    from comity.api.bridge.lane import Lane
    from comity.api.bridge.mqtt import MqttListener
    from comity.api.bridge.weighbridge import Weighbridge
    from comity.api.client.http import AsyncClient, Retry, TokenSigner
    from comity.api.client.onboard import OnboardDevice

    ledger, policy = config.ledger, read_policy(config.policy)
    signer = TokenSigner(
        load_bridge_key(config.key),
        participant=config.participant,
        origin=ledger.log,
        authority=ledger.authority,
        genesis_sha256=device.genesis_sha256 if isinstance(device, OnboardDevice) else configured_ledger(ledger),
    )
    async with AsyncClient(ledger.gateway, signer=signer, retry=Retry(attempts=1)) as client:
        if isinstance(device, OnboardDevice):
            await learn_ledger(device, client)

        async def alert(name: str, row: LaneAlert | None) -> None:
            if not isinstance(device, _DryRunSigner):
                await client.ask_for_person(name, None if row is None else asdict(row))

        lane = Lane(config.rules, device, client, barrier, folder, policy, output.trouble, alert)

        def keep(read: DeviceReading) -> None:  # drop the photo in a dry run, so that the lane cannot upload it
            lane.take(replace(read, photo=b"") if isinstance(device, _DryRunSigner) else read)

        intake = ReadingReceiver(config.readings, keep, BridgeCounters(output.trouble))
        tasks = [asyncio.create_task(lane.run(stopping))]
        listener = None
        if config.listen is not None:
            try:
                server = ReadingServer(intake.app(), *config.listen)
            except OSError as error:
                stop(f"{config.listen[0]}:{config.listen[1]}: {error.strerror or error}", EXIT_UNAVAILABLE)
            output.trouble(f"listening for readings at http://{config.listen[0]}:{server.port}/NAME")
            tasks.append(asyncio.create_task(server.run_until(stopping)))
        if config.broker is not None and config.topics:
            take = intake.listener(config.topics, asyncio.get_running_loop())
            listener = MqttListener(config.broker, list(config.topics), take, output.trouble, keep_session=False)
            listener.start()
        if config.weighbridge is not None:
            weighbridge = Weighbridge(config.weighbridge, lane.weighed, output.trouble, lane.unwatched)
            weighing = asyncio.create_task(weighbridge.run())
        try:
            await asyncio.gather(*tasks)
        finally:
            if config.weighbridge is not None:
                weighing.cancel()
            if listener is not None:
                await asyncio.to_thread(listener.stop)
