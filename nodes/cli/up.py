"""The command `comity up`: runs a local network with simulated traffic until it is stopped."""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._nodes.cli import require_extras
from comity._nodes.cli.corridor import corridor_option
from comity._nodes.cli.units import Duration
from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS

if TYPE_CHECKING:
    from comity._contracts.kernel.corridor import Corridor


@click.command()
@click.option(
    "--keep",
    type=click.Path(path_type=Path, file_okay=False),
    help="Keep all files in this folder. The next run with the same folder resumes where this one stopped.",
)
@click.option(
    "--trucks", type=click.IntRange(0, 10), default=8, show_default=True, help="How many trucks are on the road."
)
@click.option(
    "--patience",
    type=Duration(click.IntRange(5, 86_400)),
    default=300,
    show_default=True,
    help="Seconds that you have for each decision, before the simulated officers make it.",
)
@click.option(
    "--history",
    "history_days",
    type=Duration(click.IntRange(0, 90), "d"),
    default=14,
    show_default=True,
    help="Days of simulated traffic with which a new network begins.",
)
@click.option(
    "--validators",
    type=click.IntRange(1, DEFAULT_VALIDATORS),
    default=DEFAULT_VALIDATORS,
    show_default=True,
    help="Validators of each authority in a new network. One is enough for a first trial. With fewer than three, "
    "none may be down.",
)
@click.option(
    "--clerks/--no-clerks",
    default=True,
    show_default=True,
    help="Whether simulated officers decide on what you lodge and request. Without them, your own systems can.",
)
@corridor_option("Found a new network on this corridor, in place of Bakhty - Baketu. It has no simulated traffic.")
@click.option("--bridge", is_flag=True, help="Trucks use VDA 5050, and `comity bridge` signs for them.")
@click.option("--quiet", is_flag=True, help="Print only the addresses, and servers that end.")
def up(
    keep: Path | None,
    trucks: int,
    patience: int,
    bridge: bool,
    quiet: bool,
    history_days: int = 0,
    validators: int = 2,
    clerks: bool = True,
    corridor: Corridor | None = None,
) -> None:
    """Run two authorities with live traffic, and a console for each, until Ctrl-C.

    Prints the addresses of each side's console, HTTP API and gRPC service, and names any server that ends. In a
    console, one click creates a key, which is enrolled automatically. Only this demonstration does that; in a real
    network a registrar decides.

    The servers end with this command, also when its terminal is closed.
    """
    if corridor is not None and (bridge or len(corridor.countries) != 2):
        raise click.UsageError("--corridor: expected a file with two countries, and no --bridge")
    require_extras("up")
    from comity._nodes.demo.traffic import TrafficTiming
    from comity._nodes.demo.up import UpOptions, run_up

    pace = TrafficTiming(trucks=trucks, step_s=2.0, patience_s=float(patience), positions=48)
    raise SystemExit(run_up(UpOptions(keep, pace, quiet, bridge, history_days, validators, clerks, corridor)))
