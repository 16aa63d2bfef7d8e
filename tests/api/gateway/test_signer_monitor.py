"""A gateway names the program that cannot sign, and the lane that nears its quota."""

from pathlib import Path

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.storage.folder import FolderBlobStore
from comity._api.gateway.signer_monitor import SignerMonitor
from tests.support.gateway.attachments_http import put

LANE = "kz/terminal/gate-1"


async def found(running, **signers):
    monitor = SignerMonitor("kz-kgd", running.gateway.access, running.gateway.attaching.store)
    await monitor.poll(signers)
    return [observation[:2] for observation in monitor.observations]


async def test_a_program_needs_one_key_that_the_ledger_accepts(running):
    good = (LANE, running.people[LANE].public.kid.hex())
    old = (LANE, "00" * 8)
    assert await found(running, exit=[good], fleet=[old, good]) == []
    for key in (old, ("kz/nobody", good[1]), (LANE, "no hex")):
        assert await found(running, exit=[key]) == [("cannot_sign", "exit")]


async def test_a_lane_is_named_before_it_has_used_its_share_of_a_small_disk(running, monkeypatch):
    store = running.gateway.attaching.store
    monkeypatch.setattr(FolderBlobStore, "free_bytes", lambda _: 4_900_000 - store.used_bytes)
    photos = [b"\xff\xd8\xff\xe0" + bytes([number]) * 100_000 + b"\xff\xd9" for number in range(11)]
    for count, photo in enumerate(photos[:10], start=1):
        assert (await put(running, LANE, photo, "image/jpeg")).status_code == 201
        assert await found(running) == ([("quota_filling", LANE)] if count >= 9 else [])
    assert (await put(running, LANE, photos[10], "image/jpeg")).status_code == 507
    assert (await put(running, "kz/terminal/gate-2", photos[10], "image/jpeg")).status_code == 201


def test_the_default_quotas_hold_a_busy_posts_photos_for_as_long_as_they_are_kept():
    limits = AttachmentLimits(Path())
    assert 9 * 330_000 * 300_000 * limits.envelope_days / 365 < limits.quota_bytes
    assert 1800 * 300_000 * limits.envelope_days < 0.75 * limits.quota_bytes * limits.terminal_share_percent / 100


async def test_uploads_never_fill_a_disk_that_is_smaller_than_the_quota(running, monkeypatch):
    store = running.gateway.attaching.store
    monkeypatch.setattr(FolderBlobStore, "free_bytes", lambda _: 100_000 - store.used_bytes)
    photos = [b"\xff\xd8\xff\xe0" + bytes([number]) * 30_000 + b"\xff\xd9" for number in range(3)]
    responses = [await put(running, LANE, photo, "image/jpeg") for photo in photos]
    assert [response.status_code for response in responses] == [201, 201, 507]
    assert "disk space" in responses[-1].text
