"""Does for a connection what `comity import` does: reads a content, looks for it on the ledger, seals and sends it.

### Lodging, amending and correcting

`connection.lodge` seals parties and prices, and needs a gateway to do so. In the folder `out`, it saves the files that
you need to disclose a field later: `.openings` before it uploads anything, and `.cose` and `.tlog-proof` afterwards.

| who | arguments of `lodge` | options of `comity import` | statement |
| --- | --- | --- | --- |
| a declarant lodges | | | `lodge` |
| a declarant amends | `amend=REASON` | `--amend` | `request_amendment` |
| an officer ends a control | `correct=REASON, version=N` | `--correct`, `--version` | `control_result` |
| an officer corrects after release | the same | the same | `correct` |

The argument `attach` takes a list of files, such as invoices, which are sealed for customs. A new version replaces the
whole content, so pass those files again, and any fields that you set with the argument `overrides`. A field that is
sealed now [stays sealed](docs/reference/sealed-data.md#what-a-new-version-seals).
Each warning of [the checks](docs/reference/sealed-data.md#what-is-checked-before-signing) is a `UsageWarning`.

Repeating a call of `lodge` is safe, also from several workers at once: each gets the first result. The call raises
`Misuse` if its content differs from the lodged declaration or the pending amendment. It also raises that if the same
amendment has since been refused or replaced, so that a restarted program undoes nothing. To request that amendment
again on purpose, give another reason.

A repeated amendment or correction is recognised only by the `.openings` and `.hashes` in `out`. So workers must share
that folder. Back it up, because repeating a call does not restore those files.

A handle's methods, such as `request_amendment` and `declare_import`, seal nothing. They raise `Misuse` if parties or
prices are readable, unless you pass `in_the_open=True`.
"""

import os
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any, Protocol

from comity._api.client.amending import as_correction
from comity._api.client.errors import RejectedStatement
from comity._api.client.http import Client
from comity._api.client.lodged import authority_countries, find_lodged, original_file
from comity._api.client.sdk.arguments import check_filters
from comity._api.client.sdk.client_adapter import ClientAdapter, record_if_any
from comity._api.client.sdk.declaration_sources import DICTIONARY, import_dictionary, import_source, only_partner
from comity._api.client.sdk.fields import refuse_missing
from comity._api.client.sdk.lodging_folder import save_openings, save_proof
from comity._api.client.sdk.repetitions import Repetition, repeated_amendment, repeated_correction, repeated_lodging
from comity._api.client.sdk.results import Result, after_recording
from comity._api.client.sdk.signing import Identity
from comity._api.client.sender.queue import Refusal
from comity._api.client.usage_warnings import warn
from comity._api.documents.attachments.documents import Document, read_document
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._api.documents.formats.already_lodged import Search, is_unverified, reason_for_doubt
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.lodging import readable_hashes, seal_prepared
from comity._api.documents.formats.preparing import LODGE, WCO, prepare
from comity._api.documents.formats.questions import with_answers
from comity._api.documents.formats.ucr import secret_of
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.statement import Statement

FileName = str | os.PathLike[str]
Record = Mapping[str, Any]
# The ledger answers with these when another worker was first.
_LOST_RACE = (
    Outcome.DECLARATION_ALREADY_LODGED,
    Outcome.AMENDMENT_PENDING,
    Outcome.DECLARATION_VERSION_DIFFERS,
    Outcome.DECLARATION_TRANSITION_NOT_ALLOWED,
)
_FINALITY_WAIT_S = 5.0
_POLL_S = 0.2


@dataclass(frozen=True)
class LodgingArguments:
    """The arguments of a connection's `lodge`."""

    source: Mapping[str, Any] | FileName
    out: FileName
    ucr: str | None
    partner: str | None
    carrier: str | None
    overrides: Mapping[str, str]
    answers: Mapping[str, str]
    goods: Sequence[FileName]
    attach: Sequence[FileName]
    amend: str | None
    correct: str | None
    version: int | None

    def __post_init__(self) -> None:
        check_filters({name: getattr(self, name) for name in ("out", "ucr", "carrier", "partner", "amend", "correct")})
        if not isinstance(self.source, Mapping | str | os.PathLike):
            got = type(self.source).__name__
            raise Misuse(f"source: expected a file, or a dictionary with readable parties and prices, got {got}")
        if not all(isinstance(each, str) for each in (*self.overrides.values(), *self.answers.values())):
            raise Misuse("overrides and answers: expected each value as text, as it would be typed")
        if not all(isinstance(each, str | None) for each in (self.amend, self.correct)):
            raise Misuse("amend and correct: expected the reason as text")
        if self.amend and self.correct:
            raise Misuse("expected a declarant's `amend` or an officer's `correct`, got both")
        if (self.correct is None) != (self.version is None):
            raise Misuse("`correct` and `version` go together: name the version that you have read")
        if self.reason and not self.ucr:
            refuse_missing(["ucr"])

    @property
    def reason(self) -> str:
        """Why the content is replaced. It is empty for a new declaration."""
        return self.amend or self.correct or ""


class _Connection(Protocol):
    """What lodging needs of a blocking or an asyncio connection."""

    _identity: Identity

    @property
    def unconfirmed(self) -> tuple[Statement, ...]: ...
    @property
    def refused(self) -> tuple[Refusal, ...]: ...
    def discard(self, refusal: Refusal) -> None: ...
    def _read(self, contract: str, subject: str, deadline_s: float) -> Any: ...
    def _send(self, signed: Statement, deadline_s: float, *, is_own: bool) -> Any: ...


def lodge(connection: _Connection, consignment: LodgingArguments, client: Any) -> Result[Any]:
    """Record the consignment once, and save its proof. `client` is a `ClientAdapter`."""
    result = _Lodging(connection, consignment, client).record_once()
    try:
        save_proof(Path(consignment.out), result)
    except OSError as error:
        raise after_recording(error, result._receipt) from error
    return result


class _Lodging:
    """One call of `lodge`, with its source read and checked."""

    def __init__(self, connection: _Connection, consignment: LodgingArguments, client: Any) -> None:
        self._connection = connection
        self._identity = connection._identity
        self._arguments = consignment
        self._out = Path(consignment.out)
        self._adapter: ClientAdapter = client
        self._client: Client = client
        # Verifying this record follows any change of the authorities' keys.
        read_signer = partial(connection._read, "registry", self._identity.participant, client.deadline_s)
        signer, self._known_size = client.call(read_signer)
        countries = authority_countries(client)
        goods = _documents("goods", consignment.goods)
        options = _options(consignment, goods, signer.authority, countries)
        self._documents = goods + _documents("attach", consignment.attach)
        self._original = None
        if isinstance(consignment.source, Mapping):
            self._result = import_dictionary(consignment.source, options)
        else:
            file = read_document(Path(consignment.source))
            self._result = _of_file(file, replace(options, ucr_secret=secret_of(self._identity.key)))
            self._original = file if "content" in self._result.payload else None

    def record_once(self) -> Result[Any]:
        with self._adapter.exclusively(self._result.subject):
            result, record = self._look_up()
            if self._finish_queued(result.subject):
                result, record = self._look_up()
            repetition = self._repetition(result, record)
            for warning in result.warnings:
                warn(warning)
            if repetition is None:
                statement = self._sealed(result, record)
                try:
                    return self._send(statement, is_own=True)
                except RejectedStatement as error:
                    repetition = self._winner(result, record) if error.outcome_code in _LOST_RACE else None
                    if repetition is None:
                        raise
                    self._adapter.call(partial(self._discard, statement))
        for warning in repetition.warnings:
            warn(warning)
        if self._arguments.attach and result.kind == LODGE:
            warn(f"{result.subject} is already lodged; the files of `attach` were neither sent nor compared")
        return self._send(repetition.statement, is_own=False)

    def _send(self, statement: Statement, *, is_own: bool) -> Result[Any]:
        send = partial(self._connection._send, statement, self._adapter.deadline_s, is_own=is_own)
        result: Result[Any] = self._adapter.call(send)
        return result

    def _look_up(self) -> tuple[ImportResult, Record | None]:
        result = self._result
        if result.kind == LODGE and result.format not in (WCO, DICTIONARY):
            result = _under_lodged_ucr(self._client, self._identity, result)
        return result, record_if_any(self._client, "declaration", result.subject)

    def _finish_queued(self, ucr: str) -> bool:
        """Wait for earlier calls that have no verdict yet, and return whether there were any."""
        queued = self._adapter.call(lambda: self._connection.unconfirmed)
        own = [each for each in queued if (each.sub, each.iss) == (ucr, self._identity.participant)]
        earlier = [each for each in own if "content" in each.payload]
        for statement in earlier:
            with suppress(RejectedStatement):  # this call may be its correction
                self._send(statement, is_own=True)
        return bool(earlier)

    def _repetition(self, result: ImportResult, record: Record | None) -> Repetition | None:
        if result.kind == LODGE:
            return None if record is None else repeated_lodging(self._client, self._out, result, record)
        if record is None:
            raise Misuse(f"{result.subject} is not lodged, or {self._identity.participant} may not see it")
        if self._arguments.carrier not in (None, record["carrier"]):
            raise Misuse("carrier: a new version cannot change it: call declaration(ucr).name_carrier")
        if self._arguments.partner not in (None, record["partner"]):
            raise Misuse(f"partner: expected {record['partner']}, because a new version cannot change it")
        files = readable_hashes(self._documents)
        if self._arguments.version is not None:
            return repeated_correction(self._client, self._out, result, files, record, self._arguments.version)
        return repeated_amendment(self._client, self._out, result, files, record)

    def _sealed(self, result: ImportResult, record: Record | None) -> Statement:
        """Seal and sign the content, save its openings, and upload its files."""
        consignment = self._arguments
        if record is not None and consignment.version is not None:
            result = as_correction(result, record, consignment.version)
        prepared = prepare(result.draft, record)
        for warning in prepared.warnings:
            if warning not in result.warnings:  # what stays readable is known only now
                warn(warning)
        keys = proven_envelope_keys(self._client, policy=self._identity.trust.data, known_size=self._known_size)
        lodgement = seal_prepared(prepared, keys, original=self._original, documents=self._documents)
        statement = self._identity.sign(result.kind, result.subject, lodgement.payload)
        save_openings(self._out, statement, lodgement)
        # A gateway takes few uploads of one participant at once, and each refusal would cost a pause.
        with self._adapter.exclusively("sealed files"):
            for upload in lodgement.uploads:
                self._client.put_attachment(upload.kind.media_type, upload.data)
        return statement

    def _winner(self, result: ImportResult, before: Record | None) -> Repetition | None:
        """Return another worker's equal statement. It causes a rejection once committed, but shows only when final."""
        end_s = time.monotonic() + min(_FINALITY_WAIT_S, self._adapter.left_s() / 2)
        while (record := record_if_any(self._client, "declaration", result.subject)) == before:
            if time.monotonic() >= end_s:
                return None
            time.sleep(_POLL_S)
        return self._repetition(result, record)

    def _discard(self, statement: Statement) -> None:
        for refusal in self._connection.refused:
            if refusal.statement is not None and refusal.statement.payload == statement.payload:
                self._connection.discard(refusal)


def _documents(name: str, paths: Sequence[FileName]) -> list[Document]:
    if isinstance(paths, str | os.PathLike):
        raise Misuse(f"{name}: expected a list of files, got one name")
    return [read_document(Path(each)) for each in paths]


def _options(
    consignment: LodgingArguments, goods: Sequence[Document], home: str, countries: dict[str, str]
) -> ImportOptions:
    try:
        answers = with_answers({}, consignment.answers)
    except FormatError as error:
        raise Malformed(error.code, f"answers: {error}") from error
    return ImportOptions(
        home=home,
        partner=consignment.partner or only_partner(home, countries),
        carrier=consignment.carrier or "",
        ucr=consignment.ucr or "",
        overrides=consignment.overrides,
        goods=[InputFile(each.data, each.name) for each in goods],
        amendment_reason=consignment.reason,
        read=ReadOptions(columns=answers),
        authorities=countries,
    )


def _of_file(file: Document, options: ImportOptions) -> ImportResult:
    try:
        result = import_source(InputFile(file.data, file.name), options)
    except FormatError as error:
        raise Malformed(error.code, f"{file.name}: {error}") from error
    if not result.ready:
        raise Malformed("not_ready", "\n  ".join((f"{file.name} was not lodged:", *_obstacles(result))))
    if result.kind != LODGE and not options.amendment_reason:
        raise Misuse(f"{file.name}: expected a new declaration, got {result.kind}: send it with `comity import`")
    return result


def _obstacles(result: ImportResult) -> list[str]:
    report = result.as_dict(max_values=0)
    lines = [": ".join(filter(None, (each["path"], each["field"], each["message"]))) for each in report["problems"]]
    for question in result.questions:
        for each in (*question.doubts, question):
            lines += [f"{each.path}: {each.message}"] if each is not question else []
            lines += (f"  answers={reading.answers}: {reading.label}" for reading in each.readings)
    return [
        *lines,
        "Give fields as `overrides` (the command's --set), and a layout as `answers` (its --answer).",
        "`comity import FILE` shows how it was read.",
    ]


def _under_lodged_ucr(client: Client, identity: Identity, result: ImportResult) -> ImportResult:
    """Give a file the UCR under which it was lodged before, perhaps with another key, or else a free one."""
    search = Search(result, secret_of(identity.key))
    lodged = find_lodged(client, identity.participant, result, search, b"", partial(original_file, client))
    if lodged is None and (doubt := search.doubt) is not None:
        reason = reason_for_doubt(result, doubt)
        raise Misuse(f"{doubt.ucr} may be this consignment, but {reason}: give that `ucr`, or a new one")
    if lodged is not None and is_unverified(result, lodged):
        doubtful = f"the sheet was taken for {lodged.ucr}: if it is another consignment, give a new `ucr`"
        result = replace(result, warnings=(*result.warnings, doubtful))
    return replace(result, subject=search.subject if lodged is None else lodged.ucr)
