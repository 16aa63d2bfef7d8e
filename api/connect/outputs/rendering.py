"""Turns an event into the message that an output sends: a CloudEvent, a national draft or a certificate.

## From the ledger

| `format` | message | default `kinds` |
| --- | --- | --- |
| `cloudevents` (default) | a CloudEvent in JSON, of type `comity.KIND` | every statement, `deadline` and `affected` |
| `cn-decmessage`, `eaeu-r055` | the national draft | `declaration.in_force` |
| `crossing` | the verified crossing certificate | `escort.certificate`, `escort.verdict` |

For example, a release arrives as this CloudEvent, which is shortened here:

```json
{
  "specversion": "1.0",
  "id": "...",
  "source": "urn:comity:ledger:...",
  "type": "comity.declaration.release",
  "subject": "WHEAT-3",
  "time": "2026-11-16T08:30:00.000Z",
  "sequence": "000000000412-0000",
  "partitionkey": "declaration/WHEAT-3",
  "datacontenttype": "application/json",
  "data": {"kind": "declaration.release", "subject": "WHEAT-3", "index": 412, "state": "released"}
}
```

A CloudEvent's `data` has `version`, `state`, `previous_state`, the `record`, and the `statement` with its payload. For
a declaration it also has a `reference` to the version, and `content`, `amendment` or `figures` with their `fields`.
Each of those three has a `status`, which says whether its private fields are readable: `open`, `opened`,
`opened_by_gateway` or `sealed`. Set `open = false` on the output to leave the content out. If the encrypted fields are
still being copied from the other side, the message waits for them.

For drafts, `profiles` names a folder of [importers'
profiles](docs/reference/national-formats.md#the-importers-profile). The consignee's profile completes the draft. An XML
comment at the end lists each value's source, and what is still missing. The folder is read for each draft, and drafts
wait while a profile has an error.
"""

import base64
import datetime
import json
import re
from typing import Any

from comity._api.client.errors import NotFound
from comity._api.connect.config import CERTIFICATE_FILE, CLOUDEVENTS, Output
from comity._api.connect.content import ContentOpener, OpenedContent
from comity._api.connect.dead_letters import plain_file_name
from comity._api.connect.errors import BadMessageError, NotTakenError, NotYetError, ObsoleteError
from comity._api.connect.followers.events import CERTIFICATE, RecordEvent
from comity._api.connect.ledger import Ledger
from comity._api.connect.message import CLOUDEVENTS_MEDIA_TYPE, Message
from comity._api.connect.outputs.verdicts import SentVerdicts, streamed_verdict
from comity._api.documents.certificates.builder import verified_report
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.exporting import check_profiles, export_draft
from comity._api.documents.formats.interface import DeclarationDraft, WriteOptions
from comity._api.documents.formats.profile_file import load_profiles
from comity._api.documents.formats.profiles.profile import Profile
from comity._api.documents.inbound.versions import version_reference
from comity._api.protocol.payload_json import as_json
from comity._contracts.catalogue import read_record
from comity._contracts.escort.record import DISCHARGED
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import MEDIA_TYPE as CERTIFICATE_MEDIA_TYPE
from comity._contracts.queries.endings import VERDICT
from comity._ledger.statement import parse_statement

_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)


def _time(event: RecordEvent) -> datetime.datetime:
    return _EPOCH + datetime.timedelta(milliseconds=event.time_ms)


def file_name(event: RecordEvent, message_format: str) -> str:
    suffix = {CLOUDEVENTS: "json", CERTIFICATE_FILE: "crossing"}.get(message_format, f"v{event.version}.xml")
    return plain_file_name(f"{event.sequence}-{event.kind}-{event.subject[:80]}.{suffix}")


def output_profiles(output: Output) -> tuple[Profile, ...]:
    """Return the profiles as they are now. Raises FormatError."""
    profiles = () if output.profiles is None else load_profiles(output.profiles)
    check_profiles(output.format, profiles)
    return profiles


def _sources_comment(draft: DeclarationDraft) -> bytes:
    """A draft travels alone, so an XML comment says where its values came from and what it still lacks."""
    lines = [f"note: {note}" for note in draft.notes]
    lines += (f"filled {each.element}: {each.source}" for each in draft.filled)
    lines += (f"supply {each.element}: {each.what}" for each in draft.missing)
    text = "\n".join("".join(char if char.isprintable() else " " for char in line) for line in lines)
    return f"<!--\n{re.sub('-(?=-)', '- ', text)}\n-->\n".encode()


class Renderer:
    """Converts an event to an output's message. Raises the errors of `errors`, and the client's errors."""

    def __init__(
        self, output: Output, ledger: Ledger, opener: ContentOpener, tables: CodeTables, sent: SentVerdicts
    ) -> None:
        self._sent = sent
        self._output = output
        self._ledger = ledger
        self._opener = opener
        self._tables = tables

    def render(self, event: RecordEvent) -> Message:
        if self._output.format == CLOUDEVENTS:
            return self._cloud_event(event, self._data(event) | self._fetched(event))
        if self._output.format == CERTIFICATE_FILE:
            return self._message(event, CERTIFICATE_FILE, CERTIFICATE_MEDIA_TYPE, self._certificate(event)[0])
        return self._draft(event)

    def forget(self) -> None:
        self._opener.forget()

    def unopened(self, event: RecordEvent) -> Message:
        """Return the event as a CloudEvent with only what the ledger has, for a dead letter."""
        return self._cloud_event(event, self._data(event))

    def _message(self, event: RecordEvent, message_format: str, media_type: str, body: bytes) -> Message:
        return Message(self._attributes(event), file_name(event, message_format), media_type, body)

    def _attributes(self, event: RecordEvent) -> dict[str, str]:
        return {
            "specversion": "1.0",
            "id": event.id,
            "source": f"urn:comity:ledger:{self._ledger.genesis_sha256.hex()}",
            "type": f"comity.{event.kind}",
            "subject": event.subject,
            "time": _time(event).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
            "sequence": event.sequence,
            "partitionkey": event.key,
        }

    def _cloud_event(self, event: RecordEvent, data: dict[str, Any]) -> Message:
        document = {**self._attributes(event), "datacontenttype": "application/json", "data": data}
        body = json.dumps(document, ensure_ascii=False, separators=(",", ":")).encode()
        return self._message(event, CLOUDEVENTS, CLOUDEVENTS_MEDIA_TYPE, body)

    def _data(self, event: RecordEvent) -> dict[str, Any]:
        data: dict[str, Any] = {
            "kind": event.kind,
            "subject": event.subject,
            "index": event.index,
            "version": event.version,
            "state": event.state,
            "previous_state": event.previous_state,
            "states": event.states,
            "statement": None,
            "record": None,
            "record_as_of": event.index if event.record_size is None else event.record_size - 1,
        }
        if event.statement is not None:
            signed = parse_statement(event.statement)
            data["statement"] = {
                "id": signed.id_hex,
                "kind": signed.kind,
                "issuer": signed.iss,
                "payload": as_json(signed.payload),
                "cose": base64.b64encode(signed.raw).decode(),
            }
        if event.record is not None:
            record_type, record = read_record(event.contract, event.record)
            data["record"] = record_type.view(record)
        if event.contract == "declaration" and event.version is not None:
            data["reference"] = str(version_reference(event.subject, event.version))
        return data

    def _fetched(self, event: RecordEvent) -> dict[str, Any]:
        if event.kind in (CERTIFICATE, VERDICT):
            certificate, in_order = self._certificate(event)
            return {"in_order": in_order, "certificate": base64.b64encode(certificate).decode()}
        if event.contract != "declaration" or not self._output.opens:
            return {}
        parts = {"content": self._content(event)}
        if event.statement is not None and (signed := parse_statement(event.statement)).sub == event.subject:
            payload: Any = signed.payload
            if signed.kind == "declaration.request_amendment":
                parts["amendment"] = self._opener.open(event.subject, payload["content"], signed.id)
            if "figures" in payload:
                parts["figures"] = self._opener.open(event.subject, payload["figures"], signed.id, figures=True)
        return {
            name: {"status": part.status, "note": part.note or None, "fields": as_json(part.content)}
            for name, part in parts.items()
            if part is not None
        }

    def _content(self, event: RecordEvent) -> OpenedContent | None:
        """Return the content of the event's version, or None if this participant never saw it."""
        if event.content_statement is not None:
            signed: Any = parse_statement(event.content_statement)
            return self._opener.open(event.subject, signed.payload["content"], signed.id)
        record = None if event.record is None else read_record("declaration", event.record)[1]
        if record is None or event.version not in (None, record.version):
            return None
        return self._opener.open(event.subject, record.content.payload(), record.content_statement)

    def _draft(self, event: RecordEvent) -> Message:
        opened, name = self._content(event), self._output.format
        if opened is None or opened.status == "sealed":
            # A draft cannot say that its prices are missing, and could be taken for complete.
            reason = "it is not visible to this participant" if opened is None else opened.note
            raise BadMessageError(f"the content cannot be opened for a draft: {reason}")
        reference = None if event.version is None else version_reference(event.subject, event.version)
        options = WriteOptions(self._tables, created=_time(event), reference=reference, profiles=self._profiles())
        try:
            draft = export_draft(name, event.subject, opened.content, options)
        except FormatError as error:
            raise BadMessageError(str(error)) from error
        body = draft.content + (_sources_comment(draft) if self._output.profiles else b"")
        return self._message(event, name, draft.media_type, body)

    def _profiles(self) -> tuple[Profile, ...]:
        try:
            return output_profiles(self._output)
        except FormatError as error:
            # A draft without the profile's values would be typed by hand, so it waits for the correction.
            raise NotTakenError(f"a profile must be corrected: {error}") from error

    def _certificate(self, event: RecordEvent) -> tuple[bytes, str]:
        """Return the verified certificate with its verdict."""
        if event.kind == VERDICT:  # most events of a lot change nothing, and need no certificate
            self._require_news(event, streamed_verdict(event), event.state)
        try:
            raw = self._ledger.client.certificate(event.subject)
        except NotFound as error:
            raise NotYetError(f"the gateway gives no certificate: {error.detail}") from error
        report = self._ledger.verified(lambda: verified_report(self._ledger.trust, raw))
        if report.checkpoint is None or report.checkpoint.size <= event.index:
            raise NotYetError("the gateway's certificate is from before this event")
        in_order = assess_certificate(report).in_order
        if event.kind == VERDICT:
            self._require_news(event, in_order, report.state)
        elif report.state != DISCHARGED:
            self._sent.note_first(event, in_order)
            raise ObsoleteError(f"the movement is {report.state} again; its next discharge brings a certificate")
        self._sent.note(event, in_order)
        return raw, in_order

    def _require_news(self, event: RecordEvent, in_order: str, state: str | None) -> None:
        if not self._sent.is_news(event, in_order, state):
            raise ObsoleteError("the verdict has not changed")
