"""Fills in what the ledger leaves no doubt about, and asks for the rest."""

import secrets
from collections import Counter
from contextlib import suppress
from functools import partial
from typing import Any

import click

from comity._api.client.planning import POSTS, PostError, complete_movement, corridor_in_force
from comity._api.documents.formats.registry import typed_number
from comity._contracts.catalogue import contract_of
from comity._nodes.cli.corridor import place_of_post
from comity._nodes.cli.offline import stop
from comity._nodes.cli.questions.records import record_of
from comity._nodes.cli.session import Session
from comity._nodes.cli.text import kilograms
from comity._nodes.exit_status import EXIT_FAILED

Payload = dict[str, Any]

# The fields that need no option, by kind of statement or by contract.
DEFAULTED = {
    "declaration": ("version", "legal_basis"),
    "escort.plan": (
        *POSTS,
        "route",
        "corridor_m",
        "limit_to_border_s",
        "declarations",
        "vehicle",
        "carrier",
        "receiver",
        "containers",
    ),
    "escort.undo": ("statement",),
    "escort.retract_note": ("retracts",),
    "declaration.retract_note": ("retracts",),
    "trip.request": ("departure",),
}


def new_reference(country: str) -> str:
    return f"{country}-TRIP-{secrets.token_hex(5).upper()}"


def complete(session: Session, kind: str, subject: str, payload: Payload) -> None:
    contract, _, event = kind.partition(".")
    if kind == "escort.amend":
        _propose_tare(session, subject, payload)
    if kind == "escort.rule" and "account" in payload:
        _order_account(session, subject, payload)
    if kind == "trip.request" and "departure" not in payload:
        payload["departure"] = _departure(session, payload.get("declarations", []))
    if contract == "declaration":
        _complete_decision(session, event, subject, payload)
    elif contract == "escort":
        try:
            complete_movement(session.client, session.participant, partial(record_of, session), event, payload)
        except PostError as error:
            option = f"--{error.path.replace('_', '-')}"
            text = f"missing: {option}, one of {error.choices}" if error.choices else f"{option}: {error.reason}"
            raise click.UsageError(text) from error
    else:
        for name in payload.keys() & {*POSTS, "post"}:
            option = f"--{name.replace('_', '-')}"
            payload[name] = place_of_post(corridor_in_force(session.client), payload[name], option)


def _departure(session: Session, ucrs: list[str]) -> str:
    """Return the side that the goods leave. Only a carrier that their declaration names can look that up."""
    from comity._api.client.http import NotFound

    if not ucrs:
        return session.authority()[0]
    try:
        return str(session.record("declaration", ucrs[0])["home"])
    except NotFound:
        stop(
            f"not_found: {ucrs[0]} does not exist, or does not name {session.participant} as its carrier: ask its "
            "declarant to name you, or add --departure AUTHORITY to send the request now",
            EXIT_FAILED,
        )


def _propose_tare(session: Session, mrn: str, payload: Payload) -> None:
    """With its old tare, an exchanged truck would stop at every scale. A corrected plate is the same vehicle."""
    from comity._api.client.http import NotFound

    plates: dict[str, str] = {name: payload[name] for name in ("vehicle", "trailer") if name in payload}
    if not plates or payload.keys() & {"tare_g", "containers"} or payload.get("reason_code") == "data_error":
        return
    with suppress(NotFound):  # only customs and auditors may ask; the ledger judges an unknown movement
        if tare_g := session.client._attested_tare(mrn, plates)["tare_g"]:
            payload["tare_g"] = tare_g
            click.echo(f"by the register, the new tare is {kilograms(tare_g)}; --tare states another", err=True)


def _order_account(session: Session, mrn: str, payload: Payload) -> None:
    """Take the order of the other side's account if it has the same lines, because the ledger compares that too."""

    def lines(terms: Payload) -> Counter[frozenset[tuple[str, Any]]]:
        return Counter(frozenset(each.items()) for each in terms.get("account", ()))

    for each in record_of(session, "escort", mrn).get("proposed_rulings", ()):
        if lines(each["terms"]) == lines(payload) and each["authority"] != session.authority()[0]:
            payload["account"] = each["terms"]["account"]


def _complete_decision(session: Session, event: str, ucr: str, payload: Payload) -> None:
    governance = session.client.governance()
    version = next((each["version"] for each in governance["contracts"] if each["name"] == "declaration"), 1)
    contract = contract_of("declaration", version) or contract_of("declaration")
    schema = None if contract is None else contract.schemas.get(event)
    fields = {each.name for each in schema.fields} if schema else set()
    if "version" in fields and "version" not in payload:
        # The present version is never taken unseen: an amendment may have come since the officer read the declaration.
        present = session.client.declaration(ucr)["record"]["version"]
        if present != 1:
            raise click.UsageError(
                f"{ucr} has been amended: read it with `comity declaration show`, then add --version {present}"
            )
        payload["version"] = 1
    if "legal_basis" in fields and "legal_basis" not in payload:
        bases = [(each, date["effective"]) for each in governance["legal_basis"] for date in each["dates"]]
        if len(bases) == 1:
            basis, date = bases[0]
            payload["legal_basis"] = {"agreement": basis["agreement"], "article": basis["article"], "effective": date}
    if "number" in payload:
        payload["number"] = typed_number(session.authority()[1], payload["number"])
