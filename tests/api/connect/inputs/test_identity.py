"""A message's identity is its sender's: a repeat changes nothing, a new id is new, and a reused one is a conflict."""

import base64
import json
import sqlite3
from contextlib import closing
from hashlib import sha256

import pytest

from comity._api.connect.followers.records import Intent
from comity._api.connect.store import _FORMAT_1, FILE_NAME
from tests.api.connect.inputs.office_support import CODES, export_file, open_office, reference

EXPORT_NUMBER = "940520260000000017"


@pytest.fixture
def office(tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch) as office:
        office.ucr = office.accepted()
        yield office


def control(office, **more):
    return {"result": "C", "ucr": office.ucr, **more}


def event(data, **more):
    return {"specversion": "1.0", "source": "posts", "id": "1", **({"data": data} if data else {}), **more}


def receipt(time="10:31:05", end="\n"):
    text = (
        f"<DEC_RESULT>\n<CUS_CIQ_NO>{reference(1)}</CUS_CIQ_NO>\n<ENTRY_ID>{EXPORT_NUMBER}</ENTRY_ID>\n"
        f"<NOTICE_DATE>2026-11-17T{time}</NOTICE_DATE>\n<CHANNEL>C</CHANNEL>\n</DEC_RESULT>"
    )
    return text.replace("\n", end).encode()


def controlled(office, *message):
    """Send a message, and return whether it ordered a control, which an officer then answers."""
    events = office.send(*message)
    if events:
        office.ledger.says("control_result", result="satisfactory")
    return events == ["control"]


REPEATS = {
    "webhook-id": lambda o: [(control(o, attempt=n), "webhook", "m2") for n in (1, 2)],
    "message_id": lambda o: [(control(o, attempt=n), "amqp", "m2") for n in (1, 2)],
    "event": lambda o: [(event(control(o), time=time),) for time in ("10:00", "10:01")],
    "event in headers": lambda o: [
        (event(control(o)),),
        (control(o), "amqp", "other", {"cloudEvents_source": "posts", "cloudEvents_id": b"1"}),
    ],
    "event in base64": lambda o: [
        (event(None, data_base64=base64.b64encode(json.dumps(control(o)).encode()).decode()),),
        (event(f"<a><result>C</result><ucr>{o.ucr}</ucr></a>"),),
    ],
    "second input": lambda o: [(control(o, serial=77),), (control(o, serial="77", attempt=2), "amqp", "m9")],
    "receipt": lambda _: [(receipt(),), (receipt("10:31:05.000", "\r\n"), "amqp", "m9")],
    "no id": lambda o: [(control(o),), (json.dumps(dict(reversed(control(o).items()))).encode("utf-8-sig"),)],
}


@pytest.mark.parametrize("name", REPEATS)
def test_a_repeat_is_not_decided_again(office, name):
    assert [controlled(office, *each) for each in REPEATS[name](office)] == [True, False]
    assert (office.dead, office.waiting) == ({}, {})


def test_equal_bytes_under_a_new_id_and_a_receipt_of_another_time_are_new_messages(office):
    messages = [(control(office), transport, f"{transport}{n}") for transport in ("webhook", "amqp") for n in (1, 2)]
    assert all(controlled(office, *each) for each in [*messages, (receipt(),), (receipt("11:00:00"),)])


def test_an_id_with_other_content_is_a_conflict(office):
    scan = {"kind": "declaration.control", "subject": office.ucr, "payload": {"control": "documentary"}}
    assert controlled(office, control(office), "amqp", "m1")
    assert office.send({"result": "RELEASE", "ucr": office.ucr}, "amqp", "m1") == []
    assert office.dead["m1"].startswith("conflict: the transport id 'm1' came before with other content")
    # Another input has ids of its own, unless the two would share a statement.
    assert office.send(scan | {"id": "m1"}, "folder", "scan.json") == []
    assert office.dead["scan.json"].startswith("conflict")
    assert office.send({"result": "RELEASE", "ucr": office.ucr, "serial": "m1"}) == ["release"]


def test_a_receipt_with_another_note_is_a_conflict_but_not_one_that_comes_again_among_others(office):
    assert controlled(office, receipt())
    assert not controlled(
        office, receipt().replace(b"<CHANNEL>", b"<NOTE>scan only</NOTE><CHANNEL>"), "folder", "n.xml"
    )
    assert office.dead["n.xml"].startswith("conflict: the receipt C with this number and time")
    assert controlled(office, b"<all>" + receipt() + receipt("11:00:00") + b"</all>")
    assert list(office.dead) == ["n.xml"]


def test_a_webhook_replayed_with_another_unsigned_event_id_is_a_conflict(office):
    sent = [(control(office), "webhook", "m1", {"ce-source": "posts", "ce-id": n}) for n in "12"]
    assert [controlled(office, *each) for each in sent] == [True, False]
    assert "conflict" in office.dead["m1"]


def test_a_dead_letter_without_effect_may_be_corrected_under_its_id(office):
    wrong = {"id": "7", "kind": "declaration.control", "subject": office.ucr, "payload": {"control": "psychic"}}
    assert office.send(wrong) == []
    assert office.send(wrong | {"payload": {"control": "physical"}}) == ["control"]


def test_the_repeat_of_a_message_that_signed_nothing_signs_nothing_later(office):
    office.ledger.says("control", control="physical")
    release = {"result": "RELEASE_IF_ACCEPTED", "ucr": office.ucr, "serial": 1}
    assert office.send(release) == []
    office.ledger.says("control_result", result="satisfactory")
    assert office.send(release | {"attempt": 2}) == []


def test_a_sender_without_unique_ids_is_read_by_its_content(tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch, has_unique_ids=False) as office:
        office.ucr = office.accepted()
        assert [controlled(office, control(office), "amqp", each) for each in ("m1", "m2")] == [True, False]
        assert controlled(office, control(office, serial=5), "amqp", "m1")
        assert office.send({"result": "RELEASE", "ucr": office.ucr, "serial": 5}, "amqp", "m1") == ["release"]


def test_an_old_file_does_not_ask_for_an_amendment_back(office):
    assert office.send(export_file(2)) == ["request_amendment"]
    office.ledger.says("accept_amendment")
    assert office.send(export_file(1).replace(b"\n", b"\r\n")) == []
    assert not office.dead
    assert office.send(export_file(1).replace(b"T09:40", b"T09:41"), "folder", "stamped.xml") == []
    assert "is that of an earlier version" in office.dead["stamped.xml"]
    # Under a new id it is meant, and a system may keep the id of the present version.
    assert office.send(export_file(3, price=9001)) == ["request_amendment"]
    office.ledger.says("accept_amendment")
    assert office.send(export_file(3, price=5)) == ["request_amendment"]


def test_after_a_loss_of_data_nothing_is_decided_again_and_a_file_restores_its_reference(office, caplog):
    caplog.set_level("INFO")
    assert controlled(office, control(office), "amqp", "m1")
    office.open_data("new")
    assert not controlled(office, control(office, attempt=2), "amqp", "m1")
    assert office.send({"code": "RELEASE", "reference": reference(1)}, "folder", "release.json") == []
    assert "send its file again" in office.waiting["release.json"]
    assert office.send(export_file(1), "folder", "wheat.xml") == ["release"]
    assert f"folder: wheat.xml is done: {office.ucr}" in caplog.text


class Release030:
    """Decides and stores as release 0.3.0 did."""

    def __init__(self, office):
        self.office, self.rows = office, []

    def store(self, source, name, message, status="done"):
        body = message if isinstance(message, bytes) else json.dumps(message).encode()
        self.rows.append((source, name, sha256(body).digest(), status, body if status == "waiting" else None))
        return sha256(body).digest() + b"0"

    def control(self, seed):
        (step,), office = CODES["C"], self.office
        intent = Intent(step.kind, office.ucr, sha256(seed).digest() + step.kind.encode(), step.payload)
        office.ledger.submit_many([office.judge.signer.sign(intent, office.judge.records.cti(intent)).statement.raw])
        office.ledger.says("control_result", result="satisfactory")

    def upgrade(self):
        (self.office.folder / "old").mkdir()
        with closing(sqlite3.connect(self.office.folder / "old" / FILE_NAME)) as database, database:
            database.executescript(_FORMAT_1 + "PRAGMA user_version = 1;")
            columns = "input, name, digest, status, body, received_s"
            database.executemany(f"INSERT INTO inbox ({columns}) VALUES (?, ?, ?, ?, ?, 4e9)", self.rows)
            database.execute("INSERT INTO links VALUES (?, ?)", (f"reference:{reference(1)}", f"ucr:{self.office.ucr}"))
        self.office.open_data("old")


def test_what_was_decided_before_the_upgrade_is_not_decided_after_it(office):
    old = Release030(office)
    old.control(old.store("amqp", "m2", control(office, attempt=1)))
    old.control(old.store("folder", "c.xml", receipt()))
    old.store("folder", "77.json", control(office, serial=77))
    old.control(b"folder\n77")
    old.control(old.store("webhook", "m3", control(office, late=True), "waiting"))
    old.store("folder", "new.json", control(office, serial=78), "waiting")
    old.upgrade()
    assert controlled(office, control(office, serial=78, attempt=2))  # the one that waited, and only it
    repeats = [
        (control(office, attempt=1), "amqp", "m2"),
        (control(office, attempt=2), "amqp", "m2"),
        (receipt(end="\r\n"),),
        (control(office, serial=77, attempt=2), "amqp", "m4"),
    ]
    assert [controlled(office, *each) for each in repeats] == [False] * 4
    assert (office.dead, office.waiting) == ({}, {})
    assert controlled(office, control(office, attempt=1), "amqp", "m5")


def test_a_file_from_before_the_upgrade_does_not_ask_for_an_amendment_back(office):
    office.send(export_file(2))
    Release030(office).upgrade()
    office.ledger.says("accept_amendment")
    assert office.send(export_file(1).replace(b"T09:40", b"T09:41"), "folder", "old.xml") == []
    assert "earlier version" in office.dead["old.xml"]
