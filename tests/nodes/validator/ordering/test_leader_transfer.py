"""When leadership is transferred, and to which voter."""

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from comity._nodes.validator.ordering.leader_transfer import LeadershipTransfer
from tests.support.harnesses.memory_validators import HandClock

OTHERS = ["kz-kgd-2", "cn-gacc-2", "cn-gacc-1"]


def _made(asked: list[str], **ordering: Any) -> LeadershipTransfer:
    known: Any = {
        "leading": True,
        "electors": set(OTHERS),
        "refusers": lambda _: [],
        "objection_to": lambda _: None,
        "disk_health": SimpleNamespace(shall_hand_over=lambda: False),
        "transfer_leadership": asked.append,
    }
    transport: Any = SimpleNamespace(connected=lambda: OTHERS, links=dict)
    roster: Any = SimpleNamespace(voters=lambda: dict.fromkeys(OTHERS))
    return LeadershipTransfer(SimpleNamespace(**known | ordering), transport, roster, HandClock(0))  # type: ignore[arg-type]


def test_transfer_targets_rotate_because_the_first_may_have_halted() -> None:
    asked: list[str] = []
    handing_over = _made(asked)
    for _ in range(4):
        handing_over.now()
    assert asked == [*OTHERS, OTHERS[0]]


def test_a_voter_with_the_same_wrong_clock_is_avoided_if_there_is_another() -> None:
    asked: list[str] = []
    handing_over = _made(asked, refusers=lambda _: ["cn-gacc-1", "cn-gacc-2"])
    for _ in range(3):
        handing_over.now()
    assert asked == ["cn-gacc-1", "cn-gacc-2", "cn-gacc-1"]


@pytest.mark.parametrize(
    ("why", "ordering", "times"),
    [
        ("nothing is wrong", {}, 0),
        ("the disk is slow", {"disk_health": SimpleNamespace(shall_hand_over=lambda: True)}, 1),
        ("the clock is not believed", {"objection_to": lambda _: "ahead"}, 1),
        (
            "both",
            {"disk_health": SimpleNamespace(shall_hand_over=lambda: True), "objection_to": lambda _: "ahead"},
            1,
        ),
        ("another one leads", {"leading": False, "objection_to": lambda _: "ahead"}, 0),
    ],
)
def test_leadership_is_transferred_once_when_there_is_a_reason(why: str, ordering: dict[str, Any], times: int) -> None:
    asked: list[str] = []
    _made(asked, **ordering).transfer_if_unhealthy()
    assert len(asked) == times, why


def test_the_preferred_side_is_offered_the_lead_only_if_it_agrees_and_not_too_often() -> None:
    asked: list[str] = []
    clock = HandClock(0)
    ordering: Any = SimpleNamespace(leading=True, transfer_leadership=asked.append)
    voters = {name: SimpleNamespace(party=name[:-2]) for name in OTHERS}
    roster: Any = SimpleNamespace(voters=lambda: voters)
    handing_over = LeadershipTransfer(ordering, SimpleNamespace(), roster, clock, "cn-gacc")
    for peer, side in (("kz-kgd-2", "cn-gacc"), ("cn-gacc-2", "kz-kgd"), ("cn-gacc-1", "")):
        handing_over.received(peer, side)
    handing_over.transfer_to_preferred_side("kz-kgd")
    assert asked == []
    handing_over.received("cn-gacc-1", "cn-gacc")
    handing_over.transfer_to_preferred_side("cn-gacc")
    assert asked == []
    for _ in range(2):
        handing_over.transfer_to_preferred_side("kz-kgd")
    assert asked == ["cn-gacc-1"]


@pytest.mark.parametrize(
    ("ordering", "targets"),
    [({"leading": False}, []), ({"electors": set()}, []), ({"refusers": lambda _: ["absent"]}, OTHERS[:1])],
)
def test_only_a_leader_hands_over_and_only_to_a_connected_voter(ordering, targets):
    asked = []
    _made(asked, **ordering).now()
    assert asked == targets


def test_a_near_voter_is_asked_first():
    asked = []
    handing_over = _made(asked)
    handing_over._transport.links = lambda: {name: Mock(distant=name != "cn-gacc-1") for name in OTHERS}
    handing_over.now()
    assert asked == ["cn-gacc-1"]


def test_a_follower_does_not_ask_whether_its_disk_is_fit_to_lead():
    health = Mock()
    _made([], leading=False, disk_health=health).transfer_if_unhealthy()
    health.shall_hand_over.assert_not_called()


@pytest.mark.parametrize(("is_leading", "targets"), [(True, OTHERS[1:]), (False, [])])
def test_a_leader_tries_the_willing_voters_of_the_preferred_side_in_turn(is_leading, targets):
    asked = []
    clock = Mock()
    roster = Mock(voters=lambda: dict.fromkeys(OTHERS[1:], Mock(party="cn-gacc")))
    handing_over = LeadershipTransfer(
        Mock(leading=is_leading, transfer_leadership=asked.append), None, roster, clock, "cn-gacc"
    )
    for now_s in (0, 100):
        clock.monotonic_s.return_value = now_s
        for name in OTHERS:
            handing_over.received(name, "cn-gacc")
        handing_over.transfer_to_preferred_side("kz-kgd")
    assert asked == targets
