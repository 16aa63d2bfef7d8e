"""The options `--from` and `--to` of the commands whose days can be those of any time zone."""

import datetime
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.errors import Misuse
from comity._nodes.cli.offline import DAY

if TYPE_CHECKING:
    from comity._contracts.queries.day_range import DayRange

OFFSET_HELP = "A midnight such as 2027-01-02T00:00+08:00 also chooses the time zone."


class _LocalDay(click.ParamType[datetime.datetime]):
    name = "day"

    def get_metavar(self, param: click.Parameter, ctx: click.Context) -> str:
        return DAY.get_metavar(param, ctx)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> datetime.datetime:
        with suppress(TypeError, ValueError):
            bound = datetime.datetime.fromisoformat(value)
            if bound.tzinfo is not None:
                return bound
        return DAY.convert(value, param, ctx)


LOCAL_DAY = _LocalDay()


def chosen_days(
    first: datetime.datetime | None, last: datetime.datetime | None, utc_offset_min: int | None = None
) -> DayRange:
    from comity._contracts.queries.day_range import day_range

    try:
        days = day_range(first, last, utc_offset_min)
    except Misuse as error:
        raise click.UsageError(str(error)) from error
    if days.first and days.last and days.first > days.last:
        raise click.UsageError("--from is after --to")
    return days
