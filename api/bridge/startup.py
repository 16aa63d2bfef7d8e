"""What a bridge needs before it runs or is tried: its keys, its ledger, and a connection to its broker."""

import asyncio
import fcntl
from contextlib import suppress
from dataclasses import replace

from comity._api.bridge.config import LaneConfig, LedgerConfig
from comity._api.bridge.drivers.mqtt import Broker
from comity._api.client.http import AsyncClient
from comity._api.client.onboard import OnboardDevice
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation, private_key
from comity._ledger.keys.token import KeyUnavailable, PinRefused
from comity._ledger.ledger_file import genesis_sha256_in_file

LEARN_LEDGER_TIMEOUT_S = 3.0
LANE_LOCK = "lane.lock"


def load_bridge_key(place: KeyLocation) -> PrivateKey:
    """Load a private key named in a bridge's configuration. Raises UsageError or UnavailableError."""
    try:
        return private_key(place)
    except (OSError, LedgerError, PinRefused) as error:
        raise UsageError(f"{place}: {getattr(error, 'strerror', None) or error}") from error
    except KeyUnavailable as error:
        raise UnavailableError(f"{place}: {error}") from error


def beside_bridge(broker: Broker, purpose: str) -> Broker:
    """Return the broker with a client id that cannot displace the running bridge, such as `fleet-check`."""
    return replace(broker, clean_client_id=f"{broker.client_id}-{purpose}")


def lane_broker(config: LaneConfig, broker: Broker, purpose: str) -> Broker:
    """Return the broker for a trial of a lane: with the lane's own client id and rights, unless the lane is running."""
    return trial_broker(broker, purpose, is_running(config))


def trial_broker(broker: Broker, purpose: str, is_in_use: bool) -> Broker:
    return beside_bridge(broker, purpose) if is_in_use else replace(broker, clean_client_id=broker.client_id)


def is_running(config: LaneConfig) -> bool:
    try:
        with (config.data / LANE_LOCK).open("rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except FileNotFoundError, NotADirectoryError:
        return False
    except OSError:  # locked, or another user's
        return True
    return False


def configured_ledger(ledger: LedgerConfig) -> bytes | None:
    """Return the genesis hash that a bridge's `policy` names, if that is a trust file."""
    return None if ledger.policy is None else genesis_sha256_in_file(read_policy(ledger.policy))


async def learn_ledger(device: OnboardDevice, client: AsyncClient) -> None:
    """Let a device fetch the genesis hash before it signs. If the gateway is offline, it retries when it next sends."""
    with suppress(TimeoutError):
        async with asyncio.timeout(LEARN_LEDGER_TIMEOUT_S):
            await device.learn_ledger_async(client)
