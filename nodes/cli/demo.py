"""The command `comity demo`: runs one scenario on a temporary local network."""

import importlib
from pathlib import Path

import click

from comity._nodes.cli import require_extras


@click.command()
@click.option(
    "--scenario",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Your own scenario file, or the name of an installed one: bakhty-baketu (the default), farm-goods, lanes, "
    "middle-corridor, which has two ledgers, or border-day (also called everything), which uses every kind of "
    "decision. docs/reference/demo.md explains how to write one.",
)
@click.option("--out", type=click.Path(path_type=Path, file_okay=False), help="Keep all files in this empty folder.")
@click.option("--trucks", type=click.IntRange(1, 2000), help="How many trucks cross.")
@click.option("--short", is_flag=True, help="Fewer trucks, but every kind of crossing.")
@click.option("--seed", type=int, help="Random seed that decides when devices resend. New for each run if not given.")
@click.option("--bridge", is_flag=True, help="Driverless trucks use VDA 5050, and `comity bridge` signs for them.")
@click.option("--connect", is_flag=True, help="Add two national systems that exchange XML through `comity connect`.")
@click.option("--verbose", "-v", is_flag=True, help="Print every check, the timeline of each truck, and latencies.")
@click.option("--json", "as_json", is_flag=True, help="Print only the report, as JSON.")
def demo(
    scenario: Path | None,
    out: Path | None,
    trucks: int | None,
    short: bool,
    seed: int | None,
    bridge: bool,
    as_json: bool,
    verbose: bool = False,
    connect: bool = False,
) -> None:
    """Run a complete corridor once: two authorities, trucks that cross, and a proof that you can verify offline.

    Starts two validators and a gateway for each authority on this machine, runs the scenario, and stops everything. The
    exit status is 0 only if every step succeeded.
    """
    require_extras("demo")
    if connect:
        importlib.import_module("comity._api.connect.service")  # so that a missing extra is reported first
    from comity._nodes.demo import DemoOptions, run_demo

    options = DemoOptions(
        scenario=scenario,
        out=out,
        trucks=trucks,
        json=as_json,
        short=short,
        seed=seed,
        bridge=bridge,
        verbose=verbose,
        connect=connect,
    )
    raise SystemExit(run_demo(options))
