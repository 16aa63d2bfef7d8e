"""One consignment in each format that can be lodged. The files are model-written."""

import json
from dataclasses import dataclass, replace
from decimal import Decimal

from tests.support.proofs.journey import CorridorLedger

JSON = "dictionary"
_EAEU = (
    'xmlns:s="urn:EEC:M:SimpleDataObjects:v0.4.16" xmlns:a="urn:EEC:M:CA:SimpleDataObjects:v1.10.4" '
    'xmlns:c="urn:EEC:M:CA:ComplexDataObjects:v1.10.4"'
)
_KG = 'measurementUnitCode="166" measurementUnitCodeListId="2016"'


@dataclass(frozen=True)
class Goods:
    """Every value that has the word `canary`, and the price, must stay sealed."""

    ucr: str
    seller: str = "Canaryseller Agro LLP"
    buyer: str = "Canarybuyer Mill Co Ltd"
    description: str = "Wheat"
    invoice: str = "INV"
    value: str = "987654.32"
    total: str = "987654.32"
    unit_price: str = ""
    currency: str = "USD"
    destination: str = "CN"
    net_kg: int = 20_000
    gross_kg: int = 21_000
    quantity_kg: int = 20_000
    edit: object = None  # changes the content, for what only JSON can say

    @property
    def number(self):
        return f"{self.invoice}-{self.ucr}"


def content(goods):
    def money(amount):
        return {"amount": int(Decimal(amount) * 100), "currency": goods.currency}

    item = {"hs": "100199", "description": goods.description, "mass_g": goods.net_kg * 1000}
    item["value"] = money(goods.value)
    item["quantities"] = [{"amount": str(goods.quantity_kg), "unit": "KGM", "kind": "commercial"}]
    if goods.unit_price:
        item["valuation"] = {"unit_price": {"per_unit": goods.unit_price, "currency": goods.currency}}
    whole = {
        "consignor": goods.seller,
        "consignee": goods.buyer,
        "origin": "KZ",
        "destination": goods.destination,
        "gross_mass_g": goods.gross_kg * 1000,
        "value": money(goods.total),
        "containers": [],
        "documents": [{"kind": "invoice", "number": goods.number}],
        "goods": [{name: value for name, value in item.items() if value}],
    }
    return goods.edit(whole) if goods.edit else whole


def _eaeu_item(goods):
    return f"""<a:ConsignmentItemOrdinal>1</a:ConsignmentItemOrdinal><s:CommodityCode>1001990000</s:CommodityCode>
<a:GoodsDescriptionText>{goods.description}</a:GoodsDescriptionText>
<s:UnifiedGrossMassMeasure {_KG}>{goods.gross_kg}</s:UnifiedGrossMassMeasure>
<s:UnifiedNetMassMeasure {_KG}>{goods.net_kg}</s:UnifiedNetMassMeasure>
<a:CAValueAmount currencyCode="{goods.currency}">{goods.value}</a:CAValueAmount>"""


def _eaeu_parties(goods):
    return f"""<c:ConsignorDetails><s:SubjectName>{goods.seller}</s:SubjectName></c:ConsignorDetails>
<c:ConsigneeDetails><s:SubjectName>{goods.buyer}</s:SubjectName></c:ConsigneeDetails>"""


def _r055(goods):
    return f"""<GoodsDeclaration xmlns="urn:EEC:R:055:GoodsDeclaration:v1.2.0" {_EAEU}>
<s:EDocCode>R.055</s:EDocCode><a:DeclarationKindCode>ЭК</a:DeclarationKindCode><c:GDGoodsShipmentDetails>
<c:DepartureCountryDetails><a:CACountryCode>KZ</a:CACountryCode></c:DepartureCountryDetails>
<c:DestinationCountryDetails><a:CACountryCode>{goods.destination}</a:CACountryCode></c:DestinationCountryDetails>
<a:CAValueAmount currencyCode="{goods.currency}">{goods.total}</a:CAValueAmount>{_eaeu_parties(goods)}
<c:GDGoodsItemDetails>{_eaeu_item(goods)}
<c:PresentedDocDetails><s:DocKindCode>04021</s:DocKindCode><s:DocId>{goods.number}</s:DocId></c:PresentedDocDetails>
</c:GDGoodsItemDetails></c:GDGoodsShipmentDetails></GoodsDeclaration>"""


def _r048(goods):
    return f"""<TransitDeclaration xmlns="urn:EEC:R:048:TransitDeclaration:v1.0.0" {_EAEU}>
<s:EDocCode>R.048</s:EDocCode><a:TotalAmount currencyCode="{goods.currency}">{goods.total}</a:TotalAmount>
<c:TDGoodsShipmentDetails><a:DepartureCountryCode>KZ</a:DepartureCountryCode>
<a:DestinationCountryCode>{goods.destination}</a:DestinationCountryCode>{_eaeu_parties(goods)}
<c:TransitGoodsItemDetails>{_eaeu_item(goods)}
<c:TDPresentedDocDetails><s:DocKindCode>04021</s:DocKindCode><s:DocId>{goods.number}</s:DocId></c:TDPresentedDocDetails>
</c:TransitGoodsItemDetails></c:TDGoodsShipmentDetails></TransitDeclaration>"""


def _decmessage(goods):
    return f"""<DecMessage xmlns="http://www.chinaport.gov.cn/dec"><DecHead><IEFlag>E</IEFlag>
<ContrNo>{goods.number}</ContrNo><GrossWet>{goods.gross_kg}</GrossWet><NetWt>{goods.net_kg}</NetWt>
<TradeCountry>KAZ</TradeCountry><TradeName>{goods.seller}</TradeName><NoteS>UCR:{goods.ucr}</NoteS>
<OverseasConsigneeEname>{goods.buyer}</OverseasConsigneeEname>
<OverseasConsigneeCode>BIN98765432CANARY</OverseasConsigneeCode></DecHead><DecLists><DecList><GNo>1</GNo>
<CodeTS>1001990000</CodeTS><GName>{goods.description}</GName><DeclPrice>{goods.unit_price}</DeclPrice>
<TradeCurr>{goods.currency}</TradeCurr><DeclTotal>{goods.value}</DeclTotal><GQty>{goods.quantity_kg}</GQty>
<GUnit>035</GUnit><FirstQty>{goods.net_kg}</FirstQty><FirstUnit>035</FirstUnit></DecList></DecLists></DecMessage>"""


def _wco(goods):
    return f"""<md:MetaData xmlns:md="urn:wco:datamodel:WCO:DocumentMetaData-DMS:2"
xmlns="urn:wco:datamodel:WCO:DEC-DMS:2"><md:WCODataModelVersionCode>3.6</md:WCODataModelVersionCode>
<md:WCOTypeName>DEC</md:WCOTypeName><Declaration><FunctionCode>9</FunctionCode>
<InvoiceAmount currencyID="{goods.currency}">{goods.total}</InvoiceAmount>
<Exporter><Name>{goods.seller}</Name></Exporter><GoodsShipment><Consignee><Name>{goods.buyer}</Name></Consignee>
<Destination><CountryCode>{goods.destination}</CountryCode></Destination><ExportCountry><ID>KZ</ID></ExportCountry>
<GovernmentAgencyGoodsItem><SequenceNumeric>1</SequenceNumeric>
<AdditionalDocument><CategoryCode>N</CategoryCode><ID>{goods.number}</ID><TypeCode>380</TypeCode></AdditionalDocument>
<Commodity><Description>{goods.description}</Description>
<Classification><ID>1001990000</ID><IdentificationTypeCode>TSP</IdentificationTypeCode></Classification>
<GoodsMeasure><GrossMassMeasure unitCode="KGM">{goods.gross_kg}</GrossMassMeasure>
<NetNetWeightMeasure unitCode="KGM">{goods.net_kg}</NetNetWeightMeasure></GoodsMeasure>
<InvoiceLine><ItemChargeAmount currencyID="{goods.currency}">{goods.value}</ItemChargeAmount></InvoiceLine>
</Commodity></GovernmentAgencyGoodsItem><PreviousDocument><ID>{goods.ucr}</ID><TypeCode>DCR</TypeCode></PreviousDocument>
</GoodsShipment></Declaration></md:MetaData>"""


def _sheet(goods):
    # A sheet with the load of an earlier declaration may be that consignment, so each gets a mass of its own.
    goods = replace(goods, gross_kg=goods.gross_kg + int(goods.ucr.rpartition("-")[2]))
    return f"""Seller: {goods.seller},,,,
Buyer: {goods.buyer},,,,
Invoice No: {goods.number},,,,
Description,HS code,Net weight (kg),Gross weight (kg),Amount ({goods.currency})
{goods.description},100199,{goods.net_kg},{goods.gross_kg},{goods.value}
TOTAL,,{goods.net_kg},{goods.gross_kg},{goods.total}
"""


def _crossing(goods):
    """Return the certificate of an earlier leg, from which the onward declaration is made."""
    earlier = content(goods) | {"origin": "UZ"}
    return CorridorLedger("UZ", "KZ").cross(earlier, goods.gross_kg // 1000)[0]


# For each format: the suffix of its files, and what writes one.
FORMATS = {
    JSON: (".json", lambda goods: json.dumps(content(goods))),
    "eaeu-r055": (".xml", _r055),
    "eaeu-r048": (".xml", _r048),
    "cn-decmessage": (".xml", _decmessage),
    "wco": (".xml", _wco),
    "tabular": (".csv", _sheet),
    "comity-crossing": (".crossing", _crossing),
}
SHEET_FIELDS = {"dispatch_country": "KZ", "destination_country": "CN"}


def write(goods, form, folder):
    suffix, text_of = FORMATS[form]
    data = text_of(goods)
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{goods.ucr}{suffix}"
    path.write_bytes(data if isinstance(data, bytes) else data.encode())
    return path
