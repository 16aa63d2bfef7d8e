"""The options that name a part of an archive, and the statement of what an answer covers."""

import datetime
from typing import Any

import click

from comity._nodes.cli.offline import DAY, MONTH

_MAX_ENTRY_DIGITS = 12


class _PlaceType(click.ParamType[Span | int]):
    name = "MONTH|DAY|ENTRIES"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Span | int:
        from comity._ledger.archive.reader import next_month_ms

        text = str(value).strip()
        if text.isascii() and text.isdigit() and len(text) <= _MAX_ENTRY_DIGITS:
            return int(text)
        for kind, end_ms in ((DAY, lambda from_ms: from_ms + _DAY_MS), (MONTH, next_month_ms)):
            try:
                from_ms = int(kind.convert(text, param, ctx).replace(tzinfo=datetime.UTC).timestamp()) * 1000
            except click.BadParameter:
                continue
            return Span(from_ms, end_ms(from_ms))
        expected = "a month such as 2027-01, a day such as 2027-01-31, or a number of entries"
        raise click.BadParameter(f"expected {expected}, got {text[:40]!r}", ctx, param)


PLACE = _PlaceType()


partial_option = click.option(
    "--allow-partial", is_flag=True, help="Succeed even if the archive ends before a past period does."
)
