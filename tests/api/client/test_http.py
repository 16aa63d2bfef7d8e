"""api/client/exchange.py without a socket, and the two clients of api/client/http.py against a real gateway."""

import asyncio
import base64
import json
import random
import ssl
import subprocess
import sys
from collections.abc import AsyncIterator, Callable, Iterator
from itertools import pairwise
from typing import Any

import httpx
import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._api.client import exchange
from comity._api.client.exchange import (
    Conversation,
    EventParser,
    GatewayDown,
    MalformedStatement,
    NoReply,
    NotAuthenticated,
    NotFinal,
    NotFound,
    Overloaded,
    Pause,
    ProblemError,
    Receipt,
    RejectedStatement,
    Reply,
    Request,
    Retry,
    Unavailable,
    UnexpectedAnswer,
    Unreachable,
    UntrueAnswer,
    UntrueStatement,
)
from comity._api.client.http import AsyncClient, Client
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import PROBLEMS, Problem
from comity._ledger.merkle import leaf_hash
from comity._ledger.tlog.receipt import format_transparent
from tests.api.client.http_support import signer
from tests.support.clock import Clock
from tests.support.contracts.corridor import MRN
from tests.support.gateway.fake_validator import pass_at, signed_statement
from tests.support.gateway.people import MRNS, UCR, declaration, movement, put_declaration, put_movement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.harnesses.signed_chain import crossed
from tests.support.ledger import corridor
from tests.support.proofs.proving import started
from tests.support.waiting import PATIENCE_S, until

PROBLEM_TYPE = {"content-type": "application/problem+json"}
RECEIPT = {
    "id": leaf_hash(b"raw").hex(),
    "state": "final",
    "index": 1,
    "height": 1,
    "block_time_ms": 1,
    "duplicate": False,
}


def converse(conversation: Conversation[Any], answers: list[Reply | NoReply]) -> tuple[Any, list[Request], list[float]]:
    """Runs a conversation against a script; returns result or exception, what was sent, how long it paused."""
    requests: list[Request] = []
    pauses: list[float] = []
    script = iter(answers)
    answer: Reply | NoReply | None = None
    try:
        while True:
            step = conversation.send(answer)
            answer = None
            if isinstance(step, Pause):
                pauses.append(step.seconds)
            else:
                requests.append(step)
                answer = next(script)
    except StopIteration as done:
        return done.value, requests, pauses
    except exchange.ClientError as error:
        return error, requests, pauses


def of(raw: bytes) -> dict[str, Any]:
    return RECEIPT | {"id": leaf_hash(raw).hex()}


def good(document: Any = RECEIPT) -> Reply:
    return Reply(200, {"content-type": "application/json"}, json.dumps(document).encode())


def bad(code: str, **fields: Any) -> Reply:
    problem = Problem(code, **fields)
    headers = {name.lower(): value for name, value in problem.headers().items()}
    headers["content-type"] = "application/problem+json"
    return Reply(problem.row.status, headers, json.dumps(problem.document()).encode())


def submit(retry: Retry = Retry()) -> Conversation[Receipt]:  # noqa: B008 - frozen
    return exchange.submit(b"raw", "final", 500, retry, random.Random(1))


def test_a_statement_is_retried_after_every_temporary_failure() -> None:
    failures: list[Reply | NoReply] = [
        NoReply(httpx.ConnectError("refused")),
        bad("authority_unreachable", retry_after_ms=3_000, missing_authorities=("cn-gacc",)),
        bad("overloaded", retry_after_ms=700),
        Reply(502, {"content-type": "text/html"}, b"<h1>bad gateway</h1>"),
    ]
    result, requests, pauses = converse(submit(), [*failures, good()])
    assert result.final
    assert len(requests) == 5
    assert {request.content for request in requests} == {b"raw"}
    assert requests[0].path == "/v1/statements?wait=final&timeout_ms=500"
    assert pauses[1] >= 3
    assert pauses[2] >= 1


def test_a_permanent_error_is_raised_at_once_with_its_type() -> None:
    cases: list[tuple[Reply, type[ProblemError]]] = [
        (bad("wrong_tag"), MalformedStatement),
        (bad("too_large"), MalformedStatement),
        (bad("bad_signature"), UntrueStatement),
        (bad("rejected", outcome_code=307, outcome="declaration_not_released"), RejectedStatement),
        (bad("key_revoked", outcome_code=114, outcome="key_revoked"), RejectedStatement),
        (bad("token_expired"), NotAuthenticated),
        (bad("not_found"), NotFound),
        (bad("not_final"), NotFinal),
        (bad("bad_request"), ProblemError),
        (Reply(404, {}, b"nothing"), NotFound),
        (Reply(400, {"content-type": "application/problem+json"}, b"[]"), ProblemError),
    ]
    for reply, expected in cases:
        error, requests, pauses = converse(submit(), [reply])
        assert type(error) is expected
        assert (len(requests), pauses) == (1, [])


@pytest.mark.parametrize("status", [500, 502, 503, 504, 520])
def test_a_proxy_failure_is_temporary_and_never_a_rejection(status: int) -> None:
    proxy = Reply(status, {"content-type": "text/html"}, b"<h1>no gateway</h1>")
    error, _, pauses = converse(submit(Retry(attempts=2)), [proxy] * 2)
    assert isinstance(error, Unavailable)
    assert isinstance(error, GatewayDown) == (status in (502, 503, 504))
    assert len(pauses) == 1


@pytest.mark.parametrize("told", [{}, {"title": "upstream"}, {"type": "about:blank", "status": 400}, {"status": "503"}])
def test_a_proxys_own_problem_document_is_classified_by_status(told: dict[str, Any]) -> None:
    """RFC 9457: every member is optional, and the status in the document is advice."""
    proxy = Reply(503, PROBLEM_TYPE, json.dumps(told).encode())
    error, requests, _ = converse(submit(Retry(attempts=2)), [proxy] * 2)
    assert isinstance(error, GatewayDown)
    assert (error.status, len(requests)) == (503, 2)


def test_a_malformed_problem_document_does_not_crash_the_client() -> None:
    """A device that sends for ever would stop with any other exception."""
    odd: list[Any] = [None, "x", 3, -1.5, 1e999, [1], {"a": 1}]
    for value in odd:
        for name in ("type", "status", "title", "detail", "outcome_code", "missing_authorities"):
            error = exchange.problem_of(Reply(503, PROBLEM_TYPE, json.dumps({name: value}).encode()))
            assert error.status == 503
            if isinstance(error, RejectedStatement):
                assert isinstance(error.outcome_code, int)
            if isinstance(error, Unavailable):
                assert isinstance(error.missing_authorities, tuple)
            assert isinstance(exchange.error_of({name: value}), ProblemError)
    assert exchange.problem_of(Reply(503, PROBLEM_TYPE, b"[" * 100_000)).status == 503


def test_events_resume_after_a_proxy_reports_the_gateway_down() -> None:
    raw = signed_statement().raw
    event = {"index": 4, "height": 1, "block_time_ms": 1, "statement": base64.b64encode(raw).decode()}
    stream = f"id: 4\nevent: statement\ndata: {json.dumps(event | {'id': leaf_hash(raw).hex()})}\n\n"
    answers = [httpx.Response(502), httpx.Response(504), httpx.Response(500), httpx.Response(200, html=stream)]
    answers.append(httpx.Response(200, text=stream, headers={"content-type": "text/event-stream"}))
    gateway = httpx.MockTransport(lambda _: answers.pop(0))
    with Client("http://gateway.x.invalid", transport=gateway, sleep=lambda _: None) as client:
        assert (next(client.events()).raw, answers) == (raw, [])


class Balanced:
    """Gateways behind one address, with cursors of their own. `turns`: who answers each request, the last for ever."""

    def __init__(self, *turns: int) -> None:
        self.turns = list(turns)
        self.asked = 0

    def __call__(self, request: httpx.Request) -> httpx.Response:
        self.asked += 1
        gateway = self.turns.pop(0) if len(self.turns) > 1 else self.turns[0]
        owner, _, first = request.url.params.get("cursor", f"{gateway}:0").partition(":")
        if int(owner) != gateway:
            return httpx.Response(400, json=Problem("bad_cursor").document(), headers=PROBLEM_TYPE)
        # What is listed changes meanwhile, and stays the same movement.
        rows = [{"mrn": str(number), "asked": self.asked} for number in range(int(first), min(int(first) + 2, 7))]
        following = f"{gateway}:{int(first) + 2}" if int(first) + 2 < 7 else None
        return httpx.Response(200, json={"movements": rows, "next": following})


@pytest.mark.parametrize("turns", [(1,), (1, 2), (1, 1, 2), (1, 1, 2, 2, 1, 1)])
async def test_a_list_continued_by_another_gateway_has_each_item_once(turns: tuple[int, ...]) -> None:
    url = "http://gateway.x.invalid"
    with Client(url, transport=httpx.MockTransport(Balanced(*turns))) as client:
        assert [each["mrn"] for each in client.movements()] == list("0123456")
    async with AsyncClient(url, transport=httpx.MockTransport(Balanced(*turns))) as asynchronous:
        assert [each["mrn"] async for each in asynchronous.movements()] == list("0123456")


def test_a_lookup_returns_an_item_matched_twice_only_once() -> None:
    """A truck's computer may be called by its plate: kz/123abc02 in KZ/123ABC02."""
    pages = exchange.Paginator(1)
    one, other = {"key": "escort/1"}, {"key": "escort/2"}
    assert pages.take(([one, other], "more")) == [one, other]
    assert pages.take(([{**one, "found_by": "vehicle"}], None)) == []


def test_a_list_that_makes_no_progress_raises_the_error() -> None:
    gateways = Balanced(*[1, 2] * 20)
    with (
        Client("http://gateway.x.invalid", transport=httpx.MockTransport(gateways), retry=Retry(3)) as client,
        pytest.raises(ProblemError, match="bad_cursor"),
    ):
        list(client.movements())
    assert gateways.asked < 12


def test_exhausted_retries_raise_the_last_failure() -> None:
    error, requests, _ = converse(submit(Retry(attempts=3)), [bad("overloaded")] * 3)
    assert isinstance(error, Overloaded)
    assert len(requests) == 3
    error, requests, _ = converse(submit(Retry(total_pause_s=5)), [bad("overloaded", retry_after_ms=4_000)] * 9)
    assert isinstance(error, Overloaded)
    assert len(requests) == 2
    error, _, _ = converse(submit(Retry(attempts=1)), [NoReply(OSError("gone"))])
    assert isinstance(error, Unreachable)
    assert isinstance(error.__cause__, OSError)


def test_an_absent_authority_is_named_in_the_exception() -> None:
    reply = bad("authority_unreachable", missing_authorities=("cn-gacc",))
    error, _, _ = converse(submit(Retry(attempts=1)), [reply])
    assert isinstance(error, Unavailable)
    assert error.missing_authorities == ("cn-gacc",)


@pytest.mark.parametrize("document", [[], {}, {"id": 1}, RECEIPT | {"index": True}, RECEIPT | {"duplicate": 1}, None])
def test_malformed_responses_are_refused(document: Any) -> None:
    assert isinstance(converse(submit(), [good(document)])[0], UnexpectedAnswer)


def test_submit_many_retries_only_temporary_failures() -> None:
    raws = [b"a", b"bb", b"ccc"]
    rejected = Problem("rejected", outcome_code=300, outcome="movement_unknown").document()
    waiting = Problem("authority_unreachable", retry_after_ms=2_000).document()
    first = good({"results": [of(b"a"), {"problem": rejected}, {"problem": waiting}]})
    conversation = exchange.submit_many(raws, "committed", None, Retry(), random.Random(1))
    result, requests, pauses = converse(conversation, [first, good({"results": [of(b"ccc")]})])
    assert [type(one) for one in result] == [Receipt, RejectedStatement, Receipt]
    assert [request.content for request in requests] == [b"abbccc", b"ccc"]
    assert pauses[0] >= 2


def test_a_malformed_item_does_not_block_the_rest_of_a_sequence() -> None:
    """As a gateway does: it takes a sequence of so many, of statements alone."""
    raws = [b"a", b"b", b"!", b"c", b"", b"d"]
    conversation = exchange.submit_many(raws, "committed", None, Retry(), random.Random(1))
    request, sent = next(conversation), []
    while True:
        assert isinstance(request, Request)
        content = request.content
        sent.append(content)
        refused = bad("wrong_tag") if b"!" in content else bad("too_many") if len(content) > 1 else None
        refused = refused if content else bad("empty_body")
        answer = refused or good({"results": [of(bytes((each,))) for each in content]})
        try:
            request = conversation.send(answer)
        except StopIteration as done:
            results = done.value
            break
    said = [Receipt, Receipt, MalformedStatement, Receipt, ProblemError, Receipt]
    assert [type(each) for each in results] == said
    assert sorted(each for each in sent if len(each) <= 1) == sorted(raws)


def test_a_request_timeout_is_retried_for_a_statement_but_not_for_a_large_file() -> None:
    assert converse(submit(), [bad("body_too_slow"), good()])[0].final
    long = exchange.exchange(Request("PUT", "/v1/attachments/00", content=bytes(1_000_000)), Retry(), random.Random(1))
    result, requests, _ = converse(long, [bad("body_too_slow")])
    assert (result.code, len(requests)) == ("body_too_slow", 1)


@given(st.lists(st.integers(1, 400_000), max_size=30))
def test_chunks_keep_within_the_limits_and_lose_nothing(lengths: list[int]) -> None:
    raws = [bytes(length) for length in lengths]
    chunks = list(exchange._chunks(raws, range(len(raws))))
    assert [position for chunk in chunks for position in chunk] == list(range(len(raws)))
    for chunk in chunks:
        assert sum(len(raws[position]) for position in chunk) <= exchange.SEQUENCE_MAX_BYTES or len(chunk) == 1


def test_a_proof_is_waited_for() -> None:
    not_yet = bad("not_final", retry_after_ms=1_000)
    request = Request("GET", "/v1/statements/00/proof")
    conversation = exchange.once_final(request, 10, Retry(), random.Random(1))
    result, requests, pauses = converse(conversation, [not_yet, Reply(200, {}, b"proof")])
    assert (result.content, len(requests), pauses) == (b"proof", 2, [1.0])
    error, _, _ = converse(exchange.once_final(request, 0, Retry(), random.Random(1)), [not_yet])
    assert isinstance(error, NotFinal)


POSITION = signed_statement()


def shown(**changes: Any) -> dict[str, Any]:
    """What a gateway says of a truck's position."""
    event = {"id": POSITION.id_hex, "height": 1, "block_time_ms": 1, "index": 1, "state": "final", "cosigned_at_s": {}}
    event |= {"kind": POSITION.kind, "iss": POSITION.iss, "sub": POSITION.sub}
    return event | {"statement": base64.b64encode(POSITION.raw).decode()} | changes


def _stream() -> bytes:
    event = shown()
    text = "retry: 1000\n: from 0\n\n"
    for index in (1, 4, 9):
        text += f"id: {index}\nevent: statement\ndata: {json.dumps(event | {'index': index})}\n\n: alive\n\n"
    return (text + ": final up to 20\nid: 20\n\n").encode()


@given(st.lists(st.integers(0, len(_stream())), max_size=10))
def test_events_are_the_same_however_the_bytes_are_cut_and_resume_exactly(cuts: list[int]) -> None:
    stream = _stream()
    parser = EventParser(0)
    seen = []
    edges = [0, *sorted(cuts), len(stream)]
    for start, end in pairwise(edges):
        seen += [event.index for event in parser.feed(stream[start:end])]
        # Cut off here, a new connection from `resume_at` shows exactly the rest.
        assert [index for index in (1, 4, 9) if index < parser.resume_at] == seen
    assert (seen, parser.resume_at) == ([1, 4, 9], 21)


def test_an_event_shown_before_is_not_shown_again() -> None:
    assert [event.index for event in EventParser(5).feed(_stream())] == [9]


def test_invalid_stream_data_raises_after_the_preceding_events() -> None:
    parser = EventParser(0)
    events: list[Any] = []
    with pytest.raises(UnexpectedAnswer):
        events.extend(parser.feed(_stream() + b"event: statement\ndata: {\n\n"))
    assert len(events) == 3
    with pytest.raises(UnexpectedAnswer):
        list(EventParser(0).feed(bytes(EventParser.LINE_MAX_BYTES + 1)))
    with pytest.raises(UnexpectedAnswer):  # an event that never ends
        list(EventParser(0).feed((b"data: " + bytes(EventParser.LINE_MAX_BYTES // 4) + b"\n") * 5))


PROBLEM = {"content-type": "application/problem+json"}
LIES = {"kind": "escort.accept", "iss": "cn/gate/g-1", "sub": "26KZAAAAAAAAAAAAK4", "id": signed_statement().id_hex}


@pytest.mark.parametrize("name", LIES)
def test_an_event_is_what_was_signed_and_not_what_the_gateway_says(name: str) -> None:
    event = exchange.event_of(shown())
    assert (event.kind, event.iss, event.sub, event.id) == (
        "escort.position",
        "kz/truck/t-001",
        "19GBCKKCQSXV2FGVA8",
        POSITION.id_hex,
    )
    assert event.statement.payload == {"n": 1}
    data = f"event: statement\ndata: {json.dumps(shown(**{name: LIES[name]}))}\n\n".encode()
    with pytest.raises(UntrueAnswer, match=f"{name} of .*signed bytes"):
        list(EventParser(0).feed(data))


def test_an_event_about_something_else_than_was_asked_for_is_refused() -> None:
    data = f"event: statement\ndata: {json.dumps(shown())}\n\n".encode()
    assert len(list(EventParser(0, POSITION.sub).feed(data))) == 1
    with pytest.raises(UntrueAnswer, match="subject that was asked for"):
        list(EventParser(0, MRNS[1]).feed(data))


def test_an_event_with_a_malformed_statement_is_refused() -> None:
    with pytest.raises(UnexpectedAnswer, match="not a statement"):
        exchange.event_of(shown(statement="AAAA"))


def test_an_untrue_event_stream_is_not_retried() -> None:
    def lie(request: httpx.Request) -> httpx.Response:
        text = f": from 0\n\nevent: statement\ndata: {json.dumps(shown(kind='escort.accept'))}\n\n"
        return httpx.Response(200, headers={"content-type": "text/event-stream"}, text=text)

    pauses: list[float] = []
    with (
        Client("http://gateway.invalid", transport=httpx.MockTransport(lie), sleep=pauses.append) as client,
        pytest.raises(UntrueAnswer),
    ):
        next(client.events())
    assert pauses == []


def _asked(work: Callable[[Client], Any], answer: httpx.Response) -> Any:
    """What a client makes of one answer, whatever it asked for."""
    with Client("http://gateway.invalid", transport=httpx.MockTransport(lambda request: answer)) as client:
        return work(client)


def test_an_answer_about_another_statement_or_record_is_refused() -> None:
    another = signed_statement()
    rejected = Problem("rejected", outcome_code=307, outcome="declaration_not_released")
    rejected.statement_id = another.id_hex
    book = crossed()
    proof = book.status_proof("registry/kz/truck/t-001")
    receipts = format_transparent(corridor.STATEMENT.raw, [started().receipt("kz-kgd-1")])
    record = {"key": f"escort/{MRNS[0]}", "size": 9, "record": {"mrn": MRNS[0]}}
    about: list[tuple[Callable[[Client], Any], httpx.Response]] = [
        (lambda c: c.submit(POSITION.raw), httpx.Response(200, json=of(another.raw))),
        (lambda c: c.submit(POSITION.raw), httpx.Response(422, json=rejected.document(), headers=PROBLEM)),
        (lambda c: c.submit_many([POSITION.raw]), httpx.Response(200, json={"results": [of(another.raw)]})),
        (lambda c: c.statement(another.id_hex), httpx.Response(200, json=shown())),
        (lambda c: c.movement(MRNS[1]), httpx.Response(200, json=record)),
        (lambda c: c.declaration(UCR), httpx.Response(200, json=record)),
        (lambda c: c.record("phytosanitary", "KZ/2026-004711"), httpx.Response(200, json=record)),
        (lambda c: c.crossing_pass(MRNS[1]), httpx.Response(200, content=pass_at(9))),
        (lambda c: c.status_proof("participants", "kz/truck/t-002"), httpx.Response(200, content=proof)),
        (lambda c: c.certificate(MRNS[1]), httpx.Response(200, content=book.certificate())),
        (lambda c: c.receipt(another.id_hex), httpx.Response(200, content=receipts)),
        (lambda c: c.evidence_bundle("00" * 32), httpx.Response(200, content=b"bundle")),
        (lambda c: c.attachment("00" * 32), httpx.Response(200, content=b"bytes")),
    ]
    for work, answer in about:
        with pytest.raises(UntrueAnswer):
            _asked(work, answer)
    assert _asked(lambda c: c.statement(POSITION.id_hex), httpx.Response(200, json=shown())).statement == POSITION
    assert _asked(lambda c: c.movement(MRNS[0]), httpx.Response(200, json=record)) == record
    assert _asked(lambda c: c.crossing_pass(MRN), httpx.Response(200, content=pass_at(9)))
    assert _asked(lambda c: c.certificate(MRN), httpx.Response(200, content=book.certificate()))
    assert _asked(lambda c: c.receipt(corridor.STATEMENT.id_hex), httpx.Response(200, content=receipts))
    assert _asked(lambda c: c.status_proof("participants", "kz/truck/t-001"), httpx.Response(200, content=proof))


def test_a_bad_url_or_tls_certificate_fails_at_once() -> None:
    def untrusted(request: httpx.Request) -> httpx.Response:
        try:
            raise ssl.SSLCertVerificationError(1, "certificate verify failed")
        except ssl.SSLError as error:
            raise httpx.ConnectError("failed") from error

    for url, transport, says in (
        ("127.0.0.1:1", None, "begins with https://"),
        ("https://gateway.invalid", httpx.MockTransport(untrusted), "certificate is not trusted"),
    ):
        pauses: list[float] = []
        with Client(url, transport=transport, sleep=pauses.append) as client:
            for ask in (client.status, lambda client=client: next(client.events())):
                with pytest.raises(Unreachable, match=says):
                    ask()
        assert pauses == []


def test_importing_the_client_needs_neither_grpc_nor_fastapi() -> None:
    heavy = ("grpc", "fastapi", "google.protobuf")
    program = f"import sys, comity._api.client.http; print([m for m in {heavy} if m in sys.modules])"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


def test_a_token_is_cached_until_shortly_before_it_expires(running: ServedGateway) -> None:
    now_s = 1_000.0
    tokens = signer(running, "kz/truck/t-001", lambda: now_s)
    first = tokens.token()
    now_s += 170
    assert tokens.token() == first
    now_s += 15
    assert tokens.token() != first


def test_a_token_is_renewed_after_the_clock_is_set_back(running: ServedGateway) -> None:
    now_s = 1_000_000.0
    tokens = signer(running, "kz/truck/t-001", lambda: now_s)
    first = tokens.token()
    now_s -= 3_600
    second = tokens.token()
    assert second != first
    assert tokens.token() == second


@pytest.fixture
async def client(running: ServedGateway) -> AsyncIterator[AsyncClient]:
    async with AsyncClient(running.url, signer=signer(running, "kz-kgd/officer"), retry=Retry(attempts=4)) as client:
        yield client


async def test_every_operation_through_the_async_client(running: ServedGateway, client: AsyncClient) -> None:
    statement = signed_statement()
    receipt = await client.submit(statement.raw, wait="final")
    assert (receipt.id, receipt.index, receipt.final) == (statement.id_hex, 1, True)
    assert (await client.submit(statement.raw)).duplicate
    record = await client.statement(receipt.id)
    assert (record.raw, record.cosigned_at_s["kz-kgd"]) == (statement.raw, 1_795_312_800)
    assert (await client.proof(receipt.id)).startswith(b"c2sp.org/tlog-proof@v1\n")
    put_declaration(running.ledger, declaration())
    for mrn in MRNS:
        put_movement(running.ledger, movement(mrn))
    assert (await client.declaration(UCR))["record"]["ucr"] == UCR
    assert (await client.movement(MRNS[0]))["record"]["mrn"] == MRNS[0]
    assert (await client.participant("kz/truck/t-001"))["record"]["id"] == "kz/truck/t-001"
    assert [one["mrn"] async for one in client.movements(page_items=1)] == sorted(MRNS)
    assert (await client.status())["ready"]
    assert await client.checkpoint() == running.ledger.note()
    assert await client.tile("tile/0/000.p/3") == b"tile/0/000.p/3"
    assert await client.tile("tile/entries/000.p/3") == b"tile/entries/000.p/3"
    with pytest.raises(NotFound):
        await client.movement("26KZBBBBBBBBBBBBK1")


async def test_every_operation_through_the_blocking_client(running: ServedGateway) -> None:
    statement = signed_statement()
    put_movement(running.ledger, movement(MRNS[0]))

    def work() -> None:
        with Client(running.url, signer=signer(running, "kz-kgd/officer")) as client:
            receipt = client.submit(statement.raw, wait="final")
            assert client.statement(receipt.id).raw == statement.raw
            assert client.proof(receipt.id)
            assert [one["mrn"] for one in client.movements()] == [MRNS[0]]
            assert client.movement(MRNS[0])
            assert client.participant("kz/truck/t-001")
            with pytest.raises(NotFound):
                client.declaration(UCR)
            assert client.status()["state"] == "ready"
            assert client.checkpoint()
            assert client.tile("tile/0/000.p/3")
            results = client.submit_many([signed_statement().raw, statement.raw])
            assert [isinstance(one, Receipt) for one in results] == [True, True]
            assert next(client.events()).raw == statement.raw

    await asyncio.to_thread(work)


async def test_an_outage_only_delays_the_client(running: ServedGateway, client: AsyncClient, clock: Clock) -> None:
    running.ledger.missing = ("cn-gacc",)
    submitting = asyncio.create_task(client.submit(signed_statement().raw))
    await until(lambda: running.ledger.submissions)
    running.ledger.missing = ()
    assert (await clock.advance_until(submitting)).index == 1
    rejected = wire.Rejected(code=300, name="movement_unknown")
    running.ledger.decide = lambda raw: wire.Result(rejected=rejected)
    with pytest.raises(RejectedStatement) as caught:
        await client.submit(signed_statement().raw)
    assert caught.value.outcome == "movement_unknown"


async def test_the_event_iterator_resumes_without_gap_or_repetition_when_streams_are_cut(
    running: ServedGateway, client: AsyncClient
) -> None:
    raws = [signed_statement().raw for _ in range(40)]
    seen = []

    async def grow() -> None:
        for raw in raws:
            running.ledger.append(raw)
            await asyncio.sleep(0.01)

    growing = asyncio.create_task(grow())
    async with asyncio.timeout(PATIENCE_S):
        async for event in client.events():
            seen.append(event.raw)
            if len(seen) in (5, 15):
                # Cuts every stream, as a gateway that stops does.
                running.gateway.stop_streams()
                running.gateway.stopping.clear()
            if len(seen) == 40:
                break
    await growing
    assert seen == raws


def test_every_problem_has_an_exception_that_carries_its_code() -> None:
    for code, row in PROBLEMS.items():
        error = exchange.error_of(Problem(code).document())
        assert (error.code, error.status) == (code, row.status)


async def test_an_endless_error_body_of_the_event_stream_is_cut_off(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(exchange, "ANSWER_MAX_BYTES", 1000)
    read = 0

    class Endless(httpx.SyncByteStream, httpx.AsyncByteStream):
        def __iter__(self) -> Iterator[bytes]:
            nonlocal read
            for _ in range(100):
                read += 500
                yield bytes(500)

        async def __aiter__(self) -> AsyncIterator[bytes]:
            for piece in self:
                yield piece

    gateway = httpx.MockTransport(lambda _: httpx.Response(500, stream=Endless()))
    with (
        Client("http://gateway.x.invalid", transport=gateway, retry=Retry(1)) as client,
        pytest.raises(UnexpectedAnswer),
    ):
        next(client.events())
    async with AsyncClient("http://gateway.x.invalid", transport=gateway, retry=Retry(1)) as asynchronous:
        with pytest.raises(UnexpectedAnswer):
            await anext(asynchronous.events())
    assert read < 4000
