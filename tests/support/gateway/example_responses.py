"""Records the example responses of the OpenAPI description, by sending the sample requests of the access scenario.

A route that declares no 200 response of its own gets the answer to its first sample request.
"""

import json
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

from fastapi.routing import APIRoute
from nacl.encoding import RawEncoder
from nacl.hash import blake2b
from nacl.public import Box, PrivateKey, PublicKey

from comity._api.documents.attachments import envelope
from tests.support.access import story as s
from tests.support.access.questions import Question, questions, route_of, served
from tests.support.access.table import OWN_SIDE, REFUSED
from tests.support.gateway import fake_validator
from tests.support.harnesses.both_gateways import GatewayProbe, both_gateways
from tests.support.harnesses.signed_chain import START_MS

# Each request is sent by the first of these who is allowed to.
CALLERS = (f"{OWN_SIDE}/officer", f"{OWN_SIDE}/registrar", s.DECLARANT, s.GATE)
MAX_OBJECTS = 2
MAX_ITEMS = 12
MAX_TEXT_CHARS = 300


class _RepeatableSealedBox:
    """libsodium's sealed box with a fixed ephemeral key. It keeps nothing secret."""

    def __init__(self, recipient: PublicKey) -> None:
        self._recipient = recipient

    def encrypt(self, plaintext: bytes) -> bytes:
        ephemeral = PrivateKey(bytes(PrivateKey.SIZE))
        public = bytes(ephemeral.public_key)
        nonce = blake2b(public + bytes(self._recipient), Box.NONCE_SIZE, encoder=RawEncoder)
        return public + Box(ephemeral, self._recipient).encrypt(plaintext, nonce).ciphertext


@contextmanager
def _repeatable() -> Iterator[None]:
    """Remove all randomness. Statements name the hashes of sealed files, so ids and roots depend on it too."""
    with (
        patch.object(envelope, "SealedBox", _RepeatableSealedBox),
        patch("secrets.token_bytes", bytes),  # the keys of documents and of the gateway
        patch("nacl.secret.random", bytes),  # the nonces of documents
        patch.object(fake_validator, "BLOCK_TIME_MS", START_MS),
    ):
        yield


def shortened(value: Any) -> Any:
    """Return a JSON value with only the beginning of each long list and text."""
    match value:
        case dict():
            return {name: shortened(member) for name, member in value.items()}
        case [dict(), *_]:
            return [shortened(item) for item in value[:MAX_OBJECTS]]
        case list():
            return value[:MAX_ITEMS]
        case str() if len(value) > MAX_TEXT_CHARS:
            return value[:MAX_TEXT_CHARS] + "…"
    return value


def _needs_example(route: APIRoute) -> bool:
    return route.include_in_schema and route.status_code is None and 200 not in route.responses


async def _answer(gateway: GatewayProbe, question: Question) -> Any:
    for caller in CALLERS:
        token = gateway.token(caller)
        answer = await gateway.ask(question.method, question.path, token, question.body, question.media_type)
        if answer.status not in REFUSED:
            break
    if answer.status != 200:
        request = f"{question.method} {question.path}"
        raise AssertionError(f"{request}: expected 200, got {answer.status}; give its route an `example`")
    return json.loads(answer.body)


async def render() -> str:
    """Return the JSON file of the examples, by operation id."""
    examples: dict[str, Any] = {}
    with _repeatable(), tempfile.TemporaryDirectory() as directory:
        story = s.in_memory()
        async with both_gateways(story, Path(directory)) as gateways:
            gateway = gateways[OWN_SIDE]
            for question in questions(story):
                route = route_of(served(gateway.app), question)
                if isinstance(route, APIRoute) and _needs_example(route) and route.operation_id not in examples:
                    examples[str(route.operation_id)] = shortened(await _answer(gateway, question))
    return json.dumps(dict(sorted(examples.items())), indent=1, ensure_ascii=False) + "\n"
