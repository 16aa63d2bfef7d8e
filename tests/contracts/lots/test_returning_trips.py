"""Searches sequences of steps abroad. A trip that was sent home counts as given up until it is under way again."""

import random

import pytest

from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import CN, KZ, REJECTIONS, WHY, MemoryPost
from tests.support.lots.lot import Lot

STEPS = ("send_back", "take_back", "abort", "abandon", "destroy", "discharge", "unload", "release_loaded", "undo")
RULINGS = ("handed_over", "delivered", "returned", "lost")
SENDING_HOME = ("send_back", "take_back", "returned")
MAX_AHEAD_MS = 200_000  # the ledger tolerates a fast clock


def take_step(post, mrn, step):
    if step == "abort":
        post.say("incident", CN, mrn, {"code": "customs_hold"})
        return post.say("end", CN, mrn, {"result": "aborted", **WHY})
    if step == "abandon":
        post.wait(15 * 86_400)
        return post.say("end", KZ, mrn, {"result": "abandoned", **WHY})
    if step == "destroy":
        return post.say("incident", CN, mrn, {"code": "goods_destroyed"})
    if step == "undo":
        return post.say("undo", CN, mrn, {"statement": post.last_statement.id, **WHY})
    if step in ("take_back", "unload", "release_loaded"):
        return post.say(step, KZ if step == "take_back" else CN, mrn, post.weighed(mrn, 45))
    return post.say(step, CN, mrn, {"reason_code": "checked"})


def rule(post, mrn, result, chance, crossed_ms):
    """Date the ruling and its steps at any time that the ledger accepts."""
    moments = [crossed_ms, *(step.happened_ms for step in post.movement(mrn).timeline.steps[-2:]), post.now_ms]
    first, last = sorted(chance.choice(moments) + chance.choice((0, 1, MAX_AHEAD_MS)) for _ in range(2))
    dated_step = chance.choice(({}, {"handed_over_ms": first}, {"arrived_ms": first}))
    return post.try_to_rule(mrn, result, happened_ms=last, **dated_step)


@pytest.mark.parametrize("seeds", [range(40), range(40, 3000)], ids=["few", "many"])
def test_no_end_or_date_clears_a_trip_that_was_sent_home(seeds):
    for seed in seeds:
        chance = random.Random(seed)
        lot = Lot(0, 90, MemoryPost())
        post = lot.post
        mrn = post.trip(lot.ucr, "handed_over")
        crossed_ms = post.now_ms
        was_sent_home = False
        for step in chance.choices((*STEPS, *RULINGS, "send_back", "send_back"), k=10):
            if step == "undo" and post.now_ms == crossed_ms:
                continue  # that would undo the handover
            post.wait(10)
            outcome = rule(post, mrn, step, chance, crossed_ms) if step in RULINGS else take_step(post, mrn, step)
            if outcome in REJECTIONS:
                continue
            is_under_way = post.movement(mrn).timeline.milestone in ("handed_over", "arrived")
            was_sent_home = step in SENDING_HOME or (was_sent_home and not is_under_way)
            assert (mrn in given_up_trips(WorkingSet(post.state), lot.ucr)) == was_sent_home, (seed, step)
