"""The command `comity hold`: places, lifts and lists legal holds on the files that a gateway stores about a subject.

A legal hold applies to one gateway, or to all that share its storage.
"""

import base64
import json
import time
from typing import TYPE_CHECKING, Any

import click

from comity._api.documents.attachments.holds import parse_hold, sign_hold, sign_lift
from comity._api.documents.attachments.off_ledger import MAX_REASON_CHARS
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._ledger.time_format import DAY, time_text
from comity._nodes.cli.connection import command_ledger, gateway_option, open_client, signer_options
from comity._nodes.cli.files.erase import is_signed
from comity._nodes.cli.keys import private_key
from comity._nodes.cli.offline import stop
from comity._nodes.cli.subjects import is_plate
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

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
        stop("identify yourself with --as and --key", EXIT_USAGE)
    if only_list:
        if lift or yes or reason is not None:
            stop("--list only lists: omit --lift, --yes and --reason", EXIT_USAGE)
        with open_client(gateway, participant_id, key) as client:
            _show(client, subject or "", as_json)
        return
    if subject is None:
        stop("SUBJECT is missing: give a UCR, an MRN or a participant id, or list the holds with --list", EXIT_USAGE)
    if reason is None or not 1 <= len(reason.strip()) <= MAX_REASON_CHARS:
        action = "lifting" if lift else "placing"
        stop(f"{action} a hold needs a reason: give --reason, in at most {MAX_REASON_CHARS} characters", EXIT_USAGE)
    if yes and not lift:
        stop("--yes applies only to --lift", EXIT_USAGE)
    signer = private_key(key)
    with open_client(gateway, participant_id, key) as client:
        fields: dict[str, Any] = {"iss": participant_id, "subject": subject, "reason": reason.strip()}
        fields |= {"authority": client.status()["authority"], "now_s": int(time.time())}
        fields["genesis_sha256"] = command_ledger(client)
        if lift:
            active = [each for each in client.holds(subject) if each["stands"]]
            if not active:
                stop(f"no hold is in force on {subject}", EXIT_FAILED)
            if not as_json:
                for each in active:
                    click.echo(_line(each))
            if not yes and (as_json or not click.confirm(f"Lift {len(active)}?", default=False, err=True)):
                stop("nothing was lifted; --yes lifts without asking", EXIT_FAILED)
            statement = sign_lift(signer, lifts=[bytes.fromhex(each["id"]) for each in active], **fields)
        else:
            statement = sign_hold(signer, **fields)
        client.put_hold(statement.raw)
        if not (lift or as_json or is_plate(subject)):
            click.echo("note: a legal hold keeps files; to stop the truck, use `comity movement hold`", err=True)
        if as_json:
            _show(client, subject, as_json)
        elif lift:
            click.echo(f"{subject}: no hold is in force any more; its files expire normally again")
        else:
            click.echo(f"{subject}: held; this gateway deletes nothing about it until the hold is lifted")


def _show(client: Client, subject: str, as_json: bool) -> None:
    keys: dict[str, dict[str, str]] = {}
    rows = [{**each, "holds": _is_authentic(client, each, keys)} for each in client.holds(subject)]
    if as_json:
        click.echo(json.dumps({"holds": rows}, indent=2))
    else:
        for each in rows:
            doubt = "" if each["holds"] else "; NOT WHAT WAS SIGNED, or signed by an unknown key"
            click.echo(_line(each) + doubt)
        click.echo(f"{len(rows)} found, {sum(each['stands'] for each in rows)} in force")
    if not all(each["holds"] for each in rows):
        raise SystemExit(EXIT_FAILED)


def _line(each: dict[str, Any]) -> str:
    day = time_text(each["time_ms"] // 1000, DAY)
    what = "lifted" if each["lifts"] is not None else "held" if each["stands"] else "was held"
    return f"{day}  {what:10} {each['subject']}  by {each['by']}: {printable_line(each['reason'])}"


def _is_authentic(client: Client, shown: dict[str, Any], keys: dict[str, dict[str, str]]) -> bool:
    """Return whether a listed legal hold matches its statement, and a key enrolled for its issuer signed it."""
    try:
        signed = parse_hold(base64.b64decode(shown["statement"], validate=True))
    except LedgerError, ValueError:
        return False
    statement = signed.statement
    lifts = None if signed.lifts is None else [each.hex() for each in signed.lifts]
    fields = statement.id_hex, statement.sub, statement.iss, signed.reason, lifts
    same = fields == (shown["id"], shown["subject"], shown["by"], shown["reason"], shown["lifts"])
    return same and is_signed(client, statement, keys)
