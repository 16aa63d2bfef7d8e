"""Serves the in-browser verification page (`api/verify`) as public static files.

The page is plain JavaScript with WebCrypto, so that anyone can read what runs. Its libraries check Ed25519
keys and signatures, read QR codes, and take the attachments out of a PDF.
"""

from functools import cache
from typing import Annotated

from fastapi import APIRouter, Path, Request
from fastapi.responses import RedirectResponse, Response

from comity._api.gateway.routes.common import problems
from comity._api.gateway.routes.pages.static import (
    FILE_OF_PAGE,
    MEDIA_TYPES,
    page_response,
    pages_of,
    under,
    versioned_page,
)

__all__ = ["MEDIA_TYPES", "headers_of", "pages", "router"]

CONTENT_SECURITY_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' blob:; "
    "media-src blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'self'"
)
HEADERS = {
    "Content-Security-Policy": CONTENT_SECURITY_POLICY,
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "no-referrer",
    "Permissions-Policy": "camera=(self), geolocation=(), microphone=()",
    "Cache-Control": "no-cache",
}
# A worker has the policy of its own file. Only the reader of QR codes may run WebAssembly, and it may connect nowhere.
SCANNER_FILE = "scanner_worker.js"
SCANNER_POLICY = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'"

router = APIRouter(tags=["verify"])


def pages() -> dict[str, bytes]:
    """Return the files of the verification page by name."""
    return pages_of("verify")


@cache
def served_files() -> dict[str, bytes]:
    """Return the files by address. Each is served as it is written, so that a reader can compare it with a release."""
    return pages() | versioned_page(under("verify", pages()), "verify", "page.js")


def headers_of(name: str) -> dict[str, str]:
    """Return the headers with which a file of the page is served."""
    return HEADERS | ({"Content-Security-Policy": SCANNER_POLICY} if name.endswith(SCANNER_FILE) else {})


@router.get("/verify", include_in_schema=False)
async def get_verify() -> Response:
    # Relative, so that a proxy's path prefix is preserved.
    return RedirectResponse("verify/", 308)


@router.get(
    "/verify/{name:path}",
    operation_id="getVerifyPage",
    summary="The page that verifies proofs, passes and certificates in the browser",
    description="Static files; `/verify/` is the page. It verifies files locally, and sends one to this gateway only "
    "when its reader asks whether the file is current.",
    response_class=Response,
    responses={**FILE_OF_PAGE, **problems("not_found")},
)
async def get_verify_page(
    request: Request, name: Annotated[str, Path(description="Name of the file.", examples=["index.html"])]
) -> Response:
    return await page_response(request, served_files(), name, headers_of(name))
