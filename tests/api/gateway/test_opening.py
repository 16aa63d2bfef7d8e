"""A gateway with its authority's envelope key opens for its own officers and the declarant, and logs that first."""

import errno
import sqlite3
import time
from dataclasses import replace
from email.message import Message

import pytest

from comity._api.client.http import AsyncClient, NotCopied, TokenSigner
from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._api.documents.attachments.holds import sign_hold
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, PHOTO
from comity._api.documents.attachments.sealing import seal_content
from comity._api.gateway.files.models import DeclarationFiles, OpeningPage
from comity._api.gateway.files.opening_log import OpeningLog
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.commitments import Opening
from comity._contracts.declaration.record import content_of
from comity._contracts.kernel.plain_view import plain_json_view
from tests.api.gateway.document_support import (
    CARRIER,
    CN,
    CN_OFFICER,
    DECLARANT,
    INVOICE,
    KZ,
    KZ_OFFICER,
    OTHER_DECLARANT,
    PRIVATE_KEYS,
    PUBLIC_KEYS,
    corridor,
    home,
    problem,
)
from tests.support.contracts.samples import import_figures, usd, wheat
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.gateway.people import MRNS, OTHER_UCR, UCR, declaration, movement, put_declaration, put_movement

__all__ = ["corridor", "home"]  # fixtures
CONTENT, FILES = f"/v1/declarations/{UCR}/content", f"/v1/declarations/{UCR}/documents"


async def openings(side, who=KZ_OFFICER):
    page = OpeningPage.model_validate((await side.get(who, "/v1/openings")).json())
    return [(each.by, each.kind, each.purpose) for each in page.openings]


async def listed(side, who):
    return DeclarationFiles.model_validate((await side.get(who, FILES)).json()).files


async def submit(side, statement):
    return await side.http.post("/v1/statements", content=statement.raw, headers={"content-type": "application/cose"})


async def test_own_officers_and_the_declarant_read_and_each_opening_is_logged(corridor, home):
    lodged = await corridor.lodge(home)
    for who in (KZ_OFFICER, DECLARANT):
        assert (await home.get(who, lodged.path())).content == INVOICE.data
        assert (await home.get(who, CONTENT)).json()["content"] == plain_json_view(lodged.content)
    envelope, document = await listed(home, KZ_OFFICER)
    assert (envelope.kind, document.name, document.size_bytes) == ("envelope", INVOICE.name, len(INVOICE.data))
    assert await openings(home) == [
        (KZ_OFFICER, "document", "download"),
        (KZ_OFFICER, "envelope", "read"),
        (DECLARANT, "document", "download"),
        (DECLARANT, "envelope", "read"),
        (KZ_OFFICER, "names", "list"),
    ]
    assert home.metric("openings_total", kind="document") == 2
    stored = b"".join(path.read_bytes() for path in corridor.directory.rglob("*") if path.is_file())
    assert not any(secret in stored for secret in (b"594000", INVOICE.name.encode(), wheat()["consignee"].encode()))


async def test_nobody_else_gets_anything_opened(corridor, home):
    lodged = await corridor.lodge(home)
    for path in (lodged.path(), CONTENT):
        for who in (CN_OFFICER, "cn-gacc/system", "kz/auditor", f"{KZ}/registrar", CARRIER):
            assert problem(await home.get(who, path)) == (403, "not_yours_to_open"), who
        assert problem(await home.get(OTHER_DECLARANT, path)) == (404, "not_found")
    assert [each.name for each in await listed(home, CN_OFFICER)] == [None, None]
    assert await openings(home) == []
    for who in (CN_OFFICER, DECLARANT):
        assert problem(await home.get(who, "/v1/openings")) == (404, "not_found")


async def request_amendment(corridor, side, content, ucr=UCR):
    prepared = corridor.prepare(documents=(), content=content, ucr=ucr)
    payload = {"content": prepared.statement.payload["content"], "reason": "Price"}
    request = replace(prepared, statement=corridor.sign(DECLARANT, "declaration.request_amendment", ucr, payload))
    await side.upload(request)
    return request


async def test_a_requested_amendment_is_opened_and_logged_like_the_present_content(corridor, home):
    lodged = await corridor.lodge(home)
    request = await request_amendment(corridor, home, {**wheat(), "value": usd(700_000)})
    path = f"{CONTENT}?statement={request.statement.id_hex}"
    assert problem(await home.get(KZ_OFFICER, path)) == (404, "not_found"), "the ledger has not accepted it"
    corridor.ledger.append(request.statement.raw)
    answer = (await home.get(KZ_OFFICER, path)).json()
    assert (answer["statement"], answer["content"]) == (request.statement.id_hex, plain_json_view(request.content))
    earlier = (await home.get(DECLARANT, f"{CONTENT}?statement={lodged.statement.id_hex}")).json()
    assert earlier["content"] == plain_json_view(lodged.content)
    for who in (CN_OFFICER, "kz/auditor", CARRIER):
        assert problem(await home.get(who, path)) == (403, "not_yours_to_open"), who
    assert await openings(home) == [(KZ_OFFICER, "envelope", "read"), (DECLARANT, "envelope", "read")]


async def test_only_a_content_of_the_same_declaration_is_opened_by_its_statement(corridor, home):
    await corridor.lodge(home)
    other = await corridor.lodge(home, ucr=OTHER_UCR, who=OTHER_DECLARANT)
    registration = corridor.record(KZ_OFFICER, "declaration.register", UCR, {})
    for statement in (other.statement, registration):
        assert problem(await home.get(DECLARANT, f"{CONTENT}?statement={statement.id_hex}")) == (404, "not_found")
    assert problem(await home.get(DECLARANT, f"{CONTENT}?statement=17")) == (400, "bad_request")
    assert await openings(home) == []


@pytest.mark.parametrize("items", [1, 150])
async def test_a_correction_is_sealed_and_comes_back_as_it_will_be_opened(home, items):
    goods = [{"hs": "100199", "description": f"Wheat {n}", "value": usd(n + 1)} for n in range(items)]
    content = {"consignor": "A", "consignee": "B", "origin": "KZ", "destination": "CN", "gross_mass_g": 1_000}
    content |= {"goods": goods, "containers": []}

    def seal(kind, payload):
        draft = {"kind": f"declaration.{kind}", "subject": UCR, "payload": payload}
        return home.http.post("/v1/seal/declaration", json=draft, headers=home.auth(KZ_OFFICER))

    answer = (await seal("correct", {"content": content, "reason": "Price", "version": 1})).json()
    assert ("consignee" in answer["payload"]["content"], answer["opened"]) == (False, content)
    assert problem(await seal("control_result", {"result": "corrected"})) == (400, "bad_request")


async def test_a_gateway_opens_nothing_unless_it_was_given_a_key(corridor):
    async with corridor.gateway(KZ, envelope_keys=()) as side:
        lodged = await corridor.lodge(side)
        for path in (lodged.path(), CONTENT):
            assert problem(await side.get(KZ_OFFICER, path)) == (409, "envelope_key_not_held")
        assert [(each.state, each.name) for each in await listed(side, DECLARANT)] == [("available", None)] * 2
        officer = await side.gateway.access.principal(KZ_OFFICER, corridor.people[KZ_OFFICER].public.kid)
        opened = await side.gateway.opener.declaration(officer, UCR, purpose="export", required=False)
        assert (opened.reason.code, "value" in opened.sealed) == ("envelope_key_not_held", True)
        assert ("value" in opened.content, opened.content["origin"]) == (False, "KZ")


async def test_nothing_is_returned_if_the_opening_cannot_be_logged(corridor, home, monkeypatch):
    lodged = await corridor.lodge(home)

    def full(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(OpeningLog, "append", full)
    for path in (lodged.path(), CONTENT, FILES):
        assert problem(await home.get(KZ_OFFICER, path)) == (429, "overloaded")


async def test_the_log_is_on_the_disk_before_the_answer_and_is_read_in_pages(corridor):
    async with corridor.gateway(KZ) as side:
        lodged = await corridor.lodge(side)
        for _ in range(3):
            await side.get(DECLARANT, lodged.path())
        other_reader = sqlite3.connect(corridor.directory / f"{KZ}-gateway" / "openings.sqlite")
        assert other_reader.execute("SELECT count(*) FROM openings").fetchone() == (3,)
        other_reader.close()
    async with corridor.gateway(KZ) as side:
        first = (await side.get(KZ_OFFICER, "/v1/openings?limit=2")).json()
        second = (await side.get(KZ_OFFICER, f"/v1/openings?limit=2&cursor={first['next']}")).json()
        assert (len(first["openings"]), len(second["openings"]), second["next"]) == (2, 1, None)
        assert (await side.get(KZ_OFFICER, "/v1/openings?about=other")).json()["openings"] == []


async def test_old_documents_stay_readable_after_the_key_is_replaced(corridor):
    old, new = PRIVATE_KEYS[KZ], EnvelopePrivateKey.generate()
    async with corridor.gateway(KZ, envelope_keys=(new, old)) as side:
        before = await corridor.lodge(side)
        corridor.publish(KZ, old.public, new.public)
        stale = seal_document(OTHER_UCR, INVOICE, PUBLIC_KEYS).raw
        assert problem(await side.put(DECLARANT, DOCUMENT, stale)) == (422, "envelope_not_sealed_to_all")
        after = await corridor.lodge(side, ucr=OTHER_UCR, keys={**PUBLIC_KEYS, KZ: new.public})
        for path in (before.path(), after.path(), CONTENT):
            assert (await side.get(KZ_OFFICER, path)).status_code == 200
    async with corridor.gateway(KZ, envelope_keys=(new,)) as side:
        assert problem(await side.get(KZ_OFFICER, before.path())) == (409, "envelope_key_not_held")
        assert (await side.get(KZ_OFFICER, after.path())).status_code == 200


async def test_every_sealable_field_of_999_items_is_opened(corridor, home):
    content = wheat()
    item = {name: value for name, value in content["goods"][0].items() if name != "gross_mass_g"}
    one_kilogram = {"mass_g": 1000, "quantities": [{"amount": "1", "unit": "KGM"}]}
    goods = [{**item, **one_kilogram, "description": f"партия {number}", "value": usd(number)} for number in range(999)]
    content = {name: value for name, value in content.items() if name != "net_mass_g"} | {"goods": goods}
    lodged = await corridor.lodge(home, content=content)
    assert "goods" not in lodged.statement.payload["content"]
    assert (await home.get(KZ_OFFICER, CONTENT)).json()["content"] == plain_json_view(lodged.content)
    assert [each.kind for each in await listed(home, KZ_OFFICER)] == ["envelope", "goods", "document"]


async def test_the_record_leads_to_the_present_version_and_earlier_documents_stay_readable(corridor, home):
    first = await corridor.lodge(home)
    corrected = Document("invoice-2.pdf", "application/pdf", b"%PDF-1.7 corrected")
    second = await corridor.lodge(home, documents=[corrected], content={**wheat(), "consignee": "another buyer"})
    waybill = seal_document(UCR, Document("cmr.png", "image/png", b"\x89PNG"), PUBLIC_KEYS)
    await home.put(KZ_OFFICER, DOCUMENT, waybill.raw)
    corridor.record(KZ_OFFICER, "declaration.attach", UCR, {"attachments": [waybill.sha256]})
    opened = (await home.get(DECLARANT, CONTENT)).json()
    assert (opened["statement"], opened["content"]["consignee"]) == (second.statement.id_hex, "another buyer")
    assert [(each.name, each.current, each.by) for each in await listed(home, DECLARANT)][1:] == [
        ("invoice-2.pdf", True, DECLARANT),
        (INVOICE.name, False, DECLARANT),
        ("cmr.png", True, KZ_OFFICER),
    ]
    assert (await home.get(DECLARANT, first.path())).content == INVOICE.data


async def test_a_document_that_was_swapped_in_the_store_is_not_listed_under_the_other_name(corridor, home):
    genuine = (await corridor.lodge(home)).documents[0]
    forged = seal_document(UCR, replace(INVOICE, name=INVOICE.name.upper()), PUBLIC_KEYS)
    assert len(forged.raw) == len(genuine.raw)
    blobs = home.gateway.attaching.store._blobs
    stored = blobs.read(genuine.sha256, 0, 2 * len(genuine.raw) + 4096).data
    blobs.write(genuine.sha256, stored.replace(genuine.raw, forged.raw))
    assert [(each.state, each.name) for each in await listed(home, DECLARANT)][1:] == [("unreadable", None)]


async def test_naming_the_files_of_another_declaration_opens_nothing(corridor, home):
    """The statement is put straight on the ledger, as a dishonest gateway could."""
    victim = await corridor.lodge(home)
    payload = victim.statement.payload
    thief = corridor.prepare(ucr=OTHER_UCR, who=OTHER_DECLARANT)
    thief.statement = corridor.sign(OTHER_DECLARANT, "declaration.lodge", OTHER_UCR, payload)
    thief.documents = victim.documents
    assert problem(await submit(home, thief.statement)) == (409, "document_missing")
    corridor.commit(thief)
    for path in (thief.path(), f"/v1/declarations/{OTHER_UCR}/content"):
        assert problem(await home.get(OTHER_DECLARANT, path)) == (409, "attachment_does_not_open")
    files = (await home.get(OTHER_DECLARANT, f"/v1/declarations/{OTHER_UCR}/documents")).json()["files"]
    assert [(each["state"], each["name"]) for each in files] == [("unreadable", None)] * 2
    sealed = f"/v1/attachments/{victim.documents[0].sha256.hex()}?statement="
    assert problem(await home.get(OTHER_DECLARANT, sealed + thief.statement.id_hex)) == (404, "not_found")
    put_movement(corridor.ledger, movement(MRNS[0]))
    as_photo = corridor.record(
        "kz/truck/t-001", "escort.incident", MRNS[0], {"photo_sha256": victim.documents[0].sha256}
    )
    for who, statement in (("kz/truck/t-001", as_photo), (CARRIER, victim.statement)):
        assert problem(await home.get(who, sealed + statement.id_hex)) == (404, "not_found")
    assert await openings(home) == []


async def test_a_document_that_no_statement_names_is_not_opened(corridor, home):
    await corridor.lodge(home)
    planted = seal_document(UCR, Document("forged.pdf", "application/pdf", b"%PDF forged"), PUBLIC_KEYS)
    await home.put(OTHER_DECLARANT, DOCUMENT, planted.raw)
    assert problem(await home.get(KZ_OFFICER, f"{FILES}/{planted.sha256.hex()}")) == (404, "not_found")
    assert len(await listed(home, KZ_OFFICER)) == 2


async def test_an_envelope_with_other_values_than_were_signed_is_reported(corridor, home):
    lodged = corridor.prepare(documents=())
    envelope = seal_envelope(UCR, [Opening("value", bytes(16), usd(1))], PUBLIC_KEYS)
    content = {**lodged.statement.payload["content"], "envelope_sha256": envelope.sha256}
    lodged.statement = corridor.sign(DECLARANT, "declaration.lodge", UCR, {"content": content})
    await home.put(DECLARANT, ENVELOPE, envelope.encode())
    corridor.commit(lodged)
    assert problem(await home.get(KZ_OFFICER, CONTENT)) == (409, "attachment_does_not_open")


async def test_the_values_of_an_import_declaration_are_opened_for_customs_only(corridor, home):
    await corridor.lodge(home)
    figures = import_figures(value=usd(600_000))
    sealed = seal_content(UCR, figures, ["goods/0/value"], PUBLIC_KEYS)
    await home.put(CN_OFFICER, ENVELOPE, sealed.envelope.encode())
    opener, access = home.gateway.opener, home.gateway.access
    officer, declarant = [
        await access.principal(who, corridor.people[who].public.kid) for who in (KZ_OFFICER, DECLARANT)
    ]
    assert await opener.figures(officer, UCR, sealed.content, purpose="compare") == figures
    with pytest.raises(Problem, match="not_yours_to_open"):
        await opener.figures(declarant, UCR, sealed.content, purpose="compare")
    assert await openings(home) == [(KZ_OFFICER, "envelope", "compare")]


@pytest.mark.parametrize("copied", [True, False])
async def test_an_imports_envelope_is_not_opened_for_a_declarant_who_names_it_in_an_amendment(corridor, home, copied):
    content = {name: value for name, value in wheat().items() if name != "attachments"}
    content["goods"][0]["value"] = usd(600_000)
    figures = seal_content(UCR, import_figures(value=usd(600_000)), ["goods/0/value"], PUBLIC_KEYS)
    own = seal_content(UCR, content, ["goods/0/value"], PUBLIC_KEYS)
    for who, sealed in ((CN_OFFICER, figures), (DECLARANT, own)):
        await home.put(who, ENVELOPE, sealed.envelope.encode())
    number = "940520261000000017"
    declared = corridor.record(
        CN_OFFICER, "declaration.declare_import", UCR, {"number": number, "figures": figures.content}
    )
    amended = own.content | {name: figures.content[name] for name in ("commitments", "envelope_sha256") if copied}
    amendment = corridor.record(DECLARANT, "declaration.request_amendment", UCR, {"reason": "x", "content": amended})
    record = replace(declaration(UCR, DECLARANT, CARRIER), content=content_of(amended), lodged_statement=amendment.id)
    imports = (ImportDeclaration(number, "declared", 1, declared.id, CN_OFFICER),)
    put_declaration(corridor.ledger, record.with_additions(imports=imports))
    await home.gateway.pool.finality.beyond(len(corridor.ledger.entries) - 1)
    assert (await home.get(KZ_OFFICER, CONTENT)).status_code == 200
    assert (await home.get(DECLARANT, CONTENT)).status_code == (403 if copied else 200)


async def test_only_sealed_documents_for_exactly_the_authorities_are_accepted(corridor, home):
    third = {**PUBLIC_KEYS, "a-bank": EnvelopePrivateKey.generate().public}
    for who, data, expected in (
        (DECLARANT, INVOICE.data, (400, "bad_attachment")),
        (DECLARANT, seal_document(UCR, INVOICE, third).raw, (400, "bad_attachment")),
        (DECLARANT, seal_document(UCR, INVOICE, {KZ: PUBLIC_KEYS[KZ]}).raw, (422, "envelope_not_sealed_to_all")),
        (CARRIER, seal_document(UCR, INVOICE, PUBLIC_KEYS).raw, (403, "not_yours_to_send")),
    ):
        assert problem(await home.put(who, DOCUMENT, data)) == expected
    assert len(home.gateway.attaching.store) == 0
    own_copy = seal_document(UCR, INVOICE, PUBLIC_KEYS, EnvelopePrivateKey.generate().public)
    assert (await home.put(DECLARANT, DOCUMENT, own_copy.raw)).status_code == 201


async def test_a_statement_is_accepted_only_once_its_documents_are_here(corridor, home):
    sealed = seal_document(UCR, INVOICE, PUBLIC_KEYS)
    attach = corridor.sign(DECLARANT, "declaration.attach", UCR, {"attachments": [sealed.sha256]})
    assert problem(await submit(home, attach)) == (409, "document_missing")
    await home.put(DECLARANT, DOCUMENT, sealed.raw)
    assert (await submit(home, attach)).is_success
    # An erased document does not stand in the way of a correction that repeats it.
    assert await home.erase(KZ_OFFICER, UCR) == [200]
    repeated = corridor.sign(KZ_OFFICER, "declaration.correct", UCR, {"content": {"attachments": [sealed.sha256]}})
    assert (await submit(home, repeated)).is_success


@pytest.mark.parametrize(
    ("name", "media_type", "saved_as", "served_as"),
    [
        ("发票 №1.pdf", "application/pdf", "发票 №1.pdf", "application/pdf"),
        ('x".html\r\nSet-Cookie: a=b', "text/html", "x_.html__Set-Cookie_ a=b", "application/octet-stream"),
        ("../../<script>;%00.svg", "image/svg+xml", "_script_;%00.svg", "application/octet-stream"),
        ("goods.csv", "text/csv", "goods.csv", "text/csv"),
    ],
)
async def test_a_document_is_always_a_download(corridor, home, name, media_type, saved_as, served_as):
    lodged = await corridor.lodge(home, documents=[Document(name, media_type, b"<script>alert(1)</script>")])
    headers = (await home.get(KZ_OFFICER, lodged.path())).headers
    parsed = Message()
    parsed["content-disposition"] = headers["content-disposition"]
    (_, _), (_, fallback), (_, encoded) = parsed.get_params(header="content-disposition")
    assert (parsed.get_content_disposition(), encoded[2].encode("latin-1").decode()) == ("attachment", saved_as)
    assert fallback.isascii()
    assert (headers["content-type"], headers["x-content-type-options"]) == (served_as, "nosniff")
    assert headers["content-security-policy"].startswith("sandbox;")
    assert ("set-cookie" in headers, headers["cache-control"]) == (False, "no-store")
    assert (await listed(home, KZ_OFFICER))[1].name == name


async def test_a_photo_is_a_download_too_and_can_be_fetched_in_parts(home):
    photo = b"\xff\xd8\xff<html>0123456789"
    path = f"/v1/attachments/{(await home.put(KZ_OFFICER, PHOTO, photo)).json()['sha256']}"
    whole = await home.get(KZ_OFFICER, path)
    assert whole.headers["content-disposition"].startswith("attachment;")
    assert whole.headers["x-content-type-options"] == "nosniff"
    for asked, first, last in (("0-3", 0, 3), ("9-", 9, 18), ("17-99", 17, 18)):
        part = await home.get(KZ_OFFICER, path, range=f"bytes={asked}")
        assert (part.status_code, part.content) == (206, photo[first : last + 1])
        assert part.headers["content-range"] == f"bytes {first}-{last}/19"
    assert problem(await home.get(KZ_OFFICER, path, range="bytes=19-")) == (416, "range_not_satisfiable")
    assert (await home.get(KZ_OFFICER, path, range="bytes=5-2")).content == photo
    assert problem(await home.get(CARRIER, path, range="bytes=19-")) == (404, "not_found")


async def test_not_copied_yet_is_told_only_to_those_who_may_read_the_file(corridor, home):
    lodged = await corridor.lodge(home)
    sealed = f"/v1/attachments/{lodged.documents[0].sha256.hex()}?statement={lodged.statement.id_hex}"
    async with corridor.gateway(CN) as partner:
        for who in (CN_OFFICER, DECLARANT):
            for path in (lodged.path(), CONTENT, sealed):
                answer = await partner.get(who, path)
                assert (problem(answer), answer.headers["retry-after"]) == ((404, "attachment_not_copied"), "5")
            assert [each.state for each in await listed(partner, who)] == ["not_copied"] * 2
        # The others get the same answer where the file is and where it is not.
        for who in (CARRIER, OTHER_DECLARANT):
            for path in (lodged.path(), CONTENT, FILES, sealed):
                here, there = await home.get(who, path), await partner.get(who, path)
                assert problem(here) == problem(there) != (404, "attachment_not_copied")
        signer = TokenSigner(corridor.people[CN_OFFICER], participant=CN_OFFICER, origin=ORIGIN, authority=CN)
        async with AsyncClient(partner.url, signer=signer) as client:
            with pytest.raises(NotCopied):
                await client.open_document(UCR, lodged.documents[0].sha256.hex())
            await partner.upload(lodged)
            assert await client.open_document(UCR, lodged.documents[0].sha256.hex()) == INVOICE


async def test_documents_are_erased_unless_they_are_held(corridor, home):
    lodged, held = await corridor.lodge(home), await corridor.lodge(home, ucr=OTHER_UCR)
    hold = sign_hold(
        corridor.people[KZ_OFFICER],
        iss=KZ_OFFICER,
        subject=OTHER_UCR,
        authority=KZ,
        reason="order 12",
        now_s=int(time.time()),
    )
    assert (await home.http.post("/v1/holds", content=hold.raw, headers=home.auth(KZ_OFFICER))).is_success
    assert await home.erase(KZ_OFFICER, OTHER_UCR) == [409, 409]
    assert (await home.get(KZ_OFFICER, held.path())).content == INVOICE.data
    assert await home.erase(KZ_OFFICER, UCR) == [200, 200]
    assert problem(await home.get(KZ_OFFICER, lodged.path())) == (410, "attachment_deleted")
    assert [(each.state, each.name) for each in await listed(home, DECLARANT)] == [("deleted", None)] * 2
    assert problem(await home.put(DECLARANT, DOCUMENT, lodged.documents[0].raw)) == (410, "attachment_deleted")


async def test_a_declarant_who_looked_before_lodging_reads_the_declaration_as_soon_as_it_is_final(corridor, home):
    lodged = corridor.prepare()
    await home.upload(lodged)
    assert problem(await home.get(DECLARANT, CONTENT)) == (404, "not_found")
    corridor.commit(lodged)
    await home.gateway.pool.finality.beyond(len(corridor.ledger.entries) - 1)
    assert (await home.get(DECLARANT, CONTENT)).status_code == 200
