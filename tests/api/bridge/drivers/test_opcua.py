"""OPC UA controllers as they are installed: encrypted, with a login, and refusing timestamps."""

import asyncio
import datetime
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
from asyncua import Server, ua
from asyncua.crypto.permission_rules import User, UserRole
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives import serialization as s
from cryptography.hazmat.primitives.asymmetric import rsa

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.drivers import barrier as barriers
from comity._api.bridge.drivers import weighbridge
from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed
from comity._nodes.config import ConfigError
from comity._nodes.config.lane import load_lane_config
from tests.support.harnesses.scripted_lane import LANE_FILE
from tests.support.lanes.opcua_controller import open_barrier
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S

NAMESPACE, PASSWORD = "urn:gate:plc", "hunter2"
SECURE = """security = "Basic256Sha256"
certificate = "lane.pem"
certificate_key = "lane.key"
server_certificate = "plc.der"
username = "lane"
password_file = "password"
"""


def write_identity(folder: Path, name: str) -> None:
    key = rsa.generate_private_key(65537, 2048)
    subject, now = x509.Name.from_rfc4514_string(f"CN={name}"), datetime.datetime.now(datetime.UTC)
    day = datetime.timedelta(days=1)
    certificate = (
        x509.CertificateBuilder(subject, subject, key.public_key(), 1, now - day, now + day)
        .add_extension(x509.SubjectAlternativeName([x509.UniformResourceIdentifier(f"urn:{name}")]), critical=False)
        .sign(key, hashes.SHA256())
    )
    (folder / f"{name}.pem").write_bytes(certificate.public_bytes(s.Encoding.PEM))
    (folder / f"{name}.der").write_bytes(certificate.public_bytes(s.Encoding.DER))
    (folder / f"{name}.key").write_bytes(key.private_bytes(s.Encoding.PEM, s.PrivateFormat.PKCS8, s.NoEncryption()))


class Users:
    def get_user(self, _: Any, username: str = "", password: str = "", certificate: Any = None) -> User | None:
        return User(UserRole.User) if (username, password) == ("lane", PASSWORD) else None


@asynccontextmanager
async def controller(folder: Path) -> AsyncIterator[tuple[str, dict[str, Any]]]:
    server, url = Server(user_manager=Users()), f"opc.tcp://127.0.0.1:{free_port()}"
    await server.init()
    server.set_endpoint(url)
    server.set_security_policy([ua.SecurityPolicyType.Basic256Sha256_SignAndEncrypt])
    await server.load_certificate(str(folder / "plc.der"))
    await server.load_private_key(str(folder / "plc.key"), format="pem")
    await server.register_namespace("urn:gate:other")
    index = await server.register_namespace(NAMESPACE)
    nodes = {}
    for name, value in (("Open", False), ("IsOpen", False), ("Weight", 33_400.0)):
        node_id, browse_name = ua.NodeId(name, index), ua.QualifiedName(name, index)
        variant = ua.Variant.from_python(value)
        nodes[name] = await server.nodes.objects.add_variable_with_id(node_id, browse_name, variant)
    await nodes["Open"].set_writable()
    service = server.iserver.attribute_service
    write = service.write

    async def refuse_timestamps(parameters: Any, *more: Any, **named: Any) -> Any:
        values = [each.Value for each in parameters.NodesToWrite if each.NodeId == nodes["Open"].nodeid]
        if any(each.SourceTimestamp or each.ServerTimestamp for each in values):
            return [ua.StatusCode(ua.StatusCodes.BadWriteNotSupported)]
        return await write(parameters, *more, **named)

    service.write = refuse_timestamps
    async with server:
        yield url, nodes


def lane(folder: Path, url: str, node: str = "Open", access: str = SECURE, more: str = "") -> LaneConfig:
    (folder / "lane.toml").write_text(
        f'{LANE_FILE}[barrier]\nopcua = "{url}"\nnode = "nsu={NAMESPACE};s={node}"\n{access}{more}\n'
        f'[weighbridge]\nopcua = "{url}"\nnode = "nsu={NAMESPACE};s=Weight"\nsteady_s = 0.5\n{access}'
    )
    return load_lane_config(folder / "lane.toml")


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    made = tmp_path_factory.mktemp("opcua")
    for name in ("lane", "plc"):
        write_identity(made, name)
    (made / "password").write_text(f"\ufeff{PASSWORD}\r\n")
    (made / "wrong").write_text("hunter3")
    return made


async def test_a_secured_controller_is_checked_opened_and_read(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(barriers, "RESPONSE_TIMEOUT_S", PATIENCE_S)
    monkeypatch.setattr(barriers, "_RISE_TIMEOUT_S", 0)
    async with controller(folder) as (url, nodes):
        config = lane(folder, url)
        assert PASSWORD not in repr(config)
        await config.barrier.probe()
        assert await nodes["Open"].read_value() is False
        await config.barrier.open()
        assert await nodes["Open"].read_value() is True

        with_switch = lane(folder, url, more=f'opened_node = "nsu={NAMESPACE};s=IsOpen"').barrier
        with pytest.raises(BarrierFailed, match=r"took the command, but .*IsOpen is not true"):
            await with_switch.open()
        await nodes["IsOpen"].write_value(True)
        await with_switch.open()

        for wrong, reason in (
            (lane(folder, url, "IsOpen"), "is not writable"),
            (lane(folder, url, "Weight"), "expected a Boolean, got Double"),
            (lane(folder, url, "Nothing"), "BadNodeIdUnknown"),
            (lane(folder, url, access=SECURE.replace('"password"', '"wrong"')), "check `username`"),
            (lane(folder, url.replace("//", f"//lane:{PASSWORD}@"), access=""), "set `security`"),
        ):
            with pytest.raises(BarrierFailed, match=reason) as raised:
                await wrong.barrier.probe()
            assert "hunter" not in str(raised.value)

        masses: asyncio.Queue[int] = asyncio.Queue()
        reading = asyncio.create_task(weighbridge.Weighbridge(config.weighbridge, masses.put_nowait, print).run())
        assert await asyncio.wait_for(masses.get(), PATIENCE_S) == 33_400_000
        reading.cancel()
        await asyncio.gather(reading, return_exceptions=True)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('"lane.key"', '"plc.key"', r"line \d+: barrier.certificate_key: .*plc.key: is not the key of"),
        ('"plc.der"', '"absent.der"', "barrier.server_certificate: .*absent.der: cannot be read"),
        ('security = "Basic256Sha256"', "", "barrier.certificate: requires security"),
        ('username = "lane"', "", "barrier.password_file: requires username"),
        ('username = "lane"', 'username = "lane"\nopened_node = "Open"', "barrier.opened_node: expected a node id"),
    ],
)
def test_a_wrong_setting_is_named(folder: Path, old: str, new: str, message: str) -> None:
    with pytest.raises(ConfigError, match=message):
        lane(folder, "opc.tcp://plc.invalid", access=SECURE.replace(old, new))


@pytest.mark.parametrize(
    ("fault", "failure"),
    [
        ({"write_status": "BadTimeout"}, AnswerLost),
        ({"write_status": "BadCommunicationError"}, AnswerLost),
        ({"readings": ["UncertainLastUsableValue"]}, AnswerLost),
        ({"readings": ["BadNodeIdUnknown"]}, AnswerLost),
        ({"readings": ["GoodLocalOverride"]}, AnswerLost),
        ({"write_status": "BadNotWritable"}, BarrierFailed),
        ({"readings": [False]}, BarrierFailed),
    ],
)
async def test_a_command_may_be_repeated_only_if_the_barrier_is_known_to_be_shut(fault, failure):
    with pytest.raises(BarrierFailed) as raised:
        await open_barrier(**fault)
    assert raised.type is failure


async def test_an_uncertain_limit_switch_is_read_until_it_shows_the_barrier_open():
    await open_barrier(readings=["Uncertain", False, True], rise_timeout_s=3600)
