"""Requests cosignatures from external witnesses over HTTP (C2SP tlog-witness).

A witness gets one request at a time, starting from the size that it last cosigned. Its response is verified before it
is stored. An unresponsive witness is retried with exponential backoff. One that refuses is named in the status, and
retried with a later checkpoint.

Validators contact witnesses themselves, because a separate feeder would need its own tiles and store. Requests may be
slow, so they run in threads, never on the event loop.
"""

import http.client
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass

from comity._api.runtime.backoff import Backoff
from comity._api.runtime.proxies import open_url
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, Malformed
from comity._ledger.tlog.note import Note, NoteSignature, format_note
from comity._ledger.tlog.witness_protocol import (
    MAX_ANSWER_BYTES,
    SIZE_CONTENT_TYPE,
    add_checkpoint_request,
    parse_witness_lines,
    parse_witness_size,
)
from comity._nodes.validator.finality.extra_cosignatures import CosignatureDraft

REQUEST_TIMEOUT_S = 5.0
MAX_BACKOFF_S = 900.0
FIRST_BACKOFF_S = 5.0


@dataclass(frozen=True, slots=True)
class WitnessResponse:
    """A witness's HTTP response."""

    status: int
    content_type: str
    body: bytes


Post = Callable[[str, bytes], WitnessResponse]


class WitnessRequestFailed(Exception):
    """The witness was unreachable, or its response was unusable. The message gives the details."""


def post(url: str, body: bytes) -> WitnessResponse:
    """Send a POST request, and read a response of limited size within the timeout. Raises WitnessRequestFailed."""
    deadline_s = time.monotonic() + REQUEST_TIMEOUT_S
    try:
        request = urllib.request.Request(url, body, {"Content-Type": "text/plain; charset=utf-8"}, method="POST")
        try:
            response = open_url(request, REQUEST_TIMEOUT_S)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return WitnessResponse(response.status, response.headers.get_content_type(), _read(response, deadline_s))
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise WitnessRequestFailed(f"cannot be reached: {error}") from error


def _read(response: http.client.HTTPResponse | urllib.error.HTTPError, deadline_s: float) -> bytes:
    """Read up to one byte more than the size limit. The deadline covers all reads; the socket's timeout only one."""
    length = response.headers.get("Content-Length", "")
    expected = min(int(length), MAX_ANSWER_BYTES + 1) if length.isdecimal() else MAX_ANSWER_BYTES + 1
    data = b""
    while len(data) < expected:
        piece = response.read1(expected - len(data))
        if not piece:
            break
        data += piece
        if time.monotonic() >= deadline_s:
            raise TimeoutError(f"the answer did not end within {REQUEST_TIMEOUT_S} s")
    return data


class WitnessClient:
    """A client for one witness, with backoff after failures. Only `ask` runs in a thread."""

    def __init__(self, url: str, chain: Chain, send: Post = post) -> None:
        self.url = url
        self._url = url.rstrip("/") + "/add-checkpoint"
        self._chain = chain
        self._send = send
        # The size that the witness last cosigned, as far as we know. It corrects us with status 409.
        self.known_size = 0
        self._backoff = Backoff(FIRST_BACKOFF_S, MAX_BACKOFF_S)
        self._not_before_s = 0.0

    def is_due(self, monotonic_s: float) -> bool:
        return monotonic_s >= self._not_before_s

    def succeeded(self) -> None:
        self._backoff.reset()
        self._not_before_s = 0.0

    def failed(self, monotonic_s: float) -> None:
        """Record a failure, and double the delay before the next request."""
        self._not_before_s = monotonic_s + self._backoff.next_s()

    def ask(self, draft: CosignatureDraft) -> tuple[NoteSignature, ...]:
        """Request cosignatures of a draft, and return the unverified lines. Raises WitnessRequestFailed."""
        answer = self._add(draft)
        for _ in range(2):
            if answer.status != 409:
                break
            # The witness has a different size than we assumed, or a different root at this size.
            reported = self._reported_size(answer)
            if reported == self.known_size:
                raise WitnessRequestFailed(
                    f"has a different root than ours at size {reported}: keep its response, and tell its operator"
                )
            self.known_size = reported
            if reported > draft.checkpoint.size:
                raise WitnessRequestFailed(f"has cosigned size {reported} already, asked for {draft.checkpoint.size}")
            answer = self._add(draft)
        if answer.status != 200:
            raise WitnessRequestFailed(f"status {answer.status}: {_reason(answer)}")
        try:
            lines = parse_witness_lines(answer.body)
        except Malformed as error:
            raise WitnessRequestFailed(str(error)) from error
        self.known_size = draft.checkpoint.size
        return lines

    def _add(self, draft: CosignatureDraft) -> WitnessResponse:
        size = draft.checkpoint.size
        try:
            proof = self._chain.consistency_proof(self.known_size, size) if 0 < self.known_size < size else []
            note = format_note(Note(draft.body, draft.lines))
            return self._send(self._url, add_checkpoint_request(min(self.known_size, size), proof, note))
        except LedgerError as error:
            raise WitnessRequestFailed(f"cannot be asked: {error}") from error

    def _reported_size(self, answer: WitnessResponse) -> int:
        if answer.content_type != SIZE_CONTENT_TYPE:
            raise WitnessRequestFailed(f"status 409 with {answer.content_type}, expected {SIZE_CONTENT_TYPE}")
        try:
            return parse_witness_size(answer.body)
        except Malformed as error:
            raise WitnessRequestFailed(str(error)) from error


def _reason(answer: WitnessResponse) -> str:
    """Describe an error status as the specification defines it, followed by the printable part of the response."""
    meaning = {
        400: "considers the request malformed",
        403: "does not trust any key that signed the checkpoint",
        404: "does not know this log: its operator has to add the origin and the log key",
        422: "considers the consistency proof invalid",
    }.get(answer.status, "refuses")
    text = answer.body[:120].decode("ascii", "replace")
    return f"{meaning} ({''.join(each if each.isprintable() else ' ' for each in text).strip()})"
