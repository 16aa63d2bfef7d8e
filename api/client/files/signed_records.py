"""Erasure requests and legal holds as a gateway lists them: who signs them, and whether a listed one is authentic."""

import base64
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypedDict

from comity._api.client.sdk.record import Record
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, verify_statement

if TYPE_CHECKING:
    from comity._api.client.http import Client


class _Scope(TypedDict):
    iss: str
    subject: str
    authority: str
    now_s: int
    genesis_sha256: bytes | None


@dataclass(frozen=True, slots=True)
class Signatory:
    """An officer or registrar at one gateway. `ledger_of` is asked for the ledger just before each signature."""

    client: Client
    participant: str
    key: PrivateKey
    ledger_of: Callable[[Client], bytes | None]

    def scope(self, subject: str) -> _Scope:
        """Return the arguments that every off-ledger statement for this gateway is signed with."""
        return _Scope(
            iss=self.participant,
            subject=subject,
            authority=self.client.status()["authority"],
            now_s=int(time.time()),
            genesis_sha256=self.ledger_of(self.client),
        )


class SignedRecord(Record):
    id: str
    subject: str
    by: str
    time_ms: int
    statement: str


@dataclass(frozen=True, slots=True)
class CheckedRecord[R: SignedRecord]:
    """A listed record. It is authentic if it matches its statement, and a key enrolled for its issuer signed that."""

    record: R
    is_authentic: bool


def check_records[R: SignedRecord](
    client: Client, records: Iterable[R], parse: Callable[[bytes], tuple[Statement, Mapping[str, Any]]]
) -> list[CheckedRecord[R]]:
    """Check each record. `parse` returns a statement, and the further members that its record must have."""
    keys: dict[str, dict[str, str]] = {}

    def is_authentic(record: R) -> bool:
        try:
            statement, members = parse(base64.b64decode(record.statement, validate=True))
            signed = {"id": statement.id_hex, "subject": statement.sub, "by": statement.iss, **members}
            if any(record.json.get(name) != value for name, value in signed.items()):
                return False
            if statement.iss not in keys:
                enrolled = client.participant(statement.iss)["record"]["keys"]
                keys[statement.iss] = {each["kid"]: each["cose_key"] for each in enrolled}
            key = PublicKey.from_cose_key(bytes.fromhex(keys[statement.iss][statement.kid.hex()]))
            verify_statement(statement, key)
        except LedgerError, KeyError, ValueError:
            return False
        return True

    return [CheckedRecord(each, is_authentic(each)) for each in records]


def in_hex(hashes: Iterable[bytes] | None) -> list[str] | None:
    return None if hashes is None else [each.hex() for each in hashes]
