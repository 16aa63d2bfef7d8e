"""Converts a participant to the JSON view that the gateway returns."""

from comity._contracts.kernel.notes import notes_of, notes_view
from comity._contracts.kernel.plain_view import hex_view
from comity._contracts.registry.record import Participant
from comity._contracts.view_types.participant import ParticipantView


def participant_view(record: Participant) -> ParticipantView:
    view: ParticipantView = {
        "id": record.id,
        "authority": record.authority,
        "country": record.country,
        "roles": list(record.roles),
        "description": record.description,
        "enrolled": {"by": record.enrolled_by, "time_ms": record.enrolled_ms, "statement": hex_view(record.statement)},
        "keys": [
            {
                "kid": key.kid.hex(),
                "alg": key.alg,
                "cose_key": key.cose_key.hex(),
                "valid_from_ms": key.valid_from_ms,
                "valid_until_ms": key.valid_until_ms,
                "state": key.state,
                "since_ms": key.since_ms,
                "by": key.by,
                "statement": hex_view(key.statement),
            }
            for key in record.keys
        ],
        "flagged": record.flagged,
        "post": record.post or None,
    }
    if record.document_kinds:
        view["document_kinds"] = list(record.document_kinds)
    if record.steps:
        view["steps"] = list(record.steps)
    if record.notes:
        view["notes"] = notes_view(notes_of(record.notes), f"registry/{record.id}")
    return view
