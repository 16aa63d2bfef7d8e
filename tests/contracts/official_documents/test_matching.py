"""Which of several documents goods use, and what they lack."""

from dataclasses import replace
from functools import cache

import pytest

from comity._contracts.declaration.consignment import record_loading
from comity._contracts.declaration.record import content_of
from comity._contracts.declaration.required_documents import declaration_coverage, declared_goods, draft_goods
from comity._contracts.escort.record_parts import Custody
from comity._contracts.escort.required_documents import movement_coverage, update_documents
from comity._contracts.kernel.machine import ContractBug
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.official_documents.coverage import DeclaredGoods, Direction, GoodsLine, Matcher, documents_matter
from comity._contracts.official_documents.indexes import (
    add_held,
    add_presented,
    declaration_index_key,
    movement_index_key,
)
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.record import load_document
from comity._contracts.official_documents.requirements import put_requirement
from comity._contracts.official_documents.write_offs import (
    MAX_TRUCKS_UNDER_WAY,
    DocumentUse,
    movement_documents,
    set_uses,
)
from comity._ledger.cbor import encode
from tests.contracts.verdict.records_support import amendment
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s
from tests.support.contracts.documents import BEEF, WHEAT, T

UCR, MRN = c.make_ucr(1), c.make_mrn(1)
BARLEY = "100390"


@pytest.fixture
def escort():
    """These tests choose no version, so each runs once."""


@cache
def prepared():
    """Return a ledger, a certificate that nobody uses, and a truck with 25 t at three of its steps."""
    ledger = s.border(4)
    ledger.enact(s.new_kind("harvest", applies_to="producer", unit="mass"))
    certificate = ledger.document(ledger.certificate("999"))
    ledger.load(1, [ledger.released()])
    trucks = {"sealed": ledger.movement(MRN)}
    ledger.start(MRN)
    trucks["started"] = ledger.movement(MRN)
    ledger.hand_over(MRN)
    trucks["handed_over"] = ledger.movement(MRN)
    return ledger, certificate, trucks


class State:
    """A state with these requirements, to which a test adds documents."""

    def __init__(self, **rules):
        ledger = prepared()[0]
        self.working = ledger.working
        self.now_ms = ledger.now_ms + 60_000
        self.parameters = read_parameters(ledger.state.get)
        for kind, rule in rules.items():
            put_requirement(self.working, s.KZ, s.CN, kind, rule)

    def add(self, number=1, kind="phytosanitary", country="KZ", **changes):
        name = f"{kind}/{country}/{number}"
        definition = document_kinds(self.working)[kind]
        quantity = {"mass": 30 * T, "trips": 1}.get(definition.unit)
        record = replace(prepared()[1], subject=name, applies_to=definition.applies_to, unit=definition.unit)
        record = replace(record, **{"quantity": quantity, "codes": (), "holders": (), **changes})
        self.working.put(record.key(name), record)
        if definition.applies_to in ("carrier", "movement"):
            add_presented(self.working, movement_index_key(MRN), name)
        return name

    def matcher(self, **options):
        return Matcher(self.working, Direction(s.KZ, s.CN, ("KZ", "CN")), self.now_ms, mrn=MRN, **options)

    def cover(self, codes=(WHEAT,), producers=(), cited_as="phytosanitary", **options):
        """Return the coverage of 10 t of each code, by a declaration that cites the numbers 1 and 2."""
        lines = tuple(GoodsLine(code, 10 * T, producers) for code in codes)
        goods = DeclaredGoods(UCR, s.DECLARANT, lines, ((cited_as, "1"), (cited_as, "2")))
        (coverage,) = self.matcher(**options).cover_goods(goods)
        return coverage

    def cover_trip(self, codes=(WHEAT,), **options):
        (coverage,) = self.matcher(**options).cover_trip(s.CARRIER, codes, ("carrier", "movement"))
        return coverage

    def cover_movement(self, record):
        (coverage,) = movement_coverage(self.working, self.parameters, self.now_ms, record)
        return coverage

    def written_off(self, before, after):
        """Return what a truck uses after this change under version 4 of `escort`."""
        update_documents(self.working, self.parameters, self.now_ms, before, after)
        return amounts(movement_documents(self.working, MRN))


def causes(coverage):
    return [each.cause for each in coverage.shortfalls]


def amounts(uses):
    return [(use.document, use.amount) for use in uses]


def test_a_requirement_matters_before_any_document_is_issued():
    working = s.border().working
    assert not documents_matter(working, s.KZ, s.CN)
    put_requirement(working, s.KZ, s.CN, "phytosanitary", "10")
    assert documents_matter(working, s.KZ, s.CN)


@pytest.mark.parametrize(
    ("changes", "is_covered"),
    [
        ({}, True),
        ({"partner": "uz-customs"}, False),
        ({"mrn": MRN, "ucr": UCR}, True),
        ({"mrn": c.make_mrn(2), "ucr": UCR}, False),
        ({"mrn": MRN, "ucr": c.make_ucr(2), "holders": (s.DECLARANT,)}, False),
        ({"mrn": MRN, "holders": (s.OTHER_DECLARANT,)}, False),
    ],
)
def test_a_certificate_covers_only_its_own_border_truck_and_goods(changes, is_covered):
    state = State(phytosanitary="10")
    state.add(**changes)
    assert state.cover().complete is is_covered


def test_the_number_of_another_kind_of_paper_cites_no_certificate():
    state = State(phytosanitary="10")
    state.add()
    assert causes(state.cover(cited_as="invoice")) == ["missing"]


def test_a_declarants_status_needs_no_citation():
    state = State(aeo="all")
    add_held(state.working, "aeo", s.DECLARANT, state.add(kind="aeo"))
    assert state.cover().complete


def test_an_inspection_stays_with_its_truck_whoever_the_carrier_is_while_it_is_in_force():
    for standing, expected in (("valid", []), ("withdrawn", ["withdrawn"])):
        state = State(inspection="all")
        state.add(
            kind="inspection", state=standing, mrn=MRN, holders=("kz/other",), content=encode({"inspection": s.SCAN})
        )
        assert causes(state.cover_trip()) == expected


def test_goods_that_name_no_producer_use_an_approval_that_is_presented():
    state = State(producer="10")
    add_presented(state.working, declaration_index_key(UCR), state.add(kind="producer"))
    assert state.cover().complete


@pytest.mark.parametrize(
    ("codes", "producers", "expected"),
    [
        ((WHEAT,), ("1", "2"), []),
        ((BARLEY,), ("1", "2"), ["missing"]),
        ((WHEAT,), ("1", "3"), ["missing"]),
        ((WHEAT, BEEF), ("1", "3"), []),
    ],
)
def test_a_list_needs_an_approved_producer_and_tolerates_an_unknown_one_only_beside_exempt_goods(
    codes, producers, expected
):
    state = State(producer="10")
    state.add(1, "producer", codes=(WHEAT,))
    state.add(2, "producer", codes=(BEEF,))
    assert causes(state.cover(codes, producers)) == expected


def test_one_producer_needs_only_one_countrys_approval():
    state = State(producer="10")
    state.add(1, "producer", state="expired")
    state.add(1, "producer", "CN")
    assert state.cover(producers=("1",)).complete


def test_every_line_counts_against_an_approval_with_a_mass():
    state = State(harvest="10")
    for number in (1, 2):
        state.add(number, "harvest", quantity=15 * T)
    assert causes(state.cover((WHEAT, BARLEY), ("1", "2"))) == ["exhausted"]


@pytest.mark.parametrize(("rule", "used_t", "complete"), [("10", 10, True), ("02", 4, False)])
def test_under_version_4_goods_abroad_overdraw_only_a_required_document(rule, used_t, complete):
    state = State(phytosanitary=rule)
    name = state.add(quantity=4 * T)
    coverage = state.cover(crossed=True)
    assert (amounts(coverage.uses), coverage.complete) == ([(name, used_t * T)], complete)


def test_goods_abroad_that_are_covered_do_not_use_an_exhausted_document():
    state = State(phytosanitary="10")
    state.add(1, used=30 * T)
    second = state.add(2)
    assert amounts(state.cover(crossed=True).uses) == [(second, 10 * T)]


def test_a_truck_uses_one_trip_for_all_its_goods_and_overdraws_no_permit():
    state = State(road_permit="all")
    state.add(1, "road_permit", used=1)
    assert causes(state.cover_trip(crossed=True)) == ["exhausted"]
    second = state.add(2, "road_permit", quantity=5)
    assert amounts(state.cover_trip((WHEAT, BARLEY)).uses) == [(second, 1)]


def test_a_document_that_is_not_in_force_is_the_cause_if_it_is_alone_or_has_something_left():
    state = State(phytosanitary="10")
    state.add(1, state="suspended", used=30 * T)
    assert causes(state.cover()) == ["suspended"]
    state.add(2, used=30 * T)
    assert causes(state.cover()) == ["exhausted"]
    state.add(1, state="suspended")
    assert causes(state.cover()) == ["suspended"]


def test_lines_that_lack_the_same_document_are_one_shortfall():
    state = State(phytosanitary="10")
    state.add(used=30 * T)
    codes = tuple(f"100{digit}90" for digit in range(1, 7))
    coverage = state.cover(codes)
    (shortfall,) = coverage.shortfalls
    assert (shortfall.codes, shortfall.lacking) == (codes, 60 * T)
    assert coverage.explain(shortfall) != coverage.explain(shortfall._replace(codes=codes[:5]))


@pytest.mark.parametrize(
    "changes",
    [{"under_way": (("other", 1),) * MAX_TRUCKS_UNDER_WAY}, {"quantity": 1000 * T, "used": 1000 * T}],
    ids=["the most trucks", "only the tolerance left"],
)
def test_a_full_document_still_covers_a_truck_that_uses_it(changes):
    state = State(phytosanitary="10")
    name = state.add(**changes)
    assert causes(state.cover(tolerance_permille=10)) == ["exhausted"]
    set_uses(state.working, MRN, [DocumentUse(name, UCR, 10 * T)], under_way=True)
    assert state.cover(tolerance_permille=10).complete


def test_a_document_lists_a_truck_either_as_under_way_or_as_finished():
    state = State()
    name = state.add()
    for under_way in (False, True):
        set_uses(state.working, MRN, [DocumentUse(name, UCR, T)], under_way=under_way)
    record = load_document(state.working, name)
    assert (record.under_way, record.finished) == (((MRN, T),), ())


def test_a_write_off_of_an_unknown_document_is_a_bug():
    with pytest.raises(ContractBug):
        set_uses(State().working, MRN, [DocumentUse("quota/KZ/1", UCR, T)], under_way=True)


# The goods of a declaration.


def test_a_goods_list_needs_documents_for_the_net_masses_that_it_states():
    def masses(**summary):
        payload = {"gross_mass_g": 30 * T, "goods_list": {"hs": [WHEAT, BEEF], "mass_g": 20 * T, **summary}}
        return [line.mass_g for line in draft_goods("", payload).lines]

    quantities = [{"unit": "KGM", "totals": ["10 15000", "02 5000"]}, {"unit": "H87", "totals": ["10 7"]}]
    assert masses(quantities=quantities) == [15 * T, 5 * T]
    assert masses() == [10 * T, 10 * T]


def test_an_overload_uses_no_more_than_is_declared():
    content = prepared()[0].declaration(UCR).content
    assert declared_goods(UCR, s.DECLARANT, content, 80 * T).lines == (GoodsLine(WHEAT, 75 * T),)


def test_a_declaration_needs_documents_until_trucks_have_taken_all_of_it():
    state = State(phytosanitary="10")
    partly_loaded = prepared()[0].declaration(UCR)
    uncounted = partly_loaded.amended(consignment=None)
    sample = content_of(c.content(gross_mass_g=1000, goods=[s.item(WHEAT, 0.001)]))
    for record in (partly_loaded, uncounted, uncounted.amended(movements_open=0, content=sample)):
        assert declaration_coverage(state.working, state.parameters, state.now_ms, record)
    loaded = record_loading(partly_loaded, MRN, 75 * T)
    assert not declaration_coverage(state.working, state.parameters, state.now_ms, loaded)


# Movements under version 4 of `escort`.


def truck(at, **of_lot):
    record = prepared()[2][at]
    return with_timeline(record, lots=(record.timeline.lots[0]._replace(**of_lot),))


def with_timeline(record, **changes):
    return replace(record, timeline=replace(record.timeline, **changes))


def returned():
    return replace(truck("started", booked="free"), state="returned")


def after_crossing(record):
    return replace(record, stored_extension=record.extension.amended(handed_over=Custody(s.CN, s.CARRIER, 1, b"")))


def test_an_earlier_versions_load_and_delivered_goods_use_their_documents():
    state = State(phytosanitary="10")
    name = state.add()
    for record in (replace(truck("started"), timeline=None), truck("handed_over", place="delivered")):
        assert amounts(state.cover_movement(record).uses) == [(name, 25 * T)]


@pytest.mark.parametrize(("field", "expected"), [("seals", ["load_changed_since"]), ("route", [])])
def test_only_an_amendment_of_what_was_inspected_outdates_the_inspection(field, expected):
    state = State(inspection="all")
    state.add(kind="inspection", mrn=MRN, content=encode({"inspection": s.SCAN}))
    record = with_timeline(truck("started"), amendments=(amendment(field, at=state.now_ms),))
    assert causes(state.cover_movement(record)) == expected


def test_a_crossing_uses_the_document_that_was_valid_at_its_time():
    state = State()
    name = state.add(valid_until_ms=state.now_ms - 1)
    assert state.written_off(truck("started"), truck("handed_over")) == [(name, 25 * T)]


def test_a_document_that_falls_short_is_written_off_once_as_far_as_it_goes():
    state = State()
    expected = [(state.add(quantity=20 * T), 20 * T), (state.add(kind="road_permit"), 1)]
    assert state.written_off(truck("sealed"), truck("started")) == expected
    assert state.written_off(truck("started"), truck("handed_over")) == expected


def test_a_declaration_that_is_added_abroad_is_written_off():
    state = State()
    name = state.add()
    abroad = truck("handed_over")
    assert state.written_off(with_timeline(abroad, lots=()), abroad) == [(name, 25 * T)]


def test_a_truck_that_never_crossed_gives_its_trip_back():
    state = State()
    state.add(kind="road_permit")
    assert state.written_off(truck("sealed"), truck("started"))
    assert not state.written_off(truck("started"), returned())


def test_a_returned_truck_takes_new_documents_only_if_its_return_is_undone():
    state = State()
    expected = [(state.add(), 25 * T), (state.add(kind="road_permit"), 1)]
    assert not state.written_off(returned(), after_crossing(returned()))
    assert state.written_off(after_crossing(returned()), after_crossing(truck("started"))) == expected
