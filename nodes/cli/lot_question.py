"""Warns of a decision that puts an export's trucks in doubt, and asks the importing side whether the lot may go on."""

import sys
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.safe_text import printable_line
from comity._nodes.cli.dry_run import is_dry_run

if TYPE_CHECKING:
    from comity._api.client.http import Client

_GO_ON, _WAIT = "go-on", "wait"
_CONTRACTS = ("escort", "declaration", "document")
_QUESTION = f"May the lot go on ({_GO_ON}), or shall each further truck wait until you free it ({_WAIT})?"

_ANSWER = click.Choice((_GO_ON, _WAIT))
_META_KEY = "comity.lot"

lot_option = click.option(
    "--lot",
    type=_ANSWER,
    expose_value=False,
    callback=lambda context, _parameter, answer: context.meta.update({_META_KEY: answer}),
    help="If the importing side objects to goods of a lot: may its other trucks be in order, or shall each wait until "
    "you free it? Without this, you are asked, and a script leaves a task.",
)


def decide_with_lot[T](
    client: Client, kind: str, subject: str, payload: Mapping[str, Any], send: Callable[[str, str, Any], T]
) -> T:
    """Send a decision with `send`, and then a freeing for each lot that its signer lets go on."""
    from comity._api.client.http import ClientError

    trial = _trial(client, kind, subject, payload)
    for warning in (*trial.get("doubt_warnings", ()), *release_warnings(trial)):
        click.echo(f"warning: {warning}", err=True)
    going_on = [each for each in trial.get("doubts", ()) if each["may_answer"] and _may_go_on(each)]
    result = send(kind, subject, payload)
    for doubt in going_on:
        try:
            send("declaration.free_trucks", doubt["ucr"], {"objections": doubt["objections"], "close": True})
        except ClientError as error:
            click.echo(printable_line(f"warning: {_still_waits(doubt)} ({error})"), err=True)
        else:
            click.echo(f"{doubt['ucr']}: the lot goes on", err=True)
    return result


def release_warnings(trial: Mapping[str, Any]) -> list[str]:
    """Word the trucks that a trial says would lose their release."""
    trucks = ", ".join(trial.get("lost_releases", ()))
    advice = "if their goods are admitted, record a new import with `comity inbound declare` and `release`"
    return [f"the whole import is cancelled, so these trucks lose their release: {trucks}; {advice}"] if trucks else []


def _trial(client: Client, kind: str, subject: str, payload: Mapping[str, Any]) -> Mapping[str, Any]:
    """A gateway that cannot try a decision must not keep it from being signed."""
    from comity._api.client.http import ClientError

    if is_dry_run() or kind.partition(".")[0] not in _CONTRACTS:
        return {}
    try:
        return client._trial(kind, subject, payload)
    except ClientError:
        if _given_answer() == _GO_ON:
            click.echo("warning: the gateway cannot say what the lot needs: run `comity inbound free`", err=True)
        return {}


def _may_go_on(doubt: Mapping[str, Any]) -> bool:
    answer = _given_answer()
    if answer == _WAIT:
        return False
    for objection in doubt["others"]:
        click.echo(printable_line(f"{doubt['ucr']}: going on would also close this: {objection['text']}"), err=True)
    # A script has not seen the other objections, so it cannot answer them.
    if answer == _GO_ON and not doubt["others"]:
        return True
    if not _has_terminal():
        click.echo(f"warning: {_still_waits(doubt)}", err=True)
        return False
    return bool(click.prompt(f"{doubt['ucr']}: {_QUESTION}", type=_ANSWER, show_choices=False, err=True) == _GO_ON)


def _given_answer() -> str | None:
    return click.get_current_context().meta.get(_META_KEY)


def _has_terminal() -> bool:
    return sys.stdin is not None and sys.stdin.isatty()


def _still_waits(doubt: Mapping[str, Any]) -> str:
    return f"the trucks of {doubt['ucr']} wait until you free them: comity inbound free {doubt['ucr']}"
