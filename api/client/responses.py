"""Compares the answers of a gateway with the question, and with the signed bytes in them.

Promises: `id`, `kind`, `iss` and `sub` of an event or a statement are those of its bytes. A receipt, a record or a
document is about the subject that was asked for. Otherwise the error is UntrueAnswer.

Does not: prove the rest. Only the gateway says that a statement is on the ledger and final, its `index`, `height` and
times, what a record contains, and that a list is complete. For a statement or a record, fetch the proof (`proof`,
`status_proof`), and verify it offline with `contracts.documents.file_verifier`. Signatures are not checked here,
because only the ledger knows whose key is whose; a proof shows that they were.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar

from comity.api.client.errors import UnexpectedAnswer, UntrueAnswer
from comity.ledger.errors import LedgerError
from comity.ledger.merkle import leaf_hash
from comity.ledger.statement import Statement, parse_statement

T = TypeVar("T")


# ---- what comes back


@dataclass(frozen=True, slots=True)
class Receipt:
    """What the gateway says of a statement that was sent. Its word, but for `id`: `proof` shows it.

    `missing_authorities`: it was to wait until it is final, and they could not be reached."""

    id: str
    state: str
    index: int
    height: int
    block_time_ms: int
    duplicate: bool
    missing_authorities: tuple[str, ...] = ()

    @property
    def final(self) -> bool:
        """Whether the gateway says that both authorities have cosigned it."""
        return self.state == "final"


@dataclass(frozen=True, slots=True)
class StatementRecord:
    """A statement as it stands on the log. `raw` are its signed bytes, and `id` is their hash; all else is the
    gateway's word."""

    id: str
    state: str
    index: int
    height: int
    block_time_ms: int
    cosigned_at_s: Mapping[str, int]
    raw: bytes

    @property
    def statement(self) -> Statement:
        """The signed bytes, read: who says what about what, and the payload."""
        return parse_statement(self.raw)


@dataclass(frozen=True, slots=True)
class Event:
    """A statement, as the event stream has it. `id`, `kind`, `iss` and `sub` are those of the signed bytes, `raw`; that
    it is final, where and when, is the gateway's word."""

    index: int
    id: str
    height: int
    block_time_ms: int
    kind: str
    iss: str
    sub: str
    raw: bytes

    @property
    def statement(self) -> Statement:
        """The signed bytes, read: the payload, too."""
        return parse_statement(self.raw)


# ---- how it is read


def json_object(content: bytes | str, what: str = "answer") -> dict[str, Any]:
    """The JSON object that these bytes are."""
    try:
        document = json.loads(content)
    except (ValueError, RecursionError) as error:
        raise UnexpectedAnswer(f"{what} is not json") from error
    if not isinstance(document, dict):
        raise UnexpectedAnswer(f"{what} is not a json object: got {type(document).__name__}")
    return document


def member(document: Mapping[str, Any], name: str, kind: type[T]) -> T:
    """A member of a document, of the type that it has to have."""
    value = document.get(name)
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise UnexpectedAnswer(f"{name}: expected {kind.__name__}, got {value!r:.80}")
    return value


def _agrees(what: str, expected: object, got: object) -> None:
    if got != expected:
        raise UntrueAnswer(f"{what}: expected {expected!r:.160}, got {got!r:.160}")


def _parse_receipt(document: Mapping[str, Any]) -> Receipt:
    return Receipt(
        member(document, "id", str),
        member(document, "state", str),
        member(document, "index", int),
        member(document, "height", int),
        member(document, "block_time_ms", int),
        member(document, "duplicate", bool),
        tuple(str(each) for each in document.get("missing_authorities") or ()),
    )


def receipt_of(document: Mapping[str, Any], raw: bytes) -> Receipt:
    """Parse a receipt, and check that it is for the statement that was sent."""
    receipt = _parse_receipt(document)
    _agrees("receipt: id of the statement that was sent", leaf_hash(raw).hex(), receipt.id)
    return receipt


def about_statement(document: Mapping[str, Any], raw: bytes) -> None:
    """Whether a problem is that of the statement that was sent, where it names one: a no to another is none to it."""
    if document.get("id") is not None:
        _agrees("problem: id of the statement that was sent", leaf_hash(raw).hex(), document["id"])


def _statement_in(document: Mapping[str, Any]) -> Statement:
    """The signed bytes of an answer, with which all that is said of them beside them agrees."""
    try:
        raw = base64.b64decode(member(document, "statement", str), validate=True)
    except (binascii.Error, ValueError) as error:
        raise UnexpectedAnswer("statement is not base64") from error
    statement = held_statement(raw, member(document, "id", str))
    for name, signed in (("kind", statement.kind), ("iss", statement.iss), ("sub", statement.sub)):
        if name in document:
            _agrees(f"{name} of statement {statement.id_hex[:16]}…, by its signed bytes", signed, document[name])
    return statement


def held_statement(raw: bytes, statement_id: str) -> Statement:
    """The statement that the bytes are, if they are the one of this id."""
    try:
        statement = parse_statement(raw)
    except LedgerError as error:
        raise UnexpectedAnswer(f"signed bytes are no statement that this release reads: {error}") from error
    _agrees("id of a statement, by its signed bytes", statement.id_hex, statement_id)
    return statement


def statement_record_of(document: Mapping[str, Any], statement_id: str) -> StatementRecord:
    """The statement that was asked for."""
    statement = _statement_in(document)
    _agrees("statement: id that was asked for", statement_id, statement.id_hex)
    return StatementRecord(
        statement.id_hex,
        member(document, "state", str),
        member(document, "index", int),
        member(document, "height", int),
        member(document, "block_time_ms", int),
        member(document, "cosigned_at_s", dict),
        statement.raw,
    )


def event_of(document: Mapping[str, Any], subject: str = "") -> Event:
    """An event, about `subject` if that was asked for."""
    statement = _statement_in(document)
    if subject:
        _agrees("event: subject that was asked for", subject, statement.sub)
    return Event(
        member(document, "index", int),
        statement.id_hex,
        member(document, "height", int),
        member(document, "block_time_ms", int),
        statement.kind,
        statement.iss,
        statement.sub,
        statement.raw,
    )


def record_of(document: dict[str, Any], key: str) -> dict[str, Any]:
    """The answer about the record that was asked for. What the record says is the gateway's word."""
    _agrees("record that was asked for", key, member(document, "key", str))
    member(document, "record", dict)
    return document


# ---- files that verify offline, and might be about something else


def _about(what: str, expected: str, read: Callable[[], str]) -> None:
    try:
        got = read()
    except LedgerError as error:
        raise UnexpectedAnswer(f"{what}: {error}") from error
    _agrees(f"{what} that was asked for", expected, got)


def status_proof_about(data: bytes, key: str) -> bytes:
    """A status proof of this record. Not verified."""
    from comity.ledger.state.status_proof import parse_status_proof

    _about("status proof: record", key, lambda: parse_status_proof(data).key)
    return data


def pass_about(data: bytes, mrn: str) -> bytes:
    """A crossing pass of this movement. Not verified."""
    from comity.contracts.documents.crossing_pass import parse_pass

    _about("crossing pass: movement", mrn, lambda: parse_pass(data).facts.mrn)
    return data


def certificate_about(data: bytes, mrn: str) -> bytes:
    """A crossing certificate of this movement. Not verified."""
    from comity.contracts.documents.certificate import parse_certificate

    _about("certificate: movement", mrn, lambda: parse_certificate(data).mrn)
    return data


def transparent_about(data: bytes, statement_id: str) -> bytes:
    """A statement with its receipts, of this id. Not verified."""
    from comity.ledger.tlog.receipt import parse_transparent

    _about("statement with receipts: id", statement_id, lambda: parse_transparent(data).statement.id_hex)
    return data


def bytes_of_hash(data: bytes, sha256: str, what: str) -> bytes:
    """The bytes of this hash."""
    _agrees(f"{what}: hash of the bytes", sha256, hashlib.sha256(data).hexdigest())
    return data
