"""Reads untrusted XML into elements that record how they were used.

Any encoding that `ledger.parsing.xml_encoding` knows is accepted. A document type declaration is refused before lxml
sees the file, so no entity is expanded and nothing is fetched. The limits below are checked while parsing. Comments and
processing instructions are ignored. Elements are looked up by local name, because namespaces change with each version
of a format and some systems omit them.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from xml.parsers import expat

from comity._api.documents.formats.errors import FormatError, require
from comity._api.documents.formats.model import MAX_ITEMS
from comity._api.documents.formats.report import Report, Value
from comity._api.messages import Message
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.xml_encoding import marked_encoding, markup_of, xml_to_utf8

MAX_XML_BYTES = 16 * 1024 * 1024
MAX_DEPTH = 32
MAX_NODES = 300_000  # elements and attributes
MAX_ATTRIBUTES = 32  # of one element
MAX_NAME_CHARS = 100
MAX_PATH_CHARS = 400
MAX_TEXT_CHARS = 65_536  # of one value; signatures and certificates are the longest
# lxml builds a whole start tag before it reports it, which takes 40 times its size if it is all attributes.
MAX_RUN_BYTES = 512 * 1024

_LONG_RUN = re.compile(rb"<[^<]{%d}" % MAX_RUN_BYTES)
_OUTLINE_BYTES = 256 * 1024
_OUTLINE_DEPTH = 5
_CHUNK_BYTES = 64 * 1024
_XML_DECLARATION = re.compile(rb"\A\s*<\?xml\s[^>]*\?>")
# Possessive, so that an unterminated comment cannot cause backtracking.
_DOCTYPE = re.compile(rb"(?:\s++|<\?(?>.*?\?>)|<!--(?>.*?-->))*+<!DOCTYPE", re.DOTALL)
# C1 controls appear when a program decodes text with the wrong code page.
_MISDECODED = re.compile("[\x80-\x9f]")


class Element(Value):
    """An element or attribute. An absent one is an empty, false Element, so lookups can be chained."""

    __slots__ = ("attributes", "children", "name", "namespace", "present")

    def __init__(self, report: Report, name: str, line: int, text: str = "", namespace: str = "") -> None:
        super().__init__(report, "", line, text)
        self.name = name
        self.namespace = namespace
        self.children: list[Element] = []
        self.attributes: tuple[Element, ...] = ()
        self.present = True

    def __bool__(self) -> bool:
        return self.present

    def find_all(self, path: str) -> list[Element]:
        """Return all elements at a path of local names, such as `DecLists/DecList`, in document order."""
        if "/" not in path:
            return [child for child in self.children if child.name == path]
        found = [self]
        for name in path.split("/"):
            found = [child for element in found for child in element.children if child.name == name]
        return found

    def find(self, path: str) -> Element:
        """Return the only element at a path. A second one is recorded as a problem."""
        found = self.find_all(path)
        if len(found) > 1:
            found[1].fault("", Message("xml.repeated", name=found[1].name, got=len(found)))
        return found[0] if found else self._absent(path)

    def attribute(self, name: str) -> Element:
        for attribute in self.attributes:
            if attribute.name == name:
                return attribute
        return self._absent(f"@{name}")

    def walk(self) -> Iterator[Element]:
        """Yield this element and all elements below it, in document order."""
        stack = [self]
        while stack:
            element = stack.pop()
            yield element
            stack.extend(reversed(element.children))

    def values(self) -> Iterator[Element]:
        """Yield the non-empty elements and attributes from here down."""
        return (each for element in self.walk() for each in (element, *element.attributes) if each.text)

    def is_blank(self) -> bool:
        """Whether there is no value from here down, as in an unfilled part of a form."""
        return not any(self.values())

    def skip(self, why: str) -> None:
        """Record why the values from here down are not carried. Those that were used already stay as they are."""
        for value in self.values():
            if value is self or not value.to:
                Value.skip(value, why)

    def _absent(self, path: str) -> Element:
        absent = Element(self.report, path.rpartition("/")[2], self.line)
        absent.path, absent.present = f"{self.path}/{path}", False
        return absent


def parse(data: bytes, report: Report, *, item: str = "") -> Element:
    """Parse a document, register its values in the report, and return the root. Raises FormatError.

    `item` is the name of the element of a goods item. Parsing stops at the first one beyond the limit.
    """
    etree = require("lxml.etree")
    document = _utf8(data)
    parser = etree.XMLPullParser(
        events=("start", "end"),
        encoding="utf-8",
        resolve_entities=False,
        load_dtd=False,
        no_network=True,
        remove_comments=True,
        remove_pis=True,
    )
    builder = _TreeBuilder(report, item)
    try:
        for start in range(0, len(document), _CHUNK_BYTES):
            parser.feed(document[start : start + _CHUNK_BYTES])
            builder.consume(parser.read_events())
        parser.close()
        builder.consume(parser.read_events())
    except _TooManyItems as error:
        got = sum(1 for _ in re.finditer(rb"<(?:[\w.-]{1,99}+:)?%b[\s/>]" % item.encode(), document))
        message = Message("import.too_many_items", limit=MAX_ITEMS, got=max(got, MAX_ITEMS + 1))
        raise _refusal("too_many", message, error.args[0]) from None
    except etree.XMLSyntaxError as error:
        # Our limits are below libxml2's, whose advice is to raise them. What was read so far may already exceed one.
        with suppress(_TooManyItems):
            builder.consume(parser.read_events())
        detail = re.sub(r", line \d+, column \d+.*", "", error.msg or "", flags=re.DOTALL).strip()
        raise FormatError(
            "malformed",
            Message("xml.malformed", detail=f"{detail:.200}"),
            where=Message("import.line", line=error.lineno),
        ) from error
    root = builder.roots[0]
    _assign_paths(root)
    report.values.extend(root.values())
    return root


def outline(data: bytes) -> tuple[tuple[str, str], ...]:
    """Return namespace and name of the outermost elements at the start of a file. Needs no lxml and never raises."""
    # Names are ASCII in every format here, so a wrong encoding must not prevent detection: `parse` reports it.
    text = markup_of(data[:_OUTLINE_BYTES]).encode("ascii", "replace")
    text = _XML_DECLARATION.sub(b"", text)
    if _DOCTYPE.match(text):
        return ()
    found: dict[tuple[str, str], None] = {}
    depth = 0

    def start(qualified: str, _attributes: object) -> None:
        nonlocal depth
        depth += 1
        if depth <= _OUTLINE_DEPTH:
            namespace, _, name = qualified.rpartition(" ")
            found[namespace, name] = None

    def end(_qualified: str) -> None:
        nonlocal depth
        depth -= 1

    parser = expat.ParserCreate("UTF-8", " ")
    parser.StartElementHandler, parser.EndElementHandler = start, end
    with suppress(expat.ExpatError):
        parser.Parse(text, False)
    return tuple(found)


def looks_like_xml(data: bytes) -> bool:
    """Whether the first character of a file, after blanks, is `<`."""
    return markup_of(data[:1024]).lstrip().startswith("<")


def _utf8(data: bytes) -> bytes:
    if len(data) > MAX_XML_BYTES:
        raise FormatError("too_large", Message("enrol_list.too_large", limit=MAX_XML_BYTES, got=len(data)))
    try:
        document = xml_to_utf8(data.lstrip() if marked_encoding(data) == "utf-8" else data)
    except UnparsableInput as error:
        raise FormatError(
            "encoding",
            Message("import.unreadable_text", detail=error.message),
            where=Message("import.line", line=error.line) if error.line else "",
        ) from error
    # The declaration may name another encoding, or follow blank lines. Its line breaks stay, to keep line numbers.
    document = document.decode().lstrip("\ufeff").encode()  # lxml would skip a second byte order mark
    document = _XML_DECLARATION.sub(lambda found: b"\n" * found[0].count(b"\n"), document)
    if not document.strip():
        raise FormatError("malformed", Message("import.empty_file"))
    if _DOCTYPE.match(document):
        raise FormatError("doctype", Message("xml.doctype"))
    if long_run := _LONG_RUN.search(document):
        line = document.count(b"\n", 0, long_run.start()) + 1
        message = Message("xml.long_run", limit=MAX_RUN_BYTES)
        raise FormatError("too_large", message, where=Message("import.line", line=line))
    return document


class _TooManyItems(Exception):
    """Its argument is the first item beyond the limit."""


class _TreeBuilder:
    """Turns lxml's events into Elements, within the limits, and frees lxml's own tree as it goes."""

    def __init__(self, report: Report, item: str) -> None:
        self.roots: list[Element] = []
        self._item, self._items = item, 0
        self._report = report
        self._open: list[list[Element]] = [self.roots]
        self._nodes = 0
        self._names: dict[str, tuple[str, str]] = {}

    def consume(self, events: Iterator[tuple[str, Any]]) -> None:
        for event, node in events:
            if event == "start":
                self._start(node)
            else:
                self._end(node)

    def _start(self, node: Any) -> None:
        attributes = len(node.attrib)
        self._nodes += 1 + attributes
        if attributes > MAX_ATTRIBUTES:
            raise _refusal("too_many", Message("xml.too_many_attributes", limit=MAX_ATTRIBUTES), node)
        if self._nodes > MAX_NODES:
            raise _refusal("too_many", Message("xml.too_many_nodes", limit=MAX_NODES), node)
        if len(self._open) > MAX_DEPTH:
            raise _refusal("too_deep", Message("xml.too_deep", limit=MAX_DEPTH), node)
        self._open.append([])

    def _end(self, node: Any) -> None:
        children = self._open.pop()
        # Text between child elements is kept, so that the report shows it.
        text = " ".join((node.text or "", *(child.tail or "" for child in node))) if children else node.text or ""
        element = self._element(node, node.tag, text)
        element.children = children
        self._items += element.name == self._item
        if self._items > MAX_ITEMS:
            raise _TooManyItems(node)
        if attributes := node.items():
            element.attributes = tuple(self._element(node, name, value) for name, value in attributes)
        self._open[-1].append(element)
        node.clear(keep_tail=True)

    def _element(self, node: Any, tag: str, text: str) -> Element:
        if tag not in self._names:
            if len(tag) > MAX_PATH_CHARS or len(tag.rpartition("}")[2]) > MAX_NAME_CHARS:
                raise _refusal("too_large", Message("xml.long_name", limit=MAX_NAME_CHARS), node)
            namespace, _, name = tag.removeprefix("{").rpartition("}")
            self._names[tag] = namespace, name
        namespace, name = self._names[tag]
        text = text.strip()
        if len(text) > MAX_TEXT_CHARS:
            raise _refusal("too_large", Message("xml.long_text", limit=MAX_TEXT_CHARS, name=name), node)
        if _MISDECODED.search(text):
            message = Message("xml.wrong_encoding", name=name, text=f"{text!r:.40}")
            raise _refusal("encoding", message, node)
        return Element(self._report, name, node.sourceline or 0, text, namespace)


def _refusal(code: str, message: Message, node: Any) -> FormatError:
    return FormatError(code, message, where=Message("import.line", line=node.sourceline))


def _assign_paths(root: Element) -> None:
    root.path = f"/{root.name}"
    for element in root.walk():
        if len(element.path) > MAX_PATH_CHARS:
            message = Message("xml.long_path", limit=MAX_PATH_CHARS)
            raise FormatError("too_deep", message, where=Message("import.line", line=element.line))
        for attribute in element.attributes:
            attribute.path = f"{element.path}/@{attribute.name}"
        by_name: dict[str, list[Element]] = {}
        for child in element.children:
            child.path = f"{element.path}/{child.name}"
            by_name.setdefault(child.name, []).append(child)
        for siblings in by_name.values() if len(by_name) < len(element.children) else ():
            for position, child in enumerate(siblings if len(siblings) > 1 else (), 1):
                child.path += f"[{position}]"
