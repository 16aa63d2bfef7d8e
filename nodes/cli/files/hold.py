"""The command `comity hold`: places, lifts and lists legal holds on the files that a gateway stores about a subject.

A legal hold applies to one gateway, or to all that share its storage.
"""

from typing import TYPE_CHECKING

import click

from comity._api.client.files import legal_holds
from comity._api.documents.attachments.off_ledger import MAX_REASON_CHARS
from comity._api.runtime.failures import RefusedError, UsageError
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.files.signed_records import record_line, show_records, signatory_at
from comity._nodes.cli.subjects import is_plate
from comity._nodes.exit_status import EXIT_FAILED

if TYPE_CHECKING:
    from comity._api.client.http import Client


@click.command()
@click.argument("subject", required=False)
@gateway_option()
@signer_options
@click.option(
    "--reason",
    help="Required to place or lift a hold: for example, the number of a court order. Auditors can read it: do not "
    "name people.",
)
@click.option("--lift", is_flag=True, help="Lift the legal holds on SUBJECT, so that its files expire normally again.")
@click.option("--yes", is_flag=True, help="Lift without asking.")
@click.option(
    "--list", "only_list", is_flag=True, help="List the legal holds on SUBJECT, or on all subjects, and their lifts."
)
@click.option("--json", "as_json", is_flag=True, help="Print the holds as JSON.")
def hold(
    subject: str | None,
    gateway: str,
    participant_id: str | None,
    key: KeyLocation | None,
    reason: str | None,
    lift: bool,
    yes: bool,
    only_list: bool,
    as_json: bool,
) -> None:
    """Place or lift a legal hold on the files about SUBJECT: a UCR, an MRN or a participant id.

    This stops no truck: `comity movement hold` does that.

    Only an officer or registrar of the gateway's authority may do this. While the hold is in force, no envelope,
    document, telemetry or other file about SUBJECT expires or can be erased, including files that arrive later. A hold
    on a participant covers the files that it uploaded, and those about the declarations that it lodged and the
    movements that it drove. Files that were already deleted are not restored.

    The gateway keeps a record of each hold and lift, signed with your key. Ask the other authority to do the same.

    Exit status: 0 success, 1 refused or a listed record is not validly signed, 3 the gateway cannot be reached.
    """
    if participant_id is None or key is None:
        raise UsageError("identify yourself with --as and --key")
    if only_list:
        if lift or yes or reason is not None:
            raise UsageError("--list only lists: omit --lift, --yes and --reason")
        with open_client(gateway, participant_id, key) as client:
            _show(client, subject or "", as_json=as_json)
        return
    if not subject:
        raise UsageError("SUBJECT is missing: give a UCR, an MRN or a participant id, or list the holds with --list")
    if reason is None or not 1 <= len(reason := reason.strip()) <= MAX_REASON_CHARS:
        action = "lifting" if lift else "placing"
        raise UsageError(f"{action} a hold needs a reason: give --reason, in at most {MAX_REASON_CHARS} characters")
    if yes and not lift:
        raise UsageError("--yes applies only to --lift")
    with signatory_at(gateway, participant_id, key) as signatory:
        if lift:
            holds = legal_holds.holds_to_lift(signatory.client, subject)
            if not as_json:
                click.echo("\n".join(map(_line, holds)))
            if not yes and (as_json or not click.confirm(f"Lift {len(holds)}?", err=True)):
                raise RefusedError("nothing was lifted; --yes lifts without asking")
            legal_holds.lift_holds(signatory, holds, reason)
        else:
            legal_holds.place_hold(signatory, subject, reason)
        if as_json:
            _show(signatory.client, subject, as_json=True)
        elif lift:
            click.echo(f"{subject}: no hold is in force any more; its files expire normally again")
        else:
            if not is_plate(subject):
                click.echo("note: a legal hold keeps files; to stop the truck, use `comity movement hold`", err=True)
            click.echo(f"{subject}: held; this gateway deletes nothing about it until the hold is lifted")


def _show(client: Client, subject: str, *, as_json: bool) -> None:
    rows = legal_holds.list_holds(client, subject)
    show_records("holds", rows, _line, f"{sum(each.record.stands for each in rows)} in force", as_json=as_json)
    if not all(each.is_authentic for each in rows):
        raise SystemExit(EXIT_FAILED)


def _line(hold: legal_holds.LegalHold) -> str:
    state = "lifted" if hold.lifts is not None else "held" if hold.stands else "was held"
    return record_line(hold, f"{state:10}", hold.reason)
