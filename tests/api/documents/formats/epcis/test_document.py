"""The EPCIS export of a movement is complete, deterministic and valid under GS1's schema."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import jsonschema
import pytest

from comity._api.documents.formats.epcis import mapping
from comity._api.documents.formats.epcis.crossing import MovementTracker
from comity._api.documents.formats.epcis.document import NAMESPACES, movement_document, movement_events
from comity._api.documents.formats.epcis.hashing import event_hash_id
from comity._api.documents.history import read_archive
from comity._contracts.catalogue import contract_of
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.formats.epcis import (
    BROKEN,
    CN,
    FAR_GATE,
    GATE,
    HAPPY,
    KZ,
    NOTHING,
    OUR_SCHEMA,
    REASON,
    SCHEMA,
    TALES,
    TALES_3,
    TRUCK,
    happy,
    steps,
)
from tests.support.harnesses.signed_chain import POLICY
from tests.support.odd_records import histories as h
from tests.support.odd_records.borders import ProvingPost


def events_of(name: str) -> list[dict[str, Any]]:
    return movement_events(c.MRN, tales.history(TALES[name], c.MRN))


def told(name: str) -> list[tuple[str, str, str, str]]:
    return [(e["comity:kind"], e["type"], e["action"], f"{e['bizStep']} {e['disposition']}") for e in events_of(name)]


def test_a_planned_movement_is_exported_from_plan_to_unloading() -> None:
    assert told("as planned") == [
        ("escort.plan", "TransactionEvent", "ADD", "staging_outbound reserved"),
        ("escort.load", "AggregationEvent", "ADD", "loading in_progress"),
        ("escort.seal", "AssociationEvent", "ADD", "installing container_closed"),
        ("escort.start", "ObjectEvent", "OBSERVE", "departing in_transit"),
        ("escort.position", "ObjectEvent", "OBSERVE", "transporting in_transit"),
        ("escort.reach_border", "ObjectEvent", "OBSERVE", "arriving in_transit"),
        ("escort.reach_border", "ObjectEvent", "OBSERVE", "arriving in_transit"),
        ("escort.offer", "ObjectEvent", "OBSERVE", "inspecting in_transit"),
        ("escort.accept", "ObjectEvent", "OBSERVE", "accepting in_transit"),
        ("escort.position", "ObjectEvent", "OBSERVE", "transporting in_transit"),
        ("escort.arrive", "ObjectEvent", "OBSERVE", "arriving in_progress"),
        ("escort.unload", "AggregationEvent", "DELETE", "unloading available"),
        ("escort.unload", "AssociationEvent", "DELETE", "removing container_open"),
    ]


def test_the_document_of_a_movement_matches_the_golden_file() -> None:
    got = movement_document(c.MRN, tales.history(TALES["as planned"], c.MRN))
    assert got == tales.golden(Path(__file__).with_name("as_planned.jsonld"), got)


def test_possession_passes_once_from_carrier_to_receiver() -> None:
    for name in ("as planned", "disputed and handed over"):
        passing = [event for event in events_of(name) if "sourceList" in event]
        assert [(e["sourceList"][0]["source"], e["destinationList"][0]["destination"]) for e in passing] == [
            ("urn:comity:participant:kz/carrier/steppe", "urn:comity:participant:cn/carrier/silk")
        ]
        custody = list(dict.fromkeys(event["comity:custody"] for event in events_of(name)))
        assert custody == ["kz-kgd", "cn-gacc"]


def test_each_event_names_its_entry_statement_times_and_side() -> None:
    history = tales.history(TALES["as planned"], c.MRN)
    by_entry = {recorded.index: recorded for recorded in history.entries}
    for event in movement_events(c.MRN, history):
        recorded = by_entry[event["comity:entry"]]
        assert event["comity:statement"] == f"urn:comity:statement:{recorded.statement.id_hex}"
        assert event["comity:issuer"] == f"urn:comity:participant:{recorded.statement.iss}"
        assert event["comity:authority"] == ("cn-gacc" if recorded.statement.iss.startswith("cn") else "kz-kgd")
        assert event["eventTime"] != event["recordTime"]


def test_places_are_where_the_statement_says_and_fixes_are_exact() -> None:
    places = {(e["comity:kind"], e["readPoint"]["id"]) for e in events_of("as planned") if "readPoint" in e}
    assert places == {
        ("escort.position", "geo:46.66,82.75"),
        ("escort.reach_border", "geo:46.66,82.75"),
        ("escort.offer", "geo:46.66,82.75"),
        ("escort.accept", "urn:comity:place:CNBKT"),
    }


def test_a_rerouted_movement_is_seen_at_its_new_posts() -> None:
    over = {"exit_post": "KZ/DOSTYK@45250000,82480000", "entry_post": "CNKHG", "limit_s": 7200, **REASON}
    way = happy("start") + steps(("reroute", KZ, over), ("reach_border", GATE, {}), ("accept", FAR_GATE, NOTHING))
    events = movement_events(c.MRN, tales.history(way, c.MRN))
    assert [e["readPoint"]["id"] for e in events[-2:]] == ["geo:45.25,82.48", "urn:comity:place:CNKHG"]


def events_after(*more: tuple[str, str, dict[str, Any]], last: str) -> list[dict[str, Any]]:
    """The events of a movement; `undo` takes back the statement whose place among `more` it names."""
    way = happy(last)
    for event, iss, payload in more:
        if event == "undo":
            wrong = tales.history(way, c.MRN).entries[len(happy(last)) + payload["of"]].statement.id
            payload = {"statement": wrong, **REASON}
        way += steps((event, iss, payload))
    return movement_events(c.MRN, tales.history(way, c.MRN))


def test_a_broken_seal_that_the_report_does_not_name_is_exported_and_no_seal_is_taken_off(tmp_path: Path) -> None:
    border = ProvingPost()
    for step in (*h.recognised(h.content()), *h.departure(h.UCR), h.escort("incident", h.T1, code="01")):
        assert border.play(step) is Outcome.ACCEPTED
    border.export(tmp_path / "archive")
    history = read_archive(tmp_path / "archive", POLICY, h.MRN)
    assert border.last_statement.id.hex() in json.dumps(movement_events(h.MRN, history)[-1])
    tracker = MovementTracker(history)
    for entry in history.entries:
        tracker.take(entry.statement.kind.partition(".")[2], entry, dict(entry.statement.payload))
    assert c.SEAL in tracker.seals


def test_an_undone_dispute_decision_does_not_count() -> None:
    home, over = {"decision": "returned", **REASON}, {"decision": "handed_over", **REASON}
    differs = ("accept_with_differences", FAR_GATE, {"seals": BROKEN, "mass_g": c.MASS})
    said = (differs, ("resolve", KZ, over), ("resolve", CN, home), ("resolve", KZ, home))
    events = events_after(*said, ("undo", KZ, {"of": 3}), ("resolve", CN, over), last="offer")
    assert [each["disposition"] for each in events[-5:-2]] == ["in_progress", "in_progress", "returned"]
    assert (events[-2]["comity:custody"], events[-1]["comity:custody"]) == ("kz-kgd", "cn-gacc")


def test_later_reports_do_not_prevent_undoing_a_decision() -> None:
    other = {"vehicle": "KZ/123ABC02", "mass_g": c.MASS, "seals": [{"id": "HS00000077", "class": "H"}]}
    changed = (
        ("incident", TRUCK, {"code": "vehicle_changed"}),
        ("resume", KZ, other),
        ("incident", KZ, {"code": "05"}),
    )
    events = events_after(*changed, ("undo", KZ, {"of": 1}), last="start")
    assert events[-1]["epcList"][0] == "urn:comity:vehicle:fleet/BKT-0001"


def test_after_a_partial_unloading_only_remaining_goods_are_named_and_containers_stay() -> None:
    two, three = c.make_ucr(2), c.make_ucr(3)
    way = steps(
        ("plan", KZ, c.plan(declarations=[c.UCR, two, three])), *((e, i, p) for _, e, i, p in c.ESCORT_STEPS[1:4])
    )
    way += steps(
        ("incident", KZ, {"code": "customs_hold"}),
        ("resume", KZ, {"taken_off": [three]}),
        ("arrive", FAR_GATE, {}),
        ("unload", CN, {"as_declared": True, "declarations": [c.UCR], "unsealed": "bulk"}),
        ("arrive", FAR_GATE, {}),
    )
    events = movement_events(c.MRN, tales.history(way, c.MRN))

    def named(event: dict[str, Any]) -> list[str]:
        return [each["bizTransaction"].rpartition(":")[2] for each in event["bizTransactionList"][1:]]

    arrived = [named(each) for each in events if each["comity:kind"] == "escort.arrive"]
    assert [len(each) for each in arrived] == [2, 1]
    unloaded = next(each for each in events if each["comity:kind"] == "escort.unload")
    assert (unloaded["action"], len(named(unloaded))) == ("OBSERVE", 1)
    assert named(unloaded) + arrived[1] == arrived[0]


def test_masses_speeds_and_batches_are_reported_by_their_device() -> None:
    reports = [
        (event["comity:kind"], report["type"], report["value"], report.get("uom"))
        for event in events_of("as planned")
        for element in event.get("sensorElementList", ())
        for report in element["sensorReport"]
    ]
    assert ("escort.offer", "Mass", c.MASS, "GRM") in reports
    assert ("escort.accept", "Mass", c.MASS + 10_000, "GRM") in reports
    assert ("escort.position", "Speed", 12_000, "C16") in reports
    assert ("escort.position", "Count", 60, None) in reports


def test_a_vehicle_change_is_exported_as_unloading_loading_and_sealing() -> None:
    assert told("goods transferred on the way")[-5:-1] == [
        ("escort.resume", "ObjectEvent", "OBSERVE", "departing in_transit"),
        ("escort.resume", "AggregationEvent", "DELETE", "unloading in_progress"),
        ("escort.resume", "AggregationEvent", "ADD", "loading in_progress"),
        ("escort.resume", "AssociationEvent", "ADD", "installing container_closed"),
    ]
    parents = [e["parentID"] for e in events_of("goods transferred on the way")[-4:-2]]
    assert parents == ["urn:comity:vehicle:fleet/BKT-0001", "urn:comity:vehicle:KZ/123ABC02"]


@pytest.mark.parametrize("name", TALES)
def test_nothing_is_left_out_and_every_event_has_an_id_of_its_own(name: str) -> None:
    events = events_of(name)
    history = tales.history(TALES[name], c.MRN)
    assert list(dict.fromkeys(e["comity:entry"] for e in events)) == [recorded.index for recorded in history.entries]
    assert len({event["eventID"] for event in events}) == len(events)
    assert all(event["eventID"] == event_hash_id(event, NAMESPACES) for event in events)


@pytest.mark.parametrize("name", TALES)
def test_a_longer_log_has_the_same_events_and_then_more(name: str) -> None:
    whole = tales.history(TALES[name], c.MRN)
    events = movement_events(c.MRN, whole)
    for length in range(len(whole.entries) + 1):
        shorter = tales.history(TALES[name][:length], c.MRN)
        assert movement_events(c.MRN, shorter) == [e for e in events if e["comity:entry"] < 11 + 2 * length]


@pytest.mark.parametrize("name", TALES)
def test_the_tracked_state_matches_the_contract(name: str) -> None:
    """The contract executes the same statements: custody, liability, vehicle, containers and seals must be its."""
    version = 3 if name in TALES_3 else 2
    ledger = c.to_declaration(c.MemoryLedger.of_corridor().under("escort", version), "recognise")
    history = tales.history(TALES[name], c.MRN)
    crossing = MovementTracker(history)
    for (kind, iss, payload), recorded in zip(TALES[name], history.entries, strict=True):
        assert ledger.send(kind, iss, c.MRN, payload) is Outcome.ACCEPTED, (kind, ledger.detail)
        crossing.take(kind.partition(".")[2], recorded, payload)
        record = ledger.movement(c.MRN)
        assert (crossing.custody, crossing.liable) == (record.custody.authority, record.custody.liable)
        assert crossing.vehicle == record.vehicle
        assert sorted(crossing.seals) == sorted(record.seals_in_force())


def test_the_mapping_has_exactly_one_row_for_each_contract_event() -> None:
    contract = contract_of("escort")
    assert contract is not None
    events = {event for machine in contract.machines for _, event in machine.transitions}
    assert set(mapping.ROWS) == events


def test_an_event_without_a_row_is_still_exported() -> None:
    history = tales.history([*HAPPY[:1], ("escort.weigh_again", "kz-kgd/officer", {})], c.MRN)
    assert movement_events(c.MRN, history)[-1]["bizStep"] == "other"


def test_entries_of_other_contracts_are_skipped_and_an_empty_history_gives_no_events() -> None:
    assert movement_events(c.MRN, tales.history(tales.DECLARATION, c.MRN)) == []
    assert json.loads(movement_document(c.MRN, tales.history([], c.MRN)))["epcisBody"] == {"eventList": []}


@pytest.mark.parametrize("name", TALES)
def test_documents_have_the_structure_that_epcis_requires(name: str) -> None:
    document = json.loads(movement_document(c.MRN, tales.history(TALES[name], c.MRN)))
    assert [error.message for error in OUR_SCHEMA.iter_errors(document)] == []


def _event_of(document: Any, kind: str) -> dict[str, Any]:
    found: dict[str, Any] = next(e for e in document["epcisBody"]["eventList"] if e["type"] == kind)
    return found


# What could go wrong with a document, and would be refused by whoever reads it. Each is done to a good one.
FAULTS: dict[str, Callable[[Any], object]] = {
    "no context": lambda d: d.pop("@context"),
    "no version": lambda d: d.pop("schemaVersion"),
    "a version that is none": lambda d: d.update(schemaVersion="two"),
    "no time": lambda d: d.pop("creationDate"),
    "a time without its zone": lambda d: d.update(creationDate="2026-09-21T14:25:21"),
    "another type": lambda d: d.update(type="EPCISQueryDocument"),
    "no events": lambda d: d["epcisBody"].pop("eventList"),
    "a field that nobody defined": lambda d: _event_of(d, "ObjectEvent").update(colour="blue"),
    "an event of no type": lambda d: _event_of(d, "ObjectEvent").pop("type"),
    "an event of an unknown type": lambda d: _event_of(d, "ObjectEvent").update(type="SmellEvent"),
    "an event without a time": lambda d: _event_of(d, "ObjectEvent").pop("eventTime"),
    "an event without its offset": lambda d: _event_of(d, "ObjectEvent").pop("eventTimeZoneOffset"),
    "an offset that is none": lambda d: _event_of(d, "ObjectEvent").update(eventTimeZoneOffset="UTC"),
    "no action": lambda d: _event_of(d, "ObjectEvent").pop("action"),
    "an action that is none": lambda d: _event_of(d, "ObjectEvent").update(action="LOOK"),
    "a step of no vocabulary": lambda d: _event_of(d, "ObjectEvent").update(bizStep="loitering"),
    "a disposition of no vocabulary": lambda d: _event_of(d, "ObjectEvent").update(disposition="fine"),
    "things that are no URIs": lambda d: _event_of(d, "ObjectEvent").update(epcList=["the blue truck"]),
    "things that are no list": lambda d: _event_of(d, "ObjectEvent").update(epcList="urn:a:b"),
    "children of nobody": lambda d: _event_of(d, "AggregationEvent").pop("parentID"),
    "a transaction of nothing": lambda d: _event_of(d, "TransactionEvent").pop("bizTransactionList"),
    "a place without a name": lambda d: _event_of(d, "ObjectEvent").update(readPoint={}),
    "a sensor that reports nothing": lambda d: _event_of(d, "ObjectEvent").update(sensorElementList=[{}]),
}


def _with_fault(fault: str) -> Any:
    document = json.loads(movement_document(c.MRN, tales.history(HAPPY, c.MRN)))
    FAULTS[fault](document)
    return document


@pytest.mark.parametrize("fault", FAULTS)
def test_our_own_schema_detects_each_fault(fault: str) -> None:
    assert not OUR_SCHEMA.is_valid(_with_fault(fault))


# With the formats of times and URIs checked, GS1's schema lets only this pass.
ONLY_OURS = {"children of nobody"}


@pytest.mark.reference_data
@pytest.mark.parametrize("fault", FAULTS)
def test_what_the_schema_of_gs1_refuses_ours_refuses_too(fault: str) -> None:
    assert _gs1().is_valid(_with_fault(fault)) == (fault in ONLY_OURS)


def _gs1() -> jsonschema.Draft7Validator:
    return jsonschema.Draft7Validator(
        json.loads(SCHEMA.read_text()), format_checker=jsonschema.Draft7Validator.FORMAT_CHECKER
    )


@pytest.mark.reference_data
@pytest.mark.parametrize("name", TALES)
def test_documents_are_valid_by_the_schema_of_gs1(name: str) -> None:
    validator = jsonschema.Draft7Validator(
        json.loads(SCHEMA.read_text()), format_checker=jsonschema.Draft7Validator.FORMAT_CHECKER
    )
    document = json.loads(movement_document(c.MRN, tales.history(TALES[name], c.MRN)))
    assert [error.message for error in validator.iter_errors(document)] == []


def test_lost_goods_do_not_end_their_truck():
    assert told("lost")[-1] == ("escort.incident", "ObjectEvent", "OBSERVE", "holding non_conformant")


def test_a_cancelled_plan_voids_no_departure():
    cancellations = {event[3] for name in TALES for event in told(name) if event[0] == "escort.refuse_start"}
    assert cancellations == {"other available"}
