"""Makes up the numbers that customs give to declarations, movements and containers."""

import datetime

from comity._contracts.kernel.identifiers import iso6346_check_digit


def with_check_digit(stem: str) -> str:
    return f"{stem}{iso6346_check_digit(stem)}"


def movement_number(country: str, serial: int, day: datetime.date) -> str:
    return with_check_digit(f"{day:%y}{country}{serial:012}J")


def declaration_number(country: str, serial: int, day: datetime.date, *, is_import: bool = False) -> str:
    """Return a number in the country's own format."""
    if country == "KZ":
        return f"51804/{day:%d%m%y}/{serial % 10**7:07}"
    return f"9405{day.year}{int(is_import)}{serial % 10**9:09}" if country == "CN" else f"{country}-{serial}"
