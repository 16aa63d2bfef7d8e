"""Every kind of decision as EPCIS events and WCO responses: the scenario `border-day`, played in memory."""

import json
from xml.etree import ElementTree

import jsonschema
import pytest

from comity._api.documents.formats.epcis.document import NAMESPACES, movement_document
from comity._api.documents.formats.epcis.hashing import event_hash_id
from comity._api.documents.formats.wco.notifications import ROWS, NothingToNotify, notifications_document
from comity._api.documents.history import Authority, History, RecordedStatement
from comity._contracts.declaration.record import load_declaration
from comity._contracts.kernel.working_set import WorkingSet
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import write_script
from tests.support.formats.epcis import OUR_SCHEMA, SCHEMA
from tests.support.nodes.playing import Playing


class Tales:
    """The histories of all that was played."""

    def __init__(self) -> None:
        scenario = load_scenario(shipped_scenario("border-day"))
        self.playing = Playing(scenario)
        for story in write_script(scenario).stories():
            self.playing.play(story)
        self.authorities = tuple(sorted((Authority(a.name, a.country) for a in scenario.authorities), key=str))
        self.working = WorkingSet(self.playing.rows)

    def subjects(self, contract: str) -> list[str]:
        return list(dict.fromkeys(s.sub for _, _, s in self.playing.accepted if s.kind.partition(".")[0] == contract))

    def history(self, subject: str) -> History:
        entries = tuple(RecordedStatement(*each) for each in self.playing.accepted if each[2].sub == subject)
        return History("o", 2 * self.playing.height + 2, self.playing.now_ms, self.authorities, entries)


@pytest.fixture(scope="module")
def tales() -> Tales:
    return Tales()


def test_every_movement_has_an_event_for_each_entry_each_with_an_id_of_its_own(tales: Tales) -> None:
    told: set[str] = set()
    for mrn in tales.subjects("escort"):
        history = tales.history(mrn)
        events = json.loads(movement_document(mrn, history))["epcisBody"]["eventList"]
        assert list(dict.fromkeys(e["comity:entry"] for e in events)) == [each.index for each in history.entries]
        assert len({e["eventID"] for e in events}) == len(events)
        assert all(e["eventID"] == event_hash_id(e, NAMESPACES) for e in events)
        told |= {e["comity:kind"] for e in events}
    assert told == {s.kind for _, _, s in tales.playing.accepted if s.kind.startswith("escort.")}


def test_every_movement_meets_the_epcis_requirements(tales: Tales) -> None:
    for mrn in tales.subjects("escort"):
        document = json.loads(movement_document(mrn, tales.history(mrn)))
        assert [error.message for error in OUR_SCHEMA.iter_errors(document)] == [], mrn


@pytest.mark.reference_data
def test_every_movement_is_valid_by_the_schema_of_gs1(tales: Tales) -> None:
    validator = jsonschema.Draft7Validator(json.loads(SCHEMA.read_text()))
    for mrn in tales.subjects("escort"):
        document = json.loads(movement_document(mrn, tales.history(mrn)))
        assert [error.message for error in validator.iter_errors(document)] == [], mrn


def test_every_decision_on_every_declaration_is_exported_with_its_version(tales: Tales) -> None:
    told: set[str] = set()
    for ucr in tales.subjects("declaration"):
        record = load_declaration(tales.working, ucr)
        assert record is not None
        try:
            root = ElementTree.fromstring(notifications_document(ucr, tales.history(ucr)))
        except NothingToNotify:
            assert record.status == "lodged", ucr
            continue
        versions = [e.text for e in root.iter() if e.tag.endswith("}VersionID")]
        assert versions[-1] == str(record.version), ucr
        told |= {e.text or "" for e in root.iter() if e.tag.endswith("}FunctionCode")}
    assert told >= {row.function for row in ROWS.values()}
