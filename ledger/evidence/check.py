"""Runs the six numbered checks of `comity evidence verify`, and reports the result of each.

    1 policies    every policy file is well formed
    2 bundle      the file is a well-formed evidence bundle
    3 signers     each head has a valid signature of a key that the policies name, and no invalid one
    4 one_log     all heads belong to one log
    5 shown       the entries and roots in the bundle belong to its heads
    6 claim       they cannot occur in a log whose signers followed the protocol

Guarantees: if all checks pass, somebody signed what a correct validator never signs, and `accused` names the keys. No
combination of honest signatures ever makes a valid bundle. Invalid input never raises an exception.

The checks do not show which of two histories is right, or who used a key: its owner, a thief, or a broken machine.
`NOT_CHECKED` says so to the reader. A key that no policy names does not count as a signer.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError, Malformed, Untrue, code_of
from comity._ledger.evidence.bundle import CONFLICTS, Claim, Evidence, ProvenEntry, SignedHead, decode_evidence
from comity._ledger.merkle import leaf_hash, verify_consistency, verify_inclusion
from comity._ledger.statement import Statement, verify_statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.note import Note, VerifierKey, parse_note
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._ledger.tlog.proof_check import Check, Verdict

LOG_KEY = "log key "
CHECKS = ("policies", "bundle", "signers", "one_log", "shown", "claim")
NOT_CHECKED = (
    "which of two histories is the right one: compare the archives of both sides",
    "who used a key to sign this: its holder, a thief, a broken machine or a faulty program",
    "signatures of keys that the policies do not name; each authority's policy names its own log key only",
    "whether a block leads to the state that its record says: executing an archive again shows it (`comity audit`)",
)


@dataclass(frozen=True, slots=True)
class HeadSigners:
    """The keys with a valid signature on one head, named as in the policies, and whether they make it final."""

    names: Mapping[VerifierKey, str]
    final: bool  # under every policy that names its log

    def __str__(self) -> str:
        return ", ".join(self.names.values())


@dataclass(slots=True)
class EvidenceReport:
    """The results of all checks of one evidence bundle, and who is accused."""

    checks: list[Check] = field(default_factory=list)
    evidence: Evidence | None = None
    signers: list[HeadSigners] = field(default_factory=list)
    # The keys that signed both heads, or the invalid entry, by name. Empty if nobody signed both heads.
    accused: tuple[str, ...] = ()

    @property
    def holds(self) -> bool:
        """True if all six checks passed."""
        return len(self.checks) == len(CHECKS) and all(check.verdict is Verdict.HOLDS for check in self.checks)

    @property
    def words(self) -> str:
        """The conclusion in one sentence, for people."""
        if not self.holds or self.evidence is None:
            return "this proves nothing against anybody"
        return _conclusion(self.evidence, self.signers, self.accused)

    def add(self, verdict: Verdict, detail: str, code: str | None = None) -> None:
        self.checks.append(Check(len(self.checks) + 1, CHECKS[len(self.checks)], verdict, detail, code))


def check_evidence(policies: Sequence[bytes], bundle: bytes) -> EvidenceReport:
    """Run the six checks on an evidence bundle. Never raises for invalid files."""
    report = EvidenceReport()
    parsed = _check_policies(report, policies)
    _check_bundle(report, bundle)
    _check_signers(report, parsed)
    _check_log(report)
    _check_shown(report)
    _check_claim(report)
    return report


def _check_policies(report: EvidenceReport, policies: Sequence[bytes]) -> list[Policy]:
    parsed = []
    for number, data in enumerate(policies, 1):
        try:
            parsed.append(parse_policy(data))
        except Malformed as error:
            report.add(Verdict.FAILS, f"policy {number}: {error}", error.code)
            return []
    if not parsed:
        report.add(Verdict.FAILS, "no policy was given: without one, no signer can be identified")
        return []
    witnesses = {witness.key for policy in parsed for period in policy.periods() for witness in period.witnesses}
    logs = {log.key for policy in parsed for period in policy.periods() for log in period.logs}
    report.add(Verdict.HOLDS, f"{len(parsed)} read: {len(logs)} log keys, {len(witnesses)} cosigners")
    return parsed


def _check_bundle(report: EvidenceReport, bundle: bytes) -> None:
    try:
        report.evidence = decode_evidence(bundle)
    except Malformed as error:
        report.add(Verdict.FAILS, str(error), error.code)
        return
    report.add(Verdict.HOLDS, f"{report.evidence.claim.value}: {report.evidence.claim.sentence}")


def _check_signers(report: EvidenceReport, policies: Sequence[Policy]) -> None:
    if report.evidence is None or not policies:
        report.add(Verdict.NOT_REACHED, "needs policies and a bundle")
        return
    for head in report.evidence.heads:
        try:
            signers = _signers_of(head, policies, report.evidence.claim)
        except (Malformed, Untrue) as error:
            report.add(Verdict.FAILS, f"head of size {head.checkpoint.size}: {error}", error.code)
            return
        if not signers.names:
            # Find the signers that would count if the claim were about two conflicting heads.
            outside = _signers_of(head, policies, Claim.TWO_ROOTS)
            why = (
                f"signed only by {outside}, from outside: third-party witnesses attest that the log only "
                "grew, and check no entry"
                if outside.names
                else "no key of the policies has signed it"
            )
            report.add(Verdict.FAILS, f"head of size {head.checkpoint.size}: {why}")
            return
        report.signers.append(signers)
    details = "; ".join(
        f"size {head.checkpoint.size}, root {head.checkpoint.root.hex()[:16]}…: {signers}"
        + (" (final: as many as the policy demands)" if signers.final else "")
        for head, signers in zip(report.evidence.heads, report.signers, strict=True)
    )
    report.add(Verdict.HOLDS, details)


def _signers_of(head: SignedHead, policies: Sequence[Policy], claim: Claim) -> HeadSigners:
    """Return a head's signers. Raises Untrue if a known key's signature is invalid, which indicates tampering."""
    note = parse_note(head.note)
    named: dict[VerifierKey, str] = {}
    for policy in (period for each in policies for period in each.periods()):
        result = policy.check(note)
        for log in policy.logs:  # a note may have lines of both authorities' log keys, under one name
            if replace(policy, logs=(log,)).check(note).log is not None:
                named[log.key] = f"{LOG_KEY}{log.key.key_id.hex()} of {log.key.name}"
        # A third-party witness, which has a URL, attests only that the log grew, and checks no entry.
        named |= {
            each.key: each.name
            for each in policy.witnesses
            if each.name in result.timestamps and (claim in CONFLICTS or each.url is None)
        }
    of_log = (each for each in policies if any(log.key.name == head.checkpoint.origin for log in each.logs))
    final = [_is_final(policy, note) for policy in of_log]
    return HeadSigners(named, bool(final) and all(final))


def _is_final(policy: Policy, note: Note) -> bool:
    try:
        return policy.check(note).satisfied
    except Untrue as error:
        if error.code != "key_retired":
            raise
        return False


def _check_log(report: EvidenceReport) -> None:
    if report.evidence is None or not report.signers:
        report.add(Verdict.NOT_REACHED, "needs heads whose signers are known")
        return
    origins = {head.checkpoint.origin for head in report.evidence.heads}
    if len(origins) > 1:
        report.add(Verdict.FAILS, f"heads belong to several logs: {', '.join(sorted(origins))}")
        return
    report.add(Verdict.HOLDS, report.evidence.origin)


def _check_shown(report: EvidenceReport) -> None:
    evidence = report.evidence
    if evidence is None:
        report.add(Verdict.NOT_REACHED, "needs a bundle")
        return
    try:
        for head in evidence.heads:
            for entry in head.entries:
                checkpoint = head.checkpoint
                verify_inclusion(entry.index, checkpoint.size, leaf_hash(entry.raw), entry.path, checkpoint.root)
        if evidence.claim is Claim.INCONSISTENT_TREES:
            smaller, larger = (head.checkpoint for head in evidence.heads)
            verify_consistency(smaller.size, evidence.prefix_root, larger.size, larger.root, evidence.path)
    except (Untrue, Malformed) as error:
        report.add(Verdict.FAILS, str(error), error.code)
        return
    count = sum(len(head.entries) for head in evidence.heads)
    report.add(Verdict.HOLDS, f"{count} entries lead to the roots of their heads" if count else "roots only")


def _check_claim(report: EvidenceReport) -> None:
    evidence = report.evidence
    if evidence is None or report.checks[-1].verdict is not Verdict.HOLDS:
        report.add(Verdict.NOT_REACHED, "needs a bundle whose entries and roots belong to its heads")
        return
    try:
        detail = _CLAIMS[evidence.claim](evidence)
    except LedgerError as error:
        report.add(Verdict.FAILS, f"cannot be decided by this release: {error}", code_of(error))
        return
    if detail is None:
        report.add(Verdict.FAILS, f"the bundle shows no violation: it does not prove that {evidence.claim.sentence}")
        return
    report.add(Verdict.HOLDS, detail)
    if report.holds:
        first, last = report.signers[0].names, report.signers[-1].names
        both = [name for key, name in first.items() if key in last]
        report.accused = tuple(sorted(both, key=lambda name: name.startswith(LOG_KEY)))


# --- claims: each returns a description of the violation, or None if there is none ---


def _two_roots(evidence: Evidence) -> str | None:
    one, other = (head.checkpoint for head in evidence.heads)
    if one.root == other.root:
        return None
    return f"at size {one.size}: {one.root.hex()} and {other.root.hex()}{_last_records(evidence)}"


def _inconsistent_trees(evidence: Evidence) -> str | None:
    smaller, larger = (head.checkpoint for head in evidence.heads)
    if smaller.root == evidence.prefix_root:
        return None
    return (
        f"the first {smaller.size} entries of the tree of {larger.size} hash to {evidence.prefix_root.hex()}, "
        f"the head of {smaller.size} says {smaller.root.hex()}{_last_records(evidence)}"
    )


def _last_records(evidence: Evidence) -> str:
    """Describe how the last block records differ, if both heads include theirs."""
    records = [_parsed(entry) for head in evidence.heads for entry in head.entries]
    blocks = [each for each in records if isinstance(each, BlockRecord)]
    if len(blocks) != 2:
        return ""
    one, other = blocks
    names = [name for name in BlockRecord.__slots__ if getattr(one, name) != getattr(other, name)]
    details = "; ".join(
        f"{name} {_format_value(getattr(one, name))} or {_format_value(getattr(other, name))}" for name in names
    )
    return f"; block {one.height} says {details}" if one.height == other.height else ""


def _format_value(value: Any) -> str:
    return value.hex() if isinstance(value, bytes) else str(value)


def _block_end(evidence: Evidence) -> str | None:
    (entry,) = evidence.heads[0].entries
    record = _parsed(entry)
    if not isinstance(record, BlockRecord) or record.first + record.count == entry.index:
        return None
    return (
        f"the record of block {record.height} is entry {entry.index}, "
        f"and says {record.count} statements from {record.first} on"
    )


def _before_and_record(evidence: Evidence) -> tuple[ProvenEntry, BlockRecord] | None:
    """Return the entry before a block and the record that closes the block, or None if the two entries are not
    those.
    """
    before, closing = evidence.heads[0].entries
    record = _parsed(closing)
    if not isinstance(record, BlockRecord):
        return None
    if record.first + record.count != closing.index or record.first - 1 != before.index:
        return None
    return before, record


def _block_previous(evidence: Evidence) -> str | None:
    found = _before_and_record(evidence)
    if found is None or leaf_hash(found[0].raw) == found[1].previous:
        return None
    return f"block {found[1].height} names {found[1].previous.hex()}, entry {found[0].index} has another hash"


def _block_height(evidence: Evidence) -> str | None:
    found = _before_and_record(evidence)
    before = None if found is None else _parsed(found[0])
    if found is None or not isinstance(before, BlockRecord | Genesis):
        return None
    expected = before.height + 1 if isinstance(before, BlockRecord) else 1
    height = found[1].height
    return None if height == expected else f"expected height {expected}, the record says {height}"


def _block_time(evidence: Evidence) -> str | None:
    found = _before_and_record(evidence)
    before = None if found is None else _parsed(found[0])
    if found is None or not isinstance(before, BlockRecord | Genesis) or found[1].time_ms >= before.time_ms:
        return None
    return f"block {found[1].height} is dated {found[1].time_ms} ms, its predecessor {before.time_ms} ms"


def _statement_signature(evidence: Evidence) -> str | None:
    (entry,) = evidence.heads[0].entries
    statement = _parsed(entry)
    if not isinstance(statement, Statement):
        return None
    key = PublicKey.from_cose_key(evidence.key)
    if key.kid != statement.kid:
        return None
    try:
        verify_statement(statement, key)
    except Untrue:
        return (
            f"entry {entry.index}, {statement.kind} of {statement.iss}: not signed by key {key.kid.hex()} that it names"
        )
    return None


def _cti_twice(evidence: Evidence) -> str | None:
    one, other = (_parsed(entry) for entry in evidence.heads[0].entries)
    if not isinstance(one, Statement) or not isinstance(other, Statement):
        return None
    if (one.iss, one.cti) != (other.iss, other.cti):
        return None
    first, again = (entry.index for entry in evidence.heads[0].entries)
    return f"entries {first} and {again} are both by {one.iss} with cti {one.cti.hex()}"


def _second_genesis(evidence: Evidence) -> str | None:
    (entry,) = evidence.heads[0].entries
    if entry.index == 0 or not isinstance(_parsed(entry), Genesis):
        return None
    return f"entry {entry.index} is a genesis record"


def _parsed(entry: ProvenEntry) -> Genesis | Statement | BlockRecord | None:
    """Parse an entry, or return None if this release cannot: a later release might, so that proves nothing."""
    try:
        return parse_entry(entry.raw)
    except LedgerError:
        return None


_CLAIMS: dict[Claim, Callable[[Evidence], str | None]] = {
    Claim.TWO_ROOTS: _two_roots,
    Claim.INCONSISTENT_TREES: _inconsistent_trees,
    Claim.BLOCK_END: _block_end,
    Claim.BLOCK_PREVIOUS: _block_previous,
    Claim.BLOCK_HEIGHT: _block_height,
    Claim.BLOCK_TIME: _block_time,
    Claim.STATEMENT_SIGNATURE: _statement_signature,
    Claim.CTI_TWICE: _cti_twice,
    Claim.SECOND_GENESIS: _second_genesis,
}


def _conclusion(evidence: Evidence, signers: Sequence[HeadSigners], accused: Sequence[str]) -> str:
    who = " and ".join(accused)
    if evidence.claim not in CONFLICTS:
        return f"{who} vouched for a log in which {_lower(evidence.claim.sentence)}"
    sizes = " and ".join(str(head.checkpoint.size) for head in evidence.heads)
    validators = [name for name in accused if not name.startswith(LOG_KEY)]
    if validators:
        return f"{', '.join(validators)} signed both of two histories that cannot both be true (sizes {sizes})"
    if accused:
        # This does not prove that a validator lied: two of them may each have been given one history by somebody else.
        return (
            f"{who} has signed both of two histories that contradict each other (sizes {sizes}): "
            "none of the validators that share this key signed both here"
        )
    sides = " against ".join(map(str, signers))
    return f"{sides}: they signed two histories that cannot both be true (sizes {sizes}); nobody here signed both"


def _lower(sentence: str) -> str:
    return sentence[:1].lower() + sentence[1:]
