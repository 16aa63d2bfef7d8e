"""Opens a signed content, or the figures of an import: puts its goods items and its sealed fields in place.

Each file must have the hash that was signed and be about the same subject. Without the second check, a declarant could
copy another declaration's hashes and commitments, and have its fields opened as their own.

It does not decide who may read the result.
"""

import hashlib
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from comity._api.documents.attachments.envelope import EnvelopePrivateKey, find_box, open_envelope, parse_envelope
from comity._api.documents.attachments.sealing import unseal_content, unseal_figures
from comity._contracts.declaration.commitments import Opening
from comity._contracts.declaration.goods_list import LISTED, unfold
from comity._contracts.declaration.private_fields import ENVELOPE
from comity._ledger.errors import Untrue

# Returns the attachment that has this SHA-256.
Fetch = Callable[[bytes], bytes]


def open_sealed(
    subject: str,
    signed: Mapping[str, Any],
    fetch: Fetch,
    keys: Sequence[EnvelopePrivateKey] = (),
    *,
    figures: bool = False,
) -> dict[str, Any]:
    """Return `signed` opened. Without `keys`, sealed fields stay sealed and the envelope is not fetched.

    Raises LedgerError if a file does not match or no key fits. The errors of `fetch` pass through.
    """
    goods_list = fetch(signed[LISTED]["sha256"]) if LISTED in signed else None
    if not keys or ENVELOPE not in signed:
        return unfold(subject, signed, goods_list)
    openings = decrypt_openings(subject, signed[ENVELOPE], fetch(signed[ENVELOPE]), keys)
    return unseal_figures(signed, openings) if figures else unseal_content(subject, signed, openings, goods_list)


def decrypt_openings(
    subject: str, sha256: bytes, data: bytes, keys: Sequence[EnvelopePrivateKey]
) -> tuple[Opening, ...]:
    """Check and decrypt the envelope that a statement about `subject` names by `sha256`. Raises LedgerError.

    For callers that log or keep the openings. They must still check them with `unseal_content` or `unseal_figures`.
    """
    if (got := hashlib.sha256(data).digest()) != sha256:
        raise Untrue("envelope_of_another", f"expected the envelope with hash {sha256.hex()}, got {got.hex()}")
    envelope = parse_envelope(data)
    if envelope.subject != subject:
        # Its real subject is not named: a gateway shows this message to the declarant who copied the hash.
        raise Untrue("envelope_of_another", f"the envelope is not about {subject}")
    return open_envelope(envelope, find_box(envelope.boxes, keys)[1])
