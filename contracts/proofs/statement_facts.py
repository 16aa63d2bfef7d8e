"""What the proof of one statement shows: who signed what, and when. `api/verify/payload_text.js` has the same lines."""

import json
import re
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from comity._contracts.kernel.plain_view import plain_json_view
from comity._ledger.safe_text import escape_controls

if TYPE_CHECKING:
    from comity._ledger.statement import Statement

# The Hangul fillers and the empty Braille pattern are no spaces to Unicode, but look like them.
_UNUSUAL_SPACE = re.compile(r"[^\S ]|[\u115f\u1160\u2800\u3164\uffa0]")


def statement_facts(statement: Statement) -> dict[str, Any]:
    return {
        "id": statement.id_hex,
        "kind": statement.kind,
        "issuer": statement.iss,
        "subject": statement.sub,
        "iat_s": statement.iat_s,
        "payload": plain_json_view(dict(statement.payload)),
    }


def payload_lines(payload: Mapping[str, Any]) -> list[str]:
    """Return one line of JSON for each field, so that a signer's text stays within its quotes and on its line."""
    return [f"{_quoted(name)}: {_quoted(value)}" for name, value in payload.items()]


def _quoted(value: object) -> str:
    text = escape_controls(json.dumps(value, ensure_ascii=False))
    # A run of spaces could push the rest of a text to where the next line of a terminal begins.
    return _UNUSUAL_SPACE.sub(lambda found: f"\\u{ord(found[0]):04x}", text).replace("  ", " \\u0020")
