"""The reasons why requests wait never cost the officers' queue its report."""

import json
from unittest import mock

from comity._api.connect.config import Routine, RoutineRule
from comity._api.connect.routine.clerk import RoutineClerk
from comity._api.connect.routine.unplanned import NotPlannedError
from comity._api.protocol.routine import MAX_RECORDS_LEFT_TO_OFFICERS, MAX_ROUTINE_REPORT_BYTES


def reports_of(requests, *answers):
    """Return the bodies that a clerk sends while so many requests wait."""
    reason = NotPlannedError("plate", "CN/新G1").reason
    unplanned = {f"trip/T-{number}": reason for number in range(requests)}
    clerk = mock.Mock(_routine=Routine({"plan": RoutineRule()}, b""), _left=set(unplanned), _unplanned=unplanned)
    send = clerk._session.ledger.client._report_routine
    send.side_effect = answers
    RoutineClerk._report(clerk)
    return [{"steps": call.args[0], "left": call.args[1], **call.kwargs} for call in send.call_args_list]


def test_a_report_has_as_many_reasons_as_fit():
    (report,) = reports_of(MAX_RECORDS_LEFT_TO_OFFICERS, None)
    assert len(report["left"]) == MAX_RECORDS_LEFT_TO_OFFICERS
    assert MAX_ROUTINE_REPORT_BYTES - 100 < len(json.dumps(report)) <= MAX_ROUTINE_REPORT_BYTES
