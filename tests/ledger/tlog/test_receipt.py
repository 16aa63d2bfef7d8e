"""Transparent statements: the statement as stored in the log, with receipts that are valid only for it."""

from dataclasses import replace
from hashlib import sha256
from typing import Any

import pytest

from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, KID_BYTES, PublicKey
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import leaf_hash
from comity._ledger.tlog.attestation import kid_of
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.policy import Witness, parse_policy
from comity._ledger.tlog.receipt import (
    MAX_RECEIPT_HASHES,
    MAX_RECEIPTS,
    MAX_TRANSPARENT_BYTES,
    RECEIPT_TYPE,
    Receipt,
    format_transparent,
    parse_receipt,
    parse_transparent,
    receipt_message,
    sign_receipt,
    verify_receipt,
    without_unprotected_header,
)
from tests.ledger.tlog.membership_support import refused
from tests.support.ledger import corridor
from tests.support.ledger.mutations import mutations, survivors
from tests.support.proofs.proving import PARSED, SIGNERS, started
from tests.support.proofs.receipts import verify_transparent

STATEMENT = corridor.STATEMENT.raw
RECEIPTS = tuple(started().receipt(name) for name in SIGNERS)
GOOD = format_transparent(STATEMENT, RECEIPTS)
STRANGER = NoteSigner(corridor.seed("a stranger"))


def receipt_by(key: NoteSigner, name: str, origin: str = corridor.ORIGIN, root: bytes | None = None) -> Receipt:
    signature = sign_receipt(key, name, origin, root or started().checkpoint.root)
    return replace(RECEIPTS[0], signer=name, origin=origin, kid=kid_of(key.public_key), signature=signature)


def test_a_statement_with_a_receipt_of_each_authority_verifies() -> None:
    assert verify_transparent(parse_transparent(GOOD), PARSED) == SIGNERS


def test_the_embedded_statement_is_byte_for_byte_the_log_entry() -> None:
    found = parse_transparent(GOOD).statement
    assert found.raw == STATEMENT
    assert found.id == leaf_hash(STATEMENT)


def test_a_reader_that_knows_only_the_rfcs_can_verify_it() -> None:
    """By hand, from the text of RFC 9052, 9162 and 9942: no function of the format is used."""
    protected, unprotected, payload, signature = decoded(GOOD[1:])
    leaf = leaf_hash(b"\xd2" + cbor.encode([protected, {}, payload, signature]))
    signers = {kid_of(key.public_key): key.public_key for key in corridor.COSIGNERS.values()}
    for raw in unprotected[394]:
        head, open_header, detached, signed = decoded(raw[1:])
        header = decoded(head)
        assert (header[1], header[395], detached) == (-8, 1, None)
        size, index, path = decoded(open_header[396][-1][0])
        message = cbor.encode(["Signature1", head, b"", _rfc9162_root(index, size, leaf, path)])
        PublicKey.from_material(EDDSA, signers[header[4]]).verify(message, signed)


def decoded(data: bytes) -> Any:
    return cbor.decode(data)


def _rfc9162_root(index: int, size: int, leaf: bytes, path: list[bytes]) -> bytes:
    """Section 2.1.3.2, step by step."""
    fn, sn, r = index, size - 1, leaf
    for p in path:
        assert sn > 0
        if fn & 1 or fn == sn:
            r = sha256(b"\x01" + p + r).digest()
            while not fn & 1 and fn:
                fn, sn = fn >> 1, sn >> 1
        else:
            r = sha256(b"\x01" + r + p).digest()
        fn, sn = fn >> 1, sn >> 1
    assert sn == 0
    return r


def test_one_side_alone_is_not_enough() -> None:
    alone = format_transparent(STATEMENT, [started().receipt(name) for name in ("kz-kgd-1", "kz-kgd-2")])
    with pytest.raises(Untrue, match=r"quorum_not_met.*missing cn-gacc-1, cn-gacc-2"):
        verify_transparent(parse_transparent(alone), PARSED)


def test_a_policy_that_demands_no_witness_still_demands_that_one_has_signed() -> None:
    lenient = parse_policy(corridor.policy_text("kz").replace(b"quorum both", b"quorum none"))
    verify_transparent(parse_transparent(format_transparent(STATEMENT, RECEIPTS[:1])), lenient)
    strange = format_transparent(STATEMENT, [receipt_by(STRANGER, "kz-kgd-1")])
    with pytest.raises(Untrue, match="quorum_not_met"):
        verify_transparent(parse_transparent(strange), lenient)


def test_a_receipt_of_an_unknown_key_is_ignored() -> None:
    for origin in (corridor.ORIGIN, "other.example/log"):
        more = format_transparent(STATEMENT, [receipt_by(STRANGER, "somebody.example", origin), *RECEIPTS])
        assert verify_transparent(parse_transparent(more), PARSED) == SIGNERS


def test_receipts_only_of_another_log_report_the_wrong_policy() -> None:
    others = format_transparent(STATEMENT, [receipt_by(STRANGER, "somebody.example", "other.example/log")])
    with pytest.raises(Untrue, match=f"unknown_log: made for another log: expected {corridor.ORIGIN}, got other"):
        verify_transparent(parse_transparent(others), PARSED)


def test_an_invalid_receipt_of_a_known_key_fails_verification_though_the_others_are_enough() -> None:
    third = replace(started().receipt("kz-kgd-2"), signature=bytes(64))
    with pytest.raises(Untrue, match="bad_receipt: receipt of kz-kgd-2"):
        verify_transparent(parse_transparent(format_transparent(STATEMENT, [*RECEIPTS, third])), PARSED)


@pytest.mark.parametrize(
    ("what", "receipt", "code"),
    [
        ("another index", replace(RECEIPTS[0], index=8), "bad_receipt"),
        ("another hash", replace(RECEIPTS[0], hashes=(bytes(32), *RECEIPTS[0].hashes[1:])), "bad_receipt"),
        ("a hash less", replace(RECEIPTS[0], hashes=RECEIPTS[0].hashes[1:]), "bad_inclusion_proof"),
        ("a hash more", replace(RECEIPTS[0], hashes=(*RECEIPTS[0].hashes, bytes(32))), "bad_inclusion_proof"),
        ("another validator's name", replace(RECEIPTS[0], signer="kz-kgd-2"), "bad_receipt"),
        ("another log", receipt_by(corridor.COSIGNERS["kz-kgd-1"], "kz-kgd-1", "other.example/log"), "unknown_log"),
        ("another root", receipt_by(corridor.COSIGNERS["kz-kgd-1"], "kz-kgd-1", root=bytes(32)), "bad_receipt"),
        ("another validator's signature", replace(RECEIPTS[0], signature=RECEIPTS[1].signature), "bad_receipt"),
    ],
)
def test_a_receipt_with_altered_content_is_invalid(what: str, receipt: Receipt, code: str) -> None:
    with pytest.raises(Untrue) as raised:
        verify_receipt(receipt, leaf_hash(STATEMENT), PARSED)
    assert raised.value.code == code


def test_the_receipt_of_another_statement_is_invalid() -> None:
    with pytest.raises(Untrue, match="bad_receipt"):
        verify_receipt(RECEIPTS[0], leaf_hash(b"another"), PARSED)


def test_cosignatures_receipts_and_statements_cannot_be_confused() -> None:
    """One key signs both, and what it signs can never be the same bytes."""
    message = receipt_message("kz-kgd-1", corridor.ORIGIN, bytes(32), bytes(32))
    assert message[:12] == b"\x84\x6aSignature1"
    assert not message.startswith(b"cosignature/v1")
    with pytest.raises(Malformed):
        parse_receipt(STATEMENT)
    with pytest.raises(Malformed):
        parse_receipt(GOOD)


def test_the_same_receipt_twice_is_malformed() -> None:
    with pytest.raises(Misuse, match="signed twice"):
        format_transparent(STATEMENT, [RECEIPTS[0], RECEIPTS[0]])


@pytest.mark.parametrize("count", [0, MAX_RECEIPTS + 1])
def test_no_receipt_or_too_many_are_malformed(count: int) -> None:
    with pytest.raises(Misuse, match="1 to 16 receipts"):
        format_transparent(STATEMENT, [RECEIPTS[0]] * count)


def test_a_bare_statement_is_not_a_transparent_statement() -> None:
    with pytest.raises(Malformed, match="receipts"):
        parse_transparent(STATEMENT)


def test_oversized_input_is_refused_before_it_is_parsed() -> None:
    with pytest.raises(Malformed, match="too_large"):
        parse_transparent(b"\xd2" * (MAX_TRANSPARENT_BYTES + 1))


def test_an_invalid_root_is_not_signed() -> None:
    with pytest.raises(Misuse):
        sign_receipt(STRANGER, "kz-kgd-1", corridor.ORIGIN, b"short")
    with pytest.raises(Misuse):
        sign_receipt(STRANGER, "no name", corridor.ORIGIN, bytes(32))


def test_every_altered_byte_every_length_and_every_repetition_is_refused() -> None:
    assert survivors(GOOD, lambda altered: verify_transparent(parse_transparent(altered), PARSED)) == []


def test_only_the_canonical_encoding_parses() -> None:
    for _, altered in mutations(GOOD):
        try:
            found = parse_transparent(altered)
        except Malformed:
            continue
        assert format_transparent(found.statement.raw, found.receipts) == altered


HASH = bytes(32)
PATH = cbor.encode([2, 1, [HASH]])
HEADER = {1: EDDSA, 4: bytes(KID_BYTES), 15: {1: "signer", 2: "origin"}, 16: RECEIPT_TYPE, 395: 1}


def sign1(**changes):
    """Encode a well-formed receipt, with some of its four items replaced."""
    items = {
        "protected": cbor.encode(HEADER),
        "unprotected": {396: {-1: [PATH]}},
        "payload": None,
        "signature": bytes(64),
    }
    return b"\xd2" + cbor.encode(list((items | changes).values()))


def with_header(label, value):
    return sign1(protected=cbor.encode(HEADER | {label: value}))


def with_path(path):
    return sign1(unprotected={396: {-1: [cbor.encode(path)]}})


MALFORMED_RECEIPTS = {
    "a number": b"\xd2\x01",
    "a fifth item": sign1(fifth=1),
    "an unwrapped header": sign1(protected=1),
    "a number as header": sign1(protected=b"\x01"),
    "a number as kid": with_header(4, 1),
    "a short kid": with_header(4, b"kid"),
    "a number as claims": with_header(15, 1),
    "no origin": with_header(15, {1: "signer"}),
    "a number as signer": with_header(15, {1: 1, 2: "origin"}),
    "a number as origin": with_header(15, {1: "signer", 2: 1}),
    "a space in the signer": with_header(15, {1: "a signer", 2: "origin"}),
    "a space in the origin": with_header(15, {1: "signer", 2: "an origin"}),
    "an attached payload": sign1(payload=HASH),
    "text as signature": sign1(signature="s" * 64),
    "a short signature": sign1(signature=bytes(63)),
    "a number as unprotected header": sign1(unprotected=1),
    "a second unprotected label": sign1(unprotected={396: {-1: [PATH]}, 1: 1}),
    "a number as proofs": sign1(unprotected={396: 1}),
    "a second kind of proof": sign1(unprotected={396: {-1: [PATH], -2: [PATH]}}),
    "two paths": sign1(unprotected={396: {-1: [PATH, PATH]}}),
    "an unwrapped path": sign1(unprotected={396: {-1: [1]}}),
    "a number as path": with_path(1),
    "a path of two items": with_path([2, 1]),
    "text as size": with_path(["2", 1, [HASH]]),
    "true as index": with_path([2, True, [HASH]]),
    "an index beyond the tree": with_path([2, 2, [HASH]]),
    "a number as hashes": with_path([2, 1, 1]),
    "no hash": with_path([2, 1, []]),
    "too many hashes": with_path([2, 1, [HASH] * (MAX_RECEIPT_HASHES + 1)]),
    "text as hash": with_path([2, 1, ["h" * 32]]),
    "a short hash": with_path([2, 1, [HASH[1:]]]),
}


@pytest.mark.parametrize("case", MALFORMED_RECEIPTS)
def test_a_receipt_with_one_malformed_part_is_refused(case):
    assert parse_receipt(sign1()).hashes == (HASH,)
    assert refused(lambda: parse_receipt(MALFORMED_RECEIPTS[case])) == "bad_receipt"


@pytest.mark.parametrize("unprotected", [1, {394: 1}, {394: [1]}], ids=["header", "receipts", "receipt"])
def test_a_number_in_the_place_of_receipts_is_refused(unprotected):
    protected, _, payload, signature = decoded(GOOD[1:])
    raw = sign1(protected=protected, unprotected=unprotected, payload=payload, signature=signature)
    assert refused(lambda: parse_transparent(raw)) == "bad_transparent"


def test_an_unprotected_header_that_is_no_map_is_not_repaired():
    assert without_unprotected_header(sign1(unprotected=1)) == sign1(unprotected=1)


def test_no_receipt_is_signed_for_an_invalid_origin():
    with pytest.raises(Misuse):
        sign_receipt(STRANGER, "signer", "an origin", HASH)


def test_a_validator_cannot_issue_a_receipt_in_the_name_of_another():
    receipt = receipt_by(corridor.COSIGNERS["kz-kgd-1"], "cn-gacc-1")
    assert refused(lambda: verify_receipt(receipt, leaf_hash(STATEMENT), PARSED)) == "bad_receipt"


def test_receipts_verify_under_a_policy_that_also_lists_other_kinds_of_key():
    extra = Witness("pq", MlDsaCosigner(bytes(32)).verifier("pq"))
    policy = replace(PARSED, witnesses=(extra, *PARSED.witnesses))
    assert verify_transparent(parse_transparent(GOOD), policy) == SIGNERS
