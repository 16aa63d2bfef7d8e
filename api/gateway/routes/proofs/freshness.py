"""Tells whoever presents a true file whether its records have changed. The caller needs no key.

Guarantees: the validators are asked for records only after the file's proofs lead to a tree of this gateway's own log.
That is stronger than its signatures, so they are not checked. The answer has only the keys of records whose whole value
the caller has shown, of their rows, and of that movement's own rows. It has no value. Whether a file is refused depends
only on the file and on public hashes.

## Asking whether a file is current

Whoever has a crossing certificate or a status proof can ask a gateway, without a key, whether its records have changed.
So give such a file only to those who are allowed to learn of later changes.

The gateway sees the file, which it does not keep, and the address that asks. It answers with the SHA-256 of the
present value of each record or row that decides the file, and the hashes of neighbouring records that prove it.

Somebody who asks often sees when a record changes again, and can test a guess of its whole new value, such as the same
record in another state. This remains possible after their access to the record has ended.

A gateway does not say whether a proof of a record's absence is current, because somebody could then watch for a new
record to appear. An operator who wants no such questions at all can block `/v1/freshness-proofs` at the proxy.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.access.capacity import client_of
from comity._api.gateway.core import STATE_RETRY_AFTER_MS, Gateway
from comity._api.gateway.routes.common import NO_STORE, GatewayDep, problems, read_body
from comity._api.gateway.routes.final_movement import lagging_problem
from comity._api.gateway.work_queues import MAX_OPEN_FRESHNESS_REQUESTS
from comity._api.protocol.problems import Problem
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_BYTES, ProvenState
from comity._contracts.proofs.freshness.records import ProvenRecords, proven_records
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import TileReader, root_from_tiles
from comity._ledger.state.freshness_proof import MEDIA_TYPE, make_freshness_proof
from comity._ledger.state.status_proof import StatusProof, parse_status_proof
from comity._ledger.tlog.tiles import tile_path

_BINARY = {"type": "string", "format": "binary"}

router = APIRouter(tags=["proofs"])


@router.post(
    "/v1/freshness-proofs",
    operation_id="proveFreshness",
    summary="Proof of whether the records in a certificate or status proof have changed",
    description=(
        "Send a crossing certificate or a status proof of this ledger; the file takes the place of a token. You get "
        "the SHA-256 of the present value of each record or row that decides it, proven under the newest final "
        "checkpoint, and a consistency proof from the file's checkpoint. If a hash differs from that in your file, the "
        "file is out of date. You get no record's content, and the file is not kept. A file without a record, such as "
        "a proof of absence, is refused. `comity verify --against` sends this request and verifies the answer."
    ),
    response_class=Response,
    responses={
        200: {
            "description": "Freshness proof",
            "content": {
                MEDIA_TYPE: {"schema": _BINARY, "example": "<Freshness proof: docs/reference/proof-formats.md>"}
            },
        },
        **problems(
            "bad_request",
            "body_too_slow",
            "too_large",
            "unsupported_media_type",
            "overloaded",
            "state_not_final",
            "validators_unreachable",
        ),
    },
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "A crossing certificate or a status proof",
            "content": {"application/octet-stream": {"schema": _BINARY, "example": "(the file)"}},
        }
    },
)
async def prove_freshness(
    request: Request,
    gateway: GatewayDep,
    standings: Annotated[
        bool, Query(description="Whether to compare a certificate that has no standing rows by those of its trip.")
    ] = False,
) -> Response:
    address, slots = client_of(request.scope), gateway.work.open_freshness_requests
    # Each open request may hold a whole certificate in memory, so these have far fewer slots than other requests.
    if not slots.has_room(address, MAX_OPEN_FRESHNESS_REQUESTS, gateway.config.limits.address_share_percent):
        raise Problem("overloaded", "too many files are presented, in all or from your address", retry_after_ms=1_000)
    slots.take(address)
    try:
        file = await read_body(request, MAX_CERTIFICATE_BYTES)
        held = await gateway.work.freshness.run(None, _presented, file)
        tree, values = held.tree, held.values
        async with gateway.work.freshness.slot(None):
            is_known = 0 < tree.size <= gateway.pool.finality.size
            if not is_known or await _from_tiles(gateway, partial(root_from_tiles, tree.size)) != tree.root:
                raise Problem("bad_request", "the file's tree is not part of the ledger that this gateway has")
            if standings and held.trip_key:
                _, [(_, trip_row, _)] = await _final_states(gateway, [held.trip_key])
                values = held.to_compare(has_rows_now=trip_row is not None)
            proof, states = await _final_states(gateway, values)
            if proof.checkpoint.size < tree.size:
                raise lagging_problem()
            make = partial(make_freshness_proof, tree.size, proof.checkpoint_note, proof.block, states)
            return Response(await _from_tiles(gateway, make), media_type=MEDIA_TYPE, headers=NO_STORE)
    finally:
        slots.release(address)


def _presented(file: bytes) -> ProvenRecords:
    try:
        records = proven_records(file)
    except (Malformed, Untrue) as error:
        raise Problem("bad_request", f"expected a true crossing certificate or status proof: {error}") from error
    # Anybody who has one state proof can derive proofs of absence from it, and would learn which records appear.
    if all(value is None for value in records.values.values()):
        raise Problem("bad_request", "the file has no record; a proof of absence can be compared only with an archive")
    return records


async def _final_states(gateway: Gateway, keys: Iterable[str]) -> tuple[StatusProof, list[ProvenState]]:
    """Return the records of one final state, and the status proof of one of them."""
    states: list[ProvenState] = []
    wanted, first = list(keys), None
    # A validator's reply has room for 2 MiB of records, so large ones need further queries.
    while first is None or wanted:
        reply = await gateway.pool.status_proof(wanted[0], wanted[1:])
        proof = parse_status_proof(reply.proof) if reply.proof else None
        first = first or proof
        if proof is None or first is None or proof.block != first.block:
            raise Problem("state_not_final", retry_after_ms=STATE_RETRY_AFTER_MS)
        states.append((proof.key, proof.value, proof.state_proof.encode()))
        states += [(each.key, each.value or None, each.proof) for each in reply.more]
        wanted = wanted[1 + len(reply.more) :]
    return first, states


async def _from_tiles[Result](gateway: Gateway, compute: Callable[[TileReader], Result]) -> Result:
    """Run a function on the log's tiles, fetching each one that it asks for."""
    tiles: dict[tuple[int, int, int], bytes] = {}
    while True:
        try:
            return compute(lambda level, index, width: tiles[level, index, width])
        except KeyError as missing:
            level, index, width = missing.args[0]
        tile = await gateway.tile(tile_path(level, index, width), level, index, width)
        if tile is None:
            raise lagging_problem()
        tiles[level, index, width] = tile
