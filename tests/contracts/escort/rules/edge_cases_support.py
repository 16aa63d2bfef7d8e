"""Loads and queries that the edge cases of several rules use."""

from tests.support.contracts.freight import shares
from tests.support.harnesses.memory_post import (
    CN,
    GATE,
    KZ,
    WHY,
    T,
    box,
)

BOXES = [box(1), box(2)]


def removal(ucr, tonnes, fate="destroyed", **more):
    return {"removed": [{"ucr": ucr, "mass_g": tonnes * T, "fate": fate, **more}], **WHY}


def stowage(ucr, *parts):
    return [{"ucr": ucr, "mass_g": tonnes * T, **({"container": place} if place else {})} for place, tonnes in parts]


def kinds(p, mrn):
    return [each["kind"] for each in p.view(mrn)["finding_details"]]


def step(p, mrn, what):
    return [each for each in p.movement(mrn).timeline.steps if each.what == what][-1]


def two_lots(p, state):
    a, b = p.declare(40), p.declare(40)
    return a, b, p.trip([a, b], state, load={"shares": shares({a: 20, b: 10})})


def places(p, mrn):
    return [lot["place"] for lot in p.view(mrn)["lots"]]


def weighed_between_the_signatures(p, truck, tonnes, **terms):
    """The departure side's finding is newer than the first signature, so it is still open after the crossing."""
    ruling = {"result": "handed_over", "happened_ms": p.now_ms, **terms, **WHY}
    p.do("rule", KZ, truck, ruling)
    p.do("read", GATE, truck, {"mass_g": tonnes * T})
    p.do("rule", CN, truck, ruling)


def stowed(p, until):
    first, second, boxes = p.declare(20), p.declare(10), [box(1), box(2)]
    parts = ((first, 0, 10), (first, 1, 10), (second, 1, 10))
    shares = [{"ucr": ucr, "container": boxes[at], "mass_g": tonnes * T} for ucr, at, tonnes in parts]
    return p.trip([first, second], until, containers=boxes, load={"shares": shares}), second
