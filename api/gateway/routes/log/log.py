"""The log over HTTP, as specified by C2SP tlog-tiles: checkpoint, hash tiles and entry bundles.

Checkpoints and hashes are public. Only customs and auditors may read entries. The log has two URL prefixes with the
same tiles: `/log`, and `/log/further`, whose checkpoint is the newest that the extra cosigners have also cosigned.

Guarantees: nothing after the newest final checkpoint is served.

A tile's entity tag is derived from its path, because a tile of a given width never changes. Revalidation therefore
needs no validator. Entries are compressed for clients that accept gzip.
"""

import asyncio
import gzip
import hashlib
from collections.abc import Callable, Mapping
from typing import Annotated

from fastapi import APIRouter, Path, Request
from fastapi.responses import PlainTextResponse, Response

from comity._api.gateway.access.audiences import CUSTOMS_AND_AUDITORS
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_CHECKPOINT, EXAMPLE_FURTHER
from comity._api.gateway.models.network import CheckpointDocument, FurtherDocument
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, example, json_response, problems
from comity._api.protocol.problems import Problem
from comity._ledger.errors import Malformed
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.tiles import ENTRIES, parse_tile_path, tile_width

# A checkpoint may be cached but must be revalidated, because it changes with every block.
REVALIDATE = {"Cache-Control": "no-cache"}
CACHE_IMMUTABLE = "max-age=31536000, immutable"
# A partial tile never changes either, but the full tile soon replaces it.
CACHE_ONE_MINUTE = "max-age=60"
GZIP_LEVEL = 5
# Smaller bodies are compressed faster than a thread starts.
GZIP_THREAD_BYTES = 16 * 1024
MAX_ENTITY_TAGS_CHARS = 4096

router = APIRouter(tags=["log"])


def _checkpoint(gateway: Gateway) -> bytes:
    note = gateway.pool.finality.checkpoint
    if not note:
        raise _missing_problem(
            gateway, lambda size: size > 0, "no checkpoint has been cosigned by both authorities yet"
        )
    return note


def _missing_problem(gateway: Gateway, is_in: Callable[[int], bool], detail: str) -> Problem:
    """Return the problem for a missing item: it does not exist, or its checkpoint has not arrived here yet.

    `is_in` tests whether a log of a given final size contains the item. `GET /v1/status` may already have reported that
    size.
    """
    reported_size = gateway.pool.reported_final_size()
    if reported_size is None or is_in(reported_size):
        return Problem("state_not_final", "its checkpoint is on the way to this gateway", retry_after_ms=1_000)
    return Problem("not_found", detail)


def accepts_gzip(header: str) -> bool:
    """Return whether an Accept-Encoding header (RFC 9110 section 12.5.3) accepts gzip."""
    weights = {}
    for part in header.lower().split(","):
        name, _, weight = part.partition(";")
        weights[name.strip()] = weight.replace(" ", "")
    gzip_weight = weights.get("gzip", weights.get("x-gzip", weights.get("*", "q=0")))
    return gzip_weight not in ("q=0", "q=0.0", "q=0.00", "q=0.000")


def etag_matches(request: Request, tag: str) -> bool:
    """Return whether the request's If-None-Match header matches the entity tag (RFC 9110 section 13.1.2)."""
    return lists_tag(request.headers.get("if-none-match", ""), tag)


def lists_tag(if_none_match: str, tag: str) -> bool:
    """Return whether the value of an If-None-Match header has the entity tag, in its weak or strong form."""
    header = if_none_match[:MAX_ENTITY_TAGS_CHARS]
    return any(each.strip().removeprefix("W/") in (tag, "*") for each in header.split(","))


def etag_response(request: Request, content: bytes, media_type: str, tag: str, headers: Mapping[str, str]) -> Response:
    """Return a response with an entity tag: the content, only its headers for HEAD, or 304 if the tag matches."""
    everything = {**headers, "ETag": tag}
    if etag_matches(request, tag):
        return Response(status_code=304, headers=everything)
    if request.method == "HEAD":
        return Response(headers={**everything, "Content-Length": str(len(content))}, media_type=media_type)
    return Response(content, media_type=media_type, headers=everything)


def _note_response(request: Request, note: bytes) -> Response:
    tag = f'"{hashlib.sha256(note).hexdigest()[:32]}"'
    return etag_response(request, note, "text/plain; charset=utf-8", tag, REVALIDATE)


@router.get(
    "/v1/checkpoint",
    operation_id="getCheckpoint",
    summary="The newest final checkpoint",
    response_model=CheckpointDocument,
    responses={200: example(EXAMPLE_CHECKPOINT), **problems("not_found", "state_not_final")},
)
async def get_checkpoint(gateway: GatewayDep) -> Response:
    note = _checkpoint(gateway)
    checkpoint = parse_checkpoint(parse_note(note).text)
    document = {
        "origin": checkpoint.origin,
        "size": checkpoint.size,
        "root": checkpoint.root.hex(),
        "note": note.decode(),
    }
    return json_response(document, 200, NO_STORE)


@router.head("/log/checkpoint", include_in_schema=False)
@router.get(
    "/log/checkpoint",
    operation_id="getLogCheckpoint",
    summary="The newest final checkpoint as a signed note",
    response_class=PlainTextResponse,
    responses={
        200: example(EXAMPLE_CHECKPOINT["note"], media_type="text/plain"),
        **problems("not_found", "state_not_final"),
    },
)
async def get_log_checkpoint(request: Request, gateway: GatewayDep) -> Response:
    return _note_response(request, _checkpoint(gateway))


@router.head("/log/trust", include_in_schema=False)
@router.get(
    "/log/trust",
    operation_id="getTrustFile",
    summary="The trust file: the genesis record and the signed changes of validators and keys",
    description=(
        "For everybody. `comity trust update` takes the signed steps from it, and verifies each by the one before. "
        "Do not use it as your first trust file: get that from your authority, over a channel that you trust."
    ),
    response_class=PlainTextResponse,
    responses={
        200: example("comity trust v1\nauthority kz-kgd\nquorum any\nfurther no\n…\n", media_type="text/plain"),
        **problems("not_found", "validators_unreachable"),
    },
)
async def get_trust_file(request: Request, gateway: GatewayDep) -> Response:
    return _note_response(request, await gateway.pool.trust_file())


@router.get(
    "/v1/further",
    operation_id="getFurther",
    summary="The extra cosigners, and the newest checkpoint that they have cosigned",
    description=(
        "Extra cosigners are additional keys of validators, such as ML-DSA-44, and outside witnesses. No entry needs "
        "them to become final. The checkpoint is returned as a signed note, with all the extra cosignatures that this "
        "authority's policy requires."
    ),
    response_model=FurtherDocument,
    responses={200: example(EXAMPLE_FURTHER), **problems("not_found", "validators_unreachable")},
)
async def get_further(gateway: GatewayDep) -> Response:
    reply = await gateway.pool.further()
    if not reply.asked:
        raise Problem("not_found", "this authority's validators collect no extra cosignatures")
    cosigners = [
        {"name": each.name, "size": each.size, "time_s": each.time_s, "trouble": each.trouble}
        for each in reply.cosigners
    ]
    note = reply.checkpoint.decode() if reply.checkpoint else None
    return json_response({"size": reply.size, "note": note, "cosigners": cosigners}, 200, NO_STORE)


@router.head("/log/further/checkpoint", include_in_schema=False)
@router.get(
    "/log/further/checkpoint",
    operation_id="getFurtherCheckpoint",
    summary="The newest checkpoint that the extra cosigners have cosigned, as a signed note",
    description=(
        "Extra cosignatures, such as ML-DSA, SM2 or GOST, are added after finality, so this checkpoint may be a "
        "little older than `/log/checkpoint`. If your tlog-tiles client requires them, give it `/log/further` as the "
        "log's address. The entries and hashes there are the same."
    ),
    response_class=PlainTextResponse,
    responses={
        200: example(EXAMPLE_CHECKPOINT["note"], media_type="text/plain"),
        **problems("not_found", "validators_unreachable"),
    },
)
async def get_further_checkpoint(request: Request, gateway: GatewayDep) -> Response:
    note = (await gateway.pool.further()).checkpoint
    if not note:
        raise Problem("not_found", "no checkpoint satisfies the policy for extra cosignatures yet")
    return _note_response(request, note)


_TILE = {
    200: {
        "description": "The tile",
        "content": {
            "application/octet-stream": {
                "schema": {"type": "string", "format": "binary"},
                "example": "(up to 256 hashes of 32 bytes)",
            }
        },
    },
    **problems("bad_tile_path", *AUTHENTICATION, "not_found", "state_not_final", "validators_unreachable"),
}
TilePath = Annotated[str, Path(description="`<level>/<index>[.p/<width>]`", examples=["0/000.p/17"])]


@router.head("/log/tile/{path:path}", include_in_schema=False)
@router.head("/log/further/tile/{path:path}", include_in_schema=False)
@router.get("/log/further/tile/{path:path}", include_in_schema=False)
@router.get(
    "/log/tile/{path:path}",
    operation_id="getTile",
    summary="A tile of hashes, or a bundle of entries",
    description=(
        "These are the files of a C2SP tlog-tiles log, from which a client computes proofs or copies the ledger. "
        "Everybody may read tiles of hashes. Bundles of entries (`/log/tile/entries/…`) need a token of customs or an "
        "auditor; they are compressed if you accept gzip. You get nothing after the newest final checkpoint. Full "
        "tiles never change."
    ),
    response_class=Response,
    responses=_TILE,
)
async def get_tile(request: Request, gateway: GatewayDep, path: TilePath) -> Response:
    full_path = f"tile/{path}"
    try:
        level, index, width = parse_tile_path(full_path)
    except Malformed as error:
        raise Problem("bad_tile_path", str(error.args[0])) from error
    if level == ENTRIES:
        await CUSTOMS_AND_AUDITORS.admit(gateway.access, request.headers.get("authorization"))
    if width > tile_width(level, index, gateway.pool.finality.size):
        raise _missing_problem(
            gateway, lambda size: width <= tile_width(level, index, size), "beyond the newest final checkpoint"
        )
    max_age = CACHE_IMMUTABLE if width == TILE_WIDTH else CACHE_ONE_MINUTE
    headers = {"Cache-Control": f"{'private' if level == ENTRIES else 'public'}, {max_age}"}
    compressed = level == ENTRIES and accepts_gzip(request.headers.get("accept-encoding", ""))
    if level == ENTRIES:
        headers["Vary"] = "Accept-Encoding, Authorization"
    # The path includes the width, so its content never changes.
    tag = f'"{path}{"+gzip" if compressed else ""}"'
    if etag_matches(request, tag):
        return Response(status_code=304, headers={**headers, "ETag": tag})
    data = await gateway.tile(full_path, level, index, width)
    if data is None:
        raise Problem("not_found")
    if compressed:
        headers["Content-Encoding"] = "gzip"
        data = await asyncio.to_thread(_gzip, data) if len(data) > GZIP_THREAD_BYTES else _gzip(data)
    return etag_response(request, data, "application/octet-stream", tag, headers)


def _gzip(data: bytes) -> bytes:
    """Compress deterministically, without a timestamp in the header."""
    return gzip.compress(data, GZIP_LEVEL, mtime=0)
