"""Verifies transparent statements, receipts, status proofs and crossing passes, and reports each check.

Every check that can run is run. If an earlier failure prevents a check, the result says what is missing. Invalid input
never raises an exception.

The rules are those of `ledger.tlog.receipt`, `ledger.state.status_proof` and `contracts.proofs.crossing_pass`.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn, parse_participant_id, parse_ucr
from comity._contracts.official_documents.ids import parse_document_id
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.proofs import crossing_pass
from comity._contracts.proofs.assessment.proofs import assess_pass, assess_statement, assess_status
from comity._contracts.proofs.crossing_pass import (
    GOING_BACK,
    MAX_DANGERS,
    CrossingPass,
    PassFacts,
    SignedBytes,
    check_seen,
    check_time,
    goods_objections,
    objections,
    parse_known_part,
    verify_pass_signatures,
)
from comity._contracts.proofs.freshness.check import compare_with_ledger
from comity._contracts.proofs.later_formats import not_verified
from comity._contracts.proofs.pass_baseline import baseline_view
from comity._contracts.proofs.pass_code import decode_pass_code
from comity._contracts.proofs.statement_facts import statement_facts
from comity._contracts.proofs.verifier_types import CheckList, Context, Verification
from comity._ledger import time_format
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import inclusion_root, leaf_hash
from comity._ledger.state.stateproof import verify_state_proof
from comity._ledger.state.status_proof import StatusProof, parse_status_proof, verify_block_record
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.attestation import period_of
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy, QuorumResult, parse_policy
from comity._ledger.tlog.proof_check import NOT_CHECKED as OF_A_STATEMENT
from comity._ledger.tlog.proof_check import Verdict
from comity._ledger.tlog.receipt import (
    TransparentStatement,
    parse_receipt,
    parse_transparent,
    verify_receipts,
    without_unprotected_header,
)

VERIFICATION_ERRORS = (Malformed, Untrue)
RECEIPT_NOT_CHECKED = (
    *OF_A_STATEMENT,
    "when it was written to the ledger: a receipt has no time; the tlog-proof has the times of both sides",
    "its number, and the size of the ledger: a receipt signs only the root; a tlog-proof proves both",
)
STATUS_NOT_CHECKED = (
    "whether the record has changed since the checkpoint: ask for a new proof, and compare",
    "what is not on the ledger: hidden fields, and everything that was never sent",
)
PASS_NOT_CHECKED = (
    "what happened since it was signed: a gate without a network learns of a suspension when the pass has expired",
    "whether it was shown before, here or at another gate: keep a list of the passes let through until they expire",
)
FURTHER_DANGERS = f"further dangerous goods: a pass lists at most {MAX_DANGERS}; read the declarations"
_VEHICLE_NOT_CHECKED = "that the vehicle before you is the one in the pass: read its plate, and give it with --vehicle"
_LOAD_NOT_CHECKED = (
    "that its containers and seals are those in the pass: read them, and give them with --container, --seal"
)
_SECONDS = "%Y-%m-%d %H:%M:%SZ"
_KEY_NOT_CHECKED = "that the truck has its key: a challenge that it signs would show it"


def time_text(at_s: int) -> str:
    return time_format.time_text(at_s, _SECONDS)


def _policy(checks: CheckList, context: Context) -> Policy | None:
    try:
        policy = parse_policy(context.policy)
    except Malformed as error:
        checks.fails("policy", error)
        return None
    checks.holds("policy", policy.told)
    return policy.present() if context.present else policy


# --- transparent statement -------------------------------------------------------------------------------------------


def check_transparent(data: bytes, context: Context) -> Verification:
    """Verify a statement with its attached COSE receipts."""
    checks = CheckList()
    policy = _policy(checks, context)
    transparent = None
    try:
        transparent = parse_transparent(data)
        checks.holds("statement", _describe_statement(transparent.statement))
    except Malformed as error:
        without = " (a statement by itself proves nothing: fetch its receipts or its proof)" if _is_bare(data) else ""
        checks.fails("statement", f"{error}{without}", error.code)
    return check_receipts("transparent-statement", checks, transparent, policy)


def check_receipt(data: bytes, context: Context) -> Verification:
    """Verify a single receipt for the statement in `context`. One receipt is enough only if the policy allows it."""
    checks = CheckList()
    policy = _policy(checks, context)
    receipt = statement = None
    try:
        receipt = parse_receipt(data)
        checks.holds("receipt", f"in the name of {receipt.signer}, for {receipt.origin}")
    except Malformed as error:
        checks.fails("receipt", error)
    if context.statement is None:
        checks.fails("statement", "a receipt needs its statement, which is a separate file: name it")
    else:
        try:
            statement = parse_statement(without_unprotected_header(context.statement))
            checks.holds("statement", _describe_statement(statement))
        except Malformed as error:
            checks.fails("statement", error)
    transparent = None if receipt is None or statement is None else TransparentStatement(statement, (receipt,))
    return check_receipts("receipt", checks, transparent, policy)


def _describe_statement(statement: Statement) -> str:
    return f"{statement.kind} about {statement.sub}, by {statement.iss}, dated {time_text(statement.iat_s)} by it"


def _is_bare(data: bytes) -> bool:
    with suppress(Malformed):
        parse_statement(data)
        return True
    return False


def check_receipts(
    kind: str, checks: CheckList, transparent: TransparentStatement | None, policy: Policy | None
) -> Verification:
    """Check the receipts. The result has their tree and, if retired validators signed them, the end of their period."""
    found = Verification(kind, checks.made, RECEIPT_NOT_CHECKED, _transparent_facts(transparent))
    if transparent is None or policy is None:
        checks.not_reached("receipts", "a policy and a statement with its receipts")
        checks.not_reached("quorum", "receipts")
        return found
    policy, end = period_of(policy, [receipt.kid for receipt in transparent.receipts])
    leaf = leaf_hash(transparent.statement.raw)
    tree = None
    try:
        names = verify_receipts(transparent.receipts, leaf, policy)
        if any(names):
            # One tree in the ledger is enough: it contains the statement.
            first = next(each for each, name in zip(transparent.receipts, names, strict=True) if name is not None)
            tree = Checkpoint(first.origin, first.size, inclusion_root(first.index, first.size, leaf, first.hashes))
        if end is not None and tree is not None:
            end.check_tree("the receipt", tree.size, tree.root)
            end.check_statement(transparent.statement.iat_s)
    except VERIFICATION_ERRORS as error:
        checks.fails("receipts", error)
        checks.not_reached("quorum", "valid receipts")
        return found
    signed = [name for name in names if name is not None]
    strangers = names.count(None)
    # Prefer the origin of a known key: a receipt of an unknown key may be for another log.
    known = (each.origin for each, name in zip(transparent.receipts, names, strict=True) if name is not None)
    origin = next(known, transparent.receipts[0].origin)
    by = ", ".join(signed) or "nobody that the policy knows"
    unknown = f"; {strangers} of unknown keys" if strangers else ""
    checks.holds("receipts", f"by {by}: an entry of {origin}{unknown}")
    _check_quorum(checks, policy, tuple(signed))
    found.tree, found.pin = tree, end
    if found.holds:
        found.assessment = assess_statement(transparent.statement, dict.fromkeys(signed, 0))
    return found


def _check_quorum(checks: CheckList, policy: Policy, signed: tuple[str, ...]) -> None:
    from comity._ledger.tlog.attestation import check_quorum

    try:
        check_quorum(policy, signed)
        checks.holds("quorum", f"{policy.quorum}: signed by {', '.join(signed)}")
    except Untrue as error:
        checks.fails("quorum", error)


def _transparent_facts(transparent: TransparentStatement | None) -> dict[str, Any]:
    if transparent is None:
        return {}
    return {
        "statement": statement_facts(transparent.statement),
        # Index and size are left out, because they are not signed.
        "receipts": [{"signer": each.signer, "origin": each.origin} for each in transparent.receipts],
    }


# --- status proof ----------------------------------------------------------------------------------------------------

# The display name of the records under each key prefix.
_RECORD_KINDS = {"declaration": "declaration", "escort": "movement", "registry": "participant", "document": "document"}
# The parser of each prefix's record names. Absence can be proven only for a valid name.
_NAMES: dict[str, Callable[[str], object]] = {
    "declaration": parse_ucr,
    "escort": parse_mrn,
    "registry": parse_participant_id,
    "document": parse_document_id,
}


def check_status_proof(data: bytes, context: Context) -> Verification:
    """Verify a status proof: the value, or the absence, of one record in the state."""
    from comity._contracts.proofs.record_shapes import has_unknown_field

    checks = CheckList()
    policy = _policy(checks, context)
    proof = None
    try:
        parsed = parse_status_proof(data)
        _check_key(parsed)
        proof = parsed
        message = "no record" if proof.value is None else f"a record of {len(proof.value)} bytes"
        checks.holds("format", f"{message} under {proof.key}")
    except Malformed as error:
        checks.fails("format", error)
    result = _check_checkpoint(checks, policy, proof)
    _block(checks, proof)
    _record_proven(checks, proof)
    proven = Verification("status-proof", checks.made, STATUS_NOT_CHECKED)
    if proven.holds and proof is not None and has_unknown_field(proof.key, proof.value):
        return not_verified(proven)
    facts: dict[str, Any] = {}
    if proof is not None:
        facts = {
            "key": proof.key,
            "present": proof.value is not None,
            "height": proof.block.height,
            "block_time_ms": proof.block.time_ms,
            "tree_size": proof.checkpoint.size,
            "cosigned_at_s": dict(result.timestamps) if result else {},
            "record": _view(checks, proof),
        }
    found = Verification("status-proof", checks.made, STATUS_NOT_CHECKED, facts)
    if result is not None:
        found.tree, found.pin = result.checkpoint, result.pin
    if found.holds and proof is not None and result is not None:
        found.assessment = assess_status(proof, result.timestamps)
    return _with_summary(found, _status_summary(proof, facts) if found.holds else "")


def _with_summary(found: Verification, summary: str) -> Verification:
    """Add the summary only if verification passed; otherwise the file's author would control it."""
    found.summary = summary if found.holds else ""
    return found


def _check_key(proof: StatusProof) -> None:
    """Raise Malformed for a key that only looks like a record's key.

    Any text has a position in the state map, and most positions are empty. From the proof of one record, an attacker
    could find a nearby, absent key that looks like another record's name, and present it as proof that this record is
    absent.
    """
    if not (proof.key.isascii() and proof.key.isprintable()):
        raise Malformed("bad_status_proof", f"key must be printable ASCII: got {ascii(proof.key)[:80]}")
    if proof.value is not None:
        return
    prefix, _, name = proof.key.partition("/")
    if prefix not in _NAMES:
        raise Malformed(
            "bad_status_proof",
            f"key of an absent record must begin with one of {', '.join(_NAMES)}: got {proof.key[:80]}",
        )
    try:
        _NAMES[prefix](name)
    except IdentifierError as error:
        raise Malformed("bad_status_proof", f"key is not a valid record name: {error}") from error


def _check_checkpoint(checks: CheckList, policy: Policy | None, proof: StatusProof | None) -> QuorumResult | None:
    if policy is None or proof is None:
        checks.not_reached("checkpoint", "a policy and a status proof")
        return None
    try:
        result = policy.check(parse_note(proof.checkpoint_note))
        result.check()
        if result.pin is not None:
            result.pin.check_time("its block", proof.block.time_ms // 1000)
    except VERIFICATION_ERRORS as error:
        checks.fails("checkpoint", error)
        return None
    signed = ", ".join(time_format.signed_text(name, at_s, _SECONDS) for name, at_s in result.timestamps.items())
    origin = f"{result.checkpoint.origin}, {result.checkpoint.size} entries"
    checks.holds("checkpoint", f"{origin}; {result.quorum}: cosigned by {signed or 'nobody, as the policy allows'}")
    return result


def _block(checks: CheckList, proof: StatusProof | None) -> None:
    if proof is None:
        checks.not_reached("block", "a status proof")
        return
    try:
        verify_block_record(proof, proof.checkpoint)
    except VERIFICATION_ERRORS as error:
        checks.fails("block", error)
        return
    when = time_text(proof.block.time_ms // 1000)
    checks.holds("block", f"block {proof.block.height} of {when} is the last entry of that tree")


def _record_proven(checks: CheckList, proof: StatusProof | None) -> None:
    if proof is None:
        checks.not_reached("record", "a status proof")
        return
    try:
        verify_state_proof(proof.block.state_root, proof.key, proof.value, proof.state_proof)
    except VERIFICATION_ERRORS as error:
        checks.fails("record", error)
        return
    message = "has no record" if proof.value is None else "has exactly this record"
    checks.holds("record", f"the state after that block {message} under {proof.key}")


def _view(checks: CheckList, proof: StatusProof) -> Mapping[str, Any] | None:
    prefix = proof.key.partition("/")[0]
    # An unverified record is untrusted input, so it is not even decoded.
    if (
        proof.value is None
        or prefix not in _RECORD_KINDS
        or any(each.verdict is not Verdict.HOLDS for each in checks.made)
    ):
        return None
    from comity._contracts.kernel.working_set import UnreadableRecord

    try:
        return _read(prefix, proof.value)
    except (UnreadableRecord, Malformed, ValueError, TypeError, IndexError, KeyError) as error:
        checks.fails("reading", f"the record has a format that this release cannot read: {type(error).__name__}")
        return None


def _read(prefix: str, value: bytes) -> Mapping[str, Any]:
    from comity._contracts.views import declaration_view, movement_view, participant_view

    if prefix == "declaration":
        from comity._contracts.declaration.record import decode_declaration

        return declaration_view(decode_declaration(value))
    if prefix == "document":
        from comity._contracts.official_documents.views import document_view

        return document_view(OfficialDocument.decode(value))
    if prefix == "escort":
        from comity._contracts.escort.record import decode_movement

        return movement_view(decode_movement(value))
    from comity._contracts.registry.record import decode_participant

    return participant_view(decode_participant(value))


def _status_summary(proof: StatusProof | None, facts: dict[str, Any]) -> str:
    if proof is None:
        return ""
    sort, _, name = proof.key.partition("/")
    what = f"{_RECORD_KINDS[sort]} {name}" if sort in _RECORD_KINDS else proof.key
    as_of = f"as of {time_text(proof.block.time_ms // 1000)} (block {proof.block.height})"
    record = facts.get("record")
    if proof.value is None:
        return f"{as_of} there is no {what}"
    if record is None:
        return f"{as_of} there is a record of {what}"
    if sort == "declaration":
        return (
            f"{as_of} {what} is {record['status']} in version {record['version']}; "
            f"its recognition is {record['recognition']['state']}"
        )
    if sort == "document":
        return f"{as_of} {what} {_describe_document(proof.value, proof.block.time_ms)}"
    if sort == "escort":
        return f"{as_of} {what} is {record['state']}, in the custody of {record['custody']['authority']}"
    return f"{as_of} {what} of {record['authority']} {_describe_roles(proof.value, proof.block.time_ms)}"


def _describe_document(value: bytes, time_ms: int) -> str:
    document: OfficialDocument = OfficialDocument.decode(value)
    status = document.status(time_ms)
    described = f"has the status {status.replace('_', ' ')}; its last day is {document.valid_until}"
    if document.remaining is None:
        return described
    left = f"{document.remaining // 1000} kg" if document.unit == "mass" else f"{document.remaining} trips"
    return f"{described}; {left} are left"


def _describe_roles(value: bytes, time_ms: int) -> str:
    """Describe a participant's roles. A suspended participant keeps its roles, but has no usable key."""
    from comity._contracts.registry.record import decode_participant

    participant = decode_participant(value)
    roles = ", ".join(participant.roles)
    if any(key.usable(time_ms) for key in participant.keys):
        return f"has the roles {roles}"
    return f"has no key in force; its roles are {roles}"


# --- crossing pass ---------------------------------------------------------------------------------------------------


def check_pass(data: bytes, context: Context) -> Verification:
    """Verify a crossing pass against the time, and the vehicle and load observed, in `context`.

    The fact `may_pass` of a valid pass is None unless its vehicle, containers and seals were all compared.
    """
    checks = CheckList()
    policy = _policy(checks, context)
    crossing = later = None
    try:
        crossing, later = parse_known_part(decode_pass_code(data))
        facts = crossing.facts
        checks.holds("format", f"movement {facts.mrn} on {facts.vehicle}, {facts.exit_post} to {facts.entry_post}")
    except Malformed as error:
        checks.fails("format", error)
    signers = _pass_signatures(checks, crossing, policy, later)
    if crossing is None:
        for name in ("time", "movement", "goods"):
            checks.not_reached(name, "a pass")
        return Verification("pass", checks.made, PASS_NOT_CHECKED)
    not_checked = _check_pass_facts(checks, crossing, context)
    view = pass_view(crossing)
    found = Verification("pass", checks.made, not_checked, view)
    if policy is not None:
        found.tree = Checkpoint(crossing.facts.origin, crossing.facts.size, crossing.facts.root)
        found.pin = period_of(policy, [kid for kid, _ in crossing.signatures])[1]
    if later is not None:
        # Compared first, or retired keys could avoid the comparison by signing a later format.
        return not_verified(compare_with_ledger(found, data, context))
    if signers is not None:
        failed = {check.name for check in checks.made if check.verdict is not Verdict.HOLDS}
        found.assessment = assess_pass(
            crossing.facts, signers, is_in_time="time" not in failed, may_pass=failed <= {"time"}
        )
    if not found.holds or None not in (context.vehicle, context.containers, context.seals):
        view["may_pass"] = found.holds
    return _with_summary(found, _pass_summary(crossing))


def _pass_signatures(
    checks: CheckList, crossing: CrossingPass | None, policy: Policy | None, later: SignedBytes | None
) -> tuple[str, ...] | None:
    """Return the names of the signers, or None if the signatures are not sufficient."""
    if crossing is None or policy is None:
        checks.not_reached("signatures", "a policy and a pass")
        return None
    try:
        names = verify_pass_signatures(crossing, policy, later)
    except VERIFICATION_ERRORS as error:
        checks.fails("signatures", error)
        return None
    facts = crossing.facts
    checks.holds(
        "signatures", f"{policy.quorum}: signed by {', '.join(names)}, from entry {facts.size} of {facts.origin}"
    )
    return tuple(names)


def _check_pass_facts(checks: CheckList, crossing: CrossingPass, context: Context) -> tuple[str, ...]:
    """Check the pass's facts against the time and the gate's observations. Return what was not checked."""
    facts = crossing.facts
    try:
        check_time(facts, context.at_s)
        checks.holds("time", f"valid from {time_text(facts.as_of_s)} until {time_text(facts.until_s)}")
    except Untrue as error:
        detail = f"{error}; it is valid from {time_text(facts.as_of_s)} until {time_text(facts.until_s)}"
        checks.fails("time", detail, error.code)
    refused = objections(facts)
    of_goods = goods_objections(facts)
    of_movement = [why for why in refused if why not in of_goods]
    if of_movement:
        checks.fails("movement", "; ".join(of_movement))
    else:
        checks.holds("movement", f"{facts.mrn} is {facts.state}, in the custody of {facts.custody}")
    if of_goods:
        checks.fails("goods", "; ".join(of_goods))
    elif not facts.declarations:
        checks.holds("goods", "none: the vehicle and its containers are empty")
    elif facts.state == GOING_BACK:
        checks.holds("goods", f"sent back: {', '.join(each.ucr for each in facts.declarations)}")
    else:
        named = ", ".join(f"{each.ucr} (version {each.version})" for each in facts.declarations)
        checks.holds("goods", f"released, recognised in the version planned with, not suspended: {named}")
    not_checked = list(PASS_NOT_CHECKED)
    if facts.baseline is not None:
        not_checked.append("the mass and the trailer, which a lane compares")
    if len(facts.dangerous) == MAX_DANGERS:
        not_checked.append(FURTHER_DANGERS)
    if context.vehicle is None:
        not_checked.append(_VEHICLE_NOT_CHECKED)
    else:
        _check_observed(checks, "vehicle", (facts.vehicle,), (context.vehicle,))
    if context.containers is None or context.seals is None:
        not_checked.append(_LOAD_NOT_CHECKED)
    if context.containers is not None:
        _check_observed(checks, "containers", facts.containers, context.containers)
    if context.seals is not None:
        _check_observed(checks, "seals", facts.seals, context.seals)
    return (*not_checked, _KEY_NOT_CHECKED)


def _check_observed(checks: CheckList, what: str, message: tuple[str, ...], seen: tuple[str, ...]) -> None:
    try:
        check_seen(what, message, seen)
        checks.holds(what, f"as seen: {', '.join(sorted(seen)) or 'none'}")
    except Untrue as error:
        checks.fails(what, error)


def pass_view(crossing: CrossingPass) -> dict[str, Any]:
    """Return a pass as JSON-compatible data."""
    facts = crossing.facts
    return {
        "origin": facts.origin,
        "tree_size": facts.size,
        "root": facts.root.hex(),
        "as_of_s": facts.as_of_s,
        "until_s": facts.until_s,
        "mrn": facts.mrn,
        "state": facts.state,
        "custody": facts.custody,
        "exit_post": facts.exit_post,
        "entry_post": facts.entry_post,
        "truck": facts.truck,
        "truck_keys": [kid.hex() for kid in facts.truck_keys],
        "vehicle": facts.vehicle,
        "containers": list(facts.containers),
        "seals": list(facts.seals),
        "dangerous": [
            {"un": number, "class": danger_class or None, "packing_group": group or None}
            for number, danger_class, group in facts.dangerous
        ],
        "declarations": [
            {
                "ucr": each.ucr,
                "version": each.version,
                "planned_version": each.planned,
                "status": each.status,
                "recognition": each.recognition,
                "recognised_version": each.recognised,
            }
            for each in facts.declarations
        ],
        **({} if facts.trusted is None else {"trusted": list(facts.trusted)}),
        **({} if facts.baseline is None else baseline_view(facts.baseline)),
        "signers": [kid.hex() for kid, _ in crossing.signatures],
        "may_pass": False if crossing_pass.objections(facts) else None,  # only `check_pass` can say True
    }


def _pass_summary(crossing: CrossingPass) -> str:
    facts = crossing.facts
    seals = ", ".join(facts.seals) or "none"
    containers = ", ".join(facts.containers) or "none"
    compared = f"compare: vehicle {facts.vehicle}; containers {containers}; seals {seals}"
    message = f"DANGEROUS GOODS: {dangers_text(facts)}; {compared}" if facts.dangerous else compared
    return f"{message}; TRUSTED TRADER" if facts.is_trusted else message


def dangers_text(facts: PassFacts) -> str:
    """Format the dangerous goods as on placards and transport documents, such as `UN 1203 (3, II)`."""
    named = []
    for number, *more in facts.dangerous:
        known = ", ".join(part for part in more if part)
        named.append(f"UN {number} ({known})" if known else f"UN {number}")
    return ", ".join(named)
