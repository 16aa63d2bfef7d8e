"""Where a check runs its commands: on this machine, or without a network in namespaces or an emulated guest."""

import base64
import socket
import subprocess
import time
from pathlib import Path

import psutil

from tests.support.waiting import scaled, wait_until

# Emulation is 25 to 100 times slower than its host.
PATIENCE_S = scaled(2400)
END_OF_OUTPUT = "@@ exit status "
# The guest's second serial line takes one script in base64 for each line.
AGENT = f"""#!/bin/bash
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
echo "{END_OF_OUTPUT}0"
while read -r script; do
    : >/run/output
    bash -ec "$(base64 -d <<<"$script")" </dev/null >>/run/output 2>&1 &
    tail -n +1 --sleep-interval=0.1 --pid=$! -f /run/output
    wait $!
    printf '\\n{END_OF_OUTPUT}%s\\n' $?
    rm /run/output
done
"""
# Makes the folder $1 the root of new namespaces, and runs Docker there. Its state is lost with the folder.
_START_DOCKER = """
mount --bind "$1" "$1"
cd "$1"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount --rbind /sys/fs/cgroup sys/fs/cgroup
mount --rbind /dev dev
mount -t tmpfs tmpfs run
pivot_root . mnt
hash -r
umount --lazy /mnt
ip link set lo up
dockerd &
wait
"""
_CLEAN_ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}


class CommandFailed(Exception):
    pass


class Host:
    """Runs scripts in a copy of the checkout."""

    def lines(self, script):
        """Yield the script's output as it comes. Raises CommandFailed at its end."""
        raise NotImplementedError

    def run(self, script):
        printed = []
        try:
            printed.extend(self.lines(script))
        except CommandFailed as error:
            raise CommandFailed("\n".join([str(error), *printed[-60:]])) from None
        return "\n".join(printed).strip()

    def wait_for(self, script, limit_s=PATIENCE_S / 3):
        """Repeat a script until it succeeds."""
        deadline_s = time.monotonic() + limit_s
        while True:
            try:
                return self.run(script)
            except CommandFailed:
                if time.monotonic() > deadline_s:
                    raise
            time.sleep(5)


class LocalHost(Host):
    def __init__(self, checkout):
        self._checkout = checkout

    def lines(self, script):
        return _output_of(script, cwd=self._checkout)


def _output_of(script, *prefix, **options):
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen([*prefix, "bash", "-ec", script], text=True, **streams, **options) as process:
        yield from (line.rstrip() for line in process.stdout)
    if process.returncode:
        raise CommandFailed(f"status {process.returncode}: {script}")


class DockerInNamespaces(Host):
    """Runs the Docker engine of the system in `root` on this machine's kernel. Its log is beside that folder."""

    def __init__(self, root: Path):
        self._root = root

    def __enter__(self):
        # With its first process, the kernel ends the whole namespace: the engine and all its containers.
        command = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--net", "--uts", "--ipc", "--pid"]
        command += ["--kill-child", "bash", "-ec", _START_DOCKER, "-", self._root]
        with self._root.with_suffix(".log").open("wb") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log, env=_CLEAN_ENVIRONMENT)
        try:
            wait_until(self._find_engine)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def _find_engine(self):
        if self._process.poll() is not None:
            raise CommandFailed(f"the engine has not started: see {self._root.with_suffix('.log')}")
        descendants = psutil.Process(self._process.pid).children(recursive=True)
        self._engine = next((each for each in descendants if each.name() == "dockerd"), None)
        return self._engine is not None

    def lines(self, script):
        enter = ("nsenter", f"--target={self._engine.pid}", "--mount", "--net", "--uts", "--ipc", "--pid")
        return _output_of(f"cd /srv/comity\n{script}", *enter, env=_CLEAN_ENVIRONMENT)


class Guest(Host):
    """Boots `disk` with the kernel in `root`. The console's log is beside the disk."""

    def __init__(self, root: Path, disk: Path):
        self._root = root
        self._disk = disk

    def __enter__(self):
        self.power_on()
        return self

    def __exit__(self, *_):
        self.cut_power()

    def power_on(self):
        ours, theirs = socket.socketpair()
        ours.settimeout(PATIENCE_S)
        self._line = ours.makefile("rwb")
        options = {
            "accel": "tcg,tb-size=2048",
            "nic": "none",
            "cpu": "Nehalem",
            "smp": "2",
            "m": "6G",
            "display": "none",
            "monitor": "none",
            "kernel": self._root / "vmlinuz",
            "initrd": self._root / "initrd.img",
            "append": "root=/dev/vda rw console=ttyS0 mitigations=off norandmaps quiet",
            "drive": f"file={self._disk},format=raw,if=virtio",
            "chardev": f"socket,id=agent,fd={theirs.fileno()}",
        }
        command = ["nice", "setpriv", "--pdeathsig=KILL", "qemu-system-x86_64"]
        command += [part for name, value in options.items() for part in (f"-{name}", value)]
        command += ["-serial", f"file:{self._disk.with_suffix('.log')}", "-serial", "chardev:agent"]
        with ours, theirs:
            self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, pass_fds=[theirs.fileno()])
        list(self._output("the boot"))

    def cut_power(self):
        """The guest loses whatever it has not yet given to its disk."""
        self._process.kill()
        self._process.wait()

    def reboot(self):
        boot = self.run("cat /proc/sys/kernel/random/boot_id")
        self.run("systemd-run --on-active=3 systemctl reboot")
        list(self._output("the reboot"))
        assert self.run("cat /proc/sys/kernel/random/boot_id") != boot

    def lines(self, script):
        self._line.write(base64.b64encode(f"cd /srv/comity\n{script}".encode()) + b"\n")
        self._line.flush()
        return self._output(script)

    def _output(self, what):
        for raw in self._line:
            line = raw.decode(errors="replace").rstrip()
            if not line.startswith(END_OF_OUTPUT):
                yield line
            elif status := int(line.removeprefix(END_OF_OUTPUT)):
                raise CommandFailed(f"status {status}: {what}")
            else:
                return
        raise EOFError(f"the guest has stopped during {what}")
