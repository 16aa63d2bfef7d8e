"""The two places where a check runs its commands: this machine, or an emulated guest that has no network."""

import base64
import socket
import subprocess
import time
from pathlib import Path

from tests.support.waiting import scaled

# Emulation is 25 to 100 times slower than its host, and an image is built in one command.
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
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen(["bash", "-ec", script], cwd=self._checkout, text=True, **streams) as process:
            yield from (line.rstrip() for line in process.stdout)
        if process.returncode:
            raise CommandFailed(f"status {process.returncode}: {script}")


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
