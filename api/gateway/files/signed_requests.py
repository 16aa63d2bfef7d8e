"""The base of legal holds and erasure requests: signed statements that are stored at a gateway, not on the ledger.

Guarantees: a request is accepted only from the person who signed it, with a valid key, and never if it was signed for
another ledger.

`api.gateway.files.legal_holds` and `api.gateway.files.erasures` interpret the requests.
"""

import base64
import time
from collections.abc import Callable
from typing import Any

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.binding import LedgerBinding
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.references import require_store
from comity._api.gateway.files.signed_records import SignedRecords, StoredRequest
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._contracts.governance.binding import REQUIRED_ROLES_KEYS, must_bind, required_roles
from comity._ledger.binding import is_bound
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement, verify_statement


class SignedRequests:
    """Verifies, stores and lists signed requests. A gateway without an attachments folder accepts none."""

    def __init__(
        self,
        config: GatewayConfig,
        file_name: str,
        *,
        pool: ValidatorPool,
        access: AccessControl,
        binding: LedgerBinding,
        store: AttachmentStore | None,
    ) -> None:
        self._authority = config.authority
        self._file_name = file_name
        self._store = store
        self._pool = pool
        self._access = access
        self._binding = binding
        self._records: SignedRecords | None = None
        if store is not None and store.shared is not None:
            self._records = SignedRecords(store.shared, file_name)
        elif config.attachments is not None:
            # The attachment store must be open already: it creates the directory and locks other gateways out.
            self._records = SignedRecords(config.attachments.directory / file_name)

    def close(self) -> None:
        if self._records is not None:
            self._records.close()

    @property
    def records(self) -> SignedRecords:
        if self._records is None:
            raise Problem("attachments_not_kept")
        return self._records

    async def keep(self, statement: Statement, ends: bool, check: Callable[[], None] = lambda: None) -> dict[str, Any]:
        """Store an accepted statement durably. If `ends` is true, it closes the earlier requests about its subject.

        For a new statement, `check` runs first and may raise. No gateway adds a record in between.
        """

        def add() -> bool:
            with self.records.locked():
                if not self.records.has(statement.id):
                    check()
                return self.records.add(statement.id, statement.sub, ends, int(time.time()), statement.raw)

        try:
            new = await in_storage_thread(add)
        except OSError as error:
            raise disk_problem(error) from error
        return {"id": statement.id_hex, "new": new}

    async def _sync_journal(self) -> None:
        """Copy the stored statements to the file store, and bring back those that the database lacks."""
        try:
            await in_file_thread(require_store(self._store)._journals.sync, self._file_name)
        except OSError as error:
            raise disk_problem(error) from error

    async def check_signer(self, principal: Principal, statement: Statement) -> None:
        """Raise Untrue unless the caller signed the statement with its token's key; Problem if it is not bound as
        required.
        """
        if (statement.iss, statement.kid) != (principal.id, principal.kid):
            raise Untrue("signer_differs", f"expected the signature of {principal.id}, by the key of its token")
        key = await self._access.key_of(statement.iss, statement.kid)
        if key is None:
            raise Untrue("key_unknown", "the signing key is no longer enrolled")
        verify_statement(statement, key)
        if self._binding.is_for_other_ledger(statement):
            raise self._binding.other_ledger_problem(statement.id)
        if not is_bound(statement.cti):
            records = await self._pool.records(REQUIRED_ROLES_KEYS)
            if must_bind(required_roles(records.get), principal.roles):
                raise Problem("ledger_binding_required", f"requests of {principal.id} must be bound to this ledger")

    async def page(
        self, principal: Principal, subject: str, after: int, limit: int, open_only: bool = False
    ) -> tuple[list[StoredRequest], int | None]:
        """Return a page of records, and the position after which the next page starts. For customs and auditors
        only.
        """
        if not principal.sees_all:
            raise Problem("not_found")
        found = await in_storage_thread(self.records.page, subject, after, limit + 1, open_only)
        return found[:limit], found[limit - 1].number if len(found) > limit else None


def signed_view(statement: Statement, kept: StoredRequest, **fields: Any) -> dict[str, Any]:
    """Return the JSON view of a stored statement: signer, subject, the given fields, and the signed bytes."""
    return {
        "id": statement.id_hex,
        "subject": statement.sub,
        "by": statement.iss,
        "time_ms": kept.at_s * 1000,
        **fields,
        "statement": base64.b64encode(kept.signed).decode(),
    }
