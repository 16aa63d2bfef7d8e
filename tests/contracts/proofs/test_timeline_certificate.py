"""Certificates and EPCIS events under `escort` 4: told from the record, and never something false."""

import json
from functools import cache
from types import SimpleNamespace

import pypdfium2
import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._api.documents.certificates.pdf import certificate_pdf
from comity._api.documents.certificates.timeline_sections import timeline_sections
from comity._api.documents.certificates.translations import LANGUAGES, event_details, event_title
from comity._api.documents.formats.epcis.document import movement_document
from comity._api.documents.history import History, RecordedStatement, authorities_of, read_archive
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.proofs import certificate_selection
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from comity._contracts.proofs.crossing_history import HistoryEvent
from comity._contracts.proofs.crossing_pass import parse_facts
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._ledger import cbor
from comity._ledger.errors import Malformed
from comity._ledger.tlog.proof_check import Verdict
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import write_script
from tests.support.formats.epcis import OUR_SCHEMA
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import HOUR_MS, ChainedPost, eventful_day
from tests.support.harnesses.memory_post import AGRO, CN, FAR, GATE, KZ
from tests.support.harnesses.signed_chain import POLICY
from tests.support.nodes.playing import Playing
from tests.support.proofs.forgery import forged_certificates


@pytest.fixture(scope="module")
def archive(tmp_path_factory):
    folder = tmp_path_factory.mktemp("day") / "archive"
    eventful_day()[0].book.export(folder)
    return folder


@cache
def certificate(archive, name):
    return certificate_of_archive(archive, POLICY, getattr(eventful_day()[1], name))


def facts(archive, name):
    report = check_certificate(POLICY, certificate(archive, name))
    assert report.holds
    return json.loads(json.dumps({**certificate_facts(report), "summary": report.summary}))


def test_an_accept_that_found_a_difference_is_not_a_handover(archive):
    told = facts(archive, "light")
    assert (told["state"], [each["authority"] for each in told["custody"]]) == ("disputed", ["kz-kgd"])
    assert [(each["kind"], each["expected"], each["seen"]) for each in told["findings"]] == [
        ("mass", 30_000_000, 20_000_000)
    ]
    assert [each["mass_g"] for each in told["readings"]] == [45_000_000, 45_000_000, 35_000_000]
    assert told["summary"].endswith("open findings: 1")


@pytest.mark.parametrize("name", ["paper", "listed"])
def test_a_crossing_on_paper_shows_when_it_happened_and_when_it_was_recorded(archive, name):
    since = facts(archive, name)["custody"][-1]["since"]
    assert since["happened_ms"] == eventful_day()[1].reached_ms + 2_400_000
    assert since["block_time_ms"] - since["happened_ms"] > 5 * HOUR_MS


def test_amendments_notes_documents_breaches_and_undone_steps_are_shown(archive):
    told = facts(archive, "waived")
    assert (told["state"], told["vehicle"], told["declarations"][0]["status"]) == (
        "discharged",
        "KZ/777ABC02",
        "released",
    )
    assert told["amendments"][0]["changes"][0]["new"] == "KZ/777ABC02"
    assert [each["pending"] for each in told["notes"]] == [True]
    assert [(each["id"], each["waived"]) for each in told["documents"]] == [(eventful_day()[1].scan, True)]
    assert facts(archive, "breached")["summary"].startswith("BREACH recorded")
    assert [each["kind"] for each in facts(archive, "undone")["told"] if each["void"]] == ["escort.arrive"]


def test_forged_certificates_fail(archive):
    post, _ = eventful_day()
    for name, (raw, failing) in forged_certificates(post.book, certificate(archive, "light")).items():
        checks = check_certificate(POLICY, raw).checks
        assert [check.name for check in checks if check.verdict is Verdict.FAILS] == [failing], name


def test_the_printed_certificate_has_what_the_record_says(archive):
    def printed(name, *languages):
        pages = pypdfium2.PdfDocument(certificate_pdf(POLICY, certificate(archive, name), (), *languages))
        return " ".join(" ".join(page.get_textpage().get_text_range() for page in pages).split())

    text = printed("light", "en")
    assert "mass differs; expected: 30,000 kg, seen: 20,000 kg; not answered" in text
    assert "then: In dispute" in text
    text = printed("waived", "en")
    for expected in ("<b>tractor</b> changed", "result pending", "waived its own inspection"):
        assert expected in text
    text = printed("listed", "ru", "zh")
    assert all(expected in text for expected in ("Совместные решения", "联合裁定", "произошло:", "записано:"))
    assert "U+" not in text


async def test_a_gateway_gives_what_the_archive_gives_and_only_what_the_caller_may_see(archive, tmp_path):
    post, day = eventful_day()
    async with both_gateways(SimpleNamespace(book=post.book), tmp_path) as gateways:
        gateway = gateways["kz-kgd"]

        async def get(mrn, what, who=KZ):
            answer = await gateway.ask("GET", f"/v1/movements/{mrn}/{what}", gateway.token(who))
            assert answer.status == 200, answer.body
            return answer.body

        for name in ("waived", "listed"):
            assert await get(getattr(day, name), "certificate") == certificate(archive, name)
        for_gate = check_certificate(POLICY, await get(day.waived, "certificate", GATE))
        assert for_gate.holds
        assert for_gate.certificate.states == ()
        assert any("supporting documents" in line for line in for_gate.not_checked)
        served = json.loads(await get(day.listed, "events"))["epcisBody"]["eventList"]
        assert [each["eventID"] for each in served] == [each["eventID"] for each in events(archive, day.listed)]


def events(archive, mrn):
    return json.loads(movement_document(mrn, read_archive(archive, POLICY, mrn)))["epcisBody"]["eventList"]


def test_possession_passes_in_epcis_only_when_the_record_says_so(archive):
    _, day = eventful_day()
    refused = events(archive, day.light)[-1]
    assert (refused["bizStep"], refused["disposition"]) == ("inspecting", "non_conformant")
    assert "destinationList" not in refused
    ruled = events(archive, day.listed)[-1]
    assert (ruled["bizStep"], "destinationList" in ruled) == ("accepting", True)
    assert ruled["eventTime"] < ruled["recordTime"]
    assert "777ABC02" in json.dumps(events(archive, day.waived)[-1]["epcList"])


def test_a_flood_of_statements_gives_an_abridged_certificate_with_the_same_history(tmp_path, monkeypatch):
    post = ChainedPost(4)
    mrn = post.trip(post.declare(), "handed_over")
    post.book.block([post.book.sign("escort.seen", FAR, mrn, {"note": str(number)}) for number in range(40)])
    post.book.export(tmp_path / "archive")
    monkeypatch.setattr(certificate_selection, "MAX_CERTIFICATE_STATEMENTS", 24)
    report = check_certificate(POLICY, certificate_of_archive(tmp_path / "archive", POLICY, mrn))
    assert report.abridgement.count() == 12 + 40 - 24
    assert (report.history.missing_statements(), report.state) == ([], "handed_over")


def test_movements_of_both_versions_get_certificates_after_the_changeover(tmp_path):
    post = ChainedPost(escort=3)
    finished, under_way = post.trip(post.declare(), "discharged"), post.trip(post.declare(), "offered")
    post.upgrade()
    post.on(under_way, "discharged")
    post.book.export(tmp_path / "archive")
    for mrn, has_states in ((finished, False), (under_way, True)):
        report = check_certificate(POLICY, certificate_of_archive(tmp_path / "archive", POLICY, mrn))
        assert (report.state, report.certificate.states is not None) == ("discharged", has_states)
        assert [each.authority for each in report.history.custody] == ["kz-kgd", "cn-gacc"]


def test_only_the_second_form_of_pass_names_trusted_traders():
    post = ChainedPost(4)
    ucr = post.declare()
    mrn = post.trip(ucr, "started")

    def passed(form):
        now = {"origin": "example.org/log", "size": 1, "root": bytes(32), "as_of_s": post.now_ms // 1000}
        return pass_facts(post.state.get, mrn, **now, form=form).encode()

    status = post.issue("aeo", "AEO-1", holders=[AGRO])
    assert parse_facts(passed(2)).trusted == ()
    post.do("document.recognise", CN, status)
    assert parse_facts(passed(2)).is_trusted
    assert cbor.decode(passed(2)) == {**cbor.decode(passed(1)), "trusted": [ucr]}
    assert "trusted" not in cbor.decode(passed(1))
    with pytest.raises(Malformed, match="trusted must name declarations"):
        parse_facts(cbor.encode({**cbor.decode(passed(1)), "trusted": ["OTHER"]}))
    post.do("document.suspend", KZ, status, {"reason": "under review"})
    assert not parse_facts(passed(2)).is_trusted


def test_every_crossing_of_the_border_day_can_be_told_in_every_language_and_exported():
    scenario = load_scenario(shipped_scenario("border-day"))
    script, playing = write_script(scenario), Playing(scenario)
    for story in script.stories():
        playing.play(story)
    entries = tuple(RecordedStatement(*each) for each in playing.accepted)
    for story in script.crossings:
        record = decode_movement(playing.rows.get(movement_key(story.subject)))
        own = tuple(each for each in entries if each.statement.sub == story.subject)
        events = [
            HistoryEvent(each.index, each.block_time_ms, each.statement, "")
            for each in own
            if each.statement.kind != "escort.position"
        ]
        told = RecordedHistory(record, {}, events, playing.now_ms)
        assert (told.missing_statements(), told.custody[-1].authority) == ([], story.custody)
        for language in LANGUAGES:
            assert all(text for _, rows in timeline_sections(told, language) for _, text in rows)
            assert all(event_title(each, language) + "".join(event_details(each, language)) for each in told.events)
        history = History("example.org/log", 1, 0, authorities_of(playing.genesis), own, record.timeline)
        document = json.loads(movement_document(story.subject, history))
        OUR_SCHEMA.validate(document)
        assert document["epcisBody"]["eventList"][-1]["comity:custody"] == story.custody
