"""The mapping from escort events to EPCIS events.

An event without a row is exported with the step `other`, so that events of later contract versions are not omitted.

## Events

The table gives each event's ordinary disposition, which changes in these cases:

- It is `non_conformant` if the statement led to a finding or a breach, or names seized, destroyed or lost goods. Such
  an `accept` shows no transfer of possession.
- After a movement was aborted or has returned, `unavailable` or `returned` replaces `in_progress` and `available`.
- A held truck is never `in_transit`.
"""

from dataclasses import dataclass

OBSERVE, ADD, DELETE = "OBSERVE", "ADD", "DELETE"
OBJECT, AGGREGATION, ASSOCIATION, TRANSACTION = (
    "ObjectEvent",
    "AggregationEvent",
    "AssociationEvent",
    "TransactionEvent",
)
# The source of an event's location: the exit post, the entry post, the statement's fix, or none.
EXIT, ENTRY, FIX, NOWHERE = "exit post", "entry post", "the fix, if there is one", ""


@dataclass(frozen=True, slots=True)
class EventMapping:
    """The EPCIS type, action, business step and disposition for one escort event."""

    event_type: str
    action: str
    step: str
    disposition: str
    where: str = NOWHERE
    note: str = ""


ROWS: dict[str, EventMapping] = {
    "plan": EventMapping(
        TRANSACTION, ADD, "staging_outbound", "reserved", NOWHERE, "the movement begins: MRN, UCRs, containers"
    ),
    "load": EventMapping(AGGREGATION, ADD, "loading", "in_progress", NOWHERE, "containers onto the vehicle; its mass"),
    "seal": EventMapping(
        ASSOCIATION,
        ADD,
        "installing",
        "container_closed",
        NOWHERE,
        "the seals, in one event for each container or load compartment",
    ),
    "start": EventMapping(OBJECT, OBSERVE, "departing", "in_transit"),
    "refuse_start": EventMapping(TRANSACTION, DELETE, "other", "available", NOWHERE, "the plan is cancelled"),
    "position": EventMapping(
        OBJECT, OBSERVE, "transporting", "in_transit", FIX, "speed; for a batch, its hash and times"
    ),
    "reach_border": EventMapping(
        OBJECT, OBSERVE, "arriving", "in_transit", EXIT, "one from the truck, one from the gate"
    ),
    "offer": EventMapping(
        OBJECT, OBSERVE, "inspecting", "in_transit", EXIT, "mass and seals as the departure side read them"
    ),
    "accept": EventMapping(
        OBJECT, OBSERVE, "accepting", "in_transit", ENTRY, "possession passes; mass and seals as read"
    ),
    "accept_with_differences": EventMapping(
        OBJECT, OBSERVE, "inspecting", "non_conformant", ENTRY, "mass and seals as read"
    ),
    "refuse_handover": EventMapping(OBJECT, OBSERVE, "inspecting", "non_conformant", ENTRY),
    "turn_back": EventMapping(OBJECT, OBSERVE, "void_shipping", "returned", EXIT),
    "resolve": EventMapping(
        OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "possession passes when both sides agree to the handover"
    ),
    "arrive": EventMapping(OBJECT, OBSERVE, "arriving", "in_progress", FIX),
    "unload": EventMapping(AGGREGATION, DELETE, "unloading", "available", NOWHERE, "non_conformant unless as declared"),
    "discrepancy": EventMapping(OBJECT, OBSERVE, "inspecting", "non_conformant"),
    "recover": EventMapping(OBJECT, OBSERVE, "holding", "unavailable"),
    "discharge": EventMapping(TRANSACTION, DELETE, "other", "available", NOWHERE, "the guarantee is released"),
    "incident": EventMapping(
        OBJECT,
        OBSERVE,
        "holding",
        "in_progress",
        FIX,
        "sensor_reporting if the movement continues, non_conformant if the goods are lost",
    ),
    "resume": EventMapping(
        OBJECT, OBSERVE, "departing", "in_transit", NOWHERE, "and the seals and containers that changed"
    ),
    "abort": EventMapping(OBJECT, OBSERVE, "void_shipping", "unavailable"),
    "resolve_overdue": EventMapping(
        OBJECT, OBSERVE, "inspecting", "in_transit", NOWHERE, "unavailable unless the movement continues"
    ),
    "forward": EventMapping(
        OBJECT, OBSERVE, "departing", "in_transit", NOWHERE, "continues to a third country, still sealed"
    ),
    "release_loaded": EventMapping(OBJECT, OBSERVE, "inspecting", "available", NOWHERE, "the goods stay on the truck"),
    "send_back": EventMapping(
        OBJECT, OBSERVE, "departing", "returned", NOWHERE, "on its way back; possession has not passed"
    ),
    "take_back": EventMapping(
        OBJECT, OBSERVE, "accepting", "returned", EXIT, "possession passes back; mass and seals as read"
    ),
    "reroute": EventMapping(OBJECT, OBSERVE, "inspecting", "in_transit", NOWHERE, "the border posts change"),
    "control": EventMapping(OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "non_conformant with findings"),
    "seen": EventMapping(OBJECT, OBSERVE, "inspecting", "in_progress", FIX, "what a gate or an officer saw"),
    "undo": EventMapping(OBJECT, OBSERVE, "other", "in_progress", NOWHERE, "the previous decision is undone"),
    "give_up": EventMapping(OBJECT, OBSERVE, "void_shipping", "unavailable", NOWHERE, "after long inactivity"),
    "read": EventMapping(OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "mass and seals as read"),
    "answer": EventMapping(OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "the numbers of the findings"),
    "amend": EventMapping(
        OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "and the seals and containers that changed"
    ),
    "consent": EventMapping(OBJECT, OBSERVE, "accepting", "in_progress", NOWHERE, "possession passes to the signer"),
    "rule": EventMapping(
        OBJECT, OBSERVE, "inspecting", "in_progress", NOWHERE, "the second signature has the ruled result and time"
    ),
    "note": EventMapping(OBJECT, OBSERVE, "other", "in_progress"),
    "retract_note": EventMapping(OBJECT, OBSERVE, "other", "in_progress"),
    "end": EventMapping(
        OBJECT, OBSERVE, "void_shipping", "unavailable", NOWHERE, "each result has the row of its special case"
    ),
    "free_documents": EventMapping(OBJECT, OBSERVE, "other", "returned"),
}
OTHER = EventMapping(OBJECT, OBSERVE, "other", "in_progress")
