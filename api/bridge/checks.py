"""The checks of `comity bridge check`: keys, gateway, broker, data folder and devices.

They send no statement, and only `try_commands` opens the barrier.
"""

import asyncio
import tempfile
from dataclasses import replace
from pathlib import Path

from comity._api.bridge.check_result import BridgeCheckResult
from comity._api.bridge.config import FleetConfig, LaneConfig, LaneDevices, LedgerConfig
from comity._api.bridge.drivers.barrier import MqttBarrier, OpcUaBarrier
from comity._api.bridge.drivers.command_errors import BarrierFailed
from comity._api.bridge.drivers.http_device import HttpCommand
from comity._api.bridge.drivers.mqtt import Broker, BrokerRefused, try_broker
from comity._api.bridge.drivers.mqtt_connection import MQTT_5
from comity._api.bridge.drivers.weighbridge import try_weighbridge
from comity._api.bridge.lane.shell.offers import try_entry_lane
from comity._api.bridge.startup import beside_bridge, configured_ledger, is_running, load_bridge_key, trial_broker
from comity._api.client import http
from comity._api.protocol.required_versions import refusal_text, versions_in_force
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.listeners import bind_exactly, close_listeners
from comity._api.runtime.progress import ProgressBars, no_progress
from comity._api.runtime.redaction import redact
from comity._ledger.algorithms import PrivateKey
from comity._ledger.paths import exists

# If many keys have the same problem, only this many are listed.
LISTED_NAMES = 5
_UNCONFIRMED_BARRIER = (
    "with MQTT 3.1.1 a broker acknowledges even a message that it denies, so the lane cannot know whether the barrier "
    "got its command: set `opened_topic`, or use a broker with MQTT 5"
)


def check_fleet(config: FleetConfig, progress_bar: ProgressBars = no_progress) -> list[BridgeCheckResult]:
    """Check a fleet bridge: its keys, the gateway, the enrolment of each truck, and the broker."""
    keys = {name: load_bridge_key(place) for name, place in config.keys.items()}
    if config.ledger.policy is not None:
        read_policy(config.ledger.policy)
    found = [
        BridgeCheckResult(
            f"{config.path.name}: {len(keys)} {'truck' if len(keys) == 1 else 'trucks'}, each with its key"
        )
    ]
    found += check_ledger(config.ledger, keys, progress_bar=progress_bar)
    topics = [topic for source in config.sources for topic in source.topics]
    return [*found, check_broker(beside_bridge(config.broker, "check"), topics), _check_folder(config.data)]


def check_lane(config: LaneConfig) -> list[BridgeCheckResult]:
    """Check a lane bridge: its key, the gateway, the terminal's enrolment, the broker and the devices."""
    read_policy(config.policy)
    found = [
        BridgeCheckResult(f"{config.path.name}: lane {config.rules.name}, which signs {', '.join(config.rules.signs)}")
    ]
    found += check_ledger(config.ledger, {config.participant: load_bridge_key(config.key)}, config.rules.signs)
    for url in config.offers_to:
        trouble = try_entry_lane(url)
        found.append(BridgeCheckResult(f"entry lane {redact(url)}", trouble, unavailable=bool(trouble)))
    return [*found, _check_folder(config.data), *check_devices(config.devices, is_in_use=is_running(config))]


def check_devices(devices: LaneDevices, *, is_in_use: bool = False) -> list[BridgeCheckResult]:
    """Check all of a lane's equipment that answers when it is asked."""
    found = []
    if devices.broker is not None:
        found.append(check_broker(trial_broker(devices.broker, "check", is_in_use), list(devices.topics)))
    if (source := devices.weighbridge) is not None:
        shown: list[str] = []
        trouble = asyncio.run(try_weighbridge(source, shown.append))
        found.append(BridgeCheckResult(f"weighbridge {source}", trouble, bool(trouble), heard="".join(shown)))
    if devices.listen is not None and not is_in_use:
        found.append(_check_listening(*devices.listen))
    outputs = {"barrier": devices.barrier, "sign": devices.sign and devices.sign.wait}
    outputs |= {"side exit": devices.side_exit, "trigger": devices.trigger}
    return found + [_check_output(name, each, is_in_use) for name, each in outputs.items() if each is not None]


def try_commands(devices: LaneDevices) -> list[BridgeCheckResult]:
    """Command each barrier and the trigger once, and set the sign to `wait`."""
    commands, found = {}, []
    for name, output in (("barrier", devices.barrier), ("side exit", devices.side_exit), ("trigger", devices.trigger)):
        if isinstance(output, MqttBarrier):
            commands[name] = replace(output, broker=trial_broker(output.broker, "check", False)).open
        elif output is not None:
            commands[name] = output.open
    if devices.sign is not None:
        commands["sign"] = devices.sign.wait.send
    for name, send in commands.items():
        try:
            asyncio.run(send())
            found.append(BridgeCheckResult(f"command to the {name}", heard="sent; look whether it took effect"))
        except BarrierFailed as error:
            found.append(BridgeCheckResult(f"command to the {name}", str(error)))
    return found


def _check_folder(folder: Path) -> BridgeCheckResult:
    try:
        with tempfile.TemporaryFile(dir=next(each for each in (folder, *folder.parents) if exists(each))):
            return BridgeCheckResult(f"data folder {folder}")
    except OSError as error:
        return BridgeCheckResult(f"data folder {folder}", f"cannot be written: {error.strerror}", unavailable=True)


def _check_listening(host: str, port: int) -> BridgeCheckResult:
    what = f"address for readings {host}:{port}"
    try:
        close_listeners(bind_exactly(host, port))
    except OSError as error:
        return BridgeCheckResult(what, error.strerror or str(error), unavailable=True)
    return BridgeCheckResult(what)


def _check_output(name: str, device: object, is_in_use: bool) -> BridgeCheckResult:
    """Try as much of a barrier or a sign as moves nothing, and say how much that was."""
    try:
        if isinstance(device, HttpCommand | OpcUaBarrier):
            has_logged_in = asyncio.run(device.probe())
            what = f"{name} {redact(device.url)}"
            if isinstance(device, HttpCommand) and not has_logged_in:
                return BridgeCheckResult(what, reached=False, heard="takes connections, but no login was tried")
            return BridgeCheckResult(what, heard="accepts the login")
        if isinstance(device, MqttBarrier):
            topics = [device.opened_topic] if device.opened_topic else []
            version = try_broker(trial_broker(device.broker, "check", is_in_use), topics)
            # Whoever sets `version` has accepted this.
            trouble = "" if topics or version == MQTT_5 or device.broker.version else _UNCONFIRMED_BARRIER
            what = f"{name} {device.topic}, over MQTT {version}"
            return BridgeCheckResult(what, trouble, reached=bool(trouble), heard="only its broker was tried")
    except (BarrierFailed, BrokerRefused) as error:
        return BridgeCheckResult(name, str(error), unavailable=True)
    return BridgeCheckResult(name, reached=False)


def check_ledger(
    ledger: LedgerConfig,
    keys: dict[str, PrivateKey],
    steps: tuple[str, ...] = (),
    progress_bar: ProgressBars = no_progress,
) -> list[BridgeCheckResult]:
    """Check that each gateway serves the configured authority and log, and that the keys are enrolled.

    `steps` are those of a lane, which also needs the required contract versions.
    """
    gateways = (replace(ledger, gateway=url) for url in ledger._gateways)
    return [result for each in gateways for result in _check_gateway(each, keys, steps, progress_bar)]


def _check_gateway(
    ledger: LedgerConfig, keys: dict[str, PrivateKey], steps: tuple[str, ...], progress_bar: ProgressBars
) -> list[BridgeCheckResult]:
    what = f"gateway {redact(ledger.gateway)}"
    unchecked = BridgeCheckResult("enrolled", "not reached: needs the right gateway", reached=False)
    try:
        with http.Client(ledger.gateway, verify=ledger._gateway_ca or True, retry=http.Retry(attempts=1)) as client:
            status = client.status()
            governance = client.governance() if steps else None
    except http.ClientError as error:
        return [BridgeCheckResult(what, str(error), unavailable=True), unchecked]
    for name, expected, got in (
        ("authority", ledger.authority, status["authority"]),
        ("log", ledger.log, status["origin"]),
    ):
        if expected != got:
            return [
                BridgeCheckResult(what, f"the file has {name} {expected!r}, but the gateway has {got!r}"),
                unchecked,
            ]
    own, served = configured_ledger(ledger), status.get("genesis_sha256")
    if own is not None and served not in (None, own.hex()):
        return [
            BridgeCheckResult(
                what, f"serves another ledger: the trust file has the genesis hash {own.hex()}, got {served}"
            ),
            unchecked,
        ]
    troubles: dict[str, list[str]] = {}
    with progress_bar("keys") as progress:
        for number, (name, key) in enumerate(keys.items()):
            progress(number, len(keys))
            if trouble := _enrolment_problem(ledger, name, key, steps):
                troubles.setdefault(trouble, []).append(name)
    found = [BridgeCheckResult(what, refusal_text(versions_in_force(governance)) if governance else "")]
    for trouble, names in troubles.items():
        more = f" and {len(names) - LISTED_NAMES} more" if len(names) > LISTED_NAMES else ""
        found.append(BridgeCheckResult(f"enrolled: {', '.join(names[:LISTED_NAMES])}{more}", trouble))
    return found if troubles else [*found, BridgeCheckResult(f"enrolled: all {len(keys)} keys")]


def _enrolment_problem(ledger: LedgerConfig, name: str, key: PrivateKey, steps: tuple[str, ...]) -> str:
    signer = http.TokenSigner(key, participant=name, origin=ledger.log, authority=ledger.authority)
    try:
        with http.Client(
            ledger.gateway, verify=ledger._gateway_ca or True, signer=signer, retry=http.Retry(attempts=1)
        ) as client:
            enrolled = client.participant(name)["record"].get("steps") or steps
    except http.ClientError as error:
        return str(error)
    lacking = [each for each in steps if each not in enrolled and not (each == "reach_border" and "offer" in steps)]
    return (
        f"it signs {', '.join(lacking)}, but its registrar has assigned only {', '.join(enrolled)}" if lacking else ""
    )


def check_broker(broker: Broker, topics: list[str]) -> BridgeCheckResult:
    what = f"broker {broker.host}:{broker.port}"
    try:
        try_broker(broker, topics)
    except BrokerRefused as error:
        return BridgeCheckResult(what, str(error), unavailable=True)
    return BridgeCheckResult(what)
