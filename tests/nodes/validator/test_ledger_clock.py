"""A validator ignores a leap of its machine's clock until the others would accept the new time."""

import pytest

from comity._nodes.validator.machine import ledger_clock
from tests.support.harnesses.memory_validators import HandClock

LEAP_MS = ledger_clock._LEAP_MS + 1


@pytest.mark.parametrize(
    ("uptime_s", "objection", "now_ms"), [(float, "ahead", 0), (float, None, LEAP_MS), (None, "ahead", LEAP_MS)]
)
def test_a_leap_that_the_uptime_reveals_needs_the_consent_of_the_others(uptime_s, objection, now_ms):
    machine = HandClock(0)
    clock = ledger_clock.LedgerClock(machine, 0, uptime_s)
    machine.time_ms = LEAP_MS
    clock.follow_machine(lambda _: objection)
    assert clock.now_ms() == now_ms


def test_small_corrections_do_not_add_up_to_a_leap():
    machine = HandClock(0)
    clock = ledger_clock.LedgerClock(machine, 0, float)
    for _ in range(4):
        machine.time_ms += LEAP_MS // 2
        clock.follow_machine(lambda _: "ahead")
    assert clock.now_ms() == machine.time_ms
