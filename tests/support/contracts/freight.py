"""Loads, trucks and queries that several tests of a post use."""

import tempfile
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import MINUTE, T1, MemoryPost, T
from tests.support.harnesses.signed_chain import POLICY

AGV = {"truck": T1, "manned": None, "vehicle": "fleet/AGV-1"}  # an unmanned truck with its own computer
EMPTY = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None}
UNWEIGHED = {"not_weighed": "out of order", "mass_g": None}


def ask(query, p, mrn):
    return query(WorkingSet(p.state), read_parameters(p.state.get), p.now_ms, p.movement(mrn))


def under(p, escort=5, declaration=4, document=2):
    return p.under("escort", escort).under("declaration", declaration).under("document", document)


def crossing_certificate(post, mrn, **options):
    with tempfile.TemporaryDirectory() as folder:
        post.book.export(Path(folder) / "archive")
        return certificate_of_archive(Path(folder) / "archive", POLICY, mrn, **options)


def shares(masses):
    return [{"ucr": ucr, "mass_g": tonnes * T} for ucr, tonnes in masses.items()]


def mixed_load(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, wheat, machines = p.certificate(20), p.wheat(20), p.declare(30)
    truck = p.trip([wheat, machines], "handed_over", load={"shares": shares({wheat: 20, machines: 10})})
    return p, certificate, wheat, machines, truck


def unweighed(p, mrn):
    return {"seals": p.weighed(mrn, 0)["seals"], "not_weighed": "no scale"}


def on_paper(p, ucr):
    return p.trip(ucr, "planned", on_paper=True)


def a_moment(p):
    """Return a time that is a minute from what happened before it, and from what happens next."""
    p.wait(2 * MINUTE)
    return p.now_ms - MINUTE * 1000
