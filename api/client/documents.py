"""Reads documents and parts of files from a gateway's replies."""

import re
from urllib.parse import unquote

from comity._api.client.errors import UnexpectedAnswer
from comity._api.client.exchange import Reply
from comity._api.documents.attachments.documents import UNKNOWN_MEDIA_TYPE, Document, safe_file_name

_PARTIAL_CONTENT = 206
_CONTENT_RANGE = re.compile(r"bytes (\d{1,15})-(\d{1,15})/(\d{1,15})", re.ASCII)


def document_of(reply: Reply) -> Document:
    """Return the opened document in a reply, with a name that is safe to use for a file."""
    name = unquote(reply.headers.get("content-disposition", "").partition("filename*=UTF-8''")[2])
    return Document(safe_file_name(name), reply.headers.get("content-type", UNKNOWN_MEDIA_TYPE), reply.content)


def part_of(reply: Reply, offset: int) -> tuple[bytes, int]:
    """Return the bytes from `offset` in the reply to a range request, and the size of the whole file."""
    if reply.status != _PARTIAL_CONTENT:  # a proxy may ignore the range: take all the rest
        return reply.content[offset:], len(reply.content)
    match = _CONTENT_RANGE.fullmatch(reply.headers.get("content-range", ""))
    if match is None or (int(match[1]), int(match[2]) + 1) != (offset, offset + len(reply.content)):
        raise UnexpectedAnswer(f"attachment: expected the part from byte {offset}, got another")
    return reply.content, int(match[3])
