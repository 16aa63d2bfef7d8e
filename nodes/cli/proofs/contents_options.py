"""The options that say what a crossing certificate shows of its declarations and documents."""

from collections.abc import Callable
from typing import Any

import click


def _refuse_both(context: click.Context, _: click.Parameter, with_records: bool) -> bool:
    if with_records and context.params.get("without_declarations"):
        raise click.UsageError("give either --with-records or --without-declarations")
    return with_records


def contents_options[F: Callable[..., Any]](command: F) -> F:
    without_declarations = click.option(
        "--without-declarations",
        is_flag=True,
        is_eager=True,
        help="Show nothing of the declarations and documents but the verdict.",
    )
    with_records = click.option(
        "--with-records",
        is_flag=True,
        callback=_refuse_both,
        help="Add the whole records that you may read. They name the other trips and imports of the lot.",
    )
    return without_declarations(with_records(command))
