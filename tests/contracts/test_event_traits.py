"""The table of traits has every event of the catalogue, agrees with the contracts, and has no private rival."""

import ast
import re
from typing import get_args

import pytest

from comity._api.documents.formats.wco import notifications
from comity._api.gateway.routes.files.sealing import SealingRequest
from comity._contracts import event_traits
from comity._contracts.catalogue import CONTRACTS, contract_of
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.rulings import _JOURNEY_ENDS
from comity._contracts.event_traits import TRAITS, events_with, kinds_with
from comity._contracts.kernel.machine import SYSTEM
from tests.support.paths import ROOT

KINDS = {f"{name}.{event}" for name, version in CONTRACTS for event in CONTRACTS[name, version].schemas}
ESCORT = contract_of("escort")
ROWS = [(phase, event, row) for machine in ESCORT.machines for (phase, event), row in machine.transitions.items()]


def fields_of(contract, event):
    return {field.name for field in contract.schemas[event].fields}


def test_the_table_has_exactly_the_events_of_the_catalogue():
    assert set(TRAITS) == KINDS


def test_no_event_has_two_rows():
    tables = (event_traits._MOVEMENTS, event_traits._DECLARATIONS, event_traits._OTHERS)
    rows = [(header, row) for header, *rest in (each.strip().splitlines() for each in tables) for row in rest]
    assert sum(len(event_traits._parse(f"{header}\n{row}")) for header, row in rows) == len(KINDS)


def test_a_mistyped_trait_is_an_error():
    with pytest.raises(KeyError):
        kinds_with("relaid")


def test_every_event_that_can_end_a_trip_at_the_lanes_frees_its_truck():
    before_the_end = ("planned", "departing", "offered", "received")
    ending = {event for phase, event, row in ROWS if phase in before_the_end and {"ended", "closed"} & set(row.to)}
    reports = {"accept", "arrive", "incident", "offer", "undo"}
    away_from_the_lanes = {"forward", "resolve_overdue", "unload"}
    stopped_by_any_finding = {"release_loaded"}
    assert ending.difference(events_with("frees")) == reports | away_from_the_lanes | stopped_by_any_finding


def test_an_event_that_ends_a_trip_with_a_systems_weighing_is_relayed_and_is_an_arrival():
    of_systems = {
        event
        for phase, event, row in ROWS
        if phase == "received" and "closed" in row.to and any(each.role == SYSTEM for each in row.who)
    }
    weighing = {event for event in of_systems if "mass_g" in fields_of(ESCORT, event)}
    assert set(events_with("relayed")) == weighing
    assert set(events_with("arrival")) == weighing | {"arrive"}
    assert weighing <= set(events_with("outcome"))


def test_a_ruling_knows_every_step_that_ends_a_trip_at_its_destination():
    """The contract keeps its own list, because a released version must not follow the table."""
    steps = {StepKind(step) for step in events_with("arrival").values()}
    assert steps.difference(_JOURNEY_ENDS) == {StepKind.ARRIVED}


@pytest.mark.parametrize("field", ["content", "figures"])
def test_the_events_that_declare_goods_are_those_with_the_field(field):
    contract = contract_of("declaration")
    declaring = {event for event in contract.schemas if field in fields_of(contract, event)}
    assert set(events_with("states", field)) == declaring


def test_the_gateway_seals_every_event_that_declares_goods():
    assert set(get_args(SealingRequest.model_fields["kind"].annotation)) == set(kinds_with("states"))


def test_every_step_of_an_import_says_which_exports_it_concerns():
    steps = {kind for kind in KINDS if kind.endswith("_import")}
    assert steps.difference(kinds_with("exports")) == {"declaration.declare_import"}


def test_every_decision_on_an_export_has_a_wco_response():
    others = {kind for kind in KINDS if kind.startswith("declaration.") and not kind.endswith("_import")}
    unanswered = {kind.partition(".")[2] for kind in others}.difference(notifications.ROWS)
    requests = {"lodge", "request_amendment", "request_invalidation"}
    assert unanswered == requests | {"attach", "name_carrier", "note", "retract_note", "free_trucks"}


def test_the_console_gives_every_event_of_a_movement_a_purpose():
    source = (ROOT / "api/console/screens/movement/index.js").read_text()
    purposes = source.partition("  purposes: {")[2].partition("\n  },")[0]
    assert set(ESCORT.schemas).difference(re.findall(r'"(\w+)"', purposes)) == {"plan", "position"}


# Contracts decide by their own lists, a lane lists what it signs itself, and the demo only writes.
NOT_READERS = re.compile(
    r"/v\d|contracts/(\w+/(rules|history|base|payloads|contract)\b|registry/|governance/)|api/bridge/lane/|nodes/demo/"
)
OF_RELEASED_VERSIONS = "it describes only released contract versions, which gain no event"
TESTED = "a test compares it with the catalogue"
OF_ONE_PROGRAM = "it lists what one program offers, and classifies nothing"
SAVES_WORK = "it only saves work: an event that it lacks is examined in full"
OWN_LISTS = {
    "api/client/sdk/fields.py:_SEALING_CALLS": OF_ONE_PROGRAM,
    "api/connect/config.py:ROUTINE_STEPS": OF_ONE_PROGRAM,
    "api/connect/followers/agenda.py:_MOVEMENT_STEPS": OF_ONE_PROGRAM,
    "api/connect/followers/trip_index.py:_KINDS": OF_ONE_PROGRAM,
    "contracts/queries/yard_places.py:_PLACING_KINDS": "it names the statements that can give a terminal a place",
    "api/documents/formats/epcis/mapping.py:ROWS": TESTED,
    "api/documents/formats/wco/notifications.py:ROWS": TESTED,
    "api/gateway/records/affected_trips.py:_IMPORT_STEPS": SAVES_WORK,
    "api/gateway/records/affected_trips.py:_LOCAL_STEPS": SAVES_WORK,
    "api/gateway/records/affected_trips.py:_ONWARD_STEPS": SAVES_WORK,
    "api/tables/movement_rows.py:_EARLIER_READINGS": OF_RELEASED_VERSIONS,
    "contracts/audit/notices.py:_OF_CUSTOMS": OF_RELEASED_VERSIONS,
    "api/protocol/required_versions.py:_HOLD_KINDS": "it defines what is signed on any ledger",
    "contracts/audit/recall_notices.py:RECALL_KINDS": OF_ONE_PROGRAM,
    "contracts/declaration/listing.py:_ROUTINE": OF_ONE_PROGRAM,
    "contracts/escort/lane_steps.py:LANE_STEPS": "it defines the steps of a lane",
    "contracts/escort/special_cases.py:GENERAL_FORMS": OF_RELEASED_VERSIONS,
    "contracts/verdict/next_steps.py:_NEXT": "it names the next step of each state",
    "contracts/verdict/table.py:DECISIONS": TESTED,
    "contracts/proofs/crossing_history.py:IRREVERSIBLE_EVENTS": OF_RELEASED_VERSIONS,
    "contracts/proofs/crossing_history.py:REPORT_EVENTS": OF_RELEASED_VERSIONS,
    "contracts/proofs/crossing_history.py:_EFFECTS": OF_RELEASED_VERSIONS,
    "contracts/queries/dwell.py:TRACKED_KINDS": OF_RELEASED_VERSIONS,
    "contracts/queries/dwell.py:_ENDING": OF_RELEASED_VERSIONS,
    "contracts/queries/dwell.py:_IRREVERSIBLE": OF_RELEASED_VERSIONS,
    "contracts/queries/figures/weighings.py:_PLACE_OF_STEP": "its keys are the steps of a lane",
    "contracts/queries/terminal_gaps.py:_FIELD_CHANGED": OF_ONE_PROGRAM,
    "nodes/cli/next_commands.py:_OTHER_NAMES": OF_ONE_PROGRAM,
    "nodes/cli/statements/tare_list.py:_RESULTS": OF_ONE_PROGRAM,
}
NAMES = KINDS | {kind.partition(".")[2] for kind in KINDS}
CONSTANT = re.compile(r"^_?[A-Z].* = (.*(?:\n[ )}\]].*)*)", re.MULTILINE)
TEXT = re.compile(r'"([a-z_.]+)"')


def is_list_of_events(node):
    elements = node.keys if isinstance(node, ast.Dict) else getattr(node, "elts", ())
    texts = [each.value for each in elements if isinstance(each, ast.Constant)]
    return len(texts) >= 3 and NAMES.issuperset(texts)


def test_no_reader_keeps_a_list_of_events_of_its_own():
    """If this fails, add a column to `contracts/event_traits.py` in place of the new list."""
    found = set()
    for path in (path for folder in ("api", "contracts", "nodes") for path in (ROOT / folder).rglob("*.py")):
        relative = path.relative_to(ROOT).as_posix()
        source = "" if NOT_READERS.search(relative) else path.read_text()
        # Parsing every file would take seconds.
        if not any(len(NAMES.intersection(TEXT.findall(value))) >= 3 for value in CONSTANT.findall(source)):
            continue
        for node in ast.parse(source).body:
            if isinstance(node, ast.Assign | ast.AnnAssign) and any(map(is_list_of_events, ast.walk(node))):
                target = node.targets[0] if isinstance(node, ast.Assign) else node.target
                found.add(f"{relative}:{ast.unparse(target)}")
    assert found == set(OWN_LISTS)
