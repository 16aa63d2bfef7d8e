"""The command `comity erase`: shows the gateway's plan for an erasure and signs it; lists and refuses requests.

`api.gateway.files.erasing` says what an erasure deletes.
"""

import json
from collections import Counter
from typing import Any

import click

from comity._api.client.files import erasures
from comity._api.documents.attachments.off_ledger import MAX_REASON_CHARS
from comity._api.runtime.failures import RefusedError, UsageError
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.files.signed_records import record_line, show_records, signatory_at
from comity._nodes.exit_status import EXIT_FAILED

RETENTION_NOTICE = """\
What remains, and why:
- On the ledger, permanently, at both authorities and in all archives: UCR, national numbers and participant ids; tariff
  codes, masses, containers, seals, vehicles; fields that were not sealed, texts of reasons and notes, single positions.
  Both authorities signed them as one record: if one part were removed, every later proof would fail.
- A UCR that release 0.3.0 derived, or an import without a key: it reveals the customs number, or confirms a correct
  guess of the parties and plates.
- The hash of each deleted file: 32 bytes that no longer identify anybody.
- The unsealed fields of a rejected declaration: temporarily, in the Raft logs of both authorities' validators.
- The other authority's copies: only it can delete them, at its own gateway. --ask sends it a signed request.
- What officers have typed at the console and not signed: in their browsers, until they sign it or press Cancel.
- What a connector has delivered, its dead letters and its `openings` folder: `comity connect copies FILE UCR` lists
  them. Its tables are cleaned at their next update.
- The openings that the declarant keeps, and everything that was fetched, disclosed or backed up before: ask those who
  have it.
This gateway keeps the hashes, and refuses these files if anybody uploads them again."""


@click.command()
@click.argument("subject", required=False)
@gateway_option()
@signer_options
@click.option("--yes", is_flag=True, help="Delete without asking.")
@click.option("--list", "only_list", is_flag=True, help="Show what would be deleted, and delete nothing.")
@click.option("--ask", metavar="URL", help="Also send a signed erasure request to this gateway of the other authority.")
@click.option("--requests", is_flag=True, help="List the erasure requests to this authority, and what it has deleted.")
@click.option(
    "--refuse", metavar="REASON", help="Refuse the open request about SUBJECT with this reason, and delete nothing."
)
@click.option("--json", "as_json", is_flag=True, help="Print the files found and their states as JSON.")
def erase(
    subject: str | None,
    gateway: str,
    participant_id: str | None,
    key: KeyLocation | None,
    yes: bool,
    only_list: bool,
    ask: str | None,
    requests: bool,
    refuse: str | None,
    as_json: bool,
) -> None:
    """Delete the files that a gateway stores about SUBJECT: a UCR, an MRN, or the id of a participant or document.

    Only an officer or registrar of the gateway's authority may do this. The command finds envelopes of all versions,
    goods lists, documents, telemetry and photos, including damaged files and those that no statement names. It lists
    them, deletes them permanently, and explains what remains. For a participant, it finds the files that it uploaded,
    and those about the declarations that it lodged and the movements that it drove. The gateway keeps a record of the
    deletion, signed with your key. Files of related official documents and movements are named, and not deleted.

    Only the other authority can delete its own copies: --ask sends it a request. --requests lists the requests about
    SUBJECT, or all requests, and whether each was carried out. --refuse declines a request that you may not carry out.
    Both authorities can read the reason, so do not name people in it.

    While a legal hold (`comity hold`) covers SUBJECT or any of its files, nothing is deleted.

    If the command was interrupted, run it again. Exit status: 0 no such file remains at this gateway, or no request is
    open; 1 files remain, or a request is open; 2 SUBJECT is unknown; 3 the gateway cannot be reached.
    """
    if participant_id is None or key is None:
        raise UsageError(
            "only an officer or registrar of the gateway's authority may erase: identify yourself with --as and --key"
        )
    if requests:
        if ask or yes or only_list or refuse is not None:
            raise UsageError("--requests only lists: omit --ask, --yes, --list and --refuse")
        _show_requests(subject or "", gateway, participant_id, key, as_json=as_json)
    elif not subject:
        raise UsageError("SUBJECT is missing: give a UCR, an MRN or a participant id")
    elif ask and only_list:
        raise UsageError("--list only lists: omit --ask")
    elif refuse is not None:
        if ask or yes or only_list:
            raise UsageError("--refuse deletes nothing: omit --ask, --yes and --list")
        _refuse(subject, refuse, gateway, participant_id, key, as_json=as_json)
    elif only_list:
        _list(subject, gateway, participant_id, key, as_json=as_json)
    else:
        _erase(subject, gateway, participant_id, key, ask, yes=yes, as_json=as_json)


def _list(subject: str, gateway: str, who: str, key: KeyLocation, *, as_json: bool) -> None:
    with open_client(gateway, who, key) as client:
        plan = erasures.plan_erasure(client, subject)
    if as_json:
        click.echo(json.dumps(_report(plan), indent=2))
    else:
        _show_files(plan)
        for hold in plan.holds:
            click.echo(record_line(hold, "legal hold on", hold.reason))
        _show_related(plan)
    if plan.to_delete:
        raise SystemExit(EXIT_FAILED)


def _erase(
    subject: str, gateway: str, who: str, key: KeyLocation, ask: str | None, *, yes: bool, as_json: bool
) -> None:
    with signatory_at(gateway, who, key) as signatory:
        plan = erasures.plan_erasure(signatory.client, subject)
        erasures.refuse_if_held(plan)
        if not as_json:
            _show_files(plan)
        if plan.to_delete and not yes and (as_json or not click.confirm("Delete them permanently?", err=True)):
            raise RefusedError("nothing was deleted; --yes deletes without asking")
        report = _report(plan) | {"signed": erasures.carry_out(signatory, plan)}
    report["attachments"] = [{**each.json, "state": "deleted"} for each in plan.files]
    if not as_json:
        click.echo(f"{subject}: this gateway has no file about it any more; it keeps a record, signed by {who}")
        click.echo(f"\n{RETENTION_NOTICE}")
        _show_related(plan)
    try:
        if ask is not None:
            with signatory_at(ask, who, key) as signatory:
                report["asked"] = erasures.request_erasure(signatory, subject)
    finally:  # the deletion is reported even if the request fails
        if as_json:
            click.echo(json.dumps(report, indent=2))
        elif report["asked"]:
            listing = f"comity erase {subject} --requests --gateway {ask}"
            click.echo(f"\n{report['asked']} was asked to do the same: `{listing}` shows it.")
        if ask and not report["asked"]:
            click.echo("the files here are deleted, but the other authority was not asked: run this again", err=True)


def _report(plan: erasures.ErasurePlan) -> dict[str, Any]:
    report = {"subject": plan.subject, "attachments": plan.json["files"], "signed": [], "asked": None}
    return report | {"related": plan.json["related"], "holds": plan.json["holds"]}


def _show_files(plan: erasures.ErasurePlan) -> None:
    for file in plan.files:
        click.echo(f"{file.state:8} {file.kind or 'unknown':9} {file.sha256}  about {file.about}")
    outcome = "kept under a legal hold" if plan.holds else "to delete"
    click.echo(f"{len(plan.files)} found, {len(plan.to_delete)} {outcome}")


def _show_related(plan: erasures.ErasurePlan) -> None:
    if plan.related:
        click.echo("\nThese related files remain, and may name the same people. Others may still need them:")
    for about, count in Counter(each.about for each in plan.related).items():
        click.echo(f"- {count} of {about}: `comity erase {about}` deletes {'it' if count == 1 else 'them'}")


def _refuse(subject: str, reason: str, gateway: str, who: str, key: KeyLocation, *, as_json: bool) -> None:
    if not reason.strip() or len(reason) > MAX_REASON_CHARS:
        raise UsageError(f"--refuse: expected a reason of 1 to {MAX_REASON_CHARS} characters")
    with signatory_at(gateway, who, key) as signatory:
        signed = erasures.refuse_erasure(signatory, subject, reason)
    if as_json:
        click.echo(json.dumps({"subject": subject, "refused": reason, "signed": [signed]}, indent=2))
    else:
        click.echo(f"{subject}: nothing was deleted; the requester can read the reason at this gateway")


def _show_requests(subject: str, gateway: str, who: str, key: KeyLocation, *, as_json: bool) -> None:
    with open_client(gateway, who, key) as client:
        rows = erasures.list_erasures(client, subject)
    waiting = sum(each.record.open for each in rows)
    todo = "; run `comity erase SUBJECT` to carry them out" if waiting else ""
    show_records("erasures", rows, _line, f"{waiting} open{todo}", as_json=as_json)
    if waiting or not all(each.is_authentic for each in rows):
        raise SystemExit(EXIT_FAILED)


def _line(record: erasures.ErasureRecord) -> str:
    state = "asked, open" if record.open else "asked"
    if record.refused is not None:
        state = "refused"
    elif record.erased is not None:
        state = f"erased {len(record.erased)}"
    return record_line(record, f"{state:12}", record.refused)
