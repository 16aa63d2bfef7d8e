"""Verifies a proposal before a registrar approves it, against the signed statement that proposed it.

Each field that the gateway shows is compared with the statement, and the statement's signature is verified. The
proposer's key comes from the gateway, unless the registrar supplies it (`--signed-by`); then the gateway need not be
trusted.
"""

import json
from typing import Any

from comity._contracts.governance.changes import change_of
from comity._contracts.governance.payloads import SCHEMAS
from comity._contracts.governance.views import change_view
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement, verify_statement


class ProposalMismatch(Exception):
    """The proposal differs from what its proposer signed, and must not be approved. The message names the
    difference.
    """


def check_proposal(client: Any, proposal_id: str, record: dict[str, Any], signer: PublicKey | None) -> None:
    """Raise NotWhatWasProposed unless the record matches its proposing statement and the proposer signed that.

    `signer` is the proposer's key. If it is None, the key is fetched from the gateway.
    """
    try:
        statement = parse_statement(client.statement(record["proposal"]).raw)
        payload: Any = statement.payload
        SCHEMAS["propose"].check("", payload)
    except (LedgerError, PayloadError) as error:
        raise ProposalMismatch(f"the gateway has no valid proposing statement: {error}") from error
    for what, expected, got in (
        ("id of the statement", record["proposal"], statement.id.hex()),
        ("kind", "governance.propose", statement.kind),
        ("proposal", proposal_id, statement.sub),
        ("title", payload["title"], record["title"]),
        ("height", payload.get("height"), record["not_before_height"]),
        ("changes", [change_view(change_of(entry)) for entry in payload["changes"]], record["changes"]),
        ("proposer", statement.iss, record["approvals"][0]["by"] if record["approvals"] else None),
    ):
        if _canonical_json(expected) != _canonical_json(got):
            raise ProposalMismatch(
                f"the gateway shows a different {what} than the proposing statement: try another gateway; "
                f"expected {expected}, got {got}"
            )
    _check_signature(statement, signer if signer is not None else _registered_key(client, statement))


def _canonical_json(value: Any) -> str:
    """Serialise a value for strict comparison: unlike in Python, `true`, 1.0 and 1 all differ."""
    return json.dumps(value, sort_keys=True)


def _registered_key(client: Any, statement: Statement) -> PublicKey:
    """Fetch from the registry the key whose thumbprint the statement names."""
    shown = client.participant(statement.iss)["record"]["keys"]
    found = next((each for each in shown if each["kid"] == statement.kid.hex()), None)
    if found is None:
        raise ProposalMismatch(f"{statement.iss} has no key {statement.kid.hex()}, which the statement names")
    try:
        return PublicKey.from_canonical_cose_key(bytes.fromhex(found["cose_key"]))
    except (LedgerError, ValueError) as error:
        raise ProposalMismatch(f"the gateway has no valid key for {statement.iss}: {error}") from error


def _check_signature(statement: Statement, key: PublicKey) -> None:
    if key.kid != statement.kid:
        raise ProposalMismatch(
            f"{statement.iss} has signed with another key: expected {key.kid.hex()}, got {statement.kid.hex()}"
        )
    try:
        verify_statement(statement, key)
    except LedgerError as error:
        raise ProposalMismatch(f"{statement.iss} has not signed it: {error}") from error


def read_proposed(raw: bytes, signer: PublicKey) -> tuple[Statement, list[dict[str, Any]]]:
    """Parse a proposing statement and verify its signature. Return it and its changes, in the gateway's JSON form."""
    try:
        statement = parse_statement(raw)
        payload: Any = statement.payload
        if statement.kind != "governance.propose":
            raise ProposalMismatch(f"expected governance.propose, got {statement.kind}")
        SCHEMAS["propose"].check("", payload)
    except (LedgerError, PayloadError) as error:
        raise ProposalMismatch(f"is not a valid proposing statement: {error}") from error
    _check_signature(statement, signer)
    return statement, [change_view(change_of(entry)) for entry in payload["changes"]]
