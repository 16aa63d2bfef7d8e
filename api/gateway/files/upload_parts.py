"""Collects the parts of uploads that come over a thin link. Losing them loses no file: the sender begins again."""

import hashlib
import threading
from functools import cached_property
from pathlib import Path

from comity._api.gateway.files.partial_files import UPLOAD_PREFIX, PartialFiles, SharedPartialFiles
from comity._api.gateway.files.storage.interfaces import Database
from comity._ledger.paths import exists

# Beyond either number, the upload that has been idle longest is dropped.
UNFINISHED_UPLOADS_MAX = 256
UNFINISHED_UPLOADS_PER_PARTICIPANT_MAX = 4
UNFINISHED_UPLOAD_IDLE_MAX_S = 86_400


class UploadParts:
    """Each participant's parts are kept apart, so that nobody can spoil another's. Calls block, and raise OSError."""

    def __init__(self, directory: Path, shared: Database | None) -> None:
        self._directory, self._shared = directory, shared
        self._lock = threading.Lock()
        # For each upload: its size when `expire` last saw it change, and when that was.
        self._seen: dict[tuple[bytes, str], tuple[int, float]] = {}

    @cached_property
    def _files(self) -> PartialFiles | SharedPartialFiles:
        if self._shared is None:
            return PartialFiles(self._directory, UNFINISHED_UPLOADS_MAX)
        return SharedPartialFiles(self._shared, UNFINISHED_UPLOADS_MAX, are_uploads=True)

    def add(self, participant: str, sha256: bytes, offset: int, part: bytes) -> int:
        """Keep a part if it is the next one. Return how many bytes have arrived."""
        source = _source_of(participant)
        with self._lock:
            if offset == 0:
                others = [each for each, whose in self._files.listed() if whose == source and each != sha256]
                for each in others[UNFINISHED_UPLOADS_PER_PARTICIPANT_MAX - 1 :]:
                    self._files.discard(each, source)
            self._files.append(sha256, source, offset, part)
            return self._files.size(sha256, source)

    def read(self, participant: str, sha256: bytes) -> bytes:
        return self._files.read(sha256, _source_of(participant))

    def discard(self, participant: str, sha256: bytes) -> None:
        self._files.discard(sha256, _source_of(participant))

    def erase(self, sha256: bytes) -> None:
        """Drop what any sender has uploaded of a file."""
        for upload in self._uploads():
            if upload[0] == sha256:
                self._files.discard(*upload)

    def erase_from(self, participant: str) -> None:
        """Drop what one sender has uploaded of any file."""
        for sha256, source in self._uploads():
            if source == _source_of(participant):
                self._files.discard(sha256, source)

    def _uploads(self) -> list[tuple[bytes, str]]:
        return self._files.listed() if self._shared is not None or exists(self._directory) else []

    def expire(self, now_s: float) -> None:
        """Drop the uploads that have not grown for a day. A part of a photo may show a person too."""
        seen, self._seen = self._seen, {}
        for upload in self._uploads():
            size_bytes = self._files.size(*upload)
            before_bytes, since_s = seen.get(upload, (-1, now_s))
            if before_bytes == size_bytes and now_s - since_s > UNFINISHED_UPLOAD_IDLE_MAX_S:
                self._files.discard(*upload)
            else:
                self._seen[upload] = size_bytes, since_s if before_bytes == size_bytes else now_s


def _source_of(participant: str) -> str:
    return UPLOAD_PREFIX + hashlib.sha256(participant.encode()).hexdigest()[:32]
