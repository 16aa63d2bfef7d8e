"""Opens the sealed fields and the goods list of a declaration's content, and the values of an import's figures."""

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from hashlib import sha256
from typing import Any

from comity._api.client.errors import NotCopied, NotFound, ProblemError
from comity._api.client.http import Client
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.formats.lodging import differences
from comity._api.protocol.payload_json import payload_from_json
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.private_fields import ENVELOPE
from comity._ledger import cbor
from comity._ledger.errors import LedgerError

# Few and briefly, so that memory is bounded and an erasure soon takes effect.
_CACHED_CONTENTS = 64
_CACHE_S = 60.0
_GONE = "the envelope or goods list was erased, has expired, or is not for this participant"
_REFUSALS = ("not_yours_to_open", "envelope_key_not_held", "attachment_deleted", "not_found")


@dataclass(frozen=True, slots=True)
class OpenedContent:
    """`status`: `open` if nothing was sealed, `opened`, `opened_by_gateway`, or `sealed` with the reason in `note`."""

    content: Mapping[str, Any]
    status: str
    note: str = ""


class ContentOpener:
    """Opens with the connector's own envelope keys, which also checks the commitments; without any, asks the gateway.

    For one thread. Raises NotYetError while a file is being copied, and BadMessageError if it does not match.
    """

    def __init__(self, client: Client, keys: Sequence[EnvelopePrivateKey]) -> None:
        self._client = client
        self._keys = keys
        self._cache: dict[bytes, OpenedContent] = {}
        self._cleared_s = time.monotonic()

    def forget(self) -> None:
        """Drop what was opened, so that an erasure since then takes effect."""
        self._cache, self._cleared_s = {}, time.monotonic()

    def open(
        self, ucr: str, signed: Mapping[str, Any], statement: bytes | None, *, figures: bool = False
    ) -> OpenedContent:
        """Open a content, or `figures`, of the statement with this id."""
        if ENVELOPE not in signed and LISTED not in signed:
            return OpenedContent(signed, "open")
        if len(self._cache) >= _CACHED_CONTENTS or time.monotonic() - self._cleared_s > _CACHE_S:
            self.forget()
        key = sha256(cbor.encode([ucr, dict(signed.items())])).digest()
        if key not in self._cache:
            self._cache[key] = self._open(ucr, signed, statement.hex() if statement else None, figures)
        return self._cache[key]

    def _open(self, ucr: str, signed: Mapping[str, Any], statement: str | None, figures: bool) -> OpenedContent:
        content, fetch = signed, cache(lambda digest: self._file(digest, statement))
        try:
            content = open_sealed(ucr, signed, fetch)  # the goods are delivered even if the envelope is gone
            if ENVELOPE not in signed:
                return OpenedContent(content, "open")
            if not self._keys and figures:
                return OpenedContent(content, "sealed", "the connector has no envelope key")
            if not self._keys:
                return self._by_gateway(ucr, content, statement)
            return OpenedContent(open_sealed(ucr, signed, fetch, self._keys, figures=figures), "opened")
        except NotCopied as error:
            raise NotYetError(f"the gateway has not copied the sealed content yet: {error.detail}") from error
        except ProblemError as error:
            if error.code not in _REFUSALS:
                raise
            return OpenedContent(content, "sealed", _GONE if error.code == "not_found" else error.detail)
        except LedgerError as error:
            raise BadMessageError(f"the sealed content cannot be opened: {error}") from error

    def _file(self, digest: bytes, statement: str | None) -> bytes:
        try:
            return self._client.attachment(digest.hex(), statement_id=statement)
        except NotFound as error:
            # Only with its statement does the gateway tell a file that is on its way from one that was erased.
            if self._keys and statement is None:
                raise NotYetError(f"the gateway does not have the file {digest.hex()} yet") from error
            raise

    def _by_gateway(self, ucr: str, content: Mapping[str, Any], statement: str | None) -> OpenedContent:
        answer = self._client.open_content(ucr)
        if statement not in (None, answer["statement"]):
            return OpenedContent(content, "sealed", "the gateway opens only the present version")
        opened = payload_from_json(answer["content"])
        if different := differences(opened, content):
            raise BadMessageError(f"the gateway opened another content: it differs in {different[0]}")
        return OpenedContent(opened, "opened_by_gateway")
