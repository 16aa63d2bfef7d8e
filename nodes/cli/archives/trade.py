"""The command `comity trade`: computes totals of declared and recognised goods from an archive, offline.

The totals equal those that a gateway returns at the same log size. Signatures of statements are checked by `comity
audit`, not here.
"""

import calendar
import datetime
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.messages.formatting import tonnes
from comity._nodes.archives.coverage import Coverage
from comity._nodes.cli.archives.figure_options import check_indexed_post, index_options, post_option
from comity._nodes.cli.archives.options import partial_option, stating
from comity._nodes.cli.offline import MONTH, TERMINAL, policy_option, stop
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._contracts.queries.archive_index.index import ArchiveIndex


@click.command("trade")
@click.argument("directory", metavar="ARCHIVE", type=click.Path(path_type=Path, file_okay=False))
@policy_option
@click.option(
    "--from", "first", type=MONTH, help="First month (UTC). Without --from and --to: the year of the last block."
)
@click.option("--to", "last", type=MONTH, help="Last month (UTC).")
@post_option
@click.option("--transit", is_flag=True, help="Show goods in transit, instead of trade between the two countries.")
@index_options
@partial_option
@click.option("--size", type=click.IntRange(1), help="Read only this many entries, to compare with a smaller archive.")
@click.option(
    "--goods",
    "by_goods",
    is_flag=True,
    help="Group by full HS code and country instead, and add the trucks that arrived and the values that are not "
    "sealed.",
)
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print JSON. Without --goods it equals a gateway's response for the same size and months.",
)
def trade_command(
    directory: Path,
    policy_path: Path,
    first: datetime.datetime | None,
    last: datetime.datetime | None,
    size: int | None,
    by_goods: bool,
    as_json: bool,
    post: str = "",
    transit: bool = False,
    index_folder: Path | None = None,
    no_index: bool = False,
    allow_partial: bool = False,
) -> None:
    """Show what was declared and recognised by month, HS heading and direction, from an archive alone.

    Every entry that the index lacks is compared with the checkpoint that both authorities cosigned, and re-executed.
    `comity audit` checks the rest, such as signatures. docs/reference/figures.md defines the figures.

    Exit status: 0 success, 1 the archive is invalid, 2 usage error, 3 a file cannot be read, or the archive ends
    before a past period does.
    """
    from comity._contracts.queries import trade
    from comity._contracts.queries.archive_index.set_aside import SUMS
    from comity._contracts.queries.dwell import encode_report
    from comity._contracts.queries.figures.trade import BILATERAL, TRANSIT
    from comity._nodes.archives.index import IndexedArchive

    months, flow = _months(first, last), TRANSIT if transit else BILATERAL

    def question(index: ArchiveIndex) -> dict[str, Any]:
        check_indexed_post(post, index)
        year = datetime.datetime.fromtimestamp(index.last_time_ms // 1000, datetime.UTC).year
        begins, ends = months or (f"{year}-01", f"{year}-12")
        totals = (index.figures.goods if by_goods else index.figures.trade)(begins, ends, flow, post)
        figures = (each._asdict() for each in totals)
        return trade.document(archive.checkpoint.origin, index.size, begins, ends, figures, post, flow)

    with closing(IndexedArchive(directory, policy_path, TERMINAL, size, index_folder, not no_index)) as archive:
        shown = archive.ask(question) | archive.name_missing(SUMS)
    last_day = last and last.replace(day=calendar.monthrange(last.year, last.month)[1])
    coverage = Coverage.of_days(first, last_day, archive.reach_ms)
    with stating(coverage, as_json, allow_partial or size is not None):
        if as_json:
            click.echo(encode_report(shown))
        elif not coverage.is_empty:
            _print(shown, _print_goods if by_goods else _print_trade)


def _months(first: datetime.datetime | None, last: datetime.datetime | None) -> tuple[str, str] | None:
    from comity._contracts.queries import trade

    if first is None and last is None:
        return None
    if first is None or last is None:
        stop("--from and --to must be given together", EXIT_USAGE)
    begins, ends = f"{first:%Y-%m}", f"{last:%Y-%m}"
    months = trade.months_between(begins, ends)
    if not 1 <= months <= trade.MAX_MONTHS:
        stop(f"months: expected 1 to {trade.MAX_MONTHS}, got {months}", EXIT_USAGE)
    return begins, ends


def _print(shown: dict[str, Any], print_figures: Callable[[list[dict[str, Any]]], None]) -> None:
    only = (", transit" if "transit" in shown else "") + (f", through {shown['post']}" if "post" in shown else "")
    months = f"{shown['from']} to {shown['to']} (months of lodging)"
    click.echo(f"{shown['origin']}, first {shown['size']} entries, {months}{only}")
    if shown["figures"]:
        print_figures(shown["figures"])
    else:
        click.echo(f"no {'such ' if only else ''}declaration lodged in these months has been accepted")


def _print_trade(figures: list[dict[str, Any]]) -> None:
    sums = f"{'declared':>9}{'net tonnes':>16}{'recognised':>11}{'net tonnes':>16}"
    click.echo(f"{'month':<8} {'HS':<8} {'from':<12} {'to':<12}{sums}")
    for each in figures:
        head = f"{each['month']:<8} {each['heading']:<8} {each['home']:<12} {each['partner']:<12}"
        declared = f"{each['declarations']:>9}{tonnes(each['declared_g']):>16}"
        click.echo(f"{head}{declared}{each['recognised']:>11}{tonnes(each['recognised_g']):>16}")


def _print_goods(figures: list[dict[str, Any]]) -> None:
    click.echo(
        f"{'month':<8} {'HS':<10} {'from':<5} {'to':<5}{'declared':>9}{'tonnes':>16}{'trucks':>8}{'valued':>8}"
        "  open values"
    )
    for each in figures:
        head = f"{each['month']:<8} {each['hs']:<10} {each['origin']:<5} {each['destination']:<5}"
        sums = f"{each['declarations']:>9}{tonnes(each['mass_g']):>16}{each['movements']:>8}{each['valued']:>8}"
        values = ", ".join(_money(amount, currency) for currency, amount in each["values"].items())
        click.echo(f"{head}{sums}  {values or '-'}")


def _money(amount: int, currency: str) -> str:
    from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS

    digits = MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)
    whole, rest = divmod(amount, 10**digits)
    return f"{whole:,}.{rest:0{digits}} {currency}" if digits else f"{whole:,} {currency}"
