"""Shared storage and a backup that release 0.4.0 has written open whole."""

import pickle
import subprocess
import sys
from contextlib import ExitStack, closing
from dataclasses import asdict, replace

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.storage.s3 import S3BlobStore
from comity._api.gateway.files.transfer import backup, move_in
from comity._api.gateway.files.transfer.shared_state import SharedState
from tests.api.gateway.storage.transfer_support import FEW_BYTES, GATE, OWN, A, B, C, D, GatewayStores
from tests.support.harnesses.validator_processes import sources_in
from tests.support.releases.networks import sources

RELEASE = """
import hashlib, pathlib, pickle, sys
from comity.api.attachments.holds import sign_hold
from comity.api.attachments.kinds import PHOTO
from comity.api.gateway._shared_storage import BucketSettings, SharedStorage
from comity.api.gateway.config import AttachmentLimits
from comity.api.gateway.files import signed_records, store
from comity.api.gateway.files._transfer import backup, shared_state
from comity.ledger.algorithms import EDDSA, PrivateKey
assert pathlib.Path(store.__file__).resolve().is_relative_to(pathlib.Path.cwd().resolve()), store.__file__
settings, sender, files, subject, saved, backup.FIRST_BYTES = pickle.load(sys.stdin.buffer)
bucket = {name: value for name, value in settings["bucket"].items() if name in BucketSettings.__slots__}
storage = SharedStorage(**settings | {"bucket": BucketSettings(**bucket)})
kept = store.AttachmentStore(AttachmentLimits(pathlib.Path(), shared=storage), lambda: 1000)
for data in files:
    kept.put(hashlib.sha256(data).digest(), PHOTO, sender, data)
kept.delete(hashlib.sha256(files[-1]).digest())
fields = dict(iss="kz-kgd/officer", subject=subject, authority="kz-kgd", reason="an order", now_s=1000)
hold, holds = sign_hold(PrivateKey.generate(EDDSA), **fields), signed_records.SignedRecords(kept.shared, "holds")
holds.add(hold.id, subject, False, 1000, hold.raw)
if saved:
    backup.back_up(shared_state.SharedState(storage), pathlib.Path(saved), "kz-kgd", lambda *_: None)
print("open holds:", holds.open_requests())
"""


def test_what_the_release_wrote_before_and_after_its_backup_survives_the_loss_of_the_database(
    tmp_path, shared, monkeypatch
):
    def release(files, subject, saved=""):
        request = pickle.dumps((asdict(shared), GATE, files, subject, str(saved), FEW_BYTES))
        command = [sys.executable, "-c", RELEASE]
        return subprocess.run(command, input=request, **sources_in(program), check=True, stdout=subprocess.PIPE).stdout

    for module in (move_in, backup):
        monkeypatch.setattr(module, "FIRST_BYTES", FEW_BYTES)
    real = S3BlobStore.hashes
    monkeypatch.setattr(S3BlobStore, "hashes", lambda self, byte: real(self, byte) if byte in FEW_BYTES else ())
    program, saved = sources("d7419673", tmp_path / "program", "comity"), tmp_path / "saved"
    release([A, B], "UCR1", saved)
    assert b"open holds: 2" in release([C, D], "UCR3")
    with ExitStack() as stack:
        new = GatewayStores(AttachmentLimits(tmp_path, shared=shared), stack, 1000)
        new.hold("UCR2")
        new.store._journals.sync()
        expected = new.state()
        assert (expected["files"], expected["deleted"], len(expected["holds"])) == ({A, C}, {B, D}, 3)
        assert not new.store._journals.is_paused()

        anew = replace(shared, schema=f"{shared.schema}_new")
        assert backup.plan_restore(saved, anew, OWN).has_journals
        state = stack.enter_context(closing(SharedState(anew)))
        backup.restore(saved, state, OWN, lambda *_: None)
        assert GatewayStores(AttachmentLimits(tmp_path, shared=anew), stack, 1000).state() == expected
        assert backup.back_up(state, saved, OWN, lambda *_: None).copied == 1
