"""Decides a truck's instruction. The function has no clock, disk or network, so it also works in an outage.

## Instructions

The lane tells each truck what to do, on its sign, through the gateway and over MQTT.

| instruction | when |
| --- | --- |
| `go` | the barrier has confirmed its opening. It lasts while the scale shows the truck, and otherwise ten seconds |
| `aside` | the truck has been stopped for `side_exit.after_s` (30), or an officer has sent it. It names the place |
| `back_out` | an officer has sent it out of a lane whose side exit is missing or broken |
| `return` | what stopped it is settled, or an officer has called it back |
| `wait` | in every other case |

The driver or the dispatch system still decides whether it is safe to move. An instruction gives no reason, and cannot
reveal that a truck was selected for an officer's check.

The lane sends a stopped truck aside by itself only if the truck stands on the scale whole and alone, and no officer
holds it. There must also be room: at most `side_exit.capacity` (10) trucks stand aside. If the lane's own equipment or
gateway has failed, the truck stays, because the next one would fare no better. Only an officer can have a truck
reverse, because the lane cannot see the queue behind.
"""

from dataclasses import dataclass
from typing import Final, NamedTuple

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core.rules import SideExit
from comity._api.protocol.lanes import Action

_NOT_THE_TRUCKS_FAULT: Final = (
    Reason.INCOMPLETE,
    Reason.POSITION,
    Reason.NO_ANSWER,
    Reason.OUTDATED_LEDGER,
    Reason.NO_KEY,
    Reason.BARRIER,
    Reason.STOPPED,
)


class Instruction(NamedTuple):
    action: Action
    place: str = ""


GO, WAIT, BACK_OUT, RETURN = Instruction("go"), Instruction("wait"), Instruction("back_out"), Instruction("return")


@dataclass(frozen=True, slots=True)
class Situation:
    """All that a truck's instruction depends on."""

    is_barrier_open: bool = False
    why: str = ""  # what stops it now, as a `Reason`
    stopped_s: float = 0
    is_held: bool = False
    is_ordered_out: bool = False
    side_exit: SideExit | None = None  # only if it works
    trucks_aside: int = 0
    sent: Instruction | None = None  # with which it was sent out of the lane
    has_left: bool = False
    is_recalled: bool = False


def _after_sending(now: Situation, sent: Instruction) -> Instruction:
    if now.has_left and now.is_recalled and not now.is_held:
        return RETURN
    return WAIT if now.has_left and sent == BACK_OUT else sent


def instruction_for(now: Situation) -> Instruction:
    if now.sent is not None:
        return _after_sending(now, now.sent)
    if now.is_barrier_open:
        return GO
    if now.side_exit is None:
        return BACK_OUT if now.is_ordered_out else WAIT
    is_due = now.why not in ("", *_NOT_THE_TRUCKS_FAULT) and now.stopped_s >= now.side_exit.after_s
    if now.is_ordered_out or (is_due and not now.is_held and now.trucks_aside < now.side_exit.capacity):
        return Instruction("aside", now.side_exit.place)
    return WAIT
