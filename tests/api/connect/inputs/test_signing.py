"""The connector publishes no party or price that a message's author has left out of its envelope."""

from types import SimpleNamespace

import pytest

from comity._api.connect.errors import BadMessageError
from comity._api.connect.followers.records import Intent
from comity._api.connect.inputs.signing import Signer
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.sealing import seal_content
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._ledger.algorithms import PrivateKey
from tests.support.contracts import corridor as c

KEYS = {name: EnvelopePrivateKey.generate().public for name in ("kz-kgd", "cn-gacc")}


def sign(*sealed_fields):
    content = seal_content(c.UCR, c.content(), sealed_fields, KEYS).content
    intent = Intent("declaration.lodge", c.UCR, b"seed", {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
    records = SimpleNamespace(me=SimpleNamespace(id="kz/declarant/agro"))
    return Signer(None, records, PrivateKey.generate()).sign(intent, bytes(16))


def test_a_content_that_is_sealed_only_in_part_is_not_signed():
    with pytest.raises(BadMessageError, match=r"sealed only in part, so consignee.* would be published"):
        sign("consignor")


def test_a_content_that_its_author_has_sealed_whole_is_signed():
    assert "consignee" not in sign(*default_sealed_fields(c.content())).statement.payload["content"]
