"""Verifiers of earlier releases, which banks keep for years, agree with this one or refuse the file."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.file_verifier import verify_file
from comity._contracts.proofs.verifier_types import Context
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses import signed_chain
from tests.support.harnesses.chained_post import ChainedPost, eventful_day
from tests.support.harnesses.memory_post import CITES, CN, GATE, KZ, WHY, MemoryPost, T, bolt
from tests.support.proofs.mass_certificates import certificates as certificates_6
from tests.support.proofs.proving import AT_S, POLICY, Proven
from tests.support.proofs.ruled_certificates import certificates
from tests.support.proofs.second_source_certificates import certificates as certificates_8
from tests.support.releases.history import RELEASES, Checkout
from tests.support.releases.networks import sources
from tests.support.releases.readers import contradictions, released_reader

VERIFY = """
from pathlib import Path
from comity.verify import verify
answers = verify(Path("crossing").read_bytes(), Path("policy").read_bytes())
assert not answers.failures, answers.failures
Path("answers").write_text(f"{answers.authentic} {answers.in_order}")
"""


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    with released_reader(sources("215a4bf7", tmp_path_factory.mktemp("program"), "comity")) as call:
        yield call


@pytest.fixture(scope="module")
def latest(tmp_path_factory):
    """Release 0.4.0."""
    with released_reader(sources("d7419673", tmp_path_factory.mktemp("program"), "comity")) as call:
        yield call


def compared(released, data, policy):
    """Return where 0.3.0 contradicts this release about a valid file, or None if it refuses the file."""
    found = verify_file(data, "", Context(policy, AT_S))
    assert found.holds
    holds, facts = released("verify", data, policy, AT_S)
    return set(contradictions(facts, found.facts)) if holds else None


def test_status_proofs_say_the_same(released):
    p = MemoryPost(5, phytosanitary="10")
    certificate, ucr = p.certificate(90), p.wheat(90)
    destroyed, inspected, left = (p.trip(ucr, state) for state in ("at_border", "arrived", "handed_over"))
    p.do("amend", KZ, destroyed, {"removed": [{"ucr": ucr, "mass_g": 5 * T, "fate": "destroyed"}], **WHY})
    p.inspect(inspected, "A", "scan", "differs", load=p.view(inspected)["load_number"])
    p.do("seen", GATE, left, {"vehicle_left": True})
    p.amend_declaration(ucr, p.content(90, hs=WHEAT, item={"mass_g": T}, **CITES))
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert (p.open(inspected), p.open(left)) == (["inspection"], ["left"])
    proven = Proven(p.state.records)
    for key in p.state.records:
        if key.startswith(("escort/", "declaration/", "document/")):
            assert compared(released, proven.status(key).encode(), POLICY) == set(), key


def test_certificates_say_the_same_or_are_refused(released):
    post, movements = eventful_day(5)
    day = {name: getattr(movements, name) for name in ("plain", "light", "waived", "breached", "undone")}
    files = certificates() | {name: crossing_certificate(post, mrn) for name, mrn in day.items()}
    found = {name: compared(released, data, signed_chain.POLICY) for name, data in files.items()}
    refused = ("signed on", "listed", "seal added", "seal restated")
    assert found == {name: None if name in refused else set() for name in files}


def test_a_seal_that_was_restated_under_escort_4_is_still_verified(released):
    post = ChainedPost(4)
    mrn = post.trip(post.declare(), "handed_over", seals=[bolt("KZ1")])
    post.do("amend", CN, mrn, {"seals": [bolt("KZ1"), bolt("CN1")], **WHY})
    assert compared(released, crossing_certificate(post, mrn), signed_chain.POLICY) == set()


def test_certificates_of_escort_6_say_the_same_or_are_refused(latest):
    found = {name: compared(latest, data, signed_chain.POLICY) for name, data in certificates_6().items()}
    assert found == {name: None if name in ("dwindling", "undeclared") else set() for name in found}


@pytest.fixture(scope="module")
def release_6(tmp_path_factory):
    with released_reader(sources("0f6f62f3", tmp_path_factory.mktemp("program"), "comity")) as call:
        yield call


def test_a_verifier_of_0_6_gives_a_record_of_escort_8_the_same_verdict(release_6):
    for name, (data, verdict) in certificates_8(8).items():
        assert release_6("verdict", data, signed_chain.POLICY, AT_S) == verdict, name


def answers_of(version, certificate, folder):
    release = Checkout(RELEASES[version], folder)
    (folder / "crossing").write_bytes(certificate)
    (folder / "policy").write_bytes(signed_chain.POLICY)
    release.python("-c", VERIFY)
    return (folder / "answers").read_text()


def test_a_verifier_of_0_12_reads_the_longer_lists_of_escort_11(tmp_path):
    post = ChainedPost(11)
    mrn = post.trip(post.declare(), "loaded")
    for batch in range(4):
        seals = [bolt(f"OLD{batch}{number:06}") for number in range(30)]
        post.do("seal", KZ, mrn, {"seals": seals, "photo_sha256": c.PHOTO})
    post.on(mrn, "started")
    for _ in range(128):
        post.do("incident", KZ, mrn, {"code": "05"})
    record = post.movement(post.on(mrn, "discharged"))

    assert (len(record.seals), len(record.incidents)) == (121, 128)
    assert answers_of("0.12.0", crossing_certificate(post, mrn), tmp_path) == "yes yes"


# Before 0.13.0, a file that could not be verified was called not authentic.
@pytest.mark.parametrize(("version", "answers"), [("0.12.0", "no unknown"), ("0.13.0", "unknown unknown")])
def test_an_earlier_verifier_gives_no_verdict_if_a_truck_may_have_loaded_anothers_goods(tmp_path, version, answers):
    post = ChainedPost(11)
    ucr = post.declare(60)
    post.do("end", KZ, post.trip(ucr, "started"), {"result": "returned", **WHY})

    assert answers_of(version, crossing_certificate(post, post.trip(ucr, "discharged")), tmp_path) == answers


@pytest.mark.parametrize("tag", ["comity.crossing.v7", "comity.crossing.v3"])
def test_the_verifier_of_0_14_never_says_yes_to_a_file_with_rows(tmp_path, tag):
    post = ChainedPost()
    mrn = post.trip(post.declare(), "discharged")
    retagged = replace(parse_certificate(crossing_certificate(post, mrn, records=True)), timeline_tag=tag).encode()

    assert answers_of("0.14.0", retagged, tmp_path) == ("unknown unknown" if tag.endswith("7") else "yes not_shown")
