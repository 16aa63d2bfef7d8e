"""The command `comity erase`: deletes the files that a gateway stores about a declaration, movement or participant.

## Erasure

A gateway deletes each file after [its retention time](docs/reference/configuration.md#attachments), unless a legal hold
covers it. `comity erase` deletes all files of one subject sooner, and the gateway keeps a signed record of that. The
authorities' erasure requests and answers are signed too, and never reach the ledger.

Several records may refer to one file, but it is erased only with the one that owns it. That is the declaration or
movement whose id is written inside the file, or else the first whose statement referred to it.
`comity attachment delete` deletes a single file.

After you erase a declaration or a movement, the same people may still appear in related files, such as the originals of
its official documents, or the photos and tracks of its trucks. Others may need those, so the command and the console
only name them. Erase each by its own id.

After an erasure:

- Proofs, audits and corrections still work. The remaining commitments reveal nothing without their salts, so the
  declarant should delete its own copy of the values and salts (its *openings*).
- The gateway refuses the erased files for ever. It accepts new files about the subject.
- The gateway's log of who opened sealed files keeps the UCR and the hashes.
- Disclosures, downloads, printouts and [a connector's copies](docs/reference/connect.md#erasure) remain with those who
  have them. Unsigned drafts stay in officers' browsers until they are signed or cancelled.
- A declaration that the contract rejected, for example for a taken UCR, leaves its readable part in both sides' Raft
  logs for `order_tail_entries` blocks (100,000 by default), where no erasure reaches it. One with invalid content is
  refused earlier, and is never stored.
"""

import base64
import json
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import click

from comity._api.documents.attachments.erasure import parse_erasure, sign_done, sign_refusal, sign_request
from comity._api.documents.attachments.off_ledger import MAX_REASON_CHARS
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._ledger.statement import Statement, is_participant_id, verify_statement
from comity._ledger.time_format import DAY, time_text
from comity._nodes.cli.connection import command_ledger, gateway_option, open_client, signer_options
from comity._nodes.cli.keys import private_key
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client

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

    While a legal hold is in force on SUBJECT (`comity hold`), nothing is deleted.

    If the command was interrupted, run it again. Exit status: 0 no such file remains at this gateway, or no request is
    open; 1 files remain, or a request is open; 2 SUBJECT is unknown; 3 the gateway cannot be reached.
    """
    if participant_id is None or key is None:
        stop(
            "only an officer or registrar of the gateway's authority may erase: identify yourself with --as and --key",
            EXIT_USAGE,
        )
    if requests:
        if ask or yes or only_list or refuse is not None:
            stop("--requests only lists: omit --ask, --yes, --list and --refuse", EXIT_USAGE)
        _show_requests(subject or "", gateway, participant_id, key, as_json)
        return
    if subject is None:
        stop("SUBJECT is missing: give a UCR, an MRN or a participant id", EXIT_USAGE)
    if ask and only_list:
        stop("--list only lists: omit --ask", EXIT_USAGE)
    signer = private_key(key)
    if refuse is not None:
        if ask or yes or only_list:
            stop("--refuse deletes nothing: omit --ask, --yes and --list", EXIT_USAGE)
        _refuse(gateway, participant_id, key, signer, subject, refuse, as_json)
        return
    with open_client(gateway, participant_id, key) as client:
        found, related = _find_files(client, subject, to_delete=not only_list)
        # Include absent files: the other side may have them, and a copy may be in transit.
        left = [each for each in found.values() if each["state"] != "deleted"]
        if not as_json:
            _show_files(list(found.values()), len(left))
        if left and not only_list:
            _confirm_deletion(yes=yes, may_ask=not as_json)
            _delete(client, left)
        signed = [] if only_list else _record(client, signer, participant_id, subject, list(found))
    if not as_json and not only_list:
        _show_deletion(subject, participant_id)
    if related and not as_json:
        _show_related(related)
    report: dict[str, Any] = {
        "subject": subject,
        "attachments": list(found.values()),
        "signed": signed,
        "asked": None,
        "related": related,
    }
    try:
        if ask is not None:
            report["asked"] = _send_request(ask, participant_id, key, signer, subject)
    finally:  # the deletion is reported even if the request fails
        _show_result(report, ask, as_json=as_json)
    if left and only_list:
        raise SystemExit(EXIT_FAILED)


def _find_files(
    client: Client, subject: str, *, to_delete: bool
) -> tuple[dict[str, dict[str, Any]], list[dict[str, Any]]]:
    """Return a subject's files by hash, and the related ones. Exit if it is unknown, or held against a deletion."""
    subjects = list(_subjects(client, subject))
    if to_delete:
        _stop_if_held(client, subjects)
    found: dict[str, dict[str, Any]] = {}
    for about in subjects:
        for attachment in client.attachments_about(about):
            found.setdefault(attachment["sha256"], {"about": about, **attachment})
    related = _related_files(client, subjects)
    if not found and not _is_known(client, subject):
        stop(f"{_unknown_subject_message(subject)}; nothing was deleted or recorded", EXIT_USAGE)
    return found, related


def _show_files(files: list[dict[str, Any]], to_delete: int) -> None:
    for file in files:
        click.echo(f"{file['state']:8} {file['kind'] or 'unknown':9} {file['sha256']}  about {file['about']}")
    click.echo(f"{len(files)} found, {to_delete} to delete")


def _confirm_deletion(*, yes: bool, may_ask: bool) -> None:
    is_confirmed = yes or (may_ask and click.confirm("Delete them permanently?", default=False, err=True))
    if not is_confirmed:
        stop("nothing was deleted; --yes deletes without asking", EXIT_FAILED)


def _show_deletion(subject: str, who: str) -> None:
    click.echo(f"{subject}: this gateway has no file about it any more; it keeps a record, signed by {who}")
    click.echo(f"\n{RETENTION_NOTICE}")


def _show_result(report: dict[str, Any], ask: str | None, *, as_json: bool) -> None:
    asked = report["asked"]
    if as_json:
        click.echo(json.dumps(report, indent=2))
    elif asked:
        listing = f"comity erase {report['subject']} --requests --gateway {ask}"
        click.echo(f"\n{asked} was asked to do the same: `{listing}` shows it.")
    if ask and not asked:
        click.echo("the files here are deleted, but the other authority was not asked: run this again", err=True)


def _delete(client: Client, files: list[dict[str, Any]]) -> None:
    """Delete the files. If a new hold or an outage interrupts that, say which are gone already."""
    deleted: list[str] = []
    try:
        for each in files:
            client.delete_attachment(each["sha256"], absent=True)
            each["state"] = "deleted"
            deleted.append(each["sha256"])
    finally:
        if 0 < len(deleted) < len(files):
            summary = f"{len(deleted)} of {len(files)} files were deleted; a run that finishes signs the record"
            click.echo("\n".join([*(f"deleted {each}" for each in deleted), summary]), err=True)


def _related_files(client: Client, subjects: list[str]) -> list[dict[str, Any]]:
    """Return the remaining files of these subjects' documents and movements."""
    files = (each for subject in subjects for each in client.attachments_about(subject, related=True))
    return list({each["sha256"]: each for each in files if each.get("about") not in (None, *subjects)}.values())


def _show_related(files: list[dict[str, Any]]) -> None:
    click.echo("\nThese related files remain, and may name the same people. Others may still need them:")
    for about, count in Counter(each["about"] for each in files).items():
        click.echo(f"- {count} of {about}: `comity erase {about}` deletes {'it' if count == 1 else 'them'}")


def _is_known(client: Client, subject: str) -> bool:
    """Return whether the subject is on the ledger, or has an erasure request."""
    from comity._api.client.http import NotFound
    from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn, parse_participant_id, parse_ucr
    from comity._contracts.official_documents.ids import parse_document_id

    known: tuple[tuple[Callable[[str], object], Callable[[str], object]], ...] = (
        (parse_participant_id, client.participant),
        (parse_ucr, client.declaration),
        (parse_mrn, client.movement),
        (parse_document_id, lambda name: client.record("document", name)),
    )
    for parse, ask in known:
        with suppress(IdentifierError, NotFound):
            parse(subject)
            ask(subject)
            return True
    with suppress(NotFound):  # only customs and auditors may ask
        return any(True for _ in client.erasures(subject))
    return False


def _unknown_subject_message(subject: str) -> str:
    """Return the error for an unknown subject, with a suggestion. After a typo, the intended files would remain."""
    from comity._contracts.kernel.identify import KINDS, canonical, in_latin_letters

    meant = canonical(KINDS["ucr"], subject) or in_latin_letters(KINDS["ucr"], subject)
    advice = f"did you mean {meant}?" if meant else "check the spelling"
    return f"nothing is known at this gateway about {subject!r:.140}: {advice}"


def _stop_if_held(client: Client, subjects: list[str]) -> None:
    """Exit before anything is deleted if a subject is under a legal hold. The gateway also enforces this per file."""
    active = [each for each in client.holds() if each["stands"] and each["subject"] in subjects]
    for each in active:
        day = time_text(each["time_ms"] // 1000, DAY)
        stop(
            f"nothing was deleted: {each['subject']} is under a legal hold since {day} by {each['by']}: "
            f"{each['reason']}. `comity hold {each['subject']} --lift --reason TEXT` lifts it",
            EXIT_FAILED,
        )


def _record(client: Client, key: PrivateKey, who: str, subject: str, erased: list[str]) -> list[str]:
    """Store signed records of the deletion and return their ids. Reuse existing ones unless a request is open."""
    kept = list(client.erasures(subject))
    known = {sha256 for each in kept for sha256 in each["erased"] or ()}
    done = [each["id"] for each in kept if each["erased"] is not None]
    if done and known >= set(erased) and not any(each["open"] for each in kept):
        return done
    hashes = [bytes.fromhex(each) for each in erased]
    authority = client.status()["authority"]
    statements = sign_done(
        key,
        iss=who,
        subject=subject,
        authority=authority,
        erased=hashes,
        now_s=int(time.time()),
        genesis_sha256=command_ledger(client),
    )
    for statement in statements:
        client.put_erasure(statement.raw)
    return [statement.id_hex for statement in statements]


def _send_request(url: str, who: str, key: KeyLocation, signer: PrivateKey, subject: str) -> str:
    """Send an erasure request to the other authority's gateway, unless one is open. Return that authority's name."""
    with open_client(url, who, key) as client:
        authority = str(client.status()["authority"])
        if not any(each["open"] for each in client.erasures(subject)):
            request = sign_request(
                signer,
                iss=who,
                subject=subject,
                authority=authority,
                now_s=int(time.time()),
                genesis_sha256=command_ledger(client),
            )
            client.put_erasure(request.raw)
    return authority


def _refuse(
    gateway: str, who: str, key: KeyLocation, signer: PrivateKey, subject: str, reason: str, as_json: bool
) -> None:
    if not reason.strip() or len(reason) > MAX_REASON_CHARS:
        stop(f"--refuse: expected a reason of 1 to {MAX_REASON_CHARS} characters", EXIT_USAGE)
    with open_client(gateway, who, key) as client:
        authority = str(client.status()["authority"])
        if not any(each["open"] for each in client.erasures(subject)):
            stop(f"no request about {subject} is open at this gateway", EXIT_FAILED)
        answer = sign_refusal(
            signer,
            iss=who,
            subject=subject,
            authority=authority,
            reason=reason,
            now_s=int(time.time()),
            genesis_sha256=command_ledger(client),
        )
        client.put_erasure(answer.raw)
    if as_json:
        click.echo(json.dumps({"subject": subject, "refused": reason, "signed": [answer.id_hex]}, indent=2))
    else:
        click.echo(f"{subject}: nothing was deleted; the requester can read the reason at this gateway")


def _show_requests(subject: str, gateway: str, who: str, key: KeyLocation, as_json: bool) -> None:
    with open_client(gateway, who, key) as client:
        keys: dict[str, dict[str, str]] = {}
        rows = [{**each, "holds": _is_authentic(client, each, keys)} for each in client.erasures(subject)]
    waiting = sum(each["open"] for each in rows)
    if as_json:
        click.echo(json.dumps({"erasures": rows}, indent=2))
    else:
        for each in rows:
            day = time_text(each["time_ms"] // 1000, DAY)
            erased, refused = each["erased"], each.get("refused")
            what = ("asked, open" if each["open"] else "asked") if erased is None else f"erased {len(erased)}"
            what = what if refused is None else "refused"
            why = "" if refused is None else f": {refused}"
            doubt = "" if each["holds"] else "; NOT WHAT WAS SIGNED, or signed by an unknown key"
            click.echo(printable_line(f"{day}  {what:12} {each['subject']}  by {each['by']}{why}{doubt}"))
        todo = "; run `comity erase SUBJECT` to carry them out" if waiting else ""
        click.echo(f"{len(rows)} found, {waiting} open{todo}")
    if waiting or not all(each["holds"] for each in rows):
        raise SystemExit(EXIT_FAILED)


def _is_authentic(client: Client, shown: dict[str, Any], keys: dict[str, dict[str, str]]) -> bool:
    """Return whether a listed erasure matches its statement, and a key enrolled for its issuer signed it."""
    try:
        erasure = parse_erasure(base64.b64decode(shown["statement"], validate=True))
    except LedgerError, ValueError:
        return False
    statement = erasure.statement
    erased = None if erasure.erased is None else [each.hex() for each in erasure.erased]
    signed_fields = statement.id_hex, statement.sub, statement.iss, erased, erasure.refusal
    same = signed_fields == (shown["id"], shown["subject"], shown["by"], shown["erased"], shown.get("refused"))
    return same and is_signed(client, statement, keys)


def is_signed(client: Client, statement: Statement, keys: dict[str, dict[str, str]]) -> bool:
    """Return whether a key enrolled for the statement's issuer signed it. `keys` caches the keys fetched so far."""
    try:
        if statement.iss not in keys:
            record = client.participant(statement.iss)["record"]
            keys[statement.iss] = {each["kid"]: each["cose_key"] for each in record["keys"]}
        verify_statement(statement, PublicKey.from_cose_key(bytes.fromhex(keys[statement.iss][statement.kid.hex()])))
    except LedgerError, KeyError, ValueError:
        return False
    return True


def _subjects(client: Client, subject: str) -> Iterator[str]:
    """Yield the subjects to erase: a participant's declarations and movements, if any, then the subject itself."""
    for each in client.find(subject, kind="participant") if is_participant_id(subject) else ():
        if each["contract"] == "declaration":
            if client.declaration(each["subject"])["record"]["declarant"] == subject:
                yield each["subject"]
        elif each["contract"] == "escort":
            movement = client.movement(each["subject"])["record"]
            if subject in (movement["truck"], *(former["truck"] for former in movement.get("former_trucks", ()))):
                yield each["subject"]
    yield subject
