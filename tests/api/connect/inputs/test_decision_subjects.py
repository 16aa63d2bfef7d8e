"""A national decision takes effect only on the version or amendment that it is about."""

import json
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.connect.config import CodeStep, Folder, Input
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.follower import Batch
from comity._api.connect.followers.records import Records
from comity._api.connect.inputs.documents import Export, read_documents
from comity._api.connect.inputs.exports import ExportPlanner
from comity._api.connect.inputs.identity import Identity
from comity._api.connect.inputs.planning import Planner
from comity._api.connect.links import DeclarationLink, Links
from comity._api.connect.store import Store
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.inbound.inputs import Group
from comity._api.documents.inbound.versions import named_versions, version_reference
from comity._api.protocol.early import is_early
from comity._api.protocol.required_versions import required_versions
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.payloads import SCHEMAS
from tests.support.contracts import corridor as c
from tests.support.contracts import today

CODES = {"AMENDED_AND_RELEASED": (CodeStep("declaration.accept_amendment"), CodeStep("declaration.release"))}
SOURCE = Input("in", Folder(Path()), frozenset(SCHEMAS), codes=CODES, amends=True)


@dataclass
class Result:
    payload: dict
    kind: str = "declaration.lodge"
    subject: str = c.UCR
    earlier_subjects: tuple = ()
    number: str = ""


class FileReader(ExportPlanner):
    """Reads `<Export><EDocId>…</EDocId></Export>` as a declaration whose consignee is the file's name."""

    def _read(self, source, file):
        payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content(consignee=file.name)}
        return Result(payload=payload)

    def _lodged(self, source, result, identity, named):
        return self._records.get(f"declaration/{result.subject}"), result.subject

    def _differences(self, result, lodged):
        newest = (lodged.amendment or lodged.content).payload()
        return [] if newest["consignee"] == result.payload["content"]["consignee"] else ["consignee"]


class Window:
    """A connector's planner on a ledger in memory. It signs as whoever may."""

    def __init__(self, store):
        self.store, self.ledger, self.links = store, today.ledger(), Links(store)
        self.ledger.under("declaration", required_versions()["declaration"])
        me = SimpleNamespace(authority="kz-kgd", country="KZ", roles=())
        self.records = Records(store, me, bytes(32), is_complete=True)
        exports = FileReader(self.records, self.links, None, SimpleNamespace(authorities=()), CodeTables(), None, b"")
        self.planner, self.messages = Planner(self.records, self.links, exports), 0
        self.file("first", "A")
        for event, who, payload in c.DECLARATION_STEPS[1:3]:
            self.ledger.takes(who, event, payload)

    record = property(lambda self: self.ledger.declaration(c.UCR))

    def run(self, documents):
        self.messages += 1
        while True:
            batch = Batch(self.store, "me")
            batch.changes.update(self.ledger.state.records)
            batch.commit(lambda events: None)
            plan = self.planner.plan(SOURCE, documents[0], Identity((bytes([self.messages]),)))
            if plan.unchanged is not None:
                self.planner.link(plan.unchanged)
            intent = plan.next
            if intent is None:
                return self.record
            who = today.DECLARANT if intent.imported else today.PARTNER if "import" in intent.kind else today.SYSTEM
            outcome = self.ledger.says(who, intent.kind, dict(intent.payload))
            if outcome is not Outcome.ACCEPTED:
                early = is_early(intent.kind, intent.payload, self.record, outcome)
                raise (NotYetError if early else BadMessageError)(outcome.fact)
            record, self.signed = self.record, intent.payload
            statement = record.additions.amendment_statement or record.content_statement
            batch = Batch(self.store, "me")
            batch.saw(SimpleNamespace(iss="me", cti=self.records.cti(intent), id=statement, payload=intent.payload), 0)
            batch.commit(lambda events: None)

    def file(self, consignee, reference):
        return self.run([Export(InputFile(f"<Export><EDocId>{reference}</EDocId></Export>".encode(), consignee))])

    def decide(self, what, reference=None, **payload):
        message = {"code" if what in CODES else "kind": what if what in CODES else f"declaration.{what}"}
        message |= {"reference": reference} if reference else {"subject": c.UCR}
        return self.run(read_documents(SOURCE, "m", json.dumps(message | {"payload": payload}).encode(), CodeTables()))


@pytest.fixture
def window(tmp_path):
    with closing(Store(tmp_path, durable=False)) as store:
        yield Window(store)


def test_a_release_of_the_only_version_names_it(window):
    assert window.decide("release").status == "released"
    assert window.signed == {"version": 1}


@pytest.mark.parametrize("named", [{}, {"version": 1}, {"reference": "A"}, {"reference": "draft"}])
def test_a_release_of_the_first_version_does_not_release_the_second(window, named):
    window.links.add_version(c.UCR, 1)
    window.links.add(["draft", str(version_reference(c.UCR, 1))], DeclarationLink())
    window.file("second", "B")
    window.decide("accept_amendment", "B")
    with pytest.raises(BadMessageError, match="version"):
        window.decide("release", **named)
    assert window.record.status == "accepted"
    assert window.decide("release", "B").status == "released"


def test_an_answer_to_an_amendment_that_was_not_taken_does_not_accept_the_pending_one(window):
    window.file("second", "B")
    with pytest.raises(BadMessageError, match="amendment_pending"):
        window.file("third", "C")
    with pytest.raises(BadMessageError, match="several amendments"):
        window.decide("accept_amendment")
    with pytest.raises(NotYetError, match="has not been requested"):
        window.decide("accept_amendment", "C")
    assert window.record.version == 1
    request = window.record.additions.amendment_statement
    assert window.decide("accept_amendment", "B").version == 2
    assert window.signed == {"amendment": request}


@pytest.mark.parametrize("by_id", [False, True])
def test_a_late_answer_does_not_decide_the_next_amendment(window, by_id):
    request = window.file("second", "B").additions.amendment_statement
    window.decide("refuse_amendment", "B", reason="no")
    window.file("third", "C")
    with pytest.raises(BadMessageError, match="amendment"):
        window.decide("accept_amendment", **({"amendment": {"hex": request.hex()}} if by_id else {"reference": "B"}))
    with pytest.raises(BadMessageError):
        window.decide("accept_amendment", version=2)
    with pytest.raises(BadMessageError, match="not the present version"):
        window.decide("release", "B")
    assert window.record.version == 1


def test_a_system_may_keep_the_first_reference_if_it_names_the_version(window):
    window.file("second", "B")
    window.decide("accept_amendment", "B")
    assert window.decide("release", "A", version=2).status == "released"


def test_a_decision_on_an_unknown_declaration_waits_unless_it_is_malformed(window):
    def decide(control):
        message = {"kind": "declaration.control", "subject": today.OTHER, "payload": {"control": control}}
        window.run(read_documents(SOURCE, "m", json.dumps(message).encode(), CodeTables()))

    with pytest.raises(NotYetError):
        decide("physical")
    with pytest.raises(BadMessageError, match="control"):
        decide("psychic")


def test_a_release_waits_for_the_amendment_that_it_is_about(window):
    window.file("second", "B")
    with pytest.raises(NotYetError):
        window.decide("release", "B")


@pytest.mark.parametrize("named", [{}, {"version": 1}, {"reference": "B"}])
def test_one_code_may_accept_an_amendment_and_release_its_version(window, named):
    window.file("second", "B")
    record = window.decide("AMENDED_AND_RELEASED", **named)
    assert (record.version, record.status) == (2, "released")


def test_a_file_that_comes_again_under_another_reference_names_the_same_version(window):
    window.file("first", "A2")
    assert window.decide("release", "A2").status == "released"


def test_a_reference_that_two_files_share_needs_the_version(window):
    window.file("second", "A")
    window.decide("accept_amendment", "A")
    with pytest.raises(BadMessageError, match="2 different files"):
        window.decide("release", "A")
    assert window.decide("release", "A", version=2).status == "released"


def test_an_import_is_not_declared_on_the_draft_of_an_earlier_version(window):
    window.links.add_version(c.UCR, 1)
    window.file("second", "B")
    window.decide("accept_amendment", "B")
    receipt = (
        f"<DEC_RESULT><CUS_CIQ_NO>{version_reference(c.UCR, 1)}</CUS_CIQ_NO><ENTRY_ID>{c.make_cn_number(1)}</ENTRY_ID>"
        "<NOTICE_DATE>2026-01-02T10:00:00</NOTICE_DATE><CHANNEL>P</CHANNEL></DEC_RESULT>"
    )
    documents = read_documents(SOURCE, "m.xml", receipt.encode(), CodeTables())
    with pytest.raises(BadMessageError, match="declaration_version_differs"):
        window.run(documents)
    assert named_versions(Group("", None, documents), c.UCR, 2) == {1}
