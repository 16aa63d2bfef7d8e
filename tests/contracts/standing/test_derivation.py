"""When rows are derived, what an error costs, and what leaves them unchanged."""

from unittest.mock import Mock

import pytest

from comity._contracts.standing import derivation, rows
from comity._contracts.verdict import table
from tests.support.contracts.corridor import make_mrn
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.memory_post import AGRO, CN, KZ, STEPPE, MemoryPost, T
from tests.support.lots.lot import number
from tests.support.plugins.contained_errors import PlantedError
from tests.support.proofs.standings import standings, verdict


def test_the_frozen_kinds_of_fact_are_those_of_the_table():
    for topic, value in rows.ORDINARY:
        assert table.classified(topic, value) == []
    for topic, value in rows.NOTICES:
        assert [each.severity for each in table.classified(topic, value)] == ["notice"]


@pytest.mark.parametrize("trucks", [5, 300])
def test_an_honest_lot_changes_nothing_that_decides_its_first_truck(trucks):
    post = MemoryPost(phytosanitary="10")
    health, ucr = post.certificate(30 * trucks), post.wheat(30 * trucks)
    for serial in range(trucks):
        mrn, named = post.trip(ucr, "discharged"), {"number": number(serial + 1)}
        if not serial:
            first, before = mrn, standings(post, mrn)
        figures = {"goods": [{"hs": "100199", "mass_g": 30 * T}]}
        post.do("declaration.declare_import", CN, ucr, named | {"figures": figures})
        post.do("declaration.release_import", CN, ucr, named | {"guarantee": True})
        post.do("declaration.assign_import", CN, ucr, named | {"movements": [mrn]})
        post.do("declaration.clear_import", CN, ucr, named)
        assert standings(post, first) == before
    post.clear(ucr)
    assert (standings(post, first), verdict(post, first)) == (before, "yes")

    post.do("document.withdraw", PLANTS, health, {"reason_code": "health"})

    assert verdict(post, first) == "no"


def test_a_lot_that_ends_slightly_over_its_mass_keeps_its_rows():
    post = MemoryPost()
    ucr = post.declare(60)
    first = post.trip(ucr, "discharged")
    before = standings(post, first)
    post.trip(ucr, "started", mass=45.02)
    assert post.declaration(ucr).consignment.under_way[0][1] > 30 * T
    assert standings(post, first) == before


def test_a_number_that_is_too_large_to_print_is_capped():
    row = rows.Excerpt(b"", (rows.Fact("figures", "mass", False, 1, 10**24),))
    assert rows.decode_row(rows.Excerpt, rows.encode_row(row)).facts[0].seen == 2**53 - 1


@pytest.mark.parametrize("projection", ["export_rows", "document_rows"])
def test_an_error_costs_one_record_its_verdict_until_its_next_change(monkeypatch, projection):
    post = MemoryPost(phytosanitary="10")
    health, ucr = post.certificate(30), post.wheat(30)
    mrn, other = post.trip(ucr, "discharged"), post.trip(post.declare(), "discharged")
    kind, subject = ("declaration.note", ucr) if projection == "export_rows" else ("document.note", health)

    with monkeypatch.context() as broken:
        broken.setattr(derivation, projection, Mock(side_effect=PlantedError))
        post.do(kind, CN, subject, {"kind": "laboratory", "result": "findings"})

    assert [verdict(post, each) for each in (mrn, other)] == ["not_shown", "yes"]
    post.do(kind, CN, subject, {"kind": "remark", "note": "again"})
    assert verdict(post, mrn) == "no"


def test_an_earlier_trip_gets_the_rows_that_it_would_have_had():
    posts = MemoryPost(phytosanitary="10"), MemoryPost(phytosanitary="10")
    del posts[1].state.records["contract/standing"]
    for post in posts:
        health = post.certificate(30)
        mrn = post.trip(post.wheat(30), "discharged")
        post.do("document.withdraw", PLANTS, health, {"reason_code": "health"})
    post.ledger.under("standing", 1)
    assert verdict(post, mrn) == "not_shown"

    assert [post.say("standing.derive", who, mrn) for who in (STEPPE, AGRO)] == ["role_not_allowed"] * 2
    assert post.say("standing.derive", KZ, make_mrn(999)) == "standing_trip_unknown"
    post.do("standing.derive", CN, mrn)

    assert verdict(post, mrn) == verdict(posts[0], mrn) == "no"
    assert post.say("standing.derive", KZ, mrn) == "standing_already_derived"
