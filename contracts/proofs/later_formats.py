"""Finds what can be checked in a file whose tag names a later format. `api/verify/later_formats.js` does the same.

Nobody signs a tag, so the file is checked as the nearest known format, without the members that were appended. An
edited tag thus hides no failure. A later format must keep the known members, or older verifiers call it invalid.

The browser takes no evidence or disclosures. The format of a pass is signed, so `crossing_pass` reads that itself.
"""

import re
from typing import Any

from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.proofs.journey.file import MAX_JOURNEY_BYTES
from comity._contracts.proofs.verifier_types import CheckList, Verification
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed

# For each family of files, the newest version that has each number of members.
_VERSIONS = {"crossing": {6: 1, 7: 2, 8: 7}, "status": {7: 1}, "journey": {2: 1}}
_TAG = re.compile(r"comity\.(crossing|status|journey)\.v([1-9][0-9]{0,3})")
_LATER_PROOF = re.compile(rb"c2sp\.org/tlog-proof@v(?!1\n)[1-9][0-9]{0,3}\n")
_LATER_EVIDENCE = re.compile(r"comity\.evidence\.v(?!1$)[1-9][0-9]{0,3}")
_EVIDENCE_MEMBERS = ("claim", "heads", "prefix_root", "path", "key")
# An array of at least four, its format, and the start of a statement as a byte string.
_DISCLOSURE = re.compile(rb"[\x84-\x97]([\x01-\x17]|\x18.)(\x58.|\x59..)\xd2\x84", re.DOTALL)
_DISCLOSURE_VERSIONS = {4: 1, 5: 2}


def not_verified(part: Verification) -> Verification:
    """Keep only the checks of the known part: the rest of the file may change what that part means."""
    checks = CheckList()
    checks.made += part.checks
    checks.not_reached("format", "a later release")
    assessment = Assessment(authentic=False, later_format=part.holds)
    return Verification(part.kind, checks.made, part.not_checked, assessment=assessment)


def known_part(data: bytes, *, is_leg: bool = False) -> bytes | None:
    """Return the file in a known format if it claims a later one, and otherwise None."""
    try:
        if data[2:9] == b"comity." and 0x80 < data[0] < 0x98:
            return _known_array(decode(data, max_bytes=MAX_JOURNEY_BYTES), is_leg)
        if _DISCLOSURE.match(data):
            return _known_disclosure(decode(data, max_bytes=MAX_JOURNEY_BYTES))
        if b"\xa3" <= data[:1] <= b"\xb7" and b"comity.evidence.v" in data:
            return _known_evidence(decode(data, max_bytes=MAX_JOURNEY_BYTES))
    except Malformed:
        return None
    return _known_proof(data)


def _known_proof(data: bytes) -> bytes | None:
    header = _LATER_PROOF.match(data)
    return b"c2sp.org/tlog-proof@v1\n" + data[header.end() :] if header else None


def _known_evidence(members: Any) -> bytes | None:
    if not isinstance(tag := members.get("type"), str) or not _LATER_EVIDENCE.fullmatch(tag):
        return None
    known = {name: members[name] for name in _EVIDENCE_MEMBERS if name in members}
    return encode({**known, "type": "comity.evidence.v1"})


def _known_disclosure(members: Any) -> bytes | None:
    is_later = members[0] > max(_DISCLOSURE_VERSIONS.values())
    if is_later:
        members = members[: max(_DISCLOSURE_VERSIONS)]
        members[0] = _DISCLOSURE_VERSIONS[len(members)]
    if isinstance(members[2], bytes) and (proof := _known_proof(members[2])):
        members[2], is_later = proof, True
    return encode(members) if is_later else None


def _known_array(members: Any, is_leg: bool) -> bytes | None:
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
