"""Released constants and functions that Comity itself does not use."""

from __future__ import annotations

import signal
from typing import Any

STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)

_EXAMPLE_EVENTS = {
    "@context": ["https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld"],
    "type": "EPCISDocument",
    "epcisBody": {"eventList": []},
}
_EXAMPLE_XML = '<?xml version="1.0" encoding="UTF-8"?>\n<md:MetaData xmlns:md="…">…</md:MetaData>\n'
DESCRIBED: dict[str, dict[str, Any]] = {
    "application/vnd.gs1.epcis+json": {"schema": {"type": "object"}, "example": _EXAMPLE_EVENTS},
    "application/ld+json": {"schema": {"type": "object"}, "example": _EXAMPLE_EVENTS},
    "application/xml": {"schema": {"type": "string"}, "example": _EXAMPLE_XML},
}
