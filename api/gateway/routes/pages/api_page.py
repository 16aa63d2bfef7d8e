"""Serves `/docs`: a short guide and Swagger UI (`api/docs`), which load nothing from other sites.

The console keeps its users' keys under the same origin, and the viewer is a large library by others. So the page runs
in a sandbox, which gives it an origin of its own, and it may open no connection. It therefore cannot try a call, and
gets the description as a script.
"""

import json

from fastapi import APIRouter, FastAPI, Request
from fastapi.responses import RedirectResponse, Response

from comity._api.gateway.routes.pages import console
from comity._api.gateway.routes.pages.api_description import description_for_viewer
from comity._api.gateway.routes.pages.static import page_response, pages_of

# Never add `allow-same-origin`: it would let the viewer sign with the console's keys.
CONTENT_SECURITY_POLICY = (
    "sandbox allow-scripts; default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
HEADERS = {**console.HEADERS, "Content-Security-Policy": CONTENT_SECURITY_POLICY}
_PAGE = "index.html"
_DESCRIPTION = "description.js"

router = APIRouter()


@router.get("/docs", include_in_schema=False)
async def get_docs(request: Request) -> Response:
    return await page_response(request, pages_of("docs"), _PAGE, HEADERS)


@router.get("/docs/{name:path}", include_in_schema=False)
async def get_docs_file(request: Request, name: str) -> Response:
    if name in ("", _PAGE):
        # The page's links are relative to `/docs`. So is this one, so that a proxy's path prefix is preserved.
        return RedirectResponse("../docs", 308)
    pages = {name: _description_script(request.app)} if name == _DESCRIPTION else pages_of("docs")
    return await page_response(request, pages, name, HEADERS)


def _description_script(app: FastAPI) -> bytes:
    if not hasattr(app.state, "description_script"):
        text = json.dumps(description_for_viewer(app.openapi()), separators=(",", ":"))
        app.state.description_script = f"globalThis.apiDescription = {text};\n".encode()
    script: bytes = app.state.description_script
    return script
