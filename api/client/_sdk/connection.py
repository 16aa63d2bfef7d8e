"""A participant's connection to a gateway. `make generate` derives `blocking_connection` from this module.

## Connections

A connection has a handle for each record: `movement(mrn)`, `declaration(ucr)`, `document(id)`, `enrolment(id)`,
`trip(reference)` and `proposal(id)`. `submit(kind, subject, payload)` takes any kind of statement by name. Fields are
signed in the open, whereas `comity import` encrypts prices.

Nothing is submitted before the gateway has accepted the token. The connection also tries the trust file on a proof
first, unless the gateway has none yet.

A call signs at most once, and sends the same bytes again after a temporary failure. Each of its eight attempts waits
`timeout_s` plus two seconds. If there is still no verdict, the statement stays in `unconfirmed`, and the same call
sends it again. That list is in memory: to survive a restart, sign first and save the bytes, or use an outbox.

### What is verified

Crossing certificates, and all records except trips and proposals, are verified against the trust file. They are never
older than a statement that this connection has seen to be final. Of a result or an event, the statement and its index
are verified.

The gateway reports the rest without proof: lists, figures, the completeness of a stream of events, a result's `state`
and `later`, and an event's `state`, `states`, `version`, `height` and `block_time_ms`. For a proven state, call `get()`
on the handle. The connection's `client` verifies no proof, so pass what it fetches to `comity.verify.verify_file`.
"""

from __future__ import annotations

import datetime
import hashlib
import re
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping, Sequence
from functools import partial
from typing import Any, Generic, Literal, Self, TypeVar

import httpx

from comity.api.attachments.kinds import PHOTO
from comity.api.client._sdk import records, statements
from comity.api.client._sdk.arguments import check_filters, check_positive, check_subject, is_selected
from comity.api.client._sdk.results import (
    PROVABLE,
    Certificate,
    Result,
    add_advice,
    after_recording,
    proven_index,
    record_in,
    verified,
)
from comity.api.client._sdk.signing import Identity, KeySource, Payload, TrustSource, Unconfirmed, payload_of
from comity.api.client.async_http import AsyncClient
from comity.api.client.errors import (
    ClientError,
    MalformedStatement,
    NotAuthenticated,
    NotFinal,
    NotFound,
    RejectedStatement,
    Unavailable,
    UntrueAnswer,
    UntrueStatement,
)
from comity.api.client.exchange import Retry, is_temporary_error
from comity.api.client.httpx_transport import CONNECT_TIMEOUT_S, REQUEST_TIMEOUT_S
from comity.api.client.responses import Event, Receipt
from comity.contracts.proofs.certificate import parse_certificate
from comity.ledger.errors import Misuse
from comity.ledger.statement import Statement, parse_statement
from comity.ledger.tlog.checkpoint import parse_checkpoint
from comity.ledger.tlog.note import parse_note

T = TypeVar("T")
Day = datetime.date | str | None
_POLL_S = 0.2
# An answer may come this much later than the gateway was asked to wait.
_TRANSIT_S = 2.0
_TOKEN_ADVICE = (
    "nothing was sent: check that the trust file is of this gateway's authority, that the participant is enrolled "
    "with this key, and the clock"
)


def connect_async(
    url: str,
    *,
    participant: str,
    key: KeySource,
    trust: TrustSource,
    authority: str | None = None,
    timeout_s: float = 60.0,
    retry: Retry | None = None,
    verify: Any = True,
    transport: Any = None,
) -> AsyncConnection:
    """Return an asyncio connection to the gateway at `url`. Nothing is sent yet, so this also works offline.

    - `participant`: the id under which the key is enrolled.
    - `key`: a key file, a PKCS #11 URI or a `PrivateKey`.
    - `trust`: the trust file that your authority gave you, or its bytes.
    - `authority`: whose gateway it is, if not the trust file's authority.
    - `timeout_s`: how long to wait for finality, for a gateway that is behind, and (2 s more) for each answer.
    - `retry`, `verify`, `transport`: as for `Client`.

    Raises `OSError` if a file cannot be read, and `LedgerError` if it or an argument is invalid.
    """
    check_positive("timeout_s", timeout_s)
    if retry is not None:
        check_positive("retry.attempts", retry.attempts)
    identity = Identity(participant, key, trust, authority)
    url = re.sub(r"(?<=[^/])/console(/.*)?$", "", url)  # people copy the address from the console
    client = AsyncClient(url, signer=identity.tokens, retry=retry, verify=verify, transport=transport)
    request_s = min(timeout_s + _TRANSIT_S, REQUEST_TIMEOUT_S)
    client._http.timeout = httpx.Timeout(request_s, connect=min(request_s, CONNECT_TIMEOUT_S))
    return AsyncConnection(client, identity, timeout_s)


class AsyncConnection:
    """A gateway, a participant and a trust file. `connect_async` makes one.

    Attributes:
        participant: Who signs and reads.
        client: The HTTP client, for all other operations.
    """

    def __init__(self, client: AsyncClient, identity: Identity, timeout_s: float) -> None:
        self.client = client
        self.participant = identity.participant
        self._identity = identity
        self._timeout_s = timeout_s
        self._unconfirmed = Unconfirmed()
        self._receipts: dict[bytes, Receipt] = {}
        self._last_index = -1
        self._is_checked = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the network connections."""
        await self.client.close()

    def movement(self, mrn: str) -> AsyncMovementHandle:
        """Return the handle of a movement, which need not be planned yet."""
        return AsyncMovementHandle(self, "escort", mrn, statements.MovementStatements)

    def declaration(self, ucr: str) -> AsyncDeclarationHandle:
        """Return the handle of a declaration, which need not be lodged yet."""
        return AsyncDeclarationHandle(self, "declaration", ucr, statements.DeclarationStatements)

    def document(self, document_id: str) -> AsyncDocumentHandle:
        """Return the handle of an official document, such as `phytosanitary/KZ/2026-004711`."""
        return AsyncDocumentHandle(self, "document", document_id, statements.DocumentStatements)

    def enrolment(self, participant: str) -> AsyncParticipantHandle:
        """Return the handle of a participant's roles and keys."""
        return AsyncParticipantHandle(self, "registry", participant, statements.ParticipantStatements)

    def trip(self, reference: str) -> AsyncTripHandle:
        """Return the handle of a carrier's request for a trip."""
        return AsyncTripHandle(self, "trip", reference, statements.TripStatements)

    def proposal(self, proposal_id: str) -> AsyncProposalHandle:
        """Return the handle of a governance proposal."""
        return AsyncProposalHandle(self, "governance", proposal_id, statements.ProposalStatements)

    @property
    def unconfirmed(self) -> tuple[Statement, ...]:
        """The statements whose calls failed without a verdict. Before the program ends, save them for `send`."""
        return self._unconfirmed.all()

    async def submit(self, kind: str, subject: str, payload: Payload | None = None) -> Result[Any]:
        """Sign and send a statement of any kind. The methods of the handles do this, with typed arguments."""
        arguments = payload or {}
        statement = self._unconfirmed.find(kind, subject, payload_of(kind, subject, arguments))
        return await self.send(statement or self._identity.sign(kind, subject, arguments), photo=arguments.get("photo"))

    async def send(self, statement: Statement | bytes, *, photo: bytes | None = None) -> Result[Any]:
        """Send a signed statement and the photo that it names, wait until it is final, and verify its proof.

        Sending it again is safe. Raises `RejectedStatement` if a contract rejects it, and `NotFinal` after `timeout_s`.
        An error has a `receipt` if the statement was recorded.
        """
        if not isinstance(statement, Statement | bytes):
            raise Misuse(f"send: expected a signed statement or its bytes, got {type(statement).__name__}")
        signed = parse_statement(statement) if isinstance(statement, bytes) else statement
        if photo is not None and hashlib.sha256(photo).digest() != signed.payload.get("photo_sha256"):
            raise Misuse("photo: expected the file that the statement names, got another one")
        is_sent = False
        try:
            await self._check()
            if photo is not None:
                await self.client.put_attachment(PHOTO.media_type, photo)
            is_sent = True
            result = await self._confirm(signed)
        except BaseException as error:  # also an interruption: the gateway may have the statement by now
            receipt = self._receipts.get(signed.id)
            if receipt is None and isinstance(error, RejectedStatement | MalformedStatement | UntrueStatement):
                self._unconfirmed.discard(signed)
            elif is_sent or (isinstance(error, ClientError) and is_temporary_error(error)):
                self._unconfirmed.add(signed)
            if isinstance(error, RejectedStatement):
                add_advice(error)
            if receipt is not None and isinstance(error, Exception):
                raise after_recording(error, receipt)  # noqa: B904 (it keeps the cause)
            raise
        self._unconfirmed.discard(signed)
        self._receipts.pop(signed.id, None)
        return result

    async def _check(self) -> None:
        """Do once what confirming a statement will need: use a token, and verify a proof. Submitting needs neither."""
        if self._is_checked:
            return
        try:
            verified(await self.client.status_proof("participants", self.participant), self._identity.trust)
        except NotAuthenticated as error:
            error.args = (f"{error}; {_TOKEN_ADVICE}",)
            raise
        except (NotFound, Unavailable) as error:
            # Only a caller whose token was accepted is told that there is no proof, as before a ledger's first block.
            if error.code not in ("not_found", "state_not_final"):
                raise
        self._is_checked = True

    async def _confirm(self, statement: Statement) -> Result[Any]:
        wait_ms = max(1, min(int(self._timeout_s * 1000), 10_000))
        receipt = await self.client.submit(statement.raw, wait="final", timeout_ms=wait_ms)
        self._receipts[statement.id] = receipt
        proof = await self.client.proof(receipt.id, wait_s=self._timeout_s - wait_ms / 1000)
        index = proven_index(proof, statement.id, self._identity.policy)
        self._last_index = max(self._last_index, index)
        contract = statement.kind.partition(".")[0]
        try:
            record, size = await self._read(contract, statement.sub)
        except NotFound:  # some may report on a record without being allowed to read it
            return Result(statement, index, proof, None, (), None, receipt)
        # The ledger keeps only the latest record, so find out whether anything has come between.
        stream = self.client.events(first=index, subject=statement.sub, kinds=[f"{contract}.*"], until=size)
        events = [each async for each in stream]
        state = next((each.state for each in events if each.index == index), None)
        later = tuple(each for each in events if each.index > index)
        return Result(statement, index, proof, state, later, record, receipt)

    async def _fresh(self, fetch: Callable[[], Any]) -> tuple[Any, int]:
        """Fetch a value and the size of the log that it is of, until that log has what this connection has seen."""
        needed = self._last_index + 1
        for _ in range(int(self._timeout_s / _POLL_S) + 1):
            value, size = await fetch()
            if size >= needed:
                return value, size
            await self.client._sleep(_POLL_S)
        raise NotFinal("not_final", {"detail": f"the gateway is behind: expected {needed} entries, got {size}"})

    async def _read(self, contract: str, subject: str) -> tuple[Any, int]:
        async def fetch() -> tuple[Any, int]:
            if contract not in PROVABLE:
                answer = await self.client.record(contract, subject)
                return answer["record"], answer["size"]
            proof = await self.client.status_proof(PROVABLE[contract].collection, subject)
            found = verified(proof, self._identity.trust)
            return record_in(found, contract), found.facts["tree_size"]

        record, size = await self._fresh(fetch)
        if record is None:
            raise NotFound("not_found", {"status": 404, "detail": f"the ledger has no record {contract}/{subject}"})
        return record, size

    async def _certificate(self, mrn: str) -> Certificate:
        async def fetch() -> tuple[Certificate, int]:
            raw = await self.client.certificate(mrn)
            found = verified(raw, self._identity.trust)
            checkpoint = parse_checkpoint(parse_note(parse_certificate(raw).checkpoint_note).text)
            return Certificate(raw, found.assessment, found.summary), checkpoint.size

        certificate: Certificate = (await self._fresh(fetch))[0]
        return certificate

    async def events(
        self,
        *,
        subject: str | None = None,
        kinds: Sequence[str] | None = None,
        first: int = 0,
        until: int | None = None,
    ) -> AsyncIterator[Event]:
        """Yield the final statements that you may see, from the index `first` on, and verify the proof of each.

        `kinds` are such as `escort.incident` or `escort.*`. It reconnects by itself, and ends only before the index
        `until`. Nothing proves that no event was left out.

        The proof covers `index`, `id`, `kind`, `iss`, `sub`, `raw` and `statement`. It does not cover `state`,
        `states`, `version`, `height` or `block_time_ms`, which are the gateway's word.
        """
        if isinstance(kinds, str):
            raise Misuse(f"kinds: expected a list, such as [{kinds!r}], got text")
        kinds = None if kinds is None else list(kinds)
        check_filters({"subject": subject, "kinds": kinds})
        async for event in self.client.events(first=first, subject=subject or "", kinds=kinds or (), until=until):
            if kinds and not is_selected(event.kind, kinds):
                raise UntrueAnswer(f"event {event.id}: expected a kind among {', '.join(kinds)}, got {event.kind}")
            proof = await self.client.proof(event.id, wait_s=self._timeout_s)
            index = proven_index(proof, bytes.fromhex(event.id), self._identity.policy)
            if index != event.index:
                raise UntrueAnswer(f"event {event.id}: expected the index {index} of its proof, got {event.index}")
            self._last_index = max(self._last_index, index)
            yield event

    async def _list(
        self, path: str, name: str, typed: Callable[[dict[str, Any]], T], **filters: object
    ) -> AsyncIterator[T]:
        check_filters(filters)
        async for each in self.client._pages(partial(self.client._driver.listed, path, name, filters)):
            yield typed(each)

    def movements(
        self,
        *,
        state: str | None = None,
        carrier: str | None = None,
        post: str | None = None,
        under_way: Literal[True] | None = None,
    ) -> AsyncIterator[records.Movement]:
        """Iterate over the movements that you may see, by MRN. All lists and figures are only the gateway's word."""
        if under_way not in (True, None):
            raise Misuse(f"under_way: expected True, got {under_way!r}: leave it out, or select ended ones by `state`")
        filters = {"state": state, "carrier": carrier, "post": post, "under_way": under_way}
        return self._list("/v1/movements", "movements", records.Movement, **filters)

    def declarations(
        self,
        *,
        status: str | None = None,
        recognition: str | None = None,
        declarant: str | None = None,
        home: str | None = None,
    ) -> AsyncIterator[records.Declaration]:
        """Iterate over the declarations that you may see, least recently changed first."""
        filters = {"status": status, "recognition": recognition, "declarant": declarant, "home": home}
        return self._list("/v1/declarations", "declarations", records.Declaration, **filters)

    def documents(
        self, *, status: str | None = None, kind: str | None = None
    ) -> AsyncIterator[records.OfficialDocument]:
        """Iterate over the official documents that you may see, most recently changed first."""
        check_filters({"status": status, "kind": kind})
        filters = {"state": status, "category": kind}
        return self._list("/v1/records/document", "records", _document_in, **filters)

    def participants(self, *, role: str | None = None) -> AsyncIterator[records.Participant]:
        """Iterate over the participants. All but customs and auditors get only themselves."""
        return self._list("/v1/participants", "participants", records.Participant, role=role)

    def find(self, identifier: str) -> AsyncIterator[records.FoundRecord]:
        """Iterate over the records that mention a plate, container, seal, number or participant, newest first."""
        check_filters({"identifier": identifier})
        return self._list("/v1/lookup", "found", records.FoundRecord, q=identifier)

    def work(self, *, contract: str | None = None) -> AsyncIterator[records.Work]:
        """Iterate over the records that wait for you, in the order in which to serve them."""
        return self._list("/v1/work", "work", records.Work, contract=contract)

    async def _figures(self, name: str, first: Day, last: Day, **filters: object) -> dict[str, Any]:
        check_filters({"first": first, "last": last, **filters})
        query = {"from": first, "to": last, **filters}
        return await self.client._run(self.client._driver.queried(f"/v1/statistics/{name}", query))

    async def traffic(
        self, *, first: Day = None, last: Day = None, post: str | None = None, utc_offset_min: int = 0
    ) -> records.TrafficDocument:
        """Return the trucks and tonnes of each day, by default today's. All figures are for customs and auditors."""
        figures = await self._figures("traffic", first, last, post=post, utc_offset_min=utc_offset_min)
        return records.TrafficDocument(figures)

    async def dwell_times(
        self, *, first: Day = None, last: Day = None, post: str | None = None, utc_offset_min: int = 0
    ) -> records.DwellTimes:
        """Return how long each part of a crossing took, on the days from `first` to `last`."""
        return records.DwellTimes(await self._figures("dwell", first, last, post=post, utc_offset_min=utc_offset_min))

    async def trade(
        self, *, first: str | None = None, last: str | None = None, post: str | None = None, transit: bool = False
    ) -> records.TradeStatistics:
        """Return the trade by tariff heading, in the months (`YYYY-MM`) from `first` to `last`."""
        return records.TradeStatistics(await self._figures("trade", first, last, post=post, transit=transit))

    async def mirror(
        self, *, first: str | None = None, last: str | None = None, post: str | None = None, transit: bool = False
    ) -> records.MirrorDocument:
        """Return what one side declared beside what the other recognised and imported, for months as in `trade`."""
        return records.MirrorDocument(await self._figures("mirror", first, last, post=post, transit=transit))


def _document_in(listed: Mapping[str, Any]) -> records.OfficialDocument:
    return records.OfficialDocument(listed["record"])


S = TypeVar("S")


class AsyncHandle(Generic[T, S]):
    """One record. It has a method for each statement of its contract, which signs, sends, waits and verifies.

    Attributes:
        subject: The record's MRN, UCR or id.
        sign: The same methods without a network. They return the signed `Statement`, for the connection's `send`.
    """

    def __init__(self, connection: AsyncConnection, contract: str, subject: str, offline: Callable[..., S]) -> None:
        check_subject(subject)
        self.subject = subject
        self.sign = offline(subject, connection._identity.sign)
        self._act: Any = connection.submit
        self._connection = connection
        self._contract = contract

    async def get(self) -> T:
        """Return the present record. All but trips and proposals are read from a verified status proof."""
        record: T = (await self._connection._read(self._contract, self.subject))[0]
        return record

    def events(self, *, first: int = 0, until: int | None = None) -> AsyncIterator[Event]:
        """Yield the record's statements so far, and then each new one, as the connection's `events` does."""
        return self._connection.events(subject=self.subject, kinds=[f"{self._contract}.*"], first=first, until=until)


class AsyncMovementHandle(
    AsyncHandle[records.Movement, statements.MovementStatements[Statement]],
    statements.MovementStatements[Coroutine[Any, Any, Result[records.Movement]]],
):
    """A movement, with the statements of the contract `escort`."""

    async def certificate(self) -> Certificate:
        """Fetch the crossing certificate, and verify it. Raises `UntrueAnswer` if it is not authentic."""
        return await self._connection._certificate(self.subject)


class AsyncDeclarationHandle(
    AsyncHandle[records.Declaration, statements.DeclarationStatements[Statement]],
    statements.DeclarationStatements[Coroutine[Any, Any, Result[records.Declaration]]],
):
    """A declaration, with the statements of the contract `declaration`."""


class AsyncDocumentHandle(
    AsyncHandle[records.OfficialDocument, statements.DocumentStatements[Statement]],
    statements.DocumentStatements[Coroutine[Any, Any, Result[records.OfficialDocument]]],
):
    """An official document, with the statements of the contract `document`."""


class AsyncParticipantHandle(
    AsyncHandle[records.Participant, statements.ParticipantStatements[Statement]],
    statements.ParticipantStatements[Coroutine[Any, Any, Result[records.Participant]]],
):
    """A participant, with the statements of the contract `registry`."""


class AsyncTripHandle(
    AsyncHandle[dict[str, Any], statements.TripStatements[Statement]],
    statements.TripStatements[Coroutine[Any, Any, Result[dict[str, Any]]]],
):
    """A request for a trip, with the statements of the contract `trip`."""


class AsyncProposalHandle(
    AsyncHandle[dict[str, Any], statements.ProposalStatements[Statement]],
    statements.ProposalStatements[Coroutine[Any, Any, Result[dict[str, Any]]]],
):
    """A proposal, with the statements of the contract `governance`."""
