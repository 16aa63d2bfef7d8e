"""The options and formats that `comity dwell`, `comity trade` and `comity traffic` share."""

import datetime
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._nodes.cli.days import LOCAL_DAY, OFFSET_HELP
from comity._nodes.cli.offline import stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._contracts.audit.state_from_archive import ArchivedState
    from comity._contracts.queries.archive_index.index import ArchiveIndex


def _post_code(_context: click.Context, _option: click.Parameter, text: str) -> str:
    from comity._contracts.kernel.identifiers import IdentifierError
    from comity._contracts.queries.dwell import parse_post

    try:
        return parse_post(text) if text else ""
    except IdentifierError as error:
        stop(f"--post: {error}", EXIT_USAGE)


post_option = click.option(
    "--post", default="", callback=_post_code, help="Only this post: CNBKT, or KZ/BAKHTY for a local one."
)
first_day_option = click.option(
    "--from",
    "first",
    type=LOCAL_DAY,
    help=f"First day. Without --from and --to: the week up to the last block. {OFFSET_HELP}",
)
last_day_option = click.option("--to", "last", type=LOCAL_DAY, help="The last day to include.")
utc_offset_option = click.option(
    "--utc-offset-min",
    type=Duration(click.IntRange(-12 * 60, 14 * 60), "min"),
    help="Offset of local time from UTC in minutes, which sets when days begin: 300 in Kazakhstan, 480 in China. "
    "Default: the offset in --from or --to, or else 0.",
)


def index_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options `--index` and `--no-index`."""
    folder = click.option(
        "--index",
        "index_folder",
        metavar="FOLDER",
        envvar="COMITY_INDEX",
        show_envvar=True,
        type=click.Path(path_type=Path, file_okay=False),
        help="Where to keep the archive's index, with which later commands read only new entries. It has the ledger's "
        "data, and may be deleted at any time. Default: comity in your cache folder.",
    )
    without = click.option("--no-index", is_flag=True, help="Read and execute every entry, and keep nothing.")
    return folder(without(command))


def check_indexed_post(post: str, index: ArchiveIndex) -> None:
    _check_known(post, index, index.figures.used_posts())


def _check_known(post: str, state: ArchivedState, used: Iterable[str]) -> None:
    from comity._contracts.kernel.parameters import read_parameters

    if not post or post in (agreed := read_parameters(state.get).posts):
        return
    if post not in (known := {*agreed, *used}):
        stop(f"--post: expected one of {', '.join(sorted(known))}, got {post}", EXIT_USAGE)


def days_of(first: datetime.datetime | None, last: datetime.datetime | None, most: int) -> tuple[int, int] | None:
    """Return the numbers of the first and last day, or None if neither is given."""
    from comity._contracts.queries.dwell import day_number

    if first is None and last is None:
        return None
    if first is None or last is None:
        stop("--from and --to must be given together", EXIT_USAGE)
    days = (last.date() - first.date()).days + 1
    if days < 1:
        stop("--from is after --to", EXIT_USAGE)
    if days > most:
        stop(f"days: expected 1 to {most}, got {days}", EXIT_USAGE)
    return day_number(first.date()), day_number(last.date())


def zone_name(offset_min: int) -> str:
    hours, minutes = divmod(abs(offset_min), 60)
    return f"UTC{'+' if offset_min > 0 else '-'}{hours}:{minutes:02}" if offset_min else "UTC"
