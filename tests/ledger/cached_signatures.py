"""Cached signature checks, for tests that audit the same few hundred statements many times."""

from functools import cache

from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement, verify_statement
from comity._ledger.tlog.entry import parse_entry


@cache
def remembered_outcome(raw: bytes, cose_key: bytes) -> Untrue | None:
    statement = parse_entry(raw)
    try:
        if isinstance(statement, Statement):
            verify_statement(statement, PublicKey.from_cose_key(cose_key))
    except Untrue as error:
        return error
    return None


def remembered(statement: Statement, key: PublicKey) -> None:
    outcome = remembered_outcome(statement.raw, key.cose_key)
    if outcome is not None:
        raise Untrue(outcome.code, outcome.args[0])
