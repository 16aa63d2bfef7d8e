"""Sample schemas for tests of payload validation."""

from comity._contracts.kernel.schema import (
    Field,
    Schema,
    boolean,
    choice,
    integer,
    list_of,
    map_of,
    octets,
    text,
)

INNER = Schema((Field("a", integer(-3, 3)), Field("b", text(3), False)))
EVERYTHING = Schema(
    (
        Field("whole", integer(0, 5)),
        Field("words", text(4)),
        Field("raw", octets(1, 3), False),
        Field("yes", boolean(), False),
        Field("one", choice("x", "y"), False),
        Field("many", list_of(choice("x", "y", "z"), 1, 2, unique=True), False),
        Field("map", map_of(INNER, name="inner"), False),
        Field("maps", list_of(map_of(INNER, name="inner"), 0, 2), False),
    )
)
EITHER = Schema((Field("x", boolean(), False), Field("y", boolean(), False)), exactly_one=("x", "y"))
