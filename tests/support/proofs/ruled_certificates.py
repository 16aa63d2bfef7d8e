"""Certificates with everything that `escort` 5 adds to one."""

import tempfile
from dataclasses import replace
from functools import cache
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.official_documents.write_offs import uses_key
from comity._contracts.proofs.certificate import parse_certificate
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_REGISTRAR,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    WHY,
    T,
    bolt,
    box,
    grams,
    intact,
)
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.standings import without_rows

NEIGHBOUR = "kz/declarant/neighbour"


def _outvoted(post):
    second, mrn = "cn/terminal/second", post.trip(post.declare(), "offered")
    key = tales.key_of(second).public.cose_key
    post.do("registry.enrol", CN_REGISTRAR, second, {"key": key, "roles": ["terminal"]})
    post.do("accept", FAR, mrn, post.weighed(mrn, 43.65))
    post.do("accept", second, mrn, post.weighed(mrn, 45))
    post.issue("inspection", "A", mrn=mrn, inspection={"method": "scan", "result": "differs"})
    return mrn


def _half_sent_back(post):
    ucr = post.declare(40)
    shares = [{"ucr": ucr, "container": box(n), "mass_g": tonnes * T} for n, tonnes in ((1, 22), (2, 18))]
    mrn = post.trip(ucr, "arrived", mass=60, tare=20, containers=[box(1), box(2)], load={"shares": shares})
    removed = [{"ucr": ucr, "container": box(1), "mass_g": 22 * T, "fate": "delivered"}]
    rest = {"containers": [box(2)], "mass_g": grams(35.5), "tare_g": grams(17.5)}
    post.do("send_back", CN_SYSTEM, mrn, {"removed": removed, **rest, **WHY})
    post.do("take_back", GATE, mrn, post.weighed(mrn, 35.5))
    return mrn


def _partly_destroyed(post):
    ucr = post.declare()
    mrn = post.trip(ucr, "at_border")
    post.do("amend", KZ, mrn, {"removed": [{"ucr": ucr, "mass_g": 5 * T, "fate": "destroyed"}], **WHY})
    return mrn


def _seals_amended(post, first, **terms):
    mrn = post.trip(post.declare(), "handed_over", seals=[bolt(first)])
    post.do("amend", CN, mrn, {**terms, **WHY})
    return mrn


def _ruled_beyond_a_declaration(post):
    first, second = post.declare(15), post.declare(15)
    mrn = post.trip([first, second], "arrived")
    read = {"seals": intact(*post.movement(mrn).seals_in_force()), "as_declared": True}
    post.do("unload", CN, mrn, {**read, "declarations": [first], "new_seals": [bolt("CN7")]})
    post.do("arrive", FAR, mrn)
    post.do("unload", CN, mrn, {"seals": intact("CN7"), "as_declared": True})
    post.rule(mrn, "delivered", shares=[{"ucr": first, "mass_g": 25 * T}, {"ucr": second, "mass_g": 5 * T}])
    return mrn


def _taken_on(post):
    mrn = post.trip(post.declare(), "handed_over", vehicle="KZ/125ABC18")
    post.do("amend", CN, mrn, {"vehicle": "CN/A12345", **WHY})
    return mrn


def shared_truck(post):
    """Two declarants share a truck, each with a quota. Return its MRN, and their documents."""
    documents, ucrs = {}, []
    key = tales.key_of(NEIGHBOUR).public.cose_key
    post.do("registry.enrol", KZ_REGISTRAR, NEIGHBOUR, {"key": key, "roles": ["declarant"]})
    for number, declarant in (("P7101", AGRO), ("P7202", NEIGHBOUR)):
        documents[declarant] = post.issue("quota", number, holders=[declarant], mass_g=15 * T)
        post.do("document.recognise", CN, documents[declarant])
        ucr = c.make_ucr(int(number[1:]))
        content = post.content(15)
        post.do("declaration.lodge", declarant, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
        post.do("document.present", declarant, documents[declarant], {"ucr": ucr})
        post.do("declaration.register", KZ, ucr)
        post.do("declaration.accept", KZ, ucr, {"number": c.make_kz_number(int(number[1:]))})
        post.do("declaration.release", KZ, ucr)
        post.recognise(ucr)
        ucrs.append(ucr)
    return post.trip(ucrs, "handed_over"), documents


@cache
def certificates():
    """Return certificates by what happened to their movements."""
    post = ChainedPost(5)
    movements = {"outvoted": _outvoted(post), "sent back": _half_sent_back(post), "destroyed": _partly_destroyed(post)}
    movements |= {name: post.trip(post.declare(), "at_border") for name in ("signed on", "listed", "lifted")}
    also = [{"mrn": movements["listed"], "happened_ms": post.now_ms}]
    post.rule(movements["signed on"], "handed_over", also=also)
    post.rule(movements["lifted"], "delivered", goods_g=40 * T, breach="uncontrolled")
    post.rule(movements["lifted"], "delivered", lift_breaches=True)
    movements["seal added"] = _seals_amended(post, "KZ1", add_seals=[bolt("CN1")])
    movements["seal restated"] = _seals_amended(post, "KZ2", seals=[bolt("KZ2"), bolt("CN2")])
    movements["assumed tare"] = post.trip(post.declare(), "started", mass=33, tare=0, containers=[box(3)])
    estimated = {"not_weighed": "the lane has no scale", "mass_g": None, "estimate_g": 30 * T}
    movements["not weighed"] = post.trip(post.declare(900), "started", load=estimated)
    movements["excess"], movements["other tractor"] = _ruled_beyond_a_declaration(post), _taken_on(post)
    movements["shared"], documents = shared_truck(post)
    with tempfile.TemporaryDirectory() as folder:
        post.book.export(archive := Path(folder) / "archive")
        made = {name: certificate_of_archive(archive, POLICY, mrn, records=True) for name, mrn in movements.items()}
    whole = parse_certificate(without_rows(made["shared"]))
    hidden = (f"document/{documents[NEIGHBOUR]}", uses_key(whole.mrn))
    return made | {"shared": replace(whole, states=tuple(s for s in whole.states if s[0] not in hidden)).encode()}
