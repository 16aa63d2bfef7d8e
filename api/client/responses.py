"""Parses a gateway's responses, and checks them against the request and the signed bytes in them.

Guarantees: `id`, `kind`, `iss` and `sub` of an event or a statement match its bytes. A receipt, record or document is
about the requested subject. Otherwise UntrueAnswer is raised.

Everything else is only reported by the gateway: finality, `index`, `height`, times, the content of a record and the
completeness of a list. To prove a statement or record, fetch `proof` or `status_proof` and check it with
`comity.verify`. Signatures are not checked here, because only the ledger knows who owns a key; a proof shows that the
validators checked them.
"""

import base64
import binascii
import hashlib
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from comity._api.client.errors import UnexpectedAnswer, UntrueAnswer
from comity._api.client.receipt import Receipt
from comity._api.client.usage_warnings import warn_if_incomplete
from comity._contracts.equipment.subjects import ledger_subject
from comity._contracts.kernel.trip_references import reference_of
from comity._ledger.errors import LedgerError
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import Statement, parse_statement

# ---- response types


@dataclass(frozen=True, slots=True)
class StatementRecord:
    """A statement on the log: its signed bytes `raw`, and their hash `id`.

    The gateway reports the other fields without proof. They are as in `Receipt`; `cosigned_at_s` gives each
    cosignature's Unix time.
    """

    id: str
    state: str
    index: int
    height: int
    block_time_ms: int
    cosigned_at_s: Mapping[str, int]
    raw: bytes

    @property
    def statement(self) -> Statement:
        """The parsed statement, with its issuer, subject and payload."""
        return parse_statement(self.raw)


@dataclass(frozen=True, slots=True)
class Event:
    """A final statement from the event stream.

    `id`, `kind`, `iss` (issuer) and `sub` (subject) are read from the signed bytes, `raw`. The gateway reports
    finality, `index`, `height` and `block_time_ms` without proof, and also the `version` and `state` in which the
    statement left its record, if it knows them.
    """

    index: int
    id: str
    height: int
    block_time_ms: int
    kind: str
    iss: str
    sub: str
    raw: bytes
    version: int | None = None
    state: str | None = None
    states: tuple[tuple[str, str], ...] = ()  # pairs of a state machine and its state

    @property
    def statement(self) -> Statement:
        """The parsed statement, with its payload."""
        return parse_statement(self.raw)


@dataclass(frozen=True, slots=True)
class StreamedTripEvent:
    """The end of a trip or its verdict, as the gateway reports it."""

    index: int
    mrn: str
    document: dict[str, Any]


# ---- parsing


def json_object(content: bytes | str, what: str = "answer") -> dict[str, Any]:
    """Parse a JSON object. Raises UnexpectedAnswer for anything else."""
    try:
        document = json.loads(content)
    except (ValueError, RecursionError) as error:
        raise UnexpectedAnswer(f"{what} is not json") from error
    if not isinstance(document, dict):
        raise UnexpectedAnswer(f"{what} is not a json object: got {type(document).__name__}")
    warn_if_incomplete(document)
    return document


def member[T](document: Mapping[str, Any], name: str, kind: type[T]) -> T:
    """Return a member of a JSON object. Raises UnexpectedAnswer if it is missing or has another type."""
    value = document.get(name)
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise UnexpectedAnswer(f"{name}: expected {kind.__name__}, got {value!r:.80}")
    return value


def _require_equal(what: str, expected: object, got: object) -> None:
    if got != expected:
        raise UntrueAnswer(f"{what}: expected {expected!r:.160}, got {got!r:.160}")


def parse_receipt(document: Mapping[str, Any]) -> Receipt:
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
    receipt = parse_receipt(document)
    _require_equal("receipt: id of the statement that was sent", leaf_hash(raw).hex(), receipt.id)
    return receipt


def check_problem_subject(document: Mapping[str, Any], raw: bytes) -> None:
    """Raise UntrueAnswer if a problem document names another statement than the one that was sent."""
    if document.get("id") is not None:
        _require_equal("problem: id of the statement that was sent", leaf_hash(raw).hex(), document["id"])


def _statement_in(document: Mapping[str, Any]) -> Statement:
    """Parse the statement in a response, and check that the response's other fields match it."""
    try:
        raw = base64.b64decode(member(document, "statement", str), validate=True)
    except (binascii.Error, ValueError) as error:
        raise UnexpectedAnswer("statement is not base64") from error
    statement = parse_statement_with_id(raw, member(document, "id", str))
    for name, signed in (("kind", statement.kind), ("iss", statement.iss), ("sub", statement.sub)):
        if name in document:
            _require_equal(f"{name} of statement {statement.id_hex[:16]}…, by its signed bytes", signed, document[name])
    return statement


def parse_statement_with_id(raw: bytes, statement_id: str) -> Statement:
    """Parse a statement, and check that it has the expected id."""
    try:
        statement = parse_statement(raw)
    except LedgerError as error:
        raise UnexpectedAnswer(f"the signed bytes are not a statement that this release can read: {error}") from error
    _require_equal("id of a statement, by its signed bytes", statement.id_hex, statement_id)
    return statement


def statement_record_of(document: Mapping[str, Any], statement_id: str) -> StatementRecord:
    """Parse a statement response, and check that it has the requested id."""
    statement = _statement_in(document)
    _require_equal("statement: id that was asked for", statement_id, statement.id_hex)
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
    """Parse an event, and check that it is about `subject` if one is given."""
    statement = _statement_in(document)
    if subject:
        _require_equal("event: subject that was asked for", subject, statement.sub)
    states = member(document, "states", dict) if "states" in document else {}
    return Event(
        member(document, "index", int),
        statement.id_hex,
        member(document, "height", int),
        member(document, "block_time_ms", int),
        statement.kind,
        statement.iss,
        statement.sub,
        statement.raw,
        None if document.get("version") is None else member(document, "version", int),
        None if document.get("state") is None else member(document, "state", str),
        tuple((name, member(states, name, str)) for name in states),
    )


def trip_event_of(document: dict[str, Any], subject: str = "") -> StreamedTripEvent:
    """Parse an ending or a verdict, and check that it is that of `subject` if one is given."""
    mrn = member(document, "mrn", str)
    _require_equal("event: movement that was asked for", subject or mrn, mrn)
    return StreamedTripEvent(member(document, "index", int), mrn, document)


def meant_key(document: dict[str, Any], contract: str, subject: str) -> str:
    """Return the key that a record response must have. The gateway finds a request by its carrier's reference."""
    key = member(document, "key", str)
    is_found = contract == "trip" and reference_of(key.removeprefix("trip/")) == subject
    return key if is_found else f"{contract}/{ledger_subject(contract, subject)}"


def record_of(document: dict[str, Any], key: str) -> dict[str, Any]:
    """Return a record response after checking that it has the requested key. Its content is not verified."""
    _require_equal("record that was asked for", key, member(document, "key", str))
    member(document, "record", dict)
    return document


# ---- checks that a verifiable file is about the requested subject


def _require_subject(what: str, expected: str, read: Callable[[], str]) -> None:
    try:
        got = read()
    except LedgerError as error:
        raise UnexpectedAnswer(f"{what}: {error}") from error
    _require_equal(f"{what} that was asked for", expected, got)


def check_status_proof_subject(data: bytes, key: str) -> bytes:
    """Return a status proof, unverified, after checking that it is for the record `key`."""
    from comity._ledger.state.status_proof import parse_status_proof

    _require_subject("status proof: record", key, lambda: parse_status_proof(data).key)
    return data


def check_pass_subject(data: bytes, mrn: str) -> bytes:
    """Return a crossing pass, unverified, after checking that it is for the movement `mrn`."""
    from comity._contracts.proofs.crossing_pass import parse_pass

    _require_subject("crossing pass: movement", mrn, lambda: parse_pass(data).facts.mrn)
    return data


def check_certificate_subject(data: bytes, mrn: str) -> bytes:
    """Return a crossing certificate, unverified, after checking that it is for the movement `mrn`."""
    from comity._contracts.proofs.certificate import parse_certificate

    _require_subject("certificate: movement", mrn, lambda: parse_certificate(data).mrn)
    return data


def check_transparent_statement_id(data: bytes, statement_id: str) -> bytes:
    """Return a statement with receipts, unverified, after checking its id."""
    from comity._ledger.tlog.receipt import parse_transparent

    _require_subject("statement with receipts: id", statement_id, lambda: parse_transparent(data).statement.id_hex)
    return data


def check_sha256(data: bytes, sha256: str, what: str) -> bytes:
    """Return `data` after checking that it has the expected SHA-256."""
    _require_equal(f"{what}: hash of the bytes", sha256, hashlib.sha256(data).hexdigest())
    return data
