"""The light install and the client work without what only POSIX systems have (see `windows_like`)."""

import subprocess
import sys

import pytest

from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S

# Servers and bridges run on Linux only.
LINUX_ONLY = ("bridge", "connect", "demo", "gateway", "network", "restore", "storage", "up", "validator")


def run_like_windows(program, *arguments, folder):
    """Also fails wherever a text file is opened in the locale's encoding, which on Windows is not UTF-8."""
    source = (
        f"import sys; sys.path.append({str(ROOT)!r})\nimport tests.support.windows_like as w; w.imitate()\n{program}"
    )
    command = [sys.executable, "-X", "warn_default_encoding", "-W", "always::EncodingWarning", "-c", source]
    done = subprocess.run(
        [*command, *map(str, arguments)], cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S
    )
    assert done.returncode == 0, done.stderr
    assert [line for line in done.stderr.splitlines() if "EncodingWarning" in line and "comity" in line] == []
    return done.stdout


def comity(*arguments, folder):
    return run_like_windows("from comity._nodes.cli import main; main()", *arguments, folder=folder)


def test_the_imitation_hides_posix(tmp_path):
    with pytest.raises(AssertionError, match="fcntl"):
        run_like_windows("import fcntl", folder=tmp_path)


def test_the_public_api_and_every_command_for_users_can_be_imported(tmp_path):
    program = f"""
import click
from comity.client import *
from comity.verify import *
from comity._nodes.cli import comity
context = click.Context(comity)
for name in set(comity.list_commands(context)) - set({LINUX_ONLY}):
    print(comity.get_command(context, name).name)
"""
    assert {"audit", "import", "mirror", "sign", "submit", "verify"} <= set(
        run_like_windows(program, folder=tmp_path).split()
    )


def test_a_device_keeps_its_outbox_across_restarts_and_locks_it(tmp_path):
    comity("keys", "new", "truck.key", folder=tmp_path)
    program = """
import time
from pathlib import Path
from comity._api.client.sender.database import OutboxLocked
from comity.client import OnboardDevice, private_key
def device():
    return OnboardDevice("kz/truck/t-001", private_key("truck.key"), Path("outbox"), clock_s=time.time)
truck = device()
fix = {"at_ms": time.time_ns() // 1_000_000, "latitude_udeg": 46_660_000, "longitude_udeg": 82_750_000}
truck.sign("escort.position", "26KZ000000000001J9", {"fix": fix})
try:
    device()
except OutboxLocked:
    print("locked", truck.waiting)
"""
    assert [run_like_windows(program, folder=tmp_path) for _ in range(2)] == ["locked 1\n", "locked 2\n"]


def test_an_archive_is_exported_and_audited(tmp_path):
    program = """
from pathlib import Path
from comity._ledger.archive.export import export_archive
from comity._ledger.tlog.checkpoint import Checkpoint
from comity.verify import audit_archive, parse_policy
from tests.support.harnesses.toy_chain import ORIGIN, Replay, ToyChain
world = ToyChain()
world.grow(5, 3)
head = Checkpoint(ORIGIN, world.chain.size, world.chain.root_at(world.chain.size))
export_archive(world.chain, Path("archive"), world.policy(), world.note(head))
print(audit_archive("archive", world.policy(), Replay(), jobs=1).holds)
"""
    assert run_like_windows(program, folder=tmp_path) == "True\n"


def test_the_mirror_waits_for_a_stop_signal(tmp_path):
    program = """
import signal
from comity._nodes.cli.archives.mirror import StopRequest
request = StopRequest()
print(request.wait(0.01))
signal.raise_signal(signal.SIGINT)
print(request.wait(600))
"""
    assert run_like_windows(program, folder=tmp_path) == "False\nTrue\n"
