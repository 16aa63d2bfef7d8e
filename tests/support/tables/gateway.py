"""The part of a client that the tables use, over a real attachment store."""

from comity._api.client.errors import NotFound, ProblemError
from comity._api.documents.attachments.kinds import ENVELOPE, GOODS
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.store import AttachmentStore


class StoreClient:
    def __init__(self, folder, source=None):
        self.store = AttachmentStore(AttachmentLimits(folder), lambda: 1000.0)
        self.tile = source and source.tile

    def upload(self, files):
        for kind, (digest, data) in zip((ENVELOPE, GOODS), files.items(), strict=False):
            self.store.put(digest, kind, "kz/declarant", data)

    def attachment(self, sha256):
        if self.store.is_deleted(bytes.fromhex(sha256)):
            raise ProblemError("attachment_deleted", {})
        data = self.store.get(bytes.fromhex(sha256))
        if data is None:
            raise NotFound("not_found", {})
        return data

    def deletions(self, after):
        return [{"number": number, "sha256": digest.hex()} for number, digest in self.store.deletions(after, 2)]

    def close(self):
        self.store.close()
