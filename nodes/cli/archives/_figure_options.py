"""The options and formats that `comity dwell`, `comity trade` and `comity traffic` share."""

from __future__ import annotations

import datetime
from typing import TYPE_CHECKING

import click

from comity.nodes.cli.offline import stop
from comity.nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity.contracts.state_from_archive import ArchivedState


def _post_code(_context: click.Context, _option: click.Parameter, text: str) -> str:
    from comity.contracts.kernel.identifiers import IdentifierError
    from comity.contracts.queries.dwell import parse_post

    try:
        return parse_post(text) if text else ""
    except IdentifierError as error:
        stop(f"--post: {error}", EXIT_USAGE)


post_option = click.option(
    "--post", default="", callback=_post_code, help="Only this post: CNBKT, or KZ/BAKHTY for a local one."
)
utc_offset_option = click.option(
    "--utc-offset-min",
    type=click.IntRange(-12 * 60, 14 * 60),
    default=0,
    help="Offset of local time from UTC in minutes, which sets when days begin: 300 in Kazakhstan, 480 in China. "
    "Default: 0.",
)


def check_post(post: str, state: ArchivedState) -> None:
    """Exit unless the post is agreed or a movement has used it: an empty report would hide a typing error."""
    from comity.contracts.kernel.parameters import read_parameters
    from comity.contracts.queries._figures.posts import posts_of

    if not post or post in (agreed := read_parameters(state.get).posts):
        return
    known = {*agreed, *(each for record in state.records("escort") for each in posts_of(record))}
    if post not in known:
        stop(f"--post: expected one of {', '.join(sorted(known))}, got {post}", EXIT_USAGE)


def days_of(first: datetime.datetime | None, last: datetime.datetime | None, most: int) -> tuple[int, int] | None:
    """Return the numbers of the first and last day, or None if neither is given."""
    from comity.contracts.queries.dwell import day_number

    if first is None and last is None:
        return None
    if first is None or last is None:
        stop("--from and --to must be given together", EXIT_USAGE)
    days = (last - first).days + 1
    if not 1 <= days <= most:
        stop(f"days: expected 1 to {most}, got {days}", EXIT_USAGE)
    return day_number(first.date()), day_number(last.date())


def zone_name(offset_min: int) -> str:
    hours, minutes = divmod(abs(offset_min), 60)
    return f"UTC{'+' if offset_min > 0 else '-'}{hours}:{minutes:02}" if offset_min else "UTC"


def tonnes(mass_g: int) -> str:
    """Format a mass as tonnes with three decimals, rounded down to the kilogram."""
    return f"{mass_g // 1_000_000:,}.{mass_g // 1000 % 1000:03}"
