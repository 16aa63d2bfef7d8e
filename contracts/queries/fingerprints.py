"""The fingerprint by which an imported declaration is found again, whatever its UCR.

It is a hash of open fields only, so it tells nothing to those who may see the declaration, and others cannot look it
up. Equal fingerprints are a hint: consignments that differ only in their goods or sealed fields have the same one.
Nothing hashed depends on this, but validators store fingerprints in their index: changing them hides earlier imports.
"""

from collections.abc import Mapping
from hashlib import sha256
from typing import Any

from comity._ledger.cbor import encode

FINGERPRINT = "fingerprint"


def fingerprint(content: Mapping[str, Any], *, by_number: bool = True, with_documents: bool = True) -> str:
    """Return the fingerprint of a valid content: of the file's customs number if it has one, else of its outline."""
    basis: Any = content.get("original", {}).get("number") if by_number else None
    if not basis:
        documents = sorted({each["number"] for each in content.get("documents", ())}) if with_documents else None
        outline = [content.get(name) for name in ("origin", "destination", "gross_mass_g")]
        basis = [*outline, sorted(content.get("containers", ())), documents]
    return sha256(encode(("comity.fingerprint.v1", basis))).hexdigest()[:32]


def invoice_fingerprints(content: Mapping[str, Any]) -> list[str]:
    """Return the fingerprint of the outline with only its invoices, if it has any. No added document changes it."""
    invoices = [each for each in content.get("documents", ()) if each["kind"] == "invoice"]
    return [fingerprint({**content, "documents": invoices}, by_number=False)] if invoices else []


def lodged_fingerprints(kind: str, payload: Mapping[Any, Any]) -> list[str]:
    """Return the fingerprints of an accepted statement, if it lodges an imported file."""
    content = payload.get("content") if kind == "declaration.lodge" else None
    if not isinstance(content, dict) or "original" not in content:
        return []
    sealed = any(each["name"].startswith("documents/") for each in content.get("commitments", ()))
    is_open = not sealed and "documents" not in content.get("goods_list", ())
    return [fingerprint(content, with_documents=is_open), *(invoice_fingerprints(content) if is_open else ())]
