"""What relied on a signer, and the steps of a recall, with real contracts and indexes in one process."""

import hashlib
from contextlib import nullcontext

import httpx
import pytest

from comity._api.client import recalls
from comity._api.client.errors import UnexpectedAnswer, Unreachable
from comity._api.client.http import Client, Retry, TokenSigner
from comity._api.client.recalls import fetch_reliance
from comity._api.documents.attachments.kinds import PHOTO, RECALL_LIST
from comity._api.documents.attachments.recall_list import RecallList, parse_recall_list
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.records import reliance
from comity._contracts.declaration.citations import noted_citation
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from comity._contracts.queries.reliance import END_OF_TIME_MS, Ground, RegisterEvent, other_side_view, tare_periods
from comity._ledger.errors import Malformed, Misuse
from comity._nodes.cli.reliance_text import reliance_csv
from comity._nodes.cli.session import Session
from comity._nodes.cli.statements.recalls import _signing, _status_lines
from comity._nodes.cli.subjects import mrn_of
from comity._nodes.validator.indexes import log_index
from tests.support.commands import assert_refused, run_command
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.freight import AGV
from tests.support.contracts.tales import key_of
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_REGISTRAR,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    SILK,
    STEPPE,
    T1,
    WHY,
    grams,
)
from tests.support.lanes.lane_status import JPEG
from tests.support.ledger.corridor import ORIGIN
from tests.support.recall_desk import COLLEAGUE, RecallDesk

PLATE = "KZ/778ABC18"
BASIC_RECALL_FIELDS = "id signer by authority reason list_sha256 open note_pending informed"


@pytest.fixture
def desk(request, monkeypatch, tmp_path):
    monkeypatch.setattr(reliance, "PAGE_STATEMENTS", 3)
    monkeypatch.setattr(recalls, "BATCH_NOTES", 2)
    options = dict(getattr(request, "param", {}))
    border = IndexedPost(options.pop("version", NEWEST_ESCORT), **options)
    with local_gateway(border=border, attachments=AttachmentLimits(tmp_path / "files")) as post:
        yield RecallDesk(post)


def test_only_the_other_sides_own_reading_confirms_a_crossing(desk):
    confirmed = desk.confirmed_trip()
    at_home = desk.trip("offered")
    heavier = desk.trip("offered")
    desk.border.do("accept", FAR, heavier, desk.border.weighed(heavier, 49))
    assert desk.relying(GATE) == {confirmed: "same", at_home: "not_seen", heavier: "differs"}
    assert desk.relying("cn-gacc/system")[confirmed] == "not_seen"
    assert desk.states(desk.recall(None)) == {at_home: "open", heavier: "open"}


def test_a_gross_mass_confirms_a_load_only_with_an_attested_tare(desk):
    unattested = desk.trip(vehicle=PLATE)
    desk.border.do("equipment.register", COLLEAGUE, PLATE, {"tare_g": grams(15)})
    desk.border.do("equipment.attest", KZ, PLATE, {"tare_g": grams(15)})
    plate_unread = desk.trip(vehicle=PLATE)
    attested = desk.trip("offered", vehicle=PLATE)
    desk.border.do("accept", FAR, attested, desk.border.weighed(attested, 45, vehicle=PLATE))
    assert desk.relying(GATE) == {unattested: "not_seen", plate_unread: "not_seen", attested: "same"}


@pytest.mark.parametrize("doubt", ["suspend_all", "revoke_all", "adverse_note", "recall"])
def test_a_witness_in_doubt_confirms_nothing(desk, doubt):
    mrn = desk.confirmed_trip()
    assert desk.relying(GATE) == {mrn: "same"}
    if doubt == "recall":
        desk.of().settle(desk.recall([mrn], FAR), [mrn], "it weighed nothing")
    elif doubt == "adverse_note":
        desk.border.do("registry.note", CN, FAR, {"kind": "inspection", "result": "findings"})
    else:
        desk.border.do(f"registry.{doubt}", CN_REGISTRAR, FAR, {"reason": "stolen"})
    assert desk.relying(GATE) == {mrn: "not_seen"}


def test_a_recall_cites_no_other_ledger_and_only_an_officer_settles_it(desk):
    mrn = desk.trip()
    recall = desk.recall([mrn])
    answer = {"kind": "remark", "settles": desk.border.last_statement.id}
    assert desk.border.say("note", KZ_SYSTEM, mrn, answer) == "officer_needed"
    desk.of().settle(recall, [mrn])
    assert [noted_citation(payload) for payload in desk.payloads] == [None] * 4


def test_an_ordinary_pending_note_with_a_file_is_no_recall(desk):
    mrn = desk.trip()
    desk.border.do("note", KZ, mrn, {"kind": "reference", "pending": True, "sha256": bytes(32)})
    desk.border.do("registry.note", KZ, GATE, {"kind": "legal", "pending": True, "sha256": bytes(32)})
    assert desk.post.ask("fleet/recalled", STEPPE)["trips"] == []
    assert desk.queue(CN) == []


def test_a_recall_warns_of_a_crossing_that_has_relied_on_the_signer_since(desk):
    desk.border.do("equipment.register", KZ, PLATE, {"tare_g": grams(15)})
    desk.border.do("equipment.attest", COLLEAGUE, PLATE, {"tare_g": grams(15)})
    chosen, _left_out = (desk.trip(vehicle=PLATE) for _ in range(2))
    recall = desk.recall([chosen], COLLEAGUE)
    later = desk.trip(vehicle=PLATE)
    assert desk.of().status(recall)["unreviewed"] == [later]
    assert later in " ".join(_status_lines(desk.of().settle(recall, [chosen])))


def test_resuming_sets_the_intended_holds_and_they_lead_to_the_recall(desk):
    mrn = desk.trip("started")
    desk.notes_until_outage = 1
    with pytest.raises(ConnectionError):
        desk.of().start(fetch_reliance(desk, GATE, "", 0, None), "it read low", None, True)
    recall = desk.participant(GATE)["record"]["notes"][0]["statement"]
    desk.of(COLLEAGUE).resume(recall)
    assert desk.post.is_held(mrn)
    assert desk.post.ask("lanes/holds")["trucks"][0]["holds"][0]["recall"] == recall
    desk.post.ask(f"movements/{mrn}/hold", method="PUT", json={"held": False, "unsettled": True})
    assert desk.of().resume(recall)["unheld"] == []
    assert not desk.post.is_held(mrn)
    assert "may still be held" in " ".join(_status_lines(desk.of().settle(recall, [mrn])))


def test_the_reviewed_list_has_the_whole_id_of_a_key(desk):
    desk.trip("started")
    kid = key_of(GATE).public.kid.hex()
    status = desk.of().start(fetch_reliance(desk, GATE, kid[:8].upper(), 0, None), "stolen", None, False)
    assert status["list"]["kid"] == kid


def test_a_recall_whose_list_names_an_unknown_key_stays_readable(desk):
    file = RecallList(GATE, "0" * 64, 0, 1, [], [], False).encode()
    desk.put_attachment(RECALL_LIST.media_type, file)
    desk.border.do("registry.note", CN, GATE, opening_note(GATE, "stolen", hashlib.sha256(file).digest()))
    assert desk.of().acknowledge(desk.border.last_statement.id_hex)["unreviewed"] is None


@pytest.mark.parametrize("is_stored", [True, False], ids=["photo", "absent"])
def test_a_recall_whose_file_is_no_list_can_be_acknowledged(desk, is_stored):
    file = JPEG
    if is_stored:
        desk.put_attachment(PHOTO.media_type, file)
    desk.border.do("registry.note", CN, GATE, opening_note(GATE, "stolen", hashlib.sha256(file).digest()))
    assert desk.of().acknowledge(desk.border.last_statement.id_hex)["list"] is None
    assert desk.queue() == []


def test_repeating_a_recall_holds_no_truck_twice_and_none_that_is_cleared(desk):
    cleared = desk.trip("started")
    still_open = desk.trip("started")
    relying = fetch_reliance(desk, GATE, "", 0, None)
    recall = desk.of().start(relying, "it read low", None, True)["id"]
    desk.of().settle(recall, [cleared])
    desk.post.set_hold(cleared, False)
    desk.of(COLLEAGUE).start(relying, "it read low", None, True)
    trucks = desk.post.ask("lanes/holds")["trucks"]
    assert {truck["movement"]: len(truck["holds"]) for truck in trucks} == {still_open: 1}


def test_a_colleagues_simultaneous_clearance_does_not_swallow_an_adverse_result(desk):
    mrn = desk.trip()
    recall = desk.recall([mrn])
    query = desk._query

    def clear_first(path, values, who):
        if "among" in values:
            desk._query = query
            desk.of(COLLEAGUE).settle(recall, [mrn])
        return query(path, values, who)

    desk._query = clear_first
    with pytest.raises(Misuse, match="cleared already"):
        desk.of().settle(recall, [mrn], "two tonnes more")


def test_adding_a_settled_crossing_is_an_error_because_it_gets_no_note(desk):
    mrns = [desk.trip() for _ in range(2)]
    recall = desk.recall(mrns)
    desk.of().settle(recall, mrns[:1])
    with pytest.raises(Misuse, match="cleared already"):
        desk.of().resume(recall, mrns[:1])


def test_an_exported_list_has_no_formula():
    ground = {"through": "document", "subject": "1;=A1", "event": "issue"}
    row = {"mrn": c.make_mrn(1), "vehicle": PLATE, "planned_ms": 0, "other_side": "same", "grounds": [ground]}
    assert "1;'=A1" in reliance_csv({"crossings": [row], "incomplete": False})


def test_a_plate_finds_a_note_on_a_trip_that_ended_before_the_period(desk):
    mrn = desk.trip(vehicle=PLATE)
    desk.border.wait(86_400)
    query = {"subject": PLATE, "with_trips": True, "from_ms": desk.border.now_ms}
    desk.recall([mrn])
    desk.post.gateway.pool.finality.advance(desk.border.chain.size, desk.border.note())
    assert [row["subject"] for row in desk._query("entries", query)["entries"]] == [mrn]


def test_a_period_reads_only_its_own_statements(desk):
    for _ in range(5):
        desk.trip("sealed")
    desk.border.wait(1800)
    from_ms = desk.border.now_ms
    wanted = desk.trip("sealed")
    until_ms = desk.border.now_ms
    desk.trip("sealed")
    assert list(desk.relying(GATE, from_ms, until_ms)) == [wanted]
    assert desk._query("reliance", {"signer": GATE, "from_ms": from_ms, "until_ms": until_ms})["next"] is None


def test_a_position_counts_as_a_signature(desk):
    mrn = desk.trip("started", **AGV)
    from_ms = desk.border.now_ms
    fix = {"latitude_udeg": 46_660_000, "longitude_udeg": 82_750_000, "at_ms": from_ms}
    desk.border.do("position", T1, mrn, {"fix": fix})
    assert desk.relying(T1, from_ms) == {mrn: "not_seen"}


def test_a_tare_counts_while_it_is_in_force(desk):
    desk.trip(vehicle=PLATE)
    desk.border.do("equipment.register", COLLEAGUE, PLATE, {"tare_g": grams(15)})
    desk.border.do("equipment.attest", KZ, PLATE, {"tare_g": grams(15)})
    until_ms = desk.border.now_ms
    relying = desk.trip(vehicle=PLATE)
    desk.border.do("equipment.withdraw", KZ, PLATE, {"reason": "wrong"})
    desk.trip(vehicle=PLATE)
    assert desk.relying(COLLEAGUE, 0, until_ms) == {relying: "not_seen"}


def test_an_adopted_tare_rests_on_those_who_attested_it_until_it_is_replaced():
    steps = [("register", "kz"), ("attest", "kz"), ("adopt", "cn"), ("revise", "kz"), ("attest", "kz")]
    history = [RegisterEvent(number, 10 * number, *step) for number, step in enumerate(steps)]
    assert [period for side, *period in tare_periods(history, 0) if side == "cn"] == [[20, 30], [30, 40]]
    assert list(tare_periods(history, 3)) == [("kz", 40, END_OF_TIME_MS)]


@pytest.mark.parametrize("desk", [{"phytosanitary": "1001"}], indirect=True)
def test_a_document_leads_to_its_trucks_also_after_a_replacement_and_a_rebuild(desk):
    border = desk.border
    terms = {"partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": grams(90)}
    border.do("document.issue", PLANTS, "phytosanitary/KZ/1", {"number": "1", **terms})
    border.do("document.recognise", CN, "phytosanitary/KZ/1")
    until_ms = border.now_ms
    cited = [{"kind": "01207", "number": "1", "certificate": "phytosanitary"}]
    used = [border.trip(border.declare(hs=WHEAT, documents=cited), state) for state in ("discharged", "started")]
    desk.trip()
    border.do(
        "document.issue", PLANTS, "phytosanitary/KZ/2", {"number": "2", "replaces": "phytosanitary/KZ/1", **terms}
    )
    assert set(desk.relying(PLANTS, 0, until_ms)) == set(used)
    assert list(desk.relying(PLANTS, until_ms)) == [used[1]]
    border.store.write({log_index.AT: None})
    rebuilt = log_index.LogIndex(border.store, border.chain)
    while rebuilt.catch_up():
        pass
    assert set(desk.relying(PLANTS, 0, until_ms)) == set(used)


def test_a_colleague_resumes_an_interrupted_recall_and_nothing_is_signed_twice(desk):
    mrns = [desk.trip() for _ in range(3)]
    desk.notes_until_outage = 2
    with pytest.raises(ConnectionError):
        desk.recall(mrns)
    recall = desk.participant(GATE)["record"]["notes"][0]["statement"]
    assert desk.of().settle(recall, mrns[:1])["open"]
    assert desk.of().status(recall)["unsigned"] == mrns[1:]
    later = desk.trip()
    desk.of(COLLEAGUE).resume(recall, [later])
    size = desk.border.chain.size
    assert desk.recall(mrns) == recall
    assert desk.border.chain.size == size
    assert desk.states(recall) == dict.fromkeys([*mrns, later], "open") | {mrns[0]: "cleared"}
    assert desk.queue() == [GATE]
    assert desk.queue(CN) == [GATE]


def test_no_other_result_ends_a_recalls_note_and_clearing_ends_no_other(desk):
    border = desk.border
    mrn = desk.trip("offered")
    first = desk.recall([mrn])
    note = border.last_statement.id
    second = desk.recall([mrn], AGRO)
    border.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    border.do("note", KZ, mrn, {"kind": "reference", "result": "satisfactory", "sha256": bytes.fromhex(first)})
    assert border.say("note", CN, mrn, {"kind": "remark", "settles": note}) != "offered"
    assert border.rule(mrn, "handed_over") == "handed_over"
    border.deliver(mrn, 45)
    assert not desk.of().settle(second, [mrn])["open"]
    assert desk.states(first) == {mrn: "open"}
    assert [each["kind"] for each in border.view(mrn)["notes"] if each["pending"]] == ["reference", "laboratory"]
    assert set(desk.queue()) == {GATE, mrn}


def test_a_retracted_result_gives_the_crossing_a_task_after_its_recall_has_closed(desk):
    mrn = desk.trip()
    recall = desk.recall([mrn])
    desk.of().settle(recall, [mrn], "two tonnes more")
    assert desk.queue() == []
    adverse = bytes.fromhex(desk.border.view(mrn)["notes"][-1]["statement"])
    for officer in (KZ, COLLEAGUE):
        desk.border.do("retract_note", officer, mrn, {"retracts": adverse, "reason": "wrong truck"})
    assert desk.queue() == [mrn]
    assert desk.of(COLLEAGUE).settle(recall, [mrn])["crossings"][0]["settled_by"] == COLLEAGUE


def test_closing_a_recall_by_hand_gives_each_open_crossing_a_task(desk):
    mrns = [desk.trip() for _ in range(3)]
    recall = desk.recall(mrns[:2])
    desk.recall(mrns[1:], AGRO)
    desk.border.do("registry.note", KZ, GATE, {"kind": "remark", "settles": bytes.fromhex(recall)})
    assert sorted(desk.queue()) == sorted([AGRO, *mrns[:2]])
    assert desk.post.ask("counts")["work"]["escort"] == 2
    first = desk.post.ask("work?contract=escort&needs_me=true&limit=1")
    second = desk.post.ask(f"work?contract=escort&needs_me=true&limit=1&cursor={first['next']}")
    assert [row["subject"] for row in first["work"] + second["work"]] == sorted(mrns[:2])
    desk.of().settle(recall, mrns[:2])
    assert desk.queue() == [AGRO]


def test_a_marked_note_has_a_task_unless_its_own_side_has_that_recall_open(desk):
    mrns = [desk.trip() for _ in range(2)]
    recall = desk.recall(mrns[:1])
    desk.border.do("note", KZ, mrns[1], recalling_note(recall[:32] + "0" * 32, mrns[1]))
    desk.border.do("note", CN, mrns[0], recalling_note(recall, mrns[0]))
    assert desk.queue() == [GATE, mrns[1]]
    assert desk.queue(CN) == [GATE, mrns[0]]
    desk.border.do("note", KZ, mrns[1], {"kind": "laboratory", "pending": True})
    assert desk.queue().count(mrns[1]) == 1


def test_the_mark_hides_no_statement_from_its_signers_list(desk):
    mrn = desk.trip()
    desk.border.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    answer = recalling_note("00" * 32, mrn) | {"settles": desk.border.last_statement.id}
    desk.border.do("note", COLLEAGUE, mrn, answer)
    assert list(desk.relying(COLLEAGUE)) == [mrn]


def test_a_step_without_a_reading_is_not_confirmed(desk):
    lane = "kz/terminal/approach"
    mrn = desk.trip()
    movement = decode_movement(desk.border.chain.state.get(movement_key(mrn)))
    assert other_side_view(movement, lane, {}, [Ground("escort", mrn, "reach_border")]) == "not_seen"


@pytest.mark.parametrize("desk", [{"version": 9}], indirect=True)
def test_a_crossing_that_the_suspect_has_cleared_must_be_recalled_again(desk):
    mrns = [desk.trip() for _ in range(2)]
    for mrn in mrns:
        desk.border.do("note", COLLEAGUE, mrn, {"kind": "remark"})
    recall = desk.recall(mrns[:1], COLLEAGUE)
    desk.of().resume(recall, mrns[1:])
    clearance = citing_note(recall, result="satisfactory", settles=desk.border.last_statement.id)
    desk.border.do("note", COLLEAGUE, mrns[1], clearance)
    status = desk.of().settle(recall, mrns[:1])
    assert status["open"]
    assert status["unsigned"] == mrns[1:]
    desk.of().resume(recall)
    assert desk.states(recall)[mrns[1]] == "open"
    status = desk.of().settle(recall, mrns[1:])
    assert not status["open"]
    assert {row["settled_by"] for row in status["crossings"]} == {KZ}


def test_the_suspect_cannot_take_its_recall_out_of_a_queue(desk):
    mrn = desk.trip("started")
    desk.border.do("note", COLLEAGUE, mrn, {"kind": "remark"})
    foreign = desk.of(CN).start(fetch_reliance(desk, COLLEAGUE, "", 0, None), "a bribe", None, False)["id"]
    desk.border.do("registry.note", COLLEAGUE, COLLEAGUE, citing_note(foreign))
    assert COLLEAGUE in desk.queue()
    with pytest.raises(Misuse, match="a colleague"):
        desk.of(COLLEAGUE).acknowledge(foreign)
    desk.of().acknowledge(foreign)
    own = desk.recall([mrn], COLLEAGUE)
    desk.border.do("registry.note", COLLEAGUE, COLLEAGUE, citing_note(own, settles=bytes.fromhex(own)))
    assert COLLEAGUE in desk.queue()
    assert desk.of().resume(own)["open"]
    assert desk.recall([mrn], COLLEAGUE) == own
    desk.of().settle(own, [mrn])
    assert COLLEAGUE not in desk.queue()


def test_a_wrong_request_signs_nothing(desk):
    mrns = [desk.confirmed_trip() for _ in range(2)]
    recall = desk.recall(mrns)
    desk.of().settle(recall, mrns[:1])
    size = desk.border.chain.size
    for message, step in {
        "exactly one": lambda: desk.of().settle(recall, mrns, "heavy"),
        "cleared already": lambda: desk.of().settle(recall, mrns[:1], "heavy"),
        "only an officer of kz-kgd": lambda: desk.of(CN).settle(recall, mrns),
        "that relied on": lambda: desk.of().resume(recall, [c.make_mrn(999)]),
        "no crossing is chosen": lambda: desk.recall(None),
    }.items():
        with pytest.raises(Misuse, match=message):
            step()
    assert desk.border.chain.size == size
    assert desk.post.request("GET", f"reliance?signer={GATE}&kid=zz").status_code == 400


def test_a_firm_finds_its_recalled_trip_at_any_age_and_nothing_else(desk):
    mrn = desk.trip()
    desk.border.wait(90 * 86_400)
    recall = desk.recall([mrn])
    for firm in (STEPPE, SILK, AGRO):
        assert [row["mrn"] for row in desk.post.ask("fleet/recalled", firm)["trips"]] == [mrn]
    assert desk.post.ask("fleet/recalled", "kz/declarant/other")["trips"] == []
    assert desk.post.request("GET", f"recalls/{recall}", STEPPE).status_code == 404


@pytest.mark.parametrize("plate", [PLATE, "41 klm 16", "KZ/123XYZ02"])
def test_every_plate_of_a_truck_finds_its_trip(desk, plate):
    mrn = desk.trip("started", vehicle=PLATE, trailer="KZ/41KLM16")
    desk.border.do("amend", KZ, mrn, {"vehicle": "KZ/123XYZ02", "tare_g": grams(15), **WHY})
    desk.post.gateway.pool.finality.advance(desk.border.chain.size, desk.border.note())
    assert desk.post.ask("trips?verdicts=false")["trips"][0]["plates"] == ["KZ/123XYZ02", "KZ/41KLM16", PLATE]
    assert mrn_of(desk.post.client(), plate, "question") == mrn
    assert {row["subject"] for row in desk._query("entries", {"subject": plate, "with_trips": True})["entries"]} == {
        mrn
    }


@pytest.mark.parametrize(
    "data",
    [
        b"[]",
        b"{}",
        b"\xff",
        b"[" * 5000,
        RecallList(GATE, "", 0, 1, [7], [], False).encode(),
        RecallList(GATE, "0" * 70_000, 0, 1, [], [], False).encode(),
    ],
    ids=range(6),
)
def test_a_file_that_is_no_reviewed_list_is_refused(data):
    with pytest.raises(Malformed):
        parse_recall_list(data)


@pytest.fixture
def recall_command(desk, monkeypatch):
    session = Session(desk, KZ, None, as_json=False)
    monkeypatch.setattr("comity._nodes.cli.statements.recalls._signing", lambda _: nullcontext(desk.of()))
    monkeypatch.setattr("comity._nodes.cli.session.open_session", lambda *_, **__: nullcontext(session))
    return lambda *words, **options: run_command("recall", *words, "--gateway", "http://gateway.invalid", **options)


def test_resuming_holds_a_recalled_truck_only_after_a_review(desk, recall_command):
    mrn = desk.trip("started")
    recall = desk.recall([mrn])
    assert_refused(recall_command("resume", recall, "--hold"), f"{mrn} will be held", status=2)
    assert not desk.post.is_held(mrn)
    recall_command("resume", recall, "--hold", "--yes", status=0)
    assert desk.post.is_held(mrn)


def test_a_repeated_start_warns_of_the_crossings_that_stay_settled(desk, recall_command):
    cleared = desk.trip()
    desk.trip()
    start = ("start", GATE, "--from", "2020-01-01", "--reason", "it read low", "--yes", "--json")
    assert "settled already" not in recall_command(*start, status=0).stderr
    (note,) = desk.participant(GATE)["record"]["notes"]
    desk.of().settle(note["statement"], [cleared])
    assert f"settled already: 1, such as {cleared}" in recall_command(*start, status=0).stderr


def tasks_of(desk, who, subject):
    rows = [row for row in desk.post.ask("work", who)["work"] if row["subject"] == subject]
    return [task for row in rows for task in row["tasks"] if task["mine"]]


def test_a_recall_stays_open_until_later_crossings_are_added_or_expressly_left_out(desk):
    first = desk.trip()
    midnight_ms = desk.border.now_ms + 3_600_000
    recall = desk.of().start(fetch_reliance(desk, GATE, "", 0, midnight_ms), "it read low", None, False)["id"]
    desk.border.wait(7200)
    added = desk.trip()
    status = desk.of().settle(recall, [first])
    assert status["open"]
    assert status["unreviewed"] == [added]
    assert desk.queue() == [GATE]
    desk.of().resume(recall, [added])
    later = [desk.trip(), desk.trip()]
    assert desk.of().settle(recall, [added], leave_out=later[:1])["open"]
    assert desk.of().settle(recall, [], leave_out=[added, later[0]])["open"]
    assert not desk.of().settle(recall, [], leave_out=later)["open"]
    assert desk.queue() == []


def test_a_crossing_that_the_other_side_no_longer_confirms_is_unreviewed(desk):
    confirmed = desk.trip("arrived")
    desk.border.do("read", FAR, confirmed, {"mass_g": grams(45), "tare_g": grams(15)})
    chosen, _unticked = (desk.trip() for _ in range(2))
    recall = desk.recall([chosen])
    assert desk.of().status(recall)["unreviewed"] == []
    desk.border.do("read", FAR, confirmed, {"mass_g": grams(48)})
    assert desk.of().status(recall)["unreviewed"] == [confirmed]


def test_the_signer_is_suspended_only_on_request_and_before_the_reason_is_recorded(desk):
    desk.trip()
    relying = fetch_reliance(desk, GATE, "", 0, None)
    assert desk.of().start(relying, "it read low", None, False)["active_keys"] == [key_of(GATE).public.kid.hex()]
    desk.payloads.clear()
    assert desk.of().start(relying, "stolen", None, False, suspend=True)["active_keys"] == []
    assert desk.payloads[0] == {"kid": key_of(GATE).public.kid, "reason": "stolen"}
    size = desk.border.chain.size
    desk.of().start(relying, "stolen", None, False, suspend=True)
    assert desk.border.chain.size == size


def test_suspension_is_advised_for_a_colleague_and_impossible_for_oneself_and_the_other_side(desk):
    mrn = desk.trip()
    expected = {GATE: "possible", COLLEAGUE: "advised", KZ: "impossible", FAR: "impossible"}
    scopes = {signer: fetch_reliance(desk, signer, "", 0, None) for signer in expected}
    assert {signer: desk.of().starting(scope)["suspension"] for signer, scope in scopes.items()} == expected
    size = desk.border.chain.size
    with pytest.raises(Misuse, match="cannot suspend"):
        desk.of().start(scopes[FAR], "it read low", [mrn], False, suspend=True)
    assert desk.border.chain.size == size


def test_the_other_side_has_a_task_for_an_adverse_result_until_it_acknowledges_that(desk):
    cleared, adverse = (desk.trip() for _ in range(2))
    recall = desk.recall(None)
    desk.of(CN).acknowledge(recall)
    desk.of().settle(recall, [cleared])
    assert desk.queue(CN) == []
    assert not desk.of().settle(recall, [adverse], "two tonnes more")["open"]
    desk.border.do("note", CN, adverse, {"kind": "laboratory", "sha256": bytes(32)})
    desk.border.do("note", CN, adverse, {"kind": "remark", "note": "This is about something else."})
    assert [(task["code"], task["about"]) for task in tasks_of(desk, CN, adverse)] == [("recall_adverse", recall)]
    assert desk.of(CN).status(recall)["unacknowledged"] == [adverse]
    assert desk.queue() == []
    desk.of(CN).acknowledge(recall)
    assert desk.queue(CN) == []


def test_the_queue_says_how_many_notes_an_interrupted_recall_lacks(desk):
    mrns = [desk.trip() for _ in range(3)]
    desk.notes_until_outage = 2
    with pytest.raises(ConnectionError):
        desk.recall(mrns)
    (task,) = tasks_of(desk, KZ, GATE)
    assert (task["code"], task["detail"]) == ("recall_interrupted", "2")
    desk.of().resume(task["about"])
    assert [task["code"] for task in tasks_of(desk, KZ, GATE)] == ["recall_open"]


def test_a_hold_that_has_failed_is_missing_although_its_crossing_has_its_note(desk):
    mrn = desk.trip("started")
    desk.holds_fail = True
    with pytest.raises(ConnectionError):
        desk.of().start(fetch_reliance(desk, GATE, "", 0, None), "it read low", None, True)
    desk.holds_fail = False
    recall = desk.participant(GATE)["record"]["notes"][0]["statement"]
    assert desk.of().status(recall)["unsigned"] == []
    assert desk.of().status(recall)["unheld"] == [mrn]
    assert desk.of(CN).status(recall)["unheld"] == []
    desk.of().resume(recall)
    assert desk.post.is_held(mrn)


def test_the_list_has_the_masses_of_both_sides(desk):
    mrn = desk.trip("offered")
    desk.border.do("accept", FAR, mrn, desk.border.weighed(mrn, 49))
    (row,) = fetch_reliance(desk, GATE, "", 0, None)["crossings"]
    assert (row["departure_g"], row["destination_g"]) == (grams(30), grams(34))


def test_the_review_names_the_trucks_that_have_left_and_what_the_list_omits(desk, recall_command):
    desk.trip("started")
    gone = desk.trip("handed_over")
    start = ("start", GATE, "--from", "2020-01-01", "--reason", "it read low", "--all", "--hold")
    review = recall_command(*start, status=2).stderr
    assert "can stop: 1; they will be held" in review
    assert f"stops only their next trip: {gone}\n" in review
    assert "neither the holds that the signer has lifted" in review
    assert "--suspend would" in review


def test_the_command_suspends_and_leaves_out_only_with_its_options(desk, recall_command):
    first = desk.trip()
    desk.trip()
    recall = desk.recall(None)
    later = desk.trip()
    assert "still open" in recall_command("clear", recall, first, "--leave-out", "--yes", status=2).stderr
    assert "--leave-out" in recall_command("clear", recall, "--all", "--yes", status=0).stdout
    assert f"{later} is left out" in recall_command("clear", recall, "--all", "--leave-out", "--yes", status=0).stderr
    assert not desk.of().status(recall)["open"]
    recall_command("start", GATE, "--from", "2020-01-01", "--reason", "again", "--suspend", "--yes", status=0)
    assert desk.participant(GATE)["record"]["keys"][0]["state"] == "suspended"


def test_an_interrupted_recall_must_be_resumed_before_crossings_are_left_out(desk, recall_command):
    mrns = [desk.trip(), desk.trip()]
    desk.notes_until_outage = 2
    with pytest.raises(ConnectionError):
        desk.recall(mrns)
    recall = desk.participant(GATE)["record"]["notes"][0]["statement"]
    refusal = recall_command("clear", recall, "--all", "--leave-out", "--yes", status=2).stderr
    assert f"comity recall resume {recall}" in refusal


def test_an_answer_without_the_recalls_state_is_refused_before_anything_is_signed(desk):
    mrn = desk.trip()
    recall = desk.recall([mrn])
    query = desk._query
    kept = {*BASIC_RECALL_FIELDS.split(), "crossings", "incomplete", "next"}

    def without_state(path, values, who=KZ):
        known = {name: value for name, value in values.items() if name not in ("step", "hold", "for_recall")}
        return {name: value for name, value in query(path, known, who).items() if name in kept}

    desk._query = without_state
    desk.payloads.clear()
    for step in (
        lambda: desk.recall([mrn], AGRO),
        lambda: desk.of().status(recall),
        lambda: desk.of().resume(recall),
        lambda: desk.of().settle(recall, [mrn]),
        lambda: desk.of(CN).acknowledge(recall),
    ):
        with pytest.raises(UnexpectedAnswer, match="expected the member"):
            step()
    assert desk.payloads == []


def test_a_client_signs_no_note_on_a_crossing_that_it_has_not_asked_about(desk):
    asked, other = (desk.trip() for _ in range(2))
    recall = desk.recall(None)
    query = desk._query
    desk._query = lambda path, values, who: query(path, values | {"among": other}, who)
    with pytest.raises(UnexpectedAnswer):
        desk.of().settle(recall, [asked])
    desk._query = query
    assert set(desk.states(recall).values()) == {"open"}


def movements_read(desk, monkeypatch):
    """Return a set that collects the keys of the movements that the gateway reads from now on."""
    pool, keys = desk.post.gateway.pool, set()
    read = pool.records

    async def counting(asked):
        keys.update(key for key in asked if key.startswith(movement_key("")))
        return await read(asked)

    monkeypatch.setattr(pool, "records", counting)
    return keys


@pytest.mark.parametrize("step", [1, -1], ids=["oldest first", "newest first"])
def test_settling_a_crossing_reads_few_others_until_it_is_the_last(desk, recall_command, monkeypatch, step):
    *others, last = [desk.trip("sealed") for _ in range(9)][::step]
    recall = desk.recall(None)
    read = movements_read(desk, monkeypatch)

    for mrn in others:
        read.clear()
        assert "still open" in recall_command("clear", recall, mrn, "--yes", status=0).stdout
        assert len(read) <= 5

    assert not desk.of().settle(recall, [last])["open"]


def test_the_open_crossings_of_another_recall_keep_no_recall_open(desk):
    mrns = [desk.trip("sealed") for _ in range(8)]
    desk.recall(mrns, AGRO)
    recall = desk.recall(mrns[4:])

    assert desk.of().settle(recall, mrns[4:7])["open"]
    assert not desk.of().settle(recall, mrns[7:])["open"]


def test_a_page_of_a_recall_reads_only_its_own_crossings(desk, monkeypatch):
    mrns = [desk.trip("sealed") for _ in range(3)]
    recall = desk.recall(None)
    read = movements_read(desk, monkeypatch)

    first = desk._query(f"recalls/{recall}", {"limit": 2})
    assert len(read) == 2
    second = desk._query(f"recalls/{recall}", {"limit": 2, "cursor": first["next"]})

    assert sorted(row["mrn"] for row in first["crossings"] + second["crossings"]) == sorted(mrns)
    assert second["next"] is None
    assert "all_settled" not in first | second
    assert desk._query(f"recalls/{recall}", {"limit": 3})["unsigned"] == []


def test_an_interrupted_command_says_to_repeat_it_and_leaves_out_the_query(monkeypatch, capsys):
    def refuse(_):
        raise httpx.ConnectError("Connection refused")

    monkeypatch.setattr("comity._nodes.cli.statements.recalls.private_key", lambda _: key_of(KZ))
    signer = TokenSigner(key_of(KZ), participant=KZ, origin=ORIGIN)
    client = Client("http://127.0.0.1", signer=signer, retry=Retry(attempts=1), transport=httpx.MockTransport(refuse))

    with pytest.raises(Unreachable) as raised, _signing(Session(client, KZ, None, as_json=False)) as signing:
        signing.settle("0" * 64, [c.make_mrn(1)])

    assert c.make_mrn(1) not in str(raised.value)
    assert capsys.readouterr().err.count("Repeat the command") == 1


def test_the_other_side_reads_an_adverse_result_and_waits_from_its_time(desk):
    mrn = desk.trip()
    recall = desk.recall([mrn])
    desk.border.wait(4 * 3600)
    desk.of().settle(recall, [mrn], "two tonnes more")

    (crossing,) = desk.of(CN).status(recall)["crossings"]
    (work,) = desk.post.ask("work?contract=escort", CN)["work"]

    assert crossing["findings"] == "two tonnes more"
    assert work["since_ms"] == crossing["settled_ms"]
