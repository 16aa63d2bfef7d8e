"""The ASN.1 structures of SM2 and GOST private keys, which `cryptography` does not read (RFC 5958, 5915, 9215).

Imported only when such a key is read or used, so verifiers never load asn1crypto.
"""

from typing import Any, ClassVar, NamedTuple

from asn1crypto import core

from comity._ledger.errors import Malformed

_Fields = list[tuple[Any, ...]]
_OPTIONAL = {"optional": True}


class _Algorithm(core.Sequence):  # type: ignore[misc]
    _fields: ClassVar[_Fields] = [("oid", core.ObjectIdentifier), ("parameters", core.Any, _OPTIONAL)]


class _Oids(core.SequenceOf):  # type: ignore[misc]
    _child_spec = core.ObjectIdentifier


class _PrivateKeyInfo(core.Sequence):  # type: ignore[misc]
    _fields: ClassVar[_Fields] = [
        ("version", core.Integer),
        ("algorithm", _Algorithm),
        ("private_key", core.OctetString),
        ("attributes", core.Set, {"implicit": 0, "optional": True}),
        ("public_key", core.OctetBitString, {"implicit": 1, "optional": True}),
    ]


class _EcPrivateKey(core.Sequence):  # type: ignore[misc]
    _fields: ClassVar[_Fields] = [
        ("version", core.Integer),
        ("secret", core.OctetString),
        ("curve", core.ObjectIdentifier, {"explicit": 0, "optional": True}),
        ("public_key", core.OctetBitString, {"explicit": 1, "optional": True}),
    ]


class KeyInfo(NamedTuple):
    """A PKCS #8 key: the OID of its algorithm, the OIDs in its parameters, and the algorithm's own encoding."""

    algorithm: str
    parameters: tuple[str, ...]
    private_key: bytes


def _malformed() -> Malformed:
    return Malformed("bad_key", "expected an unencrypted private key in PKCS #8")


def parse(der: bytes) -> KeyInfo:
    try:
        info = _PrivateKeyInfo.load(der, strict=True)
        if info["version"].native not in (0, 1):
            raise _malformed()
        parameters = info["algorithm"]["parameters"].dump()
        oids: list[Any] = []
        if parameters and not isinstance(value := core.load(parameters), core.Null):
            oids = [value] if isinstance(value, core.ObjectIdentifier) else list(_Oids.load(parameters))
        return KeyInfo(info["algorithm"]["oid"].dotted, tuple(each.dotted for each in oids), info["private_key"].native)
    except (ValueError, TypeError, LookupError, RecursionError) as error:
        raise _malformed() from error


def parse_ec(private_key: bytes) -> tuple[bytes, bytes | None]:
    """Return the big-endian secret of an ECPrivateKey, and its public point if it has one."""
    try:
        key = _EcPrivateKey.load(private_key, strict=True)
        return key["secret"].native, key["public_key"].native
    except (ValueError, TypeError, LookupError, RecursionError) as error:
        raise _malformed() from error


def parse_gost(private_key: bytes, size_bytes: int) -> bytes:
    """Return the little-endian secret. OpenSSL writes it bare, Kalkan in an OCTET STRING, Botan in an ECPrivateKey."""
    if len(private_key) == size_bytes:
        return private_key
    try:
        value = core.load(private_key, strict=True)
        if isinstance(value, core.OctetString):
            return bytes(value)
    except (ValueError, TypeError, LookupError, RecursionError) as error:
        raise _malformed() from error
    return parse_ec(private_key)[0].rjust(size_bytes, b"\0")[::-1]


def encode_ec(algorithm: str, curve: str, secret: bytes, public_point: bytes | None = None) -> bytes:
    """Return PKCS #8 with an ECPrivateKey."""
    key = _EcPrivateKey({"version": 1, "secret": secret, "public_key": public_point})
    return _encode(algorithm, core.ObjectIdentifier(curve), key.dump())


def encode(info: KeyInfo) -> bytes:
    """Return PKCS #8 whose parameters are a sequence of OIDs."""
    return _encode(info.algorithm, _Oids(list(info.parameters)), info.private_key)


def _encode(algorithm: str, parameters: Any, private_key: bytes) -> bytes:
    fields = {"version": 0, "algorithm": {"oid": algorithm, "parameters": parameters}, "private_key": private_key}
    return bytes(_PrivateKeyInfo(fields).dump())
