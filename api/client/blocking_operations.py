"""The blocking form of `api/client/operations.py`. `make generate` writes this file; do not edit it."""

import base64
import hashlib
import json
import secrets
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any
from urllib.parse import urlencode

import httpx

from comity._api.client import exchange
from comity._api.client.documents import document_of, part_of
from comity._api.client.errors import ClientClosed, NotFound, UnexpectedAnswer, UntrueAnswer
from comity._api.client.exchange import (
    ClientError,
    Conversation,
    Event,
    EventParser,
    NoReply,
    Page,
    Pause,
    ProblemError,
    Receipt,
    Reply,
    Request,
    Retry,
    StatementRecord,
    Unreachable,
    get,
    json_of,
    segment,
)
from comity._api.client.httpx_transport import no_reply_of, reply_of, slow_request_timeout, stream_timeout, too_large
from comity._api.client.ledger_discovery import STATUS_REQUEST, discovery_error
from comity._api.client.request_driver import RequestDriver
from comity._api.client.responses import (
    StreamedTripEvent,
    check_certificate_subject,
    check_pass_subject,
    check_sha256,
    check_status_proof_subject,
    check_transparent_statement_id,
    json_object,
    meant_key,
    member,
    record_of,
    statement_record_of,
)
from comity._api.client.sender.runtime import check_deadline
from comity._api.documents.attachments.documents import Document
from comity._api.protocol.payload_json import HEX_FIELD
from comity._api.runtime.name_lookup import reason_of
from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.queries.endings import ENDED, VERDICT
from comity._ledger.errors import Misuse

type Query = Mapping[str, object]

_JSON = "application/json"
_CONTRACT_OF_COLLECTION = {
    "declarations": "declaration",
    "movements": "escort",
    "participants": "registry",
    "documents": "document",
}


class Operations:
    _driver: RequestDriver
    _http: httpx.Client
    _sleep: Callable[[float], None]

    def _discover_ledger(self, request: Request) -> Reply | NoReply | None:
        """Ask the gateway for its ledger if the request's token needs that. Return the failure, if there is one."""
        if not self._driver.needs_ledger(request):
            return None
        reply = self._send(STATUS_REQUEST)
        return None if self._driver.discovery.learn_from(reply) else reply

    def _send(self, request: Request) -> Reply | NoReply:
        if (failure := self._discover_ledger(request)) is not None:
            return failure
        reply = self._send_once(request)
        if (
            isinstance(reply, Reply)
            and reply.status == 401
            and self._driver._corrects_clock(exchange.problem_of(reply))
        ):
            return self._send_once(request)
        return reply

    def _send_once(self, request: Request) -> Reply | NoReply:
        check_deadline()
        content = request.content or None
        timeout = slow_request_timeout() if request.is_slow else self._http.timeout
        try:
            with self._http.stream(
                request.method, request.path, headers=self._driver.headers(request), content=content, timeout=timeout
            ) as response:
                return read_reply(response)
        except httpx.HTTPError as error:
            return no_reply_of(error)
        except Exception as error:
            if self._http.is_closed:
                raise ClientClosed("the client has been closed") from error
            raise

    def _run[T](self, conversation: Conversation[T]) -> T:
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

    def _request(self, request: Request, retry: Retry | None = None) -> Reply:
        """Return the successful reply to a request. Unless `retry` forbids it, the request must be safe to repeat."""
        return self._run(exchange.exchange(request, retry or self._driver.retry, self._driver._rng))

    def _download(self, path: str, query: Query | None = None, *, authenticated: bool = True) -> bytes:
        """GET a file. Members of `query` that are None are left out."""
        return (self._request(get(path, authenticated=authenticated, query=query))).content

    def _query(self, path: str, query: Query | None = None, *, authenticated: bool = True) -> dict[str, Any]:
        """GET a JSON object."""
        return json_object(self._download(path, query, authenticated=authenticated))

    def _upload(self, method: str, path: str, media_type: str, content: bytes) -> dict[str, Any]:
        """Send a body with a token, and return the JSON object of the response."""
        return json_of(self._request(Request(method, path, {"content-type": media_type}, content, True)))

    def _page(self, path: str, items: str, query: Query, cursor: str | None) -> Page:
        """Fetch one page, and return its member `items` and the next cursor."""
        page = self._query(path, {**query, "cursor": cursor})
        is_selected = path == "/v1/movements" and any(query.get(name) for name in ("vehicle", "from", "to"))
        if is_selected and "selection" not in page:
            raise UntrueAnswer("expected the selection of a vehicle or a period, got an unfiltered list")
        following = page.get("next")
        return member(page, items, list), following if isinstance(following, str) else None

    def _pages(self, page: Callable[[str | None], Page]) -> Iterator[dict[str, Any]]:
        """Yield every item of a paginated list. `page` fetches the page that starts at a cursor."""
        pages = exchange.Paginator(self._driver.retry.attempts)
        while not pages.is_over:
            try:
                found = page(pages.cursor)
            except ProblemError as error:
                pages.begin_anew(error)
                continue
            for each in pages.take(found):
                yield each

    def submit(self, raw: bytes, *, wait: str = "committed", timeout_ms: int | None = None) -> Receipt:
        """Submit one signed statement, `raw`, and return its `Receipt`. Submitting it again is safe.

        `wait` is "committed" or "final"; `timeout_ms` limits how long the gateway waits for that state. Check
        `Receipt.final` to see whether it was reached.

        Raises `MalformedStatement`, `UntrueStatement` (for example, a bad signature) or `RejectedStatement`.
        """
        return self._run(exchange.submit(raw, wait, timeout_ms, self._driver.retry, self._driver._rng))

    def submit_many(
        self, raws: Sequence[bytes], *, wait: str = "committed", timeout_ms: int | None = None
    ) -> list[Receipt | ProblemError]:
        """Submit the signed statements `raws` in as few requests as possible; `wait` and `timeout_ms` are as for
        `submit`.

        Returns one result for each statement, in order: a `Receipt`, or a `ProblemError` that is returned, not raised.
        The failure of a whole request is raised.
        """
        return self._run(exchange.submit_many(raws, wait, timeout_ms, self._driver.retry, self._driver._rng))

    def statement(self, statement_id: str) -> StatementRecord:
        """Return the statement with this hexadecimal id. Use `proof` to prove that it is on the log."""
        return statement_record_of(self._query(f"/v1/statements/{segment(statement_id)}"), statement_id)

    def proof(self, statement_id: str, *, wait_s: float = 0.0, further: bool = False) -> bytes:
        """Return a statement's inclusion proof (a tlog-proof file), not verified.

        Waits up to `wait_s` seconds for finality, then raises `NotFinal`. With `further`, the proof's checkpoint also
        carries the extra cosignatures.
        """
        path = f"/v1/statements/{segment(statement_id)}/proof"
        request = get(path, authenticated=True, query={"further": "true" if further else None})
        return (self._run(exchange.once_final(request, wait_s, self._driver.retry, self._driver._rng))).content

    def receipt(self, statement_id: str, *, authority: str = "") -> bytes:
        """Return the statement with both authorities' COSE receipts (RFC 9943), or only the receipt of `authority`."""
        data = self._download(f"/v1/statements/{segment(statement_id)}/receipt", {"authority": authority or None})
        # A bare receipt does not name its statement, so there is nothing to compare.
        return data if authority else check_transparent_statement_id(data, statement_id)

    def status_proof(self, collection: str, name: str) -> bytes:
        """Return a proof, not verified, of a record's current state or of its absence.

        `collection` is "declarations", "movements", "participants" or "documents"; `name` is the UCR, MRN or id.
        """
        data = self._download(f"/v1/{segment(collection)}/{segment(name)}/status-proof")
        return check_status_proof_subject(data, f"{_CONTRACT_OF_COLLECTION.get(collection, collection)}/{name}")

    def crossing_pass(self, mrn: str, *, form: int = 1) -> bytes:
        """Return a movement's crossing pass, which a gate can verify offline.

        Form 2 also names trusted traders. Form 3 adds the mass, the trailer and the tolerances.
        """
        query = {} if form == 1 else {"form": f"{form:d}"}
        return check_pass_subject(self._download(f"/v1/movements/{segment(mrn)}/pass", query), mrn)

    def declaration(self, ucr: str) -> dict[str, Any]:
        """Return a declaration's current record. `status_proof("declarations", ucr)` proves it."""
        return self._record("declarations", "declaration", ucr)

    def movement(self, mrn: str) -> dict[str, Any]:
        """Return a movement's current record. `status_proof("movements", mrn)` proves it."""
        return self._record("movements", "escort", mrn)

    def movement_events(self, mrn: str) -> bytes:
        """Return a movement as EPCIS 2.0 events in JSON-LD. An archive of the same size gives the same bytes."""
        return self._download(f"/v1/movements/{segment(mrn)}/events")

    def certificate(self, mrn: str, *, declarations: bool = True, records: bool = False) -> bytes:
        """Return a movement's crossing certificate, not verified.

        With `declarations`, it shows what the caller may see of its declarations and documents. With `records`, it also
        has their whole records, which name the lot's other trips.
        """
        query = {"declarations": "false"} if not declarations else {"records": "true"} if records else {}
        return check_certificate_subject(self._download(f"/v1/movements/{segment(mrn)}/certificate", query), mrn)

    def _certificate_pdf(self, mrn: str, query: Query) -> bytes:
        request = get(f"/v1/movements/{segment(mrn)}/certificate", authenticated=True, query=query)
        return (self._request(replace(request, headers={"accept": "application/pdf"}))).content

    def notifications(self, ucr: str) -> bytes:
        """Return the authorities' decisions on a declaration, as WCO Data Model responses."""
        return self._download(f"/v1/declarations/{segment(ucr)}/notifications")

    def draft(self, ucr: str, format_name: str, *, version: str = "") -> dict[str, Any]:
        """Return a country's draft of a declaration, such as `eaeu-r055`, and the fields still to supply."""
        return self._query(f"/v1/declarations/{segment(ucr)}/draft", {"format": format_name, "version": version})

    def import_declaration(
        self,
        document: bytes,
        *,
        home: str = "",
        partner: str = "",
        carrier: str = "",
        ucr: str = "",
        encoding: str = "",
    ) -> dict[str, Any]:
        """Turn a national declaration, WCO XML or a goods list into a payload to sign, with a report.

        `encoding` is that of a CSV file that is not in UTF-8, such as `kz1048`.
        """
        query = {"home": home, "partner": partner, "carrier": carrier, "ucr": ucr, "encoding": encoding}
        return self._upload("POST", f"/v1/import?{urlencode(query)}", "application/xml", document)

    def participant(self, participant_id: str) -> dict[str, Any]:
        """Return a participant's roles and keys. `status_proof("participants", participant_id)` proves them."""
        return self._record("participants", "registry", participant_id)

    def record(self, contract: str, subject: str) -> dict[str, Any]:
        """Return a record of any contract, for example `record("phytosanitary", "KZ/2026-004711")`."""
        return self._record(f"records/{segment(contract)}", contract, subject)

    def _record(self, collection: str, contract: str, subject: str) -> dict[str, Any]:
        document = self._query(f"/v1/{collection}/{segment(subject)}")
        return record_of(document, meant_key(document, contract, subject))

    def movements(self, *, state: str = "", carrier: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Iterate over the movements that the caller may see, optionally filtered by `state` and `carrier`.

        Each request fetches `page_items` movements. Nothing proves that the list is complete.
        """
        return self._listed("movements", {"state": state or None, "carrier": carrier or None, "limit": page_items})

    def declarations(
        self, *, declarant: str = "", home: str = "", status: str = "", page_items: int = 100
    ) -> Iterator[dict[str, Any]]:
        """Iterate over the declarations that the caller may see, least recently changed first.

        `declarant`, `home` (an authority) and `status` filter the list. Each request fetches `page_items` items.
        """
        filters = {"declarant": declarant or None, "home": home or None, "status": status or None}
        return self._listed("declarations", {**filters, "limit": page_items})

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Iterate over the declarations and movements that mention `identifier`, newest first.

        The gateway guesses the identifier's `kind` if none is given. Each request fetches `page_items` items. Nothing
        proves that the list is complete; `status_proof` proves each record in it.
        """
        return self._pages(partial(self._found_page, identifier, kind, page_items))

    def _found_page(self, identifier: str, kind: str, page_items: int, cursor: str | None) -> Page:
        return self._page("/v1/lookup", "found", {kind or "q": identifier, "limit": page_items}, cursor)

    def dwell_times(
        self, *, post: str = "", first: str = "", last: str = "", size: int | None = None, utc_offset_min: int = 0
    ) -> dict[str, Any]:
        """Return statistics on how long crossings took, at one `post` or at all posts.

        `first` and `last` are days (`YYYY-MM-DD`) in the time zone `utc_offset_min` minutes ahead of UTC. With `size`,
        only that many entries from the start of the log are counted.
        """
        days = {"from": first or None, "to": last or None, "utc_offset_min": utc_offset_min or None}
        return self._query("/v1/statistics/dwell", {"post": post or None, **days, "size": size})

    def status(self) -> dict[str, Any]:
        """Return the network's status, as the gateway reports it."""
        return self._query("/v1/status", authenticated=False)

    def _listed(self, name: str, query: Query) -> Iterator[dict[str, Any]]:
        """Iterate over the list `/v1/NAME`, with any of its filters."""
        return self._pages(partial(self._page, f"/v1/{name}", name, query))

    def _gates(self, query: Query) -> dict[str, Any]:
        return self._query("/v1/gates", query)

    def _fleet(self, query: Query) -> dict[str, Any]:
        return self._query("/v1/fleet", query)

    def _verdicts(self, mrns: Sequence[str]) -> dict[str, Any]:
        query = "&".join(f"mrn={segment(mrn)}" for mrn in mrns)
        return member(self._query(f"/v1/verdicts?{query}"), "verdicts", dict)

    def _whereabouts(self, ucr: str) -> dict[str, Any]:
        return self._query(f"/v1/declarations/{segment(ucr)}/summary")

    def _objections(self, ucr: str) -> dict[str, Any]:
        return self._query(f"/v1/declarations/{segment(ucr)}/objections")

    def _view(self, contract: str, subject: str, history_from: int) -> dict[str, Any]:
        """Return a record with its next steps, its obstacles and a page of its statements."""
        return self._query(f"/v1/view/{contract}/{segment(subject)}", {"history_from": history_from})

    def _trial(self, kind: str, subject: str, payload: Mapping[Any, Any]) -> dict[str, Any]:
        """Return what the ledger would do if the caller signed this now."""
        statement = {"kind": kind, "subject": subject, "payload": dict(payload)}
        body = json.dumps({"statements": [statement]}, default=lambda raw: {HEX_FIELD: raw.hex()}).encode()
        return dict((self._upload("POST", "/v1/trials", _JSON, body))["results"][0])

    def _tare_list(self, data: bytes, encoding: str) -> dict[str, Any]:
        path = f"/v1/tare-lists?encoding={segment(encoding)}" if encoding else "/v1/tare-lists"
        return self._upload("POST", path, "application/octet-stream", data)

    def _attested_tare(self, mrn: str, plates: Mapping[str, str]) -> dict[str, Any]:
        return self._query(f"/v1/movements/{segment(mrn)}/attested-tare", plates)

    def _enrolment_requests(self) -> list[dict[str, Any]]:
        """Return the keys that wait for a registrar of the gateway's authority."""
        return list((self._query("/v1/enrolments"))["asked"])

    def _participants(self, role: str) -> Iterator[dict[str, Any]]:
        return self._listed("participants", {"role": role})

    def _terminal_gaps(self) -> dict[str, Any]:
        """Return the terminals of the caller's authority that lack their steps or their place."""
        return self._query("/v1/terminal-gaps")

    def membership(self) -> dict[str, Any]:
        """Return the validators of the Raft cluster, as the gateway reports them."""
        return self._query("/v1/membership", authenticated=False)

    def change_membership(self, note: bytes) -> dict[str, Any]:
        """Submit a signed membership change and return its status. Submit the same `note` again to poll it."""
        request = Request("POST", "/v1/membership", {"content-type": "text/plain; charset=utf-8"}, note)
        return json_of(self._request(request))

    def ask_for_person(self, lane: str, need: dict[str, Any] | None) -> None:
        """Report that the vehicle in a gate's `lane` needs an officer, or clear the report if `need` is None.

        `need` is the JSON body of `PUT /v1/gates/{lane}`.
        """
        method, content = ("DELETE", b"") if need is None else ("PUT", json.dumps(need).encode())
        self._request(Request(method, f"/v1/gates/{segment(lane)}", {"content-type": _JSON}, content, True))

    def _for_lanes(self, name: str, step: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the `trucks` that a terminal expects for a step, or over the `plates` in use.

        If some may be missing, one row has only `incomplete`.
        """
        return self._pages(partial(self._lanes_page, name, step))

    def _lanes_page(self, name: str, step: str, cursor: str | None) -> Page:
        page = self._query(f"/v1/lanes/{name}", {"step": step or None, "cursor": cursor})
        marks = [{"incomplete": True}] if page.get("incomplete") else []
        return [*page[name], *marks], page.get("next")

    def _live_lanes(self) -> dict[str, Any]:
        return self._query("/v1/lanes/status")

    def _order_lane(self, order: dict[str, Any]) -> dict[str, Any]:
        # By this key the gateway recognises our own repetitions and those of a proxy.
        headers = {"content-type": _JSON, "idempotency-key": secrets.token_hex(16)}
        request = Request("POST", "/v1/lanes/orders", headers, json.dumps(order).encode(), authenticated=True)
        return json_of(self._request(request))

    def _truck_holds(self, query: Query) -> dict[str, Any]:
        return self._query("/v1/lanes/holds", query)

    def _review_holds(self, unreviewed_ms: int) -> None:
        self._request(Request("POST", f"/v1/lanes/holds/review?unreviewed_ms={unreviewed_ms}", authenticated=True))

    def _report_lane(self, status: dict[str, Any]) -> dict[str, Any]:
        return self._upload("PUT", "/v1/lanes/status", _JSON, json.dumps(status).encode())

    def _report_routine(self, steps: list[str], left: list[str], unplanned: dict[str, Any] | None = None) -> None:
        reasons = {"unplanned": unplanned} if unplanned else {}
        report = json.dumps({"steps": steps, "left": left, **reasons}).encode()
        self._upload("PUT", "/v1/routine", _JSON, report)

    def _put_lane_photo(self, sha256: str, photo: bytes) -> None:
        self._upload("PUT", f"/v1/lanes/photos/{sha256}", "image/jpeg", photo)

    def _set_truck_hold(self, mrn: str, *, held: bool, reason: str = "", recall: str = "") -> None:
        path = f"/v1/movements/{segment(mrn)}/hold"
        wanted = {"held": held} | {name: text for name, text in (("reason", reason), ("recall", recall)) if text}
        self._upload("PUT", path, _JSON, json.dumps(wanted).encode())

    def _obstacles(self, mrn: str) -> dict[str, Any]:
        return self._query(f"/v1/movements/{segment(mrn)}/obstacles")

    def _instructions(self, mrn: str) -> dict[str, Any]:
        return self._query(f"/v1/movements/{segment(mrn)}/instructions")

    def _lane_proof(self, terminal: str) -> bytes:
        return self._download(f"/v1/lanes/keys/{segment(terminal)}")

    def evidence(self) -> list[dict[str, Any]]:
        """List the evidence of misbehaviour that the validators of the gateway's authority have collected."""
        rows: list[dict[str, Any]] = (self._query("/v1/evidence"))["evidence"]
        return rows

    def evidence_bundle(self, evidence_id: str) -> bytes:
        """Return one evidence bundle by its id, not verified. `comity verify` checks it."""
        return check_sha256(self._download(f"/v1/evidence/{segment(evidence_id)}"), evidence_id, "evidence")

    def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool:
        """Upload a file that a statement refers to by hash. Return False if the gateway already had it.

        `media_type` selects the kind of attachment. Customs who upload a copy of somebody else's file pass the
        `statement_id` that refers to it.
        """
        sha256 = hashlib.sha256(data).hexdigest()
        path = f"/v1/attachments/{sha256}" + (f"?{urlencode({'statement': statement_id})}" if statement_id else "")
        document = self._upload("PUT", path, media_type, data)
        if member(document, "sha256", str) != sha256:
            raise UntrueAnswer(f"attachment: sent {sha256}, and the answer is about {document['sha256']!r:.80}")
        return member(document, "new", bool)

    def _put_attachment_part(self, media_type: str, sha256: bytes, offset: int, size_bytes: int, part: bytes) -> int:
        path = f"/v1/attachments/{sha256.hex()}/parts?offset={offset}&size_bytes={size_bytes}"
        return member(self._upload("PUT", path, media_type, part), "received_bytes", int)

    def attachment(self, sha256: str, *, statement_id: str | None = None) -> bytes:
        """Download the file with this SHA-256, and check its hash.

        For a file that you did not upload, pass the `statement_id` that refers to it.
        """
        data = self._download(f"/v1/attachments/{sha256}", {"statement": statement_id or None})
        return check_sha256(data, sha256, "attachment")

    def wanted_attachments(self, after: bytes = b"") -> list[bytes]:
        """Return the next page of the hashes of files that the gateway lacks; an empty page is the last."""
        document = self._query("/v1/wanted-attachments", {"after": after.hex() or None})
        try:
            return [bytes.fromhex(each) for each in member(document, "wanted", list)]
        except (TypeError, ValueError) as error:
            raise UnexpectedAnswer("wanted attachments: expected hashes in hex") from error

    def put_wanted_attachment(self, sha256: bytes, offset: int, size_bytes: int, part: bytes) -> int:
        """Send a part of a file that the gateway lacks, and return the offset at which to continue."""
        path = f"/v1/wanted-attachments/{sha256.hex()}?offset={offset}&size_bytes={size_bytes}"
        return member(self._upload("PUT", path, "application/octet-stream", part), "received_bytes", int)

    def attachment_part(self, sha256: str, offset: int, length: int) -> tuple[bytes, int]:
        """Return up to `length` bytes of a file from `offset`, unverified, and the size of the whole file."""
        headers = {"range": f"bytes={offset}-{offset + length - 1}", "accept-encoding": "identity"}
        request = Request("GET", f"/v1/attachments/{segment(sha256)}", headers, authenticated=True)
        return part_of(self._request(request), offset)

    def documents(self, ucr: str) -> list[dict[str, Any]]:
        """List a declaration's documents, envelope and goods list, each with its state at this gateway."""
        return member(self._query(f"/v1/declarations/{segment(ucr)}/documents"), "files", list)

    def open_document(self, ucr: str, sha256: str) -> Document:
        """Have the gateway open a document, which it logs. Raises NotCopied while the file is on its way."""
        path = f"/v1/declarations/{segment(ucr)}/documents/{segment(sha256)}"
        return document_of(self._request(get(path, authenticated=True)))

    def open_original(self, document_id: str, sha256: str) -> Document:
        """Have the gateway open a file of an official document. Raises NotCopied while the file is on its way."""
        path = f"/v1/documents/{segment(document_id)}/files/{segment(sha256)}"
        return document_of(self._request(get(path, authenticated=True)))

    def document_kinds(self) -> dict[str, Any]:
        """Return the kinds of official document, and the requirements that both authorities have agreed on."""
        return self._query("/v1/document-kinds", authenticated=False)

    def required_documents(self, collection: str, name: str) -> dict[str, Any]:
        """Return the official documents that one of the "declarations" or "movements" needs and has."""
        return self._query(f"/v1/{segment(collection)}/{segment(name)}/required-documents")

    def records(self, contract: str, *, state: str = "", category: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the records of a contract that the caller may see, most recently changed first."""
        filters = {"state": state or None, "category": category or None}
        return self._pages(partial(self._page, f"/v1/records/{segment(contract)}", "records", filters))

    def work(self, contract: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the records that wait for the caller, in the order in which to serve them."""
        return self._listed("work", {"contract": contract or None})

    def comparison(self, ucr: str) -> dict[str, Any]:
        """Compare an export with its import declarations. The gateway opens sealed values for its own customs."""
        return self._query(f"/v1/declarations/{segment(ucr)}/comparison")

    def citations(self, ucr: str) -> dict[str, Any]:
        """Compare an onward declaration with the leg that it cites on another ledger. For customs and auditors."""
        return self._query(f"/v1/declarations/{segment(ucr)}/citations")

    def citation_queue(self) -> dict[str, Any]:
        """Return the onward declarations that need an officer, and their number."""
        return self._query("/v1/citations")

    def open_content(self, ucr: str, *, statement: str | None = None) -> dict[str, Any]:
        """Have the gateway open the sealed fields of a declaration's present content, which it logs.

        With the id of a `statement`, it opens that one's content: an earlier version, or a requested amendment.
        """
        return self._query(f"/v1/declarations/{segment(ucr)}/content", {"statement": statement})

    def openings(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the gateway's log of openings: of one declaration, or all."""
        return self._listed("openings", {"about": subject})

    def has_attachment(self, sha256: str) -> bool:
        """Return whether the gateway has a file with this hash that the caller may download."""
        try:
            self._request(Request("HEAD", f"/v1/attachments/{sha256}", authenticated=True))
        except NotFound:
            return False
        return True

    def attachments_about(self, subject: str, *, related: bool = False) -> list[dict[str, Any]]:
        """List the stored and deleted files about a UCR, an MRN or a participant id. For customs and auditors.

        With `related`, list instead the files of its official documents and movements, each with its own `about`.
        """
        query = {"about": subject, "related": "true" if related else None}
        return member(self._query("/v1/attachments", query), "attachments", list)

    def deletions(self, after: int = 0) -> list[dict[str, Any]]:
        """List a page of the files that the gateway has deleted, after a deletion's number. For customs, auditors."""
        return member(self._query("/v1/deletions", {"after": after}), "deletions", list)

    def delete_attachment(self, sha256: str, *, absent: bool = False) -> None:
        """Delete a file permanently at this gateway. For an authority; the ledger is unchanged.

        With `absent`, the deletion is recorded even if the gateway does not have the file. Never retried.
        """
        request = Request("DELETE", f"/v1/attachments/{sha256}{'?absent=true' if absent else ''}", authenticated=True)
        self._request(request, Retry(attempts=1))  # a second attempt would find nothing

    def erasure_plan(self, subject: str) -> dict[str, Any]:
        """Return the files that an erasure would delete, and the legal holds against it. For customs and auditors."""
        return self._slow_request("GET", f"/v1/erasures/plan?{urlencode({'about': subject})}")

    def carry_out_erasure(self, statements: Sequence[bytes]) -> dict[str, Any]:
        """Have a plan's files deleted, given the signed `erasure.done` statements. Check the result's `state`."""
        body = json.dumps({"statements": [base64.b64encode(each).decode() for each in statements]})
        return self._slow_request("POST", "/v1/erasures/carry-out", body.encode())

    def _slow_request(self, method: str, path: str, body: bytes = b"") -> dict[str, Any]:
        headers = {"content-type": "application/json"} if body else {}
        request = Request(method, path, headers, body, authenticated=True, is_slow=True)
        return json_of(self._request(request))

    def put_erasure(self, raw: bytes) -> bool:
        """Submit a signed erasure request, or the response to one. Return False if the gateway already had it."""
        return member(self._upload("POST", "/v1/erasures", "application/cose", raw), "new", bool)

    def erasures(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the erasure requests and responses at this gateway, for one `subject` or for all."""
        return self._listed("erasures", {"about": subject})

    def put_hold(self, raw: bytes) -> bool:
        """Submit a signed statement that places or lifts a legal hold. Return False if the gateway already had it."""
        return member(self._upload("POST", "/v1/holds", "application/cose", raw), "new", bool)

    def holds(self, subject: str = "") -> Iterator[dict[str, Any]]:
        """Iterate over the legal holds placed and lifted at this gateway, for one `subject` or for all."""
        return self._listed("holds", {"about": subject})

    def envelope_keys(self) -> dict[str, Any]:
        """Return the authorities' envelope keys, not verified. `proven_envelope_keys` fetches and verifies them."""
        return self._query("/v1/envelope-keys", authenticated=False)

    def parameters(self) -> dict[str, Any]:
        """Return the governed parameters that are in force."""
        return self._query("/v1/parameters", authenticated=False)

    def governance(self) -> dict[str, Any]:
        """Return the open and approved proposals, the contracts in force and the legal basis."""
        return self._query("/v1/governance", authenticated=False)

    def proposal(self, proposal_id: str) -> dict[str, Any]:
        """Return a governance proposal by its id."""
        path = "/v1/governance/" + "/".join(map(segment, proposal_id.split("/")))  # the id's slash is not escaped
        return self._query(path, authenticated=False)

    def checkpoint(self, *, further: bool = False) -> bytes:
        """Return the newest final checkpoint as a signed note; with `further`, the newest with extra cosignatures."""
        return self._download("/log/further/checkpoint" if further else "/log/checkpoint", authenticated=False)

    def trust_file(self) -> bytes:
        """Return the gateway's trust file, not verified. To update yours, use `TrustFile.updated`."""
        return self._download("/log/trust", authenticated=False)

    def tile(self, path: str) -> bytes:
        """Return a tile by its tlog-tiles path, such as `tile/0/000.p/7`."""
        return self._download(f"/log/{path}", authenticated=path.startswith("tile/entries/"))

    def events(
        self, *, first: int = 0, subject: str = "", kinds: Sequence[str] = (), until: int | None = None
    ) -> Iterator[Event]:
        """Yield final statements from log index `first` onwards as they arrive, optionally for one `subject`.

        `kinds` selects kinds of statement, such as `escort.incident` or `escort.*`. With `until`, the iteration
        ends before that index.

        Reconnects and resumes by itself, and raises the last error after `Retry.attempts` failures in a row. An event's
        content is read from its signed bytes. Verify its `proof` to know that it is final; nothing proves that no event
        was omitted.
        """
        if ENDED in kinds or VERDICT in kinds:
            raise Misuse(f"kinds: {ENDED} and {VERDICT} are no statements: use endings() or verdict_events()")
        # Only a plate can be other than ASCII.
        return self._stream(Event, first, escape_plate(subject or ""), kinds, until)

    def _trip_events(self, kind: str, first: int, mrn: str, until: int | None) -> Iterator[StreamedTripEvent]:
        """Yield the endings or the verdicts of trips. After a reconnection, those of the last entry come again."""
        return self._stream(StreamedTripEvent, first, mrn, (kind,), until)

    def _stream[T](
        self, expected: type[T], first: int, subject: str, kinds: Sequence[str], until: int | None
    ) -> Iterator[T]:
        resume_at, failures, is_corrected = first, 0, False
        while True:
            if self._http.is_closed:
                raise ClientClosed("the client has been closed")
            parser = EventParser(resume_at, subject)
            request = exchange.events_request(resume_at, subject, kinds)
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
                        raise exchange.problem_of(read_reply(response))
                    if (media_type := exchange.media_type_of(response.headers)) != "text/event-stream":
                        raise Unreachable(f"expected an event stream, got {media_type!r:.80} (from a proxy?)")
                    for chunk in response.iter_bytes():
                        check_deadline()
                        for event in parser.feed(chunk):
                            if (until is None or event.index < until) and isinstance(event, expected):
                                yield event
                        if until is not None and parser.resume_at >= until:
                            return
                        failures, is_corrected = 0, False
            except httpx.HTTPError as cause:
                no_reply_of(cause)
                error = Unreachable(f"the event stream broke: {str(cause) or reason_of(cause)}")
            except ClientError as problem:
                error = problem
            resume_at = parser.resume_at
            if not is_corrected and isinstance(error, ProblemError) and self._driver._corrects_clock(error):
                is_corrected = True
                continue
            failures += 1
            self._sleep(self._driver.pause_s(error, failures))


def read_reply(response: httpx.Response) -> Reply:
    body = bytearray()
    for chunk in response.iter_bytes():
        check_deadline()
        body += chunk
        if len(body) > exchange.ANSWER_MAX_BYTES:
            raise too_large()
    return reply_of(response, bytes(body))
