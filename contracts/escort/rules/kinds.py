"""The kinds of steps.

A record holds them as plain text, because the canonical encoder accepts no subclass of `str`. Members compare equal
to that text, and are converted where a step is created.
"""

from enum import StrEnum, auto


class StepKind(StrEnum):
    """What a step of the timeline did (`Step.what`)."""

    PLANNED = auto()
    LOADED = auto()
    SEALED = auto()
    STARTED = auto()
    CANCELLED = auto()
    TRUCK_AT_BORDER = auto()
    GATE_AT_BORDER = auto()
    OFFERED = auto()
    OFFER_LAPSED = auto()
    OFFER_WITHDRAWN = auto()
    HANDOVER_REFUSED = auto()
    DISPUTED = auto()
    HANDED_OVER = auto()
    RETURNED = auto()
    ARRIVED = auto()
    PARTLY_UNLOADED = auto()
    UNLOADED = auto()
    FORWARDED = auto()
    RELEASED_LOADED = auto()
    DISCREPANCY = auto()
    RECOVERY = auto()
    DISCHARGED = auto()
    SENT_BACK = auto()
    TAKEN_BACK = auto()
    HELD = auto()
    RESUMED = auto()
    OWN_HOLD_LIFTED = auto()
    ABORTED = auto()
    LATE = auto()
    EXTENDED = auto()
    UNDONE = auto()
    FOUND = auto()
    ANSWERED = auto()
    AMENDED = auto()
    REROUTED = auto()
    CONSENTED = auto()
    RULED = auto()
    BREACHES_LIFTED = auto()
    DOCUMENTS_FREED = auto()
