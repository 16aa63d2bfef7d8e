"""The command `comity console`."""

from urllib.parse import urlsplit

import click


@click.command()
@click.option("--gateway", required=True, metavar="URL", help="Address of a gateway, such as http://127.0.0.1:8080.")
@click.option("--open", "opens", is_flag=True, help="Open it in your browser too.")
def console(gateway: str, opens: bool) -> None:
    """Print the address of your gateway's web console."""
    try:
        parts = urlsplit(gateway)
    except ValueError as error:
        raise click.UsageError(f"--gateway: {error}") from error
    if parts.scheme not in ("http", "https"):
        raise click.UsageError("--gateway: expected a URL that begins with http:// or https://")
    host = parts.netloc.rpartition("@")[2]  # without a proxy's password
    address = f"{parts.scheme}://{host}{parts.path.rstrip('/')}/console/"
    click.echo(address)
    if opens:
        click.launch(address)
