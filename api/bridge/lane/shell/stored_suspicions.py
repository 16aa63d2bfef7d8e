"""Stores suspicions among the notices of `state.json`, where every release of its format expects them.

So a lane that goes back to an earlier release still stops its suspects. Bad data raises ValueError, KeyError or
TypeError.
"""

from dataclasses import asdict
from typing import Any, Final

from pydantic import TypeAdapter

from comity._api.bridge.lane.core.alarm_closing import holds_for
from comity._api.bridge.lane.core.readings import ALARM
from comity._api.bridge.lane.core.state import ClosedAlarm, LaneState
from comity._api.bridge.lane.core.suspicion_table import Stage, Suspicion
from comity._api.protocol.lanes import READING

Row = dict[str, Any]
_SUSPICION: Final = TypeAdapter(Suspicion)
_STAGES: Final = {"next": Stage.NEXT, "visit": Stage.VISIT, "plate": Stage.PLATE, "unknown": Stage.NOBODY}
_KINDS: Final = {stage: kind for kind, stage in _STAGES.items()}
# Who has placed the hold that replaces a search.
_SEARCHER: Final = "an officer at the lane's machine"


def row_of(suspicion: Suspicion) -> Row:
    row = asdict(suspicion)
    stage = row.pop("stage")
    flags = {"was_reported": stage is Stage.NAMED, "is_signed": stage is Stage.SIGNED}
    return {"kind": _KINDS.get(stage, "mrn"), "what": ALARM, **row, **flags}


def _stage_of(row: Row) -> Stage:
    if row["kind"] != "mrn":
        return _STAGES[row["kind"]]
    if row.get("is_signed"):
        return Stage.SIGNED
    return Stage.NAMED if row.get("was_reported") else Stage.DUE


def restore(state: LaneState, row: Row) -> None:
    """Add a stored alarm to the state. Where 0.10.0 was searching for the trip of a named plate, hold that plate."""
    suspicion = _SUSPICION.validate_python({**row, "stage": _stage_of(row)})
    if row.get("seeks_current_trip"):
        closed = ClosedAlarm(f"search-{suspicion.heard_ms}", suspicion.source, suspicion.heard_ms)
        state.holds |= holds_for(closed, [suspicion.subject.removeprefix(READING)], _SEARCHER, suspicion.heard_ms)
    else:
        state.suspicions.append(suspicion)
