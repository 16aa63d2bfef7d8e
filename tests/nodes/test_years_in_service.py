"""Lost disks, renewals and leaping clocks, without a running network."""

import datetime
import shutil
import time
from types import SimpleNamespace

import pytest

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.store import AttachmentStore
from comity._api.runtime.renewal import RenewableCertificate
from comity._api.runtime.store_record import StoreRecord
from comity._nodes.setup.provisioning.node_folders import ca_files, write_files
from comity._nodes.validator.machine.ledger_clock import LedgerClock, rejoining_time_s
from comity._nodes.validator.transport import certificates
from tests.support.commands import run_command

NAME, DAY_MS = "kz-kgd-gateway-1", 86_400_000


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_command("network", "init", "net", "--validators", 1, status=0)
    return tmp_path / "net/gateways" / NAME


def test_a_backup_begins_again_only_when_told_to(home, tmp_path):
    AttachmentStore(AttachmentLimits(home / "attachments"), time.time).close()
    command = "backup", "attachments", "--config", home / "gateway.toml"
    run_command(*command, "disk/files", status=0)
    shutil.rmtree("disk")
    assert "Mount its disk" in run_command(*command, "disk/files", status=3).output
    assert not (tmp_path / "disk").exists()
    run_command(*command, "elsewhere", status=0)
    run_command(*command, "disk/files", "--new", status=0)
    run_command(*command, "disk/files", status=0)


def test_an_emptied_record_takes_a_store_but_no_empty_folder(tmp_path):
    record = StoreRecord.beside(tmp_path / "gateway.toml")
    record.adopt(tmp_path / "disk")
    record.path.write_bytes(b"")
    assert "contains no store" in record.mismatch(tmp_path / "mount point")
    assert record.mismatch(tmp_path / "disk") is None


@pytest.mark.parametrize(
    ("name", "ca", "fits"), [(NAME, "kz-kgd", True), ("other", "kz-kgd", False), (NAME, "cn-gacc", False)]
)
def test_only_a_whole_renewal_of_the_same_name_and_ca_is_used(home, name, ca, fits):
    own = RenewableCertificate(home / "certificate.pem", home / "certificate.key", home / "ca.pem")
    assert not run_command("certificate", "node", "new", "--name", name, "--ca", f"net/authorities/{ca}").stderr
    shutil.copy("new/certificate.pem", home)
    assert not own.reload()
    shutil.copy("new/certificate.key", home)
    assert own.reload() == fits


def test_a_renewal_that_outlasts_its_ca_warns(tmp_path):
    founded = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=17 * 365)
    write_files(ca_files(tmp_path, certificates.create_authority("kz-kgd", "KZ", founded)))
    assert "its CA expires" in run_command("certificate", "node", tmp_path, "--name", NAME, "--ca", tmp_path).stderr


def test_a_leap_is_followed_only_if_the_others_have_that_time():
    machine = SimpleNamespace(now_ms=lambda: day * DAY_MS)
    day = 100
    clock = LedgerClock(machine, 0, float)
    for case in ((130, "no", 100), (50, "no", 50), (100, "no", 100), (130, None, 130)):
        day, objection, expected = case
        clock.follow_machine({day * DAY_MS: objection}.get)
        assert clock.now_ms() == expected * DAY_MS


@pytest.mark.parametrize(("day", "expected"), [(100, 130), (130, 145), (160, 160), (170, 170)])
def test_a_slowed_clock_begins_at_the_ledger_and_meets_the_calendar(day, expected):
    clock = LedgerClock(
        SimpleNamespace(now_ms=lambda: day * DAY_MS), rejoining_time_s(130 * DAY_MS, 100 * DAY_MS), None
    )
    assert 0 <= clock.now_ms() - expected * DAY_MS < 1000
