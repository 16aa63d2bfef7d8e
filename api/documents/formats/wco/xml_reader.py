"""Parses an untrusted WCO Data Model XML document (XML 1.0, Namespaces in XML 1.0).

The result is a tree of elements with their paths, lines and columns. The only error is `XmlRefused`, with position and
reason. A document type declaration is refused before anything in it takes effect, so no entity is expanded and nothing
outside the document is fetched. Elements of other namespaces (which XInclude needs) and processing instructions are
refused too. Size, depth and the numbers of elements and attributes are limited while parsing.

Malformed XML is never repaired, because a guess, such as where a comment ends, could change what is declared. It uses
Python's expat, which has a smaller attack surface than lxml. This module does not interpret elements or validate
against a schema.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any
from xml.parsers import expat

from comity._api.messages import Message, located
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.xml_encoding import xml_to_utf8

METADATA_NAMESPACE = "urn:wco:datamodel:WCO:DocumentMetaData-DMS:2"
DECLARATION_NAMESPACE = "urn:wco:datamodel:WCO:DEC-DMS:2"
TYPES_NAMESPACE = "urn:wco:datamodel:WCO:Declaration_DS:DMS:2"  # used by the children of date elements
NAMESPACES = frozenset((METADATA_NAMESPACE, DECLARATION_NAMESPACE, TYPES_NAMESPACE))

MAX_DOCUMENT_BYTES = 4 * 1024 * 1024  # 999 goods items, with long descriptions
MAX_DEPTH = 32
MAX_ELEMENTS = 100_000
MAX_ATTRIBUTES = 16  # of one element
MAX_VALUE_CHARS = 8_192  # of one text or attribute
MAX_NAMESPACE_DECLARATIONS = 64

_SEPARATOR = " "
# C1 control characters never occur in real text. They appear when a program decodes text with the wrong encoding.
_MOJIBAKE = re.compile("[\x80-\x9f]")


class XmlRefused(ValueError):
    """The input is not an acceptable WCO XML document. The error has a machine-readable code, a position and a
    message.
    """

    def __init__(self, code: str, message: Message, line: int = 0, column: int = 0) -> None:
        super().__init__(located(Message("import.line_column", line=line, column=column) if line else "", message))
        self.code = code
        self.line = line
        self.column = column


@dataclass(slots=True, eq=False)
class Element:
    """An XML element. Only leaf elements have `text`; mixed content is refused."""

    name: str
    namespace: str
    line: int
    column: int
    parent: Element | None
    number: int  # among the siblings of the same name, from 1
    attributes: tuple[tuple[str, str], ...] = ()  # local name and value, in the document's order
    children: list[Element] = field(default_factory=list)
    text: str = ""
    counts: dict[str, int] = field(default_factory=dict)  # of the children, by name

    def named(self, name: str) -> list[Element]:
        return [child for child in self.children if child.name == name]

    @property
    def path(self) -> str:
        """The path from the root, with an index (from 1) where siblings have the same name."""
        steps: list[str] = []
        element: Element | None = self
        while element is not None:
            has_twins = element.parent is not None and element.parent.counts[element.name] > 1
            steps.append(f"/{element.name}[{element.number}]" if has_twins else f"/{element.name}")
            element = element.parent
        return "".join(reversed(steps))

    @property
    def pattern(self) -> str:
        """The key into the mapping table: the path below the declaration without indexes, or else from the root `/`."""
        steps: list[str] = []
        element: Element | None = self
        # The declaration is a child of the root. Check that directly, since computing depths would be slow.
        while element is not None and not (
            element.name == "Declaration" and element.parent is not None and element.parent.parent is None
        ):
            steps.append(element.name)
            element = element.parent
        return "/".join(reversed(steps)) if element is not None else "/" + "/".join(reversed(steps))

    def walk(self) -> Iterator[Element]:
        """Yield this element and all its descendants, in document order."""
        stack = [self]
        while stack:
            element = stack.pop()
            yield element
            stack.extend(reversed(element.children))


def read_document(raw: bytes) -> Element:
    """Parse a document and return its root element. Raises XmlRefused."""
    if len(raw) > MAX_DOCUMENT_BYTES:
        raise XmlRefused("too_large", Message("xml.too_large", limit=MAX_DOCUMENT_BYTES))
    builder = _Builder()
    builder.parse(utf8_of(raw))
    if builder.root is None:
        raise XmlRefused("malformed", Message("xml.no_element"))
    return builder.root


def utf8_of(raw: bytes) -> bytes:
    """Convert a document from its own encoding to UTF-8. Raises XmlRefused."""
    try:
        document = xml_to_utf8(raw)
    except UnparsableInput as error:
        raise XmlRefused(
            "encoding", Message("import.unreadable_text", detail=error.message), error.line, error.column or 1
        ) from error
    if not document.strip():
        raise XmlRefused("malformed", Message("import.empty_file"))
    return document


def _open_comment(raw: bytes, at: int) -> str:
    """Return a hint if the parse error is inside a comment, which usually was closed with `>` instead of `-->`."""
    start = raw.find(b"<!--")
    while start >= 0 and (end := raw.find(b"-->", start, at)) >= 0:
        start = raw.find(b"<!--", end, at)
    if not 0 <= start < at:
        return ""
    return Message("xml.open_comment", line=raw.count(bytes([10]), 0, start) + 1)


class _Builder:
    """Builds the element tree from expat's callbacks, and enforces the limits."""

    def __init__(self) -> None:
        self.root: Element | None = None
        self._open: list[Element] = []
        self._elements = 0
        self._namespaces = 0
        self._text: list[str] = []
        self._text_chars = 0
        self._parser = expat.ParserCreate("UTF-8", _SEPARATOR)
        self._parser.buffer_text = True
        self._parser.ordered_attributes = True
        self._parser.SetParamEntityParsing(expat.XML_PARAM_ENTITY_PARSING_NEVER)
        self._parser.StartDoctypeDeclHandler = self._doctype
        self._parser.EntityDeclHandler = self._doctype
        self._parser.ExternalEntityRefHandler = self._doctype
        self._parser.ProcessingInstructionHandler = self._instruction
        self._parser.StartNamespaceDeclHandler = self._namespace
        self._parser.StartElementHandler = self._start
        self._parser.EndElementHandler = self._end
        self._parser.CharacterDataHandler = self._characters

    def parse(self, raw: bytes) -> None:
        try:
            # Parse in one call: expat would rescan a split token with every chunk.
            self._parser.Parse(raw, True)
        except expat.ExpatError as error:
            hint = _open_comment(raw, self._parser.ErrorByteIndex)
            message = Message("xml.unparsable", detail=expat.ErrorString(error.code), hint=hint)
            raise XmlRefused("malformed", message, error.lineno, error.offset + 1) from error

    def _refuse(self, code: str, message: Message) -> XmlRefused:
        return XmlRefused(code, message, self._parser.CurrentLineNumber, self._parser.CurrentColumnNumber + 1)

    def _doctype(self, *_: Any) -> int:
        raise self._refuse("doctype", Message("xml.document_type"))

    def _instruction(self, target: str, data: str) -> None:
        raise self._refuse("instruction", Message("xml.instruction", got=repr(target[:40])))

    def _namespace(self, prefix: str | None, uri: str) -> None:
        self._namespaces += 1
        if self._namespaces > MAX_NAMESPACE_DECLARATIONS:
            raise self._refuse("too_many", Message("xml.too_many_namespaces", limit=MAX_NAMESPACE_DECLARATIONS))

    def _start(self, qualified: str, attributes: list[str]) -> None:
        namespace, _, name = qualified.rpartition(_SEPARATOR)
        if namespace not in NAMESPACES:
            raise self._refuse(
                "namespace", Message("xml.namespace", got=repr(name[:40]), namespace=f"{namespace!r:.120}")
            )
        self._elements += 1
        if self._elements > MAX_ELEMENTS:
            raise self._refuse("too_many", Message("xml.too_many_elements", limit=MAX_ELEMENTS))
        if len(self._open) == MAX_DEPTH:
            raise self._refuse("too_deep", Message("xml.nested_too_deep", limit=MAX_DEPTH))
        if len(attributes) > 2 * MAX_ATTRIBUTES:
            raise self._refuse("too_many", Message("xml.too_many_attributes", limit=MAX_ATTRIBUTES))
        if any(len(value) > MAX_VALUE_CHARS for value in attributes):
            raise self._refuse("too_large", Message("xml.long_attribute", limit=MAX_VALUE_CHARS))
        for value in attributes[1::2]:
            self._check_mojibake(value)
        self._refuse_mixed_content(self._open[-1] if self._open else None)
        pairs = zip(attributes[::2], attributes[1::2], strict=True)
        counts = self._open[-1].counts if self._open else {}
        counts[name] = counts.get(name, 0) + 1
        element = Element(
            name,
            namespace,
            self._parser.CurrentLineNumber,
            self._parser.CurrentColumnNumber + 1,
            self._open[-1] if self._open else None,
            counts[name],
            tuple((key.rpartition(_SEPARATOR)[2], value) for key, value in pairs),
        )
        if self._open:
            self._open[-1].children.append(element)
        else:
            self.root = element
        self._open.append(element)

    def _end(self, qualified: str) -> None:
        element = self._open.pop()
        if element.children:
            self._refuse_mixed_content(element)
        else:
            element.text = "".join(self._text)
            self._check_mojibake(element.text)
        self._text.clear()
        self._text_chars = 0

    def _check_mojibake(self, value: str) -> None:
        if found := _MOJIBAKE.search(value):
            around = value[max(found.start() - 20, 0) : found.end() + 20]
            raise self._refuse(
                "encoding",
                Message("xml.garbled", text=repr(around)),
            )

    def _refuse_mixed_content(self, element: Element | None) -> None:
        text = "".join(self._text).strip()
        if text and element is not None:
            raise self._refuse("mixed", Message("xml.mixed", name=element.name, got=repr(text[:40])))
        self._text.clear()
        self._text_chars = 0

    def _characters(self, data: str) -> None:
        self._text_chars += len(data)
        if self._text_chars > MAX_VALUE_CHARS:
            raise self._refuse("too_large", Message("xml.long_element", limit=MAX_VALUE_CHARS))
        self._text.append(data)
