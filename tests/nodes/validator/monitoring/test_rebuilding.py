"""A validator that rebuilds an index says how far it is, and keeps an upgrade waiting but not its gateways."""

from dataclasses import fields, replace
from types import SimpleNamespace

from comity._nodes.validator.indexes import log_index, state_lists
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.monitoring.sources import StatusSources
from comity._nodes.validator.monitoring.status import StatusReport
from tests.support.nodes.state_lists import ListedChain, lodging


def test_an_operator_waits_for_both_indexes_and_sees_their_progress(monkeypatch):
    monkeypatch.setattr(log_index, "SLICE_ENTRIES", 1)
    monkeypatch.setattr(state_lists, "SLICE_RECORDS", 5)
    monkeypatch.setattr(StatusReport, "_readiness", lambda _: (True, "ready", "ready"))
    book = ListedChain().send(*map(lodging, range(900, 904)))
    index, size = LogIndex(book.store, book.chain), book.chain.size
    report = StatusReport(
        replace(
            StatusSources(**{each.name: None for each in fields(StatusSources)}),
            stores=SimpleNamespace(log_index=index, state_lists=book.lists, chain=book.chain),
            expiry=SimpleNamespace(nearing=list, releases_needed=list),
            keys_in_force=SimpleNamespace(to_do=list),
            keys_to_do=list,
            snapshots=SimpleNamespace(backfill=SimpleNamespace(to_do=list)),
            transport=SimpleNamespace(unreachable=dict),
        )
    )
    index.catch_up()
    index.catch_up()
    book.lists.catch_up()
    records = book.lists.to_cover
    said = (
        f"ready; rebuilding the look-up index: {size - 8} of {size} entries ({100 * (size - 8) // size} %); "
        f"rebuilding the lists: 5 of {records} records ({500 // records} %)"
    )
    assert (report.readiness(), report.for_operators()) == ((True, said), (False, said))
    while index.catch_up():
        pass
    assert report.for_operators() == (False, f"ready; {said.rpartition('; ')[2]}")
    book.whole()
    assert report.for_operators() == (True, "ready")
