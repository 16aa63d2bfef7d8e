"""The binding of a `cti` to a ledger."""

import hashlib
import uuid

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import MARKER, bound_cti, is_bound, is_bound_elsewhere, parse_genesis_sha256
from comity._ledger.errors import Misuse
from comity._ledger.statement import parse_statement, sign_statement, verify_statement

LIVE, REHEARSAL = bytes(range(32)), bytes(32)
KEY = PrivateKey.generate()
MRN = "19GBCKKCQSXV2FGVA8"


def signed(cti=bytes(16), iat_s=1, genesis_sha256=LIVE):
    return sign_statement(
        KEY, kind="a.b", iss="kz/truck/1", sub=MRN, iat_s=iat_s, cti=cti, payload={}, genesis_sha256=genesis_sha256
    )


def test_the_cti_is_built_as_the_format_says():
    nonce = hashlib.sha256(bytes(16)).digest()[:6]
    tag = hashlib.sha256(b"comity.binding.v1" + LIVE + nonce + MRN.encode()).digest()[:6]
    statement = parse_statement(signed().raw)
    verify_statement(statement, KEY.public)
    assert statement.cti == bytes.fromhex("c0b17d01") + nonce + tag


@given(st.binary(min_size=16, max_size=16), st.binary(min_size=32, max_size=32), st.integers(32, 127))
def test_a_bound_cti_fits_one_ledger_and_one_subject(seed, genesis_sha256, bit):
    cti = bound_cti(genesis_sha256, MRN, seed)
    assert is_bound(cti)
    assert not is_bound_elsewhere(cti, MRN, genesis_sha256)
    assert is_bound_elsewhere(cti, MRN, hashlib.sha256(genesis_sha256).digest())
    assert is_bound_elsewhere(cti, MRN + "0", genesis_sha256)
    flipped = (int.from_bytes(cti, "big") ^ (1 << (127 - bit))).to_bytes(16, "big")
    assert is_bound_elsewhere(flipped, MRN, genesis_sha256)


def test_a_signer_that_repeats_its_cti_for_idempotence_still_repeats_it():
    assert signed(iat_s=1).cti == signed(iat_s=2).cti
    assert signed().cti != signed(genesis_sha256=REHEARSAL).cti


@pytest.mark.parametrize("order", ["big", "little"])
def test_counters_give_different_ctis(order):
    assert len({bound_cti(LIVE, MRN, number.to_bytes(16, order)) for number in range(10_000)}) == 10_000


@pytest.mark.parametrize("cti", [bytes(16), b"\xff" * 16, b"order-2026-00001", uuid.UUID(int=7).bytes])
def test_an_unbound_cti_is_kept_and_belongs_to_no_ledger(cti):
    assert signed(cti, genesis_sha256=None).cti == cti
    assert not is_bound(cti)
    assert not is_bound_elsewhere(cti, MRN, LIVE)


def test_no_text_begins_with_the_marker():
    with pytest.raises(UnicodeDecodeError):
        MARKER.decode()


@pytest.mark.parametrize("wrong", [{"genesis_sha256": LIVE.hex()}, {"genesis_sha256": b""}, {"cti": b"short"}])
def test_wrong_arguments_are_refused(wrong):
    with pytest.raises(Misuse):
        signed(**wrong)


@pytest.mark.parametrize("text", [None, 7, "", "ab" * 31, "zz" * 32, "ab" * 31 + "  "])
def test_only_64_hexadecimal_digits_are_a_genesis_hash(text):
    assert parse_genesis_sha256(text) is None


@pytest.mark.parametrize("text", [LIVE.hex() + " ", LIVE.hex()[:-2] + "  ", LIVE.hex().encode()])
def test_a_hash_is_exactly_64_hexadecimal_digits(text):
    assert parse_genesis_sha256(LIVE.hex()) == LIVE
    assert parse_genesis_sha256(text) is None


@pytest.mark.parametrize("genesis_sha256", ["a" * 32, bytes(31)])
def test_a_ledger_is_named_by_32_bytes(genesis_sha256):
    with pytest.raises(Misuse, match="expected 32 bytes"):
        bound_cti(genesis_sha256, MRN, bytes(16))
