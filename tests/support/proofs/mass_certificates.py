"""Certificates with everything that `escort` 6 adds to one."""

import tempfile
from functools import cache
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_archive
from tests.support.contracts.yard import CLOTHES, confirm_weighing, entry, gone, remove
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN, FAR, KZ, WHY, T, box
from tests.support.harnesses.signed_chain import POLICY


def _dwindling(post):
    mrn = post.trip(ucr := post.declare(60), "at_border")
    confirm_weighing(post, mrn, 47)
    remove(post, mrn, gone(ucr, 5, "seized"))
    post.do("offer", KZ, mrn, post.weighed(mrn, 42))
    post.do("accept", FAR, mrn, post.weighed(mrn, 42))
    confirm_weighing(post, mrn, 41, FAR)
    post.deliver(mrn, 41)
    return mrn


def _undeclared(post):
    mrn = post.trip(ucr := post.declare(), "arrived")
    post.do("unload", CN, mrn, post.weighed(mrn, 45, as_declared=False))
    found = [{"ucr": ucr, "hs": CLOTHES, "mass_g": 10 * T}]
    post.do("discrepancy", CN, mrn, {"findings": ["clothing"], "by_declaration": found})
    clothes = [entry(ucr, "crossed", 6, hs=CLOTHES), entry(ucr, "seized", 4, hs=CLOTHES)]
    post.rule(mrn, "delivered", account=[entry(ucr, "crossed", 20), *clothes])
    return mrn


def _added(post):
    main, pallet = post.declare(29), post.declare(1)
    mrn = post.trip(main, "arrived", mass=44)
    post.rule(mrn, "delivered", account=[entry(main, "crossed", 28), entry(pallet, "crossed", 1)])
    return mrn


def _freed(post):
    mrn = post.trip(post.declare(), "at_border")
    post.do("turn_back", KZ, mrn, {"reason_code": "health"})
    post.do("free_documents", KZ, mrn, WHY)
    return mrn


@cache
def certificates():
    """Return certificates by what happened to their movements."""
    post = ChainedPost(6)
    movements = {"dwindling": _dwindling(post), "undeclared": _undeclared(post), "added": _added(post)}
    movements |= {"freed": _freed(post), "plain": post.trip(post.declare(), "discharged", vehicle="MN/1234YБA")}
    movements["assumed"] = post.trip(post.declare(33.066), "started", mass=36, tare=0, containers=[box(1)])
    with tempfile.TemporaryDirectory() as folder:
        post.book.export(archive := Path(folder) / "archive")
        return {name: certificate_of_archive(archive, POLICY, mrn) for name, mrn in movements.items()}
