"""SM2 signatures with SM3: GB/T 32918.2-2016 on the curve of GB/T 32918.5-2017, the national algorithm of China.

Signatures interoperate with OpenSSL 3 (`distid:1234567812345678`, the default identity of GM/T 0009). A key is x || y
and a signature r || s, big-endian, 64 bytes each.

SM2 is used for cosignatures only, not for statements, encryption or key agreement.
"""

import secrets
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from comity._ledger.algorithms import pkcs8
from comity._ledger.algorithms.weierstrass import Curve, warn_of_plain_python
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.installation import install_command

NAME = "SM2"
SECRET_BYTES = 32
PUBLIC_KEY_BYTES = 64
SIGNATURE_BYTES = 64
IDENTITY = b"1234567812345678"
_LAST_PYTHON_OF_GMSSL = (3, 14)
_P = 0xFFFFFFFEFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFF00000000FFFFFFFFFFFFFFFF
CURVE = Curve(
    p=_P,
    a=_P - 3,
    b=0x28E9FA9E9D9F5E344D5A9E4BCF6509A7F39789F515AB8F92DDBCBD414D940E93,
    order=0xFFFFFFFEFFFFFFFFFFFFFFFFFFFFFFFF7203DF6B21C6052B53BBF40939D54123,
    x=0x32C4AE2C1F1981195F9904466A39C9948FE30BBFF2660BE1715A4589334C74C7,
    y=0xBC3736A2F4F6779C59BDCEE36B692153D0A9877CC62A474002DF32E52139F0A0,
)
_CURVE_OID = "1.2.156.10197.1.301"
# id-ecPublicKey, which OpenSSL and GmSSL write; then those of OpenSSL 3.0's own encoder and of Botan.
_KEY_OIDS = ("1.2.840.10045.2.1", _CURVE_OID, "1.2.156.10197.1.301.1")


def _sm3(data: bytes) -> bytes:
    digest = hashes.Hash(hashes.SM3())
    digest.update(data)
    return digest.finalize()


def _number(data: bytes) -> int:
    return int.from_bytes(data, "big")


def _digest(public_key: bytes, message: bytes) -> int:
    """Return the number e that is signed (section 6.1), including the signer's identity hash ZA (section 5.5)."""
    curve = b"".join(each.to_bytes(32, "big") for each in (CURVE.a, CURVE.b, CURVE.x, CURVE.y))
    za = _sm3((8 * len(IDENTITY)).to_bytes(2, "big") + IDENTITY + curve + public_key)
    return _number(_sm3(za + message))


def check_key(public_key: bytes) -> None:
    """Raise Malformed unless x || y is a point of the curve."""
    if len(public_key) != PUBLIC_KEY_BYTES:
        raise Malformed(
            "bad_key", f"sm2 key has wrong length: expected {PUBLIC_KEY_BYTES} bytes, got {len(public_key)}"
        )
    if not CURVE.has(_number(public_key[:32]), _number(public_key[32:])):
        raise Malformed("bad_key", "sm2 key is not a point of the curve")


def verify(public_key: bytes, message: bytes, signature: bytes) -> None:
    """Raise Untrue unless the signature is valid for this key and message."""
    check_key(public_key)
    r, s = _number(signature[:32]), _number(signature[32:])
    n = CURVE.order
    if len(signature) == SIGNATURE_BYTES and 0 < r < n and 0 < s < n and (r + s) % n:
        point = CURVE.combined(s, (r + s) % n, (_number(public_key[:32]), _number(public_key[32:])))
        if point is not None and (_digest(public_key, message) + point[0]) % n == r:
            return
    raise Untrue("bad_signature", "sm2 signature does not verify")


class Signer:
    """An SM2 private key. GmSSL does the arithmetic; without GmSSL, plain Python does, with a warning."""

    __slots__ = ("_gmssl", "_secret", "material")

    def __init__(self, secret: bytes) -> None:
        if not _is_secret(secret):
            raise Misuse("sm2 secret is out of range: expected 32 bytes, from 1 to n - 2")
        self._secret = secret
        self._gmssl = _load_gmssl()
        if self._gmssl is None:
            warn_of_plain_python(NAME, _remedy())
            point = CURVE.multiple(_number(secret)) or (0, 0)
        else:
            point = _recover_public_key(partial(self._gmssl.sm2_sign_sm3_digest, secret))
        self.material = b"".join(each.to_bytes(32, "big") for each in point)

    @classmethod
    def generate(cls) -> Signer:
        gmssl = _load_gmssl()
        if gmssl is None:
            return cls((secrets.randbelow(CURVE.order - 2) + 1).to_bytes(SECRET_BYTES, "big"))
        return cls(gmssl.sm2_key_generate()[1])

    @classmethod
    def from_pem(cls, pem: bytes) -> Signer:
        """Read PKCS #8, with or without the public key in it. Raises Malformed unless it is an SM2 key."""
        from comity._ledger.algorithms import key_info

        info = key_info.parse(pkcs8.der_of(pem))
        if info.algorithm in _KEY_OIDS and info.parameters == (_CURVE_OID,):
            secret, public = key_info.parse_ec(info.private_key)
            if _is_secret(secret := secret.rjust(SECRET_BYTES, b"\0")):
                signer = cls(secret)
                compressed = bytes((2 + signer.material[-1] % 2,)) + signer.material[:32]
                if public not in (None, b"\x04" + signer.material, compressed):
                    raise Malformed("bad_key", "the public key in the pem does not belong to its sm2 secret")
                return signer
        raise Malformed("unknown_algorithm", "pem contains no sm2 key")

    def to_pem(self) -> bytes:
        from comity._ledger.algorithms import key_info

        return pkcs8.pem_of_der(key_info.encode_ec(_KEY_OIDS[0], _CURVE_OID, self._secret, b"\x04" + self.material))

    def sign(self, message: bytes) -> bytes:
        e, n = _digest(self.material, message), CURVE.order
        if self._gmssl is not None:
            numbers = decode_dss_signature(self._gmssl.sm2_sign_sm3_digest(self._secret, e.to_bytes(32, "big")))
            return b"".join(each.to_bytes(32, "big") for each in numbers)
        while True:
            k = secrets.randbelow(n - 1) + 1
            signature = self._sign(e, k)
            if signature is not None:
                return signature

    def _sign(self, e: int, k: int) -> bytes | None:
        """Compute a signature (section 6.1 from step A4). Return None if another k must be chosen."""
        n, point = CURVE.order, CURVE.multiple(k)
        r = (e + (0 if point is None else point[0])) % n
        secret = _number(self._secret)
        s = pow(1 + secret, -1, n) * (k - r * secret) % n
        if not r or r + k == n or not s:
            return None
        return r.to_bytes(32, "big") + s.to_bytes(32, "big")


def _is_secret(secret: bytes) -> bool:
    return len(secret) == SECRET_BYTES and 0 < _number(secret) < CURVE.order - 1


def missing_library() -> str | None:
    """Return what to do so that secret keys are not used in plain Python, or None if GmSSL is installed."""
    return _remedy() if _load_gmssl() is None else None


def _remedy() -> str:
    if sys.version_info[:2] > _LAST_PYTHON_OF_GMSSL:
        return "install the bundle, or the extra `sm2` on Python 3.14, because gmssl-pyx has no build for a later one"
    return f"run {install_command('sm2')}"


def _load_gmssl() -> Any:
    try:
        import gmssl_pyx
    except ImportError:
        return None
    return gmssl_pyx


def _recover_public_key(sign_digest: Callable[[bytes], bytes]) -> tuple[int, int]:
    """Find a signer's public key from two of its signatures: gmssl-pyx has no call that derives it.

    Signatures are public, so this arithmetic never sees the secret. With the digest 0, r is the x of the point
    R = sG + (r + s)P. That leaves two candidates for P, and the second signature picks one.
    """
    n, p = CURVE.order, CURVE.p
    (r, s), (other_r, other_s) = (decode_dss_signature(sign_digest(bytes(32))) for _ in range(2))
    y = pow(r**3 + CURVE.a * r + CURVE.b, (p + 1) // 4, p)
    inverse = pow(r + s, -1, n)
    for each in (y, p - y):
        candidate = CURVE.combined(-s * inverse % n, inverse, (r, each))
        other = candidate and CURVE.combined(other_s, (other_r + other_s) % n, candidate)
        if candidate and other and other[0] % n == other_r:
            return candidate
    raise Misuse("the sm2 library made signatures that no public key verifies")
