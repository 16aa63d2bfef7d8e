"""How an onward declaration cites the crossing certificate of the previous leg, which is on another ledger.

A citation is one of the declaration's open documents:

    {"kind": "crossing certificate", "number": "<MRN> <UCR>", "sha256": <of the certificate file>, "name": <ledger>}

The hash binds the certificate, and with it the genesis record of its ledger. With the ledger's name, a journey file can
have a later certificate of that movement instead.
No contract checks a citation: a ledger has no keys of another one.
"""

from collections.abc import Mapping
from hashlib import sha256
from typing import Any, NamedTuple

CITATION_KIND = "crossing certificate"
# Of one declaration, that gateways check.
MAX_CITATIONS = 16


class Citation(NamedTuple):
    """The goods of the declaration `ucr` on the movement `mrn`. `sha256` is empty if the document has no hash."""

    mrn: str
    ucr: str
    sha256: bytes
    ledger: str = ""

    @property
    def number(self) -> str:
        return f"{self.mrn} {self.ucr}".strip()

    @property
    def key(self) -> str:
        """What validators index. It is the same for every certificate of these goods, and for any text."""
        return sha256(self.number.encode()).hexdigest()[:32]


def is_citation(document: Mapping[str, Any]) -> bool:
    return document.get("kind") == CITATION_KIND


def citations_of(content: Mapping[str, Any]) -> tuple[Citation, ...]:
    """Return the different citations in a content. One that is misspelt is kept, and matches no certificate."""
    found: dict[tuple[str, bytes], Citation] = {}
    for document in filter(is_citation, content.get("documents", ())):
        mrn, _, ucr = document["number"].partition(" ")
        digest = document.get("sha256", b"")
        found.setdefault((document["number"], digest), Citation(mrn, ucr, digest, document.get("name", "")))
    return tuple(found.values())


def noted_citation(note: Mapping[str, Any]) -> Citation | None:
    """Return what the payload of a note cites on another ledger. It names no declaration, so it links no legs."""
    if not note.get("ledger"):
        return None
    return Citation((note.get("record") or "").removeprefix("escort/"), "", note.get("sha256") or b"", note["ledger"])
