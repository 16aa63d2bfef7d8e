"""A validator's dwell-time index gives the same bytes as a full scan of the log, at every size."""

import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.queries import dwell
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import parse_statement
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.validator.indexes import dwell_index as dwell_rows
from comity._nodes.validator.indexes.dwell_index import DwellRange, TooManyIntervals, complete_blocks, passages_in
from tests.nodes.cli.archives.lookup_support import LookupPool
from tests.nodes.validator.indexes.log_index_support import MRNS, WORLD, UnexecutedChain, plan
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY, crossed
from tests.support.ledger.corridor import ORIGIN

OTHER_POST = {"exit_post": "KZ/DOSTYK@45250000,82480000"}
EVENTS = st.one_of(
    st.tuples(st.just("escort.plan"), st.sampled_from(MRNS), st.sampled_from([plan(), {**plan(), **OTHER_POST}])),
    st.tuples(
        st.sampled_from(
            [
                f"escort.{event}"
                for event in (
                    "reach_border",
                    "offer",
                    "accept",
                    "accept_with_differences",
                    "refuse_handover",
                    "resolve",
                    "arrive",
                    "unload",
                    "position",
                    "abort",
                    "undo",
                )
            ]
        ),
        st.sampled_from(MRNS),
        st.just({"as_declared": True}),
    ),
)


def kept(ledger: UnexecutedChain, size: int, post: str = "", offset_min: int = 0) -> bytes:
    """As a validator answers."""
    size, time_ms = complete_blocks(ledger.chain, size)
    first, last = dwell.default_period(time_ms, offset_min)
    found = dwell.figures(ledger.index.measured(post, first, last, size, offset_min), offset_min)
    return dwell.encode_report(dwell.document("o", size, first, last, post, found, offset_min))


def read(chain: Chain, size: int, post: str = "", offset_min: int = 0) -> bytes:
    """As an auditor computes it."""
    reading = dwell.DwellLogReader([])
    reading.read(chain.entries(0, chain.size), size)
    first, last = dwell.default_period(reading.last_time_ms, offset_min)
    within = [each for each in reading.measured if first <= dwell.day_of(each.ended_ms, offset_min) <= last]
    found = dwell.figures((each for each in within if post in ("", each.post)), offset_min)
    return dwell.encode_report(dwell.document("o", reading.size, first, last, post, found, offset_min))


def pass_over(ledger: UnexecutedChain, mrn: str = MRNS[0]) -> None:
    """One passage as it should be, a block each."""
    ledger.append(("escort.plan", mrn, {**plan(), "truck": "kz/x"}))
    ledger.append(("escort.reach_border", mrn, {}))
    ledger.append(
        ("escort.resume", mrn, {"truck": "kz/y"})
    )  # every test statement is of one issuer: now it is the gate
    for event in ("reach_border", "offer", "accept", "arrive"):
        ledger.append((f"escort.{event}", mrn, {}))
    ledger.append(("escort.unload", mrn, {"as_declared": True}))


@settings(max_examples=10, deadline=None)
@given(st.lists(st.lists(EVENTS, max_size=5), max_size=8))
def test_index_and_scan_give_the_same_bytes_at_every_size_of_every_log(blocks: list[list[Any]]) -> None:
    ledger = UnexecutedChain()
    for events in blocks:
        ledger.append(*events)
    for size in range(1, ledger.chain.size + 1):
        for post in ("", "KZ/DOSTYK"):
            for offset_min in (0, 300):
                assert kept(ledger, size, post, offset_min) == read(ledger.chain, size, post, offset_min)


def took_in_all(ledger: UnexecutedChain, size: int = 0) -> dict[tuple[str, str], int]:
    document = json.loads(kept(ledger, size or ledger.chain.size))
    assert all(each["all"]["count"] == 1 for each in document["figures"])
    return {(each["interval"], each["side"]): each["all"]["max_ms"] for each in document["figures"]}


def test_a_passage_stores_its_intervals_and_the_effect_of_its_last_decision() -> None:
    ledger = UnexecutedChain()
    pass_over(ledger)
    took = took_in_all(ledger)
    assert took == {
        ("queue", "departure"): 2000,
        ("offer", "departure"): 1000,
        ("answer", "destination"): 1000,
        ("border", "departure"): 4000,
        ("border", "destination"): 4000,
        ("approach", "destination"): 1000,
        ("unloading", "destination"): 1000,
    }
    ((_, row),) = ledger.store.iterate(dwell_rows.PASSAGE, dwell_rows.PASSAGE + b"\xff")
    tracked = dwell.PassageState.decode(row)
    assert tracked.passage is None
    assert [each.interval for each in dwell.ReversibleDecision.decode(tracked.decision).measured] == ["unloading"]


def test_a_reverted_unloading_counts_until_its_reversal_and_the_correct_one_afterwards() -> None:
    ledger = UnexecutedChain()
    for mrn in MRNS:
        pass_over(ledger, mrn)
    mrn, wrong = MRNS[1], ledger.chain.size
    ledger.append(("escort.undo", mrn, {}))
    taken_back = ledger.chain.size
    ledger.append(("escort.position", mrn, {}))
    ledger.append(("escort.unload", mrn, {"as_declared": True}))

    def unloadings(size: int) -> list[tuple[int, int]]:
        first, last = dwell.default_period(WORLD.time_ms + 60_000)
        found = ledger.index.passages("", dwell_rows.DwellRange(first, last, size))
        return [(each.took_ms, entry) for each, entry in found if each.interval == "unloading"]

    other, again = (wrong // 2 - 1, ledger.chain.size - 2)
    assert unloadings(wrong) == [(1000, other), (1000, wrong - 2)]
    assert unloadings(taken_back) == [(1000, other)]
    assert unloadings(ledger.chain.size) == [(1000, other), (4000, again)]
    for size in (wrong, taken_back, ledger.chain.size):
        assert kept(ledger, size) == read(ledger.chain, size)


def test_an_interval_is_dated_in_the_time_zone_of_the_query() -> None:
    ledger = UnexecutedChain()
    pass_over(ledger)
    utc_day, size = dwell.day_of(WORLD.time_ms), ledger.chain.size
    offset_min = 840 if WORLD.time_ms % dwell.DAY_MS >= dwell.DAY_MS // 2 else -720  # where it is another day by then
    day = dwell.day_of(WORLD.time_ms, offset_min)
    assert day != utc_day
    assert ledger.index.measured("", day, day, size, offset_min) == ledger.index.measured("", utc_day, utc_day, size)
    assert ledger.index.measured("", utc_day, utc_day, size, offset_min) == []


def test_the_passages_of_a_figure_are_those_it_counts_with_their_entries() -> None:
    ledger = UnexecutedChain()
    for mrn in MRNS:
        pass_over(ledger, mrn)
    size, time_ms = complete_blocks(ledger.chain, ledger.chain.size)
    first, last = dwell.default_period(time_ms)
    found = ledger.index.passages("", dwell_rows.DwellRange(first, last, size))
    for figure in dwell.figures(each for each, _ in found):
        counted = [
            each
            for each in dwell_rows.longest_first(found, figure.interval, figure.side)
            if each[0].post == figure.post and figure.day in (None, dwell.day_of(each[0].ended_ms, 0))
        ]
        took = [each.took_ms for each, _ in counted]
        assert (len(took), took[0]) == (figure.count, figure.max_ms)
        assert took[figure.count - -(-figure.count // 2)] == figure.p50_ms, "as the console opens the median"
        assert took == sorted(took, reverse=True)
    crossed = dwell_rows.longest_first(found, "border", "destination")
    entries = [parse_statement(ledger.chain.entry(entry)) for _, entry in crossed]
    assert {(each.kind, each.sub) for each in entries} == {("escort.accept", mrn) for mrn in MRNS}


def test_an_index_rebuilt_in_slices_is_byte_identical(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.indexes.log_index.SLICE_ENTRIES", 3)
    ledger = UnexecutedChain()
    for mrn in MRNS:
        pass_over(ledger, mrn)
    live = ledger.rows()
    ledger.store.write(dict.fromkeys(live))
    again = ledger.reopened()
    again.made_again()
    assert again.rows() == live


def test_a_query_with_too_many_intervals_is_refused() -> None:
    ledger = UnexecutedChain()
    pass_over(ledger)
    first, last = dwell.default_period(WORLD.time_ms + 60_000)
    assert len(list(passages_in(ledger.store, "", DwellRange(first, last, ledger.chain.size), 7))) == 7
    with pytest.raises(TooManyIntervals, match="ask for one post, or for fewer days"):
        list(passages_in(ledger.store, "", DwellRange(first, last, ledger.chain.size), 6))


@pytest.fixture
def archive(tmp_path: Path) -> tuple[Any, Path, Path]:
    """A validator's view of a log with one passage, and that log as an auditor gets it."""
    ledger = crossed()
    (tmp_path / "policy").write_bytes(POLICY)
    ledger.export(tmp_path / "archive")
    return LookupPool(ledger), tmp_path / "archive", tmp_path / "policy"


def test_the_command_gives_the_bytes_that_a_validator_gives(archive: tuple[UnexecutedChain, Path, Path]) -> None:
    ledger, directory, policy = archive
    for size in (ledger.chain.size, ledger.chain.size - 4):
        result = run_command("dwell", directory, "--policy", policy, "--json", "--size", size)
        assert result.exit_code == EXIT_OK
        assert result.stdout_bytes == kept(ledger, size).replace(b'"o"', f'"{ORIGIN}"'.encode()) + b"\n"
    result = run_command("dwell", directory, "--policy", policy, "--json", "--utc-offset-min", 300)
    assert (
        result.stdout_bytes == kept(ledger, ledger.chain.size, "", 300).replace(b'"o"', f'"{ORIGIN}"'.encode()) + b"\n"
    )
    assert "(UTC+5:00 days)" in run_command("dwell", directory, "--policy", policy, "--utc-offset-min", 300).stdout
    shown = run_command("dwell", directory, "--policy", policy, "--post", "CNBKT")
    assert "CNBKT                destination  answer     all" in shown.stdout
    assert "0:01:01" in shown.stdout
    assert "KZ/" not in shown.stdout
    empty = run_command("dwell", directory, "--policy", policy, "--from", "2020-01-01", "--to", "2020-01-31")
    assert "no interval ended on these days" in empty.stdout


@pytest.mark.parametrize(
    ("arguments", "status", "says"),
    [
        (["--size", "100000"], EXIT_USAGE, "--size: expected at most"),
        (["--post", "nowhere"], EXIT_USAGE, "--post: place: character 1"),
        (["--from", "2026-01-01"], EXIT_USAGE, "--from and --to must be given together"),
        (["--from", "2026-01-01", "--to", "2026-12-31"], EXIT_USAGE, "days: expected 1 to 92, got 365"),
        (["--from", "2026-02-01", "--to", "2026-01-31"], EXIT_USAGE, "--from is after --to"),
        (["--from", "yesterday", "--to", "2026-01-31"], EXIT_USAGE, "expected a day such as"),
    ],
)
def test_the_command_explains_usage_errors(
    archive: tuple[UnexecutedChain, Path, Path], arguments: list[str], status: int, says: str
) -> None:
    _, directory, policy = archive
    result = run_command("dwell", directory, "--policy", policy, *arguments)
    assert (result.exit_code, says in result.output) == (status, True), result.output


def test_nothing_is_shown_for_an_archive_that_differs_from_what_was_cosigned(
    archive: tuple[UnexecutedChain, Path, Path],
) -> None:
    _, directory, policy = archive
    assert run_command("dwell", directory / "none", "--policy", policy).exit_code == EXIT_UNAVAILABLE
    (bundle,) = (directory / "tile/entries").rglob("000.p/*")
    data = bundle.read_bytes()
    at = data.index(b"CNBKT")
    bundle.write_bytes(data[:at] + b"CNTCS" + data[at + 5 :])
    result = run_command("dwell", directory, "--policy", policy)
    assert (result.exit_code, result.stdout) == (EXIT_FAILED, "")
    assert "not those of the cosigned checkpoint" in result.output
    (directory / "checkpoint").write_bytes(b"not one")
    assert run_command("dwell", directory, "--policy", policy).exit_code == EXIT_FAILED


def test_the_metrics_have_each_interval_when_it_ends() -> None:
    writes = {
        dwell_rows.INTERVAL + b"KZ/BAKHTY\x00" + bytes(17): b"answer destination 61000",
        dwell_rows.PASSAGE + b"x": b"anything",
        dwell_rows.INTERVAL + b"gone": None,
        dwell_rows.INTERVAL + b"taken back": b"answer destination 61000 7",
    }
    assert list(dwell_rows.completed_intervals(writes)) == [("answer", "destination", 61_000)]
