"""Carries an exit lane's offers to the entry lanes: over a direct connection, or as a code that the truck takes along.

The receiver verifies signatures, so the connection needs no authentication.
"""

import asyncio
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

import httpx
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import Route

from comity._api.bridge.alerts import RESPONSE_TIMEOUT_S
from comity._api.bridge.lane.devices.listeners import BodyReader
from comity._api.bridge.report import Unreadable
from comity._api.runtime.http_clients import local_client
from comity._api.runtime.redaction import redact
from comity._contracts.proofs.crossing_pass import MAX_PASS_BYTES
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.paths import matching

_KEPT: Final = 500
_RETRY_S: Final = 2.0
# Any other success comes from another server, such as a sign-in page.
_TAKEN: Final = httpx.codes.NO_CONTENT
_GREETING: Final = "This lane takes offers."


class OfferRelay:
    """Keeps the latest offers in the folder `offers`, and posts each to every URL until it is answered."""

    def __init__(self, data: Path, urls: Sequence[str], warn: Callable[[str], None]) -> None:
        self._folder, self._log = data / "offers", warn
        paths = sorted(matching(self._folder, "*.offer"), key=lambda each: each.stat().st_mtime_ns)
        self._offers = {each.stem: each.read_bytes() for each in paths}
        self._unsent = {url: dict(self._offers) for url in urls}

    def add(self, mrn: str, data: bytes) -> None:
        """Raises OSError."""
        self._folder.mkdir(exist_ok=True)
        replace_file(self._folder / f"{mrn}.offer", data, PRIVATE_FILE_MODE)
        for offers in (self._offers, *self._unsent.values()):
            offers[mrn] = data
        for old in [*self._offers][:-_KEPT]:
            (self._folder / f"{old}.offer").unlink(missing_ok=True)
            for offers in (self._offers, *self._unsent.values()):
                offers.pop(old, None)

    def code_of(self, mrn: str) -> str:
        """Return the text for a QR code, or "" if the truck has not left."""
        return encode_pass_code(self._offers.get(mrn, b""))

    async def run(self) -> None:
        """Deliver until cancelled."""
        await asyncio.gather(*map(self._deliver, self._unsent))

    async def _deliver(self, url: str) -> None:
        unsent, reported = self._unsent[url], ""
        try:
            client = local_client(url, timeout=RESPONSE_TIMEOUT_S)
        except (OSError, httpx.InvalidURL) as error:
            self._log(redact(f"{url} will get no offers: {error}"))
            await asyncio.Event().wait()  # the lane must keep working, and only a restart changes its settings
            return
        async with client:
            while True:
                if not unsent:
                    await asyncio.sleep(_RETRY_S / 10)
                    continue
                mrn, data = next(reversed(unsent.items()))  # the newest truck is the one that still waits
                try:
                    response = await client.post(url, content=data)
                    is_answered = response.status_code in (_TAKEN, httpx.codes.UNPROCESSABLE_ENTITY)
                    is_taken = response.status_code == _TAKEN
                    fault = "" if is_taken else f"{response.status_code} {response.text[:200]!r}"
                except (httpx.HTTPError, httpx.InvalidURL) as error:
                    is_answered, fault = False, str(error) or type(error).__name__
                if fault and not reported:
                    self._log(redact(f"{url} did not take the offer of {mrn}: {fault}"))
                reported = fault
                if not is_answered:
                    await asyncio.sleep(_RETRY_S)
                elif unsent.get(mrn) is data:
                    del unsent[mrn]


def try_entry_lane(url: str) -> str:
    """Return why `url` would not take offers, or "". A POST to a wrong address could open a barrier."""

    async def get() -> httpx.Response:
        async with local_client(url, timeout=RESPONSE_TIMEOUT_S) as client:
            return await client.get(url)

    try:
        response = asyncio.run(get())
    except (httpx.HTTPError, httpx.InvalidURL, OSError) as error:
        return redact(str(error) or type(error).__name__)
    return "" if response.text == _GREETING else "it answers, but is not the `offers_listen` of an entry lane"


def offer_app(receive: Callable[[bytes], None]) -> Starlette:
    """Return the application that the other side may reach. It takes no device readings."""
    bodies = BodyReader()

    async def post(request: Request) -> Response:
        try:
            receive(await bodies.read(request, MAX_PASS_BYTES))
        except Unreadable as error:
            return PlainTextResponse(str(error), httpx.codes.UNPROCESSABLE_ENTITY)
        except OSError as error:
            return PlainTextResponse(f"offer not stored: {error.strerror}", httpx.codes.SERVICE_UNAVAILABLE)
        return Response(status_code=_TAKEN)

    async def greet(_: Request) -> Response:
        return PlainTextResponse(_GREETING)

    return Starlette(routes=[Route("/", post, methods=["POST"]), Route("/", greet)])
