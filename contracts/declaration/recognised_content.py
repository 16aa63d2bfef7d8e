"""The content that the partner last recognised, while a later version awaits its decision: `recognised/<ucr>`.

Trucks that were planned before go on under that recognition, so its goods must still have their documents.
"""

from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.declaration.record import Content, Declaration, content_of_fields
from comity._contracts.kernel.working_set import WorkingSet, encode_record, record_fields

_TAG = "recognised_content.v1"


@dataclass(frozen=True, slots=True)
class RecognisedContent:
    version: int
    content: Content

    def encode(self) -> bytes:
        return encode_record(_TAG, (self.version, self.content.fields()))


def _decode(raw: bytes) -> RecognisedContent:
    version, content = cast(Any, record_fields(_TAG, raw, 2))
    return RecognisedContent(version, content_of_fields(content))


def recognised_key(ucr: str) -> str:
    return f"recognised/{ucr}"


def recognised_content(working: WorkingSet, record: Declaration) -> Content | None:
    """Return the content that was last recognised, or the present one if none was.

    Return None if it is not known, because a version of the contract before 4 has replaced it.
    """
    stored = None if record.version == 1 else working.record(recognised_key(record.ucr), RecognisedContent, _decode)
    if stored is not None:
        return stored.content
    return record.content if record.recognition_before is None else None
