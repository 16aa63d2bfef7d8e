"""The table of version 4."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.document.history import v3
from comity._contracts.document.rules.issuing import no_open_note_is_left_behind
from comity._contracts.document.rules.notes import note
from comity._contracts.document.rules.presenting import (
    no_stopped_document_is_displaced,
    recording_presenter,
    sender_keeps_to_its_share,
)
from comity._contracts.kernel.machine import Transition

_GUARDS = {
    "issue": (no_open_note_is_left_behind, sender_keeps_to_its_share),
    "present": (no_stopped_document_is_displaced, sender_keeps_to_its_share),
}


def _upgraded(event: str, row: Transition) -> Transition:
    if event in _GUARDS:
        return replace(row, guards=(*row.guards, *_GUARDS[event]), effect=recording_presenter(row.effect))
    return replace(row, effect=note) if event == "note" else row


DOCUMENT_4 = replace(
    v3.DOCUMENT_3,
    version=4,
    machines=tuple(
        replace(machine, transitions={key: _upgraded(key[1], row) for key, row in machine.transitions.items()})
        for machine in v3.DOCUMENT_3.machines
    ),
)
