"""The fields that a supplier's sheets lack, and that stay the same from one consignment to the next."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._api.documents.formats.interface import ReadOptions
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.letterhead import places_of
from comity._api.documents.formats.tabular.mapping import name_key
from comity._api.documents.formats.tabular.saved import without_letterhead
from comity._api.messages import Message

# They hold only while the supplier sells to the same buyer.
_OF_BUYER = ("consignee.", "other_parties.", "destination_country")
_LASTING = (
    *("consignor.", "dispatch_country", "trade_country", "country", "direction", "transport_mode", "items[*].origin"),
    *_OF_BUYER,
)


def with_supplier(options: ReadOptions, name: str) -> ReadOptions:
    """Name the supplier for a sheet that does not."""
    return replace(options, columns={"supplier": name, **options.columns}) if name else options


def for_second_list(options: ReadOptions, supplier: str) -> ReadOptions:
    """The first file chooses the supplier. A packing list's letterhead is too bare to choose another."""
    if supplier:
        return with_supplier(options, supplier)
    return replace(options, saved=[without_letterhead(each) if "supplier" in each else each for each in options.saved])


def supplier_fields(
    declaration: Declaration, given: Mapping[str, Any], overrides: Mapping[str, str], report: Report
) -> dict[str, str]:
    """Return the fields that the mappings give, and note those to save for the next consignment."""
    saved = {name: text for each in reversed(report.mappings_to_save) for name, text in each.get("fields", {}).items()}
    to_save, stated = report.mappings_to_save[0], given.get("fields", {})
    buyer = declaration.consignee.name or overrides.get("consignee.name", "")
    known = {name_key(name) for name in (to_save.get("buyer"), saved.get("consignee.name")) if name}
    if known and not (name_key(buyer) in known if buyer else report.shows_saved_buyer):
        saved = {name: text for name, text in saved.items() if name in stated or not name.startswith(_OF_BUYER)}
    if shown := [f"{name} = {text}" for name, text in saved.items() if name not in overrides and name not in stated]:
        report.warn(Message("sheet.fields_applied", fields=f"{'; '.join(shown):.600}"))
    lasting = {name: text for name, text in {**saved, **overrides}.items() if name.startswith(_LASTING)}
    to_save |= {name: value for name, value in (("fields", lasting), ("buyer", buyer)) if value}
    if (buyer or "consignee.name" in lasting) and (places := places_of(to_save.get("buyer", ""), report.texts_above)):
        to_save["basis"] = to_save.get("basis", {}) | {"buyer": places}
    return saved
