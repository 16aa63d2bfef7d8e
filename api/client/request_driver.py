"""The state that both HTTP clients share: tokens, retry settings, and one method for each operation.

Each method returns a conversation of `api.client.exchange`. Nothing here waits or opens a connection.
"""

import hashlib
import json
import random
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from urllib.parse import urlencode

from comity._api.client import documents as _documents
from comity._api.client import exchange
from comity._api.client import responses as client_answers
from comity._api.client.exchange import (
    ClientError,
    Conversation,
    Page,
    ProblemError,
    Receipt,
    Request,
    Retry,
    StatementRecord,
)
from comity._api.client.ledger_discovery import LedgerDiscovery
from comity._api.documents.attachments.documents import Document
from comity._api.protocol.payload_json import HEX_FIELD
from comity._api.protocol.tokens import sign_token
from comity._api.runtime.backoff import FULL_JITTER, Backoff
from comity._contracts.equipment.subjects import ledger_subject
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import check_genesis_sha256

TOKEN_LIFETIME_S = 240
TOKEN_RENEWAL_MARGIN_S = 60

_CONTRACT_OF_COLLECTION = {
    "declarations": "declaration",
    "movements": "escort",
    "participants": "registry",
    "documents": "document",
}


class TokenSigner:
    """Signs one participant's bearer tokens, and caches each until shortly before it expires."""

    def __init__(
        self,
        key: PrivateKey,
        *,
        participant: str,
        origin: str,
        authority: str | None = None,
        wall_clock: Callable[[], float] = time.time,
        genesis_sha256: bytes | None = None,
    ) -> None:
        """Create a signer for `participant`, with its `key`, for the log named `origin`.

        `authority` restricts the tokens to that authority's gateways; without it, they work at any gateway that accepts
        unrestricted tokens. `genesis_sha256` binds them to a ledger; without it, the client queries its gateway for
        that. `wall_clock` returns Unix time in seconds.
        """
        if genesis_sha256 is not None:
            check_genesis_sha256(genesis_sha256)
        self.genesis_sha256 = genesis_sha256
        self._bound_to: bytes | None = None
        self._key = key
        self._present_key: Callable[[], PrivateKey] | None = None  # for a key that may be replaced
        self._participant = participant
        self._origin = origin
        self._authority = authority
        self._clock = wall_clock
        self._gateway_ahead_s = 0.0
        self._token = ""
        self._expires_s = 0.0

    def token(self, genesis_sha256: bytes | None = None) -> str:
        """Return a valid token. It is bound to the signer's own ledger or, if it has none, to `genesis_sha256`."""
        now_s = self._clock() + self._gateway_ahead_s
        ledger = self.genesis_sha256 or genesis_sha256
        # If the clock was set back, the cached token may not be valid yet.
        is_fresh = self._expires_s - TOKEN_LIFETIME_S <= now_s < self._expires_s - TOKEN_RENEWAL_MARGIN_S
        key = self._key if self._present_key is None else self._present_key()
        if not is_fresh or ledger != self._bound_to or key is not self._key:
            self._token = sign_token(
                key,
                issuer=self._participant,
                origin=self._origin,
                now_s=int(now_s),
                lifetime_s=TOKEN_LIFETIME_S,
                authority=self._authority,
                genesis_sha256=ledger,
            )
            self._key, self._bound_to = key, ledger
            self._expires_s = int(now_s) + TOKEN_LIFETIME_S
        return self._token


def token_for(signer: TokenSigner, genesis_sha256: bytes | None) -> str:
    """Return a signer's token for a gateway's ledger. A caller's own signer may have a `token` without arguments."""
    return signer.token(genesis_sha256) if type(signer).token is TokenSigner.token else signer.token()


def corrects_clock(signer: TokenSigner | None, error: ClientError) -> bool:
    """Date tokens by the gateway's clock if it has refused one for its date. Return whether to try again."""
    if not isinstance(error, ProblemError) or error.code != "token_expired":
        return False
    if error._gateway_time_s is None or type(signer) is not TokenSigner:
        return False
    signer._gateway_ahead_s, signer._expires_s = error._gateway_time_s - signer._clock(), 0.0
    return True


class RequestDriver:
    """Builds the conversations and request headers of an HTTP client. It performs no I/O."""

    def __init__(
        self,
        signer: TokenSigner | None,
        retry: Retry,
        rng: random.Random | None,
        discovery: LedgerDiscovery | None = None,
    ) -> None:
        self.retry = retry
        self.discovery = discovery or LedgerDiscovery()
        self._signer = signer
        self._rng = rng or random.Random()

    def trying_once(self) -> RequestDriver:
        """Return a copy that never retries."""
        return RequestDriver(self._signer, Retry(attempts=1), self._rng, self.discovery)

    def speaking_for(self, signer: TokenSigner) -> RequestDriver:
        """Return a copy that authenticates as another participant."""
        return RequestDriver(signer, self.retry, self._rng, self.discovery)

    def needs_ledger(self, request: Request) -> bool:
        """Return whether to ask the gateway for its ledger first, so that the request's token can be bound to it."""
        is_unbound = isinstance(self._signer, TokenSigner) and self._signer.genesis_sha256 is None
        return request.authenticated and is_unbound and self.discovery.is_due()

    def headers(self, request: Request) -> dict[str, str]:
        headers = dict(request.headers)
        if request.authenticated and self._signer is not None:
            headers["authorization"] = f"Bearer {token_for(self._signer, self.discovery.genesis_sha256)}"
        return headers

    def _corrects_clock(self, error: ProblemError) -> bool:
        return corrects_clock(self._signer, error)

    # The conversations, with this client's retry settings and randomness.

    def submit(self, raw: bytes, wait: str, timeout_ms: int | None) -> Conversation[Receipt]:
        return exchange.submit(raw, wait, timeout_ms, self.retry, self._rng)

    def submit_many(
        self, raws: Sequence[bytes], wait: str, timeout_ms: int | None
    ) -> Conversation[list[Receipt | ProblemError]]:
        return exchange.submit_many(raws, wait, timeout_ms, self.retry, self._rng)

    def statement(self, statement_id: str) -> Conversation[StatementRecord]:
        return exchange.statement(statement_id, self.retry, self._rng)

    def proof(self, statement_id: str, wait_s: float, further: bool = False) -> Conversation[bytes]:
        return exchange.proof(statement_id, wait_s, self.retry, self._rng, further=further)

    def document(self, path: str, *, authenticated: bool) -> Conversation[dict[str, Any]]:
        return exchange.document(path, self.retry, self._rng, authenticated=authenticated)

    def record(self, collection: str, contract: str, name: str) -> Conversation[dict[str, Any]]:
        path = f"/v1/{collection}/{exchange.segment(name)}"
        return exchange.record(path, f"{contract}/{ledger_subject(contract, name)}", self.retry, self._rng)

    def listed(self, path: str, items: str, filters: Mapping[str, object], cursor: str | None) -> Conversation[Page]:
        return exchange.page_of(path, items, {**filters, "cursor": cursor}, self.retry, self._rng)

    def queried(self, path: str, query: Mapping[str, object]) -> Conversation[dict[str, Any]]:
        return exchange.fetch_query(path, query, self.retry, self._rng)

    def page(self, state: str, carrier: str, cursor: str | None, page_items: int) -> Conversation[Page]:
        query = {"state": state or None, "carrier": carrier or None, "cursor": cursor, "limit": page_items}
        return exchange.page_of("/v1/movements", "movements", query, self.retry, self._rng)

    def _lanes_page(self, name: str, step: str, cursor: str | None) -> Conversation[Page]:
        page = yield from self.queried(f"/v1/lanes/{name}", {"step": step or None, "cursor": cursor})
        marks = [{"incomplete": True}] if page.get("incomplete") else []
        return [*page[name], *marks], page.get("next")

    def declarations_page(self, filters: dict[str, str], cursor: str | None, page_items: int) -> Conversation[Page]:
        query = {**{name: value or None for name, value in filters.items()}, "cursor": cursor, "limit": page_items}
        return exchange.page_of("/v1/declarations", "declarations", query, self.retry, self._rng)

    def found_page(self, identifier: str, kind: str, cursor: str | None, page_items: int) -> Conversation[Page]:
        query = {kind or "q": identifier, "cursor": cursor, "limit": page_items}
        return exchange.page_of("/v1/lookup", "found", query, self.retry, self._rng)

    def draft(self, ucr: str, format_name: str, version: str) -> Conversation[dict[str, Any]]:
        query = urlencode({"format": format_name, "version": version})
        return self.document(f"/v1/declarations/{exchange.segment(ucr)}/draft?{query}", authenticated=True)

    def import_declaration(self, raw: bytes, query: dict[str, str]) -> Conversation[dict[str, Any]]:
        return exchange.import_declaration(raw, query, self.retry, self._rng)

    def change_membership(self, note: bytes) -> Conversation[dict[str, Any]]:
        return exchange.change_membership(note, self.retry, self._rng)

    def gate(self, lane: str, need: dict[str, Any] | None) -> Conversation[None]:
        return exchange.gate(lane, need, self.retry, self._rng)

    def _put(self, path: str, media_type: str, content: bytes, method: str = "PUT") -> Conversation[dict[str, Any]]:
        request = exchange.Request(method, path, {"content-type": media_type}, content, True)
        return exchange.json_of((yield from exchange.exchange(request, self.retry, self._rng)))

    def _post_empty(self, path: str) -> Conversation[exchange.Reply]:
        return exchange.exchange(exchange.Request("POST", path, {}, b"", True), self.retry, self._rng)

    def _post_once(self, path: str, document: bytes, key: str) -> Conversation[dict[str, Any]]:
        """Post JSON under a key, by which the gateway knows our own repetitions and those of a proxy."""
        request = exchange.Request(
            "POST", path, {"content-type": "application/json", "idempotency-key": key}, document, True
        )
        return exchange.json_of((yield from exchange.exchange(request, self.retry, self._rng)))

    def dwell_times(
        self, post: str, first: str, last: str, size: int | None, utc_offset_min: int = 0
    ) -> Conversation[dict[str, Any]]:
        days = {"from": first or None, "to": last or None, "utc_offset_min": utc_offset_min or None}
        query = {"post": post or None, **days, "size": size}
        return exchange.fetch_query("/v1/statistics/dwell", query, self.retry, self._rng)

    def octets(self, path: str, *, authenticated: bool) -> Conversation[bytes]:
        return exchange.octets(path, self.retry, self._rng, authenticated=authenticated)

    # Files that verify offline. The caller verifies them; we only check that they match the request.

    def _file(self, path: str, about: str, hold: Callable[[bytes, str], bytes]) -> Conversation[bytes]:
        return exchange.fetch_checked_file(path, about, hold, self.retry, self._rng)

    def certificate(self, mrn: str, declarations: bool, records: bool) -> Conversation[bytes]:
        query = "?declarations=false" if not declarations else "?records=true" if records else ""
        path = f"/v1/movements/{exchange.segment(mrn)}/certificate{query}"
        return self._file(path, mrn, client_answers.check_certificate_subject)

    def crossing_pass(self, mrn: str, form: int = 1) -> Conversation[bytes]:
        path = f"/v1/movements/{exchange.segment(mrn)}/pass" + ("" if form == 1 else f"?form={form:d}")
        return self._file(path, mrn, client_answers.check_pass_subject)

    def receipt(self, statement_id: str, authority: str) -> Conversation[bytes]:
        path = exchange.receipt_path(statement_id, authority)
        if authority:  # a bare receipt does not name its statement, so there is nothing to compare
            return self.octets(path, authenticated=True)
        return self._file(path, statement_id, client_answers.check_transparent_statement_id)

    def _certificate_pdf(self, mrn: str, query: Mapping[str, object]) -> Conversation[bytes]:
        path = exchange.get(f"/v1/movements/{exchange.segment(mrn)}/certificate", authenticated=True, query=query).path
        request = Request("GET", path, {"accept": "application/pdf"}, authenticated=True)
        reply = yield from exchange.exchange(request, self.retry, self._rng)
        return reply.content

    def status_proof(self, collection: str, name: str) -> Conversation[bytes]:
        path = exchange.status_proof_path(collection, name)
        contract = _CONTRACT_OF_COLLECTION.get(collection, collection)
        return self._file(path, f"{contract}/{name}", client_answers.check_status_proof_subject)

    def evidence_bundle(self, evidence_id: str) -> Conversation[bytes]:
        path = f"/v1/evidence/{exchange.segment(evidence_id)}"
        return self._file(path, evidence_id, lambda data, name: client_answers.check_sha256(data, name, "evidence"))

    def put_attachment(self, media_type: str, data: bytes, statement_id: str | None = None) -> Conversation[bool]:
        digest = hashlib.sha256(data).hexdigest()
        return exchange.put_attachment(digest, media_type, data, self.retry, self._rng, statement_id)

    def _put_attachment_part(
        self, media_type: str, sha256: bytes, offset: int, size_bytes: int, part: bytes
    ) -> Conversation[int]:
        return _documents.put_attachment_part(media_type, sha256, offset, size_bytes, part, self.retry, self._rng)

    def attachment(self, sha256: str, statement_id: str | None) -> Conversation[bytes]:
        return exchange.attachment(sha256, statement_id, self.retry, self._rng)

    def wanted_attachments(self, after: bytes) -> Conversation[list[bytes]]:
        return _documents.wanted_attachments(after, self.retry, self._rng)

    def put_wanted_attachment(self, sha256: bytes, offset: int, size_bytes: int, part: bytes) -> Conversation[int]:
        return _documents.put_wanted_attachment(sha256, offset, size_bytes, part, self.retry, self._rng)

    def attachment_part(self, sha256: str, offset: int, length: int) -> Conversation[tuple[bytes, int]]:
        return _documents.attachment_part(sha256, offset, length, self.retry, self._rng)

    def documents(self, ucr: str) -> Conversation[list[dict[str, Any]]]:
        return _documents.documents(ucr, self.retry, self._rng)

    def open_document(self, ucr: str, sha256: str) -> Conversation[Document]:
        return _documents.open_document(ucr, sha256, self.retry, self._rng)

    def open_original(self, document_id: str, sha256: str) -> Conversation[Document]:
        return _documents.open_original(document_id, sha256, self.retry, self._rng)

    def required_documents(self, collection: str, name: str) -> Conversation[dict[str, Any]]:
        path = f"/v1/{exchange.segment(collection)}/{exchange.segment(name)}/required-documents"
        return self.document(path, authenticated=True)

    def records_page(self, contract: str, filters: dict[str, str], cursor: str | None) -> Conversation[Page]:
        query = {**{name: value or None for name, value in filters.items()}, "cursor": cursor}
        return exchange.page_of(f"/v1/records/{exchange.segment(contract)}", "records", query, self.retry, self._rng)

    def _list_page(self, name: str, query: Mapping[str, object]) -> Conversation[Page]:
        return exchange.page_of(f"/v1/{name}", name, query, self.retry, self._rng)

    def _trial(self, statement: Mapping[str, Any]) -> Conversation[dict[str, Any]]:
        body = json.dumps({"statements": [statement]}, default=lambda raw: {HEX_FIELD: raw.hex()}).encode()
        request = Request("POST", "/v1/trials", {"content-type": "application/json"}, body, True)
        reply = yield from exchange.exchange(request, self.retry, self._rng)
        return dict(exchange.json_of(reply)["results"][0])

    def work_page(self, contract: str, cursor: str | None) -> Conversation[Page]:
        query = {"contract": contract or None, "cursor": cursor}
        return exchange.page_of("/v1/work", "work", query, self.retry, self._rng)

    def comparison(self, ucr: str) -> Conversation[dict[str, Any]]:
        return self.document(f"/v1/declarations/{exchange.segment(ucr)}/comparison", authenticated=True)

    def citations(self, ucr: str) -> Conversation[dict[str, Any]]:
        return self.document(f"/v1/declarations/{exchange.segment(ucr)}/citations", authenticated=True)

    def citation_queue(self) -> Conversation[dict[str, Any]]:
        return self.document("/v1/citations", authenticated=True)

    def open_content(self, ucr: str, statement: str | None = None) -> Conversation[dict[str, Any]]:
        query = "" if statement is None else f"?statement={exchange.segment(statement)}"
        return self.document(f"/v1/declarations/{exchange.segment(ucr)}/content{query}", authenticated=True)

    def openings_page(self, subject: str, cursor: str | None) -> Conversation[Page]:
        query = {"about": subject, "cursor": cursor}
        return exchange.page_of("/v1/openings", "openings", query, self.retry, self._rng)

    def has_attachment(self, sha256: str) -> Conversation[bool]:
        return exchange.has_attachment(sha256, self.retry, self._rng)

    def attachments_about(self, subject: str, related: bool = False) -> Conversation[list[dict[str, Any]]]:
        return exchange.attachments_about(subject, self.retry, self._rng, related)

    def deletions(self, after: int) -> Conversation[list[dict[str, Any]]]:
        return exchange.deletions(after, self.retry, self._rng)

    def delete_attachment(self, sha256: str, absent: bool = False) -> Conversation[None]:
        return exchange.delete_attachment(sha256, self.retry, self._rng, absent)

    def put_erasure(self, raw: bytes) -> Conversation[bool]:
        return exchange.put_erasure(raw, self.retry, self._rng)

    def erasures_page(self, subject: str, cursor: str | None) -> Conversation[Page]:
        return exchange.erasures_page(subject, cursor, self.retry, self._rng)

    def put_hold(self, raw: bytes) -> Conversation[bool]:
        return exchange.put_hold(raw, self.retry, self._rng)

    def holds_page(self, subject: str, cursor: str | None) -> Conversation[Page]:
        return exchange.holds_page(subject, cursor, self.retry, self._rng)

    def tile(self, path: str) -> Conversation[bytes]:
        return self.octets(f"/log/{path}", authenticated=path.startswith("tile/entries/"))

    def pause_s(self, error: ClientError, failures: int) -> float:
        """Return the delay before reconnecting an event stream. Raise `error` if it is permanent or retries are used
        up.
        """
        if not exchange.is_temporary_error(error) or failures >= self.retry.attempts:
            raise error
        asked_s = error.retry_after_s if isinstance(error, ProblemError) and error.retry_after_s else 0.0
        return asked_s + Backoff(exchange.RETRY_FIRST_S, exchange.RETRY_MAX_S, self._rng, FULL_JITTER).delay_s(failures)
