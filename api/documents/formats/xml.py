"""Reads untrusted XML into elements that record how they were used.

Any encoding that `ledger.parsing.xml_encoding` knows is accepted. A document type declaration is refused before
anything in it takes effect, so no entity is expanded and nothing is fetched. The limits below are checked while
parsing. Malformed XML is never repaired, because a guess could change what is declared. Elements are looked up by local
name, because namespaces change with each version of a format and some systems omit them.

The parser is Python's expat, so the light install can read XML.
"""

import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from xml.parsers import expat

from comity._api.documents.formats.errors import FormatError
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
# The parser builds a whole start tag before it reports it, which takes many times its size if it is all attributes.
MAX_RUN_BYTES = 512 * 1024

_LONG_RUN = re.compile(rb"<[^<]{%d}" % MAX_RUN_BYTES)
# The parser copies a namespace into the name of each attribute that has its prefix, before it reports the tag.
_LONG_NAMESPACE = re.compile(rb"""\sxmlns[^\s=]*+\s*+=\s*+(?:"[^"]{%d}|'[^']{%d})""" % ((MAX_PATH_CHARS,) * 2))
_OUTLINE_BYTES = 256 * 1024
_OUTLINE_DEPTH = 5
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


def parse(data: bytes, report: Report, *, item: str = "", namespaces: Collection[str] = ()) -> Element:
    """Parse a document, register its values in the report, and return the root. Raises FormatError.

    `item` is the name of the element of a goods item. Parsing stops at the first one beyond the limit. With
    `namespaces`, the document may have only elements of these, no processing instruction and no mixed content.
    """
    root = _TreeBuilder(to_utf8(data), report, item, namespaces).build()
    _assign_paths(root)
    report.values.extend(root.values())
    return root


def outline(data: bytes) -> tuple[tuple[str, str], ...]:
    """Return namespace and name of the outermost elements at the start of a file. Never raises."""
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


def to_utf8(data: bytes) -> bytes:
    """Return a document in UTF-8, without its XML declaration. Raises FormatError."""
    if len(data) > MAX_XML_BYTES:
        raise FormatError("too_large", Message("enrol_list.too_large", limit=MAX_XML_BYTES, got=len(data)))
    try:
        document = xml_to_utf8(data.lstrip() if marked_encoding(data) == "utf-8" else data)
    except UnparsableInput as error:
        raise FormatError(
            "encoding",
            Message("import.unreadable_text", detail=error.message),
            where=_position(error.line, error.column or 1) if error.line else "",
        ) from error
    # The declaration may name another encoding, or follow blank lines. Blanks replace it, to keep positions.
    document = document.decode().lstrip("\ufeff").encode()  # some editors add a second byte order mark
    document = _XML_DECLARATION.sub(lambda found: re.sub(rb"[^\n]", b" ", found[0]), document)
    if not document.strip():
        raise FormatError("malformed", Message("import.empty_file"))
    if _LONG_NAMESPACE.search(document):
        raise FormatError("too_large", Message("xml.long_name", limit=MAX_NAME_CHARS))
    if long_run := _LONG_RUN.search(document):
        line = document.count(b"\n", 0, long_run.start()) + 1
        message = Message("xml.long_run", limit=MAX_RUN_BYTES)
        raise FormatError("too_large", message, where=Message("import.line", line=line))
    return document


@dataclass(slots=True)
class _OpenElement:
    line: int
    attributes: tuple[Element, ...] = ()
    children: list[Element] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)


class _TreeBuilder:
    """Turns expat's callbacks into Elements, within the limits."""

    def __init__(self, document: bytes, report: Report, item: str, namespaces: Collection[str]) -> None:
        self._document = document
        self._report = report
        self._item, self._items = item, 0
        self._namespaces = namespaces
        self._open = [_OpenElement(0)]  # the first stands for the document
        self._nodes = 0
        self._names: dict[str, tuple[str, str]] = {}
        self._parser = expat.ParserCreate("UTF-8", " ")

    def build(self) -> Element:
        parser = self._parser
        parser.buffer_text = True
        parser.StartDoctypeDeclHandler = self._doctype
        parser.ProcessingInstructionHandler = self._instruction
        parser.StartElementHandler, parser.EndElementHandler = self._start, self._end
        parser.CharacterDataHandler = lambda text: self._open[-1].texts.append(text)
        try:
            parser.Parse(self._document, True)  # in one call: expat would scan a split token again with every chunk
        except expat.ExpatError as error:
            hint = _open_comment(self._document, parser.ErrorByteIndex)
            message = Message("xml.malformed", detail=expat.ErrorString(error.code), hint=hint)
            raise FormatError("malformed", message, where=_position(error.lineno, error.offset + 1)) from error
        return self._open[0].children[0]

    def _refusal(self, code: str, message: Message) -> FormatError:
        where = _position(self._parser.CurrentLineNumber, self._parser.CurrentColumnNumber + 1)
        return FormatError(code, message, where=where)

    def _doctype(self, *_: object) -> None:
        raise self._refusal("doctype", Message("xml.doctype"))

    def _instruction(self, target: str, _data: str) -> None:
        if self._namespaces:
            raise self._refusal("instruction", Message("xml.instruction", got=repr(target[:40])))

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        namespace, name = self._split(tag)
        self._nodes += 1 + len(attributes)
        self._items += name == self._item
        if self._namespaces and namespace not in self._namespaces:
            message = Message("xml.namespace", got=repr(name[:40]), namespace=f"{namespace!r:.120}")
            raise self._refusal("namespace", message)
        if len(attributes) > MAX_ATTRIBUTES:
            raise self._refusal("too_many", Message("xml.too_many_attributes", limit=MAX_ATTRIBUTES))
        if self._nodes > MAX_NODES:
            raise self._refusal("too_many", Message("xml.too_many_nodes", limit=MAX_NODES))
        if len(self._open) > MAX_DEPTH:
            raise self._refusal("too_deep", Message("xml.too_deep", limit=MAX_DEPTH))
        if self._items > MAX_ITEMS:
            got = sum(1 for _ in re.finditer(rb"<(?:[\w.-]{1,99}+:)?%b[\s/>]" % name.encode(), self._document))
            raise self._refusal(
                "too_many", Message("import.too_many_items", limit=MAX_ITEMS, got=max(got, self._items))
            )
        line = self._parser.CurrentLineNumber
        self._open[-1].texts.append(" ")
        self._open.append(_OpenElement(line, tuple(self._element(*each, line) for each in attributes.items())))

    def _end(self, tag: str) -> None:
        opened = self._open.pop()
        # Text between child elements is kept, so that the report shows it.
        element = self._element(tag, "".join(opened.texts), opened.line)
        if self._namespaces and opened.children and element.text:
            raise self._refusal("mixed", Message("xml.mixed", name=element.name, got=repr(element.text[:40])))
        element.attributes, element.children = opened.attributes, opened.children
        self._open[-1].children.append(element)

    def _split(self, tag: str) -> tuple[str, str]:
        """Return the namespace and the local name. Elements of the same name share these strings."""
        if tag not in self._names:
            namespace, _, name = tag.rpartition(" ")
            if len(tag) > MAX_PATH_CHARS or len(name) > MAX_NAME_CHARS:
                raise self._refusal("too_large", Message("xml.long_name", limit=MAX_NAME_CHARS))
            self._names[tag] = namespace, name
        return self._names[tag]

    def _element(self, tag: str, text: str, line: int) -> Element:
        namespace, name = self._split(tag)
        text = text.strip()
        if len(text) > MAX_TEXT_CHARS:
            raise self._refusal("too_large", Message("xml.long_text", limit=MAX_TEXT_CHARS, name=name))
        if _MISDECODED.search(text):
            raise self._refusal("encoding", Message("xml.wrong_encoding", name=name, text=f"{text!r:.40}"))
        return Element(self._report, name, line, text, namespace)


def _position(line: int, column: int) -> Message:
    return Message("import.line_column", line=line, column=column)


def _open_comment(document: bytes, at: int) -> str:
    """Return a hint if the error is inside a comment, which usually was closed with `>` instead of `-->`."""
    start = document.find(b"<!--")
    while start >= 0 and (end := document.find(b"-->", start, at)) >= 0:
        start = document.find(b"<!--", end, at)
    return Message("xml.open_comment", line=document.count(b"\n", 0, start) + 1) if 0 <= start < at else ""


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
