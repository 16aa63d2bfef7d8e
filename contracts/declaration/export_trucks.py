"""Counts the trucks of an export. Version 6 of the contract decides by this, so it must never change."""

from comity._contracts.declaration.record import Declaration

EXCESS_MARGIN_G = 500_000


def is_far_beyond(amount_g: int, limit_g: int) -> bool:
    """A certificate does not prove the tolerance in force, so the margin is wider than any tolerance in use."""
    return amount_g - limit_g > max(limit_g // 10, EXCESS_MARGIN_G)


def truck_count(record: Declaration) -> int:
    """Return how many trucks have loaded the export's goods, without those that brought them back."""
    count = record.consignment
    if count is None:
        return record.exits + record.movements_open
    return len(count.gone) + len(count.under_way) + count.gone_earlier[0] + count.breached[0]


def listed_trucks(record: Declaration) -> list[str]:
    """Return the MRNs that the export keeps of those trucks: the ones under way, and the latest that have left."""
    count = record.consignment
    return [] if count is None else [mrn for mrn, _ in (*count.gone, *count.under_way)]


def shipped_g(record: Declaration) -> int:
    """Return the mass on those trucks. Before masses were tracked, a truck had the whole export."""
    count = record.consignment
    if count is None:
        return record.content.gross_mass_g if truck_count(record) else 0
    return count.gone_g() + count.under_way_g() + count.breached[1]


def is_lot(record: Declaration) -> bool:
    """Return whether an export has several trucks, or much still to load."""
    return truck_count(record) > 1 or is_far_beyond(record.content.gross_mass_g, shipped_g(record))


def only_truck(record: Declaration) -> str | None:
    """Return the MRN of the truck that has all of an export's goods, if the record shows one."""
    return None if is_lot(record) else next(iter(listed_trucks(record)), None)
