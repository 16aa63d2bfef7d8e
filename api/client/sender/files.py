"""Keeps a statement together with its files and its idempotency key, so that whoever queues it also queues those."""

import hashlib
from collections.abc import Iterable
from dataclasses import fields
from typing import Any, NamedTuple

from comity._api.documents.attachments.kinds import references_of
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement, parse_statement


class File(NamedTuple):
    media_type: str
    data: bytes


class _StatementWithFiles(Statement):
    files: tuple[File, ...]
    idempotency_key: str | None

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Statement) and other.raw == self.raw

    def __hash__(self) -> int:
        return super().__hash__()

    def __reduce__(self) -> tuple[Any, ...]:
        return with_files, (parse_statement(self.raw), [each.data for each in self.files], self.idempotency_key)


def files_of(statement: Statement | bytes) -> tuple[File, ...]:
    return getattr(statement, "files", ())


def key_of(statement: Statement | bytes) -> str | None:
    return getattr(statement, "idempotency_key", None)


def with_files(statement: Statement, contents: Iterable[bytes | None], key: str | None = None) -> Statement:
    """Return the statement with these files too. Raises Misuse for a file that it does not name."""
    files = []
    for data in filter(None, contents):
        kind = references_of(statement.kind, statement.payload).get(hashlib.sha256(data).digest())
        if kind is None:
            raise Misuse("expected the file that the statement names, got another one")
        files.append(File(kind.media_type, data))
    if not files and key is None:
        return statement
    carrier = _StatementWithFiles(**{each.name: getattr(statement, each.name) for each in fields(statement)})
    object.__setattr__(carrier, "files", tuple(dict.fromkeys((*files_of(statement), *files))))
    object.__setattr__(carrier, "idempotency_key", key or key_of(statement))
    return carrier
