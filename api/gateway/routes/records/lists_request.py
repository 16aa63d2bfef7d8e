"""The body of an import that has several files of one consignment, such as an invoice and its packing list."""

from pydantic import Base64Bytes, BaseModel, ConfigDict, Field, ValidationError

from comity._api.documents.formats.interface import InputFile
from comity._api.protocol.problems import Problem

MEDIA_TYPE = "application/vnd.comity.lists+json"
_FILES = 4


class ListsRequest(BaseModel):
    model_config = ConfigDict(extra="forbid")

    file: Base64Bytes
    goods: list[Base64Bytes] = Field(max_length=_FILES, description="The lists that complete it.")


def parse_lists_request(body: bytes) -> tuple[bytes, list[InputFile]]:
    """Return the file and its lists, which are named by their position after it. Raises Problem."""
    # Base64 has neither, so this bounds the number of values before any is parsed.
    if sum(map(body.count, (b",", b"[", b"{"))) > 4 * _FILES:
        raise Problem("bad_request", f"expected a file and at most {_FILES} lists")
    try:
        request = ListsRequest.model_validate_json(body)
    except ValidationError as error:
        first = error.errors()[0]
        raise Problem("bad_request", f"{'.'.join(map(str, first['loc'])):.80}: {first['msg']}".lower()) from error
    return request.file, [InputFile(data, f"({number})") for number, data in enumerate(request.goods, 2)]
