"""A gateway tells whoever presents a true file whether its records have changed, and tells nothing else."""

import asyncio
import re
from dataclasses import replace

import pytest

from comity._api.gateway.routes.proofs import freshness
from comity._api.gateway.work_queues import MAX_OPEN_FRESHNESS_REQUESTS
from comity._api.protocol.problems import type_of
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_BYTES, parse_certificate
from comity._contracts.proofs.freshness.records import proven_records
from comity._ledger.state.status_proof import parse_status_proof
from comity.verify import Context, SourceUnavailable, open_source, verify_file
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.freshness import answer_of, fork, later_day
from tests.support.waiting import PATIENCE_S, until

PATH = "/v1/freshness-proofs?standings=true"


@pytest.fixture
async def day(running, monkeypatch):
    """The fake validators serve a real ledger."""
    day, fake = later_day(), running.ledger
    book = day.book
    heights = [0, *(book.chain.block_of(index).height for index in range(1, book.size))]
    fake.entries = list(zip(book.chain.entries(0, book.size), heights, strict=True))
    monkeypatch.setattr(fake, "note", book.note)
    fake.tile, fake.status_proof = book.chain.tile, book.status_proof
    fake.finalise()
    async with asyncio.timeout(PATIENCE_S):
        await running.gateway.pool.finality.beyond(book.size - 1)
    return day


def current(url, file):
    with open_source(url) as source:
        return verify_file(file, "", Context(POLICY, 0, sources=(source,))).assessment.current


async def test_a_caller_without_a_key_gets_proven_hashes_and_no_value(running, day):
    for name, file in day.files.items():
        answer = await running.http.post(PATH, content=file)
        assert (answer.status_code, answer.content) == (200, answer_of(day.book, file)), name
        assert answer.headers["cache-control"] == "no-store"
        values = filter(None, map(day.book.chain.state.get, proven_records(file).values))
        assert not any(value in answer.content for value in values)
    for name, expected in (("unchanged", "yes"), ("withdrawn", "no"), ("withdrawn, cut", "not_shown")):
        assert await asyncio.to_thread(current, running.url, day.files[name]) == expected


async def test_a_file_that_is_not_true_is_refused_before_any_record_is_read(running, day):
    whole, status = parse_certificate(day.files["ruled"]), parse_status_proof(day.files["ruled, status"])
    other_ucr = f"declaration/{day.ucrs['withdrawn']}"
    key, value, proof = whole.states[0]
    index, statement = whole.raw_entries[1]
    entries = (whole.raw_entries[0], (index, statement[:-1] + bytes([statement[-1] ^ 1])), *whole.raw_entries[2:])
    for name, file in {
        "empty": b"",
        "truncated": day.files["ruled"][:-1],
        "another movement's number": replace(whole, mrn=day.mrns["withdrawn"]).encode(),
        "another declaration's key": replace(whole, states=((other_ucr, value, proof),)).encode(),
        "an altered record": replace(whole, states=((key, value + b"\x00", proof),)).encode(),
        "an altered statement": replace(whole, raw_entries=entries).encode(),
        "a status proof with another key": replace(status, key=other_ucr).encode(),
        "a status proof of another block": replace(status, block=replace(status.block, time_ms=1)).encode(),
        "of another history": fork()[1],
        "of a longer history": fork()[0].status_proof(parse_status_proof(fork()[1]).key),
        "without a record": day.book.certificate(day.mrns["ruled"], (), record=False),
        "a proof of absence": day.absence,
    }.items():
        answer = await running.http.post(PATH, content=file)
        assert (answer.status_code, answer.json()["type"]) == (400, type_of("bad_request")), name
    assert not any("GetStatusProof" in each.calls for each in running.validators)


async def test_records_that_need_several_queries_come_from_one_state(running, day, monkeypatch):
    ask, file, heights = running.gateway.pool.status_proof, day.files["ruled"], []

    async def one_more(key, more_keys):
        reply = await ask(key, more_keys[:1])
        if heights:
            proof = parse_status_proof(reply.proof)
            reply.proof = replace(proof, block=replace(proof.block, height=heights.pop())).encode()
        return reply

    monkeypatch.setattr(running.gateway.pool, "status_proof", one_more)
    assert (await running.http.post(PATH, content=file)).content == answer_of(day.book, file)
    heights += [2, 1]
    assert (await running.http.post(PATH, content=file)).json()["type"] == type_of("state_not_final")


async def test_size_and_open_requests_are_limited(running, day):
    host, port = running.url.removeprefix("http://").split(":")
    slots, writers = running.gateway.work.open_freshness_requests, []

    async def announce(size_bytes):
        reader, writer = await asyncio.open_connection(host, int(port))
        writers.append(writer)
        writer.write(f"POST {PATH} HTTP/1.1\r\nHost: x\r\nContent-Length: {size_bytes}\r\n\r\n".encode())
        return reader

    assert b" 413 " in await (await announce(MAX_CERTIFICATE_BYTES + 1)).readline()
    share_percent = running.gateway.config.limits.address_share_percent
    while slots.has_room("127.0.0.1", MAX_OPEN_FRESHNESS_REQUESTS, share_percent):
        used = slots.used
        await announce(100)
        await until(lambda used=used: slots.used > used)
    assert (await running.http.post(PATH, content=day.files["ruled"])).status_code == 429
    assert (await running.http.get("/v1/checkpoint")).status_code == 200
    for writer in writers:
        writer.close()
    await until(lambda: slots.used == 0)
    assert (await running.http.post(PATH, content=day.files["ruled"])).status_code == 200


async def test_the_verifier_says_why_a_gateway_gave_no_answer(running, day, monkeypatch):
    with pytest.raises(SourceUnavailable, match=r"400 .*absence can be compared only with an archive"):
        await asyncio.to_thread(current, running.url, day.absence)
    (route,) = freshness.router.routes
    monkeypatch.setattr(route, "path_regex", re.compile("^/nowhere$"))
    with pytest.raises(SourceUnavailable, match="has closed that route"):
        await asyncio.to_thread(current, running.url, day.files["ruled"])
