"""The retries, batching, paging and event parsing of both HTTP clients, without any I/O.

A conversation is a generator. It yields the next step (a `Request` to send, or a `Pause`) and receives the result (a
`Reply`, or `NoReply` if the connection failed). It returns a value or raises. Retries can therefore be tested without a
server or a clock.

A request is retried only if that is safe: reads change nothing, and submitting a statement is idempotent. A deletion is
sent once. Proofs are not verified here.
"""

import json
import random
import time
from collections.abc import Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from email.utils import mktime_tz, parsedate_tz
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, urlencode

from comity._api.client.errors import (
    NON_GATEWAY_PROBLEM_TYPE,
    ClientError,
    GatewayDown,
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
    WebPage,
    error_of,
)
from comity._api.client.receipt import Receipt
from comity._api.client.responses import (
    Event,
    StatementRecord,
    StreamedTripEvent,
    check_problem_subject,
    event_of,
    json_object,
    member,
    receipt_of,
    trip_event_of,
)
from comity._api.protocol.problems import CONTENT_TYPE
from comity._api.runtime.backoff import FULL_JITTER, Backoff
from comity._api.runtime.name_lookup import reason_of

__all__ = [
    "ClientError",
    "Conversation",
    "Event",
    "EventParser",
    "GatewayDown",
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
_WEB_PAGE = (
    "answer is not json or a file, but a web page: is this the address of a gateway? "
    "A proxy or the network may want you to sign in"
)
# Errors that call for splitting a sequence: an item is not a statement, or the gateway has a lower limit.
_SPLIT_SEQUENCE_CODES = ("empty_body", "too_many")


# ---- requests and replies


@dataclass(frozen=True, slots=True)
class Request:
    """One HTTP request. If it is `authenticated`, the driver adds a token. One that `is_slow` may take minutes."""

    method: str
    path: str
    headers: Mapping[str, str] = field(default_factory=dict)
    content: bytes = b""
    authenticated: bool = False
    is_slow: bool = False


@dataclass(frozen=True, slots=True)
class Reply:
    """One HTTP response, with header names in lower case."""

    status: int
    headers: Mapping[str, str]
    content: bytes


@dataclass(frozen=True, slots=True)
class NoReply:
    """The connection failed or timed out before the response was complete."""

    cause: Exception


@dataclass(frozen=True, slots=True)
class Pause:
    """An instruction to wait before the next step."""

    seconds: float


type Step = Request | Pause
type Conversation[T] = Generator[Step, Reply | NoReply | None, T]
# The items of a page, and the cursor of the next page.
Page = tuple[list[dict[str, Any]], str | None]


@dataclass(frozen=True, slots=True)
class Retry:
    """Limits on retrying a request after a temporary failure.

    `attempts` counts the first attempt too, so 1 disables retries. `total_pause_s` limits the sum of the pauses between
    attempts, in seconds.
    """

    attempts: int = 8
    total_pause_s: float = 60.0


# ---- the conversations


def is_temporary_error(error: ClientError) -> bool:
    """Return whether the error is temporary, so that the same request may succeed later."""
    return isinstance(error, (Unreachable, Overloaded, Unavailable))


def exchange(request: Request, retry: Retry, rng: random.Random) -> Conversation[Reply]:
    """Send a request until it succeeds. Raise on a permanent error, or when the retries are used up."""
    backoff = Backoff(RETRY_FIRST_S, RETRY_MAX_S, rng, FULL_JITTER)
    paused_s = 0.0
    for attempt in range(1, retry.attempts + 1):
        reply = yield request
        asked_s = 0.0
        failure: ClientError
        if isinstance(reply, Reply):
            if 200 <= reply.status < 300:
                if media_type_of(reply.headers) == "text/html" and "content-disposition" not in reply.headers:
                    raise WebPage(_WEB_PAGE)
                return reply
            error = problem_of(reply)
            # A short body that timed out was delayed in transit; a long one would time out again.
            was_held_up = error.status == REQUEST_TIMEOUT and len(request.content) <= SHORT_BODY_BYTES
            if not is_temporary_error(error) and not was_held_up:
                raise error
            failure = error
            asked_s = error.retry_after_s or 0.0
        else:
            cause = reply.cause if isinstance(reply, NoReply) else None
            reason = "" if cause is None else str(cause) or reason_of(cause)
            failure = Unreachable(f"no answer to {request.method} {request.path.partition('?')[0]}: {reason}")
            failure.__cause__ = cause
        # Honour Retry-After, and add jitter so that refused clients do not all return together.
        pause_s = asked_s + backoff.next_s()
        if attempt == retry.attempts or paused_s + pause_s > retry.total_pause_s:
            raise failure
        paused_s += pause_s
        yield Pause(pause_s)
    raise Unreachable("the request was not sent: Retry.attempts must be at least 1")


def problem_of(reply: Reply) -> ProblemError:
    """Return the exception for an error response, including one from a proxy that has no problem document."""
    error = _problem_in(reply)
    error._gateway_time_s = _time_s(reply.headers.get("date", ""))
    return error


def media_type_of(headers: Mapping[str, str]) -> str:
    return headers.get("content-type", "").partition(";")[0].strip().lower()


def _problem_in(reply: Reply) -> ProblemError:
    retry_after_s = _retry_after_s(reply.headers)
    if media_type_of(reply.headers) == CONTENT_TYPE:
        try:
            document = json.loads(reply.content)
        except ValueError, RecursionError:
            document = None
        if isinstance(document, dict):  # its own status member is optional and advisory (RFC 9457, section 3.1.2)
            return error_of(document | {"status": reply.status}, retry_after_s)
    needs_login = reply.status == HTTPStatus.PROXY_AUTHENTICATION_REQUIRED
    hint = "the proxy in http_proxy needs a valid login" if needs_login else "from a proxy before the gateway?"
    return error_of(
        {
            "type": NON_GATEWAY_PROBLEM_TYPE,
            "title": f"http status {reply.status} ({hint})",
            "status": reply.status,
        },
        retry_after_s,
    )


def _retry_after_s(headers: Mapping[str, str]) -> float | None:
    text = headers.get("retry-after", "")
    if text.isascii() and text.isdigit():
        return float(text) if len(text) < 8 else None
    # A date is by the server's clock, which may differ from ours.
    until_s = _time_s(text)
    return None if until_s is None else max(0.0, until_s - (_time_s(headers.get("date", "")) or time.time()))


def _time_s(http_date: str) -> float | None:
    try:
        return float(mktime_tz(parsed)) if (parsed := parsedate_tz(http_date)) else None
    except ValueError, OverflowError:
        return None


def json_of(reply: Reply) -> dict[str, Any]:
    """Parse a response body as a JSON object."""
    return json_object(reply.content)


def get(path: str, *, authenticated: bool, query: Mapping[str, object] | None = None) -> Request:
    pairs = [(name, str(value)) for name, value in (query or {}).items() if value is not None]
    return Request("GET", f"{path}?{urlencode(pairs)}" if pairs else path, authenticated=authenticated)


def segment(text: str) -> str:
    """Escape text for use as one path segment."""
    return quote(text, safe="")


def submit(raw: bytes, wait: str, timeout_ms: int | None, retry: Retry, rng: random.Random) -> Conversation[Receipt]:
    """Submit one statement, with retries."""
    request = Request("POST", _submit_path(wait, timeout_ms), {"content-type": "application/cose"}, raw)
    try:
        reply = yield from exchange(request, retry, rng)
    except ProblemError as error:
        check_problem_subject(error.document, raw)
        raise
    return receipt_of(json_of(reply), raw)


def submit_many(
    raws: Sequence[bytes], wait: str, timeout_ms: int | None, retry: Retry, rng: random.Random
) -> Conversation[list[Receipt | ProblemError]]:
    """Submit statements in as few requests as the limits allow, and retry those that fail temporarily."""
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
                if isinstance(result, ProblemError) and is_temporary_error(result):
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
    """Submit statements in one request, and split it if the gateway refuses the sequence."""
    request = Request("POST", path, {"content-type": "application/cbor-seq"}, b"".join(raws))
    try:
        reply = yield from exchange(request, retry, rng)
    except ProblemError as error:
        if not isinstance(error, MalformedStatement) and error.code not in _SPLIT_SEQUENCE_CODES:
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
        results.append(result := _result(document, raw))
        if isinstance(result, ProblemError):
            result._gateway_time_s = _time_s(reply.headers.get("date", ""))
    return results


def _result(document: Mapping[str, Any], raw: bytes) -> Receipt | ProblemError:
    if "problem" not in document:
        return receipt_of(document, raw)
    check_problem_subject(document, raw)
    problem = member(document, "problem", dict)
    after_ms = problem.get("retry_after_ms")
    return error_of(problem, after_ms / 1000 if isinstance(after_ms, int) else None)


def _chunks(raws: Sequence[bytes], positions: Sequence[int]) -> Generator[list[int]]:
    chunk: list[int] = []
    size_bytes = 0
    for position in positions:
        length = len(raws[position])
        is_full = len(chunk) == SEQUENCE_MAX_STATEMENTS or size_bytes + length > SEQUENCE_MAX_BYTES
        # Send an empty item alone: in a sequence it would vanish and get no result.
        if chunk and (is_full or not length or not size_bytes):
            yield chunk
            chunk, size_bytes = [], 0
        chunk.append(position)
        size_bytes += length
    if chunk:
        yield chunk


def _submit_path(wait: str, timeout_ms: int | None) -> str:
    return "/v1/statements?" + urlencode({"wait": wait} | ({} if timeout_ms is None else {"timeout_ms": timeout_ms}))


def once_final(request: Request, wait_s: float, retry: Retry, rng: random.Random) -> Conversation[Reply]:
    """Repeat a request for up to `wait_s` while the gateway answers that its subject is not final."""
    waited_s = 0.0
    while True:
        try:
            return (yield from exchange(request, retry, rng))
        except NotFinal as error:
            pause_s = min(error.retry_after_s or RETRY_FIRST_S, RETRY_MAX_S)
            if waited_s + pause_s > wait_s:
                raise
            waited_s += pause_s
        yield Pause(pause_s)


class Paginator:
    """Tracks the cursor of a paginated list, and drops items that were already returned.

    A cursor is valid only at the gateway that issued it, until that gateway restarts. After a restart, or behind a load
    balancer, the list starts again and repeated items are skipped. So are items that a lookup finds twice, by different
    kinds of identifier.
    """

    def __init__(self, attempts: int) -> None:
        self.cursor: str | None = None
        self.is_over = False
        self._attempts = attempts
        self._restarts_without_progress = 0
        self._seen: set[str] = set()

    def take(self, page: Page) -> list[dict[str, Any]]:
        """Advance the cursor, and return the page's items that were not returned before."""
        items, self.cursor = page
        self.is_over = self.cursor is None
        named = [(_name_of(item), item) for item in items]
        new = [item for name, item in named if name not in self._seen]
        self._seen.update(name for name, _ in named)
        if new:
            self._restarts_without_progress = 0
        return new

    def begin_anew(self, error: ProblemError) -> None:
        """Restart the list after an invalid cursor. Re-raise other errors, and this one if restarts make no
        progress.
        """
        self._restarts_without_progress += 1
        if error.code != "bad_cursor" or self.cursor is None or self._restarts_without_progress > self._attempts:
            raise error
        self.cursor = None


def _name_of(item: dict[str, Any]) -> str:
    """Return the identifier of a list item, which stays the same when the item changes."""
    return next(
        (str(item[name]) for name in ("id", "key", "mrn", "ucr") if name in item), json.dumps(item, sort_keys=True)
    )


# ---- the event stream


class EventParser:
    """Incremental parser of server-sent events that tracks the index at which to resume.

    It follows the WHATWG format as far as the gateway uses it, and refuses oversized lines and events.
    """

    LINE_MAX_BYTES = 256 * 1024

    def __init__(self, resume_at: int, subject: str = "") -> None:
        self.resume_at = resume_at
        self._subject = subject
        self._buffer = b""
        self._after_cr = False
        self._kind = ""
        self._data: list[str] = []
        self._data_chars = 0
        self._last_id: int | None = None

    def feed(self, data: bytes) -> Iterator[Event | StreamedTripEvent]:
        """Yield the events that these bytes complete. Raise a problem that the gateway sends in the event stream."""
        if data:  # a line ends with CR, LF or both, and the two may come in different chunks
            data, self._after_cr = data.removeprefix(b"\n" * self._after_cr), data.endswith(b"\r")
        self._buffer += data.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        if len(self._buffer) > self.LINE_MAX_BYTES and b"\n" not in self._buffer:
            raise UnexpectedAnswer("a line of the event stream is too long")
        *lines, self._buffer = self._buffer.split(b"\n")
        for line in lines:
            event = self._line(line)
            if event is not None:
                yield event

    def _line(self, line: bytes) -> Event | StreamedTripEvent | None:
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
        event: Event | StreamedTripEvent | None = None
        if kind == "statement":
            event = event_of(json_object(data, "event data"), self._subject)
            # Never yield an event twice, even if the gateway repeats it.
            if event.index < self.resume_at:
                event = None
        elif kind in ("ended", "verdict"):
            event = trip_event_of(json_object(data, "event data"), self._subject)
            self.resume_at = max(self.resume_at, event.index)  # the same entry may concern further trips
        elif kind == "problem":
            raise error_of(json_object(data, "event data"))
        if self._last_id is not None:
            self.resume_at = max(self.resume_at, self._last_id + 1)
        return event


def events_request(resume_at: int, subject: str, kinds: Sequence[str] = ()) -> Request:
    query = {"from": resume_at, "subject": subject or None, "kind": ",".join(kinds) or None}
    request = get("/v1/events", authenticated=True, query=query)
    return Request(request.method, request.path, {"accept": "text/event-stream"}, authenticated=True)
