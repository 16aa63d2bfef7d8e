"""Real validators and gateways over a link of 200 ms and 2 Mbit/s, on which only Kazakhstan may dial.

Elections and round trips are counted in `tests/simulation/test_border_link.py`, where a busy machine cannot cause any.
"""

import asyncio
import re
import secrets
import subprocess
import sys
import time
from hashlib import sha256
from pathlib import Path

import httpx
import pytest

from comity._api.client.async_http import AsyncClient
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import ENVELOPE, GOODS
from comity._api.documents.attachments.sealing import seal_content
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import sign_statement
from comity._nodes.config import load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.document_exchange import enable_copying
from comity.client import TokenSigner
from tests.support.contracts import large
from tests.support.harnesses.validator_processes import (
    ORIGIN,
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    accepted,
    all_final,
    gateway_of,
    make_network,
    required_binding,
    until,
)
from tests.support.load.linked_network import LinkedNetwork
from tests.support.nodes.slow_link import SlowLink
from tests.support.waiting import PATIENCE_S

KZ, CN = "kz-kgd", "cn-gacc"


async def final_from_both_sides(processes: ValidatorProcesses) -> None:
    for side in (KZ, CN):
        async with ValidatorClient(processes.network, f"{side}-1") as client:
            id_ = await accepted(client, Signer(processes.network, side).enrol())
        await all_final(processes.network, f"{side}-1", [id_])


async def lodge_forty(processes: ValidatorProcesses) -> None:
    raws = left = await LinkedNetwork(processes.network).declarations(KZ, 40)
    async with ValidatorClient(processes.network, f"{KZ}-1") as client:

        async def all_accepted() -> bool:
            nonlocal left
            results = await client.submit(left)
            left = [raw for raw, result in zip(left, results, strict=True) if not result.HasField("accepted")]
            return not left

        await until(all_accepted)
    await all_final(processes.network, f"{KZ}-1", [leaf_hash(raw) for raw in raws])


def signed(processes, key, issuer, kind, subject, payload):
    cti = secrets.token_bytes(16)
    return sign_statement(
        key,
        kind=kind,
        iss=issuer,
        sub=subject,
        iat_s=int(time.time()),
        cti=cti,
        payload=payload,
        genesis_sha256=required_binding(processes.network),
    )


async def enrol(processes, side, name, key, role):
    registrar = Signer(processes.network, side)
    payload = {"key": key.public.cose_key, "roles": [role]}
    async with ValidatorClient(processes.network, f"{side}-1") as client:
        id_ = await accepted(
            client, signed(processes, registrar.key, registrar.issuer, "registry.enrol", name, payload)
        )
    await all_final(processes.network, f"{side}-1", [id_])


async def set_up_copying(processes, link):
    """Kazakhstan's gateway fetches and pushes files over the link. China's dials nobody."""
    gateways = {each.authority: each for each in processes.network.gateways}
    url = f"http://{link.relay(gateways[CN].http_address)}"
    for side, sources in ((KZ, [{"authority": CN, "url": url, "push": True}]), (CN, [])):
        enable_copying(gateways[side].config, sources)
        copying = load_gateway_config(gateways[side].config).copying
        await enrol(processes, side, copying.participant, copying.key, "auditor")


async def lodge_999_items(processes, url, home, partner):
    """Lodge a declaration and upload its goods list and envelope. Return the statement and the files."""
    key, name, ucr = PrivateKey.generate(EDDSA), f"{home[:2]}/declarant/groupage", f"26{home[:2].upper()}LARGE/999"
    await enrol(processes, home, name, key, "declarant")
    keys = {side: EnvelopePrivateKey.generate().public for side in (KZ, CN)}
    content = large.content(chars=300) | {"origin": home[:2].upper(), "destination": partner[:2].upper()}
    sealed = seal_content(ucr, content, ["goods/0/value"], keys)
    lodged = signed(
        processes, key, name, "declaration.lodge", ucr, {"home": home, "partner": partner, "content": sealed.content}
    )
    files = {GOODS.media_type: sealed.goods.encode(), ENVELOPE.media_type: sealed.envelope.encode()}
    async with AsyncClient(url, signer=TokenSigner(key, participant=name, origin=ORIGIN, authority=home)) as client:
        for media_type, data in files.items():
            await client.put_attachment(media_type, data)
        await client.submit(lodged.raw, wait="final")
    return lodged, list(files.values())


async def large_declarations_cross_both_ways(processes, urls):
    lodgings = {
        partner: await lodge_999_items(processes, urls[home], home, partner) for home, partner in ((KZ, CN), (CN, KZ))
    }
    for side, (lodged, files) in lodgings.items():
        assert len(lodged.raw) < 2000 < 500_000 < len(files[0])
        registrar = Signer(processes.network, side)
        signer = TokenSigner(registrar.key, participant=registrar.issuer, origin=ORIGIN, authority=side)
        async with AsyncClient(urls[side], signer=signer) as client:
            for data in files:
                digest = sha256(data).hexdigest()
                await until(lambda digest=digest, client=client: client.has_attachment(digest))
                assert await client.attachment(digest, statement_id=lodged.id_hex) == data


async def check_what_operators_see(processes: ValidatorProcesses, url: str) -> None:
    address = load_validator_config(processes.validator(f"{KZ}-1").config).http_address
    async with httpx.AsyncClient(base_url=f"http://{address}", timeout=PATIENCE_S) as http:
        peers = {peer["validator"]: peer for peer in (await http.get("/peers")).json()}
        metrics = (await http.get("/metrics")).text
    assert (peers[f"{CN}-1"]["direction"], peers[f"{KZ}-2"]["direction"]) == ("outgoing", "both")
    assert peers[f"{CN}-1"]["round_trip_ms"] >= 190
    assert f'comity_peer_connection{{direction="incoming",peer="{CN}-1"}} 0.0' in metrics
    command = [sys.executable, "-m", "comity._nodes.cli", "status", "--gateway", url]
    shown = (await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)).stdout
    assert re.search(rf"to {KZ}-1: round trip \d{{3,}} ms, it dials, [\d.]+ MB sent, [\d.]+ MB received", shown)
    assert "cannot be reached" not in shown


@pytest.mark.processes
async def test_a_network_works_over_a_slow_one_way_link_that_drops_its_connections(tmp_path: Path) -> None:
    processes = make_network(tmp_path / "net", validators_per_authority=2)
    with SlowLink(200, 2_000_000) as link:
        link.connect(processes.network, dialling=[KZ])
        for validator in processes.network.validators:
            validator.config.write_text(validator.config.read_text() + f'\n[line]\nleader = "{CN}"\n')
        processes.start()
        try:
            await final_from_both_sides(processes)

            async def china_leads() -> bool:
                return await LinkedNetwork(processes.network).leaders_side() == CN

            await until(china_leads)
            await lodge_forty(processes)
            await set_up_copying(processes, link)
            async with gateway_of(processes, KZ) as kz_url, gateway_of(processes, CN) as cn_url:
                await large_declarations_cross_both_ways(processes, {KZ: kz_url, CN: cn_url})
                await check_what_operators_see(processes, cn_url)
            for fault in (link.reset, link.drop_silently):
                fault()
                await final_from_both_sides(processes)
            assert set(processes.stop().values()) == {0}
        finally:
            processes.kill(*processes.running)
    for validator in processes.network.validators:
        assert [event for event in processes.events(validator.name) if event["level"] == "error"] == []
        assert "Traceback" not in processes.log(validator.name).read_text()
