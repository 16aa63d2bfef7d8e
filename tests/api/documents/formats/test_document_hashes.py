"""The hash of a readable file, against which its prices could be guessed, is not signed openly."""

import hashlib

import pytest
from nacl.public import PrivateKey

from comity._api.documents.attachments.documents import Document
from comity._api.documents.formats.lodging import seal_prepared
from comity._api.documents.formats.preparing import prepare
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._ledger.cbor import encode
from tests.support.formats.r055 import imported, many_items, wheat

KEYS = {name: bytes(PrivateKey.generate().public_key) for name in ("kz-kgd", "cn-gacc")}
INVOICE = Document("invoice.csv", "text/csv", b"wheat,33000,8745.00\n")
PLAIN = hashlib.sha256(INVOICE.data).digest()


@pytest.mark.parametrize("attached", [True, False])
@pytest.mark.parametrize(("data", "number"), [(wheat(), "INV-412"), (many_items(110), "INV-3")], ids=["one", "listed"])
def test_the_readable_hash_is_in_nothing_that_is_signed_or_uploaded(data, number, attached):
    lodgement = seal_prepared(
        prepare(imported(data, documents={number: PLAIN}).draft, None), KEYS, documents=[INVOICE] if attached else []
    )
    assert PLAIN not in b"".join([encode(lodgement.payload), *(each.data for each in lodgement.uploads)])
    content = lodgement.payload["content"]
    cited = [each["sha256"] for each in content.get("documents", ()) if each["number"] == number]
    assert cited == content.get("attachments", [])
    assert (PLAIN in lodgement.openings) != attached


def test_a_payload_from_elsewhere_has_such_documents_sealed_by_default():
    documents = [{"sha256": PLAIN}, {"sha256": bytes(32)}, {}]
    assert default_sealed_fields({"goods": [], "documents": documents, "attachments": [bytes(32)]}) == ["documents/0"]
