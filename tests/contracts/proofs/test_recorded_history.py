"""What a valid certificate says of a movement whose history is in its record, and what it says that it cannot show."""

from types import SimpleNamespace

import pytest

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from comity._contracts.proofs.certificate_selection import TimelineSelector
from comity._contracts.verdict.remarks import document_row_keys
from comity._ledger.tlog.entry import parse_entry
from comity.verify import Context, verify_file
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.chained_post import HOUR_MS, ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, CN_REGISTRAR, FAR, GATE, KZ, WHY, T, bolt, intact
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.certificate import ABRIDGED, parts_of


def _unloaded_in_two_places(post):
    first = post.declare(15, item={"description": "x" * 200})
    mrn = post.trip([first, post.declare(15)], "arrived", seals=[bolt("KZ1")])
    post.do(
        "unload",
        CN,
        mrn,
        {"seals": intact("KZ1"), "as_declared": True, "declarations": [first], "new_seals": [bolt("CN1")]},
    )
    post.do("arrive", FAR, mrn)
    post.do("unload", CN, mrn, {"seals": intact("CN1"), "as_declared": True})
    post.do(
        "note",
        CN,
        mrn,
        {
            "kind": "laboratory",
            "note": "sample 7",
            "ledger": "example.org/log",
            "record": f"escort/{c.MRN}",
            "sha256": c.PHOTO,
        },
    )
    return mrn


def _late_with_a_broken_seal(post):
    mrn = post.trip(post.declare(), "started", seals=[bolt("KZ2")])
    post.book.block([], step_ms=2 * HOUR_MS)
    post.do("resolve_overdue", KZ, mrn, {"decision": "continue", "limit_s": 3600, "reason": "storm"})
    post.do("incident", KZ, mrn, {"code": "03"})
    post.do("incident", KZ, mrn, {"code": "seal_broken", "seal": "KZ2"})
    return mrn


def _outvoted_with_documents(post):
    ucr = post.declare()
    quota = post.issue("quota", "Q1", holders=[AGRO], mass_g=50 * T)
    post.do("document.recognise", CN, quota)
    post.do("document.present", AGRO, quota, {"ucr": ucr})
    mrn = post.trip(ucr, "offered", vehicle="KZ/125ABC18")
    second = "cn/terminal/second"
    post.do(
        "registry.enrol", CN_REGISTRAR, second, {"key": tales.key_of(second).public.cose_key, "roles": ["terminal"]}
    )
    post.do("accept", FAR, mrn, post.weighed(mrn, 43.65))
    post.do("accept", second, mrn, post.weighed(mrn, 45))
    post.do("amend", CN, mrn, {"vehicle": "CN/A12345", **WHY})
    post.issue("inspection", "I1", mrn=mrn, inspection={"method": "scan", "result": "differs"})
    return mrn


@pytest.fixture(scope="module")
def day():
    post = ChainedPost(5)
    found = SimpleNamespace(book=post.book)
    found.unloaded = parts_of(post.book, _unloaded_in_two_places(post))
    found.broken = parts_of(post.book, _late_with_a_broken_seal(post))
    found.outvoted = parts_of(post.book, _outvoted_with_documents(post))
    ucr = post.declare(60)
    first = post.trip(ucr, "started")
    listed = post.trip(ucr, "started")
    post.rule(first, "handed_over", also=[{"mrn": listed, "happened_ms": post.now_ms}])
    found.listed = parts_of(post.book, listed)
    post.rule(first, "delivered", breach="uncontrolled")
    found.breached = parts_of(post.book, first)
    return found


def valid(parts):
    report = parts.check()
    assert report.holds, report.checks
    return report


def facts(parts):
    return certificate_facts(valid(parts))


@pytest.mark.parametrize(
    ("name", "said", "unsaid"),
    [
        ("unloaded", "30000 kg crossed", "crossed with"),
        ("outvoted", "KZ/125ABC18", "ABRIDGED"),
        ("outvoted", "closed by rule: 1", "not proven"),
        ("outvoted", "open findings: 1", "BREACH"),
        ("breached", "BREACH", "as of entry"),
    ],
)
def test_the_summary_has_what_a_reader_must_not_miss(day, name, said, unsaid):
    summary = valid(getattr(day, name)).summary
    assert said in summary
    assert unsaid not in summary


def test_a_movement_is_discharged_by_its_last_unloading(day):
    found = facts(day.unloaded)
    unloadings = [each for each in found["told"] if each["kind"] == "escort.unload"]
    assert found["mrn"] == day.unloaded.mrn
    assert found["discharged_ms"] == unloadings[1]["block_time_ms"]
    assert {each["ucr"]: each["parted"]["how"] for each in found["declarations"] if each["parted"]} == {
        c.UCR: "unloaded"
    }
    assert [each["ended"]["entry"] for each in found["seals"]] == [each["entry"] for each in unloadings]
    assert [each["put_on"]["by"] for each in found["seals"]] == [GATE, CN]


def test_each_declaration_has_its_own_decisions(day):
    declarations = valid(day.unloaded).history.declarations.values()
    assert len(declarations) == 2
    for each in declarations:
        assert [told.state for told in each.events] == ["lodged", "registered", "accepted", "released", "recognised"]
        assert each.content_of == each.events[0].statement
        assert each.legal_basis["agreement"] == c.BASIS["agreement"]


def test_decisions_after_an_omitted_one_are_shown_without_a_state(genuine):
    [declaration] = valid(genuine["recorded"].without("declaration.register")).history.declarations.values()
    assert [told.state for told in declaration.events] == ["lodged", "", "", ""]


def test_no_decision_is_shown_without_its_declarations_record(day):
    found = facts(day.broken.without_states("declaration/"))
    assert {each["subject"] for each in found["told"]} == {day.broken.mrn}


def test_a_citation_of_another_ledger_is_shown_as_unchecked(day):
    assert [(each["mrn"], each["checked"]) for each in facts(day.unloaded)["cites"]] == [(c.MRN, False)]


def test_an_invalid_certificate_cites_nothing(day):
    assert "cites" not in certificate_facts(day.unloaded.but(cosigners=("kz-kgd-1",)).check())


def test_a_time_limit_that_passed_is_shown_with_the_next_step(day):
    assert [(each.event, each.lapsed) for each in valid(day.broken).history.events if each.lapsed] == [
        ("resolve_overdue", "overdue")
    ]


def test_an_omitted_incident_is_shown_from_the_record(day):
    found = facts(day.broken.without("escort.incident").but(abridgement=ABRIDGED))
    assert [(each["seal"], each.get("withheld")) for each in found["incidents"]] == [(None, None), ("KZ2", True)]


def test_the_verifier_counts_missing_statements_for_itself(day):
    report = valid(
        day.broken.without("escort.load", "escort.seal", "escort.start", "escort.incident").but(abridgement=ABRIDGED)
    )
    missing = certificate_facts(report)["abridged"]["missing"]
    assert len(missing) == 4
    assert report.summary.startswith("ABRIDGED, 4 ")
    [_, named] = report.omissions
    assert f"{missing[2][:16]}, …" in named


@pytest.mark.parametrize("is_withheld", [True, False])
def test_the_record_stands_in_for_a_ruling_on_a_list(day, is_withheld):
    report = valid(day.listed if is_withheld else day.listed.with_foreign("escort.rule"))
    assert report.history.custody[-1].since.is_withheld is is_withheld
    assert any("withheld" in line for line in report.not_checked) is is_withheld


def test_a_withheld_ruling_is_not_selected_although_it_passed_the_custody(day):
    parts = day.listed
    selector = TimelineSelector(decode_movement(parts.record[0]), (), parse_entry(parts.log[0]), len(parts.log))
    index = parts.index_of("escort.rule", is_shown=False)
    assert selector.add(index, parse_entry(parts.log[index])) is None


@pytest.mark.parametrize("is_listed", [True, False])
def test_documents_are_a_complete_list_only_if_the_list_is_proven(day, is_listed):
    report = valid(day.outvoted if is_listed else day.outvoted.without_states(*document_row_keys(day.outvoted.mrn)))
    found = certificate_facts(report)
    assert sorted(each["number"] for each in found["documents" if is_listed else "visible_documents"]) == ["I1", "Q1"]
    assert any("supporting documents" in line for line in report.not_checked) is not is_listed


@pytest.mark.parametrize(("changes", "documents"), [({}, []), ({"states": ()}, None)])
def test_having_no_documents_differs_from_showing_none(day, changes, documents):
    found = facts(day.broken.but(**changes))
    assert found["documents"] == documents
    assert "visible_documents" not in found


def test_the_overview_names_the_goods_in_few_words(day):
    assessment = assess_certificate(valid(day.unloaded))
    [overview] = assessment.crossings
    assert overview.is_closed
    assert {each.items for each in overview.goods} == {(f"{'x' * 79}… (HS 843351)",), ("goods (HS 843351)",)}
    assert [each for each in assessment.remarks if each.topic == "not_shown"] == []


def test_the_status_proof_of_a_document_says_what_is_left_and_what_was_found(day):
    keys = [key for key, _, _ in day.outvoted.states if key.startswith("document/")]
    inspection, quota = (verify_file(day.book.status_proof(key), "", Context(POLICY, 0)) for key in keys)
    assert any(each.stands for each in inspection.assessment.remarks)
    assert "20000 kg" in quota.summary
    assert "left" not in inspection.summary


def test_an_abridged_certificate_needs_only_the_last_handover():
    post = ChainedPost(5)
    mrn = post.trip(post.declare(), "handed_over")
    post.do("send_back", CN, mrn, WHY)
    post.do("take_back", GATE, mrn, post.weighed(mrn, 45))
    report = valid(parts_of(post.book, mrn).without("escort.accept").but(abridgement=ABRIDGED))
    assert report.history.custody[-1].since.event == "take_back"
