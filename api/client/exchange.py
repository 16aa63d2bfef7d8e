"""The requests of both HTTP clients, the synchronous and the asynchronous one, and what the answers mean.

A conversation is a generator. It yields what to do next (`Request`: send this; `Pause`: wait so long), and gets the
answer (`Reply`, or `NoReply` if the connection failed). It returns the result, or raises an exception. So all retries
can be tested without a server and without a clock.

Promises: a request is repeated only if that is safe. Reads change nothing, and a statement that is sent again gets the
same answer. A deletion is sent once.

Does not: send anything, wait, or verify proofs.
"""

from __future__ import annotations

import json
import random
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeAlias, TypeVar
from urllib.parse import quote, urlencode

from comity.api.client.errors import (
    FOREIGN,
    ClientError,
    GatewayAway,
    MalformedStatement,
    NotAuthenticated,
    NotFinal,
    NotFound,
    Overloaded,
    ProblemError,
    RejectedStatement,
    Unavailable,
    UnexpectedAnswer,
    Unreachable,
    UntrueAnswer,
    UntrueStatement,
    error_of,
)
from comity.api.client.responses import (
    Event,
    Receipt,
    StatementRecord,
    about_statement,
    bytes_of_hash,
    event_of,
    json_object,
    member,
    receipt_of,
    record_of,
    statement_record_of,
)
from comity.api.problems import CONTENT_TYPE

__all__ = [
    "ClientError",
    "Conversation",
    "Event",
    "EventParser",
    "GatewayAway",
    "MalformedStatement",
    "NoReply",
    "NotAuthenticated",
    "NotFinal",
    "NotFound",
    "Overloaded",
    "Pause",
    "ProblemError",
    "Receipt",
    "RejectedStatement",
    "Reply",
    "Request",
    "Retry",
    "StatementRecord",
    "Unavailable",
    "UnexpectedAnswer",
    "Unreachable",
    "UntrueAnswer",
    "UntrueStatement",
    "error_of",
    "event_of",
    "receipt_of",
]

RETRY_FIRST_S = 0.2
RETRY_MAX_S = 10.0
ANSWER_MAX_BYTES = 64 * 1024 * 1024
SEQUENCE_MAX_STATEMENTS = 512
SEQUENCE_MAX_BYTES = 1024 * 1024
REQUEST_TIMEOUT = 408
SHORT_BODY_BYTES = 64 * 1024
# Of a sequence: one in it is no statement, and hides where the next begins; or this gateway takes fewer at once.
_OF_ONE_OR_FEWER = ("empty_body", "too_many")


# ---- what is said


@dataclass(frozen=True, slots=True)
class Request:
    """One HTTP request. `authenticated`: needs a token, which the driver adds."""

    method: str
    path: str
    headers: Mapping[str, str] = field(default_factory=dict)
    content: bytes = b""
    authenticated: bool = False


@dataclass(frozen=True, slots=True)
class Reply:
    """What came back; header names in lower case."""

    status: int
    headers: Mapping[str, str]
    content: bytes


@dataclass(frozen=True, slots=True)
class NoReply:
    """The connection failed, or the time was over, before an answer was whole."""

    cause: Exception


@dataclass(frozen=True, slots=True)
class Pause:
    """Wait before going on."""

    seconds: float


T = TypeVar("T")
Step: TypeAlias = Request | Pause
Conversation: TypeAlias = Generator[Step, Reply | NoReply | None, T]
# Items of a list, and the cursor with which the next page begins.
Page = tuple[list[dict[str, Any]], str | None]


@dataclass(frozen=True, slots=True)
class Retry:
    """How often, and for how long in all, to try again what may succeed later. `attempts` 1 is never again."""

    attempts: int = 8
    total_pause_s: float = 60.0


# ---- the conversations


def may_pass(error: ClientError) -> bool:
    """Whether the same request may succeed later."""
    return isinstance(error, (Unreachable, Overloaded, Unavailable))


def exchange(request: Request, retry: Retry, rng: random.Random) -> Conversation[Reply]:
    """Sends until answered with success; raises on a problem that trying again would not mend, or when tired."""
    bound_s = RETRY_FIRST_S
    paused_s = 0.0
    for attempt in range(1, retry.attempts + 1):
        reply = yield request
        asked_s = 0.0
        failure: ClientError
        if isinstance(reply, Reply):
            if 200 <= reply.status < 300:
                return reply
            error = problem_of(reply)
            # A short body that was not there in time was held up on the way; a long one would take as long again.
            was_held_up = error.status == REQUEST_TIMEOUT and len(request.content) <= SHORT_BODY_BYTES
            if not may_pass(error) and not was_held_up:
                raise error
            failure = error
            asked_s = error.retry_after_s or 0.0
        else:
            cause = reply.cause if isinstance(reply, NoReply) else None
            failure = Unreachable(f"no answer to {request.method} {request.path}: {cause}")
            failure.__cause__ = cause
        # Never sooner than asked; spread out, so that all who were turned away do not come back together.
        pause_s = asked_s + rng.uniform(0, bound_s)
        if attempt == retry.attempts or paused_s + pause_s > retry.total_pause_s:
            raise failure
        paused_s += pause_s
        bound_s = min(bound_s * 2, RETRY_MAX_S)
        yield Pause(pause_s)
    raise Unreachable("no attempt was allowed")


def problem_of(reply: Reply) -> ProblemError:
    """The problem that a reply is; one is made up for answers that come from something before the gateway."""
    retry_after_s = _retry_after_s(reply.headers)
    if reply.headers.get("content-type", "").partition(";")[0] == CONTENT_TYPE:
        try:
            document = json.loads(reply.content)
        except (ValueError, RecursionError):
            document = None
        if isinstance(document, dict):  # the status in it is optional, and advice (RFC 9457, section 3.1.2)
            return error_of(document | {"status": reply.status}, retry_after_s)
    return error_of(
        {
            "type": FOREIGN,
            "title": f"http status {reply.status} (from a proxy before the gateway?)",
            "status": reply.status,
        },
        retry_after_s,
    )


def _retry_after_s(headers: Mapping[str, str]) -> float | None:
    text = headers.get("retry-after", "")
    return float(text) if text.isascii() and text.isdigit() and len(text) < 8 else None


def json_of(reply: Reply) -> dict[str, Any]:
    """The JSON object in a reply."""
    return json_object(reply.content)


def get(path: str, *, authenticated: bool, query: Mapping[str, object] | None = None) -> Request:
    pairs = [(name, str(value)) for name, value in (query or {}).items() if value is not None]
    return Request("GET", f"{path}?{urlencode(pairs)}" if pairs else path, authenticated=authenticated)


def segment(text: str) -> str:
    """Text as one part of a path."""
    return quote(text, safe="")


def receipt_path(statement_id: str, authority: str = "") -> str:
    """Where a statement with its receipts is, or the receipt of one authority alone."""
    query = f"?authority={segment(authority)}" if authority else ""
    return f"/v1/statements/{segment(statement_id)}/receipt{query}"


def checkpoint_path(*, further: bool = False) -> str:
    """Where the newest final checkpoint is, or the newest that has further cosignatures."""
    return "/log/further/checkpoint" if further else "/log/checkpoint"


def status_proof_path(collection: str, name: str) -> str:
    """Where the proof of a record's present state is."""
    return f"/v1/{segment(collection)}/{segment(name)}/status-proof"


def proposal_path(proposal_id: str) -> str:
    """Where a proposal of governance is: its id has one slash, which stays one."""
    return "/v1/governance/" + "/".join(map(segment, proposal_id.split("/")))


def submit(raw: bytes, wait: str, timeout_ms: int | None, retry: Retry, rng: random.Random) -> Conversation[Receipt]:
    """One statement, sent again until answered."""
    request = Request("POST", _submit_path(wait, timeout_ms), {"content-type": "application/cose"}, raw)
    try:
        reply = yield from exchange(request, retry, rng)
    except ProblemError as error:
        about_statement(error.document, raw)
        raise
    return receipt_of(json_of(reply), raw)


def submit_many(
    raws: Sequence[bytes], wait: str, timeout_ms: int | None, retry: Retry, rng: random.Random
) -> Conversation[list[Receipt | ProblemError]]:
    """Many statements in as few requests as limits allow; those told to come again are sent again."""
    results: list[Receipt | ProblemError | None] = [None] * len(raws)
    pending = list(range(len(raws)))
    for attempt in range(1, retry.attempts + 1):
        again: list[int] = []
        retry_after_s = 0.0
        for chunk in _chunks(raws, pending):
            found = yield from _sequence(
                [raws[position] for position in chunk], _submit_path(wait, timeout_ms), retry, rng
            )
            for position, result in zip(chunk, found, strict=True):
                results[position] = result
                if isinstance(result, ProblemError) and may_pass(result):
                    again.append(position)
                    retry_after_s = max(retry_after_s, result.retry_after_s or 0.0)
        if not again or attempt == retry.attempts:
            break
        pending = again
        yield Pause(retry_after_s + rng.uniform(0, RETRY_FIRST_S))
    return [result for result in results if result is not None]


def _sequence(
    raws: Sequence[bytes], path: str, retry: Retry, rng: random.Random
) -> Conversation[list[Receipt | ProblemError]]:
    """Statements in one request; in several smaller ones where the gateway takes them only so."""
    request = Request("POST", path, {"content-type": "application/cbor-seq"}, b"".join(raws))
    try:
        reply = yield from exchange(request, retry, rng)
    except ProblemError as error:
        if not isinstance(error, MalformedStatement) and error.code not in _OF_ONE_OR_FEWER:
            raise
        if len(raws) == 1:
            return [error]
        half = len(raws) // 2
        first = yield from _sequence(raws[:half], path, retry, rng)
        return first + (yield from _sequence(raws[half:], path, retry, rng))
    documents = member(json_of(reply), "results", list)
    if len(documents) != len(raws):
        raise UnexpectedAnswer(f"results: expected {len(raws)}, got {len(documents)}")
    results = []
    for raw, document in zip(raws, documents, strict=True):
        if not isinstance(document, dict):
            raise UnexpectedAnswer("a result is not a json object")
        results.append(_result(document, raw))
    return results


def _result(document: Mapping[str, Any], raw: bytes) -> Receipt | ProblemError:
    if "problem" not in document:
        return receipt_of(document, raw)
    about_statement(document, raw)
    problem = member(document, "problem", dict)
    after_ms = problem.get("retry_after_ms")
    return error_of(problem, after_ms / 1000 if isinstance(after_ms, int) else None)


def _chunks(raws: Sequence[bytes], positions: Sequence[int]) -> Generator[list[int], None, None]:
    chunk: list[int] = []
    size_bytes = 0
    for position in positions:
        length = len(raws[position])
        is_full = len(chunk) == SEQUENCE_MAX_STATEMENTS or size_bytes + length > SEQUENCE_MAX_BYTES
        # What is empty goes alone: in a sequence it would not be there, and have no result.
        if chunk and (is_full or not length or not size_bytes):
            yield chunk
            chunk, size_bytes = [], 0
        chunk.append(position)
        size_bytes += length
    if chunk:
        yield chunk


def _submit_path(wait: str, timeout_ms: int | None) -> str:
    return "/v1/statements?" + urlencode({"wait": wait} | ({} if timeout_ms is None else {"timeout_ms": timeout_ms}))


def statement(statement_id: str, retry: Retry, rng: random.Random) -> Conversation[StatementRecord]:
    reply = yield from exchange(get(f"/v1/statements/{segment(statement_id)}", authenticated=True), retry, rng)
    return statement_record_of(json_of(reply), statement_id)


def proof(
    statement_id: str, wait_s: float, retry: Retry, rng: random.Random, *, further: bool = False
) -> Conversation[bytes]:
    """The proof; waits up to `wait_s` for the statement to become final, or (`further`) cosigned by further ones."""
    query = "?further=true" if further else ""
    request = get(f"/v1/statements/{segment(statement_id)}/proof{query}", authenticated=True)
    waited_s = 0.0
    while True:
        try:
            reply = yield from exchange(request, retry, rng)
            return reply.content
        except NotFinal as error:
            pause_s = min(error.retry_after_s or RETRY_FIRST_S, RETRY_MAX_S)
            if waited_s + pause_s > wait_s:
                raise
            waited_s += pause_s
        yield Pause(pause_s)


def document(path: str, retry: Retry, rng: random.Random, *, authenticated: bool) -> Conversation[dict[str, Any]]:
    """A JSON document as it comes."""
    reply = yield from exchange(get(path, authenticated=authenticated), retry, rng)
    return json_of(reply)


def record(path: str, key: str, retry: Retry, rng: random.Random) -> Conversation[dict[str, Any]]:
    """The record of this key, as the gateway says it stands."""
    reply = yield from exchange(get(path, authenticated=True), retry, rng)
    return record_of(json_of(reply), key)


def queried(path: str, query: Mapping[str, object], retry: Retry, rng: random.Random) -> Conversation[dict[str, Any]]:
    """One JSON object, asked for with a query and a token."""
    reply = yield from exchange(get(path, authenticated=True, query=query), retry, rng)
    return json_of(reply)


def page_of(path: str, items: str, query: Mapping[str, object], retry: Retry, rng: random.Random) -> Conversation[Page]:
    """What stands under `items` on a page, and the cursor of the next one."""
    reply = yield from exchange(get(path, authenticated=True, query=query), retry, rng)
    page = json_of(reply)
    following = page.get("next")
    return member(page, items, list), following if isinstance(following, str) else None


class Pages:
    """Where a list of several pages is, and which items were given.

    Only the gateway that gave a cursor knows it, until it is started again. After that, or behind a balancer, the list
    begins anew, and what was given is passed over. So is what a look-up finds a second time, by another kind of
    identifier.
    """

    def __init__(self, attempts: int) -> None:
        self.cursor: str | None = None
        self.is_over = False
        self._attempts = attempts
        self._fruitless = 0
        self._given: set[str] = set()

    def take(self, page: Page) -> list[dict[str, Any]]:
        """The items of a page that were not given yet."""
        items, self.cursor = page
        self.is_over = self.cursor is None
        named = [(_name_of(item), item) for item in items]
        new = [item for name, item in named if name not in self._given]
        self._given.update(name for name, _ in named)
        if new:
            self._fruitless = 0
        return new

    def begin_anew(self, error: ProblemError) -> None:
        """Raises the error where it is another, or where beginning anew has led no further as often as may be tried."""
        self._fruitless += 1
        if error.code != "bad_cursor" or self.cursor is None or self._fruitless > self._attempts:
            raise error
        self.cursor = None


def _name_of(item: dict[str, Any]) -> str:
    """What an item of a list is called, however it has changed since."""
    return next(
        (str(item[name]) for name in ("id", "key", "mrn", "ucr") if name in item), json.dumps(item, sort_keys=True)
    )


def octets(path: str, retry: Retry, rng: random.Random, *, authenticated: bool) -> Conversation[bytes]:
    """Bytes as they come: the checkpoint, a tile."""
    reply = yield from exchange(get(path, authenticated=authenticated), retry, rng)
    return reply.content


def file_about(
    path: str, about: str, hold: Callable[[bytes, str], bytes], retry: Retry, rng: random.Random
) -> Conversation[bytes]:
    """A file that verifies offline, held to be about what was asked for (`api.client.responses`)."""
    reply = yield from exchange(get(path, authenticated=True), retry, rng)
    return hold(reply.content, about)


def put_attachment(
    sha256: str, media_type: str, data: bytes, retry: Retry, rng: random.Random, statement_id: str | None = None
) -> Conversation[bool]:
    """Bytes that a statement refers to; whether they are new there. Sent again where there was no answer."""
    path = f"/v1/attachments/{sha256}" + (f"?{urlencode({'statement': statement_id})}" if statement_id else "")
    request = Request("PUT", path, {"content-type": media_type}, data, authenticated=True)
    document = json_of((yield from exchange(request, retry, rng)))
    if member(document, "sha256", str) != sha256:
        raise UntrueAnswer(f"attachment: sent {sha256}, and the answer is about {document['sha256']!r:.80}")
    return member(document, "new", bool)


def attachment(sha256: str, statement_id: str | None, retry: Retry, rng: random.Random) -> Conversation[bytes]:
    """The bytes of this hash. UnexpectedAnswer for any others: a gateway is not taken at its word."""
    query = f"?{urlencode({'statement': statement_id})}" if statement_id else ""
    reply = yield from exchange(get(f"/v1/attachments/{sha256}{query}", authenticated=True), retry, rng)
    return bytes_of_hash(reply.content, sha256, "attachment")


def has_attachment(sha256: str, retry: Retry, rng: random.Random) -> Conversation[bool]:
    """Whether the caller could fetch it there."""
    try:
        yield from exchange(Request("HEAD", f"/v1/attachments/{sha256}", authenticated=True), retry, rng)
    except NotFound:
        return False
    return True


def attachments_about(subject: str, retry: Retry, rng: random.Random) -> Conversation[list[dict[str, Any]]]:
    """What there is, or was, about a subject; without the bytes."""
    document = yield from queried("/v1/attachments", {"about": subject}, retry, rng)
    return member(document, "attachments", list)


def delete_attachment(sha256: str, retry: Retry, rng: random.Random, absent: bool = False) -> Conversation[None]:
    """Not sent again by itself: the second time would find nothing there."""
    query = "?absent=true" if absent else ""
    request = Request("DELETE", f"/v1/attachments/{sha256}{query}", authenticated=True)
    yield from exchange(request, Retry(1, retry.total_pause_s), rng)


def put_erasure(raw: bytes, retry: Retry, rng: random.Random) -> Conversation[bool]:
    """A signed request or record, once, however often it is sent; whether it is new there."""
    request = Request("POST", "/v1/erasures", {"content-type": "application/cose"}, raw, authenticated=True)
    return member(json_of((yield from exchange(request, retry, rng))), "new", bool)


def erasures_page(subject: str, cursor: str | None, retry: Retry, rng: random.Random) -> Conversation[Page]:
    """A page of what was asked and done there, and the cursor of the next."""
    query = {"about": subject, **({"cursor": cursor} if cursor else {})}
    return (yield from page_of("/v1/erasures", "erasures", query, retry, rng))


def put_hold(raw: bytes, retry: Retry, rng: random.Random) -> Conversation[bool]:
    """A signed hold, or its end, once, however often it is sent; whether it is new there."""
    request = Request("POST", "/v1/holds", {"content-type": "application/cose"}, raw, authenticated=True)
    return member(json_of((yield from exchange(request, retry, rng))), "new", bool)


def holds_page(subject: str, cursor: str | None, retry: Retry, rng: random.Random) -> Conversation[Page]:
    """A page of the holds there and of their ends, and the cursor of the next."""
    query = {"about": subject, **({"cursor": cursor} if cursor else {})}
    return (yield from page_of("/v1/holds", "holds", query, retry, rng))


def import_declaration(
    raw: bytes, query: Mapping[str, object], retry: Retry, rng: random.Random
) -> Conversation[dict[str, Any]]:
    """The report of a declaration in XML. Nothing happens there: sent again where there was no answer."""
    path = f"/v1/import?{urlencode(query)}"
    reply = yield from exchange(Request("POST", path, {"content-type": "application/xml"}, raw, True), retry, rng)
    return json_of(reply)


def change_membership(note: bytes, retry: Retry, rng: random.Random) -> Conversation[dict[str, Any]]:
    """A signed change of the membership. Sent again where there was no answer: it happens once."""
    request = Request("POST", "/v1/membership", {"content-type": "text/plain; charset=utf-8"}, note)
    reply = yield from exchange(request, retry, rng)
    return json_of(reply)


def gate(lane: str, need: dict[str, Any] | None, retry: Retry, rng: random.Random) -> Conversation[None]:
    """That the vehicle in a lane needs a person, or no more does."""
    path, content = f"/v1/gates/{segment(lane)}", b"" if need is None else json.dumps(need).encode()
    method = "DELETE" if need is None else "PUT"
    yield from exchange(Request(method, path, {"content-type": "application/json"}, content, True), retry, rng)


# ---- the event stream


class EventParser:
    """Server-sent events out of bytes as they come, in whatever pieces. Remembers where to resume.

    Follows the WHATWG format as far as the gateway uses it; what is longer than an event can be is refused.
    """

    LINE_MAX_BYTES = 256 * 1024

    def __init__(self, resume_at: int, subject: str = "") -> None:
        self.resume_at = resume_at
        self._subject = subject
        self._buffer = b""
        self._kind = ""
        self._data: list[str] = []
        self._data_chars = 0
        self._last_id: int | None = None

    def feed(self, data: bytes) -> Iterator[Event]:
        """The events that these bytes complete, then the problem that the gateway says in the stream, as it comes."""
        self._buffer += data
        if len(self._buffer) > self.LINE_MAX_BYTES and b"\n" not in self._buffer:
            raise UnexpectedAnswer("a line of the event stream is too long")
        *lines, self._buffer = self._buffer.split(b"\n")
        for line in lines:
            event = self._line(line.removesuffix(b"\r"))
            if event is not None:
                yield event

    def _line(self, line: bytes) -> Event | None:
        if line:
            name, _, value = line.decode("utf-8", "replace").partition(":")
            value = value.removeprefix(" ")
            if name == "id" and value.isascii() and value.isdigit():
                self._last_id = int(value)
            elif name == "event":
                self._kind = value
            elif name == "data":
                self._data.append(value)
                self._data_chars += len(value) + 1
                if self._data_chars > self.LINE_MAX_BYTES:
                    raise UnexpectedAnswer("an event of the event stream is too long")
            return None
        kind, data = self._kind, "\n".join(self._data)
        self._kind, self._data, self._data_chars = "", [], 0
        event = None
        if kind == "statement":
            event = event_of(json_object(data, "event data"), self._subject)
            # What was shown once is not shown again, whatever the other side sends.
            if event.index < self.resume_at:
                event = None
        elif kind == "problem":
            raise error_of(json_object(data, "event data"))
        if self._last_id is not None:
            self.resume_at = max(self.resume_at, self._last_id + 1)
        return event


def events_request(resume_at: int, subject: str) -> Request:
    query = {"from": resume_at, "subject": subject or None}
    request = get("/v1/events", authenticated=True, query=query)
    return Request(request.method, request.path, {"accept": "text/event-stream"}, authenticated=True)
