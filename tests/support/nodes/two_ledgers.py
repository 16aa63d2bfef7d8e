"""Statements of every kind, for tests that replay them from a rehearsal on a live ledger with the same keys."""

import secrets
import time

from comity._contracts.catalogue import CONTRACTS
from comity._ledger.statement import sign_statement

REGISTRAR = "kz-kgd/registrar"
KINDS = sorted({f"{name}.{event}" for (name, _), contract in CONTRACTS.items() for event in contract.schemas})


def signed(key, genesis_sha256, kind, sub="kz/truck/t-9", payload=None, iss=REGISTRAR, cti=None):
    return sign_statement(
        key,
        kind=kind,
        iss=iss,
        sub=sub,
        iat_s=int(time.time()),
        cti=cti or secrets.token_bytes(16),
        payload=payload or {},
        genesis_sha256=genesis_sha256,
    )
