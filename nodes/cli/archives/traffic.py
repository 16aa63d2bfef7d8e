"""The command `comity traffic`: counts crossings and tonnes from an archive, with the same results as a gateway."""

import datetime
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.messages.formatting import tonnes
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

_LONGEST_PERIOD_DAYS = 366


@click.command("traffic")
@click.argument("directory", metavar="ARCHIVE", type=click.Path(path_type=Path, file_okay=False))
@policy_option
@post_option
@first_day_option
@last_day_option
@utc_offset_option
@index_options
@partial_option
@click.option("--size", type=click.IntRange(1), help="Read only this many entries, to compare with a smaller archive.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON, with the figures as a gateway has them.")
def traffic_command(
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
    """Show the trucks admitted and the tonnes that crossed, by day and post, from an archive alone.

    It also gives the share of crossings that needed no person, and each lane's causes, stops, readings and scale.

    Every entry that the index lacks is compared with the checkpoint that both authorities cosigned, and re-executed.
    `comity audit` checks the rest. docs/reference/figures.md defines the figures.

    Exit status: 0 success, 1 the archive is invalid, 2 usage error, 3 a file cannot be read, or the archive ends
    before a past period does.
    """
    from comity._contracts.queries import dwell
    from comity._contracts.queries.archive_index.set_aside import SUMS
    from comity._contracts.queries.figures.crossings import traffic_report
    from comity._contracts.queries.figures.lanes import scale_view
    from comity._nodes.archives.index import IndexedArchive

    utc_offset_min = chosen_days(first, last, utc_offset_min).utc_offset_min
    days = days_of(first, last, _LONGEST_PERIOD_DAYS)

    def question(index: ArchiveIndex) -> dict[str, Any]:
        check_indexed_post(post, index)
        first_day, last_day = days or dwell.default_period(index.last_time_ms, utc_offset_min)
        until_ms = dwell.day_start_ms(last_day + 1, utc_offset_min)
        traffic = index.figures.traffic(dwell.day_start_ms(first_day, utc_offset_min), until_ms)
        report = traffic_report(traffic, first_day, last_day, post, utc_offset_min)
        for lane in report["lanes"]:
            lane["scale"] = scale_view(index.figures.scale(lane["lane"], until_ms))
        period = {"from": dwell.date_text(first_day), "to": dwell.date_text(last_day), "utc_offset_min": utc_offset_min}
        return {"origin": archive.checkpoint.origin, "size": index.size, **period, "post": post or None, **report}

    with closing(IndexedArchive(directory, policy_path, TERMINAL, size, index_folder, not no_index)) as archive:
        shown: dict[str, Any] = archive.ask(question) | archive.name_missing(SUMS)
    coverage = Coverage.of_days(first, last, archive.reach_ms, utc_offset_min)
    with stating(coverage, as_json, allow_partial or size is not None):
        if as_json:
            click.echo(dwell.encode_report(shown))
        elif not coverage.is_empty:
            _print(shown)
            _print_blocked(shown["blocked"])
            _print_lanes(shown["lanes"])


def _print(shown: dict[str, Any]) -> None:
    days = f"{shown['from']} to {shown['to']} ({zone_name(shown['utc_offset_min'])} days)"
    click.echo(f"{shown['origin']}, first {shown['size']} entries, {days}")
    if not shown["trucks"]:
        click.echo("no truck crossed on these days")
        return
    click.echo(f"{'day':<11}{'left at':<21}{'admitted at':<21}{'trucks':>7}{'tonnes':>16}")
    for each in (*shown["by_post"], {**shown, "day": "all", "exit_post": "", "entry_post": ""}):
        head = f"{each['day']:<11}{each['exit_post']:<21}{each['entry_post']:<21}"
        click.echo(f"{head}{each['trucks']:>7}{tonnes(each['mass_g']):>16}")
    share = 1000 * shown["unaided"] // shown["trucks"] / 10  # rounded down, so that 100 % means all of them
    click.echo(f"\n{shown['unaided']} of {shown['trucks']} crossings needed no person ({share:.1f} %)")
    causes = [each for each in shown["causes"] if each["cause"] != "officers_share"]
    if chosen := sum(each["crossings"] for each in shown["causes"] if each not in causes):
        click.echo(f"apart from that, the officers' chosen share had {chosen} of the {shown['trucks']}")
    if causes:
        click.echo(f"{'lane':<32}{'cause':<19}{'crossings':>9}{'needed a person':>16}")
    for each in causes:
        click.echo(f"{each['lane'] or '-':<31} {each['cause']:<19}{each['crossings']:>9}{each['needed_person']:>16}")


def _print_blocked(lanes: list[dict[str, Any]]) -> None:
    if lanes:
        click.echo(f"\n{'lane':<32}{'times blocked':>14}{'median':>10}{'worst':>10}")
    for each in lanes:
        click.echo(f"{each['lane']:<31} {each['stops']:>14}{each['median_s']:>8} s{each['worst_s']:>8} s")


def _print_lanes(lanes: list[dict[str, Any]]) -> None:
    if lanes:
        click.echo(f"\n{'lane':<32}{'trucks':>7}{'poorly read':>13}  scale against the others")
    for lane in lanes:
        rate = 100 * lane["poorly_read"] / lane["trucks"]
        click.echo(f"{lane['lane']:<31} {lane['trucks']:>7}{rate:>11.1f} %  {_scale_text(lane['scale'])}")


def _scale_text(scale: dict[str, Any]) -> str:
    if scale["reason"]:
        return f"not compared: {scale['reason'].replace('_', ' ')}"
    offset = f"{scale['offset_ppm'] / 10_000:+z.2f} %"
    return f"{offset}: have it checked" if scale["listed"] else offset
