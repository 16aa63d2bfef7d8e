"""Stands in for systemd. It runs a unit's own command, with its user, options and writable paths."""

import fcntl
import os
import re
import signal
import subprocess
import sys
from pathlib import Path


def script_of(unit):
    template, name = re.fullmatch(r"(.*@)(.*)\.service", unit).groups()
    text = Path(f"/etc/systemd/system/{template}.service").read_text().replace("%i", name)
    keys = dict(re.findall(r"(?m)^(\w+)=(.*)$", text))
    writable = [each.lstrip("-") for each in keys["ReadWritePaths"].split()]
    writable += [f"/var/lib/{each}" for each in keys.get("StateDirectory", "").split()]
    file = Path(keys.get("EnvironmentFile", "/none").lstrip("-"))
    variables = dict(re.findall(r"(?m)^(\w+)=(.*)$", file.read_text())) if file.exists() else {}
    command = keys["ExecStart"]
    lines = [f"export {key}='{value}'" for key, value in variables.items()]
    if "TemporaryFileSystem" in keys:
        own = keys.get("BindPaths") or keys["BindReadOnlyPaths"]
        hidden = keys["TemporaryFileSystem"].partition(":")[0]
        lines += [f"mount --bind {own} /mnt", f"mount -t tmpfs -o mode=755 none {hidden}", f"mkdir -p {own}"]
        lines.append(f"mount --bind /mnt {own}")
    lines += [f"mount --bind {each} {each}" for each in writable]
    if "BindReadOnlyPaths" in keys:
        lines.append(f"mount -o remount,ro,bind {keys['BindReadOnlyPaths']}")
    lines += ["mount -o remount,ro,bind /var", f"cd {keys.get('WorkingDirectory', '/')}", f"umask {keys['UMask']}"]
    lines.append(f"exec setpriv --reuid {keys['User']} --regid {keys['Group']} --clear-groups {command}")
    return ["unshare", "--mount", "sh", "-ec", "\n".join(lines)]


def is_running(unit):
    with open(f"/var/{unit}.log", "ab") as log:
        try:
            fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def main(verb, *rest):
    if verb == "daemon-reload":
        return 0
    unit = rest[-1]
    record = Path(f"/var/{unit}.pid")
    if verb == "start":
        return subprocess.call(script_of(unit))
    if verb == "is-active" and unit.endswith(".service"):
        return int(not is_running(unit))
    if verb.startswith("is-"):
        return int(verb == "is-failed" or not record.exists())
    with open(f"/var/{unit}.log", "ab") as log:
        if verb in ("stop", "disable"):
            os.kill(int(record.read_text()), signal.SIGTERM)
            record.unlink()
        fcntl.flock(log, fcntl.LOCK_EX)  # a service holds it through its output, for as long as it runs
        if unit.endswith(".timer"):
            record.touch()
        elif verb == "enable":
            record.write_text(
                str(subprocess.Popen(script_of(unit), stdout=log, stderr=log, start_new_session=True).pid)
            )
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
