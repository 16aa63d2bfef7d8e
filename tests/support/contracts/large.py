"""A large declaration: 999 items with long descriptions, as e-commerce and groupage have them."""

import itertools
from typing import Any

from tests.support.contracts import corridor as c

WORDS = {
    "ru": "Куртка мужская утеплённая на молнии, подкладка из полиэстера, производитель указан на бирке. ",
    "zh": "男式涤纶填充夹克，带拉链和可拆卸风帽，适用于冬季户外作业，生产厂家及批号见包装标签。",
}
UCR = "KZ26-LARGE-999"


def items(count: int = 999, language: str = "ru", chars: int = 500) -> list[dict[str, Any]]:
    """Each of them another: 40 tariff codes, some dangerous, each with a value."""
    goods = []
    for number in range(count):
        text = f"{number + 1}. " + WORDS[language] * (chars // len(WORDS[language]) + 1)
        item: dict[str, Any] = {
            "hs": f"{620100 + number % 40:06}",
            "description": text[:chars],
            "mass_g": 10_000 + number,
            "packages": 1,
            "value": {"amount": 100 * number, "currency": "CNY"},
        }
        if number % 100 == 7:
            item["dangerous"] = {"un": "3481", "class": "9"}
        goods.append(item)
    return goods


def content(**more: Any) -> dict[str, Any]:
    return c.content(gross_mass_g=20_000_000, goods=items(**more))


def salts(start: int = 0) -> Any:
    """Bytes that are never the same twice, for tests."""
    counter = itertools.count(start)
    return lambda size: next(counter).to_bytes(size, "big")
