"""The event stream has no gaps, duplicates or hidden statements, wherever it is interrupted."""

import asyncio
import contextlib
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing
from typing import Any, cast

import pytest
from pydantic import TypeAdapter

from comity._api.client.exchange import Event, EventParser
from comity._api.gateway import core
from comity._api.gateway.core import STREAMS_SHARE
from comity._api.protocol.problems import Problem, type_of
from comity._contracts.registry.record import REVOKED
from comity._contracts.view_types.common import EventView
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import (
    MRNS,
    declaration,
    enrol,
    movement,
    participant,
    put_declaration,
    put_movement,
    with_key_state,
)
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import PATIENCE_S, until

OFFICER = "kz-kgd/officer"


async def listen(
    running: ServedGateway, count: int, *, who: str = OFFICER, first: int | None = None, last_id: str | None = None
) -> tuple[list[Event], EventParser]:
    """The first `count` events of one connection."""
    headers = running.auth(who) | ({} if last_id is None else {"last-event-id": last_id})
    parser = EventParser(0)
    events: list[Event] = []
    query = {} if first is None else {"from": first}
    async with (
        asyncio.timeout(PATIENCE_S),
        running.http.stream("GET", "/v1/events", headers=headers, params=query) as response,
    ):
        assert response.status_code == 200
        assert response.headers["content-type"].startswith("text/event-stream")
        if count == 0:
            return events, parser
        async with aclosing(cast("AsyncGenerator[bytes]", response.aiter_bytes())) as chunks:
            async for chunk in chunks:
                events += parser.feed(chunk)
                if len(events) >= count:
                    break
    return events[:count], parser


async def test_past_and_new_statements_arrive_in_log_order(running: ServedGateway) -> None:
    raws = [signed_statement().raw for _ in range(300)]
    for raw in raws[:280]:
        running.ledger.append(raw)

    async def grow() -> None:
        for raw in raws[280:]:
            await asyncio.sleep(0.005)
            running.ledger.append(raw)

    growing = asyncio.create_task(grow())
    events, _ = await listen(running, 300)
    await growing
    assert [event.raw for event in events] == raws
    assert [event.index for event in events] == list(range(1, 600, 2))


async def test_resuming_after_any_event_gives_exactly_the_rest(running: ServedGateway) -> None:
    raws = [signed_statement().raw for _ in range(8)]
    for raw in raws:
        running.ledger.append(raw)
    for seen in range(8):
        index = 2 * seen + 1
        rest = raws[seen + 1 :]
        events, _ = await listen(running, len(rest), last_id=str(index))
        assert [event.raw for event in events] == rest
        events, _ = await listen(running, len(raws[seen:]), first=index)
        assert [event.raw for event in events] == raws[seen:]
    # Last-Event-ID takes priority over `from`.
    events, _ = await listen(running, 1, first=0, last_id="13")
    assert events[0].index == 15


async def test_statements_that_are_not_final_are_not_sent(running: ServedGateway, clock: Clock) -> None:
    running.ledger.append(signed_statement().raw)
    running.ledger.finalise_at_once = False
    late = signed_statement().raw
    running.ledger.append(late)
    listening = asyncio.create_task(listen(running, 2))
    await clock.rest()
    assert not listening.done()
    running.ledger.finalise()
    events, _ = await listening
    assert events[1].raw == late


async def test_a_caller_gets_only_its_own_statements_and_the_position_still_advances(running: ServedGateway) -> None:
    mine = [signed_statement(sub="26KZAAAAAAAAAAAAK4") for _ in range(3)]
    for statement in mine:
        running.ledger.append(statement.raw)
        for _ in range(4):
            running.ledger.append(signed_statement(iss="kz/truck/t-002", sub="26KZAAAAAAAAAAAAK4").raw)
    events, parser = await listen(running, 3, who="kz/truck/t-001")
    assert [event.raw for event in events] == [statement.raw for statement in mine]
    assert parser.resume_at > events[-1].index


async def test_a_caller_who_gains_access_to_a_movement_misses_no_later_statement(running: ServedGateway) -> None:
    """A terminal of the other side sees a movement once it is at the border, although its viewers were cached
    before.
    """
    gate, ledger, mrn = "cn/terminal/gate-101", running.ledger, MRNS[0]
    put_declaration(ledger, declaration())
    put_movement(ledger, movement(mrn))
    listening = asyncio.create_task(listen(running, 2, who=gate))
    ledger.append(signed_statement(sub=mrn).raw)
    asked = await until(lambda: running.gateway.access._viewers.get(f"escort/{mrn}"))
    await (await asked.whose.get()).others.get()
    put_movement(ledger, movement(mrn, state="at_border"))
    since = [signed_statement(sub=mrn).raw for _ in range(2)]
    for raw in since:
        ledger.append(raw)
    events, _ = await listening
    assert [event.raw for event in events] == since


@pytest.mark.parametrize("subject", ["", "26KZAAAAAAAAAAAAK4"])
async def test_a_new_role_applies_to_all_later_statements(running: ServedGateway, subject: str) -> None:
    who, ledger = "kz/declarant/other", running.ledger
    caller = await running.gateway.access.authenticate(running.auth(who)["authorization"])
    ledger.append(signed_statement(sub="26KZAAAAAAAAAAAAK4").raw)
    events = running.gateway.events(caller, 0, subject)
    async with asyncio.timeout(PATIENCE_S), aclosing(cast("AsyncGenerator[Any]", events)):
        assert (await anext(events)).statement is None
        enrol(ledger, participant(who, running.people[who], ("auditor",)))
        for about in (who, "26KZAAAAAAAAAAAAK4"):
            last = ledger.append(signed_statement(kind="registry.change_roles", sub=about).raw)
        shown = [event.index async for event in _until(events, last.index)]
    assert shown[-1] == last.index


async def _until(events: AsyncIterator[Any], index: int) -> AsyncIterator[Any]:
    async for event in events:
        if event.statement is not None:
            yield event
        if event.index >= index:
            return


async def test_a_stream_can_be_filtered_by_subject(running: ServedGateway) -> None:
    about = [signed_statement(sub="26KZAAAAAAAAAAAAK4") for _ in range(2)]
    for statement in (signed_statement(), about[0], signed_statement(), about[1]):
        running.ledger.append(statement.raw)
    parser = EventParser(0)
    events: list[Event] = []
    query = {"subject": "26KZAAAAAAAAAAAAK4"}
    async with running.http.stream("GET", "/v1/events", headers=running.auth(OFFICER), params=query) as response:
        async for chunk in response.aiter_bytes():
            events += parser.feed(chunk)
            if len(events) == 2:
                break
    assert [event.raw for event in events] == [statement.raw for statement in about]


async def test_an_idle_stream_sends_heartbeats_with_its_position(running: ServedGateway, clock: Clock) -> None:
    running.ledger.append(signed_statement().raw)
    text = ""
    async with running.http.stream("GET", "/v1/events", headers=running.auth(OFFICER)) as response:
        async for chunk in response.aiter_text():
            text += chunk
            if text.count(": final up to 2") > 2:
                break
            await clock.rest()
            clock.advance(core.HEARTBEAT_S)
    assert "id: 2\n\n" in text
    assert text.startswith("retry: ")


async def test_a_stream_that_starts_at_the_end_reports_its_position_immediately(running: ServedGateway) -> None:
    running.ledger.append(signed_statement().raw)
    await until(lambda: running.gateway.pool.finality.size == 3)
    query = {"from": 3, "subject": "26KZAAAAAAAAAAAAK4"}
    text = ""
    async with (
        asyncio.timeout(PATIENCE_S),
        running.http.stream("GET", "/v1/events", headers=running.auth(OFFICER), params=query) as response,
    ):
        async for chunk in response.aiter_text():
            text += chunk
            if "final up to 2" in text:
                break


async def test_a_stream_from_beyond_the_log_never_reports_more_than_is_final(
    running: ServedGateway, clock: Clock
) -> None:
    running.ledger.append(signed_statement().raw)
    await until(lambda: running.gateway.pool.finality.size == 3)
    text = ""
    async with running.http.stream("GET", "/v1/events?from=99999", headers=running.auth(OFFICER)) as response:
        async for chunk in response.aiter_text():
            text += chunk
            if text.count("\n\n") > 2:
                break
            await clock.rest()
            clock.advance(core.HEARTBEAT_S)
    assert ": alive" in text
    assert "final up to" not in text
    assert "id:" not in text


async def test_a_read_that_failed_after_its_listener_left_is_retried_for_the_next(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch, clock: Clock
) -> None:
    running.ledger.append(signed_statement().raw)
    await until(lambda: running.gateway.pool.finality.size == 3)
    feed, goes_on = running.gateway.feed, asyncio.Event()

    async def fails(*_: Any, **__: Any) -> Any:
        await goes_on.wait()
        raise Problem("validators_unreachable")

    with monkeypatch.context() as away:
        away.setattr(running.gateway.pool, "entries", fails)
        with contextlib.suppress(TimeoutError):
            await clock.advance_until(asyncio.wait_for(feed.page(0, ""), 1))
        goes_on.set()
        await clock.rest()
    assert len((await feed.page(0, "")).entries) == 1


async def test_every_event_fits_its_model(running: ServedGateway) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    async with running.http.stream("GET", "/v1/events", headers=running.auth(OFFICER)) as response:
        async for line in response.aiter_lines():
            if line.startswith("data: "):
                data = TypeAdapter(EventView).validate_json(line.removeprefix("data: "))
                break
    assert (data["index"], data["id"], data["iss"]) == (1, statement.id_hex, statement.iss)


@pytest.mark.parametrize(
    ("selected", "expected"),
    [
        (["escort.incident"], [1, 3]),
        (["declaration.*"], [2]),
        (["declaration,escort.incident"], [1, 2, 3]),
        (["escort.position", "declaration.lodge"], [0, 2]),
    ],
)
async def test_a_stream_can_be_filtered_by_kind(
    running: ServedGateway, selected: list[str], expected: list[int]
) -> None:
    kinds = ("escort.position", "escort.incident", "declaration.lodge", "escort.incident")
    statements = [signed_statement(kind=kind) for kind in kinds]
    for statement in statements:
        running.ledger.append(statement.raw)
    parser = EventParser(0)
    events: list[Event] = []
    async with running.http.stream(
        "GET", "/v1/events", headers=running.auth(OFFICER), params={"kind": selected}
    ) as got:
        async for chunk in got.aiter_bytes():
            events += parser.feed(chunk)
            if len(events) >= len(expected):
                break
    assert [event.raw for event in events] == [statements[place].raw for place in expected]


@pytest.mark.parametrize(
    ("query", "named"),
    [
        ("kind=escort.incidnet", "did you mean escort.incident"),
        ("kind=", "kind"),
        ("kind=esc", "'esc'"),
        ("kinds=escort.plan", "'kinds'"),
        ("subject=A&subject=B", "at most once"),
    ],
)
async def test_a_filter_that_is_not_understood_is_refused(running: ServedGateway, query: str, named: str) -> None:
    response = await running.http.get(f"/v1/events?{query}", headers=running.auth(OFFICER))
    assert response.status_code == 400
    assert named in response.json()["detail"]


async def test_invalid_positions_are_refused(running: ServedGateway) -> None:
    for last_id in ("-1", "x", "1.5", "9" * 20, "٣"):
        headers = running.auth(OFFICER) | {"last-event-id": last_id}
        response = await running.http.get("/v1/events", headers=[(k.encode(), v.encode()) for k, v in headers.items()])
        assert response.json()["type"] == type_of("bad_event_position"), last_id
    for first in ("-1", "x", str(2**64)):
        response = await running.http.get("/v1/events", params={"from": first}, headers=running.auth(OFFICER))
        assert response.json()["type"] == type_of("bad_request")
    assert (await running.http.get("/v1/events")).status_code == 401


async def test_a_stream_ends_when_its_key_becomes_invalid(running: ServedGateway, clock: Clock) -> None:
    who = "kz/carrier/sary"
    running.gateway.recheck_s = running.gateway.heartbeat_s = 0.05
    running.gateway.pool.finality.advance(1, b"")
    person = participant(who, running.people[who], ("carrier",))
    async with (
        asyncio.timeout(PATIENCE_S),
        running.http.stream("GET", "/v1/events", headers=running.auth(who)) as response,
    ):
        enrol(running.ledger, with_key_state(person, REVOKED))
        text = (await clock.advance_until(response.aread())).decode()
    assert "event: problem" in text
    assert type_of("token_untrusted") in text


async def test_streams_beyond_the_limit_are_asked_to_retry_later(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    running.gateway.event_streams = running.gateway.config.limits.event_streams_max
    response = await running.http.get("/v1/events", headers=running.auth(OFFICER))
    assert (response.status_code, response.json()["type"]) == (429, type_of("too_many_streams"))
    assert response.headers["retry-after"] == "5"


async def test_a_lagging_validator_causes_no_gap(running: ServedGateway, clock: Clock) -> None:
    raws = [signed_statement().raw for _ in range(3)]
    for raw in raws:
        running.ledger.append(raw)
    # The gateway knows of 7 final entries. The queried validator first has 3, then all.
    running.ledger.final_size = 3
    running.gateway.pool.finality.advance(7, b"note")
    listening = asyncio.create_task(listen(running, 3))
    await clock.rest()
    running.ledger.final_size = 7
    events, _ = await listening
    assert [event.raw for event in events] == raws


async def test_one_participants_streams_leave_slots_for_others(running: ServedGateway) -> None:
    gateway, truck = running.gateway, "kz/truck/t-001"
    principal = await gateway.access.authenticate(running.auth(truck)["authorization"])
    with contextlib.ExitStack() as streams:
        for _ in range(gateway.config.limits.event_streams_max // STREAMS_SHARE):
            gateway.admit_stream(principal)
            streams.enter_context(gateway.listening(principal))
        response = await running.http.get("/v1/events", headers=running.auth(truck))
        assert (response.status_code, response.json()["type"]) == (429, type_of("too_many_streams"))
        await listen(running, 0)
    gateway.admit_stream(principal)


async def test_no_event_is_sent_after_the_callers_key_is_revoked(running: ServedGateway) -> None:
    """The caller is checked again before an event is sent, whatever the interval of the idle check."""
    who = "kz/truck/t-001"
    running.gateway.shown_recheck_s = 0.0
    running.gateway.pool.finality.advance(1, b"")
    person = participant(who, running.people[who], ("truck",))
    async with (
        asyncio.timeout(PATIENCE_S),
        running.http.stream("GET", "/v1/events", headers=running.auth(who)) as response,
    ):
        enrol(running.ledger, with_key_state(person, REVOKED))
        running.ledger.append(signed_statement().raw)
        text = "".join([chunk async for chunk in response.aiter_text()])
    assert type_of("token_untrusted") in text
    assert "escort.position" not in text


async def test_a_page_cached_for_another_listener_is_not_revealed(running: ServedGateway) -> None:
    hidden, who = "26KZAAAAAAAAAAAAK4", "kz/declarant/other"
    running.ledger.append(signed_statement(sub=hidden).raw)
    await until(lambda: running.gateway.pool.finality.size >= 3)
    await running.gateway.feed.page(0, hidden)  # an officer asked about it, when the log was shorter
    running.ledger.append(signed_statement().raw)
    await until(lambda: running.gateway.pool.finality.size >= 5)
    text = ""
    query = {"subject": hidden}
    async with running.http.stream("GET", "/v1/events", headers=running.auth(who), params=query) as response:
        async for chunk in response.aiter_text():
            text += chunk
            if "id: 4\n" in text:
                break
    assert "id: 2\n" not in text
