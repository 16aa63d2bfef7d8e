"""The command behind `make simulate` and `make soak`: runs one seed or many, printing the commit and seeds first.

A failing seed prints the end of its trace and the command that reproduces it; the other seeds continue. `--bugs` plants
every bug in the table and prints how quickly each is found; `--write` puts the figures of either mode into a page.

Exit status: 0 if no invariant was violated (or no more than `--allow` permits), 1 otherwise, 130 if interrupted.
"""

import json
import random
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from datetime import UTC, datetime
from multiprocessing import get_context
from pathlib import Path

import click

from tests.simulation.bugs import BUGS, Found, hunt
from tests.simulation.faults import SEASONS
from tests.simulation.simulation import simulate
from tests.simulation.soak import Choice, Tally, commit, of_this_change, show, soak, try_again

BEGIN, END = "<!-- simulated bugs: written by --bugs -->", "<!-- end of simulated bugs -->"
SOAK_BEGIN, SOAK_END = "<!-- last soak: written by `make soak` -->", "<!-- end of last soak -->"


def one(seed: int, trace: Path | None, choice: Choice) -> bool:
    result = simulate(seed, events=trace is not None, **choice.options())
    if trace is not None:
        with trace.open("w") as file:
            for event in result.events:
                file.write(json.dumps(event, sort_keys=True) + "\n")
    if result.violation is not None:
        show(result, choice)
        return False
    click.echo(
        f"seed {seed}: {result.virtual_us / 1e6:.1f} simulated s, {result.steps} steps, {result.blocks} blocks, "
        f"{result.answers} acknowledgements, trace {result.trace_hash[:16]}"
    )
    return True


def _hunt(name: str) -> tuple[str, Found | None]:
    return name, hunt(BUGS[name])


def hunt_all(processes: int, page: Path | None = None) -> bool:
    """The table: bug, how many seeds until one found it, by which invariant. One that is not found is a hole.

    The outcome is also written into `page`.
    """
    missed = []
    click.echo("| planted bug | seeds until found | of at most | invariant that failed |\n| --- | --: | --: | --- |")
    started_s = time.monotonic()
    with ProcessPoolExecutor(processes, get_context("fork")) as pool:
        for name, found in pool.map(_hunt, BUGS):
            bug = BUGS[name]
            if found is None or found.invariant not in bug.invariants:
                missed.append(name)
            seeds = "not found" if found is None else str(found.seed + 1)
            click.echo(f"| {bug.words} | {seeds} | {bug.seeds} | {found.invariant if found else ''} |")
    took_s = time.monotonic() - started_s
    outcome = f"not found, or by the wrong invariant: {', '.join(missed)}" if missed else f"all {len(BUGS)} were found"
    click.echo(f"{outcome}; {took_s:.0f} s")
    if page is not None:
        day = datetime.now(UTC).date()
        write_into(page, f"One run at commit {commit()}, {day}, {took_s:.0f} s: {outcome}.")
    return not missed


def write_into(page: Path, text: str, begins: str = BEGIN, ends: str = END) -> None:
    before, begin, rest = page.read_text().partition(begins)
    _, end, after = rest.partition(ends)
    if not begin or not end:
        raise click.ClickException(f"{page}: expected {begins} and {ends}")
    page.write_text(f"{before}{begin}\n\n{text}\n\n{end}{after}")


def many(
    first: int,
    number: int | None,
    minutes: float | None,
    processes: int,
    choice: Choice,
    *,
    path: Path | None = None,
    allow: int = 0,
    base: str | None = None,
    page: Path | None = None,
    before: Tally | None = None,
) -> int:
    """The exit status."""
    tally, interrupted = soak(
        first,
        number,
        minutes,
        processes,
        choice,
        path=path,
        progress=lambda line: click.echo(line, err=True),
        before=before,
    )
    for line in tally.lines():
        click.echo(line)
    if page is not None:
        write_into(page, tally.in_words(), SOAK_BEGIN, SOAK_END)
    click.echo(f"go on with --first {tally.next}" + (f"; the tally is in {path}" if path is not None else ""))
    if interrupted:
        click.echo("interrupted: seeds that had begun are not counted")
        return 130
    if not tally.failures:
        click.echo("every invariant held in every seed")
        return 0
    new = of_this_change(tally, base, choice)
    click.echo(f"{len(tally.failures)} of {tally.seeds} seeds failed")
    if len(new) > allow:
        return 1
    click.echo(f"no more than {allow} may: chance can explain it. Each is a fault all the same: bring it back, mend it")
    return 0


@click.command()
@click.option("--seed", type=int, help="Run this one seed.")
@click.option("--seeds", type=click.IntRange(1), help="Run so many fresh ones.")
@click.option(
    "--minutes", type=click.FloatRange(0), help="Run fresh ones for so long; with --seeds, no more than those."
)
@click.option("--first", type=click.IntRange(0), help="The first of them; drawn if not given.")
@click.option("--processes", type=click.IntRange(1), default=2, show_default=True)
@click.option("--short", is_flag=True, help="Two seconds of trouble each, for where time is short.")
@click.option("--season", type=click.Choice(sorted(SEASONS)), help="In all of them, instead of one that a seed draws.")
@click.option("--round-trip-ms", type=click.IntRange(1), help="Put a link with this round trip into every run.")
@click.option("--production", is_flag=True, help="Run the production network in every seed, and not in every third.")
@click.option("--json", "path", type=click.Path(dir_okay=False, path_type=Path), help="Write the tally to this file.")
@click.option("--more", is_flag=True, help="Go on where the tally in --json ended, and add to it.")
@click.option("--allow", type=click.IntRange(0), default=0, show_default=True, help="So many may fail.")
@click.option("--base", help="Try what fails at this commit too; what fails there does not count.")
@click.option("--bugs", is_flag=True, help="Plant every bug of the table and look how soon it is found.")
@click.option("--write", type=click.Path(exists=True, path_type=Path), help="Put the figures into this page.")
@click.option("--trace", type=click.Path(path_type=Path), help="Write the abstract events of --seed as JSON lines.")
def main(
    seed: int | None,
    seeds: int | None,
    minutes: float | None,
    first: int | None,
    processes: int,
    short: bool,
    season: str | None,
    round_trip_ms: int | None,
    production: bool,
    path: Path | None,
    more: bool,
    allow: int,
    base: str | None,
    bugs: bool,
    write: Path | None,
    trace: Path | None,
) -> None:
    """Run the whole validator over a simulated machine."""
    choice = Choice(short, season, round_trip_ms, production)
    if bugs:
        click.echo(f"commit {commit()}, planted bugs")
        sys.exit(0 if hunt_all(processes, write) else 1)
    if seed is not None:
        click.echo(f"commit {commit()}, seed {seed}")
        sys.exit(0 if one(seed, trace, choice) else 1)
    before = _earlier(path, first, choice) if more else None
    start = before.next if before is not None else first
    if start is None:
        start = random.SystemRandom().randrange(10**9)
    click.echo(f"commit {commit()}, seeds from {start}")
    sys.exit(
        many(start, seeds, minutes, processes, choice, path=path, allow=allow, base=base, page=write, before=before)
    )


def _earlier(path: Path | None, first: int | None, choice: Choice) -> Tally | None:
    """The tally to go on with; None where there is none yet: the first night is like all others."""
    if path is None or first is not None:
        raise click.UsageError("--more goes on with the tally in --json, from its last seed; --first is not for it")
    if not path.exists():
        return None
    try:
        before = Tally.read(path, choice)
    except ValueError as error:
        raise click.UsageError(f"{path}: {error}. Begin a new tally without --more") from error
    try_again(before, choice)
    return before


if __name__ == "__main__":
    main()
