"""A gateway's stores without the gateway, and a few files for them."""

import hashlib
from contextlib import closing
from pathlib import Path

import pytest

from comity._api.documents.attachments.holds import sign_hold, sign_lift
from comity._api.documents.attachments.kinds import PHOTO
from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.files.opening_log import LoggedOpening, OpeningLog
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.files.transfer.tables import FIRST_BYTES
from comity._ledger.algorithms import EDDSA, PrivateKey

KEY = PrivateKey.generate(EDDSA)
OWN, GATE = "kz-kgd", "kz/terminal/gate-1"
# The photos' hashes begin with one of these, so that a test need not list the bucket 256 times.
FEW_BYTES = (*FIRST_BYTES[:2], FIRST_BYTES[-1])
PHOTOS = [data for n in range(2000) if hashlib.sha256(data := b"\xff\xd8\xff%d" % n).digest()[0] in FEW_BYTES]
A, B, C, D = PHOTOS[:4]


def sha(data):
    return hashlib.sha256(data).digest()


def path_of(folder, data):
    return Path(folder, sha(data).hex()[:2], sha(data).hex())


class GatewayStores:
    """A gateway's stores, in a folder or shared."""

    def __init__(self, limits, stack, now_s):
        def opened(store):
            return stack.enter_context(closing(store))

        self.store = opened(AttachmentStore(limits, lambda: now_s))
        shared, folder = self.store.shared, limits.directory
        self.holds, self.erasures = (opened(SignedRecords(shared or folder / n, n)) for n in ("holds", "erasures"))
        self.log = opened(OpeningLog(shared or folder / "openings.sqlite"))
        self.notices = opened(NoticeStore(folder, OWN, shared))
        self.now_s = now_s

    def put(self, *photos, by=GATE, about=None):
        for data in photos:
            self.store.put(sha(data), PHOTO, by, data, about)

    def erase(self, data):
        self.store.delete(sha(data), absent=True)

    def sign(self, how, subject, authority=OWN, **more):
        return how(KEY, iss="kz-kgd/officer", subject=subject, authority=authority, now_s=self.now_s, **more)

    def add(self, records, statement, done=False):
        records.add(statement.id, statement.sub, done, self.now_s, statement.raw)
        return statement

    def hold(self, subject, reason="a court order", **more):
        return self.add(self.holds, self.sign(sign_hold, subject, reason=reason, **more))

    def lift(self, hold):
        self.add(self.holds, self.sign(sign_lift, hold.sub, reason="closed", lifts=[hold.id]), done=True)

    def open_for(self, reader):
        self.log.append(LoggedOpening(self.now_s * 1000, reader, b"kid", "UCR1", "names", None, "a\0check"))

    def state(self):
        return {
            "files": {data for data in PHOTOS[:8] if self.store.get(sha(data)) == data},
            "deleted": {data for data in PHOTOS[:8] if self.store.is_deleted(sha(data))},
            "holds": {each.signed for each in self.holds.open()},
            "readers": [each.reader for _, each in self.log.page("", 0, 100)],
        }


def failing(monkeypatch, target, method, *, after=False):
    real = getattr(target, method)

    def fail(*arguments):
        if after:
            real(*arguments)
        raise OSError(5, "interrupted")

    monkeypatch.setattr(target, method, fail)
    return pytest.raises(OSError, match="interrupted")
