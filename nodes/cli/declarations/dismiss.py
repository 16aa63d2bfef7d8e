"""`comity dismiss`: ends all open work of a suspended declarant, with one ordinary statement for each decision."""

import json
import sys
from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.dismissal import Decision, open_work
from comity._api.runtime.failures import UsageError
from comity._api.runtime.private_keys import private_key
from comity._nodes.cli.connection import (
    command_ledger,
    gateway_option,
    open_client,
    require_contract_versions,
    sign_for,
    signing_as,
)
from comity._nodes.cli.sending import send_all
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._ledger.algorithms import PrivateKey

# Small enough that each statement is signed shortly before it is sent, and that progress is visible.
_BATCH_STATEMENTS = 100
_MAX_FAILURES_SHOWN = 10


def _submit(
    client: Client, key: PrivateKey, officer: str, decisions: list[Decision], reason: str
) -> dict[Decision, Any]:
    """Sign and send the decisions in batches. Return the problem of each one that failed."""
    from comity._api.client.http import ProblemError

    ledger = command_ledger(client) if decisions else None
    failures: dict[Decision, Any] = {}
    for first in range(0, len(decisions), _BATCH_STATEMENTS):
        batch = decisions[first : first + _BATCH_STATEMENTS]
        statements = [
            sign_for(ledger, key, officer, f"declaration.{each.event}", each.ucr, each.payload(reason)).raw
            for each in batch
        ]
        results = send_all(client, statements)
        failures |= {
            each: result for each, result in zip(batch, results, strict=True) if isinstance(result, ProblemError)
        }
        if len(decisions) > _BATCH_STATEMENTS and sys.stderr.isatty():
            click.echo(f"{first + len(batch)} of {len(decisions)}", err=True)
    return failures


def _report(decisions: list[Decision], failures: Mapping[Decision, Any], dry_run: bool, as_json: bool) -> None:
    if as_json:
        rows = [
            {"ucr": each.ucr, "event": each.event, "state": "planned" if dry_run else "final"}
            | ({"state": "failed", "problem": failures[each].code} if each in failures else {})
            for each in decisions
        ]
        click.echo(json.dumps({"decisions": rows}, indent=2))
        return
    if not decisions:
        click.echo("no open work")
    for event, count in sorted(Counter(each.event for each in decisions if each not in failures).items()):
        click.echo(f"{count} declaration.{event} {'would be signed' if dry_run else 'final'}")
    for (ucr, event, _), problem in list(failures.items())[:_MAX_FAILURES_SHOWN]:
        click.echo(f"{ucr}: declaration.{event} failed: {problem.code}")
    if failures:
        click.echo(f"{len(failures)} failed: run the command again to decide on what is still open")


@click.command()
@click.argument("declarant")
@gateway_option()
@signing_as("officer")
@click.option("--reason", required=True, help="Recorded with each decision, and never erased: name no person.")
@click.option("--dry-run", is_flag=True, help="Show what would be decided, and sign nothing.")
@click.option("--json", "as_json", is_flag=True, help="Print every decision as JSON.")
def dismiss(declarant: str, gateway: str, officer: str, key: Any, reason: str, dry_run: bool, as_json: bool) -> None:
    """End all open work of DECLARANT, whose keys a registrar has suspended or revoked.

    Declarations that are not accepted yet are rejected, and accepted ones are refused release. Released goods are not
    affected, but requests to amend or invalidate them are refused. An officer can reopen each declaration later. If
    the command is interrupted, run it again.

    Exit status: 0 nothing is left open, 1 some decisions were rejected, 2 the declarant is not suspended or the signer
    may not decide, 3 the gateway or an authority cannot be reached.
    """
    from comity._api.client.http import Overloaded, Unavailable
    from comity._contracts.kernel.schema import PayloadError
    from comity._contracts.payloads import validate_payload

    try:
        validate_payload("declaration.refuse_amendment", {"reason": reason})
    except PayloadError as error:
        raise UsageError(f"--{error}") from error
    with open_client(gateway, officer, key) as client:
        require_contract_versions(client, "declaration.reject")
        decisions = open_work(client, declarant, officer)
        failures = {} if dry_run else _submit(client, private_key(key), officer, decisions, reason)
    _report(decisions, failures, dry_run, as_json)
    if any(isinstance(problem, Unavailable | Overloaded) for problem in failures.values()):
        raise SystemExit(EXIT_UNAVAILABLE)
    if failures:
        raise SystemExit(EXIT_FAILED)
