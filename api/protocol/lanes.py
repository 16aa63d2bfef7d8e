"""What lanes, gateways and consoles call a truck's instruction and an officer's order."""

from typing import Final, Literal

Action = Literal["go", "wait", "aside", "back_out", "return"]
Order = Literal["read_again", "aside", "hold", "release", "recall", "dismiss", "close_alarm"]
# `gone`: that visit is over. `not_now`: the order does not fit where the truck is.
OrderResult = Literal["done", "gone", "not_now"]
# What a lane has said of a hold. `waiting` and `silent` lanes have not confirmed it. `lifted`: it was lifted there by
# way of another gateway, or on the lane's machine.
HoldDelivery = Literal["confirmed", "waiting", "silent", "lifted"]
# The incident by which an officer holds a truck, and the obstacle that a gateway shows for its own side's hold.
CUSTOMS_HOLD: Final = "customs_hold"

MAX_TRUCKS_ASIDE: Final = 20
MAX_PHOTOS_PER_VISIT: Final = 6
MAX_LIVE_PHOTO_BYTES: Final = 2 * 1024 * 1024
MAX_ORDERS_PER_LANE: Final = 32
MAX_HOLDS: Final = 1000
MAX_OTHER_HOLDS: Final = 200
MAX_HOLDS_PER_ORDER: Final = 4
# A lane that has not reported for this long is silent, and its instructions are withdrawn.
SILENT_AFTER_S: Final = 8.0
