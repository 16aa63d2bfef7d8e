"""Envelope keys, sample attachments and an upload helper for tests of the attachment routes."""

import hashlib

import httpx

from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._api.documents.attachments.kinds import TELEMETRY
from comity._contracts.declaration.commitments import Opening
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from comity._contracts.registry.envelope_keys import EnvelopeKeys, envelope_keys_key
from tests.support.gateway.people import UCR
from tests.support.harnesses.served_gateway import ServedGateway

BATCH = encode_telemetry([Fix(1_000, 1, 2, 3), Fix(2_000, 1, 2, None)])
TRUCK, DECLARANT = "kz/truck/t-001", "kz/declarant/astyk"
KZ, CN = EnvelopePrivateKey.generate(), EnvelopePrivateKey.generate()
KEYS = {"kz-kgd": KZ.public, "cn-gacc": CN.public}
OPENINGS = (Opening("value", bytes(16), {"amount": 1, "currency": "USD"}),)


def sha(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def publish_keys(running: ServedGateway) -> None:
    for name, public in KEYS.items():
        record = EnvelopeKeys(name).published(public, 1_000, f"{name}/registrar", bytes(32))
        running.ledger.records[envelope_keys_key(name)] = record.encode()


def sealed(keys: dict[str, bytes] | None = None) -> bytes:
    return seal_envelope(UCR, OPENINGS, keys or KEYS).encode()


async def put(
    running: ServedGateway, who: str, data: bytes, media_type: str = TELEMETRY.media_type, name: str = ""
) -> httpx.Response:
    headers = {**running.auth(who), "content-type": media_type}
    return await running.http.put(f"/v1/attachments/{name or sha(data)}", content=data, headers=headers)
