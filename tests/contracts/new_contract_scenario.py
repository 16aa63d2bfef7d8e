"""Adds a contract to the catalogue, and checks that it gets a queue, lists, search and a view with no other code.

It runs in a process of its own, because other modules read the catalogue when they are imported.
"""

import asyncio
import json
import sys
from dataclasses import dataclass, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from comity._contracts import catalogue
from comity._contracts.kernel.contract_validation import check_contract
from comity._contracts.kernel.identifiers import parse_ucr, parse_vehicle
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import ABSENT, OFFICER, Subject, Transition
from comity._contracts.kernel.plain_record import (
    PlainRecord,
    create_record,
    customs_of,
    end,
    load_plain,
    plain_contract,
    step,
)
from comity._contracts.kernel.schema import Field, Schema, identifier, text


@dataclass(frozen=True, kw_only=True)
class Licence(PlainRecord):
    TAG = "licence.v1"
    CONTRACT = "licence"

    home: str
    partner: str
    holder: str


HOME, PARTNER = customs_of("home", "The issuing side."), customs_of("partner", "The other side.")
GRANT = (Field("partner", text()), Field("holder", text()), Field("vehicle", identifier(parse_vehicle, "vehicle")))
LICENCE = plain_contract(
    Licence,
    1,
    "Licences for the goods of one declaration",
    Subject(lambda number: parse_ucr(number), "licence number"),
    visible_to=lambda licence: frozenset({licence.holder}),
    transitions={
        (ABSENT, "grant"): Transition(
            HOME, lambda ctx: create_record(Licence, ctx, "granted", home=ctx.issuer.authority), ("granted",)
        ),
        ("granted", "confirm"): step(PARTNER, "confirmed"),
        ("confirmed", "revoke"): end(HOME, "revoked"),
    },
    states={"granted": "the partner has not decided", "confirmed": "in force", "revoked": "no longer in force"},
    schemas={
        "grant": Schema(GRANT, meaning="Grant it."),
        "confirm": Schema((Field("reason", text()),), meaning="Confirm it."),
        "revoke": Schema((), meaning="Revoke it."),
    },
    outcomes=range(500, 520),
    waits={"granted": ("partner", ("confirm",))},
)


def _state_of_licence(declaration: Any, working: Any) -> str:
    licence = load_plain(Licence, working, declaration.ucr)
    return "" if licence is None else licence.state


def _priority(declaration: Any, working: Any) -> str:
    return "licensed" if _state_of_licence(declaration, working) == "confirmed" else ""


def _tasks(declaration: Any, working: Any) -> list[Task]:
    revoked = _state_of_licence(declaration, working) == "revoked"
    return [Task("control", declaration.partner, (OFFICER,), "licence revoked", urgent=True)] if revoked else []


def add_to_catalogue() -> None:
    assert LICENCE.listing is not None
    listing = replace(LICENCE.listing, prioritises={"declaration": _priority}, adds_tasks={"declaration": _tasks})
    check_contract(LICENCE)
    catalogue.CONTRACTS["licence", 1] = replace(LICENCE, listing=listing)
    catalogue.CONTRACT_NAMES += ("licence",)


async def main(directory: Path) -> None:
    from tests.support.contracts import corridor as c
    from tests.support.harnesses.both_gateways import both_gateways
    from tests.support.nodes.state_lists import ListedChain, lodging

    book = ListedChain({"registry": 1, "declaration": 1, "escort": 1, "governance": 1, "licence": 1})
    book.send(*(lodging(number) for number in (1, 2, 3)))
    first, second, third = (f"declaration/{c.make_ucr(number)}" for number in (1, 2, 3))
    number = c.make_ucr(3)
    grant = {"partner": "cn-gacc", "holder": "kz/carrier/steppe", "vehicle": "CN/新G12345"}
    change = {"parameter": {"name": "offer_lapse_s", "from": 1800, "to": 3600}}
    book.send(
        ("licence.grant", "kz-kgd/officer", number, grant),
        ("governance.propose", "cn-gacc/registrar", "cn-gacc/1", {"title": "Longer offers", "changes": [change]}),
    )

    def queue(authority: str) -> list[str]:
        """Return an officer's queue from the validator's own lists, after checking it against a full scan."""
        facets = ((authority,), (OFFICER,), ())
        keys = [each.key for each in book.whole().page("work", facets, limit=50)[0]]
        assert keys == book.expected("work", facets)
        return keys

    assert (queue("kz-kgd"), queue("cn-gacc")) == ([first, second, third], [f"licence/{number}"])
    async with both_gateways(SimpleNamespace(book=book), directory) as gateways:
        await check_routes(gateways["cn-gacc"], number)
    book.reopen()  # dependencies survive a restart
    book.send(("licence.confirm", "cn-gacc/officer", number, {"reason": "in order"}))
    assert (queue("kz-kgd"), queue("cn-gacc")) == ([third, first, second], [])
    book.send(("licence.revoke", "kz-kgd/officer", number, {}))
    assert queue("cn-gacc") == [third]
    async with both_gateways(SimpleNamespace(book=book), directory) as gateways:
        (item,) = (await get(gateways["cn-gacc"], "/v1/work", "cn-gacc/officer"))["work"]
        assert item["urgent"]
        assert [task["reason"] for task in item["tasks"] if task["mine"]] == ["licence revoked"]


async def get(gateway: Any, path: str, who: str) -> Any:
    answer = await gateway.ask("GET", path, gateway.token(who))
    assert answer.status in (200, 404), answer.body
    return json.loads(answer.body) if answer.status == 200 else None


async def check_routes(gateway: Any, number: str) -> None:
    from comity._api.gateway.models.records import RecordPage, RecordView, WorkPage

    key, officer = f"licence/{number}", "cn-gacc/officer"
    (item,) = WorkPage(**await get(gateway, "/v1/work", officer)).work
    assert (item.key, [each.kind for each in item.possible]) == (key, ["licence.confirm"])
    assert (await get(gateway, "/v1/counts", officer))["work"]["licence"] == 1
    view = RecordView(**await get(gateway, f"/v1/view/{key}", officer))
    assert (view.state_meaning, view.record["holder"]) == ("the partner has not decided", "kz/carrier/steppe")
    assert ([each.kind for each in view.history], view.history_next) == (["licence.grant"], None)
    assert list(view.possible[0].json_schema["properties"]) == ["reason"]
    for who, keys in ((officer, [key]), ("kz/carrier/steppe", [key]), ("cn/carrier/silk", [])):
        listed = RecordPage(**await get(gateway, "/v1/records/licence?state=granted", who))
        assert [each.key for each in listed.records] == keys
        assert (await get(gateway, "/v1/counts/licence", who))["states"]["granted"] == len(keys)
        assert [each["key"] for each in (await get(gateway, "/v1/lookup?q=g%20123", who))["found"]] == keys
        assert bool(await get(gateway, f"/v1/view/{key}", who)) == bool(keys)
    assert key in [each["key"] for each in (await get(gateway, f"/v1/lookup?q={number}", officer))["found"]]
    (proposal,) = (await get(gateway, "/v1/work", "kz-kgd/registrar"))["work"]
    assert proposal["record"]["differences"] == [{"topic": "parameter/offer_lapse_s", "old": 1800, "new": 3600}]
    assert (await get(gateway, "/v1/work", "cn-gacc/registrar"))["work"] == []
    for typed, found in (("longer", "governance/cn-gacc/1"), ("SILK", "registry/cn/carrier/silk")):
        assert [each["key"] for each in (await get(gateway, f"/v1/lookup?q={typed}", officer))["found"]] == [found]


if __name__ == "__main__":
    add_to_catalogue()
    asyncio.run(main(Path(sys.argv[1])))
