"""Pagination of lists: page sizes and encrypted cursors."""

import base64
import binascii
import hashlib
import json
from typing import Annotated, Any

from fastapi import Query
from fastapi.responses import Response
from nacl.exceptions import CryptoError
from nacl.secret import SecretBox
from nacl.utils import random as random_bytes

from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.common import NO_STORE, json_response
from comity._api.protocol.problems import Problem

CURSOR_CHECK_BYTES = 8

Limit = Annotated[
    int | None,
    Query(ge=1, description="Maximum number of items: 50 by default, and at most 200, unless the gateway sets others."),
]


def page_size(gateway: Gateway, asked: int | None) -> int:
    """Return the requested or default page size. Raises a Problem if it exceeds the gateway's limit."""
    limits = gateway.config.limits
    if asked is None:
        return min(limits.page_items, limits.page_max_items)
    if asked > limits.page_max_items:
        raise Problem("bad_request", f"limit: expected at most {limits.page_max_items}, got {asked}")
    return asked


# A cursor names the last record scanned, which the caller may not be allowed to see. So it is encrypted with the
# gateway's key (`Gateway.cursors`), and a gateway with another key refuses it. This per-process key is the default.
_PROCESS_BOX = SecretBox(random_bytes(SecretBox.KEY_SIZE))
# Cursors survive restarts and upgrades. Increment this whenever the format of a position changes.
POSITION_FORMAT_VERSION = 1


def position_of(cursor: str | None, filters: str, box: SecretBox = _PROCESS_BOX) -> str:
    """Return the position after which a page starts, or "" for the first page."""
    return "" if cursor is None else decode_cursor(cursor, filters, box)


def list_response(
    name: str,
    views: list[dict[str, Any]],
    after: str | None,
    filters: str,
    box: SecretBox = _PROCESS_BOX,
    members: dict[str, Any] | None = None,
) -> Response:
    """Return a page of a list, with the cursor of the next page unless `after` is None."""
    following = None if after is None else encode_cursor(after, filters, box)
    return json_response({name: views, "next": following, **(members or {})}, 200, NO_STORE)


def page_tag(views: list[dict[str, Any]], after: str | None, filters: str, box: SecretBox) -> str:
    """Return a page's entity tag. It is keyed, because the position may name a record that the caller cannot see."""
    content = json.dumps([views, after, filters]).encode()
    digest = hashlib.blake2b(content, digest_size=16, key=bytes(box), person=b"comity.page")
    return f'"{digest.hexdigest()}"'


def encode_cursor(after: str, filters: str, box: SecretBox = _PROCESS_BOX) -> str:
    """Encrypt a position into a cursor for this exact query. It grants no access: every page is checked again."""
    sealed = box.encrypt(_digest(filters) + after.encode())
    return base64.urlsafe_b64encode(sealed).rstrip(b"=").decode()


def decode_cursor(cursor: str, filters: str, box: SecretBox = _PROCESS_BOX) -> str:
    """Return the position in a cursor. Raises Problem("bad_cursor") if it is forged or from another query."""
    try:
        sealed = base64.b64decode(cursor + "=" * (-len(cursor) % 4), altchars=b"-_", validate=True)
        data = box.decrypt(sealed)
    except (binascii.Error, ValueError, CryptoError) as error:
        raise Problem("bad_cursor", "this gateway did not issue the cursor; start again without one") from error
    if data[:CURSOR_CHECK_BYTES] != _digest(filters):
        raise Problem("bad_cursor", "the cursor belongs to another query")
    return data[CURSOR_CHECK_BYTES:].decode()


def _digest(filters: str) -> bytes:
    return hashlib.sha256(f"{POSITION_FORMAT_VERSION}\n{filters}".encode()).digest()[:CURSOR_CHECK_BYTES]
