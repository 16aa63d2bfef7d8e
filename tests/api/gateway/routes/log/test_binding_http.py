"""Gateways refuse what is bound to another ledger, and every client binds by default."""

import asyncio
import time

import httpx
import pytest

from comity._api.client.grpc import DeviceClient
from comity._api.client.http import AsyncClient, Client, NotAuthenticated, RejectedStatement, Retry, TokenSigner
from comity._api.client.onboard import OnboardDevice
from comity._api.documents.attachments.erasure import sign_request
from comity._api.documents.attachments.holds import sign_hold
from comity._api.protocol.problems import code_of
from comity._api.protocol.tokens import parse_token
from comity._contracts.escort.telemetry import Fix
from comity._contracts.kernel.parameters import encode_parameter
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import MARKER, genesis_sha256_of, is_bound, is_bound_elsewhere
from comity._ledger.cbor import encode
from comity._ledger.errors import Misuse
from comity._ledger.tlog.trust import TrustFile
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.nodes.two_ledgers import KINDS, signed

LIVE, REHEARSAL = genesis_sha256_of(b"genesis"), genesis_sha256_of(b"rehearsal")
OFFICER, TRUCK, MRN = "kz-kgd/officer", "kz/truck/t-001", "19GBCKKCQSXV2FGVA8"
HERE = {"fix": {"at_ms": 1_790_000_000_000, "latitude_udeg": 46_683_000, "longitude_udeg": 82_706_000}}
KEY = PrivateKey.generate()


def require(running, roles, governance=4):
    running.ledger.records["parameter/bound_roles"] = encode_parameter(roles)
    running.ledger.records["contract/governance"] = encode([governance])


def answer(response):
    return "ok" if response.status_code == 200 else code_of(response.json()["type"])


def signer(running, **more):
    return TokenSigner(running.people[OFFICER], participant=OFFICER, origin=ORIGIN, **more)


def is_for(ledger, statement):
    return is_bound(statement.cti) and not is_bound_elsewhere(statement.cti, statement.sub, ledger)


async def test_no_kind_that_is_bound_to_the_rehearsal_reaches_a_validator(running):
    size = len(running.ledger.entries)
    async with AsyncClient(running.url) as client, DeviceClient([running.grpc_target]) as device:
        assert (await client.status())["genesis_sha256"] == LIVE.hex()
        assert await device.genesis_sha256() == LIVE
        for kind in KINDS:
            with pytest.raises(RejectedStatement, match="bound_to_other_ledger"):
                await client.submit(signed(KEY, REHEARSAL, kind).raw)
            with pytest.raises(RejectedStatement, match="bound_to_other_ledger"):
                await (await device.submit(signed(KEY, REHEARSAL, kind).raw)).final()
    assert len(running.ledger.entries) == size


async def test_an_old_entry_whose_cti_looks_bound_gets_its_receipt(running):
    old = signed(KEY, None, "escort.position", cti=MARKER + bytes(12))
    running.ledger.append(old.raw)
    async with AsyncClient(running.url) as client:
        assert (await client.submit(old.raw)).duplicate


@pytest.mark.parametrize(
    ("roles", "governance", "claim", "expected"),
    [
        ("none", 4, None, "ok"),
        ("none", 3, REHEARSAL.hex(), "token_wrong_audience"),
        ("none", 4, "abc", "token_malformed"),
        ("none", 4, 7, "token_malformed"),
        ("truck", 4, None, "ok"),
        ("all", 3, None, "ok"),
        ("all", 4, None, "token_binding_required"),
        ("truck customs.officer", 4, None, "token_binding_required"),
        ("all", 4, LIVE.hex(), "ok"),
    ],
)
async def test_tokens(running, roles, governance, claim, expected):
    require(running, roles, governance)
    headers = {"authorization": f"Bearer {running.token(OFFICER, genesis_sha256=claim)}"}
    assert answer(await running.http.get(f"/v1/participants/{OFFICER}", headers=headers)) == expected
    count = running.gateway.metrics.registry.get_sample_value
    counted = count("comity_gateway_tokens_without_ledger_total", {"role": "customs.officer"})
    assert counted == (1 if (claim, expected) == (None, "ok") else None)


@pytest.mark.parametrize("path", ["/v1/holds", "/v1/erasures"])
async def test_requests_beside_the_ledger_are_bound_too(running, path):
    require(running, "all")
    token = running.token(OFFICER, genesis_sha256=LIVE.hex())
    headers = {"authorization": f"Bearer {token}", "content-type": "application/cose"}
    said = {"iss": OFFICER, "subject": TRUCK, "authority": "kz-kgd", "now_s": int(time.time())}
    sign, more = (sign_hold, {"reason": "order 12"}) if path == "/v1/holds" else (sign_request, {})
    for ledger, expected in ((REHEARSAL, "bound_to_other_ledger"), (None, "ledger_binding_required"), (LIVE, "ok")):
        raw = sign(running.people[OFFICER], genesis_sha256=ledger, **said, **more).raw
        assert answer(await running.http.post(path, content=raw, headers=headers)) == expected


async def test_programs_that_name_no_ledger_keep_working_when_binding_is_required(running):
    require(running, "all")
    statement = signed(KEY, LIVE, "escort.position", MRN)
    running.ledger.append(statement.raw)
    running.ledger.finalise()

    def blocking():
        with Client(running.url, signer=signer(running)) as client:
            assert next(client.events(subject=MRN)).id == statement.id_hex
        with Client(running.url, signer=signer(running)) as client:
            assert client.statement(statement.id_hex).raw == statement.raw

    await asyncio.to_thread(blocking)
    async with AsyncClient(running.url, signer=signer(running)) as client:
        assert (await anext(client.events(subject=MRN))).id == statement.id_hex
    async with AsyncClient(running.url) as client:
        assert (await client.speaking_for(signer(running)).statement(statement.id_hex)).raw == statement.raw
    async with DeviceClient([running.grpc_target], signer=signer(running)) as device:
        assert (await device.status(statement.id)).id == statement.id_hex


async def test_the_ledger_that_the_user_names_is_preferred_to_the_gateways(running):
    async with AsyncClient(running.url, signer=signer(running, genesis_sha256=REHEARSAL)) as client:
        with pytest.raises(NotAuthenticated, match="genesis_sha256"):
            await client.participant(OFFICER)


@pytest.mark.parametrize(
    ("statuses", "ledgers"),
    [
        ([{}], [None, None]),
        ([{"genesis_sha256": None}, {"genesis_sha256": LIVE.hex()}], [None, LIVE]),
        ([503, {"genesis_sha256": LIVE.hex()}], [LIVE, LIVE]),
    ],
    ids=["no ledger named", "just started", "away for a moment"],
)
def test_a_client_asks_for_the_ledger_until_it_has_an_answer(statuses, ledgers):
    left, seen = list(statuses), []

    def gateway(request):
        if request.url.path == "/v1/status":
            status = left.pop(0)
            return httpx.Response(503) if status == 503 else httpx.Response(200, json=status)
        seen.append(parse_token(request.headers["authorization"].split()[1]).genesis_sha256)
        return httpx.Response(200, json={"evidence": []})

    tokens, transport = TokenSigner(KEY, participant=TRUCK, origin=ORIGIN), httpx.MockTransport(gateway)
    with Client("http://127.0.0.1", signer=tokens, transport=transport, sleep=lambda _: None) as client:
        client.evidence()
        client.evidence()
    assert (left, seen) == ([], ledgers)


async def test_a_device_learns_its_ledger_once_and_binds_offline_after_a_restart(running, tmp_path):
    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)
    assert not is_bound(device.make("escort.position", MRN, HERE).cti)
    async with AsyncClient(running.url) as client:
        await device.send_async(client)
    device.close()
    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)
    device.record(MRN, Fix(1_790_000_000_000, 46_683_000, 82_706_000))
    assert is_for(LIVE, device.close_batch())
    assert is_for(LIVE, device.sign("escort.position", MRN, HERE))
    device.close()


def test_a_device_with_a_trust_file_binds_before_it_has_reached_any_gateway(tmp_path):
    genesis = MemoryValidators().genesis
    trust = TrustFile(genesis, "kz-kgd").encode()
    (tmp_path / "genesis.sha256").write_text(REHEARSAL.hex())
    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time, policy=trust)
    assert is_for(genesis_sha256_of(genesis.encode()), device.sign("escort.position", MRN, HERE))
    device.close()
    with pytest.raises(Misuse, match="different ledgers"):
        OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time, policy=trust, genesis_sha256=REHEARSAL)


async def test_a_device_at_the_gateway_of_another_ledger_keeps_everything(running, tmp_path):
    (tmp_path / "genesis.sha256").write_text(REHEARSAL.hex())
    device = OnboardDevice(TRUCK, running.people[TRUCK], tmp_path, clock_s=time.time)
    device.record(MRN, Fix(1_790_000_000_000, 46_683_000, 82_706_000))
    device.close_batch()
    tokens = TokenSigner(device.key, participant=TRUCK, origin=ORIGIN)
    async with AsyncClient(running.url, signer=tokens, retry=Retry(attempts=1)) as client:
        for _ in range(2):
            sent = await device.send_async(client)
            assert (sent.waiting, sent.refused, sent.last_error.code) == (2, 0, "bound_to_other_ledger")
        assert device.genesis_sha256 == REHEARSAL
        device.close()

        # Its operator moves it to the live ledger: what it signed for the rehearsal is set aside, and not signed again.
        device = OnboardDevice(TRUCK, running.people[TRUCK], tmp_path, clock_s=time.time, genesis_sha256=LIVE)
        sent = await device.send_async(client)
        assert [each.error.code for each in sent.refusals if each.statement] == ["bound_to_other_ledger"]
        device.close()
