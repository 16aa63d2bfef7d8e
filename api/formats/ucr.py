"""Derives a UCR for a declaration whose format has none, so that importing it twice lodges it once.

The UCR depends on what is declared, not on the file: encoding, wrapper, schema version and the time of saving do not
change it. Prices are left out, because the UCR is open and a hash would confirm a guessed price.

Changing what is hashed here would lodge every earlier file again. A test pins the result.
"""

from __future__ import annotations

import base64
import hashlib
from decimal import Decimal
from typing import Any

from comity.api.formats.model import Declaration, plain
from comity.ledger.cbor import encode

_HASH_CHARS = 20  # 100 bits


def derived_ucrs(declaration: Declaration) -> tuple[str, ...]:
    """Return the UCR to lodge under, and then any other that an earlier file of this declaration would have got.

    The customs number identifies a declaration, even after a correction. A file saved before registration has no
    number yet, and is identified by its parties, transport, documents and goods.
    """
    by_content = _ucr(declaration, "content", _identifying_content(declaration))
    return (_ucr(declaration, "number", declaration.number), by_content) if declaration.number else (by_content,)


def _identifying_content(declaration: Declaration) -> Any:
    items = [
        [
            sorted({item.hs, *item.tariff_codes.values()} - {""}),
            item.description,
            _number(item.net_mass_kg),
            _number(item.gross_mass_kg),
            [_number(quantity.amount) for quantity in item.quantities],
            sorted(item.containers),
        ]
        for item in declaration.items
    ]
    return [
        declaration.direction,
        declaration.consignor.name,
        declaration.consignee.name,
        declaration.dispatch_country,
        declaration.destination_country,
        _number(declaration.gross_mass_kg),
        sorted(vehicle.id for vehicle in declaration.vehicles),
        sorted(declaration.containers),
        sorted({document.number for document in declaration.documents}),
        items,
    ]


def _number(number: Decimal | None) -> str:
    return "" if number is None else plain(number)


def _ucr(declaration: Declaration, basis: str, value: Any) -> str:
    country = declaration.country or declaration.dispatch_country
    digest = hashlib.sha256(encode(("comity.ucr.v1", country, basis, value))).digest()
    prefix = f"{country}-" if len(country) == 2 and country.isascii() and country.isupper() else ""
    return prefix + base64.b32encode(digest).decode()[:_HASH_CHARS]
