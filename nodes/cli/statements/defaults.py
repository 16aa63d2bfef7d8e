"""Fills in what the ledger leaves no doubt about, and asks for the rest."""

from __future__ import annotations

import datetime
import secrets
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import click

from comity._api.documents.formats.registry import _typed_number
from comity._api.protocol.planning import implied_containers, requested_fields
from comity._contracts.catalogue import contract_of
from comity._contracts.kernel.corridor import Corridor, Post
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._nodes.cli.corridor import corridor_in_force, place_of_post
from comity._nodes.cli.questions.records import record_of
from comity._nodes.cli.session import Session
from comity._nodes.cli.text import kilograms

Payload = dict[str, Any]

_POSTS = ("exit_post", "entry_post")
# The fields that need no option, by kind of statement or by contract.
DEFAULTED = {
    "declaration": ("version", "legal_basis"),
    "escort.plan": (
        *_POSTS,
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
    "trip.request": ("departure",),
}


def new_mrn(country: str) -> str:
    """Return a movement reference number: year, country, 48 random bits, the procedure J (transit), check digit."""
    stem = f"{datetime.datetime.now(datetime.UTC):%y}{country}{secrets.token_hex(6).upper()}J"
    return f"{stem}{iso6346_check_digit(stem)}"


def new_reference(country: str) -> str:
    return f"{country}-TRIP-{secrets.token_hex(5).upper()}"


def complete(session: Session, kind: str, subject: str, payload: Payload) -> None:
    contract, _, event = kind.partition(".")
    if kind == "escort.plan":
        _complete_load(session, payload)
    if kind == "escort.amend":
        _propose_tare(session, subject, payload)
    if kind == "escort.rule" and "account" in payload:
        _order_account(session, subject, payload)
    if kind == "trip.request" and "departure" not in payload:
        homes = [each["home"] for each in _declarations(session, payload.get("declarations", ())[:1])]
        payload["departure"] = homes[0] if homes else session.authority()[0]
    if contract == "declaration":
        _complete_decision(session, event, subject, payload)
    elif contract == "escort":
        _complete_movement(session, event, payload)
    else:
        for name in payload.keys() & {*_POSTS, "post"}:
            option = f"--{name.replace('_', '-')}"
            payload[name] = place_of_post(corridor_in_force(session.client), payload[name], option)


def _propose_tare(session: Session, mrn: str, payload: Payload) -> None:
    """With its old tare, an exchanged truck would stop at every scale. A corrected plate is the same vehicle."""
    from comity._api.client.http import NotFound

    plates: dict[str, str] = {name: payload[name] for name in ("vehicle", "trailer") if name in payload}
    if not plates or payload.keys() & {"tare_g", "containers"} or payload.get("reason_code") == "data_error":
        return
    with suppress(NotFound):  # an earlier gateway lacks the route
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


def _declarations(session: Session, ucrs: Sequence[str]) -> list[dict[str, Any]]:
    return [record_of(session, "declaration", each) for each in ucrs]


def _complete_load(session: Session, payload: Payload) -> None:
    """Take what the officer has left out from the request, and then from the declarations."""
    if "request" in payload:
        request = record_of(session, "trip", payload["request"])
        # The computer and the crew of one vehicle say nothing about another.
        is_same_vehicle = payload.get("vehicle") in (None, request["terms"]["vehicle"])
        for name, value in requested_fields(request["carrier"], request["terms"]).items():
            if is_same_vehicle or name not in ("truck", "manned"):
                payload.setdefault(name, value)
    if not payload.keys() >= {"carrier", "containers"} and (payload.get("declarations") or payload.get("empty")):
        declarations = _declarations(session, payload.get("declarations", ()))
        carriers = {each["carrier"] for each in declarations}
        if len(carriers) == 1 and None not in carriers:
            payload.setdefault("carrier", carriers.pop())
        containers = implied_containers(each["content"]["containers"] for each in declarations)
        if containers is not None:
            payload.setdefault("containers", containers)
    if "carrier" in payload:
        payload.setdefault("receiver", payload["carrier"])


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
        payload["number"] = _typed_number(session.authority()[1], payload["number"])


def _complete_movement(session: Session, event: str, payload: Payload) -> None:
    if event != "plan" and not payload.keys() & {*_POSTS, "route"}:
        return
    corridor = corridor_in_force(session.client)
    if event == "plan":
        _choose_posts(session, corridor, payload)
    for name in payload.keys() & _POSTS:
        payload[name] = place_of_post(corridor, payload[name], f"--{name.replace('_', '-')}")
    route = corridor.plan_fields(*(payload.get(name, "") for name in _POSTS)) or {}
    if not route and corridor.agreed and payload.keys() >= set(_POSTS):
        facing = ", ".join(each.code for each in corridor.facing(payload["exit_post"]))
        raise click.UsageError(f"--entry-post: expected a post that faces the exit post: {facing or 'there is none'}")
    if event != "plan":
        route = {"route": route["route"]} if route else {}
    elif payload.get("empty"):
        route.pop("limit_to_destination_s", None)  # an empty vehicle's journey ends at the border
        payload.setdefault("declarations", [])
    payload.update(route | payload)
    if event == "plan":
        payload.setdefault("route", [])
    if "route" in payload:
        payload["route"] = [
            each if "@" in each or "/" not in each else place_of_post(corridor, each, "--route")
            for each in payload["route"]
        ]


def _choose_posts(session: Session, corridor: Corridor, payload: Payload) -> None:
    authority, country = session.authority()
    entry = payload.get("entry_post")
    if "exit_post" not in payload:
        own = corridor.facing(entry) if entry else [each for each in corridor.posts if each.country == country]
        payload["exit_post"] = _only(tuple(own), "--exit-post")
    if entry is None:
        payload["entry_post"] = _only(corridor.facing(payload["exit_post"]), "--entry-post")
    others = [name for name in session.countries() if name != authority]
    if payload.get("empty") and len(others) == 1:
        payload.setdefault("partner", others[0])


def _only(posts: tuple[Post, ...], option: str) -> str:
    if not posts:
        raise click.UsageError(f"{option}: no post fits: `comity governance corridor` lists posts and routes")
    if len(posts) > 1:
        raise click.UsageError(f"missing: {option}, one of {', '.join(each.code for each in posts)}")
    return posts[0].code
