"""For every truck of an eventful day, each reader says what the model knows to be true."""

import json
from collections import Counter

import pytest

from comity._api.client.sdk.records import Movement
from comity._api.documents.certificates.builder import certificate_of_archive
from comity._api.documents.formats.epcis.document import movement_events
from comity._api.documents.history import read_archive
from comity._api.gateway.records.trips import _board_row
from comity._api.gateway.routes.proofs.bundle_index import BundledTrip
from comity._contracts.verdict.declaration import summarise_declaration
from comity._contracts.verdict.movement import summarise
from comity.verify import Context, verify_file
from tests.border_day.eventful import HARMLESS, TROUBLES, eventful_day
from tests.border_day.verdict import WEIGHING_ERROR_KG
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY
from tests.support.tables.log import built, rows


def in_grams(masses_kg):
    return pytest.approx({place: kg * 1000 for place, kg in masses_kg.items()}, abs=WEIGHING_ERROR_KG * 1000)


def check_screens_and_programs(day, truck, truth):
    view, expected_g = day.ledger.view(truck.mrn), in_grams(truth.masses_kg)
    row, typed = _board_row(day.ledger.state.get(f"escort/{truck.mrn}")).trip, Movement(view).summary
    assert [row["masses_g"], typed.masses_g, BundledTrip.of(view).row["masses_g"]] == [expected_g] * 3
    assert (typed.crossed_ms is not None) == truth.has_crossed
    assert truth.fate == "ruled_lost" or bool(row["trouble"]) == (truth.fate in ("held", "caught"))
    # A document's withdrawal is on the document's record, and reaches the page as a task.
    assert bool(row["adverse"]) == bool(typed.adverse) == (day.had_trouble(truck) and not truth.permit)


def check_declarations(day, truck, truth):
    records = [day.ledger.declaration(ucr) for ucr in day.ucrs(truck)]
    summaries = [summarise_declaration(each, [summarise(day.ledger.movement(truck.mrn))]) for each in records]
    assert dict(sum((Counter(each.masses_g) for each in summaries), Counter())) == in_grams(truth.masses_kg)
    gone_kg = sum(kg for place, kg in truth.masses_kg.items() if place != "returned")
    left_kg = sum(each.content.gross_mass_g for each in records) / 1000 - gone_kg
    assert {"left": sum(each.not_shipped_g for each in summaries)} == in_grams({"left": left_kg})


def check_certificate(day, truck, truth, raw):
    assessment = verify_file(raw, "", Context(POLICY, 0)).assessment
    (crossing,) = assessment.crossings
    assert assessment.in_order == ("no" if day.had_trouble(truck) else "yes"), assessment.remarks
    assert (crossing.masses_g, crossing.crossed_ms is not None) == (in_grams(truth.masses_kg), truth.has_crossed)
    assert ("movement", "sent_back") not in [(each.topic, each.value) for each in assessment.remarks]


def check_table(truth, row):
    masses_g = {place: row[f"{place}_g"] for place in ("crossed", "returned", "destroyed", "seized", "lost")}
    assert dict(+Counter(masses_g, under_way=row["on_board_g"])) == in_grams(truth.masses_kg)


def check_epcis(truth, events):
    assert events[-1]["comity:custody"] == ("cn-gacc" if truth.has_crossed and truth.fate != "sent_back" else "kz-kgd")
    assert events[-1]["disposition"] != "in_transit"  # every truck has stopped or arrived
    # A lane may report its readings after an officer's own have stopped the truck.
    verdicts = [event for event in events if (event["bizStep"], event["disposition"]) != ("inspecting", "in_progress")]
    assert (verdicts[-1]["disposition"] == "non_conformant") == (truth.fate == "caught")


def test_every_reader_agrees_with_the_model(tmp_path, node):
    day, archive, cases = eventful_day(), tmp_path / "exported", []
    assert {each.fate for each in day.truths.values()} == {*HARMLESS, *TROUBLES, "caught"}
    assert any(each.people and not day.had_trouble(each) for each in day.trucks)
    book = day.ledger.book
    book.export(archive)
    with built(tmp_path, [book.chain.entry(index) for index in range(book.size)]) as database:
        balances = {row["mrn"]: row for row in rows(database, "balances")}
    for truck in day.trucks:
        truth, raw = day.truths[truck.number], certificate_of_archive(archive, POLICY, truck.mrn)
        check_screens_and_programs(day, truck, truth)
        check_declarations(day, truck, truth)
        check_certificate(day, truck, truth, raw)
        check_table(truth, balances[truck.mrn])
        check_epcis(truth, movement_events(truck.mrn, read_archive(archive, POLICY, truck.mrn)))
        cases.append(Case(truth.fate, raw))
    assert_same_answers(cases, run(node, cases, tmp_path))


@pytest.mark.parametrize("period", [(), ("--from", 0)])
def test_the_audit_lists_exactly_the_trucks_that_had_trouble(tmp_path, period):
    day = eventful_day()
    day.ledger.book.export_for_audit(tmp_path / "archive")
    (tmp_path / "trust").write_bytes(POLICY)
    options = "--policy", tmp_path / "trust", "--jobs", 1, "--json", *period
    listed = json.loads(run_command("audit", tmp_path / "archive", *options, status=0).stdout)["movements"]["worst"]
    truths = {each.mrn: day.truths[each.number] for each in day.trucks if day.had_trouble(each)}
    assert {each["mrn"]: each["masses_g"] for each in listed} == {
        mrn: in_grams(truths[mrn].masses_kg) for mrn in truths
    }
    assert [truths[listed[at]["mrn"]].fate for at in (0, -1)] == ["ruled_lost", "held"]
