"""Searches sequences of steps abroad. A trip counts as given up while the last word on its goods sends them home."""

import random

import pytest

from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import CN, KZ, REJECTIONS, WHY, MemoryPost
from tests.support.lots.lot import Lot

STEPS = ("send_back", "take_back", "abort", "abandon", "destroy", "discharge", "unload", "release_loaded", "undo")
RULINGS = ("handed_over", "delivered", "returned", "lost")
# The other steps say nothing about the side on which the goods are.
SENDS_HOME = {"send_back": True, "take_back": True, "returned": True, "handed_over": False, "delivered": False}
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
def test_only_the_last_word_on_the_goods_decides_whatever_the_dates(seeds):
    for seed in seeds:
        chance = random.Random(seed)
        lot = Lot(0, 90, MemoryPost())
        post = lot.post
        mrn = post.trip(lot.ucr, "handed_over")
        crossed_ms = post.now_ms
        accepted = []
        for step in chance.choices((*STEPS, *RULINGS, "send_back", "send_back"), k=10):
            if step == "undo" and not accepted:
                continue  # that would undo the handover
            post.wait(10)
            outcome = rule(post, mrn, step, chance, crossed_ms) if step in RULINGS else take_step(post, mrn, step)
            if outcome in REJECTIONS:
                continue
            if step != "undo":
                accepted.append(step)
            elif accepted.pop() == "send_back" and post.movement(mrn).timeline.milestone == "aborted":
                accepted.append("send_back")  # only a ruling takes an aborted trip off the list
            words = [SENDS_HOME[each] for each in accepted if each in SENDS_HOME]
            is_listed = mrn in given_up_trips(WorkingSet(post.state), lot.ucr)
            assert is_listed == (words[-1:] == [True]), (seed, accepted)
