"""A real PostgreSQL server on a free loopback port."""

import os
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

import pytest

from comity._nodes.demo.processes import Port, is_listening
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until


class Postgres:
    def __init__(self, programs, folder):
        self._programs, self._data = programs, folder / "data"
        self.port = free_port()  # which a restart finds free again
        self.folder = folder
        self.address = f"postgresql://comity@127.0.0.1:{self.port}/postgres"
        self.user = "nobody" if os.geteuid() == 0 else None  # the server refuses to run as root
        if self.user:
            shutil.chown(folder, self.user)
        self._run("initdb", "--username=comity", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync")

    def _run(self, program, *arguments):
        command = [self._programs / program, f"--pgdata={self._data}", *arguments]
        subprocess.run(command, user=self.user, cwd="/", check=True, stdout=subprocess.DEVNULL, timeout=PATIENCE_S)

    def start(self):
        options = f"-p {self.port} -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off"
        self._run("pg_ctl", "start", "--wait", f"--log={self._data / 'log'}", f"--options={options}")

    def stop(self):
        self._run("pg_ctl", "stop", "--wait", "--mode=fast")

    def crash(self):
        """End all its processes at once and without a checkpoint, so that the next start must replay the WAL."""
        self._run("pg_ctl", "stop", "--wait", "--mode=immediate")


@contextmanager
def running_pgbouncer(server):
    """Yield the address of a pooler in transaction mode, whose clients all share one session of the server."""
    program = shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")
    if program is None:
        pytest.skip("PgBouncer is not installed")
    port, folder = free_port(), server.folder
    (folder / "users").write_text('"comity" ""\n')
    (folder / "pgbouncer.ini").write_text(
        f"[databases]\npostgres = host=127.0.0.1 port={server.port}\n[pgbouncer]\nlisten_addr = 127.0.0.1\n"
        f"listen_port = {port}\nunix_socket_dir =\nauth_type = trust\nauth_file = {folder / 'users'}\n"
        "pool_mode = transaction\ndefault_pool_size = 1\n"
    )
    for name in ("users", "pgbouncer.ini"):
        (folder / name).chmod(0o644)
    command = [program, "--quiet", folder / "pgbouncer.ini"]
    with subprocess.Popen(command, user=server.user, cwd="/") as process:
        try:
            wait_until(lambda: process.poll() is not None or is_listening(Port("127.0.0.1", port)), "PgBouncer")
            yield f"postgresql://comity@127.0.0.1:{port}/postgres"
        finally:
            process.kill()


@contextmanager
def running_postgres():
    initdb = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    if initdb is None:
        pytest.skip("PostgreSQL is not installed")
    with tempfile.TemporaryDirectory() as folder:
        server = Postgres(Path(initdb).parent, Path(folder))
        server.start()
        try:
            yield server
        finally:
            server.stop()
