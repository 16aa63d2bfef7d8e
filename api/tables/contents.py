"""The values in `versions`, `goods` and `imports` that are not on the ledger: goods lists and sealed fields.

The rows of a version are a function of its signed content and of the files that are available now. When a file arrives
or is erased, they are simply written again.

## Sealed values and goods lists

Names, descriptions and values are often [sealed](docs/explanations/privacy.md), and the items of a large declaration
are in a goods list. Both are files beside the ledger, which an archive does not have. Unless you supply them, the
sealed cells are empty, and a large declaration has no rows in `goods`.

The column `versions.sealed_fields` says why a cell is empty. It is `none` if nothing was sealed, `sealed` if the values
have not been decrypted, `opened` if they are in the tables, and `erased` if their file was deleted.

- `export` takes the files from `--attachment` or `--gateway`. It opens sealed fields only with `--envelope-key`, and
  forgets them when you run it without.
- `connect` fetches goods lists itself. It opens sealed fields only with `sealed_values = true` and an envelope key.
- The envelope key also opens `imports.value_minor`, which the example query `value-gaps.sql` compares with the export's
  value.

**When the gateway erases a file or lets it expire, its values leave the tables** at the next update. SQLite overwrites
them. PostgreSQL only frees their space, once no transaction, standby or replication slot needs them, so the bytes may
stay in its files until you run `VACUUM FULL`. You must erase earlier exports, and PostgreSQL's own logs and backups,
yourself.
"""

import hashlib
import json
import time
from array import array
from collections.abc import Iterator, Mapping, Sequence
from functools import cache, partial
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import open_sealed
from comity._api.tables import rows
from comity._api.tables.database import TablesDatabase, quoted
from comity._api.tables.schema import SOURCE_COLUMNS, TABLES, Row
from comity._api.tables.set_aside import FILES_PREFIX, IMPORT_PREFIX, VERSION_PREFIX, RowGuard, TableRows
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.private_fields import ENVELOPE
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._ledger import cbor
from comity._ledger.errors import LedgerError

if TYPE_CHECKING:
    from comity._api.client.http import Client

# A value of `pending`: the rows must be written again even if they come from the same files.
_OUTDATED = 2
_CONTENT_COLUMNS = "ucr, version, content, facts, envelope, goods_list"


class FileErased(Exception):
    """The file was deleted, and will not come back."""


class _FileMissing(Exception):
    """The file has not arrived yet."""


class FileSource(Protocol):
    """Where envelopes and goods lists come from."""

    def fetch(self, sha256: bytes) -> bytes | None:
        """Return a file, or None if it is not there yet. Raises FileErased."""

    def withdrawn(self, database: TablesDatabase) -> Iterator[list[bytes]]:
        """Yield the hashes of files that may have been used, and are gone. Each list is dealt with before the next."""


class GivenFiles:
    """The files that a user passes. What an earlier run took from other files is removed."""

    def __init__(self, paths: Mapping[bytes, Path]) -> None:
        self._paths = paths

    def fetch(self, sha256: bytes) -> bytes | None:
        return self._paths[sha256].read_bytes() if sha256 in self._paths else None

    def withdrawn(self, database: TablesDatabase) -> Iterator[list[bytes]]:
        # A given file may be one that a gateway has erased, so its deletions must all be read again.
        if self._paths:
            with database.transaction():
                database.set(last_deletion="null")
        query = (
            "SELECT envelope FROM _contents WHERE has_envelope UNION SELECT goods_list FROM _contents WHERE has_list"
        )
        yield [digest for (digest,) in database.sql.execute(query) if digest not in self._paths]


class GatewayFiles:
    """A gateway's attachments, read as customs or as an auditor. Raises the client's errors."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def fetch(self, sha256: bytes) -> bytes | None:
        from comity._api.client.errors import NotFound, ProblemError

        try:
            return self._client.attachment(sha256.hex())
        except ProblemError as error:
            if error.code == "attachment_deleted":
                raise FileErased from error
            if isinstance(error, NotFound):
                return None
            raise

    def withdrawn(self, database: TablesDatabase) -> Iterator[list[bytes]]:
        last = json.loads(database.setting("last_deletion", "null"))
        # Another gateway, or one that was restored, numbers its deletions differently.
        number = last["number"] if last and self._client.deletions(last["number"] - 1)[:1] == [last] else 0
        while page := self._client.deletions(number):
            yield [bytes.fromhex(each["sha256"]) for each in page]
            with database.transaction():
                database.set(last_deletion=json.dumps(page[-1]))
            number = page[-1]["number"]


def add_version(database: TablesDatabase, guard: RowGuard, record: Declaration, source: rows.Source) -> bool:
    """Write the rows of a declaration's present version as they stand on the ledger, unless they are set aside.

    Return whether they were written. Call it in a transaction.
    """
    signed = record.content.payload()
    statement = record.content_statement
    facts: Row = {"ucr": record.ucr, "version": record.version, **source.columns()}
    facts["content_statement"] = None if statement is None else statement.hex()
    derive = partial(_version_rows, facts, signed, "sealed" if ENVELOPE in signed else "none")
    derived = guard.derive(declaration_key(record.ucr), f"{VERSION_PREFIX}{record.version}", source.columns(), derive)
    if derived is None:
        return False
    _write_rows(database, derived)
    if ENVELOPE in signed or LISTED in signed:
        files = signed.get(ENVELOPE), signed[LISTED]["sha256"] if LISTED in signed else None
        # Without keys an envelope adds nothing. New keys make every version pending.
        pending = LISTED in signed or bool(database.setting("keys"))
        database.sql.execute(
            f"INSERT INTO _contents ({_CONTENT_COLUMNS}, pending) VALUES (?, ?, ?, ?, ?, ?, ?)",
            (record.ucr, record.version, cbor.encode(signed), json.dumps(facts), *files, pending),
        )
    return True


def add_import(
    database: TablesDatabase, guard: RowGuard, record: Declaration, declared: ImportDeclaration, source: rows.Source
) -> None:
    """Write an import's row, or remove it if it is set aside. Call it in a transaction."""

    def derive() -> rows.Rows:
        yield "imports", rows.of_import(record, declared, source)

    derived = guard.derive(declaration_key(record.ucr), IMPORT_PREFIX + declared.number, source.columns(), derive)
    if derived is None:
        delete_import(database, record.ucr, declared.number)
    else:
        write_import(database, derived[0][1], declared.figures)


def delete_import(database: TablesDatabase, ucr: str, number: str) -> None:
    database.delete(TABLES["imports"], ucr=ucr, number=number)
    forget_import(database, ucr, number)


def write_import(database: TablesDatabase, row: Row, figures: bytes | None) -> None:
    """Write an import's row. An opened value stays as long as its figures do. Call it in a transaction."""
    # In `_contents`, an import has this in place of a version.
    key = row["ucr"], f"{IMPORT_PREFIX}{row['number']}"
    facts = json.dumps(row)
    update = "UPDATE _contents SET facts = ? WHERE ucr = ? AND version = ? AND content = ?"
    if database.sql.execute(update, (facts, *key, figures)).rowcount:
        query = "SELECT value_minor, currency FROM imports WHERE ucr = :ucr AND number = :number"
        for amount, currency in database.sql.execute(query, row).fetchall():
            row = row | {"value_minor": amount, "currency": currency}
    else:
        forget_import(database, str(row["ucr"]), str(row["number"]))
        signed: Any = {} if figures is None else cbor.decode(figures)
        if ENVELOPE in signed:
            database.sql.execute(
                "INSERT INTO _contents (ucr, version, content, facts, envelope, pending) VALUES (?, ?, ?, ?, ?, ?)",
                (*key, figures, facts, signed[ENVELOPE], bool(database.setting("keys"))),
            )
    database.write(TABLES["imports"], [row])


def forget_import(database: TablesDatabase, ucr: str, number: str) -> None:
    """Stop following an import's envelope. A later erasure would not find its value, so that is scrubbed now."""
    key = ucr, IMPORT_PREFIX + number
    if database.sql.execute("SELECT 1 FROM _contents WHERE ucr = ? AND version = ? AND has_envelope", key).fetchone():
        _note_removal(database)
    if database.sql.execute("DELETE FROM _contents WHERE ucr = ? AND version = ?", key).rowcount:
        RowGuard(database).forget(declaration_key(ucr), FILES_PREFIX + IMPORT_PREFIX + number)


def copy_imports(database: TablesDatabase, rebuilt: TablesDatabase) -> None:
    """Take the imports from tables of the same entries, because earlier layouts did not note their envelopes."""
    table = TABLES["imports"]
    query = "SELECT content FROM _contents WHERE ucr = ? AND version = ?"
    for values in rebuilt.rows(table):
        row = dict(zip(table.names, values, strict=True))
        sealed = rebuilt.sql.execute(query, (row["ucr"], IMPORT_PREFIX + row["number"])).fetchone()
        write_import(database, row, sealed[0] if sealed else None)


def copy_missing_versions(database: TablesDatabase, rebuilt: TablesDatabase, ucr: str) -> None:
    """Take the versions of a declaration that these tables lack from tables of the same entries."""
    query = "SELECT version FROM versions WHERE ucr = ?"
    missing = set(rebuilt.sql.execute(query, (ucr,))) - set(database.sql.execute(query, (ucr,)))
    condition = "WHERE ucr = ? AND version = ?"
    for (version,) in sorted(missing):
        for table in (TABLES["versions"], TABLES["goods"]):
            found = rebuilt.sql.execute(f"SELECT {quoted(table.names)} FROM {table.name} {condition}", (ucr, version))
            database.write(table, (dict(zip(table.names, row, strict=True)) for row in found))
        found = rebuilt.sql.execute(f"SELECT {_CONTENT_COLUMNS} FROM _contents {condition}", (ucr, version))
        database.sql.executemany(f"INSERT INTO _contents ({_CONTENT_COLUMNS}) VALUES (?, ?, ?, ?, ?, ?)", found)


def _note_removal(database: TablesDatabase) -> None:
    database.set(needs_scrub=1, removals=database.setting("removals", 0) + 1)


def read_files_again(database: TablesDatabase, ucr: str | None = None) -> None:
    """Have `complete_contents` rewrite the rows that came from files, or all that name a file in one declaration."""
    condition = "has_envelope OR has_list" if ucr is None else "ucr = :ucr"
    update = f"UPDATE _contents SET pending = :pending, tried_s = 0 WHERE {condition}"
    database.sql.execute(update, {"pending": _OUTDATED, "ucr": ucr})


def _version_rows(facts: Row, content: Mapping[str, Any], sealed_fields: str) -> rows.Rows:
    yield "versions", rows.of_version(facts, content, sealed_fields)
    yield from (("goods", row) for row in rows.of_goods(facts, content))


def _rows_of_content(facts: Row, content: Mapping[str, Any], sealed_fields: str) -> rows.Rows:
    """Yield the row of an import, or the rows of a version."""
    if "number" in facts:
        yield "imports", facts | rows.import_value(content)
    else:
        yield from _version_rows(facts, content, sealed_fields)


def _write_rows(database: TablesDatabase, derived: TableRows) -> None:
    for table, pairs in groupby(derived, itemgetter(0)):
        database.write(TABLES[table], (row for _, row in pairs))


def complete_contents(
    database: TablesDatabase, files: FileSource, keys: Sequence[EnvelopePrivateKey], *, retry_s: int = 0
) -> int:
    """Remove the values of erased files, and add those of files that have arrived.

    Sealed fields are opened only with `keys`; without any, those opened earlier are removed. A missing file is tried
    again after `retry_s`. Return the number of versions that still lack a file, or have one that cannot be read.
    """
    writer = _ContentWriter(database, files, keys)
    # The prefix makes tables of release 0.3.0, which did not check an envelope's subject, open every envelope again.
    key_set = "2:" + hashlib.sha256(b"".join(sorted(key.public for key in keys))).hexdigest() if keys else ""
    if key_set != database.setting("keys", ""):
        with database.transaction():
            database.set(keys="changing")  # equals no set of keys, so an interrupted change is repeated
        writer.rewrite("has_envelope")
        with database.transaction():
            database.sql.execute("UPDATE _contents SET pending = 1, tried_s = 0 WHERE NOT has_envelope")
            database.set(keys=key_set)
    for hashes in files.withdrawn(database):
        for digest in hashes:
            writer.rewrite("envelope = :digest OR goods_list = :digest", digest=digest)
    writer.rewrite("pending AND tried_s <= :due_s", due_s=int(time.time()) - retry_s)
    if database.setting("needs_scrub") and database.scrub():
        with database.transaction():
            database.set(needs_scrub=0)
    return int(database.sql.execute("SELECT count(*) FROM _contents WHERE pending OR unreadable").fetchone()[0])


class _ContentWriter:
    def __init__(self, database: TablesDatabase, files: FileSource, keys: Sequence[EnvelopePrivateKey]) -> None:
        self._database = database
        self._files = files
        self._keys = keys

    def rewrite(self, condition: str, **values: object) -> None:
        sql = self._database.sql
        found = sql.execute(f"SELECT rowid FROM _contents WHERE {condition}", values)
        # Read before any row is written, and packed: a first run finds every sealed declaration of the log.
        for rowid in array("q", (rowid for (rowid,) in found)):
            query = "SELECT content, facts, pending, has_envelope, has_list FROM _contents WHERE rowid = ?"
            encoded, facts, pending, *had = sql.execute(query, (rowid,)).fetchone()
            self._rewrite_one(rowid, cbor.decode(encoded), json.loads(facts), had, pending == _OUTDATED)

    def _rewrite_one(self, rowid: int, signed: Any, facts: Row, had: list[int], is_outdated: bool) -> None:
        ucr = str(facts["ucr"])
        is_import = "number" in facts
        content, pending, unreadable, fetch = signed, False, False, cache(self._fetch)
        sealed_fields = "sealed" if ENVELOPE in signed else "none"
        try:
            if LISTED in signed:  # the goods are listed even if the envelope cannot be opened
                content = open_sealed(ucr, signed, fetch)
            if self._keys and ENVELOPE in signed:
                content = open_sealed(ucr, signed, fetch, self._keys, figures=is_import)
                sealed_fields = "opened"
        except _FileMissing:
            pending = True
        except FileErased:
            sealed_fields = "erased" if ENVELOPE in signed else "none"
        except LedgerError:
            unreadable = True
        database = self._database
        with database.transaction():
            owner = f"{IMPORT_PREFIX}{facts['number']}" if is_import else f"{VERSION_PREFIX}{facts['version']}"
            source = {name: facts[name] for name in SOURCE_COLUMNS}
            derive = partial(_rows_of_content, facts, content, sealed_fields)
            derived = RowGuard(database).derive(declaration_key(ucr), FILES_PREFIX + owner, source, derive)
            if derived is None:
                # The signed content alone has given rows before. They replace any values from files.
                content = signed
                sealed_fields = "sealed" if sealed_fields == "opened" else sealed_fields
                derived = list(_rows_of_content(facts, signed, sealed_fields))
            has = [int(sealed_fields == "opened"), int(LISTED in signed and content is not signed)]
            database.sql.execute(
                "UPDATE _contents SET (has_envelope, has_list, pending, unreadable, tried_s) = (?, ?, ?, ?, ?) "
                "WHERE rowid = ?",
                (*has, pending, unreadable, int(time.time()), rowid),
            )
            is_unchanged = has == had and not is_outdated
            if not is_import:
                key = (ucr, facts["version"])
                query = "SELECT sealed_fields FROM versions WHERE ucr = ? AND version = ?"
                is_unchanged = is_unchanged and database.sql.execute(query, key).fetchone() == (sealed_fields,)
                if not is_unchanged:
                    database.sql.execute("DELETE FROM goods WHERE ucr = ? AND version = ?", key)
            if is_unchanged:
                return
            _write_rows(database, derived)
            if any(had):
                _note_removal(database)

    def _fetch(self, sha256: bytes) -> bytes:
        data = self._files.fetch(sha256)
        if data is None:
            raise _FileMissing
        return data
