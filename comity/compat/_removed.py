"""Released constants, functions and classes that Comity itself does not use."""

from __future__ import annotations

import signal
from collections.abc import Callable, Generator
from typing import Any

STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)
LARGE_BLOCK_RECORDS = 8
RECENT_READ_BLOCKS = 1000
MAX_LOG_BYTES = 512 * 1024 * 1024
MAX_ROWS_BYTES = 1024 * 1024
CONFIRMED_ATTEMPT_NUMBER = 5
LinkCall = Callable[[Any], Any]
LinkCalls = Generator[LinkCall, Any, bool]
LATER: set[tuple[str, int]] = set()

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


def mass_in(line: bytes, value: str = "Gross") -> int | None:
    """Return the stable gross or net mass in grams from a weighbridge line, or None for any other line."""
    # Imported here so that the other names in this module do not load the bridge.
    from comity._api.bridge.drivers.weighbridge import read_line

    found = read_line(line)
    return found.mass_g if found is not None and found.which in ("", {"Gross": "GS", "Net": "NT"}[value]) else None


def render_api_docs(document: dict[str, Any]) -> str:
    """Return an HTML page that lists the operations of an OpenAPI description."""
    from html import escape

    sections = (
        f"<h2>{method.upper()} {escape(path)}</h2>"
        f"<p>{escape(each.get('summary', ''))}. {escape(each.get('description', ''))}</p>"
        for path, operations in document["paths"].items()
        for method, each in operations.items()
    )
    title = escape(document["info"]["title"])
    return f"<!doctype html><meta charset=utf-8><title>{title}</title><h1>{title}</h1>{''.join(sections)}"


class ReportWords:
    """The texts of the audit's report in one language, by their English wording."""

    def __init__(self, language: str) -> None:
        from comity._api.messages import LANGUAGES, catalogue
        from comity._nodes.cli.archives.report.markup import Texts

        column = LANGUAGES.index(language)
        self._translations = {texts[0]: texts[column] for texts in catalogue("audit").values()} if column else None
        self._texts = Texts(language)

    def __call__(self, english: str, **values: object) -> str:
        return (english if self._translations is None else self._translations[english]).format(**values)

    def check(self, check: Any) -> str:
        """Return what a check verifies, as a sentence."""
        return self._texts.check(check)


def envelope_key_of(policy: bytes, proof: bytes, statement: bytes) -> tuple[str, bytes]:
    """Verify a key publication and return its authority and key. Raises Untrue if it is not proven."""
    from comity._api.documents.attachments.sealing import PUBLISHING_KIND
    from comity._contracts.registry.envelope_keys import X25519_KEY_BYTES
    from comity._ledger.errors import Untrue
    from comity._ledger.tlog.proof_check import check_proof

    report = check_proof(policy, proof, statement)
    if not report.holds or report.statement is None:
        failed = next((f"{c.name}: {c.detail}" for c in report.checks if c.verdict.value != "holds"), "no statement")
        raise Untrue("envelope_key_not_proven", failed)
    if report.pin is not None and (report.checkpoint is None or report.checkpoint.root != report.pin.root):
        # Someone with retired keys could prove their own key in a forged history.
        raise Untrue("envelope_key_not_proven", f"the proof is from an earlier period of keys: {report.pin.told}")
    if report.statement.kind != PUBLISHING_KIND:
        raise Untrue("envelope_key_not_proven", f"expected {PUBLISHING_KIND}, got {report.statement.kind}")
    payload = report.statement.payload
    authority, public = payload.get("authority"), payload.get("key")
    if not isinstance(authority, str) or not isinstance(public, bytes) or len(public) != X25519_KEY_BYTES:
        raise Untrue("envelope_key_not_proven", "the statement names no authority and key")
    return authority, public


def task_of(pending: Any) -> Any:
    """Convert an entry of `pending` to a task. Its role may name several, as in `customs or terminal`."""
    from comity._contracts.kernel.listing import Task
    from comity._contracts.kernel.machine import OFFICER, SYSTEM

    short_names = {"customs": (OFFICER, SYSTEM), "officer": (OFFICER,)}
    roles = tuple(role for name in pending["role"].split(" or ") for role in short_names.get(name, (name,)))
    return Task(pending["event"], pending["by"], roles)
