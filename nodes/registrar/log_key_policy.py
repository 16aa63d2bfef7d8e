"""Builds the policy file that follows from a governance decision: a new log key, or extra cosigners.

The gateway need not be trusted. The changes come from its trust file, verified from the genesis record on. If the
validators have not signed a key history yet, the proposing statement and every other authority's approval are verified
with the old policy file. A newer decision that the gateway hides cannot be detected.
"""

from dataclasses import replace
from typing import Any

from comity._api.client.following import authority_of, present_trust
from comity._contracts.governance.changes import Fields, change_of, fields_of, topic_of
from comity._contracts.governance.extra_cosigners import TOPIC
from comity._contracts.governance.payloads import CHANGE_3, propose_schema
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.agreed_cosigners import parse_agreed, with_agreed
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Role
from comity._ledger.tlog.policy import format_policy, is_trust_file, parse_policy
from comity._ledger.tlog.proof_check import Verdict, check_proof
from comity._ledger.tlog.signed_changes import verify_chain
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, trust_policy
from comity._nodes.config import ConfigError
from comity._nodes.validator.membership.member_policy import (
    extra_cosigners,
    policy_of_members,
    requires_several_cosigners,
)

PROOF_WAIT_S = 10.0


class UnprovenPolicy(Exception):
    """The gateway's data does not prove the decision. The message names what is missing."""


def policy_of_decisions(
    client: Any, genesis_raw: bytes, known_policy: bytes, authority: str, *, further: bool = False
) -> str:
    """Return the text of the current policy file; with `further`, include the extra cosigners. Raises PolicyRefused."""
    try:
        genesis = Genesis.decode(genesis_raw)
        text = _policy_of_history(client, genesis, known_policy, authority, further)
        if text is not None:
            return text
        notes = [note.encode() for note in client.membership()["changes"]]
        register = verify_chain(genesis, notes)[-1]
    except LedgerError as error:
        raise UnprovenPolicy(f"the genesis record or the membership changes are invalid: {error}") from error
    log_keys = [
        each
        for each in client.governance()["keys"]
        if (each["authority"], each["kind"]) == (authority, "log_key") and not each["waiting"]
    ]
    present = next((each.log_key for each in genesis.authorities if each.name == authority), None)
    if present is None or not log_keys:
        raise UnprovenPolicy(
            f"{authority} is not an authority in the genesis record, or the gateway lists no key for it"
        )
    for each in log_keys:
        if each["proposal"] is not None:
            present = _verified_log_key(client, genesis, known_policy, authority, each["proposal"], present)
    if present.hex() != log_keys[-1]["value"]:
        raise UnprovenPolicy(
            f"expected the log key {present.hex()} as decided, the gateway shows {log_keys[-1]['value']}"
        )
    try:
        # Keep the old policy's quorum rule with the new key.
        majority = requires_several_cosigners(parse_policy(known_policy))
        text = policy_of_members(genesis, authority, register.of(Role.VOTER), present, majority=majority)
        if further:
            agreed = parse_agreed(_verified_cosigners(client, genesis, known_policy))
            text = format_policy(with_agreed(parse_policy(text.encode()), agreed)).decode()
        return text
    except (ConfigError, LedgerError) as error:
        raise UnprovenPolicy(str(error)) from error


def _policy_of_history(client: Any, genesis: Genesis, known: bytes, authority: str, further: bool) -> str | None:
    """Return the policy by the gateway's key history; None if it has none. Raises PolicyRefused, LedgerError."""
    if all(each.name != authority for each in genesis.authorities):
        raise UnprovenPolicy(f"{authority} is not an authority in the genesis record")
    held = TrustFile(genesis, authority)
    if is_trust_file(known) and trust_policy(known).genesis == genesis:
        held = replace(trust_policy(known).trust, authority=authority, further=further)
    found = present_trust(client, held)
    if found is None and held.history_note:
        raise UnprovenPolicy("the gateway's key history lacks a change: try again, or use another gateway")
    if found is None:
        return None
    if authority_of(found, known) is None:
        raise UnprovenPolicy("the old policy names no log key that this network ever had")
    log_key = TrustPolicy(found).logs[0].key.public_key
    voters = found.registers[-1].of(Role.VOTER)
    text = policy_of_members(
        genesis, authority, voters, log_key, majority=requires_several_cosigners(parse_policy(known))
    )
    if not further:
        return text
    agreed = found.history.about(TOPIC)
    if not agreed or not agreed[-1].value:
        raise _none_agreed(client.governance())
    return format_policy(with_agreed(parse_policy(text.encode()), parse_agreed(agreed[-1].value.decode()))).decode()


def _none_agreed(governed: dict[str, Any]) -> UnprovenPolicy:
    for each in governed.get("approved", ()):
        if TOPIC in each["topics"]:
            return UnprovenPolicy(
                f"{each['id']} is approved, but its extra cosigners take effect at height "
                f"{each['effect_height']}: repeat the command then"
            )
    return UnprovenPolicy("the authorities have agreed on no extra cosigners: omit --further")


def _verified_cosigners(client: Any, genesis: Genesis, policy: bytes) -> str:
    """Return the extra cosigners that both authorities agreed on, after verifying the decision."""
    governed = client.governance()
    shown = governed.get("further_cosigners")
    if shown is None:
        raise _none_agreed(governed)
    text = _change(client, genesis, policy, shown["proposal"], TOPIC)["to"]
    if text != shown["text"]:
        raise UnprovenPolicy(f"{shown['proposal']}: proposes different extra cosigners than the gateway shows")
    return str(text)


def _verified_log_key(
    client: Any, genesis: Genesis, policy: bytes, authority: str, proposal_id: str, before: bytes
) -> bytes:
    """Return the log key with which a proposal replaced `before`, after verifying the decision."""
    fields = _change(client, genesis, policy, proposal_id, f"log_key/{authority}")
    if fields["from"] != before:
        raise UnprovenPolicy(f"{proposal_id}: replaces {fields['from'].hex()}, expected {before.hex()}")
    key: bytes = fields["to"]
    return key


def _change(client: Any, genesis: Genesis, policy: bytes, proposal_id: str, topic: str) -> Fields:
    """Return the change to `topic` made by a proposal in force, after verifying every authority's statement."""
    record = client.proposal(proposal_id)["record"]
    if record["state"] != "in_force":
        raise UnprovenPolicy(f"{proposal_id}: expected a proposal that is in force, got {record['state']}")
    approvals = [_verified_statement(client, policy, each["statement"], proposal_id) for each in record["approvals"]]
    if not approvals:
        raise UnprovenPolicy(f"{proposal_id}: the gateway shows no statement that approves it")
    proposed, *approved = approvals
    if proposed.kind != "governance.propose" or any(
        each.kind != "governance.approve" or each.payload.get("proposal") != proposed.id for each in approved
    ):
        raise UnprovenPolicy(f"{proposal_id}: the statements do not propose and approve the same proposal")
    sides = {each.iss.partition("/")[0] for each in approvals}
    missing = [each.name for each in genesis.authorities if not sides & {each.name, each.country.lower()}]
    if missing:
        raise UnprovenPolicy(f"{proposal_id}: no statement of {', '.join(missing)} is shown")
    payload: Any = proposed.payload
    try:
        propose_schema(CHANGE_3).check("", payload)
    except PayloadError as error:
        raise UnprovenPolicy(f"{proposal_id}: the proposing statement has an invalid payload: {error}") from error
    for change in map(change_of, payload["changes"]):
        if topic_of(change) == topic:
            return fields_of(change)
    raise UnprovenPolicy(f"{proposal_id}: proposes nothing about {topic}")


def _verified_statement(client: Any, policy: bytes, statement_id: str, proposal_id: str) -> Statement:
    """Fetch a statement about the proposal, and verify under the policy that it is on the log."""
    raw = client.statement(statement_id).raw
    further = bool(extra_cosigners(parse_policy(policy)))
    report = check_proof(policy, client.proof(statement_id, wait_s=PROOF_WAIT_S, further=further), raw)
    if not report.holds:
        why = next(each.detail for each in report.checks if each.verdict is Verdict.FAILS)
        if further:
            why += "; if an extra cosigner has left, use the old policy file without extra cosigners"
        raise UnprovenPolicy(f"{proposal_id}: statement {statement_id} is not proved by the old policy: {why}")
    statement = parse_statement(raw)
    if statement.sub != proposal_id or statement.id.hex() != statement_id:
        raise UnprovenPolicy(f"{proposal_id}: statement {statement_id} is not about this proposal")
    return statement
