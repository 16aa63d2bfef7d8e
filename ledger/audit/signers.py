"""Checks an archive's policy, every signature line of its checkpoint, and its membership changes.

Each line is verified with the keys that the auditor's policy, the genesis record and the signed membership changes
name. Some facts are known only after the log is executed: which authority a newer log key belongs to, and the block
times with which cosignature times are compared. Those checks are deferred to `finish` and `check_times`, so no line is
skipped and none is reported too early.

`ledger.audit.tree` recomputes the root, and `ledger.audit.replay` finds the changes that the log approved.
"""

import os
from dataclasses import replace

from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP, POLICY, archive_policy
from comity._ledger.archive.files import read_file
from comity._ledger.audit.report import AuditCheck, FaultList
from comity._ledger.audit.trust import check_trust_files, policy_of_period
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.paths import exists
from comity._ledger.time_format import time_text
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners, parse_agreed, without_validator_keys
from comity._ledger.tlog.checkpoint import Checkpoint, log_verifier, parse_checkpoint
from comity._ledger.tlog.cosignature import SUBTREE_KEYS, cosignature_timestamp_s, cosigner_verifier, verify_cosignature
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.key_periods import KeyPeriods
from comity._ledger.tlog.membership import Member, parse_change
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    ED25519,
    MAX_NOTE_BYTES,
    Note,
    NoteSignature,
    VerifierKey,
    check_unaltered,
    parse_note,
)
from comity._ledger.tlog.policy import MAX_POLICY_BYTES, Policy, parse_policy
from comity._ledger.tlog.signed_changes import MAX_CHAIN_BYTES, split_chain, verify_chain

# No validator cosigns a block that is further ahead of its own clock. A test keeps this equal to
# `nodes.validator.execution.executor.MAX_AHEAD_MS`.
MAX_AHEAD_MS = 5000
# A cosignature later than this after the last block gets a remark, not a fault: the other side may have been offline.
LATE_S = 24 * 60 * 60


class SignerCheck:
    """Checks an archive's signatures under the auditor's policy. Call `finish` after the log has been executed."""

    def __init__(self, directory: str, policy: bytes, genesis: Genesis | None, faults: FaultList) -> None:
        """`genesis` is the not yet verified entry 0, which is needed for the keys that it names."""
        self._directory = directory
        self._faults = faults
        self._policy = given = self._read_policy(policy)
        faults.complete(AuditCheck.POLICY)
        # Members that joined after genesis, by changes that all authorities' registrars signed.
        self.joined: list[Member] = []
        # The steps of each membership change, as the registrars signed them.
        self.changes: tuple[tuple[str, ...], ...] = ()
        self._texts: tuple[str, ...] = ()
        # The policy's cosigners that signed, with their times, and those that did not.
        self.signed: dict[str, int] = {}
        self.missing: tuple[str, ...] = ()
        # Every cosigner's key with the time that it gave, whether or not the policy names it.
        self._times: dict[VerifierKey, int] = {}
        self.remarks: list[str] = []
        # Deferred until the log is executed: signature lines and archive policy keys of unknown owners, and the log
        # keys that signed.
        self._unknown_lines: list[tuple[Note, NoteSignature]] = []
        self._archive_logs: list[VerifierKey] = []
        self._logged: set[VerifierKey] = set()
        self._read_membership(genesis)
        # The checkpoint note, or an error message. Read once, because it may be replaced during the audit.
        self.note = read_file(directory, CHECKPOINT, MAX_NOTE_BYTES)
        if given is not None:
            self._policy = policy_of_period(given, directory, self.note, faults)
        # The checkpoint, if it is readable, and whether its signatures are enough to trust its size.
        self.checkpoint, self.attested = self._check_checkpoint(genesis)
        self._check_archive_policy()
        self.remarks += check_trust_files(given, directory, genesis, self.checkpoint, faults)

    def undecided(self, decided: frozenset[str] | None) -> tuple[int, ...]:
        """Return the numbers of the membership changes that the log did not approve; none if that is unknown."""
        if decided is None:
            return ()
        return tuple(number for number, text in enumerate(self._texts, 1) if text not in decided)

    def finish(self, genesis: Genesis | None, tenures: KeyPeriods | None, place: tuple[int, int]) -> None:
        """Run the deferred checks, now that the log has been executed up to `place` (height and block time).

        `genesis` is the record as executed. `tenures` is None if the log could not be executed.
        """
        log_keys = LogKeys(self.checkpoint, genesis, tenures, place)
        self._check_log_keys(log_keys)
        self._check_genesis(genesis, log_keys)
        if self._policy is not None and self.checkpoint is not None and genesis is not None:
            self._faults.complete(AuditCheck.GENESIS)

    def check_agreed(self, agreed: AgreedCosigners | None) -> None:
        """Add a remark if the checkpoint lacks agreed extra cosignatures. It is final even without them."""
        data = self.note
        if agreed is None or isinstance(data, str):
            return
        try:
            required = parse_agreed(agreed.text)
            if self._policy is not None:
                required = without_validator_keys(self._policy, required)
            result = required.check(parse_note(data))
        except (Malformed, Untrue) as error:
            self.remarks.append(f"an agreed extra cosignature is invalid: {error}")
            return
        if not result.quorum_met:
            lacking = ", ".join(result.missing)
            self.remarks.append(
                "the checkpoint lacks extra cosignatures that both authorities have agreed on, from "
                f"{lacking}: export with a policy that requires them"
            )

    def check_times(self, genesis: Genesis | None, block_time_ms: int, before: bytes | None) -> None:
        """Check the times that the cosigners report.

        `block_time_ms` is the time of the last block that the checkpoint covers. `before` is the previously audited
        checkpoint note, if any. A time that is impossible for a validator is a fault. A time that is only implausible,
        or comes from a cosigner that does not check block times, gets a remark.
        """
        validators = self._validator_keys(genesis)
        earlier = {} if before is None else {(each.name, each.key_id): each for each in parse_note(before).signatures}
        block_s = block_time_ms // 1000
        for key, at_s in self._times.items():
            if not at_s and key.algorithm in SUBTREE_KEYS:
                continue  # no time given
            dated = f"{key.name} ({key.key_id.hex()}) has dated its cosignature {time_text(at_s)}"
            if at_s < (block_time_ms - MAX_AHEAD_MS) // 1000:
                message = f"{dated}, before the last block that it covers, which is dated {time_text(block_s)}"
                if key in validators:
                    self._faults.add(AuditCheck.SIGNATURE_LINES, message, file=CHECKPOINT)
                else:
                    self.remarks.append(message)
            elif at_s > block_s + LATE_S:
                after = f"more than a day after the last block, which is dated {time_text(block_s)}"
                self.remarks.append(f"{dated}, {after}: it signed late, or its clock was wrong")
            last = earlier.get((key.name, key.key_id))
            if last is not None and at_s < (last_s := cosignature_timestamp_s(last)):
                self.remarks.append(
                    f"{dated}, but that of the previously audited checkpoint {time_text(last_s)}: its clock went back"
                )

    def _read_membership(self, genesis: Genesis | None) -> None:
        """Verify the archive's membership changes, if any. Invalid changes are reported and have no effect."""
        if genesis is None or not exists(os.path.join(self._directory, MEMBERSHIP), follow_symlinks=False):
            return
        data = read_file(self._directory, MEMBERSHIP, MAX_CHAIN_BYTES)
        if isinstance(data, str):
            self._faults.add(AuditCheck.GENESIS, data, file=MEMBERSHIP)
            return
        try:
            notes = split_chain(data)
            registers = verify_chain(genesis, notes)
            changes = [parse_change(parse_note(note).text) for note in notes]
        except (Malformed, Untrue) as error:
            self._faults.add(AuditCheck.GENESIS, f"membership changes are invalid: {error}", file=MEMBERSHIP)
            return
        first = registers[0].members
        joined = {name: each for register in registers for name, each in register.members.items() if name not in first}
        self.joined = list(joined.values())
        self.changes = tuple(tuple(step.line().rstrip() for step in change.steps) for change in changes)
        self._texts = tuple(change.text() for change in changes)

    def _read_policy(self, data: bytes) -> Policy | None:
        try:
            return parse_policy(data)
        except Malformed as error:
            self._faults.add(AuditCheck.POLICY, str(error))
            return None

    def _check_archive_policy(self) -> None:
        data = read_file(self._directory, POLICY, MAX_POLICY_BYTES)
        if isinstance(data, str):
            self._faults.add(AuditCheck.ARCHIVE_POLICY, data, file=POLICY)
            return
        try:
            found = parse_policy(data).periods()[0]
        except Malformed as error:
            self._faults.add(AuditCheck.ARCHIVE_POLICY, str(error), file=POLICY)
            return
        if archive_policy(found) != data:
            self._faults.add(
                AuditCheck.ARCHIVE_POLICY, "is not in the canonical form of an archive's policy", file=POLICY
            )
        if self._policy is None:
            return
        own = parse_policy(archive_policy(self._policy))
        if replace(found, logs=()) != replace(own, logs=()):
            self._faults.add(
                AuditCheck.ARCHIVE_POLICY,
                "witnesses, groups or quorum are not the auditor's (is your trust file up to date?)",
                file=POLICY,
            )
        # Each authority's policy has only its own log key. The executed log shows whose the others are.
        self._faults.complete(AuditCheck.ARCHIVE_POLICY)
        known = {log.key for log in own.logs}
        self._archive_logs = [log.key for log in found.logs if log.key not in known]

    def _check_checkpoint(self, genesis: Genesis | None) -> tuple[Checkpoint | None, bool]:
        data = self.note
        if isinstance(data, str):
            self._faults.add(AuditCheck.LOG_SIGNATURE, data, file=CHECKPOINT)
            return None, False
        try:
            check_unaltered("bad_note", data)  # a byte order mark would be read as part of the log's name
            note = parse_note(data)
            checkpoint = parse_checkpoint(note.text)
        except Malformed as error:
            self._faults.add(AuditCheck.LOG_SIGNATURE, f"cannot be read: {error}", file=CHECKPOINT)
            return None, False
        good = self._check_lines(note, checkpoint, genesis)
        self._times = {key: at_s for key, at_s in good.items() if key.algorithm != ED25519}
        policy = self._policy
        if policy is None:
            return checkpoint, False
        logged = any(log.key in good and checkpoint.origin == log.key.name for log in policy.logs)
        if not logged:
            message = f"no log of the policy has signed the checkpoint of {checkpoint.origin}"
            self._faults.add(AuditCheck.LOG_SIGNATURE, message, file=CHECKPOINT)
        self.signed = {each.name: good[each.key] for each in policy.witnesses if each.key in good}
        self.missing = tuple(each.name for each in policy.witnesses if each.key not in good)
        met = policy.quorum_met_by(self.signed)
        if not met:
            signed, missing = ", ".join(self.signed) or "none", ", ".join(self.missing) or "none"
            message = f"quorum {policy.quorum} is not met: signed {signed}; missing {missing}"
            self._faults.add(AuditCheck.QUORUM, message, file=CHECKPOINT)
        if policy.advice and not (logged and met):
            self.remarks.append(policy.advice)
        self._faults.complete(AuditCheck.QUORUM)
        return checkpoint, logged and met

    def _check_lines(self, note: Note, checkpoint: Checkpoint, genesis: Genesis | None) -> dict[VerifierKey, int]:
        """Verify every signature line; return the keys whose lines are valid, with a cosigner's own time."""
        keys = self._known_keys(genesis)
        good: dict[VerifierKey, int] = {}
        seen: set[tuple[str, bytes]] = set()
        for line in note.signatures:
            who = f"{line.name} ({line.key_id.hex()})"
            if (line.name, line.key_id) in seen:
                self._faults.add(AuditCheck.SIGNATURE_LINES, f"{who} has signed twice", file=CHECKPOINT)
            seen.add((line.name, line.key_id))
            candidates = [key for key in keys if key.name == line.name and key.key_id == line.key_id]
            if not candidates:
                self._unknown_lines.append((note, line))
                continue
            faults = []
            for key in candidates:
                try:
                    good.setdefault(key, _verify_line(key, note.text, line))
                    if key.algorithm != COSIGNATURE_V1:
                        self._logged.add(key)
                except (Untrue, Malformed) as error:
                    faults.append(str(error))
            if len(faults) == len(candidates):
                self._faults.add(AuditCheck.SIGNATURE_LINES, f"{who}: {faults[0]}", file=CHECKPOINT)
        return good

    def _known_keys(self, genesis: Genesis | None) -> list[VerifierKey]:
        keys: dict[VerifierKey, None] = {}
        if self._policy is not None:
            keys.update(dict.fromkeys(log.key for log in self._policy.logs))
            keys.update(dict.fromkeys(witness.key for witness in self._policy.witnesses))
        for authority in () if genesis is None else genesis.authorities:
            keys[log_verifier(genesis.origin if genesis is not None else "", authority.log_key)] = None
        keys.update(self._validator_keys(genesis))
        return list(keys)

    def _validator_keys(self, genesis: Genesis | None) -> dict[VerifierKey, None]:
        """Return the cosigner keys of the genesis validators and of those that joined later."""
        named = [each for side in (() if genesis is None else genesis.authorities) for each in side.validators]
        keys = [(each.name, each.cosigner_key) for each in named]
        keys += [(each.name, each.cosigner_key) for each in self.joined if each.cosigner_key]
        return dict.fromkeys(cosigner_verifier(name, key) for name, key in keys)

    def _check_log_keys(self, log_keys: LogKeys) -> None:
        """Check the log keys that signed against those that the executed log shows to be valid at the checkpoint."""
        for key in self._archive_logs:
            if key not in log_keys.known:
                message = f"log key {key.public_key.hex()} is neither the auditor's nor one that the log names"
                self._faults.add(AuditCheck.ARCHIVE_POLICY, message, file=POLICY)
        for note, line in self._unknown_lines:
            who = f"{line.name} ({line.key_id.hex()})"
            candidates = [key for key in log_keys.known if (key.name, key.key_id) == (line.name, line.key_id)]
            if not candidates and self._faults._lacks_entries():
                continue  # the key may be named in a missing bundle
            if not candidates:
                self._faults.add(
                    AuditCheck.SIGNATURE_LINES, f"{who} is not known to policy, genesis or log", file=CHECKPOINT
                )
                continue
            try:
                candidates[0].verify(note.text.encode(), line.signature)
            except Untrue as error:
                self._faults.add(AuditCheck.SIGNATURE_LINES, f"{who}: {error}", file=CHECKPOINT)
            else:
                self._logged.add(candidates[0])
        for key in sorted(self._logged, key=lambda each: each.public_key):
            why = log_keys.objection(key)
            if why is not None:
                self._faults.add(AuditCheck.LOG_SIGNATURE, why, file=CHECKPOINT)

    def _check_genesis(self, genesis: Genesis | None, log_keys: LogKeys) -> None:
        if genesis is None:
            return
        checkpoint = self.checkpoint
        if checkpoint is not None and genesis.origin != checkpoint.origin:
            message = f"genesis record belongs to another log: expected {checkpoint.origin}, got {genesis.origin}"
            self._faults.add(AuditCheck.GENESIS, message, entry=0)
        if self._policy is None:
            return
        if not any(log.key in log_keys.known for log in self._policy.logs):
            message = "no log key of the policy is in the genesis record, nor did the log bring one into force"
            self._faults.add(AuditCheck.GENESIS, message, entry=0)
        validators = self._validator_keys(genesis)
        for witness in self._policy.witnesses:
            # Third-party witnesses have a URL, and the genesis record has only a validator's Ed25519 key.
            further = witness.url is not None or witness.key.algorithm != COSIGNATURE_V1
            if witness.key not in validators and not further:
                message = (
                    f"witness {witness.name} of the policy is not a validator of the genesis record or of a "
                    "membership change"
                )
                self._faults.add(AuditCheck.GENESIS, message, entry=0)


class LogKeys:
    """The log keys that the authorities have ever had, and which of them are valid at the end of the log."""

    def __init__(
        self, checkpoint: Checkpoint | None, genesis: Genesis | None, tenures: KeyPeriods | None, place: tuple[int, int]
    ) -> None:
        """`tenures` is None if the log could not be executed; then only the genesis record's keys are known."""
        self._place = place
        self._tenures = [each for held in (tenures or {}).values() for each in held]
        named = () if genesis is None else genesis.authorities
        raw = {authority.log_key for authority in named} | {each.value for each in self._tenures}
        origin = genesis.origin if genesis is not None else "" if checkpoint is None else checkpoint.origin
        self.known = frozenset(log_verifier(origin, each) for each in raw) if origin else frozenset()

    def objection(self, key: VerifierKey) -> str | None:
        """Return why a key was not valid for the last checkpoint, or None if it was valid or is unknown."""
        held = [each for each in self._tenures if each.value == key.public_key]
        if not held or key not in self.known or any(each.counts(*self._place) for each in held):
            return None
        height, time_ms = self._place
        periods = "; ".join(map(str, held))
        return f"signed by a log key that is not valid at height {height}, block time {time_ms} ms: {periods}"


def _verify_line(key: VerifierKey, text: str, line: NoteSignature) -> int:
    """Verify one signature line of a signed checkpoint. Raises Untrue or Malformed.

    Return the timestamp of a cosignature, or 0 for the log's own signature, which has no timestamp.
    """
    if key.algorithm != ED25519:
        return verify_cosignature(key, text, line)
    key.verify(text.encode(), line.signature)
    return 0
