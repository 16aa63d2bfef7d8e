"""Finds a cited certificate among a declaration's sealed files, and verifies it under the operator's trust files."""

import asyncio
from collections import OrderedDict
from collections.abc import Sequence
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

import structlog

from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.opening import SealedDataOpener
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.citations import Citation
from comity._contracts.declaration.record import Declaration
from comity._contracts.proofs.journey.legs import FAILS, HOLDS, CheckedLeg, Leg, TrustFiles, by_ledger, check_leg
from comity._ledger.errors import Malformed

_CACHED_FILES = 8_192
_PURPOSE = "citation"
# Why a citation was not checked, or is invalid.
REASONS = {
    "no_trust_file": "this gateway has no trust file of that ledger",
    "no_envelope_key": "this gateway has no envelope key, so it cannot open the certificate",
    "not_copied": "the certificate has not reached this gateway yet",
    "not_attached": "the certificate is not among the declaration's files, or was erased",
    "too_old": "the certificate is of a movement before escort 4",
    "noted": "a note names no declaration, so nothing can be compared",
    "does_not_hold": "the certificate is invalid",
    "other_movement": "the certificate is of another movement",
}
_REASON_OF_PROBLEM = {"envelope_key_not_held": "no_envelope_key", "attachment_not_copied": "not_copied"}

log = structlog.get_logger("comity.api.gateway.citations")


class CitedLeg(NamedTuple):
    """A citation with its verified leg, or with one of `REASONS`."""

    citation: Citation
    leg: Leg | None = None
    reason: str = ""
    detail: str = ""

    @property
    def is_invalid(self) -> bool:
        return self.reason in ("does_not_hold", "other_movement")


class CitedCertificates:
    """Each file is opened and verified once, and again only when a trust file has changed."""

    def __init__(self, config: GatewayConfig, opener: SealedDataOpener) -> None:
        self._config = config
        self._opener = opener
        self.policies: tuple[bytes, ...] = ()
        self._read: tuple[bytes, ...] = ()
        self._trusted: TrustFiles = {}
        self._checked: OrderedDict[tuple[str, bytes], CheckedLeg] = OrderedDict()
        self._verifying = asyncio.Lock()

    async def reload(self) -> None:
        """Read the trust files again. One that has become unreadable or invalid is not trusted."""
        found = await asyncio.to_thread(_read_all, self._config.other_ledgers)
        if found != self._read:
            async with self._verifying:
                self.policies = await asyncio.to_thread(_valid, self._config.other_ledgers, found)
                self._trusted = await asyncio.to_thread(by_ledger, self.policies)
                self._read = found
                self._checked.clear()

    async def verify(self, record: Declaration, citation: Citation) -> CitedLeg:
        if not self._trusted:
            return CitedLeg(citation, reason="no_trust_file")
        reason = "not_attached"
        for sealed in (*record.content.payload().get("attachments", ()), *record.attachments):
            try:
                checked = await self._check(record.ucr, sealed)
            except Problem as problem:
                if problem.is_for_later and problem.code not in _REASON_OF_PROBLEM:
                    raise
                reason = _REASON_OF_PROBLEM.get(problem.code, reason)
                continue
            if checked.sha256 == citation.sha256:
                return _cited_leg(citation, checked)
        return CitedLeg(citation, reason=reason)

    async def _check(self, ucr: str, sealed: bytes) -> CheckedLeg:
        if (known := self._checked.get((ucr, sealed))) is not None:
            return known
        async with self._verifying:
            if (ucr, sealed) not in self._checked:
                try:
                    file = await self._opener.document_to_check(self._config.name, ucr, sealed, purpose=_PURPOSE)
                    self._checked[ucr, sealed] = await asyncio.to_thread(check_leg, file.data, self._trusted)
                except Problem as problem:
                    if problem.code != "attachment_does_not_open":
                        raise
                    self._checked[ucr, sealed] = CheckedLeg(sha256().digest(), FAILS, str(problem))
                if len(self._checked) > _CACHED_FILES:
                    self._checked.popitem(last=False)
            return self._checked[ucr, sealed]


def _cited_leg(citation: Citation, checked: CheckedLeg) -> CitedLeg:
    # The citation's own name for the ledger is the declarant's word.
    citation = citation._replace(ledger=checked.ledger or citation.ledger)
    if checked.verdict == FAILS:
        return CitedLeg(citation, reason="does_not_hold", detail=checked.detail)
    if checked.mrn != citation.mrn:
        return CitedLeg(citation, reason="other_movement", detail=checked.mrn)
    if checked.verdict != HOLDS:
        return CitedLeg(citation, reason="too_old" if checked.policy else "no_trust_file")
    return CitedLeg(citation, checked.leg)


def _read_all(paths: Sequence[Path]) -> tuple[bytes, ...]:
    def read(path: Path) -> bytes:
        try:
            return path.read_bytes()
        except OSError:
            return b""

    return tuple(map(read, paths))


def _valid(paths: Sequence[Path], policies: Sequence[bytes]) -> tuple[bytes, ...]:
    valid = []
    for path, policy in zip(paths, policies, strict=True):
        try:
            by_ledger([policy])
            valid.append(policy)
        except Malformed as error:
            log.error("trust_file_not_read", path=str(path), error=str(error))
    return tuple(valid)
