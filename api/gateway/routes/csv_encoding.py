"""The parameter by which the sender of a CSV file states its encoding."""

from typing import Annotated

from fastapi import Query

from comity._api.documents.formats.interface import CSV_ENCODINGS

CsvEncoding = Annotated[
    str, Query(max_length=16, description=f"The encoding of CSV, if not UTF-8: one of {', '.join(CSV_ENCODINGS)}.")
]
