"""The format of a journey file: the crossing certificates of one load, in the order in which it crossed.

    journey = ["comity.journey.v1", [certificate, ...]]        deterministic CBOR; each certificate is a byte string

The file is not signed and adds no claim: what links two legs is the citation in the later one's proven declaration.
"""

from collections.abc import Sequence

from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed

TAG = "comity.journey.v1"
START = b"\x82" + encode(TAG)
MAX_LEGS = 32
MAX_JOURNEY_BYTES = 16 * 1024 * 1024


def encode_journey(certificates: Sequence[bytes]) -> bytes:
    """Encode a journey file. Raises Malformed if it would exceed a limit."""
    raw = encode((TAG, tuple(certificates)))
    parse_journey(raw)
    return raw


def parse_journey(raw: bytes) -> tuple[bytes, ...]:
    """Return the certificates of a journey file, neither parsed nor verified. Raises Malformed."""
    match decode(raw, max_bytes=MAX_JOURNEY_BYTES):
        case [str(tag), list(legs)] if tag == TAG:
            certificates = tuple(each for each in legs if isinstance(each, bytes))
            if 0 < len(certificates) == len(legs) <= MAX_LEGS:
                return certificates
    raise Malformed("bad_journey", f"expected [{TAG}, certificates], with 1 to {MAX_LEGS} certificates")
