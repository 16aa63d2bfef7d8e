"""Parses the body of a device's message: JSON or XML, alone or in a multipart form. Functions raise Unreadable."""

import json
import re
from collections.abc import Sequence
from email.parser import BytesParser
from typing import Any
from xml.etree import ElementTree

from comity._api.bridge.report import Unreadable, decode_as
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.xml_encoding import xml_to_utf8

MAX_ELEMENTS = 250_000
JPEG_START = b"\xff\xd8"
_match_boundary = re.compile(rb"\s*--([ -!#-~]{1,70})\r?\n").match
_declares_encoding = re.compile(rb"\s*<\?xml[^>]{0,100}encoding").match


def multipart_parts(payload: bytes) -> list[tuple[str, bytes]]:
    """Return each part's Content-Disposition and content. The boundary is taken from the body: MQTT has no headers."""
    boundary = _match_boundary(payload)
    if boundary is None:
        return [("", payload)]
    header = b'Content-Type: multipart/form-data; boundary="%s"\r\n\r\n' % boundary[1].rstrip()
    try:
        message = BytesParser().parsebytes(header + payload)
        contents = [(str(part["Content-Disposition"]), part.get_payload(decode=True)) for part in message.walk()]
    except RecursionError:
        raise Unreadable("has too many nested parts") from None
    if any(type(defect).__name__ == "CloseBoundaryNotFoundDefect" for defect in message.defects):
        # The last part may be cut off, and half a photo is no evidence.
        contents = [each for each in contents if not _is_cut_picture(each[1])]
    return [(name, content) for name, content in contents if isinstance(content, bytes) and content]


def _is_cut_picture(content: object) -> bool:
    return isinstance(content, bytes) and content.startswith(JPEG_START) and not content.rstrip().endswith(b"\xff\xd9")


def parse_xml(document: bytes | str, advice: str = "") -> ElementTree.Element:
    try:
        text = xml_to_utf8(document.strip()).decode() if isinstance(document, bytes) else document
        if "<!DOCTYPE" in text:
            raise Unreadable("has a document type declaration, which is not allowed")
        return ElementTree.fromstring(text)
    except (UnparsableInput, ElementTree.ParseError, UnicodeError) as error:
        raise Unreadable(f"is not valid XML ({error}){advice}") from error


def parse_tree(document: bytes, encodings: Sequence[str]) -> Any:
    """Return JSON or XML as dictionaries, lists and values. An attribute is `@name`, and an element's text `#text`."""
    if sum(map(document.count, b"<,[{")) > MAX_ELEMENTS:
        raise Unreadable(f"has more than {MAX_ELEMENTS} elements")
    text = document if not encodings and _declares_encoding(document) else decode_as(document, encodings)
    try:
        if isinstance(text, bytes) or text.startswith("<"):
            root = parse_xml(text)
            return {_local_name(root.tag): _tree_of(root)}
        return json.loads(text, strict=False, object_pairs_hook=_with_repeated_keys)
    except (ValueError, RecursionError) as error:
        raise Unreadable("is neither valid JSON nor XML") from error


def _with_repeated_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """A repeated key gives a list, as a repeated element does. Otherwise a later `intact` would hide a `broken`."""
    values: dict[str, list[Any]] = {}
    for name, value in pairs:
        values.setdefault(name, []).append(value)
    return {name: each[0] if len(each) == 1 else each for name, each in values.items()}


def _local_name(name: str) -> str:
    return name.rpartition("}")[2]


def _tree_of(element: ElementTree.Element) -> dict[str, Any]:
    tree: dict[str, Any] = {f"@{_local_name(name)}": value for name, value in element.attrib.items()}
    for child in element:
        tree.setdefault(_local_name(child.tag), []).append(_tree_of(child))
    return tree if len(element) else tree | {"#text": element.text or ""}
