"""Writes a movement as an EPCIS 2.0 document in JSON-LD, with one or more events for each ledger entry.

## Fields

The export is valid under GS1's JSON Schema, and uses the Core Business Vocabulary (CBV) 2.0. Every copy of the ledger
gives the same bytes, and a later export only adds events at the end. Each statement about the movement gives at least
one event, and so does an inspection that found something. A missed deadline gives none.

| field | value |
| --- | --- |
| `eventID` | the hash id of CBV 2.0 section 8.9 |
| `eventTime` | the signer's UTC time: of the position, the batch's end or the signature |
| `recordTime` | the block time; not part of the id |
| `bizTransactionList` | the MRN and UCRs |
| `epcList`, `parentID`, `childEPCs` | `urn:comity:vehicle:…`, `urn:epc:id:bic:…` for containers, `urn:comity:seal:…` |
| `readPoint` | a `geo` URI, or `urn:comity:place:` and the UN/LOCODE |
| `sensorElementList` | mass (`GRM`), speed in mm/s (`C16`), a batch's count and hash |
| `sourceList`, `destinationList` | the liable party before and after the handover |
| `comity:entry`, `comity:statement` | log index and statement id, for fetching a proof |
| `comity:issuer`, `comity:authority` | the signer and its side |
| `comity:voids` | the earlier statements that this one has undone or replaced |
| `comity:custody`, `comity:liable` | custody and liability after the event |
| `comity:removed` | goods that left the vehicle early, each as UCR, fate and mass: `KZ-1 seized 5000000 g` |
| `comity:account` | the account that a joint ruling states, in the same form, once both sides have signed |

The extensions' prefix `comity` stands for `urn:comity:epcis:`. No GS1 keys are used.

Comity's `eventID` matches the examples that the authors of the hash algorithm publish. Their Python program, version
1.9.3, sorts some lists differently, and so computes another id for events with those lists.
"""

import json
from collections.abc import Iterable, Mapping
from typing import Any, cast

from comity._api.documents.formats.epcis import names
from comity._api.documents.formats.epcis.crossing import MovementTracker, new_seals
from comity._api.documents.formats.epcis.hashing import ORDER, event_hash_id
from comity._api.documents.formats.epcis.mapping import (
    AGGREGATION,
    ASSOCIATION,
    DELETE,
    ENTRY,
    EXIT,
    FIX,
    OBJECT,
    OBSERVE,
    OTHER,
    ROWS,
    TRANSACTION,
    EventMapping,
)
from comity._api.documents.history import History, RecordedStatement
from comity._contracts.escort.incidents import ABORTED, INCIDENTS, SAME
from comity._contracts.escort.lane_steps import is_for_figures
from comity._contracts.escort.special_cases import specific_kind
from comity._contracts.escort.timeline import Finding

CONTEXT = "https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld"
SCHEMA_VERSION = "2.0"
MEDIA_TYPE = "application/vnd.gs1.epcis+json"
CONTRACT = "escort"
NAMESPACES = {names.PREFIX: names.NAMESPACE}
MILLIMETRE_A_SECOND = "C16"  # UN/ECE Recommendation 20
GRAM = "GRM"

Event = dict[str, Any]
_DISPOSITION_OF_STATE = {"held": "non_conformant", "disputed": "non_conformant", "sent_back": "returned"}
_DISPOSITION_OF_EARLY_END = {"aborted": "unavailable", "returned": "returned"}
_GONE = ("seized", "destroyed", "lost")
# The business step and disposition for each result of a joint ruling.
_RULED = {
    "departing": ("inspecting", "in_transit"),
    "handed_over": ("accepting", "in_transit"),
    "delivered": ("receiving", "available"),
    "returned": ("void_shipping", "returned"),
    "lost": ("void_shipping", "unavailable"),
}


def movement_events(mrn: str, history: History) -> list[Event]:
    """Return the EPCIS events of a movement, in log order."""
    crossing = MovementTracker(history)
    events: list[Event] = []
    # An inspection's result is an entry about a document, and holds the truck all the same.
    unsigned = [each for each in (history.timeline.findings if history.timeline else ()) if each.statement is None]
    for recorded in history.entries:
        while unsigned and unsigned[0].recorded_ms < recorded.block_time_ms:
            events.append(_finding_event(mrn, crossing, unsigned.pop(0)))
        contract, _, name = specific_kind(recorded.statement.kind, recorded.statement.payload).partition(".")
        if contract != CONTRACT:
            continue
        payload = cast(dict[str, Any], recorded.statement.payload)
        before = (crossing.custody, crossing.liable, crossing.vehicle, crossing.containers)
        seals = dict(crossing.seals)
        crossing.take(name, recorded, payload)
        builder = _EventBuilder(mrn, crossing, recorded, payload)
        events += [_with_id(event) for event in builder.events(name, before, seals)]
    return events + [_finding_event(mrn, crossing, each) for each in unsigned]


def _finding_event(mrn: str, crossing: MovementTracker, finding: Finding) -> Event:
    event = {
        "type": OBJECT,
        "eventTime": names.time(finding.happened_ms),
        "recordTime": names.time(finding.recorded_ms),
        "eventTimeZoneOffset": "+00:00",
        "epcList": _epc_list(crossing),
        "action": OBSERVE,
        "bizStep": "inspecting",
        "disposition": "non_conformant",
        "bizTransactionList": _transactions(mrn, crossing.declarations),
        f"{names.PREFIX}:authority": finding.authority,
        f"{names.PREFIX}:custody": crossing.custody,
        f"{names.PREFIX}:findings": [finding.text()],
    }
    return _with_id(event)


def _transactions(mrn: str, declarations: Iterable[str]) -> list[dict[str, str]]:
    references = [("mrn", mrn), *(("ucr", ucr) for ucr in declarations)]
    return [{"type": names.urn("btt", kind), "bizTransaction": names.urn(kind, number)} for kind, number in references]


def _epc_list(crossing: MovementTracker) -> list[str]:
    vehicle = [names.urn("vehicle", crossing.vehicle)] if crossing.vehicle else []
    return vehicle + [names.container(number) for number in crossing.containers]


def movement_document(mrn: str, history: History) -> bytes:
    """Return the complete EPCIS document of a movement, as UTF-8 JSON."""
    document = {
        "@context": [CONTEXT, {names.PREFIX: names.NAMESPACE}],
        "id": names.urn("movement", f"{mrn}/{history.size}"),
        "type": "EPCISDocument",
        "schemaVersion": SCHEMA_VERSION,
        "creationDate": names.time(history.time_ms),
        "epcisBody": {"eventList": movement_events(mrn, history)},
    }
    return (json.dumps(document, ensure_ascii=False, indent=2) + "\n").encode()


def _with_id(event: Event) -> Event:
    """Add the event's id, and sort its fields into the EPCIS order."""
    first = ("type", "eventID", "eventTime", "recordTime")
    complete = {**event, "eventID": event_hash_id(event, NAMESPACES)}
    ordered = [*first, *(name for name in ORDER if name not in first)]
    known = {name: complete[name] for name in ordered if name in complete}
    return {**known, **{name: value for name, value in complete.items() if name not in known}}


class _EventBuilder:
    """Builds the EPCIS events for one ledger entry."""

    def __init__(
        self, mrn: str, crossing: MovementTracker, recorded: RecordedStatement, payload: Mapping[str, Any]
    ) -> None:
        self._mrn = mrn
        self._crossing = crossing
        self._recorded = recorded
        self._payload = payload
        timeline, own = crossing.timeline, recorded.statement.id
        self._steps = [each for each in (timeline.steps if timeline else ()) if each.statement == own]
        self._findings = [each for each in (timeline.findings if timeline else ()) if each.statement == own]
        self._breaches = [each for each in (timeline.breaches if timeline else ()) if each.statement == own]

    def events(
        self, name: str, before: tuple[str, str, str, tuple[str, ...]], seals: Mapping[str, str]
    ) -> Iterable[Event]:
        """Yield the events. `before` is custody, liability, vehicle and containers before this entry, as is `seals`."""
        is_no_reading = self._payload.get("passage", {}).get("kept_back") or is_for_figures(self._payload)
        if name == "read" and is_no_reading and not self._findings:
            return  # nothing was observed, and the disposition of a held truck stands
        row = ROWS.get(name, OTHER)
        custody, liable, vehicle, containers = before
        step, disposition = self._step(name, row)
        if disposition == "in_transit":  # the kind of event suggests it, and the record may know better
            disposition = _DISPOSITION_OF_STATE.get(self._crossing.state, disposition)
        if disposition in ("in_progress", "available"):
            disposition = _DISPOSITION_OF_EARLY_END.get(self._crossing.early_end, disposition)
        goods = self._goods(name)
        if disposition in ("in_progress", "available", "in_transit") and any(fate in _GONE for _, _, fate, _ in goods):
            disposition = "non_conformant"
        event = self._common(row, step, disposition)
        for field, ucr, fate, mass_g in goods:
            event.setdefault(f"{names.PREFIX}:{field}", []).append(f"{ucr} {fate} {mass_g} g")
        if row.event_type == TRANSACTION:
            yield {**event, "epcList": _epc_list(self._crossing)}
        elif name == "unload" and self._is_partial_unloading():  # the containers stay on the vehicle
            yield {**event, "type": OBJECT, "action": OBSERVE, "epcList": _epc_list(self._crossing)}
        elif row.event_type == AGGREGATION:
            yield from self._aggregated(event, row, containers or self._crossing.containers)
        elif row.event_type == ASSOCIATION and not self._new_seals():  # a load that cannot be sealed
            yield {**event, "type": OBJECT, "action": OBSERVE, "epcList": _epc_list(self._crossing)}
        elif row.event_type == ASSOCIATION:
            yield from self._sealed(event, self._new_seals(), row.action)
        else:
            passed = custody and (custody, liable) != (self._crossing.custody, self._crossing.liable)
            yield {**event, "epcList": _epc_list(self._crossing), **(self._possession(liable) if passed else {})}
        if name == "unload" and seals:
            yield from self._sealed(self._common(row, "removing", "container_open"), seals, DELETE)
        if name in ("unload", "send_back") and self._new_seals():
            yield from self._sealed(self._common(row, "installing", "container_closed"), self._new_seals(), _ON.action)
        if name in ("resume", "amend"):
            yield from self._changed(row, vehicle, containers)

    def _goods(self, name: str) -> list[tuple[str, str, str, int]]:
        """Return the field, UCR, fate and mass of the goods that this entry removes or accounts for."""
        if name == "rule" and not self._steps:  # only proposed
            return []
        own = self._payload
        if self._recorded.statement.sub != self._mrn:  # a ruling on a list of movements
            own = next((each for each in own.get("also", ()) if each["mrn"] == self._mrn), {})
        return [
            (field, each["ucr"], each[fate], each["mass_g"])
            for field, fate in (("removed", "fate"), ("account", "status"))
            for each in own.get(field, ())
        ]

    def _is_partial_unloading(self) -> bool:
        """Return whether only some of the movement's declarations were unloaded."""
        unloaded = self._payload.get("declarations", self._crossing.declarations)
        return not set(unloaded) >= set(self._crossing.declarations)

    def _changed(self, row: EventMapping, vehicle: str, containers: tuple[str, ...]) -> Iterable[Event]:
        """Yield unloading, loading and sealing events for a change of vehicle, containers or seals."""
        crossing = self._crossing
        if (vehicle, containers) != (crossing.vehicle, crossing.containers):
            yield from self._aggregated(self._common(row, "unloading", "in_progress"), _OFF, containers, vehicle)
            yield from self._aggregated(self._common(row, "loading", "in_progress"), _ON, crossing.containers)
        if self._new_seals():
            yield from self._sealed(self._common(row, "installing", "container_closed"), self._new_seals(), _ON.action)

    def _step(self, name: str, row: EventMapping) -> tuple[str, str]:
        """Return the business step and disposition, which for some events depend on the payload."""
        payload = self._payload
        if self._findings or self._breaches:
            return "inspecting" if row.step == "accepting" else row.step, "non_conformant"
        if name == "rule" and self._steps:
            return _RULED[payload["result"]]
        if name == "unload" and not payload["as_declared"]:
            return row.step, "non_conformant"
        if name == "control" and payload.get("result") == "findings":
            return row.step, "non_conformant"
        if name == "resolve_overdue" and payload["decision"] != "continue":
            return row.step, "unavailable"
        if name == "resolve" and self._crossing.is_sent_home:
            return row.step, "returned"
        if name == "incident":
            consequence = INCIDENTS[payload["code"]].consequence if payload["code"] in INCIDENTS else ""
            if consequence == ABORTED:
                # The event lists the truck and its containers, which `destroying` would end too.
                return "holding", "non_conformant"
            if consequence == SAME:
                return "sensor_reporting", "in_transit"
        return row.step, row.disposition

    def _common(self, row: EventMapping, step: str, disposition: str) -> Event:
        statement, crossing, payload = self._recorded.statement, self._crossing, self._payload
        fix = payload.get("fix")
        batch = payload.get("batch")
        at_ms = fix["at_ms"] if fix else batch["until_ms"] if batch else statement.iat_s * 1000
        if statement.kind == "escort.rule" and self._steps:
            at_ms = self._steps[-1].happened_ms
        event: Event = {
            "type": row.event_type,
            "eventTime": names.time(at_ms),
            "recordTime": names.time(self._recorded.block_time_ms),
            "eventTimeZoneOffset": "+00:00",
            "action": row.action,
            "bizStep": step,
            "disposition": disposition,
            "bizTransactionList": _transactions(self._mrn, payload.get("declarations", crossing.declarations)),
        }
        where = self._where(row)
        event.update({"readPoint": {"id": where}} if where else {})
        reports = self._reports()
        if reports:
            event["sensorElementList"] = reports
        extension = {
            "entry": self._recorded.index,
            "statement": names.urn("statement", statement.id_hex),
            "kind": statement.kind,
            "issuer": names.urn("participant", statement.iss),
            "authority": crossing.authority_of(self._recorded),
            "custody": crossing.custody,
            "liable": names.urn("participant", crossing.liable) if crossing.liable else "",
            "incident": payload.get("code", ""),
            "reason": payload.get("reason", payload.get("note", "")),
            "decision": payload.get("decision", ""),
            "not_weighed": payload.get("not_weighed", ""),
            "unsealed": payload.get("unsealed", ""),
            "onward": " ".join(payload.get("onward", {}).values()),
            "seals": [f"{seal['id']} {seal['state']}" for seal in payload.get("seals", ()) if "state" in seal],
            "findings": [each.text() for each in self._findings] or list(map(str, payload.get("findings", ()))),
            "breaches": [f"{each.kind} {each.subject}".strip() for each in self._breaches],
            "voids": [names.urn("statement", each.hex()) for each in self._voided()],
        }
        event.update({f"{names.PREFIX}:{name}": value for name, value in extension.items() if value not in ("", [])})
        return event

    def _voided(self) -> list[bytes]:
        """Return the statements whose steps this one has made void. Their own events never change."""
        timeline, time_ms = self._crossing.timeline, self._recorded.block_time_ms
        steps = (
            timeline.steps if timeline and self._steps and self._steps[0].event in ("undo", "rule", "resolve") else ()
        )
        return [*dict.fromkeys(each.statement for each in steps if each.void == time_ms and each.statement)]

    def _where(self, row: EventMapping) -> str:
        fix = self._payload.get("fix")
        if fix is not None:
            return names.position(fix["latitude_udeg"], fix["longitude_udeg"])
        post = {EXIT: "exit_post", ENTRY: "entry_post", FIX: ""}.get(row.where, "")
        text = self._crossing.plan.get(post, "") if post else ""
        return names.place(text) if text else ""

    def _reports(self) -> list[dict[str, Any]]:
        """Return the sensor elements: the device, and its mass, speed or batch of fixes."""
        payload = self._payload
        device = {"deviceID": names.urn("participant", self._recorded.statement.iss)}
        reports: list[dict[str, Any]] = []
        if "mass_g" in payload:
            reports.append({"type": "Mass", "value": payload["mass_g"], "uom": GRAM})
        fix, batch = payload.get("fix"), payload.get("batch")
        if fix is not None and "speed_mm_s" in fix:
            reports.append({"type": "Speed", "value": fix["speed_mm_s"], "uom": MILLIMETRE_A_SECOND})
        if batch is not None:
            reports.append({"type": "Count", "value": batch["fixes"]})
            device["startTime"], device["endTime"] = names.time(batch["from_ms"]), names.time(batch["until_ms"])
            device["rawData"] = names.urn("telemetry", batch["sha256"].hex())
        return [{"sensorMetadata": device, "sensorReport": reports}] if reports else []

    def _aggregated(
        self, event: Event, row: EventMapping, containers: tuple[str, ...], vehicle: str = ""
    ) -> Iterable[Event]:
        """Yield the aggregation of containers on a vehicle. For bulk goods, yield an observation of the vehicle."""
        parent = names.urn("vehicle", vehicle or self._crossing.vehicle)
        if containers:
            children = [names.container(number) for number in containers]
            yield {**event, "type": AGGREGATION, "action": row.action, "parentID": parent, "childEPCs": children}
        else:
            yield {**event, "type": OBJECT, "action": OBSERVE, "epcList": [parent]}

    def _new_seals(self) -> dict[str, str]:
        return new_seals(self._payload)

    def _sealed(self, event: Event, seals: Mapping[str, str], action: str) -> Iterable[Event]:
        """Yield one association event for the seals of each container, and of the vehicle's load compartment."""
        for closed in sorted(set(seals.values())):
            parent = names.container(closed) if closed else names.urn("vehicle", self._crossing.vehicle)
            children = [names.urn("seal", number) for number, container in sorted(seals.items()) if container == closed]
            yield {**event, "type": ASSOCIATION, "action": action, "parentID": parent, "childEPCs": children}

    def _possession(self, liable: str) -> Event:
        parties = (("sourceList", "source", liable), ("destinationList", "destination", self._crossing.liable))
        return {
            name: [{"type": "possessing_party", key: names.urn("participant", party)}]
            for name, key, party in parties
            if party
        }


_ON, _OFF = ROWS["load"], ROWS["unload"]
