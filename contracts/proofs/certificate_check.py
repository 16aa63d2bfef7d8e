"""Runs the numbered checks of a crossing certificate, and reports the result of each.

Before `escort` 4 the record is optional and has no history. Check 8 then replays the statements: from the plan on, each
must follow from those before it, by the contracts' state machines.

Guarantees: every check that can run is run. If an earlier failure prevents a check, the result says so. Invalid input
never raises an exception. A trusted policy is all that is needed: no network, server or registry.

### Verify it

| number | check | passes if |
| --- | --- | --- |
| 1 | `policy` | the trust file or policy is readable |
| 2 | `certificate` | the file is in canonical form |
| 3 | `log` | a log key of the policy signed the checkpoint |
| 4 | `quorum` | both authorities cosigned it |
| 5 | `inclusion` | every entry is in the checkpoint's tree |
| 6 | `genesis` | the first entry is this log's genesis record |
| 7 | `blocks` | every statement has its block record, with heights and times in order |
| 8 | `story` | the file has the statements that the record names, and no foreign one |
| 9 | `record` | the movement's record, and the rows or records of its declarations and documents, are proven |

A certificate cannot prove that it has every statement about a declaration. Rely on the declaration's proven row or
record, which has the result of them all. The statements' own signatures are not checked either. Both authorities
checked them before they cosigned, and an [audit](docs/reference/audit.md) checks them again.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from decimal import Decimal

from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import BREACH, BY_RULE
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._contracts.proofs.certificate import Abridgement, Certificate, belongs_in_certificate, parse_certificate
from comity._contracts.proofs.crossing_history import (
    LAST_REPLAYED_VERSION,
    CrossingHistory,
    HistoryEvent,
    replay_history,
)
from comity._contracts.proofs.record_shapes import has_unknown_field
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._contracts.verdict.movement import summarise
from comity._contracts.verdict.standings import with_excerpts
from comity._ledger.errors import LedgerError, Malformed, Untrue, code_of
from comity._ledger.state.stateproof import verify_state_proof
from comity._ledger.statement import Statement
from comity._ledger.time_format import time_text
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis
from comity._ledger.tlog.multiproof import verify_multiproof
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy, QuorumResult, parse_policy
from comity._ledger.tlog.proof_check import Check, Verdict

_ALWAYS_NOT_CHECKED = (
    "the statements' own signatures: both authorities checked them against their registry before cosigning; an audit "
    "of the archive checks them again",
    "what happened after the checkpoint",
    "positions of the truck, photos and other attachments: they are not in a certificate",
)
_NOT_CHECKED_WITHOUT_RECORD = (
    "whether the latest statements were left out, so that state and custody have changed since; nor whether "
    "events without a change of state were left out, such as an incident that caused no hold, or a time "
    "limit that has passed since the last statement: this certificate has no proof of the movement's record"
)
_VERSION_NOT_CHECKED = (
    "whether the ledger had moved to escort 4, under which a reading with a difference stops the truck: without the "
    "record, the statements are read by the rules of version 3"
)
_DOCUMENTS_NOT_CHECKED = "supporting documents: this certificate does not list them all"
_WITHHELD = (
    "the statements of a joint ruling on a list of movements: they name the others and are withheld; the record "
    "proves its result, time and signers"
)
_DECISIONS_NOT_CHECKED = (
    "whether the history has every decision on a declaration: its record, which is proven, shows where it stands"
)
_MISSING_NAMED = 3
_NOT_IN_THE_RECORD = (
    "whether events that the movement's record does not keep were left out: later changes to its "
    "declarations (suspension, withdrawal, control, request: ask for their status proofs), a time limit that "
    "passed and was extended, an offer that lapsed"
)


@dataclass(slots=True)
class CertificateReport:
    """The results of all checks of one crossing certificate. Trust `history` only if `holds` is true."""

    checks: list[Check] = field(default_factory=list)
    certificate: Certificate | None = None
    checkpoint: Checkpoint | None = None
    quorum: QuorumResult | None = None
    history: CrossingHistory | None = None
    record: Movement | None = None
    needs_later_release: bool = False  # every proof holds, but a record has a field that this release does not know

    @property
    def holds(self) -> bool:
        """True if all checks passed."""
        return len(self.checks) >= 8 and all(check.verdict is Verdict.HOLDS for check in self.checks)

    @property
    def state(self) -> str:
        """The movement's state. A proven record takes precedence, because time limits pass without a statement."""
        if self.record is not None:
            return self.record.state
        return "" if self.history is None else self.history.state

    @property
    def abridgement(self) -> Abridgement | None:
        return None if self.certificate is None else self.certificate.abridgement

    @property
    def replayed_until(self) -> int | None:
        """The index of the last replayed entry, if the replay stops before the movement's latest state."""
        if self.history is None or self.abridgement is None or not self.abridgement.is_partial:
            return None
        return max(event.index for event in self.history.events if event.state)

    @property
    def _missing(self) -> list[bytes]:
        """The ids of the statements that the record names, and that an abridged certificate lacks."""
        return sorted(self.history.missing_statements()) if isinstance(self.history, RecordedHistory) else []

    @property
    def _missing_text(self) -> str:
        more = ["…"] if len(self._missing) > _MISSING_NAMED else []
        return ", ".join([*(each.hex()[:16] for each in self._missing[:_MISSING_NAMED]), *more])

    @property
    def _omitted_count(self) -> int:
        """Nobody signed the maker's count, so it stands only if the record does not show more to be missing."""
        return 0 if self.abridgement is None else max(self.abridgement.count(), len(self._missing))

    @property
    def omissions(self) -> tuple[str, ...]:
        """Descriptions of what an abridged certificate omits."""
        if self.abridgement is None:
            return ()
        kinds = ", ".join(f"{count} {kind} ({subject})" for subject, kind, count in self.abridgement.omitted)
        omitted = f"statements that this abridged certificate omits, as its maker counted them: {kinds or 'none'}"
        until = self.replayed_until
        partial = (
            f"the history after entry {until}: later statements are proven but not replayed, and some may be omitted"
        )
        missing = (
            f"statements that the record names and this certificate lacks: {len(self._missing)} ({self._missing_text})"
        )
        return (omitted, *([] if until is None else [partial]), *([missing] if self._missing else []))

    @property
    def not_checked(self) -> tuple[str, ...]:
        """Descriptions of what this certificate cannot prove."""
        without = self.history.missing_declarations() if self.history is not None else ()
        undeclared = (
            (f"declarations {', '.join(without)}: what they say and how they were decided is not in this certificate",)
            if without
            else ()
        )
        if isinstance(self.history, RecordedHistory):
            unlisted = (_DOCUMENTS_NOT_CHECKED,) if not self.history.lists_documents else ()
            withheld = (_WITHHELD,) if any(event.is_withheld for event in self.history.events) else ()
            return (*self.omissions, *_ALWAYS_NOT_CHECKED, *unlisted, *withheld, _DECISIONS_NOT_CHECKED, *undeclared)
        unproven = (_NOT_CHECKED_WITHOUT_RECORD, _VERSION_NOT_CHECKED) if self.record is None else ()
        return (*self.omissions, *_ALWAYS_NOT_CHECKED, *unproven, _NOT_IN_THE_RECORD, *undeclared)

    @property
    def summary(self) -> str:
        """The certificate's content in one sentence; empty if verification failed."""
        if not self.holds or self.history is None or self.checkpoint is None:
            return ""
        history, record, until = self.history, self.record, self.replayed_until
        last = history.custody[-1]
        vehicle, authority, liable, since_ms = history.vehicle, last.authority, last.liable, last.since.time_ms
        if record is not None:
            vehicle, (authority, liable, since_ms, _) = record.vehicle, record.custody.fields()
        if record is not None and (crossed_on := summarise(record).vehicle) != record.vehicle:
            vehicle += f" (crossed with {crossed_on})"
        text = (
            f"movement {history.mrn} with {vehicle} is {self.state.replace('_', ' ')}; custody has been with "
            f"{authority}, and {liable} liable, since {time_text_ms(since_ms)}"
        )
        if record is None and until is not None:
            text = f"as of entry {until}, not of the checkpoint: {text}"
        elif record is None:
            text += "; that nothing came after it is not proven"
        if isinstance(history, RecordedHistory):
            if goods := _goods_text(history.record):
                text += f"; goods: {goods}"
            if by_rule := sum(each.answered_by == BY_RULE for each in history.timeline.findings):
                text += f"; findings closed by rule: {by_rule}"
            if history.timeline.open_findings():
                text += f"; open findings: {len(history.timeline.open_findings())}"
            if BREACH in history.timeline.flags:
                text = f"BREACH recorded: {text}"
        if self.abridgement is not None:
            text = f"ABRIDGED, {self._omitted_count} statements omitted: {text}"
        return text

    def add(self, number: int, name: str, verdict: Verdict, detail: str, code: str | None = None) -> None:
        self.checks.append(Check(number, name, verdict, detail, code))


def _goods_text(record: Movement) -> str:
    """Return where the goods are now, such as `25000 kg crossed, 5000 kg destroyed`."""
    totals_g = summarise(record).masses_g
    return ", ".join(f"{Decimal(mass_g) / 1000} kg {status.replace('_', ' ')}" for status, mass_g in totals_g.items())


def check_certificate(policy_bytes: bytes, raw: bytes) -> CertificateReport:
    """Run all checks on a crossing certificate. Never raises for invalid files."""
    report = CertificateReport()
    policy = _check_policy(report, policy_bytes)
    certificate = _check_format(report, raw)
    _check_signatures(report, policy, certificate)
    _check_inclusion(report, certificate)
    _check_genesis(report, policy, certificate)
    times = _check_blocks(report, certificate)
    if certificate is not None and certificate.states is not None:
        _check_recorded_history(report, certificate, times)
    else:
        _check_history(report, certificate, times)
        _check_record(report, certificate)
    return report


def _check_policy(report: CertificateReport, data: bytes) -> Policy | None:
    try:
        policy = parse_policy(data)
    except Malformed as error:
        report.add(1, "policy", Verdict.FAILS, str(error), error.code)
        return None
    report.add(1, "policy", Verdict.HOLDS, policy.told)
    return policy


def _check_format(report: CertificateReport, raw: bytes) -> Certificate | None:
    try:
        certificate = parse_certificate(raw)
    except Malformed as error:
        report.add(2, "certificate", Verdict.FAILS, str(error), error.code)
        return None
    report.certificate = certificate
    detail = f"of movement {certificate.mrn}, {len(certificate.statements)} statements"
    report.add(2, "certificate", Verdict.HOLDS, detail)
    return certificate


def _check_signatures(report: CertificateReport, policy: Policy | None, certificate: Certificate | None) -> None:
    if policy is None or certificate is None:
        report.add(3, "log", Verdict.NOT_REACHED, "needs a policy and a certificate")
        report.add(4, "quorum", Verdict.NOT_REACHED, "needs a policy and a certificate")
        return
    try:
        result = policy.check(parse_note(certificate.checkpoint_note))
        if result.pin is not None:
            for _, block in certificate.block_records:
                result.pin.check_time(f"block {block.height}", block.time_ms // 1000)
    except (Malformed, Untrue) as error:
        report.add(3, "log", Verdict.FAILS, str(error), error.code)
        report.add(4, "quorum", Verdict.NOT_REACHED, "needs a checkpoint with valid signatures")
        return
    report.quorum, report.checkpoint = result, result.checkpoint
    if result.log is None:
        detail = f"no log of the policy signed a checkpoint of {result.checkpoint.origin}"
        report.add(3, "log", Verdict.FAILS, detail, "log_signature_missing")
    else:
        report.add(3, "log", Verdict.HOLDS, f"{result.checkpoint.origin}, {result.checkpoint.size} entries")
    if result.quorum_met:
        report.add(4, "quorum", Verdict.HOLDS, result.told)
    else:
        report.add(4, "quorum", Verdict.FAILS, result.told, "quorum_not_met")


def _check_inclusion(report: CertificateReport, certificate: Certificate | None) -> None:
    checkpoint = report.checkpoint
    if certificate is None or checkpoint is None:
        report.add(5, "inclusion", Verdict.NOT_REACHED, "needs a certificate and a checkpoint")
        return
    try:
        verify_multiproof(certificate.leaves(), checkpoint.size, certificate.hashes, checkpoint.root)
    except (Malformed, Untrue) as error:
        report.add(5, "inclusion", Verdict.FAILS, str(error), error.code)
        return
    detail = f"{len(certificate.entries)} entries, of {checkpoint.size}"
    report.add(5, "inclusion", Verdict.HOLDS, detail)


def _check_genesis(report: CertificateReport, policy: Policy | None, certificate: Certificate | None) -> None:
    if certificate is None or policy is None or report.checkpoint is None:
        report.add(6, "genesis", Verdict.NOT_REACHED, "needs a certificate, a policy and a checkpoint")
        return
    genesis = certificate.genesis
    names = " and ".join(f"{each.name} ({each.country})" for each in genesis.authorities)
    keys = {each.log_key for each in genesis.authorities}
    if genesis.origin != report.checkpoint.origin:
        detail = f"it belongs to another log: expected {report.checkpoint.origin}, got {genesis.origin}"
        report.add(6, "genesis", Verdict.FAILS, detail)
    elif policy.genesis not in (None, genesis):
        report.add(6, "genesis", Verdict.FAILS, "it is of another network: the trust file has another genesis record")
    elif any(check.verdict is not Verdict.HOLDS for check in report.checks):
        report.add(6, "genesis", Verdict.NOT_REACHED, "needs entries that are proven under a final checkpoint")
    else:
        # Log keys are replaced, the genesis record never is. Check 5 ties it to the root that both cosigned.
        replaced = not any(log.key.public_key in keys for log in policy.logs)
        detail = f"log of {names}" + ("; the policy's log key took the place of those in it" if replaced else "")
        report.add(6, "genesis", Verdict.HOLDS, detail)


def _check_blocks(report: CertificateReport, certificate: Certificate | None) -> dict[int, int] | None:
    """Check the block records. Return the block time of each statement by its index, or None if the check fails."""
    if certificate is None:
        report.add(7, "blocks", Verdict.NOT_REACHED, "needs a certificate")
        return None
    try:
        times = dict(_block_times(certificate, report.checkpoint))
    except Untrue as error:
        report.add(7, "blocks", Verdict.FAILS, str(error), error.code)
        return None
    records = certificate.block_records
    detail = f"{len(records)} block records"
    if times:
        detail += f", {time_text_ms(min(times.values()))} to {time_text_ms(max(times.values()))}"
    report.add(7, "blocks", Verdict.HOLDS, detail)
    return times


def _block_times(certificate: Certificate, checkpoint: Checkpoint | None) -> Iterator[tuple[int, int]]:
    pending: list[int] = []
    before: BlockRecord | None = None
    after_before = 1  # index after the last block record seen
    for index, entry in certificate.entries:
        if isinstance(entry, Statement):
            pending.append(index)
        elif isinstance(entry, BlockRecord):
            if entry.first + entry.count != index or entry.first < after_before:
                raise Untrue("bad_blocks", f"entry {index} is not the record of a block that ends there")
            if before is not None and entry.height <= before.height:
                text = f"expected a height above {before.height}, got {entry.height}"
                raise Untrue("bad_blocks", f"block record {index}: {text}")
            if before is not None and entry.time_ms < before.time_ms:
                raise Untrue("bad_blocks", f"block record {index}: its time is before that of block {before.height}")
            last = checkpoint is not None and certificate.record is not None and index == checkpoint.size - 1
            if not pending and not last:
                raise Untrue("bad_blocks", f"block record {index} closes none of the statements")
            for each in pending:
                if each < entry.first:
                    raise Untrue("bad_blocks", f"statement {each}: the record of its block is not in the certificate")
                yield each, entry.time_ms
            pending.clear()
            before, after_before = entry, index + 1
    if pending:
        raise Untrue("bad_blocks", f"statement {pending[0]}: the record of its block is not in the certificate")


def authority_of(genesis: Genesis, participant_id: str) -> str:
    """Return the authority whose name or country is the participant id's namespace, or "" if there is none."""
    namespace = participant_id.partition("/")[0]
    for authority in genesis.authorities:
        if namespace in (authority.name, authority.country.lower()):
            return authority.name
    return ""


def _check_history(report: CertificateReport, certificate: Certificate | None, times: dict[int, int] | None) -> None:
    if certificate is None or times is None:
        report.add(8, "story", Verdict.NOT_REACHED, "needs a certificate with valid block records")
        return
    genesis = certificate.genesis
    try:
        if genesis.contracts.get("escort", 1) > LAST_REPLAYED_VERSION:
            raise Untrue("story_breaks", "this ledger's movements are told by their records: get a newer certificate")
        history = replay_history(
            certificate.mrn,
            (
                (index, times[index], statement, authority_of(genesis, statement.iss))
                for index, statement in certificate.statements
            ),
            frozenset(certificate.abridgement.listed if certificate.abridgement is not None else ()),
        )
        for index, statement in certificate.statements:
            if not belongs_in_certificate(statement, certificate.mrn, history.plan["declarations"]):
                raise Untrue("story_breaks", f"entry {index}: {statement.kind} about {statement.sub} does not belong")
    except LedgerError as error:
        report.add(8, "story", Verdict.FAILS, str(error), code_of(error))
        return
    report.history = history
    last = next(event for event in reversed(history.events) if event.state)
    detail = f"{history.state.replace('_', ' ')} since {time_text_ms(last.block_time_ms)}, custody "
    detail += f"{history.custody[-1].authority}, liable {history.custody[-1].liable}"
    if report.replayed_until is not None:
        detail = f"up to entry {report.replayed_until}: {detail}"
    report.add(8, "story", Verdict.HOLDS, detail)


def _check_record(report: CertificateReport, certificate: Certificate | None) -> None:
    if certificate is None or certificate.record is None:
        return
    checkpoint, history = report.checkpoint, report.history
    # An unverified record is untrusted input, so it is not even decoded.
    if checkpoint is None or history is None or any(check.verdict is not Verdict.HOLDS for check in report.checks):
        report.add(9, "record", Verdict.NOT_REACHED, "needs all earlier checks to pass")
        return
    try:
        record = _decoded(_proven_value(certificate, checkpoint))
        _compare(history, record, certificate.abridgement)
    except LedgerError as error:
        report.add(9, "record", Verdict.FAILS, str(error), code_of(error))
        return
    _accept_record(report, record, checkpoint)


def _accept_record(report: CertificateReport, record: Movement, checkpoint: Checkpoint) -> None:
    report.record = record
    detail = f"{record.state.replace('_', ' ')} as of entry {checkpoint.size - 1}, incidents: {record.incident_count}"
    report.add(9, "record", Verdict.HOLDS, detail)


def _check_recorded_history(report: CertificateReport, certificate: Certificate, times: dict[int, int] | None) -> None:
    """Run checks 8 and 9 on a certificate whose history is in the movement's record."""
    checkpoint = report.checkpoint
    if checkpoint is None or times is None or any(check.verdict is not Verdict.HOLDS for check in report.checks):
        report.add(8, "story", Verdict.NOT_REACHED, "needs the movement's record")
        report.add(9, "record", Verdict.NOT_REACHED, "needs all earlier checks to pass")
        return
    try:
        raw = _proven_value(certificate, checkpoint)
        last = certificate.block_records[-1][1]
        for key, value, proof in certificate.states or ():
            verify_state_proof(last.state_root, key, value, proof)
        proven = [(movement_key(certificate.mrn), raw), *((key, value) for key, value, _ in certificate.states or ())]
        if any(has_unknown_field(key, value) for key, value in proven):
            report.needs_later_release = True
            report.add(8, "format", Verdict.NOT_REACHED, "needs a later release")
            return
        record = _decoded(raw)
        if record.timeline is None:
            raise Untrue("record_differs", "the record has no history")
    except LedgerError as error:
        report.add(8, "story", Verdict.NOT_REACHED, "needs the movement's record")
        report.add(9, "record", Verdict.FAILS, str(error), code_of(error))
        return
    events = (
        HistoryEvent(index, times[index], statement, authority_of(certificate.genesis, statement.iss))
        for index, statement in certificate.statements
    )
    try:
        history = RecordedHistory(
            record,
            with_excerpts(record, {key: value for key, value, _ in certificate.states or ()}),
            events,
            last.time_ms,
            checkpoint.size - 1,
        )
        if certificate.abridgement is None and (missing := history.missing_statements()):
            raise Untrue(
                "story_breaks", f"statement {missing[0].hex()}, which the record names, is not in the certificate"
            )
    except (LedgerError, UnreadableRecord) as error:
        report.add(8, "story", Verdict.FAILS, str(error), code_of(error))
    else:
        report.history = history
        detail = f"{record.state.replace('_', ' ')} since {time_text_ms(record.since_ms)}, custody "
        report.add(8, "story", Verdict.HOLDS, f"{detail}{record.custody.authority}, liable {record.custody.liable}")
    _accept_record(report, record, checkpoint)


def _proven_value(certificate: Certificate, checkpoint: Checkpoint) -> bytes:
    value, proof = certificate.record or (b"", b"")
    index, last = certificate.entries[-1]
    if index != checkpoint.size - 1 or not isinstance(last, BlockRecord):
        raise Untrue("bad_state_proof", "the block record that closes the log is not in the certificate")
    verify_state_proof(last.state_root, movement_key(certificate.mrn), value, proof)
    return value


def _decoded(value: bytes) -> Movement:
    try:
        return decode_movement(value)
    except (UnreadableRecord, TypeError, ValueError) as error:
        raise Malformed("bad_record", f"record cannot be read by this release: {error}") from error


def _compare(history: CrossingHistory, record: Movement, abridgement: Abridgement | None = None) -> None:
    """Raise Untrue if the record contradicts the statements, which means that some of them are missing."""
    omitted = 0 if abridgement is None else abridgement.count("escort.incident")
    found = differences(history, record, len(history.incidents) + omitted)
    if abridgement is not None and abridgement.is_partial:
        found = {name: text for name, text in found.items() if name in ("plan", "incidents")}
    for name, text in found.items():
        raise Untrue("record_differs", f"{name}: {text}")


def differences(history: CrossingHistory, record: Movement, incident_count: int) -> dict[str, str]:
    """Return each fact on which the movement's record and its replayed history disagree, with both values."""
    custody = history.custody[-1]
    pairs: tuple[tuple[str, object, object], ...] = (
        ("custody", record.custody.authority, custody.authority),
        ("liable party", record.custody.liable, custody.liable),
        ("handover", record.custody.since_statement, custody.since.statement.id),
        ("plan", record.plan.planned_statement, history.custody[0].since.statement.id),
        ("vehicle", record.vehicle, history.vehicle),
        ("containers", record.plan.containers, history.containers),
        ("incidents", record.incident_count, incident_count),
        ("seals", _seals_of(record), {seal.id: seal.state for seal in history.seals.values()}),
    )
    found = {
        name: f"the record says {_format_value(got)}, the statements {_format_value(expected)}"
        for name, got, expected in pairs
        if got != expected
    }
    # Only a time limit can change the state without a statement.
    if record.state not in history.states_now():
        found["state"] = f"the record says {record.state}, the statements {history.state}"
    return found


def _seals_of(record: Movement) -> dict[str, str]:
    return {seal.id: seal.state for seal in record.seals}


def _format_value(value: object) -> str:
    return value.hex() if isinstance(value, bytes) else str(value)


def time_text_ms(at_ms: int) -> str:
    return time_text(at_ms // 1000)
