"""Reads a registrar's spreadsheet of participants to enrol, and compares it with the registry."""

import time
from collections.abc import Mapping
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import Field

from comity._api.documents.formats.enrolment_list import (
    ListedParticipant,
    key_problem,
    mark_new_terminal,
    read_enrolment_list,
    settle_expiries,
)
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import MAX_LIST_BYTES
from comity._api.gateway.models.examples import EXAMPLE_ID
from comity._api.gateway.models.records import CodedMessage, Model
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.records.terminals import all_yards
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
from comity._api.protocol.payload_json import as_json
from comity._api.protocol.problems import Problem
from comity._contracts.registry.record import decode_participant, key_index_key, participant_key
from comity._contracts.registry.views import participant_view

router = APIRouter(tags=["enrolments"])


class EnrolmentRow(Model):
    """`enrolled` means that this is a valid key of the participant. `problems` has a message for each faulty column."""

    row: int
    id: str
    status: Literal["new", "enrolled", "faulty"]
    privileged: bool = Field(False, description="It is of customs, or a terminal, agency or auditor: confirm it.")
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
    corridor, now_ms = await fetch_corridor(gateway.pool), time.time_ns() // 1_000_000
    settle_expiries(listed, corridor.utc_offset_min(country) or 0, now_ms)
    sound = [each for each in listed if not each.problems]
    keys = [key for each in sound for key in (participant_key(each.id), key_index_key(each.kid))]
    records = await gateway.pool.records(keys) if keys else {}
    yards = await all_yards(gateway) if any("post" in each.payload for each in sound) else []
    for each in sound:
        raw = records.get(participant_key(each.id))
        known = None if raw is None else decode_participant(raw)
        if key_index_key(each.kid) in records and (known is None or known.key(each.kid) is None):
            each.problems["key"] = Message("enrol_list.key_taken")
        elif known is not None:
            # A further key gets the roles that the participant has, whichever the row names.
            each.payload["roles"] = list(known.roles)
            if problem := key_problem(participant_view(known)["keys"], each.kid, now_ms):
                each.problems["key"] = problem
        elif each.id.partition("/")[0] not in (country.lower(), caller.authority):
            each.problems["id"] = Message("enrol_list.id_prefix", country=country.lower(), authority=caller.authority)
        else:
            mark_new_terminal(each, caller.authority, corridor, yards)
    return json_response({"rows": [_row(each, records) for each in listed]}, 200, NO_STORE)


def _row(listed: ListedParticipant, records: Mapping[str, bytes]) -> dict[str, Any]:
    found, is_enrolled = listed.problems, participant_key(listed.id) in records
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
