"""Reads a validator's small stored records, each of which is a few named values in canonical CBOR.

A record of an unexpected shape stops the validator; nothing is guessed.
"""

from typing import Any

from comity._ledger import cbor
from comity._ledger.errors import Malformed, UnknownDurableState


def read_small_record(data: bytes, what: str, max_bytes: int, **types: type) -> dict[str, Any]:
    """Decode a record into its values by name. Raises UnknownDurableState unless it has exactly the fields in
    `types`.
    """
    try:
        value = cbor.decode(data, max_bytes=max_bytes)
    except Malformed as error:
        raise UnknownDurableState(f"{what} cannot be read: {error}") from error
    if isinstance(value, dict) and value.keys() == types.keys():
        found = {name: value[name] for name in types}
        if all(isinstance(found[name], kind) for name, kind in types.items()):
            return found
    raise UnknownDurableState(f"{what} cannot be read: wrong shape")
