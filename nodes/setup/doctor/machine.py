"""Checks of the machine: SQLite, disk, open files and ports."""

import errno
import ipaddress
import os
import resource
import shutil
import sqlite3
import statistics
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from comity._api.runtime.listeners import bind_listeners, close_listeners, listening_addresses
from comity._api.runtime.name_lookup import is_ip_address
from comity._api.runtime.proxies import is_loopback
from comity._ledger.paths import exists
from comity._nodes.config import Address
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning
from comity._nodes.validator.ordering.disk_health import SLOW_SYNC_S

MIN_SQLITE_VERSION = (3, 33)
SYNC_SAMPLES = 21
SYNC_WARNING_S = 0.02
FREE_BYTES_NEEDED = 1024**3
FREE_SHARE_WARNING = 0.1  # as the condition disk_filling
OPEN_FILES = 65_536  # as in the systemd units
OPEN_FILES_NEEDED = 4096
_VOLATILE_FILE_SYSTEMS = ("tmpfs", "ramfs")


def check_sqlite() -> Finding:
    if sqlite3.sqlite_version_info >= MIN_SQLITE_VERSION:
        return ok("sqlite", "", sqlite3.sqlite_version)
    least = ".".join(map(str, MIN_SQLITE_VERSION))
    detail = f"expected {least} or later, got {sqlite3.sqlite_version}"
    return failed("sqlite", "", detail, "Use a Python that is built with a newer SQLite, such as conda-forge's.")


def check_disk(folder: Path) -> Iterator[Finding]:
    """Check the disk on which `folder` is or will be."""
    existing = folder
    try:
        existing = next(each for each in (folder, *folder.parents) if exists(each))
        yield _judge_sync(_sync_time_s(existing), _file_system(existing))
        usage = shutil.disk_usage(existing)
    except OSError as error:
        detail = f"{existing} cannot be written: {error.strerror or error}"
        yield failed("disk sync", "", detail, "Run this as the node's user, and give that user the folder.")
        return
    yield _judge_space(usage.free, usage.total)


def _sync_time_s(folder: Path) -> float:
    """Return the median time of a small synced append, which is what a validator does for each block."""
    samples = []
    with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
        for _ in range(SYNC_SAMPLES):
            began_s = time.perf_counter()
            file.write(os.urandom(4096))
            os.fsync(file.fileno())
            samples.append(time.perf_counter() - began_s)
    return statistics.median(samples)


def _file_system(folder: Path) -> str:
    try:
        mounts = [line.split()[1:3] for line in Path("/proc/self/mounts").read_text().splitlines()]
    except OSError:
        return ""
    # Of several mounts at one point, the last is in force.
    types = {point: kind for point, kind in mounts if folder.resolve().is_relative_to(point)}
    return types[max(types, key=len)] if types else ""


def _judge_sync(sync_s: float, file_system: str) -> Finding:
    if file_system in _VOLATILE_FILE_SYSTEMS:
        return failed("disk sync", "", f"the folder is on {file_system}, which a restart empties", "Move it to a disk.")
    detail = f"{sync_s * 1000:.1f} ms for a synced write"
    advice = "Every block waits for two such writes. Use a local SSD that nothing else writes to."
    if sync_s > SLOW_SYNC_S:
        return failed("disk sync", "", detail, advice)
    return warning("disk sync", "", detail, advice) if sync_s > SYNC_WARNING_S else ok("disk sync", "", detail)


def _judge_space(free_bytes: int, total_bytes: int) -> Finding:
    detail = f"{free_bytes / 1e9:.1f} of {total_bytes / 1e9:.1f} GB free"
    advice = "Enlarge the disk: docs/guides/going-live.md has the sizes. Never delete files in the node's folder."
    if free_bytes < FREE_BYTES_NEEDED:
        return failed("disk space", "", detail, advice)
    if free_bytes < total_bytes * FREE_SHARE_WARNING:
        return warning("disk space", "", detail, advice)
    return ok("disk space", "", detail)


def check_open_files(limit_of_node: int | None) -> Finding:
    """Check the running node's limit or, if that is unknown, the limit that a node started from here would get."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    limit = limit_of_node or (OPEN_FILES if hard == resource.RLIM_INFINITY else hard)
    detail = f"{'the node' if limit_of_node else 'this user'} may open {limit} files"
    advice = f"Raise the limit to {OPEN_FILES}: LimitNOFILE= in the systemd unit, or ulimit -n."
    if limit < OPEN_FILES_NEEDED:
        return failed("open files", "", detail, advice)
    return warning("open files", "", detail, advice) if limit < OPEN_FILES else ok("open files", "", detail)


def bind_error(address: Address) -> OSError | None:
    """Return why a server cannot listen on an address, or None."""
    try:
        close_listeners(bind_listeners(address.host, address.port))
    except OSError as error:
        return error
    return None


def check_port(setting: str, address: Address, *, running: bool) -> Finding:
    """Check that a port is free before the node starts, and in use while it runs."""
    error = bind_error(address)
    if error is None and running:
        detail = f"the node does not listen on {address}"
        return failed("port", setting, detail, "Restart the node: it was started with another configuration.")
    if error is None:
        return _judge_reach(setting, address, f"{address} is free")
    if error.errno == errno.EADDRINUSE:
        if running:
            return _judge_reach(setting, address, f"listening on {address}")
        advice = (
            f"Find it with ss -ltnp 'sport = :{address.port}'. If it is this node, it hangs: kill it, and start it "
            f"again. Otherwise stop that program, or change {setting}."
        )
        return failed("port", setting, f"a program listens on {address}, and does not answer as this node", advice)
    advice = f"Set {setting} to an address of this machine, such as 0.0.0.0 behind NAT, and a port above 1023."
    return failed("port", setting, f"cannot listen on {address}: {error.strerror or error}", advice)


def _judge_reach(setting: str, address: Address, detail: str) -> Finding:
    """Show what a name stands for on this machine, which may not be what it stands for on others."""
    if is_ip_address(address.host) or is_loopback(str(address)):
        return ok("port", setting, detail)
    hosts = listening_addresses(address.host)
    detail = f"{detail}, at {', '.join(hosts)}"
    if all(ipaddress.ip_address(host).is_loopback for host in hosts):
        advice = f"No other machine can reach it. Correct {address.host} in /etc/hosts, or listen at [::]."
        return warning("port", setting, detail, advice)
    return ok("port", setting, detail)


def local_address(address: Address) -> Address:
    """Return the address at which this machine reaches a server that listens on `address`."""
    return Address({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(address.host, address.host), address.port)
