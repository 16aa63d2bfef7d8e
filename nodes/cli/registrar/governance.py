"""The commands `comity governance`: propose, approve, reject or withdraw changes, and show what is in force.

A registrar approves what was proposed, not what the gateway shows: `approve` fetches the proposing statement, refuses
if the gateway shows different changes, and names that statement in the approval. A payload that fails its schema is not
signed. The ledger makes the decision; the commands only show the outcome.

## Proposals

The authorities [decide together](docs/guides/governance.md) on parameters, contract versions, their keys, the legal
basis and validators. [The contract `governance`](docs/reference/contract-governance.md) has every rule.

- An approval names the exact statement that proposed the change. A change names the value that it replaces, so of two
  conflicting proposals, the one that is approved first wins.
- A change takes effect at the block number (*height*) that it states, but at least `effect_lead_blocks` (10) blocks
  after its approval. A proposal that changes only `effect_lead_blocks` itself waits at most 10 blocks.
- A ledger ordinarily makes blocks only when it accepts statements. As an exception, an idle ledger makes about one
  block a second once an approved change is at most `effect_lead_blocks` blocks away. A change with a height further
  ahead waits for traffic.
- A new contract version would stop the ledger if too few validators had its code. So `propose`, `approve` and the
  console refuse to sign it until enough validators for finality announce a release that has it. A validator does not
  count if it is unreachable, or if the signing program does not know its release. `--without-release` overrides this.
  `comity governance approve-ahead` signs offline, so it cannot ask the validators, and only warns.
- To cancel an approved proposal, both sides must `withdraw` it before its height. Do so if the release for a new
  contract version cannot be obtained.
- An unanswered proposal lapses after [`proposal_lapse_s`](docs/reference/contracts.md#parameters).
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.planning import corridor_in_force
from comity._api.documents.key_files import read_public_key
from comity._api.runtime.input_files import read_genesis, read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._api.runtime.private_keys import private_key
from comity._api.runtime.shell_commands import command
from comity._ledger.binding import is_bound_elsewhere
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._ledger.time_format import SHORT, time_text
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    show_receipt,
    signed_statement,
    signer_options,
    signing_as,
)
from comity._nodes.cli.corridor import corridor_change_lines, corridor_lines, corridor_option, warn_of_corridor
from comity._nodes.cli.dry_run import dry_run_option, is_dry_run
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.ledger import held_ledger, ledger_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.registrar.document_proposals import define_document, require_documents
from comity._nodes.cli.registrar.early_activation import refuse_early_activation, without_release_option
from comity._nodes.cli.registrar.handover import announce_handover
from comity._nodes.cli.registrar.require_binding import require_binding
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED
from comity._nodes.registrar.proposed_changes import membership_signature, proposed_changes

if TYPE_CHECKING:
    from comity._api.client.http import Client

_FILE = click.Path(path_type=Path, dir_okay=False)
_GATEWAY = gateway_option()
_JSON = click.option("--json", "as_json", is_flag=True, help="Print as JSON.")
_REGISTRAR = signing_as("registrar", "key_path")
_REASON = click.option("--reason", required=True, help="The reason. It can never be erased: do not name people.")
_READ = click.option(
    "--proposal",
    "statement",
    metavar="HEX",
    help="Id of the proposing statement that you have reviewed. Default: the one that the gateway names.",
)


@click.group(cls=OrderedGroup)
def governance() -> None:
    """Propose and approve joint decisions: parameters, contracts, keys, legal basis, membership."""


governance.add_command(require_binding)
governance.add_command(define_document)
governance.add_command(require_documents)


@governance.command("propose")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@_REGISTRAR
@click.option("--title", required=True, help="The purpose, in one line. It can never be erased: do not name people.")
@click.option(
    "--parameter",
    "parameters",
    multiple=True,
    metavar="NAME=VALUE",
    help="A parameter and its new value; repeat for each.",
)
@corridor_option("A corridor file, which replaces the time zones, languages, posts and routes in force.")
@click.option(
    "--contract",
    "contracts",
    multiple=True,
    metavar="NAME=VERSION",
    help="A contract and its new version; repeat for each.",
)
@click.option("--release", metavar="TEXT", help="The first release with the contracts, if this program lacks them.")
@click.option(
    "--registrar-key",
    multiple=True,
    metavar="AUTHORITY=FILE",
    help="An authority and its registrar's new .pub file; repeat for each.",
)
@click.option(
    "--replaces",
    multiple=True,
    metavar="HEX",
    help="Thumbprint of the registrar's old key: one for each --registrar-key, in the same order.",
)
@click.option(
    "--log-key",
    multiple=True,
    metavar="AUTHORITY=FILE",
    help="An authority and the .pub file of its new log key; repeat for each.",
)
@click.option(
    "--ca",
    multiple=True,
    metavar="AUTHORITY=FILE",
    help="An authority and its new CA certificate, PEM; repeat for each.",
)
@click.option(
    "--overlap",
    default=0,
    show_default=True,
    type=Duration(click.IntRange(0)),
    help="Seconds for which the old key or CA stays valid.",
)
@click.option(
    "--legal-basis", "bases", multiple=True, metavar="AGREEMENT;ARTICLE;DATE", help="A legal basis to register."
)
@click.option(
    "--further-cosigners",
    type=_FILE,
    help="File with the witness lines of all extra cosigners that a checkpoint needs. An empty file removes them all.",
)
@click.option("--membership", type=_FILE, help="A membership change, written by `comity membership propose`.")
@click.option(
    "--changes", type=_FILE, help="JSON file with an array of changes, for changes that have no option of their own."
)
@click.option(
    "--height", type=click.IntRange(1), help="Block height at which it takes effect; as early as possible if not given."
)
@click.option(
    "--out", type=_FILE, help="Write the signed proposal to this file instead of sending it, for `approve-ahead`."
)
@without_release_option
@_JSON
@dry_run_option
def propose(
    proposal_id: str,
    gateway: str,
    key_path: KeyLocation,
    registrar: str,
    title: str,
    height: int | None,
    out: Path | None,
    as_json: bool,
    without_release: bool = False,
    **asked: Any,
) -> None:
    """Propose changes, which also approves them for your side. PROPOSAL is a new id such as kz-kgd/2026-014.

    The current values are fetched from the gateway. All changes of a proposal take effect together, at one height, once
    every authority has approved. Exit status: 0 on the log, 1 refused, 2 usage error, 3 the gateway cannot be reached.
    """
    key = private_key(key_path)
    with open_client(gateway) as client:
        if asked.get("corridor") is not None:
            warn_of_corridor(asked["corridor"])
        changes = proposed_changes(client, asked)
        payload: dict[str | int, Any] = {"title": title, "changes": changes}
        if height is not None:
            payload["height"] = height
        payload |= membership_signature(key, changes)
        statement = signed_statement(key, "governance.propose", registrar, proposal_id, payload, client=client)
        # After the schema has checked the changes. The signature has not left this process yet.
        refuse_early_activation(client, changes, is_overridden=without_release)
        if out is None or is_dry_run():
            show_receipt(send_one(client, statement.raw), as_json)
    if out is not None:
        write_new(out, statement.raw)
        if as_json:
            click.echo(json.dumps({"id": statement.id_hex, "file": str(out)}, indent=2))
            return
        click.echo(
            f"written to {out}; a registrar of each other side signs: {command('governance', 'approve-ahead', out)}"
        )
    elif not as_json:
        click.echo(f"the other side reads it with: comity governance show {proposal_id}")
    if not as_json:
        announce_handover(changes, gateway)


@governance.command("approve")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@_REGISTRAR
@_READ
@without_release_option
@click.option(
    "--signed-by", type=_FILE, help="The .pub file of the registrar who proposed, if you do not trust the gateway."
)
@_JSON
@dry_run_option
def approve(
    proposal_id: str,
    gateway: str,
    key_path: KeyLocation,
    registrar: str,
    statement: str | None,
    without_release: bool,
    signed_by: Path | None,
    as_json: bool,
) -> None:
    """Approve PROPOSAL for your side. Read it first: `comity governance show PROPOSAL`.

    The command refuses if the gateway shows anything other than what the proposer signed. It also refuses if the
    gateway, or the validators that finality needs, lack a contract version that the proposal introduces. Exit
    status: 0 on the ledger, 1 refused, 2 usage error, 3 the gateway is unavailable.
    """
    key = private_key(key_path)
    with open_client(gateway, registrar, key_path) as client:
        record = client.proposal(proposal_id)["record"]
        named = _proposal_reference(record, statement)
        _verify_proposal(client, proposal_id, record, signed_by)
        settings = client.governance()
        refuse_early_activation(client, record["changes"], is_overridden=without_release)
        missing = [line for line in settings["missing"] if f"({proposal_id})" in line]
        if missing and not without_release:
            stop(f"{missing[0]}; to approve it anyway, add --without-release", EXIT_FAILED)
        payload = named | membership_signature(key, record["changes"])
        signed = signed_statement(key, "governance.approve", registrar, proposal_id, payload, client=client)
    # Without a token: gateways refuse this key as soon as it has approved its own replacement.
    with open_client(gateway) as client:
        show_receipt(send_one(client, signed.raw), as_json)
        record = client.proposal(proposal_id)["record"]
    if not as_json:
        click.echo(_summary_line(record))
        if record["state"] == "approved":
            click.echo(f"  {_how_blocks_follow(settings['contracts'])}")
        announce_handover(record["changes"], gateway)


def _how_blocks_follow(contracts: list[dict[str, Any]]) -> str:
    from comity._contracts.governance.idle_blocks import SINCE_VERSION

    if any(each["name"] == "governance" and each["version"] >= SINCE_VERSION for each in contracts):
        return "An idle ledger makes the last effect_lead_blocks blocks before that height itself, about one a second."
    return (
        f"Before governance {SINCE_VERSION}, an idle ledger makes no blocks: accepted statements advance the height, "
        "rejected ones do not."
    )


def _proposal_reference(record: dict[str, Any], statement: str | None) -> dict[str | int, Any]:
    """Return the payload that names the proposing statement. Exit if `statement` is given and is a different one."""
    if statement is not None and statement.lower() != record["proposal"]:
        stop(
            f"{record['id']} is not the proposal that you reviewed: expected {statement}, got {record['proposal']}",
            EXIT_FAILED,
        )
    return {"proposal": bytes.fromhex(record["proposal"])}


def _verify_proposal(client: Any, proposal_id: str, record: dict[str, Any], signer: Path | None = None) -> None:
    """Exit with an error unless the proposal's record matches the statement that its proposer signed."""
    from comity._nodes.registrar.proposal_review import ProposalMismatch, check_proposal

    try:
        check_proposal(client, proposal_id, record, None if signer is None else read_public_key(signer))
    except ProposalMismatch as error:
        stop(f"{proposal_id}: {error}", EXIT_FAILED)


def _answer(
    event: str,
    proposal_id: str,
    *,
    gateway: str,
    key_path: KeyLocation,
    registrar: str,
    statement: str | None,
    reason: str,
    as_json: bool,
) -> None:
    key = private_key(key_path)
    with open_client(gateway) as client:
        payload = _proposal_reference(client.proposal(proposal_id)["record"], statement) | {"reason": reason}
        signed = signed_statement(key, f"governance.{event}", registrar, proposal_id, payload, client=client)
        show_receipt(send_one(client, signed.raw), as_json)


@governance.command("approve-ahead")
@click.argument("proposed", metavar="FILE", type=_FILE)
@_REGISTRAR
@click.option("--signed-by", required=True, type=_FILE, help="The .pub file of the registrar who signed the proposal.")
@click.option("--out", required=True, type=_FILE, help="File to write the signed approval to.")
@ledger_option
def approve_ahead(proposed: Path, key_path: KeyLocation, registrar: str, signed_by: Path, out: Path) -> None:
    """Approve a proposal before it is on the ledger. FILE is the output of `comity governance propose --out`.

    Use this, for example, to replace a registrar's stolen key. You submit the proposal and the approval together, with
    `comity submit`, so the thief has no time to reject or withdraw the proposal. It needs no gateway. Exit status: 0
    success, 1 FILE is not a proposal signed by --signed-by, 2 usage error.
    """
    from comity._nodes.registrar.proposal_review import ProposalMismatch, read_proposed

    key = private_key(key_path)
    try:
        statement, changes = read_proposed(read_small_file(proposed), read_public_key(signed_by))
    except ProposalMismatch as error:
        stop(f"{proposed}: {error}", EXIT_FAILED)
    ledger = held_ledger()
    if ledger is not None and is_bound_elsewhere(statement.cti, statement.sub, ledger):
        stop(f"{proposed}: was signed for another ledger, not the one given with --ledger", EXIT_FAILED)
    payload: dict[str | int, Any] = {"proposal": statement.id}
    payload |= membership_signature(key, changes)
    signed = signed_statement(key, "governance.approve", registrar, statement.sub, payload)
    write_new(out, signed.raw)
    click.echo(f"{statement.sub}, proposed by {statement.iss}, statement {statement.id.hex()}")
    _echo_changes(changes)
    if any("contract" in change for change in changes):
        click.echo("warning: the validators' releases were not checked: run comity upgrade plan first", err=True)
    click.echo(f"written to {out}; submit both together: {command('submit', proposed, out)}")
    announce_handover(changes, "URL")


@governance.command("reject")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@_REGISTRAR
@_READ
@_REASON
@_JSON
@dry_run_option
def reject(proposal_id: str, **options: Any) -> None:
    """Reject the other side's PROPOSAL, which closes it."""
    _answer("reject", proposal_id, **options)


@governance.command("withdraw")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@_REGISTRAR
@_READ
@_REASON
@_JSON
@dry_run_option
def withdraw(proposal_id: str, **options: Any) -> None:
    """Withdraw your own open PROPOSAL, or an approved one not yet in force if every authority does the same.

    This does not revoke the signature on a membership change. Only another membership change makes it void.
    """
    _answer("withdraw", proposal_id, **options)


@governance.command("show")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@signer_options
@_JSON
def show(proposal_id: str, gateway: str, participant_id: str | None, key: KeyLocation | None, as_json: bool) -> None:
    """Show PROPOSAL: what it changes, who has approved it, and when it takes effect.

    With --as and --key of a registrar or an auditor, the command compares it with the proposing statement, and exits
    with status 1 if they differ.
    """
    with open_client(gateway, participant_id, key) as client:
        record = client.proposal(proposal_id)["record"]
        if participant_id is not None:
            _verify_proposal(client, proposal_id, record)
    if as_json:
        click.echo(json.dumps(record, indent=2))
        return
    click.echo(_summary_line(record))
    click.echo(f"  statement {record['proposal']}")
    _echo_changes(record["changes"])
    for approval in record["approvals"]:
        click.echo(f"  approved by {approval['by']} at height {approval['height']}")
    for entry in record["previous"]:
        click.echo(f"  {entry['topic']} was changed before by {entry['proposal']}")


def _echo_changes(changes: list[dict[str, Any]]) -> None:
    for change in changes:
        for kind, fields in change.items():
            if kind == "parameter" and fields["name"] == "corridor":
                lines = map(printable_line, corridor_change_lines(fields["from"], fields["to"]))
                click.echo("\n    ".join(("  corridor:", *lines)))
            else:
                click.echo(
                    printable_line(f"  {kind}: " + ", ".join(f"{name} {value}" for name, value in fields.items()))
                )


def _summary_line(record: dict[str, Any]) -> str:
    lapses_ms = record["lapses_ms"]  # set only for an open proposal
    until = "" if lapses_ms is None else f" until {time_text(lapses_ms // 1000, SHORT)}"
    states = {
        "open": f"open{until}: waits for the other side",
        "approved": f"approved: takes effect at height {record['effect_height']}",
        "in_force": f"in force since height {record['effect_height']}",
    }
    reason = f" ({record['reason']})" if record["reason"] else ""
    line = printable_line(f"{record['id']}: {record['title']}: {states.get(record['state'], record['state'])}{reason}")
    kinds = {kind for change in record.get("changes", ()) for kind in change}
    if record["state"] == "approved" and kinds & {"registrar_key", "log_key", "ca"}:
        line += (
            "\n  Until then the ledger accepts the old key, and not the new one. If the height does not advance, "
            "submit statements to reach it."
        )
    return line


def _query(gateway: str, question: Callable[[Client], Any], as_json: bool) -> Any:
    """Send one query to the gateway and return the response. With `as_json`, print it and exit instead."""
    with open_client(gateway) as client:
        answer = question(client)
    if as_json:
        click.echo(json.dumps(answer, indent=2))
        click.get_current_context().exit()
    return answer


@governance.command("list")
@_GATEWAY
@_JSON
def list_proposals(gateway: str, as_json: bool) -> None:
    """Show open proposals, approved ones that are not in force yet, the contracts in force and the legal basis."""
    document = _query(gateway, lambda client: client.governance(), as_json)
    if not document["authorities"]:
        click.echo("this network has no governance: its genesis record does not name the contract")
    for record in (*document["open"], *document["approved"]):
        click.echo(_summary_line(record))
    for contract in document["contracts"]:
        since = f", since height {contract['since']['height']}" if contract["since"] else ""
        click.echo(f"contract {contract['name']} version {contract['version']}{since}")
    for basis in document["legal_basis"]:
        dates = [
            each["effective"] + (f" until {each['until']}" if each["until"] else "") for each in basis.get("dates", ())
        ]
        period = ", ".join(dates) or basis["effective"] or "removed"
        click.echo(printable_line(f"legal basis {basis['agreement']}, article {basis['article']}: {period}"))
    further = document.get("further_cosigners")
    if further is not None:
        names = ", ".join(further["cosigners"])
        click.echo(f"extra cosigners {names}: since height {further['from_height']} by {further['proposal']}")
    for line in document["missing"]:
        click.echo(f"warning: {line}", err=True)


@governance.command("keys")
@_GATEWAY
@_JSON
def authority_keys(gateway: str, as_json: bool) -> None:
    """Show each authority's current, earlier and scheduled log keys and CAs."""
    found = _query(gateway, lambda client: client.governance()["keys"], as_json)
    for each in found:
        period = f"since height {each['from_height']}" + (f" by {each['proposal']}" if each["proposal"] else "")
        if each["waiting"]:
            period = f"from height {each['from_height']} on, by {each['proposal']}"
        elif each["until_height"] is not None:
            counted = time_text(each["until_ms"] // 1000, SHORT)
            period += f", until height {each['until_height']}; accepted until block time {counted}"
        click.echo(f"{each['authority']:<12} {each['kind']:<8} {each['value']}  {period}")


@governance.command("policy")
@_GATEWAY
@click.option("--genesis", "genesis_path", required=True, type=_FILE, help="The network's genesis.cbor.")
@click.option(
    "--authority", required=True, metavar="NAME", help="Write the policy of this authority, with its log key."
)
@click.option(
    "--policy", "known", required=True, type=_FILE, help="An earlier policy file of this network, of any period."
)
@_REGISTRAR
@click.option("--further", is_flag=True, help="Also require the extra cosignatures that both authorities agreed on.")
@click.option("--out", required=True, type=_FILE, help="File to write the new policy to.")
def policy(
    gateway: str,
    genesis_path: Path,
    authority: str,
    known: Path,
    key_path: KeyLocation,
    registrar: str,
    further: bool,
    out: Path,
) -> None:
    """Write a plain policy file with the current validators, log key and, on request, extra cosigners.

    You need not trust the gateway: every change is verified from the genesis record on. A plain policy covers one
    period only; a trust file (comity trust) covers all. Exit status: 0 success, 1 verification failed.
    """
    from comity._nodes.registrar.log_key_policy import UnprovenPolicy, policy_of_decisions

    data = read_policy(known)
    with open_client(gateway, registrar, key_path) as client:
        try:
            text = policy_of_decisions(client, read_small_file(genesis_path), data, authority, further=further)
        except UnprovenPolicy as error:
            stop(str(error), EXIT_FAILED)
    write_new(out, text.encode())
    click.echo(f"written to {out}; keep {known}: you need it to verify older proofs")


@governance.command("parameters")
@_GATEWAY
@_JSON
def parameters(gateway: str, as_json: bool) -> None:
    """Show the parameters in force, the proposals that set them, and approved changes that are not in force yet."""
    document = _query(gateway, lambda client: client.parameters(), as_json)
    for each in document["parameters"]:
        since = (
            f"since height {each['since']['height']} by {each['since']['proposal']}"
            if each["since"]
            else "as of genesis"
        )
        pending = f"; {each['pending']} waits to replace it" if each["pending"] else ""
        value = "(a file)" if each["name"] == "corridor" and each["value"] != each["default"] else each["value"]
        click.echo(f"{each['name']:<24} {value!s:<16} {since}{pending}")


@governance.command("corridor")
@_GATEWAY
@click.option("--out", type=_FILE, help="Write the corridor file, to edit it for `propose --corridor`.")
@_JSON
def _show_corridor(gateway: str, out: Path | None, as_json: bool) -> None:
    """Show the corridor in force: time zones, languages, posts and routes."""
    from comity._contracts.corridors.file import format_corridor_file
    from comity._contracts.corridors.in_force import corridor_view

    with open_client(gateway) as client:
        corridor = corridor_in_force(client)
    if out is not None:
        write_new(out, format_corridor_file(corridor).encode())
    click.echo(json.dumps(corridor_view(corridor), indent=2) if as_json else "\n".join(corridor_lines(corridor)))
    if not corridor.agreed:
        click.echo("no corridor file is in force: a plan may pair any two posts of different countries", err=True)


@governance.command("membership")
@click.argument("proposal_id", metavar="PROPOSAL")
@_GATEWAY
@click.option("--genesis", "genesis_path", required=True, type=_FILE, help="The network's genesis.cbor.")
@click.option("--out", required=True, type=_FILE, help="File to write the signed change to.")
def membership(proposal_id: str, gateway: str, genesis_path: Path, out: Path) -> None:
    """Write the signed membership change that the approved PROPOSAL contains.

    Then submit it with `comity membership submit`. The command takes the registrars' signatures from the ledger, and
    verifies them.
    """
    from comity._ledger.tlog.signed_changes import signed_change

    genesis = read_genesis(genesis_path)
    with open_client(gateway) as client:
        record = client.proposal(proposal_id)["record"]
        notes = [note.encode() for note in client.membership()["changes"]]
    texts = [change["membership"]["change"] for change in record["changes"] if "membership" in change]
    if not texts:
        stop(f"{proposal_id} contains no membership change", EXIT_FAILED)
    if record["state"] not in ("approved", "in_force"):
        stop(
            f"{proposal_id}: expected a proposal that every authority has approved, got {_summary_line(record)}",
            EXIT_FAILED,
        )
    lines = {each["authority"]: bytes.fromhex(each["membership_signature"]) for each in record["approvals"]}
    try:
        note = signed_change(genesis, notes, texts[0], lines)
    except LedgerError as error:
        stop(f"{proposal_id}: {error}", EXIT_FAILED)
    write_new(out, note)
    click.echo(f"{out}: submit it with: {command('membership', 'submit', out, '--gateway', gateway)}")
