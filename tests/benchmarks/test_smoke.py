"""The benchmarks run and report every figure. The values are not asserted."""

import json
import os
import subprocess
import sys
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest

from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.benchmarks import line
from tests.benchmarks.line import LineSpec
from tests.benchmarks.report import FIGURES as ROWS
from tests.benchmarks.report import ratios, table
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import Workload
from tests.support.paths import ROOT
from tests.support.waiting import scaled

REPOSITORY = ROOT
# Even a short benchmark computes for minutes when other tests share the cores.
BENCHMARK_S = scaled(900)
FIGURES = (
    "final_per_s",
    "submit_to_final_ms",
    "validator_rss_mb",
    "audit_entries_per_s",
    "proof_http_ms",
    "signature_checks_per_s",
    "execute_us",
)


@pytest.mark.processes
def test_a_quick_run_of_the_benchmark_reports_every_figure(tmp_path: Path) -> None:
    out = tmp_path / "bench.json"
    done = subprocess.run(
        [sys.executable, "-m", "tests.benchmarks", "--quick", "--out", str(out)],
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        timeout=BENCHMARK_S,
    )
    assert done.returncode == 0, done.stderr[-4000:]
    report = json.loads(out.read_text())
    for name in ("machine", "commit", "bare_signature_checks", *FIGURES):
        assert report[name] is not None, name
    for name in ("submit_to_final_ms", "proof_http_ms", "execute_us"):
        assert 0 < report[name]["p50"] <= report[name]["p99"]
    assert set(report["ratios"]) == set(FIGURES)
    not_measured = set(ROWS) - set(done.stdout.split())
    assert not_measured == {  # these need a network that catches up for a while, and a ledger that takes long to make
        "catching_up.network.ratio_p50",
        "catching_up.network.ratio_p99",
        "catching_up.start_of_a_million.seconds_to_started",
    }
    assert report["catching_up"]["start"]["entries"] == 2000
    assert report["catching_up"]["blocks"]["statements"] >= 900
    assert set(report["saturated"]["outcomes"]) == {"STATE_FINAL"}
    assert set(report["latency"]["outcomes"]) == {"final"}
    # What the gateways said was final is what the archive holds: genesis, statements, and a record for each block.
    statements = report["statements_final"]
    assert report["audit"]["report"]["statements"] == statements
    assert report["catching_up"]["snapshot"]["records"] >= 2000


def report_of(benchmark: str, *arguments: str) -> Any:
    done = subprocess.run(
        [sys.executable, "-m", f"tests.benchmarks.{benchmark}", *arguments],
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        timeout=BENCHMARK_S,
    )
    assert done.returncode == 0, done.stderr[-4000:]
    return json.loads(done.stdout)


@pytest.mark.processes
def test_every_recovery_procedure_is_run_and_timed(tmp_path: Path) -> None:
    kept = ("--entries", "1000", "--keep", str(tmp_path / "kept"))
    first, again = report_of("losses", *kept), report_of("losses", *kept)
    for report in (first, again):
        assert report["entries"] >= 1000
        procedures = {"prepare", "audit", "restore", "new_validator", "check", "repair"}
        assert set(report["seconds"]) == procedures | {"lanes", "queues", "search"}
        assert min(*report["seconds"].values(), *report["processor_s"].values()) > 0
    assert again["seconds"]["prepare"] == first["seconds"]["prepare"], "the ledger was not made again"


@pytest.mark.processes
def test_a_short_run_of_what_a_gateway_serves_reports_every_stage(tmp_path: Path) -> None:
    report = report_of("serving", "--entries", "700", "--requests", "40")
    for stage in ("proofs_first", "proofs_again", "tiles_full", "tiles_partial", "bundles"):
        assert report[stage]["requests"] == 40
        assert 0 < report[stage]["ms"]["p50"] <= report[stage]["ms"]["p99"]


@pytest.mark.processes
def test_a_short_audit_on_two_cores_gives_the_report_of_one():
    report = report_of("audit_cores", "--statements", "200", "--lanes", "4")
    assert 0 < report["serial_percent"] < 100


def test_a_short_run_of_the_growth_benchmark_reports_every_cost():
    report = report_of("growth", "--crossings", "48", "--polls", "2", "--hours", "2")
    assert report["long"]["statements"] > 8 * report["short"]["statements"]
    assert len(report["costs"]) == 12
    assert min(each["ratio"] for each in report["costs"].values()) > 0


@pytest.mark.processes
def test_every_network_gets_every_turn_of_the_throughput_comparison():
    report = report_of("throughput", "--lanes", "20", "--steps", "2", "--turns", "2")
    assert [len(each["by_turn"]) for each in report["systems"].values()] == [2, 2, 2, 0]
    assert min(each["per_s"] for each in report["systems"].values()) > 0


@pytest.mark.processes
def test_half_of_saturation_is_half_of_what_the_same_run_found(tmp_path: Path) -> None:
    out = tmp_path / "bench.json"
    options = ["--quick", "--only", "half", "--mixed", "--share", "0.25", "--out", str(out)]
    subprocess.run(
        [sys.executable, "-m", "tests.benchmarks", *options], cwd=REPOSITORY, timeout=BENCHMARK_S, check=True
    )
    report = json.loads(out.read_text())
    assert report["half"]["per_s"] == report["half"]["mixed"]["per_s"] == round(report["final_per_s"] / 2)
    assert [each["per_s"] for each in report["shares"]] == [round(report["final_per_s"] / 4)]
    assert report["half_saturated_ms"]["p99.9"] > 0


@pytest.mark.processes
def test_the_release_is_measured_by_its_own_benchmark_in_the_same_run(tmp_path):
    out = tmp_path / "bench.json"
    options = ["--quick", "--only", "saturated", "--only", "half", "--baseline", "52e1408", "--out", str(out)]
    options += ["--keep", os.path.relpath(tmp_path / "kept", REPOSITORY)]
    subprocess.run(
        [sys.executable, "-m", "tests.benchmarks", *options], cwd=REPOSITORY, timeout=BENCHMARK_S, check=True
    )
    report = json.loads(out.read_text())
    before = report["baseline"]
    assert before["commit"].startswith("52e1408")
    assert before["scale"] == "quick"
    assert min(before["final_per_s"], before["checks_a_statement"], before["check_meanwhile_us"]) > 0
    assert table(report).splitlines()[1].endswith(f" {before['final_per_s']:,.1f}")


@pytest.mark.processes
def test_a_short_run_over_a_line_reports_every_figure(tmp_path):
    out = tmp_path / "bench.json"
    command = [sys.executable, "-m", "tests.benchmarks", "--quick", "--line", "200ms,2mbit", "--out", str(out)]
    subprocess.run([*command, "--one-down"], cwd=REPOSITORY, timeout=BENCHMARK_S, check=True)
    figures = json.loads(out.read_text())["systems"]["this commit"]
    assert figures["leaders_side"]["p50"] >= 1
    assert figures["other_side"]["p50"] >= 2
    assert figures["payload_share"] > 0
    assert figures["acknowledged"] > figures["lost"] == 0


def test_a_line_is_named_by_its_round_trip_and_rate():
    assert LineSpec.parse("200ms,2mbit") == LineSpec.parse("200 ms, 2000 kbit/s") == LineSpec(200, 2_000_000)
    for text in ("200ms", "0ms,2mbit", "200ms,0mbit", "2mbit,200ms"):
        with pytest.raises(ValueError, match="such as 200ms,2mbit"):
            LineSpec.parse(text)


def test_a_baseline_that_is_no_commit_is_refused_before_anything_is_measured():
    command = [sys.executable, "-m", "tests.benchmarks", "--baseline=--no-such"]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, timeout=BENCHMARK_S)
    assert done.returncode == 2
    assert "has no commit --no-such" in done.stderr


def test_a_mixed_load_has_the_same_statements_and_a_whole_round_between_two_of_a_truck(tmp_path):
    workload = Workload(init_network(tmp_path / "network", origin=ORIGIN, authorities=AUTHORITIES), 20, seed=1)
    mixed, in_waves = deepcopy(workload).rounds(2, mixed=True), workload.rounds(2)
    assert mixed != in_waves
    assert set(zip(mixed[:20], mixed[20:], strict=True)) == set(zip(in_waves[:20], in_waves[20:], strict=True))


@pytest.mark.processes
def test_a_validator_that_missed_crossings_catches_up_by_both_methods() -> None:
    network = report_of("absence", "--crossings", "--entries", "4000", "--behind", "1500", "--rounds", "1")["network"]
    for way in ("increment", "whole"):
        assert 0 < network[way]["fetching_s"] < network[way]["seconds"]


@pytest.mark.processes
def test_a_truck_is_timed_at_both_barriers():
    report = report_of("barrier", "--trucks", "1")
    assert {lane["is_on_leaders_side"] for lane in report.values()} == {True, False}
    for lane in ("exit", "entry"):
        assert report[lane]["barrier_ms"] > 0
        assert report[lane]["finality_ms"] > 0


def test_a_short_run_of_verifying_one_proof_reports_every_figure() -> None:
    report = report_of("verifying", "--entries", "500", "--runs", "1")
    for figure in ("proof_bytes", "command_processor_s", "command_clock_s", "library_us", "bare_check_us"):
        assert report[figure] > 0, figure


def test_ratios_are_to_the_signature_checks_that_a_figure_needs() -> None:
    bare = {"all_cores_per_s": 20_000, "one_check_us": 100.0, "bare_process_rss_mb": 10.0}
    figures = {
        "final_per_s": 1000.0,
        "submit_to_final_ms": {"p50": 50.0},
        "validator_rss_mb": 120.0,
        "audit_entries_per_s": 5000.0,
        "proof_http_ms": {"p50": 4.0},
    }
    assert ratios(figures, bare, 4) == {
        "final_per_s": 0.2,  # 20,000 checks a second, four for each statement
        "submit_to_final_ms": 250.0,  # four checks take 0.2 ms
        "validator_rss_mb": 12.0,
        "audit_entries_per_s": 0.25,
        "proof_http_ms": 40.0,
    }


def test_the_table_has_what_was_measured_and_nothing_else():
    report = {"final_per_s": 574.0, "proof_http_ms": {"p50": 4.0, "p99": 31.5}, "validator_rss_mb": None}
    report["ratios"] = {"final_per_s": 0.25, "proof_http_ms": 40.0}
    assert [row.split() for row in table(report).splitlines()] == [
        ["figure", "measured", "to", "bare", "checks"],
        ["final_per_s", "574.0", "0.25"],
        ["proof_http_ms.p50", "4.0", "40.00"],
        ["proof_http_ms.p99", "31.5", "-"],
    ]


def test_the_table_has_the_baseline_beside_each_figure():
    before = {"commit": "52e1408669bc", "final_per_s": 440.0, "audit_entries_per_s": 900.0}
    report = {"final_per_s": 1200.0, "validator_rss_mb": 120.0, "ratios": {}, "baseline": before}
    assert [row.split()[-1] for row in table(report).splitlines()] == ["52e14086", "440.0", "-"]


@pytest.mark.parametrize(("round_trip_ms", "ends"), [(200, ["met", "NO", "yes"]), (600, ["ours", "0.5", "0"])])
def test_the_table_of_a_line_judges_only_what_was_measured_on_the_line_that_has_targets(round_trip_ms, ends):
    systems = {"ours": {"payload_share": 0.5, "lost": 0}}
    shown = line.table({"round_trip_ms": round_trip_ms, "bits_per_s": 2_000_000, "systems": systems})
    assert [row.split()[-1] for row in shown.splitlines()] == ends
