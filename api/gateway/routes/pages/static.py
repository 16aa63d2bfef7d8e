"""Serves the static web pages that ship with the gateway."""

import asyncio
import gzip
import json
import posixpath
import re
from collections.abc import Iterator, Mapping
from functools import cache, lru_cache
from hashlib import sha256
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any

from fastapi import Request
from fastapi.responses import Response

from comity._api.documents.formats.codes import CodeTables
from comity._api.gateway.routes.log.log import accepts_gzip, etag_response
from comity._api.gateway.routes.pages.bundler import imported_modules
from comity._api.messages import javascript_module
from comity._api.protocol.problems import Problem

SPELLINGS_FILE = "spellings.js"
_VERSIONED = "v-"
_PAGE_LINK = re.compile(r'(<(?:script|link) [^>]*(?:src|href)=")([^"]+)')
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


def versioned_page(files: Mapping[str, bytes], folder: str, entry: str) -> dict[str, bytes]:
    """Return a page's `index.html`, and its files under `v-HASH/`, where the hash covers them all.

    `files` are named from the gateway's root. A browser keeps them for good, and asks only for `index.html` again. A
    gateway with other files answers 404 under this hash, so no browser ever gets files of two releases.
    """
    digest = sha256(b"".join(name.encode() + sha256(content).digest() for name, content in files.items()))
    root = f"{_VERSIONED}{digest.hexdigest()[:16]}/"
    page = _PAGE_LINK.sub(
        lambda found: found[1] + root + posixpath.normpath(f"{folder}/{found[2]}"),
        files[f"{folder}/index.html"].decode(),
    )
    # Without these, a browser learns of a module only when its importer has arrived.
    hints = (f'<link rel="modulepreload" href="{root}{name}">' for name in imported_modules(files, f"{folder}/{entry}"))
    page = page.replace("</head>", "\n".join([*hints, "</head>"]))
    assets = {root + name: content for name, content in files.items() if not name.endswith(".html")}
    return assets | {"index.html": page.encode()}


def under(folder: str, pages: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the files by their names within the folder's parent."""
    return {f"{folder}/{name}": content for name, content in pages.items()}


@lru_cache(1024)
def _compressed(content: bytes) -> bytes:
    return gzip.compress(content, mtime=0)


async def page_response(
    request: Request, pages: Mapping[str, bytes], name: str, headers: Mapping[str, str]
) -> Response:
    """Return one file of a page, or 304 if it is unchanged. Raises Problem("not_found") for an unknown name."""
    name = name or "index.html"
    content = pages.get(name)
    if content is None:
        raise Problem("not_found")
    headers = {**headers, "Vary": "Accept-Encoding"}
    if name.startswith(_VERSIONED):
        headers["Cache-Control"] = "public, max-age=31536000, immutable"
    if accepts_gzip(request.headers.get("accept-encoding", "")) and not name.endswith(".woff2"):
        content = await asyncio.to_thread(_compressed, content)
        headers["Content-Encoding"] = "gzip"
    tag = f'"{sha256(content).hexdigest()[:32]}"'
    return etag_response(request, content, MEDIA_TYPES[name.rpartition(".")[2]], tag, headers)
