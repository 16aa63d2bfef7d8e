"""`comity movement plan` and `request`, which can make up the subject of their statement."""

from typing import Any

import click

from comity._api.client.planning import new_mrn, open_trip_warning
from comity._contracts.kernel.identifiers import parse_mrn
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.offline import canonical_identifier
from comity._nodes.cli.record_text import money_text
from comity._nodes.cli.session import Session
from comity._nodes.cli.statements.commands import decide, event_command, event_payload
from comity._nodes.cli.statements.defaults import new_reference
from comity._nodes.cli.subjects import subject_of

_PLAN, _REQUEST = "escort.plan", "trip.request"


def _require_crew(payload: dict[str, Any]) -> None:
    if not payload.keys() & {"truck", "manned"}:
        raise click.UsageError("missing: --truck, or for a vehicle without a computer --manned or --no-manned")


def _decide_new(session: Session, kind: str, subject: str, payload: dict[str, Any]) -> None:
    """The statement may have arrived although its answer has not, so the user must learn the subject that we made."""
    from comity._api.client.http import ClientError

    try:
        decide(session, kind, subject, payload)
    except ClientError, KeyboardInterrupt:
        if not is_dry_run():
            name = f"the {'MRN' if kind == _PLAN else 'reference'} is {subject}"
            click.echo(f"{name}: name it if you try again, so that nothing is planned twice", err=True)
        raise


def _plan(session: Session, typed: str | None, given: dict[str, Any]) -> None:
    mrn = new_mrn(session.authority()[1]) if typed is None else canonical_identifier(parse_mrn, typed, "MRN")
    payload = event_payload(session, _PLAN, mrn, given)
    if typed is None and (warning := open_trip_warning(session.client, payload["vehicle"])):
        click.echo(f"warning: {warning}; `comity movement end MRN` cancels a plan that is not needed", err=True)
    _require_crew(payload)
    if "guarantee" in payload and not session.as_json:
        amount = money_text(payload["guarantee"])
        click.echo(f"the guarantee is {amount}: its amount is given in the currency's smallest unit", err=True)
    (_decide_new if typed is None else decide)(session, _PLAN, mrn, payload)


def _request(session: Session, typed: str | None, given: dict[str, Any]) -> None:
    if typed is None:
        reference = new_reference(session.authority()[1])
    else:
        reference = subject_of(session.client, "trip", typed, "decision")
    payload = event_payload(session, _REQUEST, reference, given)
    _require_crew(payload)
    (_decide_new if typed is None else decide)(session, _REQUEST, reference, payload)


plan = event_command(
    _PLAN,
    run=_plan,
    optional="[MRN]",
    about="Without MRN, a new one is made and printed. --request gives what the carrier asked for. The declarations "
    "give the carrier, who stays liable unless you name --receiver, and the container if they have at most one. The "
    "corridor gives the route, its width and its time limits, and the posts if only one pair fits.",
)
request = event_command(
    _REQUEST,
    run=_request,
    optional="[REQUEST]",
    about="Without REQUEST, a reference is made and printed. `comity movement requests` shows the answer.",
)
