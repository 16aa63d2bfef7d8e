"""The options that name a part of an archive, and the statement of what an answer covers."""

import datetime
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import click

from comity._nodes.archives.coverage import DAY_MS, Coverage, Span
from comity._nodes.cli.offline import DAY, MONTH

_MAX_ENTRY_DIGITS = 12


class _PlaceType(click.ParamType[Span | int]):
    name = "MONTH|DAY|ENTRIES"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Span | int:
        from comity._ledger.archive.reader import next_month_ms

        text = str(value).strip()
        if text.isascii() and text.isdigit() and len(text) <= _MAX_ENTRY_DIGITS:
            return int(text)
        for kind, end_ms in ((DAY, lambda from_ms: from_ms + DAY_MS), (MONTH, next_month_ms)):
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


@contextmanager
def stating(coverage: Coverage, as_json: bool, allow_partial: bool) -> Iterator[None]:
    """Frame an answer that is being printed: a gap comes before it, and decides the exit status."""
    if not coverage.is_complete:
        click.echo(coverage.sentence(), err=as_json)
    yield
    if coverage.is_complete and not as_json:
        click.echo(coverage.sentence(), err=True)  # scripts read the rows up to the end of the output
    coverage.require(allow_partial)
