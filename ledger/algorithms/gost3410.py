"""GOST R 34.10-2012 signatures of 512 bits with Streebog (RFC 7091), the algorithm of Kazakhstan and Russia.

The interstate standards GOST 34.10-2018 and 34.11-2018 have the same text. The curve is
id-tc26-gost-3410-12-512-paramSetA (RFC 7836).

Signatures interoperate with OpenSSL's GOST engine. Keys and signatures are encoded as in RFC 9215: a key is x || y,
each little-endian, 128 bytes; a signature is s || r, each big-endian, 128 bytes.

GOST is used for cosignatures only, not for statements. Other curves and 256-bit keys are not supported.
"""

import secrets
from functools import cache
from typing import TYPE_CHECKING

from comity._ledger.algorithms import pkcs8
from comity._ledger.algorithms.streebog import streebog512
from comity._ledger.algorithms.weierstrass import Curve, warn_of_plain_python
from comity._ledger.errors import Malformed, Misuse, Untrue

if TYPE_CHECKING:
    from comity._ledger.algorithms.botan import Botan

NAME = "GOST R 34.10-2012"
SECRET_BYTES = 64
PUBLIC_KEY_BYTES = 128
SIGNATURE_BYTES = 128
_P = (1 << 512) - 569
CURVE = Curve(
    p=_P,
    a=_P - 3,
    b=int(
        "e8c2505dedfc86ddc1bd0b2b6667f1da34b82574761cb0e879bd081cfd0b6265"
        "ee3cb090f30d27614cb4574010da90dd862ef9d4ebee4761503190785a71c760",
        16,
    ),
    order=int(
        "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
        "27e69532f48d89116ff22b8d4e0560609b4b38abfad2b85dcacdb1411f10b275",
        16,
    ),
    x=3,
    y=int(
        "7503cfe87a836ae3a61b8816e25450e6ce5e1c93acf1abc1778064fdcbefa921"
        "df1626be4fd036e93d75e6a50e3a41e98028fe5fc235f5b889a589cb5215f2a4",
        16,
    ),
)
# The OIDs of key, curve and hash: in RFC 9215, and at Kazakhstan's national CA, where it is GOST R 34.10-2015.
_OIDS = ("1.2.643.7.1.1.1.2", "1.2.643.7.1.2.1.2.1", "1.2.643.7.1.1.2.3")
_KAZAKH_OIDS = ("1.2.398.3.10.1.1.2.2", "1.2.398.3.10.1.1.2.2.1", "1.2.398.3.10.1.3.3")
_REMEDY = "install a Botan library that has this algorithm (Debian: libbotan-2-19)"


def _point(public_key: bytes) -> tuple[int, int]:
    return int.from_bytes(public_key[:64], "little"), int.from_bytes(public_key[64:], "little")


def check_key(public_key: bytes) -> None:
    """Raise Malformed unless x || y is a point of the curve."""
    if len(public_key) != PUBLIC_KEY_BYTES:
        raise Malformed(
            "bad_key", f"gost key has wrong length: expected {PUBLIC_KEY_BYTES} bytes, got {len(public_key)}"
        )
    if not CURVE.has(*_point(public_key)):
        raise Malformed("bad_key", "gost key is not a point of the curve")


def _digest(message: bytes, order: int) -> int:
    """Return the number e that is signed (section 6.1, steps 1 and 2)."""
    return int.from_bytes(streebog512(message), "little") % order or 1


def holds(curve: Curve, point: tuple[int, int], e: int, r: int, s: int) -> bool:
    """Return whether (r, s) is the signature of e by a key: section 6.2 from step 1 on."""
    q = curve.order
    if not 0 < r < q or not 0 < s < q:
        return False
    v = pow(e, -1, q)
    found = curve.combined(s * v % q, -r * v % q, point)
    return found is not None and found[0] % q == r


def signed(curve: Curve, secret: int, e: int, k: int) -> tuple[int, int] | None:
    """Compute the signature (r, s) of e (section 6.1 from step 4). Return None if another k must be chosen."""
    point = curve.multiple(k)
    r = 0 if point is None else point[0] % curve.order
    s = (r * secret + k * e) % curve.order
    return (r, s) if r and s else None


def verify(public_key: bytes, message: bytes, signature: bytes) -> None:
    """Raise Untrue unless the signature is valid for this key and message."""
    check_key(public_key)
    s, r = int.from_bytes(signature[:64], "big"), int.from_bytes(signature[64:], "big")
    e = _digest(message, CURVE.order)
    if len(signature) != SIGNATURE_BYTES or not holds(CURVE, _point(public_key), e, r, s):
        raise Untrue("bad_signature", "gost signature does not verify")


class Signer:
    """A GOST private key. Botan does the arithmetic; without Botan, plain Python does, with a warning."""

    __slots__ = ("_botan", "_secret", "material")

    def __init__(self, secret: bytes) -> None:
        """Create the key from its secret, which is little-endian as in key files."""
        if not _is_secret(secret):
            raise Misuse("gost secret is out of range: expected 64 bytes, from 1 to q - 1")
        self._secret = secret
        self._botan = _load_botan()
        if self._botan is None:
            warn_of_plain_python(NAME, _REMEDY)
            point = CURVE.multiple(int.from_bytes(secret, "little")) or (0, 0)
            self.material = b"".join(each.to_bytes(64, "little") for each in point)
        else:
            self.material = b"".join(each[::-1] for each in self._botan.public_point(_botan_key(secret), 64))

    @classmethod
    def generate(cls) -> Signer:
        botan = _load_botan()
        if botan is None:
            return cls((secrets.randbelow(CURVE.order - 1) + 1).to_bytes(SECRET_BYTES, "little"))
        return cls(botan.generate("GOST-34.10-2012-512", "gost_512A", SECRET_BYTES)[::-1])

    @classmethod
    def from_pem(cls, pem: bytes) -> Signer:
        """Read PKCS #8 as written by OpenSSL's GOST engine, Botan or Kazakhstan's national CA. Raises Malformed."""
        from comity._ledger.algorithms import key_info

        info = key_info.parse(pkcs8.der_of(pem))
        oids = (info.algorithm, *info.parameters)
        known = list(zip(_OIDS, _KAZAKH_OIDS, strict=True))
        # The hash is optional.
        if len(oids) in (2, 3) and all(oid in names for oid, names in zip(oids, known, strict=False)):
            secret = key_info.parse_gost(info.private_key, SECRET_BYTES)
            if _is_secret(secret):
                return cls(secret)
        raise Malformed("unknown_algorithm", "pem contains no key of gost r 34.10-2012 with 512 bits, parameter set A")

    def to_pem(self) -> bytes:
        from comity._ledger.algorithms import key_info

        return pkcs8.pem_of_der(key_info.encode(key_info.KeyInfo(_OIDS[0], _OIDS[1:], self._secret)))

    def sign(self, message: bytes) -> bytes:
        if self._botan is not None:
            return _botan_sign(self._botan, self._secret, message)
        e, secret = _digest(message, CURVE.order), int.from_bytes(self._secret, "little")
        while True:
            found = signed(CURVE, secret, e, secrets.randbelow(CURVE.order - 1) + 1)
            if found is not None:
                r, s = found
                return s.to_bytes(64, "big") + r.to_bytes(64, "big")


def missing_library() -> str | None:
    """Return what to do so that secret keys are not used in plain Python, or None if Botan works.

    Raises Misuse if COMITY_BOTAN_LIBRARY names something that cannot be loaded.
    """
    return _REMEDY if _load_botan() is None else None


def _is_secret(secret: bytes) -> bool:
    return len(secret) == SECRET_BYTES and 0 < int.from_bytes(secret, "little") < CURVE.order


def _botan_key(secret: bytes) -> bytes:
    from comity._ledger.algorithms import key_info

    return key_info.encode_ec(_OIDS[0], _OIDS[1], secret[::-1])


def _botan_sign(botan: Botan, secret: bytes, message: bytes) -> bytes:
    padding = "Streebog-512" if botan.major_version >= 3 else "EMSA1(Streebog-512)"
    return botan.sign(_botan_key(secret), padding, message, SIGNATURE_BYTES)


@cache
def _load_botan() -> Botan | None:
    """Return Botan if it is installed and passes a self-test: a build may leave GOST out."""
    from comity._ledger.algorithms import botan as _botan

    botan = _botan.load()
    if botan is None:
        return None
    base_point = CURVE.x.to_bytes(64, "little") + CURVE.y.to_bytes(64, "little")
    try:
        verify(base_point, b"self-test", _botan_sign(botan, (1).to_bytes(SECRET_BYTES, "little"), b"self-test"))
    except Misuse, Untrue:
        return None
    return botan
