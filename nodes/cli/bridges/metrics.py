"""The option `--metrics`, by which a gateway and Prometheus see that a bridge runs, and in which release."""

import click


def _serve(context: click.Context, _parameter: click.Parameter, text: str | None) -> None:
    if text is None or context.resilient_parsing:
        return
    from comity._api.runtime.program_metrics import serving_metrics
    from comity._nodes.config import parse_address

    address = parse_address(text, click.BadParameter)
    try:
        context.with_resource(serving_metrics(address.host, address.port))
    except OSError as error:  # trucks must not wait for monitoring, which reports the silence anyway
        click.echo(f"warning: no metrics at {address}: {error.strerror}", err=True)


metrics_option = click.option(
    "--metrics", metavar="HOST:PORT", callback=_serve, expose_value=False, help="Serve metrics here, over plain HTTP."
)
