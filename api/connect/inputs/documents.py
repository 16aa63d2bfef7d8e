"""Recognises an incoming message by its content, and reads it. Nothing here looks at the ledger.

## To the ledger

An input recognises each message by its content:

- An export in R.055, `DecMessage` or WCO XML becomes a declaration, sealed as by `comity import`. The trader remains
  the declarant, even if a `customs.system` lodges it.
- A goods list as a workbook or CSV becomes a declaration too, with [the saved
  answers](docs/reference/spreadsheets.md#the-next-consignment).
- An import declaration, or one of China's receipts, becomes [the import's
  steps](docs/reference/national-formats.md#record-the-import), and then the statements of the receipt's code.
- A decision in your system's own format is read with the input's `paths`. The table `codes` says which statements its
  code stands for. Any further value that `paths` reads goes into the statement's field of the same name, where it is
  **readable for ever**.
- `{"id": "7", "kind": "declaration.release", "subject": UCR, "payload": {}}` becomes that statement. `code` may replace
  `kind`, and `reference` may replace `subject`.

JSON must be in UTF-8, and XML in the encoding that it declares. CSV follows the input's
[`encoding`](docs/reference/spreadsheets.md#encodings).

The log names the UCR of each message that led to a statement.
"""

import base64
import codecs
import json
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any, cast

from comity._api.connect.config import FIELD_NAMES, Input
from comity._api.connect.errors import BadMessageError
from comity._api.connect.redaction import refusal_text, without_values
from comity._api.documents.formats import registry, xml
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError, MissingExtraError
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity._api.documents.formats.questions import with_encoding
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.saved import load_saved
from comity._api.documents.inbound.inputs import DeclarationFile, ReceiptFile, read_input
from comity._api.protocol.payload_json import payload_from_json
from comity._ledger.parsing.json_text import MAX_JSON_VALUES, JsonText, is_money_field, value_count
from comity._ledger.parsing.text import UnparsableInput, decode_text

MAX_DECISION_BYTES = 1024 * 1024
_MEMBERS = ("id", "kind", "code", "subject", "reference", "payload")
_PREFIX = re.compile(r"[^/@:]+:")


@dataclass(frozen=True, slots=True)
class Decision:
    """A statement by its `kind`, or a `code` that stands for some. `values` are for their payloads.

    Its record is `subject`, or the one that `reference` or the value `number` leads to.
    """

    kind: str = ""
    code: str = ""
    subject: str = ""
    reference: str = ""
    id: str = ""
    values: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Export:
    """A declaration to lodge. It is read when the network is known.

    A re-export may send the partner's goods back, so it also has its reading `as_import`.
    """

    file: InputFile
    as_import: DeclarationFile | None = None


Document = Decision | Export | DeclarationFile | ReceiptFile


def _looks_like_json(data: bytes) -> bool:
    return data[:256].removeprefix(codecs.BOM_UTF8).lstrip()[:1] in (b"{", b"[")


def is_incomplete(data: bytes) -> bool:
    """Return whether this may be the beginning of a message that is still being written."""
    if len(data) > MAX_FILE_BYTES or (_looks_like_json(data) and value_count(data) > MAX_JSON_VALUES):
        return False
    try:
        if _looks_like_json(data):
            json.loads(decode_text(data))
        elif xml.looks_like_xml(data):
            xml.parse(data, Report())
        else:
            return not decode_text(data[:64].rstrip(b"\x00")).strip()
    except FormatError as error:
        return error.code != "too_large"
    except ValueError, RecursionError:
        return _looks_like_json(data) or len(data) < 4
    return False


def _parse_message(data: bytes) -> Any:
    """Parse a JSON message, whose amounts may follow the sender's rules. `_check_money` applies ours."""
    return JsonText(data, is_money=lambda _: False).value


def _check_money(data: bytes, paths: Iterable[str]) -> None:
    """Raise UnparsableInput if an amount below one of these paths of a message, or of its `data`, has a point."""
    members = [path.strip("/").replace("/", ".") for path in paths]
    prefixes = tuple(f"{parent}{member}." for member in members for parent in ("", "data."))
    JsonText(data, is_money=lambda path: path.startswith(prefixes) and is_money_field(path))


def canonical_form(data: bytes) -> bytes:
    """Return the same bytes for a message with any line ends, indentation, order of members or XML encoding."""
    with suppress(FormatError, UnparsableInput, ValueError):
        if _looks_like_json(data):
            return json.dumps(_parse_message(data), sort_keys=True, default=repr).encode()
        if xml.looks_like_xml(data):
            outline = [
                (each.name, each.text, sorted((one.name, one.text) for one in each.attributes), len(each.children))
                for each in xml.parse(data, Report()).walk()
            ]
            return json.dumps(outline).encode()
    return data.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")


def open_event(data: bytes) -> tuple[str, bytes]:
    """Return the source and id of a structured CloudEvent, if this is one, and the message to read.

    Data in JSON stay in their event. Raises BadMessageError.
    """
    event = None
    with suppress(UnparsableInput, ValueError):  # reading the message reports it
        event = _parse_message(data) if _looks_like_json(data) else None
    if not isinstance(event, dict) or "specversion" not in event:
        return "", data
    if event.get("data_base64") is not None:
        try:
            data = base64.b64decode("".join(str(event["data_base64"]).split()), validate=True)
        except ValueError as error:
            raise BadMessageError(f"data_base64: expected base64: {error}") from error
    elif isinstance(event.get("data"), str):
        data = event["data"].encode(errors="replace")
    return _event_id(event), data


def _event_id(event: Mapping[str, Any]) -> str:
    return "" if event.get("id") in (None, "") else f"{event.get('source')} {event['id']}"


def read_documents(source: Input, name: str, data: bytes, tables: CodeTables) -> list[Document]:
    """Return what a message has: usually one document. Raises BadMessageError."""
    file = InputFile(data, name)
    try:
        if _looks_like_json(data):
            return [_json_decision(source, data)]
        if registry.receipt_form(file):
            return list(read_input(file, ReadOptions(tables)))
        if source.paths and xml.looks_like_xml(data) and not _is_declaration(file):
            root = xml.parse(data, Report())
            return [_mapped_decision(source, {name: _xml_value(root, path) for name, path in source.paths.items()})]
        report = Report()
        found, declaration = registry.read(file, read_options(source, tables), report)
        if declaration.direction == "import":
            return [_import_declaration(file, tables)]
        if found.read_procedure and found.read_procedure(declaration, report, tables).is_re_export:
            return [Export(file, _import_declaration(file, tables))]
    except MissingExtraError:
        raise
    except FormatError as error:
        raise BadMessageError(refusal_text(error)) from error
    except (UnparsableInput, ValueError) as error:
        raise BadMessageError(without_values(str(error))) from error
    return [Export(file)]


def _import_declaration(file: InputFile, tables: CodeTables) -> DeclarationFile:
    (declared,) = read_input(file, ReadOptions(tables))
    return replace(cast(DeclarationFile, declared), references=references_in(file))


def read_options(source: Input, tables: CodeTables) -> ReadOptions:
    """The saved answers are read for each message, so that a new answer applies without a restart."""
    saved = load_saved(source.mappings) if source.mappings else ()
    return ReadOptions(tables, with_encoding({}, source.encoding), saved=saved)


def _is_declaration(file: InputFile) -> bool:
    return any(each.detect(file) for each in registry.formats().values())


def references_in(file: InputFile) -> frozenset[str]:
    """Return the ids by which answers name a national declaration before it has a customs number."""
    if not file.xml_outline:
        return frozenset()
    for each in registry.formats().values():
        if each.receipts and each.detect(file):
            return each.receipts.references(file)
    ids = (each.text for each in xml.parse(file.data, Report()).walk() if each.name == "EDocId" and each.text)
    return frozenset(islice(ids, 1))


def _json_decision(source: Input, data: bytes) -> Decision:
    if len(data) > MAX_DECISION_BYTES:
        raise BadMessageError(f"too large: expected JSON of at most {MAX_DECISION_BYTES} bytes")
    document = _parse_message(data)
    if isinstance(document, dict) and "specversion" in document and isinstance(document.get("data"), dict):
        identity = {"id": event_id} if (event_id := _event_id(document)) else {}
        document = identity | _without_nulls(document["data"])
    if not isinstance(document, dict):
        raise BadMessageError("expected one JSON object, got a list: send each decision as a message of its own")
    if source.paths and (code := source.paths.get("code")) and _json_value(document, code) is not None:
        _check_money(data, (path for name, path in source.paths.items() if name not in _MEMBERS))
        return _mapped_decision(source, {name: _json_value(document, path) for name, path in source.paths.items()})
    _check_money(data, ["payload"])
    document = _without_nulls(document)
    if unknown := sorted(document.keys() - set(_MEMBERS)):
        raise BadMessageError(f"expected only the members {', '.join(_MEMBERS)}, got {unknown[0]!r:.60}")
    values = payload_from_json(document.pop("payload", {}), "payload")
    if not isinstance(values, dict):
        raise BadMessageError("payload: expected an object")
    decision = Decision(**{name: _text(name, value) for name, value in document.items()}, values=_without_nulls(values))
    if bool(decision.kind) == bool(decision.code):
        raise BadMessageError("expected either kind, such as declaration.release, or code")
    if decision.code and (unknown := sorted(decision.values.keys() - FIELD_NAMES - {"latest"})):
        # A code takes only the fields of its statements, so a misspelt one would give way to a default.
        raise BadMessageError(f"payload: no statement has the field {unknown[0]!r:.60}")
    return decision


def _without_nulls(members: dict[str, Any]) -> dict[str, Any]:
    """Many serialisers write null for a member that was not set."""
    return {name: value for name, value in members.items() if value is not None}


def _text(name: str, value: Any) -> str:
    if isinstance(value, bool) or not isinstance(value, str | int):
        raise BadMessageError(f"{name}: expected text, got {value!r:.60}")
    return str(value).strip()


def _mapped_decision(source: Input, found: Mapping[str, Any]) -> Decision:
    values = {name: value for name, value in found.items() if value not in (None, "")}
    if "code" not in values:
        raise BadMessageError(f"expected a declaration, a receipt, or a decision with a code at {source.paths['code']}")
    named = {name: _text(name, values.pop(name)) for name in _MEMBERS if name in values}
    return Decision(**named, values=values)


def _xml_value(root: xml.Element, path: str) -> str | None:
    """Return the text at a path such as `Head/Code`, `Head/@code` or `/Root/ns:Head/Code`. Prefixes are ignored."""
    steps, _, attribute = _PREFIX.sub("", path).partition("@")
    names = [name for name in steps.split("/") if name]
    if path.startswith("/") and names and names.pop(0) != root.name:
        return None  # another kind of message, which may quote a decision
    elements = root.find_all("/".join(names)) if names else [root]
    if len(elements) > 1:
        raise BadMessageError(f"{path}: expected one value, got {len(elements)}: send one decision in each message")
    if not elements:
        return None
    return elements[0].attribute(attribute).text if attribute else elements[0].text


def _json_value(document: Any, path: str) -> Any:
    for name in path.strip("/").split("/"):
        document = document.get(name) if isinstance(document, dict) else None
    return document
