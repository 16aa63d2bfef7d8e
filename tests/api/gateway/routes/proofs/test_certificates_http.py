"""Crossing certificates from a gateway: identical to an archive's, and limited to what the caller may see."""

import asyncio
from dataclasses import replace
from pathlib import Path

import httpx
import pypdfium2
import pytest

from comity._api.client.http import AsyncClient, Client, TokenSigner
from comity._api.documents.certificates.builder import certificate_of_archive, require_valid_certificate
from comity._api.protocol.problems import type_of
from comity._contracts.proofs.certificate import MEDIA_TYPE, parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._ledger.cbor import encode
from tests.support.contracts import corridor as c
from tests.support.contracts import floods
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.gateway.people import enrol, participant
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.harnesses.signed_chain import POLICY, SignedChain, crossed
from tests.support.waiting import PATIENCE_S

OFFICER, TRUCK, STRANGER = "kz-kgd/officer", "kz/truck/t-001", "kz/truck/t-002"
DECLARANT = "kz/declarant/agro"


@pytest.fixture
async def told(running: ServedGateway, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> SignedChain:
    """The fake validators serve a real ledger; people keep the keys that the tests gave them."""
    from comity._ledger.algorithms import PrivateKey

    book = floods.flooded(request.param) if hasattr(request, "param") else crossed()
    fake = running.ledger
    running.people[DECLARANT] = PrivateKey.generate()
    enrol(fake, participant(DECLARANT, running.people[DECLARANT], ("declarant",)))
    for key, value in book.chain.state.items():
        fake.records.setdefault(key, value)
    heights = [0, *(book.chain.block_of(index).height for index in range(1, book.size))]
    fake.entries = list(zip(book.chain.entries(0, book.size), heights, strict=True))
    monkeypatch.setattr(fake, "note", book.note)

    fake.tile = book.chain.tile
    fake.finalise()
    async with asyncio.timeout(PATIENCE_S):
        await running.gateway.pool.finality.beyond(book.size - 1)
    return book


async def test_a_gateway_s_certificate_is_that_of_the_archive(
    running: ServedGateway, told: SignedChain, tmp_path: Path
) -> None:
    answer = await running.http.get(f"/v1/movements/{c.MRN}/certificate", headers=running.auth(OFFICER))
    assert (answer.status_code, answer.headers["content-type"]) == (200, MEDIA_TYPE), answer.text
    assert f'filename="{c.MRN}.crossing"' in answer.headers["content-disposition"]
    assert check_certificate(POLICY, answer.content).holds
    told.export(tmp_path / "archive")
    assert certificate_of_archive(tmp_path / "archive", POLICY, c.MRN) == answer.content


async def test_the_certificate_includes_the_record_if_available_which_proves_it_complete(
    running: ServedGateway, told: SignedChain
) -> None:
    running.ledger.status_proof = told.status_proof
    answer = await running.http.get(f"/v1/movements/{c.MRN}/certificate", headers=running.auth(OFFICER))
    report = check_certificate(POLICY, answer.content)
    assert report.holds, report.checks
    assert report.record is not None
    assert answer.content == told.certificate()
    truck = await running.http.get(f"/v1/movements/{c.MRN}/certificate", headers=running.auth(TRUCK))
    assert check_certificate(POLICY, truck.content).record is not None
    assert b"Tacheng Flour Mill" not in truck.content


async def test_a_caller_who_may_not_see_the_declaration_gets_a_certificate_without_it(
    running: ServedGateway, told: SignedChain
) -> None:
    path = f"/v1/movements/{c.MRN}/certificate"
    whole = await running.http.get(path, headers=running.auth(DECLARANT))
    truck = await running.http.get(path, headers=running.auth(TRUCK))
    asked = await running.http.get(path, headers=running.auth(OFFICER), params={"declarations": "false"})
    assert {s.sub for _, s in parse_certificate(whole.content).statements} == {c.MRN, c.UCR}
    assert {s.sub for _, s in parse_certificate(truck.content).statements} == {c.MRN}
    assert b"Tacheng Flour Mill" not in truck.content
    assert truck.content == asked.content
    assert check_certificate(POLICY, truck.content).holds


async def test_only_callers_who_may_see_the_movement_get_its_certificate(
    running: ServedGateway, told: SignedChain
) -> None:
    path = f"/v1/movements/{c.MRN}/certificate"
    assert (await running.http.get(path)).status_code == 401
    for who, where in ((STRANGER, path), (OFFICER, f"/v1/movements/{c.make_mrn(2)}/certificate")):
        answer = await running.http.get(where, headers=running.auth(who))
        assert (answer.status_code, answer.json()["type"]) == (404, type_of("not_found"))
    wrong = await running.http.get("/v1/movements/19GBCKKCQSXV2FGVA9/certificate", headers=running.auth(OFFICER))
    assert (wrong.status_code, wrong.json()["type"]) == (400, type_of("bad_identifier"))


@pytest.mark.parametrize("told", ["same incident", "carriers", "large amendments"], indirect=True)
async def test_a_flood_of_statements_gives_an_abridged_certificate(running: ServedGateway, told: SignedChain) -> None:
    running.ledger.status_proof = told.status_proof
    answer = await running.http.get(
        f"/v1/movements/{c.MRN}/certificate", headers=running.auth(OFFICER), timeout=PATIENCE_S
    )
    assert answer.status_code == 200, answer.text
    assert answer.content == floods.certificate(told)


async def test_both_clients_fetch_it(running: ServedGateway, told: SignedChain) -> None:
    signer = TokenSigner(running.people[TRUCK], participant=TRUCK, origin=ORIGIN)
    async with AsyncClient(running.url, signer=signer) as client:
        raw = await client.certificate(c.MRN)

    def blocking() -> bytes:
        with Client(running.url, signer=signer) as client:
            return client.certificate(c.MRN, declarations=False)

    assert await asyncio.to_thread(blocking) == require_valid_certificate(POLICY, raw)


async def test_a_certificate_is_printed_in_two_languages_if_it_is_valid_under_the_gateways_policy(
    running: ServedGateway, told: SignedChain, tmp_path: Path
) -> None:
    path, gateway = f"/v1/movements/{c.MRN}/certificate", running.gateway

    async def printed(who: str = OFFICER, **query: str) -> httpx.Response:
        headers = {**running.auth(who), "accept": "application/pdf"}
        return await running.http.get(path, params=query, headers=headers, timeout=PATIENCE_S)

    without = await printed()
    assert (without.status_code, without.json()["type"]) == (404, type_of("not_printed"))
    (tmp_path / "network.policy").write_bytes(POLICY)
    gateway.config = replace(gateway.config, policy=tmp_path / "network.policy")
    answer = await printed(language="kk", second="zh")
    assert (answer.status_code, answer.headers["content-type"]) == (200, "application/pdf"), answer.text
    text = "".join(page.get_textpage().get_text_bounded() for page in pypdfium2.PdfDocument(answer.content))
    assert "Тасымалдау растамасы / 跨境运输证明" in text
    assert (await printed(language="de")).status_code == 400
    assert (await printed(STRANGER)).json()["type"] == type_of("not_found")
    (tmp_path / "network.policy").write_bytes(POLICY.replace(b"quorum both", b"quorum none"))
    assert (await printed()).status_code == 200
    (tmp_path / "network.policy").write_bytes(b"log nobody\n")
    assert (await printed()).json()["type"] == type_of("not_printed")


@pytest.mark.parametrize("openings", [[[bytes(16), "value", 5200]], [["consignee"]], "consignee"])
async def test_printing_with_names_takes_no_other_opening(running: ServedGateway, told: SignedChain, openings) -> None:
    path = f"/v1/movements/{c.MRN}/certificate"
    answer = await running.http.post(path, content=encode(openings), headers=running.auth(DECLARANT))
    assert answer.json()["type"] == type_of("bad_request")
