"""What an import asks of a gateway, and sends to it."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from comity._api.client.amending import as_correction
from comity._api.client.errors import NotFound, ProblemError
from comity._api.client.lodged import find_lodged, original_file
from comity._api.documents.formats.already_lodged import Candidate, Search
from comity._api.documents.formats.importing import ImportResult
from comity._api.runtime.failures import RefusedError
from comity._ledger.errors import LedgerError

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.documents.formats.lodging import Upload
    from comity._ledger.statement import Statement


@dataclass(frozen=True, slots=True)
class Gateway:
    url: str
    participant: str | None
    connect: Callable[[], AbstractContextManager[Client]]  # opens a client that acts as the participant
    is_retryable: Callable[[ProblemError], bool]

    def find_lodged(
        self, result: ImportResult, secret: bytes, openings: bytes = b"", search: Search | None = None
    ) -> Candidate | None:
        """Return the declaration that the file is a version of, if any. Continue `search` if given."""
        search = search or Search(result, secret)
        with self._client() as client:
            return find_lodged(client, self.participant, result, search, openings, self._open_original)

    def new_version(
        self, amendment: ImportResult, corrected_version: int | None
    ) -> tuple[ImportResult, Mapping[str, Any] | None]:
        """Return the amendment, or else that version's correction, and the declaration's record if it is lodged."""
        with self._client() as client:
            try:
                record = client.declaration(amendment.subject)["record"]
            except NotFound:
                if corrected_version is not None:
                    raise
                return amendment, None  # an earlier file of this run may lodge it
            if corrected_version is None:
                return amendment, record
            return as_correction(amendment, record, corrected_version), record

    def submit(self, batch: Sequence[tuple[dict[str, Any], Statement, Sequence[Upload]]]) -> bool:
        """Send each statement after its files, and note the result in its report. Return whether any got no answer."""
        from comity._api.client.sender.commands import send_in_order

        unanswered = False
        with self._client() as client:
            for report, statement, uploads in batch:
                try:
                    for upload in uploads:
                        client.put_attachment(upload.kind.media_type, upload.data)
                    (receipt,) = send_in_order(client, [statement.raw])
                    if isinstance(receipt, Exception):
                        raise receipt
                except ProblemError as error:
                    report.update(state="failed", problem=error.code, detail=error.detail)
                    unanswered = unanswered or self.is_retryable(error)
                    continue
                report.update(state=receipt.state, index=receipt.index)
                if lacking := _lacking_documents(client, statement.sub):
                    report["lacking_documents"] = lacking
        return unanswered

    def _open_original(self, ucr: str, content: Mapping[str, Any]) -> bytes:
        """Use a new client, because a candidate outlives that of its search."""
        with self._client() as client:
            return original_file(client, ucr, content)

    @contextmanager
    def _client(self) -> Iterator[Client]:
        with self.connect() as client:
            try:
                yield client
            except LedgerError as error:
                raise RefusedError(f"{self.url}: {error}") from error


def _lacking_documents(client: Client, ucr: str) -> list[str]:
    """Return what would stop the goods for want of official documents."""
    from comity._api.client.http import ClientError

    try:
        coverage = client.required_documents("declarations", ucr)
    except ClientError:
        return []  # the declaration is lodged, so the command must not fail
    return [problem["message"] for kind in coverage["kinds"] for problem in kind["problems"]]
