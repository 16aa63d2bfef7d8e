"""Estimates of peers' clocks from their reported times; a peer that reports none causes no objection."""

from comity._nodes.validator.ordering.peer_clocks import SIGNING_PAUSE_S, ClockSkewGuard, PeerClocks
from tests.support.harnesses.memory_validators import HandClock

NOW_MS = 1_800_000_000_000


def test_a_peers_clock_estimate_advances_independently_of_our_wall_clock() -> None:
    clock = HandClock(NOW_MS)
    clock.monotonic_s = lambda: 1000.0  # type: ignore[method-assign]
    clocks = PeerClocks(clock)
    clocks.received("cn-gacc-1", NOW_MS)
    clock.monotonic_s = lambda: 1060.0  # type: ignore[method-assign]
    assert clocks.ahead_ms(NOW_MS + 60_000, "cn-gacc-1") == 0
    assert clocks.ahead_ms(NOW_MS + 3_660_000, "cn-gacc-1") == 3_600_000
    assert clocks.ahead_ms(NOW_MS, "cn-gacc-1") == -60_000


def test_a_peer_that_reports_no_time_is_assumed_to_agree() -> None:
    clocks = PeerClocks(HandClock(NOW_MS))
    clocks.received("cn-gacc-1", 0)
    assert clocks.ahead_ms(NOW_MS, "cn-gacc-1") == clocks.ahead_ms(NOW_MS, "cn-gacc-2") == 0


def test_a_clock_that_is_ahead_suspends_signing_for_at_most_a_minute() -> None:
    clock = HandClock(NOW_MS)
    at_s = [1000.0]
    clock.monotonic_s = lambda: at_s[0]  # type: ignore[method-assign]
    reasons: list[str | None] = [None]
    doubt = ClockSkewGuard(clock, lambda: reasons[0])
    assert doubt() is None
    for began_s in (1000.0, 5000.0):  # a second fault is one of its own
        reasons[0] = "ahead"
        for passed_s, expected in (
            (0.0, "ahead"),
            (SIGNING_PAUSE_S - 1, "ahead"),
            (SIGNING_PAUSE_S, None),
            (3600.0, None),
        ):
            at_s[0] = began_s + passed_s
            assert doubt() == expected
        reasons[0] = None
        assert doubt() is None
