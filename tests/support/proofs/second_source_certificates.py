"""Certificates of crossings that rest on one officer's word or passed a stop, each with its verdict."""

from functools import cache

from tests.support.contracts.customs import (
    crossed_despite,
    declare_weather,
    dismissed_shortage,
    second_answers,
)
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import GATE


@cache
def certificates(escort):
    p = ChainedPost(escort)
    seconded = dismissed_shortage(p)
    second_answers(p, seconded)
    cases = {
        "seconded": (seconded, "yes"),
        "dismissed": (dismissed_shortage(p), "yes" if escort < 8 else "not_yet"),
        "held": (crossed_despite(p, "hold"), "no"),
        "suspended": (crossed_despite(p, "suspension"), "no"),
    }
    if escort >= 8:
        declare_weather(p)
        p.do("read", GATE, snowy := p.trip(p.declare(), "at_border"), {"mass_g": 45_300_000})
        p.cross(snowy, 45)
        cases["snowy"] = snowy, "yes"
    return {name: (crossing_certificate(p, mrn), verdict) for name, (mrn, verdict) in cases.items()}
