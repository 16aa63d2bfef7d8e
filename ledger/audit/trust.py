"""What an audit does with trust files: the auditor's own, and the one that the archive hands out."""

import os
from contextlib import suppress
from dataclasses import replace

from comity._ledger.archive.export import CHECKPOINT, POLICY, TRUST, archive_policy
from comity._ledger.archive.files import read_file
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.trust import is_prefix
from comity._ledger.audit.report import AuditCheck, FaultList
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.paths import exists
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import MAX_POLICY_BYTES, Policy, parse_policy
from comity._ledger.tlog.trust import MAX_TRUST_BYTES, TrustPolicy, parse_trust_file
from comity._ledger.tlog.trust.file import contradictions


def policy_of_period(policy: Policy, directory: str, note: bytes | str, faults: FaultList) -> Policy:
    """Return the plain policy under which an archive's checkpoint is audited, and report one of retired keys."""
    if policy.genesis is None:
        return policy
    newest = policy.periods()[0]
    if isinstance(note, str):
        return newest
    try:
        parsed = parse_note(note)
        chosen = policy.for_note(parsed)
    except Malformed:
        return newest  # the check of the checkpoint reports it
    except Untrue as error:
        faults.add(AuditCheck.QUORUM, str(error), file=CHECKPOINT)
        return newest
    # Validators that stayed belong to several periods. Prefer the one that the archive names, as it was made in it.
    named = read_file(directory, POLICY, MAX_POLICY_BYTES)
    with suppress(LedgerError):
        if isinstance(named, bytes) and chosen.check(parsed).satisfied:
            wanted = archive_policy(replace(parse_policy(named).periods()[0], logs=()))
            for period in policy.periods():
                if archive_policy(replace(period, logs=())) == wanted and period.check(parsed).satisfied:
                    return replace(period, logs=chosen.logs)
    return chosen


def check_trust_files(
    policy: Policy | None, directory: str, genesis: Genesis | None, checkpoint: Checkpoint | None, faults: FaultList
) -> list[str]:
    """Check both trust files against the archive's genesis record and tree. Return remarks on what was not checked."""
    pins = dict.fromkeys(() if policy is None else policy.pins, CHECKPOINT)
    if policy is not None and genesis is not None and policy.genesis not in (None, genesis):
        faults.add(AuditCheck.GENESIS, "the genesis record is not that of the auditor's trust file", entry=0)
    if exists(os.path.join(directory, TRUST), follow_symlinks=False):
        data = read_file(directory, TRUST, MAX_TRUST_BYTES)
        try:
            if isinstance(data, str):
                raise Malformed("bad_archive", data)
            handed_out = parse_trust_file(data)
            if genesis is not None and handed_out.genesis != genesis:
                raise Untrue("other_network", "has another genesis record than the archive")
            if isinstance(policy, TrustPolicy) and policy.trust.network == handed_out.network:
                for found in contradictions(policy.trust, handed_out):
                    faults.add(AuditCheck.ARCHIVE_POLICY, f"contradicts the auditor's trust file: {found}", file=TRUST)
            pins = dict.fromkeys(handed_out.history.pins, TRUST) | pins
        except (Malformed, Untrue) as error:
            faults.add(AuditCheck.ARCHIVE_POLICY, str(error), file=TRUST)
    if checkpoint is None:
        return []
    folder, remarks = ArchiveFolder(directory), []
    for pin, file in pins.items():
        if pin.size > checkpoint.size:
            remarks.append(f"not checked: the end of {pin.subject}, at {pin.size} entries, is beyond this archive")
            continue
        try:
            if not is_prefix(folder, checkpoint.size, pin, checkpoint):
                faults.add(AuditCheck.QUORUM, f"the log lacks the checkpoint at which {pin.subject} ended", file=file)
        except Malformed as error:
            remarks.append(f"not checked: the end of {pin.subject}: {error}")
    return list(dict.fromkeys(remarks))
