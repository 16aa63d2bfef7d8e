"""Selects the declarations and documents of a movement that a caller's crossing certificate has."""

import asyncio
from collections.abc import Mapping, Sequence

from comity._api.documents.certificates.builder import (
    freeing_keys,
    related_keys,
    states_that_fit,
    without_lists_of_others,
    without_needless_freeings,
)
from comity._api.gateway.access.certificate_evidence import CertificateEvidence
from comity._api.gateway.access.viewers import Principal, Viewers
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents.record import document_readers, load_document
from comity._contracts.proofs.certificate import ProvenState
from comity._contracts.verdict.remarks import document_row_keys

States = Mapping[str, bytes | None]


async def fetch_related(gateway: Gateway, movements: Sequence[Movement]) -> States:
    """Return all records that the verdicts on these movements rest on, whoever may see them."""

    def read(state: StateView) -> States:
        return {key: state.get(key) for movement in movements for key in related_keys(movement, state)}

    return await evaluate_on_snapshot(gateway, read)


async def permitted_keys(
    gateway: Gateway, caller: Principal, movements: Sequence[Movement], states: States
) -> list[set[str]]:
    """Return, for each movement, the keys of `states` that the caller may be given in its certificate.

    They include its lists of documents and its exports' freeings, which must still pass `included_states`.
    """
    readable = await readable_keys(gateway, caller, states)
    evidence = CertificateEvidence(states, caller.id, readable)
    adds_evidence = gateway.config.certificate_evidence and not caller.sees_all
    permitted = []
    for movement in movements:
        added = evidence.keys_for(movement) if adds_evidence else ()
        permitted.append({*readable, *added, *document_row_keys(movement.plan.mrn), *freeing_keys(movement)})
    return permitted


def included_states(caller: Principal, movement: Movement, permitted: Sequence[ProvenState]) -> tuple[ProvenState, ...]:
    """Leave out a list that names a hidden record, and whatever a certificate has no room for."""
    permitted = without_needless_freeings(movement, permitted)
    return states_that_fit(permitted if caller.sees_all else without_lists_of_others(movement.plan.mrn, permitted))


async def shown_records(
    gateway: Gateway, caller: Principal, movements: Sequence[Movement], assumed: States | None = None
) -> list[States]:
    """Return, for each movement, the related records that the caller's certificate would have, without proofs."""
    related = {**await fetch_related(gateway, movements), **(assumed or {})}
    shown: list[States] = []
    for movement, permitted in zip(movements, await permitted_keys(gateway, caller, movements, related), strict=True):
        # A certificate from before `escort` 4 has no related records.
        keys = related_keys(movement, related) if movement.timeline else []
        unproven = [(key, related[key], b"") for key in keys if key in permitted]
        shown.append({key: value for key, value, _ in included_states(caller, movement, unproven)})
        await asyncio.sleep(0)  # a page of a large lot must not delay other requests
    return shown


async def readable_keys(gateway: Gateway, caller: Principal, states: States) -> set[str]:
    """Return the keys of the declarations and documents that the caller may read at their own routes."""
    if caller.sees_all:
        return set(states)
    working = WorkingSet(states)
    declarations = {}
    viewers = {}
    for key in states:
        contract, _, subject = key.partition("/")
        if contract == "declaration" and (declaration := load_declaration(working, subject)):
            declarations[key] = declaration
        elif contract == "document" and (document := load_document(working, subject)):
            viewers[key] = Viewers(document_readers(document))
    of_declarations = await gateway.access.declarations_viewers(list(declarations.values()))
    viewers.update(zip(declarations, of_declarations, strict=True))
    return {key for key, who in viewers.items() if who.include(caller)}
