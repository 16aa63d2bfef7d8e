"""Completes a plan with what the ledger leaves no doubt about, for the command line and the SDK alike."""

import datetime
import secrets
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import TYPE_CHECKING, Any

from comity._api.client.errors import ClientError, NotFound
from comity._api.protocol.planning import implied_containers, requested_fields, with_yards
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.kernel.corridor import Corridor, Post
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.kernel.trip_references import request_id
from comity._contracts.queries.endings import has_ended

if TYPE_CHECKING:
    from comity._api.client.http import Client

Payload = dict[str, Any]
RecordReader = Callable[[str, str], Mapping[str, Any]]  # by contract and subject
POSTS = ("exit_post", "entry_post")
# A shuttle has thousands of trips, and a plan that was made by mistake is among its latest.
_LATEST_RECORDS = 20


class PostError(ValueError):
    """The corridor has no post that fits a field, or several `choices`."""

    def __init__(self, path: str, reason: str, choices: str = "") -> None:
        super().__init__(f"{path}: {reason}")
        self.path = path
        self.reason = reason
        self.choices = choices


def make_mrn(year: int, country: str, serial: str) -> str:
    """Return a movement reference number: year, country, 12 characters, the procedure J (transit), check digit."""
    stem = f"{year % 100:02}{country}{serial}J"
    return f"{stem}{iso6346_check_digit(stem)}"


def new_mrn(country: str) -> str:
    return make_mrn(datetime.datetime.now(datetime.UTC).year, country, secrets.token_hex(6).upper())


def open_trip_warning(client: Client, vehicle: str, queued: Sequence[str] = ()) -> str:
    """Name the trips of a vehicle that have not ended, if there are any. A failed search must not prevent a plan."""
    try:
        latest = list(islice(client.find(vehicle, kind="vehicle", page_items=_LATEST_RECORDS), _LATEST_RECORDS))
    except ClientError:
        latest = []
    own = (each for each in latest if each["contract"] == "escort" and each["identifiers"]["vehicle"] == vehicle)
    states = dict.fromkeys(queued, "queued") | {each["subject"]: each["state"] for each in own}
    trips = ", ".join(f"{mrn} ({state})" for mrn, state in states.items() if not has_ended(state))
    return trips and f"{vehicle} already has an open trip: {trips}"


def find_request(client: Client, carrier: str, reference: str) -> str:
    """Return the id of the request with this reference, or the one that a new request of this carrier would get."""
    own = request_id(carrier, reference)
    for subject in dict.fromkeys((own, reference)):
        with suppress(NotFound):
            return str(client.record("trip", subject)["record"]["subject"])
    return own


def corridor_in_force(client: Any) -> Corridor:
    return corridor_of({each["name"]: each["value"] for each in client.parameters()["parameters"]})


def place_of_post(corridor: Corridor, typed: str, field: str) -> str:
    """Return a post as a statement spells it. The corridor has the position of a local code."""
    if "@" in typed:
        return typed
    post = corridor.post(typed.upper())
    if post is None:
        posts = ", ".join(each.code for each in corridor.posts)
        may_be_inland = "/" in typed and field.removeprefix("--") in ("post", "route")
        inland = f"{typed}@LATITUDE,LONGITUDE in millionths of a degree, or " if may_be_inland else ""
        raise PostError(field, f"expected {inland}one of {posts}, got {typed}")
    if "/" in post.code and post.position is None:
        raise PostError(field, f"the ledger has no position for it: expected {post.code}@LATITUDE,LONGITUDE")
    return post.place


def complete_movement(client: Client, participant: str, read: RecordReader, event: str, payload: Payload) -> None:
    """Add the defaults to a payload of `escort`, and spell its posts as the ledger does. Raises PostError."""
    if event != "plan" and not payload.keys() & {*POSTS, "route"}:
        return
    corridor = corridor_in_force(client)
    for name in payload.keys() & POSTS:
        payload[name] = place_of_post(corridor, payload[name], name)  # one post may decide the other
    yards: Sequence[str] = ()
    if event == "plan":
        if payload.keys() >= {"request", "carrier"}:  # several carriers may use that reference
            payload["request"] = find_request(client, payload["carrier"], payload["request"])
        yards = _complete_load(read, payload)
        _choose_posts(client, participant, corridor, payload)
    for name in payload.keys() & POSTS:
        payload[name] = place_of_post(corridor, payload[name], name)
    route = corridor.plan_fields(*(payload.get(name, "") for name in POSTS)) or {}
    if not route and corridor.agreed and payload.keys() >= set(POSTS):
        facing = ", ".join(each.code for each in corridor.facing(payload["exit_post"]))
        raise PostError("entry_post", f"expected a post that faces the exit post: {facing or 'there is none'}")
    if event != "plan":
        route = {"route": route["route"]} if route else {}
    elif payload.get("empty"):
        route.pop("limit_to_destination_s", None)  # an empty vehicle's journey ends at the border
    if yards and "route" not in payload:
        route["route"] = with_yards(route.get("route", ()), payload["exit_post"], _places_of_yards(client, yards))
    payload.update(route | payload)
    if event == "plan":
        payload.setdefault("route", [])
    if "route" in payload:
        payload["route"] = [
            each if "/" not in each and each.isupper() else place_of_post(corridor, each, "route")
            for each in payload["route"]
        ]


def _choose_posts(client: Client, participant: str, corridor: Corridor, payload: Payload) -> None:
    planner = client.participant(participant)["record"]
    country = planner["country"]
    entry = payload.get("entry_post")
    if "exit_post" not in payload:
        own = corridor.facing(entry) if entry else [each for each in corridor.posts if each.country == country]
        payload["exit_post"] = _only(tuple(own), "exit_post")
    if entry is None:
        payload["entry_post"] = _only(corridor.facing(payload["exit_post"]), "entry_post")
    others = [each["name"] for each in client.status()["authorities"] if each["name"] != planner["authority"]]
    if payload.get("empty") and len(others) == 1:
        payload.setdefault("partner", others[0])


def _places_of_yards(client: Client, codes: Sequence[str]) -> list[str]:
    """Return the requested yards with the positions under which their terminals are enrolled."""
    enrolled = {each["post"].partition("@")[0]: each["post"] for each in client._participants(TERMINAL) if each["post"]}
    for code in (each for each in codes if each not in enrolled):
        raise PostError("route", f"the request names the yard {code}, at which no terminal is enrolled: give the route")
    return [enrolled[code] for code in codes]


def _complete_load(read: RecordReader, payload: Payload) -> Sequence[str]:
    """Take what the officer has left out from the request, and then from the declarations. Return the chosen yards."""
    yards: Sequence[str] = ()
    if "request" in payload:
        request = read("trip", payload["request"])
        payload["request"], yards = request["subject"], request["terms"].get("yards", ())
        # The computer and the crew of one vehicle say nothing about another.
        is_same_vehicle = payload.get("vehicle") in (None, request["terms"]["vehicle"])
        for name, value in requested_fields(request["carrier"], request["terms"]).items():
            if is_same_vehicle or name not in ("truck", "manned"):
                payload.setdefault(name, value)
    if not payload.keys() >= {"carrier", "containers"} and (payload.get("declarations") or payload.get("empty")):
        declarations = [read("declaration", each) for each in payload.get("declarations", ())]
        carriers = {each["carrier"] for each in declarations}
        if len(carriers) == 1 and None not in carriers:
            payload.setdefault("carrier", carriers.pop())
        containers = implied_containers(each["content"]["containers"] for each in declarations)
        if containers is not None:
            payload.setdefault("containers", containers)
    if payload.get("empty"):
        payload.setdefault("declarations", [])
    if "carrier" in payload:
        payload.setdefault("receiver", payload["carrier"])
    return yards


def _only(posts: tuple[Post, ...], field: str) -> str:
    if not posts:
        raise PostError(field, "no post fits: `comity governance corridor` lists posts and routes")
    if len(posts) > 1:
        choices = ", ".join(each.code for each in posts)
        raise PostError(field, f"expected one of {choices}", choices)
    return posts[0].code
