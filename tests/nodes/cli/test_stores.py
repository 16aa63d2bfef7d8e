"""No program takes a missing store for an empty one."""

import asyncio
import os
import shutil
import time
from pathlib import Path
from types import SimpleNamespace

import click
import pytest

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.runtime.store_record import StoreRecord
from comity._nodes.cli.stores import claim_store
from comity._nodes.config import load_gateway_config
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import make_network


@pytest.fixture
def config(tmp_path, monkeypatch):
    """A gateway's file. Its command opens the gateway, prints the codes of its conditions, and ends."""

    async def start(config, **options):
        gateway = Gateway(config, ValidatorPool((), None), **options)
        await gateway.metrics.scrape()
        click.echo([each.code for each in gateway._health.conditions()])
        await gateway.close()

    monkeypatch.setattr("comity._api.gateway.server.serve.run_gateway", lambda *a, **k: asyncio.run(start(*a, **k)))
    monkeypatch.setattr("comity._api.runtime.logs.configure_logs", lambda *_, **__: None)
    return make_network(tmp_path / "n").network.gateways[0].config


def comity(config, words, status=0):
    result = run_command(*words.split(), "--config", config)
    assert result.exit_code == status, result.output
    return result.output


@pytest.mark.parametrize("has_mount_point", [False, True])
def test_an_adopted_folder_is_needed_from_then_on(config, has_mount_point):
    folder = config.with_name("attachments")
    AttachmentStore(AttachmentLimits(folder), time.time).close()  # as an earlier release left it
    comity(config, "gateway run")
    disk = folder.rename(config.with_name("disk"))
    if has_mount_point:
        folder.mkdir()
    assert "Mount its disk" in comity(config, "gateway run", 3)
    assert "--accept-store" in comity(config, "backup confirm", 2)
    assert list(folder.glob("*")) == []
    disk.rename(folder)
    assert "deletion_paused" not in comity(config, "gateway run")


def test_an_accepted_store_deletes_nothing_until_the_holds_are_confirmed(config):
    folder = config.with_name("attachments")
    comity(config, "gateway run")
    disk = folder.rename(config.with_name("disk"))
    for _ in range(2):  # a repeat is not the confirmation
        comity(config, "backup confirm --accept-store")
        assert "deletion_paused" in comity(config, "gateway run")
    comity(config, "backup confirm")
    assert "deletion_paused" not in comity(config, "gateway run")
    folder.rename(config.with_name("hidden"))
    disk.rename(folder)
    assert "is not the store" in comity(config, "gateway run", 3)


def test_a_gateway_that_cannot_write_its_record_runs_and_warns(config):
    config.with_name("store-ids").rmdir()
    config.with_name("store-ids").touch()
    assert "store_unrecorded" in comity(config, "gateway run")


@pytest.mark.parametrize(
    "words", ["bridge fleet", "bridge lane", "bridge check", "connect run", "connect check", "connect status"]
)
def test_bridges_and_connectors_need_their_folders(tmp_path, monkeypatch, words):
    config = SimpleNamespace(path=tmp_path / "a.toml", data=tmp_path / "disk/data", trucks=())
    for name in ("bridges.bridge._load_config", "connect.commands._load_config"):
        monkeypatch.setattr(f"comity._nodes.cli.{name}", lambda *_: config)
    monkeypatch.setattr("comity._api.connect.startup.load_secrets", lambda *_: None)
    claim_store(config.path, config.data)
    config.data.parent.rename(tmp_path / "unmounted")
    result = run_command(*words.split(), config.path)
    assert (result.exit_code, config.data.exists()) == (3, False)
    Path(result.output.rpartition("remove ")[2].strip()).unlink()
    claim_store(config.path, config.data)


async def test_a_running_gateway_notices_that_its_folder_has_gone(config, monkeypatch):
    async def reported(expected):
        for _ in range(3000):
            if ("store_missing" in [each.code for each in gateway._health.conditions()]) == expected:
                return
            await asyncio.sleep(0.01)
        pytest.fail(f"the conditions are still {gateway._health.conditions()}")

    monkeypatch.setattr("comity._api.gateway.health.HEALTH_INTERVAL_S", 0.001)
    gateway = Gateway(load_gateway_config(config), ValidatorPool((), None), _store_record=StoreRecord.beside(config))
    observing = asyncio.create_task(gateway._health.run())
    try:
        disk = config.with_name("attachments").rename(config.with_name("disk"))
        await reported(True)
        assert str(config.parent) not in str(gateway._health.conditions())
        disk.rename(config.with_name("attachments"))
        await reported(False)
        holds = config.with_name("attachments") / "holds"
        shutil.move(shutil.copy(holds, disk), holds)
        await reported(True)
    finally:
        observing.cancel()
        await gateway.close()


def test_a_backup_without_its_identity_is_blamed_and_not_the_store(config, tmp_path):
    backup = tmp_path / "backup"
    comity(config, "gateway run")
    comity(config, f"backup attachments {backup}")
    (backup / "backup-identity").unlink()
    assert "has no backup-identity" in comity(config, f"backup restore {backup} --drill", 2)
    (backup / "backup-identity").write_bytes((config.with_name("attachments") / "backup-identity").read_bytes())
    comity(config, f"backup restore {backup} --drill")


@pytest.mark.parametrize("lost", [["holds"], ["holds", "index.sqlite"]])
def test_a_folder_without_any_record_of_its_holds_deletes_nothing(config, lost):
    folder = config.with_name("attachments")
    comity(config, "gateway run")
    for name in lost:
        (folder / name).unlink()
    shutil.rmtree(folder / "journal", ignore_errors=True)
    assert "deletion_paused" in comity(config, "gateway run")
    comity(config, "backup confirm")
    assert "deletion_paused" not in comity(config, "gateway run")


@pytest.mark.parametrize("mishap", ["copied into place", "new file times", "lost marker"])
def test_a_restore_asks_for_the_holds_since_the_backup(config, tmp_path, mishap):
    folder, backup = config.with_name("attachments"), tmp_path / "backup"
    comity(config, "gateway run")
    comity(config, f"backup attachments {backup}")
    shutil.rmtree(folder)
    if mishap == "copied into place":
        shutil.copytree(backup, folder)
    if mishap == "lost marker":
        (backup / "backup-complete").unlink()
        assert "as an empty file" in comity(config, f"backup restore {backup} --yes", 2)
        (backup / "backup-complete").touch()
    for path in backup.glob("*" if mishap == "new file times" else "backup-complete"):
        os.utime(path, (5e9, 5e9))  # in the year 2128
    assert "place the holds since 20" in comity(config, f"backup restore {backup} --yes")
    assert "deletion_paused" in comity(config, "gateway run")
