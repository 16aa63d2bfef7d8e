"""Serves the static web pages that ship with the gateway."""

import json
from collections.abc import Iterator, Mapping
from functools import cache
from hashlib import sha256
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any

from fastapi import Request
from fastapi.responses import Response

from comity._api.documents.formats.codes import CodeTables
from comity._api.gateway.routes.log.log import etag_response
from comity._api.messages import javascript_module
from comity._api.protocol.problems import Problem

SPELLINGS_FILE = "spellings.js"
MEDIA_TYPES = {
    "html": "text/html; charset=utf-8",
    "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
    "txt": "text/plain; charset=utf-8",
    "woff2": "font/woff2",
}
# The OpenAPI description of the successful responses of an operation that serves a page.
FILE_OF_PAGE: dict[int | str, dict[str, Any]] = {
    200: {
        "description": "A file of the page",
        "content": {"text/html": {"schema": {"type": "string"}, "example": "<!doctype html>…"}},
    },
    304: {
        "description": "Not modified",
        "content": {"text/html": {"schema": {"type": "string"}, "example": ""}},
    },
}


@cache
def pages_of(folder: str) -> dict[str, bytes]:
    """Return the files of a static page by their paths within its folder."""
    pages = dict(_walk(files("comity._api") / folder, ""))
    if folder == "console":
        pages["catalogue.js"] = javascript_module("console", "export", "importer", "remedies")
        pages[SPELLINGS_FILE] = spellings_module(CodeTables())
    return pages


def spellings_module(tables: CodeTables) -> bytes:
    """Return the spreadsheet importer's spellings of countries and units as a JavaScript module."""
    from comity._api.documents.formats.tabular.units import spellings

    return f"export const SPELLINGS = {json.dumps(spellings(tables))};\n".encode()


def _walk(folder: Traversable, prefix: str) -> Iterator[tuple[str, bytes]]:
    for each in sorted(folder.iterdir(), key=lambda entry: entry.name):
        if each.is_dir():
            yield from _walk(each, f"{prefix}{each.name}/")
        elif each.name.rpartition(".")[2] in MEDIA_TYPES:
            yield prefix + each.name, each.read_bytes()


def page_response(request: Request, pages: Mapping[str, bytes], name: str, headers: Mapping[str, str]) -> Response:
    """Return one file of a page, or 304 if it is unchanged. Raises Problem("not_found") for an unknown name."""
    name = name or "index.html"
    content = pages.get(name)
    if content is None:
        raise Problem("not_found")
    tag = f'"{sha256(content).hexdigest()[:32]}"'
    return etag_response(request, content, MEDIA_TYPES[name.rpartition(".")[2]], tag, headers)
