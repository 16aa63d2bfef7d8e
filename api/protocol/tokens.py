"""Bearer tokens: short-lived JWTs that a participant signs with its enrolled key.

The header names the key by its thumbprint (`kid`, hex). The claims are `iss` (participant id), `aud` (one string, or an
array of one: RFC 7519 section 4.1.3), and `iat` and `exp`, which are at most five minutes apart and may have a
fraction. Ed25519 keys sign as EdDSA, or as Ed25519 (RFC 9864); P-256 keys sign as ES256. No other algorithm is
accepted, and the algorithm must be that of the enrolled key, whatever the token says.

The audience is `<origin>#<authority>`: the log, and the authority whose gateways may accept the token. One side's
gateway therefore cannot replay a token at the other side. Binding a token to TLS or to a URL would fail behind proxies.
A token whose signer was given no authority names only the origin; a gateway accepts it as long as its operator
allows it (`unbound_tokens`). A token whose audience ends in `/alerts` is valid only for `GET /v1/alerts`.

The claim `genesis_sha256` (hex) binds a token to one ledger: a rehearsal may have the same origin, but never the same
genesis record.

This module does not look up enrolments; the caller supplies the key. A client that is not configured with the gateway's
authority trusts the name that the gateway reports.
"""

import json
import re
from base64 import urlsafe_b64encode
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING, Any

from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, EllipticCurvePublicKey, EllipticCurvePublicNumbers
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from comity._api.protocol.problems import Problem
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey, PublicKey
from comity._ledger.binding import check_genesis_sha256, parse_genesis_sha256

if TYPE_CHECKING:
    import jwt

TOKEN_MAX_BYTES = 2_048
TOKEN_LIFETIME_MAX_S = 300
CLOCK_LEEWAY_S = 10
ALERTS_SUFFIX = "/alerts"
TIME_MAX_S = 1 << 53
JOSE_NAMES = {EDDSA: "EdDSA", ES256: "ES256"}
# The accepted `alg` header values for each key algorithm.
ACCEPTED_ALGORITHM_NAMES = {EDDSA: ["EdDSA", "Ed25519"], ES256: ["ES256"]}

_KID = re.compile(r"[0-9a-f]{64}", re.ASCII)
_COMPACT = re.compile(r"[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+", re.ASCII)
_CLAIMS = ("iss", "aud", "iat", "exp")


@dataclass(frozen=True, slots=True)
class UnverifiedToken:
    """The claimed sender of a token. Trust none of it until `verify_token` has passed."""

    text: str
    kid: bytes
    issuer: str
    genesis_sha256: bytes | None
    algorithm_name: object


def audience_of(origin: str, authority: str | None) -> str:
    """Return a token's audience: the gateways of one authority, or (for None) those of all."""
    return origin if authority is None else f"{origin}#{authority}"


def sign_token(
    key: PrivateKey,
    *,
    issuer: str,
    origin: str,
    now_s: int,
    lifetime_s: int = 240,
    authority: str | None = None,
    genesis_sha256: bytes | None = None,
) -> str:
    """Sign a token for `issuer`, valid for `lifetime_s` from now at the gateways of `authority` on one ledger."""
    claims = {"iss": issuer, "aud": audience_of(origin, authority), "iat": now_s, "exp": now_s + lifetime_s}
    if genesis_sha256 is not None:
        check_genesis_sha256(genesis_sha256)
        claims["genesis_sha256"] = genesis_sha256.hex()
    header = {"alg": JOSE_NAMES[key.public.alg], "kid": key.public.kid.hex(), "typ": "JWT"}
    # Encoded by hand, because PyJWT needs the raw private key and ours may be in hardware. Our signatures already have
    # the JOSE format.
    signed = ".".join(_base64url(json.dumps(part, separators=(",", ":")).encode()) for part in (header, claims))
    return f"{signed}.{_base64url(key.sign(signed.encode()))}"


def _base64url(data: bytes) -> str:
    return urlsafe_b64encode(data).rstrip(b"=").decode()


def parse_token(text: str) -> UnverifiedToken:
    """Parse a token's key id and issuer, without verifying it."""
    import jwt

    if len(text) > TOKEN_MAX_BYTES:
        raise Problem("token_malformed", f"token is too long: at most {TOKEN_MAX_BYTES} bytes, got {len(text)}")
    if not _COMPACT.fullmatch(text):
        raise Problem("token_malformed", "token is not a compact JWT")
    try:
        decoded = jwt.decode_complete(text, options={"verify_signature": False})
    except (jwt.PyJWTError, ValueError) as error:
        raise Problem("token_malformed", "token is not a JWT") from error
    header, claims = decoded["header"], decoded["payload"]
    kid = header.get("kid")
    if not isinstance(kid, str) or not _KID.fullmatch(kid):
        raise Problem("token_malformed", "kid must be a key thumbprint of 64 hex digits")
    issuer = claims.get("iss")
    if not isinstance(issuer, str):
        raise Problem("token_malformed", "iss must be a participant id")
    genesis_sha256 = parse_genesis_sha256(claims.get("genesis_sha256"))
    if genesis_sha256 is None and "genesis_sha256" in claims:
        raise Problem("token_malformed", "genesis_sha256 must be 64 hex digits")
    return UnverifiedToken(text, bytes.fromhex(kid), issuer, genesis_sha256, header.get("alg"))


def verify_token(token: UnverifiedToken, key: PublicKey, *, audiences: Sequence[str], now_s: float) -> tuple[int, str]:
    """Verify a token's signature, audience and times. Return its expiry in Unix seconds, and its audience."""
    import jwt

    try:
        # Times are checked below, because the clock is an argument and the lifetime must be limited.
        claims: dict[str, Any] = jwt.decode(
            token.text,
            _bound_key(key, token.algorithm_name),
            audience=audiences,
            options={"require": list(_CLAIMS), "verify_exp": False, "verify_iat": False, "verify_nbf": False},
        )
    except jwt.InvalidAudienceError as error:
        raise Problem("token_wrong_audience", f"aud: expected {audiences[0]!r}") from error
    except (jwt.InvalidSignatureError, jwt.InvalidAlgorithmError, jwt.InvalidKeyError) as error:
        raise Problem("token_untrusted", "token is not signed by the key it names") from error
    except (jwt.PyJWTError, ValueError) as error:
        raise Problem("token_malformed", str(error)[:200]) from error
    named = claims["aud"] if isinstance(claims["aud"], list) else [claims["aud"]]
    if len(named) != 1:
        # Any other audience could replay the token here.
        raise Problem("token_malformed", f"aud: expected one audience, got {len(named)}")
    iat_s, exp_s, nbf_s = claims["iat"], claims["exp"], claims.get("nbf", claims["iat"])
    for value in (iat_s, exp_s, nbf_s):
        if isinstance(value, bool) or not isinstance(value, int | float) or not abs(value) < TIME_MAX_S:
            raise Problem("token_malformed", "iat, exp and nbf must be seconds since 1970")
    if exp_s - iat_s > TOKEN_LIFETIME_MAX_S:
        detail = f"expected at most {TOKEN_LIFETIME_MAX_S} s from iat to exp, got {exp_s - iat_s:.0f} s"
        raise Problem("token_too_long", detail)
    if max(iat_s, nbf_s) > now_s + CLOCK_LEEWAY_S:
        raise Problem("token_expired", "token begins in the future: check the clock")
    if exp_s + CLOCK_LEEWAY_S <= now_s:
        raise Problem("token_expired", "token has expired: sign a new one; if it was signed just now, check the clock")
    return int(exp_s), named[0]


@cache
def _accepted_names(alg: int) -> list[str]:
    """Return the accepted names of an algorithm, and register Ed25519 if PyJWT knows only EdDSA."""
    import jwt
    from jwt.algorithms import OKPAlgorithm, get_default_algorithms

    if alg == EDDSA and "Ed25519" not in get_default_algorithms():
        with suppress(ValueError):  # already registered
            jwt.register_algorithm("Ed25519", OKPAlgorithm())
    return ACCEPTED_ALGORITHM_NAMES[alg]


def _bound_key(key: PublicKey, claimed_name: object) -> jwt.Key:
    """Bind a key to its own algorithm. The token chooses only among that algorithm's names."""
    import jwt

    names = _accepted_names(key.alg)
    return jwt.Key.load(_jose_key(key), next((name for name in names if name == claimed_name), names[0]))


def _jose_key(key: PublicKey) -> Ed25519PublicKey | EllipticCurvePublicKey:
    if key.alg == EDDSA:
        return Ed25519PublicKey.from_public_bytes(key.material)
    x, y = key.material[:32], key.material[32:]
    return EllipticCurvePublicNumbers(int.from_bytes(x, "big"), int.from_bytes(y, "big"), SECP256R1()).public_key()
