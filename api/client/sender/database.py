"""The SQLite file of an outbox: transactions that are safe across threads, processes and `fork`, and repair on damage.

It uses a rollback journal, and no write-ahead log. A commit is then in the file itself, so a copy of that one file is
whole. A log has committed data only in itself for a while, SQLite silently drops all of it behind a damaged frame, and
a process that has lost its locks lets another delete it. The log's gain, reading during a write, is of no use to one
small device. The journal is kept between transactions (`PERSIST`), so that most of them need no new space.
"""

import contextvars
import errno
import os
import sqlite3
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import wraps
from pathlib import Path
from typing import Any, BinaryIO, Concatenate

from comity._api.client.sender import schema
from comity._api.client.sender.repair import newest_seq, repair
from comity._api.client.sender.schema import FORMAT, Damage
from comity._api.client.sender.tally import Tally, read_tally, start_tally, try_lock, write_tally
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, sync
from comity._ledger.paths import exists

LOCK_WAIT_S = 10.0
# A program may start only to report an incident, which must not wait for another one's lock.
_OPENING_WAIT_S = 0.5
_LOCK_POLL_S = 0.002
# An incident needs space, and so does recording that something was sent. This file is given up for either.
# It grows with the outbox, because the statements of one request are then spread over more pages.
_RESERVE_NAME, _RESERVE_STEP_BYTES, _RESERVE_MAX_STEPS = "outbox.reserve", 1024 * 1024, 16
_NO_SPACE = (errno.ENOSPC, errno.EDQUOT)
# After a write error, the kernel makes a card read-only.
_FAILED_DISK = (errno.EROFS, errno.EIO)
# The second is how SQLite reports a full disk while it opens a file of release 0.6.0.
_DISK_FULL = (sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_SHMSIZE)
_UNREADABLE = (sqlite3.SQLITE_IOERR_READ, sqlite3.SQLITE_IOERR_CORRUPTFS)
_CORRUPT = (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB)
# These have no code of their own. Tables and columns vanish when an open file is emptied or overwritten.
_DAMAGE_MESSAGES = ("unsupported file format", "no such table", "no such column")
# The header's byte that says how to write the file. SQLite takes any higher value for a read-only file.
_WRITE_VERSION_AT, _WRITE_VERSION_MAX = 18, 2
_lock_deadline_s: contextvars.ContextVar[float | None] = contextvars.ContextVar("lock_deadline_s", default=None)


class OutboxDamaged(Exception):
    """The outbox cannot be read or repaired, for example because a later release wrote it."""


class OutboxLocked(Exception):
    """Another process has locked the outbox."""


class _Repaired(OSError):
    """The operation met damage and changed nothing. The file is repaired, so it can be repeated."""


@contextmanager
def waiting_at_most(limit_s: float) -> Iterator[None]:
    """Limit how long all the operations in this block together wait for an outbox's lock."""
    token = _lock_deadline_s.set(time.monotonic() + limit_s)
    try:
        yield
    finally:
        _lock_deadline_s.reset(token)


class Database:
    """A file, or memory if `path` is None. Every method may raise OSError, OutboxDamaged or OutboxLocked.

    An operation waits `lock_wait_s` for other threads and processes, and then raises TimeoutError.
    """

    def __init__(self, path: Path | None, lock_wait_s: float = LOCK_WAIT_S) -> None:
        self.path = path and path.absolute()
        self._lock_wait_s = lock_wait_s
        self._lock: Any = threading.RLock()
        self._connection: sqlite3.Connection | None = None
        self._inode = 0
        self._tally_file: BinaryIO | None = None
        self._tally: Tally | None = None
        self._is_entered = self._has_opened = False
        with _registry_lock:
            _registry.add(self)
        try:
            with waiting_at_most(min(lock_wait_s, _OPENING_WAIT_S)):
                self.rows("SELECT 1")
        except OSError as error:
            # A program that could not start on a full, locked or failed disk could report no incident. Each use tries
            # again. A read-only folder that never had an outbox is a mistake in the configuration instead.
            has_failed = error.errno in _FAILED_DISK and self.exists
            if not has_failed and error.errno not in (*_NO_SPACE, errno.ETIMEDOUT):
                raise

    @property
    def exists(self) -> bool:
        """Whether there is anything to read. There is not if the disk has been full ever since the first start."""
        with suppress(FileNotFoundError):
            return self.path is None or self._has_opened or self.path.stat().st_size > 0
        return False

    # ---- access

    def forbid_reentry(self) -> None:
        """Raise OSError in a signal handler that has interrupted an operation: its work would share that one's fate."""
        if self._lock._is_owned():
            raise OSError(errno.EDEADLK, "the outbox is in use by the code that this signal handler has interrupted")

    @contextmanager
    def _access(self) -> Iterator[sqlite3.Connection]:
        deadline_s = _lock_deadline_s.get() or time.monotonic() + self._lock_wait_s
        if not self._lock.acquire(timeout=-1 if self.path is None else max(0.0, deadline_s - time.monotonic())):
            raise self._busy()
        try:
            if self._is_entered:
                yield self._connection or self._open(deadline_s)
                return
            try:
                self._is_entered = True
                yield self._locked_connection(deadline_s)
            except (sqlite3.DatabaseError, Damage, UnicodeDecodeError) as error:
                raise self._handle_error(error) from error
            finally:
                self._is_entered = False
                if self._tally_file is not None:
                    self._tally_file.close()
                    self._tally_file = None
        finally:
            self._lock.release()

    def _busy(self) -> TimeoutError:
        return TimeoutError(errno.ETIMEDOUT, "another thread or process holds the lock of the outbox", str(self.path))

    def _locked_connection(self, deadline_s: float) -> sqlite3.Connection:
        if self.path is None:
            return self._connection or self._open(deadline_s)
        if not self._has_opened:
            self.path.parent.mkdir(parents=True, exist_ok=True)
        while (file := try_lock(self.path)) is None:
            if time.monotonic() >= deadline_s:
                raise self._busy()
            time.sleep(_LOCK_POLL_S)
        self._tally_file = file
        # Whatever empties or replaces the outbox under a running program may do the same to its tally.
        if (found := read_tally(file)) and found.last_seq >= self._expected_seq:
            self._tally = found
        if self._connection is not None and _inode_of(self.path) != self._inode:
            self._disconnect()  # another process has repaired the file, or somebody has removed it
        connection = self._connection or self._open(deadline_s)
        _wait_until(connection, deadline_s)
        if schema.last_seq(connection) < self._expected_seq:
            raise Damage("its newest statements are missing")
        return connection

    @property
    def _expected_seq(self) -> int:
        """An outbox that ends before this statement has lost something that was not finished."""
        return self._tally.last_seq if self._tally and self._tally.kept else 0

    def _retrying[T](self, operation: Callable[[], T], *, may_spend: bool = True) -> T:
        """Run an operation, and run it again after a repair, or with the reserve if the disk is full."""
        try:
            try:
                return operation()
            except _Repaired:
                return operation()
        except OSError as error:
            if self.path is None or not may_spend or error.errno not in _NO_SPACE:
                raise
            self.path.with_name(_RESERVE_NAME).unlink(missing_ok=True)
        return self._retrying(operation, may_spend=False)

    def rows(self, query: str, *values: object, check: Callable[[Any], None] | None = None) -> list[Any]:
        """Return the rows of a query. `check` gets each of them, and raises Damage."""

        def read() -> list[Any]:
            with self._access() as connection:
                found = connection.execute(query, values).fetchall()
                if check is not None and self.path is not None:
                    for row in found:
                        check(row)
                return found

        return self._retrying(read)

    @contextmanager
    def transaction(self) -> Iterator[sqlite3.Connection]:
        """Write all or nothing, and sync it. Transactions may be nested."""
        with self._access() as connection:
            if connection.in_transaction:
                yield connection
                return
            with connection:
                connection.execute("BEGIN IMMEDIATE")
                yield connection
                tally = self._tally_file and _tally_of(connection)
            if self._tally_file and tally:
                self._tally = tally
                write_tally(self._tally_file, tally)

    # ---- opening and repairing

    def _open(self, deadline_s: float) -> sqlite3.Connection:
        if self.path is None or self._tally_file is None:
            self._connection = schema.connect(":memory:")
            schema.migrate(self._connection, 0)
            return self._connection
        if not exists(self.path):
            if self._tally is None:
                start_tally(self._tally_file, first := Tally(FORMAT, 0, 0))
                self._tally = first
            self.path.touch(PRIVATE_FILE_MODE)
            sync(self.path.parent)
            with suppress(OSError):
                sync(self.path.parent.parent)
        expected_seq = self._expected_seq
        if exists(f"{self.path}-wal"):  # release 0.6.0 was killed, or still runs
            expected_seq = max(expected_seq, newest_seq(self.path))
        _check_header(self.path)
        self._inode, self._connection = _inode_of(self.path), schema.connect(str(self.path))
        try:
            _wait_until(self._connection, deadline_s)
            self._prepare(self._connection, self._tally, expected_seq)
            self._tally = _tally_of(self._connection)
            write_tally(self._tally_file, self._tally)
        except BaseException as error:
            if not _is_damage(error):  # closing would apply and delete a write-ahead log before the repair reads it
                self._disconnect()
            raise
        self._has_opened = True
        return self._connection

    def _prepare(self, connection: sqlite3.Connection, tally: Tally | None, expected_seq: int) -> None:
        ((found,),) = connection.execute("PRAGMA user_version")
        by_tables = schema.format_by_tables(connection)
        # A flipped bit can also raise the number, but it leaves the tally and the tables as they were.
        if found > FORMAT and (tally.format > FORMAT if tally else not by_tables):
            raise OutboxDamaged(f"{self.path}: expected format {FORMAT}, got {found}: use the release that wrote it")
        if found != by_tables:
            raise Damage("its tables are not those of its format")
        if not found and tally is None:
            raise Damage("it is empty")
        schema.check_structure(connection)
        if (schema.last_seq(connection) if found else 0) < expected_seq:
            raise Damage("its newest statements are missing")
        try:
            connection.executescript("PRAGMA journal_mode = PERSIST")
        except sqlite3.OperationalError as error:
            if found == 1 and error.sqlite_errorcode == sqlite3.SQLITE_BUSY:
                raise OutboxLocked(f"{self.path}: a program of release 0.6.0 uses it: stop that first") from error
            raise
        connection.executescript(
            "PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA journal_size_limit = 1048576"
        )
        if found < FORMAT:
            schema.migrate(connection, found)
        schema.check_values(connection)

    def _handle_error(self, error: Exception) -> Exception:
        """Repair the file if it is damaged, and return the error to raise."""
        if self.path is not None and self._tally_file is not None and _is_damage(error):
            try:
                repair(self.path, str(error), self._tally, self._disconnect)
                return _Repaired(f"{self.path} was damaged and has been repaired: try again")
            except (OSError, sqlite3.DatabaseError) as failure:
                error = failure
            finally:
                self._disconnect()
        code = getattr(error, "sqlite_errorcode", 0)
        if code in _DISK_FULL or getattr(error, "errno", 0) in _NO_SPACE:
            return OSError(errno.ENOSPC, f"{self.path}: {error}")
        if code == sqlite3.SQLITE_BUSY:
            return self._busy()
        if code & 0xFF == sqlite3.SQLITE_IOERR or getattr(error, "errno", 0) in _FAILED_DISK:
            return OSError(errno.EIO, f"{self.path}: {error}")
        return OSError(f"{self.path}: {error}")

    # ---- space

    def reserve_space(self) -> None:
        """Raise OSError unless space is set aside for incidents, and for draining the queue on a full disk."""
        if self.path is None:
            return
        ((size_bytes,),) = self.rows("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
        steps = min(1 + 2 * size_bytes // _RESERVE_STEP_BYTES, _RESERVE_MAX_STEPS)
        try:
            with self.path.with_name(_RESERVE_NAME).open("ab") as file:
                while file.tell() < steps * _RESERVE_STEP_BYTES:
                    file.write(os.urandom(_RESERVE_STEP_BYTES))
        except OSError as error:
            # What fits stays reserved: any space that is given up now goes to whatever is filling the disk.
            raise OSError(error.errno, f"{self.path}: the disk has no room for a reserve: {error.strerror}") from error

    def _disconnect(self) -> None:
        if self.path is not None and self._connection is not None:
            self._connection.close()
            self._connection = None

    def close(self) -> None:
        """Close the file, unless it is in use. The next use opens it again."""
        if not self._lock._is_owned() and self._lock.acquire(timeout=self._lock_wait_s):
            try:
                self._disconnect()
            finally:
                self._lock.release()

    def __del__(self) -> None:
        if self._connection is not None:
            self._connection.close()


def retried[D: "Database", **P, T](method: Callable[Concatenate[D, P], T]) -> Callable[Concatenate[D, P], T]:
    """Let a method that writes one transaction outlast a repair, and use the reserve on a full disk."""

    def run(self: D, /, *arguments: P.args, **options: P.kwargs) -> T:
        return self._retrying(lambda: method(self, *arguments, **options))

    return wraps(method)(run)


def _inode_of(path: Path) -> int:
    try:
        return path.stat().st_ino
    except FileNotFoundError:
        return -1


def _wait_until(connection: sqlite3.Connection, deadline_s: float) -> None:
    """Limit the wait for a program that takes only SQLite's lock, such as its shell."""
    connection.execute(f"PRAGMA busy_timeout = {max(0, int((deadline_s - time.monotonic()) * 1000))}")


def _check_header(path: Path) -> None:
    with path.open("rb", buffering=0) as file:
        try:
            header = file.read(_WRITE_VERSION_AT + 1)
        except OSError as error:
            raise Damage(f"its header is unreadable: {error.strerror}") from error
    if int.from_bytes(header[_WRITE_VERSION_AT:]) > _WRITE_VERSION_MAX:
        raise Damage("its header has changed")


def _tally_of(connection: sqlite3.Connection) -> Tally:
    row = connection.execute("SELECT kept FROM seen").fetchone()
    if row is None or not isinstance(row[0], int):
        raise Damage("its totals are unreadable")
    return Tally(FORMAT, schema.last_seq(connection), row[0])


def _is_damage(error: BaseException) -> bool:
    if not isinstance(error, sqlite3.DatabaseError):
        return isinstance(error, Damage | UnicodeDecodeError)
    code = getattr(error, "sqlite_errorcode", None)
    if code is None:  # Python's own errors, of which this one is about text that is not UTF-8
        return isinstance(error, sqlite3.OperationalError)
    return code in _UNREADABLE or code & 0xFF in _CORRUPT or any(each in str(error) for each in _DAMAGE_MESSAGES)


# A child that inherited an open file would believe that it holds its parent's locks, and could corrupt the file.
_registry: weakref.WeakSet[Database] = weakref.WeakSet()
_registry_lock = threading.RLock()
_held: list[Database] = []


def _before_fork() -> None:
    _registry_lock.acquire()
    for database in list(_registry):
        database._lock.acquire()
        _held.append(database)
        database._disconnect()


def _after_fork() -> None:
    while _held:
        _held.pop()._lock.release()
    _registry_lock.release()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork)
