"""Derives a UCR for a declaration whose format has none, so that importing it twice lodges it once.

Changing what is hashed here would lodge every earlier file again. A test pins the result.

### The derived UCR

If you give no `--ucr`, Comity derives the unique consignment reference (UCR) from the file's customs number, or from a
spreadsheet's seller and invoice. If there are none, it uses the parties, transport, documents and goods. So the UCR
stays the same if a price changes, or if the file is saved again in another encoding, wrapper or schema version.

A file without a customs number therefore gets another UCR when you change its goods, or add a customs number. To amend
a declaration, you need `--ucr` only if you chose its UCR yourself, or if the command cannot tell which one you mean.

Everybody who has goods on the same truck can read the UCR. If it were a plain hash, they could work out the customs
number, confirm guessed names, or lodge under it first. So the hash includes a secret, from your signing key or, in the
console, from the gateway. Without `--key`, the report shows a UCR without that secret: do not lodge under it.

A colleague with another key derives another UCR from the same file. Online, the command still finds that declaration if
you may read it and its gross mass is the same. Offline it cannot, so sign offline only what you know to be new.
"""

import base64
import hashlib
import hmac
import re
from dataclasses import replace
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.model import INVOICE, Declaration, plain
from comity._api.documents.formats.names import number_key, plain_key
from comity._ledger.algorithms import PrivateKey
from comity._ledger.cbor import encode
from comity._ledger.errors import Misuse

_HASH_CHARS = 20  # 100 bits
# A keyed UCR ends with a tag by which the holder of the secret recognises its own.
_TAG_CHARS = 6
_KEYED = re.compile(rf"(?:[A-Z]{{2}}-)?[A-Z2-7]{{{_HASH_CHARS + _TAG_CHARS}}}")
# Release 0.3.0 dropped an R.055's quantities in these units.
_UNITS_SINCE_0_4 = frozenset({"DTN", "LEF", "LM", "NMP", "SET"})


def derived_ucrs(declaration: Declaration) -> tuple[str, ...]:
    """Return the unkeyed UCR, and then any other that an earlier file of this declaration would have got.

    The customs number identifies a declaration, even after a correction. A file saved before registration has no
    number yet, and is identified by its parties, transport, documents and goods.
    """
    by_content = _ucr(declaration, "content", _identifying_content(declaration))
    return (_ucr(declaration, "number", declaration.number), by_content) if declaration.number else (by_content,)


def invoice_ucrs(declaration: Declaration) -> tuple[str, ...]:
    """Return the unkeyed UCR of a sheet that names its invoice. Neither the truck nor the goods change it."""
    # Some suppliers count from 1 again each year.
    invoices = [
        [number_key(each.number), each.date and each.date.year]
        for each in declaration.documents
        if each.kind == INVOICE
    ]
    basis = [plain_key(declaration.consignor.name), sorted(invoices, key=str)]
    return (_ucr(declaration, "invoice", basis),) if invoices else ()


def _keyed(ucr: str, secret: bytes, purpose: str = "ucr") -> str:
    body = "".join(re.findall("^[A-Z]{2}-", ucr)) + _mac(secret, purpose, ucr)[:_HASH_CHARS]
    return body + _mac(secret, "tag", body)[:_TAG_CHARS]


def successor(ucr: str, secret: bytes) -> str:
    """Return the UCR to use if this one is taken: by a rejected declaration, or by another consignment."""
    return _keyed(ucr, secret, "successor")


def keyed_ucrs(own: tuple[str, ...], declaration: Declaration, secret: bytes) -> tuple[str, ...]:
    """Return the UCR to lodge under, and then all others under which this secret or release 0.3.0 may have lodged.

    `own` are the unkeyed UCRs of today, and `declaration` is the file as earlier releases read it.
    """
    unkeyed = derived_ucrs(declaration)
    keyed = [_keyed(ucr, secret) for ucr in (*own, *unkeyed)]
    items = [
        replace(item, quantities=[each for each in item.quantities if each.unit not in _UNITS_SINCE_0_4])
        for item in declaration.items
    ]
    return tuple(dict.fromkeys((*keyed, *unkeyed, *derived_ucrs(replace(declaration, items=items)))))


def is_of_another_secret(ucr: str, secret: bytes) -> bool:
    """Return whether a UCR has the form of a keyed one, and was not derived with this secret."""
    return bool(_KEYED.fullmatch(ucr)) and ucr[-_TAG_CHARS:] != _mac(secret, "tag", ucr[:-_TAG_CHARS])[:_TAG_CHARS]


def secret_of(key: PrivateKey) -> bytes:
    """Return the secret of a signing key. A token's ECDSA key gives another each time; fingerprints make up for it."""
    try:
        material = key.to_pem()
    except Misuse:
        material = key.sign(b"comity.ucr.secret.v1")
    return hmac.digest(material, b"comity.ucr.secret.v1", "sha256")


def _mac(secret: bytes, purpose: str, text: str) -> str:
    return base64.b32encode(hmac.digest(secret, encode(("comity.ucr.v2", purpose, text)), "sha256")).decode()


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
