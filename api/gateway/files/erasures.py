"""Stores erasure requests and their responses, and controls who may submit and read them.

An officer or registrar of either authority may submit a request, signed with a valid key. Only those of this gateway's
authority may respond: either the files are deleted, or the request is refused with a reason. Customs and auditors can
read both.

Guarantees: a response that reports files as deleted is accepted only if they are deleted at this gateway.

`api.gateway.files.erasing` deletes the files.
"""

from contextlib import suppress
from typing import Any

from comity._api.documents.attachments.erasure import Erasure, parse_erasure
from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.audiences import OFFICERS_AND_REGISTRARS
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.binding import LedgerBinding
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.legal_holds import LegalHolds, refuse_if_held
from comity._api.gateway.files.references import require_store
from comity._api.gateway.files.signed_records import StoredRequest
from comity._api.gateway.files.signed_requests import SignedRequests, signed_view
from comity._api.gateway.files.storage.threads import in_file_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._ledger.errors import Malformed, Untrue

RECORDS = "erasures"  # name of the database file in the attachments folder
OPEN_MAX = 10_000


class ErasureRequests(SignedRequests):
    """Validates and stores signed erasure requests and the responses to them."""

    def __init__(
        self,
        config: GatewayConfig,
        *,
        pool: ValidatorPool,
        access: AccessControl,
        binding: LedgerBinding,
        store: AttachmentStore | None,
        holds: LegalHolds,
    ) -> None:
        super().__init__(config, RECORDS, pool=pool, access=access, binding=binding, store=store)
        self._holds = holds
        self._open = 0

    def open_requests(self) -> int:
        """Return the number of requests that this authority has not responded to."""
        if self._records is not None:
            with suppress(OSError):  # return the last known count; the next scrape retries
                self._open = self._records.open_requests()
        return self._open

    async def verify(self, principal: Principal, raw: bytes) -> Erasure:
        """Parse a request or response that the caller has signed, and may submit here."""
        OFFICERS_AND_REGISTRARS.require(principal, self._authority)
        require_store(self._store)
        try:
            erasure = parse_erasure(raw)
            await self.check_signer(principal, erasure.statement)
        except (Malformed, Untrue) as error:
            raise Problem("bad_erasure", str(error)) from error
        own = self._authority
        if erasure.authority != own:
            raise Problem("bad_erasure", f"authority: expected {own}, whose gateway this is, got {erasure.authority}")
        if erasure.answers and principal.authority != own:
            raise Problem("not_found")
        return erasure

    async def take(self, principal: Principal, raw: bytes) -> dict[str, Any]:
        """Validate and store a signed erasure request or response."""
        erasure = await self.verify(principal, raw)
        statement, records = erasure.statement, self.records
        if erasure.erased is not None:
            refuse_if_held(await self._holds.in_force(statement.sub))
            await self._check_done(erasure.erased)

        def check_open_requests() -> None:
            if erasure.refusal is not None and not records.open(statement.sub):
                raise Problem("bad_erasure", f"no request about {statement.sub} is open")
            if not erasure.answers and records.open_requests() >= OPEN_MAX:
                raise Problem("overloaded", f"{OPEN_MAX} requests are open", retry_after_ms=60_000)

        taken = await self.keep(statement, erasure.answers, check_open_requests)
        await self._sync_journal()
        return taken

    async def _check_done(self, erased: tuple[bytes, ...]) -> None:
        store = require_store(self._store)
        for sha256 in erased:
            if not await in_file_thread(store.is_purged, sha256):
                raise Problem("not_erased", f"{sha256.hex()} has not been deleted at this gateway")


def erasure_view(kept: StoredRequest) -> dict[str, Any]:
    erasure = parse_erasure(kept.signed)
    erased = None if erasure.erased is None else [each.hex() for each in erasure.erased]
    return signed_view(erasure.statement, kept, erased=erased, refused=erasure.refusal, open=kept.open)
