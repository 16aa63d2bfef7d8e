"""The rules that a version 3 content, or the figures of an import declaration, must meet beyond the schema.

They read the payload alone, so signers check them before signing and validators check them again. Each function
returns the outcome and a message that names the field, or None.
"""

from collections.abc import Mapping
from typing import Any

from comity._contracts.declaration.private_fields import COMMITMENTS, private_fields_fault
from comity._contracts.kernel.outcome import Outcome

Fault = tuple[Outcome, str]
_Map = Mapping[str, Any]


def mass_fault(content: _Map) -> Fault | None:
    """Check that no mass exceeds the gross mass that includes it."""
    parts = content["goods"] if "goods" in content else [content["goods_list"]]
    gross_g = content["gross_mass_g"]
    # Items are rounded to grams one by one, so their gross masses may add up to a little more than the whole.
    rounding_g = content["goods_list"]["items"] if "goods_list" in content else len(parts)
    masses = [
        ("content.goods: the net masses together", sum(part.get("mass_g", 0) for part in parts), gross_g, 0),
        ("content.net_mass_g", content.get("net_mass_g", 0), gross_g, 0),
        ("content.goods: the gross masses together", sum(p.get("gross_mass_g", 0) for p in parts), gross_g, rounding_g),
    ]
    for position, item in enumerate(content.get("goods", ())):
        masses.append(
            (f"content.goods[{position}].mass_g", item.get("mass_g", 0), item.get("gross_mass_g", gross_g), 0)
        )
    for name, mass_g, limit_g, allowance_g in masses:
        if mass_g > limit_g + allowance_g:
            return Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, f"{name}: expected at most {limit_g} g, got {mass_g}"
    return None


def consistency_fault(content: _Map) -> Fault | None:
    """Check that tariff codes agree with each other, and that references lead to an item or a container."""
    detail = _inconsistency(content)
    return None if detail is None else (Outcome.CONTENT_INCONSISTENT, detail)


def _inconsistency(content: _Map) -> str | None:
    summary = content.get("goods_list")
    if summary is not None and "hs" not in summary and "tariff_codes" not in summary:
        return "content.goods_list: expected hs or tariff_codes, got neither"
    for position, item in enumerate(content.get("goods", ())):
        problem = item_inconsistency(item)
        unknown = [each for each in item.get("containers", ()) if each not in content["containers"]]
        if problem is None and unknown:
            problem = f"containers: expected only those in content.containers, got {unknown[0]}"
        if problem is not None:
            return f"content.goods[{position}].{problem}"
    count = len(content["goods"]) if summary is None else summary["items"]
    for position, document in enumerate(content.get("documents", ())):
        if max(document.get("items", (1,))) > count:
            return f"content.documents[{position}].items: expected 1 to {count}, got {max(document['items'])}"
    return None


def item_inconsistency(item: _Map) -> str | None:
    """Return the field of a goods item that contradicts another one, and why."""
    codes = item.get("tariff_codes", ())
    if len({entry["country"] for entry in codes}) != len(codes):
        return "tariff_codes: expected one code for each country, got two"
    for entry in codes:
        if entry["code"][:6] != item["hs"][:6]:
            return f"tariff_codes: expected codes that begin with {item['hs'][:6]}, as hs does, got {entry['code']}"
    return None


def figures_fault(figures: _Map) -> Fault | None:
    """Check the commitments of an import declaration's figures: only values can be sealed, and none is required."""
    for entry in figures.get(COMMITMENTS, ()):
        if entry["name"].rpartition("/")[2] != "value":
            detail = f"figures.{COMMITMENTS}: expected only values, got {entry['name']}"
            return Outcome.COMMITMENT_OF_NOTHING, detail
    fault = private_fields_fault(figures, names_required=False)
    return None if fault is None else (fault[0], fault[1].replace("content.", "figures.", 1))
