"""The table classifies every value that a contract can write, and each value has its words."""

import inspect
import re

import pytest

from comity._api.messages import catalogue
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.document.payloads import FINDING_CODES
from comity._contracts.escort import account, record, timeline
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.rules import amendments
from comity._contracts.official_documents import record as documents
from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.verdict.table import DECISIONS, FLAGS, TOPICS, classified
from tests.support.harnesses.memory_post import KZ, WHY, MemoryPost

# What each of these decided is in the record, or is no bad news. All other events are in `DECISIONS`, where
# `end`, `note` and `read` are looked up as their special cases.
OTHER_EVENTS = {
    "escort": """accept accept_with_differences amend answer arrive consent control discharge end forward free_documents
        incident load note offer plan position reach_border read refuse_handover refuse_start reroute resolve
        release_loaded resolve_overdue resume retract_note rule seal seen start take_back unload""",
    "declaration": """accept accept_amendment amend_import assign_import attach cancel_import clear clear_import control
        control_import control_result correct correct_number declare_import lodge name_carrier note refuse_amendment
        refuse_invalidation register release release_import request_amendment request_invalidation retract_note
        free_trucks""",
}


def versions(name):
    return [contract for (other, _), contract in CONTRACTS.items() if other == name]


def states(name, machine):
    return {state for each in versions(name) for m in each.machines if m.name == machine for state in m.states}


def choices(name, event, *path):
    found = set()
    for each in (each for each in versions(name) if event in each.schemas):
        schema = each.schemas[event]
        for step in path:
            field = next((field for field in schema.fields if field.name == step), None)
            schema = field and field.type.schema
        found |= set(field.type.json_schema["enum"] if field else ())
    assert found
    return found


def constants(module, first):
    """Return the values of the group of constants that begins with `first`, and ends at the next empty line."""
    group = inspect.getsource(module).partition(f"\n{first} = ")[2].partition("\n\n")[0]
    return {getattr(module, name) for name in (first, *re.findall(r"^(\w+) = ", group, re.MULTILINE))}


def amended_particulars():
    post, names, particulars = MemoryPost(5), set(), amendments._amendable_fields
    mrn = post.trip(post.declare(), "started")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(amendments, "_amendable_fields", lambda draft: names.update(found := particulars(draft)) or found)
        post.do("amend", KZ, mrn, {"vehicle": "fleet/B", **WHY})
    assert names
    return names


def document_standings():
    derived = {documents.IN_FORCE, documents.AWAITING_RECOGNITION, documents.NOT_YET_VALID}
    recognitions = states("document", "recognition") - {documents.NONE, documents.RECOGNISED}
    return states("document", "document") - {documents.VALID} | derived | {f"recognition_{x}" for x in recognitions}


VALUES = {
    "movement": lambda: constants(record, "PLANNED"),
    "finding": lambda: set(timeline.FINDING_KINDS),
    "breach": lambda: {*timeline.FINDING_KINDS, *choices("escort", "rule", "breach")},
    "incident": lambda: set(INCIDENTS),
    "seal": lambda: constants(record, "INTACT"),
    "goods": lambda: set(account.STATUSES),
    "ruling": lambda: choices("escort", "rule", "result"),
    "amendment": amended_particulars,
    "reason": lambda: choices("escort", "amend", "reason_code") | choices("escort", "rule", "reason_code"),
    "inspection": lambda: choices("document", "issue", "inspection", "result"),
    "inspection_finding": lambda: set(FINDING_CODES),
    "control": lambda: choices("escort", "control", "result"),
    "note": lambda: choices("escort", "note", "result"),
    "declaration": lambda: states("declaration", "status"),
    "recognition": lambda: states("declaration", "recognition"),
    "import": lambda: states("declaration", "import"),
    "document": document_standings,
}


@pytest.mark.parametrize("topic", VALUES)
def test_every_value_of_a_record_is_classified(topic):
    assert VALUES[topic]() - set(TOPICS[topic].values) == set()


def test_every_flag_is_classified():
    assert constants(timeline, "HELD") == set(FLAGS)


@pytest.mark.parametrize("name", OTHER_EVENTS)
def test_every_event_is_classified(name):
    events = {f"{name}.{event}" for each in versions(name) for event in each.schemas}
    assert events - set(DECISIONS) == {f"{name}.{event}" for event in OTHER_EVENTS[name].split()}


def test_every_remark_has_its_words():
    words = catalogue("verify")
    keys = {f"remark.{name}" for name in TOPICS if name != "journey"}  # its values are whole sentences
    keys |= {f"{topic.words}.{value}" for topic in TOPICS.values() for value, rank in topic.values.items() if rank}
    assert keys - set(words) == set()


@pytest.mark.parametrize("topic", TOPICS)
def test_a_value_of_a_later_release_is_adverse(topic):
    assert Assessment(True, tuple(classified(topic, "not_invented_yet"))).in_order == "no"
