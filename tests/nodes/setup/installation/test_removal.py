"""The operator's guide removes everything that `install.sh` has put on a machine, except the backups."""

import os
import re
import subprocess
from pathlib import Path

from tests.nodes.setup.installation.desk_support import FILE, apply, founded_desk, install
from tests.nodes.setup.installation.post_support import blocks

RECORDERS = 'systemctl() { echo "$@"; }; userdel() { echo "$@"; }\n'


def enable(root, unit):
    """Link a unit as `systemctl enable` does."""
    units = root / "etc/systemd/system"
    template = units / re.sub(r"@.*\.", "@.", unit)
    (target,) = re.findall(r"WantedBy=(\S+)", template.read_text())
    (units / f"{target}.wants").mkdir(exist_ok=True)
    (units / f"{target}.wants" / unit).symlink_to(template)


def run_on(root, commands):
    """Run a block with its absolute paths below `root`. Return the calls of systemctl and userdel."""
    confined = commands.replace(" /", " ./")
    done = subprocess.run(["bash", "-euc", RECORDERS + confined], cwd=root, capture_output=True, text=True, check=True)
    return done.stdout.splitlines()


def test_the_guides_commands_end_every_service_and_leave_only_the_backups(tmp_path, monkeypatch):
    host = founded_desk(tmp_path, monkeypatch)
    apply()
    program = host.root / "opt/comity-0123456789ab"
    program.mkdir(parents=True)
    install("post", "--program", program)
    for unit in host.running:
        enable(host.root, unit)
    stop, delete = blocks("installation", "Remove an installed post", "text", folder="reference")

    disabled, reloaded = run_on(host.root, stop)
    assert len(host.running) == 6
    assert (sorted(disabled.split()), reloaded) == (sorted(["disable", "--now", *host.running]), "daemon-reload")
    assert (host.root / "var/lib/comity/validators/ru-fts-1/validator.toml").exists()

    assert run_on(host.root, delete) == ["comity"]
    paths = [Path(folder, name) for folder, folders, files in os.walk(host.root) for name in folders + files]
    left = [path for path in paths if "comity" in path.name and path.parent.suffix != ".wants"]
    assert left == [host.root / "var/backups/comity"]


def test_apply_warns_of_a_lane_that_has_left_the_file(tmp_path, monkeypatch):
    founded_desk(tmp_path, monkeypatch)
    apply()
    (lane,) = re.findall(r"(?s)\[lanes\.yard\].*?\n\n", FILE.read_text())
    assert "lanes/yard is not in the file, and its key may still be enrolled: revoke it" in apply(lane, "")
