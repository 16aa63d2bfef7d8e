"""Digests of the chunks of verified files, so that a later part is verified without reading the whole file again."""

import hashlib
from collections import OrderedDict
from threading import Lock

CHUNK_BYTES = 64 * 1024
_CACHED_FILES = 128


def chunk_digests(data: bytes) -> list[bytes]:
    view = memoryview(data)
    return [hashlib.sha256(view[start : start + CHUNK_BYTES]).digest() for start in range(0, len(data), CHUNK_BYTES)]


class DigestCache:
    """Keeps the most recently used files' digests, and none of their content. Calls are thread-safe."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._digests: OrderedDict[bytes, list[bytes]] = OrderedDict()

    def find(self, sha256: bytes) -> list[bytes] | None:
        with self._lock:
            if sha256 in self._digests:
                self._digests.move_to_end(sha256)
            return self._digests.get(sha256)

    def add(self, sha256: bytes, verified: bytes) -> None:
        digests = chunk_digests(verified)
        with self._lock:
            self._digests[sha256] = digests
            if len(self._digests) > _CACHED_FILES:
                self._digests.popitem(last=False)
