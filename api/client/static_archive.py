"""Downloads an archive's files from any web server, using only the standard library.

The size of each response is limited. The caller must verify the files before using them.
"""

import http.client
import json
import re
import time
import urllib.error
import urllib.request
from contextlib import suppress

from comity._api.runtime.proxies import open_url
from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP, TRUST
from comity._ledger.archive.files import FILE_MISSING, read_tile
from comity._ledger.archive.proofs import NoTrustFile
from comity._ledger.errors import Malformed
from comity._ledger.safe_text import escape_controls
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.signed_changes import MAX_CHAIN_BYTES, split_chain
from comity._ledger.tlog.trust import MAX_TRUST_BYTES

TIMEOUT_S = 30.0
# The limit for a whole file: a server that sends a byte per second could otherwise block us for days.
MAX_FILE_S = 300.0
_PIECE_BYTES = 64 * 1024
_PROBLEM_BYTES = 2048
_MARKUP = re.compile(rb"<(!doctype html|html|head|body|meta|script)[\s>]", re.IGNORECASE)


class ArchiveUnreachable(Exception):
    """The server is unreachable or lacks the file; the message says which."""


class ArchiveFileNotFound(ArchiveUnreachable):
    """The server has no such file."""


def log_at(url: str) -> ArchiveSite:
    """Return the log at a URL: a gateway has it under /log, a web server with an archive at the URL itself."""
    scheme, _, rest = url.partition("://")
    url = f"{scheme.lower()}://{rest.rstrip('/')}"
    site: ArchiveSite = GatewayLog(url)
    try:
        site.checkpoint()
    except ArchiveFileNotFound as error:
        site = ArchiveSite(url)
        try:
            site.checkpoint()
        except ArchiveFileNotFound:
            raise ArchiveUnreachable(
                f"{url}: is neither a gateway nor an archive, or nothing is final there yet"
            ) from error
    return site


class ArchiveSite:
    """Reads an archive from an HTTP or HTTPS URL. Its methods raise ArchiveUnreachable or Malformed."""

    def __init__(self, url: str) -> None:
        if not url.startswith(("http://", "https://")):
            raise ValueError(f"expected a URL that begins with http:// or https://, got {url!r}")
        self._url = url.rstrip("/")

    def checkpoint(self) -> bytes:
        return self._get(CHECKPOINT, MAX_NOTE_BYTES)

    def trust_file(self) -> bytes:
        """Return the trust file, not verified. Raises NoTrustFile."""
        try:
            return self._get(TRUST, MAX_TRUST_BYTES)
        except ArchiveFileNotFound as error:
            raise NoTrustFile from error

    def claimed_changes(self) -> tuple[int, bool]:
        """See `TrustSource`."""
        try:
            return len(split_chain(self._get(MEMBERSHIP, MAX_CHAIN_BYTES))), False
        except ArchiveFileNotFound:
            return 0, False

    def tile(self, path: str) -> bytes:
        errors: list[ArchiveFileNotFound] = []

        def read(name: str, max_bytes: int) -> bytes | str:
            try:
                return self._get(name, max_bytes)
            except ArchiveFileNotFound as error:
                errors.append(error)
                return FILE_MISSING

        data = read_tile(read, path)
        if isinstance(data, str):
            raise errors[0]
        return data

    def _get(self, path: str, max_bytes: int, body: bytes | None = None) -> bytes:
        """Download a file. With a body, download the answer to a POST request."""
        url = f"{self._url}/{path}"
        deadline_s = time.monotonic() + MAX_FILE_S
        data = bytearray()
        headers = {} if body is None else {"Content-Type": "application/octet-stream"}
        try:
            with open_url(urllib.request.Request(url, body, headers), TIMEOUT_S) as answer:
                while piece := answer.read1(_PIECE_BYTES):
                    # A plain web server may give an archive's files any type, so the content must look like a page too.
                    if not data and answer.headers.get_content_type() == "text/html" and _MARKUP.search(piece):
                        raise ArchiveUnreachable(f"{url}: a web page answers: does a proxy want you to sign in?")
                    data += piece
                    if len(data) > max_bytes:
                        raise Malformed("bad_archive", f"{url}: too large: expected at most {max_bytes} bytes")
                    if time.monotonic() > deadline_s:
                        raise ArchiveUnreachable(f"{url}: the download did not finish within {MAX_FILE_S:.0f} s")
                content_length = answer.headers.get("Content-Length", "")
        except urllib.error.HTTPError as error:
            # Object stores answer 403 for a file that is not there.
            kind = ArchiveFileNotFound if error.code in (403, 404) else ArchiveUnreachable
            raise kind(f"{url}: {error.code} {error.reason}{_problem_detail(error)}") from error
        except (OSError, http.client.HTTPException) as error:
            reason = error.reason if isinstance(error, urllib.error.URLError) else error
            raise ArchiveUnreachable(f"{url}: {reason or type(error).__name__}") from error
        # `read1` does not raise when the connection closes early.
        if content_length.isascii() and content_length.isdigit() and len(data) < int(content_length):
            raise ArchiveUnreachable(f"{url}: the answer broke off after {len(data)} of {content_length} bytes")
        return bytes(data)


def _problem_detail(error: urllib.error.HTTPError) -> str:
    """Return what a gateway's problem document says, after a colon; for any other answer, nothing."""
    with error, suppress(OSError, http.client.HTTPException, ValueError, TypeError, KeyError, RecursionError):
        return f": {escape_controls(str(json.loads(error.read1(_PROBLEM_BYTES))['detail']))}"
    return ""


class GatewayLog(ArchiveSite):
    """Reads the log of a gateway, which has the membership in its API."""

    def __init__(self, url: str) -> None:
        super().__init__(f"{url}/log")
        self._api = ArchiveSite(f"{url}/v1")

    def claimed_changes(self) -> tuple[int, bool]:
        try:
            found = json.loads(self._api._get("membership", MAX_TRUST_BYTES * 2))
            return len(found["changes"]), found.get("key_history_stale") is True
        except ArchiveFileNotFound:
            return super().claimed_changes()
        except (ValueError, TypeError, KeyError, RecursionError) as error:
            raise Malformed("bad_archive", "/v1/membership: expected a JSON object with `changes`") from error
