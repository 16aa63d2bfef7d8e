"""Keeps an incident in a queue in memory when the outbox cannot store it, so that a gateway still hears of it."""

from comity._api.client.sender.files import key_of
from comity._api.client.sender.queue import Queue
from comity._ledger.statement import Statement, parse_statement


def pending_twin(spare: Queue, incident: Statement) -> Statement:
    """Return the equal incident that still waits, or else this one. A program repeats a call that has raised."""
    for entry in spare.pending() if key_of(incident) is None else ():
        if (entry.sub, parse_statement(entry.raw).payload) == (incident.sub, incident.payload):
            return spare.statement(entry)
    return incident


def hold_in_memory(spare: Queue, incident: Statement, cause: OSError, *, is_own: bool) -> OSError:
    """Queue the incident, and return the error for a caller that cannot wait until the ledger has it."""
    spare.forbid_reentry()
    spare.add(pending_twin(spare, incident), is_own=is_own)
    text = f"{cause.strerror or cause}; the incident is only in memory, and is sent first while the program runs"
    return OSError(cause.errno, text) if cause.errno else OSError(text)
