"""SM2, GOST and their arithmetic on a curve of 29 points, where the cases that are too rare for a real curve occur."""

from itertools import product

import pytest
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

from comity._ledger.algorithms import gost3410, sm2
from comity._ledger.algorithms.weierstrass import Curve, TimingLeakWarning
from comity._ledger.errors import Untrue

ORDER = 29
CURVE = Curve(p=23, a=1, b=4, order=ORDER, x=0, y=2)
# The multiples of the base point, from the affine formulas. The second half mirrors the first.
HALF = [(0, 2), (13, 12), (11, 9), (1, 12), (7, 20), (9, 11), (15, 6)]
HALF += [(14, 5), (4, 7), (22, 5), (10, 5), (17, 9), (8, 15), (18, 9)]
MULTIPLES = [None, *HALF, *((x, 23 - y) for x, y in reversed(HALF))]
NONCES = range(1, ORDER)
SECRET = 3
# With the key of SECRET, one nonce each gives r = 0, s = 0 and r + k = n in SM2.
MESSAGE = b"tree 8"
SM2_DIGEST = 25
# With SECRET, the nonce 2 gives s = 0 in GOST. The nonce 1 always gives r = 0.
GOST_DIGEST = 24


def encoded(pair):
    return b"".join(each.to_bytes(32, "big") for each in pair)


def test_a_point_has_only_its_reduced_coordinates():
    found = {point for point in product(range(-23, 46), repeat=2) if CURVE.has(*point)}
    assert found == set(MULTIPLES[1:])


@pytest.mark.parametrize("other", [1, 2, ORDER - 1], ids=["the base point", "another point", "its negative"])
def test_every_sum_of_two_multiples_is_right(other):
    for one, two in product(range(ORDER), repeat=2):
        assert CURVE.combined(one, two, MULTIPLES[other]) == MULTIPLES[(one + two * other) % ORDER]


def gost_signature(nonce):
    r = MULTIPLES[nonce][0]
    s = (r * SECRET + nonce * GOST_DIGEST) % ORDER
    return None if 0 in (r, s) else (r, s)


def test_gost_asks_for_another_nonce_if_a_number_would_be_zero():
    found = [gost3410.signed(CURVE, SECRET, GOST_DIGEST, nonce) for nonce in range(ORDER)]
    assert found[:3] == [None, None, None]
    assert found[1:] == [gost_signature(nonce) for nonce in NONCES]


def test_gost_accepts_exactly_the_signatures_that_the_standard_makes():
    pairs = product(range(ORDER + 1), range(ORDER + 9))
    accepted = {pair for pair in pairs if gost3410.holds(CURVE, MULTIPLES[SECRET], GOST_DIGEST, *pair)}
    assert accepted == set(map(gost_signature, NONCES)) - {None}


@pytest.fixture
def small_sm2(monkeypatch):
    monkeypatch.setattr(sm2, "CURVE", CURVE)
    monkeypatch.setattr(sm2, "_load_gmssl", lambda: None)


def sm2_numbers(secret, digest, nonce):
    r = (digest + MULTIPLES[nonce][0]) % ORDER
    return r, (nonce - r * secret) * pow(1 + secret, -1, ORDER) % ORDER


def sm2_signature(nonce):
    r, s = sm2_numbers(SECRET, SM2_DIGEST, nonce)
    return None if 0 in (r, s, (r + nonce) % ORDER) else encoded((r, s))


def is_valid_sm2(signature):
    try:
        sm2.verify(encoded(MULTIPLES[SECRET]), MESSAGE, signature)
    except Untrue:
        return False
    return True


def test_sm2_asks_for_another_nonce_where_the_standard_does(small_sm2):
    with pytest.warns(TimingLeakWarning):
        signer = sm2.Signer(SECRET.to_bytes(32, "big"))
    assert [signer._sign(SM2_DIGEST, nonce) for nonce in NONCES] == [sm2_signature(nonce) for nonce in NONCES]


def test_sm2_accepts_exactly_the_signatures_that_the_standard_makes(small_sm2):
    signatures = map(encoded, product(range(ORDER + 1), repeat=2))
    assert set(filter(is_valid_sm2, signatures)) == set(map(sm2_signature, NONCES)) - {None}


@pytest.mark.parametrize(
    ("secret", "nonces"),
    [(21, (27, 3)), (3, (5, 20))],
    ids=["the wrong candidate is at infinity", "it takes the second signature to infinity"],
)
def test_a_public_key_is_recovered_although_the_wrong_candidate_meets_infinity(small_sm2, secret, nonces):
    signatures = (encode_dss_signature(*sm2_numbers(secret, 0, nonce)) for nonce in nonces)
    assert sm2._recover_public_key(lambda _: next(signatures)) == MULTIPLES[secret]
