"""An attachments folder that a release's own code has written opens whole."""

import hashlib
import pickle
import subprocess
import sys
from contextlib import closing

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._api.documents.attachments.kinds import KINDS
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.copy_queue import CopyQueue
from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.files.opening_log import OpeningLog
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.storage.file_format import decode_stored
from comity._api.gateway.files.store import BLOCK_BYTES, DAY_S, AttachmentDeleted, AttachmentStore
from comity._api.gateway.files.transfer.source_folder import locked_folder
from comity._api.gateway.files.transfer.tables import FIRST_BYTES
from comity._contracts.declaration.commitments import Opening
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from tests.support.harnesses.validator_processes import sources_in
from tests.support.releases.networks import sources

NOW_S, SENDER, UCR = 1_790_000_000, "kz/truck/t-001", "KZ26/000412"
# For each release: the commit, and its modules for kinds, limits and the store.
RELEASES = {
    1: ("52e1408", "api.attachment_kinds", "api.config", "api.attachments"),
    2: (
        "3ab2e4ef",
        "comity.api.attachments.kinds",
        "comity.api.gateway.config",
        "comity.api.gateway.files.attachments",
    ),
    3: ("215a4bf7", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    4: ("d7419673", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    5: ("90a06966", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    6: ("0f6f62f3", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    7: ("9cb1ed36", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    8: ("7710c9aa", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
    9: ("3b5e5db3", "comity.api.attachments.kinds", "comity.api.gateway.config", "comity.api.gateway.files.store"),
}
WRITE = """
import hashlib, importlib, pathlib, pickle, sys
release, names, folder, now_s, sender, files = pickle.load(sys.stdin.buffer)
kinds, config, module = map(importlib.import_module, names)
assert pathlib.Path(module.__file__).resolve().is_relative_to(pathlib.Path.cwd().resolve()), module.__file__
folder = pathlib.Path(folder)
store = module.AttachmentStore(config.AttachmentLimits(folder), lambda: now_s)
for kind, data in files:
    store.put(hashlib.sha256(data).digest(), kinds.KINDS[kind], sender, data)
if release >= 2:
    from comity.api.gateway.files.signed_records import SignedRecords
    store.delete(hashlib.sha256(files[0][1]).digest())
    for name in ("holds", "erasures"):
        SignedRecords(folder / name).add(b"1", "a subject", False, now_s, name.encode())
if release >= 3:
    from comity.api.gateway.files import _copy_queue, _opening_log, notices
    opening = _opening_log.LoggedOpening(7, "a reader", b"kid", "a subject", "envelope", None, "read")
    _opening_log.OpeningLog(folder / "openings.sqlite").append(opening)
    wanted = _copy_queue.WantedFile(bytes(32), "photo", "a subject", sender, 7)
    _copy_queue.CopyQueue(folder / "copying.sqlite").advance(12, [wanted])
    (folder.parent / "key").write_bytes(notices.NoticeStore(folder, "kz-kgd").cursor_key)
"""


def sha(data):
    return hashlib.sha256(data).digest()


@pytest.mark.parametrize("release", RELEASES, ids="0.{}.0".format)
def test_the_folder_of_a_release_opens_whole(tmp_path, release):
    (commit, *modules), folder = RELEASES[release], tmp_path / "attachments"
    program = sources(commit, tmp_path / "program", *(["comity"] if release >= 2 else []))
    envelope = seal_envelope(
        UCR, [Opening("consignee", bytes(16), "B")], {"kz-kgd": EnvelopePrivateKey.generate().public}
    )
    files = [("telemetry", encode_telemetry([Fix(1000 * n, 1, 2, 3)])) for n in range(1, 6)]
    files.append(("envelope", envelope.encode()))
    request = pickle.dumps((release, modules, str(folder), NOW_S, SENDER, files))
    subprocess.run([sys.executable, "-c", WRITE], input=request, **sources_in(program), check=True)
    erased, kept = (files[:1], files[1:]) if release >= 2 else ([], files)

    with locked_folder(folder, "kz-kgd") as source:  # as a move-in reads it, before any upgrade
        stored = [decode_stored(each, source.read(each))[1] for byte in FIRST_BYTES for each in source.hashes(byte)]
        assert sorted(stored) == sorted(data for _, data in kept)
        assert [each for byte in FIRST_BYTES for each in source.deleted(byte)] == [sha(data) for _, data in erased]
        for name in ("holds", "erasures"):
            assert [row.signed for row in source.signed(name)] == ([name.encode()] if release >= 2 else [])
        assert [each.reader for each in source.openings()] == (["a reader"] if release >= 3 else [])
        assert source.cursor_key() == ((tmp_path / "key").read_bytes() if release >= 3 else None)

    for _ in range(2):  # the first start completes the index
        with closing(AttachmentStore(AttachmentLimits(folder), lambda: NOW_S + 400 * DAY_S)) as store:
            entries = [store.entry(sha(data)) for _, data in kept]
            assert [(each.kind.name, store.get(each.sha256)) for each in entries] == kept
            assert {(each.by, each.stored_s) for each in entries} == {(SENDER, NOW_S)}
            assert (len(store), store.used_bytes, store.damaged) == (len(kept), len(kept) * BLOCK_BYTES, 0)
            assert store.about(UCR) == [sha(envelope.encode())]
            assert store.deletions(0, 9) == [(1, sha(data)) for _, data in erased]
            for kind, data in erased:
                with pytest.raises(AttachmentDeleted):
                    store.put(sha(data), KINDS[kind], SENDER, data)
    with closing(AttachmentStore(AttachmentLimits(folder), lambda: NOW_S + 400 * DAY_S)) as store:
        assert (store.sweep(NOW_S + 400 * DAY_S), len(store)) == (len(kept) - 1, 1)
    for name in ("holds", "erasures") if release >= 2 else ():
        with closing(SignedRecords(folder / name)) as records:
            assert [each.signed for each in records.open("a subject")] == [name.encode()]
    if release >= 3:
        with (
            closing(OpeningLog(folder / "openings.sqlite")) as log,
            closing(CopyQueue(folder / "copying.sqlite")) as queue,
        ):
            assert [each.reader for _, each in log.page("", 0, 9)] == ["a reader"]
            assert (queue.position(), queue.find(bytes(32)).kind) == (12, "photo")
        with closing(NoticeStore(folder, "kz-kgd")) as notices:
            assert notices.cursor_key == (tmp_path / "key").read_bytes()
