"""`comity enrol --list`: enrols every participant of a spreadsheet."""

import json
import time
from pathlib import Path
from textwrap import wrap
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.planning import corridor_in_force
from comity._api.documents.formats.errors import with_encoding_advice
from comity._api.runtime.private_keys import private_key
from comity._ledger.safe_text import printable_line
from comity._nodes.cli import enrol_terminal
from comity._nodes.cli.connection import open_client
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import sign_and_send
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.documents.formats.enrolment_list import ListedParticipant
    from comity._ledger.keys.loader import KeyLocation

_UNCONFIRMED_ROLE = "its role is not confirmed: answer the question at a terminal, or name the role with --role"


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
    from comity._api.documents.formats.enrolment_list import mark_new_terminal, settle_expiries
    from comity._contracts.queries.yard_places import Yard

    listed = _read(path, encoding, roles or ("truck",))
    with open_client(gateway, registrar, key) as client:
        corridor, own = corridor_in_force(client), client.participant(registrar)["record"]
        settle_expiries(listed, corridor.utc_offset_min(own["country"]) or 0, time.time_ns() // 1_000_000)
        _stop_if_faulty(path, listed)
        # Rejections count against the registrar, so a second run must not simply send every row again.
        results = {each.row: _compare(client, each) for each in listed}
        unknown = [each for each in listed if results[each.row]["state"] == "new"]
        yards: list[Yard] = []  # each terminal's trial compares it with those that are enrolled
        for each in unknown:
            each.payload = defaults | each.payload
            mark_new_terminal(each, own["authority"], corridor, yards)
        _stop_if_faulty(path, listed)
        for each in unknown:
            is_unasked = each.is_privileged and not set(each.payload["roles"]) <= set(roles)
            if is_unasked and not _is_confirmed(each):
                results[each.row] = {"state": "failed", "detail": _UNCONFIRMED_ROLE}
            elif not enrol_terminal.confirm(client, each.id, each.payload):
                results[each.row] = {"state": "failed", "detail": "not confirmed"}
        new = [each for each in listed if results[each.row]["state"] == "new"]
        if any("terminal" in each.payload["roles"] for each in new):
            enrol_terminal.require_steps(client, key, registrar)
        statements = [("registry.enrol", participant.id, participant.payload) for participant in new]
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


def _is_confirmed(listed: ListedParticipant) -> bool:
    """Show a privileged row, and ask about it. If nobody is there to answer, it is not confirmed."""
    roles = ", ".join(listed.payload["roles"])
    # As the console shows them: the first 80 bits of the thumbprint.
    digits = " ".join(wrap(f"{int.from_bytes(listed.kid[:10]):025}", 5))
    warning = f"WARNING: row {listed.row} would enrol {listed.id} as {roles}, with the key {digits}"
    click.secho(warning, err=True, bold=True)
    return enrol_terminal.is_interactive() and click.confirm(
        "Have you compared these digits with the key's owner?", err=True
    )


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
    from comity._api.documents.formats.enrolment_list import key_problem

    try:
        keys = client.participant(listed.id)["record"]["keys"]
    except NotFound:
        return {"state": "new"}
    problem = key_problem(keys, listed.kid, time.time_ns() // 1_000_000)
    return {"state": "unchanged"} if problem is None else {"state": "failed", "detail": str(problem)}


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
