"""A certificate is in order exactly when nothing went wrong, and its holder cannot make bad news good."""

import json
import random

import pytest

from comity._api.documents.assessment_text import answers, assessment_json, lead
from comity._contracts.proofs.certificate import parse_certificate
from comity.verify import Context, verify_file
from tests.support.contracts import floods
from tests.support.harnesses.memory_post import T
from tests.support.harnesses.signed_chain import POLICY, crossed
from tests.support.proofs.assessment import SEED, crossings, cut, cuts, played
from tests.support.proofs.ruled_certificates import certificates


def verified(raw):
    return verify_file(raw, "", Context(POLICY, 0))


def remarks(raw):
    return [(each.topic, each.value, each.resolved) for each in verified(raw).assessment.remarks]


def test_a_certificate_is_in_order_exactly_when_nothing_went_wrong():
    for x in crossings(SEED):
        found = verified(x.certificate)
        assert (found.holds, found.assessment.in_order) == (True, x.in_order), (x.script, found.assessment.remarks)
        assert answers(found.assessment)[1].text.startswith({"yes": "Yes.", "no": "NO."}.get(x.in_order, "NOT YET."))
        assert json.loads(json.dumps(assessment_json(found.assessment)))["in_order"] == x.in_order
    assert {x.in_order for x in crossings(SEED)} == {"yes", "no", "not_yet"}


def test_removing_statements_or_records_never_turns_bad_news_into_in_order():
    rng, answered = random.Random(SEED), set()
    for x in (x for x in crossings(SEED) if x.in_order != "yes"):
        for raw in cuts(x, rng):
            answered.add(verified(raw).assessment.in_order)
            assert "yes" not in answered, x.script
    assert answered == {"no", "not_yet", "not_shown", "unknown"}


def test_removing_statements_changes_no_remark():
    for x in crossings(SEED):
        assert remarks(next(cuts(x, random.Random(SEED)))) == remarks(x.certificate), x.script


def test_the_worst_comes_first_and_what_was_resolved_last():
    x = played("stopped_by_customs", "scale_misread", "theft_confirmed", "recognition_withdrawn")
    assert remarks(x.certificate) == [
        ("finding", "mass", False),
        ("recognition", "withdrawn", False),
        ("movement", "handed_over", False),
        ("sole_dismissal", "mass", False),  # after the theft, no scale can bear out the officer
        ("incident", "customs_hold", False),
        ("movement", "held", True),
        ("movement", "disputed", True),
    ]
    details = answers(verified(x.certificate).assessment)[1].details
    assert "23,000\u00a0kg" in details[0]
    assert [line.startswith("Resolved: ") for line in details] == [False] * 5 + [True] * 2


def test_the_lead_names_the_truck_its_goods_its_way_and_the_signers():
    x = played("other_tractor", "handed_over", "delivered")
    assessment = verified(x.certificate).assessment
    (overview,) = assessment.crossings
    assert (overview.vehicle, overview.goods[0].mass_g) == (f"fleet/T-{x.mrn}", 30 * T)
    assert overview.crossed_ms == x.post.movement(x.mrn).custody.since_ms
    truck, goods, imported, way, closed, signers = lead(assessment)
    assert imported == "Import: none recorded."
    assert closed == "Customs have closed the movement."
    assert f"fleet/T-{x.mrn}" in truck
    assert goods.endswith("30,000\u00a0kg, goods (HS 843351).")
    assert way.startswith("Crossed from Bakhty (KZ) to Baketu (CN) on ")
    assert way.endswith(" UTC+8.")
    assert all(side in signers for side in ("kz-kgd", "cn-gacc"))


def test_a_mass_that_no_scale_showed_says_where_it_comes_from():
    for name, expected in (("assumed tare", [("assumed_tare", 3 * T)]), ("not weighed", [("not_weighed", None)])):
        assessment = verified(certificates()[name]).assessment
        assert [(each.value, each.seen) for each in assessment.remarks if each.topic == "mass"] == expected
    assert "mass" not in {topic for topic, _, _ in remarks(played("nothing", "handed_over", "delivered").certificate)}


def test_a_part_load_names_the_declared_mass():
    assessment = verified(certificates()["not weighed"]).assessment
    assert "30,000\u00a0kg (declared: 900,000\u00a0kg)" in lead(assessment)[1]


def test_goods_far_beyond_their_declaration_are_adverse_although_the_record_has_no_breach():
    found = verified(certificates()["excess"])
    assert found.facts["breaches"] == []
    worst = found.assessment.remarks[0]
    assert (found.assessment.in_order, worst.value, worst.expected, worst.seen) == ("no", "excess", 15 * T, 25 * T)


def test_the_lead_has_the_vehicle_that_crossed_and_only_the_goods_that_are_left():
    assert verified(certificates()["other tractor"]).assessment.crossings[0].vehicle == "KZ/125ABC18"
    assert verified(certificates()["destroyed"]).assessment.crossings[0].goods[0].mass_g == 25 * T


def test_a_truck_that_has_not_crossed_says_so():
    x = played("nothing", "still_on_the_road")
    assert lead(verified(x.certificate).assessment)[3].startswith("Has NOT crossed")


def test_an_incident_and_a_seal_that_were_cut_out_come_from_the_record():
    x = played("seal_cut", "handed_over", "delivered")
    removed = {"escort.seal", "escort.incident", "escort.resume"}
    ids = sorted(each.id_hex for _, each in parse_certificate(x.certificate).statements if each.kind in removed)
    whole, found = (
        verified(x.certificate),
        verified(cut(x, statements=lambda each: each.kind not in removed, abridged=True)),
    )
    assert found.holds
    for name, keys in (("incidents", ("code", "seal", "by", "statement", "block_time_ms")), ("seals", ("id", "state"))):
        expected, got = ([[each[key] for key in keys] for each in file.facts[name]] for file in (whole, found))
        assert got == expected != []
    assert [each["put_on"] for each in found.facts["seals"]] == [None, None]
    assert found.facts["abridged"]["missing"] == ids
    assert found.summary.startswith("ABRIDGED, 3 statements omitted")
    assert any(ids[0][:16] in line for line in found.not_checked)


def test_no_decision_on_a_declaration_is_shown_without_its_record():
    x = played("nothing", "handed_over", "delivered", "recognition_withdrawn")
    raw = cut(
        x,
        statements=lambda each: each.kind != "declaration.withdraw_recognition",
        states=lambda key: not key.startswith("declaration/"),
    )
    found = verified(raw)
    assert (found.holds, found.assessment.in_order) == (True, "not_shown")
    assert {each["subject"] for each in found.facts["told"]} == {x.mrn}
    assert x.ucr in {each["subject"] for each in verified(x.certificate).facts["told"]}


def test_a_file_that_is_not_authentic_gets_no_other_answer():
    raw = bytearray(played("nothing", "handed_over", "delivered").certificate)
    raw[len(raw) // 2] ^= 1
    assessment = verified(bytes(raw)).assessment
    assert (assessment.authentic, assessment.in_order, assessment.current) == (False, "unknown", "unknown")
    assert lead(assessment) == []


@pytest.mark.parametrize("record", [True, False])
def test_a_certificate_from_before_timelines_does_not_show_enough_to_be_in_order(record):
    assert verified(crossed().certificate(record=record)).assessment.in_order == "not_shown"


def test_an_old_certificate_shows_the_incidents_of_its_record():
    assessment = verified(floods.certificate(floods.flooded("holds"), True)).assessment
    assert assessment.in_order == "no"
    assert "incident" in {each.topic for each in assessment.remarks if each.stands}
