"""Draws the demo's photos, uploads them to the gateway of the side that took them, and copies them to the other."""

import asyncio
import contextlib
from hashlib import sha256
from importlib.resources import files
from typing import Final

from comity._api.client.attachment_mirror import mirror
from comity._api.client.http import AsyncClient, Client, ClientError
from comity._api.documents.attachments.kinds import PHOTO

COPY_EVERY_S: Final = 1.0
_FOLDER = files("comity._nodes.demo") / "scenarios"
_START, _COMMENT = 2, b"\xff\xfe"


def picture(name: str, of: str) -> bytes:
    """Draw a JPEG that contains the given text, so that each photo has a different hash."""
    drawn, caption = (_FOLDER / f"{name}.jpg").read_bytes(), of.encode()
    comment = _COMMENT + (len(caption) + 2).to_bytes(2, "big") + caption
    return drawn[:_START] + comment + drawn[_START:]


def hash_of(photo: bytes) -> bytes:
    return sha256(photo).digest()


async def upload_photo(client: AsyncClient, photo: bytes, statement_id: str) -> None:
    """Upload a photo for the statement that refers to it. A failed upload does not stop the truck."""
    with contextlib.suppress(ClientError):
        await client.put_attachment(PHOTO.media_type, photo, statement_id=statement_id)


async def copy_from(other: Client, own: Client) -> None:
    """Copy attachments for an authority until cancelled, like `comity attachment mirror --follow`."""
    first, waiting = 0, list[int]()
    while True:
        with contextlib.suppress(ClientError):
            done = await asyncio.to_thread(mirror, other, own, first, waiting)
            first, waiting = done.next, done.waiting
        await asyncio.sleep(COPY_EVERY_S)
