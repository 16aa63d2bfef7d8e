"""The state machine of a visit, as one table. `tracker` turns messages into its events, and applies its effects.

## A visit

A visit is one vehicle's stay in the lane. All that is read while one load is on the scale belongs to it.

- **A mass counts** when it has been stable for `settle_s` (4). It counts at once if a `presence` sensor has said
  `whole`. While that says `none`, `partial` or `several`, only an officer's word makes it count. Without such a sensor,
  a longer pause half on the scale is taken for the truck's mass, and so is the next truck's front axle.
- **A mass counts for one visit.** The scale must move before it counts for another, even after a disconnection or an
  officer's word. Under a departing truck, or while a sensor says `none`, a stable step of up to 60 kg is no movement.
- **With `zero_between_trucks`**, the scale must also show zero between two visits. So a frozen scale weighs no second
  truck even if it wavers, and a close follower must drive off and on again.
- **A mass is no identity.** A restart, a disconnection of the scale, or a fall of the load by 2 t is a gap. The lane
  fires its `trigger`, and signs and opens nothing until a camera has read the truck again, or an officer has named the
  lane. Another open movement's plate begins a new visit, even if it is near.
- **A close follower** is otherwise weighed once the load has fallen and risen again by 2 t. If it has only fallen, a
  sensor or an officer must confirm that this is the next truck.
- **A sensor never ends a visit on a loaded deck.** Two seconds of `none`, or of `partial` under a truck that stood, are
  a gap.
- **The departure ends a visit**: the scale is empty, or a sensor says `none` and no scale shows a load. Where neither
  watches the vehicle, it has left when its barrier has opened, when it is seen driving away, or when its plate was not
  read for `unseen_s`.
- **Before the scale, another plate begins a new visit** if the first was not read for 30 seconds, or 10 in a lane
  without a scale, and no sensor shows the vehicle. So such a lane needs a loop, or a camera that repeats the plate.
- **After the barrier has opened**, readings are the departing vehicle's until another vehicle is read or weighed, or
  for 10 seconds after it has left the scale. So all readers should repeat.

If the barrier is beyond the weighbridge (`until_open = false`), an empty weighbridge only means that the vehicle has
driven on to the barrier. Later weighings belong to the next vehicle, unless a sensor says that it is misplaced.
"""

from __future__ import annotations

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
