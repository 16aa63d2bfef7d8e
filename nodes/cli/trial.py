"""Carries out `--dry-run`: the gateway executes the unsigned statement, and the command ends with its prediction."""

import json
from collections.abc import Iterator
from typing import NoReturn

import click

from comity._contracts.equipment.subjects import plain_subject
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.reference.advice import advice_of
from comity._ledger.safe_text import printable_line
from comity._ledger.statement import parse_statement
from comity._nodes.cli.connection import open_client
from comity._nodes.cli.ledger import command_parameter
from comity._nodes.cli.lot_question import release_warnings
from comity._nodes.cli.offline import stop
from comity._nodes.cli.record_text import View, fact_lines, obstacle_text
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE


def try_and_exit(raw: bytes) -> NoReturn:
    """Print what the ledger would do. Exit with 0 if it would accept, 1 if it would reject, and otherwise 3."""
    statement = parse_statement(raw)
    if "membership_signature" in statement.payload:
        stop("--dry-run cannot try a membership change, because that would disclose your signature on it", EXIT_USAGE)
    key = command_parameter("key") or command_parameter("key_path")
    with open_client(command_parameter("gateway"), statement.iss, key) as client:
        result = client._trial(statement.kind, statement.sub, statement.payload)
    if command_parameter("as_json"):
        click.echo(json.dumps({"dry_run": True, "subject": statement.sub, "kind": statement.kind, **result}, indent=2))
    else:
        for line in (*_lines(plain_subject(statement.kind, statement.sub), result), "dry run: nothing was signed"):
            click.echo(printable_line(line))
    raise SystemExit({"accepted": EXIT_OK, "rejected": EXIT_FAILED}.get(result["result"], EXIT_UNAVAILABLE))


def _lines(subject: str, result: View) -> Iterator[str]:
    if result["result"] == "undisclosed":
        yield f"{subject}: the result depends on a record that you may not see, or that does not exist"
    elif result["result"] == "rejected":
        yield ": ".join(filter(None, (subject, "the ledger would reject this", result["outcome"], result["detail"])))
        if result["outcome_code"] in set(Outcome):
            yield f"  what to do: {advice_of(Outcome(result['outcome_code'])).do}"
    elif after := result.get("after"):
        yield f"{subject}: would be {after['summary']['state']}"
        yield from fact_lines(after)
    else:
        yield f"{subject}: the ledger would accept this"
    yield from (f"warning: {each}" for each in (*result.get("warnings", ()), *release_warnings(result)))
    if agreed := result.get("once_agreed"):
        yield f"once the other side signs the same, it would be {agreed['state']}"
        yield from fact_lines({"contract": result["after"]["contract"], "record": agreed})
    for truck in result.get("stopped", ()):
        yield f"it would stop {truck['vehicle']} ({truck['mrn']}): {'; '.join(map(obstacle_text, truck['obstacles']))}"
    if result.get("more_trucks"):
        yield "it may stop further trucks, which were not compared"
