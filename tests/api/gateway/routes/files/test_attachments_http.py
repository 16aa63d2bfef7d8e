"""Attachments over HTTP: who may send and read what, and no declaration on the log without its envelope."""

import asyncio
import hashlib
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from typing import Any

import httpx
import pytest

from comity._api.client.http import Client, NotFound, TokenSigner, UnexpectedAnswer
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._api.documents.attachments.kinds import ENVELOPE, GOODS, TELEMETRY
from comity._api.gateway.files.models import AttachmentResult, AttachmentsAbout, EnvelopeKeysDocument
from comity._api.gateway.models.records import GoodsItems
from comity._api.proto import gateway_pb2 as wire
from comity._api.protocol.problems import code_of, type_of
from comity._contracts.declaration.goods_list import fold
from comity._contracts.declaration.record import content_of
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._contracts.registry.envelope_keys import EnvelopeKeys, envelope_keys_key
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, format_note
from tests.api.gateway.routes.log.log_http_support import grow
from tests.support.contracts import large
from tests.support.gateway.attachments_http import (
    BATCH,
    CN,
    DECLARANT,
    KEYS,
    KZ,
    OPENINGS,
    TRUCK,
    publish_keys,
    put,
    sealed,
    sha,
)
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.gateway.people import MRNS, UCR, declaration, movement, put_declaration, put_movement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import until


async def get(running: ServedGateway, who: str, data: bytes, statement: str = "") -> httpx.Response:
    query = {"statement": statement} if statement else {}
    return await running.http.get(f"/v1/attachments/{sha(data)}", params=query, headers=running.auth(who))


def code(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, code_of(response.json()["type"])


async def test_a_batch_is_stored_once_and_returned_unchanged(running: ServedGateway) -> None:
    first, second = await put(running, TRUCK, BATCH), await put(running, TRUCK, BATCH)
    assert (first.status_code, second.status_code) == (201, 200)
    assert AttachmentResult.model_validate(first.json()).new
    assert not AttachmentResult.model_validate(second.json()).new
    back = await get(running, TRUCK, BATCH)
    assert (back.status_code, back.headers["content-type"], back.content) == (200, TELEMETRY.media_type, BATCH)


async def test_only_callers_who_may_see_the_statement_may_read_its_batch(running: ServedGateway) -> None:
    await put(running, TRUCK, BATCH)
    put_movement(running.ledger, movement(MRNS[0]))
    statement = signed_statement(running.people[TRUCK], sub=MRNS[0], payload={"batch": batch_payload(BATCH)})
    unrelated = signed_statement(running.people[TRUCK], sub=MRNS[0], payload={"fix": {}})
    for each in (statement, unrelated):
        running.ledger.append(each.raw)
    for who in ("kz-kgd/officer", "cn-gacc/system", "kz/auditor"):
        assert (await get(running, who, BATCH)).status_code == 200
    carrier = "kz/carrier/sary"
    assert (await get(running, carrier, BATCH, statement.id_hex)).status_code == 200
    assert code(await get(running, carrier, BATCH)) == (404, "not_found")
    assert code(await get(running, carrier, BATCH, unrelated.id_hex)) == (404, "not_found")
    assert code(await get(running, "kz/declarant/other", BATCH, statement.id_hex)) == (404, "not_found")
    assert code(await get(running, carrier, b"other", statement.id_hex)) == (404, "not_found")


async def test_only_customs_and_the_sender_may_read_an_envelope(running: ServedGateway) -> None:
    publish_keys(running)
    envelope = sealed()
    assert (await put(running, DECLARANT, envelope, ENVELOPE.media_type)).status_code == 201
    payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
    statement = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )
    running.ledger.append(statement.raw)
    for who in (DECLARANT, "kz-kgd/officer", "cn-gacc/system"):
        assert (await get(running, who, envelope)).content == envelope
    for who in ("kz/carrier/sary", TRUCK):
        assert code(await get(running, who, envelope, statement.id_hex)) == (404, "not_found")


REFUSED: list[tuple[str, str, bytes, str, str, tuple[int, str]]] = [
    ("no form", TRUCK, b"\xff", TELEMETRY.media_type, "", (400, "bad_attachment")),
    ("another hash", TRUCK, BATCH, TELEMETRY.media_type, "0" * 64, (422, "attachment_differs")),
    ("no hash", TRUCK, BATCH, TELEMETRY.media_type, "x", (400, "bad_identifier")),
    ("an unknown type", TRUCK, BATCH, "text/plain", "", (415, "unsupported_media_type")),
    ("a carrier", "kz/carrier/sary", BATCH, TELEMETRY.media_type, "", (403, "not_yours_to_send")),
    ("a truck's envelope", TRUCK, BATCH, ENVELOPE.media_type, "", (403, "not_yours_to_send")),
    ("nothing", TRUCK, b"", TELEMETRY.media_type, "", (400, "empty_body")),
    ("too much", TRUCK, bytes(TELEMETRY.max_bytes + 1), TELEMETRY.media_type, "", (413, "too_large")),
]


async def test_a_refused_upload_stores_nothing(running: ServedGateway) -> None:
    store = running.gateway.attaching.store
    for what, who, data, media_type, name, expected in REFUSED:
        assert code(await put(running, who, data, media_type, name)) == expected, what
        assert (len(store), store.used_bytes) == (0, 0), what


async def test_nobody_sends_or_reads_without_a_token(running: ServedGateway) -> None:
    headers = {"content-type": TELEMETRY.media_type}
    path = f"/v1/attachments/{sha(BATCH)}"
    for response in (
        await running.http.put(path, content=BATCH, headers=headers),
        await running.http.get(path),
        await running.http.delete(path),
    ):
        assert code(response) == (401, "token_missing")


async def test_a_participant_that_has_used_its_quota_gets_an_error(running: ServedGateway) -> None:
    large = encode_telemetry([Fix(at_ms, 1_000_000, 1_000_000, 0) for at_ms in range(1, 13_000)])
    assert (await put(running, TRUCK, large)).status_code == 201
    other = encode_telemetry([Fix(at_ms, 1_000_000, 1_000_000, 1) for at_ms in range(1, 13_000)])
    assert code(await put(running, TRUCK, other)) == (507, "attachments_full")
    assert (await put(running, "kz/truck/t-002", other)).status_code == 201


async def test_copies_by_customs_are_not_limited_by_their_quota(running: ServedGateway) -> None:
    large_batch = encode_telemetry([Fix(step, 1, 2, 3) for step in range(1_000_000_000, 1_000_030_000)])
    statement = signed_statement(running.people[TRUCK], sub=MRNS[0], payload={"batch": batch_payload(large_batch)})
    running.ledger.append(statement.raw)
    who, path = "cn-gacc/system", f"/v1/attachments/{sha(large_batch)}"
    assert code(await put(running, who, large_batch)) == (507, "attachments_full")
    headers = {**running.auth(who), "content-type": TELEMETRY.media_type}
    copied = await running.http.put(f"{path}?statement={statement.id_hex}", content=large_batch, headers=headers)
    assert copied.status_code == 201


async def test_slow_uploads_hold_few_slots_and_release_them(running: ServedGateway) -> None:
    more = asyncio.Event()

    async def slowly() -> AsyncIterator[bytes]:
        yield BATCH[:3]
        await more.wait()
        yield BATCH[3:]

    async def send_slowly() -> httpx.Response:
        headers = {**running.auth(TRUCK), "content-type": TELEMETRY.media_type}
        return await running.http.put(f"/v1/attachments/{sha(BATCH)}", content=slowly(), headers=headers)

    slow = [asyncio.create_task(send_slowly()) for _ in range(2)]
    await until(lambda: running.gateway.attaching.receiving == 2)
    refused = await put(running, TRUCK, BATCH)
    assert code(refused) == (429, "overloaded")
    assert refused.headers["retry-after"] == "1"
    assert (await put(running, "kz/truck/t-002", BATCH)).status_code in (200, 201), "others are served"
    more.set()
    assert {(await task).status_code for task in slow} <= {200, 201}
    assert (await put(running, TRUCK, BATCH)).status_code == 200


async def test_a_declaration_is_accepted_only_after_its_envelope_is_uploaded(running: ServedGateway) -> None:
    publish_keys(running)
    envelope = sealed()
    payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
    statement = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )

    async def submit() -> httpx.Response:
        headers = {"content-type": 'application/cose; cose-type="cose-sign1"'}
        return await running.http.post("/v1/statements", content=statement.raw, headers=headers)

    refused = await submit()
    assert code(refused) == (409, "envelope_missing")
    assert refused.json()["id"] == statement.id_hex
    assert running.ledger.submissions == []
    await put(running, DECLARANT, envelope, ENVELOPE.media_type)
    accepted = await submit()
    assert (accepted.status_code, accepted.json()["duplicate"]) == (200, False)
    # After the envelope is deleted, the same statement gets the same response and can still be proven.
    path = f"/v1/attachments/{sha(envelope)}"
    assert (await running.http.delete(path, headers=running.auth("kz-kgd/officer"))).status_code == 200
    again = await submit()
    assert (again.status_code, again.json()["duplicate"]) == (200, True)


async def test_a_large_declaration_is_accepted_only_with_a_matching_goods_list(running: ServedGateway) -> None:
    content, goods = fold(UCR, large.content(count=120), large.salts())
    headers = {"content-type": 'application/cose; cose-type="cose-sign1"'}

    async def submit(said: dict[str, Any]) -> tuple[Any, httpx.Response]:
        statement = signed_statement(
            running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload={"content": said}
        )
        return statement, await running.http.post("/v1/statements", content=statement.raw, headers=headers)

    assert code((await submit(content))[1]) == (409, "goods_list_missing")
    assert (await put(running, DECLARANT, goods.encode(), GOODS.media_type)).status_code == 201
    lie = {**content, "goods_list": {**content["goods_list"], "mass_g": 1}}
    refused = (await submit(lie))[1]
    assert code(refused) == (409, "goods_list_differs")
    assert running.ledger.submissions == []
    statement, accepted = await submit(content)
    assert accepted.status_code == 200
    # Customs of either side read it; so does whoever may see the declaration and names the statement.
    assert (await get(running, "cn-gacc/system", goods.encode())).content == goods.encode()
    put_declaration(running.ledger, declaration(carrier="kz/carrier/sary"))
    assert (await get(running, "kz/carrier/sary", goods.encode(), statement.id_hex)).status_code == 200
    assert code(await get(running, "cn/carrier/receiver", goods.encode(), statement.id_hex)) == (404, "not_found")
    assert code(await get(running, "kz/carrier/sary", goods.encode())) == (404, "not_found")


async def test_an_envelope_about_another_subject_is_refused(running: ServedGateway) -> None:
    publish_keys(running)
    envelope = seal_envelope("24KZKGDASTYK000000001", OPENINGS, KEYS).encode()
    await put(running, DECLARANT, envelope, ENVELOPE.media_type)
    payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
    statement = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )
    headers = {"content-type": 'application/cose; cose-type="cose-sign1"'}
    refused = await running.http.post("/v1/statements", content=statement.raw, headers=headers)
    assert code(refused) == (409, "envelope_of_other_subject")
    assert UCR in refused.json()["detail"]
    assert "24KZKGDASTYK000000001" not in refused.text
    # Anybody but the sender gets the response for a missing envelope.
    other, answers = "kz/declarant/other", []
    for digest in (hashlib.sha256(envelope).digest(), bytes(32)):
        payload = {"content": {"envelope_sha256": digest}}
        theirs = signed_statement(running.people[other], kind="declaration.lodge", iss=other, sub=UCR, payload=payload)
        refused = await running.http.post("/v1/statements", content=theirs.raw, headers=headers)
        answers.append({**refused.json(), "id": "", "detail": refused.json()["detail"].replace(digest.hex(), "")})
    assert answers[0] == answers[1]
    assert answers[0]["type"] == type_of("envelope_missing")
    assert running.ledger.submissions == []


async def test_a_batch_is_not_accepted_as_an_envelope(running: ServedGateway) -> None:
    assert (await put(running, TRUCK, BATCH)).status_code == 201
    payload = {"content": {"envelope_sha256": hashlib.sha256(BATCH).digest()}}
    statement = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )
    headers = {"content-type": 'application/cose; cose-type="cose-sign1"'}
    refused = await running.http.post("/v1/statements", content=statement.raw, headers=headers)
    assert code(refused) == (409, "envelope_missing")
    assert running.ledger.submissions == []


async def test_a_missing_envelope_fails_only_its_own_statement_in_a_sequence_or_stream(running: ServedGateway) -> None:
    import grpc.aio

    from comity._api.proto.gateway_pb2_grpc import GatewayStub

    payload = {"content": {"envelope_sha256": bytes(32)}}
    needy = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )
    plain = signed_statement(running.people[TRUCK])
    headers = {"content-type": "application/cbor-seq"}
    response = await running.http.post("/v1/statements", content=needy.raw + plain.raw, headers=headers)
    refused, accepted = response.json()["results"]
    assert (refused["state"], refused["problem"]["type"]) == ("refused", type_of("envelope_missing"))
    assert accepted["state"] in ("committed", "final")
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        call = GatewayStub(channel).Submit(iter([wire.SubmitRequest(statements=[needy.raw, plain.raw])]))
        problems = {status.id: status.problem async for reply in call for status in reply.statuses}
    assert problems[needy.id] == "envelope_missing"
    assert problems[plain.id] == ""


async def test_an_envelope_must_be_sealed_to_a_key_of_each_authority(running: ServedGateway) -> None:
    publish_keys(running)
    only_home = sealed({"kz-kgd": KZ.public})
    assert code(await put(running, DECLARANT, only_home, ENVELOPE.media_type)) == (422, "envelope_not_sealed_to_all")
    stranger = sealed({"kz-kgd": KZ.public, "cn-gacc": EnvelopePrivateKey.generate().public})
    assert code(await put(running, DECLARANT, stranger, ENVELOPE.media_type)) == (422, "envelope_not_sealed_to_all")


@pytest.mark.parametrize(("ago_s", "taken"), [(3_599, True), (3_601, False)])
async def test_a_replaced_key_is_accepted_for_the_maximum_age_of_a_statement(
    running: ServedGateway, ago_s: int, taken: bool
) -> None:
    """The maximum age is a governed parameter."""
    running.ledger.records[parameter_key("iat_skew_hard_s")] = encode_parameter(3_600)
    old = EnvelopePrivateKey.generate()
    replaced_ms = int((time.time() - ago_s) * 1000)
    publish_keys(running)
    record = EnvelopeKeys("cn-gacc").published(old.public, 1_000, "cn-gacc/registrar", bytes(32))
    record = record.published(CN.public, replaced_ms, "cn-gacc/registrar", bytes(32))
    running.ledger.records[envelope_keys_key("cn-gacc")] = record.encode()
    response = await put(running, DECLARANT, sealed({"kz-kgd": KZ.public, "cn-gacc": old.public}), ENVELOPE.media_type)
    if taken:
        assert response.status_code == 201
    else:
        assert code(response) == (422, "envelope_not_sealed_to_all")
        assert "cn-gacc: is sealed to an old key" in response.json()["detail"]
        assert CN.kid.hex() in response.json()["detail"]


async def test_the_keys_are_shown_to_all_with_the_statement_that_published_each(running: ServedGateway) -> None:
    empty = EnvelopeKeysDocument.model_validate((await running.http.get("/v1/envelope-keys")).json())
    assert {(a.authority, len(a.keys)) for a in empty.authorities} == {("cn-gacc", 0), ("kz-kgd", 0)}
    publish_keys(running)
    assert code(await running.http.get("/v1/envelope-keys")) == (503, "state_not_final")
    await grow(running, 1)
    shown = EnvelopeKeysDocument.model_validate((await running.http.get("/v1/envelope-keys")).json())
    assert {a.authority: a.keys[-1].public for a in shown.authorities} == {n: k.hex() for n, k in KEYS.items()}


async def test_any_participant_may_read_and_prove_the_publication_of_a_key(running: ServedGateway) -> None:
    payload = {"authority": "cn-gacc", "key": CN.public}
    registrar = PrivateKey.generate(EDDSA)
    statement = signed_statement(
        registrar,
        kind="registry.publish_envelope_key",
        iss="cn-gacc/registrar",
        sub="cn-gacc/registrar",
        payload=payload,
    )
    running.ledger.append(statement.raw)
    response = await running.http.get(f"/v1/statements/{statement.id_hex}", headers=running.auth(DECLARANT))
    assert response.status_code == 200


async def test_only_the_gateways_own_authority_may_delete(running: ServedGateway) -> None:
    await put(running, TRUCK, BATCH)
    path = f"/v1/attachments/{sha(BATCH)}"
    for who in ("cn-gacc/system", TRUCK, "kz/auditor"):
        assert code(await running.http.delete(path, headers=running.auth(who))) == (404, "not_found")
    officer = running.auth("kz-kgd/officer")
    assert (await running.http.delete(path, headers=officer)).status_code == 200
    assert code(await running.http.delete(path, headers=officer)) == (404, "not_found")
    assert code(await get(running, TRUCK, BATCH)) == (404, "not_found")


async def test_metrics_count_stored_and_damaged_files(running: ServedGateway) -> None:
    await put(running, TRUCK, BATCH)
    text = (await running.http.get(running.metrics_url)).text
    assert 'comity_gateway_attachments{kind="telemetry"} 1.0' in text
    assert f'comity_gateway_attachment_bytes{{kind="telemetry"}} {float(len(BATCH))}' in text
    assert "comity_gateway_attachments_damaged 0.0" in text


def _client(key: PrivateKey, answers: Iterator[httpx.Response], seen: list[httpx.Request]) -> Client:
    def handle(request: httpx.Request) -> httpx.Response:
        seen.append(request)
        return next(answers)

    signer = TokenSigner(key, participant=TRUCK, origin=ORIGIN, genesis_sha256=bytes(32))
    transport = httpx.MockTransport(handle)
    return Client("http://gateway", signer=signer, transport=transport, sleep=lambda seconds: None)


def test_the_client_retries_and_rejects_bytes_with_a_wrong_hash() -> None:
    seen: list[httpx.Request] = []
    kept: dict[str, Any] = {"sha256": sha(BATCH), "kind": "telemetry", "size_bytes": 1, "new": True}
    answers = [
        httpx.Response(503),
        httpx.Response(201, json=kept),
        httpx.Response(200, content=BATCH),
        httpx.Response(200, content=BATCH + b"\0"),
        httpx.Response(404),
    ]
    with _client(PrivateKey.generate(EDDSA), iter(answers), seen) as client:
        assert client.put_attachment(TELEMETRY.media_type, BATCH)
        assert client.attachment(sha(BATCH), statement_id="ab" * 32) == BATCH
        with pytest.raises(UnexpectedAnswer, match="hash of the bytes"):
            client.attachment(sha(BATCH))
        with pytest.raises(NotFound):
            client.attachment(sha(BATCH))
    assert [(request.method, request.url.raw_path.decode()) for request in seen[:3]] == [
        ("PUT", f"/v1/attachments/{sha(BATCH)}"),
        ("PUT", f"/v1/attachments/{sha(BATCH)}"),
        ("GET", f"/v1/attachments/{sha(BATCH)}?statement={'ab' * 32}"),
    ]
    assert all(request.headers["authorization"].startswith("Bearer ") for request in seen)


async def test_a_file_expires_only_when_the_cosigners_clocks_agree(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    await put(running, TRUCK, BATCH)
    now_s, finality = int(time.time()), running.gateway.pool.finality
    later_s = now_s + 3_650 * 86_400
    monkeypatch.setattr(running.gateway.attaching.store, "_clock", lambda: later_s)

    def cosigned(size: int, *times_s: int) -> None:
        checkpoint = Checkpoint(ORIGIN, size, bytes(32))
        lines = [cosign(running.ledger.signer, f"v-{number}", checkpoint, at_s) for number, at_s in enumerate(times_s)]
        log_line = log_signature(running.ledger.signer, checkpoint)
        finality.advance(size, format_note(Note(checkpoint_body(checkpoint), (log_line, *lines))))

    async def survives_a_sweep():
        # The gateway also sweeps by itself, so the number that this sweep deletes says nothing.
        await running.gateway.attaching.sweep()
        return running.gateway.attaching.store.entry(hashlib.sha256(BATCH).digest()) is not None

    assert await survives_a_sweep()  # no cosignature has given a time yet
    cosigned(1_000, later_s, now_s)
    assert await survives_a_sweep()
    cosigned(1_001, later_s, later_s)
    assert not await survives_a_sweep()


async def test_one_route_returns_all_items_whether_inline_or_in_a_goods_list(running: ServedGateway) -> None:
    content, goods = fold(UCR, large.content(count=999, chars=60), large.salts())
    record = declaration(carrier="kz/carrier/sary")
    put_declaration(running.ledger, replace(record, content=content_of(content)))

    async def items(who: str) -> httpx.Response:
        return await running.http.get(f"/v1/declarations/{UCR}/goods", headers=running.auth(who))

    assert code(await items("kz-kgd/officer")) == (404, "attachment_not_copied")
    assert (await put(running, DECLARANT, goods.encode(), GOODS.media_type)).status_code == 201
    for who in ("kz-kgd/officer", "cn-gacc/system", "kz/carrier/sary"):
        found = GoodsItems.model_validate((await items(who)).json())
        assert (len(found.items), found.items[998]) == (999, large.items(chars=60)[998])
    assert code(await items("cn/carrier/receiver")) == (404, "not_found")
    put_declaration(running.ledger, replace(record, content=content_of(large.content(count=2))))
    assert (await items("kz-kgd/officer")).json()["items"] == large.items(2)


async def test_all_envelopes_of_a_declaration_are_found_deleted_and_not_accepted_again(running: ServedGateway) -> None:
    """Each version has its own; one that was refused has none on the log."""
    publish_keys(running)
    first, second, refused = sealed(), sealed(), sealed()
    for envelope in (first, second, refused):
        await put(running, DECLARANT, envelope, ENVELOPE.media_type)
    for kind, envelope in (("declaration.lodge", first), ("declaration.request_amendment", second)):
        payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
        running.ledger.append(signed_statement(running.people[DECLARANT], kind=kind, sub=UCR, payload=payload).raw)

    async def about(who: str) -> httpx.Response:
        return await running.http.get("/v1/attachments", params={"about": UCR}, headers=running.auth(who))

    assert code(await about(DECLARANT)) == (404, "not_found")
    found = AttachmentsAbout.model_validate((await about("kz-kgd/officer")).json()).attachments
    assert {(each.sha256, each.state, each.on_ledger) for each in found} == {
        (sha(first), "kept", True),
        (sha(second), "kept", True),
        (sha(refused), "kept", False),
    }
    officer = running.auth("kz-kgd/officer")
    for each in found:
        assert (await running.http.delete(f"/v1/attachments/{each.sha256}", headers=officer)).status_code == 200
    assert code(await put(running, DECLARANT, first, ENVELOPE.media_type)) == (410, "attachment_deleted")
    assert {each["state"] for each in (await about("cn-gacc/system")).json()["attachments"]} == {"deleted"}


async def test_a_file_erased_in_advance_is_not_accepted_from_another_gateway(running: ServedGateway) -> None:
    """So a gateway that has lost its folder does not get back what it had erased."""
    publish_keys(running)
    envelope = sealed()
    payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
    running.ledger.append(
        signed_statement(running.people[DECLARANT], kind="declaration.lodge", sub=UCR, payload=payload).raw
    )
    officer = running.auth("kz-kgd/officer")
    (named,) = (await running.http.get("/v1/attachments", params={"about": UCR}, headers=officer)).json()["attachments"]
    assert (named["sha256"], named["state"]) == (sha(envelope), "absent")
    blocked = await running.http.delete(f"/v1/attachments/{sha(envelope)}?absent=true", headers=officer)
    assert blocked.status_code == 200
    assert code(await put(running, "kz-kgd/officer", envelope, ENVELOPE.media_type)) == (410, "attachment_deleted")


async def test_a_declaration_can_be_corrected_after_its_envelope_was_deleted(running: ServedGateway) -> None:
    publish_keys(running)
    envelope = sealed()
    await put(running, DECLARANT, envelope, ENVELOPE.media_type)
    payload = {"content": {"envelope_sha256": hashlib.sha256(envelope).digest()}}
    lodged = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload=payload
    )
    running.ledger.append(lodged.raw)
    headers = running.auth("kz-kgd/officer")
    assert (await running.http.delete(f"/v1/attachments/{sha(envelope)}", headers=headers)).status_code == 200
    officer = running.people["kz-kgd/officer"]
    for sub, expected in ((UCR, 200), ("24KZKGDASTYK000000001", 409)):
        corrected = signed_statement(
            officer, kind="declaration.control_result", iss="kz-kgd/officer", sub=sub, payload=payload
        )
        response = await running.http.post(
            "/v1/statements", content=corrected.raw, headers={"content-type": "application/cose"}
        )
        assert response.status_code == expected


async def test_signing_a_telemetry_hash_for_another_movement_gives_no_access_to_it(running: ServedGateway) -> None:
    """The truck uploads it to one gateway, and customs copy it to the other."""
    own, other = "kz/truck/t-001", "kz/truck/t-002"
    copied = encode_telemetry([Fix(9_000, 1, 2, 3)])
    put_movement(running.ledger, movement(MRNS[0]))
    put_movement(running.ledger, replace(movement(MRNS[1]), truck=other))
    for batch in (BATCH, copied):
        payload = {"batch": batch_payload(batch)}
        statement = signed_statement(running.people[own], sub=MRNS[0], payload=payload)
        theft = signed_statement(running.people[other], iss=other, sub=MRNS[1], payload=payload)
        for each in (statement, theft):
            running.ledger.append(each.raw)
        if batch is BATCH:
            await put(running, own, batch)
        else:
            headers = {**running.auth("cn-gacc/system"), "content-type": TELEMETRY.media_type}
            path = f"/v1/attachments/{sha(batch)}?statement={statement.id_hex}"
            assert (await running.http.put(path, content=batch, headers=headers)).status_code == 201
        assert (await get(running, "kz/carrier/sary", batch, statement.id_hex)).status_code == 200
        assert code(await get(running, other, batch, theft.id_hex)) == (404, "not_found")


@pytest.mark.parametrize("left_by", ["kz/terminal/gate-1", "cn-gacc/system"])
async def test_telemetry_uploaded_by_others_belongs_to_the_subject_that_named_it_first(
    running: ServedGateway, left_by: str
) -> None:
    """It was uploaded by a terminal for a truck, or copied by an older release that recorded no subject."""
    thief = "kz/truck/t-002"
    put_movement(running.ledger, movement(MRNS[0]))
    put_movement(running.ledger, replace(movement(MRNS[1]), truck=thief))
    payload = {"batch": batch_payload(BATCH)}
    statement = signed_statement(running.people[TRUCK], sub=MRNS[0], payload=payload)
    theft = signed_statement(running.people[thief], iss=thief, sub=MRNS[1], payload=payload)
    for each in (statement, theft):
        running.ledger.append(each.raw)
    assert (await put(running, left_by, BATCH)).status_code == 201
    assert code(await get(running, thief, BATCH, theft.id_hex)) == (404, "not_found")
    for _ in range(2):  # looked up once, then stored
        assert (await get(running, "kz/carrier/sary", BATCH, statement.id_hex)).status_code == 200
    assert running.gateway.attaching.store.subjects(hashlib.sha256(BATCH).digest()) == {MRNS[0]}
    # An erasure about the one movement does not take the other's track.
    for mrn, expected in ((MRNS[0], [sha(BATCH)]), (MRNS[1], [])):
        found = await running.http.get("/v1/attachments", params={"about": mrn}, headers=running.auth("kz-kgd/officer"))
        assert [each["sha256"] for each in found.json()["attachments"]] == expected


async def test_strangers_learn_nothing_of_envelopes(running: ServedGateway, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.gateway.files.service.KEY_LOOKUP_PAUSE_S", 0.01)
    publish_keys(running)
    envelope = seal_envelope("24KZKGDASTYK000000001", OPENINGS, KEYS).encode()
    await put(running, DECLARANT, envelope, ENVELOPE.media_type)
    for iss in (DECLARANT, "kz/declarant/nobody"):
        answers = []
        for digest in (hashlib.sha256(envelope).digest(), bytes(32)):
            payload = {"content": {"envelope_sha256": digest}}
            statement = signed_statement(
                PrivateKey.generate(EDDSA), kind="declaration.lodge", iss=iss, sub=UCR, payload=payload
            )
            headers = {"content-type": "application/cose"}
            response = await running.http.post("/v1/statements", content=statement.raw, headers=headers)
            answers.append({**response.json(), "id": ""})
        assert answers[0] == answers[1]
        assert answers[0]["type"] == type_of("key_unknown")


async def test_a_large_declaration_can_be_corrected_after_its_goods_list_was_deleted(running: ServedGateway) -> None:
    """Only with the earlier summary of the list, because a new one could not be checked."""
    content, goods = fold(UCR, large.content(count=120), large.salts())
    lodged = signed_statement(
        running.people[DECLARANT], kind="declaration.lodge", iss=DECLARANT, sub=UCR, payload={"content": content}
    )
    running.ledger.append(lodged.raw)
    await put(running, DECLARANT, goods.encode(), GOODS.media_type)
    path = f"/v1/attachments/{sha(goods.encode())}"
    assert (await running.http.delete(path, headers=running.auth("kz-kgd/officer"))).status_code == 200
    other = {**content, "goods_list": {**content["goods_list"], "mass_g": 1}}
    for said, expected in ((content, 200), (other, 409)):
        corrected = signed_statement(
            running.people["kz-kgd/officer"],
            kind="declaration.control_result",
            iss="kz-kgd/officer",
            sub=UCR,
            payload={"content": said},
        )
        headers = {"content-type": "application/cose"}
        response = await running.http.post("/v1/statements", content=corrected.raw, headers=headers)
        assert response.status_code == expected
