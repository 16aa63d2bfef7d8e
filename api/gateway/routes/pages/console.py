"""Serves the console, the web page for officers, registrars, carriers and operators, as public static files.

The page calls the same API as any program, with a token signed by the user's key. The key never leaves the browser.
`console = false` in the gateway's configuration disables only the page.
"""

import json
from collections.abc import Mapping
from typing import Annotated

from fastapi import APIRouter, Path, Request
from fastapi.responses import RedirectResponse, Response

from comity._api.documents.formats.codes import CodeTables
from comity._api.gateway.routes.common import GatewayDep, problems
from comity._api.gateway.routes.pages.bundler import bundle_scripts, bundle_styles
from comity._api.gateway.routes.pages.static import (
    FILE_OF_PAGE,
    SPELLINGS_FILE,
    page_response,
    pages_of,
    spellings_module,
    under,
    versioned_page,
)
from comity._api.protocol.problems import Problem

CONTENT_SECURITY_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; connect-src 'self'; "
    "font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
)
HEADERS = {
    "Content-Security-Policy": CONTENT_SECURITY_POLICY,
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "no-referrer",
    "Permissions-Policy": "camera=(), geolocation=(), microphone=()",
    "Cache-Control": "no-cache",
}
_COUNTRY_NAMES = "country-names.js"
_SCRIPT, _STYLES = "console/main.js", "console/style.css"

router = APIRouter(tags=["console"])


@router.get("/", include_in_schema=False)
async def get_root(request: Request, gateway: GatewayDep) -> Response:
    """Redirect a browser to the console, and point other clients to the API description."""
    if gateway.config.console and "text/html" in request.headers.get("accept", ""):
        return RedirectResponse("console/", 307)
    raise Problem("not_found", "the description of the interface is at /openapi.json, and as a page at /docs")


@router.get("/console", include_in_schema=False)
async def get_console_folder() -> Response:
    return RedirectResponse("console/", 308)


@router.get(
    "/console/{name:path}",
    operation_id="getConsole",
    summary="The console: the web page for people",
    description="Static files; `/console/` is the page. 404 if the operator has switched it off.",
    response_class=Response,
    responses={**FILE_OF_PAGE, **problems("not_found")},
)
async def get_console(
    request: Request,
    name: Annotated[str, Path(description="Name of the file.", examples=["index.html"])],
    gateway: GatewayDep,
) -> Response:
    if not gateway.config.console:
        raise Problem("not_found")
    tile_origin = gateway.config.map.tile_origin
    policy = CONTENT_SECURITY_POLICY.replace("img-src 'self'", f"img-src 'self' {tile_origin}".rstrip())
    settings, state = (gateway.config.country_names, gateway.code_tables), request.app.state
    if getattr(state, "console_settings", None) != settings:
        state.console_files, state.console_settings = served_files(*settings), settings
    return await page_response(request, state.console_files, name, {**HEADERS, "Content-Security-Policy": policy})


def served_files(country_names: Mapping[str, Mapping[str, str]], tables: CodeTables) -> dict[str, bytes]:
    """Return the console's files by address. One script has every screen, so none needs the link once one is shown."""
    own = pages_of("console") | {SPELLINGS_FILE: spellings_module(tables)}
    own[_COUNTRY_NAMES] = f"export const COUNTRY_NAMES = {json.dumps(country_names)};\n".encode()
    files = under("console", own) | under("verify", pages_of("verify"))
    scripts = bundle_scripts(files, _SCRIPT, lambda name: not name.startswith(("verify/", "console/vendor/")))
    page = versioned_page(files | scripts | {_STYLES: bundle_styles(files, _STYLES)}, "console", "main.js")
    for address in page:
        if (name := address.partition("/console/")[2]).endswith(".js"):
            # Imported by its plain address, a module is the page's own instance.
            own[name] = f'export * from "./{"../" * name.count("/")}{address}";\n'.encode()
    return own | page
