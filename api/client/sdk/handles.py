"""The handles of a connection's records. `make generate` derives `blocking_handles` from this module."""

from collections.abc import AsyncIterator, Callable, Coroutine, Mapping, Sequence
from typing import Any, Protocol

from comity._api.client.errors import NotFound
from comity._api.client.responses import Event
from comity._api.client.sdk import records, statements
from comity._api.client.sdk.arguments import check_subject
from comity._api.client.sdk.results import Certificate, Result
from comity._api.client.sdk.signing import Payload
from comity._ledger.statement import Statement


class _Connection(Protocol):
    """What a handle needs of the connection that makes it."""

    def enqueue(self, kind: str, subject: str, payload: Payload) -> Statement: ...
    async def submit(self, kind: str, subject: str, payload: Payload) -> Result[Any]: ...
    def events(self, *, subject: str, kinds: Sequence[str], first: int, until: int | None) -> AsyncIterator[Event]: ...
    def _sign(self, kind: str, subject: str, payload: Payload) -> Statement: ...
    async def _ask(self, request: Callable[[Any], Any]) -> Any: ...
    async def _read(self, contract: str, subject: str) -> tuple[Any, int]: ...
    async def _find_request(self, reference: str) -> str: ...
    async def _certificate(self, mrn: str, printing: Mapping[str, object] | None = None) -> Certificate: ...


class AsyncHandle[T, S]:
    """One record. It has a method for each statement of its contract, which signs, sends, waits and verifies.

    Attributes:
        subject: The record's MRN, UCR or id.
        queue: The same methods without waiting. They return the `Statement` once it is in the `outbox`, which
            the connection must have.
        sign: The same methods without a network. They return the signed `Statement`, for the connection's `send`.
    """

    def __init__(self, connection: _Connection, contract: str, subject: str, offline: Callable[..., S]) -> None:
        check_subject(subject)
        self.subject = subject
        self.sign = offline(subject, connection._sign)
        self.queue = offline(subject, connection.enqueue)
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

    async def certificate_pdf(
        self, *, language: str = "en", second: str | None = None, annex: bool = True
    ) -> Certificate:
        """Fetch it as a PDF, in `en`, `ru`, `kk` or `zh`. Its attached proof is verified, but not its visible page."""
        return await self._connection._certificate(
            self.subject, {"language": language, "second": second, "annex": annex}
        )

    async def verdict(self) -> records.TripVerdict:
        """Return what your certificate would say now. It is only the gateway's word, and `certificate` proves it.

        Its `in_order` is true in an `if` only when it is `yes`. Raises NotFound.
        """
        verdicts = await self._connection._ask(lambda client: client._verdicts([self.subject]))
        if self.subject not in verdicts:
            raise NotFound(
                "not_found", {"status": 404, "detail": f"there is no movement {self.subject} that you may see"}
            )
        return records.TripVerdict(verdicts[self.subject])

    async def instructions(self) -> list[records.Instruction]:
        """Return what the lanes of this gateway's authority tell the truck now. They are not signed or verified."""
        found = await self._connection._ask(lambda client: client._instructions(self.subject))
        return [records.Instruction(each) for each in found["instructions"]]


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

    async def events(self, *, first: int = 0, until: int | None = None) -> AsyncIterator[Event]:
        """Yield the request's statements so far, and then each new one, as the connection's `events` does."""
        subject = await self._connection._find_request(self.subject)
        async for event in self._connection.events(subject=subject, kinds=["trip.*"], first=first, until=until):
            yield event


class AsyncProposalHandle(
    AsyncHandle[dict[str, Any], statements.ProposalStatements[Statement]],
    statements.ProposalStatements[Coroutine[Any, Any, Result[dict[str, Any]]]],
):
    """A proposal, with the statements of the contract `governance`."""
