"""Disclosures: files that reveal selected private fields of one declaration, verifiable with only a policy file.

    disclosure = [1, statement, proof, [[salt, name, value], ...]]      deterministic CBOR
               = [2, statement, proof, [[salt, name, value], ...], goods list]

A disclosure has the statement, its tlog-proof, and the openings of the revealed fields. All other fields stay hidden.
The second form is for fields of items in a goods list (`contracts.declaration.goods_list`). The checks are those of
`comity verify` for the statement (1 to 6 of `ledger.tlog.proof_check`), and then:

    7 content      the statement declares a content with commitments
    8 fields       each revealed field opens the commitment of its name in that content

Invalid input never raises an exception. If a value, salt, name, statement or proof was replaced, a check fails and says
so. The light install is enough.

A disclosure does not show that the content is still in force (`NOT_CHECKED`), or who gave the file to whom. Its
recipient can pass it on.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Any

from comity._contracts.declaration.commitments import (
    Opening,
    check_opening,
    commitments_of,
    openings_of,
    openings_value,
)
from comity._contracts.declaration.goods_list import unfold
from comity._contracts.declaration.private_fields import parse_sealed_field
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.identifiers import IdentifierError
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue, code_of
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog import proof_check
from comity._ledger.tlog.proof_check import Check, ProofReport, Verdict, check_proof

FORMAT = 1
FORMAT_WITH_LIST = 2
MAX_DISCLOSURE_BYTES = 5 * 1024 * 1024  # a goods list, one long field, a statement and its proof
DECLARING_KINDS = tuple(kinds_with("states"))
NOT_CHECKED = (
    *proof_check.NOT_CHECKED,
    "that this content is in force: an amendment request is on the ledger as soon as it is made, decided or "
    "not, and a later version may differ",
)


@dataclass(frozen=True, slots=True)
class Disclosure:
    """A statement, its inclusion proof, and the openings of the private fields that are revealed."""

    statement: bytes
    proof: bytes
    openings: tuple[Opening, ...]
    goods_list: bytes | None = None

    def encode(self) -> bytes:
        openings = openings_value(self.openings)
        if self.goods_list is None:
            return encode((FORMAT, self.statement, self.proof, openings))
        return encode((FORMAT_WITH_LIST, self.statement, self.proof, openings, self.goods_list))


@dataclass(slots=True)
class DisclosureReport:
    """The results of all checks of one disclosure. Trust the revealed `fields` only if `holds` is true."""

    checks: list[Check] = field(default_factory=list)
    proof: ProofReport | None = None
    fields: tuple[Opening, ...] = ()

    @property
    def holds(self) -> bool:
        """True if all eight checks passed."""
        return len(self.checks) == 8 and all(check.verdict is Verdict.HOLDS for check in self.checks)


def commitments_in(statement: Statement, goods_list: bytes | None = None) -> dict[str, bytes]:
    """Return the commitments in a statement's content and its goods list. Raises Untrue if there are none.

    The statement may be forged and never accepted by a ledger, so names that are not private fields are refused.
    """
    payload = statement.payload if statement.kind in DECLARING_KINDS else {}
    content: Any = payload.get("content", payload.get("figures")) if isinstance(payload, dict) else None
    if goods_list is not None:
        if not isinstance(content, dict) or not isinstance(content.get("goods_list"), dict):
            raise Untrue("goods_list_not_expected", f"{statement.kind} refers to no goods list")
        try:
            content = unfold(statement.sub, content, goods_list)
        except KeyError as error:
            raise Untrue("goods_list_differs", f"the statement's reference to its goods list lacks {error}") from error
    commitments = commitments_of(content)
    if not commitments:
        raise Untrue("nothing_committed", f"{statement.kind} declares no content with commitments")
    for name in commitments:
        try:
            parse_sealed_field(name)
        except IdentifierError as error:
            raise Untrue("no_private_field", str(error)) from error
    return commitments


def disclose(
    statement: bytes,
    proof: bytes,
    openings: Sequence[Opening],
    names: Collection[str],
    goods_list: bytes | None = None,
) -> Disclosure:
    """Build a disclosure of the named fields. Raises Misuse or Untrue if the openings do not match the statement."""
    if not any(name.startswith("goods/") for name in names):
        goods_list = None  # reveal no more than was requested
    commitments = commitments_in(parse_statement(statement), goods_list)
    chosen = tuple(opening for opening in openings if opening.name in set(names))
    missing = sorted(set(names) - {opening.name for opening in chosen})
    if missing or not chosen:
        having = ", ".join(opening.name for opening in openings) or "none"
        raise Misuse(f"expected fields among {having}, got {', '.join(missing) or 'none'}")
    for opening in chosen:
        check_opening(opening, commitments)
    return Disclosure(statement, proof, chosen, goods_list)


def parse_disclosure(raw: bytes) -> Disclosure:
    """Parse a disclosure, without verifying it. Raises Malformed unless it is canonical."""
    value = decode(raw, max_bytes=MAX_DISCLOSURE_BYTES)
    formats = {4: FORMAT, 5: FORMAT_WITH_LIST}
    length = len(value) if isinstance(value, list) else 0
    if not isinstance(value, list) or length not in formats or value[0] != formats[length] or value[0] is True:
        raise Malformed("bad_disclosure", f"expected [{FORMAT}, statement, proof, openings]")
    _, statement, proof, openings, *lists = value
    goods_list = lists[0] if lists else None
    if goods_list is not None and not isinstance(goods_list, bytes):
        raise Malformed("bad_disclosure", "expected the bytes of a goods list")
    if not isinstance(statement, bytes) or not isinstance(proof, bytes):
        raise Malformed("bad_disclosure", "expected the bytes of a statement and of a proof")
    shown = openings_of(openings)
    if not shown:
        raise Malformed("bad_disclosure", "expected at least one field")
    return Disclosure(statement, proof, shown, goods_list)


def check_disclosure(policy: bytes, raw: bytes) -> DisclosureReport:
    """Run the eight checks on a disclosure. A file that cannot be parsed gives one failed check, number 0."""
    report = DisclosureReport()
    try:
        disclosure = parse_disclosure(raw)
    except LedgerError as error:
        report.checks.append(Check(0, "disclosure", Verdict.FAILS, str(error), code_of(error)))
        return report
    report.proof = check_proof(policy, disclosure.proof, disclosure.statement)
    report.checks += report.proof.checks
    report.fields = disclosure.openings
    _content(report, disclosure)
    return report


def _content(report: DisclosureReport, disclosure: Disclosure) -> None:
    statement = report.proof.statement if report.proof else None
    if statement is None:
        report.checks.append(Check(7, "content", Verdict.NOT_REACHED, "needs a statement"))
        report.checks.append(Check(8, "fields", Verdict.NOT_REACHED, "needs a content"))
        return
    try:
        commitments = commitments_in(statement, disclosure.goods_list)
    except Untrue as error:
        report.checks.append(Check(7, "content", Verdict.FAILS, str(error), error.code))
        report.checks.append(Check(8, "fields", Verdict.NOT_REACHED, "needs commitments"))
        return
    detail = f"{statement.kind} about {statement.sub} commits to {', '.join(sorted(commitments))}"
    report.checks.append(Check(7, "content", Verdict.HOLDS, detail))
    for opening in disclosure.openings:
        try:
            check_opening(opening, commitments)
        except Untrue as error:
            report.checks.append(Check(8, "fields", Verdict.FAILS, str(error), error.code))
            return
    shown = ", ".join(opening.name for opening in disclosure.openings)
    hidden = len(commitments) - len(disclosure.openings)
    report.checks.append(Check(8, "fields", Verdict.HOLDS, f"{shown}; {hidden} more stay hidden"))
