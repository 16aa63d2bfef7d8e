"""Finds what can be checked in a file whose tag names a later format. `api/verify/later_formats.js` does the same.

Nobody signs a tag, so the file is checked as the nearest known format, without the members that were appended. An
edited tag thus hides no failure. A later format must keep the known members, or older verifiers call it invalid.
"""

from __future__ import annotations

import re
from typing import Any

from comity.contracts.proofs._journey.file import MAX_JOURNEY_BYTES
from comity.ledger.cbor import decode, encode
from comity.ledger.errors import Malformed

# For each family of files, the newest version that has each number of members.
_VERSIONS = {"crossing": {6: 1, 7: 2, 8: 5}, "status": {7: 1}, "journey": {2: 1}}
_TAG = re.compile(r"comity\.(crossing|status|journey)\.v([1-9][0-9]{0,3})")
_LATER_PROOF = re.compile(rb"c2sp\.org/tlog-proof@v(?!1\n)[1-9][0-9]{0,3}\n")


def known_part(data: bytes, *, is_leg: bool = False) -> bytes | None:
    """Return the file in a known format if it claims a later one, and otherwise None."""
    if header := _LATER_PROOF.match(data):
        return b"c2sp.org/tlog-proof@v1\n" + data[header.end() :]
    if data[2:9] != b"comity." or not 0x80 < data[0] < 0x98:
        return None
    try:
        members: Any = decode(data, max_bytes=MAX_JOURNEY_BYTES)
    except Malformed:
        return None
    if not isinstance(members[0], str) or not (tag := _TAG.fullmatch(members[0])):
        return None
    family, versions = tag[1], _VERSIONS[tag[1]]
    is_later = int(tag[2]) > max(versions.values())
    members = members[: max(versions)] if is_later else members
    if len(members) not in versions:
        return None
    if family == "journey" and not is_leg and isinstance(legs := members[1], list):
        members[1] = [(isinstance(each, bytes) and known_part(each, is_leg=True)) or each for each in legs]
        is_later = is_later or members[1] != legs
    return encode([f"comity.{family}.v{versions[len(members)]}", *members[1:]]) if is_later else None
