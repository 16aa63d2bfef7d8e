"""The live state of lanes: who gets what, and what a gateway forgets."""

from hashlib import sha256

import pytest

from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.trucks.lane_board import LaneBoard
from comity._api.protocol.problems import Problem
from tests.support.gateway.people import MRNS
from tests.support.lanes.lane_status import JPEG, LANE_PHOTO, status_of

GATE, OFFICER = "kz/terminal/gate-1", "kz-kgd/officer"


async def test_an_order_reaches_its_lane_until_the_lane_has_answered(running):
    async def report(**more):
        return await running.http.put("/v1/lanes/status", headers=running.auth(GATE), json=status_of(MRNS[0]) | more)

    async def order(**more):
        given = {"terminal": GATE, "lane": "1", "visit": 5, "order": "hold"} | more
        return await running.http.post("/v1/lanes/orders", headers=running.auth(OFFICER), json=given)

    assert (await order()).status_code == 400
    assert (await report()).json() == {
        "holds": [],
        "current": True,
        "lifted": [],
        "orders": [],
        "wanted_photos": [LANE_PHOTO],
    }
    assert (await order(order="open")).status_code == 400
    name = (await order()).json()["id"]
    assert (await report(lane="2")).json()["orders"] == []
    assert (await report()).json()["orders"] == [
        {"id": name, "order": "hold", "visit": 5, "movement": "", "by": OFFICER}
    ]
    assert (await report(results={name: "done"})).json()["orders"] == []
    assert "now_ms" in (await report(now_ms=True)).json()["detail"]


def test_a_silent_lane_shows_nothing_and_a_late_order_is_not_delivered():
    now_s = [1000.0]
    board = LaneBoard(NoticeStore(), lambda _: False, lambda: now_s[0])
    board.report(GATE, status_of(MRNS[0]))
    board.order(GATE, "1", {"order": "aside"}, {"id": "1"})
    now_s[0] += 7
    assert board.lanes()[0]["trucks"][0]["waited_ms"] == 37_000  # although the lane's clock is wrong
    now_s[0] += 3
    assert [(each["silent"], each["trucks"], each["devices"]) for each in board.lanes()] == [(True, [], [])]
    assert board.report(GATE, status_of(MRNS[0]))["orders"] == []


@pytest.mark.parametrize("end", ["left", "erased", "silent"])
def test_a_photo_is_kept_only_while_its_truck_is_shown(tmp_path, end):
    now_s, erased = [1000.0], set()
    board, second = (LaneBoard(NoticeStore(tmp_path, "kz"), erased.__contains__, lambda: now_s[0]) for _ in range(2))
    board.report(GATE, status_of(MRNS[0]))
    for terminal, photo in ((GATE, JPEG + b"x"), ("kz/terminal/other", JPEG)):
        with pytest.raises(Problem):
            board.keep_photo(terminal, LANE_PHOTO, photo)
    board.keep_photo(GATE, LANE_PHOTO, JPEG)
    board.sweep()
    assert second.photo(LANE_PHOTO) == JPEG
    assert b'"jpeg"' in (tmp_path / "shared/kz.sqlite").read_bytes()
    erased |= {sha256(JPEG).digest()} if end == "erased" else set()
    board.report(GATE, status_of(MRNS[0]) | ({"trucks": []} if end == "left" else {}))
    now_s[0] += 8 * (end == "silent")
    with pytest.raises(Problem):
        second.photo(LANE_PHOTO)
    board.sweep()
    assert b'"jpeg"' not in (tmp_path / "shared/kz.sqlite").read_bytes()
