"""Conversations about documents and parts of files, for both HTTP clients (see `api.client.exchange`)."""

import random
import re
from typing import Any
from urllib.parse import unquote

from comity._api.client.errors import UnexpectedAnswer
from comity._api.client.exchange import Conversation, Request, Retry, exchange, get, json_of, segment
from comity._api.client.responses import member
from comity._api.documents.attachments.documents import UNKNOWN_MEDIA_TYPE, Document, safe_file_name

_PARTIAL_CONTENT = 206
_CONTENT_RANGE = re.compile(r"bytes (\d{1,15})-(\d{1,15})/(\d{1,15})", re.ASCII)


def documents(ucr: str, retry: Retry, rng: random.Random) -> Conversation[list[dict[str, Any]]]:
    reply = yield from exchange(get(f"/v1/declarations/{segment(ucr)}/documents", authenticated=True), retry, rng)
    return member(json_of(reply), "files", list)


def open_document(ucr: str, sha256: str, retry: Retry, rng: random.Random) -> Conversation[Document]:
    return _opened(f"/v1/declarations/{segment(ucr)}/documents/{segment(sha256)}", retry, rng)


def open_original(document_id: str, sha256: str, retry: Retry, rng: random.Random) -> Conversation[Document]:
    return _opened(f"/v1/documents/{segment(document_id)}/files/{segment(sha256)}", retry, rng)


def _opened(path: str, retry: Retry, rng: random.Random) -> Conversation[Document]:
    reply = yield from exchange(get(path, authenticated=True), retry, rng)
    name = unquote(reply.headers.get("content-disposition", "").partition("filename*=UTF-8''")[2])
    return Document(safe_file_name(name), reply.headers.get("content-type", UNKNOWN_MEDIA_TYPE), reply.content)


def wanted_attachments(after: bytes, retry: Retry, rng: random.Random) -> Conversation[list[bytes]]:
    query = f"?after={after.hex()}" if after else ""
    reply = yield from exchange(get(f"/v1/wanted-attachments{query}", authenticated=True), retry, rng)
    try:
        return [bytes.fromhex(each) for each in member(json_of(reply), "wanted", list)]
    except (TypeError, ValueError) as error:
        raise UnexpectedAnswer("wanted attachments: expected hashes in hex") from error


def put_wanted_attachment(
    sha256: bytes, offset: int, size_bytes: int, part: bytes, retry: Retry, rng: random.Random
) -> Conversation[int]:
    path = f"/v1/wanted-attachments/{sha256.hex()}?offset={offset}&size_bytes={size_bytes}"
    request = Request("PUT", path, {"content-type": "application/octet-stream"}, part, authenticated=True)
    reply = yield from exchange(request, retry, rng)
    return member(json_of(reply), "received_bytes", int)


def put_attachment_part(
    media_type: str, sha256: bytes, offset: int, size_bytes: int, part: bytes, retry: Retry, rng: random.Random
) -> Conversation[int]:
    path = f"/v1/attachments/{sha256.hex()}/parts?offset={offset}&size_bytes={size_bytes}"
    reply = yield from exchange(Request("PUT", path, {"content-type": media_type}, part, True), retry, rng)
    return member(json_of(reply), "received_bytes", int)


def attachment_part(
    sha256: str, offset: int, length: int, retry: Retry, rng: random.Random
) -> Conversation[tuple[bytes, int]]:
    headers = {"range": f"bytes={offset}-{offset + length - 1}", "accept-encoding": "identity"}
    request = Request("GET", f"/v1/attachments/{segment(sha256)}", headers, authenticated=True)
    reply = yield from exchange(request, retry, rng)
    if reply.status != _PARTIAL_CONTENT:  # a proxy may ignore the range: take all the rest
        return reply.content[offset:], len(reply.content)
    match = _CONTENT_RANGE.fullmatch(reply.headers.get("content-range", ""))
    if match is None or (int(match[1]), int(match[2]) + 1) != (offset, offset + len(reply.content)):
        raise UnexpectedAnswer(f"attachment: expected the part from byte {offset}, got another")
    return reply.content, int(match[3])
