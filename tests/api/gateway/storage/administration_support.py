"""What administrators do to PostgreSQL, with its own programs."""

import shutil
import subprocess
from contextlib import suppress

import psycopg
import pytest

from tests.api.tables.postgres_support import running_postgres
from tests.support.waiting import PATIENCE_S

# As after logical replication, which copies rows and no sequences.
RESET_SEQUENCES = "SELECT setval(oid, 1, false) FROM pg_class WHERE relkind = 'S'"


class Cluster:
    """Two servers, of which one is the primary. The other is stopped, or a standby that receives nothing more."""

    def __init__(self, primary, other):
        self.primary, self.other = primary, other
        self._hosts = ",".join(f"127.0.0.1:{each.port}" for each in (primary, other))
        other.crash()
        self.execute("CREATE DATABASE copy")

    def address(self, database="postgres"):
        return f"postgresql://comity@{self._hosts}/{database}"

    def execute(self, sql):
        with psycopg.connect(self.primary.address, autocommit=True) as connection:
            connection.execute(sql)

    def _run(self, program, *arguments, **options):
        server = self.primary
        programs = (server._programs / "initdb").resolve().parent
        command = [programs / program, "--host=127.0.0.1", f"--port={server.port}", "--username=comity"]
        options |= {"user": server.user, "cwd": "/", "capture_output": True, "timeout": PATIENCE_S}
        done = subprocess.run([*command, *arguments], check=False, **options)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def dump(self):
        return self._run("pg_dump", "--clean", "--if-exists", "postgres")

    def load(self, dump, database="postgres"):
        for attempts_left in reversed(range(5)):
            try:
                self._run("psql", "--single-transaction", "--set=ON_ERROR_STOP=1", "--file=-", database, input=dump)
                return
            except AssertionError as error:
                if not attempts_left or "deadlock" not in str(error):  # with a running gateway
                    raise

    def start_standby(self):
        data = self.other._data
        shutil.rmtree(data)
        self._run("pg_basebackup", f"--pgdata={data}", "--checkpoint=fast", "--no-sync")
        (data / "standby.signal").touch()
        self.other.start()

    def fail_over(self):
        self.primary.crash()
        self.other._run("pg_ctl", "promote", "--wait")
        self.primary, self.other = self.other, self.primary


@pytest.fixture
def cluster():
    # Stopping fails for the server that is stopped already.
    with suppress(subprocess.CalledProcessError), running_postgres() as primary, running_postgres() as other:
        yield Cluster(primary, other)
