"""`comity enrol --list`: enrols every participant of a spreadsheet."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from textwrap import wrap
from typing import TYPE_CHECKING, Any

import click

from comity._nodes.cli.connection import open_client
from comity._nodes.cli.csv_encoding import with_encoding_advice
from comity._nodes.cli.keys import private_key
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import sign_and_send
from comity._nodes.cli.text import printable_line
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.documents.formats.enrolment_list import ListedParticipant
    from comity._ledger.keys.loader import KeyLocation


def enrol_list(
    gateway: str,
    key: KeyLocation,
    registrar: str,
    path: Path,
    encoding: str,
    roles: tuple[str, ...],
    defaults: dict[str, Any],
) -> list[dict[str, Any]]:
    """Enrol the rows that are not enrolled yet, and return each row's result. A faulty row stops everything."""
    from comity._api.documents.formats.enrolment_list import settle_expiries

    listed = _read(path, encoding, roles or ("truck",))
    with open_client(gateway, registrar, key) as client:
        settle_expiries(listed, _utc_offset_min(client, registrar), time.time_ns() // 1_000_000)
        _stop_if_faulty(path, listed)
        # Rejections count against the registrar, so a second run must not simply send every row again.
        results = {each.row: _compare(client, each) for each in listed}
        for each in (each for each in listed if results[each.row]["state"] == "new"):
            is_unasked = each.is_privileged and not set(each.payload["roles"]) <= set(roles)
            is_declined = is_unasked and not _is_confirmed(each)
            if is_declined or not confirm_terminal(client, each.id, defaults | each.payload):
                results[each.row] = {"state": "failed", "detail": "not confirmed"}
        new = [each for each in listed if results[each.row]["state"] == "new"]
        statements = [("registry.enrol", participant.id, defaults | participant.payload) for participant in new]
        for participant, result in zip(
            new, sign_and_send(client, private_key(key), registrar, statements), strict=True
        ):
            results[participant.row] = {"state": "enrolled"} | result
    return [
        {
            "row": each.row,
            "id": each.id,
            "roles": each.payload["roles"],
            "privileged": each.is_privileged,
            **results[each.row],
        }
        for each in listed
    ]


def _utc_offset_min(client: Client, registrar: str) -> int:
    from comity._contracts.corridors.in_force import corridor_of

    corridor = corridor_of({each["name"]: each["value"] for each in client.parameters()["parameters"]})
    return corridor.utc_offset_min(client.participant(registrar)["record"]["country"]) or 0


def _is_confirmed(listed: ListedParticipant) -> bool:
    """Warn of a privileged row, and ask about it if somebody is there to answer."""
    roles = ", ".join(listed.payload["roles"])
    # As the console shows them: the first 80 bits of the thumbprint.
    digits = " ".join(wrap(f"{int.from_bytes(listed.kid[:10]):025}", 5))
    warning = f"WARNING: row {listed.row} enrols {listed.id} as {roles}, with the key {digits}"
    click.secho(warning, err=True, bold=True)
    return not _is_interactive() or click.confirm("Have you compared these digits with the key's owner?", err=True)


def confirm_terminal(client: Client, participant: str, payload: Mapping[Any, Any]) -> bool:
    """Show the gateway's warnings about a terminal's enrolment, and ask about them if somebody is there to answer."""
    if "terminal" not in payload["roles"]:
        return True
    warnings = client._trial("registry.enrol", participant, payload).get("warnings", ())
    for each in warnings:
        click.secho(printable_line(f"WARNING: {participant}: {each}"), err=True, bold=True)
    return not warnings or not _is_interactive() or click.confirm("Enrol it under this id?", err=True)


def _is_interactive() -> bool:
    return sys.stdin.isatty() and sys.stderr.isatty()


def _read(path: Path, encoding: str, roles: tuple[str, ...]) -> list[ListedParticipant]:
    from comity._api.documents.formats.enrolment_list import read_enrolment_list
    from comity._api.documents.formats.errors import FormatError
    from comity._api.documents.formats.row_lists import MAX_LIST_BYTES

    try:
        with path.open("rb") as file:
            listed = read_enrolment_list(file.read(MAX_LIST_BYTES + 1), roles, encoding)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_USAGE)
    except FormatError as error:
        stop(f"{path}: {with_encoding_advice(error)}", EXIT_USAGE)
    _stop_if_faulty(path, listed)
    return listed


def _stop_if_faulty(path: Path, listed: list[ListedParticipant]) -> None:
    faults = [f"row {each.row}, {name}: {text}" for each in listed for name, text in each.problems.items()]
    if faults:
        stop("\n  ".join((f"{path}: nobody was enrolled", *faults)), EXIT_USAGE)


def _compare(client: Client, listed: ListedParticipant) -> dict[str, Any]:
    from comity._api.client.http import NotFound

    try:
        keys = client.participant(listed.id)["record"]["keys"]
    except NotFound:
        return {"state": "new"}
    if any(each["kid"] == listed.kid.hex() for each in keys):
        return {"state": "unchanged"}
    return {"state": "failed", "detail": "enrolled already, with another key"}


def report(results: list[dict[str, Any]], as_json: bool) -> None:
    """Print the results, and exit with an error if a row is not enrolled."""
    states = [each["state"] for each in results]
    if as_json:
        click.echo(json.dumps({"rows": results}, indent=2))
    else:
        for each in results:
            if "detail" in each:
                click.echo(printable_line(f"row {each['row']}, {each['id']}: {each['detail']}"))
            elif each["privileged"] and each["state"] == "enrolled":
                click.secho(f"row {each['row']}, {each['id']}: ENROLLED AS {', '.join(each['roles'])}", bold=True)
        done, unchanged = states.count("enrolled"), states.count("unchanged")
        click.echo(f"{done} enrolled, {unchanged} enrolled before, {len(states) - done - unchanged} not enrolled")
    if "failed" in states:
        raise SystemExit(EXIT_FAILED)
    if "unavailable" in states:
        stop("run the command again: it skips what is enrolled", EXIT_UNAVAILABLE)
