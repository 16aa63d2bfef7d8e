"""What is left to check of a file of a later format, and where a record can have a field of a later release."""

import pytest

from comity._contracts.proofs.evidence_verifier import evidence_verification
from comity._contracts.proofs.file_verifier import kind_of
from comity._contracts.proofs.later_formats import known_part
from comity._contracts.proofs.record_shapes import DECLARATION_FIELDS, has_unknown_field
from comity._ledger.cbor import decode, encode
from tests.support.ledger.bundles import BUNDLES, WORLD

STATEMENT = b"\xd2\x84" + bytes(30)
PROOF = b"c2sp.org/tlog-proof@v1\n"
LATER_PROOF = b"c2sp.org/tlog-proof@v2\n"
CROSSING = ["comity.crossing.v7", *range(7)]
LATER_CROSSING = ["comity.crossing.v99", *range(9)]
JOURNEY = "comity.journey.v1"
FILES = {
    "a later certificate": (LATER_CROSSING, CROSSING),
    "one without the known members": (LATER_CROSSING[:3], None),
    "a later leg": ([JOURNEY, [encode(LATER_CROSSING)]], [JOURNEY, [encode(CROSSING)]]),
    "a later journey": (["comity.journey.v2", [b"leg"], 1], [JOURNEY, [b"leg"]]),
    "a journey as a leg": ([JOURNEY, [encode([JOURNEY, [encode(LATER_CROSSING)]])]], None),
    "a leg in a certificate": ([CROSSING[0], [encode(LATER_CROSSING)], *range(6)], None),
    "a tag of bytes": ([b"comity.crossing.v99"], None),
    "an unknown tag": (["comity.other.v1"], None),
    "a tag as a key": ({"comity.crossing.v99": 1}, None),
    "a later disclosure": ([3, STATEMENT, PROOF, [], b"", 1], [2, STATEMENT, PROOF, [], b""]),
    "a disclosure with a later proof": ([1, STATEMENT, LATER_PROOF, []], [1, STATEMENT, PROOF, []]),
    "a disclosure without a proof": ([1, STATEMENT, 1, []], None),
    "evidence as an array": ([1, "comity.evidence.v2"], None),
    "evidence without a type": ({"a": "comity.evidence.v2", "b": 1, "c": 1}, None),
}


@pytest.mark.parametrize("name", FILES)
def test_only_a_file_of_a_later_format_is_reduced_to_the_known_one(name):
    file, known = FILES[name]
    assert known_part(encode(file)) == (known and encode(known))


def test_a_later_disclosure_is_still_a_disclosure():
    assert kind_of(encode(FILES["a later disclosure"][0])).name == "disclosure"


@pytest.mark.parametrize("value", [{"a": 1, "b": 1, "c": 1}, ["type", "comity.evidence.v1"]])
def test_evidence_is_recognised_by_its_type_and_its_shape(value):
    assert kind_of(encode(value)) is None


def test_evidence_names_its_claim_unless_it_is_of_a_later_format():
    bundle = next(iter(BUNDLES.values()))
    policies = [WORLD.policy("kz-kgd")]
    facts = evidence_verification(policies, bundle.encode()).facts
    assert (facts["claim"], facts["id"]) == (bundle.claim.value, bundle.id)
    later = encode(decode(bundle.encode()) | {"type": "comity.evidence.v2"})
    assert evidence_verification(policies, later).assessment.later_format


def declaration(content):
    return "declaration/", [*[None] * (1 + DECLARATION_FIELDS.index("content")), [encode(content)]]


def movement(fields, *timeline):
    return "escort/", [*[None] * 9, [fields], *timeline]


RECORDS = {
    "a known content": (*declaration({"goods": [{"hs": "100199"}]}), False),
    "in a content": (*declaration({"new": 1}), True),
    "in an item": (*declaration({"goods": [{"new": 1}]}), True),
    "bytes for the items": (*declaration({"goods": b"x"}), False),
    "a map for the items": (*declaration({"goods": {"new": 1}}), False),
    "a known extension": (*movement([0, 1], []), False),
    "in an extension": (*movement([999, 1], []), True),
    "a movement without a timeline": (*movement([999, 1]), False),
    "a number for a movement": ("escort/", 1, False),
}


@pytest.mark.parametrize("name", RECORDS)
def test_an_unknown_field_is_found_at_any_depth_and_nothing_else_is_taken_for_one(name):
    key, value, expected = RECORDS[name]
    assert has_unknown_field(key, encode(value)) is expected
