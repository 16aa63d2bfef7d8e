"""Where the parts of a consignment are in a sheet. Reading follows a layout, whoever proposed or changed it."""

import enum
from dataclasses import dataclass, field

from comity._api.messages import Message


class Role(enum.StrEnum):
    """The values are those of `[rows]` in a mapping, but for the last three."""

    ITEM = "item"
    TOTAL = "total"
    CHARGE = "charge"  # an amount beside the goods, such as freight, tax or a discount
    TARE = "tare"  # the mass of pallets, which belongs to the whole
    TOTAL_WITH_TARE = "total_with_tare"
    SKIP = "skip"
    CONTINUATION = "continuation"  # the rest of the name above
    SAME_GOODS = "same_goods"  # an item with the name of the one above
    SECOND_QUANTITY = "second_quantity"  # of the item above, in another unit
    TEXT = "text"
    DOUBT = "doubt"  # only while the rows are being sorted


ROLE_NAMES = {
    Role.ITEM: Message("sheet.row_item"),
    Role.TOTAL: Message("sheet.row_total"),
    Role.CHARGE: Message("sheet.row_charge"),
    Role.TARE: Message("sheet.row_tare"),
    Role.TOTAL_WITH_TARE: Message("sheet.row_total_with_tare"),
    Role.SKIP: Message("sheet.is_not_read"),
    Role.CONTINUATION: Message("sheet.row_continuation"),
    Role.SAME_GOODS: Message("sheet.row_same_goods"),
    Role.SECOND_QUANTITY: Message("sheet.row_second_quantity"),
    Role.TEXT: Message("sheet.row_text"),
}


@dataclass(slots=True)
class Layout:
    """Rows and columns count from 1. Only `description` may have several columns, whose texts are joined."""

    sheet: str
    heading_rows: list[int]
    rows: dict[int, Role] = field(default_factory=dict)
    columns: dict[str, list[int]] = field(default_factory=dict)
    cells: dict[str, str] = field(default_factory=dict)  # of the invoice number and the parties: `B3`, or `none`
    units: dict[str, str] = field(default_factory=dict)  # by the key that changes each; empty if it must be chosen

    @property
    def items(self) -> list[int]:
        return [row for row, role in self.rows.items() if role in (Role.ITEM, Role.SAME_GOODS)]
