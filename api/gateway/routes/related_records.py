"""Selects the rows and records about a movement's declarations and documents that a caller's certificate has."""

import asyncio
from collections.abc import Sequence
from typing import cast

from comity._api.documents.certificates.builder import Contents, related_states
from comity._api.gateway.access.viewers import Principal, Viewers
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot
from comity._contracts.declaration.record import Declaration, declaration_key, decode_declaration, load_declaration
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents.record import document_readers, load_document
from comity._contracts.standing import rows
from comity._contracts.verdict.standings import States


class _RecordingState:
    """Keeps what was read, so that the choice can be made again without asking the validators."""

    def __init__(self, state: StateView, known: States) -> None:
        self._state = state
        self.values = dict(known)

    def get(self, key: str) -> bytes | None:
        if key not in self.values:
            self.values[key] = self._state.get(key)
        return self.values[key]


async def shown_records(
    gateway: Gateway, caller: Principal, movements: Sequence[Movement], contents: Contents = Contents.DISPLAYS
) -> list[States]:
    """Return, for each movement, the rows and records that the caller's certificate would have, without proofs."""
    # These come first, because a trip that seems to lack its row would ask for the whole records of its lot.
    trip_keys = [rows.trip_key(each.plan.mrn) for each in movements]
    trip_rows: States = dict.fromkeys(trip_keys) | await gateway.pool.records(trip_keys)

    def read(state: StateView) -> States:
        recording = _RecordingState(state, trip_rows)
        for movement in movements:
            related_states(movement, recording, contents)
            for ucr in movement.came_with():  # it names the export's readers
                recording.get(rows.excerpt_key(ucr))
        return recording.values

    everything = await evaluate_on_snapshot(gateway, read)
    may_read = None if caller.sees_all else (await _readable_keys(gateway, caller, everything)).__contains__
    shown: list[States] = []
    for movement in movements:
        shown.append(related_states(movement, everything, contents, caller.id, may_read))
        await asyncio.sleep(0)  # a page of a large lot must not delay other requests
    return shown


async def _readable_keys(gateway: Gateway, caller: Principal, states: States) -> set[str]:
    """Return the keys of the declarations and documents that the caller may read at their own routes."""
    working = WorkingSet(states)
    declarations = {}
    viewers = {}
    for key, raw in states.items():
        if raw and key.startswith((declaration_key(""), rows.excerpt_key(""))):
            if key.startswith(rows.DISPLAY):
                declaration = decode_declaration(rows.decode_row(rows.Excerpt, raw).record)
            else:
                declaration = cast(Declaration, load_declaration(working, key.partition("/")[2]))  # which is cached
            declarations[declaration_key(declaration.ucr)] = declaration
        elif key.startswith("document/") and (document := load_document(working, key.partition("/")[2])):
            viewers[key] = Viewers(document_readers(document))
    of_declarations = await gateway.access.declarations_viewers(list(declarations.values()))
    viewers.update(zip(declarations, of_declarations, strict=True))
    return {key for key, who in viewers.items() if who.include(caller)}
