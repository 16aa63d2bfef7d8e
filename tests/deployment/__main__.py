"""Run the deployment files for real. It needs root.

`image` and `compose` use this machine's Docker if it runs, and otherwise start one in namespaces without a network.
`reboot` uses an emulated guest. Both are built in build/guest, and need 6 GB of memory and 12 GB of disk.
"""

import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path

import click

from tests.deployment import containers, guest_files, reboot
from tests.deployment.hosts import CommandFailed, DockerInNamespaces, Guest, LocalHost

_BEGAN_S = time.monotonic()


def report(text):
    click.echo(f"{time.monotonic() - _BEGAN_S:6.0f} s  {text}")


def has_engine():
    return (
        shutil.which("docker") and subprocess.run(["docker", "info"], capture_output=True, check=False).returncode == 0
    )


@contextmanager
def docker_host():
    if has_engine():
        with tempfile.TemporaryDirectory() as folder:
            guest_files.copy_checkout(Path(folder))
            host = LocalHost(folder)
            try:
                yield host
            finally:
                with suppress(CommandFailed):
                    host.run(containers.CLEAN_UP)
        return
    root = guest_files.new_root("containers")
    import_images = guest_files.add_images(root)
    with DockerInNamespaces(root) as host:
        host.wait_for("docker info")
        host.run(import_images)
        report("the stand-ins for the base images are imported")
        yield host


@click.command(help=__doc__)
@click.argument("checks", nargs=-1, required=True, type=click.Choice(["image", "compose", "reboot"]))
def main(checks):
    if {"image", "compose"} & set(checks):
        with docker_host() as host:
            if "image" in checks:
                containers.check_image(host, report)
            if "compose" in checks:
                containers.fit_open_files(host, report)
                containers.check_trial(host, report)
                containers.check_shared_storage(host, report)
    if "reboot" in checks:
        root = guest_files.new_root("reboot")
        guest_files.add_program(root)
        reboot.found(root / "srv")
        for unit in ("docker.socket", "docker.service", "containerd.service"):
            (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
        with Guest(root, guest_files.make_disk(root)) as guest:
            report("the guest has booted")
            reboot.check_installation(guest, report)


if __name__ == "__main__":
    main()
