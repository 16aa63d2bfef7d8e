"""Standard formats over HTTP: access, content negotiation, and importing declarations from XML."""

import asyncio
import json
import socket
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from comity._api.client.http import AsyncClient, Client, TokenSigner
from comity._api.documents.formats.epcis.document import movement_document
from comity._api.documents.formats.wco.notifications import notifications_document
from comity._api.documents.history import read_archive
from comity._api.gateway.models.records import ImportReport
from comity._api.gateway.routes.records import formats
from comity._api.gateway.routes.records.formats import EPCIS, JSON, JSON_LD, XML, preferred_media_type
from comity._api.gateway.work_queues import MAX_CONCURRENT_DOCUMENTS
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import code_of, type_of
from comity._contracts.declaration.record import number_key
from comity._ledger.cbor import encode
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.entry import BlockRecord
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.formats.wco import lodged, request
from tests.support.gateway.fake_validator import BLOCK_TIME_MS, ORIGIN
from tests.support.gateway.people import MRNS, UCR, declaration, movement, put_declaration, put_movement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import write_archive
from tests.support.waiting import PATIENCE_S, until

MRN = MRNS[0]
OFFICER = "kz-kgd/officer"
SIDES = {"home": "kz-kgd", "partner": "cn-gacc"}
REASON = "<Amendment><ChangeReasonCode>1</ChangeReasonCode></Amendment>"


async def tell(running: ServedGateway, held_back: int = 0) -> None:
    """Puts a movement and its declaration on the log, and what the state says of them beside it."""
    put_declaration(running.ledger, declaration())
    put_movement(running.ledger, movement(MRN))
    running.ledger.finalise_at_once = False
    for number, step in enumerate(tales.DECLARATION):
        running.ledger.append(tales.signed(number, step, UCR).raw)
    for number, step in enumerate(tales.ESCORT):
        running.ledger.append(tales.signed(number, step, MRN).raw)
    running.ledger.finalise(len(running.ledger.entries) - held_back)
    async with asyncio.timeout(PATIENCE_S):
        await running.gateway.pool.finality.beyond(running.ledger.final_size - 1)


@pytest.mark.parametrize(
    ("accept", "chosen"),
    [
        ("", JSON),
        ("*/*", JSON),
        ("text/html", JSON),
        (EPCIS, EPCIS),
        ("application/ld+json", JSON_LD),
        ("application/json;q=0.5, application/vnd.gs1.epcis+json", EPCIS),
        ("application/vnd.gs1.epcis+json;q=0.5, application/json", JSON),
        ("Application/LD+JSON ; q=1.0", JSON_LD),
        ("application/ld+json;q=0", JSON),
        ("application/ld+json;q=nan", JSON),
        ("application/ld+json;q=1e9", JSON),
        ("application/ld+json;q=\xb2", JSON),
        (";;;,,,q=,", JSON),
        ("," * 5000 + EPCIS, JSON),
    ],
)
def test_the_accept_header_selects_the_format_and_invalid_values_are_ignored(accept: str, chosen: str) -> None:
    assert preferred_media_type(accept, (JSON, EPCIS, JSON_LD)) == chosen


async def test_a_movement_is_returned_as_epcis_events_on_request(running: ServedGateway) -> None:
    await tell(running)
    officer = running.auth(OFFICER)
    plain = await running.http.get(f"/v1/movements/{MRN}", headers=officer)
    assert plain.json()["record"]["mrn"] == MRN
    for media_type in (EPCIS, JSON_LD):
        events = await running.http.get(f"/v1/movements/{MRN}", headers=officer | {"accept": media_type})
        assert events.headers["content-type"] == media_type
        assert len({e["comity:entry"] for e in events.json()["epcisBody"]["eventList"]}) == len(tales.ESCORT)
        own = await running.http.get(f"/v1/movements/{MRN}/events", headers=officer)
        assert own.content == events.content


async def test_the_document_contains_only_final_entries(running: ServedGateway) -> None:
    await tell(running, held_back=4)
    history = await formats.history_of(running.gateway, MRN)
    assert (await running.http.get(f"/v1/movements/{MRN}/events", headers=running.auth(OFFICER))).content == (
        movement_document(MRN, history)
    )
    assert all(recorded.index < history.size for recorded in history.entries)


async def test_a_declarations_decisions_are_returned_as_wco_responses_on_request(running: ServedGateway) -> None:
    await tell(running)
    officer = running.auth(OFFICER)
    asked = await running.http.get(f"/v1/declarations/{UCR}", headers=officer | {"accept": XML})
    assert asked.headers["content-type"].partition(";")[0] == XML
    assert [e.tag.partition("}")[2] for e in ElementTree.fromstring(asked.text)].count("Response") == 4
    own = await running.http.get(f"/v1/declarations/{UCR}/notifications", headers=officer)
    assert own.content == asked.content
    assert (await running.http.get(f"/v1/declarations/{UCR}", headers=officer)).json()["record"]["ucr"] == UCR


async def test_before_the_first_decision_there_is_a_problem_with_a_code_of_its_own(running: ServedGateway) -> None:
    put_declaration(running.ledger, declaration())
    running.ledger.append(tales.signed(0, tales.DECLARATION[0], UCR).raw)
    response = await running.http.get(f"/v1/declarations/{UCR}/notifications", headers=running.auth(OFFICER))
    assert (response.status_code, response.json()["type"]) == (404, type_of("no_decision_yet"))


async def test_documents_have_the_same_access_as_their_record(running: ServedGateway) -> None:
    await tell(running)
    stranger = running.auth("kz/declarant/other")
    for path in (f"/v1/movements/{MRN}", f"/v1/movements/{MRN}/events"):
        response = await running.http.get(path, headers=stranger | {"accept": EPCIS})
        assert (response.status_code, response.json()["type"]) == (404, type_of("not_found"))
    for path in (f"/v1/declarations/{UCR}", f"/v1/declarations/{UCR}/notifications"):
        response = await running.http.get(path, headers=stranger | {"accept": XML})
        assert (response.status_code, response.json()["type"]) == (404, type_of("not_found"))
    for path in (f"/v1/movements/{MRN}/events", f"/v1/declarations/{UCR}/notifications"):
        assert (await running.http.get(path)).status_code == 401


async def test_malformed_identifiers_are_refused(running: ServedGateway) -> None:
    for path in ("/v1/movements/19GBCKKCQSXV2FGVA9/events", "/v1/declarations/lower/notifications"):
        response = await running.http.get(path, headers=running.auth(OFFICER))
        assert (response.status_code, response.json()["type"]) == (400, type_of("bad_identifier"))


async def test_a_declaration_in_xml_comes_back_as_a_payload_with_its_report(running: ServedGateway) -> None:
    headers = running.auth("kz/declarant/astyk") | {"content-type": "application/xml; charset=utf-8"}
    response = await running.http.post("/v1/import", params=SIDES, content=lodged(), headers=headers)
    report = ImportReport.model_validate(response.json())
    assert (report.ready, report.kind, report.subject) == (True, "declaration.lodge", "KZ-AGRO-2026/77")
    assert len(report.elements) == sum(report.fates.values())
    assert running.ledger.submissions == []
    without = await running.http.post("/v1/import", content=lodged(), headers=headers)
    assert ImportReport.model_validate(without.json()).payload == report.payload  # the sides follow from the country


async def test_a_national_number_resolves_to_its_declaration_if_the_caller_may_see_it(running: ServedGateway) -> None:
    put_declaration(running.ledger, declaration())
    running.ledger.records[number_key("KZ", "19GBCKKCQSXV2FGVA8")] = encode([UCR])
    raw = request("INV", REASON)
    for who, subject in (("kz/declarant/astyk", UCR), ("kz/declarant/other", None)):
        headers = running.auth(who) | {"content-type": XML}
        report = ImportReport.model_validate(
            (await running.http.post("/v1/import", content=raw, headers=headers)).json()
        )
        assert (report.ready, report.subject) == (subject is not None, subject), who


@pytest.mark.parametrize(
    ("raw", "media_type", "status", "code"),
    [
        (b"<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>", XML, 400, "bad_document"),
        (b"", XML, 400, "empty_body"),
        (b" " * (formats.IMPORT_MAX_BYTES + 1), XML, 413, "too_large"),
        (b"{}", "application/json", 415, "unsupported_media_type"),
        (b"<a/>", "", 415, "unsupported_media_type"),
    ],
    ids=["doctype", "empty", "large", "json", "untyped"],
)
async def test_a_file_that_is_not_a_declaration_is_refused(
    running: ServedGateway, raw: bytes, media_type: str, status: int, code: str
) -> None:
    headers = running.auth("kz/declarant/astyk") | {"content-type": media_type}
    response = await running.http.post("/v1/import", content=raw, headers=headers)
    assert (response.status_code, response.json()["type"]) == (status, type_of(code))


async def test_both_clients_give_the_same_documents_and_reports(running: ServedGateway) -> None:
    await tell(running)
    key = running.people["kz/declarant/astyk"]
    signer = TokenSigner(key, participant="kz/declarant/astyk", origin=ORIGIN)

    def ask() -> tuple[bytes, bytes, dict[str, Any]]:
        with Client(running.url, signer=signer) as client:
            report = client.import_declaration(lodged(), **SIDES)
            return client.movement_events(MRN), client.notifications(UCR), report

    blocking = await asyncio.to_thread(ask)
    async with AsyncClient(running.url, signer=signer) as client:
        report = await client.import_declaration(lodged(), **SIDES)
        assert blocking == (await client.movement_events(MRN), await client.notifications(UCR), report)
    assert report["ready"] is True
    officer = running.auth(OFFICER)
    assert blocking[0] == (await running.http.get(f"/v1/movements/{MRN}/events", headers=officer)).content


async def test_slow_document_uploads_hold_few_slots_and_release_them(running: ServedGateway) -> None:
    more = asyncio.Event()
    headers = running.auth("kz/declarant/astyk") | {"content-type": XML}

    async def slowly() -> AsyncIterator[bytes]:
        yield b"<"
        await more.wait()
        yield b"a/>"

    async def send(content: Any) -> tuple[int, str]:
        response = await running.http.post("/v1/import", content=content, headers=headers)
        return response.status_code, code_of(response.json()["type"])

    slow = [asyncio.create_task(send(slowly())) for _ in range(2)]
    await until(lambda: running.gateway.attaching.receiving >= 2)
    assert await send(b"<a/>") == (429, "overloaded")
    more.set()
    assert {await task for task in slow} == {(400, "bad_document")}
    assert await send(b"<a/>") == (400, "bad_document")


async def test_the_number_of_documents_built_concurrently_is_limited(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    await tell(running)
    making, most = 0, 0
    history_of = formats.history_of

    async def counted(gateway: Any, subject: str) -> Any:
        nonlocal making, most
        making += 1
        most = max(most, making)
        try:
            await asyncio.sleep(0)
            return await history_of(gateway, subject)
        finally:
            making -= 1

    monkeypatch.setattr(formats, "history_of", counted)
    path, callers = f"/v1/movements/{MRN}/events", [OFFICER, "cn-gacc/system"]
    answers = await asyncio.gather(*(running.http.get(path, headers=running.auth(each)) for each in callers * 2))
    assert {answer.status_code for answer in answers} == {200}
    assert most == MAX_CONCURRENT_DOCUMENTS


async def test_importing_needs_a_token(running: ServedGateway) -> None:
    response = await running.http.post("/v1/import", content=lodged(), headers={"content-type": XML})
    assert response.status_code == 401


async def test_the_gateway_gives_what_the_offline_export_writes_of_an_archive_byte_for_byte(
    running: ServedGateway, tmp_path: Path
) -> None:
    put_declaration(running.ledger, declaration())
    put_movement(running.ledger, movement(MRN))
    statements = [tales.signed(number, step, UCR) for number, step in enumerate(tales.DECLARATION)]
    statements += [tales.signed(number, step, MRN) for number, step in enumerate(tales.ESCORT)]
    entries: list[tuple[bytes, int]] = [(c.genesis().encode(), 0)]
    for height, statement in enumerate(statements, 1):
        record = BlockRecord(height, BLOCK_TIME_MS + height, len(entries), 1, bytes(32), bytes(32), "kz-kgd-1")
        entries += [(statement.raw, height), (record.encode(), height)]
    running.ledger.entries = entries
    running.ledger.finalise()
    async with asyncio.timeout(PATIENCE_S):
        await running.gateway.pool.finality.beyond(len(entries) - 1)
    world = ToyChain()
    write_archive(tmp_path, [raw for raw, _ in entries], world)
    officer = running.auth(OFFICER)
    events = await running.http.get(f"/v1/movements/{MRN}/events", headers=officer)
    assert events.content == movement_document(MRN, read_archive(tmp_path, world.policy(), MRN))
    answers = await running.http.get(f"/v1/declarations/{UCR}/notifications", headers=officer)
    assert answers.content == notifications_document(UCR, read_archive(tmp_path, world.policy(), UCR))


async def test_an_imported_declaration_is_submitted_on_request_and_a_rejection_exits_with_1(
    running: ServedGateway, tmp_path: Path
) -> None:
    (tmp_path / "wheat.xml").write_bytes(lodged())
    (tmp_path / "key.pem").write_bytes(running.people["kz/declarant/astyk"].to_pem())
    signer = ("--key", tmp_path / "key.pem", "--as", "kz/declarant/astyk", "--open", "--submit", running.url, "--json")
    command = ("import", tmp_path / "wheat.xml", "--home", "kz-kgd", "--partner", "cn-gacc", *signer)
    sent = await asyncio.to_thread(run_command, *command, "--out", tmp_path / "a")
    (report,) = json.loads(sent.stdout)["documents"]
    assert (sent.exit_code, report["state"]) == (0, "final")
    statement = parse_statement((tmp_path / "a" / "wheat.cose").read_bytes())
    assert running.ledger.submissions == [statement.raw]
    running.ledger.decide = lambda raw: wire.Result(rejected=wire.Rejected(code=301, name="declaration_already_lodged"))
    refused = await asyncio.to_thread(run_command, *command, "--out", tmp_path / "b")
    (report,) = json.loads(refused.stdout)["documents"]
    assert (refused.exit_code, report["state"], report["problem"]) == (1, "failed", "rejected")


async def test_an_unreachable_gateway_makes_an_import_exit_with_3_and_keep_the_signed_statement(
    running: ServedGateway, tmp_path: Path
) -> None:
    (tmp_path / "wheat.xml").write_bytes(lodged())
    (tmp_path / "key.pem").write_bytes(running.people["kz/declarant/astyk"].to_pem())
    with socket.create_server(("127.0.0.1", 0)) as server:
        nobody = f"http://127.0.0.1:{server.getsockname()[1]}"
    signer = ("--key", tmp_path / "key.pem", "--as", "kz/declarant/astyk", "--open", "--submit", nobody)
    command = ("import", tmp_path / "wheat.xml", "--home", "kz-kgd", "--partner", "cn-gacc", *signer)
    result = await asyncio.to_thread(run_command, *command, "--out", tmp_path / "out")
    assert result.exit_code == 3
    assert (tmp_path / "out" / "wheat.cose").exists()
