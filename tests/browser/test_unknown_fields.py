"""A field that a later release has added to a proven record stops both verifiers, and a forged one fails them."""

from types import SimpleNamespace
from unittest.mock import patch

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.proofs.certificate import make_certificate, parse_certificate
from comity._ledger.cbor import decode, encode
from comity.verify import Context, verify_file
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN
from tests.support.harnesses.signed_chain import POLICY, SignedChain
from tests.support.lots.lot import number

# The positions that lead to a part of a record.
PARTS = {
    "declaration": [(), (16,), (23,), (28,), (28, 0), (28, 4), (28, 4, 0, 0), (28, 4, 0, 0, 7, "goods", 0)],
    "escort": [(), (1,), (3, 0), (7,), (9, 0), (9, 1), (9, 1, 5, 0, 1), (10,), (10, 19, 0)],
    "document": [()],
}


def extended(value, path):
    """Return a value with further fields in one of its parts."""
    if isinstance(value, bytes):
        return encode(extended(decode(value), path))
    if not path:
        return value | {"later": 1} if isinstance(value, dict) else [*value, *[99] * 12]
    value[path[0]] = extended(value[path[0]], path[1:])
    return value


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    """Return the files of a ledger that has stored such fields, and certificates into which somebody has put them."""
    post = IndexedPost(9, phytosanitary="10")
    document = post.certificate(30)
    ucr = post.wheat(30)
    mrn = post.trip(ucr, "discharged")
    post.do("declaration.declare_import", CN, ucr, {"number": number(1), "figures": {"goods": [{"hs": "100199"}]}})
    post.pass_time(1)
    archive = tmp_path_factory.mktemp("ledger") / "archive"
    post.export(archive)
    whole = parse_certificate(certificate_of_archive(archive, POLICY, mrn))
    chain = post.chain

    def store(key, value):
        chain.append_block(chain.applied + 1, post.now_ms, "kz-kgd-1", [], {key: value})
        return SimpleNamespace(chain=chain, size=chain.size, note=post.note)

    # The choice of a file's tag would read the record, as only the later release can.
    @patch("comity._contracts.proofs.certificate._needs_format_6", lambda _: False)
    @patch("comity._contracts.proofs.certificate._needs_format_5", lambda _: True)
    def certificate(book, changes):
        def proven(key):
            return key, changes.get(key, chain.state.get(key)), chain.state.prove(key).encode()

        entries = dict(whole.raw_entries[:-1]) | {book.size - 1: chain.entry(book.size - 1)}
        states = tuple(proven(key) for key, _, _ in whole.states)
        read_tile = SignedChain.read_tile.__get__(book)
        return make_certificate(
            mrn, post.note(), book.size, entries, read_tile, proven(f"escort/{mrn}")[1:], None, states
        )

    later = []
    forged = []
    for contract, subject in (("declaration", ucr), ("escort", mrn), ("document", document)):
        key = f"{contract}/{subject}"
        raw = chain.state.get(key)
        for path in PARTS[contract]:
            book = store(key, extended(raw, path))
            later += [
                Case(f"{key} {path}", each) for each in (certificate(book, {}), SignedChain.status_proof(book, key))
            ]
        book = store(key, raw)
        assert Case(key, certificate(book, {})).expected().assessment.in_order == "yes"
        forged.append(Case(key, certificate(book, {key: extended(raw, ())})))
    return later, forged


def test_only_a_proven_field_needs_a_newer_release(files):
    later, forged = files
    for case in (*later, *forged):
        found = case.expected()
        assert (found.holds, found.assessment.in_order) == (False, "unknown"), case.name
        assert found.assessment.later_format == (case in later), case.name


def test_a_journey_needs_a_newer_release_unless_another_leg_is_forged(files):
    later, forged = files
    for legs, expected in (([later[0]], True), ([later[0], forged[0]], False)):
        journey = encode(["comity.journey.v1", [each.file for each in legs]])
        assert verify_file(journey, "", Context(POLICY, 0)).assessment.later_format == expected


def test_the_browser_says_the_same(files, node, tmp_path):
    cases = (*files[0], *files[1])
    assert_same_answers(cases, run(node, cases, tmp_path))
