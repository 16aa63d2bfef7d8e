"""The work for one truck does not grow with its lot, and a search does not grow without a limit."""

import pytest

from comity._contracts.declaration.record import Declaration
from comity._contracts.document import listing as document_listing
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries import search
from comity._contracts.queries.work import TrackedState, work_of
from comity._ledger.errors import Misuse
from comity._nodes.validator.indexes import log_index, state_lists
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost


def list_all(border):
    while border.lists.list_waiting():
        pass


def test_the_start_of_a_truck_does_not_list_the_others_of_its_lot_again(monkeypatch):
    border = IndexedPost(NEWEST_ESCORT)
    ucr = border.declare(300)
    *_, last = [border.trip(ucr, "sealed") for _ in range(3)]
    list_all(border)
    listed, rows_of = [], state_lists.rows_of
    monkeypatch.setattr(state_lists, "rows_of", lambda record, *rest: listed.append(record) or rows_of(record, *rest))
    border.on(last, "started")
    list_all(border)
    assert [each.plan.mrn for each in listed if not isinstance(each, Declaration)] == [last]


def test_a_trucks_tasks_depend_only_on_the_declarant_of_its_declaration(monkeypatch):
    """The lists rely on this, because they do not follow the changes of a declaration to other records."""
    border = IndexedPost(NEWEST_ESCORT, phytosanitary="all")
    border.certificate(90)
    ucr = border.wheat(30)
    mrn = border.trip(ucr, None)

    class OnlyDeclarant:
        declarant = border.declaration(ucr).declarant

    for state in ("planned", "sealed", "started", "at_border", "offered", "handed_over", "arrived", "discharged"):
        border.on(mrn, state)
        expected = work_of("escort", border.movement(mrn), WorkingSet(border.state))
        tracked = TrackedState(border.state.get)
        with monkeypatch.context() as patch:
            patch.setattr(document_listing, "load_declaration", lambda *_: OnlyDeclarant)
            assert work_of("escort", border.movement(mrn), WorkingSet(tracked)) == expected
        assert not [key for key in tracked.read if key.startswith(state_lists.DECLARED)]


def test_a_search_among_too_many_similar_names_is_refused(monkeypatch):
    border = IndexedPost(NEWEST_ESCORT)
    names = [f"Soft milling wheat in bulk, silo {number}" for number in range(4)]
    border.declare(4, goods=[{"hs": "100199", "description": name, "mass_g": 1_000_000} for name in names])
    query = search.fold("Soft milling wheat in bulk, silo none")
    assert border.index.find(search.TEXT, query, limit=5) == ([], False)
    monkeypatch.setattr(log_index, "MAX_NAMES_SCANNED", 3)
    with pytest.raises(Misuse, match="search for another part"):
        border.index.find(search.TEXT, query, limit=5)
