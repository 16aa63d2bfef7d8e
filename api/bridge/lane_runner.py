"""Assembles the components of one lane, and runs them until a stop is requested.

In a dry run, nothing is signed, sent or opened.
"""

import asyncio
import fcntl
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from starlette.applications import Starlette

from comity._api.bridge.alerts import LaneAlert
from comity._api.bridge.config import LaneConfig
from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.barrier import Barrier, MqttBarrier
from comity._api.bridge.drivers.mqtt import Message, MqttListener, without_share
from comity._api.bridge.drivers.weighbridge import Weighbridge
from comity._api.bridge.health import CHECK_INTERVAL_S, DeviceHealth
from comity._api.bridge.lane.core.readings import DeviceReading, weighing
from comity._api.bridge.lane.devices.intake import ReadingReceiver, ReadingServer
from comity._api.bridge.lane.devices.outputs import SupervisedBarrier
from comity._api.bridge.lane.shell.lane import Lane, Signer
from comity._api.bridge.lane.shell.offers import OfferRelay, offer_app
from comity._api.bridge.lane.shell.pass_renewal import PassRenewal
from comity._api.bridge.lane_services import run_services, side_exit_of
from comity._api.bridge.output import BridgeOutput
from comity._api.bridge.startup import LANE_LOCK, configured_ledger, lane_broker, learn_ledger, load_bridge_key
from comity._api.client.failover import client_of
from comity._api.client.http import AsyncClient, Retry, TokenSigner
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.database import OutboxDamaged, OutboxLocked
from comity._api.client.sender.rounds import SendResult
from comity._api.runtime.failures import UnavailableError
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.program_metrics import export_signer

# The limit of `api.gateway.routes.records.gates` for the name under which an alert is stored.
_ALERT_NAME_CHARS = 64
_LAST_COMMANDS_S = 3.0


class _DryRunSigner:
    """A signer for dry runs: prints each statement once instead of signing it."""

    waiting = 0

    def __init__(self, participant: str, output: BridgeOutput) -> None:
        self.participant = participant
        self._output = output
        self._printed: set[tuple[str, str]] = set()

    def sign(self, kind: str, subject: str, payload: Mapping[str, Any]) -> None:
        if (kind, subject) not in self._printed:
            self._printed.add((kind, subject))
            self._output.result(f"{kind} of {subject}: {dict(payload)}", kind=kind, movement=subject, payload=payload)

    def waits(self, kind: str, subject: str) -> bool:
        return False

    async def send_async(self, link: AsyncClient) -> SendResult:
        return SendResult()  # nothing was signed, so nothing is queued


class _DryRunBarrier:
    def __init__(self, output: BridgeOutput) -> None:
        self._output = output

    async def open(self) -> None:
        self._output.result("the barrier would open", barrier="open")


async def run_lane(config: LaneConfig, stopping: asyncio.Event, output: BridgeOutput, *, dry_run: bool) -> None:
    """Run a lane until the event `stopping` is set. With `dry_run`, nothing is signed, sent, opened or left on disk."""
    if dry_run:
        with TemporaryDirectory() as folder:
            await _run(
                config,
                _DryRunSigner(config.participant, output),
                _DryRunBarrier(output),
                Path(folder),
                stopping,
                output,
            )
        return
    with ExitStack() as stack:
        try:
            stack.enter_context(_lock_folder(config.data))
            ledger = configured_ledger(config.ledger)
            device = OnboardDevice(
                config.participant, load_bridge_key(config.key), config.data, clock_s=time.time, genesis_sha256=ledger
            )
        except (OSError, OutboxLocked, OutboxDamaged) as error:
            raise UnavailableError(str(error)) from error
        stack.callback(device.close)
        await _run(config, device, config.barrier, config.data, stopping, output)


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    """Lock a lane's data folder. Two lanes that shared one would open for each other's vehicles after a restart."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / LANE_LOCK).open("ab") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise UnavailableError(f"{folder}: another lane uses it; give each lane its own folder as `data`") from None
        yield


async def _run(
    config: LaneConfig, device: Signer, barrier: Barrier, folder: Path, stopping: asyncio.Event, output: BridgeOutput
) -> None:
    policy, is_dry_run = read_policy(config.policy), isinstance(device, _DryRunSigner)
    health = DeviceHealth(config.rules.patience_s)
    async with _clients(config, device) as (client, *links):
        if isinstance(device, OnboardDevice):
            await learn_ledger(device, client)

        async def alert(name: str, row: LaneAlert | None) -> None:
            if not is_dry_run:
                await client.ask_for_person(name[:_ALERT_NAME_CHARS], None if row is None else row.document())

        def keep(read: DeviceReading) -> None:  # drop the photo in a dry run, so that the lane cannot upload it
            lane.take(replace(read, photo=b"") if is_dry_run else read)

        intake = ReadingReceiver(config.readings, keep, BridgeCounters(output.trouble), health)
        take = intake.listener(config.topics, asyncio.get_running_loop())
        listener = _listener(config, take, output, health, is_dry_run=is_dry_run)
        if isinstance(barrier, MqttBarrier):
            barrier = replace(barrier, listener=listener)
        barrier = SupervisedBarrier(barrier, health, output.trouble)
        side_exit = None if is_dry_run else side_exit_of(config, health, output.trouble)
        try:
            lane = Lane(
                config.rules, device, client, barrier, folder, policy, output.trouble, alert, side_exit=side_exit
            )
        except OSError as error:
            raise UnavailableError(str(error)) from error
        relay = OfferRelay(folder, config.offers_to, output.trouble)
        lane.offline.hand_on = relay.add
        readings = intake.app(lambda: relay.code_of(lane.leaving))
        tasks = [asyncio.create_task(lane.run(stopping))]
        tasks += serve(config.listen, readings, "readings at {}NAME", stopping, output)
        background = [
            asyncio.create_task(health.run(lambda name, row: alert(f"{config.rules.name}: {name}", row))),
            asyncio.create_task(_watch_readers(intake)),
        ]
        if config.rules.border_step and config.rules.opens_offline and not is_dry_run:
            tasks += serve(config.offers_listen, offer_app(lane.offline.receive), "offers at {}", stopping, output)
            renewal = PassRenewal(lane, client, output.trouble)
            background += [asyncio.create_task(renewal.run()), asyncio.create_task(relay.run())]
        if not is_dry_run:
            background.append(asyncio.create_task(run_services(config, lane, links, health, output.trouble)))
        if listener is not None:
            listener.start()
        if config.weighbridge is not None:
            weighbridge = Weighbridge(
                config.weighbridge,
                lambda mass_g: lane.weighed(mass_g, weighbridge.tare_g),
                output.trouble,
                lane.unwatched,
                health,
                lambda mass_g: lane.take(weighing(mass_g, is_stable=False)),
                residual=lane.weighed,
            )
            background.append(asyncio.create_task(weighbridge.run()))
        try:
            await asyncio.gather(*tasks)
        finally:
            for task in background:
                task.cancel()
            await asyncio.wait(background, timeout=_LAST_COMMANDS_S)
            if listener is not None:
                await asyncio.to_thread(listener.stop)


@asynccontextmanager
async def _clients(config: LaneConfig, device: Signer) -> AsyncIterator[list[AsyncClient]]:
    """Yield a client that fails over, and then one for each gateway."""
    ledger = config.ledger
    key = load_bridge_key(config.key)
    export_signer(config.participant, key.public.kid)
    signer = TokenSigner(
        key,
        participant=config.participant,
        origin=ledger.log,
        authority=ledger.authority,
        genesis_sha256=device.genesis_sha256 if isinstance(device, OnboardDevice) else configured_ledger(ledger),
    )
    connect = partial(client_of, ca=ledger._gateway_ca, signer=signer, retry=Retry(attempts=1))
    async with AsyncExitStack() as stack:
        choices = (ledger._gateways, *((url,) for url in ledger._gateways))
        yield [await stack.enter_async_context(connect(urls)) for urls in choices]


def _listener(
    config: LaneConfig,
    take: Callable[[list[Message]], None],
    output: BridgeOutput,
    health: DeviceHealth,
    *,
    is_dry_run: bool,
) -> MqttListener | None:
    """Create the lane's one connection to its broker, for readings and for the barrier, if either uses it."""
    if config.broker is None or not (config.topics or isinstance(config.barrier, MqttBarrier)):
        return None
    broker, topics = replace(config.broker, clean_client_id=config.broker.client_id), list(config.topics)
    if is_dry_run:
        broker, topics = lane_broker(config, broker, "dry-run"), [without_share(topic) for topic in topics]
    return MqttListener(broker, topics, take, output.trouble, keep_session=False, health=health)


def serve(
    address: tuple[str, int] | None, app: Starlette, what: str, stopping: asyncio.Event, output: BridgeOutput
) -> list[asyncio.Task[None]]:
    """Start a server if it has an address. `what` describes it, with {} for its URL."""
    if address is None:
        return []
    host, port = address
    try:
        server = ReadingServer(app, host, port)
    except OSError as error:
        raise UnavailableError(f"{host}:{port}: {error.strerror or error}") from error
    output.trouble(f"listening for {what.format(f'http://{host}:{server.port}/')}")
    return [asyncio.create_task(server.run_until(stopping))]


async def _watch_readers(intake: ReadingReceiver) -> None:
    """Report silent readers. Runs until cancelled."""
    while True:
        intake.check_silence()
        await asyncio.sleep(CHECK_INTERVAL_S)
