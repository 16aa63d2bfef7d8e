"""The command `comity dwell`: computes dwell and queue times from an archive, with the same results as a gateway."""

import datetime
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._nodes.archives.coverage import Coverage
from comity._nodes.cli.archives.figure_options import (
    check_indexed_post,
    days_of,
    first_day_option,
    index_options,
    last_day_option,
    post_option,
    utc_offset_option,
    zone_name,
)
from comity._nodes.cli.archives.options import partial_option, stating
from comity._nodes.cli.days import chosen_days
from comity._nodes.cli.offline import TERMINAL, policy_option

if TYPE_CHECKING:
    from comity._contracts.queries.archive_index.index import ArchiveIndex


@click.command("dwell")
@click.argument("directory", metavar="ARCHIVE", type=click.Path(path_type=Path, file_okay=False))
@policy_option
@post_option
@first_day_option
@last_day_option
@utc_offset_option
@index_options
@partial_option
@click.option("--size", type=click.IntRange(1), help="Read only this many entries, to compare with a smaller archive.")
@click.option(
    "--json", "as_json", is_flag=True, help="Print the JSON that a gateway returns for the same size and days."
)
def dwell_command(
    directory: Path,
    policy_path: Path,
    post: str,
    first: datetime.datetime | None,
    last: datetime.datetime | None,
    utc_offset_min: int | None,
    size: int | None,
    as_json: bool,
    index_folder: Path | None = None,
    no_index: bool = False,
    allow_partial: bool = False,
) -> None:
    """Show how long passages took at each post and side, from an archive alone.

    Every entry that the index lacks is compared with the checkpoint that both authorities cosigned, and re-executed.
    `comity audit` checks the rest. docs/reference/figures.md defines the intervals.

    Exit status: 0 success, 1 the archive is invalid, 2 usage error, 3 a file cannot be read, or the archive ends
    before a past period does.
    """
    from comity._contracts.queries import dwell
    from comity._contracts.queries.archive_index.set_aside import DWELL_TIMES
    from comity._nodes.archives.index import IndexedArchive

    utc_offset_min = chosen_days(first, last, utc_offset_min).utc_offset_min
    days = days_of(first, last, dwell.MAX_DAYS)

    def question(index: ArchiveIndex) -> tuple[int, int, list[dwell.Measurement]]:
        if not index.figures.is_measured(post):
            check_indexed_post(post, index)
        first_day, last_day = days or dwell.default_period(index.last_time_ms, utc_offset_min)
        measured = index.figures.measurements(
            *(dwell.day_start_ms(day, utc_offset_min) for day in (first_day, last_day + 1))
        )
        return first_day, last_day, [each for each in measured if post in ("", each.post)]

    with closing(IndexedArchive(directory, policy_path, TERMINAL, size, index_folder, not no_index)) as archive:
        first_day, last_day, within = archive.ask(question)
        missing = archive.name_missing(DWELL_TIMES)
    found = dwell.figures(within, utc_offset_min)
    shown = dwell.document(archive.checkpoint.origin, archive.size, first_day, last_day, post, found, utc_offset_min)
    shown |= missing
    coverage = Coverage.of_days(first, last, archive.reach_ms, utc_offset_min)
    with stating(coverage, as_json, allow_partial or size is not None):
        if as_json:
            click.echo(dwell.encode_report(shown))
        elif not coverage.is_empty:
            _print(shown)
            side = dwell.border_side(post)
            if took_ms := sorted(
                each.took_ms for each in within if each.interval == "border" and side in ("", each.side)
            ):
                median = _format_duration(dwell.nearest_rank(took_ms, 50))
                click.echo(f"time at the border, both directions: median {median} of {len(took_ms)}")


def _print(shown: dict[str, Any]) -> None:
    zone = zone_name(shown.get("utc_offset_min", 0))
    click.echo(f"{shown['origin']}, first {shown['size']} entries, {shown['from']} to {shown['to']} ({zone} days)")
    if not shown["figures"]:
        click.echo("no interval ended on these days")
        return
    width = max(10, *(len(each["interval"]) for each in shown["figures"]))
    click.echo(
        f"{'post':<20} {'side':<12} {'interval':<{width}} {'day':<11}{'count':>7}{'p50':>12}{'p95':>12}{'longest':>12}"
    )
    for each in shown["figures"]:
        for day, row in (("all", each["all"]), *((row["day"], row) for row in each["days"])):
            times = "".join(f"{_format_duration(row[name]):>12}" for name in ("p50_ms", "p95_ms", "max_ms"))
            head = f"{each['post']:<20} {each['side']:<12} {each['interval']:<{width}}"
            click.echo(f"{head} {day:<11}{row['count']:>7}{times}")


def _format_duration(time_ms: int) -> str:
    """Format a duration as `2:26:00`, or as seconds with three decimals if it is below a minute."""
    if time_ms < 60_000:
        return f"{time_ms // 1000}.{time_ms % 1000:03} s"
    minutes, seconds = divmod(time_ms // 1000, 60)
    return f"{minutes // 60}:{minutes % 60:02}:{seconds:02}"
