"""A `Database` in one schema of PostgreSQL, which all gateways of an authority share.

It connects when it is first used, so a gateway starts during an outage. It keeps no state in a session, so it also
works behind a pooler in transaction mode.
"""

import hashlib
import secrets
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

import psycopg
import psycopg.sql
from psycopg.conninfo import conninfo_to_dict

from comity._api.gateway.files.storage.breaker import CircuitBreaker
from comity._api.gateway.files.storage.interfaces import DATABASE, Rows, Transaction
from comity._api.gateway.files.storage.postgres_schema import LAYOUT, NUMBERED, SCHEMA
from comity._api.gateway.files.storage.settings import IDENTITY, get_setting, set_default
from comity._api.runtime.keepalive import POSTGRES_KEEPALIVE, POSTGRES_SERVER_KEEPALIVE

# A dead peer is noticed within these times, unless the address sets others.
_CONNECTION_DEFAULTS = {
    "application_name": "comity gateway",
    "client_encoding": "UTF8",  # otherwise a database in SQL_ASCII returns bytes for text
    "target_session_attrs": "read-write",  # of several hosts, the primary
    "connect_timeout": 3,
    **POSTGRES_KEEPALIVE,
}
# The idle limit frees the locks of a gateway that hangs. It exceeds the longest upload to the bucket.
_BEGIN = f"""
SELECT set_config('search_path', %s, true), set_config('statement_timeout', '50s', true),
    set_config('idle_in_transaction_session_timeout', '120s', true), {POSTGRES_SERVER_KEEPALIVE},
    CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END
"""
# In the same round trip, once the tables exist.
_AND_IDENTITY = ", (SELECT value FROM {}.settings WHERE name = {})"
# Logical replication copies rows without their sequences. New rows are numbered by these, so they are repaired.
_CATCH_UP = """
SELECT setval(sequence, highest)
FROM (SELECT pg_get_serial_sequence('{0}', 'number')::regclass AS sequence, max(number) AS highest FROM {0}) AS found
WHERE highest > coalesce(pg_sequence_last_value(sequence), 0)
"""


class _PostgresTransaction:
    def __init__(self, connection: psycopg.Connection[Any]) -> None:
        self._connection = connection

    def execute(self, sql: str, parameters: Sequence[Any] = (), /) -> Rows:
        return self._connection.execute(sql.replace("?", "%s").encode(), _storable(parameters) or None)

    def executemany(self, sql: str, rows: Iterable[Sequence[Any]], /) -> None:
        self._connection.cursor().executemany(sql.replace("?", "%s").encode(), map(_storable, rows))


def _storable(parameters: Sequence[Any]) -> list[Any]:
    """PostgreSQL has no NUL in text, and does not take a boolean for an integer."""
    return [
        each.replace("\0", "\ufffd") if isinstance(each, str) else int(each) if isinstance(each, bool) else each
        for each in parameters
    ]


class PostgresDatabase:
    """`owner` names the ledger and the authority. A schema that another owner has used is refused.

    `precondition` runs before the first transaction, and again if the database has been replaced. While it raises
    OSError, the database counts as unavailable.
    """

    def __init__(self, address: str, schema: str, owner: str, precondition: Callable[[], None] | None = None) -> None:
        self._options: dict[str, Any] = _CONNECTION_DEFAULTS | conninfo_to_dict(address)
        self._schema = schema
        self._owner = owner
        self._precondition = precondition
        self._breaker = CircuitBreaker(DATABASE)
        # There are never more connections than there have been concurrent transactions.
        self._idle: list[psycopg.Connection[Any]] = []
        self._active: dict[int, psycopg.Connection[Any]] = {}  # by thread
        self._identity: str | None = None  # of the database that has been prepared
        self._is_closed = False

    def close(self) -> None:
        """Keep no more connections. The thread of a cancelled task may still run a transaction, which completes."""
        self._is_closed = True
        self._close_idle()

    def _close_idle(self) -> None:
        while (connection := self._take_idle()) is not None:
            connection.close()

    def _take_idle(self) -> psycopg.Connection[Any] | None:
        with suppress(IndexError):
            return self._idle.pop()
        return None

    def _ask(self, sql: str, *parameters: str) -> Any:
        """Return one value. Unlike a transaction, this does not set up the schema."""
        with self._as_outages(), psycopg.connect(prepare_threshold=None, **self._options) as connection:
            connection.execute(_BEGIN, [self._schema])
            return connection.execute(sql.encode(), parameters).fetchall()[0][0]

    def vacuum(self, table: str) -> None:
        """Autovacuum waits for dozens of dead rows, which a quiet table may not have for months."""
        sql = psycopg.sql.SQL("VACUUM (SKIP_LOCKED) {}").format(psycopg.sql.Identifier(self._schema, table))
        with self._as_outages(), psycopg.connect(autocommit=True, **self._options) as connection:
            connection.execute(sql)

    def major_version(self) -> int:
        """Return the server's major version. It sends no statement, because an old server rejects our settings."""
        with self._as_outages(), psycopg.connect(**self._options) as connection:
            return connection.info.server_version // 10_000

    def has_tables(self) -> bool:
        return self._ask("SELECT to_regclass('settings')") is not None

    def may_set_up(self) -> bool:
        in_schema = "has_schema_privilege(current_schema(), 'CREATE')"
        return bool(self._ask(f"SELECT coalesce({in_schema}, has_database_privilege(current_database(), 'CREATE'))"))

    def server_settings(self, *names: str) -> list[str]:
        return [self._ask("SELECT current_setting(%s)", name) for name in names]

    @contextmanager
    def transaction(self, lock: str = "") -> Iterator[Transaction]:
        thread = threading.get_ident()
        if thread in self._active:
            yield self._locked(self._active[thread], lock)
            return
        try:
            with self._breaker.attempt(), self._as_outages():
                connection = self._begin(thread)
                self._breaker.close()
            with self._as_outages():
                yield self._locked(connection, lock)
                if connection.info.transaction_status != psycopg.pq.TransactionStatus.INTRANS:
                    raise self._breaker.report("the transaction was aborted")  # COMMIT would silently roll back
                connection.commit()
            self._breaker.reset()
        finally:
            self._release(thread)

    @contextmanager
    def _as_outages(self) -> Iterator[None]:
        try:
            yield
        except (psycopg.OperationalError, psycopg.errors.ReadOnlySqlTransaction) as error:
            # A new connection finds the primary. The idle ones are probably as useless, and slow to show it.
            if (active := self._active.get(threading.get_ident())) is not None:
                active.close()
            self._close_idle()
            raise self._breaker.trip(str(error)) from error
        except psycopg.Error as error:
            raise self._breaker.report(error.diag.message_primary or str(error)) from error

    def _begin(self, thread: int) -> psycopg.Connection[Any]:
        if (connection := self._take_idle()) is not None:
            self._active[thread] = connection
            try:
                is_prepared = self._start(connection)
            except psycopg.OperationalError:  # the server may have restarted since the last transaction
                connection.close()
                self._close_idle()
        if connection is None or connection.closed:
            connection = self._active[thread] = psycopg.connect(prepare_threshold=None, **self._options)
            # A statement after a lock must see what the lock's last holder wrote.
            connection.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
            is_prepared = self._start(connection)
        if not is_prepared:
            self._prepare(connection)
            self._start(connection)
        return connection

    def _start(self, connection: psycopg.Connection[Any]) -> bool:
        """Start a transaction, and return whether its database is the one that has been prepared."""
        if self._identity is None:
            connection.execute(_BEGIN, [self._schema])
            return False
        sql = psycopg.sql.SQL(_BEGIN + _AND_IDENTITY).format(psycopg.sql.Identifier(self._schema), IDENTITY)
        return bool(connection.execute(sql, [self._schema]).fetchall()[0][-1] == self._identity)

    def _release(self, thread: int) -> None:
        if (connection := self._active.pop(thread, None)) is None:
            return
        try:
            connection.rollback()  # does nothing after a commit
        except psycopg.Error:
            connection.close()
        else:
            self._idle.append(connection)
            if self._is_closed:  # checked after appending, so that a concurrent `close` cannot miss the connection
                self._close_idle()

    def _locked(self, connection: psycopg.Connection[Any], lock: str) -> Transaction:
        if lock:
            key = int.from_bytes(hashlib.sha256(f"{self._schema}/{lock}".encode()).digest()[:8], signed=True)
            connection.execute("SELECT pg_advisory_xact_lock(%s)", [key])
        if lock in NUMBERED:
            connection.execute(_CATCH_UP.format(NUMBERED[lock]).encode())
        return _PostgresTransaction(connection)

    def _prepare(self, connection: psycopg.Connection[Any]) -> None:
        """Create the tables if they are missing, and check whose they are."""
        db = self._locked(connection, "schema")
        if db.execute("SELECT to_regclass('settings')").fetchone()[0] is None:
            if db.execute("SELECT current_schema()").fetchone()[0] is None:
                connection.execute(psycopg.sql.SQL("CREATE SCHEMA {}").format(psycopg.sql.Identifier(self._schema)))
            connection.execute(SCHEMA.encode())
            for name, value in (("layout", LAYOUT), ("owner", self._owner), (IDENTITY, secrets.token_hex(16))):
                set_default(db, name, value)
        owner, layout, identity = (get_setting(db, name) for name in ("owner", "layout", IDENTITY))
        if owner != self._owner:
            raise self._breaker.trip(f"schema {self._schema} belongs to {owner}, not to {self._owner}: name another")
        if layout != LAYOUT:
            raise self._breaker.trip(f"schema {self._schema} has layout {layout}: upgrade this gateway")
        connection.commit()
        if self._precondition is not None:
            try:
                self._precondition()
            except OSError as error:
                raise self._breaker.trip(str(error.strerror or error)) from error
        self._identity = identity
