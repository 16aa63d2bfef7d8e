"""The elements of an import `DecMessage` that an importer's profile may fill."""

from comity._api.documents.formats import xml
from comity._api.documents.formats.decmessage.form import CHINA
from comity._api.documents.formats.decmessage.reader import drop_unfilled, only_message
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.profiles.profile import (
    IMPORTER,
    PRODUCT,
    ROUTE,
    SUPPLIER,
    TERMS,
    FiledValues,
    ProfileForm,
    Slot,
)
from comity._api.documents.formats.report import Report

_ELEMENTS = {
    IMPORTER: """TradeName TradeCoScc TradeCode OwnerName OwnerCodeScc OwnerCode AgentName AgentCodeScc AgentCode
        TradeMode CutMode EntryType""",
    ROUTE: """CustomMaster IEPort EntyPortCode DespPortCode DistinatePort GoodsPlace OrgCode InspOrgCode VsaOrgCode
        PurpOrgCode""",
    SUPPLIER: "OverseasConsignorEname OverseasConsignorCname TradeAreaCode PromiseItmes MarkNo",
    TERMS: "TransMode",
    PRODUCT: """CodeTS CiqCode CiqName GName GModel DeclGoodsEname GUnit FirstUnit SecondUnit DutyMode DistrictCode
        DestCode Purpose GoodsAttr UseTo""",
}
_DIGITS = {
    **dict.fromkeys(("CustomMaster", "IEPort", "TradeMode"), 4),
    **dict.fromkeys(("CutMode", "CiqCode", "GUnit", "FirstUnit", "SecondUnit"), 3),
    "TransMode": 1,
    "CodeTS": 10,
}
_SLOTS = {name: Slot(scope, name, _DIGITS.get(name, 0)) for scope, names in _ELEMENTS.items() for name in names.split()}


def _extract(data: bytes, filed: Declaration) -> FiledValues:
    message = only_message(xml.parse(data, Report()))
    drop_unfilled(message)
    whole, *rows = (
        {child.name: child.text for child in parent.children if child.name in _SLOTS}
        for parent in (message.find("DecHead"), *message.find_all("DecLists/DecList"))
    )
    whole["TradeCoScc"] = filed.consignee.business_number  # which has two spellings
    for row, item in zip(rows, filed.items, strict=True):
        # Programs divide the 13 digits between the elements in several ways, which the reader knows.
        row |= {"CodeTS": item.tariff_codes.get(CHINA, ""), "CiqCode": item.tariff_extensions.get(CHINA, "")}
    return FiledValues(whole, tuple(rows))


PROFILE = ProfileForm(_SLOTS, "CodeTS", (CHINA,), _extract, translates_terms=True)
