"""The two ordinary objections to a lot's goods."""

from tests.support.harnesses.memory_post import CN, KZ
from tests.support.lots.lot import number
from tests.support.lots.mishaps import HEALTH


def turn_back(post, ucr, reason=HEALTH):
    mrn = post.trip(ucr, "at_border")
    post.do("end", KZ, mrn, {"result": "returned", **reason})
    return mrn


def refuse(post, ucr, mrn, serial=1, reason=HEALTH):
    post.do("declaration.declare_import", CN, ucr, {"number": number(serial)})
    post.do("declaration.assign_import", CN, ucr, {"number": number(serial), "movements": [mrn]})
    post.do("declaration.cancel_import", CN, ucr, {"number": number(serial), **reason})
