"""Bulk downloads: the crossing certificates of a period, the archive of the log, and its states.

The first two are streamed as one ZIP file. A stream that breaks off lacks the ZIP's directory, so it cannot pass for a
complete file.
"""

import asyncio
import io
import zipfile
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from functools import partial
from itertools import batched
from typing import Annotated, Any

from fastapi import APIRouter, Path, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.backup_times import backed_up_states
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.records.trip_filter import BillingFilterDep, scan_trips
from comity._api.gateway.records.trip_requests import hide_reference
from comity._api.gateway.records.trips import board_row, view_of
from comity._api.gateway.routes.callers import AnyParticipant, CustomsOrAuditor
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, problems
from comity._api.gateway.routes.downloads import StreamedDownload, download_headers
from comity._api.gateway.routes.proofs.bundle_index import BundledTrip, index_csv
from comity._api.gateway.routes.proofs.certificates import (
    Annex,
    Language,
    assessment_of,
    proven_keys,
    render_pdf,
    requested_certificate,
)
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.gateway.routes.subjects import check_sees_movement
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import movement_key
from comity._contracts.proofs.certificate import SUFFIX
from comity._ledger.archive import export
from comity._ledger.audit.saved_states import is_state_file
from comity._ledger.errors import LedgerError
from comity._ledger.merkle import MAX_TREE_SIZE
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import parse_policy

MAX_BUNDLED_CERTIFICATES = 1_000
# Trips are listed by the time of their planning, so the other filters must read them all.
MAX_SCANNED_TRIPS = 100_000
# Their MRNs must fit in an address of 8 KiB, which is all that many proxies take.
MAX_CHOSEN_TRIPS = 300
# Each takes about a second to print.
MAX_BUNDLED_PDFS = 200
# A browser holds a download in memory until it is complete.
MAX_ARCHIVE_ENTRIES = 1_000_000
STATES_PAGE_BYTES = 4 * 1024 * 1024
# A certificate mostly waits for a validator, and several together take no longer than one PDF.
_CERTIFICATES_AT_ONCE = 16
ZIP = "application/zip"
_SET_ASIDE = "the gateway has set this trip aside after an error"
_OCTETS = "application/octet-stream"

router = APIRouter()

_ZIP_RESPONSE: dict[str, Any] = {
    "description": "A ZIP file",
    "content": {ZIP: {"schema": {"type": "string", "format": "binary"}, "example": "PK… (binary)"}},
}
_STATE_RESPONSES: dict[int | str, dict[str, Any]] = {
    200: {
        "description": "A page of the state",
        "content": {_OCTETS: {"schema": {"type": "string", "format": "binary"}, "example": "(binary)"}},
    },
    **problems("bad_request", *AUTHENTICATION, "not_found", "overloaded", "validators_unreachable"),
}
_PROBLEMS = problems("bad_request", *AUTHENTICATION, "not_found", "too_many", "overloaded", "validators_unreachable")
Files = AsyncIterator[tuple[str, bytes]]
_Keys = dict[str, list[str] | None]


class _Pipe(io.RawIOBase):
    """Collects what `zipfile` writes. It cannot seek, so `zipfile` never returns to what has been sent."""

    def __init__(self) -> None:
        self._chunks: list[bytes] = []

    def write(self, data: Any) -> int:
        self._chunks.append(bytes(data))
        return len(data)

    def take(self) -> bytes:
        data, self._chunks = b"".join(self._chunks), []
        return data


def _zip_response(gateway: Gateway, caller: Principal, name: str, files: Files) -> Response:
    async def chunks() -> AsyncGenerator[bytes]:
        pipe = _Pipe()
        with (
            gateway.attaching.downloading(caller),
            zipfile.ZipFile(pipe, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as bundle,
        ):
            async for path, data in files:
                bundle.writestr(path, data)
                yield pipe.take()
        yield pipe.take()

    # Refuse now, while a problem can still be sent. The stream takes its slot when it starts.
    with gateway.attaching.downloading(caller):
        return StreamedDownload(chunks(), ZIP, download_headers(name))


@router.get(
    "/v1/certificates",
    tags=["formats"],
    operation_id="getCertificates",
    summary="The crossing certificates of a period or a truck, as a ZIP file",
    description=(
        f"One for each trip that `GET /v1/trips` lists, at most {MAX_BUNDLED_CERTIFICATES}. If one cannot be made, "
        "`missing.txt` in the file says why. If only its PDF cannot be made, `missing-pdfs.txt` does."
    ),
    response_class=Response,
    responses={
        200: _ZIP_RESPONSE,
        **_PROBLEMS,
        **problems("not_printed", "validators_unreachable", "index_incomplete"),
    },
)
async def get_certificates(
    gateway: GatewayDep,
    caller: AnyParticipant,
    wanted: BillingFilterDep,
    post: PostDep,
    index: Annotated[bool, Query(description="Whether to add `index.csv`, with each trip and its verdict.")] = False,
    pdf: Annotated[
        bool, Query(description=f"Whether to add each as a PDF too, for at most {MAX_BUNDLED_PDFS} trips.")
    ] = False,
    language: Annotated[Language, Query(description="Language of the index and the PDFs.")] = "en",
    second: Annotated[Language | None, Query(description="A second language of the PDFs.")] = None,
    annex: Annex = True,
    mrn: Annotated[
        str,
        Query(
            pattern=f"^([0-9A-Z]{{18}}(,[0-9A-Z]{{18}}){{0,{MAX_CHOSEN_TRIPS - 1}}})?$",
            description=f"Only these trips of the period: up to {MAX_CHOSEN_TRIPS} MRNs, separated by commas.",
        ),
    ] = "",
) -> Response:
    if pdf and gateway.config.policy is None:
        raise Problem("not_printed")
    limit = MAX_BUNDLED_PDFS if pdf else MAX_BUNDLED_CERTIFICATES
    trips: list[BundledTrip] = []
    unreadable: list[str] = []
    chosen = {movement_key(each) for each in mrn.split(",") if each}

    def selected(listed: wire.ListedRecord) -> list[BundledTrip]:
        is_wanted = board_row(listed).passes(post) and wanted.admits(listed)
        if not is_wanted:
            return []
        if not index:
            return [BundledTrip(listed.key.partition("/")[2], {})]
        return [BundledTrip.of(hide_reference(caller, view_of(listed.value)))]

    scanned = 0
    async for _, listed in scan_trips(gateway, caller, wanted):
        scanned += 1
        if scanned > MAX_SCANNED_TRIPS and (wanted.carrier or wanted.ended or chosen):
            advice = "add `from`, with a day before the earliest of your trips was planned"
            raise Problem("too_many", f"expected at most {MAX_SCANNED_TRIPS} trips to choose from: {advice}")
        if listed is None or (chosen and listed.key not in chosen):
            continue
        if read := gateway.unreadable.map({listed.key: listed}, selected):
            trips += read[listed.key]
        else:
            unreadable.append(listed.key.partition("/")[2])
        if len(trips) + len(unreadable) > limit:
            raise Problem("too_many", f"expected at most {limit} trips: choose a shorter period")
    corridor = await fetch_corridor(gateway.pool) if index else None

    async def files() -> Files:
        pdf_options = (language, second, annex) if pdf else None
        for batch in batched(trips, 1 if pdf else _CERTIFICATES_AT_ONCE, strict=False):
            async with gateway.work.documents.slot(caller):
                keys = await _shared_keys(gateway, caller, batch)
                made = await asyncio.gather(
                    *(_files_of(gateway, caller, trip, keys, pdf_options, index) for trip in batch)
                )
            for trip, own in zip(batch, made, strict=True):
                trip.files += own
                for file in own.items():
                    yield file
        missing = [f"{trip.mrn}: {trip.problem}\n" for trip in trips if not trip.files]
        missing += (f"{mrn}: {_SET_ASIDE}, so it may not match your filters\n" for mrn in unreadable)
        if missing:
            yield "missing.txt", "".join(missing).encode()
        # Verifiers count each trip of `missing.txt` as a failure, but these trips have their certificates.
        if unprinted := [f"{trip.mrn}: {trip.problem}\n" for trip in trips if trip.files and trip.problem]:
            yield "missing-pdfs.txt", "".join(unprinted).encode()
        if corridor is not None:
            yield "index.csv", index_csv(trips, corridor, language)

    return _zip_response(gateway, caller, "certificates.zip", files())


async def _shared_keys(gateway: Gateway, caller: Principal, trips: Sequence[BundledTrip]) -> _Keys:
    """Ask once what these certificates prove. After a problem, each trip asks by itself, and notes its own."""
    mrns = {movement_key(trip.mrn): trip.mrn for trip in trips}
    try:
        return await gateway.unreadable.map_batch(mrns, partial(proven_keys, gateway, caller))
    except Problem:
        return {}


async def _files_of(
    gateway: Gateway,
    caller: Principal,
    trip: BundledTrip,
    keys: _Keys,
    pdf_options: tuple[str, str | None, bool] | None,
    is_indexed: bool,
) -> dict[str, bytes]:
    """Return a trip's certificate and its PDF by name. If one cannot be made, note why in the trip."""
    files = {}
    try:
        with gateway.unreadable.skipping(movement_key(trip.mrn)):
            await check_sees_movement(gateway, caller, trip.mrn)  # the caller may have been replaced meanwhile
            certificate = await requested_certificate(gateway, caller, trip.mrn, keys=keys.get(movement_key(trip.mrn)))
            if is_indexed:
                trip.assessment = await assessment_of(gateway, certificate)
            files[f"{trip.mrn}{SUFFIX}"] = certificate
            if pdf_options is not None:
                files[f"{trip.mrn}.pdf"] = await render_pdf(gateway, certificate, *pdf_options)
            return files
        trip.problem = _SET_ASIDE
    except Problem as problem:
        trip.problem = problem.detail or problem.code
    return files


@router.get(
    "/v1/archive",
    tags=["log"],
    operation_id="getArchive",
    summary="The archive of the log up to the newest final checkpoint, as a ZIP file",
    description=(
        "For customs and auditors. Unpack it, and verify it with `comity audit` and your own trust file. For a log of "
        f"more than {MAX_ARCHIVE_ENTRIES} entries, use `comity mirror`, which resumes."
    ),
    response_class=Response,
    responses={200: _ZIP_RESPONSE, **_PROBLEMS},
)
async def get_archive(gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    note = gateway.pool.finality.checkpoint
    if not note:
        raise Problem("not_found")
    size = parse_checkpoint(parse_note(note).text).size
    if size > MAX_ARCHIVE_ENTRIES:
        raise Problem("too_many", f"expected at most {MAX_ARCHIVE_ENTRIES} entries, got {size}: use `comity mirror`")
    trust = await gateway.pool.trust_file()
    try:
        policy = export.archive_policy(parse_policy(trust).for_note(parse_note(note)))
    except LedgerError as error:
        raise Problem("not_found", f"the validators' trust file cannot be used: {error}") from error
    head = {
        export.POLICY: policy,
        export.TRUST: trust,
        export.MEMBERSHIP: b"".join((await gateway.pool.membership()).changes),
        export.CHECKPOINT: note,
    }
    return _zip_response(gateway, caller, f"archive-{size}.zip", _archive(gateway, size, head))


async def _archive(gateway: Gateway, size: int, head: dict[str, bytes]) -> Files:
    for path in export.archive_paths(size):
        tile = await gateway.pool.tile(path)
        if tile is None:
            raise Problem("validators_unreachable", f"no validator has {path}")
        yield f"archive/{path}", tile
    for name, data in head.items():
        if data:
            yield f"archive/{name}", data


@router.get(
    "/v1/state",
    tags=["log"],
    operation_id="getState",
    summary="All records of the state after one block, a page at a time",
    description=(
        "An audit of one period starts from such a state, instead of executing all earlier entries. For customs and "
        "auditors; `comity state export --gateway` downloads and verifies it. A page has the number of entries up to "
        "the end of the block, in eight bytes, and then records in the order of the SHA-256 of their keys. Each is "
        "the length of the rest (four bytes), the length of the key (two), the key and the value. Numbers are "
        "big-endian. The last page has no records. Ask for each page within two minutes of the previous one, and "
        "trust none before all hash to the state root in the block's record."
    ),
    response_class=Response,
    responses=_STATE_RESPONSES,
)
async def _get_state(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    size: Annotated[
        int, Query(ge=0, le=MAX_TREE_SIZE, description="The number that the first page began with; 0 for that page.")
    ] = 0,
    after: Annotated[
        str, Query(pattern="^([0-9a-f]{64})?$", description="The SHA-256 of the last key received, in hex.")
    ] = "",
) -> Response:
    with gateway.attaching.downloading(caller):
        page = await gateway.pool._state_page(size, bytes.fromhex(after))
    if page is None:
        expired = "the validators no longer hold this state: begin again"
        raise Problem("not_found", expired if size else "no validator exports its state now: try again later")
    return Response(page.size.to_bytes(8, "big") + page.records, media_type=_OCTETS)


@router.get(
    "/v1/states/{name}",
    tags=["log"],
    operation_id="getSavedState",
    summary="A file of the saved states in the gateway's backup, a page at a time",
    description=(
        "For customs and auditors. `comity export` and `comity mirror` fetch these files, and `comity audit` verifies "
        "them (docs/reference/audit-formats.md). The page after the last is empty."
    ),
    response_class=Response,
    responses=_STATE_RESPONSES,
)
async def _get_saved_state(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    name: Annotated[str, Path(description="The file's name.", examples=["states"])],
    offset: Annotated[int, Query(ge=0, le=2**50, description="The number of bytes received so far.")] = 0,
) -> Response:
    def read() -> bytes:
        folder = backed_up_states(gateway.backup_stamps)
        if folder is None or not is_state_file(name):
            raise FileNotFoundError
        with (folder / name).open("rb") as file:
            file.seek(offset)
            return file.read(STATES_PAGE_BYTES)

    try:
        with gateway.attaching.downloading(caller):
            return Response(await asyncio.to_thread(read), 200, NO_STORE, _OCTETS)
    except FileNotFoundError as error:
        raise Problem("not_found", "this gateway has no backup with that file") from error
    except OSError as error:
        raise disk_problem(error) from error
