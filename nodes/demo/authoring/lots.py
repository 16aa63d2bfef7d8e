"""Declarations that take several trucks, and the official documents of their goods.

### A lot with documents

Several crossings can share one declaration, if each says in `share_g` how much of its gross mass it takes. The exit is
confirmed once all of it has crossed. A declaration without `steps` can also list official documents:

```toml
documents = [
    { kind = "phytosanitary", number = "PH-2026-1101", issuer = "kz/plant-health" },    # with the role `agency`
    { kind = "quota", number = "AA-2026-0017", issuer = "cn-gacc/officer" },
    { kind = "producer", number = "ELEV-0042", issuer = "cn-gacc/officer", name = "Ayagoz Elevator" },
]
```

The demo issues each listed document before the release, for this export and its whole net mass, and the other side's
officer recognises it. A producer's approval covers many exports, so the declarant attaches it to this one with
`present`.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

from comity._contracts.kernel.machine import AGENCY, OFFICER
from comity._contracts.official_documents.ids import document_id
from comity._nodes.demo.authoring.scenario import (
    Crossing,
    CustomStep,
    Declaration,
    GoodsDocument,
    Participant,
    Scenario,
)
from comity._nodes.demo.authoring.toml_reader import TableReader

_PLANT: Final = "producer"
_KINDS: Final = ("phytosanitary", "veterinary", "origin", "quota", _PLANT)


def read_documents(declaration: TableReader, participants: Mapping[str, Participant]) -> Iterator[GoodsDocument]:
    if "documents" in declaration and "steps" in declaration:
        declaration.fault("documents", "expected a declaration without steps: add `document.issue` to them instead")
    for table in declaration.tables("documents"):
        issuer = table.text("issuer")
        if issuer not in participants or {AGENCY, OFFICER}.isdisjoint(participants[issuer].roles):
            table.fault("issuer", f"expected an agency or an officer of this scenario, got {issuer!r}")
        yield GoodsDocument(table.choice("kind", _KINDS), table.text("number"), issuer, table.text("name", ""))
        table.end()


def id_of(scenario: Scenario, document: GoodsDocument) -> str:
    side = scenario.authority(scenario.participants[document.issuer].authority)
    return document_id(document.kind, side.country, document.number)


def document_steps(scenario: Scenario, declaration: Declaration) -> Iterator[CustomStep]:
    for document in declaration.documents:
        subject = id_of(scenario, document)
        other_side = scenario.partner(scenario.participants[document.issuer].authority)
        issue: dict[str, Any] = {"number": document.number, "partner": other_side.name, "name": document.name}
        if document.kind != _PLANT:
            issue |= {"ucr": declaration.ucr, "mass_g": sum(item.mass_g for item in declaration.goods)}
        yield CustomStep("document.issue", document.issuer, issue, about=subject)
        yield CustomStep("document.recognise", other_side.officer, {"version": 1}, about=subject)
        if document.kind == _PLANT:
            yield CustomStep("document.present", "declarant", {"ucr": declaration.ucr}, about=subject)


def crossings_of_lot(scenario: Scenario, declaration: Declaration) -> list[Crossing]:
    """Return the crossings that each take a share of it. There are none unless it is a lot."""
    return [
        crossing for crossing in scenario.crossings if crossing.share_g and declaration.ucr in crossing.declarations
    ]


def part_of_lot(lot: Declaration, crossing: Crossing) -> Declaration:
    """Return a declaration of only what one truck takes."""

    def share(amount: int) -> int:
        return amount * crossing.share_g // lot.gross_mass_g

    goods = tuple(replace(item, mass_g=share(item.mass_g), packages=share(item.packages)) for item in lot.goods)
    return replace(lot, gross_mass_g=crossing.share_g, goods=goods, containers=crossing.containers)


def one_load(scenario: Scenario, declaration: Declaration) -> Declaration:
    """Return the declaration, or of a lot as much as its first truck takes."""
    crossings = crossings_of_lot(scenario, declaration)
    return part_of_lot(declaration, crossings[0]) if crossings else declaration
