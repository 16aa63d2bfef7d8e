"""Compares an officer's list of tares with the register, and tells an amendment the attested tare."""

from typing import TYPE_CHECKING, Annotated, Any, Literal

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import Field

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import MAX_LIST_BYTES
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.models.records import CodedMessage, Model
from comity._api.gateway.routes.callers import AnyOfficer, CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    validate_identifier,
)
from comity._api.gateway.routes.csv_encoding import CsvEncoding
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.subjects import MrnInPath
from comity._api.messages import Message, located, message_json
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.record import Equipment, RegisterEntry
from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.registered_tares import tare_after_exchange_g

if TYPE_CHECKING:
    from comity._api.documents.formats.tare_list import ListedTare

router = APIRouter(tags=["records"])


class TareRow(Model):
    row: int
    subject: str = Field(description="The plain plate, or the container's number.")
    step: Literal["register", "revise", "attest", "adopt", "waiting", "unchanged", "faulty"]
    payload: dict[str, Any] | None = Field(None, description="Present if the step is an event for the caller to sign.")
    replaces_g: int | None = Field(None, description="The tare that the caller's side has in force.")
    problem: str | None = None
    problem_message: CodedMessage | None = None


class TareList(Model):
    rows: list[TareRow]


class AttestedTare(Model):
    tare_g: int | None = Field(description="Null if nothing is exchanged, or the register lacks an entry.")


_CSV = {"text/csv": {"schema": {"type": "string"}, "example": "plate,tare\n640 TAR 18,8200\n"}}
_ROW = {"row": 2, "subject": "KZ/640TAR18", "step": "register", "payload": {"tare_g": 8_200_000}}
_PROBLEMS = ("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable")


@router.post(
    "/v1/tare-lists",
    operation_id="readTareList",
    summary="Turn a spreadsheet of tares into the caller's next steps in the register",
    description=(
        "Officers use it to attest the empty masses (tares) of many vehicles at once. The answer says what the "
        "officer has to sign for each row. The gateway itself signs nothing, and does not keep the file. "
        "docs/reference/console.md names the columns."
    ),
    response_model=TareList,
    openapi_extra={"requestBody": {"required": True, "description": "A workbook (.xlsx) or CSV.", "content": _CSV}},
    responses={
        200: example({"rows": [_ROW]}),
        **problems(*_PROBLEMS, "bad_document", "too_large", "body_too_slow", "overloaded"),
    },
)
async def post_tare_list(
    request: Request, gateway: GatewayDep, caller: AnyOfficer, encoding: CsvEncoding = ""
) -> Response:
    with gateway.attaching.uploading(caller):
        data = await read_body(request, MAX_LIST_BYTES)
        try:
            listed = await gateway.work.imports.run(caller, _read_list, data, encoding)
        except FormatError as error:
            raise Problem("bad_document", located(error.found, located(error.where, error.message))) from error
    keys = [Equipment.key(tare.subject) for tare in listed if not tare.problem]
    records = await gateway.pool.records(keys) if keys else {}
    steps = ((tare, next_step(tare, records.get(Equipment.key(tare.subject)), caller)) for tare in listed)
    return json_response(
        {"rows": [{"row": tare.row, "subject": tare.subject, **step} for tare, step in steps]}, 200, NO_STORE
    )


def _read_list(data: bytes, encoding: str) -> list[ListedTare]:
    # The readers of spreadsheets would slow down every start of a gateway.
    from comity._api.documents.formats.tare_list import read_tare_list

    return read_tare_list(data, encoding)


def next_step(listed: ListedTare, raw: bytes | None, officer: Principal) -> dict[str, Any]:
    """Return what an officer signs to bring a row into force on their side. `raw` is its record, if it has one."""
    if listed.problem:
        return _faulty(listed.problem)
    if raw is None:
        return {"step": "register", "payload": listed.particulars}
    record: Equipment = Equipment.decode(raw)
    proposal = record.entry(officer.authority, attested=False)
    in_force = record.entry(officer.authority, attested=True)
    replaces_g = in_force.tare_g if in_force else None
    stated = dict(listed.particulars)
    for name in ("tag", "carrier"):  # a list without them removes none
        if kept := in_force and getattr(in_force, name):
            stated.setdefault(name, kept)
    if proposal and proposal.proposed_by != officer.id:
        if not _agrees(proposal, {"tag": "", "carrier": "", **stated}):
            return _faulty(Message("tare_list.colleague_differs"))
        return {"step": "attest", "payload": stated, "replaces_g": replaces_g}
    if own := proposal or in_force:
        if _agrees(own, stated):
            return {"step": "waiting" if proposal else "unchanged"}
    elif record.entries:
        theirs = next((entry for entry in record.all_entries() if entry.attested_by), None)
        if theirs is None:
            return {"step": "waiting"}
        if not _agrees(theirs, stated):
            return _faulty(Message("tare_list.other_side_differs"))
        return {"step": "adopt", "payload": {"tare_g": stated["tare_g"]}}
    return {"step": "revise", "payload": {**stated, "reason": "checked"}, "replaces_g": replaces_g}


def _agrees(entry: RegisterEntry, stated: dict[str, Any]) -> bool:
    return stated.items() <= entry._asdict().items()


def _faulty(problem: Message) -> dict[str, Any]:
    return {"step": "faulty", "problem": str(problem), "problem_message": message_json(problem)}


@router.get(
    "/v1/movements/{mrn}/attested-tare",
    operation_id="getAttestedTare",
    summary="The tare that a truck would have with another tractor or trailer",
    description=(
        "Customs and auditors can look this up before a movement's vehicle is changed. The tare is the empty mass, "
        "including the containers, according to the departure side's register of attested vehicles."
    ),
    response_model=AttestedTare,
    responses={200: example({"tare_g": 16_200_000}), **problems(*_PROBLEMS, "bad_identifier")},
)
async def get_attested_tare(
    mrn: MrnInPath,
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    vehicle: Annotated[str, Query(max_length=64, description="The new tractor, if it changes.")] = "",
    trailer: Annotated[str, Query(max_length=64, description="The new trailer, if it changes.")] = "",
) -> Response:
    validate_identifier(parse_mrn, mrn)
    for plate in filter(None, (vehicle, trailer)):
        validate_identifier(parse_any_vehicle, plate)

    def tare_g(working: WorkingSet, _: object) -> int | None:
        record = load_movement(working, mrn)
        if record is None:
            raise Problem("not_found")
        return tare_after_exchange_g(working, record, vehicle, trailer)

    return json_response({"tare_g": await evaluate(gateway, tare_g)}, 200, NO_STORE)
