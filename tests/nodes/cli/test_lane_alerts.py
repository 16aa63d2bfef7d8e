"""`comity queue` tells an officer of the lanes' alerts."""

from unittest import mock

from comity._api.client.exchange import error_of
from comity._nodes.cli.questions.lists import _lane_alerts


def test_each_alert_is_one_line_and_a_trader_gets_none():
    session = mock.Mock()
    marks = {"complete": True, "current": True, "unreviewed_ms": None}
    session.client._truck_holds.return_value = {"trucks": [], "lane_stops": [], "unrecorded": [], **marks}
    gates = [
        {"lane": "Exit 1", "why": why, "detail": "a\nb", "movement": "", "there": ["vehicle KZ/778ABC18"]}
        for why in ("lane_silent", "of_a_later_release")
    ]
    session.client._gates.side_effect = [
        {"gates": gates},
        error_of({"type": "urn:comity:problem:not-found", "status": 404}),
    ]
    known, unknown = "\n".join(_lane_alerts(session, "")).splitlines()
    assert "lane_silent" not in known
    assert "KZ/778ABC18" in known
    assert unknown.startswith("lane Exit 1: of_a_later_release a")
    assert _lane_alerts(session, "") == []
