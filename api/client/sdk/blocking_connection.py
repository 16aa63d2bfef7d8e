"""The blocking form of `api/client/sdk/connection.py`. `make generate` writes this file; do not edit it."""

import datetime
import hashlib
import math
import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Literal, Self, cast

import httpx

from comity._api.client.errors import (
    ClientError,
    NotFinal,
    NotFound,
    ProblemError,
    UnexpectedAnswer,
    UntrueAnswer,
)
from comity._api.client.exchange import Paginator, Retry
from comity._api.client.http import Client
from comity._api.client.planning import find_request, open_trip_warning
from comity._api.client.recalls import RecallSigner, fetch_reliance
from comity._api.client.receipt import Receipt
from comity._api.client.responses import Event
from comity._api.client.sdk import plans, records, statements
from comity._api.client.sdk.arguments import check_filters, check_positive, is_selected, parse_days, period_query
from comity._api.client.sdk.blocking_handles import (
    DeclarationHandle,
    DocumentHandle,
    MovementHandle,
    ParticipantHandle,
    ProposalHandle,
    TripHandle,
)
from comity._api.client.sdk.client_adapter import ClientAdapter, LongTaskAdapter
from comity._api.client.sdk.delivery import Attempts, Delivery, Settings
from comity._api.client.sdk.fields import (
    ASSIGN_IMPORT,
    IN_THE_OPEN,
    leaves_import_open,
    refuse_ambiguous_import,
    refuse_unsealed,
    warn_if_trucks_are_freed,
)
from comity._api.client.sdk.results import (
    PROVABLE,
    Certificate,
    Result,
    after_recording,
    attached_certificate,
    certified_size,
    record_in,
    verified,
)
from comity._api.client.sdk.signing import IDEMPOTENCY_KEY, Identity, KeySource, Payload, TrustSource, stated_arguments
from comity._api.client.sender.files import with_files
from comity._api.client.sender.queue import INCIDENT, POSITION, Queue, Refusal
from comity._api.client.sender.runtime import Runtime
from comity._api.client.sender.sender import PATIENCE_S, is_signed_by
from comity._api.client.sender.verdicts import is_from_gateway
from comity._api.client.typed_identifiers import canonical_filters, has_short_posts
from comity._api.client.usage_warnings import warn
from comity._contracts.escort.closed_readings import closed_reading_warning
from comity._contracts.proofs.verifier_types import Verification
from comity._contracts.queries.endings import ENDED, VERDICT, parse_trip_event_id
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement, parse_statement

Day = datetime.date | str | None
_GRPC = ("grpc://", "grpcs://")


def connect(
    url: str | Sequence[str],
    *,
    participant: str,
    key: KeySource,
    trust: TrustSource,
    outbox: str | os.PathLike[str] | None = None,
    authority: str | None = None,
    timeout_s: float = 60.0,
    patience_s: float = PATIENCE_S,
    retry: Retry | None = None,
    verify: Any = True,
    transport: Any = None,
) -> Connection:
    """Return a blocking connection to the gateway at `url`, or to any of several. This also works offline.

    - `participant`: the id under which the key is enrolled.
    - `key`: a key file, a PKCS #11 URI or a `PrivateKey`.
    - `trust`: the trust file that your authority gave you, or its bytes.
    - `outbox`: a folder that keeps statements and photos until they are final. What it holds is sent now.
    - `authority`: whose gateway it is, if not the trust file's authority.
    - `timeout_s`: how long a call may take.
    - `patience_s`: how long a statement that is too early may wait.
    - `retry`: makes a call give up before its deadline.
    - `verify`, `transport`: as for `Client`.

    Raises `OSError` if a file cannot be read, and `LedgerError` if it or an argument is invalid. Raises
    `OutboxDamaged` if a later release wrote the outbox, and `OutboxLocked` while a program
    of an earlier release uses the folder.
    """
    check_positive("timeout_s", timeout_s)
    if retry is not None:
        check_positive("retry.attempts", retry.attempts)
    check_positive("patience_s", patience_s)
    urls = [url] if isinstance(url, str) else list(url)
    if not all(isinstance(each, str) for each in urls) or all(each.startswith(_GRPC) for each in urls):
        raise Misuse(f"url: expected at least one address that begins with https:// or http://, got {url!r:.160}")
    if outbox == "":
        raise Misuse("outbox: expected a folder, got an empty name")
    settings = Settings(None if outbox is None else Path(outbox).absolute(), timeout_s, patience_s, retry)
    identity = Identity(participant, key, trust, authority, settings.folder)

    def link_to(address: str) -> Any:
        if address.startswith(_GRPC):
            from comity._api.client.sender.grpc_link import GrpcLink, target_of  # needs the extra `device`

            return GrpcLink(*target_of(address))
        address = re.sub(r"(?<=[^/])/console(/.*)?$", "", address)  # people copy the address from the console
        try:
            return Client(address, signer=identity.tokens, retry=retry, verify=verify, transport=transport)
        except httpx.InvalidURL as error:
            raise Misuse(f"url: expected an address, or a list of them: {error}") from error

    return Connection(lambda: list(map(link_to, urls)), identity, timeout_s, settings)


class Connection(statements.NewMovement[Result[records.Movement]]):
    """Gateways, a participant, a trust file and an outbox. `connect` makes one.

    Attributes:
        participant: Who signs and reads.
    """

    def __init__(
        self,
        client: Client | Callable[[], list[Any]],
        identity: Identity,
        timeout_s: float,
        settings: Settings | None = None,
    ) -> None:
        self.participant = identity.participant
        self._identity = identity
        self._has_compared_authority = False
        self._links = client if callable(client) else lambda: [client]
        self._settings = settings or Settings(None, timeout_s, PATIENCE_S, None)
        self._by_process = {os.getpid(): Delivery(self._links(), identity, self._settings, Runtime())}

    @property
    def _delivery(self) -> Delivery:
        pid = os.getpid()
        if pid not in self._by_process:
            self._by_process.setdefault(pid, Delivery(self._links(), self._identity, self._settings, Runtime()))
        return self._by_process[pid]

    @property
    def client(self) -> Client:
        """The HTTP client of the gateway in use, for all other operations."""
        client: Client = self._delivery.clients[self._delivery.dispatcher.reading.position]
        return client

    def _ask(self, request: Callable[[Client], Any], deadline_s: float | None = None) -> Any:
        return Runtime.run(self._delivery.read(request, deadline_s))

    def _with_client[T](self, work: Callable[[Any], T], deadline_s: float) -> T:
        """Run code that expects a blocking client."""
        return Runtime.blocking(lambda run: work(ClientAdapter(self._delivery, deadline_s, run)))

    def __enter__(self) -> Self:
        self._delivery.resume()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Stop sending. First wait up to `timeout_s` for incidents and photos that no outbox folder holds."""
        Runtime.run(self._delivery.close())

    def movement(self, mrn: str) -> MovementHandle:
        """Return the handle of a movement, which need not be planned yet."""
        return MovementHandle(self, "escort", mrn, statements.MovementStatements)

    def declaration(self, ucr: str) -> DeclarationHandle:
        """Return the handle of a declaration, which need not be lodged yet."""
        return DeclarationHandle(self, "declaration", ucr, statements.DeclarationStatements)

    def document(self, document_id: str) -> DocumentHandle:
        """Return the handle of an official document, such as `phytosanitary/KZ/2026-004711`."""
        return DocumentHandle(self, "document", document_id, statements.DocumentStatements)

    def enrolment(self, participant: str) -> ParticipantHandle:
        """Return the handle of a participant's roles and keys."""
        return ParticipantHandle(self, "registry", participant, statements.ParticipantStatements)

    def trip(self, reference: str) -> TripHandle:
        """Return the handle of a carrier's request for a trip."""
        return TripHandle(self, "trip", reference, statements.TripStatements)

    def proposal(self, proposal_id: str) -> ProposalHandle:
        """Return the handle of a governance proposal."""
        return ProposalHandle(self, "governance", proposal_id, statements.ProposalStatements)

    @property
    def unconfirmed(self) -> tuple[Statement, ...]:
        """The statements that are neither proven final nor refused yet, oldest first."""
        return tuple(self._delivery.gathered(lambda queue: list(map(queue.statement, queue.pending()))))

    @property
    def waiting(self) -> int:
        """The number of statements and files that the outbox has yet to deliver."""
        return sum(
            self._delivery.gathered(lambda queue: [queue.count_statements(), queue.count_files(of_refused=False)])
        )

    @property
    def last_error(self) -> Exception | None:
        """The latest reason why something is `waiting`."""
        return self._delivery.last_error

    @property
    def refused(self) -> tuple[Refusal, ...]:
        """What the gateway has refused, and reports of damage. Each stays until you `discard` or `send` it."""
        return tuple(self._delivery.gathered(Queue.refusals))

    def discard(self, refusal: Refusal) -> None:
        """Delete a refused statement and its files from the outbox."""
        if not isinstance(refusal, Refusal):
            raise Misuse("refusal: expected an item of `refused`; a statement that still waits cannot be withdrawn")
        self._delivery.gathered(lambda queue: [queue.discard(refusal)])

    def flush(self, timeout_s: float | None = None) -> bool:
        """Wait until nothing is `waiting`, by default for as long as a call. Return False if the time is up first."""
        if timeout_s not in (None, 0, math.inf):
            check_positive("timeout_s", timeout_s)
        return Runtime.run(self._delivery.flush(self._settings.timeout_s if timeout_s is None else timeout_s))

    def enqueue(
        self, kind: str, subject: str, payload: Payload | None = None, *, idempotency_key: str | None = None
    ) -> Statement:
        """Sign a statement of any kind, store it, and return it without waiting. A handle's `queue` does this.

        Raises `Misuse` if the connection has no `outbox`. Raises `OSError` if the statement cannot be stored, and an
        incident is then sent from memory.
        """
        return self._delivery.enqueue(self._sign(kind, subject, payload, idempotency_key))

    def _sign(self, kind: str, subject: str, payload: Payload | None, idempotency_key: str | None = None) -> Statement:
        if plans.names_request(kind, payload or {}):
            subject, payload = plans.with_request_id(self.participant, kind, subject, payload or {})
        statement = self._signed(kind, subject, payload, idempotency_key)
        if leaves_import_open(kind, payload or {}):
            refuse_ambiguous_import(statement, None)
        return statement

    def _signed(self, kind: str, subject: str, payload: Payload | None, idempotency_key: str | None) -> Statement:
        arguments = {IDEMPOTENCY_KEY: idempotency_key, **(payload or {})}
        statement = Runtime.shielded(lambda: self._identity.sign(kind, subject, arguments))  # a token has a lock
        if arguments.get(IN_THE_OPEN) is not True:
            refuse_unsealed(statement)
        return statement

    def _compare_authority(self, deadline_s: float) -> None:
        """Another side's gateway would record a statement, and then refuse to show its result."""
        expected = self._identity.authority
        with suppress(ClientError):
            status = self._ask(lambda client: client.status(), min(deadline_s, self._delivery.runtime.now_s() + 2))
            if status["authority"] != expected:
                raise Misuse(
                    f"this is a gateway of {status['authority']}, but you connect as a participant of {expected}: "
                    f"use your own authority's gateway and trust file, or give authority={status['authority']!r}"
                )
        self._has_compared_authority = True

    def submit(
        self, kind: str, subject: str, payload: Payload | None = None, *, idempotency_key: str | None = None
    ) -> Result[Any]:
        """Sign and send a statement of any kind. The methods of the handles do this, with typed arguments."""
        deadline_s = self._delivery.deadline_s()
        # A report must not wait for a silent gateway, and a step must reach the outbox's folder first.
        # A truck may also list the gateways of both sides.
        is_device = self._settings.folder is not None or len(self._delivery.clients) > 1
        is_urgent = kind in (INCIDENT, POSITION) or (kind.startswith("escort.") and is_device)
        if not self._has_compared_authority and not is_urgent:
            self._compare_authority(deadline_s)
        if plans.needs_defaults(kind, payload or {}):
            payload = self._with_client(partial(plans.completed_plan, self.participant, payload or {}), deadline_s)
        elif payload and has_short_posts(kind, payload):
            payload = self._with_client(partial(plans.completed_posts, kind, payload), deadline_s)
        if plans.names_request(kind, payload or {}):
            subject, payload = self._with_client(
                partial(plans.with_request_id, self.participant, kind, subject, payload or {}), deadline_s
            )
        statement = self._signed(kind, subject, payload, idempotency_key)
        if leaves_import_open(kind, payload or {}):
            trial = self._trial(statement, deadline_s)
            refuse_ambiguous_import(statement, trial)
        else:
            trial = self._trial_for_warnings(statement, deadline_s) if kind == ASSIGN_IMPORT else {}
        result = self._send(self._delivery.repeated(statement), deadline_s, is_own=True)
        # The property `record` would raise an error if the signer may not read it.
        phase = result._record.json.get("phase") if isinstance(result._record, records.Movement) else None
        # A connector may close the movement just after the reading, and before the record is fetched.
        has_moved_on = any(each.state != result.state for each in result.later)
        if not has_moved_on and (warning := closed_reading_warning(kind, statement.payload, phase)):
            warn(f"{statement.sub}: {warning}")
        if kind == ASSIGN_IMPORT and "frees" not in statement.payload:
            warn_if_trucks_are_freed(statement, trial)
        return result

    def _trial(self, statement: Statement, deadline_s: float) -> dict[str, Any]:
        """Ask the gateway what a statement would do."""
        trial: dict[str, Any] = self._with_client(
            lambda client: client._trial(statement.kind, statement.sub, statement.payload), deadline_s
        )
        return trial

    def _trial_for_warnings(self, statement: Statement, deadline_s: float) -> dict[str, Any]:
        """A trial that only serves warnings gets half the time, and may fail."""
        try:
            return self._trial(statement, deadline_s - self._delivery.settings.timeout_s / 2)
        except ClientError:
            return {}

    def _statement(self, kind: str, arguments: Payload) -> Result[records.Movement]:
        """Do what the inherited `plan` describes."""
        deadline_s = self._delivery.deadline_s()
        stated = stated_arguments(arguments)
        payload = self._with_client(partial(plans.completed_plan, self.participant, stated), deadline_s)
        key = payload.get(IDEMPOTENCY_KEY)
        queued = {each.sub: each.payload for each in self.unconfirmed if each.kind == kind}
        mrn = self._with_client(partial(plans.mrn_for, self._identity, key, queued), deadline_s)
        statement = self._delivery.repeated_under_new_subject(self._signed(kind, mrn, payload, None))
        if key is None and statement.sub == mrn:
            vehicle = payload["vehicle"]
            unsent = [subject for subject, plan in queued.items() if plan.get("vehicle") == vehicle]
            # While validators rebuild their index, the search must leave time for the plan.
            soon_s = self._delivery.runtime.now_s() + self._settings.timeout_s / 10
            if warning := self._with_client(partial(open_trip_warning, vehicle=vehicle, queued=unsent), soon_s):
                warn(f"{warning}; give an idempotency_key, so that a retry cannot plan twice")
        try:
            return self._send(statement, deadline_s, is_own=True)
        except ClientError as error:
            error.add_note(f"The MRN is {statement.sub}.")
            raise

    def lodge(
        self,
        source: Mapping[str, Any] | str | os.PathLike[str],
        *,
        out: str | os.PathLike[str],
        ucr: str | None = None,
        carrier: str | None = None,
        partner: str | None = None,
        overrides: Mapping[str, str] | None = None,
        answers: Mapping[str, str] | None = None,
        goods: Sequence[str | os.PathLike[str]] = (),
        attach: Sequence[str | os.PathLike[str]] = (),
        amend: str | None = None,
        correct: str | None = None,
        version: int | None = None,
    ) -> Result[records.Declaration]:
        """Lodge, amend or correct a declaration, with its parties and prices sealed. Repeating the call is safe.

        - `source`: a dictionary like `payloads.Content`, or a file that `comity import` reads (extra `formats`).
        - `out`: the folder that keeps what opens the sealed fields. You need it to disclose one.
        - `ucr`: its reference, which can never be erased. A file has its own, or gets a derived one.
        - `carrier`: the participant who carries the goods, and may read what is not sealed.
        - `partner`: the authority that is asked to recognise it, if there are several others.
        - `overrides`, `answers`, `goods`, `attach`: as `--set`, `--answer`, `--goods` and `--attach` of that command.
        - `amend`: a declarant's reason for requesting that `source` replace the content of `ucr`. It is not sealed.
        - `correct`, `version`: an officer's reason for replacing the content, and the version that is replaced.

        Raises `Malformed` with all the problems of a file, and `PayloadError` for a dictionary.
        """
        from comity._api.client.sdk import lodging  # the importers are slow to load, and a truck never needs them

        consignment = lodging.LodgingArguments(
            source, out, ucr, partner, carrier, overrides or {}, answers or {}, goods, attach, amend, correct, version
        )
        return self._with_client(partial(lodging.lodge, self, consignment), self._delivery.deadline_s())

    def send(self, statement: Statement | bytes, *, photo: bytes | None = None) -> Result[Any]:
        """Send a signed statement and the photo that it names, wait until it is final, and verify its proof.

        A statement from a handle's `sign` carries its photo, but its `raw` bytes do not. Sending it again is safe.
        Raises `RejectedStatement` if a contract rejects it. An error has a `receipt` if the statement was recorded.
        """
        if not isinstance(statement, Statement | bytes):
            raise Misuse(f"send: expected a signed statement or its bytes, got {type(statement).__name__}")
        signed = parse_statement(statement) if isinstance(statement, bytes) else statement
        if photo is not None and hashlib.sha256(photo).digest() != signed.payload.get("photo_sha256"):
            raise Misuse("photo: expected the file that the statement names, got another one")
        return self._send(
            with_files(signed, [photo]), self._delivery.deadline_s(), is_own=is_signed_by(self._identity, signed)
        )

    def _send(self, signed: Statement, deadline_s: float, *, is_own: bool) -> Result[Any]:
        entry, proof = Runtime.run(self._delivery.deliver(signed, deadline_s, is_own=is_own))
        statement, receipt = parse_statement(entry.raw), cast(Receipt, entry.receipt)
        contract, index = statement.kind.partition(".")[0], receipt.index

        def since(client: Client) -> list[Event]:
            stream = client.events(first=index, subject=statement.sub, kinds=[f"{contract}.*"], until=size)
            return [each for each in stream]

        try:
            record, size = self._read(contract, statement.sub, deadline_s)
            # The ledger keeps only the latest record, so find out whether anything has come between.
            events = self._ask(since, deadline_s)
        except Exception as error:
            if isinstance(error, NotFound) and is_from_gateway(error):  # some may report on what they may not read
                return Result(statement, index, proof, None, (), None, receipt)
            raise after_recording(error, receipt)  # noqa: B904 (it keeps the cause)
        state = next((each.state for each in events if each.index == index), None)
        later = tuple(each for each in events if each.index > index)
        return Result(statement, index, proof, state, later, record, receipt)

    def _verified(self, client: Client, file: bytes) -> Verification:
        trust = self._identity.trust
        return Runtime.run(trust.verified(client, lambda: verified(file, trust.data)))

    def _find_request(self, reference: str) -> str:
        return self._with_client(
            lambda client: find_request(client, self.participant, reference), self._delivery.deadline_s()
        )

    def _read(self, contract: str, subject: str, deadline_s: float | None = None) -> tuple[Any, int]:
        queue = self._delivery.queue
        needed = Runtime.shielded(queue.seen_size)

        def fetch(client: Client) -> tuple[Any, int]:
            if contract not in PROVABLE:
                answer = client.record(contract, subject)
                return answer["record"], _at_least(needed, answer["size"])
            found = self._verified(client, client.status_proof(PROVABLE[contract].collection, subject))
            queue.saw(size := _at_least(needed, found.facts["tree_size"]))
            return record_in(found, contract), size

        record, size = self._ask(fetch, deadline_s)
        if record is None:
            raise NotFound("not_found", {"status": 404, "detail": f"the ledger has no record {contract}/{subject}"})
        return record, size

    def _certificate(self, mrn: str, printing: Mapping[str, object] | None = None) -> Certificate:
        queue = self._delivery.queue
        needed = Runtime.shielded(queue.seen_size)

        def fetch(client: Client) -> Certificate:
            raw = client.certificate(mrn) if printing is None else client._certificate_pdf(mrn, printing)
            found = self._verified(client, raw)
            proof = raw if printing is None else attached_certificate(raw, mrn)
            queue.saw(_at_least(needed, certified_size(proof)))
            return Certificate(raw, found.assessment, found.summary)

        certificate: Certificate = self._ask(fetch)
        return certificate

    def events(
        self,
        *,
        subject: str | None = None,
        kinds: Sequence[str] | None = None,
        first: int = 0,
        until: int | None = None,
    ) -> Iterator[Event]:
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
        attempts = Attempts(self._delivery, math.inf)
        while until is None or first < until:
            client = attempts.link
            try:
                for event in client.events(first=first, subject=subject or "", kinds=kinds or (), until=until):
                    if kinds and not is_selected(event.kind, kinds):
                        raise UntrueAnswer(
                            f"event {event.id}: expected a kind among {', '.join(kinds)}, got {event.kind}"
                        )
                    _, index = Runtime.run(self._delivery.sender.proof(client, bytes.fromhex(event.id)))
                    if index != event.index:
                        raise UntrueAnswer(
                            f"event {event.id}: expected the index {index} of its proof, got {event.index}"
                        )
                    first = index + 1
                    attempts.succeeded()
                    yield event
                return
            except ClientError as error:
                Runtime.run(attempts.failed(error))

    def endings(
        self, *, mrn: str | None = None, after: str | None = None, until: int | None = None
    ) -> Iterator[records.Ending]:
        """Yield each ending of your trips once, or those of one `mrn`: first the earlier ones, then each new one.

        To resume in a later run, save the `id` of the last one that you have handled, and pass it as `after`. It
        reconnects and ends as `events` does. An ending is the gateway's word, and the trip's certificate proves it.
        """
        for document in self._trip_events(ENDED, mrn, after, until):
            yield records.Ending(document)

    def verdict_events(
        self, *, mrn: str | None = None, after: str | None = None, until: int | None = None
    ) -> Iterator[records.VerdictEvent]:
        """Yield a trip's present verdict when it ends, and whenever that verdict may have changed since.

        A verdict may repeat, but a trip's last event has its true one. It resumes as `endings` does. An event is the
        gateway's word, so fetch the trip's certificate if its verdict is new to you.
        """
        for document in self._trip_events(VERDICT, mrn, after, until):
            yield records.VerdictEvent(document)

    def _trip_events(
        self, kind: str, mrn: str | None, after: str | None, until: int | None
    ) -> Iterator[dict[str, Any]]:
        check_filters({"mrn": mrn})
        last = (0, "") if after is None else parse_trip_event_id(str(after))
        if last is None:
            raise Misuse(f"after: expected the id of an earlier event, got {after!r:.80}")
        attempts = Attempts(self._delivery, math.inf)
        while until is None or last[0] < until:
            try:
                for event in attempts.link._trip_events(kind, last[0], mrn or "", until):
                    attempts.succeeded()
                    if (event.index, event.mrn) > last:
                        last = (event.index, event.mrn)
                        yield event.document
                return
            except ClientError as error:
                Runtime.run(attempts.failed(error))

    def _list[T](self, path: str, name: str, typed: Callable[[dict[str, Any]], T], **filters: object) -> Iterator[T]:
        check_filters(filters)
        filters = canonical_filters(filters)
        pages, deadline_s = Paginator(Retry().attempts), self._delivery.deadline_s()
        while not pages.is_over:
            try:
                page = self._ask(lambda client: client._page(path, name, filters, pages.cursor), deadline_s)
            except ProblemError as error:
                pages.begin_anew(error)
                continue
            deadline_s = math.inf
            for each in pages.take(page):
                yield typed(each)

    def movements(
        self,
        *,
        state: str | None = None,
        carrier: str | None = None,
        post: str | None = None,
        under_way: Literal[True] | None = None,
        vehicle: str | None = None,
        first: Day = None,
        last: Day = None,
        utc_offset_min: int | None = None,
    ) -> Iterator[records.Movement]:
        """Iterate over the movements that you may see, by MRN. All lists and figures are only the gateway's word.

        `vehicle` is a whole plate, as it is written on the truck. `first` and `last` are the days on which the trips
        were planned, and both are included. They are in UTC, unless you give `utc_offset_min`, or a midnight with its
        time zone. With these, a carrier gets its newest trip first.
        """
        if under_way not in (True, None):
            raise Misuse(f"under_way: expected True, got {under_way!r}: leave it out, or select ended ones by `state`")
        filters: dict[str, object] = {"state": state, "carrier": carrier, "post": post, "under_way": under_way}
        filters |= {"vehicle": vehicle, **period_query(first, last, utc_offset_min)}
        return self._list("/v1/movements", "movements", records.Movement, **filters)

    def trips(
        self,
        *,
        post: str | None = None,
        vehicle: str | None = None,
        ucr: str | None = None,
        first: Day = None,
        last: Day = None,
        utc_offset_min: int | None = None,
    ) -> Iterator[records.Trip]:
        """Iterate over short rows of your movements, newest first, each with the `verdict` of your own certificate.

        `ucr` selects the trucks of one declaration. The other filters are those of `movements`.
        """
        filters: dict[str, object] = {"post": post, "vehicle": vehicle, "ucr": ucr}
        filters |= period_query(first, last, utc_offset_min)
        return self._list("/v1/trips", "trips", _trip_in, **filters)

    def declarations(
        self,
        *,
        status: str | None = None,
        recognition: str | None = None,
        declarant: str | None = None,
        home: str | None = None,
    ) -> Iterator[records.Declaration]:
        """Iterate over the declarations that you may see, least recently changed first."""
        filters = {"status": status, "recognition": recognition, "declarant": declarant, "home": home}
        return self._list("/v1/declarations", "declarations", records.Declaration, **filters)

    def documents(self, *, status: str | None = None, kind: str | None = None) -> Iterator[records.OfficialDocument]:
        """Iterate over the official documents that you may see, most recently changed first."""
        check_filters({"status": status, "kind": kind})
        filters = {"state": status, "category": kind}
        return self._list("/v1/records/document", "records", _document_in, **filters)

    def participants(self, *, role: str | None = None) -> Iterator[records.Participant]:
        """Iterate over the participants. All but customs and auditors get only themselves."""
        return self._list("/v1/participants", "participants", records.Participant, role=role)

    def find(self, identifier: str) -> Iterator[records.FoundRecord]:
        """Iterate over the records that mention a plate, container, seal, number or participant, newest first."""
        check_filters({"identifier": identifier})
        return self._list("/v1/lookup", "found", records.FoundRecord, q=identifier)

    def work(self, *, contract: str | None = None) -> Iterator[records.Work]:
        """Iterate over the records that wait for you, in the order in which to serve them."""
        return self._list("/v1/work", "work", records.Work, contract=contract)

    def reliance(
        self, signer: str, *, kid: str = "", first: Day = None, last: Day = None, utc_offset_min: int | None = None
    ) -> dict[str, Any]:
        """Return the `crossings` that relied on what a participant, or one of its keys, signed on these days.

        It is for customs and auditors. The days are as for `movements`. If `incomplete` is true, a record is set aside.
        It follows neither the holds that the signer has lifted nor whom it has enrolled.
        """
        days = parse_days(first, last, utc_offset_min)
        return self._long_task(lambda client: fetch_reliance(client, signer, kid, days.from_ms, days.until_ms))

    def start_recall(
        self,
        reliance: Mapping[str, Any],
        *,
        reason: str,
        mrns: Sequence[str] | None = None,
        hold: bool = False,
        suspend: bool = False,
    ) -> dict[str, Any]:
        """Recall crossings from a result of `reliance`, and return what `recall` does. Repeating the call is safe.

        Without `mrns`, it takes those that the other side has not confirmed. `hold` also holds the trucks under way,
        even those that an officer has released since an earlier call. A crossing that is settled stays settled.
        `suspend` first suspends the signer's keys, or the one of `reliance`. Only a registrar can resume them.
        A recall's notes bypass the outbox, and `timeout_s` applies to each request.
        """
        return self._recalling(lambda signer: signer.start(reliance, reason, mrns, hold, suspend))

    def recall(self, recall_id: str) -> dict[str, Any]:
        """Return a recall: its `id`, whether it is `open`, its `crossings`, and those that are still `unsigned`.

        `unreviewed` are the unconfirmed crossings that rely on the signer, and were neither recalled nor left out.
        Every call about a recall raises `Misuse` if the gateway is older than 0.13.0.
        """
        return self._recalling(lambda signer: signer.status(recall_id))

    def resume_recall(self, recall_id: str, *, add: Sequence[str] = ()) -> dict[str, Any]:
        """Sign the notes that a recall of your side still lacks, and recall the crossings in `add` too.

        If the recall was started with `hold`, the trucks under way that it has never held are held.
        """
        return self._recalling(lambda signer: signer.resume(recall_id, add))

    def settle_recall(
        self, recall_id: str, mrns: Sequence[str], *, findings: str | None = None, leave_out: Sequence[str] = ()
    ) -> dict[str, Any]:
        """Clear crossings, or record the `findings` of exactly one. The last result closes the recall.

        It stays open while crossings are `unreviewed`. To leave those out, pass their MRNs as `leave_out`.
        The result says whether it is `open`. Until its last crossing is settled, only `recall` lists the others.
        """
        return self._recalling(lambda signer: signer.settle(recall_id, mrns, findings, leave_out))

    def acknowledge_recall(self, recall_id: str) -> dict[str, Any]:
        """Take the other side's recall, and its adverse results so far, off your side's queue."""
        return self._recalling(lambda signer: signer.acknowledge(recall_id))

    def _recalling[T](self, step: Callable[[RecallSigner], T]) -> T:
        sign = self._identity.sign
        return self._long_task(lambda client: step(RecallSigner(client, sign)))

    def _long_task[T](self, work: Callable[[Any], T]) -> T:
        return Runtime.blocking(lambda run: work(LongTaskAdapter(self._delivery, math.inf, run)))

    def _figures(
        self, name: str, first: Day, last: Day, utc_offset_min: int | None = None, **filters: object
    ) -> dict[str, Any]:
        check_filters({"first": first, "last": last, **filters})
        query = period_query(first, last, utc_offset_min) | canonical_filters(filters)
        return dict(self._ask(lambda client: client._query(f"/v1/statistics/{name}", query)))

    def traffic(
        self, *, first: Day = None, last: Day = None, post: str | None = None, utc_offset_min: int | None = None
    ) -> records.TrafficDocument:
        """Return the trucks and tonnes of each day, by default today's. All figures are for customs and auditors."""
        figures = self._figures("traffic", first, last, post=post, utc_offset_min=utc_offset_min)
        return records.TrafficDocument(figures)

    def dwell_times(
        self, *, first: Day = None, last: Day = None, post: str | None = None, utc_offset_min: int | None = None
    ) -> records.DwellTimes:
        """Return how long each part of a crossing took, on the days from `first` to `last`."""
        return records.DwellTimes(self._figures("dwell", first, last, post=post, utc_offset_min=utc_offset_min))

    def trade(
        self, *, first: str | None = None, last: str | None = None, post: str | None = None, transit: bool = False
    ) -> records.TradeStatistics:
        """Return the trade by tariff heading, in the months (`YYYY-MM`) from `first` to `last`."""
        return records.TradeStatistics(self._figures("trade", first, last, post=post, transit=transit))

    def mirror(
        self, *, first: str | None = None, last: str | None = None, post: str | None = None, transit: bool = False
    ) -> records.MirrorDocument:
        """Return what one side declared beside what the other recognised and imported, for months as in `trade`."""
        return records.MirrorDocument(self._figures("mirror", first, last, post=post, transit=transit))


def _at_least(needed: int, size: int) -> int:
    """Return the size of the log that an answer is of. Raises NotFinal if the connection has seen a longer one."""
    if size < needed:
        raise NotFinal("not_final", {"detail": f"the gateway is behind: expected {needed} entries, got {size}"})
    return size


def _document_in(listed: Mapping[str, Any]) -> records.OfficialDocument:
    return records.OfficialDocument(listed["record"])


def _trip_in(listed: Mapping[str, Any]) -> records.Trip:
    if "verdict" not in listed:  # such a list would not be filtered by `ucr` either
        raise UnexpectedAnswer("trips: expected a verdict in each row, got none")
    return records.Trip(listed)
