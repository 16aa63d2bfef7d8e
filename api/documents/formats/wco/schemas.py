"""Validates a WCO document against the operator's own XML Schemas (extra `wco`: lxml).

The schemas, and everything that they import, come from the given folder. Any other location, or a web address, is an
error and is never fetched. `reader` has read the document first, so it has no DTD.
"""

from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

from lxml import etree

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.xml import to_utf8
from comity._api.messages import Message
from comity._ledger.paths import descendants, is_file

MAX_SCHEMA_BYTES = 8 * 1024 * 1024
MAX_SCHEMA_FILES = 256
MAX_SHOWN_ERRORS = 20
_XS = "http://www.w3.org/2001/XMLSchema"


class SchemaUnusable(ValueError):
    """The folder has no usable schemas. The message names the file and the reason."""


class _FolderResolver(etree.Resolver):  # type: ignore[misc]
    """Resolves schema imports, only to files inside one folder."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def resolve(self, system_url: str | None, public_id: str | None, context: Any) -> Any:
        location = (system_url or "").removeprefix("file://")
        # Locations inside a schema arrive percent-encoded, but the initial request does not.
        for path in (Path(location).resolve(), Path(unquote(location)).resolve()):
            if path.is_relative_to(self._folder) and is_file(path):
                return self.resolve_string(_read(path), context, base_url=_address(path))
        raise SchemaUnusable(f"schema refers to {system_url!r:.200}: expected a file in {self._folder}")


def _address(path: Path) -> str:
    """Percent-encode a path for use as a schema location."""
    return quote(str(path))


def _read(path: Path) -> bytes:
    with path.open("rb") as file:
        data = file.read(MAX_SCHEMA_BYTES + 1)
    if len(data) > MAX_SCHEMA_BYTES:
        raise SchemaUnusable(f"{path}: too large: expected at most {MAX_SCHEMA_BYTES} bytes")
    return data


def _parser(folder: Path, encoding: str | None = None) -> etree.XMLParser:
    """Create a parser without network access or entities. `encoding` overrides the document's declaration."""
    parser = etree.XMLParser(
        encoding=encoding, resolve_entities=False, load_dtd=False, no_network=True, huge_tree=False
    )
    parser.resolvers.add(_FolderResolver(folder))
    return parser


class SchemaValidator:
    """The XML Schemas of a folder, selected by the namespaces of a document's root and declaration."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder.resolve()
        self._by_namespace: dict[str, Path] = {}
        files = descendants(self._folder, "*.xsd")[: MAX_SCHEMA_FILES + 1]
        if not files or len(files) > MAX_SCHEMA_FILES:
            raise SchemaUnusable(f"{folder}: expected 1 to {MAX_SCHEMA_FILES} .xsd files, got {len(files)}")
        for path in files:
            try:
                root = etree.fromstring(_read(path), _parser(self._folder))
            except etree.XMLSyntaxError as error:
                raise SchemaUnusable(f"{path}: {error}") from error
            namespace = root.get("targetNamespace", "")
            # If two files share a namespace (a cancellation has its own schema), use the larger one.
            known = self._by_namespace.get(namespace)
            if known is None or path.stat().st_size > known.stat().st_size:
                self._by_namespace[namespace] = path
        self._schemas: dict[tuple[str, ...], etree.XMLSchema] = {}

    def check(self, raw: bytes) -> None:
        """Validate a document. Raises FormatError with the first errors and their lines."""
        root = etree.fromstring(to_utf8(raw), _parser(self._folder, encoding="utf-8"))
        namespaces = tuple(
            dict.fromkeys(etree.QName(e).namespace or "" for e in (root, *root) if isinstance(e.tag, str))
        )
        schema = self._schema(namespaces)
        if schema.validate(root):
            return
        errors = [f"line {error.line}: {error.message}" for error in schema.error_log][:MAX_SHOWN_ERRORS]
        raise FormatError("schema", Message("wco.invalid", errors="; ".join(errors)))

    def _schema(self, namespaces: tuple[str, ...]) -> etree.XMLSchema:
        schema = self._schemas.get(namespaces)
        if schema is None:
            driver = etree.Element(f"{{{_XS}}}schema")
            for namespace in namespaces:
                path = self._by_namespace.get(namespace)
                if path is None:
                    raise SchemaUnusable(f"{self._folder}: no schema has the target namespace {namespace!r:.120}")
                etree.SubElement(driver, f"{{{_XS}}}import", {"namespace": namespace, "schemaLocation": _address(path)})
            text = etree.tostring(driver)
            try:
                schema = etree.XMLSchema(
                    etree.fromstring(text, _parser(self._folder), base_url=_address(self._folder / "-"))
                )
            except etree.XMLSchemaParseError as error:
                raise SchemaUnusable(f"{self._folder}: {error}") from error
            self._schemas[namespaces] = schema
        return schema
