"""Reads a registrar's spreadsheet of participants to enrol, and compares it with the registry."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import Field

from comity._api.documents.formats.enrolment_list import (
    ListedParticipant,
    read_enrolment_list,
    settle_expiries,
)
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import MAX_LIST_BYTES
from comity._api.documents.formats.wco.importer import as_json
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.models.examples import EXAMPLE_ID
from comity._api.gateway.models.records import CodedMessage, Model
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.routes.callers import AnyRegistrar
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.routes.csv_encoding import CsvEncoding
from comity._api.messages import Message, located, message_json
from comity._api.protocol.problems import Problem
from comity._contracts.registry.record import decode_participant, key_index_key, participant_key

router = APIRouter(tags=["enrolments"])


class EnrolmentRow(Model):
    """`enrolled` means that the participant has this key already. `problems` has a message for each faulty column."""

    row: int
    id: str
    status: Literal["new", "enrolled", "faulty"]
    privileged: bool = Field(False, description="It has a role of customs, agency or auditor: confirm it separately.")
    kid: str | None = None
    payload: dict[str, Any]
    problems: dict[str, str]
    problem_messages: dict[str, CodedMessage] = Field({}, description="The same problems, for translation.")


class EnrolmentList(Model):
    rows: list[EnrolmentRow]


_ROW = {
    "row": 2,
    "id": "kz/truck/t-001",
    "status": "new",
    "kid": EXAMPLE_ID,
    "payload": {"key": {"hex": "a401012006…"}, "roles": ["truck"]},
    "problems": {},
}


@router.post(
    "/v1/enrolment-lists",
    operation_id="readEnrolmentList",
    summary="Turn a spreadsheet of participants into payloads of `registry.enrol`",
    description="For registrars. The gateway signs and keeps nothing. docs/reference/console.md names the columns.",
    response_model=EnrolmentList,
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "A workbook (.xlsx) or CSV.",
            "content": {"text/csv": {"schema": {"type": "string"}, "example": "id,key\nkz/truck/t-001,a401012006…\n"}},
        }
    },
    responses={
        200: example({"rows": [_ROW]}),
        **problems(
            "bad_request",
            "bad_document",
            *AUTHENTICATION,
            "not_found",
            "too_large",
            "body_too_slow",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def post_enrolment_list(
    request: Request,
    gateway: GatewayDep,
    caller: AnyRegistrar,
    role: Annotated[str, Query(max_length=32, description="The role of rows that name none.")] = "truck",
    encoding: CsvEncoding = "",
) -> Response:
    with gateway.attaching.uploading(caller):
        data = await read_body(request, MAX_LIST_BYTES)
        try:
            listed = await gateway.work.imports.run(caller, read_enrolment_list, data, (role,), encoding)
        except FormatError as error:
            raise Problem("bad_document", located(error.found, located(error.where, error.message))) from error
    own_key = participant_key(caller.id)
    country = decode_participant((await gateway.pool.records([own_key]))[own_key]).country
    utc_offset_min = (await fetch_corridor(gateway.pool)).utc_offset_min(country) or 0
    settle_expiries(listed, utc_offset_min, time.time_ns() // 1_000_000)
    sound = [each for each in listed if not each.problems]
    keys = [key for each in sound for key in (participant_key(each.id), key_index_key(each.kid))]
    records = await gateway.pool.records(keys) if keys else {}
    return json_response({"rows": [_row(each, records, caller, country) for each in listed]}, 200, NO_STORE)


def _row(listed: ListedParticipant, records: Mapping[str, bytes], caller: Principal, country: str) -> dict[str, Any]:
    found = dict(listed.problems)
    raw = records.get(participant_key(listed.id))
    is_enrolled = not found and raw is not None and decode_participant(raw).key(listed.kid) is not None
    if not found and not is_enrolled:
        if raw is not None:
            found["id"] = Message("enrol_list.other_key")
        elif key_index_key(listed.kid) in records:
            found["key"] = Message("enrol_list.key_taken")
        elif listed.id.partition("/")[0] not in (country.lower(), caller.authority):
            found["id"] = Message("enrol_list.id_prefix", country=country.lower(), authority=caller.authority)
    return {
        "row": listed.row,
        "id": listed.id,
        "status": "faulty" if found else "enrolled" if is_enrolled else "new",
        "privileged": listed.is_privileged,
        "kid": listed.kid.hex() or None,
        "payload": as_json(listed.payload),
        "problems": found,
        "problem_messages": {column: message_json(text) for column, text in found.items()},
    }
