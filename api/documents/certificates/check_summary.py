"""Lists, in the reader's language, the checks that a certificate passed and what it cannot prove.

The texts come from the verification page (`api/messages/verify.json`). The English ones match `comity verify`.
"""

from comity._api.documents.certificates.translations import utc
from comity._api.messages.formatting import translate, word
from comity._contracts.proofs.certificate_check import CertificateReport
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._ledger.errors import Misuse
from comity._ledger.time_format import time_text
from comity._ledger.tlog.policy import Policy

_LIST_SEPARATORS = {"zh": "、"}


def _time(at_s: int, language: str) -> str:
    return time_text(at_s) if language == "en" else f"{utc(at_s * 1000)} UTC"


def signers(report: CertificateReport, language: str = "en") -> str:
    """Return the checkpoint's cosigners and their signing times as text."""
    times = report.quorum.timestamps if report.quorum is not None else {}
    return _LIST_SEPARATORS.get(language, ", ").join(
        translate(language, "check.signer", name=name, time=_time(at_s, language))
        if at_s
        else translate(language, "check.signer.undated", name=name)
        for name, at_s in times.items()
    )


def check_findings(report: CertificateReport, policy: Policy, language: str = "en") -> list[tuple[str, str]]:
    """Return the name and finding of each check of a valid certificate."""
    if language == "en":
        return [(check.name, check.detail) for check in report.checks]
    certificate, checkpoint, quorum, history = report.certificate, report.checkpoint, report.quorum, report.history
    if certificate is None or checkpoint is None or quorum is None or history is None:
        raise Misuse("cannot print a certificate that failed verification")
    custody, size = history.custody[-1], checkpoint.size
    genesis = certificate.genesis
    is_replaced = not any(log.key.public_key in {each.log_key for each in genesis.authorities} for log in policy.logs)
    names = _LIST_SEPARATORS.get(language, ", ").join(f"{each.name} ({each.country})" for each in genesis.authorities)
    found = {
        "policy": translate(
            language, "check.policy", logs=len(policy.logs), witnesses=len(policy.witnesses), quorum=policy.quorum
        ),
        "certificate": translate(language, "check.certificate", mrn=certificate.mrn, count=len(certificate.statements)),
        "log": translate(language, "check.size", origin=checkpoint.origin, size=size),
        "quorum": translate(language, "check.cosigned", quorum=quorum.quorum, names=signers(report, language)),
        "inclusion": translate(language, "check.entries", count=len(certificate.entries), size=size),
        "genesis": translate(language, "check.genesis.replaced" if is_replaced else "check.genesis", names=names),
        "blocks": translate(language, "check.blocks", count=len(certificate.block_records)),
        "story": translate(
            language,
            "check.story",
            state=word(language, "movement.state", history.state),
            custody=custody.authority,
            liable=custody.liable,
        ),
        "record": report.record is not None
        and translate(
            language, "check.record", state=word(language, "movement.state", report.record.state), index=size - 1
        ),
    }
    if report.replayed_until is not None:
        found["story"] = translate(language, "check.story.partial", index=report.replayed_until, story=found["story"])
    return [(translate(language, f"check.name.{check.name}"), str(found[check.name])) for check in report.checks]


def omissions(report: CertificateReport, language: str = "en") -> list[str]:
    """Return `CertificateReport.omissions` in the given language."""
    if language == "en" or report.abridgement is None:
        return list(report.omissions)
    kinds = _LIST_SEPARATORS.get(language, ", ").join(
        translate(language, "check.omitted", count=count, kind=word(language, "event", kind), subject=subject)
        for subject, kind, count in report.abridgement.omitted
    )
    lines = [translate(language, "check.not.omitted", kinds=kinds or translate(language, "check.none"))]
    if report.replayed_until is not None:
        lines.append(translate(language, "check.not.replayed", index=report.replayed_until))
    if report._missing:
        lines.append(translate(language, "check.not.missing", count=len(report._missing), ids=report._missing_text))
    return lines


def not_checked(report: CertificateReport, language: str = "en") -> list[str]:
    """Return `CertificateReport.not_checked` in the given language."""
    without = report.history.missing_declarations() if report.history is not None else ()
    lines = omissions(report, language)
    lines += [translate(language, f"check.not.{name}") for name in ("signatures", "after", "attached")]
    if report.record is None:
        lines += [translate(language, "check.not.last"), translate(language, "check.not.version")]
    if not isinstance(report.history, RecordedHistory):
        lines.append(translate(language, "check.not.record"))
    elif not report.history.lists_documents:
        lines.append(translate(language, "check.not.documents"))
    if report.history is not None and any(logged.is_withheld for logged in report.history.events):
        lines.append(translate(language, "check.not.withheld"))
    if isinstance(report.history, RecordedHistory):
        lines.append(translate(language, "check.not.decisions"))
    if without:
        lines.append(translate(language, "check.not.declarations", names=", ".join(without)))
    if report.quorum is not None and report.quorum.may_be_backdated:
        lines.append(translate(language, "check.not.backdated"))
    return lines
