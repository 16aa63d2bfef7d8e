"""The body of an import that has a crossing certificate together with the files that open its declaration."""

from pydantic import Base64Bytes, BaseModel, ConfigDict, Field, ValidationError

from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._api.protocol.problems import Problem

MEDIA_TYPE = "application/vnd.comity.onward+json"
_FILES = 16


class OnwardRequest(BaseModel):
    model_config = ConfigDict(extra="forbid")

    certificate: Base64Bytes
    opened_by: list[Base64Bytes] = Field(
        [], max_length=_FILES, description="The earlier declaration's openings, disclosures, content or goods list."
    )
    previous_ucr: str = Field("", max_length=35, description="The declaration to continue, if there are several.")


def parse_onward_request(body: bytes, policies: tuple[bytes, ...]) -> tuple[bytes, PreviousLeg]:
    """Return the certificate and what goes with it. Raises Problem."""
    # Base64 has neither, so this bounds the number of values before any is parsed.
    if sum(map(body.count, (b",", b"[", b"{"))) > 4 * _FILES:
        raise Problem("bad_request", f"expected a certificate and at most {_FILES} files")
    try:
        request = OnwardRequest.model_validate_json(body)
    except ValidationError as error:
        first = error.errors()[0]
        raise Problem("bad_request", f"{'.'.join(map(str, first['loc'])):.80}: {first['msg']}".lower()) from error
    return request.certificate, PreviousLeg(policies, request.opened_by, request.previous_ucr)
