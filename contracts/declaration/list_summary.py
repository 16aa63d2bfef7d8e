"""What the statement says of a version 3 goods list: the codes, quantities and references that contracts may check.

The summary depends on the list alone, so that every reader computes the same one.

## A large declaration

A statement fits about fifty items with long descriptions. Up to 999 items go into a *goods list*, which is a file
beside the ledger. `comity import` and `comity envelope seal` make one when it is needed. For a declaration without
sealed fields, use `comity goods split`.

The contracts cannot read a goods list, so the statement has a summary of it, with every tariff code, producer and
certificate number. The summary adds up quantities by six-digit code, or by a shorter code to save room. A statement has
room for 999 different codes of each country, but not for hundreds of documents or producers as well. Split such a
declaration.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from comity._contracts.declaration.quantities import from_millionths, item_totals
from comity._ledger.cbor import encode

# Both leave room in a statement for the rest of a content. Changing them changes the format of goods lists.
_MAX_SUMMARY_BYTES = 24 * 1024
_MAX_TOTALS = 1_200

_Map = Mapping[str, Any]


def summarize(common: _Map, items: Sequence[_Map], documents: Sequence[_Map]) -> dict[str, Any]:
    """Return the summary. `common` has the fields that lists of both formats share."""
    national = [(entry["country"], _listed_code(entry)) for item in items for entry in item.get("tariff_codes", ())]
    certificates = [(each["certificate"], each["number"]) for each in documents if "certificate" in each]
    fields = {
        "mass_g": sum(item.get("mass_g", 0) for item in items),
        "gross_mass_g": sum(item.get("gross_mass_g", 0) for item in items),
        "hs": sorted({item["hs"] for item in items if not _repeats_hs(item)}),
        "tariff_codes": _grouped(national, "country", "codes"),
        "origins": sorted({item["origin"] for item in items if "origin" in item}),
        "producers": sorted({item.get("producer", {}).get("registration", "") for item in items} - {""}),
        "documents": len(documents),
        "certificates": _grouped(certificates, "certificate", "numbers"),
    }
    summary = {**common, **{name: value for name, value in fields.items() if value}}
    for digits in (6, 4, 2):
        by_code = item_totals(items, digits)
        totals = [(unit, f"{hs} {from_millionths(n)}") for hs, units in by_code.items() for unit, n in units.items()]
        whole = {**summary, "quantities": _grouped(totals, "unit", "totals")}
        if len(totals) <= _MAX_TOTALS and len(encode(whole)) <= _MAX_SUMMARY_BYTES:
            break
    return whole


def listed_codes(summary: _Map) -> list[str]:
    """Return the codes of a summary in the form of an item's `hs`: ten digits if one country has them, else six."""
    countries = summary.get("tariff_codes")
    if countries is None:
        return list(summary["hs"])
    codes = {code.partition(".")[0] for entry in countries for code in entry["codes"]}
    shortened = {code if len(code) == 10 and len(countries) == 1 else code[:6] for code in codes}
    return sorted(shortened.union(summary.get("hs", ())))


def _repeats_hs(item: _Map) -> bool:
    return any(entry["code"].startswith(item["hs"]) for entry in item.get("tariff_codes", ()))


def _listed_code(entry: _Map) -> str:
    return f"{entry['code']}.{entry['extension']}" if "extension" in entry else str(entry["code"])


def _grouped(pairs: Iterable[tuple[str, str]], key: str, values: str) -> list[dict[str, Any]]:
    groups: dict[str, list[str]] = {}
    for group, value in sorted(set(pairs)):
        groups.setdefault(group, []).append(value)
    return [{key: group, values: members} for group, members in groups.items()]
