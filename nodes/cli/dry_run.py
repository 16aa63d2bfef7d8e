"""The option `--dry-run`. A command gets no argument for it, because the code that signs and sends obeys it."""

import click

_META = "comity.dry_run"

dry_run_option = click.option(
    "--dry-run",
    is_flag=True,
    expose_value=False,
    callback=lambda context, _option, value: context.meta.update({_META: value}),
    help="Sign nothing, and show what the ledger would do now. Exit status 1 if it would reject.",
)


def is_dry_run() -> bool:
    context = click.get_current_context(silent=True)
    return context is not None and bool(context.meta.get(_META))
