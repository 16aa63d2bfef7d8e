"""The elements of `DecMessage`, in the order of the form in use since August 2018. Misspellings are the form's own."""

from typing import NamedTuple

ROOT = "DecMessage"
NAMESPACE = "http://www.chinaport.gov.cn/dec"
CHINA = "CN"
# The form has no UCR, so drafts carry it in the remarks.
UCR_PREFIX = "UCR:"
# The kind of the document in `LicenseNo`, which has no code.
LICENCE_KIND = "licence"


def _names(text: str) -> tuple[str, ...]:
    return tuple(text.split())


HEAD = _names(
    """SeqNo IEFlag Type AgentCode AgentName ApprNo BillNo ContrNo CustomMaster CutMode DistinatePort FeeCurr FeeMark
    FeeRate GrossWet IEDate IEPort InsurCurr InsurMark InsurRate LicenseNo ManualNo NetWt NoteS OtherCurr OtherMark
    OtherRate OwnerCode OwnerName PackNo TradeCode TradeCountry TradeMode TradeName TrafMode TrafName TransMode WrapType
    EntryId PreEntryId EdiId Risk CopName CopCode EntryType PDate TypistNo InputerName PartenerID TgdNo DataSource
    DeclTrnRel ChkSurety BillType CopCodeScc OwnerCodeScc AgentCodeScc TradeCoScc PromiseItmes TradeAreaCode CheckFlow
    TaxAaminMark MarkNo DespPortCode EntyPortCode GoodsPlace BLNo InspOrgCode SpecDeclFlag PurpOrgCode DespDate
    CmplDschrgDt CorrelationReasonFlag VsaOrgCode OrigBoxFlag DeclareName NoOtherPack OrgCode OverseasConsignorCode
    OverseasConsignorCname OverseasConsignorEname OverseasConsignorAddr OverseasConsigneeCode OverseasConsigneeEname
    DomesticConsigneeEname CorrelationNo EdiRemark2 EdiRemark"""
)
LIMITS = "DecGoodsLimits"
ITEM = _names(
    f"""ClassMark CodeTS ContrItem DeclPrice DutyMode Factor GModel GName GNo OriginCountry TradeCurr DeclTotal GQty
    FirstQty SecondQty GUnit FirstUnit SecondUnit UseTo WorkUsd ExgNo ExgVersion DestinationCountry CiqCode
    DeclGoodsEname OrigPlaceCode Purpose ProdValidDt ProdQgp GoodsAttr Stuff Uncode DangName DangPackType DangPackSpec
    EngManEntCnm NoDangFlag DestCode GoodsSpec GoodsModel GoodsBrand ProduceDate ProdBatchNo DistrictCode CiqName
    {LIMITS} MnufctrRegNo MnufctrRegName"""
)
LIMIT = _names("GoodsNo LicTypeCode LicenceNo LicWrtofDetailNo LicWrtofQty")
CONTAINER = _names("ContainerId ContainerMd GoodsNo LclFlag ContainerWt")
LICENCE = _names("DocuCode CertCode")
ORIGIN_LINK = _names("CertType EcoCertNo DecGNo EcoGNo ExtendFiled")
FREE_TEXT = _names("RelId RelManNo BonNo VoyNo DecBpNo CusFie DecNo")
SIGNATURE = _names(
    "OperType ICCode CopCode OperName ClientSeqNo Sign SignDate Certificate HostId BillSeqNo DomainId Note"
)
# Lists that only China needs. Each lies in an element of the same name with a final `s`.
NATIONAL_LISTS = {
    "DecRequestCert": _names("AppCertCode ApplOri ApplCopyQuan"),
    "DecOtherPack": _names("PackQty PackType"),
    "DecCopLimit": _names("EntQualifNo EntQualifTypeCode"),
}
# They belong to one transmission or one person, so a new draft must not repeat them.
TRANSMISSION = frozenset(_names("SeqNo PreEntryId TypistNo InputerName DeclareName CopName CopCode CopCodeScc"))

QUANTITIES = {
    "commercial": ("GQty", "GUnit"),
    "statutory": ("FirstQty", "FirstUnit"),
    "supplementary": ("SecondQty", "SecondUnit"),
}
# The prefix of the elements `...TimelineEntry`, `...Rate` and `...Curr` for each field of `Valuation`.
CHARGES = {"freight": "Fee", "insurance": "Insur", "other_charges": "Other"}
PERCENT, PER_TONNE, TOTAL = "1", "2", "3"
PACKING_GROUPS = {"1": "I", "2": "II", "3": "III"}


class Direction(NamedTuple):
    """What depends on `IEFlag`. On an export, the two country elements of an item swap their meaning."""

    flag: str
    domestic_role: str
    overseas_role: str
    overseas: str  # the prefix of the overseas party's elements
    office_role: str  # of `IEPort`
    origin: str
    final_destination: str


DIRECTIONS = {
    "import": Direction(
        "I", "consignee", "consignor", "OverseasConsignor", "entry", "OriginCountry", "DestinationCountry"
    ),
    "export": Direction(
        "E", "consignor", "consignee", "OverseasConsignee", "exit", "DestinationCountry", "OriginCountry"
    ),
}


def national_name(element: str, group: str = "", key: str = "") -> str:
    """Return the name of an element among the national fields, such as `CN:Container[CSQU3054383]/ContainerMd`."""
    return f"{CHINA}:{group}[{key[:40]}]/{element}" if group else f"{CHINA}:{element}"
