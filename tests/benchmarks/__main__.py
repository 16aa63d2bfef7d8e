"""`python -m tests.benchmarks`: measure, write `build/bench.json`, print the table. Progress goes to stderr."""

import argparse
import asyncio
import json
import shutil
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from tests.benchmarks import baseline, cometbft, line
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.report import checks_a_statement, ratios, table
from tests.benchmarks.signatures import beside_checks, measure_signatures
from tests.benchmarks.whole import FULL, QUICK, STAGES, Scale, measure_whole
from tests.support.load.shape import add_shape_options, shape_of
from tests.support.paths import ROOT

# A ledger for itself, of which a validator starts and another is sent a snapshot: not a stage of the one network.
CATCHING_UP = "catching_up"
ALL = ("signatures", "micro", *STAGES, CATCHING_UP)
AMOUNTS = ("entries", "ledger", "validators", "per-s", "seconds")
# The mean of our statements.
PEER_TRANSACTION_BYTES = 295
DEFAULT_OUT = ROOT / "build" / "bench.json"
# How long latency is measured over a line; the overload lasts half as long again.
LINE_S, LINE_QUICK_S = 20, 4
EXIT_DONE = 0
EXIT_NO_BASELINE = 3


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a few hundred statements: that it works, not how fast")
    parser.add_argument("--only", choices=ALL, action="append", help="may be given again")
    parser.add_argument("--out", type=Path, default=DEFAULT_OUT, help="default: build/bench.json")
    parser.add_argument("--entries", type=int, help="statements to put on the log before memory and audit are measured")
    parser.add_argument("--ledger", type=int, help="entries, and records of the state, to catch up with and start on")
    add_shape_options(parser)
    parser.add_argument(
        "--one-down", action="store_true", help="kill one validator of each side first; measures this commit alone"
    )
    parser.add_argument("--per-s", type=int, help="statements a second whose way to finality is measured")
    parser.add_argument("--seconds", type=int, help="for how long")
    parser.add_argument("--streams", action="store_true", help="these go over gRPC streams, as a gate's do, not HTTP")
    parser.add_argument("--mixed", action="store_true", help="then once more, their kinds mixed and not in waves")
    parser.add_argument(
        "--share", type=float, action="append", default=[], help="after half of saturation, this part of it, as 0.25"
    )
    parser.add_argument("--beside", choices=("cometbft",), help="measure its key-value store before and after ours")
    parser.add_argument("--baseline", metavar="COMMIT", help="measure that commit first, and show it beside this one")
    parser.add_argument(
        "--line",
        metavar="200ms,2mbit",
        help=f"measure only over a line of this round trip and rate, beside --baseline ({line.RELEASE} if not given) "
        "and CometBFT; with --quick, this commit alone",
    )
    parser.add_argument("--keep", type=Path, help="keep the network, its logs and its archive in this directory")
    arguments = parser.parse_args()
    arguments.shape = shape_of(parser, arguments, one_down=arguments.one_down)
    if arguments.one_down and (arguments.beside or arguments.baseline):
        # CometBFT needs more than two thirds of its validators, so it stops with four of six.
        parser.error("--one-down measures this commit alone: leave out --beside and --baseline")
    if not all(0 < share <= 1 for share in arguments.share):
        parser.error("--share: expected more than 0, and at most 1")
    if arguments.share and arguments.only and "half" not in arguments.only:
        parser.error("--share is measured with the stage half: add --only half")
    if arguments.keep is not None and arguments.keep.exists() and any(arguments.keep.iterdir()):
        parser.error(f"{arguments.keep} is not empty")
    try:
        if arguments.line:
            arguments.line = line.LineSpec.parse(arguments.line)
            arguments.baseline = arguments.baseline or (None if arguments.quick or arguments.one_down else line.RELEASE)
        if arguments.baseline:
            arguments.baseline = baseline.commit_of(arguments.baseline)
        if arguments.beside:
            cometbft.build()
    except (baseline.NoBaseline, cometbft.NotAvailable, ValueError) as error:
        parser.error(str(error))
    return arguments


def progress(text: str) -> None:
    sys.stderr.write(f"{time.strftime('%H:%M:%S')} {text}\n")
    sys.stderr.flush()


def run(scale: Scale, only: list[str] | None, directory: Path) -> dict[str, Any]:
    """The whole report. `only` limits what is measured; the bare signature checks are always measured."""
    wanted = set(only or ALL)
    report: dict[str, Any] = {"machine": describe_machine(), **describe_commit(), "scale": scale.name}
    report |= {"validators_of_each_authority": scale.shape.validators, "majority": True}
    report["network"] = str(scale.shape)
    progress("bare signature checks")
    bare = measure_signatures(scale.signature_s)
    report["bare_signature_checks"] = bare
    if "micro" in wanted or "signatures" in wanted:
        from tests.benchmarks.executing import measure_execute
        from tests.support.load.micro import measure_micro

        progress("single operations")
        report["micro_us"], report["signature_checks_per_s"] = measure_micro(scale.signature_s)
        progress("executing whole crossings")
        report["execute_us"] = measure_execute(*scale.executing)
    if wanted & set(STAGES):
        report |= asyncio.run(measure_whole(scale, wanted, directory, progress))
    if CATCHING_UP in wanted:
        from tests.benchmarks import catching_up
        from tests.benchmarks.blocks import measure_blocks

        parts = catching_up.STAGES if scale.network_beside else ("snapshot", "start")
        report[CATCHING_UP] = catching_up.run(scale.ledger, scale.ledger, parts, directory / "catching-up")
        progress("catching up by blocks")
        report[CATCHING_UP]["blocks"] = measure_blocks(*scale.blocks)
    report["checks_a_statement"] = checks_a_statement(report)
    report["ratios"] = ratios(report, bare, 2 * (scale.shape.validators - scale.shape.one_down))
    return report


def _peer(scale: Scale, directory: Path) -> dict[str, Any]:
    progress("CometBFT with its key-value store")
    figures = asyncio.run(
        cometbft.measure(
            directory, 2 * scale.shape.validators, PEER_TRANSACTION_BYTES, scale.latency_per_s, scale.latency_s
        )
    )
    at = figures["submit_to_committed_ms"]
    progress(f"CometBFT: {figures['committed_per_s']} committed a second; p50 {at['p50']} ms, p99 {at['p99']} ms")
    return figures


def _baseline(arguments: argparse.Namespace, directory: Path) -> dict[str, Any]:
    """At our sizes and rates."""
    progress(f"the baseline, commit {arguments.baseline[:8]}")
    given = {name.replace("_", "-"): value for name, value in vars(arguments).items() if value}
    options = [f"--{name}" for name in ("quick", "streams") if name in given]
    options += [f"--{name}={given[name]}" for name in AMOUNTS if name in given]
    report = beside_checks(lambda: baseline.measure(arguments.baseline, arguments.only or ALL, options, directory))
    return report | {"checks_a_statement": checks_a_statement(report)}


def _write(report: dict[str, Any], shown: str, out: Path) -> int:
    out.parent.mkdir(parents=True, exist_ok=True)
    out.write_text(json.dumps(report, indent=2) + "\n")
    sys.stdout.write(f"\n{report['network']}\n\n{shown}\n\nwritten to {out}\n")
    return EXIT_DONE


def _over_a_line(arguments: argparse.Namespace) -> int:
    seconds = arguments.seconds or (LINE_QUICK_S if arguments.quick else LINE_S)
    with tempfile.TemporaryDirectory(prefix="comity-bench-") as temporary:
        directory = (arguments.keep or Path(temporary)).resolve()
        report = line.measure(arguments.line, arguments.shape, seconds, directory, arguments.baseline, progress)
    return _write({"machine": describe_machine(), **describe_commit(), **report}, line.table(report), arguments.out)


def main() -> int:
    arguments = _arguments()
    if arguments.line:
        return _over_a_line(arguments)
    scale: Scale = QUICK if arguments.quick else FULL
    if arguments.entries is not None:
        scale = scale.with_entries(arguments.entries)
    if arguments.ledger is not None:
        scale = scale.with_ledger(arguments.ledger)
    scale = replace(
        scale,
        shape=arguments.shape,
        streams=arguments.streams,
        mixed=arguments.mixed,
        shares=tuple(arguments.share),
        latency_per_s=arguments.per_s or scale.latency_per_s,
        latency_s=arguments.seconds or scale.latency_s,
    )
    directory = (arguments.keep or Path(tempfile.mkdtemp(prefix="comity-bench-"))).resolve()
    directory.mkdir(parents=True, exist_ok=True)
    try:
        before = _baseline(arguments, directory / "baseline") if arguments.baseline else None
        beside = []
        if arguments.beside:
            beside.append(_peer(scale, directory / "peer-before"))
        report = beside_checks(lambda: run(scale, arguments.only, directory))
        if arguments.beside:
            beside.append(_peer(scale, directory / "peer-after"))
            report[arguments.beside] = beside
        if before is not None:
            report["baseline"] = before
    except baseline.NoBaseline as error:
        sys.stderr.write(f"error: {error}\n")
        return EXIT_NO_BASELINE
    finally:
        if arguments.keep is None:
            shutil.rmtree(directory, ignore_errors=True)
    return _write(report, table(report), arguments.out)


if __name__ == "__main__":
    sys.exit(main())
