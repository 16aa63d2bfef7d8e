"""Tells which official documents a declaration needs and has, and blocks its release while one is lacking.

Documents state net masses, and trucks are weighed gross. A part of a declaration therefore uses each of its goods in
proportion to the gross mass.
"""

from collections import Counter
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from comity._contracts.declaration.consignment import remaining_g, tolerance_g
from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities, to_millionths
from comity._contracts.declaration.record import Content, Declaration
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.coverage import (
    Coverage,
    DeclaredGoods,
    Direction,
    GoodsLine,
    Matcher,
    first_shortfall,
)
from comity._contracts.official_documents.requirements import requirements

_CONTENT_CACHE_SIZE = 256
_MILLIGRAMS_PER_G = 1000
REFUSALS = (
    Outcome.REQUIRED_DOCUMENT_MISSING,
    Outcome.REQUIRED_DOCUMENT_NOT_IN_FORCE,
    Outcome.REQUIRED_DOCUMENT_EXPIRED,
    Outcome.REQUIRED_DOCUMENT_EXHAUSTED,
)

_Map = Mapping[str, Any]


def _item_line(item: _Map) -> GoodsLine:
    mass_g = item_quantities(item).get(KILOGRAM, 0) // _MILLIGRAMS_PER_G or item.get("gross_mass_g", 0)
    registration = item.get("producer", {}).get("registration")
    return GoodsLine(item["hs"], mass_g, (registration,) if registration else ())


def _listed_lines(summary: _Map) -> list[GoodsLine]:
    """Return the lines of a goods list. Its summary has masses by six digits or fewer, which its codes share evenly."""
    codes = listed_codes(summary)
    totals = [total for each in summary.get("quantities", ()) if each["unit"] == KILOGRAM for total in each["totals"]]
    masses_g = {code: to_millionths(amount) // _MILLIGRAMS_PER_G for code, amount in map(str.split, totals)}
    groups = [next((code[:digits] for digits in (6, 4, 2) if code[:digits] in masses_g), "") for code in codes]
    sizes = Counter(groups)
    producers = tuple(summary.get("producers", ()))
    return [
        GoodsLine(code, masses_g.get(group, 0) // sizes[group], producers)
        for code, group in zip(codes, groups, strict=True)
    ]


def draft_goods(declarant: str, payload: _Map) -> DeclaredGoods:
    """Return what documents must cover of a content in the form of a payload, which need not be lodged."""
    summary = payload.get("goods_list", {})
    lines = _listed_lines(summary) if summary else list(map(_item_line, payload.get("goods", ())))
    # Goods without a mass of their own share what the others leave of the whole.
    unknown = sum(not line.mass_g for line in lines)
    whole_g = payload.get("net_mass_g", payload["gross_mass_g"])
    if "quantities" not in summary:
        whole_g = summary.get("mass_g", whole_g)
    share_g = max(0, whole_g - sum(line.mass_g for line in lines)) // max(1, unknown)
    masses_g: Counter[tuple[str, tuple[str, ...]]] = Counter()
    for line in lines:
        masses_g[line.code, line.producers] += line.mass_g or share_g
    cited = [(each.get("certificate", each["kind"]), each["number"]) for each in payload.get("documents", ())]
    cited += [(each["kind"], each["number"]) for each in payload.get("documents", ())]
    cited += [(each["certificate"], number) for each in summary.get("certificates", ()) for number in each["numbers"]]
    merged = tuple(GoodsLine(code, mass_g, producers) for (code, producers), mass_g in masses_g.items())
    return DeclaredGoods("", declarant, merged, tuple(dict.fromkeys(cited)))


@lru_cache(_CONTENT_CACHE_SIZE)
def _whole(content: Content) -> DeclaredGoods:
    return draft_goods("", content.payload())


def declared_goods(ucr: str, declarant: str, content: Content, part_g: int | None = None) -> DeclaredGoods:
    """Return what documents must cover of a content, or of the part with the gross mass `part_g`."""
    _, _, lines, cited = _whole(content)
    if part_g is not None and part_g < content.gross_mass_g:
        lines = tuple(line._replace(mass_g=line.mass_g * part_g // content.gross_mass_g) for line in lines)
    return DeclaredGoods(ucr, declarant, lines, cited)


def direction_of(record: Declaration) -> Direction:
    return Direction(record.home, record.partner, (record.home_country, record.partner_country))


def declaration_coverage(
    working: WorkingSet,
    parameters: Parameters,
    time_ms: int,
    record: Declaration,
    *,
    for_release: bool = False,
    kind: type[Matcher] = Matcher,
) -> list[Coverage]:
    """Return the coverage of the goods that no truck has taken yet: nothing once all are on their way.

    A side releases on its own documents before the partner has recognised them. A truck starts only after that.
    """
    rest_g = remaining_g(record)
    has_trucks = bool(record.movements_open or record.exits)
    if has_trucks and rest_g is not None and rest_g <= tolerance_g(record.content.gross_mass_g, parameters):
        return []
    goods = declared_goods(record.ucr, record.declarant, record.content, rest_g)
    matcher = kind(
        working,
        direction_of(record),
        time_ms,
        before_recognition=for_release,
        tolerance_permille=parameters.mass_tolerance_permille,
    )
    return matcher.cover_goods(goods)


def release_refusal(ctx: Context, kind: type[Matcher]) -> Outcome | None:
    record: Declaration = ctx.record
    if not requirements(ctx.working, record.home, record.partner):
        return None
    found = first_shortfall(
        declaration_coverage(ctx.working, ctx.parameters, ctx.time_ms, record, for_release=True, kind=kind)
    )
    if found is None:
        return None
    position, ctx.detail = found
    return REFUSALS[position]
