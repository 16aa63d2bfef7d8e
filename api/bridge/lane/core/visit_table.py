"""The state machine of a visit, as one table. `tracker` turns messages into its events, and applies its effects.

## A visit

A *visit* is one vehicle's stay in the lane. It begins when a device first notices the vehicle. Everything that is read
while its load is on the scale belongs to that visit. The visit ends when the scale is empty again, or when a presence
sensor says `none` and no scale shows a load.

A truck that is still rolling shows a wrong mass. So the lane uses a mass at once only if a `presence` sensor says that
the truck stands `whole` on the scale. While the sensor says `none`, `partial` or `several`, the lane waits, unless an
officer identifies the truck.

Without such a sensor, the mass must be stable for `settle_s` (4) seconds. A truck is then weighed wrongly if it pauses
half on the scale for that long, or shares the scale with the next truck's front axle.

After the barrier has opened, the readers still see the departing truck. So their readings count for that truck until
another vehicle is read or weighed, or until 10 seconds after the truck has left the scale. An early reading of the next
truck could be lost in that way, so set all readers to repeat their readings.

Two trucks can weigh the same. So after a *gap* in its observation, the lane no longer assumes that the same truck is
there. A gap is a restart, a loss of the scale, or a fall of the load by 2 t. The lane then triggers its cameras, and
does nothing until one reads the truck again, or an officer identifies it. If the new reading is another open movement's
plate, however similar, a new visit begins. Otherwise the visit keeps its readings.
"""

from collections.abc import Mapping
from enum import StrEnum, auto
from typing import Final


class State(StrEnum):
    EMPTY = auto()
    APPROACHING = auto()  # something was read, and nothing is on the scale
    SETTLING = auto()  # a load is on the scale, and its mass does not count yet
    WEIGHED = auto()
    UNWATCHED = auto()  # it was on the scale, and then the scale was disconnected or the lane restarted
    AT_BARRIER = auto()  # it has driven on from the scale to a barrier beyond it
    LEAVING = auto()  # the barrier has opened, and the scale or a loop still shows the vehicle
    FOLLOWING = auto()  # the same, and the next vehicle has been read
    CLEARING = auto()  # the barrier has opened, and the vehicle may still be before the readers


class Event(StrEnum):
    PLATE = auto()  # a plate or a tag that may be this vehicle's
    OTHER_PLATE = auto()  # a new plate, when this vehicle has not been seen for a while
    DETAIL = auto()  # any other reading
    REPLACED = auto()  # after a gap in the lane's view, another vehicle was read
    OCCUPIED = auto()  # a sensor shows a vehicle, and no scale does
    VACANT = auto()  # a sensor shows that the vehicle has left
    GONE = auto()  # a camera sees it drive away
    MOTION = auto()  # the scale is not stable, or a sensor says that the vehicle does not stand on it alone
    SAME_MASS = auto()
    OTHER_MASS = auto()
    NEXT_LOAD = auto()  # the load has fallen and risen again since the barrier opened
    SCALE_EMPTY = auto()
    DROVE_ON = auto()  # the scale is empty, and the barrier is beyond it
    SCALE_LOST = auto()
    SETTLED = auto()
    TIMEOUT = auto()
    OPENED = auto()  # the barrier has opened, or the vehicle has been sent aside or back
    RECALLED = auto()  # it has not left after that, and is to be judged again


class Effect(StrEnum):
    BEGIN = auto()
    ADD = auto()
    END = auto()  # without an opening
    COUNT_MASS = auto()
    DROP_MASS = auto()
    QUEUE_MASS = auto()  # for the next vehicle
    RELEASE = auto()
    RESUME = auto()


Transition = tuple[State, *tuple[Effect, ...]]


def _while_waiting(state: State) -> dict[Event, Transition]:
    """Return what the rows of a waiting vehicle have in common."""
    return {
        Event.PLATE: (state, Effect.ADD),
        Event.OTHER_PLATE: (state, Effect.ADD),
        Event.DETAIL: (state, Effect.ADD),
        Event.REPLACED: (State.APPROACHING, Effect.END, Effect.BEGIN),
        Event.VACANT: (State.EMPTY, Effect.END),
        Event.DROVE_ON: (State.AT_BARRIER,),
        Event.OPENED: (State.LEAVING, Effect.RELEASE),
    }


_ARRIVAL: Final[Mapping[Event, Transition]] = {
    Event.PLATE: (State.APPROACHING, Effect.BEGIN, Effect.ADD),
    Event.OCCUPIED: (State.APPROACHING, Effect.BEGIN),
    Event.MOTION: (State.SETTLING, Effect.BEGIN),
    Event.OTHER_MASS: (State.SETTLING, Effect.BEGIN),
}

# For each state and event: the next state, and the effects in order. Any other event changes nothing.
TRANSITIONS: Final[Mapping[State, Mapping[Event, Transition]]] = {
    State.EMPTY: {**_ARRIVAL, Event.DETAIL: (State.APPROACHING, Effect.BEGIN, Effect.ADD)},
    State.APPROACHING: {
        **_while_waiting(State.APPROACHING),
        Event.OTHER_PLATE: (State.APPROACHING, Effect.END, Effect.BEGIN, Effect.ADD),
        Event.MOTION: (State.SETTLING, Effect.DROP_MASS),
        Event.OTHER_MASS: (State.SETTLING, Effect.DROP_MASS),
        Event.GONE: (State.EMPTY, Effect.END),
        Event.TIMEOUT: (State.EMPTY, Effect.END),
    },
    State.SETTLING: {
        **_while_waiting(State.SETTLING),
        Event.SETTLED: (State.WEIGHED, Effect.COUNT_MASS),
        Event.SCALE_EMPTY: (State.EMPTY, Effect.END),
        Event.SCALE_LOST: (State.UNWATCHED,),
    },
    State.WEIGHED: {
        **_while_waiting(State.WEIGHED),
        Event.SAME_MASS: (State.WEIGHED, Effect.COUNT_MASS),
        Event.OTHER_MASS: (State.SETTLING, Effect.DROP_MASS),
        Event.MOTION: (State.SETTLING, Effect.DROP_MASS),
        Event.SCALE_EMPTY: (State.EMPTY, Effect.END),
        Event.SCALE_LOST: (State.UNWATCHED,),
    },
    State.UNWATCHED: {
        **_while_waiting(State.UNWATCHED),
        Event.OTHER_PLATE: (State.APPROACHING, Effect.END, Effect.BEGIN, Effect.ADD),
        Event.OTHER_MASS: (State.SETTLING, Effect.DROP_MASS),
        Event.MOTION: (State.SETTLING, Effect.DROP_MASS),
        Event.SCALE_EMPTY: (State.EMPTY, Effect.END),
        Event.GONE: (State.EMPTY, Effect.END),
        Event.TIMEOUT: (State.EMPTY, Effect.END),
    },
    State.AT_BARRIER: {
        **_while_waiting(State.AT_BARRIER),
        Event.VACANT: (State.AT_BARRIER,),  # the sensor watches the scale
        Event.SETTLED: (State.AT_BARRIER, Effect.QUEUE_MASS),
        Event.GONE: (State.EMPTY, Effect.END),
        Event.TIMEOUT: (State.EMPTY, Effect.END),
        Event.OPENED: (State.CLEARING, Effect.RELEASE),
    },
    State.LEAVING: {
        Event.RECALLED: (State.SETTLING, Effect.RESUME),
        Event.PLATE: (State.FOLLOWING, Effect.BEGIN, Effect.ADD),
        Event.REPLACED: (State.APPROACHING, Effect.BEGIN),
        Event.NEXT_LOAD: (State.SETTLING, Effect.BEGIN),
        Event.SCALE_EMPTY: (State.CLEARING,),
        Event.VACANT: (State.CLEARING,),
        Event.DROVE_ON: (State.CLEARING,),
        Event.TIMEOUT: (State.EMPTY,),
    },
    State.FOLLOWING: {
        Event.RECALLED: (State.SETTLING, Effect.END, Effect.RESUME),
        Event.PLATE: (State.FOLLOWING, Effect.ADD),
        Event.OTHER_PLATE: (State.FOLLOWING, Effect.END, Effect.BEGIN, Effect.ADD),
        Event.DETAIL: (State.FOLLOWING, Effect.ADD),
        Event.NEXT_LOAD: (State.SETTLING,),
        Event.SCALE_EMPTY: (State.APPROACHING,),
        Event.VACANT: (State.APPROACHING,),
        Event.DROVE_ON: (State.APPROACHING,),
        Event.TIMEOUT: (State.APPROACHING,),
        Event.GONE: (State.LEAVING, Effect.END),
    },
    State.CLEARING: {**_ARRIVAL, Event.TIMEOUT: (State.EMPTY,)},
}
