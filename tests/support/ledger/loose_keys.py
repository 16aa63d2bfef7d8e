"""COSE_Keys in the non-canonical encoding that earlier releases accepted: `true` in place of 1."""

from typing import Any

from comity._ledger.algorithms import PublicKey
from comity._ledger.cbor import decode, encode


def spelled_loosely(key: PublicKey) -> bytes:
    members: Any = decode(key.cose_key)
    return encode({label: True if value == 1 else value for label, value in members.items()})
