"""Bugs that the simulator must find. Each is planted by changing one piece of a function's source."""

import inspect
import textwrap
from contextlib import contextmanager

from comity._api.bridge.lane.core import alarms, notices, reports
from comity._api.bridge.lane.core.controller import LaneCore
from comity._api.bridge.lane.core.director import Director
from comity._api.bridge.lane.core.tracker import VisitTracker
from comity._api.bridge.lane.shell import status
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._api.gateway.holds.follower import LedgerHolds
from comity._api.gateway.holds.hold import holds_lifted_by
from comity._api.gateway.holds.store import TruckHolds
from comity._ledger.paths import matching

BUGS = {
    "a restart needs no new reading": (VisitTracker.restart, "self.require_reading()", "pass"),
    "a fall of the load needs no new reading": (VisitTracker._watch_for_exchange, "self.require_reading()", "pass"),
    "a frozen mass counts again": (VisitTracker._has_settled, "self._is_mass_stale", "False"),
    "a yes between two trucks is the follower's": (
        notices._take_unnamed_yes,
        "not lane.tracker.is_between_vehicles",
        "True",
    ),
    "a restart forgets the alarms": (
        LaneCore.__init__,
        "self.tracker.restart()",
        "self.tracker.restart(); state.alarms.clear()",
    ),
    "a restart forgets the notices": (
        LaneCore.__init__,
        "self.tracker.restart()",
        "self.tracker.restart(); state.notices.clear(); state.suspicions.clear()",
    ),
    "a broken seal is left to the visit": (reports.take_records, "_report_seal(lane, news, found.views)", "pass"),
    "a hold binds one lane": (StatusReporter.report, "SideHolds(holds,", "SideHolds({},"),
    "a lost answer counts as an opening": (Lane._open, '"uncertain"', '"opened"'),
    "the command ends the visit": (Director.follow, "self._watch_cleared(blocking)", "pass"),
    "an alarm stops only the truck that it names": (notices.objection, "alarms.halt(lane)", "None"),
}
# Only the stories about alarms and holds have real gateways.
ALARM_BUGS = {
    "a gateway holds no named truck": (TruckHolds.place_for_alarm, "[*names]", "[]"),
    "a lane keeps its hold to itself": (status._hold_status, "if hold.alarm else", "if False else"),
    "a replaced lane starts open": (alarms.note_replacement, 'note(lane, "replaced lane", "")', "pass"),
}
HOLD_BUGS = {
    "resuming lifts a recall's hold": (holds_lifted_by, 'hold.kind == "officer"', 'hold.kind != "alarm"'),
    "a hold does not spread": (TruckHolds.spread, "for hold in holds:", "for hold in ():"),
    "a gateway reads nothing back": (
        LedgerHolds._begin_restoring,
        "1)).next",
        "1)).next; return LogPosition(end, end)",
    ),
    "a lane takes any list for current": (StatusReporter.report, 'not answer.get("current", True)', "False"),
    "what cannot be listed is empty": (matching, "except FileNotFoundError:", "except OSError:"),
}


@contextmanager
def planted(name):
    function, right, wrong = (BUGS | ALARM_BUGS | HOLD_BUGS)[name]
    source = textwrap.dedent(inspect.getsource(function))
    assert right in source
    changed = {}
    exec(source.replace(right, wrong), function.__globals__, changed)
    original = function.__code__
    function.__code__ = changed[function.__name__].__code__
    try:
        yield
    finally:
        function.__code__ = original
