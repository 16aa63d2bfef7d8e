"""Who a connection signs as, whom it trusts, and what it has signed without learning the result. No network is used."""

from __future__ import annotations

import functools
import hashlib
import inspect
import os
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Generic, TypeVar

from comity.api.attachments.kinds import PHOTO
from comity.api.client._sdk.payloads import SealReading
from comity.api.client.request_driver import TokenSigner
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.payloads import validate_signable
from comity.ledger import cbor
from comity.ledger.algorithms import PrivateKey
from comity.ledger.binding import genesis_sha256_of
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.keys.loader import private_key
from comity.ledger.statement import CTI_BYTES, Statement, is_participant_id, sign_statement
from comity.ledger.tlog.policy import is_trust_file, parse_policy
from comity.ledger.tlog.trust import parse_trust_file

R = TypeVar("R")
Payload = Mapping[str, Any]
KeySource = PrivateKey | str | os.PathLike[str]
TrustSource = bytes | str | os.PathLike[str]


class Statements(Generic[R]):
    """The base of the generated methods. Each passes its kind of statement and its arguments to `act`."""

    def __init__(self, subject: str, act: Callable[[str, str, Payload], R]) -> None:
        self.subject = subject
        self._act = act

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        if Statements in cls.__bases__:
            for name, method in inspect.getmembers(cls, inspect.isfunction):
                if not name.startswith("_"):
                    setattr(cls, name, _with_payload_errors(method))

    def _statement(self, kind: str, arguments: Payload) -> R:
        given = {name: value for name, value in arguments.items() if name != "self" and value is not None}
        return self._act(kind, self.subject, given)


def _with_payload_errors(method: Callable[..., R]) -> Callable[..., R]:
    """Report a wrong or missing keyword as any other bad field. `**fields` would hide it from type checkers."""

    @functools.wraps(method)
    def checked(*positional: object, **given: object) -> R:
        fields = {name: each for name, each in inspect.signature(method).parameters.items() if name != "self"}
        for name in given:
            if name not in fields:
                expected = f"one of {', '.join(fields)}" if fields else "no field"
                raise PayloadError(Outcome.PAYLOAD_FIELD_UNKNOWN, name, f"unknown field: expected {expected}")
        for name, each in fields.items():
            if each.default is each.empty and name not in given:
                raise PayloadError(Outcome.PAYLOAD_FIELD_MISSING, name, "expected the field, got none")
        return method(*positional, **given)

    return checked


def intact(seal: str) -> SealReading:
    """Return the reading of a seal that was found intact."""
    return {"id": seal, "state": "intact"}


def broken(seal: str) -> SealReading:
    """Return the reading of a seal that was found broken."""
    return {"id": seal, "state": "broken"}


def payload_of(kind: str, subject: str, arguments: Payload) -> Payload:
    """Return the payload, with the hash of a `photo` in its place. Raises PayloadError if no contract would take it."""
    payload = dict(arguments)
    if (photo := payload.pop("photo", None)) is not None:
        if "photo_sha256" in payload:
            raise PayloadError(Outcome.PAYLOAD_FIELD_UNKNOWN, "photo", "expected it or photo_sha256, got both")
        payload["photo_sha256"] = _photo_sha256(photo)
    validate_signable(kind, subject, payload)
    return payload


def _photo_sha256(photo: object) -> bytes:
    try:
        if not isinstance(photo, bytes) or len(photo) > PHOTO.max_bytes:
            raise Malformed("bad_photo", f"expected the bytes of a JPEG file, at most {PHOTO.max_bytes}")
        PHOTO.check(photo)
    except Malformed as error:
        raise PayloadError(Outcome.PAYLOAD_FIELD_WRONG_TYPE, "photo", str(error.args[0])) from error
    return hashlib.sha256(photo).digest()


class Identity:
    """A participant with its key, on the ledger that a trust file names."""

    def __init__(self, participant: str, key: KeySource, trust: TrustSource, authority: str | None) -> None:
        if not is_participant_id(participant):
            raise Misuse(f"participant: expected an id such as kz/truck/t-001, got {participant!r:.80}")
        self.participant = participant
        self.trust = trust if isinstance(trust, bytes) else Path(trust).read_bytes()
        self.policy = parse_policy(self.trust).present()
        if not is_trust_file(self.trust):
            raise Misuse("trust: expected a trust file, such as kz-kgd.trust, got a policy, which names no ledger")
        file = parse_trust_file(self.trust)
        self._ledger = genesis_sha256_of(file.genesis.encode())
        self._key = private_key(os.fspath(key)) if isinstance(key, str | os.PathLike) else key
        self.tokens = TokenSigner(
            self._key,
            participant=participant,
            origin=file.genesis.origin,
            authority=authority or file.authority,
            genesis_sha256=self._ledger,
        )

    def sign(self, kind: str, subject: str, arguments: Payload) -> Statement:
        return sign_statement(
            self._key,
            kind=kind,
            iss=self.participant,
            sub=subject,
            iat_s=int(time.time()),
            cti=os.urandom(CTI_BYTES),
            payload=payload_of(kind, subject, arguments),
            genesis_sha256=self._ledger,
        )


class Unconfirmed:
    """The statements that may or may not be on the ledger. A call with the same arguments sends its one again."""

    def __init__(self) -> None:
        self._by_call: dict[tuple[str, str, bytes], Statement] = {}

    def all(self) -> tuple[Statement, ...]:
        return tuple(self._by_call.values())

    def find(self, kind: str, subject: str, payload: Payload) -> Statement | None:
        return self._by_call.get((kind, subject, cbor.encode(payload)))

    def add(self, statement: Statement) -> None:
        self._by_call.setdefault(_call_of(statement), statement)

    def discard(self, statement: Statement) -> None:
        if self._by_call.get(_call_of(statement)) == statement:
            self._by_call.pop(_call_of(statement), None)


def _call_of(statement: Statement) -> tuple[str, str, bytes]:
    return statement.kind, statement.sub, cbor.encode(statement.payload)
