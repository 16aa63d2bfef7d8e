"""Calls of release 0.1.0 whose arguments changed in 0.2.0.

Imported with the first top-level package of 0.1.0, so that other programs pay nothing. Each adapter takes the current
function and then the released arguments. Imports are local: an adapter must not load what its caller has not installed.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from comity.compat._aliases import adapts

_Current = Callable[..., Any]


def _always(_arguments: dict[str, Any]) -> bool:
    return True


# Clients

_CONTRACT_OF_COLLECTION = {"declarations": "declaration", "movements": "escort", "participants": "registry"}


@adapts("comity._api.client.request_driver:RequestDriver.record")
def _driver_record(current: _Current, self: Any, collection: str, name: str) -> Any:
    return current(self, collection, _CONTRACT_OF_COLLECTION.get(collection, collection.rpartition("/")[2]), name)


@adapts("comity._api.client.exchange:receipt_of")
def _receipt_of(_current: _Current, document: Any) -> Any:
    from comity._api.client.responses import parse_receipt

    return parse_receipt(document)


@adapts("comity._nodes.cli.participant:private_key")
def _private_key(current: _Current, path: Any) -> Any:
    return current(path)


# Gateways


@adapts("comity._api.gateway.records.lookup:movement_identifiers")
def _movement_identifiers(current: _Current, record: Any, caller: Any, declarations: Any) -> Any:
    visible = {
        key: each
        for key, each in declarations.items()
        if caller.sees_all or caller.id in (each.declarant, each.carrier)
    }
    return current(record, visible)


@adapts("comity._api.gateway.upstream.pool:ValidatorPool.dwell")
def _pool_dwell(current: _Current, self: Any, post: str, first_day: int, last_day: int, size: int) -> Any:
    from comity._api.proto.validator_pb2 import DwellQuery

    return current(self, DwellQuery(post=post, first_day=first_day, last_day=last_day, size=size))


@adapts("comity._api.gateway.upstream.submission:SubmissionBatch.__init__")
def _batch(current: _Current, self: Any, pool: Any, statements: Any, *, until_final: bool) -> None:
    current(self, pool, statements, pool.streams.submit, until_final=until_final)


@adapts("comity._api.gateway.models.network:EndingDocument.__init__", when=_always)
def _ending_document(current: _Current, self: Any, *, what: str, ends_ms: int, within_days: int) -> None:
    current(self, what=what, code="", whose="", ends_ms=ends_ms, within_days=within_days)


@adapts("comity._api.gateway.models.records:FoundRecord.__init__", when=_always)
def _found_record(current: _Current, self: Any, **fields: Any) -> None:
    current(self, **{"began_ms": None, "since_ms": None, **fields})


@adapts("comity._api.gateway.models.network:NetworkStatus.__init__", when=_always)
def _network_status(current: _Current, self: Any, **fields: Any) -> None:
    current(self, **{"state_code": "ready" if fields.get("ready") else "unknown", "unreachable": [], **fields})


def _plain_request() -> Any:
    from starlette.requests import Request

    return Request({"type": "http", "headers": []})


@adapts(
    "comity._api.gateway.routes.proofs.certificates:get_certificate", when=lambda given: isinstance(given["mrn"], str)
)
def _get_certificate(current: _Current, mrn: str, gateway: Any, caller: Any, declarations: bool = True) -> Any:
    return current(_plain_request(), mrn, gateway, caller, declarations)


@adapts("comity._api.gateway.routes.proofs.proofs:get_participant_status_proof")
def _get_participant_status_proof(current: _Current, id: str, gateway: Any, caller: Any) -> Any:
    return current(_plain_request(), id, gateway, caller)


@adapts(
    "comity._api.gateway.routes.records.records:list_movements",
    when=lambda given: not isinstance(given.get("cursor"), bool),
)
def _list_movements(
    current: _Current,
    gateway: Any,
    caller: Any,
    state: Any = None,
    carrier: str = "",
    cursor: str | None = None,
    limit: int | None = None,
) -> Any:
    return current(gateway, caller, state, carrier, cursor=cursor, limit=limit)


@adapts(
    "comity._api.gateway.routes.reports.statistics:get_dwell_times",
    when=lambda given: isinstance(given.get("post", ""), str),
)
def _get_dwell_times(
    current: _Current,
    gateway: Any,
    caller: Any,
    post: str = "",
    first: Any = None,
    to: Any = None,
    size: int | None = None,
) -> Any:
    from comity._api.gateway.routes.reports.statistics import requested_period

    return current(gateway, caller, requested_period(post, first, to, size=size))


# Contracts and audits


@adapts("comity._contracts.kernel.parameters:Parameters.__init__")
def _parameters(
    current: _Current,
    self: Any,
    iat_skew_soft_s: int,
    iat_skew_hard_s: int,
    mass_tolerance_permille: int,
    mass_tolerance_g: int,
    offer_lapse_s: int,
    leg_limit_s: int,
    corridor_m: int,
    proposal_lapse_s: int,
    effect_lead_blocks: int,
    pass_minutes: int,
    late_report_s: int,
    posts: frozenset[str],
) -> None:
    given = {name: value for name, value in locals().items() if name not in ("current", "self")}
    from dataclasses import fields

    from comity._contracts.kernel.parameters import KEYS, parameters_of

    defaults = parameters_of((None,) * len(KEYS))
    current(self, **{each.name: given.get(each.name, getattr(defaults, each.name)) for each in fields(defaults)})


@adapts("comity._ledger.audit.replay:ReplayCheck.__init__")
def _replay_check(current: _Current, self: Any, replay: Any, faults: Any, joined: Any = ()) -> None:
    from comity._ledger.audit.state import AuditState

    current(self, replay, faults, joined, AuditState())


# Validators


@adapts(
    "comity._nodes.validator.finality.extra_cosignatures:CosignatureDraft.__init__",
    when=lambda given: isinstance(given.get("further"), dict),
)
def _draft(
    current: _Current,
    self: Any,
    checkpoint: Any,
    body: str,
    lines: Any,
    signed: Any,
    begun_s: float,
    told_s: float | None = None,
    further: Any = None,
) -> None:
    current(self, checkpoint, body, lines, signed, begun_s, told_s, further=further)


@adapts("comity._nodes.validator.finality.extra_cosignatures:ExtraCosignatureCollector.__init__")
def _further(current: _Current, self: Any, name: str, chain: Any, store: Any, policy: Any, key: Any) -> None:
    current(self, name, chain, store, policy, key)


@adapts("comity._nodes.validator.finality.extra_cosignature_exchange:ExtraCosignatureExchange.receive")
def _further_exchange_receive(current: _Current, self: Any, size: int, root: bytes, lines: Any) -> None:
    current(self, "", size, root, lines)


@adapts("comity._nodes.validator.finality.extra_cosignature_exchange:make_extra_cosignature_exchange")
def _further_exchange(
    current: _Current, config: Any, identity: Any, chain: Any, store: Any, environment: Any, transport: Any
) -> Any:
    if identity.further_policy is None:
        return None
    return current(
        config, identity, chain, store, environment, transport, lambda: identity.further_policy, lambda: identity.policy
    )


@adapts(
    "comity._nodes.validator.membership.identity:ValidatorIdentity.__init__",
    when=lambda given: not isinstance(given.get("ml_dsa_key", ()), tuple),
)
def _identity(
    current: _Current,
    self: Any,
    genesis: Any,
    genesis_raw: bytes,
    network: bytes,
    policy: Any,
    cosigner_key: Any,
    log_key: Any,
    log_key_next: Any,
    cas: Any,
    membership: Any,
    notes: Any,
    further_policy: Any = None,
    ml_dsa_key: Any = None,
) -> None:
    keys = (cosigner_key, log_key, log_key_next)
    further_keys = () if ml_dsa_key is None else (ml_dsa_key,)
    current(self, genesis, genesis_raw, network, policy, *keys, cas, membership, notes, further_policy, further_keys)


def _ml_dsa_key(identity: Any) -> Any:
    from comity._ledger.tlog.cosignature import MlDsaCosigner

    return next((key for key in identity.further_keys if isinstance(key, MlDsaCosigner)), None)


adapts("comity._nodes.validator.membership.identity:ValidatorIdentity.ml_dsa_key")(property(_ml_dsa_key))


@adapts("comity._nodes.validator.storage.open_stores:Stores.__init__")
def _stores(
    current: _Current, self: Any, ledger: Any, records: Any, log_index: Any, chain: Any, order: Any, roster: Any
) -> None:
    from comity._nodes.validator.indexes.state_lists import StateLists

    current(self, ledger, records, log_index, chain, order, roster, StateLists(ledger, chain, records))


@adapts("comity._nodes.validator.intake.service:ValidatorService.__init__")
def _validator_service(
    current: _Current,
    self: Any,
    chain: Any,
    submissions: Any,
    following: Any,
    records: Any,
    log_index: Any,
    status: Any,
    directory: Any,
    changes: Any,
    reads: Any,
    proving: Any,
    reading: Any,
) -> None:
    from comity._ledger.store.interface import MemoryStore
    from comity._nodes.validator.indexes.state_lists import StateLists

    async def nothing_waits() -> None:
        return

    # Release 0.1.0 kept no lists. Empty ones answer that they are incomplete.
    lists = StateLists(MemoryStore(), chain, records)
    parts = (chain, submissions, following, records, log_index, status, directory, changes, reads, proving, reading)
    current(self, *parts, lists, nothing_waits)
