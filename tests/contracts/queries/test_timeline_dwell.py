"""Dwell times under `escort` 4: from the contract's own steps, and the same wherever they are computed."""

from collections import Counter

from comity._contracts.audit.replay import ObservedReplay
from comity._contracts.queries.dwell import DwellLogReader, figures
from comity._contracts.queries.timeline_dwell import read_executing
from comity._ledger.audit.run import audit_archive
from comity._nodes.archives.report.collector import ReportCollector
from comity._nodes.cli.offline import TERMINAL
from comity._nodes.validator.indexes.log_index import AT, PREFIX, LogIndex
from tests.support.harnesses.chained_post import ChainedPost, eventful_day
from tests.support.harnesses.memory_post import CN, FAR, T1
from tests.support.harnesses.signed_chain import BLOCK_MS, POLICY, SignedChain


def measured(post, size=0):
    return post.book.index.measured("", 0, 30_000, size or post.book.size)


def of(post, mrn):
    return {each.interval: each.took_ms / BLOCK_MS for each in measured(post) if each.mrn == mrn}


def executed(post, size):
    reader = DwellLogReader([])
    read_executing(reader, post.book.chain.entries(0, post.book.size), size)
    return reader.measured


def test_an_ordinary_crossing_has_the_same_times_as_under_version_3():
    posts = ChainedPost(escort=3), ChainedPost(4)
    for post in posts:
        post.trip(post.declare(), "discharged", truck=T1, manned=None)
        post.trip(post.declare(), "discharged")
    assert figures(measured(posts[0])) == figures(measured(posts[1])) != []


def test_a_finding_begins_a_dispute_and_an_undone_arrival_ends_nothing():
    post, day = eventful_day()
    assert of(post, day.light) == {"queue": 0, "offer": 1, "answer": 1}
    assert "approach" not in of(post, day.undone)


def test_a_ruling_counts_the_time_that_really_passed_for_every_movement_on_its_list():
    post, day = eventful_day()
    for mrn in (day.paper, day.listed):
        assert of(post, mrn)["border"] == 2_400_000 / BLOCK_MS


def test_waived_inspections_are_counted_and_compared():
    post, day = eventful_day()
    totals = {
        each.interval: each for each in figures(measured(post)) if each.day is None and each.side == "destination"
    }
    assert (totals["waiver"].count, totals["border_waived"].count) == (1, 1)
    assert totals["border_not_waived"].count == totals["border"].count - 1
    assert of(post, day.waived)["border_waived"] == 5


def test_a_validator_a_rebuilt_index_and_an_archive_agree_at_every_size():
    post = ChainedPost(escort=3)
    post.trip(post.declare(), "discharged")
    mrn = post.trip(post.declare(), "offered")
    post.upgrade()
    sizes = [post.book.size]
    post.do("accept", FAR, mrn, post.weighed(mrn, 35))
    post.answer(CN, mrn, "misread")
    post.do("accept", FAR, mrn, post.weighed(mrn, 45))
    sizes.append(post.book.size)
    for earlier_ms in (7_000, 8_000):  # each ruling corrects the time of the handover
        post.rule(mrn, "handed_over", happened_ms=post.movement(mrn).custody.since_ms - earlier_ms)
        sizes.append(post.book.size)
    assert Counter(each.interval for each in measured(post))["border"] == 4  # two movements, two sides
    assert of(post, mrn)["dispute"] == (2 * BLOCK_MS - 15_000) / BLOCK_MS
    for size in sizes:
        assert Counter(measured(post, size)) == Counter(executed(post, size))
    store = post.book.chain._store
    live = dict(store.iterate(PREFIX, PREFIX + b"\xff"))
    store.write({AT: None})
    rebuilt = LogIndex(store, post.book.chain)
    while rebuilt.catch_up():
        pass
    assert dict(store.iterate(PREFIX, PREFIX + b"\xff")) == live


def test_an_audit_report_counts_each_interval_of_the_executed_archive_once(tmp_path):
    post, _ = eventful_day()
    SignedChain.export_for_audit(post.book, tmp_path / "archive")
    collector = ReportCollector(None)
    statistics = collector.statistics
    report = audit_archive(tmp_path / "archive", POLICY, ObservedReplay(collector), observe=statistics.observe)
    collector.finish(tmp_path / "archive", report, TERMINAL)
    assert Counter(collector.figures.measured) == Counter(measured(post))
    assert [statistics.all_times(name).count for name in ("border", "waiver", "border_not_waived")] == [5, 1, 4]
