"""The lane's steps where it has only a movement's state to go by."""

from dataclasses import replace

import pytest

from comity._api.bridge.lane.core.movement_status import (
    MovementStatus,
    has_passed_lane,
    next_event,
)
from tests.api.bridge.lane.core.support import (
    OTHER_MRN,
    SEAL,
    blocked_by,
    record,
)
from tests.support.harnesses.lane_on_contracts import EXIT


def status(state, **more):
    return MovementStatus(OTHER_MRN, state, (SEAL,), **more)


def test_a_status_has_only_intact_seals_and_open_findings():
    found = MovementStatus.of_view(record(seals=[{"id": SEAL, "state": "broken"}], **blocked_by("mass")))
    assert (found.seals, found.findings) == ((), ("mass",))


@pytest.mark.parametrize(
    ("standing", "event"),
    [
        (status("planned"), None),
        (status("started"), "reach_border"),
        (status("started", gate_at_border=True), None),
        (status("at_border", gate_at_border=True), "offer"),
        (status("handed_over"), "arrive"),
        (status("overdue", came_from="started"), "reach_border"),
        (status("overdue", came_from="handed_over"), "arrive"),
    ],
)
def test_the_next_event_follows_the_state_and_the_leg_that_is_late(standing, event):
    assert next_event((*EXIT, "arrive"), standing) == event


@pytest.mark.parametrize("obstacle", [{}, {"findings": ("mass",)}, {"state": "held"}, {"state": "disputed"}])
def test_a_blocked_movement_has_not_passed(obstacle):
    standing = replace(status("at_border", gate_at_border=True), **obstacle)
    assert has_passed_lane(("reach_border",), standing) == (not obstacle)
