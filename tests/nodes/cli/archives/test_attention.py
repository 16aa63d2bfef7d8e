"""An audit opens with the breaches, rulings, withdrawals and replaced keys of the log, each with its entry."""

import json
import re
import shutil
from functools import cache
from types import SimpleNamespace
from xml.etree.ElementTree import fromstring

import pytest

from comity._api.messages import catalogue
from comity._contracts.audit.notices import NOTICED_KINDS
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from comity._contracts.verdict.movement import summarise
from comity._contracts.verdict.table import DECISIONS, TOPICS
from comity._ledger import cbor
from comity._ledger.audit.attention import MAX_NOTICES_PER_CATEGORY, Attention, Category, Notice
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._nodes.archives.attention import describe, text_lines
from tests.support.certificates.witness import PLATE, TRAILER, WitnessedPost
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import dismissed_shortage, lane, second_answers
from tests.support.contracts.notes import NotedTruck
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import (
    CN,
    CN_REGISTRAR,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    T1,
    WHY,
)
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lanes.chained import IndexedLanePost
from tests.support.ledger.archives import edit, flip
from tests.support.paths import ROOT


def last_entry(post):
    return post.book.size - 2  # each statement has a block of its own


@cache
def troubled_day():
    """Return the post, and what an audit must report: (entry, what, subject) by category, oldest first."""
    post, expected = ChainedPost(5), {category.value: [] for category in Category}

    def expect(category, what, subject):
        expected[category].append((last_entry(post), what, subject))

    for entry, raw in enumerate(post.book.chain.entries(0, post.book.size)):
        if b"registry.enrol" in raw and (subject := parse_statement(raw).sub) in (
            KZ,
            CN,
            KZ_SYSTEM,
            CN_SYSTEM,
            GATE,
            FAR,
        ):
            expected["appointments"].append((entry, "appointed", subject))
    post.trip(post.declare(), "discharged")
    lifted = post.trip(post.declare(), "started")
    post.rule(lifted, "handed_over", breach="uncontrolled", goods_g=12_000_500)
    expect("breaches", "uncontrolled", lifted)
    expect("rulings", "handed_over", lifted)
    post.do("note", CN, lifted, {"kind": "laboratory", "pending": True, "note": "repeats neither"})
    post.rule(lifted, "delivered", lift_breaches=True)
    expect("rulings", "delivered", lifted)

    # A truck crossed on paper. The ruling about it puts a later truck in breach, which no statement says.
    ucr = post.declare(30)
    on_paper = post.trip(ucr, "planned")
    crossed_ms = post.now_ms
    displaced = post.trip(ucr, "discharged")
    post.rule(on_paper, "delivered", handed_over_ms=crossed_ms, goods_g=30_000_000)
    expect("rulings", "delivered", on_paper)
    expect("breaches", "excess", displaced)

    post.do("rule", KZ, displaced, {"result": "lost", "happened_ms": post.now_ms, **WHY})  # one side only
    post.do("declaration.withdraw_recognition", CN, ucr, c.decision(reason="<b>false</b> invoice"))
    expect("withdrawals", "declaration.withdraw_recognition", ucr)

    post.do("registry.rotate", KZ_REGISTRAR, T1, {"key": c.key_of("a second key").cose_key})
    post.do("registry.rotate", KZ_REGISTRAR, T1, {"key": c.key_of("a third").cose_key, "replaces": c.KEYS[T1].kid})
    expect("participant_keys", "registry.rotate", T1)

    old = load_participant(WorkingSet(post.state), CN_REGISTRAR).keys[0].kid
    change = {"authority": "cn-gacc", "from": old, "key": c.key_of("new registrar").cose_key, "overlap_s": 0}
    post.do("governance.propose", CN_REGISTRAR, "cn-gacc/1", {"title": "key", "changes": [{"registrar_key": change}]})
    post.do("governance.approve", KZ_REGISTRAR, "cn-gacc/1", {"proposal": post.last.id})
    while post.state.get("governed/approved") is not None:
        post.book.block([], step_ms=1)
    expected["authority_keys"].append((post.book.size - 1, "registrar_key", "cn-gacc"))
    return SimpleNamespace(post=post, expected=expected, lifted=lifted, displaced=displaced, ucr=ucr)


def audit(post, folder, *options):
    post.book.export_for_audit(folder / "archive")
    (folder / "policy").write_bytes(POLICY)
    return audit_again(folder, *options)


def audit_again(folder, *options):
    return run_command("audit", folder / "archive", "--policy", folder / "policy", "--jobs", 1, *options)


def reported(result):
    attention = json.loads(result.stdout)["attention"]
    assert all(each["count"] == len(each["newest"]) for each in attention.values())
    return {
        name: [(each["entry"], each["what"], each["subject"]) for each in reversed(found["newest"])]
        for name, found in attention.items()
    }


def test_json_has_exactly_what_happened_also_when_segments_run_apart(tmp_path, monkeypatch):
    day = troubled_day()
    result = audit(day.post, tmp_path, "--json")
    assert (result.exit_code, reported(result)) == (0, day.expected)
    report = json.loads(result.stdout)
    assert list(report)[:2] == ["holds", "attention"]
    standing, lifted = report["attention"]["breaches"]["newest"]
    _, lifting, first = report["attention"]["rulings"]["newest"]
    assert (standing["about"], standing["lifted_by_entry"]) == (day.ucr, None)
    assert (lifted["lifted_by_entry"], lifting["lifts_breaches"]) == (lifting["entry"], True)
    assert (first["goods_g"], first["signers"], first["lifts_breaches"]) == (12_000_500, [KZ, CN], False)
    assert isinstance(parse_entry(day.post.book.chain.entry(day.expected["authority_keys"][0][0])), BlockRecord)
    monkeypatch.setattr("comity._ledger.audit.saved_states.MIN_SEGMENT_ENTRIES", 20)
    saving, using = (audit_again(tmp_path, "--json", "--states", tmp_path / "states") for _ in range(2))
    assert ("saved the states" in saving.stderr, using.stderr) == (True, "")
    assert saving.stdout == using.stdout == result.stdout


def test_the_text_opens_with_it(tmp_path):
    day = troubled_day()
    lines = audit(day.post, tmp_path).stdout.splitlines()
    assert lines[4] == "  movements in order: yes 1, no 3"
    assert (lines[5], "    Breaches: 2" in lines) == ("  needs attention:", True)
    listed = re.findall(r"(?m)^ +entry (\d+), .* UTC, (\S+): (.*)", "\n".join(lines))
    assert [(int(entry), subject) for entry, subject, _ in listed] == [
        (entry, subject) for found in day.expected.values() for entry, _, subject in reversed(found)
    ]
    assert listed[1][2] == f"crossed without control; lifted by the ruling in entry {day.expected['rulings'][1][0]}"
    assert listed[4][2].startswith(f"the goods were handed over; 12,000.5 kg of goods; signed by {KZ}, {CN}")


@pytest.mark.parametrize("language", ["en", "ru", "kk", "zh"])
def test_the_page_opens_with_it_in_every_language(tmp_path, language):
    day = troubled_day()
    assert audit(day.post, tmp_path, "--html", tmp_path / "page", "--language", language).exit_code == 0
    text = (tmp_path / "page").read_text()
    body = fromstring(text[text.index("<body") : text.index("</html>")])
    assert body.findtext("section/h2") in catalogue()["audit_report.attention"]
    headings = [number for number, element in enumerate(body) if element.tag == "h3"]
    tables = [body[number + 1] for number in headings]
    rows = [[cell.text for cell in row] for table in tables[:6] for row in table.find("tbody")]
    assert [(int(row[0]), row[2]) for row in rows] == [
        (entry, subject) for found in day.expected.values() for entry, _, subject in reversed(found)
    ]
    assert ("<b>false</b> invoice" in rows[5][3], body.find(".//b")) == (True, None)
    words = [row[3] for row in rows] + [each.text for each in body.iter("h3")]
    assert all(each[0].isascii() == (language == "en") for each in words)


@pytest.mark.parametrize("option", ["--html", "--tables"])
def test_a_resumed_audit_that_reports_on_old_entries_finds_an_altered_one(tmp_path, option):
    shutil.copytree(ROOT / "docs/examples/archive", tmp_path / "archive")
    shutil.copy(ROOT / "docs/examples/archive.trust", tmp_path / "policy")
    assert audit_again(tmp_path, "--save", tmp_path / "saved").exit_code == 0
    edit(tmp_path / "archive/tile/entries/001", lambda data: data.replace(b"Power cut", b"Power out"))
    resumed = audit_again(tmp_path, "--since", tmp_path / "saved", option, tmp_path / "out")
    assert (resumed.exit_code, "entry 502" in resumed.stdout) == (1, True)


def test_an_archive_that_is_audited_with_its_own_trust_file_gets_a_warning():
    archive = ROOT / "docs/examples/archive"
    assert "came with the archive" in run_command("audit", archive, "--policy", archive / "trust", "--jobs", 1).stderr


def test_a_resumed_audit_reports_what_a_full_one_does_and_an_invalid_archive_nothing(tmp_path):
    post, saved = ChainedPost(5), tmp_path / "saved"
    mrn = post.trip(post.declare(), "started")
    assert "needs attention: no breach, ruling, withdrawal or replaced key" in audit(post, tmp_path).stdout
    post.rule(mrn, "handed_over", breach="uncontrolled", goods_g=12_000_000)
    assert audit(post, tmp_path, "--save", saved).exit_code == 0
    before = post.book.size
    post.rule(mrn, "delivered", lift_breaches=True)
    full, resumed = (json.loads(audit(post, tmp_path, "--json", *more).stdout) for more in ((), ("--since", saved)))
    assert (resumed["audited_before"], resumed["attention"]) == (before, full["attention"])
    (breach,) = resumed["attention"]["breaches"]["newest"]
    assert breach["entry"] < before <= breach["lifted_by_entry"]
    text = audit_again(tmp_path, "--since", saved, "--html", tmp_path / "page").stdout
    assert all(f"from entry {before} on are new" in each for each in (text, (tmp_path / "page").read_text()))
    edit(tmp_path / "archive/checkpoint", flip(-10))
    assert json.loads(audit_again(tmp_path, "--json").stdout)["attention"] is None
    assert "attention" not in audit_again(tmp_path).stdout.replace(str(tmp_path), "")


@pytest.mark.parametrize("escort", [1, 3, 4, 5])
def test_the_joint_end_of_a_dispute_is_a_ruling_under_every_version(tmp_path, escort):
    post = ChainedPost(escort)
    extra = {"truck": T1, "manned": None, "vehicle": "KZ/123ABC02", "containers": ["CSQU3054383"], "tare": 0}
    ucr = post.declare(45, extra["containers"])
    mrn = post.trip(ucr, "offered", **extra)
    post.do("accept_with_differences", FAR, mrn, post.weighed(mrn, 35))
    for officer in (KZ, CN):
        post.do("resolve", officer, mrn, {"decision": "returned", "reason": "agreed"})
    result = audit(post, tmp_path, "--json", "--tables", tmp_path / "t")
    assert reported(result)["rulings"] == [(last_entry(post), "returned", mrn)]
    (row,) = (tmp_path / "t/rulings.csv").read_text().splitlines()[1:]
    assert row.startswith(f'"{mrn}",{last_entry(post)},"returned"')


def test_a_flood_of_one_category_is_counted_and_pushes_out_no_other():
    attention, later = Attention(), Attention()
    attention.add(Notice(Category.AUTHORITY_KEYS, "log_key", "kz-kgd", entry=1))
    for entry in range(2, 3002):
        notice = Notice(Category.PARTICIPANT_KEYS, "registry.revoke", "kz/a\x1b[2J", entry=entry)
        (attention if entry < 2500 else later).add(notice)
    attention.extend(later)
    shown = attention.as_dict()
    assert (shown["participant_keys"]["count"], len(shown["authority_keys"]["newest"])) == (3000, 1)
    assert [each["entry"] for each in shown["participant_keys"]["newest"]] == list(
        range(3001, 3001 - MAX_NOTICES_PER_CATEGORY, -1)
    )
    lines = list(text_lines(attention, 0))
    assert (len(lines), "2990" in lines[-1], "\x1b" in "".join(lines)) == (15, True, False)


def test_every_kind_of_withdrawal_and_revocation_is_noticed():
    kinds = {f"{name}.{event}" for (name, _), contract in CONTRACTS.items() for event in contract.schemas}
    of_own_requests = {"governance.withdraw", "trip.withdraw"}
    assert {kind for kind in kinds if re.search("withdraw|revoke", kind)} - of_own_requests <= NOTICED_KINDS.keys()
    assert NOTICED_KINDS.keys() <= kinds


def test_the_report_covers_the_withdrawals_breaches_and_rulings_that_a_verifier_classifies():
    assert {kind for kind, (_, value) in DECISIONS.items() if value == "withdrawn"} <= NOTICED_KINDS.keys()
    for category, topic in ((Category.BREACHES, "breach"), (Category.RULINGS, "ruling")):
        for value in TOPICS[topic].values:
            assert value not in describe("ru", Notice(category, value, c.MRN), None)


@pytest.mark.parametrize("verdict", ["confirmed", "vehicle"])
def test_a_correction_is_listed_once_although_the_truck_is_in_order(tmp_path, verdict):
    post = IndexedLanePost()
    mrn = post.trip(post.declare(), "at_border")
    post.do("offer", GATE, mrn, post.weighed(mrn, 44.2))
    post.do("answer", KZ, mrn, {"findings": [1], "verdict": verdict, "reason_code": "data_error"})
    entry = last_entry(post)
    if verdict == "confirmed":  # it is in order once somebody else has weighed the same
        assert post.offer_and_accept(mrn, 44.2)
    assert not summarise(post.movement(mrn)).adverse
    assert reported(audit(post, tmp_path, "--json"))["corrections"] == [(entry, verdict, mrn)]
    assert f"difference -800 kg; signed by {KZ}" in audit_again(tmp_path).stdout


def test_without_a_new_entry_a_resumed_audit_judges_no_movement_again(tmp_path, monkeypatch):
    saved = tmp_path / "saved"
    full = json.loads(audit(troubled_day().post, tmp_path, "--json", "--save", saved).stdout)
    judged = [line for line in audit_again(tmp_path).stdout.splitlines() if line.startswith("      ")]
    monkeypatch.delattr("comity._contracts.audit.replay.review_all")

    resumed = json.loads(audit_again(tmp_path, "--json", "--since", saved, "--save", saved).stdout)
    text = audit_again(tmp_path, "--since", saved).stdout

    assert full["movements"]["count"] > 0
    assert {**resumed, "audited_before": 0, "entries": 0} == {**full, "audited_before": 0, "entries": 0}
    assert "\n".join(judged) == "\n".join(line for line in text.splitlines() if line.startswith("      "))


def test_a_new_entry_makes_a_resumed_audit_judge_the_movements_again(tmp_path):
    post = ChainedPost(NEWEST_ESCORT)
    post.trip(ucr := post.declare(), "started")
    before = json.loads(audit(post, tmp_path, "--json", "--save", tmp_path / "saved").stdout)
    post.do("declaration.withdraw_recognition", CN, ucr, c.decision())

    resumed = json.loads(audit(post, tmp_path, "--json", "--since", tmp_path / "saved").stdout)

    assert resumed["movements"] != before["movements"]
    assert resumed["movements"] == json.loads(audit_again(tmp_path, "--json").stdout)["movements"]


def test_notices_that_were_saved_without_corrections_keep_their_categories():
    attention = Attention.decode(cbor.encode([(count, []) for count in range(1, 6)]))
    assert (list(attention.counts.values()), attention.lacks_corrections) == (
        [1, 2, 0, 3, 0, 0, 4, 5, 0, 0, 0, 0, 0],
        True,
    )


def test_notices_that_release_0_7_saved_lack_only_the_later_categories():
    attention = Attention.decode(cbor.encode([(count, []) for count in range(1, 8)]))
    assert list(attention.counts.values()) == [1, 2, 6, 3, 0, 0, 4, 5, 7, 0, 0, 0, 0]
    assert (attention.lacks_corrections, attention.lacks_appointments) == (False, True)


def test_notices_that_release_0_12_saved_lack_those_of_yards():
    attention = Attention.decode(cbor.encode([(count, []) for count in range(1, 12)]))
    assert attention.counts["recalls"] == 11
    assert attention.lacks_yards
    assert not Attention.decode(attention.encode()).lacks_yards


def test_notices_that_release_0_13_saved_keep_their_categories_and_lack_the_manual_masses():
    attention = Attention.decode(cbor.encode([(count, []) for count in range(1, 13)]))
    assert list(attention.counts.values()) == [1, 2, 6, 3, 11, 12, 4, 5, 7, 8, 0, 9, 10]
    assert attention.lacks_manual_masses
    assert not attention.lacks_yards
    assert not Attention.decode(attention.encode()).lacks_manual_masses


def test_what_a_yard_signed_in_the_place_of_customs_is_listed(tmp_path):
    post = ChainedPost(10)
    yard = lane(post, "kz/yard", "load")
    mrn = post.trip(post.declare(), "started")
    post.do("incident", yard, mrn, {"code": "03"})
    post.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    post.do("note", yard, mrn, {"kind": "laboratory", "result": "satisfactory", "settles": post.last.id})
    post.do("note", yard, mrn, {"kind": "remark"})
    post.do("control", yard, mrn, {"control": "scan", "not_done": "no scanner"})
    post.do("control", GATE, mrn, {"control": "scan", "result": "satisfactory"})

    listed = [row[1] for row in reported(audit(post, tmp_path, "--json"))["yards"]]

    assert listed == ["yard_incident", "yard_settlement", "yard_note", "yard_control"]
    assert "a yard settled a pending note (laboratory, satisfactory); signed by kz/yard" in audit_again(tmp_path).stdout


def test_unread_equipment_appointments_attestations_and_second_answers_are_listed(tmp_path):
    post = WitnessedPost()
    unread = post.crossing(border={"trailer": None})
    second_answers(post, dismissed := dismissed_shortage(post))
    lane(post, post.far_yard, "accept")
    lane(post, post.yard, "load")
    listed = {name: [row[1:] for row in rows] for name, rows in reported(audit(post, tmp_path, "--json")).items()}
    assert listed["unwitnessed"] == [("unread.trailer", unread)]
    assert listed["corrections"] == [("misread", dismissed), ("second_answer", dismissed)]
    assert listed["appointments"][-2:] == [("appointed", f"{KZ}-2"), ("appointed", post.far_yard)]
    assert listed["attestations"] == [("equipment.attest", PLATE), ("equipment.attest", TRAILER)]
    assert f"so the tare is not attested ({TRAILER})" in audit_again(tmp_path).stdout


@pytest.mark.parametrize("contract", ["escort", "declaration"])
def test_a_retraction_is_listed_once_with_both_officers(tmp_path, contract):
    post = ChainedPost(NEWEST_ESCORT)
    truck = NotedTruck(post, contract).retract()
    assert reported(audit(post, tmp_path, "--json"))["withdrawals"] == [
        (last_entry(post), "note_retracted", truck.subject)
    ]
    text = " ".join(audit_again(tmp_path).stdout.split())
    assert "note with findings retracted" in text
    assert f"signed by {KZ}, {KZ}-2" in text
    assert "another truck's sample" in text
