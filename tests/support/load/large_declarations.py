"""Declarations of about 25 kB, the load that fills a slow link."""

import base64
from hashlib import shake_256
from typing import Any

ITEMS = 99
DESCRIPTION_BYTES = 176


def large_lodging(number: int, home: str, partner: str) -> tuple[str, dict[str, Any]]:
    """Return the UCR and the payload of a `declaration.lodge`.

    The descriptions are random, so they compress far worse than real ones: by about a fifth.
    """
    here, there = home[:2].upper(), partner[:2].upper()
    goods = []
    for item in range(ITEMS):
        noise = shake_256(f"{home} {number} {item}".encode()).digest(DESCRIPTION_BYTES)
        goods.append({"hs": "100199", "description": base64.b85encode(noise).decode(), "mass_g": 100_000})
    content = {
        "consignor": "Grain House LLP",
        "consignee": "Northern Trade Co",
        "origin": here,
        "destination": there,
        "gross_mass_g": 33_000_000,
        "goods": goods,
        "containers": [],
    }
    return f"26{here}BULK/{number:08}", {"home": home, "partner": partner, "content": content}
