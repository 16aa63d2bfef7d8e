"""Who a connection signs as, and whom it trusts. No network is used."""

import functools
import hashlib
import inspect
import os
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from comity._api.client.request_driver import TokenSigner
from comity._api.client.sdk.fields import ASSIGN_IMPORT, IN_THE_OPEN, LATEST, missing_fields, refuse_missing, with_fix
from comity._api.client.sdk.payloads import SealReading
from comity._api.client.sender.files import with_files
from comity._api.client.sender.trust import FollowedTrust
from comity._api.client.typed_identifiers import canonical_subject, with_canonical_identifiers
from comity._api.documents.attachments.kinds import PHOTO
from comity._contracts.equipment.subjects import ledger_subject
from comity._contracts.escort.telemetry import Fix
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import SCHEMAS, validate_signable
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.errors import LedgerError, Malformed, Misuse
from comity._ledger.keys.loader import parse_key_location, private_key
from comity._ledger.paths import is_file
from comity._ledger.statement import CTI_BYTES, Statement, is_participant_id, sign_statement
from comity._ledger.tlog.policy import is_trust_file, parse_policy
from comity._ledger.tlog.trust import parse_trust_file

IDEMPOTENCY_KEY = "idempotency_key"
Payload = Mapping[str, Any]
KeySource = PrivateKey | str | os.PathLike[str]
TrustSource = bytes | str | os.PathLike[str]


class Statements[R]:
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
        return self._act(kind, self.subject, stated_arguments(arguments))


def stated_arguments(arguments: Payload) -> Payload:
    """Return those of a generated method's local variables that its caller has given."""
    return {name: value for name, value in arguments.items() if name != "self" and value is not None}


def _with_payload_errors[R](method: Callable[..., R]) -> Callable[..., R]:
    """Report a wrong or missing keyword as any other bad field. `**fields` would hide it from type checkers."""

    @functools.wraps(method)
    def checked(*positional: object, **given: object) -> R:
        fields = {name: each for name, each in inspect.signature(method).parameters.items() if name != "self"}
        for name in given:
            if name not in fields:
                expected = f"one of {', '.join(fields)}" if fields else "no field"
                raise PayloadError(Outcome.PAYLOAD_FIELD_UNKNOWN, name, f"unknown field: expected {expected}")
        refuse_missing([name for name, each in fields.items() if each.default is each.empty and name not in given])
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
    payload = {name: value for name, value in arguments.items() if name not in (IDEMPOTENCY_KEY, IN_THE_OPEN)}
    payload = with_canonical_identifiers(kind, payload)
    if kind == ASSIGN_IMPORT:
        payload.pop(LATEST, None)
    if kind.startswith("escort."):
        payload = with_fix(payload)
    if isinstance(fix := payload.get("fix"), Fix):
        payload["fix"] = {name: value for name, value in fix._asdict().items() if value is not None}
    if (photo := payload.pop("photo", None)) is not None:
        if "photo_sha256" in payload:
            raise PayloadError(Outcome.PAYLOAD_FIELD_UNKNOWN, "photo", "expected it or photo_sha256, got both")
        payload["photo_sha256"] = _photo_sha256(photo)
    try:
        validate_signable(kind, ledger_subject(kind, subject), payload)
    except PayloadError as error:
        if error.outcome is Outcome.PAYLOAD_FIELD_MISSING:
            refuse_missing(list(missing_fields(SCHEMAS[kind], payload)))
        raise
    return payload


def _photo_sha256(photo: object) -> bytes:
    try:
        if not isinstance(photo, bytes) or len(photo) > PHOTO.max_bytes:
            got = len(photo) if isinstance(photo, bytes) else type(photo).__name__
            raise Malformed("bad_photo", f"expected the bytes of a JPEG file, at most {PHOTO.max_bytes}, got {got}")
        PHOTO.check(photo)
    except Malformed as error:
        raise PayloadError(Outcome.PAYLOAD_FIELD_WRONG_TYPE, "photo", str(error.args[0])) from error
    return hashlib.sha256(photo).digest()


class Identity:
    """A participant with its key, on the ledger that a trust file names."""

    def __init__(
        self, participant: str, key: KeySource, trust: TrustSource, authority: str | None, folder: Path | None = None
    ) -> None:
        if not is_participant_id(participant):
            raise Misuse(f"participant: expected an id such as kz/truck/t-001, got {participant!r:.80}")
        self.participant = participant
        data = trust if isinstance(trust, bytes) else Path(trust).read_bytes()
        parse_policy(data)
        if not is_trust_file(data):
            raise Misuse("trust: expected a trust file, such as kz-kgd.trust, got a policy, which names no ledger")
        file = parse_trust_file(data)
        self.genesis_sha256 = genesis_sha256_of(file.genesis.encode())
        self.authority = authority or file.authority
        self.founded_ms = file.genesis.time_ms
        self.trust = FollowedTrust(data, folder)
        place = parse_key_location(os.fspath(key)) if isinstance(key, str | os.PathLike) else None
        self._key_file = place.absolute() if isinstance(place, Path) and is_file(place) else None
        self._key_version = self._version()
        self._key = private_key(os.fspath(key)) if isinstance(key, str | os.PathLike) else key
        self.tokens = TokenSigner(
            self._key,
            participant=participant,
            origin=file.genesis.origin,
            authority=self.authority,
            genesis_sha256=self.genesis_sha256,
        )
        self.tokens._present_key = lambda: self.key

    def _version(self) -> tuple[int, int, int] | None:
        found = self._key_file and self._key_file.stat()
        return (found.st_ino, found.st_size, found.st_mtime_ns) if found else None

    @property
    def key(self) -> PrivateKey:
        """The present key. A key file is read again when it changes."""
        with suppress(OSError, LedgerError):  # while it is being replaced, the old key stays in use
            if (version := self._version()) != self._key_version:
                self._key, self._key_version = private_key(str(self._key_file)), version
        return self._key

    def sign(self, kind: str, subject: str, arguments: Payload, at_s: float | None = None) -> Statement:
        """Return the signed statement, which carries its photo and its idempotency key. By default it is dated now."""
        subject = canonical_subject(kind, subject)
        statement = sign_statement(
            self.key,
            kind=kind,
            iss=self.participant,
            sub=ledger_subject(kind, subject),
            iat_s=int(time.time() if at_s is None else at_s),
            cti=seed_of(arguments.get(IDEMPOTENCY_KEY)),
            payload=payload_of(kind, subject, arguments),
            genesis_sha256=self.genesis_sha256,
        )
        return with_files(statement, [arguments.get("photo")], arguments.get(IDEMPOTENCY_KEY))


def seed_of(idempotency_key: object) -> bytes:
    if idempotency_key is None:
        return os.urandom(CTI_BYTES)
    if not isinstance(idempotency_key, str) or not idempotency_key.isprintable() or not 0 < len(idempotency_key) <= 255:
        raise Misuse(f"idempotency_key: expected 1 to 255 printable characters, got {idempotency_key!r:.80}")
    return hashlib.sha256(b"comity.idempotency.v1 " + idempotency_key.encode()).digest()[:CTI_BYTES]
