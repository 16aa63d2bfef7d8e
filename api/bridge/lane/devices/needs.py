"""Says what a lane lacks to run without an officer beside it.

## What an unattended lane needs

Where no officer watches, only the equipment tells one truck from the next. So a lane does not start without the first
five items below, unless its file accepts the risk, as in `runs_without = ["rear_camera"]`. Check the kind of presence
sensor and the radiation portal's place yourself, because the program cannot.

| equipment | in the lane's file | without it |
| --- | --- | --- |
| `scale`, under the waiting truck | `weighbridge`, or `mass` without `once` | two close trucks can be taken for one |
| `presence`: a light curtain, not only a loop | a reader of `presence` | half a truck, or two trucks, can be weighed |
| `entry_signal` | `zero_between_trucks = true` | a follower can get another truck's mass or answer, or lose its yes |
| `rear_camera` | a reader of `trailer` | an unread truck can pass as the one behind it |
| `second_identifier` | a second reader of `plate`, or one of `tags` | a truck can be taken for one with a near plate |
| a front camera | a reader of `plate` | a truck that only its tag names waits for an officer |
| a trigger for the cameras | `trigger` | after a gap, the truck waits for an officer |
| the portal's yes, if it has a portal | no `required = false` | a truck passes if the portal fails, or answers late |
| a plate in that yes | no `yes_needs_plate = false` | an unread truck's yes counts for another |
| the portal at the deck, after the signal | | a follower's misread yes can replace a no |

The entry signal is a light or a barrier before the scale. It must admit a truck only when the scale is empty, and keep
the next one out of the cameras' view. Comity does not operate it, so the site's own controller must.
"""

import json
from collections.abc import Sequence
from enum import Enum

from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.parsing import ReaderConfig


class Need(Enum):
    """Each value says what can go wrong, for `comity bridge check`."""

    SCALE = "no scale is under the waiting truck, so two close trucks can be taken for one: weigh it at the barrier"
    PRESENCE = (
        "no sensor reports `presence`, so half a truck can be weighed, and a frozen scale hides who comes and goes: "
        "add a light curtain"
    )
    CURTAIN = "that the presence sensor is a light curtain; with a loop, half a truck or two trucks can be weighed"
    ENTRY_SIGNAL = (
        "a close follower can get another truck's mass or answer, or lose its own yes: add an entry signal, and set "
        "zero_between_trucks = true"
    )
    FRONT_CAMERA = (
        "no camera reads front plates, so a truck that only its tag names waits for an officer: add a front camera"
    )
    REAR_CAMERA = "no camera reads trailers, so an unread truck can pass as the one behind it: add a rear camera"
    SECOND_IDENTIFIER = (
        "nothing confirms the front plate, so an empty truck can be taken for one with a near plate: add a tag reader "
        "or a second camera"
    )
    TRIGGER = "after a restart or a sensor's fault, the truck waits for an officer: add a `trigger` for the cameras"
    REQUIRED_PORTAL = "a truck passes if another system fails, or answers late: remove its required = false"
    NAMED_YES = "the yes for a truck whose plate was not read can count for another: remove yes_needs_plate = false"
    PORTAL_AT_DECK = "that the portal stands at the deck; up the queue, a follower's misread yes can replace a no"


# By their names in `runs_without`. Each other lack only stops trucks, or is stated in a reader's own settings.
ESSENTIAL_NEEDS = {
    need.name.lower(): need
    for need in (Need.SCALE, Need.PRESENCE, Need.ENTRY_SIGNAL, Need.REAR_CAMERA, Need.SECOND_IDENTIFIER)
}


def lacking(rules: LaneRules, readers: Sequence[ReaderConfig], *, has_trigger: bool) -> list[Need]:
    systems = [reader for reader in readers if "answer" in reader.reads]
    weighs_once = any(rule.once for reader in readers if reader.mapping for rule in reader.mapping.fields.values())
    is_met = {
        Need.SCALE: "weighbridge" in rules.devices and rules.weighed_until_open and not weighs_once,
        Need.PRESENCE: "presence" in rules.devices,
        Need.ENTRY_SIGNAL: rules.zero_between_trucks,
        Need.FRONT_CAMERA: "vehicle" in rules.devices,
        Need.REAR_CAMERA: rules.reads_trailers,
        Need.SECOND_IDENTIFIER: rules.confirms_plates,
        Need.TRIGGER: has_trigger,
        Need.REQUIRED_PORTAL: all(system.name in rules.required for system in systems),
        Need.NAMED_YES: all(system.name in rules.yes_needs_plate for system in systems if "plate" in system.reads),
    }
    return [need for need, met in is_met.items() if not met]


def unaccepted_risks(rules: LaneRules, readers: Sequence[ReaderConfig]) -> str:
    """Return why a lane may not start with this equipment, or an empty text if it may."""
    needs = lacking(rules, readers, has_trigger=True)
    names = [name for name, need in ESSENTIAL_NEEDS.items() if need in needs]
    unaccepted = [name for name in names if name not in rules.runs_without]
    if not unaccepted:
        return ""
    return (
        f"the lane lacks {', '.join(unaccepted)}, so it could open for the wrong truck. Add that equipment, or accept "
        f"the risk with runs_without = {json.dumps(names)}"
    )


def to_check_on_site(readers: Sequence[ReaderConfig]) -> list[Need]:
    """Return the needs that a lane's file cannot show to be met."""
    needs = {"presence": Need.CURTAIN, "answer": Need.PORTAL_AT_DECK}
    return [need for field, need in needs.items() if any(field in reader.reads for reader in readers)]
