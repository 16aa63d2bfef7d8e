"""The Python client of a gateway over HTTP: `Client` and `AsyncClient`, with the same operations.

Promises: it sends a statement until it is answered, as often as `Retry` allows, with `Retry-After` and random pauses.
It signs tokens with the participant's key, and renews them before they expire. The event iterator continues where it
was, and gives each event once. Every problem is an exception of its own type. If an answer is about something else than
you asked, or contradicts the signed bytes in it, the client raises UntrueAnswer (`api.client.responses`).

Does not: verify proofs; `contracts.documents.file_verifier` does, offline. Until then, only the gateway says that a
statement is final, how a record stands, or that a list is complete. The signed bytes, and what was read from them, are
what somebody signed.

Needs httpx and PyJWT (`comity[client]`), but neither grpc nor fastapi. `api.client.exchange` has the requests and reads
the answers; both clients run it (`api.client.request_driver`).
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Iterator, Sequence
from copy import copy
from types import TracebackType
from typing import Any, Self, TypeVar

import httpx

from comity.api.attachments.documents import Document
from comity.api.client import exchange
from comity.api.client._ledger_discovery import STATUS_REQUEST, discovery_error
from comity.api.client.async_http import AsyncClient
from comity.api.client.errors import NotCopied
from comity.api.client.exchange import (
    ClientError,
    Conversation,
    Event,
    EventParser,
    GatewayAway,
    MalformedStatement,
    NoReply,
    NotAuthenticated,
    NotFinal,
    NotFound,
    Overloaded,
    Page,
    Pause,
    ProblemError,
    Receipt,
    RejectedStatement,
    Reply,
    Request,
    Retry,
    StatementRecord,
    Unavailable,
    UnexpectedAnswer,
    Unreachable,
    UntrueAnswer,
    UntrueStatement,
)
from comity.api.client.httpx_transport import (
    CONNECT_TIMEOUT_S,
    EVENTS_SILENCE_MAX_S,
    REQUEST_TIMEOUT_S,
    no_reply_of,
    reply_of,
    request_timeout,
    stream_timeout,
    too_large,
)
from comity.api.client.request_driver import Driver, TokenSigner
from comity.api.runtime.proxies import httpx_mounts

__all__ = [
    "CONNECT_TIMEOUT_S",
    "EVENTS_SILENCE_MAX_S",
    "REQUEST_TIMEOUT_S",
    "AsyncClient",
    "Client",
    "ClientError",
    "Event",
    "GatewayAway",
    "MalformedStatement",
    "NotAuthenticated",
    "NotCopied",
    "NotFinal",
    "NotFound",
    "Overloaded",
    "ProblemError",
    "Receipt",
    "RejectedStatement",
    "Retry",
    "StatementRecord",
    "TokenSigner",
    "Unavailable",
    "UnexpectedAnswer",
    "Unreachable",
    "UntrueAnswer",
    "UntrueStatement",
]

T = TypeVar("T")


class Client:
    """Blocking. `signer` is needed for everything but submitting, status, checkpoint and hash tiles."""

    def __init__(
        self,
        base_url: str,
        *,
        signer: TokenSigner | None = None,
        retry: Retry | None = None,
        transport: httpx.BaseTransport | None = None,
        verify: Any = True,
        sleep: Callable[[float], None] = time.sleep,
        rng: random.Random | None = None,
    ) -> None:
        self._driver = Driver(signer, retry or Retry(), rng)
        self._http = httpx.Client(
            base_url=base_url,
            timeout=request_timeout(),
            transport=transport,
            verify=verify,
            mounts=httpx_mounts(base_url),
        )
        self._sleep = sleep

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def trying_once(self) -> Self:
        """This client over the same connections, without patience: what fails, fails at once."""
        once = copy(self)
        once._driver = self._driver.trying_once()
        return once

    def close(self) -> None:
        self._http.close()

    def _discover_ledger(self, request: Request) -> Reply | NoReply | None:
        """Ask the gateway for its ledger if the request's token needs that. Return the failure, if there is one."""
        if not self._driver.needs_ledger(request):
            return None
        reply = self._send(STATUS_REQUEST)
        return None if self._driver.discovery.learn_from(reply) else reply

    def _send(self, request: Request) -> Reply | NoReply:
        if (failure := self._discover_ledger(request)) is not None:
            return failure
        content = request.content or None
        try:
            with self._http.stream(
                request.method, request.path, headers=self._driver.headers(request), content=content
            ) as response:
                return _read(response)
        except httpx.HTTPError as error:
            return no_reply_of(error)

    def _run(self, conversation: Conversation[T]) -> T:
        answer: Reply | NoReply | None = None
        while True:
            try:
                step = conversation.send(answer)
            except StopIteration as done:
                result: T = done.value
                return result
            answer = None
            if isinstance(step, Pause):
                self._sleep(step.seconds)
            else:
                answer = self._send(step)

    def _pages(self, page: Callable[[str | None], Conversation[Page]]) -> Iterator[dict[str, Any]]:
        """Each item of a list, page after page; `page`: the one that begins at a cursor."""
        pages = exchange.Pages(self._driver.retry.attempts)
        while not pages.is_over:
            try:
                found = self._run(page(pages.cursor))
            except ProblemError as error:
                pages.begin_anew(error)
                continue
            yield from pages.take(found)

    def submit(self, raw: bytes, *, wait: str = "committed", timeout_ms: int | None = None) -> Receipt:
        """Submits one statement until it is answered."""
        return self._run(self._driver.submit(raw, wait, timeout_ms))

    def submit_many(
        self, raws: Sequence[bytes], *, wait: str = "committed", timeout_ms: int | None = None
    ) -> list[Receipt | ProblemError]:
        """Submits many; one result each, in order, a problem instead of an exception."""
        return self._run(self._driver.submit_many(raws, wait, timeout_ms))

    def statement(self, statement_id: str) -> StatementRecord:
        """A statement by its id; `raw` are its signed bytes. That it is on the log, `proof` proves."""
        return self._run(self._driver.statement(statement_id))

    def proof(self, statement_id: str, *, wait_s: float = 0.0, further: bool = False) -> bytes:
        """The tlog-proof, not verified; waits up to `wait_s` for finality. `further`: under further cosignatures."""
        return self._run(self._driver.proof(statement_id, wait_s, further))

    def receipt(self, statement_id: str, *, authority: str = "") -> bytes:
        """The statement with COSE receipts of both authorities (RFC 9943); or the receipt of one alone."""
        return self._run(self._driver.receipt(statement_id, authority))

    def status_proof(self, collection: str, name: str) -> bytes:
        """Proof of a record as it stands, or that there is none: of `declarations`, `movements` or `participants`."""
        return self._run(self._driver.status_proof(collection, name))

    def crossing_pass(self, mrn: str) -> bytes:
        """A crossing pass of a movement, which a gate without a network verifies."""
        return self._run(self._driver.crossing_pass(mrn))

    def declaration(self, ucr: str) -> dict[str, Any]:
        """A declaration, as the gateway says it stands; `status_proof("declarations", ucr)` proves it."""
        return self._run(self._driver.record("declarations", "declaration", ucr))

    def movement(self, mrn: str) -> dict[str, Any]:
        """A movement, as the gateway says it stands; `status_proof("movements", mrn)` proves it."""
        return self._run(self._driver.record("movements", "escort", mrn))

    def movement_events(self, mrn: str) -> bytes:
        """The movement as EPCIS 2.0 events, JSON-LD: what an archive of the same size gives, byte for byte."""
        return self._run(self._driver.octets(f"/v1/movements/{exchange.segment(mrn)}/events", authenticated=True))

    def certificate(self, mrn: str, *, declarations: bool = True) -> bytes:
        """The crossing certificate; with what the caller may see of its declarations, or without any of that."""
        return self._run(self._driver.certificate(mrn, declarations))

    def notifications(self, ucr: str) -> bytes:
        """What the authorities decided of a declaration, as WCO Data Model responses."""
        path = f"/v1/declarations/{exchange.segment(ucr)}/notifications"
        return self._run(self._driver.octets(path, authenticated=True))

    def draft(self, ucr: str, format_name: str, *, version: str = "") -> dict[str, Any]:
        """Return a country's draft of a declaration, such as `eaeu-r055`, and the fields still to supply."""
        return self._run(self._driver.draft(ucr, format_name, version))

    def import_declaration(
        self, document: bytes, *, home: str = "", partner: str = "", carrier: str = "", ucr: str = ""
    ) -> dict[str, Any]:
        """Turn a national declaration, WCO XML or a goods list into a payload to sign, with a report."""
        query = {"home": home, "partner": partner, "carrier": carrier, "ucr": ucr}
        return self._run(self._driver.import_declaration(document, query))

    def participant(self, participant_id: str) -> dict[str, Any]:
        """Roles and keys, as the gateway says they stand; `status_proof("participants", id)` proves them."""
        return self._run(self._driver.record("participants", "registry", participant_id))

    def record(self, contract: str, subject: str) -> dict[str, Any]:
        """The record of any contract, as the gateway says it stands: `record("phytosanitary", "KZ/2026-004711")`."""
        return self._run(self._driver.record(f"records/{exchange.segment(contract)}", contract, subject))

    def movements(self, *, state: str = "", carrier: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Every movement that the caller may see, page after page. Nobody can prove that none was left out."""
        return self._pages(lambda cursor: self._driver.page(state, carrier, cursor, page_items))

    def declarations(
        self, *, declarant: str = "", home: str = "", status: str = "", page_items: int = 100
    ) -> Iterator[dict[str, Any]]:
        """List the declarations that the caller may see, the longest unchanged first."""
        filters = {"declarant": declarant, "home": home, "status": status}
        return self._pages(lambda cursor: self._driver.declarations_page(filters, cursor, page_items))

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Every declaration and movement that an identifier belongs to, newest first; its kind guessed if not said.

        The gateway's word, like every list; `status_proof` proves each record that is in it.
        """
        return self._pages(lambda cursor: self._driver.found_page(identifier, kind, cursor, page_items))

    def dwell_times(
        self, *, post: str = "", first: str = "", last: str = "", size: int | None = None, utc_offset_min: int = 0
    ) -> dict[str, Any]:
        """How long passages took: at a post or all, on days `YYYY-MM-DD`, by the first `size` entries of the log.

        `utc_offset_min`: how many minutes these days begin before those of UTC.
        """
        return self._run(self._driver.dwell_times(post, first, last, size, utc_offset_min))

    def status(self) -> dict[str, Any]:
        """How the network is, as the gateway says."""
        return self._run(self._driver.document("/v1/status", authenticated=False))

    def parameters(self) -> dict[str, Any]:
        """The governed parameters in force, as the gateway says."""
        return self._run(self._driver.document("/v1/parameters", authenticated=False))

    def governance(self) -> dict[str, Any]:
        """Proposals that are open or approved, contracts in force, the legal basis."""
        return self._run(self._driver.document("/v1/governance", authenticated=False))

    def proposal(self, proposal_id: str) -> dict[str, Any]:
        """A proposal of governance by its id."""
        return self._run(self._driver.document(exchange.proposal_path(proposal_id), authenticated=False))

    def membership(self) -> dict[str, Any]:
        """Who belongs to the order, as the gateway says."""
        return self._run(self._driver.document("/v1/membership", authenticated=False))

    def change_membership(self, note: bytes) -> dict[str, Any]:
        """Hands a signed change of the membership in; the same one again asks what has become of it."""
        return self._run(self._driver.change_membership(note))

    def ask_for_person(self, lane: str, need: dict[str, Any] | None) -> None:
        """For a gate: the vehicle in a lane needs a person, as `PUT /v1/gates` has it; None: it no more does."""
        self._run(self._driver.gate(lane, need))

    def evidence(self) -> list[dict[str, Any]]:
        """What the validators of the gateway's authority have evidence of."""
        rows: list[dict[str, Any]] = self._run(self._driver.document("/v1/evidence", authenticated=True))["evidence"]
        return rows

    def evidence_bundle(self, evidence_id: str) -> bytes:
        """One bundle of evidence, by its id: `ledger.evidence.check` says whether it holds."""
        return self._run(self._driver.evidence_bundle(evidence_id))

    def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool:
        """Leaves what a statement refers to by hash; False if it was there already. Customs say of a copy for what."""
        return self._run(self._driver.put_attachment(media_type, data, statement_id))

    def attachment(self, sha256: str, *, statement_id: str | None = None) -> bytes:
        """What a statement refers to by hash; name the statement where the bytes are not your own."""
        return self._run(self._driver.attachment(sha256, statement_id))

    def attachment_part(self, sha256: str, offset: int, length: int) -> tuple[bytes, int]:
        """Return up to `length` bytes of a file from `offset`, unverified, and the size of the whole file."""
        return self._run(self._driver.attachment_part(sha256, offset, length))

    def documents(self, ucr: str) -> list[dict[str, Any]]:
        """List a declaration's documents, envelope and goods list, each with its state at this gateway."""
        return self._run(self._driver.documents(ucr))

    def open_document(self, ucr: str, sha256: str) -> Document:
        """Have the gateway open a document, which it logs. Raises NotCopied while the file is on its way."""
        return self._run(self._driver.open_document(ucr, sha256))

    def comparison(self, ucr: str) -> dict[str, Any]:
        """Compare an export with its import declarations. The gateway opens sealed values for its own customs."""
        return self._run(self._driver.comparison(ucr))

    def open_content(self, ucr: str) -> dict[str, Any]:
        """Have the gateway open the sealed fields of a declaration's present content, which it logs."""
        return self._run(self._driver.open_content(ucr))

    def openings(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the gateway's log of openings: of one declaration, or all."""
        return self._pages(lambda cursor: self._driver.openings_page(subject, cursor))

    def has_attachment(self, sha256: str) -> bool:
        """Whether the gateway has bytes of this hash that the caller may fetch."""
        return self._run(self._driver.has_attachment(sha256))

    def attachments_about(self, subject: str) -> list[dict[str, Any]]:
        """For customs and auditors: what there is, or was, about a declaration or a movement, or of a participant."""
        return self._run(self._driver.attachments_about(subject))

    def delete_attachment(self, sha256: str, *, absent: bool = False) -> None:
        """For an authority: away with it, for ever; `absent`: also if it is not there. The ledger stays as it is."""
        self._run(self._driver.delete_attachment(sha256, absent))

    def put_erasure(self, raw: bytes) -> bool:
        """Leaves a signed request for an erasure, or the record of one (`api.attachments.erasure`)."""
        return self._run(self._driver.put_erasure(raw))

    def erasures(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """What that authority was asked to erase, and what it has erased; of one subject, or all."""
        return self._pages(lambda cursor: self._driver.erasures_page(subject, cursor))

    def put_hold(self, raw: bytes) -> bool:
        """Places or lifts a legal hold, signed (`api.attachments.holds`)."""
        return self._run(self._driver.put_hold(raw))

    def holds(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """The legal holds there, and what ended them; of one subject, or all."""
        return self._pages(lambda cursor: self._driver.holds_page(subject, cursor))

    def envelope_keys(self) -> dict[str, Any]:
        """The keys that envelopes are sealed to, as the gateway says; `api.attachments.sealing` proves them."""
        return self._run(self._driver.document("/v1/envelope-keys", authenticated=False))

    def checkpoint(self, *, further: bool = False) -> bytes:
        """The newest final checkpoint, a signed note; `further`: the newest that has further cosignatures too."""
        return self._run(self._driver.octets(exchange.checkpoint_path(further=further), authenticated=False))

    def trust_file(self) -> bytes:
        """The gateway's trust file, not verified: give the client to `comity.ledger.archive.trust.update_trust`."""
        return self._run(self._driver.octets("/log/trust", authenticated=False))

    def tile(self, path: str) -> bytes:
        """A tile by its tlog-tiles path, such as `tile/0/000.p/7`."""
        return self._run(self._driver.tile(path))

    def events(self, *, first: int = 0, subject: str = "") -> Iterator[Event]:
        """Final statements from entry `first` on, as they come; reconnects and resumes by itself, as often in a row as
        `Retry` allows.

        What an event says is what was signed. That it is on the log, and final, is the gateway's word until its `proof`
        has been verified; and that none was left out.
        """
        resume_at, failures = first, 0
        while True:
            parser = EventParser(resume_at, subject)
            request = exchange.events_request(resume_at, subject)
            error: ClientError = Unreachable("the event stream ended")
            try:
                if (failure := self._discover_ledger(request)) is not None:
                    raise discovery_error(failure)
                with self._http.stream(
                    request.method,
                    request.path,
                    headers=self._driver.headers(request),
                    timeout=stream_timeout(),
                ) as response:
                    if response.status_code != 200:
                        raise exchange.problem_of(_read(response))
                    for chunk in response.iter_bytes():
                        yield from parser.feed(chunk)
                        failures = 0
            except httpx.HTTPError as cause:
                no_reply_of(cause)
                error = Unreachable(f"the event stream broke: {cause}")
            except ClientError as problem:
                error = problem
            resume_at = parser.resume_at
            failures += 1
            self._sleep(self._driver.pause_s(error, failures))


def _read(response: httpx.Response) -> Reply:
    body = bytearray()
    for chunk in response.iter_bytes():
        body += chunk
        if len(body) > exchange.ANSWER_MAX_BYTES:
            raise too_large()
    return reply_of(response, bytes(body))
