"""Photo uploads of a lane: a refused photo does not block the others."""

from hashlib import sha256
from pathlib import Path
from typing import Any, cast

from comity._api.bridge.lane.shell.pictures import PhotoStore
from comity._api.client.exchange import ProblemError
from comity._api.client.http import AsyncClient
from comity._api.protocol.problems import PROBLEMS


class Gateway:
    """Refuses some pictures, each with a code."""

    def __init__(self, refused: dict[bytes, str]) -> None:
        self.refused = refused
        self.taken: list[bytes] = []

    def trying_once(self) -> Gateway:
        return self

    async def put_attachment(self, media_type: str, data: bytes) -> bool:
        if data in self.refused:
            raise ProblemError(self.refused[data], {"status": PROBLEMS[self.refused[data]].status})
        self.taken.append(data)
        return True


async def test_a_permanently_deleted_picture_does_not_block_others(tmp_path: Path) -> None:
    photos = sorted((b"one", b"two"), key=lambda photo: sha256(photo).digest())
    said: list[str] = []
    pictures = PhotoStore(tmp_path / "photos", said.append, lambda: 1_790_000_000_000)
    for photo in photos:
        pictures.keep(sha256(photo).digest(), photo)
        pictures.name(sha256(photo).digest())
    gateway = Gateway({photos[0]: "attachment_deleted"})
    await pictures.send(cast(AsyncClient, cast(Any, gateway)))
    assert gateway.taken == photos[1:]
    assert (list((tmp_path / "photos").iterdir()), said) == ([], [])


async def test_a_picture_waits_while_the_gateway_is_full(tmp_path: Path) -> None:
    said: list[str] = []
    pictures = PhotoStore(tmp_path / "photos", said.append, lambda: 1_790_000_000_000)
    pictures.keep(sha256(b"one").digest(), b"one")
    pictures.name(sha256(b"one").digest())
    await pictures.send(cast(AsyncClient, cast(Any, Gateway({b"one": "attachments_full"}))))
    assert said == ["cannot upload photos yet: attachments_full: attachments_full"]
    await PhotoStore(tmp_path / "photos", said.append, lambda: 0).send(gateway := Gateway({}))
    assert gateway.taken == [b"one"]


async def test_a_picture_that_an_earlier_release_had_queued_is_uploaded(tmp_path: Path) -> None:
    (tmp_path / "photos").mkdir()
    (tmp_path / "photos" / f"{sha256(b'one').hexdigest()}.jpg").write_bytes(b"one")
    await PhotoStore(tmp_path / "photos", print, lambda: 0).send(gateway := Gateway({}))
    assert gateway.taken == [b"one"]
