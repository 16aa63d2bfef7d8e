"""Converts a participant to the JSON view that the gateway returns."""

from __future__ import annotations

from comity.contracts.kernel.notes import notes_of, notes_view
from comity.contracts.kernel.plain_view import View, hex_view
from comity.contracts.registry.record import Participant


def participant_view(record: Participant) -> View:
    return {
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
        **({"document_kinds": list(record.document_kinds)} if record.document_kinds else {}),
        **({"notes": notes_view(notes_of(record.notes))} if record.notes else {}),
    }
