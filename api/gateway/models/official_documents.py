"""The JSON models of the routes about official documents."""

from typing import Annotated

from pydantic import BaseModel, Field

from comity._contracts.declaration.content_schemas import MAX_LISTED_ITEMS
from comity._contracts.declaration.newest import MAX_DOCUMENTS, MAX_QUANTITIES
from comity._contracts.declaration.quantities import DECIMAL_PATTERN

_Name = Annotated[str, Field(max_length=100)]
_Mass = Annotated[int, Field(ge=1, le=10**15)]


class DocumentKindModel(BaseModel):
    name: str
    title: str
    applies_to: str = Field(description="`goods`, `producer`, `declarant`, `carrier` or `movement`.")
    unit: str = Field(description="What each truck writes off: `none`, `mass` or `trips`.")
    issued_by: str = Field(description="`agency`, `customs`, `either` or `nobody`.")
    valid_days: int
    cited_as: str
    priority: bool
    title_ru: str
    title_kk: str
    title_zh: str
    revision: int


class DocumentRequirement(BaseModel):
    kind: str
    exporting: str
    importing: str
    rule: str = Field(description="`all`, or the beginnings of tariff codes. A minus sign marks an exception.")


class DocumentKinds(BaseModel):
    kinds: list[DocumentKindModel]
    requirements: list[DocumentRequirement]


class FoundDocument(BaseModel):
    id: str
    number: str = Field("", description="As printed on it.")
    status: str
    amount: int | None = Field(description="Grams or trips that these goods take of it; null if it is not used.")


class DocumentProblem(BaseModel):
    cause: str = Field(description="`missing`, `exhausted`, or the status of `document`.")
    codes: list[str]
    document: str | None
    lacking: int | None
    message: str


class KindCoverage(BaseModel):
    kind: str
    title: str
    unit: str
    ucr: str | None
    required: bool
    documents: list[FoundDocument]
    problems: list[DocumentProblem]


class WrittenOff(BaseModel):
    id: str
    number: str
    kind: str
    unit: str
    status: str
    mrn: str
    amount: int = Field(description="Grams or trips; 0 for a kind without a unit.")


class RequiredDocuments(BaseModel):
    complete: bool
    kinds: list[KindCoverage]
    is_partial: bool = Field(False, description="Whether the truck has documents that the caller may not see.")
    written_off: list[WrittenOff] | None = Field(
        [], description="What movements have really taken; null while an index is rebuilt. `kinds` is a forecast."
    )


class Obstacle(BaseModel):
    kind: str = Field(description="A kind of finding, `finding` for an open one, or this side's `customs_hold`.")
    subject: str | None = Field(description="A UCR, a seal or the like; the number of an open finding.")
    outcome: str
    meaning: str
    summary: str | None = Field(description="For `document`, the kinds that are lacking; for `finding`, its kind.")
    detail: str | None = Field(description="Only for customs and auditors: it may name a document or another movement.")


class Obstacles(BaseModel):
    may_cross: bool | None = Field(description="Null before the start, after the handover, and before `escort` 5.")
    obstacles: list[Obstacle]


class _Producer(BaseModel):
    registration: _Name | None = None


class _Quantity(BaseModel):
    amount: Annotated[str, Field(pattern=f"^(?:{DECIMAL_PATTERN})$")]
    unit: _Name


class _Item(BaseModel):
    hs: Annotated[str, Field(pattern="^[0-9]{6,10}$")]
    mass_g: _Mass | None = None
    gross_mass_g: _Mass | None = None
    quantities: Annotated[list[_Quantity], Field(max_length=MAX_QUANTITIES)] = []
    producer: _Producer | None = None


class _Citation(BaseModel):
    kind: _Name
    number: _Name
    certificate: _Name | None = None


class _Content(BaseModel):
    gross_mass_g: _Mass
    net_mass_g: _Mass | None = None
    goods: Annotated[list[_Item], Field(min_length=1, max_length=MAX_LISTED_ITEMS)]
    documents: Annotated[list[_Citation], Field(max_length=MAX_DOCUMENTS)] = []


class DocumentCheck(BaseModel):
    """The part of a `declaration.lodge` payload that decides which documents it needs."""

    home: Annotated[str, Field(max_length=64)]
    partner: Annotated[str, Field(max_length=64)]
    declarant: Annotated[str, Field(max_length=64)] = ""
    content: _Content
