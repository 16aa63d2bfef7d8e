"""Notices from people and gates survive restarts and appear at every gateway that shares the folder."""

from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx
import pytest

from comity._api.gateway import enrolments
from comity._api.gateway.config import AttachmentLimits, GatewayConfig
from comity._api.gateway.core import Gateway
from comity._api.gateway.enrolments import EnrolmentQueue
from comity._api.gateway.files.notices import SHARED, NoticeStore
from comity._api.gateway.server.http import create_app
from comity._api.gateway.trucks.gate_alerts import GateAlerts
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._ledger.algorithms import ES256, PrivateKey
from tests.support.gateway.fake_validator import ORIGIN

PERSON, TERMINAL = "kz-kgd/officer-17", "kz/terminal/gate-1"
KEYS = [PrivateKey.generate(ES256).public for _ in range(4)]
Start = Callable[[str], Gateway]


@pytest.fixture
async def start(tmp_path: Path) -> AsyncIterator[Start]:
    """Starts a gateway with a folder of this name; the same name again is a restart after a crash."""
    started: dict[str, Gateway] = {}

    def one(name: str, authority: str = "kz-kgd") -> Gateway:
        if name in started:
            started.pop(name).attaching.close()  # release the folder, as a process exit would
        limits = AttachmentLimits(tmp_path / name)
        config = GatewayConfig(name, authority, ORIGIN, (), attachments=limits)
        started[name] = Gateway(config, ValidatorPool((), None))
        return started[name]

    yield one
    for gateway in started.values():
        await gateway.close()


def link(tmp_path: Path, name: str, to: str) -> None:
    """Link the shared folders of two gateways on one machine."""
    (tmp_path / name).mkdir()
    (tmp_path / name / SHARED).symlink_to(Path("..") / to / SHARED)


async def post(gateway: Gateway, **changes: object) -> int:
    request = {"participant": PERSON, "key": KEYS[0].cose_key.hex(), "roles": ["auditor"], "description": "А. Омарова"}
    transport = httpx.ASGITransport(create_app(gateway))
    async with httpx.AsyncClient(transport=transport, base_url="http://gateway.invalid") as http:
        return (await http.post("/v1/enrolments", json=request | changes)).status_code


async def test_an_accepted_request_survives_a_crash(start: Start) -> None:
    assert await post(start("one")) == 200
    (found,) = start("one").asking.waiting()
    assert (found.participant, found.key, found.roles, found.description) == (
        PERSON, KEYS[0], ("auditor",), "А. Омарова",
    )  # fmt: skip


async def test_a_refused_request_is_not_stored(start: Start) -> None:
    gateway = start("one")
    for wrong in ({"key": "00"}, {"roles": ["king"]}, {"participant": "Not An Id"}, {"description": 5}):
        assert await post(gateway, **wrong) == 400
    assert gateway.asking.waiting() == []


async def test_gateways_that_share_a_folder_show_and_clear_the_same_notices(start: Start, tmp_path: Path) -> None:
    link(tmp_path, "two", to="one")
    two, one, alone = start("two"), start("one"), start("alone")  # the link may exist before its target
    one.asking.ask(PERSON, KEYS[0], ("auditor",), None, "a")
    two.attended.tell(TERMINAL, "2", {"since_ms": 5, "why": "incomplete"})
    assert [each.key for each in two.asking.waiting()] == [KEYS[0]]
    assert one.attended.rows() == [
        {"terminal": TERMINAL, "lane": "2", "since_ms": 5, "why": "incomplete", "device": ""}
    ]
    assert (alone.asking.waiting(), alone.attended.rows()) == ([], [])
    two.asking.settle(KEYS[0].kid)
    one.attended.settle(TERMINAL, "2")
    assert (one.asking.waiting(), two.attended.rows()) == ([], [])


def test_an_authority_does_not_see_the_other_authoritys_requests(tmp_path: Path) -> None:
    own, other = NoticeStore(tmp_path, "kz-kgd"), NoticeStore(tmp_path, "cn-gacc")
    EnrolmentQueue(notices=own).ask(PERSON, KEYS[0], ("auditor",), None, "a")
    assert (len(EnrolmentQueue(notices=own).waiting()), EnrolmentQueue(notices=other).waiting()) == (1, [])


def test_the_limits_apply_to_all_gateways_together(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(enrolments, "MAX_REQUESTS_PER_ADDRESS", 2)
    one, two = (EnrolmentQueue(notices=NoticeStore(tmp_path, "kz-kgd")) for _ in range(2))
    one.ask(PERSON, KEYS[0], ("auditor",), None, "a")
    two.ask(PERSON, KEYS[1], ("auditor",), None, "a")
    for each in (one, two):
        with pytest.raises(Problem, match="try again later"):
            each.ask(PERSON, KEYS[2], ("auditor",), None, "a")
        each.ask(PERSON, KEYS[1], ("auditor",), "the same key again", "a")
    assert {each.key for each in one.waiting()} == {*KEYS[:2]}


def test_concurrent_writes_by_gateways_lose_nothing(tmp_path: Path) -> None:
    with ThreadPoolExecutor(4) as threads:  # they also create the file concurrently
        gateways = list(threads.map(lambda _: GateAlerts(notices=NoticeStore(tmp_path, "kz-kgd")), range(4)))
        told = [(each, f"kz/terminal/gate-{n}", str(lane)) for n, each in enumerate(gateways) for lane in range(8)]
        list(threads.map(lambda each: each[0].tell(each[1], each[2], {"since_ms": 1}), told))
    assert {(row["terminal"], row["lane"]) for row in gateways[0].rows()} == {each[1:] for each in told}


def test_a_clock_that_is_set_back_loses_no_request(tmp_path: Path) -> None:
    now_s = 10_000.0
    waiting = EnrolmentQueue(lambda: now_s, NoticeStore(tmp_path, "kz-kgd"))
    waiting.ask(PERSON, KEYS[0], ("auditor",), None, "a")
    now_s -= 60
    waiting.ask(PERSON, KEYS[1], ("auditor",), None, "a")
    assert {each.key for each in waiting.waiting()} == {*KEYS[:2]}


def test_an_expired_request_leaves_nothing_on_disk(tmp_path: Path) -> None:
    now_s = 10_000.0
    waiting = EnrolmentQueue(lambda: now_s, NoticeStore(tmp_path, "kz-kgd"))
    waiting.ask(PERSON, KEYS[0], ("auditor",), "A. Omarova", "a")
    (file,) = (tmp_path / SHARED).iterdir()
    assert b"Omarova" in file.read_bytes()
    waiting.sweep()
    assert len(waiting.waiting()) == 1
    now_s += enrolments.TTL_S
    waiting.sweep()
    assert b"Omarova" not in file.read_bytes()


def test_a_request_is_not_acknowledged_on_a_full_disk(tmp_path: Path) -> None:
    notices = NoticeStore(tmp_path, "kz-kgd")
    waiting = EnrolmentQueue(notices=notices)
    waiting.ask(PERSON, KEYS[0], ("auditor",), None, "a")
    notices._database._db.execute("PRAGMA max_page_count = 1")  # SQLite caps the file at its current size
    with pytest.raises(Problem, match="disk is full"):
        waiting.ask(PERSON, KEYS[1], ("auditor",), "x" * 20_000, "a")
    assert [each.key for each in waiting.waiting()] == [KEYS[0]]


def test_an_unusable_folder_is_named_in_the_error(tmp_path: Path) -> None:
    (tmp_path / SHARED).write_text("")
    with pytest.raises(OSError, match=f"{SHARED}: File exists"):
        NoticeStore(tmp_path, "kz-kgd")
    (tmp_path / SHARED).unlink()
    (tmp_path / SHARED).mkdir()
    (tmp_path / SHARED / "kz-kgd.sqlite").write_text("no database, but long enough to be read as one" * 40)
    with pytest.raises(OSError, match=r"kz-kgd\.sqlite: file is not a database"):
        NoticeStore(tmp_path, "kz-kgd")
