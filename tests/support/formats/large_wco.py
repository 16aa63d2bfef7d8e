"""Builds WCO declarations with many goods items."""

from tests.support.formats.wco import LODGED, lodged

ITEM = LODGED[LODGED.index("<GovernmentAgencyGoodsItem>") : LODGED.index("</GovernmentAgencyGoodsItem>") + 28]


def many(count: int, description: str) -> bytes:
    items = "".join(
        ITEM.replace("<SequenceNumeric>1<", f"<SequenceNumeric>{number}<").replace("Wheat, in bulk", description)
        for number in range(1, count + 1)
    )
    return lodged((ITEM, items), ("<GoodsItemQuantity>1", f"<GoodsItemQuantity>{count}"))
