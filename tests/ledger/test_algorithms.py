"""Keys and signatures: published test vectors, canonical encodings, and attacks on both algorithms."""

from hashlib import sha256
from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed448, rsa
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

from comity._ledger import algorithms, cbor
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey, PublicKey, eddsa, es256, mldsa44, pkcs8
from comity._ledger.errors import Malformed, Misuse, Untrue
from tests.support.ledger.loose_keys import spelled_loosely

BOTH = pytest.mark.parametrize("alg", [EDDSA, ES256], ids=["EdDSA", "ES256"])

# RFC 8032 section 7.1, tests 1 to 3.
RFC_8032 = [
    (
        "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
        "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
        "",
        "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155"
        "5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b",
    ),
    (
        "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
        "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
        "72",
        "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da"
        "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
    ),
    (
        "c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
        "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025",
        "af82",
        "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
        "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a",
    ),
]


@pytest.mark.parametrize(("seed", "public", "message", "signature"), RFC_8032)
def test_ed25519_gives_the_signatures_of_rfc_8032(seed: str, public: str, message: str, signature: str) -> None:
    signer = eddsa.Signer(bytes.fromhex(seed))
    assert signer.material.hex() == public
    assert signer.sign(bytes.fromhex(message)).hex() == signature
    eddsa.verify(bytes.fromhex(public), bytes.fromhex(message), bytes.fromhex(signature))


def test_es256_accepts_the_key_of_rfc_6979_and_its_signature_in_the_lower_half() -> None:
    # RFC 6979 section A.2.5, SHA-256, message "sample". That s is in the upper half, so n - s is canonical.
    key = bytes.fromhex(
        "60fed4ba255a9d31c961eb74c6356d68c049b8923b61fa6ce669622e60f29fb6"
        "7903fe1008b8bc99a41ae9e95628bc64f2f1b20c2d7e9f5177a3c294d4462299"
    )
    r = bytes.fromhex("efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716")
    s = int("f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8", 16)
    public = PublicKey.from_material(ES256, key)
    public.verify(b"sample", r + (es256.ORDER - s).to_bytes(32, "big"))
    with pytest.raises(Untrue):
        public.verify(b"sample", r + s.to_bytes(32, "big"))


def test_kid_is_the_thumbprint_of_the_example_in_rfc_9679() -> None:
    # RFC 9679 section 6: the thumbprint of the key with kid "meriadoc.brandybuck@buckland.example".
    x = bytes.fromhex("65eda5a12577c2bae829437fe338701a10aaa375e1bb5b5de108de439c08551d")
    y = bytes.fromhex("1e52ed75701163f7f9e40ddf9f341b3dc9ba860af7e0ca7ca7e9eecd0084d19c")
    key = PublicKey.from_material(ES256, x + y)
    assert key.kid.hex() == "496bd8afadf307e5b08c64b0421bf9dc01528a344a43bda88fadd1669da253ec"


@BOTH
def test_a_key_survives_pem_and_cose_key(alg: int) -> None:
    private = PrivateKey.generate(alg)
    again = PrivateKey.from_pem(private.to_pem())
    assert again.public == private.public == PublicKey.from_cose_key(private.public.cose_key)
    assert again.public.alg == alg
    assert private.public.kid == sha256(private.public.cose_key).digest()
    again.public.verify(b"message", private.sign(b"message"))
    assert private.to_pem().hex() not in repr(private)


@BOTH
def test_every_flipped_bit_of_a_signature_is_caught(alg: int) -> None:
    private = PrivateKey.generate(alg)
    signature = private.sign(b"message")
    for position in range(len(signature) * 8):
        flipped = bytearray(signature)
        flipped[position // 8] ^= 1 << position % 8
        with pytest.raises(Untrue, match="bad_signature"):
            private.public.verify(b"message", bytes(flipped))


@BOTH
def test_a_signature_is_valid_only_for_its_message_key_and_length(alg: int) -> None:
    private, other = PrivateKey.generate(alg), PrivateKey.generate(alg)
    signature = private.sign(b"message")
    for key, message, given in [
        (private, b"messagf", signature),
        (other, b"message", signature),
        (private, b"message", signature[:-1]),
        (private, b"message", signature + b"\0"),
        (private, b"message", b""),
        (private, b"message", bytes(64)),
    ]:
        with pytest.raises(Untrue, match="bad_signature"):
            key.public.verify(message, given)


def test_no_byte_can_move_between_an_ed25519_signature_and_its_message() -> None:
    _, key, message, signature = map(bytes.fromhex, RFC_8032[2])
    for length in (63, 65):
        with pytest.raises(Untrue, match="wrong length"):
            eddsa.verify(key, (signature + message)[length:], (signature + message)[:length])


@pytest.mark.parametrize(
    ("r", "s", "s_bytes", "says"),
    [
        (1, 1, 33, "expected 64 bytes, got 65"),
        (1, 1, 31, "expected 64 bytes, got 63"),
        (1, es256.ORDER - 1, 32, "replace s with n - s"),
        (0, 1, 32, "out of range"),
        (es256.ORDER, 1, 32, "out of range"),
    ],
    ids=["padded s", "shortened s", "high s", "r of 0", "r of n"],
)
def test_an_es256_signature_in_another_spelling_is_refused_with_the_cause(r, s, s_bytes, says) -> None:
    with pytest.raises(Malformed, match=says):
        es256.check_signature_spelling(r.to_bytes(32, "big") + s.to_bytes(s_bytes, "big"))


def test_a_truncated_p256_key_or_mldsa_signature_is_refused_for_its_length() -> None:
    with pytest.raises(Malformed, match="expected 64 bytes, got 63"):
        es256.check_key(bytes(63))
    with pytest.raises(Untrue, match="expected 2420 bytes, got 2419"):
        mldsa44.verify(bytes(1312), b"message", bytes(2419))


def test_a_signature_moved_to_the_other_half_of_the_order_is_refused_by_both_algorithms() -> None:
    ed = PrivateKey.generate(EDDSA)
    signature = ed.sign(b"message")
    order = (1 << 252) + 27742317777372353535851937790883648493
    moved = (int.from_bytes(signature[32:], "little") + order).to_bytes(32, "little")
    with pytest.raises(Untrue):
        ed.public.verify(b"message", signature[:32] + moved)

    ec_key = PrivateKey.generate(ES256)
    for _ in range(8):
        signature = ec_key.sign(b"message")
        es256.check_signature_spelling(signature)
        moved = (es256.ORDER - int.from_bytes(signature[32:], "big")).to_bytes(32, "big")
        with pytest.raises(Malformed, match="bad_signature_spelling"):
            es256.check_signature_spelling(signature[:32] + moved)
        with pytest.raises(Untrue):
            ec_key.public.verify(b"message", signature[:32] + moved)


def test_a_high_s_signature_is_valid_ecdsa_so_the_refusal_is_our_own_rule() -> None:
    private = ec.generate_private_key(ec.SECP256R1())
    signature = es256.Signer(private).sign(b"message")
    r, s = int.from_bytes(signature[:32], "big"), es256.ORDER - int.from_bytes(signature[32:], "big")
    private.public_key().verify(encode_dss_signature(r, s), b"message", ec.ECDSA(hashes.SHA256()))


@pytest.mark.parametrize(
    "spelling",
    [
        "0100000000000000000000000000000000000000000000000000000000000000",  # order 1
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",  # order 2
        "0000000000000000000000000000000000000000000000000000000000000000",  # order 4
        "0000000000000000000000000000000000000000000000000000000000000080",  # order 4
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",  # order 8
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",  # order 8
        "0100000000000000000000000000000000000000000000000000000000000080",  # not canonical
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",  # not canonical
        "0200000000000000000000000000000000000000000000000000000000000000",  # not on the curve
        "00" * 31,
    ],
)
def test_ed25519_points_that_make_bad_keys_are_refused(spelling: str) -> None:
    with pytest.raises(Malformed, match="bad_key"):
        PublicKey.from_material(EDDSA, bytes.fromhex(spelling))


def test_p256_points_off_the_curve_or_at_infinity_are_refused() -> None:
    good = PrivateKey.generate(ES256).public.material
    for bad in (good[:63] + bytes((good[63] ^ 1,)), bytes(64), b"\xff" * 64, good[:63], good + b"\0"):
        with pytest.raises(Malformed, match="bad_key"):
            PublicKey.from_material(ES256, bad)


def test_cose_keys_are_canonical_and_have_only_the_required_members() -> None:
    ed = PrivateKey.generate(EDDSA).public.material
    p256 = PrivateKey.generate(ES256).public.material
    for members, code in [
        ({1: 1, -1: 6, -2: ed, 3: -8}, "bad_key"),
        ({1: 1, -1: 6, -2: ed, 2: b"kid"}, "bad_key"),
        ({1: 1, -1: 6, -2: ed, -4: b"d" * 32}, "bad_key"),
        ({1: 1, -1: 6, -2: ed[:31]}, "bad_key"),
        ({1: 1, -1: 6}, "bad_key"),
        ({1: 1, -1: 6, -2: "x"}, "bad_key"),
        ({1: 2, -1: 1, -2: p256[:32], -3: True}, "bad_key"),
        ({1: 2, -1: 1, -2: p256[:32], -3: p256[32:], 2: b"kid"}, "bad_key"),
        ({1: 2, -1: 1, -2: "x" * 32, -3: p256[32:]}, "bad_key"),
        ({1: 2, -1: 1, -2: p256[:31], -3: p256[31:]}, "bad_key"),
        ({1: 1, -1: 7, -2: bytes(57)}, "unknown_algorithm"),
        ({1: 2, -1: 2, -2: bytes(48), -3: bytes(48)}, "unknown_algorithm"),
        ({}, "unknown_algorithm"),
        ([], "bad_key"),
    ]:
        with pytest.raises(Malformed) as caught:
            PublicKey.from_cose_key(cbor.encode(members))  # type: ignore[arg-type]
        assert caught.value.code == code
    with pytest.raises(Malformed) as caught:
        PublicKey.from_cose_key(b"\xa3\x20\x06\x01\x01\x21\x58\x20" + ed)
    assert caught.value.code == "non_canonical_cbor"


@BOTH
def test_a_submitted_key_has_one_canonical_encoding_and_one_thumbprint(alg: int) -> None:
    key = PrivateKey.generate(alg).public
    loose = spelled_loosely(key)
    assert PublicKey.from_canonical_cose_key(key.cose_key) == key
    with pytest.raises(Malformed, match=r"bad_key.*canonical form"):
        PublicKey.from_canonical_cose_key(loose)
    # What earlier releases stored is read as they read it.
    stored = PublicKey.from_cose_key(loose)
    assert (stored.alg, stored.material) == (alg, key.material)
    assert set(key.kids) == set(stored.kids) == {key.kid, stored.kid}
    assert len(set(key.kids)) == 2


def test_private_keys_of_other_kinds_are_refused() -> None:
    plain = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8)
    for key in (
        ec.generate_private_key(ec.SECP384R1()),
        ed448.Ed448PrivateKey.generate(),
        rsa.generate_private_key(65537, 2048),
    ):
        pem = key.private_bytes(*plain, serialization.NoEncryption())
        with pytest.raises(Malformed, match="unknown_algorithm"):
            PrivateKey.from_pem(pem)
    locked = ec.generate_private_key(ec.SECP256R1()).private_bytes(*plain, serialization.BestAvailableEncryption(b"x"))
    for pem in (locked, b"", b"-----BEGIN PRIVATE KEY-----\n", b"x" * 100_000):
        with pytest.raises(Malformed):
            PrivateKey.from_pem(pem)


def test_a_p256_key_is_not_read_as_an_ed25519_key() -> None:
    with pytest.raises(Malformed, match="no ed25519 key"):
        eddsa.Signer.from_pem(PrivateKey.generate(ES256).to_pem())


@pytest.mark.parametrize("read", [pkcs8.parse_private_key, pkcs8.der_of])
def test_a_valid_key_in_an_oversized_pem_is_refused(read: Any) -> None:
    longest = PrivateKey.generate(EDDSA).to_pem().ljust(pkcs8.MAX_PEM_BYTES, b"\n")
    read(longest)
    with pytest.raises(Malformed, match="too_large"):
        read(longest + b"\n")


@pytest.mark.parametrize("rest", [b"MAA=\n", b"-----END PRIVATE KEY-----", b"M!A=\n-----END PRIVATE KEY-----"])
def test_a_pem_needs_its_last_line_and_a_body_in_base64(rest: bytes) -> None:
    with pytest.raises(Malformed, match="no unencrypted private key"):
        pkcs8.der_of(b"-----BEGIN PRIVATE KEY-----\n" + rest)


def test_an_unregistered_algorithm_is_misuse() -> None:
    with pytest.raises(Misuse):
        PrivateKey.generate(-35)
    assert [algorithms.name_of(alg) for alg in algorithms.supported()] == ["EdDSA", "ES256"]


@pytest.mark.parametrize(
    ("function", "answers", "wrong"),
    [
        # As libsodium had it before PyNaCl 1.6.2, and as its next equation would have it.
        ("crypto_core_ed25519_is_valid_point", lambda key: True, "a key of twice that order"),
        ("crypto_sign_open", lambda signed, key: b"", "a signature with a small-order component"),
        ("crypto_core_ed25519_is_valid_point", lambda key: False, "a key of the prime-order subgroup"),
    ],
)
def test_nothing_is_verified_with_a_libsodium_that_fails_the_self_test(
    monkeypatch: pytest.MonkeyPatch, function: str, answers: Any, wrong: str
) -> None:
    key = PrivateKey.generate(EDDSA)
    signature = key.sign(b"hello")
    eddsa.check_libsodium.cache_clear()
    monkeypatch.setattr(eddsa, function, answers)
    try:
        with pytest.raises(eddsa.IncompatibleLibsodium, match=wrong):
            eddsa.verify(key.public.material, b"hello", signature)
    finally:
        monkeypatch.undo()
        eddsa.check_libsodium()
    eddsa.verify(key.public.material, b"hello", signature)
