"""Turns a crossing certificate into the onward declaration: the same goods, in transit from where they arrived."""

from dataclasses import replace
from decimal import Decimal

from comity._api.documents.formats.crossing.cited import CitedGoods, cited_goods
from comity._api.documents.formats.crossing.opening import opened_content
from comity._api.documents.formats.from_content import from_content
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.model import Declaration, Item, Valuation, Vehicle, plain
from comity._api.documents.formats.report import Report
from comity._api.messages import Message
from comity._contracts.declaration.citations import CITATION_KIND
from comity._contracts.proofs.file_verifier import kind_of

# They acted before the earlier country's customs only.
_EARLIER_ROLES = ("declarant", "agent", "payer")


def detect(file: InputFile) -> bool:
    kind = kind_of(file.data) if file.data[:1] in (b"\x86", b"\x87", b"\x88") else None
    return kind is not None and kind.name == "crossing"


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    cited = cited_goods(file.data, options.previous, report)
    content, sealed = opened_content(cited.record, options.previous.files)
    if sealed:
        report.warn(Message("import.still_sealed", fields=f"{', '.join(sealed):.400}"))
    onward = _in_transit(from_content("", content, options.tables), cited)
    if not cited.is_whole:
        onward = _part_of(onward, Decimal(cited.mass_g).scaleb(-3), report)
    _take_transport(onward, cited)
    report.note("the earlier declaration's number, offices, procedure, national fields and files are not carried")
    return onward


def _in_transit(earlier: Declaration, cited: CitedGoods) -> Declaration:
    # A document's code and file belong to the earlier country and ledger.
    documents = [
        replace(each, national_code="", sha256=b"") for each in earlier.documents if each.kind != CITATION_KIND
    ]
    return replace(
        earlier,
        country=cited.leg.to_country,
        direction="transit",
        procedure="",
        previous_procedure="",
        number="",
        date=None,
        offices=[],
        other_parties={role: each for role, each in earlier.other_parties.items() if role not in _EARLIER_ROLES},
        documents=[cited.document, *documents],
        items=[replace(each, hs=each.hs6, national_fields={}) for each in earlier.items],
        national_fields={},
    )


def _part_of(whole: Declaration, mass_kg: Decimal, report: Report) -> Declaration:
    """Keep only what is true of any part: which items this truck has, and how much of each, would be a guess."""
    report.warn(Message("import.part_crossed", crossed=plain(mass_kg), declared=plain(whole.gross_mass_kg or mass_kg)))

    def part(item: Item) -> Item:
        bare = replace(item, net_mass_kg=None, gross_mass_kg=None, quantities=[], packages=None)
        return replace(bare, value=None, valuation=Valuation(unit_price=item.valuation.unit_price))

    bare = replace(whole, net_mass_kg=None, packages=None, value=None, valuation=Valuation())
    return replace(bare, gross_mass_kg=mass_kg, items=[part(each) for each in whole.items])


def _take_transport(onward: Declaration, cited: CitedGoods) -> None:
    """Declare the vehicle and containers that crossed, in place of those that were declared before."""
    transport = cited.leg.transport
    is_alone = len(transport.crossed_g) == 1
    onward.containers = [each for each in transport.containers if is_alone or each in onward.containers]
    for item in onward.items:
        item.containers = [each for each in item.containers if each in onward.containers]
    names = (each.partition("/") for each in (transport.vehicle, transport.trailer) if each)
    onward.vehicles = [Vehicle(plate, prefix if len(prefix) == 2 else "") for prefix, _, plate in names]
