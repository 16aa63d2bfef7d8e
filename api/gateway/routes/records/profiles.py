"""Importers' profiles over HTTP: makes one, and completes a draft from one. The gateway keeps neither."""

import datetime
from typing import Annotated, Any

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import ValidationError

from comity._api.documents.formats import exporting
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.from_content import from_content
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, WriteOptions
from comity._api.documents.formats.profile_file import MAX_PROFILE_BYTES, parse_profile
from comity._api.documents.formats.profile_learning import learn_profile
from comity._api.gateway.files import opening
from comity._api.gateway.models.records import ImporterProfile, NationalDraft, ProfileRequest
from comity._api.gateway.routes.callers import DeclarationViewer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.routes.records.formats import EXAMPLE_DRAFT, national_draft
from comity._api.gateway.routes.subjects import UcrInPath
from comity._api.messages import located, message_json
from comity._api.protocol.problems import Problem

router = APIRouter(tags=["formats"])

_EXAMPLE_TEXT = 'format = "eaeu-r055"\n\n[importer]\nname = "Semey Sample Trade LLP"\nCustomsProcedureCode = "40"\n'
_PROBLEMS = problems(
    "bad_request",
    "bad_identifier",
    "bad_document",
    *AUTHENTICATION,
    *opening.PROBLEMS,
    "too_large",
    "body_too_slow",
    "unsupported_media_type",
    "overloaded",
)


def _body(media_type: str, schema: dict[str, Any], shown: object) -> dict[str, Any]:
    return {"requestBody": {"required": True, "content": {media_type: {"schema": schema, "example": shown}}}}


def _refusal(error: FormatError) -> Problem:
    return Problem("bad_document", located(error.found, located(error.where, error.message)))


@router.post(
    "/v1/declarations/{ucr:path}/draft",
    operation_id="completeNationalDraft",
    summary="A country's draft declaration, completed from the importer's profile",
    description=(
        "The gateway drafts the import declaration from the export on the ledger, for those who may see that. Send "
        "the importer's profile as the body: a TOML file of the values that are the same for each consignment, such "
        "as national tariff codes. The gateway fills the draft's gaps from it, and `filled` lists each added value "
        "with its source. If the profile is another importer's, nothing is added, and a note says so."
    ),
    response_model=NationalDraft,
    openapi_extra=_body("application/toml", {"type": "string"}, _EXAMPLE_TEXT),
    responses={200: example(EXAMPLE_DRAFT), **_PROBLEMS},
)
async def post_national_draft(
    request: Request,
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
    name: Annotated[str, Query(alias="format", max_length=40, description="One of `GET /v1/formats` with `drafts`.")],
    version: Annotated[str, Query(max_length=16, description="Version of the format; the newest if omitted.")] = "",
    file: Annotated[str, Query(max_length=255, description="The profile's name, for messages.")] = "importer.toml",
) -> Response:
    with gateway.attaching.uploading(caller):
        raw = await read_body(request, MAX_PROFILE_BYTES)
        try:
            profiles = (await gateway.work.imports.run(caller, parse_profile, raw, file),)
            exporting.check_profiles(name, profiles)
        except FormatError as error:
            raise _refusal(error) from error
        options = WriteOptions(gateway.code_tables, version, datetime.datetime.now(datetime.UTC), profiles=profiles)
        return await national_draft(gateway, caller, ucr, name, options)


@router.post(
    "/v1/declarations/{ucr:path}/profile",
    operation_id="makeImporterProfile",
    summary="Make an importer's profile from the import declaration that answered this export",
    description=(
        "Send an import declaration that was filed for these goods. You get a profile: a TOML file of its recurring "
        "values, with which `POST /v1/declarations/{ucr}/draft` completes the drafts of later consignments. The "
        "gateway must decrypt the export's sealed fields for this, so the caller must be allowed to read them. It "
        "logs the opening, and keeps no file."
    ),
    response_model=ImporterProfile,
    openapi_extra=_body(
        "application/json", ProfileRequest.model_json_schema(), {"name": "filed.xml", "declaration": "PERlY01l"}
    ),
    responses={
        200: example(
            {"format": "eaeu-r055", "profile": _EXAMPLE_TEXT, "products": 0, "notes": [], "note_messages": []}
        ),
        **_PROBLEMS,
    },
)
async def post_profile(request: Request, ucr: UcrInPath, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    with gateway.attaching.uploading(caller):
        try:
            given = ProfileRequest.model_validate_json(await read_body(request, MAX_FILE_BYTES))
        except ValidationError as error:
            raise Problem(
                "bad_request", "expected JSON with name, and declaration and any profile in base64"
            ) from error
        opened = await gateway.opener.declaration(caller, ucr, purpose="export", required=False)

        def learn() -> dict[str, Any]:
            tables = gateway.code_tables
            earlier = parse_profile(given.profile, "profile") if given.profile else None
            export = from_content(ucr, opened.content, tables)
            learned = learn_profile(InputFile(given.declaration, given.name), export, tables, earlier)
            notes = {"notes": list(learned.notes), "note_messages": list(map(message_json, learned.notes))}
            return {"format": learned.format, "profile": learned.text, "products": learned.products} | notes

        try:
            return json_response(await gateway.work.imports.run(caller, learn), 200, NO_STORE)
        except FormatError as error:
            raise _refusal(error) from error
