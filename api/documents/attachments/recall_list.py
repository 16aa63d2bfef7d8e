"""The file of a recall: its period, and the crossings that the officer has reviewed. It is JSON."""

import json
import re
from typing import NamedTuple

from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn, parse_participant_id
from comity._ledger.errors import Malformed

MAX_RECALL_LIST_BYTES = 4 * 1024 * 1024


class RecallList(NamedTuple):
    signer: str
    kid: str  # empty for all keys
    from_ms: int
    until_ms: int
    chosen: list[str]
    left_out: list[str]  # by the officer; those that the other side had confirmed are not listed
    incomplete: bool  # a record was set aside during the review
    hold: bool = False  # the trucks under way are to be held

    def encode(self) -> bytes:
        return json.dumps(self._asdict(), separators=(",", ":")).encode()


def parse_recall_list(data: bytes) -> RecallList:
    """Raises Malformed."""
    if len(data) > MAX_RECALL_LIST_BYTES:
        raise Malformed("bad_recall_list", f"expected at most {MAX_RECALL_LIST_BYTES} bytes, got {len(data)}")
    try:
        parsed = RecallList(**json.loads(data))
        if tuple(map(type, parsed)) != (str, str, int, int, list, list, bool, bool):
            raise TypeError("a member has the wrong type")
        if not re.fullmatch("[0-9a-fA-F]{0,64}", parsed.kid):
            raise ValueError("kid is not a key's id")
        if not all(0 <= time_ms < 2**63 for time_ms in (parsed.from_ms, parsed.until_ms)):
            raise ValueError("the period is out of range")
        parse_participant_id(parsed.signer)
        for mrn in (*parsed.chosen, *parsed.left_out):
            parse_mrn(str(mrn))
    except (ValueError, TypeError, RecursionError, IdentifierError) as error:
        expected = ", ".join(RecallList._fields)
        raise Malformed("bad_recall_list", f"expected a JSON object with {expected}: {error!s:.120}") from error
    return parsed
